// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/file_system.h"

#include <cstddef>

class QObject;

/// Operations that Qt does not offer. There is one source file for each operating system.
namespace dynakv::base::platform {

/// The handles come from QFile::handle().
Result<void> syncFile(int handle, const QString &path);
void forgetCached(int handle);
/// Gives an open file the owner, group and permissions of the file at \a path, as far as possible.
/// Returns false if it could not copy the access list.
bool copyAccess(const QString &path, int handle);
/// Returns the directory in which the packages keep the configuration and the secret of the
/// service.
QString serviceDirectory();
/// Returns whether a new file or directory at \a path takes the access list of its parent, instead
/// of being for its owner only. True only on Windows, below serviceDirectory().
bool inheritsAccess(const QString &path);
bool isDeleted(int handle);
bool isAt(int handle, const QString &path);
Result<void> syncDirectory(const QString &directory);
/// Whether syncFileSystem() works. It syncs all files of the file system that has \a directory.
bool canSyncFileSystem();
Result<void> syncFileSystem(const QString &directory);
bool canReplaceOpenFiles();
Result<void> replaceFile(const QString &from, const QString &to);
Result<std::unique_ptr<FileLock>> lockFile(const QString &path);

/// Returns why the last system call of this thread failed. Call it before any other system call.
ErrorCode lastErrorCode();
void clearLastError();

/// Returns the memory of \a block to the system, except for parts of a memory page at its ends. The
/// content is lost. The block stays allocated and can be written again.
void releaseMemory(void *block, std::size_t bytes);

/// Lets the event loop of this thread run timers and posted events even if its sockets are always
/// ready. The effect ends when \a owner is destroyed.
void keepEventLoopFair(QObject &owner);

} // namespace dynakv::base::platform
