// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QDateTime>
#include <QDir>

#include <map>
#include <optional>
#include <set>

namespace dynakv::cli {

/// The folder that `dynakv pull` writes. A hidden file lists the files that were written there for
/// one prefix, so that no other file is ever deleted. Nothing outside of the folder is touched,
/// also not through a symbolic link.
class PulledFolder
{
public:
    /// The wanted content of each file, by its relative path.
    using Files = std::map<QByteArray, QByteArray>;
    using Paths = std::set<QByteArray>;
    /// Why some files were skipped, for people, by their paths.
    using Faults = std::map<QByteArray, QByteArray>;
    struct Outcome
    {
        qint64 written = 0;
        qint64 deleted = 0;
        Faults faults = {};
    };

    PulledFolder(const QString &path, const QByteArray &prefix);

    /// Writes the \a files that differ, each one atomically. Deletes the files that an earlier call
    /// has written, and that are no longer wanted. Fails if the folder or its list cannot be used.
    /// With \a only, which needs isKnown(), it deletes none but these.
    base::Result<Outcome> update(const Files &files, const std::optional<Paths> &only = {});
    /// Whether the list is still as the last update() has left it.
    [[nodiscard]] bool isKnown() const;
    /// Whether files have changed, and the command for that has not succeeded yet. This outlasts
    /// the process.
    [[nodiscard]] bool isPending() const;
    void setPending(bool isPending) const;

private:
    [[nodiscard]] base::Result<void> readList();
    [[nodiscard]] base::Result<void> writeList() const;
    void removeUnwanted(const Files &files, const Paths &paths, Outcome &outcome);
    [[nodiscard]] Faults saveAll(const Files &files, const Paths &paths) const;
    [[nodiscard]] QString fileAt(const QByteArray &path) const;
    [[nodiscard]] QByteArray whyUnsafe(const QByteArray &path) const;
    [[nodiscard]] bool remove(const QByteArray &path) const;

    const QDir m_folder;
    const QString m_list;      ///< The path of the list.
    Paths m_own = {};          ///< The files in the list.
    QDateTime m_listTime = {}; ///< When the list was changed last. Invalid if update() has failed.
};

} // namespace dynakv::cli
