// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>

namespace dynakv::base::api {

/// Formats Unix milliseconds as an RFC 3339 timestamp in UTC, always with milliseconds:
/// `2026-01-31T23:59:59.999Z`. Clamps the time to the years 1970 to 9999.
QByteArray toTimestamp(qint64 unixMs);

/// Parses an RFC 3339 timestamp with up to nine fraction digits, but no leap second. Returns Unix
/// milliseconds.
Result<qint64> timestampFromText(QByteArrayView text);

/// Returns a duration in one unit: `5 s`, `12 min`, `3 h` or `9 d`.
QByteArray durationText(qint64 ms);

} // namespace dynakv::base::api
