// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/own_record.h"

namespace dynakv::core {

void OwnRecord::update(const Turn &turn)
{
    MemberRecord self = m_node.members.self();
    const MemberRecord before = self;
    const MemberState state = m_node.shownReadiness() == Readiness::Ready ? MemberState::Alive
                              : m_node.readiness == Readiness::Leaving    ? MemberState::Leaving
                                                                          : MemberState::Joining;
    const Standing standing = m_node.state.isIntact()     ? Standing::Intact
                              : m_node.state.caughtUpOnce ? Standing::Lacking
                                                          : Standing::New;
    const base::Endpoint api{m_parts.address.host(), m_node.config.api.port};
    const base::Endpoint cluster{m_parts.address.host(), m_node.config.cluster.port};
    const base::Endpoint name = m_parts.founding.ownName(before.name);
    // Of two records with one incarnation the others keep the one with the higher state. Any other
    // change needs a higher incarnation to replace the record that they have.
    const bool isRaised =
        before.api.isEmpty() || (before.api == api && before.state <= state &&
                                 before.standing == standing && before.name == name);
    if (!isRaised)
        ++self.incarnation;
    self.state = state;
    self.standing = standing;
    self.api = api;
    self.cluster = cluster;
    self.name = name;
    m_node.members.setSelf(self);
    MemberHistory &history = m_node.history[self.id];
    if (before.state != state || history.sinceMs == 0)
        history.sinceMs = turn.now.monoMs;
    m_parts.dissemination.add(self.id);
    m_node.saver.edit();
}

} // namespace dynakv::core
