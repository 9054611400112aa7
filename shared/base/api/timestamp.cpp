// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/timestamp.h"

#include <algorithm>
#include <chrono>
#include <optional>

namespace dynakv::base::api {
namespace {

namespace chrono = std::chrono;
using chrono::milliseconds;

constexpr qint64 kTimestampMsMax = 253'402'300'799'999; // 9999-12-31T23:59:59.999Z

/// Returns whether \a text has the \a form, in which 0 stands for any digit and a letter for both
/// of its cases.
bool hasForm(QByteArrayView text, QByteArrayView form)
{
    return std::ranges::equal(text, form, [](char c, char wanted) {
        return wanted == '0' ? c >= '0' && c <= '9'
                             : c == wanted || (wanted >= 'A' && c == wanted - 'A' + 'a');
    });
}

int numberOf(QByteArrayView digits)
{
    int number = 0;
    for (const char c : digits)
        number = 10 * number + (c - '0');
    return number;
}

/// Reads `hh:mm`.
std::optional<chrono::minutes> minutesOf(QByteArrayView text)
{
    if (!hasForm(text, "00:00") || numberOf(text.first(2)) > 23 || numberOf(text.last(2)) > 59)
        return std::nullopt;
    return chrono::minutes(60 * numberOf(text.first(2)) + numberOf(text.last(2)));
}

/// Reads what can follow the seconds: nothing, or a point and up to nine digits, which are rounded.
std::optional<milliseconds> fractionOf(QByteArrayView text)
{
    constexpr QByteArrayView kLongest(".000000000");
    if (text.size() == 1 || !hasForm(text, kLongest.first(std::min(text.size(), kLongest.size()))))
        return std::nullopt;
    int tenthsOfMs = 0;
    for (qsizetype i = 1; i <= 4; ++i)
        tenthsOfMs = 10 * tenthsOfMs + (i < text.size() ? text[i] - '0' : 0);
    return milliseconds((tenthsOfMs + 5) / 10);
}

/// QDateTime would take longer for this than all other work on a listed key.
std::optional<milliseconds> timeOf(QByteArrayView text)
{
    constexpr QByteArrayView kStart("0000-00-00T00:00:00");
    const bool isUtc = text.endsWith('Z') || text.endsWith('z');
    const qsizetype zoneAt = text.size() - (isUtc ? 1 : 6);
    if (zoneAt < kStart.size() || !hasForm(text.first(kStart.size()), kStart) ||
        !(isUtc || text[zoneAt] == '+' || text[zoneAt] == '-'))
        return std::nullopt;
    const chrono::year_month_day date(
        chrono::year(numberOf(text.first(4))),
        chrono::month(static_cast<unsigned>(numberOf(text.sliced(5, 2)))),
        chrono::day(static_cast<unsigned>(numberOf(text.sliced(8, 2)))));
    const auto minutes = minutesOf(text.sliced(11, 5));
    const chrono::seconds seconds(numberOf(text.sliced(17, 2)));
    const auto fraction = fractionOf(text.first(zoneAt).sliced(kStart.size()));
    const auto offset = isUtc ? chrono::minutes(0) : minutesOf(text.sliced(zoneAt + 1));
    if (!date.ok() || date.year() == chrono::year(0) || !minutes || seconds.count() > 59 ||
        !fraction || !offset)
        return std::nullopt;
    return milliseconds(chrono::sys_days(date).time_since_epoch()) + *minutes + seconds +
           *fraction + (text[zoneAt] == '-' ? *offset : -*offset);
}

} // namespace

QByteArray toTimestamp(qint64 unixMs)
{
    const milliseconds time(std::clamp<qint64>(unixMs, 0, kTimestampMsMax));
    const auto days = chrono::floor<chrono::days>(time);
    const chrono::year_month_day date{chrono::sys_days(days)};
    const chrono::hh_mm_ss clock(time - days);
    QByteArray text("0000-00-00T00:00:00.000Z");
    const auto putBefore = [start = text.data()](int end, qint64 number) {
        for (; number > 0; number /= 10)
            start[--end] = static_cast<char>('0' + number % 10);
    };
    putBefore(4, static_cast<int>(date.year()));
    putBefore(7, static_cast<unsigned>(date.month()));
    putBefore(10, static_cast<unsigned>(date.day()));
    putBefore(13, clock.hours().count());
    putBefore(16, clock.minutes().count());
    putBefore(19, clock.seconds().count());
    putBefore(23, clock.subseconds().count());
    return text;
}

Result<qint64> timestampFromText(QByteArrayView text)
{
    if (const auto time = timeOf(text))
        return qint64{time->count()};
    return Error{ErrorCode::Invalid,
                 "'" + text.first(std::min<qsizetype>(text.size(), 64)).toByteArray() +
                     "' is not a timestamp; use RFC 3339, for example 2026-01-31T12:00:00.000Z"};
}

QByteArray durationText(qint64 ms)
{
    const qint64 seconds = std::max<qint64>(ms, 0) / 1000;
    if (seconds < 120)
        return QByteArray::number(seconds) + " s";
    if (seconds < 7200)
        return QByteArray::number(seconds / 60) + " min";
    if (seconds < 48 * 3600)
        return QByteArray::number(seconds / 3600) + " h";
    return QByteArray::number(seconds / 86'400) + " d";
}

} // namespace dynakv::base::api
