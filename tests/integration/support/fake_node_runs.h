// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"
#include "tests/shared/client/fake_node.h"
#include "tests/support/daemon_process.h"

#include <QJsonDocument>

/// Runs `dynakv` with fake nodes.
namespace dynakv::test {

inline QByteArray nodeResponse(int status, const QByteArray &body, const QByteArray &headers = {})
{
    return FakeNode::response(status, body, "X-Request-Id: 1\r\n" + headers);
}

/// Runs \a line with fake nodes, which need the event loop of this thread.
inline ExitResult runWithFakes(const QByteArray &line, const QString &directory)
{
    const auto command = startClient(QProcess::splitCommand(QString::fromLatin1(line)), directory);
    if (!waitUntil([&] { return command->state() == QProcess::NotRunning; }, 60'000))
        return {};
    return {command->exitCode(), command->readAllStandardOutput(), command->readAllStandardError()};
}

/// Returns a fake node that reports \a status, and begins an endless answer to other requests.
inline FakeNode::Handler nodeWith(const base::api::ClusterStatus &status,
                                  const QByteArray &stream = {})
{
    return [=](const FakeRequest &request) -> QByteArray {
        if (request.target.startsWith("/v1/cluster"))
            return nodeResponse(200, toJson(status));
        return "HTTP/1.1 200 OK\r\nX-Request-Id: 1\r\nContent-Length: 9999\r\n\r\n" + stream;
    };
}

} // namespace dynakv::test
