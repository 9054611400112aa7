// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/promises.h"

#include "daemon/core/data/hybrid_clock.h"
#include "daemon/core/data/key_hash.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {

bool Promises::allows(QByteArrayView key, const Version &version) const
{
    if (!m_saver.state().isSound() || version < m_floor)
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
        return recent->second;
    const auto old = m_old.find(hash);
    return old != m_old.end() ? old->second : Version{};
}

bool Promises::give(QByteArrayView key, const Version &ballot)
{
    if (!allows(key, ballot) || ballot.clock > HybridClock::kFollowedMax)
        return false;
    if (m_recent.size() >= kRecentMax)
        mergeOld();
    m_recent[hashBytes(key, 0)] = ballot;
    m_greatest = std::max(m_greatest, ballot);
    return true;
}

void Promises::makeDurable(const Version &ballot)
{
    if (ballot.clock + clockAt(kLimitAheadMs / 2) >= m_saver.state().ballotLimit)
        m_saver.edit().ballotLimit = ballot.clock + clockAt(kLimitAheadMs);
}

void Promises::inherit(const Version &ballot)
{
    if (m_saver.state().isSound() || ballot <= m_floor || ballot.clock > HybridClock::kFollowedMax)
        return;
    m_floor = ballot;
    m_greatest = std::max(m_greatest, ballot);
    makeDurable(ballot);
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
    for (const auto &[hash, ballot] : m_old)
        m_floor = std::max(m_floor, ballot);
    m_old = std::exchange(m_recent, {});
}

} // namespace dynakv::core
