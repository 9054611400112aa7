// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayView>
#include <QHostAddress>

/// System calls on connected, non-blocking stream sockets, for all platforms.
namespace dynakv::net {

enum class Outcome : quint8 {
    Done,       ///< At least one byte was transferred.
    WouldBlock, ///< Nothing can be transferred now.
    Ended,      ///< The peer sends no more (only from receive()).
    Failed,     ///< The connection is broken.
};
struct Transfer
{
    Outcome outcome = Outcome::Failed;
    qsizetype bytes = 0;
    bool hasMore = false; ///< Call receive() again: there may be more data, but no event for it.
};

struct Ends
{
    QHostAddress peer = {};
    quint16 peerPort = 0;
};

/// Makes \a descriptor non-blocking and sends small answers without delay. Writing to a closed
/// connection then is an error, not a signal (SIGPIPE). Returns false if the system refused.
[[nodiscard]] bool prepare(qintptr descriptor);
[[nodiscard]] Ends endsOf(qintptr descriptor);
/// Returns the IP address of this machine that the peer has connected to. Empty after an error.
[[nodiscard]] QByteArray localHostOf(qintptr descriptor);
/// Returns `HOST:PORT` of one end of a connection. Empty if that is not known.
[[nodiscard]] QByteArray endpointOf(qintptr descriptor, bool isOfPeer);
[[nodiscard]] Transfer receive(qintptr descriptor, char *data, qsizetype bytesMax);
/// Whether receive() would not return WouldBlock.
[[nodiscard]] bool hasInput(qintptr descriptor);
/// Whether the peer has closed or reset the connection, and its last data arrived at least \a ageMs
/// ago. Always false on other systems than Linux.
[[nodiscard]] bool isAbandoned(qintptr descriptor, int ageMs);
[[nodiscard]] Transfer send(qintptr descriptor, QByteArrayView bytes);
/// Tells the peer that no more follows. Without this, closing a socket that still has unread input
/// makes the system reset the connection, and the client may lose the answer.
void closeWriting(qintptr descriptor);
/// Probes a silent peer every 5 seconds. The connection then fails immediately if the peer's
/// machine has rebooted, and after a minute if it has vanished.
void keepAlive(qintptr descriptor);
/// Makes the connection fail if the peer takes none of the waiting data for \a ms. Only on Linux.
void limitDeliveryTime(qintptr descriptor, int ms);
void limitSendBuffer(qintptr descriptor, int bytes);
void close(qintptr descriptor);
/// Makes a close reset the connection: unsent data is dropped, and the peer gets an error.
void setResetOnClose(qintptr descriptor, bool isOn = true);
/// Returns how many bytes the system still has to deliver. Always 0 on Windows.
[[nodiscard]] int undeliveredBytes(qintptr descriptor);

/// Whether fewer than \a spare descriptors are left. \a latest is the newest one: Unix always hands
/// out the lowest free number. Always false on Windows, which has no such limit.
[[nodiscard]] bool isShortOfDescriptors(qintptr latest, int spare);
/// The same, without knowing the newest descriptor.
[[nodiscard]] bool isShortOfDescriptors(int spare);

} // namespace dynakv::net
