// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/single_node.h"

#include "daemon/core/repair/catch_up.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {

bool hasUnusedCluster(const PersistedState &state, qint64 keys)
{
    return state.clusterId != 0 && state.isSound() && !state.isForgotten && state.founders == 0 &&
           state.members.size() <= 1 && keys == 0;
}

void makeNew(PersistedState &state, NodeId id)
{
    state = {.node = id, .clockFloor = state.clockFloor, .revokedTokens = state.revokedTokens};
}

/// Returns whether this node has join addresses of others, and has never had another member. The
/// last member of a larger cluster keeps its cluster: its join addresses may be outdated.
bool SingleNode::wantsToJoin() const
{
    return m_node.members.all().size() == 1 && m_founding.hasOthers();
}

/// Returns whether others may join this node, although it wants to join too. If any two such nodes
/// could merge, the same list would give several clusters. So only one leads, once it has met all
/// nodes of the list: the one that started with the most keys.
bool SingleNode::leads() const
{
    const auto runs = [this](const auto &each) { return m_founding.hasMet(each.first); };
    return m_node.state.caughtUpOnce && m_founding.hasMetAll() &&
           std::ranges::none_of(m_leaders, runs);
}

void SingleNode::describe(Hello &hello, const Link &link, Time now) const
{
    hello.hasData = m_node.records.liveCount() > 0;
    hello.wantsToJoin = wantsToJoin() && m_node.links.strangerCount() == 0;
    hello.leadsSingles = hello.wantsToJoin && leads();
    hello.awaitsOthers = hello.wantsToJoin && !link.isOutgoing && !m_founding.hasMetAll();
    hello.keysAtStart = m_keysAtStart;
    hello.wallMs = now.wallMs;
    // The file can have tombstones that the table no longer has.
    hello.mayHaveDeletes = m_node.members.memberCount() <= 1 && m_node.links.byPeer().empty() &&
                           m_node.records.newestClock() != 0 &&
                           (m_node.saver.isPurging() || now.monoMs >= m_purgedUntilMs);
}

void SingleNode::met(const Link &link)
{
    const Hello &hello = *link.theirs;
    const QByteArray address = base::Endpoint{link.peerHost, hello.apiPort}.toString();
    // A machine that was emptied has another id.
    std::erase_if(m_leaders, [&](const auto &each) {
        return each.first != hello.node && each.second.contains(address);
    });
    if (hello.clusterId != 0 &&
        std::pair(hello.keysAtStart, hello.node) > std::pair(m_keysAtStart, m_node.state.node))
        m_leaders[hello.node].insert(address);
    else
        m_leaders.erase(hello.node);
}

void SingleNode::purge(const Link &link, Time now)
{
    if (!link.sent.mayHaveDeletes || !m_node.links.byPeer().empty() || m_node.saver.isPurging())
        return;
    // A busy node always has new deletes. Those after the purge count as made in the merged
    // cluster.
    m_purgedUntilMs = now.monoMs + 2 * Dialer::kRetryMsMax;
    // One fast clock must not cost values.
    const qint64 expiredMs = std::min(link.theirs->wallMs, now.wallMs);
    m_node.saver.purge({m_node.clock.next(now, m_node.records.newestClock()),
                        std::max(expiredMs, m_node.state.expiredMs)});
}

QByteArray SingleNode::whyNotServing(qint64 sinceStartMs) const
{
    if (!wantsToJoin() || leads())
        return {};
    if (m_leaders.empty())
        return sinceStartMs < CatchUp::kReturnGraceMs ? m_founding.detail() : QByteArray();
    // The few keys of a machine that was only tried out must not pass for those of the cluster.
    return m_founding.detail() + "; the node at " + *m_leaders.begin()->second.begin() +
           " has run alone too, and leads because it has at least as many keys. To serve the keys "
           "of this node now, restart it without join addresses";
}

QByteArray SingleNode::whyApart() const
{
    if (const auto join = m_founding.foreignJoin()) {
        return "has the join address " + m_node.config.join[*join].api.toString() +
               ", where another cluster runs; remove that address, or export the keys of one "
               "cluster and empty its data directories";
    }
    if (!wantsToJoin() || m_node.config.clusterSize == 1)
        return {};
    return "is still alone, although it has join addresses: " + m_founding.detail();
}

} // namespace dynakv::core
