// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/sorted_set_range.h"

#include "daemon/redis/protocol/numbers.h"

#include <limits>

namespace dynakv::redis {

std::optional<SortedSetRange::End> SortedSetRange::readEnd(RangeKind kind, const QByteArray &text)
{
    constexpr double kInfinity = std::numeric_limits<double>::infinity();
    const bool isExcluded = text.startsWith('(');
    if (kind == RangeKind::Rank)
        return toInteger(text).transform([](qint64 rank) { return End{.rank = rank}; });
    if (kind == RangeKind::Score) {
        return toScoreLimit(text.mid(isExcluded ? 1 : 0)).transform([=](double score) {
            return End{.score = score, .isExcluded = isExcluded};
        });
    }
    if (isExcluded || text.startsWith('['))
        return End{.name = text.mid(1), .isExcluded = isExcluded};
    // For Redis, a zero byte ends the text.
    if ((text.startsWith('-') || text.startsWith('+')) && (text.size() == 1 || text[1] == '\0'))
        return End{.score = text.startsWith('-') ? -kInfinity : kInfinity};
    return std::nullopt;
}

std::optional<SortedSetRange> SortedSetRange::read(RangeKind kind, const QByteArray &from,
                                                   const QByteArray &to, Reply &reply)
{
    const auto lower = readEnd(kind, from);
    const auto upper = readEnd(kind, to);
    if (!lower || !upper) {
        reply.error(kind == RangeKind::Rank    ? +kNotAnInteger
                    : kind == RangeKind::Score ? "ERR min or max is not a float"
                                               : "ERR min or max not valid string range item");
        return std::nullopt;
    }
    SortedSetRange range;
    range.m_kind = kind;
    range.m_from = *lower;
    range.m_to = *upper;
    return range;
}

CollectionView::At SortedSetRange::behind(const CollectionView &members, CollectionView::At from,
                                          const End &end, bool passesEqual) const
{
    if (m_kind == RangeKind::Lex && !end.name)
        return end.score < 0 ? from : members.end();
    return members.positionOf({end.score, end.name, passesEqual}, from);
}

Span SortedSetRange::in(const CollectionView &members, bool isReverse) const
{
    // From the end, the index i is -1 - i.
    if (m_kind == RangeKind::Rank)
        return isReverse ? members.spanOf(~m_to.rank, ~m_from.rank)
                         : members.spanOf(m_from.rank, m_to.rank);
    const CollectionView::At begin = behind(members, members.begin(), m_from, m_from.isExcluded);
    return {begin, behind(members, begin, m_to, !m_to.isExcluded)};
}

} // namespace dynakv::redis
