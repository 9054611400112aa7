// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QLocale>

#include <cmath>

namespace dynakv::text {

/// Returns the shortest text that gives the \a score of a sorted set exactly, or `inf` or `-inf`.
inline QByteArray scoreText(double score)
{
    if (std::isinf(score))
        return score > 0 ? "inf" : "-inf";
    // Scores are often times, which people do not want to read with an exponent.
    const bool isWhole = std::abs(score) < 1e17 && score == std::trunc(score);
    return QByteArray::number(score, isWhole ? 'f' : 'g', QLocale::FloatingPointShortest);
}

} // namespace dynakv::text
