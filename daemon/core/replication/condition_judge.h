// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/quorum_reader.h"
#include "daemon/core/replication/replicator.h"

#include <deque>
#include <functional>
#include <map>

namespace dynakv::core {

/// Decides the conditional writes of each key one after the other, with one round of Paxos for each
/// write (Rystsov, "CASPaxos", 2018). See docs/decisions/0022-linearizable.md.
///
/// It asks a majority for the newest record, and for the promise of a ballot. Then:
/// - The condition holds: the new record is written, with the ballot as its version.
/// - It does not hold, and the record is settled: the answer is ConditionFailed.
/// - Else the record is *taken over*: written again under the ballot, or deleted if it has expired.
///   Then the judge asks again.
///
/// A delete with `asOfClock` and no condition only waits for its turn. It gets no ballot, which
/// could replace a later plain write.
///
/// Usually one member, the home of the key, does this. Two at once are safe, but outbid each other.
/// The driver and the Forwarder limit the number of writes.
class ConditionJudge : Observer
{
public:
    /// Returns why this node cannot coordinate a write now.
    using Refusal = std::function<std::optional<WriteOutcome>(const WriteRequest &, const Turn &)>;

    ConditionJudge(const NodeContext &node, Replicator &replicator, Refusal refusal)
        : Observer(node)
        , m_replicator(replicator)
        , m_refusal(std::move(refusal))
    {
    }

    /// Returns whether the condition of \a write holds for \a record.
    static bool isMet(const WriteRequest &write, const std::optional<Record> &record,
                      const Turn &turn);

    void add(Job<WriteRequest> write, const Turn &turn);
    /// Takes the reads that have to be begun.
    std::vector<ReadJob> takeQuestions() { return std::exchange(m_questions, {}); }
    /// Refuses the writes whose time is up, and asks again for keys that rest.
    void tick(const Turn &turn);

private:
    /// After this many rounds in a row without a decision, a key gets one round in each tick.
    static constexpr int kQuickRoundsMax = 4;

    struct Waiting : Job<WriteRequest>
    {
        qint64 deadlineMs = 0;
        RequestId arrived = 0; ///< Only a question with a greater id can decide this write.
    };
    /// The writes of a key. Unless it rests, one question or proposal is under way.
    struct Queue
    {
        std::deque<Waiting> writes = {};
        int rounds = 0; ///< Since the last decision.
        bool isResting = false;
    };
    using Queues = std::map<QByteArray, Queue>;

    void ask(Queues::iterator at, const Turn &turn);
    void decide(Queues::iterator at, RequestId question, const Found &found, const Turn &turn);
    bool propose(Queues::iterator at, WriteRequest write, const Found &found, bool isForClient,
                 const Turn &turn);
    static void answerFirst(Queue &queue, WriteOutcome outcome, const Turn &turn);

    Replicator &m_replicator;
    Refusal m_refusal;
    Queues m_queues;
    std::vector<ReadJob> m_questions;
    RequestId m_lastId = 0;
};

} // namespace dynakv::core
