// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/health.h"
#include "daemon/core/membership/departure.h"
#include "daemon/core/membership/dialer.h"
#include "daemon/core/membership/dissemination.h"
#include "daemon/core/membership/failure_detector.h"
#include "daemon/core/membership/founding.h"
#include "daemon/core/membership/identity_guard.h"
#include "daemon/core/membership/links.h"
#include "daemon/core/membership/liveness.h"
#include "daemon/core/membership/member_history.h"
#include "daemon/core/membership/member_table.h"
#include "daemon/core/membership/replacement.h"
#include "daemon/core/membership/revocations.h"
#include "daemon/core/node.h"
#include "daemon/core/random.h"
#include "daemon/core/repair/anti_entropy.h"
#include "daemon/core/repair/catch_up.h"
#include "daemon/core/repair/purger.h"
#include "daemon/core/repair/sync_responder.h"
#include "daemon/core/replication/client_requests.h"
#include "daemon/core/replication/disk_space.h"
#include "daemon/core/replication/hybrid_clock.h"
#include "daemon/core/state_saver.h"
#include "daemon/core/turn.h"
#include "shared/base/limits.h"

#include <map>
#include <optional>
#include <set>

namespace dynakv::core {

/// Dispatches events to the parts of a node, and connects the parts. Each technique is a class of
/// its own that owns its state; its header explains it:
///
/// | question | part |
/// |---|---|
/// | who founds the cluster | Founding |
/// | who belongs to the cluster | MemberTable, Dissemination |
/// | who is alive | Liveness, with FailureDetector and Accusations |
/// | who takes the place of a lost machine | Replacement |
/// | how is a request of a client handled | ClientRequests, with Replicator for writes |
/// | how does a member get a write it missed | HintedHandoff, then AntiEntropy |
/// | when is a deleted key purged | Purger, with PurgeWatermark |
/// | when may this node answer by itself | CatchUp, IdentityGuard |
/// | which tokens are refused | Revocations |
/// | is there room for another value | ClusterMemory, DiskSpace |
/// | how does this node leave | Departure |
/// | what needs attention | Health |
///
/// Begin with node_events.cpp. It has the table of which part handles which message.
class Node::Impl final
{
public:
    Impl(NodeConfig config, PersistedState state, const RecordSource &records);

    Effects start(Time now, quint64 newestClock);
    Effects handle(Event event, Time now);
    [[nodiscard]] ClusterView view() const;
    [[nodiscard]] Readiness readiness() const { return m_readiness; }
    [[nodiscard]] std::optional<MemberState> stateOf(NodeId id) const;
    [[nodiscard]] const PersistedState &persistedState() const { return m_state; }

private:
    // node.cpp
    void saveState();
    void foundCluster(quint64 clusterId);
    void adoptCluster(quint64 clusterId);
    void log(Log::Level level, QByteArray text) { turn().log(level, std::move(text)); }
    void send(LinkId link, Message message) { turn().send(link, std::move(message)); }
    [[nodiscard]] Turn turn()
    {
        return {m_now, m_out, m_members.replicaCount(), &m_requests, m_clockCorrectionMs};
    }

    // node_events.cpp
    void on(const Tick &tick);
    void on(const Received &received);
    void on(const Committed &committed);
    void on(const Resumed &resumed);
    void on(const StateSaved &saved);
    template <typename Request>
    void on(Asked<Request> &asked)
    {
        m_requests.handle(asked, turn());
    }
    void dispatch(Link &link, const Message &message);
    void finish();

    // node_readiness.cpp
    void updateReadiness();
    void updateJoining();
    [[nodiscard]] QByteArray awaitedName() const;
    void updateRepair();
    void logDamage();
    void setReadiness(Readiness readiness, const QByteArray &detail);

    // node_operator.cpp
    void on(Asked<OperatorRequest> &client);
    [[nodiscard]] OperatorOutcome forget(NodeId id);
    [[nodiscard]] OperatorOutcome forgetAllDown();
    void beginLeave(RequestId request);
    [[nodiscard]] OperatorOutcome repairNow();
    void becomeForgotten();

    // node_links.cpp
    void on(const LinkOpened &opened);
    void on(const LinkClosed &closed);
    void on(const LinkOverflowed &overflowed);
    [[nodiscard]] Hello makeHello() const;
    void greetedBy(Link &link, const Hello &hello);
    void refusedBy(Link &link, const Refusal &refusal);
    bool settleDuplicate(Link &link, const Hello &hello);
    void establish(Link &link);
    void learnHost();
    void refuse(Link &link, Refusal::Reason reason, const QByteArray &text, quint64 claim = 0);
    enum class Redial : quint8 { Soon, Later };
    void dropLink(LinkId id, Redial redial = Redial::Soon);
    void forgetLink(LinkId id, Redial redial, const QByteArray &fault);
    void dropAllLinks();
    void closeIdle();
    [[nodiscard]] qint64 idleAfterMs(const Link &link) const;

    // node_duplicates.cpp
    void claimId();
    void meetDuplicate(Link &link, const Hello &hello);
    [[nodiscard]] bool settleRival(Link &link, Link &linked);
    void refusedAsDuplicate(Link &link, const Refusal &refusal);
    void updateAboutSelf(const MemberRecord &update);
    void heardWatermark(const Link &link, quint64 watermark);
    void distrustDirectory(const QByteArray &why);
    void loseTrust();
    void standDown(const QByteArray &where);
    [[nodiscard]] bool isSilent();

    // node_dials.cpp
    void on(const DialFailed &failed);
    void markSelfDial(const Link &link);
    void answered(size_t join, NodeId node, const QByteArray &host);
    [[nodiscard]] static std::optional<size_t> joinOf(const Link &link);
    void markForeign(const Link &link);
    [[nodiscard]] bool isLostToOtherCluster() const;
    void dialDue();
    void proceedFounding();
    [[nodiscard]] std::map<Dialer::Key, Dialer::Wanted> wantedDials() const;

    // node_heartbeats.cpp
    void applyHeartbeat(Link &link, const Heartbeat &heartbeat);
    void compareTrees(Link &link, const Heartbeat &heartbeat);
    void sendHeartbeats();
    void tellProblems();
    void followWallClock(Time now);

    // node_membership.cpp
    void applyGossip(Link &link, const Gossip &gossip);
    void answerProbe(Link &link, const ProbeRequest &request);
    void probeAnswered(Link &link, const ProbeReply &reply);
    void applyUpdate(const MemberRecord &update);
    void updateSelf();
    void judgeMembers();
    void probe(NodeId subject);

    // node_sync.cpp
    void askedForRoots(Link &link, const RootsRequest &request);
    void answerRoots(LinkId link);
    void scheduleSync(NodeId peer, qint64 delayMs);
    void scheduleCatchUp();
    void beginSync();
    void finishSync();

    NodeConfig m_config;
    const RecordSource &m_records;
    StateSaver m_saver;
    const PersistedState &m_state; ///< The one in m_saver, which changes it.

    Time m_now;
    Time m_started;
    qint64 m_clockCorrectionMs = 0; ///< See Links.
    Effects m_out;
    quint64 m_ids = 0; ///< The last number given to a ticket, a request or a push: one series.
    Random m_random;
    HybridClock m_clock;

    Readiness m_readiness = Readiness::Joining;
    QByteArray m_detail; ///< Why this node is not ready.

    MemberTable m_members;
    FailureDetector m_detector;
    Links m_links;
    Liveness m_liveness;
    MemberHistories m_history;
    Replacement m_replacement;
    Dissemination m_dissemination;
    Dialer m_dialer;
    QByteArray m_selfHost;
    Founding m_founding;

    OwnMemory m_ownMemory;
    DiskSpace m_disk;
    ClusterMemory m_clusterMemory;

    HintedHandoff m_handoff;
    Promises m_promises;
    ClientRequests m_requests;
    AntiEntropy m_sync;
    SyncResponder m_responder;
    /// Requests for a comparison that wait until the peer has got its missed writes.
    std::map<LinkId, RootsRequest> m_waitingRoots;
    bool m_isSyncUrgent = false; ///< At the end of this turn the next comparison begins.

    Revocations m_revocations;
    Purger m_purger;
    Departure m_departure;
    Health m_health;
    IdentityGuard m_identity;
    CatchUp m_catchUp;
    bool m_isLost = false;      ///< See isLostToOtherCluster().
    bool m_isAnnounced = false; ///< As a new member that belongs to N from now on.
    bool m_isFounding = false;  ///< This node made its cluster id, which is not stored yet.

    quint32 m_problems = 0; ///< What the heartbeats tell the peers, see Health.
    bool m_isViewDirty = false;
    qint64 m_viewMs = 0;
};

} // namespace dynakv::core
