// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/repair/anti_entropy.h"
#include "daemon/core/repair/purge_watermark.h"
#include "daemon/core/replication/client_requests.h"

#include <deque>
#include <utility>

namespace dynakv::core {

/// Purges deleted keys and expired values once no member can bring them back.
///
/// PurgeWatermark explains how the members agree on that. This class makes the promises of this
/// node, stores the watermark, and emits Purge when the watermark is on the disk. During an early
/// purge it promises a later clock, see early_purge.h.
class Purger : Part
{
public:
    Purger(const NodeContext &node, HybridClock &clock, StateSaver &saver, ClientRequests &requests,
           const AntiEntropy &sync)
        : Part(node)
        , m_clock(clock)
        , m_saver(saver)
        , m_requests(requests)
        , m_sync(sync)
    {
    }

    void start(const Turn &turn);
    /// Raises the stored clock floor. Promises must stay below it.
    void raiseFloor(Time now);
    void tick(const Turn &turn);
    /// Forgets every anti-entropy session, since this node may lack records.
    void reset() { m_purging.reset(); }
    /// The step does not count for purging until the purge delay is over, because it may be wrong.
    void clockJumpedAhead(qint64 stepMs, qint64 nowMs) { m_steps.emplace_back(nowMs, stepMs); }
    /// Whether this node has run for the purge delay or has agreed with a steady peer, and its wall
    /// clock has not jumped ahead within that delay.
    [[nodiscard]] bool isClockSteady(Time now) const;
    /// Repeats the last purge, because the repair of a retired member makes tombstones below the
    /// watermark.
    void purgeAgain(const Turn &turn) const { turn.out.push_back(Purge{m_purged}); }
    void beginSave();
    void saved(const Turn &turn);

    /// Takes what \a peer says in its heartbeats.
    void heard(NodeId peer, const Holdings &told) { m_purging.heard(peer, told); }
    /// Takes a complete anti-entropy session.
    void compared(NodeId peer, const SyncSession &session, Time now);
    [[nodiscard]] Holdings holdings();
    [[nodiscard]] quint64 promise(Time now);
    [[nodiscard]] SyncSession::Terms syncTerms(Time now);

    [[nodiscard]] const PurgeWatermark &watermark() const { return m_purging; }
    /// Returns the Unix time up to which deletions are purged, 0 if none are.
    [[nodiscard]] qint64 purgedUpToMs(Time now) const
    {
        return wallMsOf(m_node.state.watermark, now);
    }
    [[nodiscard]] bool isEarly() const { return m_isEarly; }
    /// Returns whether the view has to show something new since the last call.
    bool takeNews() { return std::exchange(m_hasNews, false); }
    /// Returns whether an early purge waits for the next heartbeat.
    bool takeNewsForPeers();

private:
    void followMembers();
    [[nodiscard]] quint64 purgeStep() const;
    [[nodiscard]] quint64 earlyClock(Time now) const;
    void purge(quint64 watermark, const Turn &turn);
    void deleteExpired(const Turn &turn);
    [[nodiscard]] bool isStartTrusted(Time now) const;
    [[nodiscard]] bool hasSteadyPeer() const;
    [[nodiscard]] std::optional<qint64> clockDoubtMs(Time now) const;
    [[nodiscard]] qint64 expiredUpToMs(Time now) const;
    [[nodiscard]] qint64 expiredUpToMs(quint64 watermark, Time now) const;
    [[nodiscard]] qint64 wallMsOf(quint64 clock, Time now) const;

    HybridClock &m_clock;
    StateSaver &m_saver;
    ClientRequests &m_requests;
    const AntiEntropy &m_sync;
    PurgeWatermark m_purging{m_node.state.node};
    PurgeBound m_purged = {};
    qint64 m_startMs = 0;
    bool m_isVouchedFor = false; ///< A steady peer has agreed with the clock since the start.
    /// When and how far the wall clock jumped ahead within the purge delay, in ms.
    std::deque<std::pair<qint64, qint64>> m_steps = {};
    bool m_hasNews = false;
    bool m_isEarly = false;  ///< The result of purgesEarly() in the last tick.
    quint64 m_earlyUpTo = 0; ///< A watermark up to this clock may be that of an early purge.
    std::pair<bool, quint64> m_toldPeers = {}; ///< See takeNewsForPeers().
    /// The walk of deleteExpired().
    struct
    {
        quint8 partition = 0;
        QByteArray after = {};
    } m_walk;
};

} // namespace dynakv::core
