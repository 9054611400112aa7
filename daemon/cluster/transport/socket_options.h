// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

class QHostAddress;
class QTcpServer;
class QTcpSocket;

namespace dynakv::cluster {

/// Sets the options of a link's socket, which must be connected: no delay, keep-alive and a limited
/// read buffer. On Linux also a short timeout for unacknowledged data, and a small send buffer in
/// the kernel, so that heartbeats do not wait behind megabytes of data.
void tuneLinkSocket(QTcpSocket &socket);

/// On Linux, limits the packets of all connections to the listening \a server to 1,280 bytes, in
/// both directions. That is the smallest MTU of IPv6, so they pass a tunnel whose MTU is set wrong.
void limitPacketSize(QTcpServer &server);

/// Returns a lasting address of the same network if \a own, an address of this machine, is a
/// temporary IPv6 address (RFC 8981). Otherwise, or if there is none, returns \a own.
[[nodiscard]] QHostAddress lastingAddress(const QHostAddress &own);

/// Call it before \a socket connects to \a target. A node publishes the address at its end of a
/// link, and a link breaks when that address expires.
void avoidTemporaryAddress(QTcpSocket &socket, const QHostAddress &target, quint16 port);

} // namespace dynakv::cluster
