// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/planner.h"
#include "shared/transfer/import_source.h"

namespace dynakv::bulk {

/// Returns the records of the export, backup or other file at \a path whose keys begin with
/// \a prefix, without history entries. See transfer::ImportSource. It fails at its end if
/// \a policy objects to the file, so read it once before anything is written.
Source fileSource(const QString &path, const QByteArray &prefix, transfer::ImportFormat format,
                  const client::SafetyPolicy &policy);

} // namespace dynakv::bulk
