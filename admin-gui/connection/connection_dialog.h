// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/connections.h"

#include <functional>

class QWidget;

namespace dynakv::admin {

/// Lets the user change the name, colour and read-only mode of a connection. Calls \a save with the
/// changed connection.
void openConnectionDialog(QWidget *parent, const Connection &connection,
                          std::function<void(const Connection &)> save);

} // namespace dynakv::admin
