// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/commands.h"
#include "shared/base/endpoint.h"

#include <set>

namespace dynakv::core {
class Coordinator;
}

/// Each node answers as a Sentinel, and names itself as the primary while it reaches a majority.
/// Otherwise it names no primary, and so the client asks the next node.
namespace dynakv::redis {

struct SentinelConfig
{
    QByteArray service = "mymaster";
    /// The address that this node names. No host: the one that the client has connected to.
    base::Endpoint address = {};
    /// Behind NAT, clients cannot use the addresses of the other members, so none are listed.
    bool isBehindNat = false;
};

/// The subscriptions of one client. Only Sentinel's own channels are allowed, which limits their
/// number. The node never publishes on them.
struct Subscriptions
{
    std::set<QByteArray> channels = {};
    std::set<QByteArray> patterns = {};

    [[nodiscard]] qint64 count() const { return std::ssize(channels) + std::ssize(patterns); }
};

/// Answers \a command if a subscription changes its reply, as in RESP2. Returns whether it did.
bool answerSubscriber(const Command &command, const Args &args, Session &session);

/// Decides when a node without a majority closes a connection. A client looks for another node only
/// after that. Each connection has its own wait, so a new client still gets its replies.
///
/// Thread: the connection's.
class MajorityWait
{
public:
    static constexpr qint64 kWaitMs = 3000;

    /// Returns whether \a node has lacked a majority at each call for kWaitMs. Call it regularly.
    [[nodiscard]] bool isOver(const core::Coordinator &node);

private:
    std::optional<qint64> m_sinceMs = {};
};

} // namespace dynakv::redis
