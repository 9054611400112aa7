// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/promises.h"

#include "daemon/core/data/hybrid_clock.h"
#include "daemon/core/data/key_hash.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {

bool Promises::allows(QByteArrayView key, const Version &version) const
{
    if (!m_saver.state().isIntact() || version < m_floor)
        return false;
    return version >= m_greatest || version >= promiseOf(key);
}

/// Returns zero if \a key has only the floor.
Version Promises::promiseOf(QByteArrayView key) const
{
    if (m_recent.empty() && m_old.empty())
        return {};
    const quint64 hash = hashBytes(key, 0);
    if (const auto recent = m_recent.find(hash); recent != m_recent.end())
        return recent->second.ballot;
    const auto old = m_old.find(hash);
    return old != m_old.end() ? old->second.ballot : Version{};
}

bool Promises::wasUpdated(QByteArrayView key) const
{
    const auto isIn = [key](const ByKey &promises) {
        const auto at = promises.empty() ? promises.end() : promises.find(hashBytes(key, 0));
        return at != promises.end() && at->second.wasUpdated;
    };
    return isIn(m_recent) || isIn(m_old);
}

bool Promises::give(const Prepare &prepare, qint64 nowMs)
{
    const Version &ballot = prepare.ballot;
    if (!allows(prepare.key, ballot) || ballot.clock > HybridClock::kFollowedMax)
        return false;
    if (m_recent.size() >= kRecentMax)
        mergeOld();
    Given &given = m_recent[hashBytes(prepare.key, 0)];
    given = {ballot, given.wasUpdated || prepare.isForUpdate};
    m_greatest = std::max(m_greatest, ballot);
    m_givenMs = nowMs;
    return true;
}

void Promises::makeDurable(quint64 clock)
{
    if (clock + clockAt(kLimitAheadMs / 2) >= m_saver.state().ballotLimit)
        m_saver.edit().ballotLimit = clock + clockAt(kLimitAheadMs);
}

/// Ballots follow the wall clocks, which run faster than an idle hybrid clock. But this node's wall
/// clock can be wrong by years, and the limit would take that to the whole cluster.
void Promises::keepLimitAhead(quint64 clock, qint64 nowMs)
{
    if (!m_recent.empty() || !m_old.empty())
        makeDurable(std::max(clock, m_greatest.clock + clockAt(nowMs - m_givenMs)));
}

void Promises::inherit(const Version &ballot)
{
    if (m_saver.state().isIntact() || ballot <= m_floor || ballot.clock > HybridClock::kFollowedMax)
        return;
    m_floor = ballot;
    m_greatest = std::max(m_greatest, ballot);
    makeDurable(ballot.clock);
}

void Promises::tick(qint64 nowMs)
{
    if (nowMs - m_mergedMs < m_keepMs)
        return;
    m_mergedMs = nowMs;
    mergeOld();
}

void Promises::mergeOld()
{
    for (const auto &[hash, given] : m_old)
        m_floor = std::max(m_floor, given.ballot);
    m_old = std::exchange(m_recent, {});
}

} // namespace dynakv::core
