// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/rest_server.h"

#include "daemon/http/site.h"
#include "daemon/rest/api_service.h"
#include "daemon/rest/request_options.h"
#include "daemon/table/table.h"
#include "shared/base/monotonic_clock.h"

#include <QDateTime>
#include <QSysInfo>

#include <algorithm>
#include <chrono>

namespace dynakv::rest {
namespace {

/// Space for the JSON around a value.
constexpr qsizetype kEnvelopeBytesMax = 64 * 1024;

qint64 currentWallMs()
{
    return QDateTime::currentMSecsSinceEpoch();
}

bool mayHaveWrongClock(const core::ClusterView &view)
{
    return view.readiness != core::Readiness::Ready ||
           view.ownProblem(core::ProblemKind::NoMajority) != nullptr ||
           view.ownProblem(core::ProblemKind::ClockWrong) != nullptr;
}

http::HttpConfig serverConfigOf(const RestServerConfig &config,
                                const core::Coordinator &coordinator, TokenUse &tokens)
{
    http::HttpConfig server = config.server;
    server.hosts.names.push_back(QSysInfo::machineHostName().toUtf8());
    server.openPaths = {"/livez", "/readyz"}; // For load balancers.
    server.eventsPaths = {"/v1/watch", "/v1/channels"};
    if (!config.secrets.empty()) {
        server.tls = std::make_shared<server::TlsIdentity>(
            config.secrets.front(), config.certificateNames, [] { return currentWallMs() / 1000; },
            config.certificate);
        (void)server.tls->context(); // Makes the certificate now, so that no client waits for it.
        server.isRevoked = [&coordinator](quint64 token) {
            return token != 0 && core::isRevoked(coordinator.clusterView()->revokedTokens, token);
        };
        server.wallMs = clockOf(coordinator);
        server.rightsOf = [verifier = security::TokenVerifier(config.secrets),
                           isRevoked = server.isRevoked,
                           wallMs = server.wallMs](QByteArrayView token) mutable {
            auto rights = verifier.rightsOf(token, wallMs() / 1000);
            return rights && isRevoked(rights->id) ? nullptr : rights;
        };
        server.whenUsed = [&tokens, wallMs = server.wallMs](const security::Rights &token) {
            tokens.add(token, wallMs() / 1000);
        };
        server.faultOf = [&coordinator, verifier = security::TokenVerifier(config.secrets),
                          isRevoked = server.isRevoked,
                          whenUsed = server.whenUsed](QByteArrayView token) mutable {
            const auto rights = verifier.rightsOf(token, 0);
            if (!rights)
                return server::TokenFault::Invalid;
            if (isRevoked(rights->id))
                return server::TokenFault::Revoked;
            whenUsed(*rights); // The warning about this token must not end when it expires.
            return mayHaveWrongClock(*coordinator.clusterView()) ? server::TokenFault::InDoubt
                                                                 : server::TokenFault::Expired;
        };
        // The token protects better than the host check: another web site can make a browser send
        // requests, but not with the token.
        server.hosts.isOff = true;
    }
    const qsizetype valueBytesMax = config.api.valueBytesMax;
    server.body = {valueBytesMax + kEnvelopeBytesMax, valueTooLargeText(valueBytesMax)};
    server.bodyOf = {{"/v1/batch",
                      {base::limits::kBatchBytesMax,
                       "A batch has at most " + QByteArray::number(base::limits::kBatchBytesMax) +
                           " bytes; send several."}},
                     {"/v1/redis",
                      {base::limits::kBatchBytesMax,
                       "Redis commands have at most " +
                           QByteArray::number(base::limits::kBatchBytesMax) + " bytes together."}}};
    return server;
}

/// Watches never end, so they must leave connections for other requests and for health checks.
ApiSettings settingsOf(const RestServerConfig &config)
{
    ApiSettings settings = config.api;
    settings.watchesMax = std::max<qint64>(qint64{config.server.connectionsMax} * 7 / 8, 1);
    return settings;
}

} // namespace

std::function<qint64()> clockOf(const core::Coordinator &coordinator)
{
    return [&coordinator] {
        return coordinator.clusterView()->clock.at({base::monotonicMs(), currentWallMs()});
    };
}

RestServer::RestServer(const RestServerConfig &config, const table::Table &table,
                       core::Coordinator &coordinator, storage::FileKeeper &file)
    : m_coordinator(coordinator)
    , m_listen(config.listen)
    , m_deletions(table, coordinator, clockOf(coordinator))
    , m_config(serverConfigOf(config, coordinator, *m_tokens))
    , m_server(m_config)
{
    for (int i = 0; i < std::max(config.threads, 1); ++i)
        m_metrics.threads.push_back(std::make_shared<HttpMetrics>());
    for (const auto &metrics : m_metrics.threads) {
        const ApiContext context{table,
                                 coordinator,
                                 file,
                                 m_deletions,
                                 clockOf(coordinator),
                                 settingsOf(config),
                                 metrics,
                                 m_metrics,
                                 config.server.memory,
                                 m_tokens,
                                 m_load};
        m_server.addThread(metrics->connections, [this, context](server::Worker &worker,
                                                                 auto path) {
            return http::Site::make(worker, m_config,
                                    std::make_shared<ApiService>(context, worker, std::move(path)));
        });
    }
}

RestServer::~RestServer()
{
    stop();
}

base::Result<void> RestServer::start()
{
    const auto bound = m_server.start(m_listen);
    if (!bound)
        return bound.error();
    m_port = *bound;
    return {};
}

void RestServer::stop()
{
    m_server.stop();
    m_deletions.stop();
}

base::HistogramCounts RestServer::keyRequestsUs() const
{
    base::HistogramCounts us = m_metrics.redisUs();
    for (const Route &route : routes()) {
        if (QByteArrayView(route.path).startsWith("/key") || route.handler == postBatch)
            us += m_metrics.tookUs(endpointIndexOf(&route));
    }
    return us;
}

void RestServer::sampleLoad(qint64 memoryBytes)
{
    const qint64 errors = m_metrics.sum([](const HttpMetrics &thread) {
        const server::Activity &activity = thread.connections.activity;
        return activity.responses(server::Port::Http).errors +
               activity.responses(server::Port::Second).errors;
    });
    m_load->add(base::monotonicMs(), clockOf(m_coordinator)(), {keyRequestsUs(), errors},
                memoryBytes);
}

QByteArray RestServer::tokenWarning() const
{
    return m_tokens->warning(clockOf(m_coordinator)() / 1000,
                             m_coordinator.clusterView()->revokedTokens);
}

} // namespace dynakv::rest
