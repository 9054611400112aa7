// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/app/start_failure.h"
#include "shared/base/endpoint.h"
#include "shared/net/name_lookup.h"

#include <optional>
#include <vector>

/// Checks the addresses in the options against this machine.
namespace dynakv::app {

/// Returns \a listen with its host name replaced by an IP address, if possible an IPv4 one that
/// other machines reach. May ask a name server and block, so call it only at the start.
base::Result<base::Endpoint> resolveListen(const base::Endpoint &listen);

/// Binds the ports for a moment, to report a port in use before a long recovery.
/// \a redisPort 0: there is none.
std::optional<StartFailure> probeAddresses(const base::Endpoint &api, const base::Endpoint &cluster,
                                           quint16 redisPort = 0);

/// Returns `localhost`, the name of this machine and its addresses.
std::vector<QByteArray> ownHosts();

/// The members to join. This node's own address is left out: it is there if all members get the
/// same list, or if a container's ENTRYPOINT repeats LISTEN.
struct JoinPlan
{
    std::vector<base::JoinTarget> targets = {};
    base::Endpoint listedAs = {};         ///< See core::NodeConfig.
    bool isListed = false;                ///< The same.
    std::vector<QByteArray> remarks = {}; ///< What an operator should know of them, for the log.
    bool operator==(const JoinPlan &) const = default;
};
/// Plans which of the \a requested members to join. A wildcard address with another port means
/// another node on this machine. Behind NAT, only \a advertise shows which address is this node's.
JoinPlan planJoin(const std::vector<base::JoinTarget> &requested, const base::Endpoint &listen,
                  const std::vector<QByteArray> &ownHosts, const base::Endpoint &advertise = {});

/// Returns a warning if \a advertise probably does not lead others to this machine. Waits at most
/// \a waitMs for \a resolve, so that a silent name server does not delay the start.
std::optional<QByteArray>
advertiseWarning(const base::Endpoint &advertise, const std::vector<base::JoinTarget> &join,
                 const std::vector<QByteArray> &ownHosts,
                 const net::NameLookup::Resolve &resolve = net::NameLookup::askSystem,
                 int waitMs = 1000);

} // namespace dynakv::app
