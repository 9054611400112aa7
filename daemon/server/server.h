// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/server/protocol.h"
#include "daemon/server/worker.h"
#include "shared/base/endpoint.h"
#include "shared/base/result.h"
#include "shared/base/return_path.h"

#include <functional>
#include <memory>
#include <vector>

namespace dynakv::server {

/// A TCP server with optional TLS. Each of its threads ("http", "http2", ...) has a Worker and a
/// Protocol. The first thread accepts clients for all.
///
/// Thread: one at a time.
class Server
{
public:
    /// Called on a new thread. \a path posts tasks to that thread.
    using MakeProtocol = std::function<base::Result<std::unique_ptr<Protocol>>(
        Worker &worker, std::shared_ptr<base::ReturnPath> path)>;

    explicit Server(ServerConfig config);
    ~Server();
    Q_DISABLE_COPY_MOVE(Server)

    /// Adds a thread. Call it at least once, before start(). \a metrics must outlive the server.
    void addThread(ConnectionMetrics &metrics, MakeProtocol makeProtocol);
    /// Listens on an IP address, and returns the port. Port 0 means any free port. Fails with Busy
    /// if the port is in use, and with Denied if it may not be bound.
    base::Result<quint16> start(const base::Endpoint &listen);
    /// Stops accepting, gives requests in flight 2 s to finish, and closes. Idempotent.
    void stop();

private:
    struct Thread;

    const ServerConfig m_config;
    SharedLimits m_shared;
    std::size_t m_turn = 0; ///< Chooses the next thread. Only the listening thread uses it.
    std::vector<std::unique_ptr<Thread>> m_threads;
};

} // namespace dynakv::server
