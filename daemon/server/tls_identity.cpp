// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/server/tls_identity.h"

#include "shared/base/api/amount_text.h"
#include "shared/base/start_thread.h"
#include "shared/security/cluster_secret.h"

#include <QDateTime>
#include <QFileInfo>
#include <QList>
#include <QLoggingCategory>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <ctime>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <cstring>
#include <utility>

namespace dynakv::server {
namespace {

constexpr qint64 kNamesSeconds = 10; ///< How often the node looks for new addresses.
constexpr qint64 kRenewalSeconds = qint64{30} * 86'400;

/// Chooses the certificate. OpenSSL calls this when a client has sent the host name it wants.
int chooseCertificate(SSL *connection, int *, void *files)
{
    const char *const name = SSL_get_servername(connection, TLSEXT_NAMETYPE_host_name);
    if (name && std::strcmp(name, security::kNodeName) != 0)
        SSL_set_SSL_CTX(connection, static_cast<CertificateFiles *>(files)->context().get());
    return SSL_TLSEXT_ERR_OK;
}

using Bio = std::unique_ptr<BIO, decltype(&BIO_free)>;
using Certificate = std::unique_ptr<X509, decltype(&X509_free)>;
using Key = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;

Bio openPem(const QByteArray &text)
{
    return {BIO_new_mem_buf(text.constData(), static_cast<int>(text.size())), &BIO_free};
}

/// Without this, OpenSSL would ask for the passphrase of a key on the terminal.
int noPassphrase(char *, int, int, void *)
{
    return -1;
}

bool addCertificates(SSL_CTX *tls, const QByteArray &text)
{
    const Bio pem = openPem(text);
    const Certificate first(PEM_read_bio_X509(pem.get(), nullptr, noPassphrase, nullptr),
                            &X509_free);
    if (!first || SSL_CTX_use_certificate(tls, first.get()) != 1)
        return false;
    while (X509 *const next = PEM_read_bio_X509(pem.get(), nullptr, noPassphrase, nullptr)) {
        if (SSL_CTX_add0_chain_cert(tls, next) != 1) {
            X509_free(next);
            return false;
        }
    }
    // This error is the normal end of the text. Any other one means that a certificate is damaged.
    return ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
}

Q_LOGGING_CATEGORY(lcCertificate, "dynakv.http.certificate", QtInfoMsg)

/// Whether the certificate of \a context is valid now.
bool isValidNow(const TlsContext &context)
{
    const X509 *const certificate = SSL_CTX_get0_certificate(context.get());
    // A comparison is -1, 0 or 1, and -2 for a time that cannot be read.
    const time_t now = time(nullptr);
    const int begin = ASN1_TIME_cmp_time_t(X509_get0_notBefore(certificate), now);
    return (begin == -1 || begin == 0) &&
           ASN1_TIME_cmp_time_t(X509_get0_notAfter(certificate), now) == 1;
}

/// Returns a warning if the certificate of \a context is not valid, or is in the last sixth of its
/// life and in its last two weeks. Tools such as certbot renew a certificate before that.
QByteArray expiryWarningOf(const TlsContext &context)
{
    if (!isValidNow(context))
        return "has expired, or is not valid yet";
    const X509 *const certificate = SSL_CTX_get0_certificate(context.get());
    const auto daysFrom = [certificate](const ASN1_TIME *from) {
        int days = 0;
        ASN1_TIME_diff(&days, nullptr, from, X509_get0_notAfter(certificate));
        return days;
    };
    const int daysLeft = daysFrom(nullptr);
    if (daysLeft >= std::min(14, daysFrom(X509_get0_notBefore(certificate)) / 6))
        return {};
    return "expires within " + base::api::countText(daysLeft + 1, "day") + "; renew it";
}

/// Returns a context for \a certificates in PEM format: the server's own one first, then the
/// intermediate ones.
base::Result<TlsContext> makeTlsContext(const QByteArray &certificates, const QByteArray &key)
{
    const auto invalid = [](const char *why) {
        ERR_clear_error();
        return base::Error{base::ErrorCode::Invalid, why};
    };
    TlsContext context(SSL_CTX_new(TLS_server_method()), &SSL_CTX_free);
    SSL_CTX *const tls = context.get();
    if (!tls || SSL_CTX_set_min_proto_version(tls, TLS1_2_VERSION) != 1 ||
        SSL_CTX_set_cipher_list(tls, "ECDHE+AESGCM:ECDHE+CHACHA20") != 1 ||
        // Only fast ones. OpenSSL also allows ffdhe8192: one small message of an unauthenticated
        // client would keep this thread busy for more than 10 ms.
        SSL_CTX_set1_groups_list(tls, "X25519:P-256:P-384") != 1)
        return invalid("OpenSSL does not work");
    // Many clients close the connection without the close message of TLS. That is safe, because
    // RequestReader notices an incomplete request.
    SSL_CTX_set_options(tls, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION |
                                 SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_mode(tls, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                              SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_read_ahead(tls, 1); // Fewer system calls.
    // Clients that reconnect send a session ticket, so the server needs no cache.
    SSL_CTX_set_session_cache_mode(tls, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(tls, 1);
    if (!addCertificates(tls, certificates))
        return invalid(
            ERR_GET_REASON(ERR_peek_last_error()) == SSL_R_EE_KEY_TOO_SMALL
                ? "the key of the certificate is too weak; use P-256, or RSA with 2048 bits"
                : "there is no valid certificate in PEM format");
    const Key privateKey(
        PEM_read_bio_PrivateKey(openPem(key).get(), nullptr, noPassphrase, nullptr),
        &EVP_PKEY_free);
    if (!privateKey)
        return invalid("there is no private key in PEM format, or it has a passphrase");
    if (SSL_CTX_use_PrivateKey(tls, privateKey.get()) != 1 || SSL_CTX_check_private_key(tls) != 1)
        return invalid("the key does not belong to the first certificate");
    ERR_clear_error(); // Removes the error that marked the end of the certificates.
    return context;
}

} // namespace

TlsIdentity::TlsIdentity(const security::ClusterSecret &secret, Names names,
                         std::function<qint64()> wallSeconds,
                         std::shared_ptr<CertificateFiles> files)
    : m_authority(secret)
    , m_readNames(std::move(names))
    , m_wallSeconds(std::move(wallSeconds))
    , m_files(std::move(files))
{
}

TlsContext TlsIdentity::context()
{
    const qint64 now = m_wallSeconds();
    const std::scoped_lock lock(m_mutex);
    bool isOutdated = !m_context;
    if (isOutdated || std::abs(now - m_namesReadSeconds) >= kNamesSeconds) {
        std::vector<QByteArray> names = m_readNames();
        isOutdated = isOutdated || names != m_names;
        m_names = std::move(names);
        m_namesReadSeconds = now;
    }
    // If the clock was ahead when the certificate was made, the certificate is not valid yet.
    if (isOutdated || now < m_issuedSeconds || now - m_issuedSeconds >= kRenewalSeconds) {
        const security::Identity identity = m_authority.issue(m_names, now);
        auto context = makeTlsContext(identity.certificate, identity.key);
        if (!context)
            qFatal("the certificate of this node: %s", context.error().message.constData());
        m_context = *std::move(context);
        m_issuedSeconds = now;
        if (m_files) {
            // The macro for this has a cast that our warnings refuse.
            SSL_CTX_callback_ctrl(m_context.get(), SSL_CTRL_SET_TLSEXT_SERVERNAME_CB,
                                  reinterpret_cast<void (*)()>(chooseCertificate));
            SSL_CTX_set_tlsext_servername_arg(m_context.get(), m_files.get());
        }
    }
    return m_context;
}

struct CertificateFiles::Shared
{
    using Times = QList<QDateTime>;

    [[nodiscard]] base::Result<TlsContext> read() const;
    [[nodiscard]] Times changed() const;
    [[nodiscard]] TlsContext readIfChanged();
    void warnOfExpiry();
    void watch(int checkMs);

    const QString certificate;
    const QString key;
    Times lastRead = {};    ///< Change times of the files when they were last read.
    Times lastRefused = {}; ///< The same when they could not be used, for the log.

    std::mutex mutex = {}; ///< Guards the members below.
    std::condition_variable news = {};
    bool isReading = false; ///< The thread uses the disk.
    bool isEnding = false;
    TlsContext context = {};
    QByteArray lastWarning = {};
};

base::Result<TlsContext> CertificateFiles::Shared::read() const
{
    for (const QString &path : {certificate, key}) {
        if (QFileInfo::exists(path) && !QFileInfo(path).isFile()) // A pipe could block the node.
            return base::Error{base::ErrorCode::Invalid, path.toUtf8() + " is not a file"};
    }
    const auto keyText = security::readPrivateFile(key);
    if (!keyText)
        return keyText.error();
    const auto certificates = security::readSmallFile(certificate);
    if (!certificates)
        return certificates.error();
    auto result = makeTlsContext(*certificates, *keyText);
    if (!result) {
        return base::Error{result.error().code, "the certificate " + certificate.toUtf8() +
                                                    " cannot be used with the key " + key.toUtf8() +
                                                    ": " + result.error().message};
    }
    return result;
}

/// Returns the change times of the files. They include changes of the permissions, because a key
/// that every user can read is refused.
CertificateFiles::Shared::Times CertificateFiles::Shared::changed() const
{
    const QFileInfo certificateInfo(certificate);
    const QFileInfo keyInfo(key);
    return {certificateInfo.lastModified(), certificateInfo.metadataChangeTime(),
            keyInfo.lastModified(), keyInfo.metadataChangeTime()};
}

/// Returns null if the files have not changed or cannot be used.
TlsContext CertificateFiles::Shared::readIfChanged()
{
    Times now = changed();
    if (now == lastRead)
        return {};
    auto result = read();
    if (result && !isValidNow(*result))
        result = base::Error{base::ErrorCode::Invalid,
                             certificate.toUtf8() + " has expired, or is not valid yet"};
    if (!result) {
        // The next check tries them again: a certificate can become valid later.
        if (std::exchange(lastRefused, now) != now)
            qCWarning(lcCertificate, "keeps the previous certificate: %s",
                      result.error().message.constData());
        return {};
    }
    lastRead = std::move(now);
    qCInfo(lcCertificate, "uses the new certificate %s", qUtf8Printable(certificate));
    return *std::move(result);
}

/// Logs once a day, because the text changes each day.
void CertificateFiles::Shared::warnOfExpiry()
{
    const QByteArray warning = expiryWarningOf(context);
    if (std::exchange(lastWarning, warning) != warning && !warning.isEmpty())
        qCWarning(lcCertificate, "%s %s", qUtf8Printable(certificate), warning.constData());
}

void CertificateFiles::Shared::watch(int checkMs)
{
    std::unique_lock lock(mutex);
    while (!news.wait_for(lock, std::chrono::milliseconds(checkMs), [this] { return isEnding; })) {
        isReading = true;
        lock.unlock();
        TlsContext changed = readIfChanged();
        lock.lock();
        isReading = false;
        news.notify_all();
        if (changed)
            context = std::move(changed);
        warnOfExpiry();
    }
}

CertificateFiles::CertificateFiles(const QString &certificate, const QString &key, int checkMs)
    : m_checkMs(checkMs)
    , m_shared(new Shared{certificate, key})
{
}

CertificateFiles::~CertificateFiles()
{
    if (!m_thread.joinable())
        return;
    std::unique_lock lock(m_shared->mutex);
    m_shared->isEnding = true;
    m_shared->news.notify_all();
    // A node must be able to stop while the disk of the certificate hangs.
    const bool isIdle = m_shared->news.wait_for(lock, std::chrono::seconds(1),
                                                [this] { return !m_shared->isReading; });
    lock.unlock();
    if (isIdle)
        m_thread.join();
    else
        m_thread.detach();
}

base::Result<void> CertificateFiles::open()
{
    m_shared->lastRead = m_shared->changed();
    auto context = m_shared->read();
    if (!context)
        return context.error();
    m_shared->context = *std::move(context);
    m_shared->warnOfExpiry();
    auto thread =
        base::startThread([shared = m_shared, checkMs = m_checkMs] { shared->watch(checkMs); });
    if (!thread)
        return thread.error();
    m_thread = *std::move(thread);
    return {};
}

QByteArray CertificateFiles::expiryWarning() const
{
    const std::scoped_lock lock(m_shared->mutex);
    return m_shared->lastWarning;
}

TlsContext CertificateFiles::context() const
{
    const std::scoped_lock lock(m_shared->mutex);
    return m_shared->context;
}

} // namespace dynakv::server
