// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/effect.h"
#include "daemon/core/data/event.h"
#include "daemon/core/data/node_config.h"
#include "daemon/core/data/record_source.h"
#include "daemon/core/data/time.h"

#include <memory>

namespace dynakv::core {

/// One node of the cluster as a pure state machine. Events and the current time go in, effects come
/// out. It has no sockets, files, threads or clocks, so that a test can run a whole cluster in
/// virtual time. The same events and the same seed always give the same effects.
///
/// What happens in the cluster, and where to read on:
/// - **A write** gets a version and is stored here. Then it is pushed to the members of its key.
///   The client is answered when enough members have it: Replicator. An update is first judged by
///   one member, the home of its key: UpdateJudge. A write with `w=quorum` first asks for the
///   clocks of a majority: ClockRound. The other members' part is in Acceptor.
/// - **A read** is answered from the table, without this class, while the node has a lease: Leases.
///   Otherwise, or if the client wants several members to agree, others are asked: QuorumReader.
/// - **A missed write** leaves a hint and is sent when the member is back: HintedHandoff. Whatever
///   else differs is found by comparing hash trees: AntiEntropy.
/// - **A dead node** is noticed by its silence: FailureDetector. The others learn of it by gossip:
///   Dissemination. It stays a member until an operator has it forgotten, or an empty node with
///   its address or name takes its place. After a restart it first
///   catches up: CatchUp. Until then it lets other members answer reads and coordinate writes.
/// - **The Layout** says which members have each partition: Placement.
///   Other members forward the requests for it. Mover changes the layout.
/// - **A deleted key** leaves a tombstone, which is purged once no member can bring the value back:
///   PurgeWatermark. If tombstones fill the memory or the disks, a dead or sick member is left
///   out: Retiring.
///
/// Words that are not in the Dynamo paper:
/// - **link**: a connection with another node.
/// - **turn**: one call of handle(). node_events.cpp shows which part gets which event.
/// - **push**: records that another member has to store.
/// - **sync**: in names of core, an anti-entropy session of two tables. In Durability, fsync(2).
/// - **ticket**: the number that ties an effect, such as Append, to the event that answers it.
/// - **caught up**: a member that has compared itself with the others since its start, and serves.
/// - **stamp**: the version of a record and a hash of its content. Equal stamps mean equal records.
///   To stamp a write is to give it its version.
/// - **behind**: a member that serves, but has no lease. It asks others for each read.
/// - **serves**: answers from its own table, and coordinates writes.
/// - **stand-in**: a member that coordinates the writes of a node that does not serve yet.
/// - **update**: a write that depends on the old value, by a condition or a function.
/// - **home** of a key: the member that judges its updates, see Homes.
/// - **standing**: whether a member has joined, and whether it is *intact*, so that its answers
/// count.
/// - **strong**: an update, or a request for a majority. These are linearizable.
/// - **ballot**: the version that a round of updates will get. Members promise it, as in Paxos.
/// - **copy**: the record of one member. In Acceptor: one that it stores but has not accepted.
/// - **promise** for purging: a clock. The node has stored all versions that it made up to there,
///   and makes no others.
/// - **holdings**: a clock up to which a node has all records of all members on its disk.
/// - **watermark**: a clock up to which every member has purged, or may purge, deleted keys.
/// - **run**: one process of a node, from its start to its end.
///
/// \a records must outlive the node. They change only when the driver carries out its Append and
/// Purge effects.
///
/// Thread: one at a time.
class Node
{
public:
    Node(NodeConfig config, PersistedState state, const RecordSource &records);
    ~Node();

    /// Has to be called once, before any event. \a newestClock: the greatest clock in the table, 0
    /// if it is empty.
    Effects start(Time now, quint64 newestClock);
    Effects handle(Event event, Time now);

    [[nodiscard]] ClusterView view() const;
    /// The same as in view(), but cheap.
    [[nodiscard]] Readiness readiness() const;
    [[nodiscard]] const ReadLease &lease() const;
    [[nodiscard]] std::optional<MemberState> stateOf(NodeId member) const;
    /// Returns the established link with \a peer, and the peer of an established link. 0: none.
    [[nodiscard]] LinkId linkTo(NodeId peer) const;
    [[nodiscard]] NodeId peerAt(LinkId link) const;
    [[nodiscard]] const PersistedState &persistedState() const;
    /// Whether a write that another member has forwarded is under way here.
    [[nodiscard]] bool hasWritesOfPeers() const;

private:
    class Impl;
    std::unique_ptr<Impl> m_impl;
};

} // namespace dynakv::core
