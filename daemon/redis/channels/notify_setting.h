// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/error.h"
#include <QByteArray>

#include <expected>

namespace dynakv::core {
struct Record;
}

/// The setting `notify-keyspace-events`. Each of its letters turns on a class of notifications.
namespace dynakv::redis {

/// The key that holds the setting, for the whole cluster.
inline constexpr char kNotifyKey[] = "redis/config/notify-keyspace-events";

/// Returns the \a flags of a client as Redis shows them, or why they are refused.
std::expected<QByteArray, Error> checkedNotifyFlags(const QByteArray &flags);
/// Returns the setting that the \a live value of kNotifyKey stands for. It may be null.
QByteArray notifyFlagsOf(const core::Record *live);
/// Returns \a flags with the classes that `A` stands for.
QByteArray expandedNotifyFlags(QByteArray flags);

} // namespace dynakv::redis
