// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/writes/cluster_memory.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {

QByteArray explainMemory(const MemoryUse &use, const QByteArray &forValues)
{
    const qint64 largest = std::max({use.valueBytes, use.historyBytes, use.deletedBytes});
    if (largest == use.valueBytes)
        return use.text() + "; " + forValues;
    if (largest == use.historyBytes)
        return use.text() + "; erase old versions with `dynakv history PREFIX --erase`, keep fewer "
                            "with `--keep`, or raise --max-memory";
    return use.text() + "; start or forget any member that is down, lower --purge-after-s, or "
                        "raise --max-memory";
}

/// A member that is down cannot store a record anyway, and one that is new or being repaired does
/// not count yet.
bool ClusterMemory::counts(const Link &link) const
{
    const MemberRecord *member = m_node.members.find(link.theirs->node);
    return member != nullptr && member->state < MemberState::Down && !link.last.repair.mayLack;
}

/// Returns a text about the first member that counts and uses more than \a permille of its limit.
/// This node comes first. With \a partition, only its voters count.
std::optional<QByteArray> ClusterMemory::fullMember(quint32 permille,
                                                    std::optional<quint8> partition) const
{
    const auto text = [](const QByteArray &member, quint32 used, const MemoryUse &use) {
        return member + " uses " + QByteArray::number(used / 10) +
               " % of its memory limit: " + explainMemory(use);
    };
    if (const quint32 used = m_node.ownMemory.usedPermille(); used > permille)
        return text("this node", used, m_node.records.memoryUse());
    if (m_peersPermille <= permille)
        return std::nullopt;
    for (const auto &[id, link] : m_node.links.all()) {
        const quint32 used = link.last.space.memoryUsedPermille;
        if (used <= permille || !link.isEstablished)
            continue;
        const MemberRecord *member = m_node.members.find(link.theirs->node);
        if (counts(link) && (partition ? m_node.placement.isVoter(*partition, member->id)
                                       : m_node.placement.isVoter(member->id)))
            return text("member " + toHex16(member->id) + " at " + member->api.toString(), used,
                        link.last.space.memory);
    }
    return std::nullopt;
}

/// Each voter may accept as much as this node before they hear of each other. So the unfinished
/// values count once for each voter. This node has already counted its own.
bool ClusterMemory::hasSpaceForCache(quint8 partition, qint64 bytes, qint64 unfinishedBytes) const
{
    const std::vector<NodeId> &voters = m_node.placement.votersOf(partition);
    const qint64 comingBytes = std::ssize(voters) * (bytes + unfinishedBytes);
    const auto fits = [](quint32 usedPermille, qint64 moreBytes, qint64 limitBytes) {
        return limitBytes <= 0 ||
               usedPermille + moreBytes * 1000 / limitBytes <= OwnMemory::kCacheFullPermille;
    };
    const auto hasSpace = [&](NodeId voter) {
        if (voter == m_node.state.node)
            return fits(m_node.ownMemory.usedPermille(), comingBytes - unfinishedBytes,
                        m_node.config.memoryBytesMax);
        const Link *const link = m_node.links.to(voter);
        return link == nullptr || !counts(*link) ||
               fits(link->last.space.memoryUsedPermille, comingBytes, link->theirs->memoryBytesMax);
    };
    return std::ranges::all_of(voters, hasSpace);
}

bool ClusterMemory::hasSpaceFor(qint64 bytes) const
{
    const auto fits = [bytes](quint32 usedPermille, qint64 limitBytes) {
        return limitBytes <= 0 ||
               usedPermille + bytes * 1000 / limitBytes <= OwnMemory::kLimitPermille;
    };
    return fits(m_node.ownMemory.usedPermille(), m_node.config.memoryBytesMax) &&
           std::ranges::all_of(m_node.links.byPeer(), [&](const auto &each) {
               const Link &link = *each.second;
               return fits(link.last.space.memoryUsedPermille, link.theirs->memoryBytesMax) ||
                      !counts(link);
           });
}

/// With a history, the old value would stay.
bool ClusterMemory::shrinks(const WriteRequest &write) const
{
    if (write.value.size() >= m_node.records.valueBytesOf(write.key) ||
        keepOf(m_node.placement.layout().history, write.key) > 0)
        return false;
    const auto held = m_node.records.find(write.key);
    return held && write.value.size() + write.contentType.size() <
                       held->value.size() + held->contentType.size();
}

std::optional<QByteArray> ClusterMemory::refusalOf(const WriteRequest &write,
                                                   qint64 unfinishedBytes) const
{
    auto refusal = refusalOfGrowth(write, unfinishedBytes);
    const bool isDelete = write.kind == RecordKind::Tombstone;
    if (refusal && (isDelete ? m_node.records.stampOf(write.key).has_value() : shrinks(write)))
        return std::nullopt;
    return refusal;
}

std::optional<QByteArray> ClusterMemory::refusalOfGrowth(const WriteRequest &write,
                                                         qint64 unfinishedBytes) const
{
    const quint8 group = m_node.placement.groupOf(write.key);
    if (m_node.placement.layout().isCached(write.key, write.ttlMs || write.expiresAtMs != 0) &&
        !hasSpaceForCache(group, bytesOf(write), unfinishedBytes))
        return "the memory has no space for this cache now, because the rest is kept for other "
               "keys. This node has " +
               explainMemory(m_node.records.memoryUse(), "try again, or raise --max-memory") +
               "; nothing was changed";
    // The delete of an unknown key needs memory, so it passes only up to the limit itself.
    if (write.kind == RecordKind::Tombstone && !fullMember(OwnMemory::kLimitPermille, group))
        return std::nullopt;
    if (const auto full = fullMember(OwnMemory::kFullPermille, group))
        return "the memory is full: " + *full + "; nothing was changed";
    Record record;
    record.key = write.key;
    record.contentType = write.contentType;
    record.value = write.value;
    const bool hasHistory = keepOf(m_node.placement.layout().history, write.key) > 0;
    if (m_node.ownMemory.hasSpaceFor(record, hasHistory ? write.value.size() : 0))
        return std::nullopt;
    return "the memory of this node has no space for a value of " +
           QByteArray::number(write.value.size()) +
           " bytes: " + explainMemory(m_node.records.memoryUse()) + "; nothing was changed";
}

bool ClusterMemory::hasNews()
{
    const quint32 permille = m_node.ownMemory.usedPermille();
    const quint32 told = std::exchange(m_toldPermille, permille);
    // Otherwise the peers would refuse the values of caches until the next heartbeat.
    const bool hasEased = permille / 50 < told / 50 && told >= OwnMemory::kEvictionPermille &&
                          !m_node.placement.layout().caches.empty();
    return permille / 10 > told / 10 || hasEased;
}

bool ClusterMemory::tick(const Turn &turn)
{
    if (m_peersPermille > OwnMemory::kEasedPermille) {
        m_peersPermille = 0; // The fullest peer may have more space now, or be gone.
        for (const auto &[id, link] : m_node.links.all())
            m_peersPermille = std::max(m_peersPermille, link.last.space.memoryUsedPermille);
    }
    const auto full = fullMember(m_isFull ? OwnMemory::kEasedPermille : OwnMemory::kFullPermille);
    if (full.has_value() == m_isFull)
        return false;
    m_isFull = full.has_value();
    if (m_isFull)
        turn.warn("the memory is full: " + *full +
                  ". Values of clients are refused, deletes of keys that exist pass");
    else
        turn.info("the memory is no longer full: values of clients are taken again");
    return true;
}

} // namespace dynakv::core
