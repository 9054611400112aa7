// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cli/program.h"
#include "daemon/cli/without_glib.h"
#include "shared/console/stop_signals.h"
#include "shared/console/terminal.h"

#include <QCoreApplication>

#include <openssl/crypto.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>

namespace {

/// Qt warns if a name look-up or an error comes after a request was aborted. That means nothing to
/// a user.
void printMessage(QtMsgType, const QMessageLogContext &, const QString &text)
{
    if (!text.contains(u"_q_hostLookupFinished") &&
        !text.startsWith(u"QNetworkReplyImplPrivate::error"))
        std::fprintf(stderr, "%s\n", qUtf8Printable(text));
}

} // namespace

int main(int argc, char **argv)
{
    using namespace dynakv;

    console::prepareStreams();
    console::StopSignals::endFirstProcessToo();
#ifndef Q_OS_WIN
    // If the parent ignores this signal, the system would discard the exit codes of commands.
    std::signal(SIGCHLD, SIG_DFL);
#endif
    // At exit, OpenSSL would free locks that the ending thread of Qt Network may still use.
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
    cli::avoidGlib();
    qInstallMessageHandler(printMessage);
    const QCoreApplication application(argc, argv);
    const int code =
        cli::runProgram(console::realArguments(argc, argv), console::realSurroundings());
    console::StopSignals::passOnInterrupt();
#ifndef Q_OS_WIN // There, _Exit() would end the threads and then run the destructors of Qt's DLLs.
    // A normal exit waits for name look-ups that hang.
    std::fflush(nullptr);
    std::_Exit(code);
#endif
    return code;
}
