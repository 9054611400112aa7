// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/quorum_reader.h"
#include "daemon/core/replication/replicator.h"
#include "daemon/core/replication/update_round.h"

#include <deque>
#include <functional>
#include <map>

namespace dynakv::core {

/// Decides the updates of each key in order, with one round of Paxos for all that wait (Rystsov,
/// "CASPaxos", 2018). See docs/decisions/0022-linearizable.md and 0034-updates.md.
///
/// It asks a majority for the newest record, and for the promise of a ballot. UpdateRound applies
/// the updates to that record. Then:
/// - If the record is settled, the updates before the first change are answered at once.
/// - For the others, the last state is written under the ballot. Their answers wait for that. If
///   nothing has changed, this *takes over* the record.
///
/// A change enters at most one proposal, because a later round can adopt one that has failed.
///
/// Usually one member, the home of the key, does this. Two at once are safe, but outbid each other.
/// The driver and the Forwarder limit the number of updates.
class UpdateJudge : Part
{
public:
    /// Returns why this node cannot coordinate \a write now. \a keepsValue: it needs no more room.
    using Refusal = std::function<std::optional<WriteOutcome>(const WriteRequest &write,
                                                              bool keepsValue, const Turn &)>;

    UpdateJudge(const NodeContext &node, Replicator &replicator, Refusal refusal)
        : Part(node)
        , m_replicator(replicator)
        , m_refusal(std::move(refusal))
    {
    }

    void add(Job<WriteRequest> update, const Turn &turn);
    /// Takes the questions that have to be asked.
    std::vector<Question> takeQuestions() { return std::exchange(m_questions, {}); }
    /// Answers the updates whose time is up, and ends the backoff of keys.
    void tick(const Turn &turn);
    /// Returns the partitions that have updates here.
    [[nodiscard]] const PartitionSet &busyPartitions() const { return m_busy; }

private:
    /// After this many rounds in a row without a decision, a key gets one round in each tick.
    static constexpr int kQuickRoundsMax = 4;

    struct Update : Job<WriteRequest>
    {
        qint64 deadlineMs = 0;
        RequestId arrived = 0;     ///< Only a question with a greater id can decide this update.
        WriteOutcome outcome = {}; ///< Its answer if the proposal is accepted.
        bool isChange = false;     ///< The proposal contains its change.
    };
    using Updates = std::deque<Update>;
    /// The updates of a key. Except in a backoff, one question or proposal is under way.
    struct Queue
    {
        Updates waiting = {};
        Updates proposed = {};
        int rounds = 0; ///< Since the last decision.
        bool isInBackoff = false;
        quint8 partition = 0;
    };
    using Queues = std::map<QByteArray, Queue>;

    void ask(Queues::iterator at, const Turn &turn);
    void decide(Queues::iterator at, RequestId question, const Found &found, const Turn &turn);
    [[nodiscard]] std::size_t roundSizeOf(const Queue &queue, RequestId question,
                                          const Found &found) const;
    bool runRound(Queues::iterator at, std::size_t size, const Found &found, const Turn &turn);
    [[nodiscard]] std::optional<WriteOutcome>
    refusalToStore(WriteRequest write, const Record &next, bool keepsValue, const Turn &turn) const;
    [[nodiscard]] WriteRequest optionsOf(const Updates &updates, const Turn &turn) const;
    void finishRound(Queues::iterator at, const WriteOutcome &stored, const Turn &turn);
    static void answerFirst(Queue &queue, Updates &updates, WriteOutcome outcome, const Turn &turn);
    static void putBack(Queue &queue);

    Replicator &m_replicator;
    Refusal m_refusal;
    Queues m_queues;
    std::array<int, kPartitionCount> m_queueCounts = {};
    PartitionSet m_busy;
    std::vector<Question> m_questions;
    RequestId m_lastId = 0;
};

} // namespace dynakv::core
