// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/writes/clock_round.h"
#include "daemon/core/replication/writes/hinted_handoff.h"
#include "daemon/core/replication/writes/write_gate.h"

namespace dynakv::core {

/// Coordinates the plain writes that Router keeps at this node. A PUT begins here.
///
/// write() lets it wait for the clocks of a majority if it needs them (ClockRound). WriteGate may
/// refuse it. Replicator gives it a version and stores it. committed() pushes it to the members of
/// its key, and leaves hints for the absent ones (HintedHandoff).
///
/// Two writes of one key with the same concern reach Replicator in the order in which they came.
class WriteCoordinator : Part
{
public:
    WriteCoordinator(const NodeContext &node, const Voters &voters, const WriteGate &gate,
                     const Leases &leases, Acceptor &acceptor, Replicator &replicator,
                     HintedHandoff &handoff, DiskSpace &disk)
        : Part(node)
        , m_voters(voters)
        , m_gate(gate)
        , m_leases(leases)
        , m_acceptor(acceptor)
        , m_replicator(replicator)
        , m_handoff(handoff)
        , m_disk(disk)
    {
    }

    /// A write needs the clocks of all acknowledged writes, or an earlier write could beat it.
    /// Under a lease this node's table has them. Other writes wait for the clocks of a majority.
    void write(Job<WriteGroup> group, const Turn &turn);
    /// Whether the home of \a key has to decide a PrefixDeletion, because a transaction has locked
    /// the key, or may have. Without a majority no home could.
    [[nodiscard]] bool mayBeLocked(const QByteArray &key, qint64 nowMs) const;
    /// Acknowledges the push of a peer, or pushes the write of a client to the other members.
    /// Returns false if \a committed does not answer an Append of a write.
    bool committed(const Committed &committed, const Turn &turn);

    /// Asks for clocks, and goes on with the writes that have them. Returns whether a question has
    /// ended.
    bool proceed(const Turn &turn);
    void answered(LinkId link, const ClockReply &reply);
    /// Goes on with the writes that have waited long enough for clocks.
    void tick(const Turn &turn);
    void linkLost(LinkId link);
    /// Takes the writes that wait for clocks, so that they can begin again.
    std::vector<Job<WriteGroup>> takeWaiting(qint64 nowMs);

private:
    void releaseDefaultWrites(ClockRound &round, bool hasClocks, const Turn &turn);
    void coordinate(Job<WriteGroup> group, bool hasClocks, const Turn &turn);
    void askForClocks(ClockRound &round, quint8 partition, const Turn &turn);
    [[nodiscard]] std::vector<Recipient> recipients(quint8 partition) const;
    [[nodiscard]] std::vector<NodeId> absentMembers(quint8 partition) const;

    const Voters &m_voters;
    const WriteGate &m_gate;
    const Leases &m_leases;
    Acceptor &m_acceptor;
    Replicator &m_replicator;
    HintedHandoff &m_handoff;
    DiskSpace &m_disk;
    std::map<quint8, ClockRound> m_clockRounds; ///< The round of each Placement::groupOf().
};

} // namespace dynakv::core
