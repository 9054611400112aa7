// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/row_match.h"

#include <QHash>

#include <numeric>

namespace dynakv::admin {
namespace {

using RowEntries = std::vector<text::Collection::Entry>;

/// Returns the position of each name, or kNoRow for a name that is there twice.
QHash<QByteArrayView, int> positionsOfNames(const RowEntries &entries)
{
    QHash<QByteArrayView, int> positions;
    positions.reserve(std::ssize(entries));
    for (int row = 0; const auto &entry : entries) {
        const qsizetype known = positions.size();
        int &position = positions[entry.name];
        position = positions.size() > known ? row : kNoRow;
        ++row;
    }
    return positions;
}

/// Extends \a matches over the equal elements that follow a match, in the direction \a step.
std::vector<int> extendedMatches(std::vector<int> matches, const RowEntries &before,
                                 const RowEntries &after, int step)
{
    const int count = int(before.size());
    for (int row = step > 0 ? 1 : count - 2; row >= 0 && row < count; row += step) {
        const int neighbour = matches[std::size_t(row - step)];
        const int next = neighbour + step;
        if (matches[std::size_t(row)] == kNoRow && neighbour != kNoRow && next >= 0 &&
            next < std::ssize(after) && after[std::size_t(next)] == before[std::size_t(row)])
            matches[std::size_t(row)] = next;
    }
    return matches;
}

/// Matches a repeated element unless its two sides, or another element, contradict that.
void matchRepeatedRows(std::vector<int> &matches, const RowEntries &before, const RowEntries &after)
{
    const std::vector<int> down = extendedMatches(matches, before, after, 1);
    const std::vector<int> up = extendedMatches(matches, before, after, -1);
    std::vector<int> claims(after.size());
    for (std::size_t row = 0; row < matches.size(); ++row) {
        if (down[row] == kNoRow || up[row] == kNoRow || down[row] == up[row])
            matches[row] = std::max(down[row], up[row]);
        if (matches[row] != kNoRow)
            ++claims[std::size_t(matches[row])];
    }
    for (int &match : matches)
        if (match != kNoRow && claims[std::size_t(match)] > 1)
            match = kNoRow;
}

/// Matches an element with the single new one that is now between its neighbours.
void matchReplacedRows(std::vector<int> &matches, int countAfter)
{
    std::vector<bool> isTaken(static_cast<std::size_t>(countAfter));
    for (const int match : matches)
        if (match != kNoRow)
            isTaken[std::size_t(match)] = true;
    for (std::size_t row = 0; row < matches.size(); ++row) {
        if (matches[row] != kNoRow || (row > 0 && matches[row - 1] == kNoRow))
            continue;
        const int position = row > 0 ? matches[row - 1] + 1 : 0;
        const int next = row + 1 < matches.size() ? matches[row + 1] : countAfter;
        if (next == position + 1 && !isTaken[std::size_t(position)])
            matches[row] = position;
    }
}

} // namespace

std::vector<int> matchRows(const text::Collection &before, const text::Collection &after)
{
    std::vector<int> matches(before.entries.size(), kNoRow);
    if (before == after) {
        std::iota(matches.begin(), matches.end(), 0);
        return matches;
    }
    const auto positions = positionsOfNames(after.entries);
    for (std::size_t row = 0; row < matches.size(); ++row)
        matches[row] = positions.value(before.entries[row].name, kNoRow);
    if (before.kind != text::Collection::Kind::List)
        return matches;
    const auto earlier = positionsOfNames(before.entries);
    for (std::size_t row = 0; row < matches.size(); ++row)
        if (earlier.value(before.entries[row].name) == kNoRow)
            matches[row] = kNoRow;
    matchRepeatedRows(matches, before.entries, after.entries);
    matchReplacedRows(matches, int(after.entries.size()));
    return matches;
}

} // namespace dynakv::admin
