// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QString>

#include <vector>

namespace dynakv::tools {

/// The options of the commands that work on files.
struct FileOptions
{
    QString file = {};
    QString newFile = {};             ///< `recover`: the file to write.
    bool salvages = false;            ///< `recover`: also keeps intact records after the damage.
    QString dataDir = {};             ///< `set-aside`.
    bool isJson = false;              ///< `verify`: prints JSON.
    bool isMajorityWaived = false;    ///< `verify`: accepts a backup made without a majority.
    std::vector<QString> inputs = {}; ///< `export`: files, or directories with files.
    bool allowsPartial = false;       ///< `export`: partitions may be missing.
    QString output = {};              ///< `export`: empty for standard output.
    QByteArray prefix = {};           ///< `export`: only keys that begin with it.
    bool includesDoubtful = false;    ///< `export`: also keys that were probably deleted.
    bool operator==(const FileOptions &) const = default;
};

} // namespace dynakv::tools
