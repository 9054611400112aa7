// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/lists/list_coordinator.h"

#include <algorithm>
#include <limits>
#include <tuple>

namespace dynakv::core {

void ListCoordinator::handle(const Job<ListingRequest> &listing, const Turn &turn)
{
    if (listing.what.query.hasDead)
        return listFromMajority(listing, turn);
    std::deque<LinkId> links;
    if (m_node.readiness == Readiness::Ready)
        links.push_back(kOwnLink);
    for (const Link *const link : servingLinks()) {
        if (m_leases.isReachable(link->theirs->node, turn.now.monoMs))
            links.push_back(link->id);
    }
    m_listings.list(listing, std::move(links), turn);
}

void ListCoordinator::serve(LinkId link, const ListRequest &request, const Turn &turn)
{
    if (request.query.hasDead)
        m_majority.serve(link, request, turn);
    else
        m_listings.serve(link, request, turn);
}

void ListCoordinator::answered(LinkId link, const ListReply &reply, const Turn &turn)
{
    m_listings.answered(link, reply, turn);
    m_majority.answered(link, reply, turn);
}

void ListCoordinator::beginAgain(const Turn &turn)
{
    for (const Job<ListingRequest> &listing : m_listings.takeAll(turn.now.monoMs))
        handle(listing, turn);
    for (const Job<ListingRequest> &listing : m_majority.takeAll(turn.now.monoMs))
        handle(listing, turn);
}

void ListCoordinator::expire(const Turn &turn)
{
    m_listings.expire(turn);
    m_majority.expire(turn);
}

void ListCoordinator::linkLost(LinkId link, const Turn &turn)
{
    m_listings.linkLost(link, turn);
    m_majority.linkLost(link, turn);
}

void ListCoordinator::listFromMajority(const Job<ListingRequest> &listing, const Turn &turn)
{
    std::vector<LinkId> links;
    if (m_node.readiness == Readiness::Ready)
        links.push_back(kOwnLink);
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        if (m_voters.isCaughtUp(*link))
            links.push_back(link->id);
    }
    std::ranges::sort(links, {}, [&](LinkId id) {
        const Link *const link = id == kOwnLink ? nullptr : &m_node.links.at(id);
        return std::tuple(link && !m_node.detector.isOnTime(link->theirs->node, turn.now.monoMs),
                          link ? link->rttMs.value_or(std::numeric_limits<double>::infinity()) : -1,
                          id);
    });
    m_majority.list(listing, links, turn);
}

/// Returns the links to members that are caught up. The nearest comes first, but those that refuse
/// writes come last: they may lack some.
std::vector<const Link *> ListCoordinator::servingLinks() const
{
    std::vector<const Link *> links;
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        if (link->last.repair.caughtUp)
            links.push_back(link);
    }
    std::ranges::sort(links, {}, [](const Link *link) {
        return std::tuple((link->last.health.problems & kRefusesWrites) != 0,
                          link->rttMs.value_or(std::numeric_limits<double>::infinity()), link->id);
    });
    return links;
}

} // namespace dynakv::core
