// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/console/command_line.h"

#include <utility>

/// Makes the text of `--help` and of a manual page from the options that the parser uses.
namespace dynakv::console {

/// Names with their meanings.
using HelpRows = std::vector<std::pair<QByteArray, QByteArray>>;

/// Returns \a option as a user types it: `--output FILE`, `KEY` or `[PREFIX]`.
QByteArray synopsisOf(const Option &option);

/// Breaks \a text into lines. It begins in column \a indent, and so does each further line.
QByteArray wrapped(const QByteArray &text, qsizetype indent);
/// Returns \a rows as indented lines with two columns.
QByteArray columns(const HelpRows &rows);
/// Returns the same for the \a options that have a help text, with their defaults.
QByteArray helpOf(std::span<const Option> options);

/// Returns plain \a text in the language of `man`.
QByteArray escapedForMan(QByteArray text);
/// These are like columns() and helpOf(), but in the language of `man`.
QByteArray manualList(const HelpRows &rows);
QByteArray manualOf(std::span<const Option> options);

} // namespace dynakv::console
