// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/controller.h"

namespace dynakv::core {

/// When a closed link is dialled again.
enum class Redial : quint8 { Soon, Later };

/// Establishes and closes the links with other nodes.
///
/// A peer has at most one established link. Every part hears once that it was established and once
/// that it is lost, through NodeEvents. After a call that can close a link, its Link is gone.
class Connections : Controller
{
public:
    Connections(NodeContext &node, Parts &parts, NodeEvents &events)
        : Controller(node, parts)
        , m_events(events)
    {
    }

    /// Makes \a link the one with its peer.
    void establish(Link &link, const Turn &turn);
    /// Closes a link. Redial::Later is for one that led to another cluster, to this node itself or
    /// to a linked node.
    void drop(LinkId id, const Turn &turn, Redial redial = Redial::Soon,
              const QByteArray &fault = {});
    void dropAll(const Turn &turn);
    /// Tells the peer why, and closes the link.
    void refuse(Link &link, Refusal::Reason reason, const QByteArray &text, const Turn &turn);
    /// Takes a link out that is closed, and plans the next dial.
    void closed(LinkId id, Redial redial, const QByteArray &fault, const Turn &turn);
    /// Closes the links on which nothing comes any more. A new link shows whether the peer is
    /// there.
    void closeIdle(const Turn &turn);

    /// Closes \a link if one of its nodes does not know the level of the cluster. Returns true
    /// then.
    bool refuseByLevel(Link &link, const Turn &turn);
    /// Stores \a level if it is new, and closes the links with older nodes.
    void raiseLevel(FeatureLevel level, const Turn &turn);
    /// Logs a refusal, unless the same one was logged lately. A member is dialled twice a second.
    void warnRarely(const QByteArray &text, const Turn &turn);

private:
    [[nodiscard]] bool isLinkedWithMajority() const;
    [[nodiscard]] qint64 idleAfterMs(const Link &link) const;

    NodeEvents &m_events;
    std::map<QByteArray, qint64> m_warnedMs = {}; ///< See warnRarely().
};

} // namespace dynakv::core
