// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/map_records.h"

#include "daemon/core/data/pages.h"

#include <algorithm>
#include <utility>

namespace dynakv::testing {

void MapRecords::count(const core::Record &record, int sign)
{
    if (m_roots)
        toggleInRoots(record);
    if (sign > 0)
        m_clocks.insert(record.version.clock);
    else
        m_clocks.erase(m_clocks.find(record.version.clock));
    if (core::isLocked(record) && sign > 0)
        m_locked.insert(record.key);
    else
        m_locked.erase(record.key);
    const bool isValue = record.kind == core::RecordKind::Value && !core::isHidden(record.key);
    if (isValue && record.expiresAtMs != 0 && sign > 0)
        m_expiries.insert(record.expiresAtMs);
    else if (isValue && record.expiresAtMs != 0)
        m_expiries.erase(m_expiries.find(record.expiresAtMs));
    m_valueCount += isValue ? sign : 0;
    m_byteCount += sign * (record.key.size() + record.value.size());

    const qint64 bytes = sign * (record.key.size() + record.value.size() + kOverheadBytes);
    if (record.kind == core::RecordKind::Tombstone && record.expiresAtMs == 0)
        m_tombstoneBytes += bytes;
    if (!record.isLive(m_wallMs))
        m_deletedBytes += bytes;
    else if (!isValue && !core::isSlotKey(record.key) && !core::isOfTree(record.key))
        m_historyBytes += bytes;
    if (isValue && record.expiresAtMs != 0 && (m_expiringBytes[record.expiresAtMs] += bytes) == 0)
        m_expiringBytes.erase(record.expiresAtMs);
}

void MapRecords::setTime(qint64 wallMs)
{
    const auto end = m_expiringBytes.upper_bound(std::max(m_wallMs, wallMs));
    for (auto at = m_expiringBytes.upper_bound(std::min(m_wallMs, wallMs)); at != end; ++at)
        m_deletedBytes += wallMs > m_wallMs ? at->second : -at->second;
    m_wallMs = wallMs;
}

void MapRecords::toggleInRoots(const core::Record &record) const
{
    (*m_roots)[core::slotOf(record.key).partition] ^=
        core::treeElement(m_clusterId, record.key, core::stampOf(record));
}

bool MapRecords::apply(const core::Record &record)
{
    m_kept->beforeStoring(core::viewOf(record), *this);
    const auto [at, isNew] = m_records.try_emplace(record.key, record);
    if (isNew) {
        m_keys[core::slotOf(record.key).partition].insert(record.key);
    } else if (core::stampOf(record) <= core::stampOf(at->second)) {
        return false;
    } else {
        count(at->second, -1);
        at->second = record;
    }
    count(record, 1);
    return true;
}

void MapRecords::purge(const core::PurgeBound &bound)
{
    std::erase_if(m_records, [&](const auto &each) {
        if (!core::isPurgeable(each.second, bound))
            return false;
        m_kept->beforeRemoving(each.first, *this);
        m_keys[core::slotOf(each.first).partition].erase(each.first);
        count(each.second, -1);
        return true;
    });
}

void MapRecords::drop(quint8 partition)
{
    for (const QByteArray &key : std::exchange(m_keys[partition], {})) {
        m_kept->beforeRemoving(key, *this);
        count(m_records.extract(key).mapped(), -1);
    }
}

void MapRecords::visitPrefix(quint8 partition, const QByteArray &prefix, core::Order order,
                             int visits, const core::KeyVisitor &visit) const
{
    QByteArrayList found;
    const std::set<QByteArray> &keys = m_keys[partition];
    for (auto at = keys.lower_bound(prefix); at != keys.end() && at->startsWith(prefix); ++at)
        found += *at;
    if (order == core::Order::Descending)
        std::reverse(found.begin(), found.end());
    for (const QByteArray &key : found.mid(0, visits))
        visit(key, m_records.at(key).kind == core::RecordKind::Value);
}

void MapRecords::visitFrom(quint8 partition, const QByteArray &first,
                           const std::function<bool(const core::RecordView &)> &visit) const
{
    const std::set<QByteArray> &keys = m_keys[partition];
    auto at = keys.lower_bound(first);
    while (at != keys.end() && visit(core::viewOf(m_records.at(*at))))
        ++at;
}

bool MapRecords::hasPages() const
{
    const auto first = m_records.lower_bound(core::kPagePrefix.toByteArray());
    return std::any_of(first, m_records.end(), [](const auto &each) {
        return core::isOfTree(each.first) && each.second.kind == core::RecordKind::Value;
    });
}

std::vector<core::HeldLock> MapRecords::locks(const QByteArray &prefix) const
{
    std::vector<core::HeldLock> found;
    for (const QByteArray &key : m_locked) {
        if (key.startsWith(prefix))
            found.push_back({key, *core::lockOf(m_records.at(key).context)});
    }
    return found;
}

qint64 MapRecords::liveCount() const
{
    return m_valueCount - std::distance(m_expiries.begin(), m_expiries.upper_bound(m_wallMs));
}

quint64 MapRecords::newestClock() const
{
    return m_clocks.empty() ? 0 : *m_clocks.rbegin();
}

std::optional<core::Record> MapRecords::find(QByteArrayView key) const
{
    const auto at = m_records.find(key.toByteArray());
    return at == m_records.end() ? std::nullopt : std::optional(at->second);
}

std::optional<core::Stamp> MapRecords::stampOf(QByteArrayView key) const
{
    const auto at = m_records.find(key.toByteArray());
    return at == m_records.end() ? std::nullopt : std::optional(core::stampOf(at->second));
}

core::KeyState MapRecords::stateOf(QByteArrayView key, qint64 wallMs) const
{
    const auto record = find(key);
    return record ? core::KeyState{record->version, record->isLive(wallMs)} : core::KeyState{};
}

core::ListedPage MapRecords::list(const core::ListQuery &query, bool hasValues) const
{
    const bool isUpwards = query.order == core::Order::Ascending;
    const auto isBefore = [&](const QByteArray &one, const QByteArray &other) {
        return isUpwards ? one < other : other < one;
    };
    /// Returns the group of a key; empty if it belongs to none.
    const auto groupOf = [&](const QByteArray &key) {
        const qsizetype at =
            query.delimiter.isEmpty() ? -1 : key.indexOf(query.delimiter, query.prefix.size());
        return at < 0 ? QByteArray() : key.left(at + query.delimiter.size());
    };
    const QByteArray groupBehind = query.after ? groupOf(*query.after) : QByteArray();
    std::vector<const core::Record *> shown;
    for (const auto &[key, record] : m_records) {
        const bool isPast = (!query.from.isEmpty() && isBefore(key, query.from)) ||
                            (query.after && !isBefore(*query.after, key)) ||
                            (!groupBehind.isEmpty() && groupOf(key) == groupBehind);
        if ((query.hasDead || record.isLive(query.hasExpired ? 0 : query.wallMs) ||
             (query.hasLocked && core::isLocked(record))) &&
            key.startsWith(query.prefix) && (query.hasHidden || !core::isHidden(key)) && !isPast &&
            !core::isSlotKey(key) && !core::isOfTree(key) &&
            query.partitions[core::slotOf(key).partition])
            shown.push_back(&record);
    }
    if (!isUpwards)
        std::reverse(shown.begin(), shown.end());
    core::ListedPage page;
    core::Listing &listing = page.listing;
    int rows = 0;
    for (const core::Record *record : shown) {
        const QByteArray group = groupOf(record->key);
        if (!group.isEmpty() && !listing.prefixes.empty() &&
            listing.prefixes.back().prefix == group) {
            ++listing.prefixes.back().count;
            continue;
        }
        if (rows++ == query.limit) {
            listing.hasMore = true;
            break;
        }
        if (!group.isEmpty()) {
            listing.prefixes.push_back({group, 1, false});
            continue;
        }
        listing.keys.push_back(
            {record->key, tagOf(*record), record->value.size(), record->expiresAtMs});
        if (hasValues)
            page.values.push_back(*record);
    }
    listing.totalEstimate = static_cast<qint64>(shown.size());
    return page;
}

core::TreeRoots MapRecords::treeRoots() const
{
    if (!m_roots) {
        m_roots.emplace();
        for (const auto &[key, record] : m_records)
            toggleInRoots(record);
    }
    return *m_roots;
}

core::TreeLeaves MapRecords::treeLeaves(quint8 partition) const
{
    core::TreeLeaves leaves = {};
    for (const QByteArray &key : m_keys[partition])
        leaves[core::slotOf(key).leaf] ^=
            core::treeElement(m_clusterId, key, core::stampOf(m_records.at(key)));
    return leaves;
}

core::StampSlice MapRecords::stamps(quint8 partition, const core::LeafSet &leaves,
                                    QByteArrayView after, int visits) const
{
    core::StampSlice slice;
    const std::set<QByteArray> &keys = m_keys[partition];
    for (auto at = keys.upper_bound(after.toByteArray()); at != keys.end(); ++at) {
        ++m_visited;
        if (leaves[core::slotOf(*at).leaf])
            slice.stamps.push_back({*at, core::stampOf(m_records.at(*at))});
        if (--visits == 0) {
            slice.reached = *at;
            break;
        }
    }
    return slice;
}

core::RecordSlice MapRecords::records(quint8 partition, const core::LeafSet &leaves,
                                      QByteArrayView after, const core::SliceBounds &bounds) const
{
    core::StampSlice walked = stamps(partition, leaves, after, bounds.visits);
    core::RecordSlice slice{{}, walked.reached};
    qsizetype bytes = 0;
    for (const core::KeyStamp &each : walked.stamps) {
        const core::Record &record = m_records.at(each.key);
        bytes += record.key.size() + record.value.size();
        slice.records.push_back(record);
        if (slice.records.size() == bounds.records || bytes >= bounds.bytes) {
            slice.reached = each.key;
            break;
        }
    }
    return slice;
}

qint64 MapRecords::recordCount() const
{
    return static_cast<qint64>(m_records.size());
}

} // namespace dynakv::testing
