// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/transactions/slot_pool.h"
#include "daemon/core/replication/transactions/workspace.h"
#include "daemon/core/replication/writes/write_gate.h"

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include <list>
#include <memory>
#include <set>

namespace dynakv::core {

/// Coordinates the transactions of this node's clients: two-phase commit on top of updates and
/// quorum reads, which are linearizable. The rules and their numbers are those of
/// docs/decisions/0053-transactions.md. The transactions that wait **join** one attempt (rule 13),
/// which takes these steps:
///
/// - **Lock** the declared keys, which returns their records (rules 1 and 2).
/// - **Run** the functions in their order, and lock the other keys that they use (rules 3 and 14).
/// - **Check** by quorum reads that all locks are still there (rule 4).
/// - **Commit** with one update of a slot (rule 5).
/// - **Finish** each key, and answer the clients (rule 6).
///
/// An attempt has one step under way at a time, and proceed() chooses the next. A transaction that
/// cannot have a key **leaves** for a later attempt (rule 15). Once a commit is sent, no key is
/// released without the answer of the slot. If the time is up, the rest is left to LockSettler.
class Transactions : Part
{
public:
    Transactions(const NodeContext &node, HybridClock &clock, StepSender &sender,
                 const WriteGate &gate, const Homes &homes, const Leases &leases)
        : Part(node)
        , m_clock(clock)
        , m_sender(sender)
        , m_gate(gate)
        , m_slots(node, sender, homes, leases)
    {
    }

    void add(Job<TransactionRequest> request, const Turn &turn);
    /// Returns false if \a computed is not for a transaction.
    bool computed(const Computed &computed, const Turn &turn);
    /// Ends the transactions whose time is up.
    void tick(const Turn &turn);

    [[nodiscard]] bool hasOpen() const { return !m_open.empty(); }
    /// Returns shortIdOf() each attempt whose locks may stay for longer than usual (rule 8).
    [[nodiscard]] const std::vector<quint64> &longAttempts() const { return m_longAttempts; }
    /// Returns whether those have changed since the last call.
    bool takeReport() { return std::exchange(m_hasReport, false); }
    /// Counts the transactions with changes, and the attempts in which they have committed.
    [[nodiscard]] qint64 commitCount() const { return m_commitCount; }
    [[nodiscard]] qint64 attemptCount() const { return m_attemptCount; }
    /// Counts how often a transaction has waited or begun again because of another request.
    [[nodiscard]] qint64 conflictCount() const { return m_conflictCount; }

private:
    using Status = WriteOutcome::Status;
    /// What keeps a transaction from ending. The error at its time-out names it.
    enum class Obstacle : quint8 { Load, Transactions, PlainWrites, Members, Level };
    enum class Stage : quint8 { Open, Sent, Committed, Ended };
    struct Joint;
    struct Open : Job<TransactionRequest>
    {
        RequestId id = 0;
        qint64 sinceMs = 0;
        qint64 extraMs = 0; ///< What its size adds to its time-out.
        Stage stage = Stage::Open;
        Obstacle obstacle = Obstacle::Load;
        Obstacle leftFor = Obstacle::Load;     ///< Why it has left its last attempt.
        std::vector<QByteArray> declared = {}; ///< Sorted, each once.
        qsizetype bytes = 0;                   ///< With the values of those keys at this node.
        std::set<QByteArray> denied = {};      ///< Keys that another attempt had.
        int leaves = 0;
        bool hasWaited = false;       ///< For an attempt of this node.
        bool hasWaitedAtHome = false; ///< For a lock.
        bool isPaused = false; ///< It joins no attempt before the next tick.
        Workspace::Run run = {};
        bool hasSpace = false;           ///< The members have space for the changes of that run.
        TransactionOutcome success = {}; ///< Its answer from Stage::Committed on.

        [[nodiscard]] qint64 deadlineMs() const { return sinceMs + what.timeoutMs + extraMs; }
        [[nodiscard]] bool declares(const QByteArray &key) const
        {
            return std::ranges::binary_search(declared, key);
        }
    };
    using Transaction = std::shared_ptr<Open>;
    using Place = Workspace::Place;

    /// An attempt, and the transactions that share it.
    struct Joint
    {
        enum class Phase : quint8 {
            Forming,  ///< It has sent nothing yet.
            Locking,  ///< It asks for the declared keys.
            Running,  ///< No transaction can join any more.
            Decided,  ///< It has given up its keys at this node.
            Unlocked, ///< It is one transaction that tries to read without locks.
        };

        Workspace space;
        Phase phase = Phase::Forming;
        std::vector<Transaction> members = {};
        Effort effort = Effort::Light;
        std::size_t keyCount = 0; ///< These two are the sums for the members that have joined.
        qsizetype bytes = 0;
        std::vector<QByteArray> claimed = {}; ///< Its entries in m_claims.
        std::optional<Attempt> attempt = {};
        QByteArray waitsAt = {}; ///< The key that it waits for, or will. All members need it.
        std::size_t window = kGroupWritesMax; ///< How many declared keys it asks for at once.
        int ticks = 0;
        quint64 lockClock = 0; ///< The greatest clock of its locks.
        /// Why each unusable key is that. ConditionFailed: it was denied. Failed: its lock is lost.
        std::map<QByteArray, WriteOutcome> failures = {};
        int checks = 0;
        int differences = 0;     ///< Rule 10: how often a pass has differed from the one before.
        int discoveries = 0;     ///< Rule 10: how often a run has used further keys.
        bool isSnapshot = false; ///< Rule 10: the last two agree.
        quint64 passLimit = 0;   ///< NodeContext::purgeLimit() when the last pass began.
        quint64 unsureClock = 0; ///< When a check began that a purge has made unsure. 0: none.
        std::shared_ptr<const Commit> commit = {};
        bool isInDoubt = false; ///< A commit was sent, and its outcome is unknown.
        std::vector<std::size_t> unfinished = {}; ///< Indexes of Commit::entries.
    };
    using Shared = std::shared_ptr<Joint>;

    // transactions.cpp
    void begin(const Transaction &open, const Turn &turn);
    void declare(Open &open, const std::vector<QByteArray> &keys) const;
    static void allowTimeFor(Open &open, std::size_t keys, qsizetype bytes);
    static void allowTime(Open &open, qint64 extraMs);
    void end(const Transaction &open, TransactionOutcome outcome, const Turn &turn);
    void endBeyond(const Transaction &open, const QByteArray &limit, const Turn &turn);
    void timeOut(const Transaction &open, const Turn &turn);
    void reportLongAttempts();
    [[nodiscard]] bool mayJoin() const { return m_node.featureLevel >= kJoinLevel; }
    [[nodiscard]] static WriteRequest optionsOf(const Joint &joint, const Turn &turn);

    // joining.cpp
    void lineUp(const Transaction &open, const Turn &turn);
    bool place(const Transaction &open);
    void placeSoon();
    [[nodiscard]] QByteArray contendedKeyOf(const Open &open) const;
    [[nodiscard]] bool takes(const Joint &joint, const Open &open, const QByteArray &awaited) const;
    [[nodiscard]] bool hasRoomFor(Effort effort) const;
    Shared newJoint(Joint::Phase phase);
    void claim(Joint &joint, const Open &open);
    void dropClaims(Joint &joint);
    bool givesUp(const Transaction &open, const Turn &turn);
    void leave(const Transaction &open, Obstacle obstacle, const Turn &turn);
    static bool removeIf(Joint &joint, const std::function<bool(const Transaction &)> &goes);

    // attempts.cpp
    void proceed(const Shared &joint, const Turn &turn);
    StepSender::Task thenProceed(const Shared &joint);
    bool run(const Shared &joint, const Turn &turn);

    bool review(Joint &joint, const Turn &turn);
    bool lacksKey(const Joint &joint, const Transaction &open, const std::vector<Place> &keys,
                  const Turn &turn);
    bool isBeyondLimits(const Joint &joint, const Transaction &open, const Turn &turn);
    [[nodiscard]] static std::vector<Place> usedKeys(Joint &joint);
    void fetch(const Shared &joint, const Turn &turn);
    void fetchPages(const Shared &joint, int timeoutMs, const Turn &turn);
    void check(const Shared &joint, std::vector<Place> keys, const Turn &turn);
    void endJoint(const Shared &joint, const Turn &turn);

    // locking.cpp
    bool lockDeclared(const Shared &joint, const Turn &turn);
    void waitFor(const Shared &joint, Place key, quint64 declaredMark, const Turn &turn);
    void takeDenials(Joint &joint, const std::vector<Place> &asked, const Turn &turn);
    void lock(const Shared &joint, const std::vector<Place> &keys, bool waits,
              StepSender::Task then, const Turn &turn);
    void takeSlot(const Shared &joint, const Turn &turn);
    static void giveUp(Joint &joint, Place key, WriteOutcome why);
    void releaseHeld(Joint &joint, const Turn &turn);
    void release(const Attempt &attempt, std::vector<QByteArray> keys, const Turn &turn,
                 std::optional<qint64> untilMs = {});

    // committing.cpp
    [[nodiscard]] std::optional<WriteOutcome>
    refusalForSpace(const Open &open, qsizetype earlierBytes, const Turn &turn) const;
    void commit(const Shared &joint, const Turn &turn);
    void storeNewPages(const Shared &joint, Commit pages, const Turn &turn);
    void sendCommit(const Shared &joint, const Turn &turn);
    void committed(const Shared &joint, const WriteOutcome &stored, const Turn &turn);
    void finish(const Shared &joint, const Turn &turn);

    // reading.cpp
    void readWithoutLocks(const Transaction &open, const Turn &turn);
    void proceedWithoutLocks(const Shared &joint, const Turn &turn);
    void readPass(const Shared &joint, const Turn &turn);
    void takeLocksInstead(const Shared &joint, const Turn &turn);

    HybridClock &m_clock;
    StepSender &m_sender;
    const WriteGate &m_gate;
    SlotPool m_slots;
    std::map<RequestId, Transaction> m_open;
    std::map<RequestId, Transaction> m_waiting;    ///< Those that wait for an attempt.
    absl::btree_set<QByteArray> m_awaited;         ///< Their declared keys.
    std::list<Shared> m_joints;                    ///< The attempts that are not decided.
    absl::btree_map<QByteArray, Joint *> m_claims; ///< The attempt that has each declared key.
    absl::btree_set<QByteArray>
        m_hotKeys; ///< Several transactions have waited for them the last time.
    bool m_placesSoon = false;
    std::map<Ticket, Shared> m_computations;
    std::list<std::weak_ptr<Joint>> m_withSlots;
    std::vector<quint64> m_longAttempts;
    bool m_hasReport = false;
    RequestId m_lastId = 0;
    quint64 m_nonces = 0;
    qint64 m_commitCount = 0;
    qint64 m_attemptCount = 0;
    qint64 m_conflictCount = 0;
};

} // namespace dynakv::core
