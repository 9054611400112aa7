// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/invariant.h"
#include "daemon/core/membership/admission.h"
#include "daemon/core/node_impl.h"

#include <algorithm>
#include <limits>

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

/// Returns whether this node has opened \a link to reach a member.
bool isForMember(const Link &link)
{
    return link.dialled && link.dialled->kind == Dialer::Key::Kind::Member;
}

} // namespace

void Node::Impl::on(const LinkOpened &opened)
{
    // While its cluster id is not stored, a crash would make this node forget it. So nobody may
    // adopt it yet; they dial again.
    if (m_isFounding) {
        if (opened.isOutgoing)
            m_node.dialer.closed(opened.dial, m_now.monoMs, false, m_node.random);
        return m_out.push_back(CloseLink{opened.link});
    }
    if (m_node.state.isForgotten)
        return m_out.push_back(CloseLink{opened.link});
    // The members could never dial this node, and all such nodes would have the same address.
    if (m_node.config.api.isLoopback() && m_node.config.advertisedHost.isEmpty() &&
        !m_node.members.hasMetOthers() && opened.isOutgoing &&
        opened.localHost != opened.peerHost && !base::Endpoint{opened.peerHost, 0}.isLoopback()) {
        m_node.dialer.closed(opened.dial, m_now.monoMs, true, m_node.random,
                             "it is on another machine");
        return m_out.push_back(CloseLink{opened.link});
    }
    const auto dialled = opened.isOutgoing ? m_node.dialer.opened(opened.dial) : std::nullopt;
    if (opened.dial != 0 && !dialled) // Another dial of that address was quicker.
        return m_out.push_back(CloseLink{opened.link});
    if (dialled && dialled->kind == Dialer::Key::Kind::Check)
        return endCheck(dialled->id, opened);
    Link &link = m_node.links.open(opened, m_now.monoMs);
    link.dialled = dialled;
    if (const auto join = joinOf(link))
        m_founding.setAddresses(*join, opened.addresses);
    link.sent = makeHello(link);
    if (joinOf(link)) {
        for (const auto &[peer, other] : m_node.links.byPeer()) {
            if (!other->isOutgoing && link.sent.linked.size() < kLinkedMax)
                link.sent.linked.push_back(peer);
        }
    }
    send(link.id, link.sent);
}

void Node::Impl::on(const LinkClosed &closed)
{
    forgetLink(closed.link, Redial::Soon, closed.fault);
}

void Node::Impl::on(const LinkOverflowed &overflowed)
{
    const auto at = m_node.links.all().find(overflowed.link);
    if (at == m_node.links.all().end() || !at->second.isEstablished)
        return;
    const NodeId peer = at->second.theirs->node;
    if (overflowed.isOver)
        return m_handoff.drained(peer);
    m_handoff.overflowed(peer, m_now.monoMs);
    scheduleSync(peer, AntiEntropy::kSoonMs);
}

Hello Node::Impl::makeHello(const Link &link) const
{
    const bool isHidden = m_identity == Identity::Undecided || m_identity == Identity::GivenUp;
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
                                 m_node.links.nonMemberCount() > 0 || m_founding.isBound());
    if (m_node.state.clusterId != 0 && m_node.state.caughtUpOnce && !hello.hasMembers)
        hello.keysAlone = m_node.records.liveCount();
    if (m_node.state.clusterId == 0 && !isHidden && joinOf(link))
        hello.joins = m_chosenCluster;
    if (!m_node.state.mayLack)
        hello.runs = m_node.state.runs;
    hello.isRefused = m_node.state.isRefused;
    hello.retirement = m_retiring.stored();
    hello.watermark = m_node.state.watermark;
    hello.knownLevel = m_node.config.knownLevel;
    hello.featureLevel = m_node.featureLevel;
    hello.wallMs = m_now.wallMs;
    if (m_node.isFenced())
        hello.whyFenced = m_retiring.fence().obstacle(m_now.monoMs);
    hello.programVersion = m_node.config.programVersion;
    hello.memoryBytesMax = m_node.config.memoryBytesMax;
    hello.zone = m_node.config.zone;
    if (isForMember(link))
        hello.wanted = link.dialled->id;
    if (m_node.state.clusterId == 0 && !isHidden) {
        hello.founders = m_founding.founders();
        hello.hasAgreed = hello.founders != 0 && hello.founders == m_node.saver.stored().founders;
    }
    return hello;
}

void Node::Impl::greetedBy(Link &link, const Hello &hello)
{
    if (link.theirs)
        return refuse(link, Refusal::Reason::Protocol, "a second greeting on one link");
    link.theirs = hello;
    if (m_node.state.isRefused)
        return dropLink(link.id); // Its Hello has told the peer why.
    if (isForMember(link) && link.dialled->id != hello.node)
        m_catchUp.markGone(link.dialled->id); // Another node has its address.
    const MemberRecord *const known = m_node.members.find(hello.node);
    if (m_node.members.hasLeft(hello.node))
        return refuse(link, Refusal::Reason::Forgotten,
                      "this cluster was told to forget node " + toHex16(hello.node));
    if (hello.protocol != kProtocol)
        return refuse(link, Refusal::Reason::Protocol, otherProtocol(link.sent, hello));
    const auto join = joinOf(link);
    if (hello.bootId == m_node.config.bootId) {
        markSelfDial(link);
        // Two members may have swapped their IP addresses, and the names follow late.
        const bool mayChange = !join || m_founding.mayLeadElsewhere(*join);
        return dropLink(link.id, mayChange ? Redial::Soon : Redial::Later);
    }
    if (hello.isRefused)
        return dropLink(link.id, Redial::Soon,
                        "its data file is outdated or a copy; run `dynakvd set-aside` there");
    const Admission admission = admit(link.sent, hello);
    if (admission == Admission::NotYet)
        return meetOutsider(link);
    if (m_identity == Identity::OnTrial && hello.node == m_node.state.node)
        return setIdentity(Identity::GivenUp);
    if (m_identity != Identity::Settled && hello.clusterId == 0)
        return dropLink(link.id); // Only a member can end the trial.
    if (hello.node == m_node.state.node) {
        warn(link.peerHost + " has the id of this node: one data file is a copy of the other");
        return dropLink(link.id, Redial::Later, "a copy of this node answers");
    }
    if (join)
        answered(*join, hello.node, link.peerHost);
    if (admission == Admission::Refuse) {
        markForeign(link);
        noteCaller(link);
        return refuse(link, Refusal::Reason::ForeignCluster,
                      "this node belongs to cluster " + toHex16(m_node.state.clusterId) + " and " +
                          link.peerHost + " to " + toHex16(hello.clusterId) +
                          "; clusters never merge: only a node that is empty or has run alone "
                          "joins, through its own JOIN");
    }
    if (refuseByLevel(link))
        return;
    if (admission == Admission::Join && hello.clusterId != m_node.state.clusterId) {
        if (m_node.state.clusterId != 0 || hello.clusterId != m_chosenCluster)
            return dropLink(link.id); // Its choice has changed since its Hello.
        if (!m_founding.mayJoin(hello)) {
            return refuse(
                link, Refusal::Reason::ForeignCluster,
                "node " + toHex16(m_node.state.node) +
                    " has agreed to found another cluster; to have it join this one, stop "
                    "it, delete its data directory, which holds nothing yet, and start it "
                    "again");
        }
        adoptCluster(hello.clusterId);
    }
    if (known == nullptr && m_node.members.all().size() >= base::limits::kMembersMax) {
        return refuse(link, Refusal::Reason::ForeignCluster,
                      "this cluster has " + QByteArray::number(base::limits::kMembersMax) +
                          " members, and takes no more");
    }
    if (known != nullptr && lacksRun(*known, hello.generation, hello.runs)) {
        return refuse(link, Refusal::Reason::Contradiction,
                      "node " + toHex16(hello.node) + " has run at " + known->api.toString() +
                          " with newer data than it has now");
    }
    raiseLevel(hello.featureLevel);
    if (!heardRetirement(link, hello.retirement, hello.watermark))
        return;
    if (hello.node == m_node.retired() || hello.isFenced() || m_node.isFenced() ||
        link.sent.isFenced())
        return meetAtFence(link);
    if (settleDuplicate(link, hello))
        establish(link);
}

void Node::Impl::refusedBy(Link &link, const Refusal &refusal)
{
    if (refusal.reason != Refusal::Reason::Forgotten || !m_departure.hasHandedOver())
        warnRarely("refused by " + link.peerHost + ": " + refusal.text);
    const bool isOwnCluster = link.theirs && link.theirs->clusterId == m_node.state.clusterId;
    if (refusal.reason == Refusal::Reason::Forgotten && isOwnCluster)
        return becomeForgotten();
    if (refusal.reason == Refusal::Reason::ForeignCluster && isOwnCluster)
        m_joinRefusal = refusal.text;
    if (refusal.reason == Refusal::Reason::Contradiction && isOwnCluster)
        return becomeRefused(refusal.text);
    dropLink(link.id,
             refusal.reason == Refusal::Reason::ForeignCluster ? Redial::Later : Redial::Soon);
}

/// Decides which one of two links with the same node stays. Returns false if it is not \a link.
///
/// Two nodes may dial each other at the same time. Both keep the link that the node with the
/// smaller id opened. Hello::linked tells if the other link was there before the dial. In all other
/// cases, the old link stays only if the new one was to reach another node: a name or an old
/// address can lead anywhere. A silent link never stays, since the other node may have lost it.
bool Node::Impl::settleDuplicate(Link &link, const Hello &hello)
{
    Link *other = m_node.links.to(hello.node);
    if (other == nullptr)
        return true;
    if (hello.bootId != other->theirs->bootId)
        return settleRival(link, *other);
    const Hello &dialler = link.isOutgoing ? link.sent : hello;
    const NodeId dialled = link.isOutgoing ? hello.node : m_node.state.node;
    const bool isWanted = dialler.wanted == dialled;
    const bool areCrossed =
        other->isOutgoing != link.isOutgoing && std::ranges::count(dialler.linked, dialled) == 0;
    const bool isOtherPreferred =
        areCrossed ? other->isOutgoing == (m_node.state.node < hello.node) : !isWanted;
    if (isOtherPreferred && m_liveness.isTrusted(hello.node, m_now.monoMs)) {
        const bool isCutOff =
            static_cast<int>(m_node.links.byPeer().size()) * 2 < m_node.members.memberCount();
        dropLink(link.id, isWanted || isCutOff ? Redial::Soon : Redial::Later);
        return false;
    }
    dropLink(other->id);
    return true;
}

void Node::Impl::establish(Link &link)
{
    DYNAKV_INVARIANT(m_node.state.clusterId != 0 && !m_node.state.isOut());
    const NodeId peer = link.theirs->node;
    const bool isNonMember = m_node.members.find(peer) == nullptr;
    if (m_node.readiness == Readiness::Ready && !isNonMember && !isLinkedWithMajority())
        m_node.dialer.hurry(m_now.monoMs); // The other members are probably back too.
    m_node.links.establish(link, isNonMember, m_now.monoMs);
    m_mover.introduce(link.id, turn());
    m_catchUp.markBack(peer);
    if (const auto known = m_node.history.find(peer); known != m_node.history.end())
        known->second.answeredAt = {}; // It may be behind a firewall by now.
    m_founding.forgetForeign();
    if (m_founding.foreignJoin())
        m_node.dialer.hurry(m_now.monoMs); // The peer may have come over from the other cluster.
    if (m_address.followLinks(turn()))
        updateSelf();
    m_node.dialer.outdate();
    m_node.detector.heard(peer, m_now.monoMs);
    m_node.links.beatAt(link, m_now.monoMs);
    m_dissemination.introduce(link, turn());
    m_leases.linked(link, turn());
    m_requests.homes().linksChanged();
    m_handoff.linked(peer, link.id, turn());
    m_revocations.introduce(link.id, turn());
    // Both nodes plan an anti-entropy session: immediately if they lack something. Else the one
    // with the smaller id begins, after the first heartbeat has told whether the peer lacks
    // something.
    const bool lacks = m_node.readiness != Readiness::Ready;
    scheduleSync(peer, lacks                      ? 0
                       : m_node.state.node < peer ? AntiEntropy::kSoonMs
                                                  : AntiEntropy::kPeriodMs / 2);
    m_isViewDirty = true;
}

void Node::Impl::refuse(Link &link, Refusal::Reason reason, const QByteArray &text)
{
    warnRarely("refused the link with " + link.peerHost + ": " + text);
    send(link.id, Refusal{reason, text});
    if (reason == Refusal::Reason::ForeignCluster)
        return dropLink(link.id, isForMember(link) ? Redial::Soon : Redial::Later,
                        "another cluster answers");
    dropLink(link.id);
}

/// Logs a refusal, unless the same one was logged lately. A member is dialled twice a second.
void Node::Impl::warnRarely(const QByteArray &text)
{
    constexpr std::size_t kTextsMax = 64;
    std::erase_if(m_warnedMs, [this](const auto &each) {
        return m_now.monoMs - each.second >= Dialer::kForeignRetryMs;
    });
    if (m_warnedMs.size() < kTextsMax && m_warnedMs.emplace(text, m_now.monoMs).second)
        warn(text);
}

/// Closes \a link if one of its nodes does not know the level of the cluster. Returns true then.
bool Node::Impl::refuseByLevel(Link &link)
{
    const QByteArray text = m_levels.refusalOf(*link.theirs);
    if (text.isEmpty())
        return false;
    warnRarely("refused the link with " + link.peerHost + ": " + text);
    // For this reason, the first release shows the text as its state, and dials less often.
    send(link.id, Refusal{Refusal::Reason::ForeignCluster, text});
    dropLink(link.id, Redial::Later, text);
    return true;
}

/// Stores \a level if it is new, and closes the links with older nodes.
void Node::Impl::raiseLevel(FeatureLevel level)
{
    if (!m_levels.raise(level))
        return;
    for (const LinkId id : m_node.links.established())
        refuseByLevel(m_node.links.at(id));
}

/// Closes a link. Redial::Later is for one that led to another cluster, to this node itself or to
/// a linked node.
void Node::Impl::dropLink(LinkId id, Redial redial, const QByteArray &fault)
{
    if (m_node.links.all().contains(id))
        m_out.push_back(CloseLink{id});
    forgetLink(id, redial, fault);
}

/// Tells all parts of the node that a link is closed.
void Node::Impl::forgetLink(LinkId id, Redial redial, const QByteArray &fault)
{
    const auto link = m_node.links.close(id);
    if (!link)
        return;
    constexpr qint64 kSilentMs = 2500; // A little less than the time limit for a Hello.
    constexpr const char *kSilent = "connects, but sends nothing; the node hangs, or the network "
                                    "is too slow or has a wrong MTU";
    const bool wasSilent = !link->theirs && m_now.monoMs - link->openedMs >= kSilentMs;
    if (link->isOutgoing)
        m_node.dialer.closed(link->dial, m_now.monoMs, redial == Redial::Later, m_node.random,
                             wasSilent ? kSilent : fault);
    if (!link->isEstablished)
        return;
    const NodeId peer = link->theirs->node;
    if (link->heardMs != 0 && m_node.members.find(peer) != nullptr) {
        m_node.history[peer].contactMs = link->heardMs;
        m_node.history[peer].zone = link->theirs->zone;
    }
    if (!m_node.links.isLinked(peer))
        m_sync.cancel(peer); // The next link with that peer plans a new one.
    m_waitingRoots.erase(id);
    m_node.dialer.outdate();
    if (redial != Redial::Later && !isLinkedWithMajority())
        m_node.dialer.hurry(m_now.monoMs); // A name that led to a linked node may lead further now.
    m_leases.linkLost(peer, turn());
    m_requests.linkLost(*link, turn());
    m_responder.dropRequests(id);
    m_handoff.linkLost(peer);
    if (m_sync.running(id) != nullptr)
        m_sync.abandon();
    m_isViewDirty = true;
}

void Node::Impl::dropAllLinks()
{
    while (!m_node.links.all().empty())
        dropLink(m_node.links.all().begin()->first);
}

bool Node::Impl::isLinkedWithMajority() const
{
    const std::size_t linked = m_node.links.byPeer().size() - m_node.links.nonMemberCount();
    return static_cast<int>(linked) + 1 >= majorityOf(m_node.members.memberCount());
}

/// Closes the links on which nothing comes any more. A new link shows whether the peer is there.
void Node::Impl::closeIdle()
{
    const auto idleAfterMs = [this](const Link &link) { return this->idleAfterMs(link); };
    for (const LinkId id : m_node.links.idle(m_node.members.hash(), m_now.monoMs, idleAfterMs))
        dropLink(id);
}

/// Returns when \a link counts as idle if nothing more comes on it.
qint64 Node::Impl::idleAfterMs(const Link &link) const
{
    constexpr qint64 kHandshakeMsMax = 3000;
    constexpr qint64 kNonMemberMsMax = 10'000;
    if (!link.isEstablished)
        return link.openedMs + kHandshakeMsMax;
    const MemberRecord *const peer = m_node.members.find(link.theirs->node);
    if (peer == nullptr) {
        // It has not sent its own record, or the member table is full.
        const auto sinceMs = m_node.links.nonMemberSinceMs(link.theirs->node);
        return sinceMs ? *sinceMs + kNonMemberMsMax : std::numeric_limits<qint64>::max();
    }
    return peer->state == MemberState::Down ? m_node.detector.heardUntilMs(peer->id)
                                            : m_node.detector.silentAfterMs(peer->id);
}

} // namespace dynakv::core
