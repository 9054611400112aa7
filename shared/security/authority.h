// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/security/cluster_secret.h"

#include <memory>
#include <vector>

struct evp_pkey_st; // OpenSSL's EVP_PKEY.

namespace dynakv::security {

/// A name in the certificate of every node. Clients check it instead of the node's own names.
inline constexpr char kNodeName[] = "node.dynakv.internal";

/// A certificate and its private key, as PEM texts.
struct Identity
{
    QByteArray certificate = {};
    QByteArray key = {};
};

/// The certificate authority of a cluster. Its key is derived from the secret, so every node can
/// make a certificate for itself, and every client that knows the secret or the authority's
/// certificate can check it.
class Authority
{
public:
    explicit Authority(const ClusterSecret &secret);
    ~Authority();
    Q_DISABLE_COPY_MOVE(Authority)

    /// Returns the authority's own certificate as PEM text. Its serial number differs each time,
    /// but any of them can check every certificate that was issued.
    [[nodiscard]] QByteArray certificate() const;
    /// Issues a certificate for a node with these \a names, host names or IP addresses, and
    /// kNodeName. Leaves out names that a certificate cannot have. It is valid from two days before
    /// \a unixSeconds, because clocks differ, until 90 days after it.
    [[nodiscard]] Identity issue(const std::vector<QByteArray> &names, qint64 unixSeconds) const;

private:
    struct KeyDeleter
    {
        void operator()(evp_pkey_st *key) const;
    };

    std::unique_ptr<evp_pkey_st, KeyDeleter> m_key;
    QByteArray m_name; ///< The name of the cluster in the certificates.
};

} // namespace dynakv::security
