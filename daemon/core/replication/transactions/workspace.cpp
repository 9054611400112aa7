// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/workspace.h"

#include "daemon/core/data/pages.h"
#include "daemon/core/replication/updates/step.h"

#include <tuple>

namespace dynakv::core {
namespace {

/// What a function can see of a record. The lock of a missing key is a tombstone without a tag.
auto visibleStateOf(const std::optional<Record> &record)
{
    const bool isValue = record && record->kind == RecordKind::Value;
    return std::tuple(isValue, record ? tagOf(*record) : Version{},
                      isValue ? record->expiresAtMs : 0);
}

bool countRead(Workspace::Run &run, qsizetype bytes)
{
    const auto &memory = run.request->memory;
    run.readBytes += bytes;
    run.lacksMemory |= memory && !memory->reserve(run.ownBytes + run.readBytes);
    return !run.lacksMemory;
}

} // namespace

bool Workspace::learn(Place place, std::optional<Record> record, qsizetype valueBytes)
{
    Key &key = place->second;
    const bool differs = key.isKnown && visibleStateOf(key.record) != visibleStateOf(record);
    m_hasGuessedBadly |= differs && !key.record && !key.isRead && key.hold == Hold::None;
    if (differs)
        discardRuns();
    const bool keepsValue =
        !differs && key.record && record && record->value.size() < key.record->value.size();
    if (!keepsValue)
        key.record = std::move(record);
    key.valueBytes = valueBytes;
    key.isKnown = key.isRead = true;
    return differs;
}

void Workspace::run(std::span<Run *const> runs, const std::function<bool()> &hasTime)
{
    if (m_runCount == 0)
        m_draft = {};
    do {
        runNext(*runs[m_runCount]);
    } while (++m_runCount < runs.size() && hasTime());
}

void Workspace::runNext(Run &run)
{
    using Need = TransactionInput::Need;
    run = {run.request, run.ownBytes};
    newMark();
    m_blindCount = m_missedPages = 0;
    // A wrong guess can make a script go on forever. Each run may guess twice as much as the last.
    constexpr std::size_t kBlindMin = 256;
    const std::size_t blindMax = kBlindMin + keys.size();
    Place last;
    const TransactionInput::Find stored = [&](const QByteArray &, Need need) -> const Record * {
        const auto &record = last->second.record;
        if (need == Need::Value && record && !readValue(last, run)) {
            run.isIncomplete = last->second.isWanted = true;
            ++m_blindCount;
        }
        return record ? &*record : nullptr;
    };
    const auto find = [&](const QByteArray &key, Need need) {
        last = use(key, run);
        return m_draft.find(key, need, stored);
    };
    const auto page = [&](const QByteArray &key, quint64 generation, qsizetype bytes) {
        return readPage(key, generation, bytes, run);
    };
    const auto isInVain = [&, missedMax = kBlindMin + pages.size()] {
        return run.lacksMemory || m_blindCount > blindMax || m_missedPages > missedMax;
    };
    run.result = run.request->function(
        {std::cref(find), std::cref(isInVain), wallMs, effort, purgeLimit, std::cref(page), nonce});
    run.isIncomplete |=
        m_blindCount > (run.result.needsMoreEffort || m_hasGuessedBadly ? 0 : blindMax);
    if (run.isIncomplete || run.hasUnfitPage || run.lacksMemory || run.result.needsMoreEffort)
        run.result.changes.clear();
    takeChanges(run);
}

Workspace::Place Workspace::use(const QByteArray &name, Run &run)
{
    constexpr qsizetype kKeyBytes = 384; // An estimate of its entries in maps.
    const auto place = placeOf(name);
    Key &key = place->second;
    if (std::exchange(key.mark, m_lastMark) == m_lastMark)
        return place;
    run.used.push_back(place);
    countRead(run, name.size() + kKeyBytes);
    if (!std::exchange(key.isKnown, true)) {
        key.record = m_table.find(name);
        if (key.record && key.record->isExpired(wallMs))
            key.record = Record{name, RecordKind::Tombstone, tagOf(*key.record)};
        key.valueBytes = key.record ? key.record->value.size() : 0;
        if (key.valueBytes > kKeyBytes) // It may need no value, and this one is not counted.
            key.record->value = {};
    }
    m_blindCount += key.record || key.isRead || m_hasAllKeys ? 0U : 1U;
    return place;
}

/// Gives the record of a key its value. A tag stands for one value, so this node's copy will do.
bool Workspace::readValue(Place place, Run &run)
{
    Key &key = place->second;
    if (std::exchange(key.valueMark, m_lastMark) != m_lastMark && !countRead(run, key.valueBytes))
        return false;
    if (key.record->value.size() == key.valueBytes)
        return true;
    auto own = run.lacksMemory ? std::nullopt : m_table.find(place->first);
    if (!own || own->kind != RecordKind::Value || tagOf(*own) != tagOf(*key.record))
        return false;
    key.record->value = std::move(own->value);
    return true;
}

/// A generation stands for one content, so any copy that has it will do.
QByteArray Workspace::readPage(const QByteArray &key, quint64 generation, qsizetype bytes, Run &run)
{
    if (QByteArray changed = m_draft.page(key, generation); !changed.isNull())
        return changed;
    if (auto own = m_table.find(key); own && fits(own->value, generation))
        return std::move(own->value);
    if (!countRead(run, bytes))
        return {};
    Page &page = pages[key];
    if (fits(page.value, generation))
        return page.value;
    ++m_missedPages;
    page.isRead &= std::exchange(page.generation, generation) == generation;
    (page.isRead ? run.hasUnfitPage : run.isIncomplete) = true;
    return {};
}

qsizetype Workspace::storedBytesOf(const QByteArray &page) const
{
    const auto read = pages.find(page);
    return read != pages.end() ? read->second.value.size() : m_table.valueBytesOf(page);
}

void Workspace::takeChanges(Run &run)
{
    const auto committedBytesOf = [](const QByteArray &name, const Change &change) {
        return change.isNewPage ? 0 : Commit::bytesOf(name, change);
    };
    const auto pagedBytesOf = [](const auto &value) -> qsizetype {
        return shownBytesOf(value) - value.value.size();
    };
    const bool hasRoots = std::ranges::any_of(run.result.changes,
                                              [](const auto &each) { return isRoot(each.second); });
    for (const auto &[name, change] : run.result.changes) {
        const Key *const key = isPageKey(name) ? nullptr : &use(name, run)->second;
        const auto earlier = m_draft.entries().find(name);
        const Change *const drafted =
            earlier == m_draft.entries().end() ? nullptr : &earlier->second.change;
        run.commitBytes += committedBytesOf(name, change);
        run.addedBytes += committedBytesOf(name, change);
        run.newPageBytes += change.isNewPage ? change.value.size() : 0;
        if (change.kind != Change::Kind::Expiry) {
            const qsizetype oldBytes = drafted && drafted->kind != Change::Kind::Expiry
                                           ? drafted->value.size()
                                       : key ? key->valueBytes
                                             : storedBytesOf(name);
            const qsizetype newBytes = change.kind == Change::Kind::Value ? change.value.size() : 0;
            const bool addsKey = oldBytes == 0 && (key != nullptr || newBytes > 0);
            run.addedBytes -= drafted ? committedBytesOf(name, *drafted) : 0;
            const qsizetype growth = newBytes - oldBytes + (addsKey ? name.size() : 0);
            const qsizetype oldPaged = drafted && drafted->kind != Change::Kind::Expiry
                                           ? pagedBytesOf(*drafted)
                                       : key && key->record ? pagedBytesOf(*key->record)
                                                            : 0;
            const qsizetype paged = pagedBytesOf(change) - oldPaged;
            run.growthBytes += growth;
            if (!hasRoots || !isOfTree(name)) {
                run.shownGrowthBytes += growth + paged;
                run.takesOut |= newBytes + paged < oldBytes;
            }
        }
        m_draft.add(name, change, m_runCount);
    }
    countRead(run, std::max<qsizetype>(run.commitBytes - run.request->bytes, 0));
}

} // namespace dynakv::core
