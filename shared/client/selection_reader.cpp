// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/selection_reader.h"

#include "shared/client/collection_parts.h"
#include "shared/client/result_reader.h"
#include "shared/text/collection_parts.h"

#include <algorithm>

namespace dynakv::client {
namespace {

/// A page of a listing, and the cursor of the next one.
using PageAndNext = std::pair<SelectionReader::Page, QByteArray>;

base::Result<PageAndNext> readPageWithValues(const Response &response)
{
    auto listed = readValuePage(response);
    if (!listed)
        return listed.error();
    const qint64 count = std::ssize(listed->keys);
    return PageAndNext{{std::move(listed->keys), listed->coverage, count, listed->totalEstimate},
                       listed->next};
}

base::Result<PageAndNext> readPageWithoutValues(const Response &response)
{
    auto listed = readPage(response);
    if (!listed)
        return listed.error();
    SelectionReader::Page page{.searched =
                                   std::max<qint64>(listed->searched, std::ssize(listed->keys)),
                               .totalEstimate = listed->totalEstimate};
    for (base::api::KeyEntry &entry : listed->keys)
        page.keys.push_back({std::move(entry)});
    return PageAndNext{std::move(page), listed->next};
}

/// The state of readSelection().
struct Gathering
{
    SelectionReader *reader = nullptr;
    Callback<Values> done = {};
    std::function<void(qint64)> progressed = {};
    Values values = {};
};

void gather(const std::shared_ptr<Gathering> &all)
{
    all->reader->read([all](const Result<SelectionReader::Page> &page) {
        if (!page.ok()) {
            all->reader->deleteLater();
            return all->done({.failure = page.failure, .node = page.node});
        }
        for (const ListedValue &row : page.value->keys)
            all->values.insert_or_assign(all->values.end(), row.entry.key, storedValueOf(row));
        all->progressed(std::ssize(all->values));
        if (!page.value->isLast)
            return gather(all);
        all->reader->deleteLater();
        all->done({std::move(all->values)});
    });
}

} // namespace

bool Selection::excludes(const QByteArray &key) const
{
    return std::ranges::any_of(excluded,
                               [&](const QByteArray &each) { return key.startsWith(each); });
}

QByteArray commonPrefix(const QByteArray &a, const QByteArray &b)
{
    return a.first(std::ranges::mismatch(a, b).in1 - a.begin());
}

SelectionReader::SelectionReader(RestClient &client, Selection selection, ListQuery query)
    : m_client(client)
    , m_pages(client)
    , m_selection(std::move(selection))
    , m_query(std::move(query))
{
}

void SelectionReader::read(const Callback<Page> &done)
{
    const Selection::Range &range = m_selection.ranges[m_range];
    ListQuery query = m_query;
    query.prefix = range.name;
    if (!range.isPrefix())
        query.limit = 1; // A key comes before all others that begin with it.
    const auto take = [this, done](const Response &response) {
        auto listed =
            resultOf(response, m_query.hasValues ? readPageWithValues : readPageWithoutValues);
        if (!listed.ok())
            return done({.failure = listed.failure, .node = listed.node});
        advance(listed.value->first, listed.value->second);
        completeValues(std::make_shared<Page>(std::move(listed.value->first)), done);
    };
    m_pages.read(query, take, !range.isPrefix());
}

/// Reads the collections that the node has left out of \a page, and passes it on.
void SelectionReader::completeValues(const std::shared_ptr<Page> &page, const Callback<Page> &done)
{
    const auto row = std::ranges::find_if(
        page->keys, [](const ListedValue &each) { return each.value.largeCount > 0; });
    if (row == page->keys.end() || m_query.leavesParts)
        return done({std::move(*page)});
    readParts(m_client, row->entry, m_query.snapshot, this, [=, this](const Result<Part> &part) {
        if (!part.ok()) {
            done({.failure = part.failure, .node = part.node});
            return false;
        }
        text::appendPart(row->value.bytes, part.value->json);
        if (part.value->next == 0) {
            row->value.largeCount = 0;
            completeValues(page, done);
        }
        return true;
    });
}

/// Removes the keys that are not selected from \a page, and chooses the next request.
void SelectionReader::advance(Page &page, const QByteArray &next)
{
    const Selection::Range &range = m_selection.ranges[m_range];
    m_query.after = range.isPrefix() || page.keys.empty() ? next : QByteArray();
    if (m_query.after.isEmpty()) {
        m_query.from.clear();
        page.isLast = ++m_range == m_selection.ranges.size();
    } else if (!page.keys.empty()) {
        for (const QByteArray &prefix : m_selection.excluded) {
            if (page.keys.back().entry.key.startsWith(prefix)) {
                m_query.from = prefix.chopped(1) + char('/' + 1); // The first key behind it.
                m_query.after.clear();
            }
        }
    }
    std::erase_if(page.keys, [&](const ListedValue &row) {
        const QByteArray &key = row.entry.key;
        return (range.isPrefix() ? m_selection.excludes(key) : key != range.name) ||
               (m_selection.accepts && !m_selection.accepts(key));
    });
}

Value storedValueOf(const ListedValue &row)
{
    Value value = row.value;
    value.updatedAtMs = row.entry.updatedAtMs;
    value.expiresAtMs = row.entry.expiresAtMs.value_or(0);
    return value;
}

void readSelection(RestClient &client, Selection selection, ListQuery query, QObject *context,
                   Callback<Values> done, std::function<void(qint64)> progressed)
{
    query.limit = base::limits::kPageKeysMax;
    auto *const reader = new SelectionReader(client, std::move(selection), std::move(query));
    reader->setParent(context);
    gather(std::make_shared<Gathering>(Gathering{reader, std::move(done), std::move(progressed)}));
}

} // namespace dynakv::client
