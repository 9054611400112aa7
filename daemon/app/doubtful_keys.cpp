// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/doubtful_keys.h"

#include "daemon/app/file_commands.h"

#include <QDir>

#include <algorithm>

namespace dynakv::app {
namespace {

/// Returns the size of the complete lines of \a file.
base::Result<qint64> completeBytesOf(base::File &file)
{
    constexpr qint64 kPieceBytes = 4096;
    const auto size = file.size();
    if (!size)
        return size;
    for (qint64 end = *size; end > 0; end -= kPieceBytes) {
        const qint64 begin = std::max<qint64>(end - kPieceBytes, 0);
        const auto piece = file.readAt(begin, end - begin);
        if (!piece)
            return piece.error();
        if (const qsizetype at = piece->lastIndexOf('\n'); at >= 0)
            return begin + at + 1;
    }
    return qint64{0};
}

} // namespace

QString doubtfulKeysPath(const QString &directory)
{
    return QDir(directory).absoluteFilePath(QStringLiteral("doubtful-keys.ndjson"));
}

base::Result<void> saveDoubtfulKeys(base::FileSystem &files, const QString &directory,
                                    const std::vector<core::Record> &records)
{
    QByteArray lines;
    for (const core::Record &record : records)
        lines += transfer::toLine(exportRecordOf(record));
    const QString absolute = QDir(directory).absolutePath();
    if (auto made = files.makeDirectory(absolute); !made) // A node without a file has none.
        return made;
    auto file = files.open(doubtfulKeysPath(directory), base::FileSystem::OpenMode::ReadWrite);
    if (!file && file.error().code == base::ErrorCode::NotFound)
        file = files.open(doubtfulKeysPath(directory), base::FileSystem::OpenMode::New);
    const auto end = file ? completeBytesOf(**file) : file.error();
    if (auto cut = end ? (*file)->truncate(*end) : end.error(); !cut)
        return cut;
    if (const base::Written written = (*file)->writeAt(*end, lines); written.error)
        return *written.error;
    const auto synced = (*file)->sync();
    return synced ? files.syncDirectory(absolute) : synced;
}

} // namespace dynakv::app
