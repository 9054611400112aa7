// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/lists/write_waits.h"

#include <deque>
#include <list>
#include <map>
#include <vector>

namespace dynakv::core {

/// Listings of a node that must not answer from its own table alone. It lists its own partitions,
/// asks as few members as have the rest, and joins the pages. If a member fails or sends a page
/// that cannot be an answer (isAnswerTo()), others are asked for its partitions. Nothing of a page
/// is stored.
///
/// A member lists only if it has all acknowledged writes, see WriteWaits. If none has, the members
/// are asked again for what they have, and the listing is *stale*.
///
/// A page of a snapshot comes from the members that hold its views. No other can replace them.
class ListingReader : Part
{
public:
    /// Limit of listings at a time. More wait for their turn; the driver limits their number.
    static constexpr std::size_t kListingsMax = 64;
    /// Listings with values share kValuePageBytesMax, so that they do not fill a slow line. Each
    /// gets at least so much.
    static constexpr qsizetype kPageBytesMin = qsizetype{16} << 10;
    /// A page has at least one value, which can have megabytes. So a listing with values counts
    /// once more for each such amount in the first value of the last page.
    static constexpr qsizetype kBytesPerWeight = qsizetype{256} << 10;

    ListingReader(const NodeContext &node, const Leases &leases, WriteWaits &waits)
        : Part(node)
        , m_leases(leases)
        , m_waits(waits)
    {
    }

    /// \a links: to the members that can answer, the nearest first. kOwnLink can be one of them.
    void list(const Job<ListingRequest> &listing, std::deque<LinkId> links, const Turn &turn);
    /// Lists from this node's table for the member at \a link, or refuses.
    void serve(LinkId link, ListRequest request, const Turn &turn);
    /// Takes out the listings that are under way, each with the time it has left.
    std::vector<Job<ListingRequest>> takeAll(qint64 nowMs);
    void answered(LinkId link, const ListReply &reply, const Turn &turn);
    void linkLost(LinkId link, const Turn &turn);
    /// Asks the next member if one takes too long.
    void expire(const Turn &turn);
    /// Says that a client gets the keys of \a partitions from another member.
    void listedElsewhere(const PartitionSet &partitions);
    /// See ClusterView::watchResets.
    [[nodiscard]] quint64 watchResets() const { return m_watchResets; }

private:
    struct Question
    {
        LinkId link = 0;
        PartitionSet partitions = {};
        qint64 dueMs = 0; ///< When other members are asked.
        bool isStale = false;
    };
    struct Open : Job<ListingRequest>
    {
        std::deque<LinkId> links = {}; ///< The links to the members that have not failed.
        qint64 deadlineMs = 0;         ///< When the client gets an error.
        std::map<quint64, Question> questions = {}; ///< The questions by the id of their messages.
        std::vector<ListedPage> pages = {};
        std::deque<LinkId> refused = {}; ///< The links to the members that may lack writes.
        bool isStale = false;
        bool hasBegun = false;
        bool hasSnapshotEnded = false;

        /// With less than half of its time, a listing would probably cause work and then fail.
        [[nodiscard]] bool hasWaitedTooLong(qint64 nowMs) const
        {
            return !hasBegun && deadlineMs - nowMs < what.timeoutMs / 2;
        }
    };
    using Listings = std::list<Open>;

    [[nodiscard]] PartitionSet partitionsAt(LinkId link) const;
    void beginWaiting(const Turn &turn);
    void ask(Listings::iterator at, PartitionSet wanted, const char *fault, const Turn &turn);
    bool finishIfHolderIsLost(Listings::iterator at, const Turn &turn);
    void askViews(Listings::iterator at, const Turn &turn);
    [[nodiscard]] qsizetype pageBytes() const;
    void finish(Listings::iterator at, const char *fault, const Turn &turn);
    void passOn(const std::function<bool(quint64, const Question &)> &isOver, const char *fault,
                const Turn &turn);

    const Leases &m_leases;
    WriteWaits &m_waits;
    Listings m_listings = {};
    bool m_needsReset = false; ///< Whether the watches need a reset.
    quint64 m_watchResets = 0;
    std::size_t m_weightOfValues = 16; ///< High until a page has shown how large values are.
};

} // namespace dynakv::core
