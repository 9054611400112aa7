// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/placement/planner.h"
#include "daemon/core/state/node_context.h"

#include <map>

namespace dynakv::core {

/// Writes the next layout. The rules are in docs/decisions/0023-layout.md:
///
/// 2. **One step.** The member with the smallest id writes the next layout when all members have
///    confirmed the last one. Each group gains or loses one voter.
/// 3. **Learners are free.** They are added for lost copies, and withdrawn, without confirmations.
///
/// A new layout only goes into the stored state, and is used when it is on the disk. Otherwise a
/// crash could make this node write a second one with the same number.
class LayoutWriter : Part
{
public:
    LayoutWriter(const NodeContext &node, StateSaver &saver)
        : Part(node)
        , m_saver(saver)
    {
    }

    /// Whether this node is the smallest member that is up, and no member is retired.
    [[nodiscard]] bool isOnDuty() const;
    /// Writes a layout, if the last one can be improved. \a epoch: see Mover.
    void write(quint64 epoch, bool haveAllConfirmed, qint64 nowMs);

private:
    /// A time in which a member gets no places.
    struct Rest
    {
        qint64 untilMs = 0;
        qint64 lengthMs = 0;
    };

    [[nodiscard]] bool isBefore(const MemberRecord &member) const;
    [[nodiscard]] bool knowsAllOf(const Groups &groups) const;
    [[nodiscard]] Offers offers() const;
    void limitPlaces(Offers &offers, qint64 nowMs);

    StateSaver &m_saver;
    std::map<NodeId, Rest> m_fullLearners;
    quint64 m_planned = 0; ///< Hash of the input of the last plan.
};

} // namespace dynakv::core
