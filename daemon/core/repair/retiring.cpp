// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/retiring.h"

#include "daemon/core/membership/feature_levels.h"
#include "daemon/core/repair/sickness.h"
#include "shared/base/api/timestamp.h"

#include <algorithm>

namespace dynakv::core {

Retiring::News Retiring::heard(NodeId peer, const Retirement &told, quint64 watermark,
                               const Turn &turn)
{
    const Retirement own = m_node.state.retirement;
    const Retirement ended{told.member, told.id, m_clock.at(turn.now)};
    // The deleted keys from before the retirement would leave no space for the repair.
    if (m_node.state.wasRetired && watermark > m_node.state.watermark)
        m_saver.edit().watermark = watermark;
    if (told.member == own.member && told.id == own.id) {
        if (!own.isOpen() || told.isOpen())
            return News::None;
        set(ended, turn);
        return News::Changed;
    }
    const bool isAboutSelf = told.member == m_node.state.node && told.isOpen();
    // Two members may have retired each other at the same time. The others decide between them.
    const bool winsTie = isAboutSelf && peer != m_node.retired();
    if (told.id < own.id || (told.id == own.id && !winsTie))
        return News::None;
    if (isAboutSelf) {
        PersistedState &state = m_saver.edit();
        state.retirement = state.featureLevel >= kFenceLevel ? told : ended;
        state.mayLack = state.wasRetired = true;
        state.watermark = std::max(state.watermark, watermark);
        return News::SelfRetired;
    }
    set(told.isOpen() ? told : ended, turn);
    return News::Changed;
}

void Retiring::set(const Retirement &retirement, const Turn &turn)
{
    const NodeId before = m_node.retired();
    m_saver.edit().retirement = retirement;
    if (m_node.members.find(m_node.retired()) != nullptr)
        turn.warn("member " + toHex16(retirement.member) +
                  " is retired: deleted keys are purged without it, because they fill the memory "
                  "or the disks");
    else if (m_node.members.find(before) != nullptr)
        turn.info("member " + toHex16(before) + " has returned, and is being repaired");
}

void Retiring::heardFenced(const Hello &hello, qint64 nowMs)
{
    if (hello.node == m_node.retired())
        m_fenced = {hello.whyFenced, nowMs};
}

QByteArray Retiring::whyFenced(NodeId member, qint64 nowMs) const
{
    const bool isHeard = member == m_node.retired() && nowMs - m_fenced.atMs <= Fence::kFreshMs;
    return isHeard ? m_fenced.why : QByteArray();
}

bool Retiring::saved()
{
    return std::exchange(m_stored, m_saver.stored().retirement) != m_saver.stored().retirement;
}

bool Retiring::tick(const Turn &turn)
{
    if (const NodeId sick = onlySickMember(m_node); sick != m_sick.member)
        m_sick = {sick, turn.now.monoMs};
    if (m_node.isFenced())
        return endFence(turn);
    const NodeId member = candidate();
    if (member == 0 || m_node.retired() != 0)
        return false;
    const auto first = std::ranges::find_if(m_node.members.all(),
                                            [member](auto &each) { return each.first != member; });
    if (first->first != m_node.state.node || !obstacle(member, turn.now).isEmpty())
        return false;
    quint64 lastId = m_node.state.retirement.id;
    for (const auto &[peer, link] : m_node.links.byPeer())
        lastId = std::max(lastId, link->last.repair.retirement.id);
    set({member, lastId + 1}, turn);
    return true;
}

bool Retiring::endFence(const Turn &turn)
{
    if (!m_fence.obstacle(turn.now.monoMs).isEmpty())
        return false;
    m_saver.edit().retirement.endedAt = m_clock.at(turn.now);
    turn.info("it is well, so its repair begins");
    return true;
}

/// Returns 0 if there is none, or if it is this node.
NodeId Retiring::candidate() const
{
    const NodeId member = onlyDownMember() != 0 ? onlyDownMember() : m_sick.member;
    return member != m_node.state.node ? member : 0;
}

NodeId Retiring::sickMember() const
{
    return onlyDownMember() == 0 ? candidate() : 0;
}

qint64 Retiring::unwellSinceMs(NodeId member) const
{
    return member == sickMember() ? m_sick.sinceMs : m_node.historyOf(member).sinceMs;
}

qint64 Retiring::downMsMin() const
{
    return std::max(kDownMsMin, m_node.config.purgeDelayMs / 2);
}

/// Returns 0 if no member is down, or several are.
NodeId Retiring::onlyDownMember() const
{
    auto &[tableHash, member] = m_onlyDown;
    if (std::exchange(tableHash, m_node.members.hash()) == m_node.members.hash())
        return member;
    member = 0;
    for (const auto &[id, record] : m_node.members.all()) {
        if (record.state == MemberState::Down && std::exchange(member, id) != 0)
            return member = 0;
    }
    return member;
}

Consent Retiring::consent(qint64 nowMs) const
{
    const NodeId member = candidate();
    if (member == 0 || !ownObstacle(member).isEmpty())
        return {};
    return {member, nowMs - unwellSinceMs(member)};
}

/// Returns why this node does not agree to retire \a member. Empty: it does.
QByteArray Retiring::ownObstacle(NodeId member) const
{
    if (!m_node.config.mayRetire)
        return "--no-retiring is set";
    if (member != candidate() || m_node.retired() != 0)
        return "another member is down too";
    if (QByteArray why = whyBelow(m_node, kFenceLevel); member == sickMember() && !why.isEmpty())
        return why;
    // Deleted keys may have filled this disk, so a full one does not count here.
    if ((m_node.problems & (bitOf(ProblemKind::ClockWrong) | bitOf(ProblemKind::FileBroken))) != 0)
        return "this node has a wrong clock or a failing disk";
    for (const auto &[group, partitions] : m_node.placement.groups()) {
        const std::vector<NodeId> &voters = m_node.placement.votersOf(group);
        const auto stays = [&](NodeId id) { return id != member && !m_node.members.hasLeft(id); };
        if (std::ranges::count_if(voters, stays) < majorityOf(m_node.placement.replicasOf(group)))
            return "some keys have no majority without it";
    }
    if (m_node.placement.isMoving())
        return "partitions were moving when it failed";
    for (const auto &[id, record] : m_node.members.all()) {
        const bool isSelf = id == m_node.state.node;
        if (id == member)
            continue;
        if (record.state != MemberState::Alive || !isCounted(record) ||
            (!isSelf && !m_node.links.isLinked(id)))
            return record.api.toString() + " is not ready, or not connected";
        // Then each write of the dead member that has reached one member is on all of them.
        if (!isSelf && m_node.historyOf(id).compareBeganMs <= unwellSinceMs(member))
            return "the other members have not compared their data yet";
    }
    return {};
}

/// Returns why the members do not retire \a member now. Empty: they do.
QByteArray Retiring::obstacle(NodeId member, Time now) const
{
    const qint64 nowMs = now.monoMs;
    if (QByteArray own = ownObstacle(member); !own.isEmpty())
        return own;
    qint64 downMs = nowMs - unwellSinceMs(member);
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        if (peer == sickMember())
            continue;
        const MemberRecord *const other = m_node.members.find(peer);
        const bool isOutdated = // This node may have been paused.
            nowMs - link->peerSentAtMs >
            link->last.timing.intervalMs + FailureDetector::kProbeAfterMs;
        if (other == nullptr || link->last.repair.consent.member != member || isOutdated)
            return (other ? other->api.toString() : "a new node") +
                   " does not agree; ask that node why";
        downMs = std::max(downMs, link->last.repair.consent.downMs);
    }
    if (!isSpaceShort(member))
        return "the others have enough memory and disk space";
    const bool isSick = member == sickMember();
    if (downMs < downMsMin())
        return (isSick ? "it has been sick for less than " : "it has been down for less than ") +
               base::api::durationText(downMsMin());
    return isSick && !isPurgeOverdue(now) ? "purging goes on" : "";
}

bool Retiring::isPurgeOverdue(Time now) const
{
    return m_node.state.watermark + clockAt(downMsMin()) <=
           m_clock.before(now, m_node.config.purgeDelayMs);
}

bool Retiring::isSpaceShort(NodeId member) const
{
    const auto isShort = [](const MemoryUse &use, qint64 limitBytes, qint64 diskFreeBytes) {
        const qint64 usableBytes = limitBytes / 1000 * OwnMemory::kFullPermille;
        const bool isMemoryShort =
            limitBytes > 0 &&
            2 * use.deletedBytes >= usableBytes - use.valueBytes - use.historyBytes;
        const bool isDiskShort = diskFreeBytes >= 0 && use.deletedBytes >= diskFreeBytes;
        return use.deletedBytes > 0 && (isMemoryShort || isDiskShort);
    };
    return isShort(m_node.records.memoryUse(), m_node.config.memoryBytesMax,
                   m_node.disk.freeBytes(m_node.records.byteCount())) ||
           std::ranges::any_of(m_node.links.byPeer(), [&](const auto &each) {
               const Link &link = *each.second;
               return each.first != member &&
                      isShort(link.last.space.memory, link.theirs->memoryBytesMax,
                              link.last.space.diskFreeBytes);
           });
}

QByteArray Retiring::describe(NodeId member, Time now) const
{
    if (member == m_node.retired())
        return "it is retired, and will be repaired when it returns";
    const QByteArray why = obstacle(member, now);
    return why.isEmpty() ? "it is being retired" : "it is not retired, because " + why;
}

} // namespace dynakv::core
