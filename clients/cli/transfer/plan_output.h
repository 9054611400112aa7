// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/session.h"
#include "shared/bulk/change_writer.h"
#include "shared/bulk/planner.h"

/// Shows and carries out the plans of `apply`, `revert`, `import` and `restore`.
namespace dynakv::cli {

/// The number of keys for each kind of change.
struct PlanCounts
{
    qint64 created = 0;
    qint64 changed = 0;
    qint64 deleted = 0;
    qint64 same = 0;

    void add(bulk::Change::Kind kind);
    [[nodiscard]] bool isEmpty() const { return created + changed + deleted == 0; }
    /// Returns a line such as `1 to create, 2 to change, 0 to delete, 7 unchanged`.
    [[nodiscard]] QByteArray text() const;
};

/// Returns a heading for \a change, and its difference.
QByteArray changeText(const bulk::Change &change);
/// Says that another client has changed \a key since it was compared.
QByteArray conflictText(const QByteArray &key);
ExitCode exitCodeOf(const bulk::WriteCounts &counts);

struct PlanOptions
{
    bool isDryRun = false;
    bool isConfirmed = false;
};

/// Waits for the plan that \a makePlan passes to its callback, and prints it. Then asks for
/// a confirmation, and writes each key with a condition.
ExitCode carryOut(Session &session, const PlanOptions &options,
                  const std::function<void(QObject *, client::Callback<bulk::Plan>)> &makePlan);

} // namespace dynakv::cli
