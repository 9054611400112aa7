// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/fence.h"

#include "daemon/core/repair/sickness.h"

namespace dynakv::core {

void Fence::heard(const Hello &hello, Time now)
{
    std::erase_if(m_greetings,
                  [now](const auto &each) { return now.monoMs - each.second.atMs > kFreshMs; });
    const bool isClockOff = hello.wallMs < now.wallMs - Link::kClockOffMsMax ||
                            hello.wallMs > now.wallMs + Link::kClockOffMsMax;
    m_greetings[hello.node] = {now.monoMs, isClockOff};
}

void Fence::heard(const Gossip &table, qint64 nowMs)
{
    m_tableMs = nowMs;
    std::erase_if(m_upAtMs, [nowMs](const auto &each) { return nowMs - each.second > kFreshMs; });
    for (const MemberRecord &member : table.members) {
        if (member.id != m_node.state.node && member.state < MemberState::Down)
            m_upAtMs[member.id] = nowMs;
    }
}

QByteArray Fence::obstacle(qint64 nowMs) const
{
    if (!m_node.disk.whyFull().isEmpty() || cannotStore(m_node.problems) ||
        m_node.saver.isFailing())
        return "its disk is full or fails";
    if (m_node.members.memberCount() <= 1)
        return {};
    if (!m_tableMs || nowMs - *m_tableMs > kFreshMs)
        return "it has not heard from the other members; if they are lost, use `dynakv forget "
               "--force`";
    int agreeing = 1;
    for (const auto &[id, upAtMs] : m_upAtMs) {
        const auto greeting = m_greetings.find(id);
        if (greeting == m_greetings.end() || nowMs - greeting->second.atMs > kFreshMs) {
            const MemberRecord *const member = m_node.members.find(id);
            return "it does not reach " + (member ? member->api.toString() : toHex16(id));
        }
        agreeing += greeting->second.isClockOff ? 0 : 1;
    }
    if (agreeing < majorityOf(static_cast<int>(m_upAtMs.size()) + 1))
        return "its clock is wrong";
    return {};
}

} // namespace dynakv::core
