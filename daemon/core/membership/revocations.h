// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

#include <set>
#include <vector>

namespace dynakv::core {

/// Keeps the list of revoked tokens, and spreads it.
///
/// Every node has the whole list. It sends new entries to all linked members, and the whole list to
/// each new link. An entry is never taken back. Entries of expired tokens are dropped if the list
/// is full.
class Revocations : Part
{
public:
    static constexpr qint64 kPatienceMs = 1000;

    Revocations(const NodeContext &node, StateSaver &saver)
        : Part(node)
        , m_saver(saver)
    {
    }

    /// Revokes a token for an operator.
    void revoke(const Requested<OperatorRequest> &client, const Turn &turn);
    /// Tells a new peer everything.
    void introduce(LinkId link, const Turn &turn);
    /// Returns whether \a told has something new.
    bool receive(LinkId link, const RevokedTokens &told, const Turn &turn);
    void receive(NodeId peer, const RevokedTokensKept &answer);
    /// Answers operators once this node has stored the entry and all linked members know it, or
    /// after kPatienceMs.
    void tick(const Turn &turn);

private:
    struct Open
    {
        RequestId request = 0;
        quint64 message = 0;
        quint64 revision = 0; ///< The revision of the node's state that has this entry.
        qint64 deadlineMs = 0;
        std::set<NodeId> toldTo = {}; ///< Members that have confirmed the entry.
        bool isOnDiskOfPeer = false;
    };

    bool add(const RevokedToken &token, qint64 wallMs);
    void sendToAll(const RevokedTokens &message, LinkId except, const Turn &turn);
    bool answer(const Open &open, const Turn &turn);

    StateSaver &m_saver;
    const std::vector<RevokedToken> &m_tokens = m_node.state.revokedTokens;
    std::vector<Open> m_open = {};
};

} // namespace dynakv::core
