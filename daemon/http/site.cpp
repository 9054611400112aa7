// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/site.h"

#include "daemon/http/connection.h"

#include <QRandomGenerator>

#include <ctime>

namespace dynakv::http {

base::Result<std::unique_ptr<server::Protocol>>
Site::make(server::Worker &worker, const HttpConfig &config, std::shared_ptr<Service> service)
{
    auto router = Router::make(service->rules());
    if (!router)
        return base::Error{base::ErrorCode::Io,
                           "cannot open a socket; raise the limit on open files"};
    return std::make_unique<Site>(worker, config, std::move(service), std::move(router));
}

Site::Site(server::Worker &worker, HttpConfig config, std::shared_ptr<Service> service,
           std::unique_ptr<Router> router)
    : m_worker(worker)
    , m_config(std::move(config))
    , m_service(std::move(service))
    , m_router(std::move(router))
    , m_requestIdSeed(static_cast<std::size_t>(QRandomGenerator::system()->generate64()) | 1)
{
}

void Site::adopt(qintptr descriptor)
{
    auto *const connection = new Connection(descriptor, *this);
    if (!m_worker.admit(*connection))
        connection->close();
}

QByteArrayView Site::httpDate()
{
    const auto seconds = static_cast<qint64>(std::time(nullptr));
    if (seconds != m_dateSeconds) {
        m_dateSeconds = seconds;
        m_date = toHttpDate(seconds);
    }
    return m_date;
}

/// A plain counter would tell unauthenticated clients how many requests this node gets.
QByteArray Site::nextRequestId()
{
    ++m_requestCount;
    const quint64 hash = qHashBits(&m_requestCount, sizeof(m_requestCount), m_requestIdSeed);
    return QByteArray::number(hash, 16).rightJustified(16, '0');
}

} // namespace dynakv::http
