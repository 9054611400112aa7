// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/daemon_app.h"
#include "daemon/tools/file_commands.h"
#include "daemon/app/logging.h"
#include "daemon/app/service.h"
#include "daemon/app/usage.h"
#include "shared/console/terminal.h"

#include <QCoreApplication>

namespace dynakv::app {
namespace {

int run(const Options &options)
{
    switch (options.action) {
    case Action::Run:
        return runDaemon(options);
    case Action::Help:
        return printHelp();
    case Action::Manual:
        return printManual();
    case Action::Version:
        return printVersion();
    case Action::NoListen:
        return printUsageError();
    case Action::Verify:
        return tools::runVerify(options.file);
    case Action::Recover:
        return tools::runRecover(options.file);
    case Action::SetAside:
        return tools::runSetAside(options.file);
    case Action::Export:
        return tools::runExport(options.file);
    }
    return static_cast<int>(ExitCode::Usage);
}

int runProcess(int argc, char **argv)
{
    keepFilesPrivate();
    console::prepareStreams();
    // Qt's own event loop instead of GLib's, which looks at every quiet connection in each turn.
    qputenv("QT_NO_GLIB", "1");
    const QCoreApplication application(argc, argv);
    const auto options =
        parseOptions(console::realArguments(argc, argv), console::realEnvironment());
    if (!options)
        return reportFailure({ExitCode::Usage, options.error().message});
    return console::finishOutput(run(*options));
}

} // namespace
} // namespace dynakv::app

int main(int argc, char **argv)
{
    return dynakv::app::runProgram(dynakv::app::runProcess, argc, argv);
}
