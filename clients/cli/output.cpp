// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/output.h"

#include <QDateTime>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>

namespace dynakv::cli {
namespace {

/// The exit code of a program that writes into a closed pipe, such as `dynakv list | head`.
constexpr int kBrokenPipe = 128 + 13;

bool dropsBlockedNotes = false;

qsizetype widthOf(const QByteArray &text)
{
    return QString::fromUtf8(text).size();
}

} // namespace

console::ExitCode print(const QByteArray &output)
{
    // Stored data must not control the terminal. Programs get it as it is.
    const QByteArray text = console::isTerminal(stdout)
                                ? console::escapedText(QString::fromUtf8(output), true)
                                : output;
    const auto size = static_cast<std::size_t>(text.size());
    if (std::fwrite(text.constData(), 1, size, stdout) == size && std::fflush(stdout) == 0)
        return console::ExitCode::Done;
    if (errno == EPIPE)
        std::_Exit(kBrokenPipe);
    printNote("cannot write to standard output");
    std::_Exit(static_cast<int>(console::ExitCode::Io));
}

void dropBlockedNotes()
{
    dropsBlockedNotes = true;
}

void printNote(const QByteArray &text)
{
    if (dropsBlockedNotes && console::isBlocked(stderr, 2000))
        return;
    const QByteArray line = "dynakv: " + safe(text) + '\n';
    std::fwrite(line.constData(), 1, static_cast<std::size_t>(line.size()), stderr);
}

console::ExitCode fail(console::ExitCode code, const QByteArray &why)
{
    printNote(why);
    return code;
}

console::ExitCode fail(const base::Error &error)
{
    return fail(console::fileExitCode(error.code), error.message);
}

QByteArray safe(const QByteArray &text)
{
    return console::escapedLine(QString::fromUtf8(text));
}

QByteArray oneLine(const QByteArray &text)
{
    return console::escapedText(QString::fromUtf8(text), false);
}

QByteArray keyText(const QByteArray &key)
{
    if (std::ranges::all_of(key, [](char c) { return c >= ' ' && c <= '~'; }))
        return key;
    QByteArray text;
    text.reserve(key.size());
    for (const char c : key) {
        if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f)
            text += "\\u00" + QByteArray(1, c).toHex();
        else
            text += c;
    }
    // Many programs end a line at these too, for example splitlines() of Python.
    return text.replace("\xc2\x85", "\\u0085")
        .replace("\xe2\x80\xa8", "\\u2028")
        .replace("\xe2\x80\xa9", "\\u2029");
}

QByteArray table(const std::vector<Row> &rows)
{
    std::vector<qsizetype> widths(rows.front().size());
    for (const Row &row : rows) {
        for (std::size_t i = 0; i < widths.size(); ++i)
            widths[i] = std::max(widths[i], widthOf(row[i]));
    }
    QByteArray text;
    for (const Row &row : rows) {
        QByteArray line;
        for (std::size_t i = 0; i < widths.size(); ++i)
            line += row[i] + QByteArray(widths[i] + 2 - widthOf(row[i]), ' ');
        while (line.endsWith(' '))
            line.chop(1);
        text += line + '\n';
    }
    return text;
}

QByteArray timeText(qint64 unixMs)
{
    return QDateTime::fromMSecsSinceEpoch(unixMs)
        .toString(QStringLiteral("yyyy-MM-dd hh:mm:ss"))
        .toUtf8();
}

} // namespace dynakv::cli
