// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state_saver.h"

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
    return isChanged && !m_isSaving && nowMs >= m_retryMs;
}

void StateSaver::save(std::vector<MemberRecord> members, const Turn &turn)
{
    m_isChanged = false;
    m_membersDueMs.reset();
    m_state.members = std::move(members);
    m_saving = {m_state.clusterId, m_state.clockFloor, m_state.watermark,
                m_state.founders,  ++m_revision,       m_state.ballotLimit};
    m_isSaving = true;
    turn.out.push_back(SaveState{m_revision, m_state});
}

bool StateSaver::answered(const StateSaved &event, const Turn &turn)
{
    if (!m_isSaving || event.revision != m_revision)
        return false;
    m_isSaving = false;
    if (event.isSaved) {
        m_isFailing = false;
        m_hasStored = true;
        m_stored = m_saving;
        return true;
    }
    m_isChanged = true;
    m_retryMs = turn.now.monoMs + kRetryMs;
    if (!event.isDiskFull && !std::exchange(m_isFailing, true))
        turn.log(Log::Level::Warning, "the node's state could not be stored; it keeps trying");
    return false;
}

} // namespace dynakv::core
