// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/own_record.h"

namespace dynakv::core {

/// Decides which addresses this node dials, and learns from what answers there.
///
/// Each member without a link is dialled, and so is each join address that may lead to a missing
/// member or to another cluster. Dialer decides when. A node that is out dials nothing.
class Dials : Controller
{
public:
    Dials(NodeContext &node, Parts &parts, OwnRecord &ownRecord)
        : Controller(node, parts)
        , m_ownRecord(ownRecord)
    {
    }

    /// Begins the dials that are due.
    void dialDue(const Turn &turn);
    /// A refused dial shows that a member is gone.
    void failed(const DialFailed &failed, const Turn &turn);
    /// Something has answered at the address of \a member, see needsCheck().
    void endCheck(NodeId member, const LinkOpened &opened, const Turn &turn);

    /// \a node, which may be this one, has answered at a join address. So this node may learn its
    /// name.
    void answered(size_t join, NodeId node, const QByteArray &host, const Turn &turn);
    /// This node has dialled itself on \a link.
    void markSelfDial(const Link &link, const Turn &turn);
    /// Another cluster has answered where this node has opened \a link.
    void markForeign(const Link &link);
    void linked(NodeId peer, const Turn &turn);

private:
    [[nodiscard]] bool needsCheck(const MemberRecord &member, const Link &link) const;
    [[nodiscard]] bool isSearching() const;
    [[nodiscard]] std::map<Dialer::Key, Dialer::Wanted> wantedDials() const;

    OwnRecord &m_ownRecord;
    base::Endpoint m_firstName = {}; ///< Its name before the first change. Empty: no change.
};

} // namespace dynakv::core
