// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/readiness_judge.h"

namespace dynakv::core {

/// Chooses the peer of the next anti-entropy session, draws the conclusions from its result, and
/// answers the sessions of peers. AntiEntropy runs the sessions.
///
/// One session runs at a time. One that fails is planned again for as long as the link lasts. Only
/// a complete one counts for leases and for purging.
class SyncScheduler : Controller
{
public:
    SyncScheduler(NodeContext &node, Parts &parts, ReadinessJudge &readiness)
        : Controller(node, parts)
        , m_readiness(readiness)
    {
    }

    void schedule(NodeId peer, qint64 delayMs, const Turn &turn);
    /// Plans a session with each linked peer.
    void scheduleAll(const Turn &turn);
    void linked(NodeId peer, const Turn &turn);
    void linkLost(const Link &link);
    /// Plans an anti-entropy session with a peer whose records have differed for several
    /// heartbeats. The node with the smaller id begins it; the other one only if that does not
    /// happen. If the cluster is written to all the time, there is one anti-entropy session with
    /// each such peer in each period.
    void compareTrees(Link &link, const Heartbeat &heartbeat, const Turn &turn);
    [[nodiscard]] PartitionSet sharedWith(const Link &link) const;

    /// Begins the next anti-entropy session: the most urgent one that is planned. In each period
    /// one member is compared without a reason.
    void beginNext(const Turn &turn);
    /// Draws the conclusions if the anti-entropy session that runs has ended.
    void finishEnded(const Turn &turn);

    /// A peer begins an anti-entropy session. First it gets the writes that it missed, as far as
    /// this node knows them: finding a few keys by comparing costs as much as all the keys in their
    /// leaves.
    void askedForRoots(Link &link, const RootsRequest &request, const Turn &turn);
    void answerRoots(LinkId link, const Turn &turn);
    void answerAllRoots(const Turn &turn);

private:
    void scheduleCatchUp(const Turn &turn);
    std::optional<quint64> neededSync(NodeId peer);
    void scheduleNeeded(const Turn &turn);
    void scheduleForPurge(const Turn &turn);

    ReadinessJudge &m_readiness;
    /// Requests for an anti-entropy session that wait until the peer has got its missed writes.
    std::map<LinkId, RootsRequest> m_waitingRoots;
    /// While the disk fails, no session begins before this time.
    qint64 m_syncPausedUntilMs = 0;
};

} // namespace dynakv::core
