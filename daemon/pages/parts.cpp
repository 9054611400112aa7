// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/pages/parts.h"

#include "daemon/pages/tree.h"

#include <utility>

namespace dynakv::pages {
namespace {

Kind kindOfRoot(const core::Record &root)
{
    return text::collectionKindOf(root.contentType).value_or(Kind::List);
}

} // namespace

std::optional<Part> partOf(const core::Record &root, qint64 from, PageSet &pages, qint64 countMax)
{
    Tree tree(kindOfRoot(root), root.value, pages);
    Part part{tree.textFrom(std::clamp<qint64>(from, 0, tree.count()), countMax, Part::kBytes)};
    const text::CollectionText entries(tree.kind(), part.json);
    part.count = entries.count(entries.all());
    if (pages.isIncomplete())
        return std::nullopt;
    return part;
}

core::Record withJson(core::Record root, QByteArray json)
{
    root.contentType = text::contentTypeOf(kindOfRoot(root));
    root.value = std::move(json);
    return root;
}

std::optional<core::Record> wholeOf(core::Record root, PageSet &pages)
{
    QByteArray json = Tree(kindOfRoot(root), root.value, pages).wholeText();
    if (pages.isIncomplete())
        return std::nullopt;
    return withJson(std::move(root), std::move(json));
}

core::ListingRequest partRequest(const core::Record &root, std::optional<qint64> from)
{
    core::ListingRequest request{.hasValues = true};
    request.query.prefix = root.key;
    request.query.limit = 1;
    request.query.partitions.reset().set(core::partitionOf(core::RootHead::of(root.value).tree));
    request.query.part = {root.value, root.contentType, from.value_or(0), !from};
    return request;
}

core::ListReply partReply(const core::ListRequest &request, const PageSet::Find &find)
{
    const core::PartQuery &asked = request.query.part;
    const core::Record root{.key = request.query.prefix,
                            .version = {1, 1},
                            .contentType = asked.rootType,
                            .value = asked.root};
    PageSet pages(find);
    std::optional<core::Record> found;
    if (asked.isWhole && core::shownBytesOf(root) <= base::limits::kValueBytesMax)
        found = wholeOf(root, pages);
    else if (auto part = asked.isWhole ? std::nullopt : partOf(root, asked.from, pages))
        found = withJson(root, std::move(part->json));
    core::ListReply reply{request.id, true};
    if (found) {
        reply.page.listing.keys = {core::rowOf(*found)};
        reply.page.values = {*std::move(found)};
    }
    return reply;
}

core::ListReply partReply(const core::ListRequest &request, core::TableView &view)
{
    const core::TreeId tree = core::RootHead::of(request.query.part.root).tree;
    if (!view.scope().partitions[core::partitionOf(tree)])
        return {request.id, true};
    view.finishLocks();
    core::ListReply reply = partReply(request, std::bind_front(&core::TableView::find, &view));
    if (view.isLost())
        return {.id = request.id, .viewEnd = core::ListReply::ViewEnd::NoMemory};
    return reply;
}

} // namespace dynakv::pages
