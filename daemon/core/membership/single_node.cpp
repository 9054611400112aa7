// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/single_node.h"

#include "daemon/core/repair/catch_up.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {
namespace {

/// A busy node always has new deletes. So a merge may begin for this time after a purge.
constexpr qint64 kPurgeLastsMs = 5000;

QByteArray addressOf(const Link &link)
{
    return base::Endpoint{link.peerHost, link.theirs->apiPort}.toString();
}

} // namespace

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
    return m_node.state.caughtUpOnce && m_founding.hasMetAll() && !isAboutToJoin() &&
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
    hello.mayHaveDeletes = mayHaveDeletes(now.monoMs);
}

void SingleNode::met(const Link &link)
{
    const Hello &hello = *link.theirs;
    const QByteArray address = addressOf(link);
    // A machine that was emptied has another id. Behind a proxy, nodes that run share an address.
    std::erase_if(m_leaders, [&](const auto &each) {
        return !m_founding.hasMet(each.first) && each.second.contains(address);
    });
    if (hello.clusterId != 0 &&
        std::pair(hello.keysAtStart, hello.node) > std::pair(m_keysAtStart, m_node.state.node))
        m_leaders[hello.node].insert(address);
    else
        m_leaders.erase(hello.node);
}

/// Before the first purge, the file can have tombstones that the table no longer has.
bool SingleNode::mayHaveDeletes(qint64 nowMs) const
{
    const RecordSource &records = m_node.records;
    if (m_node.members.memberCount() > 1 || !m_node.links.byPeer().empty())
        return false;
    if (m_isPurging)
        return true;
    const bool isUnchanged =
        records.newestClock() <= m_purgedClock && records.recordCount() == records.liveCount();
    return !isUnchanged && (m_purgedClock == 0 || nowMs - m_purgedMs >= kPurgeLastsMs);
}

void SingleNode::prepareMerge(const Link &link, bool yields, Time now)
{
    Merge &merge = m_merges.try_emplace(link.theirs->node, Merge{now.monoMs}).first->second;
    merge = {merge.beganMs, now.monoMs, yields, addressOf(link),
             link.dialled ? link.dialled : merge.dialled};
    m_node.dialer.outdate();
    if (!mayHaveDeletes(now.monoMs) || (m_isPurging && !m_node.saver.isFailing()))
        return;
    m_isPurging = true;
    m_purgedClock = m_node.clock.next(now, m_node.records.newestClock());
    // One fast clock must not cost values.
    const qint64 expiredMs = std::min(link.theirs->wallMs, now.wallMs);
    m_node.saver.purge({m_purgedClock, std::max(expiredMs, m_node.state.expiredMs)});
}

void SingleNode::stayedApart(const Link &link, qint64 nowMs)
{
    const std::vector<quint64> &invited = link.theirs->invited;
    const bool hasSameList =
        link.sent.joinHash != 0 && std::ranges::count(invited, link.sent.joinHash) > 0;
    if (invited.empty() || (m_node.members.all().size() > 1 && !hasSameList))
        return;
    if (m_dialledBy.isEmpty())
        m_dialledBy = addressOf(link);
    m_dialledMs = nowMs;
}

void SingleNode::merged()
{
    if (m_node.members.all().size() == 1)
        m_dialledBy.clear();
    std::erase_if(m_merges, [](const auto &each) { return each.second.yields; });
}

void SingleNode::proceed(qint64 nowMs)
{
    if (m_isPurging && !m_node.saver.isPurging()) {
        m_isPurging = false;
        m_purgedMs = nowMs;
    }
    if (nowMs - m_dialledMs > 2 * Dialer::kForeignRetryMs)
        m_dialledBy.clear();
    const auto isGone = [nowMs](const auto &each) {
        return nowMs - each.second.heardMs > Founding::kFreshMs;
    };
    if (std::erase_if(m_merges, isGone) > 0)
        m_node.dialer.outdate();
}

bool SingleNode::isAboutToJoin() const
{
    return std::ranges::any_of(m_merges, [](const auto &each) { return each.second.yields; });
}

bool SingleNode::awaitsMergeAt(const Dialer::Key &target) const
{
    return std::ranges::any_of(m_merges,
                               [&](const auto &each) { return each.second.dialled == target; });
}

/// Names a merge that has waited for \a waitedMsMin or longer. Empty: there is none.
QByteArray SingleNode::mergeDetail(qint64 waitedMsMin) const
{
    for (const auto &[peer, merge] : m_merges) {
        if (merge.heardMs - merge.beganMs >= waitedMsMin)
            return "waiting to form one cluster with " + merge.address +
                   ": one of both has to write to its disk first";
    }
    return {};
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
               ", where another cluster runs; remove that address, or see \"There are two "
               "clusters\" in docs/recovery.md";
    }
    if (const QByteArray detail = mergeDetail(kPurgeLastsMs); !detail.isEmpty())
        return "is " + detail;
    if (!m_dialledBy.isEmpty() && m_node.members.all().size() > 1) {
        return "has the same join addresses as another cluster, which has a member at " +
               m_dialledBy + "; see \"There are two clusters\" in docs/recovery.md";
    }
    if (!m_dialledBy.isEmpty() && !wantsToJoin()) {
        return "serves alone, but the cluster of " + m_dialledBy +
               " looks for a member here; to join it, restart this node with that address as JOIN. "
               "Otherwise give this node another address, or remove it from that cluster and its "
               "JOIN";
    }
    if (!wantsToJoin() || m_node.config.clusterSize == 1)
        return {};
    return "is still alone, although it has join addresses: " + m_founding.detail();
}

} // namespace dynakv::core
