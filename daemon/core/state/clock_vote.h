// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/links.h"

namespace dynakv::core {

/// Compares this node's wall clock with those of its peers. A peer counts from its first heartbeat.
///
/// The median of all clocks is the right time. The result outlasts the links that gave it, so a
/// lost link makes no value expire, and does not make a wrong clock right. A clock is *confirmed*
/// if a majority of the members has agreed with it, and it was not set since. Members that are not
/// heard count as votes for a confirmed clock, so only a majority of the members overrules it.
class ClockVote
{
public:
    explicit ClockVote(const Links &links)
        : m_links(links)
    {
    }

    /// Computes the correction again. \a members counts this node too. Pass 0 if the node is alone,
    /// and so must not confirm its own clock.
    void update(int members);
    /// Records that this node's clock was set, or the machine was suspended. After a large step,
    /// earlier results no longer count.
    void clockWasSet(qint64 stepMs, int members, qint64 nowMs);

    /// Returns what has to be added to this node's clock, in ms.
    [[nodiscard]] qint64 correctionMs() const { return m_correctionMs; }
    /// Returns the median offset of this node and its linked peers. If the votes are split, the
    /// result is the value between the two medians that is nearest to \a inDoubtMs. If there are
    /// fewer than \a votesMin votes, the missing ones count for \a inDoubtMs.
    [[nodiscard]] qint64 medianMs(qint64 inDoubtMs, int votesMin = 0) const;
    [[nodiscard]] bool isConfirmed() const { return m_isConfirmed; }
    /// Whether this node's clock is wrong by more than Link::kClockOffMsMax, or may be.
    [[nodiscard]] bool isOff() const;

private:
    /// Returns the link to a peer whose clock is confirmed, or null. \a isOff chooses between
    /// a clock that is far from this node's and one that is near.
    [[nodiscard]] const Link *confirmedPeer(bool isOff) const;

    const Links &m_links;
    qint64 m_correctionMs = 0;
    bool m_isConfirmed = false;
    /// When the clock was set, until a peer is heard again. After a suspend, the new time is right
    /// although the old offsets speak against it.
    std::optional<qint64> m_setAtMs = {};
};

} // namespace dynakv::core
