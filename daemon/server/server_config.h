// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/server/tls_identity.h"
#include "shared/base/memory_budget.h"
#include "shared/base/return_path.h"
#include "shared/security/access_token.h"

#include <QByteArray>
#include <QDateTime>

#include <functional>
#include <memory>

namespace dynakv::server {

/// Why a token is refused.
enum class TokenFault : quint8 {
    Invalid, ///< No secret of this cluster has made it.
    Expired,
    Revoked,
    InDoubt, ///< It has expired by a clock that no majority confirms, so others may accept it.
};

class Worker;

/// A port for another protocol. Its clients share threads, TLS, tokens and limits with HTTP.
struct SecondPort
{
    quint16 port = 0; ///< 0: there is none.
    /// Makes a Client of \a worker for \a descriptor, and passes it to Worker::admit(). \a path
    /// posts tasks to the thread of that worker.
    std::function<void(qintptr descriptor, Worker &worker, std::shared_ptr<base::ReturnPath> path)>
        serve = {};
};

/// The limits of the server. Everything that a client can make this node store or wait for has one.
struct ServerConfig
{
    SecondPort secondPort = {};
    std::shared_ptr<TlsIdentity> tls = {}; ///< Encrypts all connections; null for plain HTTP.
    /// Returns the rights of a token, or null for an invalid one. If this function is empty, any
    /// client may do everything.
    std::function<std::shared_ptr<const security::Rights>(QByteArrayView token)> rightsOf = {};
    /// Says why rightsOf has refused a token.
    std::function<TokenFault(QByteArrayView token)> faultOf = [](QByteArrayView) {
        return TokenFault::Invalid;
    };
    /// Called by any HTTP thread about once a second for each connection with a token.
    std::function<void(const security::Rights &token)> whenUsed = [](const security::Rights &) {};
    /// Whether a token was revoked. Only needed with rightsOf.
    std::function<bool(quint64 token)> isRevoked = {};
    /// The Unix time in ms by which tokens expire.
    std::function<qint64()> wallMs = QDateTime::currentMSecsSinceEpoch;
    /// Called by any HTTP thread: at each sweep while no new client can be accepted, and when a
    /// token exceeds its share of the connections.
    std::function<void()> whenFull = [] {};
    /// The budget for the bodies and the unsent responses of all connections.
    std::shared_ptr<base::MemoryBudget> memory = std::make_shared<base::MemoryBudget>();
    /// Unsent responses of one connection. Above it, no further request is read. A client without a
    /// valid token must read each response before the next one.
    qsizetype backlogBytesMax = qsizetype{4} << 20;
    /// After this time with one connection, a thread serves the others.
    int turnUs = 1000;
    /// When the node stops, a connection that was used lately may bring one more request in this
    /// time. The client cannot tell whether a write that meets a closed connection has arrived.
    int lastRequestMs = 300;
    int firstWaitMs = 0; ///< Time after the start in which clients connect, but are not served yet.
    int stopGraceMs = 2000; ///< Time after which a stop closes all remaining connections.
    int connectionsMax = 1024;
    /// A client without a valid token keeps its connection for at least this time, or a quarter of
    /// it while unauthenticated clients fill all connections. The time in which a new client waits
    /// for this node does not count.
    int authTimeoutMs = 1000;
    /// Replaces authTimeoutMs if no token is needed. A program that opens thousands of connections
    /// together needs seconds until it sends its requests.
    int firstRequestMs = 4000;
    int descriptorsSpare = 64; ///< Reserved for the rest of the process.
    int headTimeoutMs = 10'000;
    int bodyGraceMs = 10'000;         ///< Time before the minimum rate of a body applies.
    int bodyBytesPerSecondMin = 1024; ///< Minimum average rate of a body.
    int bodyPauseMsMax = 60'000;      ///< Longest pause within a body.
    int idleTimeoutMs = 75'000;       ///< Not a minute: many clients write exactly that often.
    int crowdedIdleMs = 1000;         ///< The same while all connections are in use.
    int writeStallMs = 30'000;
    /// A write that has waited unread for this long is refused if its client has closed the
    /// connection. Some clients close their sending side immediately, and still wait for the
    /// response.
    int abandonedMs = 500;
    int answerTimeoutMs = 75'000; ///< Longer than any time-out that a client can ask for.
    int lingerMs = 2000;
    int slowRequestMs = 1000; ///< Slower requests and commands are logged. 0: none is.
};

} // namespace dynakv::server
