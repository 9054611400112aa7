// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/listing_worker.h"

#include "daemon/core/data/view_page.h"
#include "daemon/pages/parts.h"
#include "daemon/table/table.h"

namespace dynakv::cluster {

core::ListReply listFromView(const core::ListRequest &request, core::TableView &view,
                             const table::Table &table)
{
    if (!request.query.part.root.isEmpty())
        return pages::partReply(request, view);
    if (request.earlierView == 0)
        return core::pageOf(request, view);
    core::ViewScope scope = view.scope();
    scope.prefix = request.query.prefix;
    auto changed = table.changedKeys(request.earlierView, request.earlierMark, scope,
                                     static_cast<std::size_t>(request.query.limit));
    return changed ? core::changesOf(request, view, *std::move(changed))
                   : core::ListReply{request.id};
}

core::ListReply listFor(const core::ListRequest &request, const table::Table &table)
{
    if (!request.query.part.root.isEmpty())
        return pages::partReply(request, std::bind_front(&table::Table::find, &table));
    core::ListReply reply{request.id, true};
    // Read the sequence number before the clock and the table. So every change that the listing may
    // miss has a greater number, and the client gets it as an event.
    reply.page.boot = table.boot();
    reply.page.seq = table.changes().lastSeq();
    reply.page.listing = table.list(request.query);
    if (request.hasValues)
        core::addValues(reply.page, request.query, request.pageBytesMax,
                        [&table](const QByteArray &key) { return table.find(key); });
    reply.page.listing.lastRow.clear(); // It is not part of the message.
    return reply;
}

bool ListingWorker::list(core::ListRequest request, Completion done,
                         std::shared_ptr<core::TableView> view)
{
    auto task = [this, request = std::move(request), done = std::move(done),
                 view = std::move(view)] {
        done(view ? listFromView(request, *view, m_table) : listFor(request, m_table));
    };
    return m_thread.post(std::move(task), kWaitingMax);
}

} // namespace dynakv::cluster
