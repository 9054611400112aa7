// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/resp.h"
#include "shared/security/access_token.h"

/// What the name of a channel means, and who may use it.
namespace dynakv::redis {

inline constexpr qsizetype kChannelBytesMax = 1000;
inline constexpr char kKeyspaceChannels[] = "__keyspace@";
inline constexpr char kKeyeventChannels[] = "__keyevent@";

/// Returns the key whose rights hold for \a channel.
QByteArray keyOfChannel(QByteArrayView channel);
/// Returns whether only the nodes publish on \a channel: the events of Sentinel, and the
/// notifications. Any token may subscribe to it.
bool isChannelOfNodes(QByteArrayView channel);
/// Returns whether a notification could match a subscription.
bool mayHearNotifications(QByteArray name, bool isPattern);

/// Returns what \a rights allow to publish, in a form that can travel with a script. Never empty.
QByteArray channelGrantOf(const security::Rights &rights);
/// Returns why the command PUBLISH with \a args is refused, or nothing.
Fault publishFault(const Args &args, const QByteArray &grant, qsizetype messageBytesMax);

} // namespace dynakv::redis
