// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <vector>

namespace dynakv::base::api {

/// How often a node has refused something that Redis would have done, since its start.
struct RedisRefusal
{
    static constexpr qsizetype kKindBytesMax = 40;

    /// A missing command in upper case, such as `CLIENT LIST`, or a reason, such as `value_size`.
    QByteArray kind = {};
    qint64 count = 0;
    bool operator==(const RedisRefusal &) const = default;
};
using RedisRefusals = std::vector<RedisRefusal>;

/// The limit for the kinds that a node tells other members.
inline constexpr std::size_t kRedisRefusalKindsMax = 32;

} // namespace dynakv::base::api
