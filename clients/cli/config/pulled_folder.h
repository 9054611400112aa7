// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/config/last_good_files.h"

#include <QDateTime>
#include <QDir>

#include <map>
#include <optional>
#include <set>

namespace dynakv::cli {

/// The folder that `dynakv pull` writes. A hidden file lists the files that belong to one prefix
/// there, so that no other file is replaced or deleted. Nothing outside of the folder is touched,
/// also not through a symbolic link.
class PulledFolder
{
public:
    /// The wanted content of each file, by its relative path.
    using Files = std::map<QByteArray, QByteArray>;
    using Paths = std::set<QByteArray>;
    /// Why some files were skipped, for people, by their paths.
    using Faults = std::map<QByteArray, QByteArray>;
    struct Options
    {
        std::optional<QFileDevice::Permissions> mode = {}; ///< For new files. Nothing: the default.
        bool overwrites = false;                           ///< It may replace any file.
        bool keepsLastGood = false; ///< An update counts only after confirm().
    };
    struct Outcome
    {
        qint64 written = 0;
        qint64 deleted = 0;
        Faults faults = {};
        Paths kept = {}; ///< The files that are no longer wanted, but were not to be deleted.
    };

    /// The cluster that the files were last pulled from.
    struct Origin
    {
        QByteArray cluster = {};
        Paths awaited = {}; ///< The files of an earlier cluster whose keys this one has never had.
    };

    PulledFolder(const QString &path, const QByteArray &prefix, Options options);

    /// Writes the \a files that differ, each one atomically. Deletes the files that an earlier call
    /// has written, and that are no longer wanted. Their folders stay, because an operator may have
    /// set their rights. Fails if the folder or its list cannot be used.
    /// With \a only, which needs isKnown(), it deletes none but these. It keeps the \a spared
    /// files, or all if that is not set.
    base::Result<Outcome> update(const Files &files, const std::optional<Paths> &only,
                                 const std::optional<Paths> &spared);
    void confirm() const { m_lastGood.discard(); }
    /// Takes an update back that was not confirmed, also that of another process.
    base::Result<void> takeBack();
    /// Whether the list is still as the last update() has left it.
    [[nodiscard]] bool isKnown() const;
    /// Whether files have changed, and the command for that has not succeeded yet. This outlasts
    /// the process.
    [[nodiscard]] bool isPending() const;
    void setPending(bool isPending) const;
    /// Returns an empty id if the origin is not known.
    [[nodiscard]] Origin origin() const;
    [[nodiscard]] base::Result<void> setOrigin(const Origin &origin) const;

private:
    /// How a file has got into the list.
    enum class Claim : quint8 {
        Equal,   ///< It was there, and equal to its key. It may be replaced, but not deleted.
        Written, ///< It may be deleted too.
    };
    struct Work;

    [[nodiscard]] base::Result<void> readList();
    [[nodiscard]] base::Result<void> writeList() const;
    void findUnwanted(const Files &files, const std::optional<Paths> &only, Work &work);
    void findDiffering(const Files &files, Work &work);
    [[nodiscard]] base::Result<void> saveLastGood(const Work &work) const;
    void removeUnwanted(Work &work);
    base::Result<void> writeDiffering(const Files &files, Work &work);
    [[nodiscard]] QString fileAt(const QByteArray &path) const;
    [[nodiscard]] QString targetOf(const QByteArray &path) const;
    [[nodiscard]] QByteArray whyUnsafe(const QByteArray &path) const;

    const QDir m_folder;
    const QString m_list; ///< The path of the list.
    const Options m_options;
    const LastGoodFiles m_lastGood;
    std::map<QByteArray, Claim> m_own = {}; ///< The files in the list.
    QDateTime m_listTime = {}; ///< When the list was changed last. Invalid if update() has failed.
};

} // namespace dynakv::cli
