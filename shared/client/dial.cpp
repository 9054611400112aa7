// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/dial.h"

#include "shared/net/native_socket.h"

#include <QNetworkProxy>
#include <QSslSocket>

#include <algorithm>
#include <utility>

namespace dynakv::client {
namespace {

constexpr int kHeadStartMs = 250;
constexpr qsizetype kAddressesMax = 16;
/// A slow sink must finish each piece before the node takes the client for gone.
constexpr qint64 kReadBufferBytes = qint64{64} << 10;

/// Returns how much \a error says about the node. Of several addresses, one may have no route.
int weightOf(QAbstractSocket::SocketError error)
{
    if (error == QAbstractSocket::SslHandshakeFailedError ||
        error == QAbstractSocket::RemoteHostClosedError)
        return 2;
    return error == QAbstractSocket::ConnectionRefusedError ? 1 : 0;
}

} // namespace

SocketFault faultOf(const QTcpSocket &socket)
{
    const QAbstractSocket::SocketError error = socket.error();
    if (error == QAbstractSocket::ConnectionRefusedError)
        return {error, "the connection was refused"};
    if (error == QAbstractSocket::RemoteHostClosedError)
        return {error, "the connection was closed before the answer was complete"};
    if (error == QAbstractSocket::SslHandshakeFailedError)
        return {error, "it does not know the secret of this cluster, has none, or is a proxy with "
                       "its own certificate"};
    return {error, socket.errorString().toUtf8()};
}

Dial::Dial(ConnectionPool &pool, base::Endpoint node, QObject *parent)
    : QObject(parent)
    , m_pool(pool)
    , m_node(std::move(node))
{
    m_headStart.setSingleShot(true);
    connect(&m_headStart, &QTimer::timeout, this, &Dial::tryNext);
}

void Dial::start()
{
    if (const QHostAddress literal(QString::fromUtf8(m_node.host)); !literal.isNull()) {
        m_untried = {literal};
        return tryNext();
    }
    connect(&m_pool.names(), &net::NameLookup::found, this,
            [this](const QByteArray &name, const QList<QHostAddress> &addresses) {
                if (name != m_node.host)
                    return;
                m_pool.names().disconnect(this);
                m_untried = addresses.mid(0, kAddressesMax);
                tryNext();
            });
    m_pool.names().start(m_node.host);
}

void Dial::stop()
{
    m_headStart.stop();
    m_pool.names().disconnect(this);
    for (QTcpSocket *socket : std::exchange(m_sockets, {})) {
        socket->disconnect(this);
        discard(socket);
    }
}

void Dial::tryNext()
{
    if (m_untried.isEmpty()) {
        if (m_sockets.isEmpty()) {
            stop();
            Q_EMIT failed(m_fault);
        }
        return;
    }
    const QHostAddress address = m_untried.takeFirst();
    m_headStart.start(kHeadStartMs);
    QTcpSocket *const socket = makeSocket();
    // Each node has this name besides its own, which can differ behind a translated address.
    if (auto *const tls = qobject_cast<QSslSocket *>(socket))
        tls->connectToHostEncrypted(address.toString(), m_node.port,
                                    QString::fromLatin1(security::kNodeName));
    else
        socket->connectToHost(address, m_node.port);
}

QTcpSocket *Dial::makeSocket()
{
    auto *const tls = m_pool.credentials() ? new QSslSocket(this) : nullptr;
    QTcpSocket *const socket = tls ? tls : new QTcpSocket(this);
    m_sockets.append(socket);
    socket->setProxy(QNetworkProxy::NoProxy);
    const auto forget = [this, socket] {
        m_sockets.removeOne(socket);
        socket->disconnect(this);
    };
    const auto win = [this, socket, forget] {
        forget();
        stop();
        socket->setSocketOption(QAbstractSocket::LowDelayOption, 1);
        socket->setReadBufferSize(kReadBufferBytes);
        net::keepAlive(socket->socketDescriptor());
        Q_EMIT opened(socket);
    };
    connect(socket, &QTcpSocket::errorOccurred, this, [this, socket, forget] {
        if (m_isClockWrong)
            m_fault = {.message = "its certificate is not valid today: the clock of that node or "
                                  "of this machine is wrong"};
        else if (weightOf(socket->error()) >= weightOf(m_fault.error))
            m_fault = faultOf(*socket);
        forget();
        socket->deleteLater();
        tryNext();
    });
    if (!tls) {
        connect(socket, &QTcpSocket::connected, this, win);
        return socket;
    }
    tls->setSslConfiguration(m_pool.credentials()->tls);
    connect(tls, &QSslSocket::connected, this, &Dial::progressed);
    connect(tls, &QSslSocket::encrypted, this, win);
    connect(tls, &QSslSocket::sslErrors, this, [this](const QList<QSslError> &errors) {
        m_isClockWrong |= std::ranges::any_of(errors, [](const QSslError &each) {
            return each.error() == QSslError::CertificateNotYetValid ||
                   each.error() == QSslError::CertificateExpired;
        });
    });
    return socket;
}

} // namespace dynakv::client
