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
constexpr qsizetype kFailedAddressesMax = 16;

} // namespace

ConnectionPool::ConnectionPool(std::shared_ptr<const Credentials> credentials,
                               net::NameLookup::Resolve resolve)
    : m_credentials(std::move(credentials))
    , m_names(std::move(resolve))
{
    connect(&m_names, &net::NameLookup::found, this,
            [this](const QByteArray &name, const QList<QHostAddress> &addresses) {
                if (!addresses.isEmpty()) // The name server may be down while the node runs.
                    m_addresses[name] = addresses;
                Q_EMIT lookedUp(name);
            });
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

void ConnectionPool::noteFailure(const QHostAddress &peer)
{
    for (const Idle &each : std::exchange(m_idle, {}))
        discard(each.socket);
    m_failed.removeAll(peer);
    m_failed.append(peer);
    if (m_failed.size() > kFailedAddressesMax)
        m_failed.removeFirst();
}

QList<QHostAddress> ConnectionPool::addressesOf(const QByteArray &name) const
{
    if (const QHostAddress literal(QString::fromUtf8(name)); !literal.isNull())
        return {literal};
    if (!m_onlyAddress.isNull())
        return {m_onlyAddress};
    const auto known = m_addresses.find(name);
    QList<QHostAddress> addresses;
    if (known != m_addresses.end())
        addresses = known->second;
    for (const QHostAddress &failed : m_failed) {
        if (addresses.removeOne(failed))
            addresses.append(failed);
    }
    return addresses;
}

void discard(QTcpSocket *socket)
{
    socket->abort();
    socket->deleteLater();
}

} // namespace dynakv::client
