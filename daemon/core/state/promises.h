// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/state_saver.h"

#include <absl/container/btree_map.h>

namespace dynakv::core {

/// The ballots that this node has promised, by key (Lamport, "Paxos Made Simple", phase 1).
///
/// Promises are only in memory, but none is ever broken. Old ones are merged into the *floor*, a
/// promise for all keys. The disk has a *limit* above all promises, which is the floor after a
/// restart.
class Promises
{
public:
    /// Above this number, promises are merged earlier.
    static constexpr std::size_t kRecentMax = 50'000;
    static constexpr qint64 kLimitAheadMs = 2000;

    /// Keeps each promise apart from the floor for \a keepMs or up to twice as long.
    Promises(StateSaver &saver, qint64 keepMs)
        : m_saver(saver)
        , m_keepMs(keepMs)
        , m_floor{saver.state().ballotLimit, 0}
        , m_greatest(m_floor)
    {
    }

    /// Returns whether no promise for \a key is above \a version. Always false at a new or damaged
    /// node, which does not know its promises yet.
    [[nodiscard]] bool allows(QByteArrayView key, const Version &version) const;
    /// Returns whether a promise for \a key that is not merged yet was given for an update.
    [[nodiscard]] bool wasUpdated(QByteArrayView key) const;
    /// Promises the ballot of \a prepare, or returns false. Tell other nodes only when isDurable().
    bool give(const Prepare &prepare, qint64 nowMs);
    /// Stores a limit above \a clock, early enough that a steady load never waits for it.
    void makeDurable(quint64 clock);
    /// Moves the limit on with the time while there are promises that are not merged yet. So the
    /// next one does not wait for the disk either. \a clock is the node's hybrid clock.
    void keepLimitAhead(quint64 clock, qint64 nowMs);
    [[nodiscard]] bool isDurable(const Version &ballot) const
    {
        return ballot.clock < m_saver.stored().ballotLimit;
    }
    [[nodiscard]] Version greatest() const { return m_greatest; }
    /// Takes greatest() of a member that this node copies from. A new or damaged node makes it its
    /// floor, since it takes the place of nodes that made promises.
    void inherit(const Version &ballot);
    void tick(qint64 nowMs);

private:
    struct Given
    {
        Version ballot = {};
        bool wasUpdated = false;
    };
    /// By the hash of the key. Keys with the same hash share a promise, which is safe.
    using ByKey = absl::btree_map<quint64, Given>;

    [[nodiscard]] Version promiseOf(QByteArrayView key) const;
    void mergeOld();

    StateSaver &m_saver;
    qint64 m_keepMs;
    qint64 m_mergedMs = 0;
    Version m_floor;
    Version m_greatest;
    qint64 m_givenMs = 0; ///< When the last promise was given.
    ByKey m_recent, m_old;
};

} // namespace dynakv::core
