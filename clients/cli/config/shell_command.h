// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace dynakv::cli {

struct ShellResult
{
    int exitCode = 0;       ///< 124 after the time limit, as with `timeout`. 127 without a shell.
    QByteArray fault = {};  ///< A clause such as "has ended with the exit code 1". Empty for 0.
    bool isStopped = false; ///< The user has asked this program to stop.
};

/// Lets the shell run \a line, and waits in an event loop. Ends the shell and all its processes
/// after \a limitSeconds, at a stop signal, and if this process dies. If the shell ends by itself,
/// what it has started in the background keeps running.
ShellResult runInShell(const QString &line, qint64 limitSeconds);

} // namespace dynakv::cli
