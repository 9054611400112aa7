// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/server/socket_poller.h"
#include "daemon/server/tls_session.h"
#include "shared/net/native_socket.h"

#include <QByteArray>
#include <QObject>

#include <optional>

namespace dynakv::server {

/// The system socket of one client. QTcpSocket would make an extra system call for each read and
/// copy all data through its own buffer, which is a tenth of the cost of a small GET.
///
/// Thread: the one that creates it.
class ClientSocket final : public QObject, private PolledSocket
{
    Q_OBJECT
public:
    /// Owns \a descriptor from now on. \a poller outlives the socket. \a tls can be null.
    /// See TlsSession for \a plainRefusal.
    ClientSocket(qintptr descriptor, SocketPoller &poller, TlsIdentity *tls,
                 QByteArrayView plainRefusal = {});
    ~ClientSocket() override;

    /// False if the system refused the descriptor, and after close().
    [[nodiscard]] bool isOpen() const { return m_descriptor >= 0; }
    [[nodiscard]] net::Ends ends() const { return net::endsOf(m_descriptor); }

    /// Reads what has arrived, without waiting.
    [[nodiscard]] net::Transfer read(char *data, qsizetype bytesMax);
    /// Starts or stops emitting readable(), which repeats as long as there is something to read.
    void setReading(bool isOn);
    /// Sets whether other clients of this thread are served first if they are ready too.
    void setOthersFirst(bool isOn);
    /// Emits written() when the system takes more and this socket has its turn again. Reads nothing
    /// until then.
    void awaitTurn() { await({false, true}); }
    /// Whether read() would not have to wait.
    [[nodiscard]] bool hasInput() const { return isOpen() && net::hasInput(m_descriptor); }
    /// Whether the client's system has received all that was sent. See net::undeliveredBytes().
    [[nodiscard]] bool isDelivered() const { return net::undeliveredBytes(m_descriptor) == 0; }
    /// See net::isAbandoned().
    [[nodiscard]] bool isAbandoned(int ageMs) const;

    /// The send buffer: append to it, then call flush().
    [[nodiscard]] QByteArray &unsent() { return m_unsent; }
    /// Sends as much as the system takes now, and the rest later. Emits gone() later if that fails.
    void flush();
    /// Sends without waiting for the poller, which reports space only after the client has read up
    /// to a megabyte. Returns false if the system takes nothing.
    [[nodiscard]] bool sendMore();
    void write(QByteArrayView bytes)
    {
        m_unsent.append(bytes);
        flush();
    }
    /// Sends \a bytes without copying them, and returns how many the system has taken. If some are
    /// left, it emits written() when there is space, and the next call must begin with them. The
    /// send buffer must be empty.
    [[nodiscard]] qsizetype sendUnbuffered(QByteArrayView bytes);
    [[nodiscard]] qsizetype bytesToWrite() const { return m_unsent.size() - m_sentBytes; }
    /// Closes the sending side of the connection once everything has been sent.
    void closeWriting();
    void limitSendBuffer(int bytes);
    void close();
    /// Resets the connection. After close() the system would keep unsent data for minutes if the
    /// client does not read it.
    void cut();

Q_SIGNALS:
    void readable();
    /// Part of the send buffer has been sent, or awaitTurn() is over.
    void written();
    /// Writing failed: the client is gone.
    void gone();

private:
    void onReady(SocketEvents events) override;
    void await(SocketEvents events);
    void sendSome();
    [[nodiscard]] qintptr release();
    void fail();

    qintptr m_descriptor;
    std::optional<TlsSession> m_tls = {};
    SocketPoller &m_poller;
    SocketEvents m_awaited = {};
    QByteArray m_unsent = {};
    qsizetype m_sentBytes = 0; ///< Already sent, at the start of m_unsent.
    /// When a read has last left nothing behind, and the same before the latest input.
    std::optional<qint64> m_emptyAtMs = {};
    std::optional<qint64> m_inputAfterMs = {};
    bool m_endsWriting = false;
    bool m_letsOthersFirst = false;
};

} // namespace dynakv::server
