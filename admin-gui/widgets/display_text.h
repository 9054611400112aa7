// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QString>

#include <optional>

/// Converts keys, sizes and times to text for the screen.
namespace dynakv::admin {

/// Translates a text outside of a class.
QString tr(const char *text);
/// Returns \a key as readable text on one line. Doubles backslashes and writes unreadable bytes as
/// `\xHH`, so that two different keys never look the same.
QString displayKey(const QByteArray &key);

/// Returns \a text escaped for a tool tip, because Qt would treat some texts as markup.
QString toolTipOf(const QString &text);

/// Converts the text of displayKey() back to the key. Returns nothing if \a text contains another
/// escape than `\\` or `\xHH`.
std::optional<QByteArray> keyFromDisplay(const QString &text);

/// Returns a size such as `312 B`, `1.2 KiB` or `1.0 MiB`.
QString displaySize(qint64 bytes);
/// Returns a share such as `12 %`, rounded up, or a dash if it is not known.
QString displayShare(const std::optional<qint64> &permille);
QString displayCount(qint64 count);
/// Returns \a one for a count of 1, otherwise \a many with the count as `%1`.
QString displayCount(qint64 count, const QString &one, const QString &many);
/// Returns `1 key`, `12 keys` or `about 3,000 keys`.
QString displayKeyCount(qint64 count, bool isEstimated = false);
/// Returns a message of a node or of the client with a capital letter and a full stop.
QString displaySentence(const QByteArray &message);
/// Rounds an estimate to two digits, because more digits would make it look exact.
qint64 roundedEstimate(qint64 count);
/// Returns an estimate such as `~340`, `~84 k` or `~1.2 M`.
QString displayEstimate(qint64 count);
/// Returns a duration in its two largest units, such as `45 s`, `2 h` or `3 d 4 h`.
QString displayDuration(qint64 seconds);
/// Returns the time from \a nowMs to \a thenMs in the form of displayDuration().
QString displayTimeLeft(qint64 thenMs, qint64 nowMs);
/// Returns `just now`, a text such as `5 min ago`, or the local date.
QString displayAge(qint64 thenMs, qint64 nowMs);
/// Returns the local date and time to the second.
QString displayTime(qint64 unixMs);

} // namespace dynakv::admin
