// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/sim/support/serial_order.h"
#include "tests/sim/support/sim_questions.h"

#include <deque>

namespace dynakv::sim {

/// Clients that send transactions and other requests for the four keys below one prefix, and keep
/// the history for the checker.
class TransactionClients
{
public:
    enum class Use : quint8 {
        Mixed, ///< Also plain writes, updates, expiry and deletions by prefix.
        Whole, ///< Each write gives all keys one value. So no read may find two, even with a lease.
    };
    using Counts = std::map<QByteArray, int>;

    TransactionClients(SimCluster &cluster, QByteArray prefix, Use use, Counts &counts)
        : m_cluster(cluster)
        , m_prefix(std::move(prefix))
        , m_use(use)
        , m_counts(counts)
    {
    }

    /// Takes the answers. An idle client sends its next request after \a thinkMs on average. Call
    /// it once a millisecond. Returns false when all requests have ended.
    bool proceed(int thinkMs);
    /// Reads all keys at each node of a healthy cluster. Returns the error, or nothing.
    QByteArray check();

private:
    /// Takes the answer to a request. Returns false while there is none.
    using Poll = std::function<bool()>;
    struct Client
    {
        Poll poll = {};
        qint64 beganMs = 0;
    };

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
    int random(int bound) { return m_cluster.randomBelow(bound); }
    std::vector<std::size_t> someKeys();
    serial::Operation &addOperation();
    void end(serial::Operation &operation, const char *what, WriteStatus status);
    Poll begin(int node);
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

    SimCluster &m_cluster;
    QByteArray m_prefix;
    Use m_use;
    Counts &m_counts;
    std::array<Client, 6> m_clients = {};
    int m_node = 0; ///< That of the last request.
    std::deque<serial::Operation> m_operations;
    std::vector<SnapshotRead> m_snapshots; ///< The complete ones.
    std::set<serial::Value> m_expiring;
    serial::Value m_lastValue = 0;
    int m_deletions = 0;
    QByteArray m_wrong;
};

} // namespace dynakv::sim
