// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/collection_commands.h"
#include "daemon/redis/numbers.h"

#include <QtNumeric>

#include <cmath>

namespace dynakv::redis {
namespace {

constexpr auto kHash = Collection::Kind::Hash;

/// Stores the \a pairs of fields and values. Returns the number of new fields, or nothing after an
/// error.
std::optional<qint64> storeFields(std::span<const QByteArray> pairs, KeyContext &keyContext,
                                  Reply &reply)
{
    qint64 added = 0;
    const bool isStored = keyContext.editCollection(pairs, reply, [&](Entries &entries) {
        NameIndex index(entries, pairs.size() / 2);
        for (std::size_t i = 0; i < pairs.size(); i += 2) {
            if (const auto at = index.find(pairs[i])) {
                entries[*at].value = pairs[i + 1];
            } else {
                index.add(entries, {pairs[i], pairs[i + 1]});
                ++added;
            }
        }
        return true;
    });
    return isStored ? std::optional(added) : std::nullopt;
}

std::optional<qint64> setFields(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (args.size() % 2 != 0) {
        reply.error(wrongArity(args[0].toLower()));
        return std::nullopt;
    }
    return keyContext.collection(kHash, reply)
               ? storeFields(std::span(args).subspan(2), keyContext, reply)
               : std::nullopt;
}

void tellFields(QByteArray Entry::*part, KeyContext &keyContext, Reply &reply)
{
    const Collection *const hash = keyContext.collection(kHash, reply);
    if (!hash)
        return;
    reply.array(std::ssize(hash->entries));
    for (const Entry &entry : hash->entries)
        reply.bulk(entry.*part);
}

} // namespace

void handlers::hset(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const auto added = setFields(args, keyContext, reply))
        reply.integer(*added);
}

void handlers::hmset(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (setFields(args, keyContext, reply))
        reply.ok();
}

void handlers::hsetnx(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const Collection *const hash = keyContext.collection(kHash, reply);
    if (hash && findEntry(*hash, args[2]))
        reply.integer(0);
    else if (hash && storeFields(std::span(args).subspan(2), keyContext, reply))
        reply.integer(1);
}

void handlers::hget(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const Collection *const hash = keyContext.collection(kHash, reply);
    if (const Entry *const entry = hash ? findEntry(*hash, args[2]) : nullptr)
        reply.bulk(entry->value);
    else if (hash)
        reply.null();
}

void handlers::hmget(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const Collection *const hash = keyContext.collection(kHash, reply);
    if (!hash)
        return;
    const NameIndex index(hash->entries, args.size() - 2);
    std::vector<const QByteArray *> values;
    qsizetype bytes = 0;
    for (const QByteArray &name : std::span(args).subspan(2)) {
        const auto at = index.find(name);
        values.push_back(at ? &hash->entries[*at].value : nullptr);
        bytes += at ? values.back()->size() : 0;
    }
    // A large field can be named many times.
    if (bytes > std::max(keyContext.valueBytesMax(), keyContext.value().size()))
        return reply.error(kReplyTooLarge);
    reply.array(std::ssize(values));
    for (const QByteArray *const value : values) {
        if (value)
            reply.bulk(*value);
        else
            reply.null();
    }
}

void handlers::hgetall(const Args &, KeyContext &keyContext, Reply &reply)
{
    const Collection *const hash = keyContext.collection(kHash, reply);
    if (!hash)
        return;
    reply.map(std::ssize(hash->entries));
    for (const Entry &entry : hash->entries) {
        reply.bulk(entry.name);
        reply.bulk(entry.value);
    }
}

void handlers::hdel(const Args &args, KeyContext &keyContext, Reply &reply)
{
    removeNamed(kHash, args, keyContext, reply);
}

void handlers::hexists(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const Collection *const hash = keyContext.collection(kHash, reply))
        reply.integer(findEntry(*hash, args[2]) ? 1 : 0);
}

void handlers::hlen(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellSize(kHash, keyContext, reply);
}

void handlers::hkeys(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellFields(&Entry::name, keyContext, reply);
}

void handlers::hvals(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellFields(&Entry::value, keyContext, reply);
}

void handlers::hstrlen(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const Collection *const hash = keyContext.collection(kHash, reply)) {
        const Entry *const entry = findEntry(*hash, args[2]);
        reply.integer(entry ? entry->value.size() : 0);
    }
}

void handlers::hincrby(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto amount = toInteger(args[3]);
    if (!amount)
        return reply.error(kNotAnInteger);
    const Collection *const hash = keyContext.collection(kHash, reply);
    if (!hash)
        return;
    const Entry *const entry = findEntry(*hash, args[2]);
    const auto old = entry ? toInteger(entry->value) : 0;
    qint64 sum = 0;
    if (!old)
        reply.error("ERR hash value is not an integer");
    else if (qAddOverflow(*old, *amount, &sum))
        reply.error(kOverflow);
    else if (storeFields(Args{args[2], QByteArray::number(sum)}, keyContext, reply))
        reply.integer(sum);
}

void handlers::hincrbyfloat(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto amount = toFloat(args[3]);
    if (!amount || std::isinf(*amount))
        return reply.error(amount ? "ERR value is NaN or Infinity" : +kNotAFloat);
    const Collection *const hash = keyContext.collection(kHash, reply);
    if (!hash)
        return;
    const Entry *const entry = findEntry(*hash, args[2]);
    const auto old = entry ? toFloat(entry->value) : 0.0L;
    const auto sum = old ? floatSum(*old, *amount) : std::nullopt;
    if (!sum)
        reply.error(old ? +kNotFinite : "ERR hash value is not a float");
    else if (storeFields(Args{args[2], *sum}, keyContext, reply))
        reply.bulk(*sum);
}

void handlers::hscan(const Args &args, KeyContext &keyContext, Reply &reply)
{
    scanEntries(kHash, args, keyContext, reply);
}

} // namespace dynakv::redis
