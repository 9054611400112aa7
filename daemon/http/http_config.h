// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/head_parser.h"
#include "daemon/http/host_rule.h"
#include "daemon/server/server_config.h"

#include <utility>
#include <vector>

namespace dynakv::http {

/// The largest body of a request.
struct BodyLimit
{
    qsizetype bytesMax = qsizetype{2} << 20;
    QByteArray excess = "The body is too large."; ///< What a client with a larger one is told.
};

/// The settings of the server, and those that only HTTP needs.
struct HttpConfig : server::ServerConfig
{
    HeadLimits head = {};
    HostRule hosts = {};
    std::vector<QByteArray> openPaths = {};   ///< Paths that need no token.
    std::vector<QByteArray> eventsPaths = {}; ///< The paths that send server-sent events.
    BodyLimit body = {};
    std::vector<std::pair<QByteArray, BodyLimit>> bodyOf = {}; ///< Paths with another limit.
};

} // namespace dynakv::http
