// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/commands/collection_commands.h"

namespace dynakv::redis {

/// What the two ends of a range in a sorted set are.
enum class RangeKind : quint8 { Rank, Score, Lex };

/// A range of a sorted set, as a command names it.
class SortedSetRange
{
public:
    /// Reads the lower end \a from and the upper end \a to. Otherwise it writes an error to \a
    /// reply.
    static std::optional<SortedSetRange> read(RangeKind kind, const QByteArray &from,
                                              const QByteArray &to, Reply &reply);

    /// Returns the members in this range. With \a isReverse, ranks count from the end. As in Redis,
    /// a range by Lex is defined only if all members have the same score.
    [[nodiscard]] Span in(const CollectionView &members, bool isReverse = false) const;

private:
    struct End
    {
        qint64 rank = 0;
        double score = 0;                    ///< For Lex, `-` and `+` are the infinite scores.
        std::optional<QByteArray> name = {}; ///< The name of any other end by Lex.
        bool isExcluded = false;             ///< It is not a part of the range, as in `(5`.
    };

    static std::optional<End> readEnd(RangeKind kind, const QByteArray &text);
    /// Returns the first member from \a from on that is behind \a end. With \a passesEqual, it
    /// skips the members that equal \a end too.
    [[nodiscard]] CollectionView::At behind(const CollectionView &members, CollectionView::At from,
                                            const End &end, bool passesEqual) const;

    RangeKind m_kind = RangeKind::Rank;
    End m_from = {};
    End m_to = {};
};

} // namespace dynakv::redis
