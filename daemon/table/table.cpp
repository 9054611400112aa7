// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/table/table.h"

#include "daemon/core/data/key_hash.h"
#include "daemon/core/data/pages.h"
#include "daemon/core/data/tombstone_marks.h"
#include "daemon/table/listing_merge.h"
#include "daemon/table/redis_effect.h"
#include "daemon/table/table_impl.h"
#include "shared/base/api/redis_databases.h"
#include "shared/base/limits.h"

#include <algorithm>
#include <span>
#include <utility>

namespace dynakv::table {
namespace {

/// Larger groups are estimated, not counted completely.
constexpr qint64 kGroupKeysCounted = 1000;

/// An estimate counts partitions until it has found this many keys.
constexpr qint64 kEstimateKeysEnough = 1024;
/// It also stops after this many records, if most of them are deleted or expired.
constexpr qint64 kEstimateRecordsEnough = 16'384;
/// An estimate counts at most this many keys in one partition.
constexpr qint64 kEstimateKeysMax = 65'536;

/// Counts the keys of \a group; \a holders are the partitions that contain some. For a large group
/// only some of them are counted and the total is estimated: keys are distributed by hash, so
/// partitions are similar.
ListedPrefix countGroup(const QByteArray &group, const std::vector<const Partition *> &holders,
                        const ListQuery &query)
{
    QByteArray first = group;
    QByteArray end = endOfPrefix(group);
    if (query.order == Order::Ascending) {
        first = std::max(first, query.from);
    } else if (!query.from.isEmpty()) {
        const QByteArray afterFrom = query.from + '\0';
        end = end.isEmpty() ? afterFrom : std::min(end, afterFrom);
    }
    qint64 counted = 0;
    std::size_t sampled = 0;
    while (sampled < holders.size() && counted <= kGroupKeysCounted)
        counted += holders[sampled++]->count(first, end, kEstimateKeysMax, query.wallMs);
    // The key that was found first may have been deleted or have expired since.
    counted = qMax<qint64>(1, counted);
    return {group, counted * static_cast<qint64>(holders.size()) / static_cast<qint64>(sampled),
            sampled < holders.size()};
}

/// Constructs all partitions in place, because a partition cannot be moved.
template <std::size_t... index>
std::array<Partition, sizeof...(index)> makePartitions(std::span<RecordPool> pools,
                                                       std::index_sequence<index...>)
{
    return {{Partition(pools[index * pools.size() / sizeof...(index)])...}};
}

} // namespace

Table::Impl::Impl()
    : partitions(makePartitions(pools, std::make_index_sequence<core::kPartitionCount>()))
{
}

qint64 Table::Impl::memoryBytes()
{
    qint64 sum = static_cast<qint64>(sizeof(Impl)) + expiries.memoryBytes() + deadBytes;
    for (const RecordPool &pool : pools)
        sum += pool.usedBytes();
    return sum;
}

void Table::Impl::addToStats(const core::RecordView &record, const PackedRecord &held)
{
    bytes += record.key.size() + record.value.size();
    deadBytes += DeadIndex::chargeFor(record);
    databases.count(held, 1);
    if (record.expiresAtMs != 0) {
        expiries.add(Expiry::of(record.expiresAtMs, &held));
    } else if (record.kind == core::RecordKind::Tombstone) {
        tombstones += 1;
        tombstoneBytes += held.chargedBytes();
        if (!core::isLocked(record))
            dead.add(&held);
    } else if (core::isSlotKey(record.key)) {
        slotCount += 1;
    } else if (core::isOfTree(record.key)) {
        pages += 1;
    } else if (core::isHidden(record.key)) {
        entries += 1;
        entryBytes += held.chargedBytes();
    }
}

/// Updates the statistics when \a record is replaced or removed.
void Table::Impl::removeFromStats(const PackedRecord &record)
{
    const bool isTombstone = record.kind() == core::RecordKind::Tombstone;
    databases.count(record, -1);
    defragmenting.removedBytes += qint64{sizeof record} + record.key().size() + record.valueBytes();
    bytes -= record.key().size() + record.valueBytes();
    deadBytes -= DeadIndex::chargeFor(record.view());
    if (record.expiresAtMs() != 0) {
        expiries.remove(Expiry::of(record.expiresAtMs(), &record));
    } else if (isTombstone) {
        tombstones -= 1;
        tombstoneBytes -= record.chargedBytes();
    } else if (core::isSlotKey(record.key())) {
        slotCount -= 1;
    } else if (core::isOfTree(record.key())) {
        pages -= 1;
    } else if (core::isHidden(record.key())) {
        entries -= 1;
        entryBytes -= record.chargedBytes();
    }
    if (isTombstone || record.expiresAtMs() != 0)
        dead.remove(&record);
}

qint64 Table::Impl::estimate(const ListQuery &query)
{
    const qint64 live = qMax<qint64>(0, records - tombstones - entries - slotCount - pages -
                                            expiries.expiredAt(query.wallMs));
    if (query.prefix.isEmpty() && query.partitions.all())
        return live;
    if (query.prefix.isEmpty()) {
        qint64 chosen = 0;
        for (std::size_t i = 0; i < partitions.size(); ++i)
            chosen += query.partitions[i] ? partitions[i].size() : 0;
        return qRound64(static_cast<double>(chosen) * static_cast<double>(live) /
                        static_cast<double>(qMax<qint64>(1, records)));
    }
    // Keys are distributed by hash, so a few partitions are a fair sample.
    const QByteArray end = endOfPrefix(query.prefix);
    qint64 counted = 0;
    qint64 visited = 0;
    qint64 sampled = 0;
    for (std::size_t i = 0;
         i < partitions.size() && counted < kEstimateKeysEnough && visited < kEstimateRecordsEnough;
         ++i) {
        if (!query.partitions[i])
            continue;
        ++sampled;
        const qint64 all = partitions[i].count(query.prefix, end, kEstimateKeysMax);
        visited += all;
        counted += all == 0 || live == records
                       ? all
                       : partitions[i].count(query.prefix, end, kEstimateKeysMax, query.wallMs);
    }
    return counted * static_cast<qint64>(query.partitions.count()) / qMax<qint64>(1, sampled);
}

namespace {

quint32 changeBytesOf(const core::RecordView &record)
{
    constexpr qint64 kBytesMax = std::numeric_limits<qint32>::max();
    return static_cast<quint32>(std::min(core::shownBytesOf(record), kBytesMax));
}

KeyChange expiryChange(ChangeKind kind, const PackedRecord &record, qint64 atMs)
{
    return {kind,
            record.tag(),
            changeBytesOf(record.view()),
            record.key(),
            static_cast<quint32>((atMs + 999) / 1000),
            record.aheadS()};
}

} // namespace

Table::Table()
    : m_impl(std::make_unique<Impl>())
{
}

Table::~Table() = default;

/// Redis tells of each expiry, also if the key is written before tellExpired() comes to it. The
/// clock of the writer counts too, because it may be a little ahead of this node's.
bool Table::Impl::endsExpired(const PackedRecord &replaced, const core::RecordView &next,
                              std::optional<KeyChange> &untold) const
{
    constexpr qint64 kAheadMsMax = 100;
    constexpr qint64 kRoundingMs = 2; // The estimate of the time is made of whole milliseconds.
    const qint64 atMs = replaced.expiresAtMs();
    if (atMs == 0 || !wallOffsetMs || replaced.kind() == core::RecordKind::Tombstone)
        return false;
    if (expiries.wasTaken(ExpiryIndex::Watches, Expiry::of(atMs, &replaced)))
        return true;
    const bool isRenewal = next.kind == core::RecordKind::Value && tagOf(next) == replaced.tag();
    const qint64 nowMs = steadyNs() / 1'000'000 + *wallOffsetMs + kRoundingMs;
    const bool isDue = tagOf(next).writer == core::kExpiryWriter ||
                       atMs <= std::clamp(next.version.clockMs(), nowMs, nowMs + kAheadMsMax);
    if (isRenewal || !isDue)
        return false;
    untold = expiryChange(ChangeKind::Expire, replaced, atMs);
    untold->key = next.key; // The replaced record ends before its change is appended.
    return true;
}

Applied Table::apply(const core::RecordView &record)
{
    const std::scoped_lock lock(m_impl->writer);
    const core::KeySlot slot = core::slotOf(record.key);
    m_impl->kept->beforeStoring(record, *this);
    // The number of records must not dip while one is replaced: 0 means that the table is empty.
    bool isNew = true;
    std::optional<KeyChange> untoldExpiry;
    const bool isOfRedis = base::api::redisDatabaseOf(record.key).has_value();
    bool hadValue = false;
    quint8 effect = 0;
    const bool isLocked = core::isLocked(record);
    bool wasLocked = false;
    // Taking or releasing a lock is no change. A key that was missing gets no tag by it.
    bool isSame = record.kind == core::RecordKind::Tombstone &&
                  (isLocked || tagOf(record) == core::Version{});
    const auto step = [this] {
        m_impl->applySteps.store(m_impl->applySteps.load() + 1, std::memory_order_release);
    };
    step();
    const Change change = m_impl->partitions[slot.partition].apply(
        record, core::stampOf(record), slot.leaf, m_impl->treeKey,
        [&](const PackedRecord &replaced) {
            isNew = false;
            wasLocked = replaced.isLocked();
            if (isSame && replaced.kind() == core::RecordKind::Value)
                isSame = false;
            else if (isLocked || wasLocked)
                isSame = replaced.tag() == tagOf(record) && replaced.kind() == record.kind &&
                         (record.kind == core::RecordKind::Tombstone ||
                          replaced.expiresAtMs() == record.expiresAtMs);
            if (isOfRedis) {
                const bool hadExpired = m_impl->endsExpired(replaced, record, untoldExpiry);
                hadValue = replaced.kind() == core::RecordKind::Value && !hadExpired;
                effect = RedisEffect::of(record, &replaced, hadExpired);
            }
            m_impl->removeFromStats(replaced);
        });
    step();
    if (change.applied != Applied::Newer)
        return change.applied;
    if (isLocked || wasLocked)
        m_impl->locks.set(record.key, record.context);
    if (isNew)
        ++m_impl->records;
    m_impl->addToStats(record, *change.record);
    if (record.version.clock > m_impl->newestClock)
        m_impl->newestClock = record.version.clock;
    if (m_impl->boot != 0 && !isSame && !m_impl->isUnreported[slot.partition] &&
        !core::isHidden(record.key)) {
        const bool isDelete = record.kind == core::RecordKind::Tombstone;
        const auto laterS = static_cast<quint32>(
            tagOf(record) == record.version ? 0
                                            : record.version.clockMs() / 1000 + 1 - record.aheadS);
        if (isOfRedis && isNew)
            effect = RedisEffect::of(record, nullptr, false);
        if (untoldExpiry)
            m_impl->changes.append(*untoldExpiry);
        m_impl->changes.append(
            {isDelete ? ChangeKind::Delete : ChangeKind::Put, tagOf(record),
             isDelete && isOfRedis && !hadValue ? KeyChange::kOfNoValue : changeBytesOf(record),
             record.key, laterS, record.aheadS, false, effect});
    }
    return Applied::Newer;
}

auto Table::Impl::withRecord(QByteArrayView key, const auto &read) const
{
    return partitions[core::slotOf(key).partition].withRecord(key, read);
}

std::optional<core::Record> Table::find(QByteArrayView key) const
{
    return m_impl->withRecord(key, [](const PackedRecord *held) {
        return held ? std::optional(held->view().toRecord()) : std::nullopt;
    });
}

std::optional<core::Version>
Table::readLive(QByteArrayView key, qint64 wallMs,
                const std::function<void(const core::Record *)> &read) const
{
    return m_impl->withRecord(key, [&](const PackedRecord *held) -> std::optional<core::Version> {
        if (held && held->isLocked())
            return std::nullopt;
        if (!held || !held->isLive(wallMs)) {
            read(nullptr);
            return held ? held->version() : core::Version{};
        }
        const auto lent = [](QByteArrayView bytes) {
            return QByteArray::fromRawData(bytes.data(), bytes.size());
        };
        const core::RecordView view = held->view();
        const core::Record record{.key = lent(view.key),
                                  .version = view.version,
                                  .expiresAtMs = view.expiresAtMs,
                                  .contentType = lent(view.contentType),
                                  .context = lent(view.context),
                                  .value = lent(view.value)};
        read(&record);
        return view.version;
    });
}

std::optional<core::Stamp> Table::stampOf(QByteArrayView key) const
{
    return m_impl->withRecord(key, [](const PackedRecord *held) {
        return held ? std::optional(held->stamp()) : std::nullopt;
    });
}

core::KeyState Table::stateOf(QByteArrayView key, qint64 wallMs) const
{
    return m_impl->withRecord(key, [wallMs](const PackedRecord *held) {
        return held ? core::KeyState{held->version(), held->isLive(wallMs)} : core::KeyState{};
    });
}

qsizetype Table::valueBytesOf(QByteArrayView key) const
{
    return m_impl->withRecord(
        key, [](const PackedRecord *held) -> qsizetype { return held ? held->valueBytes() : 0; });
}

bool Table::hasPages() const
{
    return m_impl->pages > 0;
}

QByteArray Table::rootTypeOf(QByteArrayView key) const
{
    return m_impl->withRecord(key, [](const PackedRecord *held) {
        return held && core::isRoot(held->view()) ? held->view().contentType.toByteArray()
                                                  : QByteArray();
    });
}

bool Table::hasLocks() const
{
    return !m_impl->locks.isEmpty();
}

std::vector<core::HeldLock> Table::locks(const QByteArray &prefix) const
{
    return hasLocks() ? m_impl->locks.below(prefix) : std::vector<core::HeldLock>();
}

std::vector<core::Attempt> Table::lockingAttempts() const
{
    return m_impl->locks.attempts();
}

quint64 Table::applySteps() const
{
    return m_impl->applySteps;
}

DatabaseUse Table::databaseUse(std::size_t database, qint64 wallMs) const
{
    const std::scoped_lock lock(m_impl->writer);
    DatabaseUse use = m_impl->databases.uses.at(database);
    if (use.expiring > 0)
        use.add(m_impl->expiries.expiredAt(wallMs, database), -1);
    return use;
}

core::TreeRoots Table::treeRoots() const
{
    core::TreeRoots roots = {};
    std::ranges::transform(m_impl->partitions, roots.begin(), &Partition::root);
    return roots;
}

core::TreeLeaves Table::treeLeaves(quint8 partition) const
{
    return m_impl->partitions[partition].leaves();
}

namespace {

/// Visits up to \a visits records after \a after. Calls \a take for those whose leaf is in \a
/// leaves, until it returns false. Returns the last key visited, or an empty one at the end.
template <typename Take>
QByteArray walkLeaves(const Partition &partition, const core::LeafSet &leaves, QByteArrayView after,
                      int visits, Take take)
{
    Bound bound = {after.toByteArray(), true};
    Walk walk = Walk::SliceFull;
    for (int left = visits; walk == Walk::SliceFull;) {
        walk = partition.visitSlice(bound, [&](const PackedRecord &record) {
            const bool goesOn = !leaves.test(core::slotOf(record.key()).leaf) || take(record);
            return --left > 0 && goesOn;
        });
    }
    return walk == Walk::Ended ? QByteArray() : bound.key;
}

} // namespace

core::StampSlice Table::stamps(quint8 partition, const core::LeafSet &leaves, QByteArrayView after,
                               int visits) const
{
    core::StampSlice slice;
    slice.reached = walkLeaves(
        m_impl->partitions[partition], leaves, after, visits, [&slice](const PackedRecord &record) {
            slice.stamps.push_back({record.key().toByteArray(), record.stamp()});
            return true;
        });
    return slice;
}

core::RecordSlice Table::records(quint8 partition, const core::LeafSet &leaves,
                                 QByteArrayView after, const core::SliceBounds &bounds) const
{
    core::RecordSlice slice;
    qsizetype bytes = 0;
    slice.reached =
        walkLeaves(m_impl->partitions[partition], leaves, after, bounds.visits,
                   [&](const PackedRecord &record) {
                       const core::RecordView view = record.view();
                       bytes += view.key.size() + view.value.size();
                       slice.records.push_back(view.toRecord());
                       return slice.records.size() < bounds.records && bytes < bounds.bytes;
                   });
    return slice;
}

void Table::visitPrefix(quint8 partition, const QByteArray &prefix, Order order, int visits,
                        const core::KeyVisitor &visit) const
{
    const Bound start = *ListQuery{.prefix = prefix, .order = order}.start();
    for (Partition::Scan scan(m_impl->partitions[partition], start, order); visits-- > 0;
         scan.advance()) {
        const PackedRecord *const record = scan.record();
        if (!record || !record->key().startsWith(prefix))
            return;
        visit(record->key(), record->kind() == core::RecordKind::Value);
    }
}

void Table::visitFrom(quint8 partition, const QByteArray &first,
                      const std::function<bool(const core::RecordView &)> &visit) const
{
    Bound bound = {first, false};
    while (visitSlice(partition, bound, visit) == Walk::SliceFull) {
    }
}

qint64 Table::recordCount() const
{
    return m_impl->records;
}

qint64 Table::liveCount() const
{
    return qMax<qint64>(0, m_impl->records - m_impl->tombstones - m_impl->entries -
                               m_impl->slotCount - m_impl->pages - m_impl->expiries.expired());
}

qint64 Table::byteCount() const
{
    return m_impl->bytes;
}

Walk Table::visitSlice(quint8 partition, Bound &bound,
                       const std::function<bool(const core::RecordView &)> &visit) const
{
    return m_impl->partitions[partition].visitSlice(
        bound, [&visit](const PackedRecord &record) { return visit(record.view()); });
}

qint64 Table::memoryBytes() const
{
    return m_impl->memoryBytes();
}

qint64 Table::wastedBytes() const
{
    qint64 sum = 0;
    for (const RecordPool &pool : m_impl->pools)
        sum += pool.wastedBytes();
    return sum;
}

qint64 Table::tombstoneBytes() const
{
    return m_impl->tombstoneBytes;
}

core::MemoryUse Table::memoryUse() const
{
    const qint64 history = m_impl->entryBytes;
    const qint64 deleted = m_impl->tombstoneBytes + m_impl->expiries.expiredBytes();
    return {qMax<qint64>(0, memoryBytes() - history - deleted), history, deleted};
}

Listing Table::list(const ListQuery &request) const
{
    ListQuery query = request;
    query.limit = qBound(1, request.limit, base::limits::kPageKeysMax);
    Listing listing;
    bool isAllCounted = query.from.isEmpty() && !query.after;
    qint64 counted = 0;
    if (const auto start = query.start()) {
        ListingMerge rows(m_impl->partitions, query, *start);
        for (int count = 0; rows.hasRow() && count < query.limit; ++count) {
            const ListingCursor &at = rows.front();
            listing.lastRow = at.bytes().toByteArray();
            const bool isGroup = at.row().isGroup;
            if (!isGroup) {
                listing.keys.push_back({listing.lastRow, at.row().version, at.row().valueBytes,
                                        at.row().expiresAtMs, at.row().aheadS});
                ++counted;
            }
            rows.drop();
            if (!isGroup)
                continue;
            listing.prefixes.push_back(countGroup(listing.lastRow, rows.holders(), query));
            if (listing.prefixes.back().isEstimated)
                isAllCounted = false;
            else
                counted += listing.prefixes.back().count;
        }
        listing.hasMore = rows.hasRow();
    }
    listing.totalEstimate =
        isAllCounted && !listing.hasMore ? counted : qMax(counted, m_impl->estimate(query));
    return listing;
}

TableStats Table::stats() const
{
    return {m_impl->records, m_impl->tombstones, m_impl->bytes,     m_impl->memoryBytes(),
            m_impl->purged,  m_impl->entries,    m_impl->slotCount, m_impl->pages};
}

quint64 Table::newestClock() const
{
    return m_impl->newestClock;
}

void Table::startChanges(quint64 boot, qint64 wallMs, std::size_t bytesMax)
{
    const std::scoped_lock lock(m_impl->writer);
    m_impl->expiries.skipExpired(ExpiryIndex::Watches, wallMs);
    // Values may have expired while the node was off.
    m_impl->expiries.expiredAt(wallMs);
    m_impl->changes.startAfter(std::max(m_impl->newestClock.load(), core::clockAt(wallMs)));
    m_impl->changes.limitTo(bytesMax);
    m_impl->boot = boot;
}

const ChangeRing &Table::changes() const
{
    return m_impl->changes;
}

quint64 Table::boot() const
{
    return m_impl->boot;
}

void Table::setUnreported(const core::PartitionSet &partitions)
{
    for (std::size_t i = 0; i < partitions.size(); ++i)
        m_impl->isUnreported[i] = partitions[i];
}

void Table::addChanges(const std::vector<KeyChange> &changes)
{
    if (changes.empty())
        return;
    const std::scoped_lock lock(m_impl->writer);
    for (const KeyChange &change : changes)
        m_impl->changes.append(change);
}

WatchDemand &Table::watchDemand() const
{
    return m_impl->watchDemand;
}

/// The caller holds the writer's lock, which keeps the records in place.
void Table::Impl::tell(ChangeKind kind, const std::vector<Expiry> &due)
{
    for (const Expiry &each : due) {
        const PackedRecord &record = each.held();
        if (record.kind() == core::RecordKind::Tombstone ||
            isUnreported[core::slotOf(record.key()).partition])
            continue;
        changes.append(expiryChange(kind, record, each.atMs));
    }
}

void Table::tellExpired(qint64 wallMs, int max)
{
    ExpiryIndex &expiries = m_impl->expiries;
    expiries.expiredAt(wallMs); // For liveCount().
    const std::unique_lock lock(m_impl->writer, std::try_to_lock);
    if (!lock || m_impl->boot == 0)
        return;
    m_impl->wallOffsetMs = wallMs - steadyNs() / 1'000'000;
    m_impl->tell(ChangeKind::Put, expiries.takeUnexpired(ExpiryIndex::Watches, wallMs, max));
    m_impl->tell(ChangeKind::Expire, expiries.takeExpired(ExpiryIndex::Watches, wallMs, max));
}

bool Table::purge(const core::PurgeBound &bound, int max)
{
    const std::scoped_lock lock(m_impl->writer);
    const auto early = m_impl->expiries.takeUnexpired(ExpiryIndex::Purge, bound.expiredMs, max);
    for (const Expiry &each : early)
        m_impl->dead.remove(&each.held());
    if (static_cast<int>(early.size()) == max)
        return true;
    const auto expired = m_impl->expiries.takeExpired(ExpiryIndex::Purge, bound.expiredMs, max);
    for (const Expiry &each : expired) {
        if (!each.held().isLocked())
            m_impl->dead.add(&each.held());
    }
    int handled = 0;
    for (; handled < max; ++handled) {
        const PackedRecord *const due = m_impl->dead.firstUpTo(bound.clock);
        if (!due)
            break;
        // tellExpired() may be behind. No value must vanish without an event.
        if (const auto expiry = Expiry::of(due->expiresAtMs(), due);
            m_impl->boot != 0 && expiry.atMs != 0 &&
            !m_impl->expiries.wasTaken(ExpiryIndex::Watches, expiry))
            m_impl->tell(ChangeKind::Expire, {expiry});
        m_impl->kept->beforeRemoving(due->key(), *this);
        const core::KeySlot slot = core::slotOf(due->key());
        const auto removed =
            m_impl->partitions[slot.partition].remove(*due, slot.leaf, m_impl->treeKey);
        m_impl->removeFromStats(*removed);
        --m_impl->records;
        ++m_impl->purged;
    }
    return handled == max || static_cast<int>(expired.size()) == max;
}

void Table::purgeAll(const core::PurgeBound &bound)
{
    constexpr int kSliceRecords = 10'000;
    while (recordCount() > 0 && purge(bound, kSliceRecords)) {
    }
}

bool Table::defragment(int visits)
{
    const std::scoped_lock lock(m_impl->writer);
    auto &[removedBytes, partition, after] = m_impl->defragmenting;
    if (partition == core::kPartitionCount) {
        // A round visits all records. The second condition limits that work for each write.
        const qint64 usedBytes = m_impl->memoryBytes();
        if (wastedBytes() < usedBytes / 32 || removedBytes < usedBytes / 128)
            return false;
        removedBytes = 0;
        partition = 0;
        std::ranges::for_each(m_impl->pools, &RecordPool::beginEvacuation);
    }
    const auto moves = [this](const PackedRecord &from, const PackedRecord &to) {
        const qint64 atMs = from.expiresAtMs();
        if (atMs != 0 && !m_impl->expiries.move(Expiry::of(atMs, &from), Expiry::of(atMs, &to)))
            return false;
        if (m_impl->dead.remove(&from))
            m_impl->dead.add(&to);
        return true;
    };
    if (!m_impl->partitions[partition].evacuate(after, visits, moves) ||
        ++partition < core::kPartitionCount)
        return true;
    std::ranges::for_each(m_impl->pools, &RecordPool::endEvacuation);
    return false;
}

void Table::drop(quint8 partition)
{
    const std::scoped_lock lock(m_impl->writer);
    keepForViews(partition);
    m_impl->partitions[partition].clear([this](const PackedRecord &record) {
        --m_impl->records;
        if (record.isLocked())
            m_impl->locks.set(record.key(), {});
        m_impl->removeFromStats(record);
    });
}

bool Table::setTreeKey(quint64 clusterId)
{
    const std::scoped_lock lock(m_impl->writer);
    if (m_impl->treeKey == clusterId)
        return false;
    m_impl->treeKey = clusterId;
    for (Partition &partition : m_impl->partitions)
        partition.rebuildTree(clusterId);
    return true;
}

} // namespace dynakv::table
