// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/listing_reader.h"

namespace dynakv::core {

void ListingReader::list(const Asked<ListingRequest> &listing, std::deque<LinkId> links,
                         const Turn &turn)
{
    if (m_listings.size() >= kListingsMax)
        return askNext({listing}, "overloaded: too much is being listed", turn);
    Open open{listing, std::move(links)};
    open.deadlineMs = turn.now.monoMs + listing.what.timeoutMs;
    askNext(std::move(open), "there is no connection with a member that is caught up", turn);
}

/// Asks the next member. It gets half of the remaining time, so that there is some for another one.
/// If there is none, the client gets \a fault.
void ListingReader::askNext(Open open, const char *fault, const Turn &turn)
{
    if (open.others.empty() || turn.now.monoMs >= open.deadlineMs)
        return turn.answer<ListingRequest>(open.request, {{}, fault});
    open.asked = open.others.front();
    open.others.pop_front();
    const qint64 leftMs = open.deadlineMs - turn.now.monoMs;
    open.dueMs = turn.now.monoMs + (open.others.empty() ? leftMs : (leftMs + 1) / 2);
    turn.send(open.asked, ListRequest{++m_node.ids, open.what.query, open.what.hasValues});
    m_listings.emplace(m_node.ids, std::move(open));
}

void ListingReader::answered(LinkId link, const ListReply &reply, const Turn &turn)
{
    const auto at = m_listings.find(reply.id);
    if (at == m_listings.end() || at->second.asked != link)
        return;
    Open open = std::move(m_listings.extract(at).mapped());
    if (!reply.isAnswered)
        return askNext(std::move(open), "each member that was asked lacks writes or is busy", turn);
    if (isAnswerTo(open.what.query, reply.page) &&
        (open.what.hasValues || reply.page.values.empty()))
        return turn.answer<ListingRequest>(open.request, {reply.page, {}});
    turn.warn("a member answered a listing with something else");
    askNext(std::move(open), "what the members answered was none", turn);
}

void ListingReader::linkLost(LinkId link, const Turn &turn)
{
    for (auto &[id, open] : m_listings)
        std::erase(open.others, link);
    passOn([link](const Open &open) { return open.asked == link; },
           "the connection with the member that was asked was lost", turn);
}

void ListingReader::expire(const Turn &turn)
{
    passOn([&turn](const Open &open) { return turn.now.monoMs >= open.dueMs; },
           "no member answered in time", turn);
}

/// Asks the next member for each listing for which \a isOver is true.
void ListingReader::passOn(const std::function<bool(Open &)> &isOver, const char *fault,
                           const Turn &turn)
{
    for (auto it = m_listings.begin(); it != m_listings.end();) {
        if (const auto at = it++; isOver(at->second))
            askNext(std::move(m_listings.extract(at).mapped()), fault, turn);
    }
}

} // namespace dynakv::core
