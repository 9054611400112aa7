// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/connections.h"
#include "daemon/core/control/dials.h"
#include "daemon/core/control/identity.h"
#include "daemon/core/control/readiness_judge.h"
#include "daemon/core/control/recovery.h"

namespace dynakv::core {

/// Sends the Hello of this node on each new link, and judges that of the peer.
///
/// A link is established only with a node of the same cluster and protocol, which knows the feature
/// level, is not forgotten or retired, and has the data file that the cluster knows.
class Handshake : Controller
{
public:
    Handshake(NodeContext &node, Parts &parts, Connections &connections, Dials &dials,
              Identity &identity, ReadinessJudge &readiness, Recovery &recovery)
        : Controller(node, parts)
        , m_connections(connections)
        , m_dials(dials)
        , m_identity(identity)
        , m_readiness(readiness)
        , m_recovery(recovery)
    {
    }

    void opened(const LinkOpened &opened, const Turn &turn);
    /// Refuses, drops or establishes \a link. The order of the checks is that of their reasons: who
    /// the peer is, whose cluster it is in, whether its data file is the known one, and whether it
    /// is retired.
    void greetedBy(Link &link, const Hello &hello, const Turn &turn);
    void refusedBy(Link &link, const Refusal &refusal, const Turn &turn);

private:
    [[nodiscard]] Hello makeHello(const Link &link, const Turn &turn) const;
    bool settleDuplicate(Link &link, const Hello &hello, const Turn &turn);
    bool settleRival(Link &link, Link &linked, const Turn &turn);

    Connections &m_connections;
    Dials &m_dials;
    Identity &m_identity;
    ReadinessJudge &m_readiness;
    Recovery &m_recovery;
};

} // namespace dynakv::core
