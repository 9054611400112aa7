// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/connections.h"
#include "daemon/core/control/dials.h"
#include "daemon/core/control/own_record.h"

namespace dynakv::core {

/// Decides which cluster this node belongs to, and whether its data file is the one that the
/// cluster knows. See docs/decisions/0037-identity.md.
///
/// A node gets a cluster id once, and only while it is empty or the founder. A contradiction is
/// refused, never repaired: a node that is refused or forgotten stays so after a restart.
class Identity : Controller
{
public:
    /// A node that has run alone and has join addresses serves nothing until it is Settled.
    enum class State : quint8 {
        Settled,
        Undecided, ///< It asks its join addresses, and shows neither its cluster nor its id.
        /// Another node claims to be in this node's cluster. Either this file has lost a member, or
        /// it is a copy of a member's file. The node shows its id, so that the other one can tell.
        OnTrial,
        /// It has chosen another cluster. Its driver sets the file aside and starts an empty node,
        /// see ClusterView::needsEmptyFile.
        GivenUp,
    };

    Identity(NodeContext &node, Parts &parts, NodeEvents &events, Connections &connections,
             Dials &dials, OwnRecord &ownRecord)
        : Controller(node, parts)
        , m_events(events)
        , m_connections(connections)
        , m_dials(dials)
        , m_ownRecord(ownRecord)
    {
    }

    /// A node that has run alone and has join addresses must first ask them.
    void start();
    /// Founds a cluster if this node has none, and no others to wait for.
    void foundIfAlone(const Turn &turn);
    /// Takes the next step towards a new cluster, at each tick.
    void proceedFounding(const Turn &turn);
    void saved();
    void adoptCluster(quint64 clusterId, const Turn &turn);
    /// Closes \a link, on which one of the two nodes has no cluster, and learns from the Hello.
    void meetOutsider(Link &link, const Turn &turn);
    /// Closes all links too, because their Hellos are outdated.
    void setState(State state, const Turn &turn);
    /// Ends a trial once a member has admitted this node.
    void endTrial();

    /// Notes whether the node of another cluster on \a link has missed a member at this address.
    void noteCaller(const Link &link, const Turn &turn);
    /// A member that has lost its disk and has no JOIN founds a new cluster. That one must not
    /// answer the clients of the old one. Returns why this node does not serve. Empty: it may.
    [[nodiscard]] QByteArray whyNotAlone(const Turn &turn) const;
    /// A member says that deleted keys were purged up to \a watermark. Every member, this one
    /// included, must have said before that it holds everything up to there. Returns false if this
    /// node has not, and all its links are closed.
    bool heardWatermark(const Link &link, quint64 watermark, const Turn &turn);
    /// The data file may lack what was acknowledged, and hold what was deleted and purged. The node
    /// must not answer for the cluster any more, neither now nor after a restart.
    void becomeRefused(const QByteArray &why, const Turn &turn);
    /// The cluster goes on without this node. It must not answer for the cluster any more, neither
    /// now nor after a restart.
    void becomeForgotten(const Turn &turn);

    [[nodiscard]] State state() const { return m_state; }
    [[nodiscard]] quint64 chosenCluster() const { return m_chosenCluster; }
    /// Whether this node has made its cluster id, and has not stored it yet.
    [[nodiscard]] bool isFounding() const { return m_isFounding; }

private:
    void foundCluster(quint64 clusterId, const Turn &turn);
    void chooseCluster(const Turn &turn);

    NodeEvents &m_events;
    Connections &m_connections;
    Dials &m_dials;
    OwnRecord &m_ownRecord;
    State m_state = State::Settled;
    quint64 m_chosenCluster = 0; ///< See Founding::clusterToJoin().
    QByteArray m_caller = {}; ///< The last node of another cluster that has missed a member here.
    qint64 m_calledMs = 0;
    bool m_isFounding = false; ///< This node made its cluster id, which is not stored yet.
};

} // namespace dynakv::core
