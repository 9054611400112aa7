// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/state_saver.h"

#include "daemon/core/data/invariant.h"

#include <utility>

namespace dynakv::core {

void StateSaver::membersChanged(qint64 nowMs)
{
    if (!m_membersDueMs)
        m_membersDueMs = nowMs + kMembersMs;
}

bool StateSaver::isDue(qint64 nowMs) const
{
    const bool isChanged = m_isChanged || (m_membersDueMs && nowMs >= *m_membersDueMs);
    return isChanged && !m_saving && nowMs >= m_retryMs;
}

void StateSaver::save(const MemberTable &members, const Turn &turn)
{
    DYNAKV_INVARIANT(!m_saving);
    // What the other members rely on is never taken back.
    DYNAKV_INVARIANT(m_stored.clusterId == 0 || m_state.clusterId == m_stored.clusterId);
    DYNAKV_INVARIANT(m_state.ballotLimit >= m_stored.ballotLimit);
    DYNAKV_INVARIANT(m_state.watermark >= m_stored.watermark);
    DYNAKV_INVARIANT(m_state.clockFloor >= m_stored.clockFloor);
    DYNAKV_INVARIANT(m_state.featureLevel >= m_stored.featureLevel);
    DYNAKV_INVARIANT(m_state.layout.number() >= m_stored.layout.number());
    DYNAKV_INVARIANT(m_state.isOut() || !m_stored.isOut());
    m_isChanged = false;
    m_membersDueMs.reset();
    m_state.members = members.records();
    m_state.forgotten.assign(members.forgotten().begin(), members.forgotten().end());
    m_saving = m_state;
    m_savingSinceMs = turn.now.monoMs;
    turn.out.push_back(SaveState{++m_revision, m_state});
}

bool StateSaver::answered(const StateSaved &event, const Turn &turn)
{
    if (!m_saving || event.revision != m_revision)
        return false;
    PersistedState saved = *std::exchange(m_saving, {});
    if (event.isSaved) {
        m_hasError = false;
        m_retryMs = 0;
        m_stored = std::move(saved);
        m_storedRevision = m_revision;
        return true;
    }
    m_isChanged = true;
    m_retryMs = turn.now.monoMs + kRetryMs;
    if (!std::exchange(m_hasError, !event.isDiskFull) && m_hasError)
        turn.warn("the node's state could not be stored; it keeps trying");
    return false;
}

} // namespace dynakv::core
