// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"
#include "shared/base/endpoint.h"

#include <optional>

/// What a REST client needs to know about the port for Redis clients.
namespace dynakv::client {

/// Returns the address of a Redis port, if a member has one. Prefers \a source, the node that sent
/// the \a status.
std::optional<base::Endpoint> redisAddressOf(const base::api::ClusterStatus &status,
                                             const base::Endpoint &source);

/// Returns the URL with which a Redis client uses a protected cluster.
QByteArray redisUrlOf(const base::Endpoint &address, const QByteArray &token);

/// Says which port to use, if the \a answer to an HTTP request is an error of Redis. Returns an
/// empty text for any other answer.
QByteArray redisPortFault(const QByteArray &answer);

} // namespace dynakv::client
