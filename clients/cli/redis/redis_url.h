// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/endpoint.h"
#include "shared/base/result.h"

#include <optional>

namespace dynakv::cli {

/// The parts of `redis[s]://[USER][:PASSWORD]@HOST[:PORT][/DATABASE][?QUERY]`, or of
/// `valkey[s]://`.
struct RedisUrl
{
    base::Endpoint server = {};
    bool usesTls = false;
    QByteArray user = {};
    QByteArray password = {};
    std::optional<int> database = {}; ///< Nothing: all databases.
};

/// Returns whether \a text begins with any scheme. Such a text can contain a password.
bool hasUrlScheme(const QByteArray &text);

/// Parses \a text, and uses \a defaultPassword if it has no password. If both lack one, a single
/// word before the `@` is the password, as in redis-cli. An error never quotes \a text.
base::Result<RedisUrl> parseRedisUrl(const QByteArray &text, const QByteArray &defaultPassword);

} // namespace dynakv::cli
