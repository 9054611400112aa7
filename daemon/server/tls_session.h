// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/server/tls_identity.h"
#include "shared/base/limits.h"
#include "shared/net/native_socket.h"

#include <optional>

struct ssl_st; // OpenSSL's SSL.

namespace dynakv::server {

/// Finds the lengths of the plain handshake messages of a client (RFC 8446, sections 4 and 5.1).
/// OpenSSL allocates the announced length immediately: 128 KiB for an unauthenticated client that
/// has sent 9 bytes.
class HelloGuard
{
public:
    /// Takes the next \a bytes of the client. Returns false if they announce too large a message.
    [[nodiscard]] bool allows(QByteArrayView bytes);

private:
    /// A record or a message. Its head begins with its type and ends with its length.
    struct Frame
    {
        int headBytes = 0; ///< The bytes of the head that have arrived.
        quint8 type = 0;
        qsizetype left = 0; ///< The bytes of the body that are missing.

        /// Returns whether \a byte belongs to the body.
        bool take(quint8 byte, int headSize, int lengthSize);
    };

    Frame m_record = {};
    Frame m_message = {};
};

/// The encryption of one connection, with the same calls as the plain socket.
///
/// Thread: that of the socket.
class TlsSession
{
public:
    /// The socket, as OpenSSL sees it.
    struct Wire
    {
        qintptr descriptor = -1;
        qsizetype readBytes = 0;   ///< The bytes that this call of receive() has read.
        int handshakeMessages = 0; ///< The number that the client has sent.
        /// The bytes that the client may still send until its handshake ends. Nothing: it has
        /// ended.
        std::optional<qsizetype> handshakeSpace = base::limits::kHandshakeBytesMax;
        /// It exists until the server accepts a hello.
        std::optional<HelloGuard> guard = HelloGuard();
    };

    /// A client that does not speak TLS gets \a plainRefusal, which must outlive the session. If
    /// that is empty, only an HTTP client gets a response.
    TlsSession(const TlsContext &context, qintptr descriptor, QByteArrayView plainRefusal = {});

    /// Whether the TLS handshake has not been completed yet.
    [[nodiscard]] bool isHandshaking() const;
    [[nodiscard]] net::Transfer receive(char *data, qsizetype bytesMax);
    [[nodiscard]] net::Transfer send(QByteArrayView bytes);
    /// Sends the close message of TLS, which tells the client that the response is complete.
    void closeWriting();

private:
    [[nodiscard]] net::Transfer failure(int result);

    std::unique_ptr<ssl_st, void (*)(ssl_st *)> m_tls;
    std::unique_ptr<Wire> m_wire;
    QByteArrayView m_plainRefusal;
    bool m_isRefused = false; ///< The client does not use TLS, and has been told.
};

} // namespace dynakv::server
