// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/command.h"

#include <span>

/// Help and completion, made from the same descriptions as the commands themselves.
namespace dynakv::cli {

/// Returns what `dynakv --help` prints.
QByteArray overviewHelp(const std::vector<Command> &commands);
/// Returns what `dynakv COMMAND --help` prints.
QByteArray helpOf(const Command &command);
/// Returns the manual page, in the language of `man`.
QByteArray manualPage(const std::vector<Command> &commands);

/// Returns what can be typed in place of the last of \a words, one per line: the text, a tab and
/// its meaning. \a words are the arguments of `dynakv` so far. Asks the cluster for keys and nodes.
/// The scripts in resources/completion call this through `dynakv complete`.
QByteArray completions(const std::vector<Command> &commands, std::span<const QByteArray> words,
                       Session &session);

} // namespace dynakv::cli
