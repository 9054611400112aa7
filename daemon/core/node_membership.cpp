// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/node_impl.h"

#include <algorithm>

/// What this node believes of the other members, and what it says of itself.
namespace dynakv::core {

void Node::Impl::applyGossip(Link &link, const Gossip &gossip)
{
    m_dissemination.setSource(link.id);
    const NodeId from = link.theirs->node; // An update about this node can end the link.
    for (const NodeId id : gossip.forgotten)
        applyForgetting(id);
    for (const MemberRecord &update : gossip.members) {
        if (m_node.state.isOut() || m_identity == Identity::GivenUp)
            return;
        const MemberRecord *known = m_node.members.find(update.id);
        if (known != nullptr && known->knownLevel < update.knownLevel &&
            m_node.members.noteLevel(update))
            m_node.saver.membersChanged(m_now.monoMs);
        if (known != nullptr && update.id != m_node.state.node && !isNewer(update, *known))
            continue; // That is nearly all of a whole table.
        const Liveness::Verdict verdict = m_liveness.judge(update, from, m_now.monoMs);
        if (verdict == Liveness::Verdict::Believed)
            applyUpdate(update);
        // The accused hears of it, and refutes it for everybody. If a whole table says it, others
        // know it too, and one of those that hear the accused tells it.
        else if (verdict == Liveness::Verdict::Contradicted || !gossip.isWholeTable)
            send(m_node.links.to(update.id)->id, Gossip{{update}, false});
    }
}

/// Takes \a update into the member table if it is newer.
void Node::Impl::applyUpdate(const MemberRecord &update)
{
    if (update.id == m_node.state.node)
        return updateAboutSelf(update);
    const MemberRecord *known = m_node.members.find(update.id);
    if (known == nullptr && m_node.members.all().size() >= base::limits::kMembersMax) {
        warn("ignored a member: the cluster has its greatest size");
        return;
    }
    const bool isSameState = known != nullptr && known->state == update.state;
    // Who belongs to the cluster, and where, is stored immediately. The members' states can wait.
    const bool isRosterChange = known == nullptr || known->standing != update.standing ||
                                known->cluster != update.cluster || known->run != update.run;
    if (!m_node.members.merge(update))
        return;
    m_dissemination.add(update.id);
    m_node.links.markMember(update.id);
    if (isRosterChange)
        m_node.saver.edit();
    m_isMoveDue |= isRosterChange;
    // Only the member itself says so: it was there a moment ago.
    if (update.state == MemberState::Alive || update.state == MemberState::Joining)
        m_node.detector.vouched(update.id, m_now.monoMs);
    if (isSameState)
        return;
    m_node.history[update.id].sinceMs = m_now.monoMs;
    const QByteArray news = "member " + toHex16(update.id) + " at " + update.api.toString() +
                            " is " + toText(update.state);
    if (update.state == MemberState::Down)
        warn(news);
    else
        info(news);
}

/// Removes the member \a id permanently, and tells the others.
void Node::Impl::applyForgetting(NodeId id)
{
    constexpr std::size_t kShownMax = 64;
    if (id == m_node.state.node)
        return becomeForgotten();
    if (const MemberRecord *const member = m_node.members.find(id)) {
        info("member " + toHex16(id) + " at " + member->api.toString() + " has left");
        if (m_left.size() == kShownMax)
            m_left.pop_front();
        m_left.push_back({.id = id,
                          .address = member->api.toString(),
                          .clusterAddress = member->cluster.toString(),
                          .state = MemberState::Left,
                          .sinceMs = commonTime().wallMs,
                          .programVersion = member->programVersion,
                          .places = 0});
    }
    if (!m_node.members.forget(id))
        return;
    m_dissemination.add(id);
    m_node.saver.edit();
    if (Link *const link = m_node.links.to(id))
        refuse(*link, Refusal::Reason::Forgotten,
               "this cluster was told to forget node " + toHex16(id));
    m_node.history.erase(id);
    if (m_node.state.wasRetired) // Its doubts may have waited for that member.
        compareAgain();
    m_isMoveDue = true;
}

/// Each start with an empty directory leaves a member behind, for example if a volume is missing.
void Node::Impl::forgetFailedAttempt()
{
    // A member that has moved may have got the address of a machine that is only switched off.
    if (!m_node.state.caughtUpOnce)
        m_homeAddress = m_node.members.self().cluster;
    else if (m_homeAddress != m_node.members.self().cluster)
        return;
    const MemberRecord *const failed = m_replacement.failedAttempt(m_now);
    if (failed == nullptr || m_node.state.isOut() || !m_catchUp.hasAskedAllThatAreUp())
        return;
    info("forgets node " + toHex16(failed->id) + ", which had this place and never joined");
    applyForgetting(failed->id);
}

/// Renews this node's own record after something that it tells has changed.
void Node::Impl::updateSelf()
{
    MemberRecord self = m_node.members.self();
    const MemberRecord before = self;
    const MemberState state = readiness() == Readiness::Ready          ? MemberState::Alive
                              : m_node.readiness == Readiness::Leaving ? MemberState::Leaving
                                                                       : MemberState::Joining;
    const Standing standing = m_node.state.isIntact()     ? Standing::Intact
                              : m_node.state.caughtUpOnce ? Standing::Lacking
                                                          : Standing::New;
    const base::Endpoint api{m_address.host(), m_node.config.api.port};
    const base::Endpoint cluster{m_address.host(), m_node.config.cluster.port};
    const base::Endpoint name = m_founding.ownName(before.name);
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
        history.sinceMs = m_now.monoMs;
    m_dissemination.add(self.id);
    m_node.saver.edit();
}

void Node::Impl::judgeMembers()
{
    if (m_node.state.isOut())
        return;
    for (const MemberRecord &report : m_liveness.takeOldReports(m_now.monoMs))
        applyUpdate(report);
    using Kind = FailureDetector::Finding::Kind;
    for (const FailureDetector::Finding &finding : m_liveness.findings(m_now.monoMs)) {
        if (finding.kind == Kind::Probe) {
            probe(finding.id);
            continue;
        }
        MemberRecord report = *m_node.members.find(finding.id);
        report.state = finding.kind == Kind::Suspect ? MemberState::Suspect : MemberState::Down;
        applyUpdate(report);
    }
}

/// Asks up to three other members whether they hear \a subject. Maybe only this node's own way to
/// it is broken.
void Node::Impl::probe(NodeId subject)
{
    std::vector<LinkId> others;
    for (const NodeId monitor : m_node.links.monitorsOf(subject))
        others.push_back(m_node.links.to(monitor)->id);
    for (size_t asked = 0; asked < 3 && !others.empty(); ++asked) {
        const size_t pick = m_node.random.below(others.size());
        const quint64 id = ++m_node.ids;
        m_node.detector.probed(id, subject);
        send(others[pick], ProbeRequest{id, subject});
        others.erase(others.begin() + static_cast<std::ptrdiff_t>(pick));
    }
}

void Node::Impl::answerProbe(Link &link, const ProbeRequest &request)
{
    const bool isHeard = m_node.links.isLinked(request.subject) &&
                         m_node.detector.isHeard(request.subject, m_now.monoMs);
    send(link.id, ProbeReply{request.id, request.subject, isHeard});
}

void Node::Impl::probeAnswered(Link &link, const ProbeReply &reply)
{
    if (link.rival && link.rival->probe == reply.id)
        link.rival->isAnswered = true;
    m_node.detector.probeAnswered(reply.id, reply.subject, reply.isHeard, m_now.monoMs);
}

} // namespace dynakv::core
