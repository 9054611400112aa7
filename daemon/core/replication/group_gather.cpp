// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/group_gather.h"

namespace dynakv::core {

void GroupGather::begin(RequestId group, std::size_t count)
{
    m_groups.emplace(++m_lastGroup, Group{group, std::vector<WriteOutcome>(count), count});
}

RequestId GroupGather::alone(std::size_t place)
{
    return together({place});
}

RequestId GroupGather::together(std::vector<std::size_t> places)
{
    const RequestId id = ++m_lastPart;
    m_parts.emplace(id, Part{m_lastGroup, std::move(places)});
    return id;
}

void GroupGather::answered(RequestId id, std::vector<WriteOutcome> outcomes, const Turn &turn)
{
    const auto part = m_parts.extract(id);
    const auto at = m_groups.find(part.mapped().group);
    Group &group = at->second;
    for (std::size_t i = 0; i < outcomes.size(); ++i)
        group.outcomes.at(part.mapped().places.at(i)) = std::move(outcomes[i]);
    group.missing -= outcomes.size();
    if (group.missing > 0)
        return;
    turn.answer({group.request}, std::move(group.outcomes));
    m_groups.erase(at);
}

} // namespace dynakv::core
