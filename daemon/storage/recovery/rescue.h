// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/storage/recovery/file_walk.h"

#include <functional>

/// Work on the files of a node that is not running.
namespace dynakv::storage {

/// Copies everything readable from a damaged file to a new file at \a to, with which a node can
/// start. OnDamage::Stop copies the data before the first damage (`dynakvd recover --prefix`),
/// OnDamage::Skip all intact data (`--salvage`). The old file is not changed.
///
/// The new file has a meta that says that data was lost (kLossMetaName). A node with such a file
/// does not answer clients until its peers have repaired its data.
///
/// Paths are absolute. All data is held in memory while this runs. Conflict if \a to exists
/// already.
base::Result<FileReport> recoverInto(base::FileSystem &files, const QString &from,
                                     const QString &to, OnDamage onDamage);

/// Returns the new name of storage.db, without its extension, given the metas of the file. Returns
/// an error if the file must not be renamed.
using NameAside = std::function<base::Result<QString>(const Metas &metas)>;

/// Renames the storage.db of a stopped node, so that the next start creates a new one. Files that
/// belong to it (`storage.db.old`) are renamed as well. No file is replaced: if the name is
/// taken, `-2` is appended, and so on. Needs no disk space. After an interruption it can be called
/// again.
///
/// Returns the new path. NotFound if there is no storage.db, Busy if a process uses the directory,
/// Corrupt if the file cannot be read at all. A file that is only partly damaged is renamed.
base::Result<QString> setFileAside(base::FileSystem &files, const QString &directory,
                                   const NameAside &nameFor);

} // namespace dynakv::storage
