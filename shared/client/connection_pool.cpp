// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/connection_pool.h"

#include "shared/base/monotonic_clock.h"
#include "shared/net/native_socket.h"

#include <QTcpSocket>

#include <algorithm>
#include <utility>

namespace dynakv::client {
namespace {

constexpr std::size_t kIdleMax = 8;
/// An older connection is not used: this machine may be in another network by now.
constexpr qint64 kIdleMsMax = 10'000;

} // namespace

ConnectionPool::ConnectionPool(std::shared_ptr<const Credentials> credentials,
                               net::NameLookup::Resolve resolve)
    : m_credentials(std::move(credentials))
    , m_names(std::move(resolve))
{
}

QTcpSocket *ConnectionPool::take(const base::Endpoint &node)
{
    while (true) {
        const auto found = std::ranges::find(m_idle, node, &Idle::node);
        if (found == m_idle.end())
            return nullptr;
        QTcpSocket *const socket = found->socket;
        const bool isRecent = base::monotonicMs() - found->sinceMs < kIdleMsMax;
        m_idle.erase(found);
        socket->disconnect(this);
        // Ask the system too: the node may have closed it while this thread was blocked.
        if (isRecent && socket->state() == QTcpSocket::ConnectedState &&
            socket->bytesAvailable() == 0 && !net::hasInput(socket->socketDescriptor()))
            return socket;
        discard(socket);
    }
}

void ConnectionPool::keep(const base::Endpoint &node, QTcpSocket *socket)
{
    socket->setParent(this);
    // No request has asked for these bytes, and the socket would collect them without a limit.
    connect(socket, &QTcpSocket::readyRead, this, [socket] { socket->abort(); });
    m_idle.push_back({node, socket, base::monotonicMs()});
    if (m_idle.size() > kIdleMax) {
        discard(m_idle.front().socket);
        m_idle.pop_front();
    }
}

void ConnectionPool::closeIdle()
{
    for (const Idle &each : std::exchange(m_idle, {}))
        discard(each.socket);
}

void discard(QTcpSocket *socket)
{
    socket->abort();
    socket->deleteLater();
}

} // namespace dynakv::client
