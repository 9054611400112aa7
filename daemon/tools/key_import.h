// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/coordinator.h"
#include "daemon/core/data/member.h"
#include "daemon/pages/collection_view.h"
#include "daemon/tools/stored_trees.h"
#include "shared/base/result.h"
#include "shared/base/task_thread.h"

#include <QStringList>

#include <atomic>
#include <condition_variable>
#include <mutex>

/// How a node that has run alone brings its keys into the cluster that it joins. Only an empty node
/// joins, so it sets its data file aside, and writes the keys as a client would. See
/// docs/decisions/0037-identity.md.
namespace dynakv::tools {

/// Renames the data file in \a directory, which no process may use, to `import-NODE.db`.
base::Result<QString> setAsideForImport(const QString &directory);

/// Adds the revoked tokens of the files `import-*.db` in \a directory to \a state, so that they are
/// refused before the first request.
void addRevokedTokens(const QString &directory, core::PersistedState &state);

/// Returns whether \a directory has a file `import-*.db`.
bool hasFilesToImport(const QString &directory);

/// Imports the files `import-*.db` of a directory, as soon as the node is ready. A key that has a
/// value in the cluster keeps that value. The log names the result.
///
/// A file is removed after its import. If keys were skipped, it becomes `set-aside-NODE.db`
/// instead. So the next start repeats an import that was interrupted.
///
/// Thread: its owner's. The work runs on a thread of its own.
class KeyImport
{
public:
    /// Clears \a isPending when no file is left. That flag and \a node must outlive the import.
    KeyImport(const QString &directory, core::Coordinator &node, std::atomic<bool> &isPending,
              const pages::Shape &shape);
    /// Interrupts the import. Stop the node first, so that no write waits for its time-out.
    ~KeyImport();
    Q_DISABLE_COPY_MOVE(KeyImport)

private:
    struct Counts
    {
        qint64 added = 0;
        qint64 existing = 0;
    };

    void importFile(const QString &path);
    base::Result<void> write(std::vector<core::WriteRequest> writes, Counts &counts);
    base::Result<void> upload(const StoredTrees::Parted &collection, Counts &counts);
    static void countExisting(const QByteArray &key, Counts &counts);
    /// Returns false if the import is interrupted.
    bool pause();

    core::Coordinator &m_node;
    const pages::Shape m_shape;
    std::mutex m_mutex;
    std::condition_variable m_interrupted;
    bool m_isInterrupted = false;
    base::TaskThread m_thread; ///< The last member, so that its task ends first.
};

} // namespace dynakv::tools
