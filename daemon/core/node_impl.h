// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/health.h"
#include "daemon/core/membership/dissemination.h"
#include "daemon/core/membership/feature_levels.h"
#include "daemon/core/membership/founding.h"
#include "daemon/core/membership/own_address.h"
#include "daemon/core/membership/replacement.h"
#include "daemon/core/membership/revocations.h"
#include "daemon/core/node.h"
#include "daemon/core/placement/departure.h"
#include "daemon/core/placement/mover.h"
#include "daemon/core/repair/catch_up.h"
#include "daemon/core/repair/evictor.h"
#include "daemon/core/repair/purger.h"
#include "daemon/core/repair/retiring.h"
#include "daemon/core/repair/sync_responder.h"
#include "daemon/core/replication/replica/compaction_inquiry.h"
#include "shared/base/limits.h"

#include <map>
#include <optional>
#include <set>

namespace dynakv::core {

/// Dispatches events to the parts of a node, and connects the parts. They are listed at the end of
/// this class. Begin with node_events.cpp: it shows which part handles which event.
class Node::Impl final
{
public:
    Impl(NodeConfig config, PersistedState state, const RecordSource &records);

    Effects start(Time now, quint64 newestClock);
    Effects handle(Event event, Time now);
    [[nodiscard]] ClusterView view() const;
    [[nodiscard]] const ReadLease &lease() const { return m_leases.lease(); }
    /// For clients and other members, a node that waits for its first places is still joining.
    [[nodiscard]] Readiness readiness() const
    {
        return m_node.readiness == Readiness::Ready && m_awaitsPlaces ? Readiness::Joining
                                                                      : m_node.readiness;
    }
    [[nodiscard]] std::optional<MemberState> stateOf(NodeId id) const;
    [[nodiscard]] const Links &links() const { return m_node.links; }
    [[nodiscard]] const PersistedState &persistedState() const { return m_node.state; }
    [[nodiscard]] bool hasWritesOfPeers() const { return m_requests.hasWritesOfPeers(); }

private:
    /// A node that has run alone and has join addresses serves nothing until it is Settled.
    enum class Identity : quint8 {
        Settled,
        Undecided, ///< It asks its join addresses, and shows neither its cluster nor its id.
        /// Another node claims to be in this node's cluster. Either this file has lost a member, or
        /// it is a copy of a member's file. The node shows its id, so that the other one can tell.
        OnTrial,
        /// It has chosen another cluster. Its driver sets the file aside and starts an empty node,
        /// see ClusterView::needsEmptyFile.
        GivenUp,
    };

    // node.cpp
    void saveState();
    void foundCluster(quint64 clusterId);
    void adoptCluster(quint64 clusterId);
    void info(QByteArray text) { turn().info(std::move(text)); }
    void warn(QByteArray text) { turn().warn(std::move(text)); }
    void send(LinkId link, Message message) { turn().send(link, std::move(message)); }
    [[nodiscard]] Turn turn() { return {m_now, m_out, m_node.clockVote.correctionMs()}; }
    /// Returns the number of members for ClockVote. The only member confirms its own clock once
    /// that is steady.
    [[nodiscard]] int clockVoters() const
    {
        const int members = m_node.members.memberCount();
        return members > 1 || (m_node.state.caughtUpOnce && m_purger.isClockSteady(m_now)) ? members
                                                                                           : 0;
    }
    /// Returns the time by the clocks of the majority. Dates for operators use it.
    [[nodiscard]] Time commonTime() const
    {
        return {m_now.monoMs, m_now.wallMs + m_node.clockVote.correctionMs()};
    }

    // node_events.cpp
    void on(const Tick &tick);
    void on(const Received &received);
    void on(const Committed &committed);
    void on(const Resumed &resumed);
    void on(const Computed &computed) { m_requests.computed(computed, turn()); }
    void on(const StateSaved &saved);
    void on(const Stopping &stopping);
    template <typename Request>
    void on(Requested<Request> &parameters)
    {
        m_requests.handle(parameters, turn());
    }
    void on(RequestedTogether &parameters)
    {
        m_requests.handle(std::span(parameters.writes), turn());
    }
    void dispatch(Link &link, const Message &message);
    void adoptLayout(const Layout &layout);
    void finish();
    void followBehind();

    // node_readiness.cpp
    void updateReadiness();
    void updateJoining();
    void followPlaces();
    [[nodiscard]] QByteArray awaitedName() const;
    void updateRepair();
    void logRepair();
    [[nodiscard]] QByteArray whyRepaired() const;
    void setReadiness(Readiness readiness, const QByteArray &detail);

    // node_operator.cpp
    void on(Requested<OperatorRequest> &client);
    [[nodiscard]] OperatorOutcome forget(const OperatorRequest &request);
    [[nodiscard]] bool wouldForget(NodeId id, const MemberRecord &member) const;
    [[nodiscard]] QByteArray lossByForgetting(NodeId id) const;
    [[nodiscard]] OperatorOutcome forget(NodeId id);
    [[nodiscard]] OperatorOutcome forgetAllDown();
    void beginLeave(RequestId request);
    [[nodiscard]] QByteArray whyNotLeave() const;
    void setGivingAway(bool isGivingAway);
    void proceedLeaving();
    void becomeForgotten();

    // node_links.cpp
    void on(const LinkOpened &opened);
    void on(const LinkClosed &closed);
    void on(const LinkOverflowed &overflowed);
    [[nodiscard]] Hello makeHello(const Link &link) const;
    void greetedBy(Link &link, const Hello &hello);
    void refusedBy(Link &link, const Refusal &refusal);
    bool settleDuplicate(Link &link, const Hello &hello);
    void establish(Link &link);
    void refuse(Link &link, Refusal::Reason reason, const QByteArray &text);
    void warnRarely(const QByteArray &text);
    bool refuseByLevel(Link &link);
    void raiseLevel(FeatureLevel level);
    enum class Redial : quint8 { Soon, Later };
    void dropLink(LinkId id, Redial redial = Redial::Soon, const QByteArray &fault = {});
    void forgetLink(LinkId id, Redial redial, const QByteArray &fault);
    void dropAllLinks();
    [[nodiscard]] bool isLinkedWithMajority() const;
    void closeIdle();
    [[nodiscard]] qint64 idleAfterMs(const Link &link) const;

    // node_identity.cpp
    void meetOutsider(Link &link);
    void chooseCluster();
    void setIdentity(Identity identity);
    [[nodiscard]] bool settleRival(Link &link, Link &linked);
    void updateAboutSelf(const MemberRecord &update);
    [[nodiscard]] bool heardWatermark(const Link &link, quint64 watermark);
    void repairAsMember();
    void beginRepair();
    void compareAgain();
    [[nodiscard]] bool heardRetirement(const Link &link, const Retirement &told, quint64 watermark);
    void meetAtFence(Link &link);
    void heardAtFence(Link &link, const Gossip &table);
    void followRetirement();
    void becomeRefused(const QByteArray &why);
    void noteCaller(const Link &link);
    [[nodiscard]] QByteArray whyNotAlone() const;

    // node_dials.cpp
    void on(const DialFailed &failed);
    void endCheck(NodeId member, const LinkOpened &opened);
    [[nodiscard]] bool needsCheck(const MemberRecord &member, const Link &link) const;
    void markSelfDial(const Link &link);
    void answered(size_t join, NodeId node, const QByteArray &host);
    [[nodiscard]] static std::optional<size_t> joinOf(const Link &link);
    void markForeign(const Link &link);
    [[nodiscard]] bool isLostToOtherCluster() const;
    void dialDue();
    void proceedFounding();
    [[nodiscard]] bool isSearching() const;
    [[nodiscard]] std::map<Dialer::Key, Dialer::Wanted> wantedDials() const;

    // node_heartbeats.cpp
    void applyHeartbeat(Link &link, const Heartbeat &heartbeat);
    [[nodiscard]] PartitionSet sharedWith(const Link &link) const;
    void compareTrees(Link &link, const Heartbeat &heartbeat);
    void sendHeartbeats();
    void tellProblems();
    void followWallClock(Time now);
    void renewClockMark();

    // node_membership.cpp
    void applyGossip(Link &link, const Gossip &gossip);
    void answerProbe(Link &link, const ProbeRequest &request);
    void probeAnswered(Link &link, const ProbeReply &reply);
    void applyUpdate(const MemberRecord &update);
    void applyForgetting(NodeId id);
    void updateSelf();
    void judgeMembers();
    void forgetFailedAttempt();
    void probe(NodeId subject);

    // node_sync.cpp
    void askedForRoots(Link &link, const RootsRequest &request);
    void answerRoots(LinkId link);
    void scheduleSync(NodeId peer, qint64 delayMs);
    void scheduleCatchUp();
    [[nodiscard]] std::optional<quint64> neededSync(NodeId peer);
    void scheduleNeeded();
    void beginSync();
    void finishSync();

    NodeContext m_node;
    Time m_now;
    Time m_started;
    Effects m_out;

    Founding m_founding{m_node};                          ///< Decides who founds the cluster.
    OwnAddress m_address{m_node};                         ///< Finds the address of this node.
    Dissemination m_dissemination{m_node, m_node.random}; ///< Spreads the member table.
    Liveness m_liveness{m_node, m_node.detector};         ///< Finds members that are down.
    Replacement m_replacement{m_node}; ///< Lets a new node replace a lost machine.
    CompactionInquiry m_compactions{m_node};
    Revocations m_revocations{m_node, m_node.saver}; ///< Spreads the revoked tokens.
    FeatureLevels m_levels{m_node, m_node.saver, m_node.featureLevel};
    CatchUp m_catchUp{m_node}; ///< Decides when this node serves.
    Doubts m_doubts{m_node, m_catchUp};
    ClusterMemory m_clusterMemory{m_node}; ///< Refuses values when a member is full.
    HintedHandoff m_handoff{m_node};       ///< Sends members the writes that they missed.
    AntiEntropy m_sync{m_node, m_node.links,
                       m_node.random}; ///< Repairs the rest by comparing hash trees.
    SyncResponder m_responder{m_node};
    Leases m_leases{m_node}; ///< Decides when this node may read alone.
    ClientRequests m_requests{m_node,           m_node.clock,    m_node.links,
                              m_node.ownMemory, m_node.promises, m_node.disk,
                              m_clusterMemory,  m_handoff,       m_leases};
    Purger m_purger{m_node, m_node.clock, m_node.saver, m_requests, m_sync};
    Evictor m_evictor{m_node, m_requests, m_leases};
    Mover m_mover{m_node,       m_node.placement, m_node.saver, m_node.clock,
                  m_node.links, m_requests,       m_sync};
    Departure m_departure{m_node, m_requests};
    Retiring m_retiring{m_node, m_node.saver, m_node.clock};
    Health m_health{m_node, m_requests, m_leases, m_founding, m_retiring};

    /// Requests for an anti-entropy session that wait until the peer has got its missed writes.
    std::map<LinkId, RootsRequest> m_waitingRoots;
    qint64 m_syncPausedUntilMs =
        0;                       ///< While the disk fails, no anti-entropy session begins before.
    bool m_isMoveDue = false;    ///< The Mover takes its next step at the end of this turn.
    bool m_isSyncUrgent = false; ///< The next anti-entropy session begins at the end of this turn.
    Identity m_identity = Identity::Settled;
    quint64 m_chosenCluster = 0; ///< See Founding::clusterToJoin().
    QByteArray m_caller = {}; ///< The last node of another cluster that has missed a member here.
    qint64 m_calledMs = 0;
    std::map<QByteArray, qint64> m_warnedMs = {}; ///< See warnRarely().
    bool m_isLost = false;                        ///< See isLostToOtherCluster().
    base::Endpoint m_homeAddress = {}; ///< Where this node may forget failed attempts to join.
    base::Endpoint m_firstName = {};   ///< Its name before the first change. Empty: no change.
    QByteArray m_joinRefusal = {};     ///< Why its own cluster does not let this node in.
    /// True until Mover::awaitsPlaces() is false once, see readiness().
    bool m_awaitsPlaces = true;
    bool m_isFounding = false; ///< This node made its cluster id, which is not stored yet.
    /// The last members that have left since the start, so that an operator sees them go.
    std::deque<MemberView> m_left = {};
    bool m_isViewDirty = false;
    bool m_isShownBehind = false;
    qint64 m_viewMs = 0;
    qint64 m_peersOnTime = 0; ///< At the last tick.
};

} // namespace dynakv::core
