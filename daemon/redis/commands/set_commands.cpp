// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/random_entries.h"

namespace dynakv::redis {
namespace {

constexpr auto kSet = Collection::Kind::Set;

} // namespace

namespace handlers {

void sadd(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto members = keyContext.collection(kSet, reply);
    if (!members)
        return;
    const Names names(*members, std::span(args).subspan(2), 1);
    CollectionView::Edit edit;
    for (const Named &each : names.all()) {
        if (!each.stored)
            edit.added.push_back({each.name});
    }
    const qint64 added = std::ssize(edit.added);
    if (keyContext.editCollection(*members, std::move(edit), reply))
        reply.integer(added);
}

void srem(const Args &args, KeyContext &keyContext, Reply &reply)
{
    removeNamed(kSet, args, keyContext, reply);
}

void smembers(const Args &, KeyContext &keyContext, Reply &reply)
{
    const auto members = keyContext.collection(kSet, reply);
    if (!members)
        return;
    reply.set(members->count(members->all()));
    visitByName(*members, true, false, keyContext,
                [&reply](const Item &item) { reply.bulk(item.name()); });
}

void sismember(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const auto members = keyContext.collection(kSet, reply))
        reply.integer(members->find(args[2], false) ? 1 : 0);
}

void smismember(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto members = keyContext.collection(kSet, reply);
    if (!members)
        return;
    reply.array(std::ssize(args) - 2);
    for (const std::optional<Item> &item : members->findAll(std::span(args).subspan(2), false))
        reply.integer(item ? 1 : 0);
}

void scard(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellSize(kSet, keyContext, reply);
}

void spop(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (args.size() > 3)
        return reply.error(kSyntaxError);
    const bool hasCount = args.size() == 3;
    const auto count = hasCount ? readPopCount(args[2], reply) : 1;
    const auto members = count ? keyContext.collection(kSet, reply) : std::nullopt;
    if (!members)
        return;
    const std::vector<Item> chosen = randomEntries(*members, *count, keyContext);
    if (hasCount)
        reply.set(std::ssize(chosen));
    else if (chosen.empty())
        reply.null();
    CollectionView::Edit edit;
    for (const Item &item : chosen) {
        reply.bulk(item.name());
        edit.removed.push_back(item.span());
    }
    keyContext.editCollection(*members, std::move(edit), reply);
}

void srandmember(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRandomEntries(kSet, args, keyContext, reply);
}

void sscan(const Args &args, KeyContext &keyContext, Reply &reply)
{
    scanEntries(kSet, args, keyContext, reply);
}

std::span<const Command> setCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"sadd", -3, Writes, 1, 0, sadd},
        {"scard", 2, 0, 1, 0, scard},
        {"sismember", 3, 0, 1, 0, sismember},
        {"smembers", 2, 0, 1, 0, smembers},
        {"smismember", -3, 0, 1, 0, smismember},
        {"spop", -2, Writes | CreatesNothing | Returns, 1, 0, spop},
        {"srandmember", -2, 0, 1, 0, srandmember},
        {"srem", -3, Writes | CreatesNothing, 1, 0, srem},
        {"sscan", -3, 0, 1, 0, sscan},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
