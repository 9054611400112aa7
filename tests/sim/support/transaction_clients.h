// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/sim/support/clients.h"
#include "tests/sim/support/serial_order.h"

#include <deque>

namespace dynakv::sim {

/// Clients that send transactions and other requests for the four keys below one prefix, and keep
/// the history for the checker.
class TransactionClients : public Clients
{
public:
    enum class Use : quint8 {
        Mixed, ///< Also plain writes, updates, expiry and deletions by prefix.
        Whole, ///< Each write gives all keys one value. So no read may find two, even with a lease.
    };

    TransactionClients(SimCluster &cluster, QByteArray prefix, Use use, Counts &counts)
        : Clients(cluster, counts)
        , m_prefix(std::move(prefix))
        , m_use(use)
    {
    }

    QByteArray check() override;

private:
    struct SnapshotRead
    {
        qint64 beganMs = 0;
        std::shared_ptr<std::optional<core::SnapshotOutcome>> opened = {};
        std::optional<std::size_t> page = {}; ///< The one that is under way.
        std::optional<QByteArray> after = {};
        serial::Values values = {};
    };

    [[nodiscard]] QByteArray keyOf(std::size_t key) const
    {
        return m_prefix + QByteArray::number(key);
    }
    [[nodiscard]] bool hasMore() const override { return m_operations.size() < 70; }
    std::vector<std::size_t> someKeys();
    serial::Operation &addOperation();
    void end(serial::Operation &operation, const char *what, WriteStatus status);
    Poll begin(int node) override;
    Poll change(int node, const std::vector<std::size_t> &keys);
    Poll readTogether(int node, const std::vector<std::size_t> &keys);
    Poll transact(int node, core::TransactionRequest request, const std::vector<std::size_t> &keys,
                  const std::map<std::size_t, core::Change> &changes);
    Poll read(int node, std::size_t key);
    Poll write(int node, std::size_t key);
    Poll deleteByPrefix(int node);
    Poll readWithLease(int node);
    Poll readPlainly(int node);
    Poll readSnapshot(int node);
    /// Returns whether the snapshot has been read, or has failed.
    bool readPage(SnapshotRead &read);
    void checkWhole(const std::vector<serial::Value> &values, const char *what);

    QByteArray m_prefix;
    Use m_use;
    std::deque<serial::Operation> m_operations;
    std::vector<SnapshotRead> m_snapshots; ///< The complete ones.
    std::set<serial::Value> m_expiring;
    serial::Value m_lastValue = 0;
    int m_deletions = 0;
    QByteArray m_wrong;
};

} // namespace dynakv::sim
