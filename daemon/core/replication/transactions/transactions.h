// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/transactions/slot_pool.h"

#include <list>
#include <memory>
#include <set>

namespace dynakv::core {

/// Coordinates the transactions of this node's clients: two-phase commit on top of updates and
/// quorum reads, which are linearizable. The rules and their numbers are those of
/// docs/decisions/0053-transactions.md. An attempt takes these steps:
///
/// - **Lock** all keys, which returns their values (rules 1 and 2).
/// - **Run** the function on them (rule 3).
/// - **Check** by quorum reads that all locks are still there (rule 4).
/// - **Commit** with one update of a slot (rule 5).
/// - **Finish** each key, and answer the client (rule 6).
///
/// Once a commit is sent, no key is released without the answer of the slot. If the time is up, the
/// rest is left to LockSettler. Transactions that share a key wait in a line, in their order.
class Transactions : Part
{
public:
    Transactions(const NodeContext &node, HybridClock &clock, StepSender &sender,
                 const WriteGate &gate)
        : Part(node)
        , m_clock(clock)
        , m_sender(sender)
        , m_gate(gate)
    {
    }

    /// Stands in for the function of a request. It may take several turns, and then gives a result
    /// without changes. Until then the keys stay locked.
    using Task =
        std::function<void(std::function<void(TransactionResult, const Turn &)>, const Turn &)>;

    void add(Job<TransactionRequest> request, const Turn &turn, Task task = {});
    /// Returns false if \a computed is not for a transaction.
    bool computed(const Computed &computed, const Turn &turn);
    /// Ends the transactions whose time is up.
    void tick(const Turn &turn);

    [[nodiscard]] bool hasOpen() const { return !m_open.empty(); }
    [[nodiscard]] qint64 commitCount() const { return m_commitCount; }
    /// Counts the attempts that have ended because of another request.
    [[nodiscard]] qint64 conflictCount() const { return m_conflictCount; }

private:
    struct Open : Job<TransactionRequest>
    {
        RequestId id = 0;
        Task task = {};
        qint64 deadlineMs = 0;
        std::set<QByteArray> keys = {};
        bool isInLines = false;
        std::size_t linesAhead = 0;        ///< The lines in which another transaction is before it.
        std::set<QByteArray> waitsAt = {}; ///< The keys that an attempt asks for one by one.
        int readPasses = 0;
        quint64 purgeLimit = 0; ///< See NodeContext, from when the last pass began.
        std::optional<Attempt> attempt = {};
        std::vector<QByteArray> mayHold = {}; ///< The keys that the attempt may have locked.
        TransactionInput input = {};
        TransactionResult result = {};
        std::optional<Commit> commit = {}; ///< Set when it is sent.
        bool isCommitted = false;
        bool isEnded = false;
    };
    using Transaction = std::shared_ptr<Open>;

    // transactions.cpp
    void begin(const Transaction &open, const Turn &turn);
    void readWithoutLocks(const Transaction &open, const Turn &turn);
    void enterLines(const Transaction &open, const Turn &turn);
    void leaveLines(Open &open);
    void run(const Transaction &open, const Turn &turn);
    void hasRun(const Transaction &open, const Turn &turn);
    void end(const Transaction &open, WriteOutcome written, const Turn &turn,
             bool isBeyondLimit = false);
    void endBeyond(const Transaction &open, const char *what, const Turn &turn);
    [[nodiscard]] static WriteRequest optionsOf(const Open &open, const Turn &turn);

    // attempts.cpp
    void beginAttempt(const Transaction &open, const Turn &turn);
    void lockNext(const Transaction &open, const Turn &turn);
    void locked(const Transaction &open, const std::vector<QByteArray> &keys,
                const WriteGroup::Outcome &outcomes, const Turn &turn);
    void check(const Transaction &open, const Turn &turn);
    [[nodiscard]] std::optional<WriteOutcome> refusalOfChanges(const Open &open,
                                                               const Turn &turn) const;
    void commit(const Transaction &open, const Turn &turn);
    void sendCommit(const Transaction &open, const Turn &turn);
    void finish(const Transaction &open, const Turn &turn);
    void endAttempt(Open &open, const Turn &turn);
    void release(const Attempt &attempt, const std::vector<QByteArray> &keys, const Turn &turn,
                 std::optional<qint64> sinceMs = {});
    void failed(const Transaction &open, const WriteOutcome &outcome, const Turn &turn);
    void tryAgain(const Transaction &open, const Turn &turn, std::vector<QByteArray> denied = {});

    HybridClock &m_clock;
    StepSender &m_sender;
    const WriteGate &m_gate;
    SlotPool m_slots{m_node, m_sender};
    std::map<RequestId, Transaction> m_open;
    std::map<QByteArray, std::list<Transaction>> m_lines;
    /// The runs on another thread, which fills the result.
    std::map<Ticket, std::pair<Transaction, std::shared_ptr<TransactionResult>>> m_computations;
    RequestId m_lastId = 0;
    qint64 m_commitCount = 0;
    qint64 m_conflictCount = 0;
};

} // namespace dynakv::core
