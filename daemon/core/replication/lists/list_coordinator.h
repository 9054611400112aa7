// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/lists/listing_reader.h"
#include "daemon/core/replication/lists/majority_lister.h"
#include "daemon/core/replication/voting/voters.h"

namespace dynakv::core {

/// Coordinates the lists that this node's own table cannot answer, and serves those of its peers.
///
/// It chooses the members. ListingReader takes each partition from one of them, and MajorityLister
/// from a majority. WriteWaits lets a member list only when it has all acknowledged writes.
class ListCoordinator : Part
{
public:
    ListCoordinator(const NodeContext &node, const Voters &voters, const Leases &leases)
        : Part(node)
        , m_voters(voters)
        , m_leases(leases)
    {
    }

    void handle(const Job<ListingRequest> &listing, const Turn &turn);
    void serve(LinkId link, const ListRequest &request, const Turn &turn);
    void answered(LinkId link, const ListReply &reply, const Turn &turn);
    void beginAgain(const Turn &turn);
    void expire(const Turn &turn);
    void linkLost(LinkId link, const Turn &turn);
    void listedElsewhere(const PartitionSet &partitions) { m_listings.listedElsewhere(partitions); }

    [[nodiscard]] WriteWaits &waits() { return m_waits; }
    [[nodiscard]] quint64 watchResets() const { return m_listings.watchResets(); }

private:
    void listFromMajority(const Job<ListingRequest> &listing, const Turn &turn);
    [[nodiscard]] std::vector<const Link *> servingLinks() const;

    const Voters &m_voters;
    const Leases &m_leases;
    WriteWaits m_waits{m_node, m_leases};
    ListingReader m_listings{m_node, m_leases, m_waits};
    MajorityLister m_majority{m_node};
};

} // namespace dynakv::core
