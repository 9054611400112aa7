// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/protocol/numbers.h"

#include <array>
#include <cctype>
#include <cerrno>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <limits>

namespace dynakv::redis {
namespace {

/// The longest text of a floating-point number. Each double fits, without an exponent.
constexpr qsizetype kFloatBytesMax = 400;
/// Printing a larger long double takes up to a millisecond, and some systems have none.
constexpr long double kFloatMax = static_cast<long double>(std::numeric_limits<double>::max());

/// Parses all of \a text with \a parse. Qt can convert neither long double nor `inf` as Redis does.
template <typename Number>
std::optional<Number> parseAll(const QByteArray &text, Number (*parse)(const char *, char **))
{
    if (text.size() >= kFloatBytesMax)
        return std::nullopt;
    const std::string terminated = text.toStdString();
    char *end = nullptr;
    errno = 0;
    const Number number = parse(terminated.c_str(), &end);
    if (end != terminated.c_str() + terminated.size() || std::isnan(number))
        return std::nullopt;
    return number;
}

template <typename Number>
std::optional<Number> parseStrictly(const QByteArray &text, Number (*parse)(const char *, char **))
{
    if (text.isEmpty() || std::isspace(static_cast<unsigned char>(text.front())) != 0)
        return std::nullopt;
    const auto number = parseAll(text, parse);
    const bool isOutOfRange = number && errno == ERANGE && (std::isinf(*number) || *number == 0);
    return isOutOfRange ? std::nullopt : number;
}

QByteArray beforeZeroByte(const QByteArray &text)
{
    const qsizetype zero = text.indexOf('\0');
    return zero < 0 ? text : text.first(zero);
}

} // namespace

std::optional<long double> toFloat(const QByteArray &text)
{
    return parseStrictly<long double>(text, std::strtold);
}

std::optional<QByteArray> floatSum(long double one, long double other)
{
    const long double sum = one + other;
    if (!std::isfinite(sum) || std::abs(sum) > kFloatMax)
        return std::nullopt;
    std::array<char, kFloatBytesMax> digits{};
    QByteArray text(digits.data(), std::snprintf(digits.data(), digits.size(), "%.17Lf", sum));
    while (text.endsWith('0'))
        text.chop(1);
    if (text.endsWith('.'))
        text.chop(1);
    return text == "-0" ? "0" : text;
}

Error floatSumFault(long double one, long double other)
{
    const QByteArray text = "ERR increment would produce NaN or Infinity";
    if (std::isfinite(one + other))
        return {Error::Kind::Other, text + ": in DynaKV, the sum must fit a double"};
    return text;
}

std::optional<double> toScore(const QByteArray &text)
{
    return parseStrictly<double>(text, std::strtod);
}

std::optional<double> toScoreLimit(const QByteArray &text)
{
    return parseAll<double>(beforeZeroByte(text), std::strtod);
}

} // namespace dynakv::redis
