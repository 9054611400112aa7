// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/line_diff.h"

#include <algorithm>
#include <optional>

namespace dynakv::text {
namespace {

/// Maximum number of removed and added lines. Time and memory grow with its square.
constexpr qsizetype kChangesMax = 1000;

/// The number of left lines that are passed, by the number of changes and of added lines among
/// them.
using Reached = QList<QList<qsizetype>>;

/// Returns whether the last change on the best way to this point adds a line.
bool isAddition(const Reached &reached, qsizetype changes, qsizetype added)
{
    return added == changes ||
           (added > 0 && reached[changes - 1][added] < reached[changes - 1][added - 1]);
}

/// The greedy algorithm of E. W. Myers, "An O(ND) difference algorithm" (1986).
///
/// It walks through the grid of both texts. A step to the right removes a left line, a step down
/// adds a right line, and a diagonal step keeps an equal line. After each change, it stores how far
/// it got on each diagonal. Returns nothing if there are too many changes.
std::optional<Reached> walk(const QByteArrayList &left, const QByteArrayList &right)
{
    Reached reached;
    for (qsizetype changes = 0; changes <= kChangesMax; ++changes) {
        reached.append(QList<qsizetype>(changes + 1));
        for (qsizetype added = 0; added <= changes; ++added) {
            qsizetype x = changes == 0                          ? 0
                          : isAddition(reached, changes, added) ? reached[changes - 1][added - 1]
                                                                : reached[changes - 1][added] + 1;
            qsizetype y = x - changes + 2 * added;
            for (; x < left.size() && y < right.size() && left[x] == right[y]; ++y)
                ++x;
            reached[changes][added] = x;
            if (x >= left.size() && y >= right.size())
                return reached;
        }
    }
    return std::nullopt;
}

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
    const qsizetype width = left.size() - tail - from;
    const qsizetype height = right.size() - tail - from;
    const auto reached = walk(left.mid(from, width), right.mid(from, height));
    if (!reached)
        return {{from, width, from, height}};
    // Walk back from the end of both texts, and join changes that touch.
    std::vector<Difference> found;
    qsizetype added = (reached->size() - 1 + height - width) / 2;
    for (qsizetype changes = reached->size() - 1; changes > 0; --changes) {
        const qsizetype down = isAddition(*reached, changes, added) ? 1 : 0;
        added -= down;
        const qsizetype x = from + (*reached)[changes - 1][added];
        if (found.empty() || found.back().left != x + 1 - down)
            found.emplace_back();
        Difference &last = found.back();
        last = {x, last.leftCount + 1 - down, x - (changes - 1) + 2 * added,
                last.rightCount + down};
    }
    std::ranges::reverse(found);
    return found;
}

QByteArrayList markedLines(const QByteArrayList &left, const QByteArrayList &right)
{
    QByteArrayList lines;
    const auto add = [&lines](char mark, const QByteArrayList &some) {
        for (const QByteArray &line : some)
            lines += mark + line;
    };
    qsizetype done = 0;
    for (const Difference &each : differencesOf(left, right)) {
        add(' ', right.mid(done, each.right - done));
        add('-', left.mid(each.left, each.leftCount));
        add('+', right.mid(each.right, each.rightCount));
        done = each.right + each.rightCount;
    }
    add(' ', right.mid(done));
    return lines;
}

} // namespace dynakv::text
