// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/roster.h"

#include "daemon/core/membership/admission.h"
#include "shared/base/limits.h"

#include <algorithm>

namespace dynakv::core {

void Roster::start(const Turn &turn)
{
    for (const MemberRecord &member : m_node.state.members) {
        if (member.id == m_node.state.node)
            continue;
        m_node.members.merge(member);
        m_node.history[member.id].sinceMs = turn.now.monoMs;
        if (member.state == MemberState::Down)
            m_parts.catchUp.markGone(member.id);
    }
    for (const NodeId id : m_node.state.forgotten) {
        if (id != m_node.state.node)
            m_node.members.forget(id);
    }
    MemberRecord self{.id = m_node.state.node, .generation = m_node.state.generation};
    self.programVersion = m_node.config.programVersion;
    self.run = m_node.config.bootId;
    self.knownLevel = m_node.config.knownLevel;
    const auto stored = std::ranges::find(m_node.state.members, self.id, &MemberRecord::id);
    const bool hasRun = stored != m_node.state.members.end();
    if (hasRun) {
        self.name = stored->name;
        // If a stored member has the same address, this node may have taken the address from it.
        if (std::ranges::none_of(m_node.state.members, [&](const MemberRecord &other) {
                return other.id != self.id && other.cluster == stored->cluster;
            }))
            m_homeAddress = stored->cluster;
    }
    m_parts.address.start(hasRun && m_node.members.memberCount() > 0 ? stored->api.host
                                                                     : QByteArray());
    m_node.members.setSelf(self);
    m_ownRecord.update(turn);
}

void Roster::applyGossip(Link &link, const Gossip &gossip, const Turn &turn)
{
    m_parts.dissemination.setSource(link.id);
    const NodeId from = link.theirs->node; // An update about this node can end the link.
    for (const NodeId id : gossip.forgotten)
        applyForgetting(id, turn);
    for (const MemberRecord &update : gossip.members) {
        if (m_node.state.isOut() || m_identity.state() == Identity::State::GivenUp)
            return;
        const MemberRecord *known = m_node.members.find(update.id);
        if (known != nullptr && known->knownLevel < update.knownLevel &&
            m_node.members.noteLevel(update))
            m_node.saver.membersChanged(turn.now.monoMs);
        if (known != nullptr && update.id != m_node.state.node && !isNewer(update, *known))
            continue; // That is nearly all of a whole table.
        const Liveness::Verdict verdict = m_parts.liveness.judge(update, from, turn.now.monoMs);
        if (verdict == Liveness::Verdict::Believed)
            applyUpdate(update, turn);
        // The accused hears of it, and refutes it for everybody. If a whole table says it, others
        // know it too, and one of those that hear the accused tells it.
        else if (verdict == Liveness::Verdict::Contradicted || !gossip.isWholeTable)
            turn.send(m_node.links.to(update.id)->id, Gossip{{update}, false});
    }
}

void Roster::heardAtFence(Link &link, const Gossip &table, const Turn &turn)
{
    const LinkId id = link.id;
    m_parts.retiring.fence().heard(table, turn.now.monoMs);
    applyGossip(link, table, turn); // Members may have got new addresses.
    for (const MemberRecord &member : table.members) {
        if (isUp(member))
            m_node.detector.vouched(member.id, turn.now.monoMs);
    }
    m_connections.drop(id, turn, Redial::Soon, "this node is retired");
}

void Roster::applyForgetting(NodeId id, const Turn &turn)
{
    if (id == m_node.state.node)
        return m_identity.becomeForgotten(turn);
    if (const MemberRecord *const member = m_node.members.find(id)) {
        turn.info("member " + toHex16(id) + " at " + member->api.toString() + " has left");
        m_view.noteLeft(*member, turn);
    }
    if (!m_node.members.forget(id))
        return;
    m_parts.dissemination.add(id);
    m_node.saver.edit();
    if (Link *const link = m_node.links.to(id))
        m_connections.refuse(*link, Refusal::Reason::Forgotten,
                             "this cluster was told to forget node " + toHex16(id), turn);
    m_node.history.erase(id);
    if (m_node.state.wasRetired) // Its doubts may have waited for that member.
        m_recovery.compareAgain(turn);
    m_node.due.move = true;
}

void Roster::judgeMembers(const Turn &turn)
{
    if (m_node.state.isOut())
        return;
    for (const MemberRecord &report : m_parts.liveness.takeOldReports(turn.now.monoMs))
        applyUpdate(report, turn);
    using Kind = FailureDetector::Finding::Kind;
    for (const FailureDetector::Finding &finding : m_parts.liveness.findings(turn.now.monoMs)) {
        if (finding.kind == Kind::Probe) {
            probe(finding.id, turn);
            continue;
        }
        MemberRecord report = *m_node.members.find(finding.id);
        report.state = finding.kind == Kind::Suspect ? MemberState::Suspect : MemberState::Down;
        applyUpdate(report, turn);
    }
}

void Roster::forgetFailedAttempt(const Turn &turn)
{
    // A member that has moved may have got the address of a machine that is only switched off.
    if (!m_node.state.caughtUpOnce)
        m_homeAddress = m_node.members.self().cluster;
    else if (m_homeAddress != m_node.members.self().cluster)
        return;
    const MemberRecord *const failed = m_parts.replacement.failedAttempt(turn.now);
    if (failed == nullptr || m_node.state.isOut() || !m_parts.catchUp.hasAskedAllThatAreUp())
        return;
    turn.info("forgets node " + toHex16(failed->id) + ", which had this place and never joined");
    applyForgetting(failed->id, turn);
}

void Roster::answerProbe(Link &link, const ProbeRequest &request, const Turn &turn)
{
    const bool isHeard = m_node.links.isLinked(request.subject) &&
                         m_node.detector.isHeard(request.subject, turn.now.monoMs);
    turn.send(link.id, ProbeReply{request.id, request.subject, isHeard});
}

void Roster::probeAnswered(Link &link, const ProbeReply &reply, const Turn &turn)
{
    if (link.rival && link.rival->probe == reply.id)
        link.rival->isAnswered = true;
    m_node.detector.probeAnswered(reply.id, reply.subject, reply.isHeard, turn.now.monoMs);
}

/// Takes \a update into the member table if it is newer.
void Roster::applyUpdate(const MemberRecord &update, const Turn &turn)
{
    if (update.id == m_node.state.node)
        return updateAboutSelf(update, turn);
    const MemberRecord *known = m_node.members.find(update.id);
    if (known == nullptr && m_node.members.all().size() >= base::limits::kMembersMax) {
        turn.warn("ignored a member: the cluster has its greatest size");
        return;
    }
    const bool isSameState = known != nullptr && known->state == update.state;
    // Who belongs to the cluster, and where, is stored immediately. The members' states can wait.
    const bool isRosterChange = known == nullptr || known->standing != update.standing ||
                                known->cluster != update.cluster || known->run != update.run;
    if (!m_node.members.merge(update))
        return;
    m_parts.dissemination.add(update.id);
    m_node.links.markMember(update.id);
    if (isRosterChange)
        m_node.saver.edit();
    m_node.due.move |= isRosterChange;
    // Only the member itself says so: it was there a moment ago.
    if (update.state == MemberState::Alive || update.state == MemberState::Joining)
        m_node.detector.vouched(update.id, turn.now.monoMs);
    if (isSameState)
        return;
    m_node.history[update.id].sinceMs = turn.now.monoMs;
    const QByteArray news = "member " + toHex16(update.id) + " at " + update.api.toString() +
                            " is " + toText(update.state);
    if (update.state == MemberState::Down)
        turn.warn(news);
    else
        turn.info(news);
}

/// Another member's record of this node has arrived.
void Roster::updateAboutSelf(const MemberRecord &update, const Turn &turn)
{
    const bool isUnknownRun = lacksRun(update, m_node.state.generation, m_node.state.runs);
    if (isUnknownRun && !m_node.state.mayLack)
        return m_identity.becomeRefused(
            "it has run at " + update.api.toString() + " with newer data", turn);
    if (isUnknownRun) { // The damage has cost that run. This one has to come after it.
        PersistedState &state = m_node.saver.edit();
        state.generation = std::max(state.generation, update.generation) + 1;
        state.runs = {m_node.config.bootId};
        MemberRecord self = m_node.members.self();
        self.generation = state.generation;
        m_node.members.setSelf(self);
    }
    if (isReplica(update) && update.run != m_node.config.bootId && !m_node.state.caughtUpOnce)
        m_recovery.repairAsMember(turn);
    if (m_node.members.refute(update) || isUnknownRun) {
        m_parts.dissemination.setSource({}); // The sender must hear the refutation too.
        m_ownRecord.update(turn);
    }
}

/// Asks up to three other members whether they hear \a subject. Maybe only this node's own way to
/// it is broken.
void Roster::probe(NodeId subject, const Turn &turn)
{
    std::vector<LinkId> others;
    for (const NodeId monitor : m_node.links.monitorsOf(subject))
        others.push_back(m_node.links.to(monitor)->id);
    for (size_t asked = 0; asked < 3 && !others.empty(); ++asked) {
        const size_t pick = m_node.random.below(others.size());
        const quint64 id = ++m_node.ids;
        m_node.detector.probed(id, subject);
        turn.send(others[pick], ProbeRequest{id, subject});
        others.erase(others.begin() + static_cast<std::ptrdiff_t>(pick));
    }
}

} // namespace dynakv::core
