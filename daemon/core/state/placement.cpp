// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/placement.h"

#include <algorithm>

namespace dynakv::core {

Placement::Placement(NodeId self, int copies, const Layout &layout)
    : m_self(self)
    , m_copies(copies)
{
    m_layout.groups.resize(kPartitionCount);
    m_layout.merge(layout);
    index();
}

bool Placement::merge(const Layout &layout)
{
    if (!m_layout.merge(layout))
        return false;
    index();
    return true;
}

void Placement::index()
{
    const Groups &groups = m_layout.groups;
    m_hash = hashBytes(toHex16(m_layout.step) + toHex16(m_layout.revision), m_layout.writer) | 1;
    m_isMoving = std::ranges::any_of(groups, &Group::isMoving);
    m_partitions.clear();
    m_groups.clear();
    for (std::size_t i = 0; i < m_firstEqual.size(); ++i) {
        m_firstEqual[i] = static_cast<quint8>(groups.indexOf(groups[static_cast<qsizetype>(i)]));
        ++m_groups[m_firstEqual[i]];
    }
}

PartitionSet Placement::partitionsOf(NodeId id, Role least) const
{
    const auto [at, isNew] = m_partitions.try_emplace({id, least});
    for (std::size_t i = 0; isNew && i < at->second.size(); ++i)
        at->second[i] = roleOf(static_cast<quint8>(i), id) >= least;
    return at->second;
}

PartitionSet Placement::leftovers(const RecordSource &records) const
{
    PartitionSet foreign = ~partitionsOf(m_self, Role::Learner);
    if (foreign.none())
        return foreign;
    const TreeRoots roots = records.treeRoots();
    for (std::size_t i = 0; i < roots.size(); ++i)
        foreign[i] = foreign[i] && roots[i] != 0;
    return foreign;
}

int Placement::replicasOf(quint8 partition) const
{
    return std::max(1, static_cast<int>(votersOf(partition).size()));
}

bool Placement::isStrong(const WriteConcern &concern, int replicas) const
{
    return core::isStrong(concern, std::min(replicas, copies()));
}

int Placement::requiredOf(const WriteConcern &concern, int replicas) const
{
    return std::max(core::requiredOf(concern, replicas),
                    isStrong(concern, replicas) ? majorityOf(replicas) : 1);
}

} // namespace dynakv::core
