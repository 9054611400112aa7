// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/stream.h"

#include <ranges>

/// The commands for the consumer groups of a stream.
namespace dynakv::redis {
namespace {

using RowKind = GroupRow::Kind;
constexpr StreamId kLastId{StreamId::kMax, StreamId::kMax};
/// About the memory of a row that a command keeps, besides its names.
constexpr qsizetype kKeptRowBytes = 300;

/// Opens the stream `args[1]` if it has the group `args[2]`. Otherwise it answers with an error.
std::optional<Stream> openWithGroup(const Args &args, KeyContext &keyContext, Reply &reply)
{
    auto stream = Stream::open(keyContext, reply);
    if (!stream || stream->find({RowKind::Group, args[2]}))
        return stream;
    reply.error(noGroup(args[1], args[2]));
    return std::nullopt;
}

/// XGROUP CREATE and XGROUP SETID.
void setGroup(bool creates, const Args &args, KeyContext &keyContext, Reply &reply)
{
    bool createsKey = false;
    std::optional<qint64> read = -1;
    for (std::size_t i = 5; i < args.size(); ++i) {
        if (creates && isWord(args[i], "mkstream"))
            createsKey = true;
        else if (isWord(args[i], "entriesread") && i + 1 < args.size())
            read = toInteger(args[++i]);
        else
            return reply.error(subcommandSyntax(args));
        if (read < -1)
            return reply.error(read ? "ERR value for ENTRIESREAD must be positive or -1"
                                    : kNotAnInteger);
    }
    auto stream = Stream::open(keyContext, reply);
    if (!stream)
        return;
    if (!keyContext.exists() && !createsKey)
        return reply.error("ERR The XGROUP subcommand requires the key to exist. Note that for "
                           "CREATE you may want to use the MKSTREAM option to create an empty "
                           "stream automatically.");
    const bool exists = stream->find({RowKind::Group, args[3]}).has_value();
    if (!creates && !exists)
        return reply.error(noSuchGroup(args[2], args[3]));
    auto id = args[4] == "$" ? stream->head.lastId : StreamId::read(args[4]);
    if (!creates && (args[4] == "-" || args[4] == "+"))
        id = args[4] == "-" ? StreamId() : kLastId;
    if (!id)
        return reply.error(StreamId::kInvalid);
    if (creates && exists)
        return reply.error("BUSYGROUP Consumer Group name already exists");
    if (!keyContext.exists())
        stream->saveHead();
    stream->put(
        {RowKind::Group, args[3], {}, *id, 0, std::min(read.value_or(-1), stream->head.added)});
    reply.ok();
}

void deleteConsumer(const GroupRow &consumer, Stream &stream, Reply &reply)
{
    std::vector<Stream::Rows> gone{stream.placeOf(consumer)};
    qint64 count = 0;
    stream.visitRows(stream.rowsOf(RowKind::Pending, consumer.group),
                     [&](const GroupRow &row, qint64 at) {
                         if (row.consumer != consumer.consumer)
                             return true;
                         if (gone.back().end != at)
                             gone.push_back({at, at});
                         ++gone.back().end;
                         return ++count > 0;
                     });
    stream.remove(gone);
    reply.integer(count);
}

void tellPendingSummary(const Stream &stream, const QByteArray &group, Reply &reply)
{
    const Stream::Rows rows = stream.rowsOf(RowKind::Pending, group);
    reply.array(4);
    reply.integer(rows.count());
    if (rows.count() == 0) {
        reply.null();
        reply.null();
        return reply.nullArray();
    }
    for (const bool isLast : {false, true}) {
        stream.visitRows(rows.limited(1, isLast), [&reply](const GroupRow &row, qint64) {
            reply.bulk(row.id.toText());
            return true;
        });
    }
    const auto counts = stream.pendingByConsumer(group);
    reply.array(std::ssize(counts));
    for (const auto &[consumer, count] : counts) {
        reply.array(2);
        reply.bulk(consumer);
        reply.bulk(QByteArray::number(count));
    }
}

/// What XCLAIM and XAUTOCLAIM do with each pending entry.
struct Claim
{
    GroupRow owner = {}; ///< The consumer, with the time now.
    qint64 idleMsMin = 0;
    qint64 atMs = owner.atMs;
    qint64 deliveries = -1; ///< Negative: they are counted.
    bool tellsOnlyIds = false;
    bool isForced = false;
    StreamId lastId = {};
    qint64 claimed = 0;

    /// Reads the options of XCLAIM. Returns their error, or nothing.
    QByteArray read(std::span<const QByteArray> words)
    {
        for (std::size_t i = 0; i < words.size(); ++i) {
            const QByteArray name = words[i].left(16).toUpper();
            isForced |= name == "FORCE";
            tellsOnlyIds |= name == "JUSTID";
            if (name == "FORCE" || name == "JUSTID")
                continue;
            if (i + 1 == words.size() ||
                (name != "IDLE" && name != "TIME" && name != "RETRYCOUNT" && name != "LASTID"))
                return "ERR Unrecognized XCLAIM option '" + words[i].left(128) + '\'';
            if (const QByteArray fault = take(name, words[++i]); !fault.isEmpty())
                return fault;
        }
        atMs = atMs < 0 || atMs > owner.atMs ? owner.atMs : atMs;
        return {};
    }
    QByteArray take(const QByteArray &name, const QByteArray &word)
    {
        if (name == "LASTID") {
            lastId = StreamId::read(word).value_or(lastId);
            return StreamId::read(word) ? "" : StreamId::kInvalid;
        }
        const auto number = toInteger(word);
        if (!number)
            return "ERR Invalid " + name + " option argument for XCLAIM";
        if (name == "RETRYCOUNT")
            deliveries = *number;
        else
            atMs = name == "TIME" ? *number : owner.atMs - std::max<qint64>(*number, 0);
        return {};
    }
    /// Returns whether \a row was idle for long enough. Then it has changed, and its \a entry is in
    /// the \a reply.
    bool apply(GroupRow &row, Stream::Rows entry, const Stream &stream, Reply &reply)
    {
        if (idleMsMin > 0 && owner.atMs - row.atMs < idleMsMin)
            return false;
        row.consumer = owner.consumer;
        row.atMs = atMs;
        row.count = deliveries >= 0 ? deliveries : row.count + (tellsOnlyIds ? 0 : 1);
        if (tellsOnlyIds)
            reply.bulk(row.id.toText());
        else
            stream.tell(entry.limited(1), reply);
        ++claimed;
        return true;
    }
};

/// Claims at most \a count of the pending entries from \a first on.
void claimInOrder(Claim claim, StreamId first, qint64 count, Stream &stream, KeyContext &keyContext,
                  Reply &reply)
{
    constexpr qint64 kTriesPerEntry = 10;
    const Stream::Rows all = stream.pendingIn(claim.owner.group, first, kLastId);
    std::vector<GroupRow> kept;
    std::vector<StreamId> deleted;
    StreamId next;
    qint64 end = all.first;
    reply.array(3);
    const qsizetype start = reply.bytes();
    stream.visitRows(all, [&](GroupRow row, qint64 at) {
        if (claim.claimed + std::ssize(deleted) == count ||
            at - all.first == count * kTriesPerEntry) {
            next = row.id;
            return false;
        }
        end = at + 1;
        if (const Stream::Rows entry = stream.entriesIn(row.id, row.id); entry.count() == 0) {
            deleted.push_back(row.id);
        } else {
            claim.apply(row, entry, stream, reply);
            kept.push_back(row);
        }
        return keyContext.reserve(kKeptRowBytes + (2 * (row.group.size() + row.consumer.size())));
    });
    reply.insertHead(start, '*', claim.claimed);
    reply.insertBulk(start, next.toText());
    reply.array(std::ssize(deleted));
    for (const StreamId &id : deleted)
        reply.bulk(id.toText());
    if (claim.claimed > 0 || !deleted.empty())
        stream.replace({all.first, end}, kept);
    stream.meet(claim.owner.group, claim.owner.consumer, claim.claimed > 0);
}

} // namespace

namespace handlers {

void xgroup(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const QByteArray what = subcommandOf(
        args,
        {{"create", -5}, {"setid", -5}, {"destroy", 4}, {"createconsumer", 5}, {"delconsumer", 5}},
        reply);
    if (what.isEmpty())
        return;
    if (what == "create" || what == "setid")
        return setGroup(what == "create", args, keyContext, reply);
    if (!keyContext.exists())
        return setGroup(false, args, keyContext, reply); // It has the error for that.
    auto stream = Stream::open(keyContext, reply);
    if (!stream)
        return;
    const Stream::Rows group = stream->placeOf({RowKind::Group, args[3]});
    if (what == "destroy") {
        stream->remove(std::array{stream->rowsOf(RowKind::Consumer, args[3]), group,
                                  stream->rowsOf(RowKind::Pending, args[3])});
        return reply.integer(group.count());
    }
    if (group.count() == 0)
        return reply.error(noSuchGroup(args[2], args[3]));
    const GroupRow consumer{RowKind::Consumer, args[3], args[4], {}, keyContext.wallMs(), -1};
    if (what == "delconsumer")
        return deleteConsumer(consumer, *stream, reply);
    const bool isNew = !stream->find(consumer);
    if (isNew)
        stream->put(consumer);
    reply.integer(isNew ? 1 : 0);
}

void xack(const Args &args, KeyContext &keyContext, Reply &reply)
{
    auto stream = Stream::open(keyContext, reply);
    if (!stream)
        return;
    if (!stream->find({RowKind::Group, args[2]}))
        return reply.integer(0);
    std::map<qint64, Stream::Rows> found;
    for (const QByteArray &word : std::span(args).subspan(3)) {
        const auto id = StreamId::read(word);
        if (!id)
            return reply.error(StreamId::kInvalid);
        if (const auto row = stream->placeOf({RowKind::Pending, args[2], {}, *id}); row.count() > 0)
            found[row.first] = row;
    }
    stream->remove(found | std::views::values | std::ranges::to<std::vector>());
    reply.integer(std::ssize(found));
}

void xpending(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (args.size() == 3) {
        if (const auto stream = openWithGroup(args, keyContext, reply))
            tellPendingSummary(*stream, args[2], reply);
        return;
    }
    if (args.size() < 6 || args.size() > 9)
        return reply.error(kSyntaxError);
    const bool hasIdle = isWord(args[3], "idle");
    const auto idleMs = hasIdle ? toInteger(args[4]) : 0;
    const auto words = std::span(args).subspan(hasIdle ? 5 : 3);
    if (idleMs && words.size() < 3)
        return reply.error(kSyntaxError);
    const auto count = idleMs ? toInteger(words[2]) : std::nullopt;
    if (!count)
        return reply.error(kNotAnInteger);
    const auto first = StreamId::readBound(words[0], false);
    const auto last = StreamId::readBound(words[1], true);
    if (!first || !last)
        return reply.error(first ? last.error() : first.error());
    const auto stream = openWithGroup(args, keyContext, reply);
    if (!stream)
        return;
    const qsizetype start = reply.bytes();
    qint64 told = 0;
    stream->visitRows(stream->pendingIn(args[2], *first, *last), [&](const GroupRow &row, qint64) {
        const qint64 waitedMs = std::max<qint64>(keyContext.wallMs() - row.atMs, 0);
        if (told >= *count || waitedMs < idleMs || (words.size() > 3 && row.consumer != words[3]))
            return told < *count;
        reply.array(4);
        reply.bulk(row.id.toText());
        reply.bulk(row.consumer);
        reply.integer(waitedMs);
        reply.integer(row.count);
        return ++told < *count;
    });
    reply.insertHead(start, '*', told);
}

void xclaim(const Args &args, KeyContext &keyContext, Reply &reply)
{
    auto stream = openWithGroup(args, keyContext, reply);
    if (!stream)
        return;
    const auto idleMs = toInteger(args[4]);
    if (!idleMs)
        return reply.error("ERR Invalid min-idle-time argument for XCLAIM");
    Claim claim{{RowKind::Consumer, args[2], args[3], {}, keyContext.wallMs()}, *idleMs};
    const auto isId = [](const QByteArray &word) { return StreamId::read(word).has_value(); };
    const auto options = std::find_if_not(args.begin() + 5, args.end(), isId);
    if (const QByteArray fault = claim.read({options, args.end()}); !fault.isEmpty())
        return reply.error(fault);
    if (auto group = stream->find({RowKind::Group, args[2]}); group && claim.lastId > group->id) {
        group->id = claim.lastId;
        stream->put(*group);
    }
    const qsizetype start = reply.bytes();
    std::map<StreamId, GroupRow> claimed;
    std::map<qint64, Stream::Rows> deleted;
    for (const QByteArray &word : std::span(args.begin() + 5, options)) {
        const StreamId id = StreamId::read(word).value_or(StreamId());
        const GroupRow fresh{RowKind::Pending, args[2], {}, id, 0, 1};
        auto row = claimed.contains(id) ? std::optional(claimed.at(id)) : stream->find(fresh);
        if (!row && claim.isForced)
            row = fresh;
        if (const Stream::Rows entry = stream->entriesIn(id, id); entry.count() == 0) {
            if (const Stream::Rows place = stream->placeOf(fresh); place.count() > 0)
                deleted[place.first] = place;
        } else if (row && claim.apply(*row, entry, *stream, reply)) {
            claimed[id] = *row;
        }
        if (reply.bytes() - start > base::limits::kValueBytesMax)
            keyContext.fault = kReplyTooLarge;
        if (keyContext.fault)
            return;
    }
    stream->remove(deleted | std::views::values | std::ranges::to<std::vector>());
    stream->putPending(claimed);
    reply.insertHead(start, '*', claim.claimed);
    stream->meet(args[2], args[3], claim.claimed > 0);
}

void xautoclaim(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto idleMs = toInteger(args[4]);
    if (!idleMs)
        return reply.error("ERR Invalid min-idle-time argument for XAUTOCLAIM");
    const auto first = StreamId::readBound(args[5], false);
    if (!first)
        return reply.error(first.error());
    Claim claim{{RowKind::Consumer, args[2], args[3], {}, keyContext.wallMs()}, *idleMs};
    qint64 count = 100;
    for (std::size_t i = 6; i < args.size(); ++i) {
        if (isWord(args[i], "count") && i + 1 < args.size())
            count = toInteger(args[++i]).value_or(0);
        else if (isWord(args[i], "justid"))
            claim.tellsOnlyIds = true;
        else
            return reply.error(kSyntaxError);
        if (count < 1 || count > std::numeric_limits<qint64>::max() / 16)
            return reply.error("ERR COUNT must be > 0");
    }
    if (auto stream = openWithGroup(args, keyContext, reply))
        claimInOrder(claim, *first, count, *stream, keyContext, reply);
}

std::span<const Command> streamGroupCommands()
{
    using enum Command::Flag;
    constexpr int kChanges = Writes | CreatesNothing | Heavy;
    static constexpr Command kTable[] = {
        {"xack", -4, kChanges, 1, 0, xack},
        {"xautoclaim", -6, kChanges | Returns, 1, 0, xautoclaim},
        {"xclaim", -6, kChanges | Returns, 1, 0, xclaim},
        {"xgroup", -2, Writes | Heavy, 2, 0, xgroup},
        {"xpending", -3, 0, 1, 0, xpending},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
