// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/lists/list_coordinator.h"

#include <list>

namespace dynakv::core {

/// Opens the snapshots of this node's clients. The rules and their numbers are those of
/// docs/decisions/0054-snapshots.md. A try takes these steps, see ViewRequest:
///
/// 1. It chooses a member with a lease for each partition, and has these open their views.
/// 2. When all are open, it confirms that, and reads the slots of the locked keys from the views.
/// 3. It gives each commit to the views that have its locks.
///
/// Afterwards this node keeps nothing. The SnapshotId names the views.
///
/// The requests that wait begin together, and those for the same prefix and token share a try.
class SnapshotOpener : Part
{
public:
    static constexpr qint64 kHoldMsMin = 100; ///< Rule 3.
    static constexpr qint64 kHoldMsMax = 2 * Leases::kLeaseMs;
    /// The holders may be so much behind with their rest. So a few snapshots need not wait.
    static constexpr qint64 kRestOwedMsMax = 1000;

    SnapshotOpener(const NodeContext &node, Random &random, const Leases &leases,
                   ListCoordinator &lists)
        : Part(node)
        , m_random(random)
        , m_leases(leases)
        , m_lists(lists)
    {
    }

    void open(Job<SnapshotRequest> request, const Turn &turn);
    void end(const EndSnapshot &request, const Turn &turn) const;
    void answered(NodeId member, const ViewReply &reply, const Turn &turn);
    /// Begins the requests that wait, if it is time. To be called at the end of each turn.
    void proceed(const Turn &turn);
    void tick(const Turn &turn);
    void linkLost(NodeId member, const Turn &turn);

private:
    struct Reader : Job<SnapshotRequest>
    {
        qint64 deadlineMs = 0;
    };
    struct Share
    {
        PartitionSet partitions = {};
        quint64 mark = 0;
        std::set<QByteArray> slotKeys = {};
    };
    using Split = std::map<NodeId, Share>;
    struct Try
    {
        Split split = {};
        quint64 splitHash = 0; ///< See SnapshotId::split.
        quint64 token = 0;
        std::list<Reader> readers = {};
        qint64 beganMs = 0;
        qint64 holdMs = 0;
        qint64 restMs = 0; ///< The longest of the holders.
        qint64 wallMs = 0;
        std::size_t awaited = 0; ///< Replies.
        bool isConfirmed = false;
    };
    using Tries = std::map<quint64, Try>;

    [[nodiscard]] std::optional<SnapshotOutcome::Status> obstacle(const PartitionSet &own) const;
    [[nodiscard]] std::optional<Split> choose(const PartitionSet &own, qint64 nowMs) const;
    void begin(const Split &split, const Turn &turn);
    void confirm(Tries::iterator at, const Turn &turn);
    void finish(Tries::iterator at, const Turn &turn);
    /// Lets the readers wait for a try without \a member.
    void fail(Tries::iterator at, NodeId member, const Turn &turn);
    void restAfter(const Try &held, qint64 nowMs);
    void ask(Tries::iterator at, NodeId member, ViewRequest request, const Turn &turn) const;
    void send(NodeId member, ViewRequest request, const Turn &turn) const;
    void answerAll(SnapshotOutcome::Status status, const Turn &turn);

    Random &m_random;
    const Leases &m_leases;
    ListCoordinator &m_lists;
    std::list<Reader> m_waiting;
    Tries m_tries;
    std::map<NodeId, qint64> m_avoidedUntilMs; ///< The members at which a try has failed.
    qint64 m_nextMs = 0;                       ///< No try begins earlier.
};

} // namespace dynakv::core
