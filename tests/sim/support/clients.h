// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/sim/support/sim_questions.h"

namespace dynakv::sim {

using Counts = std::map<QByteArray, int>;

/// Six clients that send random requests to random nodes, and check the answers afterwards.
class Clients
{
public:
    static constexpr int kTransactionMs = 3000;

    virtual ~Clients() = default;
    Q_DISABLE_COPY_MOVE(Clients)

    /// Takes the answers. An idle client sends its next request after \a thinkMs on average. Call
    /// it once a millisecond. Returns false when all requests have ended.
    bool proceed(int thinkMs);
    /// Reads all keys in a healthy cluster. Returns the error, or nothing.
    virtual QByteArray check() = 0;

protected:
    /// Takes the answer to a request. Returns false while there is none.
    using Poll = std::function<bool()>;

    Clients(SimCluster &cluster, Counts &counts)
        : m_cluster(cluster)
        , m_counts(counts)
    {
    }

    int random(int bound) { return m_cluster.randomBelow(bound); }
    /// Runs the cluster until \a poll has its answer.
    void finish(const Poll &poll);

    SimCluster &m_cluster;
    Counts &m_counts;

private:
    struct Client
    {
        Poll poll = {};
        qint64 beganMs = 0;
    };

    virtual Poll begin(int node) = 0;
    [[nodiscard]] virtual bool hasMore() const = 0;

    std::array<Client, 6> m_clients = {};
    int m_node = 0; ///< That of the last request.
};

} // namespace dynakv::sim
