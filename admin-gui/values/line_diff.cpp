// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/line_diff.h"

#include <algorithm>

namespace dynakv::admin {
namespace {

/// Maximum number of removed and added lines. Time and memory grow with its square.
constexpr qsizetype kChangesMax = 1000;

/// The greedy algorithm of E. W. Myers, "An O(ND) difference algorithm" (1986).
///
/// It walks through the grid of both texts. A step to the right removes a left line, a step down
/// adds a right line, and a diagonal step keeps an equal line. After each change, it stores how far
/// it got on each diagonal.
class Search
{
public:
    Search(const QByteArrayList &left, const QByteArrayList &right, qsizetype from,
           qsizetype leftEnd, qsizetype rightEnd)
        : m_left(left)
        , m_right(right)
        , m_from(from)
        , m_width(leftEnd - from)
        , m_height(rightEnd - from)
    {
    }

    /// Returns false if there are too many changes.
    bool run()
    {
        const qsizetype changesMax = std::min(m_width + m_height, kChangesMax);
        std::vector<qsizetype> reached(static_cast<std::size_t>(2 * changesMax + 3), 0);
        const qsizetype middle = changesMax + 1;
        const auto at = [&reached, middle](qsizetype diagonal) -> qsizetype & {
            return reached[static_cast<std::size_t>(middle + diagonal)];
        };
        for (qsizetype changes = 0; changes <= changesMax; ++changes) {
            m_steps.emplace_back(reached.begin() + (middle - changes - 1),
                                 reached.begin() + (middle + changes + 2));
            for (qsizetype diagonal = -changes; diagonal <= changes; diagonal += 2) {
                const bool isDown = diagonal == -changes ||
                                    (diagonal != changes && at(diagonal - 1) < at(diagonal + 1));
                qsizetype x = isDown ? at(diagonal + 1) : at(diagonal - 1) + 1;
                while (x < m_width && x - diagonal < m_height &&
                       m_left[m_from + x] == m_right[m_from + x - diagonal])
                    ++x;
                at(diagonal) = x;
                if (x >= m_width && x - diagonal >= m_height)
                    return true;
            }
        }
        return false;
    }

    /// Collects the changes by walking back from the end of both texts.
    [[nodiscard]] std::vector<Difference> result() const
    {
        std::vector<Difference> found;
        qsizetype x = m_width;
        qsizetype y = m_height;
        for (auto changes = static_cast<qsizetype>(m_steps.size()) - 1; changes > 0; --changes) {
            const auto &before = m_steps[static_cast<std::size_t>(changes)];
            const auto at = [&before, changes](qsizetype diagonal) {
                return before[static_cast<std::size_t>(diagonal + changes + 1)];
            };
            const qsizetype diagonal = x - y;
            const bool isDown = diagonal == -changes ||
                                (diagonal != changes && at(diagonal - 1) < at(diagonal + 1));
            x = isDown ? at(diagonal + 1) : at(diagonal - 1);
            y = x - (isDown ? diagonal + 1 : diagonal - 1);
            add(found, {m_from + x, isDown ? 0 : 1, m_from + y, isDown ? 1 : 0});
        }
        std::ranges::reverse(found);
        return found;
    }

private:
    /// Adds a change that is before all of \a found. Joins it with the next one if they touch.
    static void add(std::vector<Difference> &found, const Difference &change)
    {
        if (!found.empty() && change.left + change.leftCount == found.back().left &&
            change.right + change.rightCount == found.back().right) {
            Difference &next = found.back();
            next = {change.left, change.leftCount + next.leftCount, change.right,
                    change.rightCount + next.rightCount};
        } else {
            found.push_back(change);
        }
    }

    const QByteArrayList &m_left;
    const QByteArrayList &m_right;
    qsizetype m_from;
    qsizetype m_width;
    qsizetype m_height;
    std::vector<std::vector<qsizetype>> m_steps;
};

} // namespace

std::vector<Difference> differencesOf(const QByteArrayList &left, const QByteArrayList &right)
{
    const qsizetype shorter = std::min(left.size(), right.size());
    qsizetype from = 0;
    while (from < shorter && left[from] == right[from])
        ++from;
    qsizetype tail = 0;
    while (tail < shorter - from && left[left.size() - 1 - tail] == right[right.size() - 1 - tail])
        ++tail;
    const qsizetype leftEnd = left.size() - tail;
    const qsizetype rightEnd = right.size() - tail;
    if (from == leftEnd && from == rightEnd)
        return {};
    Search search(left, right, from, leftEnd, rightEnd);
    if (search.run())
        return search.result();
    return {{from, leftEnd - from, from, rightEnd - from}};
}

} // namespace dynakv::admin
