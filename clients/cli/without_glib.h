// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

namespace dynakv::cli {

/// Chooses Qt's own event loop, which starts faster than that of GLib.
inline void avoidGlib()
{
    if (qEnvironmentVariableIsEmpty("QT_NO_GLIB"))
        qputenv("QT_NO_GLIB", "dynakv");
}

/// Undoes avoidGlib(). Call it before starting a program of the user.
inline void restoreEnvironment()
{
    if (qgetenv("QT_NO_GLIB") == "dynakv")
        qunsetenv("QT_NO_GLIB");
}

} // namespace dynakv::cli
