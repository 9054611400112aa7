// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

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

} // namespace dynakv::cluster
