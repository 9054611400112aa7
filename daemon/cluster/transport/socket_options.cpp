// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/transport/socket_options.h"

#include <QNetworkInterface>
#include <QNetworkProxy>
#include <QTcpServer>
#include <QTcpSocket>
#include <QUdpSocket>

#include <algorithm>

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

QHostAddress lastingAddress(const QHostAddress &own)
{
    constexpr int kPrefixBits = 64; // Only such networks have temporary addresses.
    if (own.protocol() != QAbstractSocket::IPv6Protocol)
        return own;
    const auto isTemporary = [&](const QNetworkAddressEntry &entry) {
        return entry.ip() == own && entry.isTemporary() &&
               entry.dnsEligibility() == QNetworkAddressEntry::DnsIneligible;
    };
    for (const QNetworkInterface &device : QNetworkInterface::allInterfaces()) {
        const QList<QNetworkAddressEntry> entries = device.addressEntries();
        if (std::ranges::none_of(entries, isTemporary))
            continue;
        for (const QNetworkAddressEntry &entry : entries) {
            // An address with a longer prefix may move between machines.
            if (entry.prefixLength() == kPrefixBits &&
                entry.dnsEligibility() == QNetworkAddressEntry::DnsEligible &&
                entry.ip().isInSubnet(own, kPrefixBits))
                return entry.ip();
        }
    }
    return own;
}

void avoidTemporaryAddress(QTcpSocket &socket, const QHostAddress &target, quint16 port)
{
    if (target.protocol() != QAbstractSocket::IPv6Protocol || !target.isGlobal())
        return;
    QUdpSocket route; // Shows which address the system would choose. It sends nothing.
    route.setProxy(QNetworkProxy::NoProxy);
    route.connectToHost(target, port);
    const QHostAddress chosen = route.localAddress();
    if (chosen == target) // A node knows a link to itself by the equal addresses.
        return;
    if (const QHostAddress lasting = lastingAddress(chosen); lasting != chosen)
        socket.bind(lasting); // After an error, the system chooses.
}

} // namespace dynakv::cluster
