// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/node_context.h"

#include <deque>
#include <map>
#include <vector>

namespace dynakv::core {

/// Listings of a node that must not answer from its own table. One member after the other is asked
/// until one sends a page that can be an answer, see isAnswerTo(). Nothing of the page is stored.
class ListingReader : Part
{
public:
    /// Limit of listings at a time, since a page can have several megabytes. More are refused.
    static constexpr std::size_t kListingsMax = 64;

    using Part::Part;

    /// \a links: to the members that can answer, the nearest first.
    void list(const Asked<ListingRequest> &listing, std::deque<LinkId> links, const Turn &turn);
    void answered(LinkId link, const ListReply &reply, const Turn &turn);
    void linkLost(LinkId link, const Turn &turn);
    /// Asks the next member if one takes too long.
    void expire(const Turn &turn);

private:
    struct Open : Asked<ListingRequest>
    {
        std::deque<LinkId> others = {}; ///< Not asked yet.
        LinkId asked = 0;
        qint64 dueMs = 0;      ///< When the next member is asked.
        qint64 deadlineMs = 0; ///< When the client gets an error.
    };

    void askNext(Open open, const char *fault, const Turn &turn);
    void passOn(const std::function<bool(Open &)> &isOver, const char *fault, const Turn &turn);

    std::map<quint64, Open> m_listings = {}; ///< By the request under way.
};

} // namespace dynakv::core
