// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QStringList>

#include <map>
#include <memory>

class QProcess;

namespace dynakv::cli {

/// A command and all processes that it starts. They are killed when this process ends in any way.
class ProcessGroup
{
public:
    ProcessGroup();
    ~ProcessGroup();
    Q_DISABLE_COPY_MOVE(ProcessGroup)

    /// Starts \a command in the group. Call it once.
    ///
    /// Until kill(), this process passes signals on: TERM, INT and QUIT to the group, and HUP, USR1
    /// and USR2 to the command. Windows has no such signals.
    base::Result<void> start(QProcess &command);
    /// Sends SIGTERM to all processes. Does nothing on Windows, which has no such signal.
    void terminate();
    void kill();
    /// Lets the processes that are left outlive this one, such as a server in the background.
    void release();
    [[nodiscard]] bool isEmpty() const;
    /// Whether this process has passed a SIGTERM on.
    [[nodiscard]] static bool wasTerminated();
    /// Continues all processes if Ctrl-Z has stopped the command. Call it often. Does nothing on
    /// Windows.
    void undoSuspend() const;
    /// The first process of a container inherits the orphans of \a command. Removes those that have
    /// ended, so that they do not stay as zombies. Does nothing on Windows.
    void reapOrphans(const QProcess &command) const;
    /// Ends this process with SIGINT if Ctrl-C has ended \a command, so that a script around it
    /// ends too. Does nothing on Windows.
    void passOnInterrupt(const QProcess &command) const;

private:
    struct Impl;
    std::unique_ptr<Impl> m_impl;
};

/// Returns the exit code of \a command as a shell reports it.
int exitCodeOf(const QProcess &command);

/// Replaces this process with the program \a words, which also gets the \a variables. Windows
/// cannot do that, so there it waits for the program and returns its exit code.
base::Result<int> becomeProgram(const QStringList &words,
                                const std::map<QByteArray, QByteArray> &variables);
/// Sets \a command to the shell of the system, which runs \a line.
void setShellLine(QProcess &command, const QString &line);

/// Returns the time of a monotonic clock that also runs while the machine is suspended.
qint64 sinceBootMs();

} // namespace dynakv::cli
