// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/turn.h"

#include <deque>
#include <map>
#include <vector>

namespace dynakv::core {

/// Listings of a node that must not answer from its own table. One member after the other is asked
/// until one sends a page that can be an answer, see isAnswerTo(). Nothing of the page is stored.
class ListingReader
{
public:
    /// Limit of listings at a time, since a page can have several megabytes. More are refused.
    static constexpr std::size_t kListingsMax = 64;

    /// \a ids numbers messages and is shared with the node, so that a reply names one message.
    explicit ListingReader(quint64 &ids)
        : m_ids(ids)
    {
    }

    /// \a links: to the members that can answer, the nearest first.
    void list(const Asked<ListingRequest> &listing, std::deque<LinkId> links, const Turn &turn);
    void answered(LinkId link, const ListReply &reply, const Turn &turn);
    void linkLost(LinkId link, const Turn &turn);
    /// Asks the next member if one takes too long.
    void expire(const Turn &turn);

private:
    struct Open
    {
        RequestId request = 0;
        ListingRequest listing = {};
        std::deque<LinkId> others = {}; ///< Not asked yet.
        LinkId asked = 0;
        qint64 dueMs = 0;      ///< When the next member is asked.
        qint64 deadlineMs = 0; ///< When the client gets an error.
        const char *detail = "";
    };
    using Listings = std::map<quint64, Open>; ///< By the request under way.

    void askNext(Open open, const Turn &turn);

    quint64 &m_ids;
    Listings m_listings = {};
};

} // namespace dynakv::core
