// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/channels/notify_setting.h"

#include "daemon/core/data/record.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

constexpr qsizetype kNotifyFlagsMax = 64;
constexpr char kClassesOfA[] = "g$lshzxetd";
constexpr char kKnownFlags[] = "g$lshzxetdnKEm";
/// Streams, modules and reads of missing keys. `A` is fine, since no key has those types.
constexpr char kUnsentClasses[] = "tdm";

bool isAmong(char letter, QByteArrayView letters)
{
    return letters.contains(letter);
}

bool isUnsentClass(char letter)
{
    return isAmong(letter, kUnsentClasses);
}

/// Returns those \a flags that have an effect, in the order of Redis.
QByteArray normalNotifyFlags(const QByteArray &flags)
{
    const QByteArray given = expandedNotifyFlags(flags);
    QByteArray normal = kKnownFlags;
    normal.removeIf([&given](char letter) { return !given.contains(letter); });
    return normal.replace(kClassesOfA, "A").removeIf(isUnsentClass);
}

bool hasOnlyKnownFlags(const QByteArray &flags)
{
    return flags.size() <= kNotifyFlagsMax && std::ranges::all_of(flags, [](char letter) {
               return letter == 'A' || isAmong(letter, kKnownFlags);
           });
}

} // namespace

QByteArray expandedNotifyFlags(QByteArray flags)
{
    return flags.replace('A', kClassesOfA);
}

std::expected<QByteArray, Error> checkedNotifyFlags(const QByteArray &flags)
{
    if (!hasOnlyKnownFlags(flags))
        return std::unexpected("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
    const QByteArray normal = normalNotifyFlags(flags);
    if (flags.contains('m') || (!normal.contains('A') && std::ranges::any_of(flags, isUnsentClass)))
        return std::unexpected(Error(Error::Kind::Notifications,
                                     "DynaKV sends no notifications of the classes t, d and m"));
    return normal;
}

/// A client of REST may have changed the key.
QByteArray notifyFlagsOf(const core::Record *live)
{
    return live != nullptr && hasOnlyKnownFlags(live->value) ? normalNotifyFlags(live->value) : "";
}

} // namespace dynakv::redis
