// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/error.h"

#include <QByteArray>

#include <optional>

/// Floating-point numbers as Redis reads and writes them.
namespace dynakv::redis {

inline constexpr char kNotAFloat[] = "ERR value is not a valid float";
inline constexpr char kOverflow[] = "ERR increment or decrement would overflow";

/// Parses a counter. Redis computes with long double, so 0.1 + 0.2 is 0.3.
std::optional<long double> toFloat(const QByteArray &text);
/// Returns the sum as text, without an exponent. Nothing if it is outside the range of a double.
std::optional<QByteArray> floatSum(long double one, long double other);
/// Returns the error for two numbers that have no floatSum().
Error floatSumFault(long double one, long double other);
/// Parses the score of a sorted set. It can be infinite.
std::optional<double> toScore(const QByteArray &text);
/// Parses the end of a range of scores. That is less strict: an empty text is 0, and a zero byte
/// ends the text.
std::optional<double> toScoreLimit(const QByteArray &text);

} // namespace dynakv::redis
