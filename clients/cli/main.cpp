// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/program.h"
#include "clients/cli/without_glib.h"
#include "shared/console/core_dumps.h"
#include "shared/console/stop_signals.h"
#include "shared/console/terminal.h"

#include <QCoreApplication>

#include <csignal>
#include <cstdio>
#include <cstdlib>

int main(int argc, char **argv)
{
    using namespace dynakv;

    console::prepareStreams();
    console::forbidCoreDumps();
    console::StopSignals::endFirstProcessToo();
#ifndef Q_OS_WIN
    // If the parent ignores this signal, the system would discard the exit codes of commands.
    std::signal(SIGCHLD, SIG_DFL);
#endif
    cli::avoidGlib();
    const QCoreApplication application(argc, argv);
    const int code =
        cli::runProgram(console::realArguments(argc, argv), console::realEnvironment());
    console::StopSignals::passOnInterrupt();
#ifndef Q_OS_WIN // There, _Exit() would end the threads and then run the destructors of Qt's DLLs.
    // A normal exit waits for name look-ups that hang.
    std::fflush(nullptr);
    std::_Exit(code);
#endif
    return code;
}
