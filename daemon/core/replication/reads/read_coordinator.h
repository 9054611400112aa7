// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/reads/quorum_reader.h"
#include "daemon/core/replication/voting/voters.h"
#include "daemon/core/replication/voting/write_route.h"

#include <memory>

namespace dynakv::core {

/// Coordinates the reads that this node's own table must not answer, see Leases.
///
/// It chooses the members that QuorumReader asks. A strong read returns only a settled record: if
/// the reader cannot settle it, the home of the key does. A read that finds the lock of a
/// transaction waits there too.
class ReadCoordinator : Part
{
public:
    ReadCoordinator(const NodeContext &node, const Voters &voters, QuorumReader &reader,
                    WriteRoute &router)
        : Part(node)
        , m_voters(voters)
        , m_reader(reader)
        , m_router(router)
    {
    }

    void handle(const Requested<ReadRequest> &event, const Turn &turn);
    void handle(Requested<ReadGroup> &group, const Turn &turn);
    void read(Job<ReadGroup> group, const Turn &turn);
    /// With \a seesLocks, a locked record is the answer. Otherwise a read waits for its lock.
    void read(Job<ReadRequest> job, bool seesLocks, const Turn &turn);
    /// Asks the voters of the key for their records, or for a promise.
    void ask(Question question, const Turn &turn);

private:
    struct Reads;

    void readNext(const std::shared_ptr<Reads> &reads, const Turn &turn);
    void settleAtHome(Job<ReadRequest>::Answer answer, Found found, const Turn &turn);

    const Voters &m_voters;
    QuorumReader &m_reader;
    WriteRoute &m_router;
};

} // namespace dynakv::core
