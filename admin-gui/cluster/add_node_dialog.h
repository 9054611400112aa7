// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

class QWidget;

namespace dynakv::admin {

class Session;

/// Shows the command for a new node, and offers the options of the other nodes for it.
void openAddNodeDialog(Session &session, QWidget *parent);

} // namespace dynakv::admin
