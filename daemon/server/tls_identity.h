// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/security/authority.h"

#include <QString>

#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

struct ssl_ctx_st; // OpenSSL's SSL_CTX.

namespace dynakv::server {

/// A certificate with its key, and the rules for encrypted connections: TLS 1.2 and 1.3.
using TlsContext = std::shared_ptr<ssl_ctx_st>;

/// A certificate that the operator has from elsewhere, for browsers and other clients that do not
/// know the authority of the cluster. A thread of its own reads the files again when they have
/// changed, because their disk may hang. Until both are valid and belong together, the previous
/// certificate stays in use.
///
/// Thread: the owner's for open() and the destructor, any for the other functions.
class CertificateFiles
{
public:
    static constexpr int kCheckMs = 10'000; ///< Interval between two checks of the files.

    CertificateFiles(const QString &certificate, const QString &key, int checkMs = kCheckMs);
    ~CertificateFiles();
    Q_DISABLE_COPY_MOVE(CertificateFiles)

    /// Reads the files for the first time. Call it once.
    base::Result<void> open();
    /// Returns the context for a new connection. Never waits for the disk.
    [[nodiscard]] TlsContext context() const;
    /// Returns the end of a sentence if the certificate has expired or soon will. Otherwise
    /// nothing.
    [[nodiscard]] QByteArray expiryWarning() const;

private:
    struct Shared;

    const int m_checkMs;
    /// The thread owns it too, and outlives this object if the disk hangs.
    const std::shared_ptr<Shared> m_shared;
    std::thread m_thread;
};

/// The certificates that a node shows to its clients. The authority of the cluster issues one.
/// New connections get a fresh one after 30 days, or when the node has another address.
///
/// The operator may add a second certificate, for clients that ask for a host name. `dynakv` and
/// DynaKV Admin ask for security::kNodeName,
/// and clients that know an IP address ask for none.
///
/// Thread: any.
class TlsIdentity
{
public:
    /// Returns the host names and IP addresses of the node as they are now.
    using Names = std::function<std::vector<QByteArray>()>;

    TlsIdentity(const security::ClusterSecret &secret, Names names,
                std::function<qint64()> wallSeconds, std::shared_ptr<CertificateFiles> files = {});

    /// Returns the context for a new connection.
    [[nodiscard]] TlsContext context();

private:
    const security::Authority m_authority;
    const Names m_readNames;
    const std::function<qint64()> m_wallSeconds;
    const std::shared_ptr<CertificateFiles> m_files;
    std::mutex m_mutex;
    TlsContext m_context = {};
    qint64 m_issuedSeconds = 0;
    std::vector<QByteArray> m_names = {}; ///< The names in the certificate.
    qint64 m_namesReadSeconds = 0;
};

} // namespace dynakv::server
