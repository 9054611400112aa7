// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/planner.h"

/// Files in a folder as keys, and keys as files.
namespace dynakv::bulk {

/// Returns the value for a file with these \a bytes: JSON if they are an object, an array, a number
/// or a boolean (see text::jsonFor()), and otherwise text or raw bytes.
client::Value valueOfFile(const QByteArray &bytes);
/// The reverse of valueOfFile(). JSON ends with one line feed.
QByteArray fileOfValue(const client::Value &value);

/// Whether a part of the relative \a path begins with a dot. Such files are never keys.
bool isHiddenPath(const QByteArray &path);

/// Returns the paths of the files below \a folder, relative to it and with `/`. Follows symbolic
/// links, and skips hidden names. Fails if anything else cannot be listed or is no regular file.
base::Result<std::vector<QString>> filesIn(const QString &folder);

/// Returns the \a files of \a folder. Each key is \a prefix and the path. The source fails at a
/// file that cannot be read, or whose name ends in .json, .yaml or .yml and that is not valid.
Source folderSource(const QString &folder, std::vector<QString> files, const QByteArray &prefix);

} // namespace dynakv::bulk
