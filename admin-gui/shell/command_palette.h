// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QWidget>

#include <functional>

namespace dynakv::admin {

class Session;

/// Lists the commands of \a menus with their shortcuts, and runs the chosen one. Also finds the
/// keys of \a session by their names, and passes the chosen one to \a openKey.
void openCommandPalette(QWidget *menus, Session &session,
                        const std::function<void(const QByteArray &)> &openKey);

} // namespace dynakv::admin
