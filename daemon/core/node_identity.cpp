// SPDX-License-Identifier: GPL-3.0-or-later
/// Which cluster this node belongs to, and whether its data file is the one that the cluster knows.
/// A contradiction is refused, never repaired. See docs/decisions/0037-identity.md.

#include "daemon/core/membership/admission.h"
#include "daemon/core/node_impl.h"

namespace dynakv::core {

/// Closes \a link, on which one of the two nodes has no cluster, and learns from the Hello.
void Node::Impl::meetOutsider(Link &link)
{
    const Hello hello = *link.theirs;
    const auto join = joinOf(link);
    const bool isImage = hello.node == m_node.state.node; // One machine was made from the other.
    const NodeId node = isImage ? hello.bootId : hello.node;
    if (join)
        answered(*join, node, link.peerHost);
    if (m_node.state.clusterId != 0 && m_identity != Identity::Undecided)
        return dropLink(link.id, Redial::Soon,
                        "a node answers that has not joined; see `dynakv health` there");
    m_founding.met(node, link, join, m_now.monoMs);
    dropLink(link.id);
    if (m_node.state.clusterId != 0 && hello.clusterId == m_node.state.clusterId && !isImage)
        return setIdentity(Identity::OnTrial);
    if (!join && hello.clusterId != 0)
        m_node.dialer.hurry(m_now.monoMs); // A listed node may have got its cluster just now.
    chooseCluster();
}

/// Draws the conclusion from the answers at the join addresses.
void Node::Impl::chooseCluster()
{
    if (m_identity == Identity::Undecided) {
        if (m_founding.keepsCluster())
            setIdentity(Identity::Settled);
        else if (m_founding.clusterToJoin() != 0)
            setIdentity(Identity::GivenUp);
        return;
    }
    if (m_node.state.clusterId != 0 || m_identity != Identity::Settled)
        return;
    const quint64 chosen = m_founding.clusterToJoin();
    if (std::exchange(m_chosenCluster, chosen) != chosen && chosen != 0) {
        m_node.dialer.retryNow(m_now.monoMs);
        dialDue();
    }
}

void Node::Impl::setIdentity(Identity identity)
{
    if (identity == Identity::Settled)
        info("keeps its cluster " + toHex16(m_node.state.clusterId));
    m_identity = identity;
    m_isViewDirty = true;
    dropAllLinks(); // Their Hellos are outdated.
    m_node.dialer.hurry(m_now.monoMs);
    updateReadiness();
}

/// Notes whether the node of another cluster on \a link has missed a member at this address.
void Node::Impl::noteCaller(const Link &link)
{
    if (link.theirs->wanted == 0 || m_node.members.hasMetOthers())
        return;
    m_caller = base::Endpoint{link.peerHost, link.theirs->apiPort}.toString();
    m_calledMs = m_now.monoMs;
    updateReadiness();
}

/// A member that has lost its disk and has no JOIN founds a new cluster. That one must not answer
/// the clients of the old one. Returns why this node does not serve. Empty: it may.
QByteArray Node::Impl::whyNotAlone() const
{
    if (m_caller.isEmpty() || m_node.members.hasMetOthers() ||
        m_now.monoMs - m_calledMs > 2 * Dialer::kForeignRetryMs)
        return {};
    return "the cluster of " + m_caller +
           " has a member at the address of this node, which is a cluster of its own. Restart this "
           "node with " +
           m_caller +
           " as JOIN. To keep it apart, give it another address, or run `dynakv forget` there";
}

/// Two links lead to two processes of one node id; one link stays. At first a restarted peer looks
/// the same. So the linked process is probed: if it answers after the other one has sent its Hello,
/// both run, and the other one is refused. Returns false if \a link was closed.
bool Node::Impl::settleRival(Link &link, Link &linked)
{
    constexpr qint64 kAnswerMs = 500; // A linked process that runs answers within this time.
    const Hello &hello = *link.theirs;
    const bool isAsked = linked.rival && linked.rival->bootId == hello.bootId;
    if (isAsked && linked.rival->isAnswered) {
        refuse(link, Refusal::Reason::Contradiction,
               "node " + toHex16(hello.node) + " is running at " +
                   base::Endpoint{linked.peerHost, linked.theirs->apiPort}.toString());
        return false;
    }
    if (!m_liveness.isTrusted(hello.node, m_now.monoMs) ||
        (isAsked && !m_node.detector.isHeard(hello.node, m_now.monoMs) &&
         m_now.monoMs - linked.rival->askedMs >= kAnswerMs)) {
        dropLink(linked.id);
        return true;
    }
    if (!isAsked) {
        linked.rival = Link::Rival{hello.bootId, ++m_node.ids, m_now.monoMs};
        send(linked.id, ProbeRequest{linked.rival->probe, hello.node});
    }
    dropLink(link.id);
    return false;
}

/// Another member's record of this node has arrived.
void Node::Impl::updateAboutSelf(const MemberRecord &update)
{
    const bool isUnknownRun = lacksRun(update, m_node.state.generation, m_node.state.runs);
    if (isUnknownRun && !m_node.state.mayLack)
        return becomeRefused("it has run at " + update.api.toString() + " with newer data");
    if (isUnknownRun) { // The damage has cost that run. This one has to come after it.
        PersistedState &state = m_node.saver.edit();
        state.generation = std::max(state.generation, update.generation) + 1;
        state.runs = {m_node.config.bootId};
        MemberRecord self = m_node.members.self();
        self.generation = state.generation;
        m_node.members.setSelf(self);
    }
    if (isReplica(update) && update.run != m_node.config.bootId && !m_node.state.caughtUpOnce)
        repairAsMember();
    if (m_node.members.refute(update) || isUnknownRun) {
        m_dissemination.setSource({}); // The sender must hear the refutation too.
        updateSelf();
    }
}

/// An earlier run has finished joining, but the file does not say so: it was damaged, or the
/// process ended before the save. This node may have acknowledged writes then.
void Node::Impl::repairAsMember()
{
    PersistedState &state = m_node.saver.edit();
    state.caughtUpOnce = state.mayLack = true;
    beginRepair();
}

/// Nothing that this node has compared so far counts.
void Node::Impl::beginRepair()
{
    logRepair();
    m_purger.reset();
    compareAgain();
    updateSelf();
    updateReadiness();
}

void Node::Impl::compareAgain()
{
    m_catchUp.startOver();
    m_sync.abandon();
    for (const auto &[peer, link] : m_node.links.byPeer())
        scheduleSync(peer, 0);
}

/// Takes the retirement that the peer on \a link has stored. Returns false if that has closed the
/// link.
bool Node::Impl::heardRetirement(const Link &link, const Retirement &told, quint64 watermark)
{
    const LinkId id = link.id;
    switch (m_retiring.heard(link.theirs->node, told, watermark, turn())) {
    case Retiring::News::None:
        break;
    case Retiring::News::Changed:
        followRetirement();
        break;
    case Retiring::News::SelfRetired:
        dropAllLinks();
        // Hints could bring a purged key to another member that is being repaired.
        for (const auto &[member, record] : m_node.members.all())
            m_handoff.dropHints(member);
        beginRepair();
        m_node.dialer.hurry(m_now.monoMs);
        break;
    }
    return m_node.links.all().contains(id);
}

/// One of the two nodes on \a link is retired, so the link is never established. The Hellos have
/// told that node why. Once it knows, it also gets the member table, see Fence.
void Node::Impl::meetAtFence(Link &link)
{
    m_retiring.heardFenced(*link.theirs, m_now.monoMs);
    if (link.theirs->isFenced())
        m_dissemination.sendTable(link.id, turn());
    if (m_node.isFenced())
        m_retiring.fence().heard(*link.theirs, m_now);
    if (!link.sent.isFenced())
        dropLink(link.id, Redial::Soon, "it answers, but has not begun its repair");
}

/// The member \a table has followed a Hello on \a link, which has told that this node is fenced.
void Node::Impl::heardAtFence(Link &link, const Gossip &table)
{
    const LinkId id = link.id;
    m_retiring.fence().heard(table, m_now.monoMs);
    applyGossip(link, table); // Members may have got new addresses.
    for (const MemberRecord &member : table.members) {
        if (isUp(member))
            m_node.detector.vouched(member.id, m_now.monoMs);
    }
    dropLink(id, Redial::Soon, "this node is retired");
}

/// A retirement has begun or ended. Purging begins again, and needs new anti-entropy sessions.
void Node::Impl::followRetirement()
{
    m_isViewDirty = true;
    if (const Link *const fenced = m_node.links.to(m_node.retired()))
        dropLink(fenced->id);
    // The member has to drop its old keys before it has space for the new ones.
    if (const NodeId member = m_node.state.retirement.member; !m_node.links.isLinked(member))
        m_handoff.dropHints(member);
    // A damaged file may have lost the fence, so that this node has copied from the retired member.
    if (m_node.state.mayLack && m_node.retired() != 0)
        return compareAgain();
    for (const auto &[peer, link] : m_node.links.byPeer())
        scheduleSync(peer, 0);
}

/// A member says that deleted keys were purged up to \a watermark. Every member, this one included,
/// must have said before that it holds everything up to there. Returns false if this node has not,
/// and all its links are closed.
bool Node::Impl::heardWatermark(const Link &link, quint64 watermark)
{
    if (m_node.links.isNonMember(link.theirs->node))
        return true;
    // What is stamped below it would be refused as purged.
    m_node.clock.observe(watermark, m_now);
    if (!m_node.state.isIntact() || m_node.state.heldUpTo == 0 ||
        watermark <= m_node.state.heldUpTo)
        return true;
    becomeRefused("it lacks deletes that the other members have purged");
    return false;
}

/// The data file may lack what was acknowledged, and hold what was deleted and purged. The node
/// must not answer for the cluster any more, neither now nor after a restart.
void Node::Impl::becomeRefused(const QByteArray &why)
{
    if (m_identity != Identity::Settled)
        return setIdentity(Identity::GivenUp); // It has run alone, so it can join as a new node.
    warn("the data file contradicts the cluster: " + why);
    m_node.saver.edit().isRefused = true;
    updateReadiness();
    if (m_departure.isRunning())
        m_departure.end({OperatorOutcome::Status::Conflict, m_node.detail}, turn());
    dropAllLinks();
}

} // namespace dynakv::core
