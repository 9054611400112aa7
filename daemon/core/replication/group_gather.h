// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/turn.h"

#include <map>
#include <vector>

namespace dynakv::core {

/// Groups of writes whose parts are done separately, since conditional writes may belong to other
/// nodes. Each part has a request id of its own. When the last part is done, the group is answered.
class GroupGather
{
public:
    /// Begins a group of \a count writes. The next two functions are for this group.
    void begin(RequestId group, std::size_t count);
    /// Returns the id for a part that is the write at \a place.
    RequestId alone(std::size_t place);
    /// Returns the id for a part that is the writes at \a places.
    RequestId together(std::vector<std::size_t> places);
    /// The part \a id is done. Answers the group if that was the last one.
    void answered(RequestId id, std::vector<WriteOutcome> outcomes, const Turn &turn);

private:
    struct Group
    {
        RequestId request = 0;
        std::vector<WriteOutcome> outcomes = {};
        std::size_t missing = 0;
    };
    struct Part
    {
        quint64 group = 0;
        std::vector<std::size_t> places = {};
    };

    std::map<quint64, Group> m_groups;
    std::map<RequestId, Part> m_parts;
    quint64 m_lastGroup = 0;
    RequestId m_lastPart = 0;
};

} // namespace dynakv::core
