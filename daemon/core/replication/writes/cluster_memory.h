// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

namespace dynakv::core {

/// Says what takes the memory, and what helps against its largest part. \a forValues is the remedy
/// if that part is the live values.
QByteArray explainMemory(const MemoryUse &use,
                         const QByteArray &forValues = "delete keys, or raise --max-memory");

/// Refuses clients' values as soon as the memory of one member is full, if they belong to its
/// partitions. Each value needs space at every voter. The values of a cache are refused earlier.
/// OwnMemory is the part of this node.
class ClusterMemory : Part
{
public:
    using Part::Part;

    /// Returns why there is no space for \a write, or nothing. Deleting an existing key or
    /// making its value smaller is always possible, since that frees memory. \a unfinishedBytes:
    /// the values that this node has accepted, and that other members may still lack.
    [[nodiscard]] std::optional<QByteArray> refusalOf(const WriteRequest &write,
                                                      qint64 unfinishedBytes) const;
    /// Whether each member stays within its limit with \a bytes more.
    [[nodiscard]] bool hasSpaceFor(qint64 bytes) const;
    /// Whether a member was full at the last tick.
    [[nodiscard]] bool isFull() const { return m_isFull; }
    /// A peer uses \a permille of its limit.
    void heard(quint32 permille) { m_peersPermille = std::max(m_peersPermille, permille); }
    /// Whether the peers have to know immediately how much this node uses: at each per cent more,
    /// and at each five per cent that an eviction frees.
    [[nodiscard]] bool hasNews();
    /// Logs when a member becomes full, and when none is full any more. Returns true then. To be
    /// called at each tick.
    bool tick(const Turn &turn);

private:
    [[nodiscard]] std::optional<QByteArray> refusalOfGrowth(const WriteRequest &write,
                                                            qint64 unfinishedBytes) const;
    [[nodiscard]] bool hasSpaceForCache(quint8 partition, qint64 bytes,
                                        qint64 unfinishedBytes) const;
    [[nodiscard]] bool shrinks(const WriteRequest &write) const;
    [[nodiscard]] bool counts(const Link &link) const;
    [[nodiscard]] std::optional<QByteArray> fullMember(quint32 permille,
                                                       std::optional<quint8> partition = {}) const;

    quint32 m_peersPermille = 0; ///< No peer uses more of its limit; maybe all use less.
    quint32 m_toldPermille = 0;  ///< What the peers know of this node.
    bool m_isFull = false;       ///< Whether the log says so.
};

} // namespace dynakv::core
