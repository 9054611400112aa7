// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/expiry.h"
#include "daemon/redis/commands/handlers.h"

#include <QtNumeric>

namespace dynakv::redis {
namespace {

/// The end of the year 9999. REST and the window cannot show later times.
constexpr qint64 kExpiryMsMax = 253'402'300'799'999;

void setExpiry(const Args &args, TimeForm form, KeyContext &keyContext, Reply &reply)
{
    bool ifNone = false;
    bool ifAny = false;
    bool ifLater = false;
    bool ifEarlier = false;
    for (const QByteArray &word : std::span(args).subspan(3)) {
        bool *const option = isWord(word, "nx")   ? &ifNone
                             : isWord(word, "xx") ? &ifAny
                             : isWord(word, "gt") ? &ifLater
                             : isWord(word, "lt") ? &ifEarlier
                                                  : nullptr;
        if (option == nullptr)
            return reply.error("ERR Unsupported option " + word.left(128));
        *option = true;
    }
    if (ifNone && (ifAny || ifLater || ifEarlier))
        return reply.error("ERR NX and XX, GT or LT options at the same time are not compatible");
    if (ifLater && ifEarlier)
        return reply.error("ERR GT and LT options at the same time are not compatible");
    const auto atMs = readExpiry(args, args[2], form, false, keyContext, reply);
    if (!atMs)
        return;
    const qint64 oldMs = keyContext.expiresAtMs();
    const bool isRuledOut =
        oldMs == 0 ? ifAny || ifLater
                   : ifNone || (ifLater && *atMs <= oldMs) || (ifEarlier && *atMs >= oldMs);
    if (!keyContext.exists() || isRuledOut)
        return reply.integer(0);
    keyContext.expireAt(*atMs);
    reply.integer(1);
}

void tellExpiry(TimeForm form, const KeyContext &keyContext, Reply &reply)
{
    if (keyContext.expiresAtMs() == 0)
        return reply.integer(keyContext.exists() ? -1 : -2);
    // In a transaction, a value that was live when it was locked stays so.
    const qint64 ms =
        std::max<qint64>(keyContext.expiresAtMs() - (form.isAbsolute ? 0 : keyContext.wallMs()), 0);
    reply.integer(ms / form.unitMs + (2 * (ms % form.unitMs) >= form.unitMs ? 1 : 0));
}

} // namespace

std::optional<qint64> readExpiry(const Args &args, QByteArrayView text, TimeForm form,
                                 bool mustBePositive, const KeyContext &keyContext, Reply &reply)
{
    const auto number = toInteger(text);
    if (!number) {
        reply.error(kNotAnInteger);
        return std::nullopt;
    }
    qint64 atMs = 0;
    const bool isInvalid = (mustBePositive && *number <= 0) ||
                           qMulOverflow(*number, form.unitMs, &atMs) ||
                           qAddOverflow(atMs, form.isAbsolute ? 0 : keyContext.wallMs(), &atMs);
    if (isInvalid || atMs > kExpiryMsMax) {
        const QByteArray why = "ERR invalid expire time in '" + args[0].toLower() + "' command";
        reply.error(isInvalid ? Error(why)
                              : Error(Error::Kind::ExpiryLimit,
                                      why + ": in DynaKV, an expiry ends with the year 9999"));
        return std::nullopt;
    }
    return atMs;
}

namespace handlers {

void expire(const Args &args, KeyContext &keyContext, Reply &reply)
{
    setExpiry(args, {1000, false}, keyContext, reply);
}

void pexpire(const Args &args, KeyContext &keyContext, Reply &reply)
{
    setExpiry(args, {1, false}, keyContext, reply);
}

void expireat(const Args &args, KeyContext &keyContext, Reply &reply)
{
    setExpiry(args, {1000, true}, keyContext, reply);
}

void pexpireat(const Args &args, KeyContext &keyContext, Reply &reply)
{
    setExpiry(args, {1, true}, keyContext, reply);
}

void ttl(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellExpiry({1000, false}, keyContext, reply);
}

void pttl(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellExpiry({1, false}, keyContext, reply);
}

void expiretime(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellExpiry({1000, true}, keyContext, reply);
}

void pexpiretime(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellExpiry({1, true}, keyContext, reply);
}

void persist(const Args &, KeyContext &keyContext, Reply &reply)
{
    reply.integer(keyContext.expiresAtMs() != 0 ? 1 : 0);
    keyContext.persist();
}

std::span<const Command> expiryCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"expire", -3, Writes | CreatesNothing, 1, 0, expire},
        {"expireat", -3, Writes | CreatesNothing, 1, 0, expireat},
        {"expiretime", 2, 0, 1, 0, expiretime},
        {"persist", 2, Writes | CreatesNothing, 1, 0, persist},
        {"pexpire", -3, Writes | CreatesNothing, 1, 0, pexpire},
        {"pexpireat", -3, Writes | CreatesNothing, 1, 0, pexpireat},
        {"pexpiretime", 2, 0, 1, 0, pexpiretime},
        {"pttl", 2, 0, 1, 0, pttl},
        {"ttl", 2, 0, 1, 0, ttl},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
