// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/stream.h"
#include "daemon/redis/sessions/session.h"

#include <ranges>

/// XREAD and XREADGROUP.
namespace dynakv::redis {
namespace {

struct StreamRead
{
    std::span<const QByteArray> keys = {};
    std::span<const QByteArray> ids = {};
    std::optional<QByteArray> group = {};
    QByteArray consumer = {};
    std::optional<qint64> timeoutMs = {};
    std::optional<qint64> claimIdleMs = {};
    qint64 count = std::numeric_limits<qint64>::max();
    bool needsAck = true;

    /// Returns the error for the option at the start of \a words, and removes it.
    QByteArray readOption(std::span<const QByteArray> &words, bool isOfGroup)
    {
        const bool isGroup = isWord(words[0], "group") && words.size() > 2;
        const bool isNoAck = isWord(words[0], "noack");
        const auto number = words.size() > 1 ? toInteger(words[1]) : std::nullopt;
        const bool isClaim = isWord(words[0], "claim") && words.size() > 1;
        if ((isGroup || isNoAck || isClaim) && !isOfGroup)
            return "ERR The " + words[0].toUpper() +
                   " option is only supported by XREADGROUP. You called XREAD instead.";
        if (isGroup) {
            group = words[1];
            consumer = words[2];
        } else if (isNoAck) {
            needsAck = false;
        } else if (isClaim) {
            claimIdleMs = number;
            if (number < 0)
                return number ? "ERR min-idle-time must be a positive integer"
                              : "ERR min-idle-time is not an integer or out of range";
        } else if (words.size() > 1 && isWord(words[0], "block")) {
            timeoutMs = number;
            if (number < 0)
                return number ? "ERR timeout is negative"
                              : "ERR timeout is not an integer or out of range";
        } else if (words.size() > 1 && isWord(words[0], "count")) {
            if (!number)
                return kNotAnInteger;
            count = *number > 0 ? *number : std::numeric_limits<qint64>::max();
        } else {
            return kSyntaxError;
        }
        words = words.subspan(isGroup ? 3 : isNoAck ? 1 : 2);
        return {};
    }
    static std::expected<StreamRead, QByteArray> of(const Args &args)
    {
        const bool isOfGroup = isWord(args[0], "xreadgroup");
        StreamRead read;
        auto words = std::span(args).subspan(1);
        while (words.size() < 2 || !isWord(words[0], "streams")) {
            const QByteArray fault =
                words.empty() ? kSyntaxError : read.readOption(words, isOfGroup);
            if (!fault.isEmpty())
                return std::unexpected(fault);
        }
        if (words.size() % 2 == 0)
            return std::unexpected("ERR Unbalanced '" + args[0].toLower() +
                                   "' list of streams: for each stream key an ID" +
                                   (isOfGroup ? " or '>'" : ", '+', or '$'") +
                                   " must be specified.");
        if (isOfGroup && !read.group)
            return std::unexpected("ERR Missing GROUP option for XREADGROUP");
        read.keys = words.subspan(1, words.size() / 2);
        read.ids = words.last(words.size() / 2);
        return read;
    }

    /// Returns the error for one of its streams, or nothing.
    [[nodiscard]] QByteArray faultFor(const Stream &stream, const QByteArray &key,
                                      const QByteArray &id) const
    {
        if (group && !stream.find({GroupRow::Kind::Group, *group}))
            return noGroup(key, *group) + " in XREADGROUP with GROUP option";
        if (group && (id == "$" || id == "+"))
            return "ERR The " + id +
                   " ID is meaningless in the context of XREADGROUP: you want to read the history "
                   "of this consumer by specifying a proper ID, or use the > ID to get new "
                   "messages. The " +
                   id + " ID would just return an empty result set.";
        if (!group && id == ">")
            return "ERR The > ID can be specified only when calling XREADGROUP using the GROUP "
                   "<group> <consumer> option.";
        const bool isSign = id == "$" || id == ">" || id == "+";
        return isSign || StreamId::read(id) ? "" : StreamId::kInvalid;
    }
};

Stream::Rows entriesBehind(const Stream &stream, StreamId id, qint64 count)
{
    const auto next = id.next();
    return next ? stream.entriesIn(*next, stream.head.lastId).limited(count) : Stream::Rows();
}

/// Gives the consumer the entries that its group has not got yet.
void deliverNew(const StreamRead &read, GroupRow group, Stream::Rows rows, Stream &stream,
                KeyContext &keyContext, Reply &reply)
{
    constexpr std::array<qint64, 2> kNeverDelivered{};
    const std::vector<StreamId> ids = stream.tell(
        rows, reply, false, true, std::span(kNeverDelivered).first(read.claimIdleMs ? 2 : 0));
    const qsizetype rowBytes = 300 + (2 * (group.group.size() + read.consumer.size()));
    if (ids.empty() || !keyContext.reserve(std::ssize(ids) * rowBytes))
        return;
    std::map<StreamId, GroupRow> pending;
    const Stream::Rows old = stream.pendingIn(group.group, ids.front(), ids.back());
    stream.visitRows(old, [&pending](const GroupRow &row, qint64) {
        return pending.emplace(row.id, row).second;
    });
    for (const StreamId &id : ids) {
        group.count = stream.readUpTo(group, id);
        group.id = id;
        pending[id] = {
            GroupRow::Kind::Pending, group.group, read.consumer, id, keyContext.wallMs(), 1};
    }
    if (read.needsAck)
        stream.replace(old, pending | std::views::values | std::ranges::to<std::vector>());
    stream.put(group);
}

/// Returns the pending entries that the option CLAIM takes, the oldest delivery first.
std::vector<GroupRow> idleEntries(const StreamRead &read, const GroupRow &group,
                                  const Stream &stream, KeyContext &keyContext)
{
    std::vector<GroupRow> idle;
    if (!read.claimIdleMs)
        return idle;
    stream.visitRows(
        stream.rowsOf(GroupRow::Kind::Pending, group.group), [&](const GroupRow &row, qint64) {
            if (std::max<qint64>(keyContext.wallMs() - row.atMs, 0) >= read.claimIdleMs &&
                keyContext.reserve(300))
                idle.push_back(row);
            return true;
        });
    std::ranges::stable_sort(idle, {}, &GroupRow::atMs);
    qint64 kept = 0;
    std::erase_if(idle, [&](const GroupRow &row) {
        const bool isKept = kept < read.count && stream.entriesIn(row.id, row.id).count() > 0;
        kept += isKept ? 1 : 0;
        return !isKept;
    });
    return idle;
}

/// Gives the consumer its pending entries behind \a id again.
void deliverAgain(const StreamRead &read, const QByteArray &group, StreamId id, Stream &stream,
                  KeyContext &keyContext, Reply &reply)
{
    const StreamId last{StreamId::kMax, StreamId::kMax};
    std::vector<GroupRow> own;
    stream.visitRows(stream.pendingIn(group, id.next().value_or(last), last),
                     [&](const GroupRow &row, qint64) {
                         if (row.consumer == read.consumer && keyContext.reserve(300))
                             own.push_back(row);
                         return std::ssize(own) < read.count;
                     });
    reply.array(std::ssize(own));
    std::map<StreamId, GroupRow> delivered;
    for (GroupRow &row : own) {
        const Stream::Rows entry = stream.entriesIn(row.id, row.id);
        stream.tell(entry, reply);
        if (entry.count() > 0) {
            row.atMs = keyContext.wallMs();
            ++row.count;
            delivered[row.id] = row;
        } else {
            reply.array(2);
            reply.bulk(row.id.toText());
            reply.nullArray();
        }
    }
    stream.putPending(delivered);
}

/// Writes the name and the entries of the selected stream. Returns false if it has none to tell.
bool tellStream(const StreamRead &read, const QByteArray &key, const QByteArray &id, Stream &stream,
                KeyContext &keyContext, Reply &reply)
{
    const auto group =
        read.group ? stream.find({GroupRow::Kind::Group, *read.group}) : std::nullopt;
    const auto from = StreamId::read(id);
    const bool isHistory = group && from;
    std::vector<GroupRow> idle;
    if (group && !isHistory)
        idle = idleEntries(read, *group, stream, keyContext);
    const Stream::Rows rows =
        isHistory   ? Stream::Rows()
        : id == "+" ? stream.entries().limited(1, true)
                    : entriesBehind(stream, group ? group->id : from.value_or(stream.head.lastId),
                                    read.count - std::ssize(idle));
    const qint64 count = rows.count() + std::ssize(idle);
    if (isHistory || count > 0) {
        if (!reply.isResp3())
            reply.array(2);
        reply.bulk(key);
    }
    if (count > 0)
        reply.array(count);
    if (!group) {
        stream.tell(rows, reply);
        return count > 0;
    }
    std::map<StreamId, GroupRow> claimed;
    for (GroupRow &row : idle) {
        const qint64 idleMs = keyContext.wallMs() - std::exchange(row.atMs, keyContext.wallMs());
        stream.tell(stream.entriesIn(row.id, row.id), reply, false, false,
                    std::array{std::max<qint64>(idleMs, 0), row.count++});
        row.consumer = read.consumer;
        claimed[row.id] = row;
    }
    stream.putPending(claimed);
    if (from)
        deliverAgain(read, group->group, *from, stream, keyContext, reply);
    else
        deliverNew(read, *group, rows, stream, keyContext, reply);
    stream.meet(group->group, read.consumer, count > 0);
    return isHistory || count > 0;
}

void readStreamsNow(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto read = StreamRead::of(args);
    if (!read)
        return reply.error(read.error());
    for (const auto &[key, id] : std::views::zip(read->keys, read->ids)) {
        keyContext.select(key);
        const auto stream = Stream::open(keyContext, reply);
        if (!stream)
            return;
        if (const QByteArray fault = read->faultFor(*stream, key, id); !fault.isEmpty())
            return reply.error(fault);
    }
    const qsizetype start = reply.bytes();
    qint64 count = 0;
    for (const auto &[key, id] : std::views::zip(read->keys, read->ids)) {
        keyContext.select(key);
        auto stream = Stream::open(keyContext, reply);
        count += stream && tellStream(*read, key, id, *stream, keyContext, reply) ? 1 : 0;
        if (reply.bytes() - start > base::limits::kValueBytesMax)
            keyContext.fault = kReplyTooLarge;
        if (keyContext.fault)
            return;
    }
    if (count == 0)
        return reply.nullArray();
    reply.insertHead(start, reply.isResp3() ? '%' : '*', count);
}

void readStreamsOrWait(Args &args, Session &session)
{
    const auto read = StreamRead::of(args);
    if (!read)
        return session.reply().error(read.error());
    if (!read->timeoutMs)
        return session.runOnKey(*findCommand(args[0]), args);
    Blocking blocking{args,
                      {read->keys.begin(), read->keys.end()},
                      *read->timeoutMs,
                      read->group ? "group " + *read->group : QByteArray::number(session.id),
                      false};
    // `$` is the last entry at the start of the wait.
    std::vector<std::size_t> places;
    for (std::size_t i = 0; !read->group && i < read->ids.size(); ++i) {
        if (read->ids[i] != "$")
            continue;
        blocking.preludes.push_back({"xrevrange", read->keys[i], "+", "-", "count", "1"});
        places.push_back(args.size() - read->ids.size() + i);
    }
    blocking.prepare = [places](Args &words, std::span<const QByteArrayView> replies) {
        for (const auto &[place, reply] : std::views::zip(places, replies)) {
            const Args entry = stringsOf(reply);
            words[place] = entry.empty() ? QByteArray("0") : entry.front();
        }
    };
    session.block(std::move(blocking));
}

} // namespace

std::span<const Command> handlers::streamReadCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"xread", -4, Alone | Streams, 2, 1, readStreamsNow, readStreamsOrWait},
        {"xreadgroup", -7, Writes | CreatesNothing | Returns | Heavy | Pops | Alone | Streams, 2, 1,
         readStreamsNow, readStreamsOrWait},
    };
    return kTable;
}

} // namespace dynakv::redis
