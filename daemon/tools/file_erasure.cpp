// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/tools/file_erasure.h"

#include "daemon/tools/doubtful_keys.h"
#include "daemon/tools/file_commands.h"
#include "daemon/core/data/history.h"
#include "daemon/core/data/lock.h"
#include "daemon/storage/recovery/record_removal.h"

#include <QDir>

namespace dynakv::tools {
namespace {

bool isErased(const core::ErasedKeys &keys, QByteArrayView key, QByteArrayView value)
{
    // The slot of an unfinished transaction has its keys with their new values.
    return core::isSlotKey(key) ? value.contains(keys.name) : keys.contains(core::ownerOf(key));
}

base::Error erasureFailure(const QString &path, const base::Error &error)
{
    return {error.code, "cannot erase the keys in " + path.toUtf8() + ": " + error.message +
                            ". Remove that file if you do not need it"};
}

} // namespace

base::Result<void> eraseFromOtherFiles(base::FileSystem &files, const QString &directory,
                                       const core::ErasedKeys &keys, std::mutex &doubtfulMutex)
{
    const auto isErasedRecord = [&keys](const auto &record) {
        return isErased(keys, record.key, record.value);
    };
    for (const QString &name : filesSetAside(directory)) {
        const QString path = QDir(directory).absoluteFilePath(name);
        if (const auto removed = storage::removeRecords(files, path, isErasedRecord); !removed)
            return erasureFailure(path, removed.error());
    }
    const std::scoped_lock lock(doubtfulMutex);
    const auto removed = removeDoubtfulKeys(files, directory, isErasedRecord);
    return removed ? removed : erasureFailure(doubtfulKeysPath(directory), removed.error());
}

} // namespace dynakv::tools
