// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/evictor.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {
namespace {

/// At most an eighth of a sample is evicted, unless the sample has all keys.
constexpr std::size_t kSampleKeys = 8 * kGroupWritesMax;
constexpr int kSampleSliceVisits = 4000;
/// Each eviction pays for so many visits at the speed of clients. A walk that finds fewer keys is
/// background work.
constexpr qint64 kVisitsPerEviction = 64;
constexpr int kEvictionGroupsMax = 8;
/// An eviction frees this share of the limit more than it must, so that its deletes share a commit.
constexpr quint32 kEvictionStepPermille = 10;

} // namespace

bool Evictor::resumed(const Resumed &event)
{
    if (m_resume == 0 || event.ticket != m_resume)
        return false;
    m_resume = 0;
    m_earnedVisits = std::max<qint64>(m_earnedVisits, kSampleSliceVisits);
    return true;
}

void Evictor::proceed(const Turn &turn)
{
    if (m_isResting || m_groups >= kEvictionGroupsMax ||
        std::ranges::none_of(m_node.placement.layout().caches, &CacheRule::isOn))
        return;
    Shortage needed = shortage();
    if (needed.bytes <= 0)
        return;
    if (m_earnedVisits > 0) {
        m_earnedVisits -= kSampleSliceVisits;
        for (std::size_t i = 0; i < needed.partitions.size(); ++i) {
            if (!m_leases.lease().covers(static_cast<quint8>(i), turn.now.monoMs))
                needed.partitions.reset(i);
        }
        if (extendSample(needed.partitions))
            evict(std::exchange(m_sample, {}).oldest, needed, turn);
    }
    if (m_resume == 0 && !m_isResting) {
        m_resume = ++m_node.ids;
        turn.out.push_back(Resume{m_resume});
    }
}

/// A small member that returns can be too full to catch up, and then has no lease. So its peers
/// evict for it. They learn its state late, and take only one step in each tick.
Evictor::Shortage Evictor::shortage() const
{
    const auto stepOf = [](qint64 limitBytes) { return limitBytes / 1000 * kEvictionStepPermille; };
    const qint64 excess = m_node.ownMemory.bytesAbove(OwnMemory::kEvictionPermille);
    if (excess > m_freeingBytes)
        return {excess - m_freeingBytes + stepOf(m_node.config.memoryBytesMax)};
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        if (m_groups == 0 && link->last.space.memoryUsedPermille > OwnMemory::kCacheFullPermille)
            return {stepOf(link->theirs->memoryBytesMax),
                    m_node.placement.partitionsOf(peer, Role::Learner), true};
    }
    return {};
}

/// Walks one slice of \a partitions. Returns whether the sample is complete.
bool Evictor::extendSample(const PartitionSet &partitions)
{
    int visitsLeft = kSampleSliceVisits;
    while (!partitions[m_partition] || walkPartition(visitsLeft)) {
        m_sample.next.clear();
        ++m_partition;
        if (++m_sample.partitions == kPartitionCount || m_sample.keys >= kSampleKeys)
            return true;
    }
    return false;
}

/// Returns whether the walk has passed all caches of m_partition.
bool Evictor::walkPartition(int &visitsLeft)
{
    for (const CacheRule &rule : m_node.placement.layout().caches) {
        if (!rule.isOn || (rule.prefix < m_sample.next && !m_sample.next.startsWith(rule.prefix)))
            continue;
        m_sample.next = std::max(m_sample.next, rule.prefix);
        bool isPaused = --visitsLeft < 0; // The search for the prefix counts too.
        const auto visit = [&](const RecordView &record) {
            if (!record.key.startsWith(rule.prefix))
                return false;
            isPaused = --visitsLeft < 0;
            if (isPaused)
                m_sample.next = record.key.toByteArray();
            else if (record.kind == RecordKind::Value)
                consider(record);
            return !isPaused;
        };
        if (!isPaused)
            m_node.records.visitFrom(m_partition, QByteArray(m_sample.next), visit);
        if (isPaused)
            return false;
    }
    return true;
}

void Evictor::consider(const RecordView &record)
{
    std::vector<Candidate> &oldest = m_sample.oldest;
    const bool isFull = oldest.size() == kGroupWritesMax;
    const bool expires = record.expiresAtMs != 0;
    if (!m_node.placement.layout().isCached(record.key, expires))
        return;
    ++m_sample.keys;
    if (isFull && oldest.front().version < record.version)
        return;
    if (isFull) {
        std::ranges::pop_heap(oldest, {}, &Candidate::version);
        oldest.pop_back();
    }
    oldest.push_back({record.version, record.key.toByteArray(), shownBytesOf(record), expires});
    std::ranges::push_heap(oldest, {}, &Candidate::version);
}

void Evictor::evict(std::vector<Candidate> candidates, const Shortage &needed, const Turn &turn)
{
    std::ranges::sort_heap(candidates, {}, &Candidate::version);
    Job<WriteGroup> group;
    // The pages of an evicted collection go a moment after its root.
    const qint64 lacking =
        needed.bytes - m_requests.sweeper().garbageBytes(needed.bytes, turn.wallMs());
    qint64 bytes = 0;
    for (Candidate &each : candidates) {
        // The key, its rule and the lease can have changed since the walk has passed it.
        if (bytes >= lacking ||
            m_requests.acceptor().stateOf(each.key, 0).version != each.version ||
            !m_node.placement.layout().isCached(each.key, each.expires) ||
            !needed.partitions[slotOf(each.key).partition])
            continue;
        bytes += each.bytes;
        group.what.writes.push_back({.key = std::move(each.key),
                                     .kind = RecordKind::Tombstone,
                                     .concern = kDefaultWriteConcern,
                                     .isEviction = true});
    }
    m_isResting = needed.isOfPeer || (group.what.writes.empty() && lacking > 0);
    if (group.what.writes.empty())
        return;
    ++m_groups;
    m_freeingBytes += bytes;
    m_earnedVisits = std::ssize(group.what.writes) * kVisitsPerEviction;
    group.answer = [this, bytes, isOfPeer = needed.isOfPeer](const WriteGroup::Outcome &outcomes,
                                                             const Turn &) {
        m_requests.sweeper().hurry();
        const auto done =
            std::ranges::count(outcomes, WriteOutcome::Status::Done, &WriteOutcome::status);
        --m_groups;
        m_freeingBytes -= bytes;
        m_evictedCount += done;
        // The last sample may have been empty only because its keys were still being deleted.
        m_isResting = done == 0 || (isOfPeer && m_isResting);
    };
    m_requests.writeOwn(std::move(group), turn);
}

} // namespace dynakv::core
