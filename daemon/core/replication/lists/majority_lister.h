// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/turn.h"
#include "daemon/core/state/node_context.h"

#include <list>
#include <map>
#include <vector>

namespace dynakv::core {

/// Lists keys and values for a backup: a page has the newest record of each key among a majority
/// of the voters of its partition. So it has every write that a majority has acknowledged before.
///
/// The members send their tombstones too. A member that refuses or is lost is replaced by the next
/// one. If none is left, the page says for how many partitions it lacks a majority.
class MajorityLister : Part
{
public:
    /// More listings at a time are refused.
    static constexpr std::size_t kListingsMax = 8;

    using Part::Part;

    /// \a links: to the members that hold all they have acknowledged, the best first. kOwnLink can
    /// be one of them.
    void list(const Job<ListingRequest> &listing, const std::vector<LinkId> &links,
              const Turn &turn);
    /// Lists from this node's table for the member at \a link, or refuses.
    void serve(LinkId link, ListRequest request, const Turn &turn) const;
    /// Takes out the listings that are under way, each with the time it has left.
    std::vector<Job<ListingRequest>> takeAll(qint64 nowMs);
    void answered(LinkId link, const ListReply &reply, const Turn &turn);
    void linkLost(LinkId link, const Turn &turn);
    void expire(const Turn &turn);

private:
    struct Source
    {
        LinkId link = 0;
        PartitionSet unasked = {}; ///< It is a voter of these, and was not asked for them.
    };
    struct Question
    {
        LinkId link = 0;
        ListQuery query = {};
    };
    struct Open : Job<ListingRequest>
    {
        qint64 deadlineMs = 0;
        std::vector<Source> sources = {};
        /// For each partition, the members that have answered or are being asked.
        std::array<int, kPartitionCount> asked = {};
        std::map<quint64, Question> questions = {}; ///< The questions by the id of their messages.
        std::vector<ListedPage> pages = {};
    };
    using Listings = std::list<Open>;

    void proceed(Listings::iterator at, const Turn &turn);
    void replace(Listings::iterator at, LinkId failed, const Turn &turn);

    Listings m_listings = {};
};

} // namespace dynakv::core
