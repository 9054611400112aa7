// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QString>

#include <vector>

namespace dynakv::security {

/// The secret that all nodes of a cluster share: 256 random bits. Anyone who knows it controls the
/// cluster. The other keys of the cluster and the root token are derived from it, so it needs no
/// other setup.
class ClusterSecret
{
public:
    static ClusterSecret generate();
    /// Parses what toText() returns. Invalid if it is incomplete or was changed.
    static base::Result<ClusterSecret> parse(QByteArrayView text);

    /// Returns `dks1_` and 48 characters, the last of which are a checksum.
    [[nodiscard]] QByteArray toText() const;
    /// Returns \a bytes for one purpose, by HKDF-SHA256 (RFC 5869). Each \a purpose has its own.
    [[nodiscard]] QByteArray derive(QByteArrayView purpose, qsizetype bytes) const;
    /// Returns the token that may do everything. Nodes accept it in the field `Authorization`.
    [[nodiscard]] QByteArray rootToken() const;

private:
    explicit ClusterSecret(QByteArray bits)
        : m_bits(std::move(bits))
    {
    }

    QByteArray m_bits;
};

/// The secrets of a cluster, or none if it is not protected. The first one is used. Another one is
/// only accepted, so that a cluster can change its secret without a pause.
using ClusterSecrets = std::vector<ClusterSecret>;

/// Parses one or two secrets, one per line. Ignores empty lines and those that begin with `#`.
base::Result<ClusterSecrets> parseSecrets(const QByteArray &text);
/// Reads a file for parseSecrets().
base::Result<ClusterSecrets> readSecrets(const QString &path);

/// Reads up to 64 KiB of a file.
base::Result<QByteArray> readSmallFile(const QString &path);
/// Reads a file with a secret or token. Denied if other users than the owner and group can read it.
base::Result<QByteArray> readPrivateFile(const QString &path);

} // namespace dynakv::security
