// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/session.h"
#include "shared/bulk/change_writer.h"
#include "shared/bulk/obstacles.h"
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

/// Returns whether a preview shows values: in a terminal, or if that \a isRequested. Otherwise the
/// passwords of a deployment would get into its log. Says once that they are hidden.
bool showsValues(bool isRequested);
/// Returns a heading for \a change, and its difference. See showsValues() for \a wantsValues.
QByteArray changeText(const bulk::Change &change, bool wantsValues);
/// Says that another client has changed \a key since it was compared.
QByteArray conflictText(const QByteArray &key);
/// Says that the changes which \a obstacles has seen do not fit into the memory.
QByteArray lackOfMemoryText(const bulk::Obstacles &obstacles);
ExitCode exitCodeOf(const bulk::WriteCounts &counts);

struct PlanOptions
{
    bool isDryRun = false;
    bool isConfirmed = false;
    bool wantsValues = false; ///< See showsValues().
    bool allowsSteps = false; ///< Otherwise changes beyond one transaction are refused.
    /// Gets the changes after all of them were written.
    std::function<void(const std::vector<bulk::Change> &)> written = {};
};

/// Waits for the plan that \a makePlan passes to its callback, and prints it. Fails if a
/// node would refuse a part of it, or if it is too large for a transaction and steps are not
/// allowed. Then asks for a confirmation, and writes the keys if all that the plan has read is
/// still the same: in one transaction if that is possible.
ExitCode carryOut(Session &session, const PlanOptions &options,
                  const std::function<void(QObject *, client::Callback<bulk::Plan>)> &makePlan);

} // namespace dynakv::cli
