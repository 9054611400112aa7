// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/node_impl.h"

#include <algorithm>

/// Data directories that were copied or restored. IdentityGuard decides between two processes with
/// one node id; here the node finds out about the other one. A directory that is an older state of
/// itself is repaired like a damaged one.
namespace dynakv::core {

namespace {

QByteArray duplicateText(NodeId id)
{
    return "two running nodes have the id " + toHex16(id) +
           ": one data directory is a copy of the other; empty the one with the older data";
}

} // namespace

void Node::Impl::claimId()
{
    m_node.saver.edit().claim =
        m_identity.claimId(m_runs.lastClock(), m_node.config.bootId, m_now.wallMs);
    m_runs.begin(m_identity.claim(), m_now);
}

/// Closes \a link and returns true if the peer belongs to a clone of this cluster. Then neither
/// its members nor its records may reach this node.
bool Node::Impl::refuseClone(Link &link)
{
    const RunHistory::Verdict verdict = m_runs.judge(link, m_now.monoMs);
    if (verdict == RunHistory::Verdict::Copy)
        return refuseCopy(link);
    if (verdict == RunHistory::Verdict::Unclear)
        dropLink(link.id);
    if (verdict == RunHistory::Verdict::Clone) {
        const base::Endpoint peer{link.peerHost, link.theirs->apiPort};
        m_health.sawClone(peer, m_now.monoMs);
        refuse(link, Refusal::Reason::Protocol,
               peer.toString() + " and " + m_node.members.self().api.toString() +
                   " belong to two clusters, and one was made from disk copies of the other. They "
                   "never merge: stop all nodes of one");
    }
    return verdict != RunHistory::Verdict::Same;
}

/// The peer is a copy that was started beside its original. Returns true and closes \a link if the
/// original runs or may just be restarting. Its later claim must not cost the original its place.
bool Node::Impl::refuseCopy(Link &link)
{
    constexpr quint64 kEarliestClaim = 1;
    const Hello &hello = *link.theirs;
    const base::Endpoint copy{link.peerHost, hello.apiPort};
    const MemberRecord *const original = m_node.members.find(hello.node);
    // Another member may have let the copy in, or the operator has given it the original's address.
    if (original == nullptr || original->claim == hello.claim || original->api == copy ||
        m_node.members.memberCount() <= 1)
        return false;
    const Link *const linked = m_node.links.to(hello.node);
    const MemberHistory &last = m_node.history[hello.node];
    // A contact with the copy itself must not begin the minute again.
    if ((linked != nullptr ? linked->theirs->bootId : last.bootId) == hello.bootId)
        return false;
    const qint64 silentMs = m_now.monoMs - last.contactMs.value_or(m_started.monoMs);
    if (hello.node != m_node.state.node && linked == nullptr && silentMs >= Replacement::kLostMs)
        return false;
    m_health.sawDuplicate(original->api, copy, m_now.monoMs);
    refuse(link, Refusal::Reason::DuplicateId,
           copy.toString() + " is a copy of the node at " + original->api.toString() +
               ", and can take its place only after that node has been down for a minute",
           kEarliestClaim);
    return true;
}

/// The peer on \a link is another process of this node's id. Each of the two decides for itself
/// whether it goes on.
void Node::Impl::meetDuplicate(Link &link, const Hello &hello)
{
    const base::Endpoint api{link.peerHost, hello.apiPort};
    m_health.sawDuplicate({link.localHost, m_node.config.api.port}, api, m_now.monoMs);
    refuse(link, Refusal::Reason::DuplicateId, duplicateText(hello.node));
    if (hello.clusterId == m_node.state.clusterId &&
        isEarlierClaim(hello.claim, m_identity.claim()))
        standDown("it is at " + api.toString());
}

/// Two links lead to two processes of one node id; one link stays. At first a restarted peer looks
/// the same. So the linked process is probed: if it answers after the other one has sent its Hello,
/// both run, and the later claim is refused. Returns false if \a link was closed.
bool Node::Impl::settleRival(Link &link, Link &linked)
{
    constexpr qint64 kAnswerMs = 500; // A linked process that runs answers within this time.
    const Hello &hello = *link.theirs;
    const quint64 claim = linked.theirs->claim;
    if (!m_liveness.isTrusted(hello.node, m_now.monoMs)) {
        dropLink(linked.id);
        return true;
    }
    const bool isAsked = linked.rival && linked.rival->bootId == hello.bootId;
    const bool isAnswered = isAsked && linked.rival->isAnswered;
    const base::Endpoint other{linked.peerHost, linked.theirs->apiPort};
    if (isAnswered)
        m_health.sawDuplicate(other, {link.peerHost, hello.apiPort}, m_now.monoMs);
    if (isAnswered && isEarlierClaim(hello.claim, claim)) {
        refuse(linked, Refusal::Reason::DuplicateId, duplicateText(hello.node), hello.claim);
        return true;
    }
    if (isAsked && !isAnswered && !m_node.detector.isHeard(hello.node, m_now.monoMs) &&
        m_now.monoMs - linked.rival->askedMs >= kAnswerMs) {
        dropLink(linked.id);
        return true;
    }
    if (!isAsked || isAnswered) {
        linked.rival = Link::Rival{hello.bootId, ++m_node.ids, m_now.monoMs};
        send(linked.id, ProbeRequest{linked.rival->probe, hello.node});
    }
    refuse(link, Refusal::Reason::DuplicateId,
           duplicateText(hello.node) + ". The other one is at " + other.toString(),
           isAnswered ? claim : 0);
    return false;
}

/// A member refused \a link because it is linked with another process of this node's id.
void Node::Impl::refusedAsDuplicate(Link &link, const Refusal &refusal)
{
    const Hello peer = *link.theirs;
    const base::Endpoint from{link.peerHost, peer.apiPort};
    dropLink(link.id);
    // Two processes with the same id refuse each other. That proves nothing.
    const bool isMember =
        peer.node != m_node.state.node && m_node.members.find(peer.node) != nullptr;
    if (!isMember || peer.clusterId != m_node.state.clusterId)
        return;
    m_identity.refusedBy(peer.node, m_now.monoMs);
    if (isEarlierClaim(refusal.claim, m_identity.claim()))
        standDown(from.toString() + " says: " + refusal.text.left(256));
}

/// Returns whether \a known, the cluster's record of this node, shows that the data directory is
/// from before the node had other members. That happens if a machine is made again from its image.
bool Node::Impl::isFromBeforeJoining(const MemberRecord &known) const
{
    return hasJoined(known) && known.claim != m_identity.claim() &&
           (!m_node.state.caughtUpOnce || (m_loneClaim && known.claim > *m_loneClaim));
}

/// Another member's record of this node has arrived.
void Node::Impl::updateAboutSelf(const MemberRecord &update)
{
    if (isForgotten(update))
        return becomeForgotten();
    const bool isEarlier = isEarlierClaim(update.claim, m_identity.claim());
    // If it is said to be suspect or down, the other process may be gone by now.
    const bool isSaidToRun =
        update.state != MemberState::Down && update.state != MemberState::Suspect;
    if (update.outranks == m_identity.claim() && isEarlier && isSaidToRun)
        return standDown("it is known at " + update.api.toString());
    // An earlier process of this id had a later generation. So had the process whose directory was
    // copied.
    if (update.generation > m_node.members.self().generation && isEarlier)
        distrustDirectory("its generation is " + QByteArray::number(m_node.state.generation) +
                          ", and a later one is known");
    if (isFromBeforeJoining(update)) {
        m_loneClaim.reset();
        PersistedState &state = m_node.saver.edit();
        state.caughtUpOnce = true;
        state.isMerging = state.mayLack = false; // The next call sets mayLack.
        distrustDirectory("the cluster knows this node as a member");
    }
    if (m_node.members.refute(update)) {
        m_dissemination.setSource({}); // The sender must hear the refutation too.
        updateSelf();
    }
}

/// A member says that deleted keys were purged up to \a watermark. Every member, this one included,
/// must have said before that it holds everything up to there.
void Node::Impl::heardWatermark(const Link &link, quint64 watermark)
{
    if (m_node.links.isStranger(link.theirs->node))
        return;
    // What is stamped below it would be refused as purged.
    m_node.clock.observe(watermark, m_now);
    if (m_node.state.heldUpTo != 0 && watermark > m_node.state.heldUpTo)
        distrustDirectory("it never said that it holds what the others purge by now");
}

/// The data directory is an older state of itself, for example from a backup or a snapshot of the
/// machine. It may lack what was acknowledged since, and hold what was deleted and purged since.
void Node::Impl::distrustDirectory(const QByteArray &why)
{
    if (!m_node.state.isSound())
        return;
    warn("its data directory is an older state of itself: " + why);
    loseTrust();
    m_sync.abandon();
    logDamage();
    for (const auto &[peer, link] : m_node.links.byPeer())
        scheduleSync(peer, 0);
    updateReadiness();
}

/// From now on this directory may lack what was acknowledged in the name of this node.
void Node::Impl::loseTrust()
{
    if (!m_node.state.mayLack)
        m_node.saver.edit().mayLack = true;
    if (m_departure.isRunning())
        m_departure.end(
            {OperatorOutcome::Status::Conflict,
             "the data directory of this node is a copy or an old state: it cannot leave"},
            turn());
    if (m_node.isGivingAway)
        m_mover.setGivingAway(false, m_now.monoMs);
    m_catchUp.startOver();
    m_purger.reset();
    updateSelf();
}

/// Another process with an earlier claim runs under this node's id. \a where says where it was
/// seen.
void Node::Impl::standDown(const QByteArray &where)
{
    const bool isNews = m_identity.standDown(where, m_now.monoMs);
    m_isViewDirty = true;
    loseTrust();
    updateReadiness();
    if (isNews)
        warn(m_node.detail);
    dropAllLinks();
}

/// Returns whether this process has stood down and must neither dial nor accept links yet.
bool Node::Impl::isSilent()
{
    if (m_identity.endSilence(m_now.monoMs)) {
        claimId();
        updateSelf();
    }
    return m_identity.isSilent();
}

} // namespace dynakv::core
