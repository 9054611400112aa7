// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/redis/redis_settings.h"

namespace dynakv::cli {
namespace {

/// Returns the items of the reply to \a command, or none if it fails.
QByteArrayList itemsOrNone(const RedisSource::Ask &ask, const QByteArrayList &command)
{
    constexpr qint64 kReplyBytesMax = qint64{1} << 20;
    const auto replies = ask({command}, kReplyBytesMax);
    return replies && !replies->front().isError() ? replies->front().items : QByteArrayList();
}

/// INFO has the policy also where CONFIG is refused.
QByteArray evictionAdvice(const QByteArray &info, const std::vector<int> &databases)
{
    const QByteArray policy = infoField(info, "maxmemory_policy").left(32);
    if (policy == "noeviction" || infoField(info, "maxmemory") == "0")
        return {};
    QByteArrayList commands;
    for (const int database : databases.empty() ? std::vector{0} : databases) {
        commands += "`dynakv cache " + RedisSource::prefixOf(database) +
                    (policy.startsWith("volatile-") ? " --only-expiring`" : "`");
    }
    if (policy.isEmpty())
        return "it does not tell its maxmemory-policy, which is not copied. If it evicts keys, "
               "run " +
               commands.join(" and ") + ", with --only-expiring for a volatile-* policy";
    return "its maxmemory-policy " + policy +
           " is not copied, so a full cluster refuses writes. To evict keys instead, run " +
           commands.join(" and ");
}

/// \a config is the reply to CONFIG GET.
QByteArray notificationAdvice(const QByteArrayList &config)
{
    if (config.size() != 2)
        return "it does not tell its notify-keyspace-events, which is not copied. If programs "
               "listen for notifications, send `CONFIG SET notify-keyspace-events` with the same "
               "classes to DynaKV";
    QByteArray classes = config[1].left(32);
    // Redis sends nothing without one of these two kinds of channels.
    if (!classes.contains('K') && !classes.contains('E'))
        return {};
    const qsizetype all = classes.size();
    classes.removeIf([](char letter) { return !QByteArrayView("AKEg$lshzxen").contains(letter); });
    return "its notifications are not copied. To turn them on, send `CONFIG SET "
           "notify-keyspace-events '" +
           classes + "'` to DynaKV" +
           (classes.size() < all ? ", which lacks the other classes" : "");
}

} // namespace

QByteArrayList settingsNotCopied(const RedisSource::Ask &ask, const std::vector<int> &databases)
{
    QByteArrayList clauses{evictionAdvice(itemsOrNone(ask, {"INFO"}).value(0), databases)};
    clauses += notificationAdvice(itemsOrNone(ask, {"CONFIG", "GET", "notify-keyspace-events"}));
    clauses.removeAll(QByteArray());
    return clauses;
}

} // namespace dynakv::cli
