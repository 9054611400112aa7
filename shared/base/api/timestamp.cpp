// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/timestamp.h"

#include <QDateTime>
#include <QRegularExpression>

#include <algorithm>
#include <chrono>
#include <cstdio>

namespace dynakv::base::api {
namespace {

namespace chrono = std::chrono;
using chrono::milliseconds;

constexpr qint64 kTimestampMsMax = 253'402'300'799'999; // 9999-12-31T23:59:59.999Z

} // namespace

QByteArray toTimestamp(qint64 unixMs)
{
    const milliseconds time(std::clamp<qint64>(unixMs, 0, kTimestampMsMax));
    const auto days = chrono::floor<chrono::days>(time);
    const chrono::year_month_day date{chrono::sys_days(days)};
    const chrono::hh_mm_ss clock(time - days);
    char text[32] = {};
    const int length = std::snprintf(
        text, sizeof text, "%04d-%02u-%02uT%02d:%02d:%02d.%03dZ", static_cast<int>(date.year()),
        static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
        static_cast<int>(clock.hours().count()), static_cast<int>(clock.minutes().count()),
        static_cast<int>(clock.seconds().count()), static_cast<int>(clock.subseconds().count()));
    return QByteArray(text, length);
}

Result<qint64> timestampFromText(QByteArrayView text)
{
    // Qt also reads forms of ISO 8601 that RFC 3339 forbids, such as a time without a zone.
    static const QRegularExpression form(
        QStringLiteral(R"(^[-\d]{10}T(?!24)[:\d]{8}(\.\d{1,9})?(Z|[-+]\d\d:\d\d)\z)"));
    const QString upper = QString::fromLatin1(text).toUpper();
    const QDateTime time = QDateTime::fromString(upper, Qt::ISODateWithMs);
    if (!time.isValid() || !form.match(upper).hasMatch())
        return {ErrorCode::Invalid,
                "'" + text.first(std::min<qsizetype>(text.size(), 64)).toByteArray() +
                    "' is not a timestamp; use RFC 3339, for example 2026-01-31T12:00:00.000Z"};
    return time.toMSecsSinceEpoch();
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
