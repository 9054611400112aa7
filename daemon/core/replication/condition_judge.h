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
/// Usually one member, the home of the key, does this. Two at once are safe, but outbid each other.
/// The driver and the Forwarder limit the number of writes.
class ConditionJudge
{
public:
    /// Returns why this node cannot coordinate a write now.
    using Refusal = std::function<std::optional<WriteOutcome>(const WriteRequest &, const Turn &)>;

    ConditionJudge(const RecordSource &records, Replicator &replicator, Refusal refusal)
        : m_records(records)
        , m_replicator(replicator)
        , m_refusal(std::move(refusal))
    {
    }

    void add(Asked<WriteRequest> write, const Turn &turn);
    /// Takes the reads that have to be begun.
    std::vector<Asked<ReadRequest>> takeQuestions() { return std::exchange(m_questions, {}); }
    void answered(const Found &found, const Turn &turn);
    /// Takes the outcome of a record that it has proposed.
    void answered(RequestId proposal, const WriteOutcome &outcome, const Turn &turn);
    /// Refuses the writes whose time is up, and asks again for keys that rest.
    void tick(const Turn &turn);

private:
    /// After this many rounds in a row without a decision, a key gets one round in each tick.
    static constexpr int kQuickRoundsMax = 4;

    struct Waiting
    {
        Asked<WriteRequest> write = {};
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
    struct Proposal
    {
        Queues::iterator queue;
        std::optional<ReplyTo> client = {}; ///< Nothing for a take-over.
    };

    void ask(Queues::iterator at, const Turn &turn);
    bool propose(Queues::iterator at, WriteRequest write, const Found &found,
                 std::optional<ReplyTo> client, const Turn &turn);
    static void answerFirst(Queue &queue, WriteOutcome outcome, const Turn &turn);

    const RecordSource &m_records;
    Replicator &m_replicator;
    Refusal m_refusal;
    Queues m_queues;
    std::map<RequestId, Proposal> m_proposals;
    std::vector<Asked<ReadRequest>> m_questions;
    RequestId m_lastId = 0;
};

} // namespace dynakv::core
