// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/collection_commands.h"

#include <QRandomGenerator>

#include <algorithm>
#include <limits>
#include <set>

namespace dynakv::redis {
namespace {

constexpr auto kSet = Collection::Kind::Set;

/// Returns up to \a count different members, in the order of the set.
std::vector<Item> randomMembers(const CollectionText &set, qint64 count)
{
    // The algorithm of Floyd needs one random number for each member that it chooses.
    const qint64 size = set.count(set.all());
    if (!set.takeSteps(8 * std::min(count, size)))
        return {};
    std::set<qint64> indexes;
    for (qint64 last = size - std::min(count, size); last < size; ++last) {
        if (!indexes.insert(QRandomGenerator::global()->bounded(last + 1)).second)
            indexes.insert(last);
    }
    std::vector<Item> chosen;
    CollectionText::At at = set.begin();
    for (qint64 reached = 0; const qint64 index : indexes) {
        at = set.moved(at, index - std::exchange(reached, index), set.all());
        chosen.push_back(set.itemAt(at));
    }
    return chosen;
}

/// Answers SRANDMEMBER with a negative count, for which a member can come several times.
void tellRepeatedMembers(const CollectionText &set, qint64 count, qsizetype bytesMax, Reply &reply)
{
    constexpr qsizetype kFrameBytes = 16;
    Args names;
    set.forEach(set.all(), [&names](const Item &item) { names.push_back(item.name()); });
    std::vector<const QByteArray *> chosen;
    for (qsizetype bytes = 0; std::ssize(chosen) < count && !names.empty();) {
        const quint64 index = QRandomGenerator::global()->bounded(quint64{names.size()});
        bytes += chosen.emplace_back(&names[index])->size() + kFrameBytes;
        if (bytes > bytesMax)
            return reply.error(kReplyTooLarge);
    }
    reply.array(std::ssize(chosen));
    for (const QByteArray *const name : chosen)
        reply.bulk(*name);
}

} // namespace

void handlers::sadd(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto members = keyContext.collection(kSet, reply);
    if (!members)
        return;
    const Names names(*members, std::span(args).subspan(2), 1);
    CollectionText::Edit edit;
    for (const Named &each : names.all()) {
        if (!each.stored)
            edit.added.push_back({each.name});
    }
    const qint64 added = std::ssize(edit.added);
    if (keyContext.editCollection(*members, std::move(edit), reply))
        reply.integer(added);
}

void handlers::srem(const Args &args, KeyContext &keyContext, Reply &reply)
{
    removeNamed(kSet, args, keyContext, reply);
}

void handlers::smembers(const Args &, KeyContext &keyContext, Reply &reply)
{
    const auto members = keyContext.collection(kSet, reply);
    if (!members)
        return;
    reply.set(members->count(members->all()));
    members->forEach(members->all(), [&reply](const Item &item) { reply.bulk(item.name()); });
}

void handlers::sismember(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const auto members = keyContext.collection(kSet, reply))
        reply.integer(members->find(args[2]) ? 1 : 0);
}

void handlers::smismember(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto members = keyContext.collection(kSet, reply);
    if (!members)
        return;
    reply.array(std::ssize(args) - 2);
    for (const std::optional<Item> &item : members->findAll(std::span(args).subspan(2)))
        reply.integer(item ? 1 : 0);
}

void handlers::scard(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellSize(kSet, keyContext, reply);
}

void handlers::spop(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (args.size() > 3)
        return reply.error(kSyntaxError);
    const bool hasCount = args.size() == 3;
    const auto count = hasCount ? readPopCount(args[2], reply) : 1;
    const auto members = count ? keyContext.collection(kSet, reply) : std::nullopt;
    if (!members)
        return;
    const std::vector<Item> chosen = randomMembers(*members, *count);
    if (hasCount)
        reply.set(std::ssize(chosen));
    else if (chosen.empty())
        reply.null();
    CollectionText::Edit edit;
    for (const Item &item : chosen) {
        reply.bulk(item.name());
        edit.removed.push_back(item.span());
    }
    keyContext.editCollection(*members, std::move(edit), reply);
}

void handlers::srandmember(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (args.size() > 3)
        return reply.error(kSyntaxError);
    const auto count = args.size() == 3 ? toInteger(args[2]) : 1;
    if (!count)
        return reply.error(kNotAnInteger);
    if (*count == std::numeric_limits<qint64>::min())
        return reply.error("ERR value is out of range, value must between -9223372036854775807 and "
                           "9223372036854775807");
    const auto members = keyContext.collection(kSet, reply);
    if (!members)
        return;
    if (*count < 0)
        return tellRepeatedMembers(*members, -*count, keyContext.valueBytesMax(), reply);
    const std::vector<Item> chosen = randomMembers(*members, *count);
    if (args.size() == 3)
        reply.array(std::ssize(chosen));
    else if (chosen.empty())
        reply.null();
    for (const Item &item : chosen)
        reply.bulk(item.name());
}

void handlers::sscan(const Args &args, KeyContext &keyContext, Reply &reply)
{
    scanEntries(kSet, args, keyContext, reply);
}

} // namespace dynakv::redis
