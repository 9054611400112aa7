// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/purger.h"

#include "daemon/core/data/invariant.h"
#include "daemon/core/repair/early_purge.h"

#include <algorithm>

namespace dynakv::core {
namespace {

constexpr qint64 kPurgeStepMs = 10'000;

} // namespace

void Purger::start(const Turn &turn)
{
    m_startMs = turn.now.monoMs;
    m_earlyUpTo = m_node.state.watermark;
    purge(m_node.state.watermark, turn);
}

/// A retirement changes the hash of the members. So nothing is purged without the retired member
/// until all others have stored the fence, and have been compared since.
void Purger::followMembers()
{
    const NodeId retired = m_node.retired();
    m_purging.follow(m_node.members,
                     m_node.placement.hash() ^ (retired != 0 ? m_node.state.retirement.id : 0),
                     retired);
}

void Purger::raiseFloor(Time now)
{
    constexpr qint64 kStepMsMin = 1000;
    if (m_node.clockVote.isOff())
        return;
    const qint64 delayMs = m_node.config.purgeDelayMs;
    m_clock.note(now, delayMs);
    const quint64 floor = std::max(m_clock.before(now, delayMs / 2), earlyClock(now));
    const quint64 step = m_isEarly ? purgeStep() : clockAt(std::max(delayMs / 4, kStepMsMin));
    if (floor < m_node.state.clockFloor + step)
        return;
    m_saver.edit().clockFloor = floor;
}

/// Returns the clock up to which this node purges early, or 0. It does not follow the wall clock.
quint64 Purger::earlyClock(Time now) const
{
    constexpr quint64 kDelay = quint64{kEarlyPurgeDelayMs} << 16;
    return m_isEarly ? std::max(m_clock.at(now), kDelay) - kDelay : 0;
}

bool Purger::takeNewsForPeers()
{
    const std::pair news(wantsEarlyPurge(m_node), m_isEarly ? m_purging.storedUpTo() : 0);
    return std::exchange(m_toldPeers, news) != news;
}

void Purger::beginSave()
{
    PersistedState &state = m_saver.editLazily();
    state.heldUpTo = std::max(state.heldUpTo, m_purging.holdsUpTo());
    m_purging.beginSave();
}

void Purger::saved(const Turn &turn)
{
    const quint64 before = m_purging.storedUpTo();
    m_purging.saved();
    // The clocks of the view must be newer than each purge.
    m_hasNews |= m_isEarly || m_purging.storedUpTo() != before;
    purge(m_saver.stored().watermark, turn);
}

void Purger::compared(NodeId peer, const SyncSession &session, Time now)
{
    // Learners and members with leftovers can lack deletes. So purging waits until the moves end.
    if (session.totals().declined == 0 && !m_node.placement.isMoving() &&
        m_node.placement.leftovers(m_node.records).none()) {
        followMembers();
        m_purging.compared(peer, session.terms().membersHash, session.terms().promise,
                           session.theirs().promise);
    }
    if (!m_node.state.isIntact()) {
        // No watermark that was agreed on without this node is above this clock. The promise alone
        // is not enough: that of a member that has just joined is still below all others.
        const quint64 upTo = std::max(session.theirs().promise, session.theirs().heldUpTo);
        PersistedState &state = m_saver.editLazily();
        state.heldUpTo = std::max(state.heldUpTo, upTo);
        m_clock.observe(upTo, now);
    }
}

Holdings Purger::holdings()
{
    followMembers();
    return {m_purging.storedUpTo(), m_purging.membersHash(), m_node.state.watermark};
}

/// Returns a clock up to which everything that this node has stamped is in its table, and up to
/// which it stamps nothing more. 0: none now.
quint64 Purger::promise(Time now)
{
    // The replicator does not know of fetched records that are on their way to the disk.
    if (m_sync.isStoring())
        return 0;
    // The floor limits the damage of a wrong wall clock: it does not follow that.
    const qint64 delayMs = m_node.config.purgeDelayMs;
    const quint64 before = std::max(m_clock.before(now, delayMs), earlyClock(now));
    const quint64 wanted = std::max<quint64>(1, std::min(before, m_saver.stored().clockFloor));
    m_clock.observe(wanted, now);
    if (wallMsOf(wanted, now) > now.wallMs - delayMs / 2)
        m_earlyUpTo = std::max(m_earlyUpTo, wanted);
    return m_requests.replicator().promise(std::min(wanted, m_requests.judge().oldestBallot() - 1));
}

SyncSession::Terms Purger::syncTerms(Time now)
{
    followMembers();
    SyncSession::Terms terms;
    terms.promise = promise(now);
    terms.expiredMs = expiredUpToMs(now);
    terms.membersHash = m_purging.membersHash();
    terms.isRepairing = m_node.state.mayLack && m_node.state.caughtUpOnce;
    terms.needsPromise = !m_node.state.isIntact();
    return terms;
}

void Purger::tick(const Turn &turn)
{
    while (!m_steps.empty() &&
           turn.now.monoMs - m_steps.front().first >= m_node.config.purgeDelayMs)
        m_steps.pop_front();
    m_isVouchedFor = m_isVouchedFor || hasSteadyPeer();
    m_isEarly = purgesEarly(m_node);
    followMembers();
    // A node that catches up may need this space to become ready.
    if (m_node.readiness != Readiness::Leaving && m_node.readiness != Readiness::Left)
        deleteExpired(turn);
    if (m_node.state.wasRetired)
        purgeAgain(turn);
    if (m_node.readiness != Readiness::Ready)
        return;
    if (m_node.members.memberCount() <= 1)
        m_purging.promised(promise(turn.now));
    if (m_purging.holdsUpTo() >= m_purging.storedUpTo() + purgeStep())
        m_saver.edit(); // The others are told once it is on the disk.
    const quint64 agreed = m_purging.agreed();
    if (agreed > m_node.state.watermark && agreed - m_node.state.watermark >= purgeStep())
        m_saver.edit().watermark = agreed;
    purge(m_purged.clock, turn);
}

/// An expired value keeps its memory until it is purged, and nothing is purged while a member is
/// down. So if memory or disk is short, a tombstone replaces the value. Its version is the next one
/// after that of the value, so every later write still wins. Each member makes the same tombstone.
void Purger::deleteExpired(const Turn &turn)
{
    constexpr quint32 kShortPermille = 800;
    const RecordSource &records = m_node.records;
    const bool isMemoryShort = m_node.ownMemory.usedPermille() >= kShortPermille;
    // A full peer may hold older values of these keys, and takes only tombstones.
    const auto isFull = [](const auto &each) {
        return (each.second->last.health.problems & kRefusesCopies) != 0;
    };
    const bool isDiskShort = m_node.disk.usedPermille() >= kShortPermille ||
                             std::ranges::any_of(m_node.links.byPeer(), isFull);
    if ((!isMemoryShort && !isDiskShort) || records.recordCount() == records.liveCount() ||
        m_requests.replicator().diskWaitMs(turn.now.monoMs) >= kTickMs)
        return;
    const auto doubtMs = clockDoubtMs(turn.now);
    if (!doubtMs)
        return;
    // Other files can fill the disk. So for the disk, only values go whose purge is overdue.
    const qint64 overdueMs =
        2 * (m_node.config.purgeDelayMs + AntiEntropy::kPeriodMs * m_node.members.memberCount());
    const qint64 wallMs = turn.wallMs() - *doubtMs - (isMemoryShort ? 0 : overdueMs);
    std::vector<Record> tombstones;
    qsizetype work = 0; // In visits. Copying a kilobyte counts as one.
    for (int steps = 0; steps < kPartitionCount && work < kVisitsMax; ++steps) {
        const StampSlice slice =
            records.stamps(m_walk.partition, ~LeafSet(), m_walk.after, kVisitsMax);
        auto at = slice.stamps.begin();
        for (; at != slice.stamps.end() && work < kVisitsMax; ++at, ++work) {
            m_walk.after = at->key;
            if (!records.hasValue(at->key) || records.stateOf(at->key, wallMs).isLive)
                continue;
            if (const auto value = records.find(at->key);
                value && value->isExpired(wallMs) && !isLocked(*value)) {
                const Version next{value->version.clock, value->version.writer + 1};
                tombstones.push_back({at->key, RecordKind::Tombstone, next, value->expiresAtMs});
                tombstones.back().setUpdatedAt(updatedAtMsOf(*value));
                work += value->value.size() / 1024;
            }
        }
        if (at == slice.stamps.end() && slice.reached.isEmpty())
            m_walk = {static_cast<quint8>(m_walk.partition + 1)};
    }
    if (!tombstones.empty())
        m_requests.storeHere(std::move(tombstones), turn);
}

/// Returns by how much the watermark has to rise before it is stored, since that costs a sync.
quint64 Purger::purgeStep() const
{
    const quint64 step = clockAt(m_isEarly ? kEarlyPurgeDelayMs / 4 : kPurgeStepMs);
    return std::min(step, std::max<quint64>(clockAt(m_node.config.purgeDelayMs), 1));
}

/// Purges up to \a watermark, which is on the disk.
void Purger::purge(quint64 watermark, const Turn &turn)
{
    const PurgeBound upTo{std::max(watermark, m_purged.clock),
                          expiredUpToMs(m_node.state.watermark, turn.now)};
    // After a restart, this node must still refuse what it has purged.
    DYNAKV_INVARIANT(upTo.clock <=
                     (m_saver.storedRevision() == 0 ? m_node.state : m_saver.stored()).watermark);
    // A bound that is too high would make the next start purge live values.
    StateSaver &saver = m_saver;
    (upTo.expiredMs < m_node.state.expiredMs ? saver.edit() : saver.editLazily()).expiredMs =
        upTo.expiredMs;
    if (upTo == m_purged)
        return;
    m_purged = upTo;
    m_hasNews = true;
    turn.out.push_back(Purge{upTo});
}

bool Purger::isClockSteady(Time now) const
{
    return isStartTrusted(now) && m_steps.empty();
}

/// Returns whether the wall clock was right at the start of this node, as far as is known.
bool Purger::isStartTrusted(Time now) const
{
    return m_isVouchedFor || now.monoMs - m_startMs >= m_node.config.purgeDelayMs;
}

/// Returns whether a peer has a steady clock that agrees with that of this node.
bool Purger::hasSteadyPeer() const
{
    return std::ranges::any_of(m_node.links.byPeer(), [](const auto &each) {
        return each.second->last.clocks.isClockSteady &&
               std::abs(each.second->clockOffsetMs) < Time::kStepMsMin;
    });
}

/// Returns by how much the wall clock may be ahead: by its latest steps, unless a steady clock
/// agrees with it. Nothing: that is not known, because this node has just started, its clock
/// differs from those of the other members, or it reaches too few of them.
std::optional<qint64> Purger::clockDoubtMs(Time now) const
{
    if (m_node.clockVote.isOff() || m_requests.voters().reachableMembers(now.monoMs) <
                                        majorityOf(m_node.members.replicaCount()))
        return std::nullopt;
    if (hasSteadyPeer())
        return 0;
    if (!isStartTrusted(now))
        return std::nullopt;
    qint64 sumMs = 0;
    for (const auto &[atMs, stepMs] : m_steps)
        sumMs += stepMs;
    return sumMs;
}

/// Returns up to which Unix time values have expired for good. That time moves on only as far as
/// the wall clock is sure. It goes back with the wall clock.
qint64 Purger::expiredUpToMs(Time now) const
{
    // Members purge the same values at about the same time, so that their hash trees stay equal.
    const qint64 stepMs = std::clamp<qint64>(m_node.config.purgeDelayMs, 1, kPurgeStepMs);
    const auto delayBefore = [&](qint64 wallMs) {
        return std::max<qint64>(0, wallMs - m_node.config.purgeDelayMs) / stepMs * stepMs;
    };
    const auto doubtMs = clockDoubtMs(now);
    // Values expire by the clock of the majority, which can be behind this one.
    const qint64 commonMs = now.wallMs + std::min<qint64>(m_node.clockVote.correctionMs(), 0);
    return std::max(std::min(delayBefore(now.wallMs), m_purged.expiredMs),
                    doubtMs ? delayBefore(std::min(now.wallMs - *doubtMs, commonMs)) : 0);
}

/// A member that is away may hold an unfinished renewal, which only a tombstone can outbid. All
/// members were compared at least a purge delay after \a watermark, except a retired one. Its
/// repair deletes only the renewals from before the watermark. After an early purge, the members
/// were compared without that delay.
qint64 Purger::expiredUpToMs(quint64 watermark, Time now) const
{
    if (m_node.members.memberCount() <= 1)
        return expiredUpToMs(now);
    if (watermark <= m_earlyUpTo) {
        const qint64 earlierMs = wallMsOf(watermark, now) - m_node.config.purgeDelayMs / 2;
        return std::min(expiredUpToMs(now),
                        std::max(m_node.state.expiredMs, earlierMs / 1000 * 1000));
    }
    const bool lacksMember = m_node.retired() != 0 || watermark < m_node.state.retirement.endedAt;
    const qint64 comparedMs =
        wallMsOf(watermark, now) + (lacksMember ? 0 : m_node.config.purgeDelayMs / 2);
    return std::min(expiredUpToMs(now), comparedMs / 1000 * 1000);
}

/// Returns the Unix time at which the hybrid clock was at \a clock, or an earlier one.
qint64 Purger::wallMsOf(quint64 clock, Time now) const
{
    const qint64 aheadMs = static_cast<qint64>(m_clock.at(now) >> 16) - now.wallMs;
    return std::max<qint64>(0, static_cast<qint64>(clock >> 16) - std::max<qint64>(0, aheadMs));
}

} // namespace dynakv::core
