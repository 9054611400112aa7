// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QStringList>

#include <functional>

namespace dynakv::cli {

/// Keeps the files that a pull is about to change, until its check has passed. They are in a hidden
/// folder, so that the next pull can put them back if this one is killed.
///
/// The folder has an index with one path in each line. The file of line N has the name N, and is
/// missing if there was none. The copies count only while the index exists.
class LastGoodFiles
{
public:
    /// Both are absolute paths: the folder of the files, and that for their copies.
    LastGoodFiles(QString root, QString copies);

    /// Saves the files at \a paths, which are relative to the root, or notes that they are missing.
    [[nodiscard]] base::Result<void> save(const QStringList &paths) const;
    /// Makes the saved paths as they were. Does nothing if none are saved. Another user may have
    /// written the index, so it skips each path for which \a isSafe returns false.
    [[nodiscard]] base::Result<void>
    restore(const std::function<bool(const QString &)> &isSafe) const;
    void discard() const;

private:
    [[nodiscard]] QString copyOf(qsizetype line) const;
    [[nodiscard]] QString index() const { return m_copies + QLatin1String("/index"); }

    const QString m_root;
    const QString m_copies;
};

} // namespace dynakv::cli
