// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/collection_commands.h"

#include <QRandomGenerator>

#include <algorithm>
#include <limits>

namespace dynakv::redis {
namespace {

constexpr auto kSet = Collection::Kind::Set;

const Entry &randomEntry(const Collection &set)
{
    const quint64 size = set.entries.size();
    return set.entries[QRandomGenerator::global()->bounded(size)];
}

/// Returns up to \a count different members.
Args randomMembers(const Collection &set, qint64 count)
{
    Entries chosen;
    std::sample(set.entries.begin(), set.entries.end(), std::back_inserter(chosen),
                std::min<qint64>(count, std::ssize(set.entries)), *QRandomGenerator::global());
    Args names;
    for (const Entry &entry : chosen)
        names.push_back(entry.name);
    return names;
}

/// Answers SRANDMEMBER with a negative count, for which a member can come several times.
void tellRepeatedMembers(const Collection &set, qint64 count, qsizetype bytesMax, Reply &reply)
{
    constexpr qsizetype kFrameBytes = 16;
    std::vector<const Entry *> chosen;
    for (qsizetype bytes = 0; std::ssize(chosen) < count && !set.entries.empty();) {
        bytes += chosen.emplace_back(&randomEntry(set))->name.size() + kFrameBytes;
        if (bytes > bytesMax)
            return reply.error(kReplyTooLarge);
    }
    reply.array(std::ssize(chosen));
    for (const Entry *const entry : chosen)
        reply.bulk(entry->name);
}

} // namespace

void handlers::sadd(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (!keyContext.collection(kSet, reply))
        return;
    const auto names = std::span(args).subspan(2);
    qint64 added = 0;
    const auto add = [&](Entries &entries) {
        NameIndex index(entries, names.size());
        for (const QByteArray &name : names) {
            if (!index.find(name)) {
                index.add(entries, {name});
                ++added;
            }
        }
        return added > 0;
    };
    if (keyContext.editCollection(names, reply, add))
        reply.integer(added);
}

void handlers::srem(const Args &args, KeyContext &keyContext, Reply &reply)
{
    removeNamed(kSet, args, keyContext, reply);
}

void handlers::smembers(const Args &, KeyContext &keyContext, Reply &reply)
{
    const Collection *const members = keyContext.collection(kSet, reply);
    if (!members)
        return;
    reply.set(std::ssize(members->entries));
    for (const Entry &entry : members->entries)
        reply.bulk(entry.name);
}

void handlers::sismember(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const Collection *const members = keyContext.collection(kSet, reply))
        reply.integer(findEntry(*members, args[2]) ? 1 : 0);
}

void handlers::smismember(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const Collection *const members = keyContext.collection(kSet, reply);
    if (!members)
        return;
    const NameIndex index(members->entries, args.size() - 2);
    reply.array(std::ssize(args) - 2);
    for (const QByteArray &name : std::span(args).subspan(2))
        reply.integer(index.find(name) ? 1 : 0);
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
    const Collection *const members = count ? keyContext.collection(kSet, reply) : nullptr;
    if (!members)
        return;
    const Args names = randomMembers(*members, *count); // They are in the order of the set.
    if (hasCount)
        reply.set(std::ssize(names));
    else if (names.empty())
        reply.null();
    for (const QByteArray &name : names)
        reply.bulk(name);
    keyContext.editCollection({}, reply, [&names](Entries &entries) {
        return std::erase_if(entries, [&names](const Entry &each) {
                   return std::binary_search(names.begin(), names.end(), each.name);
               }) > 0;
    });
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
    const Collection *const members = keyContext.collection(kSet, reply);
    if (!members)
        return;
    if (*count < 0)
        return tellRepeatedMembers(*members, -*count, keyContext.valueBytesMax(), reply);
    const Args names = randomMembers(*members, *count);
    if (args.size() == 3)
        reply.array(std::ssize(names));
    else if (names.empty())
        reply.null();
    for (const QByteArray &name : names)
        reply.bulk(name);
}

void handlers::sscan(const Args &args, KeyContext &keyContext, Reply &reply)
{
    scanEntries(kSet, args, keyContext, reply);
}

} // namespace dynakv::redis
