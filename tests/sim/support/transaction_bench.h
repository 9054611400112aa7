// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/sim/support/sim_questions.h"

namespace dynakv::sim {

inline std::vector<QByteArray> twoKeys()
{
    return {"p/a", "p/b"};
}

inline std::vector<QByteArray> manyKeys(std::size_t count)
{
    std::vector<QByteArray> keys(count);
    std::ranges::generate(keys, [i = 0]() mutable { return keyOf(i++); });
    return keys;
}

/// Gives all \a keys one value, or deletes them if that is empty.
inline core::TransactionRequest settingAll(const std::vector<QByteArray> &keys,
                                           const QByteArray &value)
{
    return {keys, [keys, value](const core::TransactionInput &) {
                core::TransactionResult result;
                for (const QByteArray &key : keys)
                    result.changes[key] = {value.isEmpty() ? core::Change::Kind::Delete
                                                           : core::Change::Kind::Value,
                                           value};
                return result;
            }};
}

/// Three nodes or more, and the keys of twoKeys() with the value `0`.
struct TransactionBench : SimCluster
{
    explicit TransactionBench(quint64 seed = 1, qint64 memoryBytes = 0, int nodes = 3)
        : SimCluster(seed)
    {
        setPurgeDelay(1000);
        setCopies(3);
        for (int node = 0; node < nodes; ++node)
            setMemoryMax(addNode(std::vector<int>(node == 0 ? 0 : 1, 0)), memoryBytes);
        startAll();
        converges(*this);
        run(5000);
        for (const QByteArray &key : twoKeys())
            succeeds(*this, put(0, key, "0", kAll));
    }

    core::TransactionOutcome ended(std::size_t transaction)
    {
        until([&] { return transactionOutcome(transaction).has_value(); });
        return transactionOutcome(transaction)
            .value_or(core::TransactionOutcome{{WriteStatus::Failed}});
    }
    WriteStatus statusOf(int node, const core::TransactionRequest &request)
    {
        return ended(transact(node, request)).written.status;
    }
    /// Stops in the millisecond in which \a condition holds, or after a minute.
    bool until(const std::function<bool()> &condition)
    {
        for (int ms = 0; ms < 60'000 && !condition(); ++ms)
            run(1);
        return condition();
    }
    /// Whether a slot on \a node has a commit.
    [[nodiscard]] bool hasCommit(int node) const
    {
        return std::ranges::any_of(records(node).locks({}), core::isSlotKey, &core::HeldLock::key);
    }
    /// Begins a transaction at node 0 whose function takes \a ms. Returns when all nodes have its
    /// locks.
    std::size_t beginSlowly(core::TransactionRequest request, qint64 ms)
    {
        setComputeMs([left = ms](core::Effort) mutable { return std::exchange(left, 1); });
        request.effort = core::Effort::Short;
        request.timeoutMs = 9000;
        const std::size_t transaction = transact(0, request);
        run(80);
        return transaction;
    }
    /// Reads the keys of twoKeys() one after the other.
    QByteArray pairAt(int node)
    {
        QByteArray values;
        for (const QByteArray &key : twoKeys()) {
            const core::ReadOutcome outcome = readOutcomeOf(*this, read(node, {key, kQuorum}));
            values += outcome.status != ReadStatus::Done            ? "?"
                      : outcome.record && outcome.record->isLive(0) ? outcome.record->value
                                                                    : "-";
        }
        return values;
    }
};

} // namespace dynakv::sim
