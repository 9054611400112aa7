// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/native_socket.h"
#include "daemon/http/tls_identity.h"
#include "shared/base/limits.h"

#include <optional>

struct ssl_st; // OpenSSL's SSL.

namespace dynakv::http {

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
        qsizetype readBytes = 0;   ///< By this call of receive().
        int handshakeMessages = 0; ///< That the client has sent.
        /// The bytes that the client may still send until its handshake ends. Nothing: it has
        /// ended.
        std::optional<qsizetype> handshakeRoom = base::limits::kHandshakeBytesMax;
    };

    TlsSession(const TlsContext &context, qintptr descriptor);

    /// Whether the TLS handshake has not been completed yet.
    [[nodiscard]] bool isHandshaking() const;
    [[nodiscard]] native::Transfer receive(char *data, qsizetype bytesMax);
    [[nodiscard]] native::Transfer send(QByteArrayView bytes);
    /// Sends the close message of TLS, which tells the client that the answer is complete.
    void closeWriting();

private:
    [[nodiscard]] native::Transfer failure(int result);

    std::unique_ptr<ssl_st, void (*)(ssl_st *)> m_tls;
    std::unique_ptr<Wire> m_wire;
    bool m_isRefused = false; ///< The client does not use TLS, and has been told.
};

} // namespace dynakv::http
