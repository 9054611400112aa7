// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/writes/cluster_memory.h"
#include "daemon/core/replication/voting/homes.h"
#include "daemon/core/replication/reads/quorum_reader.h"
#include "daemon/core/replication/writes/replicator.h"
#include "daemon/core/replication/updates/turn_line.h"
#include "daemon/core/replication/updates/update_round.h"

#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>

namespace dynakv::core {

/// Decides the updates of each key in order, with one round of Paxos for all that wait (Rystsov,
/// "CASPaxos", 2018). See docs/decisions/0022-linearizable.md and 0034-updates.md.
///
/// It asks a majority for the newest record, and for the promise of a ballot. UpdateRound applies
/// the updates to that record. Then:
/// - If the record is settled, the updates before the first change are answered immediately.
/// - For the others, the last state is written under the ballot. Their answers wait for that. If
///   nothing has changed, this *takes over* the record.
///
/// A change enters at most one proposal, because a later round can adopt one that has failed.
///
/// Usually one member, the home of the key, does this. Two at the same time are safe, but outbid
/// each other.
///
/// An update that meets the lock of a transaction is *parked* until that lock is gone. Parked
/// updates go on in their order, but before any that would take the next lock.
///
/// It begins only as many rounds as it can finish, see update_lanes.cpp and
/// docs/decisions/0044-overload.md. The driver and the Forwarder limit the updates that wait.
class UpdateJudge : Part
{
public:
    /// Returns why this node cannot coordinate \a write now. \a keepsValue: it needs no more space.
    using Refusal = std::function<std::optional<WriteOutcome>(const WriteRequest &write,
                                                              bool keepsValue, const Turn &)>;

    UpdateJudge(const NodeContext &node, Replicator &replicator, const Homes &homes,
                const ClusterMemory &memory, Refusal refusal)
        : Part(node)
        , m_replicator(replicator)
        , m_homes(homes)
        , m_memory(memory)
        , m_refusal(std::move(refusal))
    {
    }

    void add(Job<WriteRequest> update, const Turn &turn);
    /// Begins the rounds that have space now. Returns the questions that have to be asked.
    std::vector<Question> takeQuestions(const Turn &turn);
    void computed(const Computed &computed, const Turn &turn);
    /// Answers the updates whose time is up, and ends the backoff of keys.
    void tick(const Turn &turn);
    /// Returns the locks that updates wait for.
    [[nodiscard]] std::vector<HeldLock> awaitedLocks() const;
    /// Refuses the updates that wait for the lock of \a key, because it cannot be settled now.
    void refuseParked(const QByteArray &key, const Turn &turn);
    /// The lock that the updates of \a key wait for is that of a large or slow transaction.
    void noteLongLock(const QByteArray &key) { m_queues.at(key).longLock = m_queues.at(key).lock; }
    /// Returns the clock of the oldest ballot whose round is under way, or the greatest number.
    [[nodiscard]] quint64 oldestBallot() const;
    /// Returns the partitions that have updates here.
    [[nodiscard]] const PartitionSet &busyPartitions() const { return m_busy; }

private:
    /// After this many rounds in a row without a decision, a key gets one round in each tick.
    static constexpr int kQuickRoundsMax = 4;

    struct Update : Job<WriteRequest>
    {
        qint64 deadlineMs = 0;
        RequestId arrived = 0;     ///< Counts the updates.
        WriteOutcome outcome = {}; ///< Its answer if the proposal is accepted.
        bool wasParked = false;
        bool isChange = false; ///< The proposal contains its change.

        [[nodiscard]] double shareOfTimeLeft(qint64 nowMs) const
        {
            return static_cast<double>(deadlineMs - nowMs) / std::max(what.timeoutMs, 1);
        }
    };
    using Updates = std::list<Update>;
    /// The updates of a key.
    struct Queue
    {
        enum class State : quint8 { InLine, InRound, InBackoff, Parked };

        Updates waiting = {};
        Updates proposed = {};
        State state = State::InLine;
        int rounds = 0;                ///< The rounds since the last decision.
        RequestId begunUpTo = 0;       ///< The last update that those rounds were begun for.
        Effort effort = Effort::Light; ///< Its lane.
        qsizetype weight = 0;          ///< The weight of its current round.
        qsizetype valueBytes = 0;      ///< Here, when the key has lined up.
        quint8 partition = 0;
        quint64 ballotClock = 0; ///< Of its current round. 0: that has no ballot.
        Updates parked = {};
        Attempt lock = {};                    ///< The lock that they wait for.
        std::optional<Attempt> longLock = {}; ///< See noteLongLock().
        Version lockVersion = {};             ///< The record that had it.
        bool wakes = false; ///< That lock may be gone, so the next round takes them again.
    };
    using Queues = std::map<QByteArray, Queue>;
    /// The rounds of one Effort.
    struct Lane
    {
        TurnLine line = {}; ///< A key can be in it several times, or have left it.
        qsizetype weight = 0;
    };
    /// A round whose functions run on another thread.
    struct Computation
    {
        Queues::iterator at;
        Found found;
        quint64 layout = 0; ///< Placement::hash() when the record was found.
        UpdateRound round;
        std::vector<RequestId> updates = {}; ///< Their numbers, see Update::arrived.
        /// The results, in the same order. The other thread fills them, until Computed arrives.
        std::shared_ptr<std::deque<UpdateRound::Step>> steps = {};
    };
    /// What runRound() collects for the proposal of a round.
    struct Proposal
    {
        const Found &found;
        UpdateRound &round;
        bool keepsValue = true;
        bool hasHistory = false;
        bool hasOwnValue = true; ///< Whether the round can be proposed as it is.
        std::vector<Revision> revisions = {};

        [[nodiscard]] Version oldVersion() const
        {
            return found.outcome.record ? found.outcome.record->version : Version{};
        }
        [[nodiscard]] bool hasBallot() const
        {
            return found.promised && oldVersion().clock < found.promised->clock;
        }
    };
    /// Returns the result of the first update that waits, or nothing if the round has to end.
    using NextStep = std::function<std::optional<UpdateRound::Step>(const Update &first)>;

    // update_lanes.cpp
    void lineUp(Queues::iterator at, const Turn &turn);
    void begin(Queues::iterator at, const Turn &turn);
    [[nodiscard]] std::optional<WriteOutcome>
    refusalToBegin(const Queue &queue, const Update &update, qint64 nowMs) const;
    void goOn(Queues::iterator at, const Turn &turn);
    void remove(Queues::iterator at);
    void unpark(Queue &queue);
    [[nodiscard]] bool isLockReplaced(Queues::const_iterator at) const;
    static WriteOutcome tooLate(const Update &update);

    // update_judge.cpp
    void ask(Queues::iterator at, const Turn &turn);
    void decide(Queues::iterator at, const Found &found, const Turn &turn);
    [[nodiscard]] std::size_t roundSizeOf(const Queue &queue, const Found &found) const;
    void compute(Queues::iterator at, std::size_t size, const Found &found, const Turn &turn);
    bool runRound(Queues::iterator at, UpdateRound &round, const NextStep &nextStep,
                  const Found &found, const Turn &turn);
    static void parkFirst(Queue &queue, const Proposal &proposal);
    [[nodiscard]] std::optional<WriteOutcome> answerWithoutProposal(const Update &update,
                                                                    UpdateRound::Step &step,
                                                                    const Proposal &proposal,
                                                                    const Turn &turn) const;
    static void proposeFirst(Queue &queue, UpdateRound::Step &step, Proposal &proposal);
    bool propose(Queues::iterator at, const Proposal &proposal, const Turn &turn);
    [[nodiscard]] std::optional<WriteOutcome> refusalToStore(const WriteRequest &options,
                                                             const Record &next, bool keepsValue,
                                                             const Turn &turn) const;
    [[nodiscard]] WriteRequest optionsOf(const Updates &updates, const Turn &turn) const;
    void finishRound(Queues::iterator at, const WriteOutcome &stored, const Turn &turn);
    [[nodiscard]] WriteOutcome undecided(const QByteArray &key) const;
    static void answerFirst(Queue &queue, Updates &updates, WriteOutcome outcome, const Turn &turn);
    /// Lets the updates of a round wait for the next one. No proposal may contain their changes.
    static void putBack(Queue &queue)
    {
        // They came before the parked ones, which may wait for a lock that they have made.
        queue.wakes |= !queue.proposed.empty() && !queue.parked.empty();
        Updates &front = queue.wakes ? queue.parked : queue.waiting;
        front.splice(front.begin(), queue.proposed);
    }
    Lane &laneOf(const Queue &queue) { return m_lanes[static_cast<std::size_t>(queue.effort)]; }

    Replicator &m_replicator;
    const Homes &m_homes;
    const ClusterMemory &m_memory;
    Refusal m_refusal;
    Queues m_queues;
    std::array<Lane, kEfforts> m_lanes = {};
    std::map<Ticket, Computation> m_computations;
    std::array<int, kPartitionCount> m_queueCounts = {};
    PartitionSet m_busy;
    std::vector<Question> m_questions;
    RequestId m_lastId = 0;
};

} // namespace dynakv::core
