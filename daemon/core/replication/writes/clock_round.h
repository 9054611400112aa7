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
    [[nodiscard]] bool isQuestionDue(qint64 nowMs) const;
    /// Sends \a request on \a links. \a countsItself: this node is one of the majority.
    void ask(const ClockRequest &request, std::vector<LinkId> links, bool countsItself,
             const Turn &turn);
    /// The member on \a link has told its clock. Ignores the ids of other rounds.
    void answered(LinkId link, quint64 id);
    void linkLost(LinkId link);

    /// A question that a majority has answered, or never will.
    struct Ended
    {
        quint64 number = 0;
        bool hasMajority = false;
    };
    std::optional<Ended> takeEnded();
    /// Returns the writes that may be stamped now, in their order, each with the time it has left.
    /// They are joined, see joinNeighbours(). Refuses them if \a question has no majority.
    std::vector<Job<WriteGroup>> release(const Ended &question, const Turn &turn);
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
        quint64 question = 0; ///< The number of the first one that begins after the write arrived.

        [[nodiscard]] bool isDefault() const
        {
            return what.writes.front().concern == kDefaultWriteConcern;
        }
        /// Takes out the writes, with the time that they have left.
        Job<WriteGroup> take(qint64 nowMs);
    };

    struct Open
    {
        quint64 id = 0; ///< The id of its messages.
        quint64 number = 0;
        std::vector<LinkId> awaited = {};
        int missing = 0; ///< Answers, for a majority.
    };

    void refuse(const Waiting &waiting, const QByteArray &why, const Turn &turn) const;

    int m_replicas;
    std::deque<Waiting> m_waiting;
    std::vector<Open> m_open;
    quint64 m_asked = 0; ///< The number of the last question.
    qint64 m_nextMs = 0; ///< When the next question may begin.
};

/// Returns the outcome of a write for which no majority could be asked. \a why is for people.
WriteOutcome noMajority(const QByteArray &why, int replicas);

} // namespace dynakv::core
