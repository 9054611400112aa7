// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/redis/redis_reply.h"
#include "clients/cli/redis/redis_url.h"

#include <QSslSocket>

namespace dynakv::cli {

/// The PEM files for `rediss://`. Each of them is optional.
struct RedisTlsFiles
{
    QString authority = {}; ///< Replaces the CA certificates of the system.
    QString certificate = {};
    QString key = {}; ///< Empty if the file of the certificate also has its key.
    /// Accepts any name in the server's certificate. Without `authority`, accepts any certificate.
    bool isInsecure = false;

    [[nodiscard]] bool isEmpty() const
    {
        return (authority + certificate + key).isEmpty() && !isInsecure;
    }
};

/// A connection to a Redis server. Its functions wait in an event loop of their own, so timers and
/// other sockets keep working. Do not use it again after a failure.
///
/// Errors are clauses about the server, and never contain the password.
class RedisConnection
{
public:
    /// Fails with Invalid for a bad file, Denied for a bad password, and otherwise Unavailable.
    base::Result<void> open(const RedisUrl &url, const RedisTlsFiles &files);
    /// Sends \a commands as one pipeline, and returns a reply for each.
    base::Result<std::vector<RedisReply>> ask(const std::vector<QByteArrayList> &commands,
                                              qint64 replyBytesMax);

private:
    base::Result<void> logIn(const RedisUrl &url);
    /// Waits for the next event of the socket. Fails if it is closed or stays silent.
    base::Result<void> wait();

    QSslSocket m_socket;
};

} // namespace dynakv::cli
