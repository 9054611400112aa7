// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/table_view.h"
#include "daemon/core/replication/writes/replicator.h"

namespace dynakv::core {

/// The views that this node has for snapshots. The rules and their numbers are those of
/// docs/decisions/0054-snapshots.md.
class ViewHolder : Part
{
public:
    static constexpr qint64 kIdleMs = 60'000; ///< A view ends so long after its last page.
    /// Beyond this limit, the token with the most views loses the one that it has not used for the
    /// longest time.
    static constexpr std::size_t kViewsMax = 10'000;
    static constexpr qint64 kRestPerHold = 20; ///< Rule 5.
    /// The views may use what the table leaves of the memory limit, and always so much.
    static constexpr qint64 kSpaceBytesMin = qint64{16} << 20;

    ViewHolder(const NodeContext &node, const Leases &leases, Acceptor &acceptor,
               Replicator &replicator)
        : Part(node)
        , m_leases(leases)
        , m_acceptor(acceptor)
        , m_replicator(replicator)
    {
    }

    void receive(LinkId link, const ViewRequest &request, const Turn &turn);
    /// Has the driver answer \a request from its view, or refuses.
    void serve(LinkId link, const ListRequest &request, const Turn &turn);
    /// Ends the views whose time or lease has ended before their confirmation, and the hold if no
    /// view needs it. To be called at the end of each turn.
    void proceed(const Turn &turn);
    void tick(const Turn &turn);

    [[nodiscard]] qint64 viewCount() const { return std::ssize(m_views); }
    [[nodiscard]] qint64 keptBytes() const { return m_node.records.keptRecords()->bytes(); }

private:
    struct View
    {
        std::shared_ptr<TableView> table = {};
        quint64 token = 0;
        std::set<quint16> readers = {};
        qint64 usedMs = 0;
    };
    /// A view that waits for its confirmation.
    struct Opening
    {
        PartitionSet partitions = {};
        bool holds = false;
        qint64 dueMs = 0;
        qint64 leaseEndMs = 0; ///< Up to then, the lease has had no gap since the view was opened.
    };

    [[nodiscard]] ViewReply open(const ViewRequest &request, const Turn &turn);
    [[nodiscard]] bool carryOut(const ViewRequest &request, View &view, ViewReply &reply,
                                const Turn &turn);
    [[nodiscard]] qint64 leaseEndOf(const PartitionSet &partitions) const;
    [[nodiscard]] bool isInTime(const Opening &opening, qint64 nowMs) const;
    void endOneView();
    void measureSpace() const;

    const Leases &m_leases;
    Acceptor &m_acceptor;
    Replicator &m_replicator;
    std::map<quint64, View> m_views;
    std::map<quint64, Opening> m_openings;
    std::optional<qint64> m_holdsSinceMs;
    qint64 m_restUntilMs = 0; ///< Until then, its holds have taken more than their share.
};

} // namespace dynakv::core
