// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cli/program.h"
#include "shared/console/stop_signals.h"
#include "shared/console/terminal.h"

#include <QCoreApplication>

#include <openssl/crypto.h>

int main(int argc, char **argv)
{
    using namespace dynakv;

    console::prepareStreams();
    // At exit, OpenSSL would free locks that the ending thread of Qt Network may still use.
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
    // Qt's own event loop starts faster than that of GLib.
    qputenv("QT_NO_GLIB", "1");
    const QCoreApplication application(argc, argv);
    const int code =
        cli::runProgram(console::realArguments(argc, argv), console::realSurroundings());
    console::StopSignals::passOnInterrupt();
    return code;
}
