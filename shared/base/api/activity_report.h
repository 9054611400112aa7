// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <vector>

/// The responses of `GET /v1/load`, `GET /v1/slow` and `GET /v1/clients`.
namespace dynakv::base::api {

/// What a node has done in the seconds before `atMs`.
struct LoadSample
{
    static constexpr qint64 kEveryMs = 5000;
    static constexpr qint64 kKeptMs = 3'600'000;

    qint64 atMs = 0;
    double requestsPerSecond = 0;
    double errorsPerSecond = 0;
    qint64 p50Us = 0;
    qint64 p99Us = 0;
    qint64 memoryBytes = 0;
};

struct SlowRequest
{
    qint64 atMs = 0;
    qint64 tookUs = 0;
    QByteArray command = {}; ///< A Redis command, or a method and a route.
    QByteArray script = {};
    QByteArray key = {};
    QByteArray cause = {}; ///< What it has waited for.
    QByteArray client = {};
    QByteArray clientName = {};
    QByteArray node = {};
};

/// A connection to a Redis port.
struct ConnectedClient
{
    QByteArray address = {};
    QByteArray node = {}; ///< The address that it has connected to.
    QByteArray name = {};
    QByteArray user = {};
    QByteArray library = {};
    QByteArray command = {}; ///< Its last one.
    QByteArray state = {};
    qint64 ageSeconds = 0;
    qint64 idleSeconds = 0;
};

struct ConnectedClients
{
    qint64 count = 0; ///< Also those beyond the limit of the request.
    std::vector<ConnectedClient> clients = {};
};

} // namespace dynakv::base::api
