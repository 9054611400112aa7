// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/membership/member.h"

#include <map>
#include <vector>

namespace dynakv::core {

/// Returns whether \a left is the newer record of a member. The order is generation, incarnation,
/// state, then the other fields, so that of two different records one always is newer. Records may
/// arrive in any order and any number of times; all nodes end with the same table.
bool isNewer(const MemberRecord &left, const MemberRecord &right);

/// Every member that this node knows, itself included. A time-out never removes one.
class MemberTable
{
public:
    /// \a self: the id of this node. Records that others have of it go to refute(), not to merge().
    explicit MemberTable(NodeId self)
        : m_self(self)
    {
    }

    /// Takes \a record if it is newer. Returns whether the table has changed.
    bool merge(const MemberRecord &record);
    /// Replaces this node's own record.
    void setSelf(const MemberRecord &record);
    /// Compares this node's own record with the \a word of another node about it. If that is newer,
    /// raises the incarnation above it and returns true.
    bool refute(const MemberRecord &word);

    [[nodiscard]] const MemberRecord &self() const;
    [[nodiscard]] const MemberRecord *find(NodeId id) const;
    /// False for a member that is not known yet.
    [[nodiscard]] bool hasLeft(NodeId id) const
    {
        const MemberRecord *const member = find(id);
        return member != nullptr && member->state == MemberState::Left;
    }
    [[nodiscard]] const std::map<NodeId, MemberRecord> &all() const { return m_members; }
    [[nodiscard]] std::vector<MemberRecord> records() const;
    /// Returns how many members have not left. Members that are down count.
    [[nodiscard]] int memberCount() const { return m_count; }
    /// Returns N, the number of members that quorums are made of: those that have not left and are
    /// not new.
    [[nodiscard]] int replicaCount() const { return m_replicas; }
    /// Equal tables have equal hashes.
    [[nodiscard]] quint64 hash() const { return m_hash; }

private:
    void put(const MemberRecord &record);

    NodeId m_self;
    std::map<NodeId, MemberRecord> m_members; ///< Sorted, as the records are sent.
    int m_count = 0;
    int m_replicas = 0;
    quint64 m_hash = 0; ///< XOR of the hashes of all records.
};

} // namespace dynakv::core
