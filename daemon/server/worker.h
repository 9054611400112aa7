// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/server/server_config.h"
#include "daemon/server/connection_metrics.h"
#include "daemon/server/access_log.h"
#include "daemon/server/audit_log.h"
#include "daemon/server/socket_poller.h"
#include "shared/base/log_throttle.h"

#include <QElapsedTimer>
#include <QHash>
#include <QTcpServer>
#include <QTimer>

#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

namespace dynakv::server {

class Client;

/// The common limits of the workers of all HTTP threads, and functions to reach another worker.
/// One worker listens and hands out the clients in turn.
///
/// Thread: any. The functions are set before the first client connects and do not change.
struct SharedLimits
{
    /// Counts a connection for the token \a to instead of \a from. 0: no token. Returns how many
    /// connections \a to has now.
    int changeToken(quint64 from, quint64 to);

    std::atomic<int> connections = 0;   ///< Accepted and not closed yet.
    std::atomic<int> authenticated = 0; ///< Those whose client has sent a valid token, if needed.
    /// Passes a client to the next worker.
    std::function<void(qintptr descriptor, Port port)> handOver = {};
    /// Makes the listening worker accept again.
    std::function<void()> resume = {};

private:
    std::mutex m_mutex;
    QHash<quint64, int> m_byToken = {};
};

/// Owns the connections of one HTTP thread, whatever their protocol. The worker of the first thread
/// listens for all. At the connection limit it stops accepting, and further clients wait in the
/// system's queue.
///
/// Thread: the one it lives in.
class Worker final : public QTcpServer
{
    Q_OBJECT
public:
    /// \a metrics and \a shared outlive the worker.
    Worker(ServerConfig config, ConnectionMetrics &metrics, SharedLimits &shared,
           QObject *parent = nullptr);
    ~Worker() override;

    [[nodiscard]] const ServerConfig &config() const { return m_config; }
    [[nodiscard]] ConnectionMetrics &metrics() { return m_metrics; }
    [[nodiscard]] int connectionCount() const { return static_cast<int>(m_connections.size()); }
    /// Whether a connection may stay open after its response. While all are in use, each response
    /// makes space for a client that waits. Clients with a token do not make space for
    /// unauthenticated clients.
    [[nodiscard]] bool keepsConnection(bool hasToken) const
    {
        return !m_isDraining && (m_shared.connections < m_config.connectionsMax ||
                                 (hasToken && (m_hasManyUnauthenticated || hasManyWithoutToken())));
    }
    /// Call it with 1 when a connection becomes authenticated, and with -1 when that ends.
    void countAuthenticated(int change) { m_shared.authenticated += change; }

    /// Makes this the listening worker. If that fails, serverError() says why.
    [[nodiscard]] bool open(const QHostAddress &address, quint16 port);
    /// Makes the listening worker accept clients at ServerConfig::secondPort too. If that fails,
    /// the server that it returns does not listen, and says why.
    [[nodiscard]] const QTcpServer &openSecond();
    /// Counts a new \a client. Returns false if the client cannot be served.
    [[nodiscard]] bool admit(Client &client);
    /// Accepts again after the connection limit was reached. Only for the listening worker.
    void resume();

    /// Accepts the clients that have connected already, and refuses later ones.
    void stopListening();
    /// Lets each connection close as Connection::drain() says. Call it after stopListening().
    void drain();
    [[nodiscard]] bool isDraining() const { return m_isDraining; }
    void abortAll();

    // For the connections of this worker.
    [[nodiscard]] qint64 nowMs() const { return m_clock.elapsed(); }
    [[nodiscard]] qint64 nowUs() const { return m_clock.nsecsElapsed() / 1000; }
    [[nodiscard]] SocketPoller &poller() { return *m_poller; }
    [[nodiscard]] AuditLog &audit() { return m_audit; }
    [[nodiscard]] AccessLog &accessLog() { return m_accessLog; }
    /// A read buffer that all connections share.
    [[nodiscard]] std::vector<char> &readBuffer() { return m_readBuffer; }
    /// See SharedLimits::changeToken().
    int changeToken(quint64 from, quint64 to) { return m_shared.changeToken(from, to); }
    void forget(Client *client);
Q_SIGNALS:
    /// The last connection closed after drain().
    void drained();

protected:
    void incomingConnection(qintptr descriptor) override { accept(descriptor, Port::Http); }

private:
    class SecondListener;

    void accept(qintptr descriptor, Port port);
    void addListener(QTcpServer &listener);
    void setAccepting(bool isOn);
    /// A copy, because connections can end while they are visited.
    [[nodiscard]] std::vector<Client *> connections() const
    {
        return {m_connections.begin(), m_connections.end()};
    }
    /// Also counts those that wait for their handshake, and so could not send a token yet.
    [[nodiscard]] bool hasManyWithoutToken() const
    {
        return m_shared.connections - m_shared.authenticated > m_config.connectionsMax / 8 + 1;
    }
    void sweep();
    using Age = std::function<qint64(const Client &)>;
    [[nodiscard]] std::vector<Client *> oldest(int count, qint64 ageMin, const Age &age) const;
    void makeSpace(qint64 nowMs);
    void releaseSlot();

    ServerConfig m_config;
    ConnectionMetrics &m_metrics;
    SharedLimits &m_shared;
    AuditLog m_audit = {};
    AccessLog m_accessLog;
    base::LogThrottle m_limitLines{60'000};
    const std::unique_ptr<SocketPoller> m_poller = makeSocketPoller();
    std::vector<QTcpServer *> m_listeners = {}; ///< This worker, and the child for the second port.
    std::set<Client *> m_connections = {};
    std::vector<char> m_readBuffer = std::vector<char>(64 * 1024);
    QElapsedTimer m_clock = {};
    QTimer m_sweepTimer;
    QTimer m_acceptTimer;
    bool m_isDraining = false;
    bool m_hasManyUnauthenticated = false; ///< The result of the last sweep.
};

} // namespace dynakv::server
