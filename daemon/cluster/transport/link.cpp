// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/transport/link.h"

#include "daemon/cluster/wire/message_codec.h"
#include "daemon/cluster/transport/node_clock.h"
#include "daemon/cluster/transport/socket_options.h"
#include "shared/base/endpoint.h"
#include "shared/net/native_socket.h"

#include <QHostAddress>
#include <QTcpSocket>

#include <algorithm>
#include <tuple>
#include <utility>

namespace dynakv::cluster {
namespace {

/// Limit for the socket's write buffer, because Qt does not limit it.
constexpr qint64 kSocketBytesMax = qint64{64} << 10;
constexpr qsizetype kWritePieceBytes = qsizetype{64} << 10;
/// Limit for the bytes read from one link before the event loop handles other links.
constexpr qint64 kReadBytesPerTurn = qint64{512} << 10;
/// The TLS alert for a failed handshake. It tells a peer without a secret that it needs one.
constexpr QByteArrayView kRefusal("\x15\x03\x03\x00\x02\x02\x28", 7);
constexpr qint64 kReadPieceBytes = qint64{64} << 10;

/// Returns the address as text, also of an IPv4 peer of a dual-stack socket (::ffff:a.b.c.d).
QByteArray hostText(const QHostAddress &address)
{
    bool isV4 = false;
    const quint32 v4 = address.toIPv4Address(&isV4);
    return (isV4 ? QHostAddress(v4) : address).toString().toLatin1();
}

/// Returns the first bytes that this side sends.
QByteArray opening()
{
    return kPreamble.toByteArray() + paddingFrame();
}

} // namespace

Link::Link(core::LinkId id, QTcpSocket *socket, std::unique_ptr<LinkCipher> cipher,
           std::shared_ptr<BacklogPool> backlogPool, QObject *parent)
    : QObject(parent)
    , m_id(id)
    , m_socket(socket)
    , m_flush([this] { m_socket->flush(); })
    , m_peerText(base::Endpoint{hostText(socket->peerAddress()), socket->peerPort()}.toString())
    , m_cipher(std::move(cipher))
    , m_backlog(std::move(backlogPool))
{
    m_socket->setParent(this);
    tuneLinkSocket(*m_socket);
    m_deadline.setSingleShot(true);
}

QByteArray Link::localHost() const
{
    return hostText(m_socket->localAddress());
}

QByteArray Link::peerHost() const
{
    return hostText(m_socket->peerAddress());
}

qsizetype Link::waitingBytes() const
{
    return m_queue.controlBytes() + m_queue.dataBytes() + m_backlog.bytes() +
           m_parser.bufferedBytes() + m_socket->bytesToWrite() + m_socket->bytesAvailable();
}

void Link::start()
{
    connect(m_socket, &QTcpSocket::readyRead, this, &Link::read);
    connect(m_socket, &QTcpSocket::bytesWritten, this, &Link::write);
    connect(m_socket, &QTcpSocket::disconnected, this, &Link::onDisconnected);
    connect(&m_deadline, &QTimer::timeout, this, [this] {
        if (m_phase == Phase::Flushing)
            closeNow({});
        else if (!m_hasHello)
            closeNow("it sent no Hello within 3 s");
    });
    m_deadline.start(kHelloTimeoutMs);
    m_socket->write(m_cipher ? m_cipher->takeHandshake() : opening());
    // Data that arrived before the signals were connected causes no signal, so read it here.
    QMetaObject::invokeMethod(
        this,
        [this] {
            read();
            if (m_socket->state() == QAbstractSocket::UnconnectedState)
                onDisconnected();
        },
        Qt::QueuedConnection);
}

void Link::send(const core::Message &message, qint64 waitMs)
{
    if (m_phase != Phase::Open)
        return;
    core::Lane lane = core::laneOf(message);
    if (lane == core::Lane::Query) {
        const bool hasSpace = m_queue.controlBytes() < kControlLaneBytesMax / 2;
        lane = hasSpace ? core::Lane::Control : core::Lane::Data;
    }
    if (!m_backlog.isEmpty() && m_backlog.isStale(monotonicMs())) {
        dropBacklog();
        if (lane == core::Lane::Data)
            return drop(message);
    }
    if (lane == core::Lane::Data)
        queueData(message, waitMs);
    else if (!m_queue.add(lane, encodeMessage(message)))
        return closeNow("it does not read its messages, and the send queue is full");
    write();
    m_flush.request();
}

/// Adds \a message to the send queue or to the backlog, or drops it.
void Link::queueData(const core::Message &message, qint64 waitMs)
{
    if (m_isOverflowing && m_queue.dataBytes() >= kDataLaneBytesMax)
        return; // Saves the work of encoding the message.
    const QByteArray frame = encodeMessage(message);
    if (m_backlog.isEmpty() && m_queue.add(core::Lane::Data, frame))
        return;
    if (m_isOverflowing || m_backlog.add(message, frame.size(), monotonicMs(), waitMs))
        return;
    dropBacklog();
    drop(message);
}

void Link::dropBacklog()
{
    while (!m_backlog.isEmpty())
        drop(m_backlog.take());
}

/// Drops \a message, and emits overflowed() for a Push. An answer to a write is still sent if the
/// send queue has space, because the peer does not repeat its request.
void Link::drop(const core::Message &message)
{
    if (std::holds_alternative<core::PushAck>(message) ||
        std::holds_alternative<core::ForwardedOutcome>(message))
        std::ignore = m_queue.add(core::Lane::Data, encodeMessage(message));
    else if (std::holds_alternative<core::Push>(message) && !std::exchange(m_isOverflowing, true))
        Q_EMIT overflowed(false);
}

void Link::write()
{
    if (m_phase == Phase::Closed)
        return;
    while (m_hasFrame && m_socket->bytesToWrite() < kSocketBytesMax) {
        const QByteArrayView piece = m_queue.front(kWritePieceBytes);
        if (piece.isEmpty())
            break;
        if (!writeNow(piece))
            return; // The socket's disconnected() signal will close the link.
        m_queue.pop(piece.size());
        while (!m_backlog.isEmpty() &&
               m_queue.hasSpace(core::Lane::Data, m_backlog.nextFrameBytes()))
            std::ignore = m_queue.add(core::Lane::Data, encodeMessage(m_backlog.take()));
    }
    if (m_queue.dataBytes() < kDataLaneBytesMax / 2 && std::exchange(m_isOverflowing, false))
        Q_EMIT overflowed(true);
    const bool isFlushed = (m_queue.isEmpty() || !m_hasFrame) && m_socket->bytesToWrite() == 0;
    // The peer closes its end when it has read everything. If this end were closed before, the
    // peer's next message would reset the connection, and destroy what is still on its way.
    if (m_phase == Phase::Flushing && isFlushed)
        net::closeWriting(m_socket->socketDescriptor());
}

bool Link::writeNow(QByteArrayView bytes)
{
    const QByteArray encrypted = m_cipher ? m_cipher->encrypt(bytes) : QByteArray();
    const QByteArrayView wire = m_cipher ? QByteArrayView(encrypted) : bytes;
    m_bytesSent += wire.size();
    return m_socket->write(wire.data(), wire.size()) == wire.size();
}

void Link::closeWhenFlushed()
{
    if (m_phase != Phase::Open)
        return;
    m_phase = Phase::Flushing;
    m_deadline.start(kFlushTimeoutMs);
    read(); // It discards all input from now on.
    write();
}

void Link::setPaused(bool isPaused)
{
    if (m_isPaused == isPaused)
        return;
    m_isPaused = isPaused;
    if (!isPaused)
        QMetaObject::invokeMethod(this, &Link::read, Qt::QueuedConnection);
}

void Link::read()
{
    if (m_phase == Phase::Flushing) {
        m_socket->readAll();
        return;
    }
    if (m_isReading)
        return;
    m_isReading = true;
    qint64 readBytes = 0;
    while (m_phase == Phase::Open && !m_isPaused) {
        if (const auto frame = m_parser.next()) {
            handleFrame(*frame);
        } else if (m_parser.fault()) {
            closeNow(m_parser.fault()->message);
        } else if (readBytes >= kReadBytesPerTurn) {
            QMetaObject::invokeMethod(this, &Link::read, Qt::QueuedConnection);
            break;
        } else {
            const QByteArray bytes =
                m_socket->read(std::min(kReadPieceBytes, m_socket->bytesAvailable()));
            if (bytes.isEmpty())
                break;
            readBytes += bytes.size();
            const auto plain = m_cipher ? decrypt(bytes) : std::optional(bytes);
            m_bytesReceived += bytes.size();
            if (plain)
                m_parser.feed(*plain);
        }
    }
    m_isReading = false;
}

/// Decrypts \a bytes and returns the data that is complete. Closes the link if there is an error.
std::optional<QByteArray> Link::decrypt(const QByteArray &bytes)
{
    if (m_bytesReceived == 0 && !isEncrypted(bytes)) {
        m_socket->write(kRefusal.data(), kRefusal.size());
        closeNow(describeUnknownPeer(bytes, true));
        return std::nullopt;
    }
    const bool wasReady = m_cipher->isReady();
    auto plain = m_cipher->decrypt(bytes);
    m_socket->write(m_cipher->takeHandshake()); // After an error, this is a TLS alert.
    if (!plain) {
        closeNow(plain.error().message);
        return std::nullopt;
    }
    if (m_cipher->isReady() && !wasReady)
        writeNow(opening());
    return *std::move(plain);
}

void Link::handleFrame(const Frame &frame)
{
    const auto message = decodeMessage(frame);
    if (!message)
        return closeNow(message.error().message);
    if (!std::exchange(m_hasFrame, true))
        write(); // The Hello has waited for the peer's padding.
    if (!message->has_value())
        return;
    if (!m_hasHello) {
        if (!std::holds_alternative<core::Hello>(**message))
            return closeNow("its first message is not a Hello");
        m_hasHello = true;
        m_deadline.stop();
        m_parser.setFrameBytesMax(core::kFrameBytesMax);
    }
    Q_EMIT received(**message);
}

/// Reads the rest before closing, such as the peer's Refusal with the reason.
void Link::onDisconnected()
{
    if (m_phase == Phase::Open) {
        m_isPaused = false;
        while (m_phase == Phase::Open && m_socket->bytesAvailable() > 0)
            read();
    }
    closeNow({});
}

void Link::closeNow(const QByteArray &fault)
{
    if (m_phase == Phase::Closed)
        return;
    m_phase = Phase::Closed;
    m_deadline.stop();
    if (!m_hasHello) {
        // The peer needs our preamble to log that one side uses a cluster secret and the other does
        // not. So send it now, and discard unread input, which would reset the connection.
        m_socket->flush();
        m_socket->readAll();
    }
    m_socket->abort();
    Q_EMIT closed(fault);
}

} // namespace dynakv::cluster
