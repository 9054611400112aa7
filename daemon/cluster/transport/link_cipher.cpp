// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/transport/link_cipher.h"

#include "shared/base/limits.h"

#include <QCryptographicHash>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>

namespace dynakv::cluster {
namespace {

using base::ErrorCode;

/// Number of bytes after which the key is changed. A key of AES-GCM is safe for 2^24 records (RFC
/// 8446, 5.5), and each small message takes one record.
constexpr qint64 kBytesPerKey = qint64{256} << 20;
constexpr int kNameBytes = 8; ///< Size of the name of a key.

/// Ends the process if an OpenSSL call has failed. The calls that are checked with this fail only
/// if memory is exhausted or OpenSSL is broken.
void require(bool isDone)
{
    if (!isDone)
        qFatal("OpenSSL cannot encrypt a link");
}

/// Returns a name that tells the other side which key to use. The name is a hash. It does not
/// reveal the key, because keys are random.
QByteArray nameOf(const QByteArray &key)
{
    return QCryptographicHash::hash(key, QCryptographicHash::Sha256).first(kNameBytes);
}

const QByteArrayList &keysOf(const SSL *tls)
{
    return *static_cast<const QByteArrayList *>(SSL_get_app_data(tls));
}

/// Returns \a key in the form that OpenSSL needs: as a session to resume. The caller owns it.
SSL_SESSION *sessionOf(SSL *tls, const QByteArray &key)
{
    constexpr std::array<unsigned char, 2> aes128Gcm{0x13, 0x01};
    SSL_SESSION *const session = SSL_SESSION_new();
    require(session != nullptr &&
            SSL_SESSION_set1_master_key(session,
                                        reinterpret_cast<const unsigned char *>(key.constData()),
                                        static_cast<std::size_t>(key.size())) == 1 &&
            SSL_SESSION_set_cipher(session, SSL_CIPHER_find(tls, aes128Gcm.data())) == 1 &&
            SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) == 1);
    return session;
}

int useKey(SSL *tls, const EVP_MD *, const unsigned char **name, std::size_t *nameBytes,
           SSL_SESSION **session)
{
    // OpenSSL copies it after this call. MinGW cannot run the destructor of a thread_local safely.
    static thread_local std::array<char, kNameBytes> current;
    const QByteArray &key = keysOf(tls).first();
    std::copy_n(nameOf(key).constData(), kNameBytes, current.data());
    *name = reinterpret_cast<const unsigned char *>(current.data());
    *nameBytes = current.size();
    *session = sessionOf(tls, key);
    return 1;
}

int findKey(SSL *tls, const unsigned char *name, std::size_t nameBytes, SSL_SESSION **session)
{
    const QByteArrayView requested(name, static_cast<qsizetype>(nameBytes));
    const QByteArrayList &keys = keysOf(tls);
    const auto found = std::find_if(keys.begin(), keys.end(), [requested](const QByteArray &key) {
        return nameOf(key) == requested;
    });
    *session = found == keys.end() ? nullptr : sessionOf(tls, *found);
    return 1;
}

/// Returns the settings that all links share.
SSL_CTX *newContext()
{
    SSL_CTX *const context = SSL_CTX_new(TLS_method());
    require(context && SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1 &&
            SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256") == 1 &&
            // Only fast ones: an unauthenticated client can ask for any other that is allowed.
            SSL_CTX_set1_groups_list(context, "X25519:P-256:P-384") == 1 &&
            SSL_CTX_set_num_tickets(context, 0) == 1);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_psk_use_session_callback(context, useKey);
    SSL_CTX_set_psk_find_session_callback(context, findKey);
    return context;
}

SSL *newTls()
{
    static SSL_CTX *const context = newContext();
    SSL *const tls = SSL_new(context);
    require(tls != nullptr);
    SSL_set_bio(tls, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    return tls;
}

} // namespace

LinkCipher::LinkCipher(const QByteArrayList &keys, bool isDialer)
    : m_keys(keys)
    , m_tls(newTls(), &SSL_free)
{
    SSL_set_app_data(m_tls.get(), const_cast<QByteArrayList *>(&m_keys));
    if (isDialer) {
        SSL_set_connect_state(m_tls.get());
        // No authority is trusted, so that a certificate can never replace the key.
        SSL_set_verify(m_tls.get(), SSL_VERIFY_PEER, nullptr);
    } else {
        SSL_set_accept_state(m_tls.get()); // Without a certificate: a peer must know the key.
    }
    SSL_do_handshake(m_tls.get()); // Creates the first message, if this side is the dialer.
}

LinkCipher::~LinkCipher() = default;

QByteArray LinkCipher::takeHandshake()
{
    BIO *const out = SSL_get_wbio(m_tls.get());
    QByteArray bytes(static_cast<qsizetype>(BIO_ctrl_pending(out)), Qt::Uninitialized);
    if (!bytes.isEmpty())
        require(BIO_read(out, bytes.data(), static_cast<int>(bytes.size())) == bytes.size());
    return bytes;
}

bool LinkCipher::hasSeenKey() const
{
    return SSL_session_reused(m_tls.get()) == 1;
}

QByteArray LinkCipher::encrypt(QByteArrayView bytes)
{
    m_bytesWithKey += bytes.size();
    if (m_bytesWithKey >= kBytesPerKey) {
        require(SSL_key_update(m_tls.get(), SSL_KEY_UPDATE_NOT_REQUESTED) == 1);
        m_bytesWithKey = 0;
    }
    std::size_t written = 0;
    ERR_clear_error();
    require(bytes.isEmpty() ||
            (SSL_write_ex(m_tls.get(), bytes.data(), static_cast<std::size_t>(bytes.size()),
                          &written) == 1 &&
             static_cast<qsizetype>(written) == bytes.size()));
    return takeHandshake();
}

base::Result<QByteArray> LinkCipher::decrypt(QByteArrayView received)
{
    constexpr qsizetype recordBytesMax = 16 * 1024;
    // A member sends only its Hello before this side is ready.
    if (!m_isReady && (m_handshakeBytes += received.size()) > base::limits::kHandshakeBytesMax)
        return base::Error{ErrorCode::Denied, "its TLS handshake is too large"};
    require(BIO_write(SSL_get_rbio(m_tls.get()), received.data(),
                      static_cast<int>(received.size())) == received.size());
    QByteArray plain;
    while (true) {
        const qsizetype done = plain.size();
        plain.resize(done + recordBytesMax);
        std::size_t bytes = 0;
        ERR_clear_error();
        const int result = SSL_read_ex(m_tls.get(), plain.data() + done, recordBytesMax, &bytes);
        plain.resize(done + static_cast<qsizetype>(bytes));
        if (result == 1)
            continue;
        const int error = SSL_get_error(m_tls.get(), result);
        if (error != SSL_ERROR_WANT_READ && m_isReady)
            return base::Error{ErrorCode::Corrupt,
                               "a message was changed, repeated or dropped in transit"};
        if (error != SSL_ERROR_WANT_READ)
            return base::Error{
                ErrorCode::Denied,
                "it has another cluster secret; all nodes need the same --cluster-secret-file"};
        break;
    }
    m_isReady = SSL_is_init_finished(m_tls.get()) == 1;
    return plain;
}

} // namespace dynakv::cluster
