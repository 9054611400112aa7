// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/programs/key_context.h"
#include "daemon/redis/protocol/numbers.h"

#include <QtNumeric>

#include <limits>

namespace dynakv::redis {
namespace {

/// Stores \a number. Returns false after an error.
bool storeNumber(const QByteArray &number, KeyContext &keyContext, Reply &reply)
{
    if (number.size() > keyContext.valueBytesMax()) {
        reply.error(kValueTooLarge);
        return false;
    }
    keyContext.edit() = number;
    return true;
}

void addInteger(std::optional<qint64> amount, KeyContext &keyContext, Reply &reply)
{
    if (amount && !keyContext.expectString(reply))
        return;
    const auto old = keyContext.exists() ? toInteger(keyContext.value()) : 0;
    qint64 sum = 0;
    if (!amount || !old)
        reply.error(kNotAnInteger);
    else if (qAddOverflow(*old, *amount, &sum))
        reply.error(kOverflow);
    else if (storeNumber(QByteArray::number(sum), keyContext, reply))
        reply.integer(sum);
}

} // namespace

namespace handlers {

void incr(const Args &, KeyContext &keyContext, Reply &reply)
{
    addInteger(1, keyContext, reply);
}

void decr(const Args &, KeyContext &keyContext, Reply &reply)
{
    addInteger(-1, keyContext, reply);
}

void incrby(const Args &args, KeyContext &keyContext, Reply &reply)
{
    addInteger(toInteger(args[2]), keyContext, reply);
}

void decrby(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto amount = toInteger(args[2]);
    if (amount == std::numeric_limits<qint64>::min())
        return reply.error("ERR decrement would overflow");
    addInteger(amount ? std::optional(-*amount) : std::nullopt, keyContext, reply);
}

void incrbyfloat(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (!keyContext.expectString(reply))
        return;
    const auto old = keyContext.exists() ? toFloat(keyContext.value()) : 0.0L;
    const auto amount = toFloat(args[2]);
    if (!old || !amount)
        return reply.error(kNotAFloat);
    const auto sum = floatSum(*old, *amount);
    if (!sum)
        reply.error(floatSumFault(*old, *amount));
    else if (storeNumber(*sum, keyContext, reply))
        reply.bulk(keyContext.value());
}

std::span<const Command> counterCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"decr", 2, Writes, 1, 0, decr},
        {"decrby", 3, Writes, 1, 0, decrby},
        {"incr", 2, Writes, 1, 0, incr},
        {"incrby", 3, Writes, 1, 0, incrby},
        {"incrbyfloat", 3, Writes, 1, 0, incrbyfloat},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
