// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/sessions/context.h"
#include "daemon/redis/programs/transaction.h"

namespace dynakv::redis {

/// The keys of the cluster, as one connection sees them. It turns failures into errors of Redis:
/// `TRYAGAIN` and `OOM` if nothing was changed, `ERR outcome unknown` otherwise. Where REST would
/// mark a response as stale, that is an error too.
///
/// Each `then` runs later in a task of its own, and only if the store still exists. If a Then gets
/// an error, its value means nothing.
///
/// Thread: the connection's.
class Store
{
public:
    template <typename Value>
    using Then = std::function<void(const Value &value, const Fault &error)>;
    /// Posts a task to the connection's thread. Any thread calls it, also after the store's end.
    using Post = std::function<void(std::function<void()> task)>;

    /// The result of a read.
    struct Found
    {
        std::optional<core::Record> record = {}; ///< Only if the key has a value.
        qint64 wallMs = 0;
        quint64 tagClock = 0;    ///< See core::UpdateFunction.
        bool hasExpired = false; ///< No tombstone has replaced the expired value yet.
        [[nodiscard]] const core::Record *live() const { return record ? &*record : nullptr; }
    };

    /// The result of a transaction.
    struct Transacted : TransactionProgram::Run
    {
        bool isRefused = false; ///< There is an error, and nothing was changed.
        bool hasMetLocks = false;
    };

    /// The client's token. It signs the writes, and pays for the memory.
    core::Author author = {};
    /// Returns what the client may do now.
    std::function<const security::Rights &()> rights = {};
    /// Gets the result of each read, before its caller does.
    std::function<void(const QByteArray &key, const core::Record *live)> onRead = [](auto &, auto) {
    };
    /// Whether onRead has any use now.
    std::function<bool()> notesReads = [] { return false; };

    /// \a context outlives the store, and the coordinator's last callback.
    Store(Context &context, Post post);
    ~Store() { m_line->store = nullptr; }
    Q_DISABLE_COPY_MOVE(Store)

    /// Looks at the cluster again. Call it after commands have arrived, and before they run.
    void refresh();
    /// As of the last refresh().
    [[nodiscard]] const core::ClusterView &view() const { return *m_view; }
    [[nodiscard]] qint64 wallMs() const { return m_wallMs; }

    /// Lends the value of \a key to \a read, see table::Table::readLive(). Without a lease, and
    /// for a locked key, it returns false instead.
    bool readAlone(const QByteArray &key,
                   const std::function<void(const core::Record *live)> &read) const;
    /// Does the same for \a count keys, which \a keyAt gives. Returns whether all were read, and
    /// had these values at one moment. \a read returns whether to go on.
    bool readAloneTogether(
        std::size_t count, const std::function<const QByteArray &(std::size_t)> &keyAt,
        const std::function<bool(const QByteArray &key, const core::Record *live)> &read) const;
    /// Returns the number of keys of the database with \a prefix. Nothing: this node cannot tell
    /// alone.
    [[nodiscard]] std::optional<qint64> countAlone(const QByteArray &prefix) const;
    /// The same for the partitions of this node, which may lack recent writes.
    [[nodiscard]] qint64 countHere(const QByteArray &prefix) const;
    /// Returns the size of the value of \a key in this node's table.
    [[nodiscard]] qsizetype valueBytesHere(const QByteArray &key) const;
    [[nodiscard]] qsizetype valueBytesHere(const std::vector<QByteArray> &keys) const;
    /// Whether this node has \a key as a large collection, each of whose changes needs its pages.
    [[nodiscard]] bool changesPagesOf(const QByteArray &key) const;
    /// Returns this node's table, as a source of pages.
    [[nodiscard]] const core::RecordSource &pageTable() const;
    void read(const QByteArray &key, Then<Found> then);
    /// Reads what a majority has agreed on, also if this node has a lease.
    void readQuorum(const QByteArray &key, Then<Found> then);
    /// Runs \a program at the home of its key.
    void update(const Program &program, Then<Replies> then);
    /// Runs the steps of \a program as a transaction. \a request has its keys, and says whether it
    /// reads without locks. This function fills in the rest of both. \a unheard gets a run that has
    /// committed after the end of this store.
    void transact(TransactionProgram program, core::TransactionRequest request,
                  Then<Transacted> then,
                  std::function<void(const TransactionProgram::Run &)> unheard = {});
    /// Whether a command with this \a error should be sent again: it has waited for a large or slow
    /// transaction, as it would in Redis, and not for a minute yet. Counts that in \a waits.
    static bool isWorthRepeating(const Fault &error, int &waits);
    [[nodiscard]] WideScripts &wideScripts() const { return m_line->context.wideScripts; }
    /// Gives the clock for a core::PrefixDeletion.
    void cut(Then<quint64> then);
    void list(core::ListQuery query, Then<core::Listing> then);
    /// Lists keys with their values. Such a page ends at limits::kValuePageBytesMax.
    void listValues(core::ListQuery query, Then<core::ListedPage> then);
    /// Stores plain writes together. There must be at least one. Gives the error of each, or
    /// none at all if they cannot keep their order, see core::WriteRequest::isInOrder.
    void write(std::vector<core::WriteRequest> writes,
               std::function<void(const std::vector<Fault> &errors)> then);
    /// Gives the number of receivers of each message.
    void publish(std::span<const Publication> messages, Channels::Counts then);
    /// Returns a function that any thread may call with a value, so that \a then gets it.
    template <typename Value>
    [[nodiscard]] std::function<void(Value)> backHere(std::function<void(Value)> then) const
    {
        return [line = m_line, then = std::move(then)](Value value) {
            line->post([line, then, value = std::move(value)] {
                if (line->store != nullptr)
                    then(value);
            });
        };
    }
    /// Returns the reservation for the connection's commands. It lasts until their requests have
    /// ended, also if the client has left.
    [[nodiscard]] base::Reservation &commandMemory() const { return m_line->commandMemory; }
    /// Returns an empty reservation that the client's token pays for.
    [[nodiscard]] std::shared_ptr<base::Reservation> newReservation() const;
    /// Runs \a task after the other connections have had their turn. Any thread may call it.
    void later(std::function<void()> task);

private:
    /// What requests under way share with the store.
    struct Line
    {
        Context &context;
        const Post post;
        Store *store = nullptr; ///< Null after its end. Only the connection's thread uses it.
        base::Reservation commandMemory{context.memory};
    };

    template <typename Request>
    void submit(Request request, auto then,
                std::function<void(const typename Request::Outcome &)> unheard = {});
    void readFromMembers(core::ReadRequest request, Then<Found> then);
    [[nodiscard]] std::optional<TransactionProgram::Run>
    transactAlone(const core::TransactionRequest &request) const;
    void found(const QByteArray &key, std::optional<core::Record> record, qint64 wallMs,
               const Then<Found> &then) const;
    void listFromMembers(core::ListingRequest request, Then<core::ListedPage> then);
    [[nodiscard]] Error refusal(const QByteArray &why, bool isBehindLongLock = false) const;
    [[nodiscard]] Fault errorOf(const core::WriteOutcome &outcome) const;

    std::shared_ptr<Line> m_line;
    std::shared_ptr<const core::ClusterView> m_view;
    qint64 m_monoMs = 0;
    qint64 m_wallMs = 0;
    const quint64 m_client; ///< See core::WriteRequest::client.
};

} // namespace dynakv::redis
