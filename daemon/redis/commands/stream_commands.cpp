// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/key_hash.h"
#include "daemon/redis/commands/stream.h"
#include "shared/text/stream_row.h"

#include <ranges>
#include <set>

/// The commands for the entries of a stream.
namespace dynakv::redis {
namespace {

/// Calls \a visit for each of the \a entries that is pending, with the indexes of that row and of
/// the entry. There must be an entry.
void visitPending(const Stream &stream, Stream::Rows entries,
                  const std::function<void(qint64, qint64)> &visit)
{
    const StreamId first = stream.idAt(entries.first);
    const StreamId last = stream.idAt(entries.end - 1);
    const auto visitRow = [&](const GroupRow &row, qint64 at) {
        if (const Stream::Rows entry = stream.entriesIn(row.id, row.id); entry.count() > 0)
            visit(at, entry.first);
        return true;
    };
    stream.visitRows(stream.rowsOf(GroupRow::Kind::Group, std::nullopt),
                     [&](const GroupRow &group, qint64) {
                         stream.visitRows(stream.pendingIn(group.group, first, last), visitRow);
                         return true;
                     });
}

/// Returns the first of the \a entries that all groups have acknowledged, at most \a count.
std::vector<Stream::Rows> acknowledgedIn(const Stream &stream, Stream::Rows entries, qint64 count)
{
    stream.visitRows(stream.rowsOf(GroupRow::Kind::Group, std::nullopt),
                     [&](const GroupRow &group, qint64) {
                         entries.end = std::min(entries.end, stream.entriesIn({}, group.id).end);
                         return true;
                     });
    std::set<qint64> gaps{entries.end};
    if (entries.count() > 0)
        visitPending(stream, entries, [&gaps](qint64, qint64 entry) { gaps.insert(entry); });
    std::vector<Stream::Rows> found;
    for (const qint64 gap : gaps) {
        found.push_back(Stream::Rows{std::exchange(entries.first, gap + 1), gap}.limited(count));
        count -= found.back().count();
    }
    return found;
}

/// Returns the row for the words of IDMP or IDMPAUTO. The order of the \a fields does not count.
GroupRow nameRowOf(std::span<const QByteArray> naming, std::span<const QByteArray> fields,
                   qint64 wallMs)
{
    std::array<quint64, 2> sums{};
    for (; naming.size() == 2 && !fields.empty(); fields = fields.subspan(2)) {
        const QByteArray pair = text::streamRowOf(fields.first(2));
        sums = {sums[0] + core::hashBytes(pair, 0), sums[1] + core::hashBytes(pair, 1)};
    }
    const QByteArray hash = QByteArray::number(sums[0], 36) + '-' + QByteArray::number(sums[1], 36);
    return {GroupRow::Kind::Name, naming[1], naming.size() == 3 ? naming[2] : hash, {}, wallMs};
}

bool hasExpired(const GroupRow &name, qint64 wallMs)
{
    return wallMs - name.atMs > Stream::kNameSeconds * 1000;
}

/// Adds \a name, and drops the old ones of its producer. A new producer drops those of all others.
void addName(const GroupRow &name, Stream &stream)
{
    const Stream::Rows own = stream.rowsOf(name.kind, name.group);
    std::vector<Stream::Rows> gone;
    std::pair<StreamId, qint64> oldest{name.id, 0};
    stream.visitRows(own.count() > 0 ? own : stream.rowsOf(name.kind, std::nullopt),
                     [&](const GroupRow &row, qint64 at) {
                         if (hasExpired(row, name.atMs))
                             gone.push_back({at, at + 1});
                         oldest = std::min(oldest, {row.id, at});
                         return true;
                     });
    if (gone.empty() && own.count() >= Stream::kNamesMax && oldest.first < name.id)
        gone.push_back({oldest.second, oldest.second + 1});
    stream.remove(gone);
    stream.put(name);
}

/// The options of XADD and XTRIM.
struct Trimming
{
    /// What becomes of an entry that a group still needs.
    enum class Needed : quint8 { StaysPending, IsForgotten, Stays };

    std::optional<Needed> needed = {};
    std::span<const QByteArray> naming = {}; ///< IDMP or IDMPAUTO, and its words.
    std::optional<qint64> lengthMax = {};
    std::optional<StreamId> idMin = {};
    std::optional<qint64> limit = {}; ///< For the entries that go. 0: none.
    bool isRough = false;
    bool createsKey = true;

    /// Removes the options from \a words. Returns their error, or null.
    const char *read(std::span<const QByteArray> &words, bool isAdding)
    {
        while (!words.empty()) {
            const bool isLength = isWord(words[0], "maxlen");
            if (words.size() > 1 && (isLength || isWord(words[0], "minid"))) {
                if (const char *const fault = readBound(words, isLength))
                    return fault;
            } else if (words.size() > 1 && isWord(words[0], "limit")) {
                limit = toInteger(words[1]);
                if (limit < 0)
                    return limit ? "ERR The LIMIT argument must be >= 0." : kNotAnInteger;
                words = words.subspan(2);
            } else if (isAdding && isWord(words[0], "nomkstream")) {
                createsKey = false;
                words = words.subspan(1);
            } else if (const auto named = neededOf(words[0]); named && !needed) {
                needed = named;
                words = words.subspan(1);
            } else if (const std::size_t count = isWord(words[0], "idmp") ? 3 : 2;
                       isAdding && words.size() >= count &&
                       (count == 3 || isWord(words[0], "idmpauto"))) {
                if (!naming.empty())
                    return "ERR syntax error, IDMP/IDMPAUTO specified multiple times";
                naming = std::exchange(words, words.subspan(count)).first(count);
            } else {
                return isAdding ? nullptr : kSyntaxError;
            }
        }
        return nullptr;
    }
    static std::optional<Needed> neededOf(const QByteArray &word)
    {
        if (isWord(word, "keepref") || isWord(word, "delref"))
            return isWord(word, "delref") ? Needed::IsForgotten : Needed::StaysPending;
        return isWord(word, "acked") ? std::optional(Needed::Stays) : std::nullopt;
    }
    const char *readBound(std::span<const QByteArray> &words, bool isLength)
    {
        if (lengthMax || idMin)
            return "ERR syntax error, MAXLEN and MINID options at the same time are not compatible";
        const std::size_t at = words.size() > 2 && (words[1] == "~" || words[1] == "=") ? 2 : 1;
        isRough = at == 2 && words[1] == "~";
        const QByteArray &bound = std::exchange(words, words.subspan(at + 1))[at];
        if (!isLength) {
            idMin = StreamId::read(bound);
            return idMin ? nullptr : StreamId::kInvalid;
        }
        lengthMax = toInteger(bound);
        return lengthMax >= 0 ? nullptr
               : lengthMax    ? "ERR The MAXLEN argument must be >= 0."
                              : kNotAnInteger;
    }
    [[nodiscard]] const char *conflict(bool isAdding) const
    {
        if (limit > 0 && !lengthMax && !idMin)
            return "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy";
        if (!isAdding && !lengthMax && !idMin)
            return "ERR syntax error, XTRIM must be called with a trimming strategy";
        return limit && !isRough
                   ? "ERR syntax error, LIMIT cannot be used without the special ~ option"
                   : nullptr;
    }
    /// Returns the number of the entries that it has removed.
    qint64 apply(Stream &stream) const
    {
        constexpr qint64 kRoughLimit = 10'000;
        Stream::Rows old = stream.entries();
        if (idMin && stream.firstId() < *idMin)
            old.end = stream.entriesIn(*idMin, stream.head.lastId).first;
        else
            old.end -= std::min(lengthMax.value_or(old.count()), old.count());
        if (const qint64 most = limit.value_or(kRoughLimit); isRough && most > 0)
            old = old.limited(most);
        if (old.count() == 0)
            return 0;
        std::vector<Stream::Rows> gone{old};
        if (needed == Needed::Stays)
            gone = acknowledgedIn(stream, idMin ? old : stream.entries(), old.count());
        qint64 count = 0;
        for (const Stream::Rows &rows : gone)
            count += rows.count();
        if (needed == Needed::IsForgotten) {
            gone.clear();
            visitPending(stream, old,
                         [&gone](qint64 row, qint64) { gone.push_back({row, row + 1}); });
            gone.push_back(old);
        }
        if (count > 0) {
            stream.remove(gone);
            stream.head.length -= count;
            stream.saveHead();
        }
        return count;
    }
};

/// Returns the id for a new entry, or nothing if it would not be behind \a last. \a wanted is
/// nothing for `*`.
std::optional<StreamId> newIdOf(std::optional<StreamId> wanted, bool choosesNumber, StreamId last,
                                qint64 wallMs)
{
    if (!wanted)
        return std::max(last.next(), std::optional(StreamId{static_cast<quint64>(wallMs), 0}));
    if (choosesNumber && wanted->ms == last.ms)
        wanted->number = last.number + 1;
    return wanted > last ? wanted : std::nullopt;
}

void tellEntries(bool isReverse, const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto first = StreamId::readBound(args[isReverse ? 3 : 2], false);
    const auto last = StreamId::readBound(args[isReverse ? 2 : 3], true);
    if (!first || !last)
        return reply.error(first ? last.error() : first.error());
    std::optional<qint64> count = std::numeric_limits<qint64>::max();
    for (std::size_t i = 4; i < args.size(); i += 2) {
        if (!isWord(args[i], "count") || i + 1 == args.size())
            return reply.error(kSyntaxError);
        count = toInteger(args[i + 1]);
        if (!count)
            return reply.error(kNotAnInteger);
    }
    const auto stream = Stream::open(keyContext, reply);
    if (!stream)
        return;
    if (!keyContext.exists())
        return reply.array(0);
    if (count <= 0)
        return reply.nullArray();
    const Stream::Rows rows = stream->entriesIn(*first, *last).limited(*count, isReverse);
    reply.array(rows.count());
    stream->tell(rows, reply, isReverse);
}

} // namespace

namespace handlers {

void xadd(const Args &args, KeyContext &keyContext, Reply &reply)
{
    Trimming trimming;
    auto words = std::span(args).subspan(2);
    if (const char *const fault = trimming.read(words, true))
        return reply.error(fault);
    const QByteArray idText = words.empty() ? QByteArray("*") : words[0];
    const bool choosesNumber = idText.endsWith("-*");
    const auto wanted = StreamId::read(choosesNumber ? idText.chopped(1) + '0' : idText);
    if (!wanted && idText != "*")
        return reply.error(StreamId::kInvalid);
    if (const char *const fault = trimming.conflict(true))
        return reply.error(fault);
    if (words.size() < 3 || words.size() % 2 == 0)
        return reply.error(wrongArity("xadd"));
    if (!trimming.naming.empty() && idText != "*")
        return reply.error(
            "ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs");
    if (wanted == StreamId() && !choosesNumber)
        return reply.error("ERR The ID specified in XADD must be greater than 0-0");
    auto stream = Stream::open(keyContext, reply);
    if (!stream)
        return;
    if (!keyContext.exists() && !trimming.createsKey)
        return reply.null();
    Stream::Head &head = stream->head;
    std::optional<GroupRow> name;
    if (!trimming.naming.empty())
        name = nameRowOf(trimming.naming, words.subspan(1), keyContext.wallMs());
    if (const auto known = name ? stream->find(*name) : std::nullopt;
        known && !hasExpired(*known, keyContext.wallMs())) {
        ++head.repeated;
        stream->saveHead();
        return reply.bulk(known->id.toText());
    }
    if (!head.lastId.next())
        return reply.error(
            "ERR The stream has exhausted the last possible ID, unable to add more items");
    const auto id = newIdOf(wanted, choosesNumber, head.lastId, keyContext.wallMs());
    if (!id)
        return reply.error(
            "ERR The ID specified in XADD is equal or smaller than the target stream top item");
    head = {*id,
            head.lastDeleted,
            head.length + 1,
            head.added + 1,
            head.named + (name ? 1 : 0),
            head.repeated};
    stream->append(words.subspan(1));
    if (name) {
        name->id = *id;
        addName(*name, *stream);
    }
    trimming.apply(*stream);
    reply.bulk(id->toText());
}

void xtrim(const Args &args, KeyContext &keyContext, Reply &reply)
{
    Trimming trimming;
    auto words = std::span(args).subspan(2);
    const char *fault = trimming.read(words, false);
    fault = fault != nullptr ? fault : trimming.conflict(false);
    if (fault != nullptr)
        return reply.error(fault);
    if (auto stream = Stream::open(keyContext, reply))
        reply.integer(trimming.apply(*stream));
}

void xdel(const Args &args, KeyContext &keyContext, Reply &reply)
{
    auto stream = Stream::open(keyContext, reply);
    if (!stream)
        return;
    std::map<StreamId, Stream::Rows> found;
    for (const QByteArray &word : std::span(args).subspan(keyContext.exists() ? 2 : args.size())) {
        const auto id = StreamId::read(word);
        if (!id)
            return reply.error(StreamId::kInvalid);
        if (const Stream::Rows rows = stream->entriesIn(*id, *id); rows.count() > 0)
            found[*id] = rows;
    }
    reply.integer(std::ssize(found));
    if (found.empty())
        return;
    stream->remove(found | std::views::values | std::ranges::to<std::vector>());
    stream->head.length -= std::ssize(found);
    stream->head.lastDeleted = std::max(stream->head.lastDeleted, found.rbegin()->first);
    stream->saveHead();
}

void xlen(const Args &, KeyContext &keyContext, Reply &reply)
{
    if (const auto stream = Stream::open(keyContext, reply))
        reply.integer(stream->head.length);
}

void xrange(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellEntries(false, args, keyContext, reply);
}

void xrevrange(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellEntries(true, args, keyContext, reply);
}

void xsetid(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto id = StreamId::read(args[2]);
    std::optional<qint64> added;
    std::optional<StreamId> deleted = StreamId();
    for (std::size_t i = 3; id && deleted && i < args.size(); i += 2) {
        const bool isCount = isWord(args[i], "entriesadded");
        if (i + 1 == args.size() || (!isCount && !isWord(args[i], "maxdeletedid")))
            return reply.error(kSyntaxError);
        if (isCount)
            added = toInteger(args[i + 1]);
        else
            deleted = StreamId::read(args[i + 1]);
        if (isCount && added < 0)
            return reply.error(added ? "ERR entries_added must be positive" : kNotAnInteger);
        if (deleted > id)
            return reply.error(
                "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
    }
    if (!id || !deleted)
        return reply.error(StreamId::kInvalid);
    if (!keyContext.exists())
        return reply.error(kNoSuchKey);
    auto stream = Stream::open(keyContext, reply);
    if (!stream)
        return;
    Stream::Head &head = stream->head;
    if (*id < head.lastDeleted)
        return reply.error(
            "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id");
    if (head.length > 0 && *id < stream->idAt(stream->entries().end - 1))
        return reply.error(
            "ERR The ID specified in XSETID is smaller than the target stream top item");
    if (added.value_or(head.length) < head.length)
        return reply.error(
            "ERR The entries_added specified in XSETID is smaller than the target stream length");
    head = {*id,         *deleted == StreamId() ? head.lastDeleted : *deleted,
            head.length, added.value_or(head.added),
            head.named,  head.repeated};
    stream->saveHead();
    reply.ok();
}

std::span<const Command> streamCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"xadd", -5, Writes, 1, 0, xadd},
        {"xdel", -3, Writes | CreatesNothing | Heavy, 1, 0, xdel},
        {"xlen", 2, 0, 1, 0, xlen},
        {"xrange", -4, 0, 1, 0, xrange},
        {"xrevrange", -4, 0, 1, 0, xrevrange},
        {"xsetid", -3, Writes | CreatesNothing, 1, 0, xsetid},
        {"xtrim", -4, Writes | CreatesNothing, 1, 0, xtrim},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
