// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayView>

#include <optional>

/// The keys of the Redis database N begin with `redis/N/`.
namespace dynakv::base::api {

inline constexpr int kRedisDatabases = 16;

/// Returns the database that \a key belongs to, or nothing.
inline std::optional<std::size_t> redisDatabaseOf(QByteArrayView key)
{
    if (key.size() < 8 || !key.startsWith("redis/"))
        return std::nullopt;
    if (key[7] == '/' && key[6] >= '0' && key[6] <= '9')
        return key[6] - '0';
    if (key.size() > 8 && key[8] == '/' && key[6] == '1' && key[7] >= '0' && key[7] <= '5')
        return 10 + key[7] - '0';
    return std::nullopt;
}

} // namespace dynakv::base::api
