// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/amount_text.h"
#include "shared/base/api/timestamp.h"
#include "shared/console/exit_code.h"
#include "shared/console/terminal.h"

#include <QByteArray>

#include <vector>

/// What a command prints. Results go to standard output, everything else to standard error.
namespace dynakv::cli {

/// Writes \a output to standard output immediately and returns Done. Ends the program if that
/// fails.
console::ExitCode print(const QByteArray &output);
/// Prints a line to standard error. Escapes it, because it can contain text from a node.
void printNote(const QByteArray &text);
/// From now on, printNote() drops its line if standard error stays blocked for two seconds.
void dropBlockedNotes();
/// Prints \a why like printNote(), and returns \a code.
console::ExitCode fail(console::ExitCode code, const QByteArray &why);
/// The same for an error of a file.
console::ExitCode fail(const base::Error &error);

/// Returns \a text so that it is safe to print on one line of a terminal.
QByteArray safe(const QByteArray &text);

/// Returns all of \a text so that it is one line.
QByteArray oneLine(const QByteArray &text);
/// Returns \a key for a list with one key per line. Only ASCII control characters and line breaks
/// are escaped, so that programs get all other keys exactly.
QByteArray keyText(const QByteArray &key);

/// Returns rows as a text table. The first row has the titles.
using Row = std::vector<QByteArray>;
QByteArray table(const std::vector<Row> &rows);

using base::api::countText;
using base::api::durationText;
using base::api::sizeText;
/// Returns Unix milliseconds as local time, `2026-01-31 23:59:59`.
QByteArray timeText(qint64 unixMs);

} // namespace dynakv::cli
