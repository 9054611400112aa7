// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/commands/collection_commands.h"

#include <compare>
#include <limits>
#include <map>

/// A stream and its groups, on top of the list in which they are stored. See
/// docs/formats/collections.md.
namespace dynakv::redis {

struct StreamId
{
    static constexpr quint64 kMax = std::numeric_limits<quint64>::max();
    static constexpr char kInvalid[] = "ERR Invalid stream ID specified as stream command argument";

    quint64 ms = 0;
    quint64 number = 0;

    /// Reads `ms-number`, or `ms` for the number \a missing.
    static std::optional<StreamId> read(QByteArrayView text, quint64 missing = 0);
    /// Reads the first or last id of a range. It can also be `-`, `+`, or begin with `(`.
    static std::expected<StreamId, const char *> readBound(QByteArrayView text, bool isLast);
    /// Nothing at the end of all ids.
    [[nodiscard]] std::optional<StreamId> next() const;
    [[nodiscard]] QByteArray toText() const;
    auto operator<=>(const StreamId &) const = default;
};

/// What a stream knows of a group, of a consumer, or of an entry that is not acknowledged yet. A
/// *name* is what a producer has called an entry, with the two in `group` and `consumer`.
struct GroupRow
{
    enum class Kind : char { Consumer = 'c', Group = 'g', Name = 'n', Pending = 'p' };

    Kind kind = Kind::Group;
    QByteArray group = {};
    QByteArray consumer = {};
    StreamId id = {}; ///< Of a group: the last entry that it has got.
    qint64 atMs = 0;  ///< When the entry was delivered or named, or the consumer was seen.
    /// The deliveries of the entry. Of a group: the entries read. Of a consumer: when it has last
    /// got an entry. -1: none.
    qint64 count = 0;
};

/// The selected key as a stream. Its rows have indexes: first those of the groups, then the
/// entries, and last the head. A damaged stream gives results without a meaning.
class Stream
{
public:
    /// A name counts for so long, and a producer has at most so many.
    static constexpr qint64 kNameSeconds = 100;
    static constexpr qint64 kNamesMax = 100;

    struct Head
    {
        StreamId lastId = {};
        StreamId lastDeleted = {}; ///< The greatest id of an XDEL.
        qint64 length = 0;
        qint64 added = 0;
        qint64 named = 0;    ///< The entries that were added with a name.
        qint64 repeated = 0; ///< Those that were not added, because their name was known.
    };
    /// The indexes from `first` up to, but not including, `end`.
    struct Rows
    {
        qint64 first = 0;
        qint64 end = 0;

        [[nodiscard]] qint64 count() const { return std::max<qint64>(end - first, 0); }
        /// Returns the first \a count of them, or the last ones.
        [[nodiscard]] Rows limited(qint64 count, bool isLast = false) const;
    };

    /// Returns nothing if the key has another kind, and then writes WRONGTYPE to \a reply.
    static std::optional<Stream> open(KeyContext &keyContext, Reply &reply);

    [[nodiscard]] Rows entries() const { return {m_size - 1 - head.length, m_size - 1}; }
    [[nodiscard]] Rows entriesIn(StreamId first, StreamId last) const;
    [[nodiscard]] StreamId idAt(qint64 index) const;
    /// 0-0 if there is no entry.
    [[nodiscard]] StreamId firstId() const;
    /// Writes each entry as its id, its fields and \a numbers. Returns their ids if \a needsIds.
    std::vector<StreamId> tell(Rows rows, Reply &reply, bool isReverse = false,
                               bool needsIds = false, std::span<const qint64> numbers = {}) const;
    /// Adds the entry with the id `head.lastId`. Count it in the head before.
    void append(std::span<const QByteArray> fields);
    void saveHead();

    /// Returns the rows of a \a kind: all, or those of one \a group.
    [[nodiscard]] Rows rowsOf(GroupRow::Kind kind, const std::optional<QByteArray> &group) const;
    [[nodiscard]] Rows pendingIn(const QByteArray &group, StreamId first, StreamId last) const;
    /// Returns the row with the place of \a wanted, or the empty range where it would be.
    [[nodiscard]] Rows placeOf(const GroupRow &wanted) const;
    [[nodiscard]] std::optional<GroupRow> find(const GroupRow &wanted) const;
    /// Calls \a visit for these \a rows and their indexes until it returns false.
    void visitRows(Rows rows, const std::function<bool(const GroupRow &, qint64)> &visit) const;
    void put(const GroupRow &row) { replace(placeOf(row), {&row, 1}); }
    /// Does put() for pending \a rows of one group, with one edit for those that are close
    /// together.
    void putPending(const std::map<StreamId, GroupRow> &rows);
    /// Notes that a consumer is alive, and creates it if needed. \a isServed: it has got an entry.
    void meet(const QByteArray &group, const QByteArray &consumer, bool isServed);
    void replace(Rows old, std::span<const GroupRow> rows);
    /// Removes the rows in \a ranges. For entries, change the head afterwards.
    void remove(std::span<const Rows> ranges);

    /// Returns the count of \a group when it has read the entry \a next.
    [[nodiscard]] qint64 readUpTo(const GroupRow &group, StreamId next) const;
    /// Returns how many entries \a group has not got, or nothing if deletions hide that.
    [[nodiscard]] std::optional<qint64> lagOf(const GroupRow &group) const;
    /// Returns the number of the pending entries of each consumer that has some.
    [[nodiscard]] std::map<QByteArray, qint64> pendingByConsumer(const QByteArray &group) const;

    Head head = {};

private:
    Stream(KeyContext &keyContext, const CollectionView &list);
    /// Returns how many entries were added up to \a id, or -1 if deletions hide that.
    [[nodiscard]] qint64 addedUpTo(StreamId id) const;
    /// Whether an entry from \a id on was deleted by XDEL.
    [[nodiscard]] bool hasGapFrom(StreamId id) const;
    [[nodiscard]] Span spanOf(Rows rows) const;
    [[nodiscard]] Args wordsAt(qint64 index, std::size_t countMax) const;
    [[nodiscard]] qint64 firstRowFrom(const GroupRow &wanted, bool passesEqual) const;
    [[nodiscard]] QByteArray headText() const;
    void splice(Rows old, Entries added);
    void apply(CollectionView::Edit edit);

    KeyContext *m_keyContext;
    CollectionView m_list;
    qint64 m_size = 0;
    mutable qint64 m_likelyEntry = -1; ///< The index behind the last single entry that was found.
};

/// Returns the error for a key or a group that is missing.
QByteArray noGroup(const QByteArray &key, const QByteArray &group);
/// The same in the words of XGROUP and XINFO.
QByteArray noSuchGroup(const QByteArray &key, const QByteArray &group);
QByteArray subcommandSyntax(const Args &args);
/// Returns the subcommand of \a args if it is among the \a known ones, and has their number of
/// words. A negative number is the least. Otherwise it answers with an error.
QByteArray subcommandOf(const Args &args, const std::map<QByteArray, int> &known, Reply &reply);

} // namespace dynakv::redis
