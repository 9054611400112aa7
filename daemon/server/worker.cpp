// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/server/worker.h"

#include "daemon/server/client.h"
#include "shared/base/accept_errors.h"
#include "shared/net/native_socket.h"

#include <QLoggingCategory>

#include <algorithm>
#include <climits>
#include <functional>
#include <memory>
#include <utility>

namespace dynakv::server {
namespace {

Q_LOGGING_CATEGORY(lcListener, "dynakv.http.listener", QtInfoMsg)

constexpr int kPendingMax = 64;
constexpr int kAcceptRetryMs = 250;

int sweepIntervalMs(const ServerConfig &config)
{
    const int shortest = std::min({config.headTimeoutMs, config.bodyGraceMs, config.idleTimeoutMs,
                                   config.writeStallMs, config.answerTimeoutMs, config.lingerMs});
    // The clients of the second port look for another node only when a sweep has closed them.
    return std::clamp(shortest / 4, 5, config.secondPort.port != 0 ? 200 : 500);
}

} // namespace

class Worker::SecondListener final : public QTcpServer
{
public:
    explicit SecondListener(Worker &worker)
        : QTcpServer(&worker)
        , m_worker(worker)
    {
        setListenBacklogSize(worker.listenBacklogSize());
    }

private:
    void incomingConnection(qintptr descriptor) override
    {
        m_worker.accept(descriptor, Port::Second);
    }

    Worker &m_worker;
};

int SharedLimits::changeToken(quint64 from, quint64 to)
{
    const std::scoped_lock lock(m_mutex);
    if (const auto old = m_byToken.find(from); old != m_byToken.end() && --*old == 0)
        m_byToken.erase(old);
    return to == 0 ? 0 : ++m_byToken[to];
}

Worker::Worker(ServerConfig config, ConnectionMetrics &metrics, SharedLimits &shared,
               QObject *parent)
    : QTcpServer(parent)
    , m_config(std::move(config))
    , m_metrics(metrics)
    , m_shared(shared)
    , m_accessLog(metrics.slowRequests, m_config.slowRequestMs)
{
    m_clock.start();
    setMaxPendingConnections(kPendingMax);
    setListenBacklogSize(1024);
    connect(&m_sweepTimer, &QTimer::timeout, this, &Worker::sweep);
    m_sweepTimer.start(sweepIntervalMs(m_config));
    m_acceptTimer.setSingleShot(true);
    connect(&m_acceptTimer, &QTimer::timeout, this, &Worker::resume);
}

Worker::~Worker()
{
    abortAll();
}

void Worker::accept(qintptr descriptor, Port port)
{
    const int count = ++m_shared.connections;
    m_shared.handOver(descriptor, port);
    if (count >= m_config.connectionsMax) {
        m_metrics.atConnectionLimit.add();
        if (m_limitLines.admit(nowMs()))
            qCWarning(lcListener,
                      "all %d connections are in use, so new clients have to wait; raise "
                      "--max-connections and the limit on open files if this persists",
                      m_config.connectionsMax);
        setAccepting(false);
    } else if (net::isShortOfDescriptors(descriptor, m_config.descriptorsSpare)) {
        m_metrics.descriptorPauses.add();
        qCWarning(lcListener)
            << "fewer than" << m_config.descriptorsSpare
            << "descriptors are left: no further connection is accepted until there "
               "are more; raise the limit on open files if this persists";
        setAccepting(false);
        m_acceptTimer.start(kAcceptRetryMs);
    }
}

bool Worker::admit(Client &client)
{
    if (!client.hasSocket()) {
        releaseSlot();
        return false;
    }
    m_metrics.accepted.add();
    m_metrics.open.add();
    m_connections.insert(&client);
    return !m_isDraining;
}

void Worker::forget(Client *client)
{
    if (m_connections.erase(client) == 0)
        return;
    m_metrics.open.add(-1);
    if (client->isAuthenticated())
        countAuthenticated(-1);
    releaseSlot();
    if (m_isDraining && m_connections.empty())
        Q_EMIT drained();
}

void Worker::releaseSlot()
{
    if (m_shared.connections-- == m_config.connectionsMax)
        m_shared.resume();
}

void Worker::resume()
{
    if (!isListening() || m_shared.connections >= m_config.connectionsMax)
        return;
    if (net::isShortOfDescriptors(m_config.descriptorsSpare))
        return m_acceptTimer.start(kAcceptRetryMs);
    setAccepting(true);
}

void Worker::setAccepting(bool isOn)
{
    // pauseAccepting() does not work here: QTcpServer resumes as soon as nextPendingConnection() is
    // called. It does respect a maximum of 0.
    for (QTcpServer *const listener : m_listeners) {
        listener->setMaxPendingConnections(isOn ? kPendingMax : 0);
        if (isOn)
            listener->resumeAccepting();
    }
}

bool Worker::open(const QHostAddress &address, quint16 port)
{
    if (!listen(address, port))
        return false;
    addListener(*this);
    return true;
}

const QTcpServer &Worker::openSecond()
{
    auto *const listener = new SecondListener(*this);
    if (listener->listen(serverAddress(), m_config.secondPort.port))
        addListener(*listener);
    return *listener;
}

void Worker::addListener(QTcpServer &listener)
{
    m_listeners.push_back(&listener);
    if (m_config.firstWaitMs > 0) {
        setAccepting(false);
        QTimer::singleShot(m_config.firstWaitMs, Qt::PreciseTimer, this, &Worker::resume);
    }
    base::AcceptErrors::watch(listener, [this] {
        m_metrics.acceptFailures.add();
        if (m_limitLines.admit(nowMs()))
            qCWarning(lcListener, "the API port %s", base::AcceptErrors::kText);
        m_acceptTimer.start(kAcceptRetryMs);
    });
}

void Worker::sweep()
{
    const qint64 now = nowMs();
    if (m_shared.connections >= m_config.connectionsMax || m_acceptTimer.isActive())
        m_config.whenFull();
    const auto isUnauthenticated = [now](const Client *each) {
        return each->unauthenticatedMs(now) > 0;
    };
    m_hasManyUnauthenticated =
        std::ranges::count_if(m_connections, isUnauthenticated) > std::ssize(m_connections) / 8;
    // In a flood, unauthenticated clients have to lose their connections as fast as they come.
    constexpr int kFloodSweepMs = 50;
    const bool isFlood =
        m_hasManyUnauthenticated && m_shared.connections >= m_config.connectionsMax / 2;
    m_sweepTimer.setInterval(
        std::min(sweepIntervalMs(m_config), isFlood ? kFloodSweepMs : INT_MAX));
    makeSpace(now);
    for (Client *connection : connections())
        connection->sweep(now);
    m_audit.tick(now);
    // A watch or a Redis connection can use its token for weeks without sending it again.
    if (m_metrics.activity.tick(now))
        std::ranges::for_each(m_connections, &Client::reportToken);
}

/// Returns up to \a count connections with an \a age of at least \a ageMin, the oldest first.
std::vector<Client *> Worker::oldest(int count, qint64 ageMin, const Age &age) const
{
    std::vector<std::pair<qint64, Client *>> found;
    for (Client *connection : m_connections) {
        if (const qint64 each = age(*connection); each >= ageMin)
            found.emplace_back(each, connection);
    }
    std::ranges::sort(found, std::greater());
    found.resize(std::min(found.size(), static_cast<std::size_t>(count)));
    std::vector<Client *> oldest;
    for (const auto &[each, connection] : found)
        oldest.push_back(connection);
    return oldest;
}

/// Frees some connections for new clients, if all are in use.
void Worker::makeSpace(qint64 nowMs)
{
    const int most = m_config.connectionsMax;
    if (m_shared.connections < most)
        return;
    // Clients without a token must not use up the connections, whatever they do. The oldest lose
    // theirs first. A new client has time to send its token.
    const auto unauthenticatedAge = [nowMs](const Client &each) {
        return each.unauthenticatedMs(nowMs);
    };
    const bool hasUnauthenticated = !oldest(1, 1, unauthenticatedAge).empty();
    const int tokenWaitMs = m_config.authTimeoutMs / (m_hasManyUnauthenticated ? 4 : 1);
    const int ageMin = m_config.rightsOf ? tokenWaitMs : m_config.firstRequestMs;
    for (Client *connection : oldest(most / 4 + 1, ageMin, unauthenticatedAge))
        connection->cutUnauthenticated();
    // Clients with a pool of kept connections open a new one when they need it. They do not lose
    // theirs to unauthenticated clients.
    if (hasUnauthenticated || hasManyWithoutToken())
        return;
    const auto idleAge = [nowMs](const Client &each) { return each.idleMs(nowMs); };
    for (Client *connection : oldest(std::max(most / 16, 1), m_config.crowdedIdleMs, idleAge))
        connection->close();
}

void Worker::stopListening()
{
    for (QTcpServer *const listener : std::exchange(m_listeners, {})) {
        // The system would reset the connections that wait, and they may have sent a write.
        listener->waitForNewConnection(0);
        listener->close();
    }
}

void Worker::drain()
{
    m_isDraining = true;
    for (Client *connection : connections())
        connection->drain();
}

void Worker::abortAll()
{
    for (Client *connection : connections())
        connection->close();
}

} // namespace dynakv::server
