// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/record.h"
#include "shared/base/file_system.h"

#include <vector>

/// The file in which a retired member saves its doubtful records, see core::Doubts. `dynakv import`
/// reads it. Only the operator removes it.
namespace dynakv::app {

/// Returns the absolute path of that file in the data directory \a directory.
QString doubtfulKeysPath(const QString &directory);

/// Appends a line for each of \a records, and returns when they are on the disk. Removes an
/// unfinished line of an earlier call first. After a crash, a record can be saved twice.
base::Result<void> saveDoubtfulKeys(base::FileSystem &files, const QString &directory,
                                    const std::vector<core::Record> &records);

} // namespace dynakv::app
