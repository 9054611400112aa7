// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/record.h"
#include "shared/base/file_system.h"
#include "shared/transfer/export_line.h"

#include <functional>
#include <vector>

/// The file in which a retired member saves its doubtful records, see core::Doubts. `dynakv import`
/// reads it. The operator removes it, or an erasure of its last key.
namespace dynakv::tools {

/// Returns the absolute path of that file in the data directory \a directory.
QString doubtfulKeysPath(const QString &directory);

/// Appends a line for each of \a records, and returns when they are on the disk. Removes an
/// unfinished line of an earlier call first. After a crash, a record can be saved twice.
base::Result<void> saveDoubtfulKeys(base::FileSystem &files, const QString &directory,
                                    const std::vector<core::Record> &records);

using DoubtfulFilter = std::function<bool(const transfer::ExportRecord &)>;

/// Rewrites the file, if there is one, without the records that \a isRemoved selects and without an
/// unfinished line. Removes it if no record is left.
base::Result<void> removeDoubtfulKeys(base::FileSystem &files, const QString &directory,
                                      const DoubtfulFilter &isRemoved);

} // namespace dynakv::tools
