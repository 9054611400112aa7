// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/listing_reader.h"

namespace dynakv::core {

void ListingReader::list(const Asked<ListingRequest> &listing, std::deque<LinkId> links,
                         const Turn &turn)
{
    if (m_listings.size() >= kListingsMax) {
        turn.out.push_back(Answered<ListingRequest>{listing.request,
                                                    {{}, "overloaded: too much is being listed"}});
        return;
    }
    Open open{listing.request, listing.what, std::move(links)};
    open.deadlineMs = turn.now.monoMs + listing.what.timeoutMs;
    open.detail = "there is no connection with a member that is caught up";
    askNext(std::move(open), turn);
}

/// Asks the next member. It gets half of the remaining time, so that there is some for another one.
void ListingReader::askNext(Open open, const Turn &turn)
{
    if (open.others.empty() || turn.now.monoMs >= open.deadlineMs) {
        turn.out.push_back(Answered<ListingRequest>{open.request, {{}, open.detail}});
        return;
    }
    open.asked = open.others.front();
    open.others.pop_front();
    const qint64 leftMs = open.deadlineMs - turn.now.monoMs;
    open.dueMs = turn.now.monoMs + (open.others.empty() ? leftMs : (leftMs + 1) / 2);
    const quint64 message = ++m_ids;
    turn.send(open.asked, ListRequest{message, open.listing.query, open.listing.hasValues});
    m_listings.emplace(message, std::move(open));
}

void ListingReader::answered(LinkId link, const ListReply &reply, const Turn &turn)
{
    const auto at = m_listings.find(reply.id);
    if (at == m_listings.end() || at->second.asked != link)
        return;
    Open open = std::move(m_listings.extract(at).mapped());
    if (!reply.isAnswered) {
        open.detail = "no member that was asked is caught up";
        return askNext(std::move(open), turn);
    }
    if (!isAnswerTo(open.listing.query, reply.page) ||
        (!open.listing.hasValues && !reply.page.values.empty())) {
        turn.log(Log::Level::Warning, "a member answered a listing with something else");
        open.detail = "what the members answered was none";
        return askNext(std::move(open), turn);
    }
    turn.out.push_back(Answered<ListingRequest>{open.request, {reply.page, {}}});
}

void ListingReader::linkLost(LinkId link, const Turn &turn)
{
    std::vector<Open> lost;
    for (auto it = m_listings.begin(); it != m_listings.end();) {
        const auto at = it++;
        std::erase(at->second.others, link);
        if (at->second.asked == link)
            lost.push_back(std::move(m_listings.extract(at).mapped()));
    }
    for (Open &open : lost) {
        open.detail = "the connection with the member that was asked was lost";
        askNext(std::move(open), turn);
    }
}

void ListingReader::expire(const Turn &turn)
{
    std::vector<Open> late;
    for (auto it = m_listings.begin(); it != m_listings.end();) {
        const auto at = it++;
        if (turn.now.monoMs >= at->second.dueMs)
            late.push_back(std::move(m_listings.extract(at).mapped()));
    }
    for (Open &open : late) {
        open.detail = "no member answered in time";
        askNext(std::move(open), turn);
    }
}

} // namespace dynakv::core
