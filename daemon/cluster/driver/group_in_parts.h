// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/coordinator.h"

#include <vector>

namespace dynakv::cluster {

/// Splits a group of writes into parts that core accepts (kGroupWritesMax, kGroupBytesMax), and
/// collects the outcomes, which may arrive in any order.
///
/// Thread: any, but only one at a time.
class GroupInParts
{
public:
    struct Part
    {
        std::size_t firstIndex = 0; ///< Index of its first write in the group.
        std::vector<core::WriteRequest> writes = {};
    };

    GroupInParts(std::vector<core::WriteRequest> group,
                 core::Coordinator::Done<core::WriteGroup> done)
        : m_writes(std::move(group))
        , m_outcomes(m_writes.size())
        , m_done(std::move(done))
    {
    }

    [[nodiscard]] bool hasPart() const { return m_next < m_writes.size(); }
    /// Removes and returns the next part. It has at least one write.
    Part takePart();
    /// Adds the outcomes of the part that begins at \a firstIndex. Calls the group's completion
    /// when every write has its outcome.
    void answer(std::size_t firstIndex, std::vector<core::WriteOutcome> outcomes);

private:
    std::vector<core::WriteRequest> m_writes;
    std::size_t m_next = 0;
    std::vector<core::WriteOutcome> m_outcomes;
    std::size_t m_answered = 0;
    core::Coordinator::Done<core::WriteGroup> m_done;
};

} // namespace dynakv::cluster
