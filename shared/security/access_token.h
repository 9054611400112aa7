// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/security/cluster_secret.h"

#include <QByteArray>
#include <QHash>

#include <memory>
#include <vector>

namespace dynakv::security {

inline constexpr char kSecretName[] = "secret";

/// What a client may do.
struct Rights
{
    quint64 id = 0; ///< The id of the token, for revoking it. 0: the secret itself, or no token.
    bool isUnlimited = false;
    bool canMonitor = false;                    ///< Read metrics, statistics and the list of jobs.
    std::vector<QByteArray> readPrefixes = {};  ///< An empty prefix means all keys.
    std::vector<QByteArray> writePrefixes = {}; ///< These may also be read.
    qint64 untilSeconds = 0;                    ///< Unix time. Only for tokens from issueToken().
    /// For the history and the audit log, see isTokenName(). The secret itself has kSecretName.
    QByteArray name = {};
    qint64 issuedSeconds = 0; ///< Unix time. 0: it is not known.

    /// Whether the client may read the key \a prefix, and all keys that begin with it.
    [[nodiscard]] bool mayRead(QByteArrayView prefix) const;
    /// Whether the client may change the key \a prefix, and all keys that begin with it.
    [[nodiscard]] bool mayWrite(QByteArrayView prefix) const;
    /// Returns a prefix that the client may read, empty if there is none.
    [[nodiscard]] QByteArray firstPrefix() const;
};

/// Returns the rights of a client that may do everything.
std::shared_ptr<const Rights> unlimitedRights();

/// Returns what remains of \a rights without those to change something.
Rights readOnly(const Rights &rights);

/// Returns a token with these \a rights, signed with a key from \a secret. It contains the rights,
/// so no node has to store it.
QByteArray issueToken(const ClusterSecret &secret, const Rights &rights);

/// Returns whether \a name is UTF-8 of 1 to limits::kTokenNameBytesMax bytes, with only printable
/// characters.
bool isTokenName(const QByteArray &name);
/// Returns whether a new token may have \a name. It must not look like the secret.
inline bool isNewTokenName(const QByteArray &name)
{
    return isTokenName(name) && name != kSecretName;
}
/// Returns the name that a token gets from its \a file if the user gives none. Can be empty.
QByteArray tokenNameFor(const QString &file);

/// Returns the id of a token as people see it.
QByteArray tokenIdText(quint64 id);

/// Returns what \a token says, without checking its signature. Null if it is not from issueToken().
std::shared_ptr<const Rights> readToken(QByteArrayView token);

/// Checks tokens. Remembers valid ones, since clients send theirs with each request.
///
/// Thread: one. Each thread has its own copy.
class TokenVerifier
{
public:
    explicit TokenVerifier(const ClusterSecrets &secrets);

    /// Returns what \a token allows. Null if no secret has made it, or if it has expired.
    [[nodiscard]] std::shared_ptr<const Rights> rightsOf(QByteArrayView token, qint64 unixSeconds);

private:
    struct Keys
    {
        QByteArray rootToken = {};
        QByteArray signing = {};
    };

    [[nodiscard]] std::shared_ptr<const Rights> signedRights(QByteArrayView token) const;

    std::vector<Keys> m_keys;
    QHash<QByteArray, std::shared_ptr<const Rights>> m_valid;
};

} // namespace dynakv::security
