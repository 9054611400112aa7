// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayList>

#include <vector>

namespace dynakv::text {

/// A place where two texts differ. The lines of the left text are replaced by those of the right.
struct Difference
{
    qsizetype left = 0; ///< Number of the first line.
    qsizetype leftCount = 0;
    qsizetype right = 0;
    qsizetype rightCount = 0;
    bool operator==(const Difference &) const = default;
};

/// Returns the smallest set of changes from \a left to \a right. If there are too many, returns one
/// difference that covers all of them, to limit the time.
std::vector<Difference> differencesOf(const QByteArrayList &left, const QByteArrayList &right);

/// Returns all lines of both texts in one list. Each begins with a mark: `-` if only \a left has
/// it,
/// `+` if only \a right has it, and a space otherwise.
QByteArrayList markedLines(const QByteArrayList &left, const QByteArrayList &right);

} // namespace dynakv::text
