// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/membership/founding.h"
#include "daemon/core/repair/retiring.h"
#include "daemon/core/replication/client_requests.h"

#include <deque>
#include <limits>

namespace dynakv::core {

/// Decides what needs an operator's attention. `/readyz`, the metrics, `dynakv status` and DynaKV
/// Admin all show this verdict. It only reads the other parts of the node.
class Health : Part
{
public:
    Health(const NodeContext &node, const ClientRequests &requests, const Leases &leases,
           const Founding &founding, const Retiring &retiring)
        : Part(node)
        , m_requests(requests)
        , m_leases(leases)
        , m_founding(founding)
        , m_retiring(retiring)
    {
    }

    void setApiState(const ApiState &api) { m_api = api; }
    [[nodiscard]] const ApiState &apiState() const { return m_api; }
    /// This node has not run for more than a second.
    void wokeUp(qint64 nowMs);

    /// Returns what the other members have to know of this node: the bits of Heartbeat::problems.
    [[nodiscard]] quint32 ownProblems(Time now) const;
    /// Returns the members that have been up for some seconds without a connection to this node, at
    /// most kLinkedMax. Homes avoid both ends of such a broken connection.
    [[nodiscard]] std::vector<NodeId> unreachedMembers(Time now) const;
    /// Returns the members to which the round trip is too long, at most kLinkedMax.
    [[nodiscard]] std::vector<NodeId> slowMembers() const;
    /// Returns why this node does not reach the linked \a member at its address. Empty: it does.
    [[nodiscard]] QByteArray addressFault(NodeId member) const;
    /// Returns how long the oldest unfinished write has waited for the disk.
    [[nodiscard]] qint64 diskWaitMs(Time now) const;
    /// Lists in \a row what is wrong with \a member. The other fields of \a row, and the readiness
    /// in \a view, must be set.
    void addProblems(const MemberRecord &member, const ClusterView &view, MemberView &row,
                     Time now) const;

private:
    [[nodiscard]] QByteArray fullMemoryText(const MemberView &row) const;
    [[nodiscard]] bool isCutOffFrom(const MemberRecord &member, Time now) const;
    [[nodiscard]] bool hasWrongAddress() const;
    [[nodiscard]] qint64 ownClockErrorMs() const;
    [[nodiscard]] bool isPausing(Time now) const;
    [[nodiscard]] QByteArray diskFault(Time now) const;
    void addOwnProblems(bool isReady, MemberView &row, Time now) const;
    void addLackOfDisks(MemberView &row, Time now) const;
    void addMissingCopies(MemberView &row) const;
    void addProblemsOfGroups(MemberView &row, Time now) const;
    void addProblemsOfPeer(const MemberRecord &member, MemberView &row, Time now) const;

    const ClientRequests &m_requests;
    const Leases &m_leases;
    const Founding &m_founding;
    const Retiring &m_retiring;
    ApiState m_api = {};
    std::deque<qint64> m_wakeUpsMs = {}; ///< The ends of the last pauses.
};

} // namespace dynakv::core
