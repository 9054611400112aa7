// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QByteArrayView>
#include <QString>

#include <memory>
#include <optional>
#include <vector>

namespace dynakv::base {

/// The result of a write.
struct Written
{
    /// Bytes that were written. After an error, the file may have some of the others too.
    qint64 written = 0;
    std::optional<Error> error = {};
};

/// An open file. The destructor closes it without a sync.
class File
{
public:
    virtual ~File() = default;

    /// Returns \a length bytes, or fewer if the file ends before.
    virtual Result<QByteArray> readAt(qint64 offset, qint64 length) = 0;
    /// Writes all \a bytes at \a offset, fewer only after an error. The file grows if necessary.
    virtual Written writeAt(qint64 offset, QByteArrayView bytes) = 0;
    /// Returns after the disk itself has the file's content and size. After a failure, any byte
    /// written since the last successful sync may be lost, even if a later sync succeeds.
    virtual Result<void> sync() = 0;
    virtual Result<void> truncate(qint64 size) = 0;
    /// Asks the system to drop its cached copy, so that reads show what is on the disk.
    virtual void forgetCached() = 0;
    virtual Result<qint64> size() = 0;
    /// Gives it the owner, group and permissions of the file at \a path, if that exists.
    virtual void takeAccessOf(const QString &) {}
    /// Returns whether the file has no name any more. It ends when it is closed.
    virtual bool isDeleted() { return false; }
    /// Returns false if \a path is known to name another file, or none.
    virtual bool isAt(const QString & /*path*/) { return true; }
};

/// A lock on a file. It is released by the destructor, or when the process ends.
class FileLock
{
public:
    virtual ~FileLock() = default;

    /// Returns whether the file was deleted. Another process can lock a new one then.
    virtual bool isDeleted() { return false; }
    /// Locks the directory of the file too, so that deleting the file lets no other process in.
    /// Busy if the directory is locked. Does nothing where directories cannot be locked.
    virtual Result<void> lockDirectory() { return {}; }
};

/// Space on a file system, in bytes.
struct DiskSpace
{
    qint64 free = 0; ///< Available to a process without special rights.
    qint64 total = 0;
};

/// Access to a disk. The storage uses nothing else, so tests can make it fail or lose data.
///
/// Paths are absolute and use '/'. A file that was created, renamed or removed can change back
/// after a power cut until syncDirectory() was called for its directory.
///
/// What is created "for its owner only" inherits instead where platform::inheritsAccess() says so.
///
/// Errors are NotFound, Denied, NoSpace, Busy (only lock()) and otherwise Io. The message contains
/// the path. Thread: any, but each File must be used by one thread at a time.
class FileSystem
{
public:
    enum class OpenMode : quint8 {
        Read,      ///< NotFound if the file does not exist.
        ReadWrite, ///< NotFound if the file does not exist.
        Replace,   ///< Creates an empty file for its owner only, or empties the existing one.
        New,       ///< Creates an empty file for its owner only. Fails if it exists.
    };

    virtual ~FileSystem() = default;

    virtual Result<std::unique_ptr<File>> open(const QString &path, OpenMode mode) = 0;
    /// Returns the names in a directory in any order, without "." and "..".
    virtual Result<std::vector<QString>> list(const QString &directory) = 0;
    /// Creates a directory for its owner only, unless it exists already. Its parent must exist.
    virtual Result<void> makeDirectory(const QString &directory) = 0;
    /// Renames a file. If \a to exists, it is replaced atomically.
    virtual Result<void> rename(const QString &from, const QString &to) = 0;
    virtual Result<void> remove(const QString &path) = 0;
    virtual Result<void> syncDirectory(const QString &directory) = 0;
    /// Locks the file at \a path, or a new one. Busy if it is locked, even by this process.
    virtual Result<std::unique_ptr<FileLock>> lock(const QString &path) = 0;
    /// Returns whether rename() can replace an open file, which then keeps its content.
    [[nodiscard]] virtual bool canReplaceOpenFiles() const = 0;
    virtual Result<DiskSpace> space(const QString &directory) = 0;
};

/// Syncs and closes \a file, which is called \a from, and gives it its final name \a to. After a
/// power cut there is either the complete file or the one that had this name before. The same users
/// can read it.
Result<void> publish(FileSystem &files, std::unique_ptr<File> file, const QString &from,
                     const QString &to);

/// Writes \a bytes to a new file and gives it the name \a path, as publish() does.
Result<void> writeFile(FileSystem &files, const QString &path, QByteArrayView bytes);

FileSystem &realFileSystem();

} // namespace dynakv::base
