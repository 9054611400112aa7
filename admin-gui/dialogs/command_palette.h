// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QWidget>

namespace dynakv::admin {

/// Lists all commands of \a menus with their shortcuts, and runs the chosen one.
void openCommandPalette(QWidget *menus);

} // namespace dynakv::admin
