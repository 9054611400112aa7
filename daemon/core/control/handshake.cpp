// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/handshake.h"

#include "daemon/core/membership/admission.h"
#include "shared/base/limits.h"

#include <algorithm>

namespace dynakv::core {
namespace {

QByteArray protocolOf(const Hello &hello)
{
    return "node " + toHex16(hello.node) + " (" + hello.programVersion + ") speaks " +
           QByteArray::number(hello.protocol);
}

/// Names both nodes, since both log it.
QByteArray otherProtocol(const Hello &mine, const Hello &theirs)
{
    const Hello &older = mine.protocol < theirs.protocol ? mine : theirs;
    return "the versions of the cluster protocol differ: " + protocolOf(mine) + ", " +
           protocolOf(theirs) + "; upgrade node " + toHex16(older.node);
}

} // namespace

void Handshake::opened(const LinkOpened &opened, const Turn &turn)
{
    // While its cluster id is not stored, a crash would make this node forget it. So nobody may
    // adopt it yet; they dial again.
    if (m_identity.isFounding()) {
        if (opened.isOutgoing)
            m_node.dialer.closed(opened.dial, turn.now.monoMs, false, m_node.random);
        return turn.out.push_back(CloseLink{opened.link});
    }
    if (m_node.state.isForgotten)
        return turn.out.push_back(CloseLink{opened.link});
    // The members could never dial this node, and all such nodes would have the same address.
    if (m_node.config.api.isLoopback() && m_node.config.advertisedHost.isEmpty() &&
        !m_node.members.hasMetOthers() && opened.isOutgoing &&
        opened.localHost != opened.peerHost && !base::Endpoint{opened.peerHost, 0}.isLoopback()) {
        m_node.dialer.closed(opened.dial, turn.now.monoMs, true, m_node.random,
                             "it is on another machine");
        return turn.out.push_back(CloseLink{opened.link});
    }
    const auto dialled = opened.isOutgoing ? m_node.dialer.opened(opened.dial) : std::nullopt;
    if (opened.dial != 0 && !dialled) // Another dial of that address was quicker.
        return turn.out.push_back(CloseLink{opened.link});
    if (dialled && dialled->kind == Dialer::Key::Kind::Check)
        return m_dials.endCheck(dialled->id, opened, turn);
    Link &link = m_node.links.open(opened, turn.now.monoMs);
    link.dialled = dialled;
    if (const auto join = link.join())
        m_parts.founding.setAddresses(*join, opened.addresses);
    link.sent = makeHello(link, turn);
    if (link.join()) {
        for (const auto &[peer, other] : m_node.links.byPeer()) {
            if (!other->isOutgoing && link.sent.linked.size() < kLinkedMax)
                link.sent.linked.push_back(peer);
        }
    }
    turn.send(link.id, link.sent);
}

void Handshake::greetedBy(Link &link, const Hello &hello, const Turn &turn)
{
    if (link.theirs)
        return m_connections.refuse(link, Refusal::Reason::Protocol,
                                    "a second greeting on one link", turn);
    link.theirs = hello;
    if (m_node.state.isRefused)
        return m_connections.drop(link.id, turn); // Its Hello has told the peer why.
    if (link.isForMember() && link.dialled->id != hello.node)
        m_parts.catchUp.markGone(link.dialled->id); // Another node has its address.
    const MemberRecord *const known = m_node.members.find(hello.node);
    if (m_node.members.hasLeft(hello.node))
        return m_connections.refuse(link, Refusal::Reason::Forgotten,
                                    "this cluster was told to forget node " + toHex16(hello.node),
                                    turn);
    if (hello.protocol != kProtocol)
        return m_connections.refuse(link, Refusal::Reason::Protocol,
                                    otherProtocol(link.sent, hello), turn);
    const auto join = link.join();
    if (hello.bootId == m_node.config.bootId) {
        m_dials.markSelfDial(link, turn);
        // Two members may have swapped their IP addresses, and the names follow late.
        const bool mayChange = !join || m_parts.founding.mayLeadElsewhere(*join);
        return m_connections.drop(link.id, turn, mayChange ? Redial::Soon : Redial::Later);
    }
    if (hello.isRefused)
        return m_connections.drop(
            link.id, turn, Redial::Soon,
            "its data file is outdated or a copy; run `dynakvd set-aside` there");
    const Admission admission = admit(link.sent, hello);
    if (admission == Admission::NotYet)
        return m_identity.meetOutsider(link, turn);
    if (m_identity.state() == Identity::State::OnTrial && hello.node == m_node.state.node)
        return m_identity.setState(Identity::State::GivenUp, turn);
    if (m_identity.state() != Identity::State::Settled && hello.clusterId == 0)
        return m_connections.drop(link.id, turn); // Only a member can end the trial.
    if (hello.node == m_node.state.node) {
        turn.warn(link.peerHost + " has the id of this node: one data file is a copy of the other");
        return m_connections.drop(link.id, turn, Redial::Later, "a copy of this node answers");
    }
    if (join)
        m_dials.answered(*join, hello.node, link.peerHost, turn);
    if (admission == Admission::Refuse) {
        m_dials.markForeign(link);
        m_identity.noteCaller(link, turn);
        return m_connections.refuse(
            link, Refusal::Reason::ForeignCluster,
            "this node belongs to cluster " + toHex16(m_node.state.clusterId) + " and " +
                link.peerHost + " to " + toHex16(hello.clusterId) +
                "; clusters never merge: only a node that is empty or has run alone "
                "joins, through its own JOIN",
            turn);
    }
    if (m_connections.refuseByLevel(link, turn))
        return;
    if (admission == Admission::Join && hello.clusterId != m_node.state.clusterId) {
        if (m_node.state.clusterId != 0 || hello.clusterId != m_identity.chosenCluster())
            return m_connections.drop(link.id, turn); // Its choice has changed since its Hello.
        if (!m_parts.founding.mayJoin(hello)) {
            return m_connections.refuse(
                link, Refusal::Reason::ForeignCluster,
                "node " + toHex16(m_node.state.node) +
                    " has agreed to found another cluster; to have it join this one, stop "
                    "it, delete its data directory, which holds nothing yet, and start it "
                    "again",
                turn);
        }
        m_identity.adoptCluster(hello.clusterId, turn);
    }
    if (known == nullptr && m_node.members.all().size() >= base::limits::kMembersMax) {
        return m_connections.refuse(link, Refusal::Reason::ForeignCluster,
                                    "this cluster has " +
                                        QByteArray::number(base::limits::kMembersMax) +
                                        " members, and takes no more",
                                    turn);
    }
    if (known != nullptr && lacksRun(*known, hello.generation, hello.runs)) {
        return m_connections.refuse(link, Refusal::Reason::Contradiction,
                                    "node " + toHex16(hello.node) + " has run at " +
                                        known->api.toString() + " with newer data than it has now",
                                    turn);
    }
    m_connections.raiseLevel(hello.featureLevel, turn);
    if (!m_recovery.heardRetirement(link, hello.retirement, hello.watermark, turn))
        return;
    if (hello.node == m_node.retired() || hello.isFenced() || m_node.isFenced() ||
        link.sent.isFenced())
        return m_recovery.meetAtFence(link, turn);
    if (settleDuplicate(link, hello, turn))
        m_connections.establish(link, turn);
}

void Handshake::refusedBy(Link &link, const Refusal &refusal, const Turn &turn)
{
    if (refusal.reason != Refusal::Reason::Forgotten || !m_parts.departure.hasHandedOver())
        m_connections.warnRarely("refused by " + link.peerHost + ": " + refusal.text, turn);
    const bool isOwnCluster = link.theirs && link.theirs->clusterId == m_node.state.clusterId;
    if (refusal.reason == Refusal::Reason::Forgotten && isOwnCluster)
        return m_identity.becomeForgotten(turn);
    if (refusal.reason == Refusal::Reason::ForeignCluster && isOwnCluster)
        m_readiness.noteJoinRefusal(refusal.text);
    if (refusal.reason == Refusal::Reason::Contradiction && isOwnCluster)
        return m_identity.becomeRefused(refusal.text, turn);
    m_connections.drop(link.id, turn,
                       refusal.reason == Refusal::Reason::ForeignCluster ? Redial::Later
                                                                         : Redial::Soon);
}

Hello Handshake::makeHello(const Link &link, const Turn &turn) const
{
    const bool isHidden = m_identity.state() == Identity::State::Undecided ||
                          m_identity.state() == Identity::State::GivenUp;
    Hello hello;
    hello.clusterId = isHidden ? 0 : m_node.state.clusterId;
    // Machines from one image share an id, which most of them are about to give up.
    hello.node = isHidden ? m_node.config.bootId : m_node.state.node;
    hello.generation = m_node.state.generation;
    hello.bootId = m_node.config.bootId;
    hello.advertisedHost = m_node.config.advertisedHost;
    hello.apiPort = m_node.config.api.port;
    hello.clusterPort = m_node.config.cluster.port;
    // A peer that has only sent its Hello counts as a member. So do the other founders.
    hello.hasMembers =
        hello.clusterId != 0 && (m_node.members.hasMetOthers() ||
                                 m_node.links.nonMemberCount() > 0 || m_parts.founding.isBound());
    if (m_node.state.clusterId != 0 && m_node.state.caughtUpOnce && !hello.hasMembers)
        hello.keysAlone = m_node.records.liveCount();
    if (m_node.state.clusterId == 0 && !isHidden && link.join())
        hello.joins = m_identity.chosenCluster();
    if (!m_node.state.mayLack)
        hello.runs = m_node.state.runs;
    hello.isRefused = m_node.state.isRefused;
    hello.retirement = m_parts.retiring.stored();
    hello.watermark = m_node.state.watermark;
    hello.knownLevel = m_node.config.knownLevel;
    hello.featureLevel = m_node.featureLevel;
    hello.wallMs = turn.now.wallMs;
    if (m_node.isFenced())
        hello.whyFenced = m_parts.retiring.fence().obstacle(turn.now.monoMs);
    hello.programVersion = m_node.config.programVersion;
    hello.memoryBytesMax = m_node.config.memoryBytesMax;
    hello.zone = m_node.config.zone;
    if (link.isForMember())
        hello.wanted = link.dialled->id;
    if (m_node.state.clusterId == 0 && !isHidden) {
        hello.founders = m_parts.founding.founders();
        hello.hasAgreed = hello.founders != 0 && hello.founders == m_node.saver.stored().founders;
    }
    return hello;
}

/// Decides which one of two links with the same node stays. Returns false if it is not \a link.
///
/// Two nodes may dial each other at the same time. Both keep the link that the node with the
/// smaller id opened. Hello::linked tells if the other link was there before the dial. In all other
/// cases, the old link stays only if the new one was to reach another node: a name or an old
/// address can lead anywhere. A silent link never stays, since the other node may have lost it.
bool Handshake::settleDuplicate(Link &link, const Hello &hello, const Turn &turn)
{
    Link *other = m_node.links.to(hello.node);
    if (other == nullptr)
        return true;
    if (hello.bootId != other->theirs->bootId)
        return settleRival(link, *other, turn);
    const Hello &dialler = link.isOutgoing ? link.sent : hello;
    const NodeId dialled = link.isOutgoing ? hello.node : m_node.state.node;
    const bool isWanted = dialler.wanted == dialled;
    const bool areCrossed =
        other->isOutgoing != link.isOutgoing && std::ranges::count(dialler.linked, dialled) == 0;
    const bool isOtherPreferred =
        areCrossed ? other->isOutgoing == (m_node.state.node < hello.node) : !isWanted;
    if (isOtherPreferred && m_parts.liveness.isTrusted(hello.node, turn.now.monoMs)) {
        const bool isCutOff =
            static_cast<int>(m_node.links.byPeer().size()) * 2 < m_node.members.memberCount();
        m_connections.drop(link.id, turn, isWanted || isCutOff ? Redial::Soon : Redial::Later);
        return false;
    }
    m_connections.drop(other->id, turn);
    return true;
}

/// Two links lead to two processes of one node id; one link stays. At first a restarted peer looks
/// the same. So the linked process is probed: if it answers after the other one has sent its Hello,
/// both run, and the other one is refused. Returns false if \a link was closed.
bool Handshake::settleRival(Link &link, Link &linked, const Turn &turn)
{
    constexpr qint64 kAnswerMs = 500; // A linked process that runs answers within this time.
    const Hello &hello = *link.theirs;
    const bool isAsked = linked.rival && linked.rival->bootId == hello.bootId;
    if (isAsked && linked.rival->isAnswered) {
        m_connections.refuse(link, Refusal::Reason::Contradiction,
                             "node " + toHex16(hello.node) + " is running at " +
                                 base::Endpoint{linked.peerHost, linked.theirs->apiPort}.toString(),
                             turn);
        return false;
    }
    if (!m_parts.liveness.isTrusted(hello.node, turn.now.monoMs) ||
        (isAsked && !m_node.detector.isHeard(hello.node, turn.now.monoMs) &&
         turn.now.monoMs - linked.rival->askedMs >= kAnswerMs)) {
        m_connections.drop(linked.id, turn);
        return true;
    }
    if (!isAsked) {
        linked.rival = Link::Rival{hello.bootId, ++m_node.ids, turn.now.monoMs};
        turn.send(linked.id, ProbeRequest{linked.rival->probe, hello.node});
    }
    m_connections.drop(link.id, turn);
    return false;
}

} // namespace dynakv::core
