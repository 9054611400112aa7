// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/recovery.h"

namespace dynakv::core {

void Recovery::repairAsMember(const Turn &turn)
{
    PersistedState &state = m_node.saver.edit();
    state.caughtUpOnce = state.mayLack = true;
    beginRepair(turn);
}

void Recovery::compareAgain(const Turn &turn)
{
    m_parts.catchUp.startOver();
    m_parts.sync.abandon();
    m_syncs.scheduleAll(turn);
}

bool Recovery::heardRetirement(const Link &link, const Retirement &told, quint64 watermark,
                               const Turn &turn)
{
    const LinkId id = link.id;
    switch (m_parts.retiring.heard(link.theirs->node, told, watermark, turn)) {
    case Retiring::News::None:
        break;
    case Retiring::News::Changed:
        followRetirement(turn);
        break;
    case Retiring::News::SelfRetired:
        m_connections.dropAll(turn);
        // Hints could bring a purged key to another member that is being repaired.
        for (const auto &[member, record] : m_node.members.all())
            m_parts.handoff.dropHints(member);
        beginRepair(turn);
        m_node.dialer.hurry(turn.now.monoMs);
        break;
    }
    return m_node.links.all().contains(id);
}

void Recovery::followRetirement(const Turn &turn)
{
    m_node.due.view = true;
    if (const Link *const fenced = m_node.links.to(m_node.retired()))
        m_connections.drop(fenced->id, turn);
    // The member has to drop its old keys before it has space for the new ones.
    if (const NodeId member = m_node.state.retirement.member; !m_node.links.isLinked(member))
        m_parts.handoff.dropHints(member);
    // A damaged file may have lost the fence, so that this node has copied from the retired member.
    if (m_node.state.mayLack && m_node.retired() != 0)
        return compareAgain(turn);
    m_syncs.scheduleAll(turn);
}

void Recovery::meetAtFence(Link &link, const Turn &turn)
{
    m_parts.retiring.heardFenced(*link.theirs, turn.now.monoMs);
    if (link.theirs->isFenced())
        m_parts.dissemination.sendTable(link.id, turn);
    if (m_node.isFenced())
        m_parts.retiring.fence().heard(*link.theirs, turn.now);
    if (!link.sent.isFenced())
        m_connections.drop(link.id, turn, Redial::Soon, "it answers, but has not begun its repair");
}

/// Nothing that this node has compared so far counts.
void Recovery::beginRepair(const Turn &turn)
{
    m_readiness.logRepair(turn);
    m_parts.purger.reset();
    compareAgain(turn);
    m_ownRecord.update(turn);
    m_readiness.update(turn);
}

} // namespace dynakv::core
