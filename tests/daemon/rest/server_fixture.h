// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/rest/rest_server.h"
#include "daemon/table/table.h"
#include "tests/daemon/rest/fake_coordinator.h"
#include "tests/daemon/rest/fake_file_keeper.h"
#include "tests/daemon/rest/raw_client.h"

#include <QDateTime>

#include <functional>

namespace dynakv::test {

inline rest::RestServerConfig withServer(const std::function<void(http::HttpConfig &)> &change)
{
    rest::RestServerConfig config;
    change(config.server);
    return config;
}

/// Returns the same with TLS, but without tokens, so that the same requests get the same responses.
inline rest::RestServerConfig encrypted(rest::RestServerConfig config,
                                        std::shared_ptr<server::CertificateFiles> files = {})
{
    config.server.tls = std::make_shared<server::TlsIdentity>(
        security::ClusterSecret::generate(), [] { return std::vector<QByteArray>{"localhost"}; },
        [] { return QDateTime::currentSecsSinceEpoch(); }, std::move(files));
    return config;
}

/// A real RestServer on its own port, with a real table and a fake node.
struct ServerFixture
{
    static constexpr quint64 kBoot = 0xb007;

    explicit ServerFixture(rest::RestServerConfig config = {})
        : server(withAddress(std::move(config)), table, coordinator, file)
    {
        table.startChanges(kBoot, 0);
        isUp = server.start().has_value();
    }

    static rest::RestServerConfig withAddress(rest::RestServerConfig config)
    {
        config.listen = {"127.0.0.1", 0};
        config.api.programVersion = "1.2.3";
        return isEncrypted() ? encrypted(std::move(config)) : config;
    }

    /// Stores a value in the table, like a write from another node.
    void put(const QByteArray &key, const QByteArray &value, const QByteArray &contentType = {},
             qint64 expiresAtMs = 0)
    {
        table.apply(core::Record{
            key, core::RecordKind::Value, {++clock, 0xab}, expiresAtMs, contentType, {}, value});
    }

    /// Sends a request on a new connection and returns the response.
    [[nodiscard]] RawResponse ask(const QByteArray &request) const
    {
        return RawClient(server.port()).ask(request);
    }

    table::Table table = {};
    quint64 clock = quint64{1'600'000'000'000} << 16;
    FakeCoordinator coordinator{table};
    FakeFileKeeper file = {};
    rest::RestServer server;
    bool isUp = false;
};

} // namespace dynakv::test
