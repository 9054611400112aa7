// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/lists/listing_reader.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {
namespace {

constexpr const char *kOverloaded = "overloaded: too much is being listed";
constexpr const char *kHolderLost =
    "the snapshot has ended, because a member that holds it does not answer; begin again";
constexpr const char *kViewGone =
    "the snapshot has ended: it was closed or not used for a minute, a member has restarted, too "
    "many were open, or it is that of another token; begin again";
constexpr const char *kViewWithoutMemory =
    "the snapshot has ended, because a member had no memory for the keys that changed meanwhile "
    "(--max-memory); begin again";

} // namespace

void ListingReader::list(const Job<ListingRequest> &listing, std::deque<LinkId> links,
                         const Turn &turn)
{
    m_listings.push_back({listing, std::move(links), turn.now.monoMs + listing.what.timeoutMs});
    if (Open &open = m_listings.back(); open.what.mayBePartial) {
        PartitionSet reachable;
        for (const LinkId link : open.links)
            reachable |= partitionsAt(link);
        open.what.query.partitions = reachable;
    }
    beginWaiting(turn);
}

/// Begins the oldest listings, as many as the limit allows.
void ListingReader::beginWaiting(const Turn &turn)
{
    const char *const fault =
        "for some keys there is no connection with a member that has them and is caught up";
    std::size_t running = 0;
    std::size_t weight = 0; // Of those with values.
    for (auto it = m_listings.begin(); it != m_listings.end() && running < kListingsMax;) {
        const auto at = it++;
        const std::size_t count = m_listings.size();
        const std::size_t own = at->what.hasValues ? m_weightOfValues : 0;
        if (own > 0 && weight >= kListingsMax && !at->hasBegun)
            continue;
        if (at->hasWaitedTooLong(turn.now.monoMs))
            finish(at, kOverloaded, turn);
        else if (!std::exchange(at->hasBegun, true))
            ask(at, at->what.query.partitions, fault, turn);
        if (m_listings.size() == count) { // It may have ended immediately.
            ++running;
            weight += own;
        }
    }
}

void ListingReader::serve(LinkId link, ListRequest request, const Turn &turn)
{
    const qint64 waitMs = request.waitMs;
    const PartitionSet partitions = request.query.partitions;
    auto then = [this, link, request = std::move(request)](bool mayList,
                                                           const Turn &later) mutable {
        request.query.wallMs = later.wallMs();
        if (link != kOwnLink && !m_node.links.all().contains(link))
            return;
        // The partitions may have moved away during the wait.
        const bool hasPartitions = m_node.readiness == Readiness::Ready &&
                                   (request.query.partitions & ~partitionsAt(kOwnLink)).none();
        if ((mayList || request.waitMs < 0) && hasPartitions)
            later.out.push_back(AnswerListing{link, std::move(request)});
        else if (link == kOwnLink)
            answered(link, {request.id}, later);
        else
            later.send(link, ListReply{request.id});
    };
    m_waits.wait(partitions, std::clamp<qint64>(waitMs, 0, base::limits::kRequestTimeoutMsMax),
                 std::move(then), turn);
}

std::vector<Job<ListingRequest>> ListingReader::takeAll(qint64 nowMs)
{
    std::vector<Job<ListingRequest>> listings;
    for (const Open &open : std::exchange(m_listings, {}))
        listings.emplace_back(open).what.timeoutMs = static_cast<int>(open.deadlineMs - nowMs);
    return listings;
}

PartitionSet ListingReader::partitionsAt(LinkId link) const
{
    const auto at = m_node.links.all().find(link);
    const NodeId member =
        at == m_node.links.all().end() ? m_node.state.node : at->second.theirs->node;
    return m_node.placement.partitionsOf(member, Role::Reader);
}

/// Asks members for the \a wanted partitions. They get half of the remaining time, so that there is
/// some for others. If no member has a partition, the listing fails with \a fault.
void ListingReader::ask(Listings::iterator at, PartitionSet wanted, const char *fault,
                        const Turn &turn)
{
    if (at->what.snapshot)
        return askViews(at, turn);
    const qint64 leftMs = at->deadlineMs - turn.now.monoMs;
    const bool isLastChance = at->links.size() == 1 && (at->isStale || at->refused.empty());
    const qint64 dueMs = turn.now.monoMs + (isLastChance ? leftMs : (leftMs + 1) / 2);
    do {
        const auto best = std::ranges::max_element(at->links, {}, [&](LinkId link) {
            const std::size_t count = (partitionsAt(link) & wanted).count();
            return std::pair(link == kOwnLink && count > 0, count);
        });
        ListRequest request{++m_node.ids, at->what.query, at->what.hasValues};
        if (!at->isStale)
            request.waitMs = leftMs / 3;
        request.pageBytesMax = pageBytes();
        PartitionSet &part = request.query.partitions;
        part = best == at->links.end() ? PartitionSet() : partitionsAt(*best) & wanted;
        if (part.none() && leftMs > 0 && !std::exchange(at->isStale, true)) {
            at->links.insert(at->links.end(), at->refused.begin(), at->refused.end());
            return ask(at, wanted, fault, turn);
        }
        if (part.none() || leftMs <= 0) {
            at->pages.clear();
            return finish(at, fault, turn);
        }
        wanted &= ~part;
        at->questions[request.id] = {*best, part, dueMs, at->isStale};
        if (*best == kOwnLink)
            serve(kOwnLink, std::move(request), turn);
        else
            turn.send(*best, std::move(request));
    } while (wanted.any());
}

/// Without a majority, this node may be the one that is lost, and others can still serve the page.
bool ListingReader::finishIfHolderIsLost(Listings::iterator at, const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    if (std::ranges::all_of(at->what.snapshot->holders, [&](const SnapshotId::Holder &holder) {
            return m_leases.isReachable(holder.node, nowMs);
        }))
        return false;
    at->hasSnapshotEnded = m_leases.reachesEachMajority(nowMs);
    finish(at,
           at->hasSnapshotEnded
               ? kHolderLost
               : "this node reaches neither a majority nor the members that hold the snapshot",
           turn);
    return true;
}

void ListingReader::askViews(Listings::iterator at, const Turn &turn)
{
    if (finishIfHolderIsLost(at, turn))
        return;
    const ListingRequest &what = at->what;
    for (std::size_t i = 0; i < what.snapshot->holders.size(); ++i) {
        const Link *const link = m_node.links.to(what.snapshot->holders[i].node);
        ListRequest request{.id = ++m_node.ids,
                            .query = what.query,
                            .hasValues = what.hasValues,
                            .pageBytesMax = pageBytes(),
                            .view = what.snapshot->view,
                            .token = what.token};
        if (what.changedSince) {
            request.earlierView = what.changedSince->view;
            request.earlierMark = what.changedSince->holders.at(i).mark;
        } else if (what.snapshot->holders.size() > 1) { // Each has only its part of the rows.
            request.query.limit = std::min(what.query.limit, what.query.limit * 2 / 3 + 16);
        }
        const LinkId to = link != nullptr ? link->id : kOwnLink;
        at->questions[request.id] = {to, ~PartitionSet(), at->deadlineMs};
        turn.send(to, std::move(request));
    }
}

qsizetype ListingReader::pageBytes() const
{
    const auto sharing =
        std::ranges::count_if(m_listings, [](const Open &each) { return each.what.hasValues; });
    return std::max(base::limits::kValuePageBytesMax / std::max<qsizetype>(sharing, 1),
                    kPageBytesMin);
}

/// Answers the client with the pages, or with \a fault if there are none.
void ListingReader::finish(Listings::iterator at, const char *fault, const Turn &turn)
{
    const auto unread = at->what.mayBePartial ? (~at->what.query.partitions).count() : 0;
    ListingOutcome outcome{.isStale = at->isStale || unread > 0,
                           .unread = static_cast<int>(unread),
                           .hasSnapshotEnded = at->hasSnapshotEnded};
    if (at->pages.empty() || (at->what.snapshot && *fault != 0))
        outcome.detail = fault;
    else if (at->pages.size() == 1)
        outcome.page = std::move(at->pages.front());
    else
        outcome.page = joinPages(at->what.query, std::move(at->pages));
    at->answer(std::move(outcome), turn);
    m_listings.erase(at);
}

void ListingReader::answered(LinkId link, const ListReply &reply, const Turn &turn)
{
    const auto at = std::ranges::find_if(m_listings, [&](const Open &open) {
        return open.questions.contains(reply.id) && open.questions.at(reply.id).link == link;
    });
    if (at == m_listings.end())
        return;
    const auto isIt = [&reply](quint64 id, const Question &) { return id == reply.id; };
    if (reply.viewEnd != ListReply::ViewEnd::None) {
        at->hasSnapshotEnded = true;
        return passOn(
            isIt, reply.viewEnd == ListReply::ViewEnd::Gone ? kViewGone : kViewWithoutMemory, turn);
    }
    if (!reply.isAnswered) {
        if (std::ranges::count(at->refused, link) == 0)
            at->refused.push_back(link);
        return passOn(isIt, "each member that was asked lacks writes or is busy", turn);
    }
    if (!isAnswerTo(at->what.query, reply.page) ||
        (!at->what.hasValues && !reply.page.values.empty())) {
        turn.warn("a member answered a listing with something else");
        return passOn(isIt, "what the members answered was none", turn);
    }
    if (!reply.page.values.empty()) {
        const qsizetype bytes = reply.page.values.front().value.size();
        m_weightOfValues =
            std::min(2 + static_cast<std::size_t>(bytes / kBytesPerWeight), kListingsMax / 2);
    }
    if (link != kOwnLink && !at->what.snapshot)
        listedElsewhere(at->questions.at(reply.id).partitions);
    at->questions.erase(reply.id);
    at->pages.push_back(reply.page);
    if (at->questions.empty())
        finish(at, "", turn);
    beginWaiting(turn);
}

/// The peer may lack writes that this node has. No event of this node would bring those.
void ListingReader::listedElsewhere(const PartitionSet &partitions)
{
    m_needsReset |=
        m_node.readiness == Readiness::Ready && (partitions & partitionsAt(kOwnLink)).any();
}

void ListingReader::linkLost(LinkId link, const Turn &turn)
{
    for (Open &open : m_listings) {
        std::erase(open.links, link);
        std::erase(open.refused, link);
    }
    passOn([link](quint64, const Question &question) { return question.link == link; },
           "the connection with the member that was asked was lost", turn);
}

void ListingReader::expire(const Turn &turn)
{
    // Clients list again after a reset. So it waits until this node can use its own table.
    const qint64 nowMs = turn.now.monoMs;
    if (m_needsReset && !m_leases.isBehind(nowMs)) {
        m_needsReset = false;
        ++m_watchResets;
    }
    for (auto it = m_listings.begin(); it != m_listings.end();) {
        if (const auto at = it++; at->what.snapshot)
            finishIfHolderIsLost(at, turn);
    }
    passOn([nowMs](quint64, const Question &question) { return nowMs >= question.dueMs; },
           "no member answered in time", turn);
}

/// Asks other members in place of each question for which \a isOver is true.
void ListingReader::passOn(const std::function<bool(quint64, const Question &)> &isOver,
                           const char *fault, const Turn &turn)
{
    for (auto it = m_listings.begin(); it != m_listings.end();) {
        const auto at = it++;
        PartitionSet wanted;
        std::erase_if(at->questions, [&](const auto &each) {
            if (!isOver(each.first, each.second))
                return false;
            if (each.second.isStale == at->isStale) // Otherwise the member is asked for less.
                std::erase(at->links, each.second.link);
            wanted |= each.second.partitions;
            return true;
        });
        if (wanted.any() && at->what.snapshot)
            finish(at, fault, turn);
        else if (wanted.any())
            ask(at, wanted, fault, turn);
        else if (at->hasWaitedTooLong(turn.now.monoMs))
            finish(at, kOverloaded, turn);
    }
    beginWaiting(turn);
}

} // namespace dynakv::core
