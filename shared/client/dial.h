// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/connection_pool.h"

#include <QTcpSocket>
#include <QTimer>

namespace dynakv::client {

/// Describes why a connection has failed.
struct SocketFault
{
    QAbstractSocket::SocketError error = QAbstractSocket::UnknownSocketError;
    QByteArray message = {}; ///< The cause, for people.
};

/// Returns the last error of \a socket.
SocketFault faultOf(const QTcpSocket &socket);

/// Opens one connection to a node, with TLS if the pool has credentials.
///
/// Each address of its name gets a head start of 250 ms, and the first that is ready wins (RFC
/// 8305). The dial has no time limit: its owner stops it.
class Dial final : public QObject
{
    Q_OBJECT
public:
    /// \a pool must live until the dial has ended.
    Dial(ConnectionPool &pool, base::Endpoint node, QObject *parent);

    /// Ends with opened() or failed(), possibly before it returns.
    void start();
    /// Closes all sockets. No signal follows.
    void stop();

Q_SIGNALS:
    void progressed();
    /// The receiver becomes the parent of \a socket.
    void opened(QTcpSocket *socket);
    void failed(const dynakv::client::SocketFault &fault);

private:
    void tryNext();
    QTcpSocket *makeSocket();

    ConnectionPool &m_pool;
    const base::Endpoint m_node;
    QTimer m_headStart;
    bool m_isClockWrong = false; ///< A certificate is not valid at this time.
    QList<QHostAddress> m_untried = {};
    QList<QTcpSocket *> m_sockets = {}; ///< They are still connecting.
    SocketFault m_fault = {QAbstractSocket::HostNotFoundError,
                           "the host name is not known, or the name server does not answer"};
};

} // namespace dynakv::client
