// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/lists/clock_cut.h"
#include "daemon/core/replication/lists/list_coordinator.h"
#include "daemon/core/replication/reads/read_coordinator.h"
#include "daemon/core/replication/replica/replica_inquiry.h"
#include "daemon/core/replication/routing/router.h"
#include "daemon/core/replication/snapshots/snapshot_opener.h"
#include "daemon/core/replication/snapshots/view_holder.h"
#include "daemon/core/replication/transactions/lock_settler.h"
#include "daemon/core/replication/transactions/page_sweeper.h"
#include "daemon/core/replication/transactions/transactions.h"

namespace dynakv::core {

/// Owns the parts that work on what clients ask, here and at other nodes, and passes events to
/// them. It decides nothing itself. Each folder has one kind of work, and one class to begin with:
///
/// | folder       | begin with       | work                                                |
/// |--------------|------------------|-----------------------------------------------------|
/// | routing      | Router           | which node does the work for a write                |
/// | transactions | Transactions     | changes of several keys, made of updates and reads  |
/// | snapshots    | SnapshotOpener   | views of all partitions at one moment               |
/// | lists        | ListCoordinator  | pages of keys from other members                    |
/// | updates      | UpdateJudge      | writes that depend on the old value                 |
/// | reads        | ReadCoordinator  | reads that ask others                               |
/// | writes       | WriteCoordinator | plain writes, their hints and their history         |
/// | replica      | Acceptor         | what this node does for the requests of others      |
/// | voting       | Voters           | who counts for a key, its home, and the leases      |
///
/// A folder uses only those below it. It reaches the Router as a WriteRoute.
class ClientRequests final : Part
{
public:
    ClientRequests(const NodeContext &node, HybridClock &clock, Links &links, OwnMemory &ownMemory,
                   Promises &promises, DiskSpace &disk, const ClusterMemory &clusterMemory,
                   HintedHandoff &handoff, Leases &leases, Random &random);

    /// @name Requests
    /// @{
    void handle(std::span<Requested<WriteRequest>> writes, const Turn &turn)
    {
        m_router.handle(writes, turn);
    }
    void handle(Requested<WriteGroup> &group, const Turn &turn) { m_router.handle(group, turn); }
    void handle(const Requested<ReadRequest> &read, const Turn &turn)
    {
        m_reads.handle(read, turn);
    }
    void handle(Requested<ReadGroup> &group, const Turn &turn) { m_reads.handle(group, turn); }
    void handle(const Requested<ListingRequest> &list, const Turn &turn)
    {
        m_lists.handle({list.what, answerTo<ListingRequest>(list.request)}, turn);
    }
    void handle(const Requested<SnapshotRequest> &open, const Turn &turn)
    {
        m_snapshots.open({open.what, answerTo<SnapshotRequest>(open.request)}, turn);
    }
    void handle(const Requested<EndSnapshot> &end, const Turn &turn)
    {
        m_snapshots.end(end.what, turn);
        turn.answer<EndSnapshot>(end.request, {});
    }
    void handle(const Requested<CutRequest> &cut, const Turn &turn)
    {
        m_cuts.find({cut.what, answerTo<CutRequest>(cut.request)}, turn);
    }
    void handle(Requested<TransactionRequest> &request, const Turn &turn)
    {
        m_transactions.add({std::move(request.what), answerTo<TransactionRequest>(request.request)},
                           turn);
    }
    void handle(const Requested<WaitForWrites> &wait, const Turn &turn);
    void handle(const Requested<ReplicaQuestion> &question, const Turn &turn)
    {
        m_inquiry.ask(question, turn);
    }
    /// Stores \a records as if a member had pushed them.
    void storeHere(std::vector<Record> records, const Turn &turn)
    {
        m_acceptor.receive(kOwnLink, {0, std::move(records)}, turn);
    }
    /// Coordinates writes of this node's own, like a batch of a client.
    void writeOwn(Job<WriteGroup> group, const Turn &turn)
    {
        m_router.route(std::move(group), Origin::Batch, turn);
    }
    /// @}

    /// @name Events
    /// @{
    /// Ignores messages of membership and repair.
    void receive(const Link &link, const Message &message, const Turn &turn);
    /// Takes a message about listings and views. \a link can be kOwnLink.
    void receiveForLists(LinkId link, NodeId member, const Message &message, const Turn &turn);
    /// Begins all reads and listings again, and the writes that are not stored yet. What members
    /// have said under the old layout does not count.
    void layoutChanged(const Turn &turn);
    /// Returns false if \a committed does not answer an Append of a write.
    bool committed(const Committed &committed, const Turn &turn)
    {
        return m_writes.committed(committed, turn);
    }
    void computed(const Computed &computed, const Turn &turn);
    void exclusionsChanged(const Turn &turn) { m_replicator.reviewAll(turn); }
    void stateSaved(const Turn &turn) { m_acceptor.reviewPromises(turn); }
    /// Answers what has waited long enough.
    void tick(const Tick &tick, const Turn &turn);
    void linkLost(const Link &lost, const Turn &turn);
    /// Sends the writes elsewhere that the member on \a link will not take, see kIsStopping.
    void peerStops(const Link &link, const Turn &turn) { m_forwarder.peerStops(link, turn); }
    /// Passes questions and answers between the parts. To be called at the end of each turn.
    void proceed(const Turn &turn);
    /// See Forwarder::sendOutcomes().
    void sendOutcomes(const Turn &turn) { m_forwarder.sendOutcomes(turn); }
    /// @}

    /// Whether a write of another member is under way here.
    [[nodiscard]] bool hasWritesOfPeers() const { return m_forwarder.hasIncoming(); }
    /// Whether a write of a client is under way.
    [[nodiscard]] bool hasWrites() const
    {
        return m_replicator.hasWrites() || m_forwarder.hasWrites() || m_router.hasWaiting() ||
               m_transactions.hasOpen();
    }
    /// Whether a write or push whose Append had a ticket up to \a last is under way.
    [[nodiscard]] bool hasWritesUpTo(Ticket last) const
    {
        return m_replicator.hasWritesUpTo(last) || m_acceptor.hasPushesUpTo(last);
    }

    [[nodiscard]] const Voters &voters() const { return m_voters; }
    [[nodiscard]] const Router &router() const { return m_router; }
    [[nodiscard]] const Acceptor &acceptor() const { return m_acceptor; }
    [[nodiscard]] const WriteGate &gate() const { return m_gate; }
    [[nodiscard]] WriteGate &gate() { return m_gate; }
    [[nodiscard]] const Replicator &replicator() const { return m_replicator; }
    [[nodiscard]] Replicator &replicator() { return m_replicator; }
    [[nodiscard]] const UpdateJudge &judge() const { return m_judge; }
    [[nodiscard]] const ListCoordinator &lists() const { return m_lists; }
    [[nodiscard]] const Transactions &transactions() const { return m_transactions; }
    [[nodiscard]] Transactions &transactions() { return m_transactions; }
    [[nodiscard]] const ViewHolder &views() const { return m_views; }
    [[nodiscard]] const LockSettler &settler() const { return m_settler; }
    [[nodiscard]] PageSweeper &sweeper() { return m_sweeper; }
    [[nodiscard]] WriteWaits &waits() { return m_lists.waits(); }
    [[nodiscard]] Homes &homes() { return m_homes; }

private:
    HybridClock &m_clock;
    Promises &m_promises;
    const Leases &m_leases;
    Acceptor m_acceptor;
    Replicator m_replicator;
    Homes m_homes;
    Voters m_voters{m_node, m_homes};
    Forwarder m_forwarder;
    WriteGate m_gate;
    WriteCoordinator m_writes;
    UpdateJudge m_judge;
    PlainWriteOrder m_order{m_node,       m_voters, m_leases, m_promises,
                            m_replicator, m_writes, m_router};
    Router m_router{m_node, m_clock, m_homes, m_forwarder, m_gate, m_writes, m_order, m_judge};
    ReplicaInquiry m_inquiry{m_node};
    QuorumReader m_reader{m_node, m_acceptor, m_leases};
    ReadCoordinator m_reads{m_node, m_voters, m_reader, m_router};
    ListCoordinator m_lists{m_node, m_voters, m_leases};
    StepSender m_steps{m_router, m_reads};
    Transactions m_transactions{m_node, m_clock, m_steps, m_gate, m_homes, m_leases};
    LockSettler m_settler{m_node, m_steps, m_judge, m_homes, m_leases};
    PageSweeper m_sweeper{m_node, m_steps, m_transactions, m_homes};
    ClockCut m_cuts{m_node, m_clock, m_voters, m_leases};
    ViewHolder m_views{m_node, m_leases, m_acceptor, m_replicator};
    SnapshotOpener m_snapshots;
};

} // namespace dynakv::core
