// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/history.h"
#include "daemon/core/data/listing.h"
#include "daemon/core/data/purge_bound.h"
#include "daemon/core/data/table_view.h"

#include <array>
#include <map>
#include <optional>
#include <set>

namespace dynakv::testing {

inline constexpr core::NodeId kSelf = 10;            ///< The node under test.
inline constexpr qint64 kWallMs = 1'700'000'000'000; ///< The time when a test starts.

/// The simplest possible RecordSource. Tests compare the real table with it, and simulated nodes
/// store their records in it.
class MapRecords final : public core::RecordSource
{
public:
    /// Stores \a record and returns true, unless a record with the same or a greater stamp is
    /// stored already.
    bool apply(const core::Record &record);
    /// Does the same as table::Table::purge(), but in one step.
    void purge(const core::PurgeBound &bound);
    /// Values that have expired at \a wallMs leave liveCount().
    void setTime(qint64 wallMs);
    void drop(quint8 partition);
    void setTreeKey(quint64 clusterId)
    {
        m_clusterId = clusterId;
        m_roots.reset();
    }
    [[nodiscard]] const std::map<QByteArray, core::Record> &all() const { return m_records; }
    /// Returns a page of a listing. Checks every key, so it is slow but simple.
    [[nodiscard]] core::ListedPage list(const core::ListQuery &query, bool hasValues) const;
    [[nodiscard]] core::Listing list(const core::ListQuery &query) const override
    {
        return list(query, false).listing;
    }
    [[nodiscard]] std::shared_ptr<core::TableView> openView(core::ViewScope scope) const override
    {
        return std::make_shared<core::TableView>(*this, std::move(scope), 0);
    }
    [[nodiscard]] const std::shared_ptr<core::KeptRecords> &keptRecords() const override
    {
        return m_kept;
    }
    [[nodiscard]] std::optional<core::Record> find(QByteArrayView key) const override;
    [[nodiscard]] std::optional<core::Stamp> stampOf(QByteArrayView key) const override;
    [[nodiscard]] core::KeyState stateOf(QByteArrayView key, qint64 wallMs) const override;
    [[nodiscard]] qsizetype valueBytesOf(QByteArrayView key) const override
    {
        return find(key).value_or(core::Record{}).value.size();
    }
    [[nodiscard]] core::TreeRoots treeRoots() const override;
    [[nodiscard]] core::TreeLeaves treeLeaves(quint8 partition) const override;
    [[nodiscard]] core::StampSlice stamps(quint8 partition, const core::LeafSet &leaves,
                                          QByteArrayView after, int visits) const override;
    [[nodiscard]] core::RecordSlice records(quint8 partition, const core::LeafSet &leaves,
                                            QByteArrayView after,
                                            const core::SliceBounds &bounds) const override;
    void visitPrefix(quint8 partition, const QByteArray &prefix, core::Order order, int visits,
                     const core::KeyVisitor &visit) const override;
    void visitFrom(quint8 partition, const QByteArray &first,
                   const std::function<bool(const core::RecordView &)> &visit) const override;
    [[nodiscard]] bool hasPages() const override;
    [[nodiscard]] bool hasLocks() const override { return !m_locked.empty(); }
    [[nodiscard]] std::vector<core::HeldLock> locks(const QByteArray &prefix) const override;
    /// Returns how many records stamps() and records() have visited so far.
    [[nodiscard]] qint64 visited() const { return m_visited; }
    [[nodiscard]] quint64 newestClock() const override;
    [[nodiscard]] qint64 recordCount() const override;
    [[nodiscard]] qint64 liveCount() const override;
    [[nodiscard]] qint64 byteCount() const override { return m_byteCount; }
    [[nodiscard]] qint64 memoryBytes() const override
    {
        return byteCount() + recordCount() * kOverheadBytes;
    }
    [[nodiscard]] qint64 wastedBytes() const override { return 0; }
    [[nodiscard]] qint64 tombstoneBytes() const override { return m_tombstoneBytes; }
    [[nodiscard]] core::MemoryUse memoryUse() const override
    {
        return {memoryBytes() - m_historyBytes - m_deletedBytes, m_historyBytes, m_deletedBytes};
    }

private:
    static constexpr qint64 kOverheadBytes = 48;

    /// Adds \a record to the sums, or removes it with \a sign -1.
    void count(const core::Record &record, int sign);
    void toggleInRoots(const core::Record &record) const;

    std::map<QByteArray, core::Record> m_records;
    std::array<std::set<QByteArray>, core::kPartitionCount> m_keys; ///< By partition.
    std::set<QByteArray> m_locked;
    std::shared_ptr<core::KeptRecords> m_kept = std::make_shared<core::KeptRecords>();
    std::multiset<quint64> m_clocks;
    std::multiset<qint64> m_expiries; ///< Of values.
    qint64 m_wallMs = 0;
    qint64 m_valueCount = 0;
    qint64 m_byteCount = 0;
    std::map<qint64, qint64> m_expiringBytes; ///< Of the values, by their expiry.
    qint64 m_historyBytes = 0;
    qint64 m_deletedBytes = 0;
    qint64 m_tombstoneBytes = 0;
    mutable std::optional<core::TreeRoots> m_roots; ///< Computed on first use.
    quint64 m_clusterId = 0;
    mutable qint64 m_visited = 0;
};

} // namespace dynakv::testing
