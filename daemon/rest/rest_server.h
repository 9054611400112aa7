// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/coordinator.h"
#include "daemon/http/http_config.h"
#include "daemon/server/server.h"
#include "daemon/rest/api_context.h"
#include "daemon/rest/keys/prefix_deletions.h"
#include "shared/base/endpoint.h"
#include "shared/base/result.h"
#include "shared/security/cluster_secret.h"

#include <QByteArray>

#include <functional>
#include <memory>
#include <vector>

namespace dynakv::rest {

struct RestServerConfig
{
    base::Endpoint listen = {}; ///< An IP address. Port 0 means any free port.
    int threads = 1;
    ApiSettings api = {};
    /// RestServer adds the limits of bodies, and with `secrets` also TLS and the check of tokens.
    http::HttpConfig server = {};
    /// Secrets of the cluster. With them the API uses HTTPS and requires a token. Without them, any
    /// client may do everything.
    security::ClusterSecrets secrets = {};
    /// Returns the host names and IP addresses of this node.
    std::function<std::vector<QByteArray>()> certificateNames = {};
    std::shared_ptr<server::CertificateFiles> certificate =
        {}; ///< See server::TlsIdentity. Needs `secrets`.
};

/// Returns the clock that decides what has expired. Members must agree on that, also if the clock
/// of this node is wrong.
std::function<qint64()> clockOf(const core::Coordinator &coordinator);

/// The REST API on a server::Server. Reads go straight to the table, writes through the
/// coordinator.
///
/// Thread: one at a time.
class RestServer
{
public:
    /// The references must outlive the server.
    RestServer(const RestServerConfig &config, const table::Table &table,
               core::Coordinator &coordinator, storage::FileKeeper &file);
    ~RestServer();
    Q_DISABLE_COPY_MOVE(RestServer)

    /// Returns Busy if the port is in use and Denied if it may not be bound.
    base::Result<void> start();
    /// Stops accepting, gives requests in flight 2 s to finish, and closes. Idempotent.
    void stop();
    [[nodiscard]] quint16 port() const { return m_port; }
    /// Returns the times of all requests for single keys, batches and Redis commands so far, in
    /// microseconds.
    [[nodiscard]] base::HistogramCounts keyRequestsUs() const;
    /// Call it about every second, for `GET /v1/load`.
    void sampleLoad(qint64 memoryBytes);
    /// Returns core::ApiState::tokenWarning.
    [[nodiscard]] QByteArray tokenWarning() const;

private:
    const core::Coordinator &m_coordinator;
    base::Endpoint m_listen;
    quint16 m_port = 0;
    PrefixDeletions m_deletions;
    AllMetrics m_metrics;
    std::shared_ptr<TokenUse> m_tokens = std::make_shared<TokenUse>();
    std::shared_ptr<LoadHistory> m_load = std::make_shared<LoadHistory>();
    const http::HttpConfig m_config;
    server::Server m_server;
};

} // namespace dynakv::rest
