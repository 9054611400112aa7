// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/clock_vote.h"

namespace dynakv::core {

void ClockVote::update(int members)
{
    const auto agrees = [](const auto &each) {
        return each.second->last.timing.sequence != 0 && !each.second->isClockOff();
    };
    const auto agreeing = std::ranges::count_if(m_links.byPeer(), agrees);
    m_isConfirmed |= members > 0 && agreeing + 1 >= majorityOf(members);
    const auto isHeard = [this](const auto &each) { return each.second->peerSentAtMs > m_setAtMs; };
    if (m_setAtMs && std::ranges::any_of(m_links.byPeer(), isHeard))
        m_setAtMs.reset();
    if (members <= 1)
        m_correctionMs = 0;
    const Link *const rival = confirmedPeer(true);
    const Link *const ally = confirmedPeer(false);
    if (const Link *const leader = rival != nullptr ? rival : ally; leader && !m_isConfirmed)
        m_correctionMs = leader->clockOffsetMs;
    const bool isOneConfirmed = (m_isConfirmed || ally != nullptr) != (rival != nullptr);
    m_correctionMs = medianMs(m_correctionMs, isOneConfirmed ? members : 0);
    m_isConfirmed &= std::abs(m_correctionMs) <= Link::kClockOffMsMax;
}

void ClockVote::clockWasSet(qint64 stepMs, int members, qint64 nowMs)
{
    if (std::abs(stepMs) > Link::kClockOffMsMax / 2) {
        m_setAtMs = nowMs;
        m_correctionMs = 0;
        m_isConfirmed = false;
    } else {
        const bool isWrong = std::abs(m_correctionMs) > Link::kClockOffMsMax;
        m_correctionMs = isWrong ? m_correctionMs - stepMs : 0;
    }
    update(members);
}

qint64 ClockVote::medianMs(qint64 inDoubtMs, int votesMin) const
{
    std::vector<qint64> offsets{0}; // This node's own clock.
    for (const auto &[peer, link] : m_links.byPeer()) {
        if (link->last.timing.sequence != 0)
            offsets.push_back(link->clockOffsetMs);
    }
    if (offsets.size() == 1)
        return inDoubtMs;
    offsets.resize(std::max(offsets.size(), static_cast<std::size_t>(votesMin)), inDoubtMs);
    std::ranges::sort(offsets);
    return std::clamp(inDoubtMs, offsets[(offsets.size() - 1) / 2], offsets[offsets.size() / 2]);
}

bool ClockVote::isOff() const
{
    int surplus = 0;
    for (const auto &[peer, link] : m_links.byPeer()) {
        if (link->last.timing.sequence != 0)
            surplus += link->isClockOff() ? 1 : -1;
    }
    const bool isBacked = m_isConfirmed || confirmedPeer(false) != nullptr;
    return (!m_setAtMs && std::abs(m_correctionMs) > Link::kClockOffMsMax) ||
           (surplus > 0 && (!isBacked || confirmedPeer(true) != nullptr));
}

const Link *ClockVote::confirmedPeer(bool isOff) const
{
    for (const auto &[peer, link] : m_links.byPeer()) {
        if (link->last.clocks.isClockConfirmed && link->isClockOff() == isOff)
            return link;
    }
    return nullptr;
}

} // namespace dynakv::core
