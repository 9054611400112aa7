// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/collection_commands.h"
#include "daemon/redis/protocol/numbers.h"
#include "daemon/redis/commands/random_entries.h"

#include <QtNumeric>

#include <cmath>

namespace dynakv::redis {
namespace {

constexpr auto kHash = Collection::Kind::Hash;

/// Stores the \a pairs of fields and values. Returns the number of new fields, or nothing after an
/// error.
std::optional<qint64> storeFields(const CollectionView &hash, std::span<const QByteArray> pairs,
                                  KeyContext &keyContext, Reply &reply)
{
    const Names names(hash, pairs, 2);
    CollectionView::Edit edit;
    for (const Named &each : names.all()) {
        edit.added.push_back({each.name});
        if (each.stored)
            edit.removed.push_back(each.stored->span());
    }
    for (std::size_t i = 0; i < pairs.size(); i += 2)
        edit.added[names.indexOf(pairs[i])].value = pairs[i + 1];
    const qint64 added = std::ssize(edit.added) - std::ssize(edit.removed);
    return keyContext.editCollection(hash, std::move(edit), reply) ? std::optional(added)
                                                                   : std::nullopt;
}

std::optional<qint64> setFields(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (args.size() % 2 != 0) {
        reply.error(wrongArity(args[0].toLower()));
        return std::nullopt;
    }
    const auto hash = keyContext.collection(kHash, reply);
    return hash ? storeFields(*hash, std::span(args).subspan(2), keyContext, reply) : std::nullopt;
}

void tellFields(QByteArray (Item::*part)() const, KeyContext &keyContext, Reply &reply)
{
    const auto hash = keyContext.collection(kHash, reply);
    if (!hash)
        return;
    reply.array(hash->count(hash->all()));
    visitByName(*hash, part == &Item::name, part == &Item::value, keyContext,
                [&](const Item &item) { reply.bulk((item.*part)()); });
}

} // namespace

namespace handlers {

void hset(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const auto added = setFields(args, keyContext, reply))
        reply.integer(*added);
}

void hmset(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (setFields(args, keyContext, reply))
        reply.ok();
}

void hsetnx(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto hash = keyContext.collection(kHash, reply);
    if (hash && hash->find(args[2], false))
        reply.integer(0);
    else if (hash && storeFields(*hash, std::span(args).subspan(2), keyContext, reply))
        reply.integer(1);
}

void hget(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto hash = keyContext.collection(kHash, reply);
    if (const auto entry = hash ? hash->find(args[2], false) : std::nullopt)
        reply.bulk(entry->value());
    else if (hash)
        reply.null();
}

void hmget(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto hash = keyContext.collection(kHash, reply);
    if (!hash)
        return;
    const auto found = hash->findAll(std::span(args).subspan(2), false);
    qsizetype bytes = 0;
    for (const std::optional<Item> &item : found)
        bytes += item ? item->valueJson.size() - 2 : 0;
    // A large field can be named many times.
    if (bytes > std::clamp<qint64>(keyContext.shownBytes(), keyContext.valueBytesMax(),
                                   base::limits::kValueBytesMax))
        return reply.error(kReplyTooLarge);
    if (!keyContext.reserve(bytes))
        return;
    reply.array(std::ssize(found));
    for (const std::optional<Item> &item : found) {
        if (item)
            reply.bulk(item->value());
        else
            reply.null();
    }
}

void hgetall(const Args &, KeyContext &keyContext, Reply &reply)
{
    const auto hash = keyContext.collection(kHash, reply);
    if (!hash)
        return;
    reply.map(hash->count(hash->all()));
    visitByName(*hash, true, true, keyContext, [&reply](const Item &item) {
        reply.bulk(item.name());
        reply.bulk(item.value());
    });
}

void hdel(const Args &args, KeyContext &keyContext, Reply &reply)
{
    removeNamed(kHash, args, keyContext, reply);
}

void hexists(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const auto hash = keyContext.collection(kHash, reply))
        reply.integer(hash->find(args[2], false) ? 1 : 0);
}

void hlen(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellSize(kHash, keyContext, reply);
}

void hkeys(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellFields(&Item::name, keyContext, reply);
}

void hvals(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellFields(&Item::value, keyContext, reply);
}

void hstrlen(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const auto hash = keyContext.collection(kHash, reply)) {
        const auto entry = hash->find(args[2], false);
        reply.integer(entry ? entry->value().size() : 0);
    }
}

void hincrby(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto amount = toInteger(args[3]);
    if (!amount)
        return reply.error(kNotAnInteger);
    const auto hash = keyContext.collection(kHash, reply);
    if (!hash)
        return;
    const auto entry = hash->find(args[2], false);
    const auto old = entry ? toInteger(entry->value()) : 0;
    qint64 sum = 0;
    if (!old)
        reply.error("ERR hash value is not an integer");
    else if (qAddOverflow(*old, *amount, &sum))
        reply.error(kOverflow);
    else if (storeFields(*hash, Args{args[2], QByteArray::number(sum)}, keyContext, reply))
        reply.integer(sum);
}

void hincrbyfloat(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto amount = toFloat(args[3]);
    if (!amount || std::isinf(*amount))
        return reply.error(amount ? "ERR value is NaN or Infinity" : +kNotAFloat);
    const auto hash = keyContext.collection(kHash, reply);
    if (!hash)
        return;
    const auto entry = hash->find(args[2], false);
    const auto old = entry ? toFloat(entry->value()) : 0.0L;
    const auto sum = old ? floatSum(*old, *amount) : std::nullopt;
    if (!sum)
        reply.error(old ? floatSumFault(*old, *amount) : Error("ERR hash value is not a float"));
    else if (storeFields(*hash, Args{args[2], *sum}, keyContext, reply))
        reply.bulk(*sum);
}

void hscan(const Args &args, KeyContext &keyContext, Reply &reply)
{
    scanEntries(kHash, args, keyContext, reply);
}

void hrandfield(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRandomEntries(kHash, args, keyContext, reply);
}

std::span<const Command> hashCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"hdel", -3, Writes | CreatesNothing, 1, 0, hdel},
        {"hexists", 3, 0, 1, 0, hexists},
        {"hget", 3, 0, 1, 0, hget},
        {"hgetall", 2, 0, 1, 0, hgetall},
        {"hincrby", 4, Writes, 1, 0, hincrby},
        {"hincrbyfloat", 4, Writes, 1, 0, hincrbyfloat},
        {"hkeys", 2, 0, 1, 0, hkeys},
        {"hlen", 2, 0, 1, 0, hlen},
        {"hmget", -3, 0, 1, 0, hmget},
        {"hmset", -4, Writes, 1, 0, hmset},
        {"hrandfield", -2, 0, 1, 0, hrandfield},
        {"hscan", -3, 0, 1, 0, hscan},
        {"hset", -4, Writes, 1, 0, hset},
        {"hsetnx", 4, Writes, 1, 0, hsetnx},
        {"hstrlen", 3, 0, 1, 0, hstrlen},
        {"hvals", 2, 0, 1, 0, hvals},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
