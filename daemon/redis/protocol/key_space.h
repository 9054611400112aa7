// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/redis_databases.h"

#include <QByteArray>

/// Where the keys of Redis clients are in the store.
namespace dynakv::redis {

inline constexpr int kDatabases = base::api::kRedisDatabases;
/// A loaded script is stored under this prefix and its SHA-1.
inline constexpr char kScriptsPrefix[] = "redis/scripts/";
/// A script or transaction without a key runs at the home of this key, and cannot change it.
inline constexpr const char *kNoKey = kScriptsPrefix;

inline QByteArray prefixOf(int database)
{
    return "redis/" + QByteArray::number(database) + '/';
}

/// Returns the name that a client uses for the stored \a key.
inline QByteArrayView nameOf(QByteArrayView key)
{
    return key.sliced(key.indexOf('/', key.indexOf('/') + 1) + 1);
}

} // namespace dynakv::redis
