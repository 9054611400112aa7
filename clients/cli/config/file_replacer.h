// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QFileDevice>

#include <map>
#include <optional>
#include <vector>

namespace dynakv::cli {

/// The new content of one file.
struct NewFile
{
    QString path = {};
    QByteArray bytes = {};
    QString model = {};        ///< If this file exists, the new one gets its owner and its mode.
    bool isExecutable = false; ///< All who may read it may also execute it.
};

/// Replaces each of the \a files atomically, and creates its folder. A folder without files gives
/// way. All of them are on the disk before the first gets its name. A file without a model gets \a
/// mode, or else the default of the system. Returns why some were not replaced, by their indexes.
std::map<std::size_t, QByteArray> replaceFiles(const std::vector<NewFile> &files,
                                               std::optional<QFileDevice::Permissions> mode);
/// The same, but returns the first fault.
base::Result<void> replaceAllFiles(const std::vector<NewFile> &files,
                                   std::optional<QFileDevice::Permissions> mode);

} // namespace dynakv::cli
