// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/cluster/transport/backlog.h"
#include "daemon/cluster/wire/frame_codec.h"
#include "daemon/cluster/transport/link_cipher.h"
#include "daemon/cluster/transport/send_queue.h"
#include "daemon/core/data/event.h"
#include "shared/base/mailbox.h"

#include <QObject>
#include <QTimer>

#include <memory>
#include <utility>
#include <optional>

class QTcpSocket;

namespace dynakv::cluster {

inline constexpr int kHelloTimeoutMs = 3000;
inline constexpr int kFlushTimeoutMs = 1000;

/// One connection to a peer. It owns the socket, parses incoming messages and queues outgoing ones.
///
/// Each side first sends the preamble and paddingFrame(). Messages wait for the first frame of the
/// peer. So if large packets are lost in either direction, neither side gets a Hello.
///
/// The peer must send a Hello of at most 4 KiB within 3 s. Malformed input closes the link. If the
/// send queue is full, data messages wait in a Backlog. If the peer reads too slowly for that, the
/// link drops them (overflowed() tells if one is a Push). The link closes if a control message has
/// no space.
///
/// Thread: the node thread, also for the signals. After closed() the owner calls deleteLater().
class Link final : public QObject
{
    Q_OBJECT
public:
    /// Takes ownership of the connected \a socket. \a cipher is null if the cluster has no secret.
    /// All links of a node share \a backlogPool.
    Link(core::LinkId id, QTcpSocket *socket, std::unique_ptr<LinkCipher> cipher,
         std::shared_ptr<BacklogPool> backlogPool, QObject *parent);

    /// Sends the preamble and the padding, and starts to read.
    void start();
    /// See core::Send for \a waitMs.
    void send(const core::Message &message, qint64 waitMs = 0);
    /// Stops reading, sends the waiting messages for up to one second, then closes.
    void closeWhenFlushed();
    /// Stops or continues reading. While paused, TCP flow control makes the peer wait.
    void setPaused(bool isPaused);

    [[nodiscard]] core::LinkId id() const { return m_id; }
    [[nodiscard]] bool hasHello() const { return m_hasHello; }
    [[nodiscard]] bool hasSeenKey() const { return m_cipher && m_cipher->hasSeenKey(); }
    [[nodiscard]] QByteArray localHost() const;
    [[nodiscard]] QByteArray peerHost() const;
    /// Returns the peer's `host:port` for log messages.
    [[nodiscard]] QByteArray peerText() const { return m_peerText; }
    [[nodiscard]] qsizetype waitingBytes() const;
    /// See core::Tick::busyLinks.
    [[nodiscard]] bool isBusy() const { return m_queue.dataBytes() > 0 || m_parser.hasParts(); }
    /// See core::Tick::receivingLinks. Each call counts as a tick.
    bool takeReceiving()
    {
        const bool hasNewBytes = std::exchange(m_bytesAtTick, m_bytesReceived) != m_bytesReceived;
        return m_isPaused || (hasNewBytes && m_parser.bufferedBytes() > 0);
    }
    [[nodiscard]] qint64 bytesSent() const { return m_bytesSent; }
    [[nodiscard]] qint64 bytesReceived() const { return m_bytesReceived; }

Q_SIGNALS:
    void received(const dynakv::core::Message &message);
    /// The send queue overflowed and at least one Push was dropped. \a isOver: it has space again.
    void overflowed(bool isOver);
    /// Emitted once. \a fault says what the peer did wrong; it is empty after a normal close.
    void closed(const QByteArray &fault);

private:
    enum class Phase : quint8 { Open, Flushing, Closed };

    void queueData(const core::Message &message, qint64 waitMs);
    void dropBacklog();
    void drop(const core::Message &message);
    void write();
    bool writeNow(QByteArrayView bytes);
    void read();
    std::optional<QByteArray> decrypt(const QByteArray &bytes);
    void handleFrame(const Frame &frame);
    void onDisconnected();
    void closeNow(const QByteArray &fault);

    core::LinkId m_id;
    QTcpSocket *m_socket;
    /// Without this, Qt would poll all sockets of the thread once more before it sends.
    base::EndOfTurn m_flush;
    QByteArray m_peerText;
    Phase m_phase = Phase::Open;
    bool m_hasFrame = false; ///< The first frame of the peer has arrived.
    bool m_hasHello = false;
    bool m_isPaused = false;
    qint64 m_bytesAtTick = 0;     ///< See takeReceiving().
    bool m_isOverflowing = false; ///< overflowed() was emitted. Reset when the queue has space.
    bool m_isReading = false;
    qint64 m_bytesSent = 0;
    qint64 m_bytesReceived = 0;
    std::unique_ptr<LinkCipher> m_cipher;
    FrameParser m_parser;
    SendQueue m_queue;
    Backlog m_backlog;
    QTimer m_deadline; ///< The time limit for the peer's Hello, and later for closeWhenFlushed().
};

} // namespace dynakv::cluster
