// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/file_system.h"

namespace dynakv::cli {

enum class ImportMode : quint8 {
    OnlyMissing, ///< Writes only keys that do not exist yet.
    Overwrite,   ///< Writes every key.
};
QByteArray toText(ImportMode mode);

/// The number of records by result.
struct ImportCounts
{
    qint64 written = 0;
    qint64 existing = 0;    ///< Skipped, because the key exists.
    qint64 expired = 0;     ///< Skipped, because they have expired.
    qint64 failed = 0;      ///< Rejected by the node.
    qint64 otherPrefix = 0; ///< Skipped: of another prefix, or unwanted history entries.
    qint64 entries = 0;     ///< History entries that were written or existed.
    bool operator==(const ImportCounts &) const = default;
};

/// The progress of an import, saved next to its file so that a later run can continue.
struct ImportProgress
{
    QByteArray clusterId = {}; ///< The cluster to import into.
    ImportMode mode = ImportMode::OnlyMissing;
    QByteArray sha256 = {}; ///< The hash of the file's records.
    qint64 records = 0;     ///< The first records of the file, which are done.
    ImportCounts counts = {};
    bool operator==(const ImportProgress &) const = default;
};

QByteArray toText(const ImportProgress &progress);
base::Result<ImportProgress> parseImportProgress(const QByteArray &text);

/// The file FILE.import-progress. It is replaced atomically, so it is always complete.
class ImportProgressFile
{
public:
    ImportProgressFile(base::FileSystem &files, const QString &importPath);

    /// NotFound if the file does not exist.
    base::Result<ImportProgress> load();
    base::Result<void> save(const ImportProgress &progress);
    base::Result<void> remove();
    [[nodiscard]] const QString &path() const { return m_path; }

private:
    base::FileSystem &m_files;
    QString m_path;
};

} // namespace dynakv::cli
