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
    qint64 count = std::numeric_limits<qint64>::max();
    bool needsAck = true;

    /// Returns the error for the option at the start of \a words, and removes it.
    const char *readOption(std::span<const QByteArray> &words, bool isOfGroup)
    {
        const bool isGroup = isWord(words[0], "group") && words.size() > 2;
        const bool isNoAck = isWord(words[0], "noack");
        const auto number = words.size() > 1 ? toInteger(words[1]) : std::nullopt;
        if ((isGroup || isNoAck) && !isOfGroup)
            return isGroup ? "ERR The GROUP option is only supported by XREADGROUP. You called "
                             "XREAD instead."
                           : "ERR The NOACK option is only supported by XREADGROUP. You called "
                             "XREAD instead.";
        if (isGroup) {
            group = words[1];
            consumer = words[2];
        } else if (isNoAck) {
            needsAck = false;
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
        return nullptr;
    }
    static std::expected<StreamRead, QByteArray> of(const Args &args)
    {
        const bool isOfGroup = isWord(args[0], "xreadgroup");
        StreamRead read;
        auto words = std::span(args).subspan(1);
        while (words.size() < 2 || !isWord(words[0], "streams")) {
            const char *const fault =
                words.empty() ? kSyntaxError : read.readOption(words, isOfGroup);
            if (fault != nullptr)
                return std::unexpected(fault);
        }
        if (words.size() % 2 == 0)
            return std::unexpected("ERR Unbalanced '" + args[0].toLower() +
                                   "' list of streams: for each stream key an ID or '" +
                                   (isOfGroup ? '>' : '$') + "' must be specified.");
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
        if (group && id == "$")
            return "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the "
                   "history of this consumer by specifying a proper ID, or use the > ID to get new "
                   "messages. The $ ID would just return an empty result set.";
        if (!group && id == ">")
            return "ERR The > ID can be specified only when calling XREADGROUP using the GROUP "
                   "<group> <consumer> option.";
        const bool isSign = id == "$" || id == ">" || (!group && id == "+");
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
    reply.array(rows.count());
    const std::vector<StreamId> ids = stream.tell(rows, reply, false, true);
    const qsizetype rowBytes = 300 + (2 * (group.group.size() + read.consumer.size()));
    if (ids.empty() || !keyContext.reserve(std::ssize(ids) * rowBytes))
        return;
    std::map<StreamId, GroupRow> pending;
    const Stream::Rows old = stream.pendingIn(group.group, ids.front(), ids.back());
    stream.visitRows(old, [&pending](const GroupRow &row, qint64) {
        return pending.emplace(row.id, row).second;
    });
    for (const StreamId &id : ids) {
        group.count =
            group.count >= 0 && !stream.hasGapFrom(id) ? group.count + 1 : stream.addedUpTo(id);
        pending[id] = {
            GroupRow::Kind::Pending, group.group, read.consumer, id, keyContext.wallMs(), 1};
    }
    group.id = ids.back();
    if (read.needsAck)
        stream.replace(old, pending | std::views::values | std::ranges::to<std::vector>());
    stream.put(group);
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
    for (GroupRow &row : own) {
        const Stream::Rows entry = stream.entriesIn(row.id, row.id);
        stream.tell(entry, reply);
        if (entry.count() > 0) {
            row.atMs = keyContext.wallMs();
            ++row.count;
            stream.put(row);
        } else {
            reply.array(2);
            reply.bulk(row.id.toText());
            reply.nullArray();
        }
    }
}

/// Writes the name and the entries of the selected stream. Returns false if it has none to tell.
bool tellStream(const StreamRead &read, const QByteArray &key, const QByteArray &id, Stream &stream,
                KeyContext &keyContext, Reply &reply)
{
    const auto group =
        read.group ? stream.find({GroupRow::Kind::Group, *read.group}) : std::nullopt;
    const auto from = StreamId::read(id);
    const bool isHistory = group && from;
    const Stream::Rows rows =
        isHistory   ? Stream::Rows()
        : id == "+" ? stream.entries().limited(1, true)
                    : entriesBehind(stream, group ? group->id : from.value_or(stream.head.lastId),
                                    read.count);
    if (!isHistory && rows.count() == 0)
        return false;
    if (!reply.isResp3())
        reply.array(2);
    reply.bulk(key);
    if (!group) {
        reply.array(rows.count());
        stream.tell(rows, reply);
        return true;
    }
    if (from)
        deliverAgain(read, group->group, *from, stream, keyContext, reply);
    else
        deliverNew(read, *group, rows, stream, keyContext, reply);
    stream.put({GroupRow::Kind::Consumer, group->group, read.consumer, {}, keyContext.wallMs()});
    return true;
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
