// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/file_system.h"

#include <QString>

namespace dynakv::storage {

/// The paths of the files in a data directory.
struct DataPaths
{
    explicit DataPaths(QString path)
        : directory(std::move(path))
    {
    }

    QString directory;
    QString file = directory + QStringLiteral("/storage.db");
    QString lock = file + QStringLiteral(".lock"); ///< Never removed.
    /// A file being created or rewritten; never loaded.
    QString unfinished = file + QStringLiteral(".new");
    QString spare = file + QStringLiteral(".spare"); ///< Holds space for starts on a full disk.

    /// Returns whether the file \a name in the directory belongs to storage.db, such as a copy that
    /// an operator made. The lock and the spare file belong to the directory, and unfinished files
    /// are not needed any more.
    [[nodiscard]] bool isCompanion(const QString &name) const
    {
        const QString path = directory + QLatin1Char('/') + name;
        return path.startsWith(file) && path != file && path != lock && path != spare &&
               path != unfinished;
    }
};

/// Keeps other processes out of a data directory. Busy if one of them uses it.
inline base::Result<std::unique_ptr<base::FileLock>> lockDataDirectory(base::FileSystem &files,
                                                                       const DataPaths &paths)
{
    auto lock = files.lock(paths.lock);
    if (const auto locked = lock ? (*lock)->lockDirectory() : lock.error(); !locked)
        return locked.error();
    return lock;
}

inline QString parentOf(const QString &path)
{
    const auto slash = path.lastIndexOf(QLatin1Char('/'));
    return slash <= 0 ? QStringLiteral("/") : path.first(slash);
}

} // namespace dynakv::storage
