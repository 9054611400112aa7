// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QByteArrayList>

#include <memory>

struct ssl_st; // OpenSSL's SSL.

namespace dynakv::cluster {

inline constexpr qsizetype kLinkKeyBytes = 32;

/// Encrypts one link by TLS 1.3. Both sides prove that they know the same key, which is derived
/// from the cluster secret, so there are no certificates. It has forward secrecy: a secret that
/// leaks does not decrypt recorded traffic.
///
/// Does no input or output. The link moves the bytes between this object and its socket.
class LinkCipher
{
public:
    /// Each of \a keys has kLinkKeyBytes. \a isDialer: this side opened the connection. It uses the
    /// first key. The other side accepts any of its own.
    LinkCipher(const QByteArrayList &keys, bool isDialer);
    ~LinkCipher();
    Q_DISABLE_COPY_MOVE(LinkCipher)

    /// Returns the bytes to send now, for the handshake. Call it at the start, and after decrypt().
    [[nodiscard]] QByteArray takeHandshake();
    /// Returns whether the peer has proved that it knows the key, so that encrypt() works.
    [[nodiscard]] bool isReady() const { return m_isReady; }
    /// Returns whether the peer's first message was made with the key. That is known one round trip
    /// before isReady(), but is no proof: the message can be a recording.
    [[nodiscard]] bool hasSeenKey() const;

    [[nodiscard]] QByteArray encrypt(QByteArrayView bytes);
    /// Decrypts the \a received bytes. Returns the data that is complete. Denied if the peer does
    /// not know the key, Corrupt if something was changed, repeated or dropped in transit.
    [[nodiscard]] base::Result<QByteArray> decrypt(QByteArrayView received);

private:
    const QByteArrayList m_keys;
    std::unique_ptr<ssl_st, void (*)(ssl_st *)> m_tls;
    qsizetype m_handshakeBytes = 0; ///< Received until the handshake has ended.
    bool m_isReady = false;
    qint64 m_bytesWithKey = 0; ///< Bytes sent since the key was changed.
};

} // namespace dynakv::cluster
