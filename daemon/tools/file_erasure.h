// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/erased_keys.h"
#include "shared/base/file_system.h"

#include <mutex>

namespace dynakv::tools {

/// Removes all values and history entries of \a keys from the file of doubtful keys and from the
/// files that were set aside in \a directory. The error names the file and says what to do.
///
/// \a doubtfulMutex keeps saveDoubtfulKeys() away while that file is rewritten.
base::Result<void> eraseFromOtherFiles(base::FileSystem &files, const QString &directory,
                                       const core::ErasedKeys &keys, std::mutex &doubtfulMutex);

} // namespace dynakv::tools
