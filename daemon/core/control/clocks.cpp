// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/clocks.h"

#include <algorithm>
#include <cstdlib>

namespace dynakv::core {
namespace {

/// Returns the round trip that a heartbeat shows, or nothing if its numbers cannot be true.
std::optional<qint64> roundTripOf(const Heartbeat &heartbeat, qint64 nowMs)
{
    if (heartbeat.timing.echoMs <= 0 || heartbeat.timing.echoMs > nowMs ||
        heartbeat.timing.echoHeldMs < 0 ||
        heartbeat.timing.echoHeldMs > nowMs - heartbeat.timing.echoMs)
        return std::nullopt;
    return nowMs - heartbeat.timing.echoMs - heartbeat.timing.echoHeldMs;
}

} // namespace

void Clocks::start(quint64 newestClock, const Turn &turn)
{
    m_node.clock.restart(m_node.state.clockFloor, turn.now, m_node.config.purgeDelayMs);
    for (const quint64 given :
         {m_node.state.heldUpTo, m_node.state.watermark, m_node.state.ballotLimit, newestClock})
        m_node.clock.observe(given, turn.now);
    m_node.clock.follow(m_node.state.clockMark);
}

void Clocks::followWallClock(Time before, Time now)
{
    const qint64 stepMs = now.stepSince(before);
    if (stepMs == 0)
        return;
    for (auto &[id, link] : m_node.links.all())
        link.clockOffsetMs -= stepMs;
    m_node.due.view = true;
    if (stepMs > 0)
        m_parts.purger.clockJumpedAhead(stepMs, now.monoMs);
    m_node.clockVote.clockWasSet(stepMs, clockVoters(before), now.monoMs);
}

void Clocks::vote(const Turn &turn)
{
    m_node.clockVote.update(clockVoters(turn.now));
}

void Clocks::heard(Link &link, const Heartbeat &heartbeat, bool isFirst, const Turn &turn)
{
    const auto offsetMs = !isFirst ? std::optional(link.clockOffsetMs) : std::nullopt;
    const auto rttMs = roundTripOf(heartbeat, turn.now.monoMs);
    if (rttMs)
        link.noteRoundTrip(*rttMs, turn.now.monoMs - link.peerSentAtMs);
    link.peerSentMs = heartbeat.timing.sentMs;
    link.peerSentAtMs = turn.now.monoMs;
    const qint64 wallMs = std::clamp<qint64>(heartbeat.clocks.wallMs, 0, qint64{1} << 48);
    link.noteClock(wallMs + rttMs.value_or(0) / 2 - turn.now.wallMs,
                   rttMs ? *rttMs / 2 : Link::kClockErrorUnknownMs, turn.now.monoMs);
    // Until the next tick, values would expire by a time that is known to be wrong.
    if (std::abs(link.clockOffsetMs - offsetMs.value_or(m_node.clockVote.correctionMs())) >=
        Time::kStepMsMin)
        vote(turn);
    m_node.clock.observe(heartbeat.clocks.clock, turn.now);
}

void Clocks::renewClockMark(const Turn &turn)
{
    // A single node needs no mark. Store a mark only if the wall clock is confirmed. Otherwise the
    // next start could count a correction of the wall clock as downtime.
    if (!m_node.state.hasMetOthers() || !m_node.clockVote.isConfirmed())
        return;
    m_node.clock.reachMark(turn.now);
    const ClockMark mark = m_node.clock.mark(m_node.state.clockMark, turn.now);
    if (mark != m_node.state.clockMark)
        m_node.saver.edit().clockMark = mark;
}

/// Returns the number of members for ClockVote. The only member confirms its own clock once that is
/// steady.
int Clocks::clockVoters(Time now) const
{
    const int members = m_node.members.memberCount();
    return members > 1 || (m_node.state.caughtUpOnce && m_parts.purger.isClockSteady(now)) ? members
                                                                                           : 0;
}

} // namespace dynakv::core
