// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/cache.h"
#include "daemon/core/data/key_hash.h"
#include "daemon/core/data/prefix_rules.h"
#include "daemon/core/data/version.h"

#include <QList>

#include <algorithm>
#include <functional>
#include <tuple>
#include <vector>

namespace dynakv::core {

inline constexpr int kCopiesDefault = 3;
inline constexpr int kCopiesMin = 2;

/// A member's role in a partition, from the weakest to the strongest.
enum class Role : quint8 {
    None,
    Learner,  ///< It copies the partition and gets its writes, but counts for nothing.
    Incoming, ///< A *voter*: it counts for quorums. Some members may not wait for it yet.
    Outgoing, ///< A voter with all old records. Some members may no longer wait for it.
    Reader,   ///< A voter that all members wait for. So it answers reads alone.
};

/// The members that have one partition. It moves from C to D in three layouts:
///
/// | voters  | incoming | outgoing | role of D | role of C | quorum |
/// |---------|----------|----------|-----------|-----------|--------|
/// | A B C   | D        | C        | Learner   | Reader    | 2 of 3 |
/// | A B C D | D        | C        | Incoming  | Outgoing  | 3 of 4 |
/// | A B D   |          |          | Reader    | None      | 2 of 3 |
struct Group
{
    std::vector<NodeId> voters = {}; ///< Sorted.
    NodeId incoming = 0;
    NodeId outgoing = 0;

    [[nodiscard]] bool isVoter(NodeId id) const
    {
        return std::ranges::find(voters, id) != voters.end();
    }
    [[nodiscard]] Role roleOf(NodeId id) const;
    [[nodiscard]] bool isMoving() const { return incoming != 0 || outgoing != 0; }
    bool operator==(const Group &) const = default;
};
/// Returns whether a quorum write can be gone with the members for which \a isLost is true. A voter
/// that has just come may not have it yet.
bool mayLoseWrites(const Group &group, const std::function<bool(NodeId)> &isLost);

using Groups = QList<Group>; ///< The group of each partition. Copies share their memory.

/// Says which members have each partition. All members store it and send it to each other. See
/// docs/decisions/0023-layout.md.
struct Layout
{
    quint64 step = 0;     ///< Counts the layouts that were written after all members had confirmed.
    quint64 revision = 0; ///< Counts the layouts since then. These only change learners.
    NodeId writer = 0;
    Groups groups = {}; ///< Empty: only the settings are known.
    /// How many copies an operator wants of each key, and the clock of that command. 0: not set.
    int copies = 0;
    quint64 copiesClock = 0;
    HistoryRules history = {};
    CacheRules caches = {};

    /// Whether \a key may be evicted. If two operators have declared a cache and a history at the
    /// same time, the history wins. \a expires: whether its value has an expiry.
    [[nodiscard]] bool isCached(QByteArrayView key, bool expires) const;
    /// The greater one wins.
    [[nodiscard]] auto number() const { return std::tuple(step, revision, writer); }
    /// Takes the parts of \a other that are newer. Returns whether there were any.
    bool merge(const Layout &other);
    bool operator==(const Layout &) const = default;
};

} // namespace dynakv::core
