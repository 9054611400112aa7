// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_model.h"

#include "admin-gui/widgets/display_text.h"

#include <algorithm>
#include <utility>

namespace dynakv::admin {

using base::api::KeyEntry;
using base::api::KeyPage;

/// Limits the pages to fetch while the user drags the scroll bar: only the last ones are needed.
constexpr std::size_t kQueuedMax = 3;

KeyModel::KeyModel(KeySource &source, QObject *parent)
    : KeyRows(source, parent)
{
    m_starts = {0};
    m_fetchTimer.setSingleShot(true);
    m_fetchTimer.setInterval(30);
    connect(&m_fetchTimer, &QTimer::timeout, this, &KeyModel::fetchQueued);
}

void KeyModel::clear()
{
    beginResetModel();
    restart({});
    m_segments.clear();
    m_fetchQueue.clear();
    m_nextCursor.clear();
    m_selector = {};
    m_totalEstimate = m_searched = 0;
    m_isActive = m_isComplete = m_isFetchingNextPage = m_hasNextPageFailed = false;
    reindex();
    endResetModel();
    Q_EMIT progressed();
}

void KeyModel::select(const KeySelector &selector)
{
    clear();
    restart(selector.query().prefix);
    m_selector = selector;
    m_isActive = true;
    fetchNextPage();
}

void KeyModel::retry()
{
    if (!m_isActive)
        return;
    m_hasNextPageFailed = false;
    if (m_segments.empty())
        fetchNextPage();
    else if (rowCount() > 0)
        Q_EMIT dataChanged(index(0, 0), index(rowCount() - 1, ColumnCount - 1));
}

bool KeyModel::canFetchMore(const QModelIndex &parent) const
{
    return !parent.isValid() && m_isActive && !m_isComplete && !m_isFetchingNextPage &&
           !m_hasNextPageFailed && (!isSearch() || rowCount() < kHitsMax);
}

void KeyModel::fetchMore(const QModelIndex &parent)
{
    if (canFetchMore(parent))
        fetchNextPage();
}

void KeyModel::fetchNextPage()
{
    if (m_isFetchingNextPage || m_isComplete)
        return;
    m_isFetchingNextPage = true;
    Q_EMIT progressed();
    client::ListQuery query = m_selector.query();
    query.limit = kPageRows;
    query.after = m_nextCursor;
    fetch(query, [this](const KeyPage *page) {
        m_isFetchingNextPage = false;
        m_hasNextPageFailed = !page;
        if (page) {
            if (isSearch())
                appendHits(*page);
            else
                appendPage(*page);
        }
        Q_EMIT progressed();
    });
}

void KeyModel::appendPage(const KeyPage &page)
{
    updateFlags(page);
    m_totalEstimate = page.totalEstimate;
    // A page without keys ends the list: the cursors of a faulty node could go on forever.
    m_isComplete = page.next.isEmpty() || page.keys.empty();
    const QByteArray after = std::exchange(m_nextCursor, page.next);
    const int first = rowCount();
    const int count = static_cast<int>(page.keys.size());
    if (count > 0)
        beginInsertRows({}, first, first + count - 1);
    m_segments.push_back({.after = after,
                          .lastKey = m_isComplete ? QByteArray() : page.keys.back().key,
                          .rows = count,
                          .entries = page.keys,
                          .isLoaded = true,
                          .lastUsed = ++m_useClock});
    reindex();
    if (count > 0)
        endInsertRows();
    unloadOldSegments();
}

/// Adds a page of a search. The search pauses each time that it has found kPageRows more keys.
void KeyModel::appendHits(const KeyPage &page)
{
    updateFlags(page);
    m_totalEstimate = page.totalEstimate;
    m_searched += page.searched;
    m_nextCursor = page.next;
    m_isComplete = page.next.isEmpty();
    m_segments.resize(1, {.isLoaded = true});
    reindex();
    const int before = rowCount();
    Entries hits = m_segments[0].entries;
    std::ranges::copy_if(page.keys, std::back_inserter(hits), [this](const KeyEntry &each) {
        return m_selector.names.matches(each.key);
    });
    merge(0, std::move(hits));
    if (rowCount() / kPageRows == before / kPageRows)
        fetchNextPage();
}

void KeyModel::refreshHit(const QByteArray &key)
{
    if (!m_selector.names.matches(key))
        return;
    client::ListQuery query = m_selector.query();
    query.prefix = key;
    query.limit = 1;
    fetch(query, [this, key](const KeyPage *page) {
        if (!page || (!m_isComplete && rowOf(key) < 0))
            return;
        Entries hits = m_segments[0].entries;
        std::erase_if(hits, [&key](const KeyEntry &each) { return each.key == key; });
        if (!page->keys.empty() && page->keys[0].key == key)
            hits.insert(std::ranges::lower_bound(hits, key, {}, &KeyEntry::key), page->keys[0]);
        merge(0, std::move(hits));
        Q_EMIT progressed();
    });
}

void KeyModel::refreshVisible(const QModelIndexList &rows)
{
    if (!hasAnswer())
        return retry();
    if (m_hasNextPageFailed)
        fetchNextPage();
    refresh(rows.isEmpty() ? 0 : rows.first().row(), rows.isEmpty() ? 0 : rows.last().row());
}

void KeyModel::refresh(int firstRow, int lastRow)
{
    if (m_segments.empty() || isSearch())
        return;
    const int last = std::clamp(lastRow, 0, std::max(rowCount() - 1, 0));
    const std::size_t end = segmentOfRow(last);
    for (std::size_t i = segmentOfRow(std::clamp(firstRow, 0, last)); i <= end; ++i)
        fetchSegment(i);
}

void KeyModel::refreshAround(const QByteArray &key)
{
    const std::size_t index = segmentOfKey(key);
    if (index < m_segments.size()) {
        if (isSearch())
            refreshHit(key);
        else
            fetchSegment(index);
    }
}

void KeyModel::fetchSoon(std::size_t index) const
{
    std::erase(m_fetchQueue, index);
    m_fetchQueue.push_back(index);
    if (m_fetchQueue.size() > kQueuedMax)
        m_fetchQueue.erase(m_fetchQueue.begin());
    if (!m_fetchTimer.isActive())
        m_fetchTimer.start();
}

void KeyModel::fetchQueued()
{
    for (const std::size_t index : std::exchange(m_fetchQueue, {}))
        if (index < m_segments.size() && !m_segments[index].isLoaded)
            fetchSegment(index);
}

void KeyModel::fetchSegment(std::size_t index)
{
    Segment &segment = m_segments[index];
    if (segment.isFetching)
        return;
    segment.isFetching = true;
    const QByteArray after = segment.after;
    fetch({prefix(), {}, after, kPageRows}, [this, after](const KeyPage *page) {
        for (Segment &each : m_segments)
            each.isFetching = each.isFetching && each.after != after;
        if (page)
            updateSegment(after, *page);
    });
}

void KeyModel::updateSegment(const QByteArray &after, const KeyPage &page)
{
    const auto found = std::ranges::find(m_segments, after, &Segment::after);
    if (found == m_segments.end())
        return;
    const auto index = static_cast<std::size_t>(found - m_segments.begin());
    updateFlags(page);
    m_totalEstimate = page.totalEstimate;
    Entries fresh = page.keys;
    const bool isOpen = m_segments[index].lastKey.isEmpty();
    const auto end = std::ranges::find_if(fresh, [&](const KeyEntry &entry) {
        return !isOpen && m_segments[index].lastKey < entry.key;
    });
    const bool hasLaterKeys = end != fresh.end();
    fresh.erase(end, fresh.end());
    const bool isWhole =
        hasLaterKeys || page.next.isEmpty() ||
        (!isOpen && !fresh.empty() && fresh.back().key == m_segments[index].lastKey);
    if (!isWhole && !fresh.empty())
        splitAfter(index, page);
    if (!m_segments[index].isLoaded)
        resizeUnloaded(index, static_cast<int>(fresh.size()));
    merge(index, std::move(fresh));
    m_segments[index].lastUsed = ++m_useClock;
    unloadOldSegments();
    Q_EMIT progressed();
}

/// Splits a segment that has more keys than \a page. The keys after the page get their own segment.
void KeyModel::splitAfter(std::size_t index, const KeyPage &page)
{
    Segment &segment = m_segments[index];
    const QByteArray newEnd = page.keys.back().key;
    if (segment.lastKey.isEmpty()) { // The keys after the page load when the user scrolls there.
        segment.lastKey = newEnd;
        m_nextCursor = page.next;
        m_isComplete = false;
        return;
    }
    Segment rest;
    rest.after = page.next;
    rest.lastKey = segment.lastKey;
    segment.lastKey = newEnd;
    const int count = static_cast<int>(page.keys.size());
    if (segment.isLoaded) {
        const auto from = std::ranges::upper_bound(segment.entries, newEnd, {}, &KeyEntry::key);
        rest.entries.assign(from, segment.entries.end());
        rest.isLoaded = !rest.entries.empty();
        rest.rows = static_cast<int>(rest.entries.size());
        segment.entries.erase(from, segment.entries.end());
    } else {
        rest.rows = std::max(segment.rows - count, 0);
    }
    segment.rows -= rest.rows;
    rest.lastUsed = segment.lastUsed;
    m_segments.insert(m_segments.begin() + static_cast<std::ptrdiff_t>(index) + 1, std::move(rest));
    reindex();
}

/// Corrects the number of rows of a segment that is not loaded.
void KeyModel::resizeUnloaded(std::size_t index, int rows)
{
    Segment &segment = m_segments[index];
    const int first = m_starts[index];
    const int before = segment.rows;
    if (rows > before)
        beginInsertRows({}, first + before, first + rows - 1);
    else if (rows < before)
        beginRemoveRows({}, first + rows, first + before - 1);
    segment.rows = rows;
    reindex();
    if (rows > before)
        endInsertRows();
    else if (rows < before)
        endRemoveRows();
}

/// Replaces the rows of the segment by \a fresh. Inserts, removes and changes single rows.
void KeyModel::merge(std::size_t index, Entries fresh)
{
    const int first = m_starts[index];
    if (!m_segments[index].isLoaded) {
        m_segments[index].entries = fresh;
        m_segments[index].isLoaded = true;
        if (!fresh.empty())
            Q_EMIT dataChanged(
                this->index(first, 0),
                this->index(first + static_cast<int>(fresh.size()) - 1, ColumnCount - 1));
        return;
    }
    Entries &entries = m_segments[index].entries;
    mergeRows(entries, 0, entries.size(), std::move(fresh), &KeyEntry::key, std::identity(), {},
              first, [this, index, &entries] {
                  m_segments[index].rows = static_cast<int>(entries.size());
                  reindex();
              });
}

/// Frees the rows of the segments that were not used for the longest time. Keeps their cursors and
/// row counts.
void KeyModel::unloadOldSegments()
{
    while (loadedSegments() > kLoadedSegmentsMax) {
        const auto oldest = std::ranges::min_element(m_segments, {}, [](const Segment &segment) {
            return std::pair(!segment.isLoaded, segment.lastUsed);
        });
        oldest->isLoaded = false;
        oldest->entries = Entries();
    }
}

std::size_t KeyModel::loadedSegments() const
{
    return static_cast<std::size_t>(std::ranges::count(m_segments, true, &Segment::isLoaded));
}

void KeyModel::reindex()
{
    m_starts.resize(m_segments.size() + 1);
    m_starts[0] = 0;
    for (std::size_t i = 0; i < m_segments.size(); ++i)
        m_starts[i + 1] = m_starts[i] + m_segments[i].rows;
}

std::size_t KeyModel::segmentOfRow(int row) const
{
    const auto after = std::ranges::upper_bound(m_starts, row);
    const auto index = static_cast<std::size_t>(after - m_starts.begin()) - 1;
    return std::min(index, m_segments.size() - 1);
}

/// Returns the segment to which \a key belongs, or the number of segments if it is after all.
std::size_t KeyModel::segmentOfKey(const QByteArray &key) const
{
    const auto it = std::ranges::partition_point(m_segments, [&key](const Segment &segment) {
        return !segment.lastKey.isEmpty() && segment.lastKey < key;
    });
    return static_cast<std::size_t>(it - m_segments.begin());
}

int KeyModel::rowOf(const QByteArray &key) const
{
    const std::size_t index = segmentOfKey(key);
    if (index >= m_segments.size())
        return -1;
    const Entries &entries = m_segments[index].entries;
    const auto it = std::ranges::lower_bound(entries, key, {}, &KeyEntry::key);
    if (it == entries.end() || it->key != key)
        return -1;
    return m_starts[index] + static_cast<int>(it - entries.begin());
}

const KeyEntry *KeyModel::entryAt(int row) const
{
    const std::size_t index = segmentOfRow(row);
    const Segment &segment = m_segments[index];
    if (!segment.isLoaded)
        return nullptr;
    segment.lastUsed = ++m_useClock;
    return &segment.entries[static_cast<std::size_t>(row - m_starts[index])];
}

QByteArray KeyModel::keyAt(int row) const
{
    if (row < 0 || row >= rowCount())
        return {};
    const KeyEntry *entry = entryAt(row);
    return entry ? entry->key : QByteArray();
}

/// A refresh renews only the visible segments. The node's count shows whether the rest has changed.
bool KeyModel::hasAllKeys() const
{
    return m_isComplete && (m_segments.size() <= 1 || rowCount() == m_totalEstimate);
}

std::optional<KeyRange> KeyModel::rangeIfPartial() const
{
    // Rows out of sight can be old, even if their number is still right.
    if (m_isComplete && m_segments.size() <= 1 && loadedSegments() == m_segments.size())
        return {};
    const qint64 count = hasAllKeys()   ? rowCount()
                         : m_isComplete ? likelyCount(rowCount(), m_totalEstimate)
                                        : std::max<qint64>(m_totalEstimate, rowCount());
    return KeyRange{prefix(), {}, isSearch() ? 0 : count, !hasAllKeys()};
}

QString KeyModel::summary() const
{
    const int shown = rowCount();
    if (hasAllKeys())
        return displayKeyCount(shown);
    if (m_isComplete)
        return displayKeyCount(likelyCount(shown, m_totalEstimate), true);
    if (isSearch())
        return tr("%1 found in %2 of %3")
            .arg(displayCount(shown), displayCount(m_searched),
                 displayKeyCount(m_totalEstimate, true));
    return tr("%1 of about %2 keys")
        .arg(displayCount(shown),
             displayCount(std::max<qint64>(roundedEstimate(m_totalEstimate), shown)));
}

bool KeyModel::isPlaceholder(const QModelIndex &index) const
{
    return index.isValid() && keyAt(index.row()).isEmpty();
}

QModelIndex KeyModel::indexTowards(const QByteArray &key) const
{
    const int row = rowOf(key);
    return row < 0 ? QModelIndex() : index(row, 0);
}

QModelIndex KeyModel::index(int row, int column, const QModelIndex &parent) const
{
    return hasIndex(row, column, parent) ? createIndex(row, column) : QModelIndex();
}

QModelIndex KeyModel::parent(const QModelIndex &) const
{
    return {};
}

int KeyModel::rowCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : m_starts.back();
}

QVariant KeyModel::data(const QModelIndex &index, int role) const
{
    if (!checkIndex(index, CheckIndexOption::IndexIsValid | CheckIndexOption::ParentIsInvalid))
        return {};
    if (role == Qt::TextAlignmentRole && index.column() > ValueColumn)
        return QVariant::fromValue(Qt::Alignment(Qt::AlignRight | Qt::AlignVCenter));
    const KeyEntry *entry = entryAt(index.row());
    if (!entry) {
        if (role == Qt::DisplayRole)
            fetchSoon(segmentOfRow(index.row()));
        return role == Qt::DisplayRole && index.column() == KeyColumn
                   ? QVariant(QStringLiteral("…"))
                   : QVariant();
    }
    return cell(*entry, index.column(), role);
}

} // namespace dynakv::admin
