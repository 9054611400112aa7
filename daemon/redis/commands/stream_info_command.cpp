// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/stream.h"

#include <set>

/// XINFO.
namespace dynakv::redis {
namespace {

/// Writes the fields of a map.
struct InfoFields
{
    Reply &reply;

    void number(const char *name, std::optional<qint64> value) const
    {
        reply.bulk(name);
        if (value)
            reply.integer(*value);
        else
            reply.null();
    }
    void text(const char *name, const QByteArray &value) const
    {
        reply.bulk(name);
        reply.bulk(value);
    }
    /// The elements follow.
    void array(const char *name, qint64 size) const
    {
        reply.bulk(name);
        reply.array(size);
    }
    /// Writes three fields.
    void progress(const Stream &stream, const GroupRow &group) const
    {
        text("last-delivered-id", group.id.toText());
        number("entries-read", group.count < 0 ? std::nullopt : std::optional(group.count));
        number("lag", stream.lagOf(group));
    }
};

/// Begins a map, which has \a more fields behind those that this function writes.
void describeHead(const Stream &stream, qint64 more, const InfoFields &fields)
{
    constexpr qint64 kEntriesPerNode = 100; // Redis has nodes, and dashboards show their number.
    const Stream::Head &head = stream.head;
    const qint64 nodes = (head.length + kEntriesPerNode - 1) / kEntriesPerNode;
    const Stream::Rows names = stream.rowsOf(GroupRow::Kind::Name, std::nullopt);
    std::set<QByteArray> producers;
    stream.visitRows(names, [&producers](const GroupRow &row, qint64) {
        producers.insert(row.group);
        return true;
    });
    fields.reply.map(13 + more);
    fields.number("length", head.length);
    fields.number("radix-tree-keys", nodes);
    fields.number("radix-tree-nodes", nodes + 1);
    fields.text("last-generated-id", head.lastId.toText());
    fields.text("max-deleted-entry-id", head.lastDeleted.toText());
    fields.number("entries-added", head.added);
    fields.text("recorded-first-entry-id", stream.firstId().toText());
    fields.number("idmp-duration", Stream::kNameSeconds);
    fields.number("idmp-maxsize", Stream::kNamesMax);
    fields.number("pids-tracked", std::ssize(producers));
    fields.number("iids-tracked", names.count());
    fields.number("iids-added", head.named);
    fields.number("iids-duplicates", head.repeated);
}

void describeStream(const Stream &stream, const InfoFields &fields)
{
    describeHead(stream, 3, fields);
    fields.number("groups", stream.rowsOf(GroupRow::Kind::Group, std::nullopt).count());
    for (const bool isLast : {false, true}) {
        fields.reply.bulk(isLast ? "last-entry" : "first-entry");
        stream.tell(stream.entries().limited(1, isLast), fields.reply);
        if (stream.head.length == 0)
            fields.reply.null();
    }
}

void describeDelivery(const GroupRow &row, bool namesConsumer, Reply &reply)
{
    reply.array(namesConsumer ? 4 : 3);
    reply.bulk(row.id.toText());
    if (namesConsumer)
        reply.bulk(row.consumer);
    reply.integer(row.atMs);
    reply.integer(row.count);
}

/// Each list of pending entries has at most \a countMax.
void describeGroupInFull(const Stream &stream, const GroupRow &group, qint64 countMax,
                         const InfoFields &fields)
{
    const Stream::Rows pending = stream.rowsOf(GroupRow::Kind::Pending, group.group);
    fields.reply.map(8);
    fields.text("name", group.group);
    fields.progress(stream, group);
    fields.number("pel-count", pending.count());
    fields.number("nacked-count", 0);
    fields.array("pending", std::min(pending.count(), countMax));
    std::map<QByteArray, std::pair<qint64, QByteArray>> byConsumer;
    stream.visitRows(pending, [&](const GroupRow &row, qint64 at) {
        if (at - pending.first < countMax)
            describeDelivery(row, true, fields.reply);
        auto &[count, replies] = byConsumer[row.consumer];
        if (Reply own(replies, false); count++ < countMax)
            describeDelivery(row, false, own);
        return true;
    });
    const Stream::Rows consumers = stream.rowsOf(GroupRow::Kind::Consumer, group.group);
    fields.array("consumers", consumers.count());
    stream.visitRows(consumers, [&](const GroupRow &row, qint64) {
        const auto &[count, replies] = byConsumer[row.consumer];
        fields.reply.map(5);
        fields.text("name", row.consumer);
        fields.number("seen-time", row.atMs);
        fields.number("active-time", row.count);
        fields.number("pel-count", count);
        fields.array("pending", std::min(count, countMax));
        fields.reply.encoded(replies);
        return true;
    });
}

void describeInFull(const Stream &stream, const Args &args, const InfoFields &fields)
{
    constexpr qint64 kCountDefault = 10;
    const bool hasCount = args.size() == 6 && isWord(args[4], "count");
    if (!isWord(args[3], "full") || (args.size() != 4 && !hasCount))
        return fields.reply.error(subcommandSyntax(args));
    const auto wanted = hasCount ? toInteger(args[5]) : kCountDefault;
    if (!wanted)
        return fields.reply.error(kNotAnInteger);
    const qint64 countMax = *wanted > 0   ? *wanted
                            : *wanted < 0 ? kCountDefault
                                          : std::numeric_limits<qint64>::max();
    describeHead(stream, 2, fields);
    fields.array("entries", std::min(stream.head.length, countMax));
    stream.tell(stream.entries().limited(countMax), fields.reply);
    const Stream::Rows groups = stream.rowsOf(GroupRow::Kind::Group, std::nullopt);
    fields.array("groups", groups.count());
    stream.visitRows(groups, [&](const GroupRow &group, qint64) {
        describeGroupInFull(stream, group, countMax, fields);
        return true;
    });
}

void describeGroups(const Stream &stream, const InfoFields &fields)
{
    const Stream::Rows groups = stream.rowsOf(GroupRow::Kind::Group, std::nullopt);
    fields.reply.array(groups.count());
    stream.visitRows(groups, [&](const GroupRow &group, qint64) {
        fields.reply.map(6);
        fields.text("name", group.group);
        fields.number("consumers", stream.rowsOf(GroupRow::Kind::Consumer, group.group).count());
        fields.number("pending", stream.rowsOf(GroupRow::Kind::Pending, group.group).count());
        fields.progress(stream, group);
        return true;
    });
}

void describeConsumers(const Stream &stream, const QByteArray &group, qint64 wallMs,
                       const InfoFields &fields)
{
    auto pending = stream.pendingByConsumer(group);
    const Stream::Rows consumers = stream.rowsOf(GroupRow::Kind::Consumer, group);
    fields.reply.array(consumers.count());
    stream.visitRows(consumers, [&](const GroupRow &row, qint64) {
        fields.reply.map(4);
        fields.text("name", row.consumer);
        fields.number("pending", pending[row.consumer]);
        fields.number("idle", std::max<qint64>(wallMs - row.atMs, 0));
        fields.number("inactive", row.count < 0 ? -1 : std::max<qint64>(wallMs - row.count, 0));
        return true;
    });
}

void xinfo(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const QByteArray what =
        subcommandOf(args, {{"stream", -3}, {"groups", 3}, {"consumers", 4}}, reply);
    if (what.isEmpty())
        return;
    if (!keyContext.exists())
        return reply.error(kNoSuchKey);
    const auto stream = Stream::open(keyContext, reply);
    if (!stream)
        return;
    if (what == "groups")
        describeGroups(*stream, {reply});
    else if (what == "stream" && args.size() == 3)
        describeStream(*stream, {reply});
    else if (what == "stream")
        describeInFull(*stream, args, {reply});
    else if (stream->find({GroupRow::Kind::Group, args[3]}))
        describeConsumers(*stream, args[3], keyContext.wallMs(), {reply});
    else
        reply.error(noSuchGroup(args[2], args[3]));
}

} // namespace

std::span<const Command> handlers::streamInfoCommands()
{
    static constexpr Command kTable[] = {
        {"xinfo", -2, 0, 2, 0, xinfo},
    };
    return kTable;
}

} // namespace dynakv::redis
