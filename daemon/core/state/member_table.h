// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/member.h"

#include <map>
#include <set>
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
    /// Takes the level of \a record if it is higher and about the same run, also if the record is
    /// not newer. Returns true then.
    bool noteLevel(const MemberRecord &record);
    /// Replaces this node's own record.
    void setSelf(const MemberRecord &record);
    /// Compares this node's own record with the \a word of another node about it. If that is newer,
    /// raises the incarnation above it and returns true.
    bool refute(const MemberRecord &word);

    [[nodiscard]] const MemberRecord &self() const;
    [[nodiscard]] const MemberRecord *find(NodeId id) const;
    /// Removes the member \a id permanently, also if it is not known yet. Returns whether that is
    /// news. \a id must not be this node.
    bool forget(NodeId id);
    /// The members that were forgotten or have left. Only their ids are kept.
    [[nodiscard]] const std::set<NodeId> &forgotten() const { return m_forgotten; }
    /// Whether this node has or has had another member.
    [[nodiscard]] bool hasMetOthers() const { return m_members.size() + m_forgotten.size() > 1; }
    [[nodiscard]] bool hasLeft(NodeId id) const { return m_forgotten.contains(id); }
    [[nodiscard]] const std::map<NodeId, MemberRecord> &all() const { return m_members; }
    [[nodiscard]] std::vector<MemberRecord> records() const;
    /// Returns the number of members, with those that are down.
    [[nodiscard]] int memberCount() const { return static_cast<int>(m_members.size()); }
    /// Returns the number of members that are not new.
    [[nodiscard]] int replicaCount() const { return m_replicas; }
    /// Equal tables have equal hashes.
    [[nodiscard]] quint64 hash() const { return m_hash; }

private:
    void put(const MemberRecord &record);
    void count(const MemberRecord &record, int change);

    NodeId m_self;
    std::map<NodeId, MemberRecord> m_members; ///< Sorted, as the records are sent.
    std::set<NodeId> m_forgotten;
    int m_replicas = 0;
    quint64 m_hash = 0; ///< XOR of the hashes of all records and forgotten ids.
};

} // namespace dynakv::core
