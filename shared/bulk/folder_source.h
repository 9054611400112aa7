// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/ignore_rules.h"
#include "shared/bulk/planner.h"

/// The files of a folder as keys.
namespace dynakv::bulk {

/// Whether a part of the relative \a path begins with a dot. Such files are never keys.
bool isHiddenPath(const QByteArray &path);

/// The files of a folder that become keys.
struct FolderListing
{
    QString folder = {};
    std::vector<QString> files = {}; ///< The paths are relative to `folder`, and use `/`.
    IgnoreRules ignored = {};        ///< The patterns of all files `.dynakvignore`.
};

/// Lists the files below \a folder that are neither hidden nor ignored. Fails if one of them is no
/// regular file. Also fails at a symbolic link that leads out of the folder or to a hidden file,
/// unless it \a followsAllLinks.
base::Result<FolderListing> listFolder(const QString &folder, bool followsAllLinks);

/// Returns the files of \a listing. Each key is \a prefix and the path. The files that \a asText
/// covers keep their bytes. Any other must be valid if its name ends in .json, .yaml or .yml.
///
/// \a report gets a sentence for each file that cannot be a value, and the source then fails at its
/// end. It also gets one for valid JSON that can only be stored as text.
Source folderSource(FolderListing listing, const QByteArray &prefix, IgnoreRules asText,
                    std::function<void(const QByteArray &)> report);

} // namespace dynakv::bulk
