// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/file_system.h"
#include "shared/bulk/change_writer.h"

namespace dynakv::cli {

using bulk::WriteCounts;
using bulk::WriteMode;

/// Returns the option that chooses \a mode, without its dashes.
QByteArray toText(WriteMode mode);

/// The progress of an import, saved next to its file so that a later run can continue.
struct ImportProgress
{
    QByteArray clusterId = {}; ///< The cluster to import into.
    WriteMode mode = WriteMode::OnlyMissing;
    QByteArray sha256 = {}; ///< The hash of the file's records.
    qint64 records = 0;     ///< The first records of the file, which are done.
    WriteCounts counts = {};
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
