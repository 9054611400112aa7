// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/transfer/export_sequence.h"
#include "shared/base/file_system.h"

#include <QFile>

#include <memory>

namespace dynakv::transfer {

/// Writes an export to standard output or to a file. The file is called FILE.partial until it is
/// complete and on disk. Checks that the lines form a valid export.
///
/// Thread: one.
class ExportFile
{
public:
    /// An empty \a path means standard output.
    /// An export that may get stale records is not \a isResumable, because only its trailer says
    /// so. Its unfinished file has another name, which resume() does not find.
    ExportFile(base::FileSystem &files, QString path, bool isResumable = true);
    ~ExportFile();
    Q_DISABLE_COPY_MOVE(ExportFile)

    /// Starts a new export and overwrites an earlier FILE.partial. While canBeginAgain(), another
    /// call drops all lines so far.
    base::Result<void> create(const ExportHeader &header);
    /// Continues after the last complete record of FILE.partial. Conflict if that is an export of
    /// another cluster or prefix, Invalid if one of its lines is damaged.
    base::Result<void> resume(const ExportHeader &header);

    /// Adds a record, which flush() writes.
    base::Result<void> add(const ExportRecord &record) { return addLine(record); }
    base::Result<void> flush();
    /// Writes the trailer, syncs the file and gives it its final name.
    base::Result<ExportTrailer> finish(const Coverage &coverage = {});
    /// Ends the export and removes FILE.partial. The export cannot be resumed afterwards.
    void discard();

    [[nodiscard]] qint64 records() const { return m_sequence->records(); }
    [[nodiscard]] const QByteArray &lastKey() const { return m_sequence->lastKey(); }
    [[nodiscard]] const ExportHeader &header() const { return m_sequence->header(); }
    [[nodiscard]] bool isFile() const { return !m_path.isEmpty(); }
    /// Returns false as soon as standard output has got a line.
    [[nodiscard]] bool canBeginAgain() const { return isFile() || m_size == 0; }

private:
    base::Result<void> lock();
    [[nodiscard]] QString lockPath() const { return m_path + QLatin1String(".lock"); }
    [[nodiscard]] QString partialPath() const
    {
        return m_path + QLatin1String(m_isResumable ? ".partial" : ".stale.partial");
    }
    base::Result<void> addLine(const ExportLine &line);
    base::Result<void> writeOut(QByteArrayView bytes);

    base::FileSystem &m_files;
    QString m_path; ///< Absolute.
    bool m_isResumable;
    std::unique_ptr<base::FileLock> m_lock; ///< Keeps other exports away from FILE.partial.
    std::unique_ptr<base::File> m_file;
    QFile m_stdout;
    qint64 m_size = 0;
    QByteArray m_pending = {};
    std::unique_ptr<ExportSequence> m_sequence = std::make_unique<ExportSequence>();
};

} // namespace dynakv::transfer
