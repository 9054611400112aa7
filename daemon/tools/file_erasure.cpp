// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/tools/file_erasure.h"

#include "daemon/core/data/pages.h"
#include "daemon/tools/doubtful_keys.h"
#include "daemon/tools/file_commands.h"
#include "daemon/core/data/history.h"
#include "daemon/core/data/lock.h"
#include "daemon/storage/recovery/record_removal.h"

#include <QDir>

#include <set>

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
        // Only its anchor says to which key a page belongs, so that takes a second pass.
        std::set<core::TreeId> trees;
        auto removed = storage::removeRecords(files, path, [&](const core::RecordView &record) {
            const auto anchor = core::isAnchorKey(record.key)
                                    ? core::Anchor::fromBytes(record.value.toByteArray())
                                    : std::nullopt;
            if (anchor && keys.contains(anchor->owner))
                trees.insert(core::treeOf(record.key));
            return isErasedRecord(record);
        });
        if (removed && !trees.empty())
            removed = storage::removeRecords(files, path, [&trees](const core::RecordView &record) {
                return core::isOfTree(record.key) && trees.contains(core::treeOf(record.key));
            });
        if (!removed)
            return erasureFailure(path, removed.error());
    }
    const std::scoped_lock lock(doubtfulMutex);
    const auto removed = removeDoubtfulKeys(files, directory, isErasedRecord);
    return removed ? removed : erasureFailure(doubtfulKeysPath(directory), removed.error());
}

} // namespace dynakv::tools
