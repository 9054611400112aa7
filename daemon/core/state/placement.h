// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/layout.h"
#include "daemon/core/data/record_source.h"
#include "daemon/core/data/requests.h"

#include <array>
#include <map>

namespace dynakv::core {

/// Answers which members have a key. Until a new node has got a layout, no partition has a voter.
class Placement
{
public:
    /// \a copies: used until an operator sets the number.
    Placement(NodeId self, int copies, const Layout &layout);

    /// Takes the parts of \a layout that are newer. Returns whether there were any.
    bool merge(const Layout &layout);
    [[nodiscard]] const Layout &layout() const { return m_layout; }
    /// Returns a hash of Layout::number().
    [[nodiscard]] quint64 hash() const { return m_hash; }
    [[nodiscard]] int copies() const
    {
        return m_layout.copies >= kCopiesMin ? m_layout.copies : m_copies;
    }
    [[nodiscard]] bool isMoving() const { return m_isMoving; }

    /// Returns the first partition with the same group as \a key. Keys with the same result can be
    /// written together. Valid until the layout changes.
    [[nodiscard]] quint8 groupOf(QByteArrayView key) const
    {
        return m_firstEqual[slotOf(key).partition];
    }
    [[nodiscard]] quint8 groupOf(quint8 partition) const { return m_firstEqual[partition]; }
    /// Returns each result of groupOf(), and the number of its partitions.
    [[nodiscard]] const std::map<quint8, int> &groups() const { return m_groups; }
    [[nodiscard]] const std::vector<NodeId> &votersOf(quint8 partition) const
    {
        return m_layout.groups[partition].voters;
    }
    [[nodiscard]] Role roleOf(quint8 partition, NodeId id) const
    {
        return m_layout.groups[partition].roleOf(id);
    }
    [[nodiscard]] Role ownRole(quint8 partition) const { return roleOf(partition, m_self); }
    [[nodiscard]] Role ownRole(QByteArrayView key) const { return ownRole(groupOf(key)); }
    [[nodiscard]] bool isVoter(quint8 partition, NodeId id) const
    {
        return roleOf(partition, id) >= Role::Incoming;
    }
    /// Whether \a id may judge updates. An outgoing voter must not. An unfinished write on its disk
    /// alone could replace a record that all voters of the next layout hold, and that a read has
    /// taken for settled.
    [[nodiscard]] bool mayJudge(quint8 partition, NodeId id) const
    {
        const Role role = roleOf(partition, id);
        return role == Role::Incoming || role == Role::Reader;
    }
    /// Returns the partitions for which \a id has at least the role \a least.
    [[nodiscard]] PartitionSet partitionsOf(NodeId id, Role least) const;
    /// Whether \a id is a voter of any partition.
    [[nodiscard]] bool isVoter(NodeId id) const { return partitionsOf(id, Role::Incoming).any(); }
    /// Whether \a id is a learner of any partition.
    [[nodiscard]] bool isLearner(NodeId id) const
    {
        return partitionsOf(id, Role::Learner) != partitionsOf(id, Role::Incoming);
    }
    /// Returns the partitions that have records here although this node has no role for them.
    [[nodiscard]] PartitionSet leftovers(const RecordSource &records) const;

    /// Returns N of \a partition: the number of its voters, but at least 1.
    [[nodiscard]] int replicasOf(quint8 partition) const;
    [[nodiscard]] int replicasOf(QByteArrayView key) const { return replicasOf(groupOf(key)); }
    /// Like the functions in requests.h. But `w=2` stays strong while a group of three has a fourth
    /// voter, and needs three members then.
    [[nodiscard]] bool isStrong(const WriteConcern &concern, int replicas) const;
    [[nodiscard]] int requiredOf(const WriteConcern &concern, int replicas) const;

private:
    void index();

    NodeId m_self;
    int m_copies;
    Layout m_layout;
    quint64 m_hash = 0;
    bool m_isMoving = false;
    std::array<quint8, kPartitionCount> m_firstEqual = {};
    std::map<quint8, int> m_groups = {};
    mutable std::map<std::pair<NodeId, Role>, PartitionSet> m_partitions; ///< A cache.
};

} // namespace dynakv::core
