// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/cluster_view.h"
#include "shared/base/endpoint.h"

#include <map>

/// Each node answers as a Sentinel, and names itself as the primary while it serves. Otherwise it
/// names no primary, and so the client asks the next node.
namespace dynakv::redis {

struct SentinelConfig
{
    QByteArray service = "mymaster";
    /// The address that this node names. No host: the one that the client has connected to.
    base::Endpoint address = {};
    /// Behind NAT, clients cannot use the addresses of the other members, so none are listed.
    bool isBehindNat = false;

    /// A second name, for which all nodes name the same primary.
    [[nodiscard]] QByteArray commonService() const { return service + "-common"; }
    /// Returns this node's address for a client that has connected to \a localHost.
    [[nodiscard]] base::Endpoint ownAddress(const QByteArray &localHost) const
    {
        return {address.isEmpty() ? localHost : address.host, address.port};
    }
};

/// In a large cluster, two dead nodes leave some partitions without a majority. The other nodes
/// still serve most keys, and none of them is better. So most members must be out of reach too.
bool lacksMajority(const core::ClusterView &view);
/// Returns whether this node names itself.
bool serves(const core::ClusterView &view);
/// Returns the Redis address of \a member. Only a member with a link has told its port.
std::optional<base::Endpoint> redisAddressOf(const core::MemberView &member);
/// The members that serve, with their Redis addresses. The first is the common primary.
using ServingMembers = std::map<core::NodeId, base::Endpoint>;
ServingMembers servingMembers(const core::ClusterView &view);

/// Finds the failovers that one subscriber has to hear of. No node knows whose client it is, so
/// each member that stops serving counts.
class SwitchWatch
{
public:
    SwitchWatch() = default;
    explicit SwitchWatch(const core::ClusterView &view)
        : m_serving(servingMembers(view))
    {
    }

    /// Returns the messages for `+switch-master` since the last call.
    std::vector<QByteArray> follow(const core::ClusterView &view, const SentinelConfig &config,
                                   const QByteArray &localHost);

private:
    ServingMembers m_serving = {};
};

/// Decides when a node without a majority closes a connection, because a client looks for another
/// node only after that. One that has seen a majority closes immediately. A newer one still gets
/// its replies for kWaitMs.
class MajorityWait
{
public:
    static constexpr qint64 kWaitMs = 3000;

    /// Call it when the connection opens, and then regularly.
    [[nodiscard]] bool isOver(const core::ClusterView &view, qint64 nowMs);

private:
    std::optional<qint64> m_endMs = {};
};

} // namespace dynakv::redis
