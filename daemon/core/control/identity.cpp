// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/identity.h"

#include "daemon/core/data/invariant.h"
#include "daemon/core/membership/admission.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {

void Identity::start()
{
    // The other founders, or the members that this node has begun to join, count on it.
    const bool hasRunAlone = m_node.state.clusterId == 0
                                 ? m_node.records.recordCount() > 0
                                 : m_node.state.caughtUpOnce && !m_parts.founding.isBound();
    if (hasRunAlone && !m_node.state.hasMetOthers() && !m_node.state.isOut() &&
        !m_node.config.join.empty())
        m_state = State::Undecided;
}

void Identity::foundIfAlone(const Turn &turn)
{
    if (m_node.state.clusterId == 0 && m_node.config.join.empty() &&
        m_node.config.clusterSize <= 1) {
        foundCluster(m_node.random.next() | 1, turn);
        // 0 would turn off the check in heardWatermark(). That check is right from the start here,
        // because no later member purges without the founder.
        m_node.saver.edit().heldUpTo =
            std::max({m_node.state.heldUpTo, m_node.state.watermark, quint64{1}});
    }
}

void Identity::proceedFounding(const Turn &turn)
{
    constexpr qint64 kQuietStartMs = 2000;
    m_parts.founding.forgetOldHellos(turn.now.monoMs);
    chooseCluster(turn);
    if (m_node.state.clusterId != 0 || m_state != State::Settled)
        return;
    const quint64 agreed = m_node.saver.stored().founders;
    const Founding::Step step = m_parts.founding.next(agreed);
    if (step == Founding::Step::Found)
        return foundCluster(Founding::clusterIdOf(agreed), turn);
    if (step == Founding::Step::Agree)
        m_node.saver.edit().founders = m_parts.founding.founders();
    if (m_parts.founding.hasNews(agreed))
        m_node.dialer.hurry(turn.now.monoMs);
    if (turn.now.monoMs - m_node.startedMs >= kQuietStartMs && m_parts.founding.hasNewDetail())
        turn.info(m_parts.founding.detail());
}

void Identity::saved()
{
    m_isFounding = m_isFounding && m_node.saver.stored().clusterId != m_node.state.clusterId;
}

void Identity::adoptCluster(quint64 clusterId, const Turn &turn)
{
    DYNAKV_INVARIANT(m_node.state.clusterId == 0 && m_node.records.recordCount() == 0);
    turn.info("joining cluster " + toHex16(clusterId));
    m_node.saver.edit().clusterId = clusterId;
    m_node.dialer.outdate();
    m_node.due.view = true;
    turn.out.push_back(ClusterIdChanged{clusterId});
    m_ownRecord.update(turn);
    m_events.reviewReadiness(turn);
}

void Identity::meetOutsider(Link &link, const Turn &turn)
{
    const Hello hello = *link.theirs;
    const auto join = link.join();
    const bool isImage = hello.node == m_node.state.node; // One machine was made from the other.
    const NodeId node = isImage ? hello.bootId : hello.node;
    if (join)
        m_dials.answered(*join, node, link.peerHost, turn);
    if (m_node.state.clusterId != 0 && m_state != State::Undecided)
        return m_connections.drop(link.id, turn, Redial::Soon,
                                  "a node answers that has not joined; see `dynakv health` there");
    m_parts.founding.met(node, link, join, turn.now.monoMs);
    m_connections.drop(link.id, turn);
    if (m_node.state.clusterId != 0 && hello.clusterId == m_node.state.clusterId && !isImage)
        return setState(State::OnTrial, turn);
    if (!join && hello.clusterId != 0)
        m_node.dialer.hurry(turn.now.monoMs); // A listed node may have got its cluster just now.
    chooseCluster(turn);
}

void Identity::setState(State state, const Turn &turn)
{
    if (state == State::Settled)
        turn.info("keeps its cluster " + toHex16(m_node.state.clusterId));
    m_state = state;
    m_node.due.view = true;
    m_connections.dropAll(turn);
    m_node.dialer.hurry(turn.now.monoMs);
    m_events.reviewReadiness(turn);
}

void Identity::endTrial()
{
    if (m_state == State::OnTrial && m_node.members.hasMetOthers())
        m_state = State::Settled;
}

void Identity::noteCaller(const Link &link, const Turn &turn)
{
    if (link.theirs->wanted == 0 || m_node.members.hasMetOthers())
        return;
    m_caller = base::Endpoint{link.peerHost, link.theirs->apiPort}.toString();
    m_calledMs = turn.now.monoMs;
    m_events.reviewReadiness(turn);
}

QByteArray Identity::whyNotAlone(const Turn &turn) const
{
    if (m_caller.isEmpty() || m_node.members.hasMetOthers() ||
        turn.now.monoMs - m_calledMs > 2 * Dialer::kForeignRetryMs)
        return {};
    return "the cluster of " + m_caller +
           " has a member at the address of this node, which is a cluster of its own. Restart this "
           "node with " +
           m_caller +
           " as JOIN. To keep it apart, give it another address, or run `dynakv forget` there";
}

bool Identity::heardWatermark(const Link &link, quint64 watermark, const Turn &turn)
{
    if (m_node.links.isNonMember(link.theirs->node))
        return true;
    // What is stamped below it would be refused as purged.
    m_node.clock.observe(watermark, turn.now);
    if (!m_node.state.isIntact() || m_node.state.heldUpTo == 0 ||
        watermark <= m_node.state.heldUpTo)
        return true;
    becomeRefused("it lacks deletes that the other members have purged", turn);
    return false;
}

void Identity::becomeRefused(const QByteArray &why, const Turn &turn)
{
    if (m_state != State::Settled)
        return setState(State::GivenUp, turn); // It has run alone, so it can join as a new node.
    turn.warn("the data file contradicts the cluster: " + why);
    m_node.saver.edit().isRefused = true;
    m_events.reviewReadiness(turn);
    if (m_parts.departure.isRunning())
        m_parts.departure.end({OperatorOutcome::Status::Conflict, m_node.detail}, turn);
    m_connections.dropAll(turn);
}

void Identity::becomeForgotten(const Turn &turn)
{
    if (m_node.state.isForgotten)
        return;
    m_parts.departure.forgotten(turn);
    m_node.saver.edit().isForgotten = true;
    m_node.due.view = true;
    m_events.reviewReadiness(turn);
    m_connections.dropAll(turn);
}

void Identity::foundCluster(quint64 clusterId, const Turn &turn)
{
    DYNAKV_INVARIANT(m_node.state.clusterId == 0);
    m_node.saver.edit().clusterId = clusterId;
    m_node.saver.edit().caughtUpOnce = true;
    const Group alone{{m_node.state.node}};
    m_events.adoptLayout({1, 0, m_node.state.node, Groups(kPartitionCount, alone)}, turn);
    m_isFounding = true;
    m_node.dialer.outdate();
    m_node.dialer.hurry(turn.now.monoMs); // The other founders come when they hear of it.
    m_node.due.view = true;
    turn.out.push_back(ClusterIdChanged{clusterId});
    turn.info("founded cluster " + toHex16(clusterId));
}

/// Draws the conclusion from the answers at the join addresses.
void Identity::chooseCluster(const Turn &turn)
{
    if (m_state == State::Undecided) {
        if (m_parts.founding.keepsCluster())
            setState(State::Settled, turn);
        else if (m_parts.founding.clusterToJoin() != 0)
            setState(State::GivenUp, turn);
        return;
    }
    if (m_node.state.clusterId != 0 || m_state != State::Settled)
        return;
    const quint64 chosen = m_parts.founding.clusterToJoin();
    if (std::exchange(m_chosenCluster, chosen) != chosen && chosen != 0) {
        m_node.dialer.retryNow(turn.now.monoMs);
        m_dials.dialDue(turn);
    }
}

} // namespace dynakv::core
