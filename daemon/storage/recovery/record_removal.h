// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/record.h"
#include "shared/base/file_system.h"

#include <functional>

namespace dynakv::storage {

using RecordFilter = std::function<bool(const core::RecordView &)>;

/// Rewrites a data file that no node uses, without the records that \a isRemoved selects and
/// without a torn end. A file that has neither stays untouched. After a crash, \a path is either
/// the old file or the new one.
///
/// The new file has all entries in its log, so only one frame at a time is in memory. Corrupt if
/// the file is damaged, because the damaged part could hold such a record.
base::Result<void> removeRecords(base::FileSystem &files, const QString &path,
                                 const RecordFilter &isRemoved);

} // namespace dynakv::storage
