// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/turn.h"

#include <deque>

namespace dynakv::core {

/// Holds plain writes until a majority has told its clock: strong ones, and those without `w` while
/// this node has no lease. The version of such a write is then above that of every write that a
/// majority had acknowledged before, however wrong the wall clocks are. One question serves all
/// writes of a group that wait. The driver limits their number.
class ClockRound
{
public:
    /// \a replicas: N of its group. A new layout ends the round.
    explicit ClockRound(int replicas)
        : m_replicas(replicas)
    {
    }

    void add(Job<WriteGroup> group, qint64 nowMs);
    /// Returns the question that has to be asked now, if any, with a number of this class.
    std::optional<Asked<ReadRequest>> takeQuestion(qint64 nowMs);
    /// Returns the writes that may be stamped now, in their order, each with the time it has left.
    /// They are joined, see joinNeighbours(). Refuses them if the question has failed.
    std::vector<Job<WriteGroup>> answered(RequestId question, const ReadOutcome &outcome,
                                          const Turn &turn);
    /// Takes out the writes without `w`, in their order. Those go on without the clocks too.
    std::vector<Job<WriteGroup>> takeDefaultWrites(qint64 nowMs);
    /// Whether one of those has used up half of its time.
    [[nodiscard]] bool hasLateDefaultWrite(qint64 nowMs) const;
    /// Refuses the writes whose time is up.
    void expire(const Turn &turn);
    /// Takes out all writes, in their order, each with the time it has left.
    std::vector<Job<WriteGroup>> takeAll(qint64 nowMs);
    [[nodiscard]] bool isIdle(qint64 nowMs) const { return m_waiting.empty() && nowMs >= m_nextMs; }

private:
    struct Waiting : Job<WriteGroup>
    {
        qint64 deadlineMs = 0;
        RequestId question = 0; ///< The first one that begins after the write arrived.

        [[nodiscard]] bool isDefault() const
        {
            return what.writes.front().concern == kDefaultWriteConcern;
        }
        /// Takes out the writes, with the time that they have left.
        Job<WriteGroup> take(qint64 nowMs);
    };

    void refuse(const Waiting &waiting, const QByteArray &why, const Turn &turn) const;

    int m_replicas;
    std::deque<Waiting> m_waiting;
    RequestId m_asked = 0;
    qint64 m_nextMs = 0; ///< When the next question may begin.
    int m_timeoutMs = 0; ///< The longest of the writes that wait for the next question.
};

/// Returns the outcome of a write for which no majority could be asked. \a why is for people.
WriteOutcome noMajority(const QByteArray &why, int replicas);

} // namespace dynakv::core
