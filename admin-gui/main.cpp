// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/connections.h"
#include "admin-gui/shell/main_window.h"
#include "admin-gui/shell/options.h"
#include "admin-gui/shell/theme.h"
#include "shared/console/core_dumps.h"
#include "shared/console/terminal.h"

#include <QApplication>

#include <cstdio>

int main(int argc, char **argv)
{
    using namespace dynakv::admin;

    dynakv::console::prepareStreams();
    dynakv::console::forbidCoreDumps();
    QCoreApplication::setOrganizationName(QStringLiteral("DynaKV"));
    QCoreApplication::setApplicationName(QStringLiteral("dynakv-admin"));
    QCoreApplication::setApplicationVersion(QStringLiteral(DYNAKV_VERSION));
    QGuiApplication::setDesktopFileName(QStringLiteral("dynakv-admin"));
    // Parse before creating the application object, because --help must work without a display.
    const Options options = parseOptions(argc, argv);
    if (options.exitCode) {
        std::fputs(options.text.constData(), *options.exitCode == 0 ? stdout : stderr);
        return dynakv::console::finishOutput(*options.exitCode);
    }
    QApplication application(argc, argv);
    QGuiApplication::setApplicationDisplayName(QStringLiteral("DynaKV Admin"));
    Theme theme(application);
    const Theme::Choice choice = options.theme.value_or(Theme::remembered());
    theme.apply(choice);
    MainWindow window;
    theme.attach(window);
    if (!options.accessFile.isEmpty())
        window.setAccessFile(options.accessFile);
    else if (options.node)
        window.setAccessFile(connections::accessFileFor(*options.node));
    if (options.node)
        window.connectTo(*options.node);
    window.show();
    return QApplication::exec();
}
