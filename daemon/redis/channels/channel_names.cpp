// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/channels/channel_names.h"

#include "daemon/redis/protocol/command_reader.h"
#include "daemon/redis/protocol/glob.h"
#include "daemon/redis/protocol/key_space.h"

#include <algorithm>
#include <array>

namespace dynakv::redis {
namespace {

/// The events of Sentinel that tell a client about a failover. A channel is a sign and an event.
constexpr auto kSentinelEvents = std::to_array<QByteArrayView>(
    {"convert-to-slave", "elected-leader", "failover-end", "failover-end-for-timeout",
     "fix-slave-config", "odown", "reboot", "replica-reconf-done", "reset-master", "role-change",
     "sdown", "sentinel", "slave", "slave-reconf-done", "switch-master"});
/// Lettuce and node-redis also act on these.
constexpr auto kEventsWithoutSign = std::to_array<QByteArrayView>(
    {"failover-end", "failover-end-for-timeout", "fix-slave-config", "switch-master"});

bool isGranted(const QByteArray &grant, const QByteArray &key)
{
    const Args prefixes = CommandReader(grant).next().value_or(Args());
    return std::ranges::any_of(prefixes, [&key](const auto &each) { return key.startsWith(each); });
}

} // namespace

QByteArray keyOfChannel(QByteArrayView channel)
{
    return prefixOf(0).append(channel);
}

bool isChannelOfNodes(QByteArrayView channel)
{
    if (channel.startsWith('+') || channel.startsWith('-'))
        return std::ranges::count(kSentinelEvents, channel.sliced(1)) > 0;
    return channel.startsWith(kKeyspaceChannels) || channel.startsWith(kKeyeventChannels) ||
           std::ranges::count(kEventsWithoutSign, channel) > 0;
}

bool mayHearNotifications(QByteArray name, bool isPattern)
{
    const QByteArray start = isPattern ? takeLiteralStart(name) : name;
    const auto fits = [&](QByteArrayView channels) {
        return start.startsWith(channels) || (isPattern && channels.startsWith(start));
    };
    return fits(kKeyspaceChannels) || fits(kKeyeventChannels);
}

QByteArray channelGrantOf(const security::Rights &rights)
{
    static const QByteArray everything = "*1\r\n$0\r\n\r\n";
    if (rights.isUnlimited)
        return everything;
    QByteArray grant;
    appendCommand(grant, rights.writePrefixes);
    return grant;
}

Fault publishFault(const Args &args, const QByteArray &grant, qsizetype messageBytesMax)
{
    const QByteArray &channel = args[1];
    if (channel.size() > kChannelBytesMax)
        return Error(Error::Kind::RequestSize, "ERR a channel has at most 1000 bytes");
    if (args[2].size() > messageBytesMax)
        return Error(Error::Kind::ValueSize,
                     "ERR the message exceeds the maximum allowed size (--max-value-bytes)");
    if (isChannelOfNodes(channel))
        return Error(Error::Kind::Other, "ERR only the nodes of DynaKV publish on the channels of "
                                         "Sentinel and of notifications");
    if (const QByteArray key = keyOfChannel(channel); !isGranted(grant, key))
        return Error(Error::Kind::MayNotWrite,
                     "NOPERM this user has no permissions to access one of the channels used as "
                     "arguments: the token must allow changing the prefix " +
                         key.left(128));
    return {};
}

} // namespace dynakv::redis
