// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/socket_options.h"

#include <QTcpServer>
#include <QTcpSocket>

#ifdef Q_OS_LINUX
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#endif

namespace dynakv::cluster {
namespace {

/// Limit for Qt's read buffer. When it is full, TCP flow control makes the peer wait.
constexpr qint64 kReadBufferBytes = qint64{1} << 20;

#ifdef Q_OS_LINUX
/// Ignores errors: then the kernel's defaults apply, and the failure detector works with them too.
void tunePlatform(qintptr descriptor)
{
    const int socket = static_cast<int>(descriptor);
    const unsigned timeoutMs = 5000;
    const int unsentBytes = 64 << 10; // A heartbeat waits behind them on a slow line.
    ::setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeoutMs, sizeof timeoutMs);
    ::setsockopt(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsentBytes, sizeof unsentBytes);
}
#else
void tunePlatform(qintptr) {}
#endif

} // namespace

void tuneLinkSocket(QTcpSocket &socket)
{
    socket.setReadBufferSize(kReadBufferBytes);
    socket.setSocketOption(QAbstractSocket::LowDelayOption, 1);
    socket.setSocketOption(QAbstractSocket::KeepAliveOption, 1);
    tunePlatform(socket.socketDescriptor());
}

void limitPacketSize([[maybe_unused]] QTcpServer &server)
{
#ifdef Q_OS_LINUX
    const int segmentBytes = 1280 - 60; // Without the headers of IPv6 and TCP.
    ::setsockopt(static_cast<int>(server.socketDescriptor()), IPPROTO_TCP, TCP_MAXSEG,
                 &segmentBytes, sizeof segmentBytes);
#endif
}

} // namespace dynakv::cluster
