// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"
#include "shared/base/endpoint.h"

#include <chrono>
#include <vector>

namespace dynakv::client {

/// Returns the addresses of the members in \a status, which is the answer of the node \a asked.
/// Members that are down come last.
std::vector<base::Endpoint> addressesOf(const base::api::ClusterStatus &status,
                                        const base::Endpoint &asked);

/// Returns whether the node of \a status reaches no majority, or not a member that is up.
bool isCutOff(const base::api::ClusterStatus &status);
/// Returns whether the node of \a status serves, and gets the writes of the other members.
bool isCurrent(const base::api::ClusterStatus &status);
/// Returns whether \a member may miss writes, as another member sees it.
bool mayLackWrites(const base::api::MemberStatus &member);

/// The nodes that a client knows, up to a limit, and the order in which it asks them.
class NodeList
{
public:
    using Time = std::chrono::steady_clock::time_point;

    explicit NodeList(std::vector<base::Endpoint> seeds);

    [[nodiscard]] const base::Endpoint &inUse() const { return m_inUse; }
    void use(const base::Endpoint &node);
    /// Replaces the members, not the seeds: the cluster may not know how this client reaches it.
    void setMembers(const std::vector<base::Endpoint> &members);
    void markFailed(const base::Endpoint &node, Time now);
    /// Records that this client cannot reach \a node, for example because only a proxy can.
    /// The mark lasts until markAnswered().
    void markUnreachable(const base::Endpoint &node);
    void markAnswered(const base::Endpoint &node);
    /// Goes on with a node that has not failed lately. Returns false if there is none.
    bool useOther(Time now);

    /// Returns the nodes in the order to ask them: the one in use, others, recently failed ones,
    /// and with \a withUnreachable the unreachable ones.
    [[nodiscard]] std::vector<base::Endpoint> candidates(Time now,
                                                         bool withUnreachable = false) const;

private:
    struct Node
    {
        base::Endpoint address = {};
        bool isSeed = false;
        Time failedAt = Time::min();
        bool isUnreachable = false;
    };
    Node *find(const base::Endpoint &node);
    static bool hasFailedLately(const Node &node, Time now);

    std::vector<Node> m_nodes;
    base::Endpoint m_inUse;
};

} // namespace dynakv::client
