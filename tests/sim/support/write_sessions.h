// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/sim/support/sim_cluster.h"

#include <array>
#include <map>
#include <vector>

namespace dynakv::sim {

/// Clients that write a key several times in a row, each time through a random node, and wait for
/// each answer before they write again.
///
/// All writes are quorum writes. An acknowledged write must never be replaced by an earlier write
/// of the same client, whatever their versions are. A refused write must never be stored. A write
/// with an unknown outcome may take effect at any time.
class WriteSessions
{
public:
    /// The clients use the first \a nodes machines.
    WriteSessions(SimCluster &cluster, int nodes)
        : m_cluster(cluster)
        , m_nodes(nodes)
    {
    }

    /// Lets each client continue whose last request was answered or took too long.
    void proceed();
    /// Checks the value of every key, once all nodes are equal.
    void checkEverywhere();

    /// Describes the first error. Empty if there was none.
    [[nodiscard]] const QByteArray &wrong() const { return m_wrong; }
    [[nodiscard]] const std::map<QByteArray, int> &counts() const { return m_counts; }

private:
    enum class Outcome : quint8 { Open, Acknowledged, Refused, Unknown };
    struct Write
    {
        size_t result = 0;
        bool isGivenUp = false; ///< The client gave up, or the node was down.
    };
    struct Client
    {
        QByteArray key = {};
        qint64 beganMs = 0;
        std::optional<size_t> read = {}; ///< A quorum read that follows the last write.
    };
    static constexpr size_t kClients = 3;

    [[nodiscard]] Outcome outcomeOf(const Write &write) const;
    void writeNext(size_t number);
    void checkRead(const Client &client);
    void check(const QByteArray &key, const std::optional<core::Record> &record, const char *where);
    [[nodiscard]] QByteArray historyOf(const QByteArray &key) const;

    SimCluster &m_cluster;
    int m_nodes;
    std::array<Client, kClients> m_clients = {};
    std::map<QByteArray, std::vector<Write>> m_writes; ///< By key, in the client's order.
    QByteArray m_wrong;
    std::map<QByteArray, int> m_counts;
};

} // namespace dynakv::sim
