// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/endpoint.h"

#include <QByteArrayList>
#include <QProcess>
#include <QTemporaryDir>

#include <vector>

namespace dynakv::test {

/// A real reverse proxy on the loopback. It forwards as much as possible without changes, and its
/// clients share the connections to the backend. The destructor ends the process.
class FrontProxy
{
public:
    enum class Kind : quint8 {
        Nginx,
        Haproxy,
        LenientHaproxy,  ///< With accept-invalid-http-request.
        RequestBalancer, ///< HAProxy without health checks. Each request goes to the next backend.
        ConnectionBalancer, ///< The same for each connection.
    };

    /// A request that the proxy has forwarded.
    struct Forwarded
    {
        QByteArray request = {}; ///< Method and path, as the client sent them.
        int status = 0;          ///< Status of the answer to the client.
    };

    /// Only a balancer takes several \a backends.
    FrontProxy(Kind kind, const std::vector<base::Endpoint> &backends);
    ~FrontProxy();
    Q_DISABLE_COPY_MOVE(FrontProxy)

    [[nodiscard]] static bool isInstalled(Kind kind);
    /// Starts the proxy. Returns true when it accepts connections.
    bool start();
    [[nodiscard]] quint16 port() const { return m_address.port; }
    /// Returns all forwarded requests from the proxy's log. A request is logged after its answer.
    [[nodiscard]] const std::vector<Forwarded> &forwarded() const;
    /// Returns the error messages of the proxy.
    [[nodiscard]] QByteArray errorOutput() const;

private:
    [[nodiscard]] QByteArray configurationFor(const std::vector<base::Endpoint> &backends) const;
    [[nodiscard]] QString path(const char *name) const;

    Kind m_kind;
    base::Endpoint m_address;
    QByteArray m_configuration;
    QTemporaryDir m_directory;
    QProcess m_process;
    mutable std::vector<Forwarded> m_forwarded = {}; ///< From the first m_parsedBytes of the log.
    mutable qsizetype m_parsedBytes = 0;
};

} // namespace dynakv::test
