// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/history.h"

#include <QtEndian>

#include <algorithm>

namespace dynakv::core {
namespace {

static_assert(base::api::kHiddenPrefix.size() + base::limits::kHistoryKeyBytesMax +
                  HistoryEntry::kTrailerBytes ==
              base::limits::kKeyBytesMax);

void appendBigEndian(QByteArray &bytes, quint64 number)
{
    const quint64 ordered = qToBigEndian(number);
    bytes.append(reinterpret_cast<const char *>(&ordered), sizeof ordered);
}

const HistoryRule *ruleOf(const HistoryRules &rules, QByteArrayView key)
{
    // Of two prefixes of one key, the longer one is sorted later.
    const auto rule = std::find_if(rules.rbegin(), rules.rend(),
                                   [key](const auto &each) { return key.startsWith(each.prefix); });
    return rule == rules.rend() || isHidden(key) ? nullptr : &*rule;
}

} // namespace

int keepOf(const HistoryRules &rules, QByteArrayView key)
{
    const HistoryRule *const rule = ruleOf(rules, key);
    return rule == nullptr ? 0 : rule->keep;
}

bool hasRule(const HistoryRules &rules, QByteArrayView key)
{
    return ruleOf(rules, key) != nullptr;
}

std::optional<qint64> historySinceMs(const HistoryRules &rules, QByteArrayView key)
{
    const HistoryRule *const rule = ruleOf(rules, key);
    if (rule == nullptr || rule->keep == 0)
        return std::nullopt;
    // A clock is never behind real time, so it claims too little at worst.
    return rule->sinceMs != 0 ? rule->sinceMs : Version{rule->clock}.clockMs();
}

QByteArray HistoryEntry::recordKey() const
{
    QByteArray bytes = entryPrefixOf(key);
    appendBigEndian(bytes, ~version.clock);
    appendBigEndian(bytes, ~version.writer);
    bytes.append(static_cast<char>(kind));
    appendBigEndian(bytes, static_cast<quint64>(std::max<qint64>(updatedAtMs, 0)));
    appendBigEndian(bytes, author.token);
    return bytes.append(author.name.leftJustified(base::limits::kTokenNameBytesMax, '\0', true));
}

std::optional<HistoryEntry> HistoryEntry::fromRecordKey(QByteArrayView recordKey)
{
    constexpr quint64 kYear10000Ms = 253'402'300'800'000;
    const QByteArrayView key = ownerOf(recordKey);
    if (key.size() == recordKey.size())
        return std::nullopt;
    const QByteArrayView trailer = recordKey.last(kTrailerBytes);
    const auto numberAt = [&](int at) { return qFromBigEndian<quint64>(trailer.data() + at); };
    const auto kind = static_cast<Kind>(trailer[17]);
    if (trailer[0] != '\0' || kind > Kind::Gap || numberAt(18) >= kYear10000Ms)
        return std::nullopt;
    const QByteArray name = trailer.last(base::limits::kTokenNameBytesMax).toByteArray();
    return HistoryEntry{key.toByteArray(),
                        {~numberAt(1), ~numberAt(9)},
                        kind,
                        static_cast<qint64>(numberAt(18)),
                        {numberAt(26), QByteArray(name.constData())}};
}

QByteArray entryPrefixOf(QByteArrayView key)
{
    QByteArray prefix;
    prefix.reserve(base::api::kHiddenPrefix.size() + key.size() + HistoryEntry::kTrailerBytes);
    prefix.append(base::api::kHiddenPrefix).append(key).append('\0');
    return prefix;
}

} // namespace dynakv::core
