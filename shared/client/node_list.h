// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"
#include "shared/base/endpoint.h"

#include <vector>

namespace dynakv::client {

/// Returns the addresses of the members in \a status, which is the response of the node \a source.
/// That node comes after the others that are up. Members that are down come last.
std::vector<base::Endpoint> addressesOf(const base::api::ClusterStatus &status,
                                        const base::Endpoint &source);

/// Returns whether the node of \a status reaches no majority, or not a member that is up.
bool isCutOff(const base::api::ClusterStatus &status);
/// Returns whether the node of \a status serves, and gets the writes of the other members.
bool isCurrent(const base::api::ClusterStatus &status);

/// The nodes that a client knows, up to a limit, and the order in which it asks them.
class NodeList
{
public:
    /// \a given are the addresses of the user, at least one.
    explicit NodeList(std::vector<base::Endpoint> given);

    [[nodiscard]] const base::Endpoint &inUse() const { return m_inUse; }
    void use(const base::Endpoint &node) { m_inUse = node; }
    /// Replaces the learned members. Those that stay keep their order.
    void setMembers(const std::vector<base::Endpoint> &members);
    /// Moves \a node to the end of the given addresses, or of the members.
    void markFailed(const base::Endpoint &node);

    /// Returns the given addresses, and then the members.
    [[nodiscard]] std::vector<base::Endpoint> all() const;
    /// Returns the order of the attempts: the node in use, the given addresses, and the members.
    /// The given addresses come again between the members: behind a load balancer, no member may
    /// be reachable.
    [[nodiscard]] std::vector<base::Endpoint> route() const;

private:
    std::vector<base::Endpoint> m_given;
    std::vector<base::Endpoint> m_members = {}; ///< The members besides the given addresses.
    base::Endpoint m_inUse;
};

} // namespace dynakv::client
