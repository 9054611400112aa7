// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/view_page.h"

namespace dynakv::core {
namespace {

ListReply replyWith(Listing rows, const ListRequest &request, const TableView &view)
{
    ListReply reply{request.id, true, {std::move(rows)}};
    if (request.hasValues)
        addValues(reply.page, {.wallMs = view.wallMs(), .order = request.query.order},
                  request.pageBytesMax, [&view](const QByteArray &key) { return view.find(key); });
    reply.page.listing.lastRow.clear(); // It is not part of the message.
    return view.isLost() ? ListReply{.id = request.id, .viewEnd = ListReply::ViewEnd::NoMemory}
                         : std::move(reply);
}

} // namespace

ListReply pageOf(const ListRequest &request, TableView &view)
{
    view.finishLocks();
    return replyWith(view.list(request.query), request, view);
}

ListReply changesOf(const ListRequest &request, TableView &view, std::set<QByteArray> changed)
{
    const auto limit = static_cast<std::size_t>(request.query.limit);
    view.finishLocks();
    changed.merge(view.changedKeys(request.query.prefix, limit + 1));
    if (changed.size() > limit)
        return {request.id};
    Listing rows;
    for (const QByteArray &key : changed)
        rows.keys.push_back({key});
    return replyWith(std::move(rows), request, view);
}

} // namespace dynakv::core
