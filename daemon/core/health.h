// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/node.h"
#include "daemon/core/replication/client_requests.h"
#include "daemon/core/replication/disk_space.h"

namespace dynakv::core {

/// Decides what needs an operator's attention. `/readyz`, the metrics, `dynakv status` and DynaKV
/// Admin all show this verdict. It only reads the other parts of the node.
class Health
{
public:
    Health(const NodeConfig &config, const PersistedState &state, const MemberTable &members,
           const Links &links, const FailureDetector &detector, const Dialer &dialer,
           const DiskSpace &disk, const ClientRequests &requests)
        : m_config(config)
        , m_state(state)
        , m_members(members)
        , m_links(links)
        , m_detector(detector)
        , m_dialer(dialer)
        , m_disk(disk)
        , m_requests(requests)
    {
    }

    /// Returns what the other members have to know of this node: the bits of Heartbeat::problems.
    [[nodiscard]] quint32 ownProblems(Time now) const;
    /// Lists in \a row what is wrong with \a member. The other fields of \a row, and the readiness
    /// in \a view, must be set.
    void addProblems(const MemberRecord &member, const ClusterView &view, MemberView &row,
                     Time now) const;
    /// Adds to \a view that this node cannot compact its data file, which only its driver knows.
    static void addFailedCompaction(ClusterView &view, const QByteArray &why);

private:
    [[nodiscard]] bool isCutOffFrom(const MemberRecord &member, Time now) const;
    [[nodiscard]] QByteArray diskFault(Time now) const;
    void addOwnProblems(bool isReady, MemberView &row, Time now) const;
    void addProblemsOfPeer(const MemberRecord &member, MemberView &row, Time now) const;

    const NodeConfig &m_config;
    const PersistedState &m_state;
    const MemberTable &m_members;
    const Links &m_links;
    const FailureDetector &m_detector;
    const Dialer &m_dialer;
    const DiskSpace &m_disk;
    const ClientRequests &m_requests;
};

} // namespace dynakv::core
