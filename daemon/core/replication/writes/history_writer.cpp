// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/writes/history_writer.h"

#include "daemon/core/data/pages.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {
namespace {

QByteArray entryKeyOf(const Record &record, HistoryEntry::Kind kind, const Author &author = {})
{
    return HistoryEntry{record.key, tagOf(record), kind, updatedAtMsOf(record), author}.recordKey();
}

bool isGap(QByteArrayView recordKey)
{
    const auto entry = HistoryEntry::fromRecordKey(recordKey);
    return entry && entry->kind == HistoryEntry::Kind::Gap;
}

} // namespace

bool HistoryWriter::follows(const QByteArray &key) const
{
    const HistoryRules &rules = m_node.placement.layout().history;
    if (!hasRule(rules, key))
        return false;
    if (keepOf(rules, key) > 0)
        return true;
    const Entries entries = storedEntries(key, 0);
    return !entries.empty() && !isGap(entries.begin()->first);
}

void HistoryWriter::add(std::span<const Revision> revisions, const Record *replaced,
                        std::vector<Record> &records, const Turn &turn)
{
    using Kind = HistoryEntry::Kind;
    const Record &last = revisions.back().record;
    // An entry needs space, and a full cluster must still delete.
    if (last.key.size() > base::limits::kHistoryKeyBytesMax ||
        (last.kind == RecordKind::Tombstone && isAnyVoterFull(slotOf(last.key).partition)))
        return;
    // The root of a large collection means nothing without its pages, so it leaves a gap.
    const int keep = isRoot(last) ? 0 : keepOf(m_node.placement.layout().history, last.key);
    Entries entries = storedEntries(last.key, keep);
    const auto gap =
        gapKeyFor(entries, revisions.front().record, replaced, keep > 0, turn.wallMs());
    const Record noValue{.kind = RecordKind::Tombstone};
    if (keep == 0) {
        if (gap)
            store(*gap, &noValue, records, turn);
        return;
    }
    const bool hadValue = replaced != nullptr && replaced->isLive(turn.wallMs());
    for (const auto &[record, author] : revisions) {
        if (isRoot(record))
            continue;
        const Kind kind = record.kind != RecordKind::Value ? Kind::Delete
                          : hadValue || !entries.empty()   ? Kind::Put
                                                           : Kind::First;
        entries.emplace(entryKeyOf(record, kind, author), &record);
    }
    if (hadValue && !isRoot(*replaced)) {
        if (QByteArray found = entryKeyOf(*replaced, Kind::Found); !hasEntry(found))
            entries.emplace(std::move(found), replaced);
    }
    if (gap)
        entries.emplace(*gap, &noValue);

    int versions = 0;
    QByteArrayView previous;
    for (const auto &[key, written] : entries) {
        // A gap is no version. It stays as long as the version that follows it here.
        if (isGap(key)) {
            if ((versions < keep) == (written != nullptr))
                store(key, written, records, turn);
            continue;
        }
        versions += std::exchange(previous, versionPartOf(key)) != versionPartOf(key) ? 1 : 0;
        const bool isKept = versions <= keep;
        if (isKept != (written != nullptr))
            continue;
        store(key, written, records, turn);
    }
}

void HistoryWriter::store(const QByteArray &key, const Record *written,
                          std::vector<Record> &records, const Turn &turn)
{
    const bool isKept = written != nullptr;
    // The version is new, because an old one could be below the purge watermark.
    const quint64 floor = isKept ? 0 : m_acceptor.stateOf(key, 0).version.clock;
    Record record{
        key,
        isKept ? RecordKind::Value : RecordKind::Tombstone,
        {m_clock.next(turn.now, std::min(floor, HybridClock::kFollowedMax)), m_node.config.bootId}};
    if (isKept) {
        record.contentType = written->contentType;
        record.value = written->kind == RecordKind::Value ? written->value : "null";
    }
    m_acceptor.beginStoring(records.emplace_back(std::move(record)));
}

std::optional<QByteArray> HistoryWriter::gapKeyFor(const Entries &entries, const Record &change,
                                                   const Record *replaced, bool isRecorded,
                                                   qint64 wallMs) const
{
    using Kind = HistoryEntry::Kind;
    const auto newest =
        entries.empty() ? std::nullopt : HistoryEntry::fromRecordKey(entries.begin()->first);
    if (!newest || newest->kind == Kind::Gap || m_node.featureLevel < kGapLevel)
        return std::nullopt;
    const bool hadValue = replaced != nullptr && replaced->isLive(wallMs);
    const bool isCurrent =
        m_acceptor.stateOnTheWay(entries.begin()->first).isLive ||
        (newest->kind == Kind::Delete ? !hadValue
                                      : hadValue && tagOf(*replaced) <= newest->version);
    // A replaced value without an entry gets one of the kind Found, which shows the gap itself.
    if (isRecorded && (isCurrent || hadValue))
        return std::nullopt;
    const bool hasExpired =
        replaced != nullptr && replaced->isExpired(wallMs) && tagOf(*replaced) == newest->version;
    const qint64 atMs = isCurrent    ? updatedAtMsOf(change)
                        : hasExpired ? replaced->expiresAtMs
                                     : newest->updatedAtMs;
    // No other version lies between this one and that of the entry.
    const Version justAfter{newest->version.clock, newest->version.writer + 1};
    return HistoryEntry{change.key, justAfter, Kind::Gap, atMs}.recordKey();
}

/// Returns entries of \a key that are in the table or on their way there. A busy key has many
/// tombstones between its newest and its oldest records, so only both ends are read. An entry that
/// has arrived late is the oldest record once the tombstones are purged.
HistoryWriter::Entries HistoryWriter::storedEntries(const QByteArray &key, int keep) const
{
    constexpr int kSpareVisits = 32;
    const int visitsMax = 2 * keep + kSpareVisits; // Each version can have a gap.
    const QByteArray prefix = entryPrefixOf(key);
    Entries entries;
    int visited = 0;
    const auto take = [&](QByteArrayView recordKey, bool isValue) {
        ++visited;
        if (isValue && ownerOf(recordKey) == key)
            entries.emplace(recordKey.toByteArray(), nullptr);
    };
    const quint8 partition = slotOf(key).partition;
    m_node.records.visitPrefix(partition, prefix, Order::Ascending, visitsMax, take);
    if (visited == visitsMax)
        m_node.records.visitPrefix(partition, prefix, Order::Descending, kSpareVisits, take);
    m_acceptor.visitOnTheWay(prefix, visitsMax, take);
    std::erase_if(entries, [this](const auto &each) {
        const KeyState coming = m_acceptor.stateOnTheWay(each.first);
        return coming.version != Version{} && !coming.isLive;
    });
    return entries;
}

/// Returns whether the version in \a recordKey has an entry, or the tombstone of one.
bool HistoryWriter::hasEntry(const QByteArray &recordKey) const
{
    const QByteArray prefix = versionPartOf(recordKey).toByteArray();
    bool isFound = false;
    const auto note = [&isFound](QByteArrayView, bool) { isFound = true; };
    m_node.records.visitPrefix(slotOf(recordKey).partition, prefix, Order::Ascending, 1, note);
    m_acceptor.visitOnTheWay(prefix, 1, note);
    return isFound;
}

bool HistoryWriter::isAnyVoterFull(quint8 partition) const
{
    const auto isFull = [](quint32 memoryUsedPermille, quint32 problems) {
        return memoryUsedPermille > OwnMemory::kFullPermille ||
               (problems & (bitOf(ProblemKind::DiskFull) | kRefusesCopies)) != 0;
    };
    return isFull(m_node.ownMemory.usedPermille(), m_node.problems) ||
           std::ranges::any_of(m_node.placement.votersOf(partition), [&](NodeId voter) {
               const Link *const link = m_node.links.to(voter);
               return link != nullptr &&
                      isFull(link->last.space.memoryUsedPermille, link->last.health.problems);
           });
}

} // namespace dynakv::core
