// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/text/collection.h"

#include <QByteArrayList>

#include <vector>

namespace dynakv::admin {

/// A Redis command, and the reply that it must have. See base::api::kRowScript.
struct RowCondition
{
    QByteArrayList command;
    QByteArray reply;
};

/// Returns the condition that the row \a name is as in \a stored. See ifRowsUnchanged().
RowCondition conditionOnRow(const QByteArray &key, const text::Collection &stored,
                            const QByteArray &name);
/// Returns one Redis command that runs \a commands if all \a conditions hold, up to the first
/// error.
QByteArrayList conditionalCommand(const QByteArray &key,
                                  const std::vector<RowCondition> &conditions,
                                  const std::vector<QByteArrayList> &commands);
/// Returns one Redis command that runs \a commands only if \a key still exists, and the \a rows
/// with these names are still as in \a stored, or still missing. A row of a list must be there
/// exactly once. Other rows may have changed. The reply is nil if nothing has run.
QByteArrayList ifRowsUnchanged(const QByteArray &key, const text::Collection &stored,
                               const QByteArrayList &rows,
                               const std::vector<QByteArrayList> &commands);

} // namespace dynakv::admin
