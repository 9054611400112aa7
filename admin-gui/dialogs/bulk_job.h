// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/change_writer.h"
#include "shared/bulk/planner.h"

#include <QWidget>

/// The two steps of a bulk change. Each shows its progress in a dialog in which the user can stop
/// it.
namespace dynakv::admin {

class Session;

/// Compares \a source with the cluster. Calls \a done, or else shows why nothing was changed.
void planChanges(QWidget *parent, Session &session, const QString &title, bulk::Source source,
                 std::function<void(const bulk::Plan &)> done);

/// Writes \a changes, each with a condition. Shows which keys were not changed, and calls \a done.
void writeChanges(QWidget *parent, Session &session, const QString &title,
                  std::vector<bulk::Change> changes,
                  std::function<void(const bulk::WriteCounts &)> done);

} // namespace dynakv::admin
