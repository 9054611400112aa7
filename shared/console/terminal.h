// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QStringView>

#include <cstdio>

namespace dynakv::console {

/// Returns whether \a stream is a terminal, where a person reads or types.
bool isTerminal(std::FILE *stream);

/// Returns whether a write to \a stream would still wait for its reader after \a waitMs. Always
/// false on Windows.
bool isBlocked(std::FILE *stream, int waitMs = 0);

/// Returns what clears the terminal of standard output when it is printed. On a terminal without
/// escape sequences, that is an empty line.
QByteArray clearScreen();

/// Prepares the standard streams. Call it first in main(), before the process opens anything.
///
/// Replaces closed streams, because the next file or socket would take their number and receive
/// what is printed. Reading and writing the replacements still fails. On Windows, lets all bytes
/// pass unchanged, which would change line ends.
void prepareStreams();

/// Reads what standard input has now, at most \a bytesMax. QFile would wait for all of them.
/// Returns their number, 0 at the end, or -1 and sets errno.
qint64 readInput(char *bytes, unsigned bytesMax);

void print(std::FILE *stream, const QByteArray &text);

/// Returns the exit code of a program that ends with \a code: if that means success, but some of
/// the output could not be written, it becomes Io.
int finishOutput(int code);

/// Returns \a text so that it is safe to print on one line of a terminal. Control characters, line
/// separators, bidirectional marks and invalid UTF-16 become `\uXXXX`. Cuts after 4096 characters.
QByteArray escapedLine(QStringView text);
/// Like the function above, but returns a JSON string with its quotes.
QByteArray escapedJson(QStringView text);

/// Like escapedLine(), but never cuts. With \a hasLines, line feeds and tabs stay as they are.
QByteArray escapedText(QStringView text, bool hasLines);

} // namespace dynakv::console
