// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/writes/clock_round.h"
#include "daemon/core/replication/writes/cluster_memory.h"
#include "daemon/core/replication/routing/forwarder.h"
#include "daemon/core/replication/writes/hinted_handoff.h"
#include "daemon/core/replication/lists/listing_reader.h"
#include "daemon/core/replication/lists/majority_lister.h"
#include "daemon/core/replication/replica/replica_inquiry.h"
#include "daemon/core/replication/updates/update_judge.h"

#include <memory>
#include <span>

namespace dynakv::core {

/// Handles what clients ask, here and at other nodes: all writes, and the reads and listings that
/// this node's own table must not answer. It decides which node does the work, which members take
/// part, and what is refused. The classes that it owns do the work.
///
/// Replicator coordinates a plain write at the node that was asked. An update is forwarded to the
/// home of its key, which decides it (UpdateJudge). A node that joins or catches up, or does not
/// have the key, forwards all its writes there.
///
/// A write begins in client_routes.cpp and goes on in client_writes.cpp. Plain writes that meet
/// updates are in client_updates.cpp, and reads in client_reads.cpp.
class ClientRequests final : Part
{
public:
    ClientRequests(const NodeContext &node, HybridClock &clock, Links &links, OwnMemory &ownMemory,
                   Promises &promises, DiskSpace &disk, const ClusterMemory &clusterMemory,
                   HintedHandoff &handoff, Leases &leases);

    void handle(std::span<Requested<WriteRequest>> writes, const Turn &turn);
    void handle(Requested<WriteGroup> &group, const Turn &turn);
    void handle(const Requested<ReadRequest> &event, const Turn &turn);
    void handle(Requested<ReadGroup> &group, const Turn &turn);
    void handle(const Requested<ListingRequest> &listing, const Turn &turn);
    void handle(const Requested<WaitForWrites> &event, const Turn &turn)
    {
        m_waits.wait(m_node.placement.partitionsOf(m_node.state.node, Role::Reader),
                     event.what.timeoutMs, answerTo<WaitForWrites>(event.request), turn);
    }
    void handle(const Requested<ReplicaQuestion> &event, const Turn &turn)
    {
        m_inquiry.ask(event, turn);
    }
    /// Stores \a records as if a member had pushed them.
    void storeHere(std::vector<Record> records, const Turn &turn)
    {
        m_acceptor.receive(kOwnLink, {0, std::move(records)}, turn);
    }
    /// Coordinates writes of this node's own, like a batch of a client.
    void writeOwn(Job<WriteGroup> group, const Turn &turn)
    {
        route(std::move(group), Origin::Batch, turn);
    }
    /// Returns the newest version of \a key, in the table or on its way there.
    [[nodiscard]] Version newestVersionOf(const QByteArray &key) const
    {
        return m_acceptor.stateOf(key, 0).version;
    }
    /// Passes \a message to the parts that handle it. Ignores messages of membership and repair.
    void receive(const Link &link, const Message &message, const Turn &turn);

    /// Takes this node's own answer to AnswerListing.
    void listedHere(const ListReply &reply, const Turn &turn)
    {
        m_listings.answered(kOwnLink, reply, turn);
        m_majority.answered(kOwnLink, reply, turn);
    }
    /// Begins all reads and listings again, and the writes that are not stored yet. What members
    /// have said under the old layout does not count.
    void layoutChanged(const Turn &turn);

    /// Returns false if \a committed does not answer an Append of a write.
    bool committed(const Committed &committed, const Turn &turn);
    void computed(const Computed &computed, const Turn &turn)
    {
        m_judge.computed(computed, turn);
        m_replicator.appendProposals(turn);
    }
    void exclusionsChanged(const Turn &turn) { m_replicator.exclusionsChanged(turn); }
    void stateSaved(const Turn &turn) { m_acceptor.reviewPromises(turn); }
    /// Passes questions and answers between its parts. To be called at the end of each turn.
    void proceed(const Turn &turn);
    /// See Forwarder::sendOutcomes().
    void sendOutcomes(const Turn &turn) { m_forwarder.sendOutcomes(turn); }
    /// Answers what has waited long enough.
    void tick(const Tick &tick, const Turn &turn);
    void linkLost(const Link &lost, const Turn &turn);
    /// Sends the writes elsewhere that the member on \a link will not take, see kIsStopping.
    void peerStops(const Link &link, const Turn &turn) { m_forwarder.peerStops(link, turn); }
    /// Whether a write of another member is under way here.
    [[nodiscard]] bool hasWritesOfPeers() const { return m_forwarder.hasIncoming(); }

    /// This node was paused. Writes that came meanwhile may be old: their clients may have given up
    /// and written something else. So writes are refused for half a second.
    void wokeUp(qint64 nowMs);
    [[nodiscard]] bool wasPaused(qint64 nowMs) const { return nowMs < m_awakeMs; }

    /// Whether a write of a client is under way.
    [[nodiscard]] bool hasWrites() const
    {
        return m_replicator.hasWrites() || m_forwarder.hasWrites() || !m_waiting.empty();
    }
    /// Whether a write or push whose Append had a ticket up to \a last is under way.
    [[nodiscard]] bool hasWritesUpTo(Ticket last) const
    {
        return m_replicator.hasWritesUpTo(last) || m_acceptor.hasPushesUpTo(last);
    }
    /// See Replicator::diskWaitMs().
    [[nodiscard]] qint64 diskWaitMs(qint64 nowMs) const { return m_replicator.diskWaitMs(nowMs); }
    [[nodiscard]] qint64 refusedRecords() const { return m_acceptor.refusedCount(); }
    [[nodiscard]] quint64 watchResets() const { return m_listings.watchResets(); }
    [[nodiscard]] WriteWaits &waits() { return m_waits; }
    [[nodiscard]] Homes &homes() { return m_homes; }
    /// Whether this node joins or catches up, and other members take the writes of its clients.
    [[nodiscard]] bool hasStandIn(qint64 nowMs) const;
    /// Returns why this node's clock is too wrong for writes. Empty: it is not.
    [[nodiscard]] QByteArray clockFault() const;
    /// Returns how many members that count can store a write now, this node included.
    [[nodiscard]] int reachableMembers(qint64 nowMs) const;
    /// The same for the voters of \a partition.
    [[nodiscard]] int reachableVoters(quint8 partition, qint64 nowMs) const;
    /// The same without the other members that report one of \a problems.
    [[nodiscard]] int votersWithout(quint32 problems, quint8 partition, qint64 nowMs) const;
    /// See Replicator::promise().
    [[nodiscard]] quint64 promise(quint64 wanted, qint64 nowMs)
    {
        return m_replicator.promise(wanted, nowMs);
    }

private:
    struct Reads;
    enum class Origin : quint8 { Client, Batch, Peer };

    /// Writes that wait for a route, or that were refused on one.
    struct Unrouted : Job<WriteGroup>
    {
        Origin origin = Origin::Client;
        qint64 sinceMs = 0;                ///< The time-out of the first write counts from here.
        Route route = {};                  ///< The last one.
        WriteGroup::Outcome outcomes = {}; ///< The outcomes on that route.
    };

    void route(Job<WriteGroup> group, Origin origin, const Turn &turn);
    [[nodiscard]] Route routeOf(const WriteRequest &write, Origin origin, qint64 nowMs) const;
    [[nodiscard]] Job<WriteGroup> withRetry(Job<WriteGroup> group, Origin origin, Route route,
                                            qint64 nowMs);
    void retry(Unrouted group, const Turn &turn);
    void routeAgain(const Turn &turn);
    void writeArrived(const Turn &turn);
    void distribute(Job<WriteGroup> group, Origin origin, const Turn &turn);
    void write(Job<WriteGroup> group, const Turn &turn);
    bool proceedClockRounds(const Turn &turn);
    void releaseDefaultWrites(ClockRound &round, bool hasClocks, const Turn &turn);
    void coordinate(Job<WriteGroup> group, bool hasClocks, const Turn &turn);
    [[nodiscard]] bool followsUpdates(const WriteRequest &write, const Turn &turn) const;
    void followUpdates(Job<WriteGroup> job, Origin origin, const Turn &turn);
    void settleOutbid(Replicator::Outbid outbid, const Turn &turn);
    void judge(Job<WriteGroup> write, const Turn &turn);
    void read(Job<ReadRequest> job, const Turn &turn);
    void ask(Question question, const Turn &turn);
    void askForClocks(ClockRound &round, quint8 partition, const Turn &turn);
    [[nodiscard]] bool countsItself(quint8 partition) const;
    void readNext(const std::shared_ptr<Reads> &reads, const Turn &turn);
    void settleAtHome(Job<ReadRequest>::Answer answer, Found found, const Turn &turn);
    [[nodiscard]] std::vector<const Link *> servingLinks() const;
    [[nodiscard]] std::vector<const Link *> linksOf(quint8 partition) const;
    [[nodiscard]] bool isStrong(const WriteRequest &write) const
    {
        return m_node.placement.isStrong(write.concern, m_node.placement.replicasOf(write.key));
    }

    [[nodiscard]] std::optional<WriteOutcome>
    refusalToPropose(const WriteRequest &write, bool keepsValue, const Turn &turn) const;
    [[nodiscard]] std::optional<WriteOutcome> refusalOf(const WriteRequest &write,
                                                        bool isConditional, const Turn &turn) const;
    [[nodiscard]] int requiredFor(const WriteRequest &write, bool isConditional,
                                  int replicas) const;
    [[nodiscard]] std::optional<WriteOutcome> refusalForSpace(const WriteRequest &write,
                                                              bool isConditional, bool keepsValue,
                                                              const Turn &turn) const;

    [[nodiscard]] std::vector<Recipient> recipients(quint8 partition) const;
    [[nodiscard]] std::vector<NodeId> absentMembers(quint8 partition) const;
    [[nodiscard]] bool isIntact(NodeId id) const;
    [[nodiscard]] bool isCaughtUp(const Link &link) const;
    void listFromMajority(const Requested<ListingRequest> &listing, const Turn &turn);

    HybridClock &m_clock;
    Promises &m_promises;
    DiskSpace &m_disk;
    const ClusterMemory &m_clusterMemory;
    HintedHandoff &m_handoff;
    Leases &m_leases;
    Acceptor m_acceptor;
    Replicator m_replicator{m_node, m_clock, m_acceptor, m_leases};
    std::map<quint8, ClockRound> m_clockRounds; ///< The round of each Placement::groupOf().
    /// The plain writes that writeArrived() is about to join, by Placement::groupOf(). Otherwise
    /// empty.
    std::map<quint8, std::vector<Job<WriteGroup>>> m_arrived;
    Homes m_homes;
    /// Writes that wait for a home. Their callers limit their number.
    std::vector<Unrouted> m_waiting;
    std::vector<Unrouted> m_refused; ///< Writes that were refused in this turn.
    Forwarder m_forwarder;
    UpdateJudge m_judge;
    ReplicaInquiry m_inquiry{m_node};
    QuorumReader m_reader{m_node, m_acceptor, m_leases};
    WriteWaits m_waits{m_node, m_leases};
    ListingReader m_listings{m_node, m_leases, m_waits};
    MajorityLister m_majority{m_node};
    qint64 m_awakeMs = 0; ///< When writes are accepted again after a pause.
};

} // namespace dynakv::core
