// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/identity.h"

namespace dynakv::core {

/// Builds the ClusterView, and tells the driver when it has changed.
///
/// The driver hears of a change in the same turn, and of new numbers once a second.
class ViewKeeper : Controller
{
public:
    ViewKeeper(NodeContext &node, Parts &parts, const Identity &identity)
        : Controller(node, parts)
        , m_identity(identity)
    {
    }

    [[nodiscard]] ClusterView view(Time now) const;
    /// Keeps a member that has left in the view, so that an operator sees it go.
    void noteLeft(const MemberRecord &member, const Turn &turn);
    /// A lease also ends without any event.
    void followBehind(const Turn &turn);
    void tick(const Turn &turn);
    /// Tells the driver at the end of a turn if the lease or the view has changed.
    void announce(bool hasNewLease, const Turn &turn);

private:
    [[nodiscard]] MemberView rowOf(const MemberRecord &member, Time now) const;

    const Identity &m_identity;
    /// The last members that have left since the start.
    std::deque<MemberView> m_left = {};
    bool m_isShownBehind = false;
    qint64 m_viewMs = 0;
    qint64 m_peersOnTime = 0; ///< At the last tick.
};

} // namespace dynakv::core
