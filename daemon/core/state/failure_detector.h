// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/member.h"

#include <map>
#include <utility>
#include <vector>

namespace dynakv::core {

/// Decides from the arrival times of messages whether each member is alive.
///
/// A silent member goes through three steps: it is probed through other members, then suspected,
/// then declared down. A refused connection shortens the wait, because it proves that the process
/// is gone. If this node was paused itself, that time does not count against the others.
///
/// A member sends frequent heartbeats to a few monitors, and rare ones to all others. Each
/// heartbeat says when the next one comes. The monitors notice first when the member fails; the
/// others suspect it only when kPatienceBeats heartbeats are missing.
///
/// Pure function of time: no clock, no sockets.
class FailureDetector
{
public:
    static constexpr qint64 kProbeAfterMs = 2000; ///< Silence before a member is probed.
    static constexpr qint64 kProbeWaitMs = 500;   ///< Time for a probe before the suspicion.
    static constexpr qint64 kSuspicionMs = 1500;  ///< Time a suspect has to prove that it is alive.
    /// The same after a refused connection. It is enough for a restart.
    static constexpr qint64 kSuspicionHardMs = 1000;
    static constexpr qint64 kPauseMs = 1000; ///< A later tick means that this node was paused.
    static constexpr qint64 kLinkDeadMs =
        5000; ///< A link without any message for this long is dead.
    static constexpr qint64 kPatienceBeats = 3; ///< Rare heartbeats that may be missing.
    static constexpr qint64 kBeatMsMax = 60'000;
    /// A peer whose heartbeats were late lately gets twice that delay as extra time, up to this.
    static constexpr qint64 kProbeAfterMsMax = 6000;
    /// With each heartbeat the extra time shrinks by a 32nd: by half in 11 s.
    static constexpr qint64 kLateFading = 32;

    struct Finding
    {
        enum class Kind : quint8 { Probe, Suspect, Down };
        Kind kind = Kind::Probe;
        NodeId id = 0;
        bool operator==(const Finding &) const = default;
    };

    /// Records a message that came directly from \a id.
    void heard(NodeId id, qint64 nowMs);
    /// Records a heartbeat of \a id, which announces the next one within \a intervalMs.
    void expectWithin(NodeId id, qint64 intervalMs, qint64 nowMs);
    /// Records that another member has heard \a id lately.
    void vouched(NodeId id, qint64 nowMs);
    /// Records that a connection to \a id was refused.
    void refused(NodeId id, qint64 nowMs);
    /// Whether \a id was heard within kProbeAfterMs.
    [[nodiscard]] bool isHeard(NodeId id, qint64 nowMs) const;
    /// Returns when isHeard() ends if nothing more comes. The greatest number for an unknown \a id.
    [[nodiscard]] qint64 heardUntilMs(NodeId id) const;
    /// Whether the next heartbeat of \a id is not late yet.
    [[nodiscard]] bool isOnTime(NodeId id, qint64 nowMs) const;
    /// Whether \a id is known and has sent nothing for kLinkDeadMs, or for longer if it announced
    /// that. What other members say does not count.
    [[nodiscard]] bool isSilent(NodeId id, qint64 nowMs) const;
    /// Returns when isSilent() begins if nothing more comes. The greatest number for an unknown
    /// \a id.
    [[nodiscard]] qint64 silentAfterMs(NodeId id) const;

    /// Whether this node has its own reason to suspect \a id: a long silence or a refused
    /// connection.
    [[nodiscard]] bool isMissed(NodeId id, qint64 nowMs) const;

    /// Another member was asked whether it hears \a subject. \a probe numbers the question.
    void probed(quint64 probe, NodeId subject);
    /// Takes the answer to a probe. Ignores an unknown one.
    void probeAnswered(quint64 probe, NodeId subject, bool isHeard, qint64 nowMs);

    using Members = std::vector<std::pair<NodeId, MemberState>>;
    /// Returns the members to probe, suspect or declare down now. \a members: the states in the
    /// member table, sorted by id, without this node. A new member counts as just heard.
    std::vector<Finding> tick(const Members &members, qint64 nowMs);
    /// Whether tick() would find nothing, provided that no member has changed since the last call.
    /// Replaces that call, and is much cheaper.
    bool isCalm(qint64 nowMs);

private:
    struct Watch
    {
        qint64 heardMs = 0;
        qint64 vouchedMs = 0;
        qint64 refusedMs = -1; ///< -1: not refused since it was last heard.
        qint64 probedMs = -1;
        qint64 suspectMs = -1;
        qint64 intervalMs = 0; ///< Announced time until the next heartbeat, 0: unknown.
        qint64 beatMs = -1;    ///< The last heartbeat. -1: this node was paused since then.
        qint64 lateMs = 0;     ///< How late recent heartbeats were.
    };
    static qint64 patienceOf(const Watch &watch);
    static bool isSilent(const Watch &watch, qint64 nowMs);
    static qint64 calmUntil(const Watch &watch, MemberState state, qint64 nowMs);
    static std::vector<Finding> judge(NodeId id, Watch &watch, MemberState state, qint64 nowMs);

    std::map<NodeId, Watch> m_watches;
    std::map<quint64, NodeId> m_probes = {};
    qint64 m_tickMs = -1;
    qint64 m_calmUntilMs = 0;
};

} // namespace dynakv::core
