// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/redis/redis_source.h"

namespace dynakv::cli {

/// Asks a Redis for the settings on which programs rely, and which an import does not copy. Returns
/// a clause for each that is in use or cannot be read, with what to do in DynaKV. \a databases are
/// the imported ones.
///
/// Call it after all other commands, because a proxy may close the connection at CONFIG.
QByteArrayList settingsNotCopied(const RedisSource::Ask &ask, const std::vector<int> &databases);

} // namespace dynakv::cli
