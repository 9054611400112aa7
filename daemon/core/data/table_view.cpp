// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/table_view.h"

#include "daemon/core/data/history.h"
#include "daemon/core/data/pages.h"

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
    , m_kept(source.keptRecords())
    , m_scope(std::move(scope))
    , m_mark(mark)
    , m_number(m_kept->open(m_scope))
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
    m_kept->correct(m_number, key, record);
    const std::scoped_lock lock(m_mutex);
    if (const auto finished = m_finished.find(key); finished != m_finished.end())
        record = finished->second;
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
        if (!page.hasMore || !page.lastRow.isEmpty() || isLost())
            return page;
        query.after = reached; // All these rows are newer than the view.
    }
}

/// Looks at the kept keys up to \a lastRow, or up to the end if that is empty.
TableView::Changes TableView::changesFor(const ListQuery &query, const QByteArray &lastRow) const
{
    Changes changes;
    const auto take = [&](const QByteArray &key, const KeptRecords::State &kept) {
        const QByteArray group = key.left(query.groupBytesOf(key));
        if (!lastRow.isEmpty() && comesBefore(query.order, lastRow, group.isEmpty() ? key : group))
            return false;
        if (isSlotKey(key) || isOfTree(key) || (isHidden(key) && !query.hasHidden))
            return true;
        if (!group.isEmpty()) {
            changes.groups.insert(group);
            return true;
        }
        changes.keys.push_back(key);
        const auto finished = m_finished.find(key);
        const Record *const record = finished != m_finished.end() ? &finished->second
                                     : kept                       ? &*kept
                                                                  : nullptr;
        if (record != nullptr && record->isLive(query.wallMs))
            changes.rows.push_back(rowOf(*record));
        return std::ssize(changes.rows) <= query.limit;
    };
    const std::scoped_lock lock(m_mutex);
    if (const auto start = query.start())
        m_kept->visit(m_number, query.prefix, *start, query.order, take);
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
    m_kept->visit(m_number, prefix, {prefix}, Order::Ascending,
                  [&](const QByteArray &key, const auto &) {
                      if (!isHidden(key))
                          keys.insert(keys.end(), key);
                      return keys.size() < max;
                  });
    return keys;
}

/// The key counts as changed from now on, so a listing looks at it.
void TableView::replace(Record record)
{
    m_kept->beforeStoring({.key = record.key}, m_source);
    const std::scoped_lock lock(m_mutex);
    const QByteArray key = record.key;
    m_finished[key] = std::move(record);
}

void TableView::addFinish(Task task, qint64 bytes)
{
    m_kept->charge(m_number, bytes);
    if (isLost())
        return;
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

} // namespace dynakv::core
