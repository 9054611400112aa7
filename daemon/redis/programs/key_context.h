// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/history.h"
#include "daemon/core/data/transaction.h"
#include "daemon/pages/collection_view.h"
#include "daemon/redis/channels/publication.h"
#include "daemon/redis/protocol/lookup.h"
#include "daemon/redis/programs/script_budget.h"
#include "shared/base/limits.h"
#include "shared/base/memory_budget.h"

#include <QRandomGenerator>
#include <QVarLengthArray>

#include <set>

namespace dynakv::redis {

class Audience;
struct Command;
using pages::CollectionView;
using text::Collection;

/// Returns the error for a client that uses the stored \a key.
using KeyFault = std::function<Fault(const QByteArray &key, bool isWrite)>;

/// The keys while commands run on them. It has no effect outside itself. Most of its functions are
/// about the selected key.
///
/// Outside a transaction it has one key. A command that selects another one sets the fault, and so
/// does one that needs a page which it cannot have there.
///
/// A string is stored as JSON if it is valid JSON, no string, and has no outer white space. All
/// others are stored as raw bytes. So REST can read counters and objects, and no byte changes.
class KeyContext
{
public:
    /// \a key and \a live must outlive this object. \a live is null if the key has no value.
    KeyContext(QByteArrayView key, const core::Record *live, qint64 wallMs, qsizetype valueBytesMax,
               core::Effort effort = core::Effort::Short);
    /// \a input and \a faultOf must outlive this object. Names are those below \a prefix.
    KeyContext(const core::TransactionInput &input, QByteArray prefix, const KeyFault &faultOf,
               qsizetype valueBytesMax);
    ~KeyContext() = default;
    Q_DISABLE_COPY_MOVE(KeyContext)

    /// Returns a text that is different after each change of a key.
    static QByteArray stateOf(const core::Record *live);
    /// Returns the state of a key that has no value, and no write or deletion after \a tagClock.
    static QByteArray missingSince(quint64 tagClock);

    /// Whether a key is in \a state. For \a tagClock, see core::UpdateFunction.
    static bool isIn(const QByteArray &state, const core::Record *live, quint64 tagClock);

    /// Returns the stored key that clients call \a name.
    [[nodiscard]] QByteArray keyOf(const QByteArray &name) const;
    [[nodiscard]] bool checksKeys() const { return m_faultOf != nullptr; }
    /// Returns the error for a client that uses the stored \a key.
    [[nodiscard]] Fault faultOf(const QByteArray &key, bool isWrite) const;
    /// Makes later names those below \a prefix. Another one than now needs a transaction.
    void selectDatabase(const QByteArray &prefix);
    /// Selects the key that clients call \a name.
    void select(const QByteArray &name);
    void selectStored(const QByteArray &key);
    /// Returns the first key that the commands have used and this context lacks. If there is one,
    /// nothing else counts. For any page, it is core::kPagePrefix.
    [[nodiscard]] const std::optional<QByteArray> &missedKey() const { return m_missedKey; }
    /// Whether the commands of a transaction have used another than the stored \a key.
    [[nodiscard]] bool hasUsedMoreThan(const QByteArray &key) const
    {
        return m_others.size() > m_others.count(key) || (m_paging && m_paging->workBytes > 0);
    }
    /// Returns what the node has found for the command \a args. If it has not looked yet, this run
    /// does not count. It goes on with an empty result, so that it learns of many lookups at a
    /// time.
    [[nodiscard]] const LookedUp &lookUp(const Args &args);
    [[nodiscard]] const std::set<Lookup> &missedLookups() const { return m_missedLookups; }
    /// Selects each key that the commands have used and whose name begins with \a start. Calls
    /// \a visit with the key, and with whether it existed before them.
    void visitUsed(const QByteArray &start,
                   const std::function<void(const QByteArray &key, bool existed)> &visit);
    /// Returns the source of all random numbers. With a `seed`, each run draws the same.
    QRandomGenerator &random();

    [[nodiscard]] qint64 wallMs() const { return m_wallMs; }
    [[nodiscard]] qsizetype valueBytesMax() const { return m_valueBytesMax; }

    [[nodiscard]] bool exists() const { return m_selected->exists; }
    /// Nothing for a string, and if the key does not exist.
    [[nodiscard]] std::optional<Collection::Kind> kind() const { return m_selected->kind; }
    /// Returns false if the key has a collection, and then writes WRONGTYPE to \a reply.
    [[nodiscard]] bool expectString(Reply &reply) const;
    /// The string, or the stored form of a collection. Empty if the key does not exist.
    [[nodiscard]] const QByteArray &value() const { return m_selected->value; }
    /// The size of the string, or of the collection as JSON.
    [[nodiscard]] qint64 shownBytes() const
    {
        return m_selected->isRoot ? core::RootHead::of(value()).bytes : value().size();
    }
    /// Unix ms. 0: never.
    [[nodiscard]] qint64 expiresAtMs() const { return m_selected->expiresAtMs; }

    /// Returns the collection, which is empty if the key does not exist. Returns nothing if the key
    /// has another kind, and then writes WRONGTYPE to \a reply. It is valid until the key changes,
    /// or the command ends.
    [[nodiscard]] std::optional<CollectionView> collection(Collection::Kind kind, Reply &reply);
    /// A measure for the work of the commands on a collection, comparable to bytes.
    [[nodiscard]] qsizetype collectionWork() const { return m_collectionWork + m_steps.taken / 4; }
    void addWork(qsizetype bytes) { m_collectionWork += bytes; }
    [[nodiscard]] bool hasWorkedTooLong() const
    {
        return !budget.collectsGarbage &&
               collectionWork() >
                   (isLongRun ? 4 * base::limits::kBatchBytesMax : 2 * core::kShortBytesMax);
    }

    /// Makes a long run take what it reserves from \a memory. Null: there is no limit.
    void reserveIn(const std::shared_ptr<base::MemoryBudget> &memory);
    /// Reserves \a bytes until the current command ends. Call it before you unpack a collection, or
    /// repeat its entries. If it returns false, it has set the fault, and the command must end.
    [[nodiscard]] bool reserve(qsizetype bytes);

    /// Creates the key if needed, and returns its string for a change. The expiry stays.
    QByteArray &edit();
    /// Applies \a edit to \a collection, the result of collection(). Without entries, the key is
    /// deleted. If the result would be too large, nothing is changed: then this function writes an
    /// error to \a reply, and returns false. It does the same if a page is missing.
    bool editCollection(const CollectionView &collection, CollectionView::Edit edit, Reply &reply);
    /// Replaces the key with a collection without an expiry. Otherwise it is like editCollection().
    bool replace(Collection::Kind kind, std::vector<Collection::Entry> entries, Reply &reply);
    /// Gives the stored \a key the value and the expiry of the selected one, which must exist.
    void copyTo(const QByteArray &key);
    /// Does the same, and removes the selected key. No page moves.
    void moveTo(const QByteArray &key);
    /// A time that has passed deletes the key. The key must exist.
    void expireAt(qint64 atMs);
    void persist();
    void remove();

    /// Runs \a command. If it walks far through a large collection, it needs the highest effort.
    void run(const Command &command, const Args &args, Reply &reply);

    /// Sets the fault if the commands have lacked a page. Call it after the last one. Until then
    /// they go on, so that a transaction learns of many missing pages at a time.
    void checkPages();

    /// Returns by how much the commands have made values larger.
    [[nodiscard]] qsizetype grownBytes() const { return m_grownBytes; }
    /// Returns what the commands have done to the only key, without a reply.
    [[nodiscard]] core::Change change() const { return m_only.change(); }
    /// The same for a context of a transaction.
    [[nodiscard]] std::map<QByteArray, core::Change> changes() const;

    /// Sets the fault \a error. With less than the highest effort, the commands have to run again.
    void reachLimit(const Error &error)
    {
        fault = error;
        needsMoreEffort = !isLongRun;
    }

    const bool isLongRun;
    qsizetype pageBytes = 0;                       ///< See pages::Shape.
    bool hasHistory = false;                       ///< The same, for the only key.
    const core::HistoryRules *history = nullptr;   ///< The same, for the keys of a transaction.
    const core::RecordSource *pageTable = nullptr; ///< Has pages to read outside a transaction.
    const Lookups *lookups = nullptr;
    bool needsMoreEffort = false;
    bool needsSlowRun = false; ///< A script has reached a limit, see ScriptBudget::forSlowRun().
    bool needsValues = true;   ///< Otherwise the keys that are selected next may lack their values.
    std::optional<quint32> seed = {};
    /// If this error is set, it is the only reply, and nothing is changed.
    Fault fault = {};
    QByteArray channelGrant = {};       ///< See Program.
    const Audience *audience = nullptr; ///< See Program.
    bool isInScript = false;
    std::vector<Publication> published = {};
    qsizetype publishedBytes = 0;
    ScriptBudget budget;            ///< All scripts that run in this context share this budget.
    ErrorNotes notes = {};          ///< Those of the replies.

private:
    struct Held
    {
        explicit Held(const core::Record *live = nullptr);
        [[nodiscard]] core::Change change() const;

        bool existed = false;
        bool exists = false;
        QByteArray value = {};
        qint64 expiresAtMs = 0;
        std::optional<Collection::Kind> kind = {};
        bool isRoot = false;                  ///< The value is the root of a large collection.
        const QByteArray *key = nullptr;      ///< Null for the only key.
        const core::Record *stored = nullptr; ///< The record of `value`, until that is changed.
        bool hasNewValue = false;
        bool hasNewExpiry = false;
        bool lacksValue = false;    ///< See needsValues.
        qsizetype countedBytes = 0; ///< Its share of m_newBytes.
    };

    /// What commands on large collections need.
    struct Paging
    {
        pages::PageSet pages;
        std::vector<std::unique_ptr<pages::Tree>> trees = {}; ///< Those of the current command.
        qsizetype workBytes = 0;               ///< The pages that were read and written.
        std::optional<qint64> spareBytes = {}; ///< See mayUseSpareMemory().
    };

    // key_collections.cpp
    pages::PageSet &pageSet();
    bool allowsPage(qsizetype bytes, bool isKept);
    bool mayUseSpareMemory();
    void endPaging();
    void assignTo(const QByteArray &key, Held value);

    QByteArrayView m_key;
    QByteArray m_prefix = {};
    const core::TransactionInput *m_input = nullptr;
    const KeyFault *m_faultOf = nullptr;
    qint64 m_wallMs;
    qsizetype m_valueBytesMax;
    Held m_only;
    std::map<QByteArray, Held> m_others = {};
    Held *m_selected = &m_only;
    QVarLengthArray<Held *, 4> m_touched = {}; ///< Those that the current command has selected.
    qsizetype m_newBytes = 0;                  ///< The size of their new values.
    std::optional<QByteArray> m_missedKey = {};
    std::set<Lookup> m_missedLookups = {};
    std::unique_ptr<QRandomGenerator> m_random = {};
    qsizetype m_collectionWork = 0;
    qsizetype m_grownBytes = 0;
    text::CollectionText::Steps m_steps = {};
    std::unique_ptr<Paging> m_paging = {};
    const Reply *m_reply = nullptr; ///< That of the current command.
    const base::MemoryBudget *m_budget = nullptr;
    qsizetype m_reservedBytes = 0;
    std::optional<base::Reservation> m_memory = {};
};

} // namespace dynakv::redis
