// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/membership/liveness.h"

namespace dynakv::core {

/// Finds the lost member whose place an empty node takes.
///
/// A machine was lost with its disk, and an empty node was started at its address or with its name.
/// The new node replaces the old one, so that the cluster does not grow with each lost disk.
class Replacement : Part
{
public:
    /// A member that is down for a shorter time may just be restarting.
    static constexpr qint64 kLostMs = 60'000;

    using Part::Part;

    /// Returns the member that \a peer may replace, as far as this node knows, or 0. A new node
    /// does not know for how long others have been down, so it is told.
    [[nodiscard]] NodeId replaceableBy(NodeId peer, Time now) const;
    /// Returns the member whose place this node, which is new, takes. Null: there is none.
    /// \a sinceStartMs: for how long this node has run.
    [[nodiscard]] const MemberRecord *replacedMember(qint64 sinceStartMs, Time now) const;
    /// Returns whether this node may take the place of \a lost now. If as many members are down as
    /// a quorum has, they may go on behind a cut of the network, so that an operator has to decide.
    /// The same holds for the voters of each of its partitions.
    [[nodiscard]] bool mayReplace(const MemberRecord &lost, Time now) const;
    /// Returns a member that had this node's address or name, and was lost before it had joined.
    /// Such a member counts for no quorum. Null: there is none that may be forgotten now.
    [[nodiscard]] const MemberRecord *failedAttempt(Time now) const;

private:
    [[nodiscard]] const MemberRecord *predecessorOf(const MemberRecord &member) const;
    [[nodiscard]] bool isReplaceable(const MemberRecord &member, Time now) const;
};

} // namespace dynakv::core
