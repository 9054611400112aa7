// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/http_config.h"
#include "daemon/http/service.h"
#include "daemon/server/protocol.h"
#include "daemon/server/worker.h"
#include "shared/base/result.h"

namespace dynakv::http {

/// HTTP on one thread of a server: it makes a Connection for each client, and has what those share.
///
/// Thread: the worker's.
class Site final : public server::Protocol
{
public:
    /// Fails if the system has no socket left for the Router.
    static base::Result<std::unique_ptr<server::Protocol>>
    make(server::Worker &worker, const HttpConfig &config, std::shared_ptr<Service> service);
    Site(server::Worker &worker, HttpConfig config, std::shared_ptr<Service> service,
         std::unique_ptr<Router> router);

    void adopt(qintptr descriptor) override;
    void stopping() override { m_service->stopping(); }

    [[nodiscard]] server::Worker &worker() const { return m_worker; }
    [[nodiscard]] const HttpConfig &config() const { return m_config; }
    [[nodiscard]] Service &service() { return *m_service; }
    [[nodiscard]] Router &router() { return *m_router; }
    [[nodiscard]] QByteArrayView httpDate();
    QByteArray nextRequestId();

private:
    server::Worker &m_worker;
    const HttpConfig m_config;
    const std::shared_ptr<Service> m_service;
    const std::unique_ptr<Router> m_router;
    qint64 m_dateSeconds = -1;
    QByteArray m_date = {};
    const std::size_t m_requestIdSeed;
    quint64 m_requestCount = 0;
};

} // namespace dynakv::http
