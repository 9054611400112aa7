// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/rest/router.h"
#include "tests/daemon/rest/api_fixture.h"

#include <QObject>

#include <memory>

namespace dynakv::test {

/// Base class for tests that call the request handlers directly. The table is real, but the node is
/// a fake.
class ApiTest : public QObject
{
    Q_OBJECT
protected:
    static constexpr qint64 kNowMs = 1'650'000'000'000;
    static constexpr qsizetype kValueBytesMax = 1000;

    [[nodiscard]] http::HttpResponse get(const QByteArray &target);
    [[nodiscard]] http::HttpResponse response(const http::HttpRequest &request);
    [[nodiscard]] rest::Pending<core::WriteRequest> write(const http::HttpRequest &request);
    static http::HttpRequest request(http::Method method, const QByteArray &target);
    static http::HttpRequest put(const QByteArray &target, const QByteArray &body,
                                 const QByteArray &contentType = "application/json");
    void store(const QByteArray &key, const QByteArray &value, const QByteArray &contentType = {},
               qint64 expiresAtMs = 0);

    std::unique_ptr<ApiFixture> m_api;
    quint64 m_clock = 0;

private Q_SLOTS:
    void init();
    void cleanup() { m_api.reset(); }
};

} // namespace dynakv::test
