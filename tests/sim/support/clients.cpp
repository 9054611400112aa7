// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/clients.h"

namespace dynakv::sim {

bool Clients::proceed(int thinkMs)
{
    const bool maySend = hasMore();
    bool hasBegun = false;
    for (Client &client : m_clients) {
        if (client.poll) {
            const bool isLost = m_cluster.nowMs() - client.beganMs > kTransactionMs + 500;
            m_counts["no answer"] += isLost ? 1 : 0;
            if (isLost || client.poll())
                client = {};
        } else if (maySend && (random(thinkMs) == 0 || (hasBegun && random(3) == 0))) {
            // Only the transactions of one node can share an attempt.
            m_node = random(2) == 0 ? m_node : random(m_cluster.count());
            const int node = m_node;
            if (isReady(m_cluster, node) || (m_cluster.isRunning(node) && random(10) == 0))
                client = {begin(node), m_cluster.nowMs()};
            hasBegun = true;
        }
    }
    return maySend ||
           std::ranges::any_of(m_clients, [](const Client &each) { return bool(each.poll); });
}

void Clients::finish(const Poll &poll)
{
    m_cluster.runUntil(kTransactionMs + 500,
                       [&poll, isOver = false]() mutable { return isOver = isOver || poll(); });
}

} // namespace dynakv::sim
