// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/widgets/display_text.h"

#include <QCoreApplication>
#include <QDateTime>
#include <QLocale>

#include <algorithm>
#include <utility>

namespace dynakv::admin {
namespace {

/// Returns the length of the UTF-8 sequence at \a at, or 1 if no valid one begins there.
qsizetype sequenceLength(QByteArrayView bytes, qsizetype at)
{
    const auto lead = static_cast<unsigned char>(bytes[at]);
    const qsizetype length = lead < 0x80 ? 1 : lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4;
    const bool isWhole = at + length <= bytes.size() && bytes.sliced(at, length).isValidUtf8();
    return isWhole ? length : 1;
}

bool isReadable(char32_t point)
{
    if (point == 0xFEFF || point == 0x2028 || point == 0x2029)
        return false;
    // Characters that change the direction of text could make two keys look the same.
    const bool turnsDirection = (point >= 0x200B && point <= 0x200F) ||
                                (point >= 0x202A && point <= 0x202E) ||
                                (point >= 0x2066 && point <= 0x2069);
    return QChar::isPrint(point) && !turnsDirection;
}

} // namespace

QString tr(const char *text)
{
    return QCoreApplication::translate("Admin", text);
}

QString displayKey(const QByteArray &key)
{
    QString text;
    text.reserve(key.size());
    for (qsizetype at = 0; at < key.size();) {
        const qsizetype length = sequenceLength(key, at);
        const QByteArrayView bytes = QByteArrayView(key).sliced(at, length);
        at += length;
        if (bytes.front() == '\\') {
            text += QLatin1String("\\\\");
            continue;
        }
        const bool isUtf8 = bytes.isValidUtf8() && bytes != "\xEF\xBB\xBF";
        const QString character = isUtf8 ? QString::fromUtf8(bytes) : QString();
        const auto points = character.toUcs4();
        if (points.size() == 1 && isReadable(points.first()))
            text += character;
        else
            for (const char byte : bytes)
                text += QLatin1String("\\x") + QLatin1String(QByteArray(1, byte).toHex());
    }
    return text;
}

QString toolTipOf(const QString &text)
{
    return text.isEmpty()
               ? QString()
               : QStringLiteral("<p style='white-space:pre-wrap'>%1</p>").arg(text.toHtmlEscaped());
}

std::optional<QByteArray> keyFromDisplay(const QString &text)
{
    const QByteArray typed = text.toUtf8();
    QByteArray key;
    for (qsizetype at = 0; at < typed.size(); ++at) {
        if (typed[at] != '\\' || typed.mid(++at, 1) == "\\") {
            key += typed[at];
            continue;
        }
        const QByteArray byte = QByteArray::fromHex(typed.mid(at + 1, 2));
        if (typed.mid(at, 1) != "x" || byte.isEmpty() ||
            byte.toHex() != typed.mid(at + 1, 2).toLower())
            return std::nullopt;
        key += byte;
        at += 2;
    }
    return key;
}

QString displaySize(qint64 bytes)
{
    if (bytes < 1024)
        return tr("%1 B").arg(bytes);
    static constexpr const char *kUnits[] = {"KiB", "MiB", "GiB", "TiB", "PiB"};
    double size = static_cast<double>(bytes) / 1024.0;
    std::size_t unit = 0;
    while (size >= 1023.95 && unit + 1 < std::size(kUnits)) {
        size /= 1024.0;
        ++unit;
    }
    return QLocale().toString(size, 'f', 1) + QLatin1Char(' ') + QLatin1String(kUnits[unit]);
}

QString displayShare(const std::optional<qint64> &permille)
{
    return permille ? tr("%1 %").arg((*permille + 9) / 10) : QStringLiteral("–");
}

QString displayCount(qint64 count)
{
    return QLocale().toString(count);
}

QString displayCount(qint64 count, const QString &one, const QString &many)
{
    return count == 1 ? one : many.arg(displayCount(count));
}

QString displayKeyCount(qint64 count, bool isEstimated)
{
    return displayCount(isEstimated ? roundedEstimate(count) : count, tr("1 key"),
                        isEstimated ? tr("about %1 keys") : tr("%1 keys"));
}

QString displaySentence(const QByteArray &message)
{
    const QString text =
        QString::fromUtf8(message.isEmpty() || message.endsWith('.') ? message : message + '.');
    return text.left(1).toUpper() + text.mid(1);
}

qint64 roundedEstimate(qint64 count)
{
    qint64 step = 1;
    while (count / step >= 100)
        step *= 10;
    return (count + step / 2) / step * step;
}

QString displayEstimate(qint64 count)
{
    static constexpr const char *kUnits[] = {"", " k", " M", " G", " T"};
    double rest = static_cast<double>(roundedEstimate(count));
    std::size_t unit = 0;
    while (rest >= 1000.0 && unit + 1 < std::size(kUnits)) {
        rest /= 1000.0;
        ++unit;
    }
    return QLatin1Char('~') + QLocale().toString(rest, 'f', unit > 0 && rest < 10.0 ? 1 : 0) +
           QLatin1String(kUnits[unit]);
}

QString displayDuration(qint64 seconds)
{
    const std::pair<qint64, QString> units[] = {
        {86'400, tr("%1 d")}, {3600, tr("%1 h")}, {60, tr("%1 min")}, {1, tr("%1 s")}};
    const auto largest = std::find_if(std::begin(units), std::end(units) - 1,
                                      [&](const auto &unit) { return seconds >= unit.first; });
    QString text = largest->second.arg(seconds / largest->first);
    const auto next = largest + 1;
    const qint64 rest = seconds % largest->first;
    if (next != std::end(units) && rest >= next->first)
        text += QLatin1Char(' ') + next->second.arg(rest / next->first);
    return text;
}

QString displayTimeLeft(qint64 thenMs, qint64 nowMs)
{
    return displayDuration(std::max<qint64>(thenMs - nowMs + 999, 0) / 1000);
}

QString displayAge(qint64 thenMs, qint64 nowMs)
{
    const qint64 seconds = (nowMs - thenMs) / 1000;
    if (seconds < -5)
        return displayTime(thenMs);
    if (seconds < 5)
        return tr("just now");
    if (seconds < 60)
        return tr("%1 s ago").arg(seconds);
    if (seconds < 3600)
        return tr("%1 min ago").arg(seconds / 60);
    if (seconds < 86'400)
        return tr("%1 h ago").arg(seconds / 3600);
    if (seconds < 14 * 86'400)
        return tr("%1 d ago").arg(seconds / 86'400);
    return QLocale().toString(QDateTime::fromMSecsSinceEpoch(thenMs).date(), QLocale::ShortFormat);
}

QString displayTime(qint64 unixMs)
{
    return QDateTime::fromMSecsSinceEpoch(unixMs).toString(QStringLiteral("yyyy-MM-dd HH:mm:ss"));
}

} // namespace dynakv::admin
