// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/client_requests.h"

#include <vector>

namespace dynakv::core {

/// Deletes the oldest keys of the caches while memory is short. See docs/decisions/0052-caches.md.
///
/// It takes a *sample*: whole partitions, one after the other, until it has seen enough keys of
/// caches. Keys are spread by their hash, so the oldest ones of a sample are among the oldest of
/// all. It deletes them as a client would, and only in partitions for which this node has a lease.
class Evictor : Part
{
public:
    Evictor(const NodeContext &node, ClientRequests &requests, const Leases &leases)
        : Part(node)
        , m_requests(requests)
        , m_leases(leases)
    {
    }

    void tick() { m_isResting = false; }
    /// Returns false if \a event does not answer a Resume of this part.
    bool resumed(const Resumed &event);
    /// Does one slice of the work, if there is any. To be called at the end of each turn.
    void proceed(const Turn &turn);

    /// Counts the keys that this node has evicted.
    [[nodiscard]] qint64 evictedCount() const { return m_evictedCount; }

private:
    /// The memory to free, and the partitions in which that helps.
    struct Shortage
    {
        qint64 bytes = 0;
        PartitionSet partitions = ~PartitionSet();
        bool isOfPeer = false;
    };
    struct Candidate
    {
        Version version = {};
        QByteArray key = {};
        qint64 bytes = 0;
        bool expires = false;
    };
    struct Sample
    {
        std::vector<Candidate> oldest = {}; ///< A heap with the youngest of them at the front.
        std::size_t keys = 0;
        int partitions = 0;
        QByteArray next = {}; ///< The walk of m_partition goes on at this key.
    };

    [[nodiscard]] Shortage shortage() const;
    bool extendSample(const PartitionSet &partitions);
    bool walkPartition(int &visitsLeft);
    void consider(const RecordView &record);
    void evict(std::vector<Candidate> candidates, const Shortage &needed, const Turn &turn);

    ClientRequests &m_requests;
    const Leases &m_leases;
    Sample m_sample;
    /// Members begin at different partitions, so that they rarely delete the same keys.
    quint8 m_partition = static_cast<quint8>(m_node.config.bootId);
    qint64 m_earnedVisits = 0; ///< The work that need not wait for a Resume.
    Ticket m_resume = 0;       ///< The Resume that is under way, or 0.
    bool m_isResting = false;  ///< Nothing more is done until the next tick.
    int m_groups = 0;          ///< Groups of deletes that are under way.
    qint64 m_freeingBytes = 0; ///< The memory that they free.
    qint64 m_evictedCount = 0;
};

} // namespace dynakv::core
