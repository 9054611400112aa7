// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/lists/majority_lister.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {
namespace {

/// Returns the records of all \a pages in the order of their keys.
std::vector<Record *> mergedRecordsOf(std::vector<ListedPage> &pages)
{
    std::vector<Record *> records;
    for (ListedPage &page : pages) {
        for (Record &record : page.values)
            records.push_back(&record);
        std::ranges::inplace_merge(records, records.end() - std::ssize(page.values), {},
                                   &Record::key);
    }
    return records;
}

/// Returns the live values among the newest records of \a pages. The result ends where the first
/// page ends that has more: beyond that key, a member may have a newer record.
ListingOutcome newestOf(const ListQuery &query, std::vector<ListedPage> pages,
                        const std::array<int, kPartitionCount> &asked, qint64 wallMs)
{
    constexpr qint64 kEstimateMax = qint64{1} << 40; // A peer can send any number.
    ListingOutcome outcome{ListedPage()};
    Listing &listing = outcome.page->listing;
    for (const ListedPage &page : pages) {
        listing.totalEstimate += std::min(page.listing.totalEstimate, kEstimateMax);
        if (!page.listing.hasMore)
            continue;
        const QByteArray &last = page.listing.keys.back().key;
        if (!std::exchange(listing.hasMore, true) || last < listing.lastRow)
            listing.lastRow = last;
    }
    const std::vector<Record *> records = mergedRecordsOf(pages);
    for (auto next = records.begin(); next != records.end();) {
        Record *best = *next;
        if (listing.hasMore && best->key > listing.lastRow)
            break;
        if (std::ssize(listing.keys) == query.limit) {
            listing.hasMore = true;
            listing.lastRow = listing.keys.back().key;
            break;
        }
        int holders = 1;
        while (++next != records.end() && (*next)->key == best->key) {
            const auto order = stampOf(**next) <=> stampOf(*best);
            holders += order == 0 ? 1 : 0;
            if (order > 0)
                best = *next;
        }
        outcome.keysDiffering += holders < asked[slotOf(best->key).partition] ? 1 : 0;
        if (!best->isLive(wallMs))
            continue;
        listing.keys.push_back(rowOf(*best));
        outcome.page->values.push_back(std::move(*best));
    }
    return outcome;
}

} // namespace

void MajorityLister::list(const Job<ListingRequest> &listing, const std::vector<LinkId> &links,
                          const Turn &turn)
{
    if (m_listings.size() == kListingsMax)
        return listing.answer({.detail = "too many backups or exports are running"}, turn);
    Open &open = m_listings.emplace_back(Open{listing, turn.now.monoMs + listing.what.timeoutMs});
    for (const LinkId link : links) {
        const NodeId member =
            link == kOwnLink ? m_node.state.node : m_node.links.at(link).theirs->node;
        open.sources.push_back({link, m_node.placement.partitionsOf(member, Role::Incoming)});
    }
    proceed(std::prev(m_listings.end()), turn);
}

void MajorityLister::serve(LinkId link, ListRequest request, const Turn &turn) const
{
    const PartitionSet held = m_node.placement.partitionsOf(m_node.state.node, Role::Incoming);
    request.query.wallMs = turn.wallMs();
    if ((request.query.partitions & ~held).none())
        turn.out.push_back(AnswerListing{link, std::move(request)});
    else
        turn.send(link, ListReply{request.id});
}

/// Asks further members until each partition has a majority. Answers if no question is open.
void MajorityLister::proceed(Listings::iterator at, const Turn &turn)
{
    constexpr int kSpareRows = 16; // Keys are not spread quite evenly.
    const auto lacksMajority = [&](std::size_t partition) {
        return at->asked[partition] <
               majorityOf(m_node.placement.replicasOf(static_cast<quint8>(partition)));
    };
    for (Source &source : at->sources) {
        ListQuery query = at->what.query;
        for (std::size_t i = 0; i < kPartitionCount; ++i) {
            query.partitions[i] = source.unasked[i] && lacksMajority(i);
            at->asked[i] += query.partitions[i] ? 1 : 0;
        }
        if (query.partitions.none())
            continue;
        source.unasked &= ~query.partitions;
        const int share = query.limit * static_cast<int>(query.partitions.count()) / 256;
        query.limit = std::min(query.limit, share + kSpareRows);
        const ListRequest request{++m_node.ids, query, true};
        at->questions[request.id] = {source.link, query};
        if (source.link == kOwnLink)
            serve(kOwnLink, request, turn);
        else
            turn.send(source.link, request);
    }
    if (!at->questions.empty())
        return;
    ListingOutcome outcome =
        newestOf(at->what.query, std::move(at->pages), at->asked, turn.wallMs());
    for (std::size_t i = 0; i < kPartitionCount; ++i) {
        outcome.withoutMajority += lacksMajority(i) ? 1 : 0;
        outcome.unread += at->asked[i] == 0 ? 1 : 0;
    }
    outcome.page->listing.totalEstimate /= std::max(std::ranges::max(at->asked), 1);
    at->answer(std::move(outcome), turn);
    m_listings.erase(at);
}

/// Asks other members in place of the one at the link \a failed.
void MajorityLister::replace(Listings::iterator at, LinkId failed, const Turn &turn)
{
    std::erase_if(at->sources, [failed](const Source &each) { return each.link == failed; });
    std::erase_if(at->questions, [&](const auto &each) {
        const Question &question = each.second;
        for (std::size_t i = 0; question.link == failed && i < kPartitionCount; ++i)
            at->asked[i] -= question.query.partitions[i] ? 1 : 0;
        return question.link == failed;
    });
    proceed(at, turn);
}

void MajorityLister::answered(LinkId link, const ListReply &reply, const Turn &turn)
{
    const auto at = std::ranges::find_if(m_listings, [&](const Open &open) {
        return open.questions.contains(reply.id) && open.questions.at(reply.id).link == link;
    });
    if (at == m_listings.end())
        return;
    if (!reply.isAnswered || !isAnswerTo(at->questions.at(reply.id).query, reply.page))
        return replace(at, link, turn);
    at->questions.erase(reply.id);
    at->pages.push_back(reply.page);
    proceed(at, turn);
}

void MajorityLister::linkLost(LinkId link, const Turn &turn)
{
    for (auto it = m_listings.begin(); it != m_listings.end();)
        replace(it++, link, turn);
}

void MajorityLister::expire(const Turn &turn)
{
    m_listings.remove_if([&turn](const Open &open) {
        const bool isLate = turn.now.monoMs >= open.deadlineMs;
        if (isLate)
            open.answer({.detail = "a member did not answer in time"}, turn);
        return isLate;
    });
}

std::vector<Job<ListingRequest>> MajorityLister::takeAll(qint64 nowMs)
{
    std::vector<Job<ListingRequest>> listings;
    for (const Open &open : std::exchange(m_listings, {}))
        listings.emplace_back(open).what.timeoutMs = static_cast<int>(open.deadlineMs - nowMs);
    return listings;
}

} // namespace dynakv::core
