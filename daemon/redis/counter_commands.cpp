// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/handlers.h"
#include "daemon/redis/key_context.h"

#include <QtNumeric>

#include <array>
#include <cctype>
#include <cerrno>
#include <cmath>
#include <cstdio>
#include <limits>

namespace dynakv::redis {
namespace {

/// The longest text of a floating-point number. Each double fits, without an exponent.
constexpr qsizetype kFloatBytesMax = 400;
/// Printing a larger long double takes up to a millisecond, and some systems have none.
constexpr long double kFloatMax = static_cast<long double>(std::numeric_limits<double>::max());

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
    const auto old = keyContext.exists() ? toInteger(keyContext.value()) : 0;
    qint64 sum = 0;
    if (!amount || !old)
        reply.error(kNotAnInteger);
    else if (qAddOverflow(*old, *amount, &sum))
        reply.error("ERR increment or decrement would overflow");
    else if (storeNumber(QByteArray::number(sum), keyContext, reply))
        reply.integer(sum);
}

/// Redis computes with long double, so 0.1 + 0.2 is 0.3. Qt cannot convert that type.
std::optional<long double> toFloat(const QByteArray &text)
{
    if (text.isEmpty() || text.size() >= kFloatBytesMax ||
        std::isspace(static_cast<unsigned char>(text.front())) != 0)
        return std::nullopt;
    const std::string terminated = text.toStdString();
    char *end = nullptr;
    errno = 0;
    const long double number = std::strtold(terminated.c_str(), &end);
    const bool isOutOfRange = errno == ERANGE && (std::isinf(number) || number == 0);
    if (end != terminated.c_str() + terminated.size() || isOutOfRange || std::isnan(number))
        return std::nullopt;
    return number;
}

QByteArray floatText(long double number)
{
    std::array<char, kFloatBytesMax> digits{};
    QByteArray text(digits.data(), std::snprintf(digits.data(), digits.size(), "%.17Lf", number));
    while (text.endsWith('0'))
        text.chop(1);
    if (text.endsWith('.'))
        text.chop(1);
    return text == "-0" ? "0" : text;
}

} // namespace

void handlers::incr(const Args &, KeyContext &keyContext, Reply &reply)
{
    addInteger(1, keyContext, reply);
}

void handlers::decr(const Args &, KeyContext &keyContext, Reply &reply)
{
    addInteger(-1, keyContext, reply);
}

void handlers::incrby(const Args &args, KeyContext &keyContext, Reply &reply)
{
    addInteger(toInteger(args[2]), keyContext, reply);
}

void handlers::decrby(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto amount = toInteger(args[2]);
    if (amount == std::numeric_limits<qint64>::min())
        return reply.error("ERR decrement would overflow");
    addInteger(amount ? std::optional(-*amount) : std::nullopt, keyContext, reply);
}

void handlers::incrbyfloat(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto old = keyContext.exists() ? toFloat(keyContext.value()) : 0.0L;
    const auto amount = toFloat(args[2]);
    if (!old || !amount)
        reply.error("ERR value is not a valid float");
    else if (!std::isfinite(*old + *amount) || std::abs(*old + *amount) > kFloatMax)
        reply.error("ERR increment would produce NaN or Infinity");
    else if (storeNumber(floatText(*old + *amount), keyContext, reply))
        reply.bulk(keyContext.value());
}

} // namespace dynakv::redis
