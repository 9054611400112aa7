// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/clock_vote.h"

namespace dynakv::core {

void ClockVote::update(int members)
{
    const auto agrees = [](const auto &each) {
        return each.second->last.sequence != 0 && !each.second->isClockOff();
    };
    const auto agreeing = std::ranges::count_if(m_links.byPeer(), agrees);
    m_isConfirmed |= agreeing > 0 && agreeing + 1 >= majorityOf(members);
    const auto isHeard = [this](const auto &each) { return each.second->peerSentAtMs > m_setAtMs; };
    if (m_setAtMs && std::ranges::any_of(m_links.byPeer(), isHeard))
        m_setAtMs.reset();
    if (members <= 1)
        m_correctionMs = 0;
    if (const Link *const link = m_isConfirmed ? nullptr : rival())
        m_correctionMs = link->clockOffsetMs;
    m_correctionMs = medianMs(m_correctionMs);
    m_isConfirmed &= std::abs(m_correctionMs) <= Link::kClockOffMsMax;
}

void ClockVote::clockWasSet(int members, qint64 nowMs)
{
    m_setAtMs = nowMs;
    m_correctionMs = 0;
    m_isConfirmed = false;
    update(members);
}

qint64 ClockVote::medianMs(qint64 inDoubtMs) const
{
    std::vector<qint64> offsets{0}; // This node's own clock.
    for (const auto &[peer, link] : m_links.byPeer()) {
        if (link->last.sequence != 0)
            offsets.push_back(link->clockOffsetMs);
    }
    if (offsets.size() == 1)
        return inDoubtMs;
    std::ranges::sort(offsets);
    return std::clamp(inDoubtMs, offsets[(offsets.size() - 1) / 2], offsets[offsets.size() / 2]);
}

bool ClockVote::isOff() const
{
    int surplus = 0;
    for (const auto &[peer, link] : m_links.byPeer()) {
        if (link->last.sequence != 0)
            surplus += link->isClockOff() ? 1 : -1;
    }
    return (!m_setAtMs && std::abs(m_correctionMs) > Link::kClockOffMsMax) ||
           (surplus > 0 && (!m_isConfirmed || rival() != nullptr));
}

const Link *ClockVote::rival() const
{
    for (const auto &[peer, link] : m_links.byPeer()) {
        if (link->last.isClockConfirmed && link->isClockOff())
            return link;
    }
    return nullptr;
}

} // namespace dynakv::core
