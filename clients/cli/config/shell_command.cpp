// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/config/shell_command.h"

#include "clients/cli/locks/process_group.h"
#include "clients/cli/output.h"
#include "clients/cli/without_glib.h"
#include "shared/console/stop_signals.h"

#include <QEventLoop>
#include <QProcess>
#include <QTimer>

#include <limits>
#include <optional>

namespace dynakv::cli {

ShellResult runInShell(const QString &line, qint64 limitSeconds)
{
    using console::ExitCode;
    constexpr int kTimedOut = 124;
    constexpr int kGraceMs = 2000;
    restoreEnvironment();
    QProcess shell;
    setShellLine(shell, line);
    shell.setProcessChannelMode(QProcess::ForwardedChannels);
    shell.setStandardInputFile(QProcess::nullDevice());
    ProcessGroup group;
    if (const auto started = group.start(shell); !started)
        return {static_cast<int>(ExitCode::CannotRun), "cannot start: " + started.error().message};

    ShellResult result;
    QEventLoop loop;
    std::optional<console::StopSignals> stopSignals(std::in_place);
    const auto stop = [&] {
        result = {static_cast<int>(ExitCode::Interrupted), "was stopped", true};
        loop.quit();
    };
    QObject::connect(&*stopSignals, &console::StopSignals::stopRequested, &loop, stop);
    const qint64 limitMs = std::min<qint64>(limitSeconds * 1000, std::numeric_limits<int>::max());
    QTimer::singleShot(static_cast<int>(limitMs), &loop, [&] {
        result = {kTimedOut, "was killed after " + durationText(limitMs) + " (--timeout)"};
        loop.quit();
    });
    QObject::connect(&shell, &QProcess::finished, &loop, &QEventLoop::quit);
    if (ProcessGroup::wasTerminated()) // The signal came before `stopSignals` could take it.
        stop();
    else if (shell.state() != QProcess::NotRunning)
        loop.exec();
    if (!result.fault.isEmpty()) {
        group.terminate();
        shell.waitForFinished(kGraceMs);
    }
    stopSignals.reset(); // Before the group, which puts the earlier handlers back.
    if (!result.fault.isEmpty()) {
        group.kill();
        shell.waitForFinished(kGraceMs);
        return result;
    }
    group.release();
    const int code = exitCodeOf(shell);
    // In a terminal, Ctrl-C reaches only the command.
    return {code, code == 0 ? "" : "has ended with the exit code " + QByteArray::number(code),
            shell.exitStatus() == QProcess::CrashExit &&
                code == static_cast<int>(ExitCode::Interrupted)};
}

} // namespace dynakv::cli
