// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/listing_worker.h"

#include "daemon/table/table.h"

namespace dynakv::cluster {
namespace {

/// Removes the key at \a index and everything after it in the listing order, also groups.
void truncate(core::Listing &listing, std::size_t index, core::Order order)
{
    const QByteArray key = listing.keys[index].key;
    listing.keys.resize(index);
    std::erase_if(listing.prefixes, [&](const core::ListedPrefix &group) {
        return (group.prefix < key) != (order == core::Order::Ascending);
    });
    listing.hasMore = true;
}

void addValues(core::ListedPage &page, const core::ListRequest &request, const table::Table &table)
{
    const core::ListQuery &query = request.query;
    core::Listing &listing = page.listing;
    qsizetype bytes = 0;
    page.values.reserve(listing.keys.size());
    for (std::size_t i = 0; i < listing.keys.size(); ++i) {
        auto record = table.find(listing.keys[i].key);
        if (!record || !(query.hasDead || record->isLive(query.wallMs)))
            continue;
        bytes += record->key.size() + record->value.size() + record->contentType.size();
        if (bytes > request.pageBytesMax && !page.values.empty())
            return truncate(listing, i, query.order);
        page.values.push_back(*std::move(record));
    }
}

} // namespace

core::ListReply listFor(const core::ListRequest &request, const table::Table &table)
{
    core::ListReply reply{request.id, true};
    // Read the sequence number before the clock and the table. So every change that the listing may
    // miss has a greater number, and the client gets it as an event.
    reply.page.boot = table.boot();
    reply.page.seq = table.changes().lastSeq();
    reply.page.locked = table.lockedKeys(request.query);
    reply.page.listing = table.list(request.query);
    if (request.hasValues)
        addValues(reply.page, request, table);
    reply.page.listing.lastRow.clear(); // It is not part of the message.
    return reply;
}

bool ListingWorker::list(core::ListRequest request, Completion done)
{
    return m_thread.post([this, request = std::move(request),
                          done = std::move(done)] { done(listFor(request, m_table)); },
                         kWaitingMax);
}

} // namespace dynakv::cluster
