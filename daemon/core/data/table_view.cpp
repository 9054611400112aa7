// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/table_view.h"

#include "daemon/core/data/history.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {
namespace {

bool comesBefore(Order order, const QByteArray &one, const QByteArray &other)
{
    return order == Order::Ascending ? one < other : other < one;
}

/// Returns whether the last row of \a page is a group.
bool endsWithGroup(const Listing &page, Order order)
{
    return !page.prefixes.empty() &&
           (page.keys.empty() ||
            comesBefore(order, page.keys.back().key, page.prefixes.back().prefix));
}

/// Sets Listing::lastRow, after it has cut \a page to the limit of \a query.
void closePage(Listing &page, const ListQuery &query)
{
    while (std::ssize(page.keys) + std::ssize(page.prefixes) > query.limit) {
        if (endsWithGroup(page, query.order))
            page.prefixes.pop_back();
        else
            page.keys.pop_back();
        page.hasMore = true;
    }
    page.lastRow = endsWithGroup(page, query.order) ? page.prefixes.back().prefix
                   : page.keys.empty()              ? QByteArray()
                                                    : page.keys.back().key;
}

} // namespace

/// How a page of the table differs from that of the view.
struct TableView::Changes
{
    std::vector<QByteArray> keys = {}; ///< In the order of the page, as the rows.
    std::vector<ListedKey> rows = {};  ///< Those of the keys that are live in the view.
    std::set<QByteArray> groups = {};
};

TableView::TableView(const RecordSource &source, ViewScope scope, quint64 mark)
    : m_source(source)
    , m_scope(std::move(scope))
    , m_mark(mark)
    , m_wallMs(m_scope.wallMs)
{
    std::set<Attempt> attempts;
    for (const auto &[key, attempt] : source.locks(m_scope.prefix)) {
        if (!isSlotKey(key) && attempts.insert(attempt).second)
            m_slotKeys.insert(slotKeyOf(attempt.node, attempt.slot));
    }
}

/// The table is read first. If its record was too new, the old one is kept by then.
std::optional<Record> TableView::find(const QByteArray &key) const
{
    auto record = m_source.find(key);
    const std::scoped_lock lock(m_mutex);
    const auto kept = m_kept.find(key);
    if (kept != m_kept.end())
        record = kept->second;
    return record;
}

Listing TableView::list(ListQuery query) const
{
    query.partitions = m_scope.partitions;
    query.wallMs = m_wallMs;
    const auto isBefore = std::bind_front(comesBefore, query.order);
    while (true) {
        Listing page = m_source.list(query);
        closePage(page, query);
        const QByteArray reached = page.hasMore ? page.lastRow : QByteArray();
        Changes changes = changesFor(query, reached);
        std::erase_if(page.keys, [&](const ListedKey &row) {
            return std::ranges::binary_search(changes.keys, row.key, isBefore);
        });
        const auto middle =
            page.keys.insert(page.keys.end(), changes.rows.begin(), changes.rows.end());
        std::ranges::inplace_merge(page.keys, middle, isBefore, &ListedKey::key);
        recount(changes.groups, query, page);
        closePage(page, query);
        page.totalEstimate = std::max<qint64>(page.totalEstimate, std::ssize(page.keys));
        if (!page.hasMore || !page.lastRow.isEmpty() || m_isLost)
            return page;
        query.after = reached; // All these rows are newer than the view.
    }
}

/// Looks at the kept keys up to \a lastRow, or up to the end if that is empty.
TableView::Changes TableView::changesFor(const ListQuery &query, const QByteArray &lastRow) const
{
    Changes changes;
    const auto take = [&](auto at, auto end) {
        for (; at != end && std::ssize(changes.rows) <= query.limit; ++at) {
            const auto &[key, record] = *at;
            const QByteArray group = key.left(query.groupBytesOf(key));
            if (!key.startsWith(query.prefix) ||
                (!lastRow.isEmpty() &&
                 comesBefore(query.order, lastRow, group.isEmpty() ? key : group)))
                return;
            if (isSlotKey(key) || (isHidden(key) && !query.hasHidden))
                continue;
            if (!group.isEmpty()) {
                changes.groups.insert(group);
                continue;
            }
            changes.keys.push_back(key);
            if (record && record->isLive(query.wallMs))
                changes.rows.push_back(rowOf(*record));
        }
    };
    const auto start = query.start();
    if (!start)
        return changes;
    const bool isAscending = query.order == Order::Ascending;
    const std::scoped_lock lock(m_mutex);
    const auto at = start->isExclusive == isAscending ? m_kept.upper_bound(start->key)
                                                      : m_kept.lower_bound(start->key);
    if (isAscending)
        take(at, m_kept.end());
    else
        take(std::make_reverse_iterator(start->key.isEmpty() ? m_kept.end() : at), m_kept.rend());
    return changes;
}

/// Gives \a page the rows that \a groups have in the view.
void TableView::recount(const std::set<QByteArray> &groups, const ListQuery &query,
                        Listing &page) const
{
    std::erase_if(page.prefixes, [&](const auto &row) { return groups.contains(row.prefix); });
    int added = 0;
    const auto add = [&](const QByteArray &group) {
        const Listing inside = list({.prefix = group,
                                     .from = query.from,
                                     .limit = base::limits::kPageKeysMax,
                                     .order = query.order});
        if (!inside.keys.empty())
            page.prefixes.push_back(
                {group, inside.hasMore ? inside.totalEstimate : std::ssize(inside.keys),
                 inside.hasMore});
        return !inside.keys.empty() && ++added > query.limit;
    };
    if (query.order == Order::Ascending)
        std::ignore = std::any_of(groups.begin(), groups.end(), add);
    else
        std::ignore = std::any_of(groups.rbegin(), groups.rend(), add);
    std::ranges::sort(page.prefixes, std::bind_front(comesBefore, query.order),
                      &ListedPrefix::prefix);
}

std::set<QByteArray> TableView::changedKeys(const QByteArray &prefix, std::size_t max) const
{
    std::set<QByteArray> keys;
    const std::scoped_lock lock(m_mutex);
    for (auto at = m_kept.lower_bound(prefix);
         at != m_kept.end() && at->first.startsWith(prefix) && keys.size() < max; ++at) {
        if (!isHidden(at->first))
            keys.insert(keys.end(), at->first);
    }
    return keys;
}

void TableView::replace(Record record)
{
    const QByteArray key = record.key;
    keep(key, std::move(record), true);
}

void TableView::addFinish(Task task)
{
    const std::scoped_lock lock(m_mutex);
    m_finishes.push_back(std::move(task));
}

void TableView::finishLocks()
{
    std::unique_lock lock(m_mutex);
    const std::vector<Task> tasks = std::exchange(m_finishes, {});
    lock.unlock();
    for (const Task &task : tasks)
        task(*this);
}

void TableView::lose()
{
    Kept freed;
    const std::scoped_lock lock(m_mutex);
    m_isLost = true;
    m_scope.space->usedBytes -= m_keptBytes.exchange(0);
    freed.swap(m_kept);
}

/// Whether it needs the record of \a key before that changes.
bool TableView::lacks(const QByteArray &key, quint8 partition) const
{
    if (m_isLost || !m_scope.partitions[partition] ||
        !(key.startsWith(m_scope.prefix) || isSlotKey(key)))
        return false;
    const std::scoped_lock lock(m_mutex);
    return !m_kept.contains(key);
}

/// Only a locked slot has a commit.
bool TableView::shows(const std::optional<Record> &record) const
{
    return record &&
           (isLocked(*record) || (record->isLive(m_scope.wallMs) && !isSlotKey(record->key)));
}

void TableView::keep(const QByteArray &key, std::optional<Record> record, bool replaces)
{
    constexpr qint64 kEntryBytes = 288; // The node of the map, and the heads of the byte arrays.
    const qint64 bytes = kEntryBytes + key.size() + (record ? record->value.size() : 0);
    if (m_scope.space->usedBytes + bytes > m_scope.space->bytesMax)
        return lose();
    const std::scoped_lock lock(m_mutex);
    if (m_isLost)
        return;
    const auto [at, isNew] = m_kept.try_emplace(key);
    if (isNew || replaces)
        at->second = std::move(record);
    m_keptBytes += bytes;
    m_scope.space->usedBytes += bytes;
}

std::shared_ptr<TableView> OpenViews::open(const RecordSource &source, ViewScope scope,
                                           quint64 mark)
{
    std::erase_if(m_views, [](const auto &each) { return each.expired(); });
    auto view = std::make_shared<TableView>(source, std::move(scope), mark);
    m_views.push_back(view);
    return view;
}

void OpenViews::beforeStoring(const RecordView &record, const RecordSource &source)
{
    const QByteArray lent = QByteArray::fromRawData(record.key.data(), record.key.size());
    const quint8 partition = slotOf(record.key).partition;
    const bool isGone = record.kind == RecordKind::Tombstone && !isLocked(record);
    std::optional<Record> old;
    QByteArray key; // The views share the bytes of both.
    std::erase_if(m_views, [&](const std::weak_ptr<TableView> &each) {
        const auto view = each.lock();
        if (!view || !view->lacks(lent, partition))
            return !view;
        if (key.isEmpty()) {
            old = source.find(record.key);
            key = old ? old->key : record.key.toByteArray();
        }
        if (const bool isShown = view->shows(old); isShown || !isGone)
            view->keep(key, isShown ? old : std::nullopt, false);
        return false;
    });
}

} // namespace dynakv::core
