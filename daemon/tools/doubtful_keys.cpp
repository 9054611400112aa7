// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/tools/doubtful_keys.h"

#include "daemon/tools/file_commands.h"

#include <QDir>
#include <QFile>

#include <algorithm>

namespace dynakv::tools {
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

/// Copies the records of the file at \a path that stay. Returns their size.
base::Result<qint64> copyDoubtfulKeys(const QString &path, base::File &to,
                                      const DoubtfulFilter &isRemoved)
{
    QFile from(path);
    if (!from.open(QIODevice::ReadOnly))
        return base::Error{base::ErrorCode::Io, from.errorString().toUtf8()};
    qint64 bytes = 0;
    for (qint64 number = 1; !from.atEnd(); ++number) {
        const QByteArray read = from.readLine();
        if (from.error() != QFileDevice::NoError)
            return base::Error{base::ErrorCode::Io, from.errorString().toUtf8()};
        QByteArray line = read.trimmed();
        const auto parsed = transfer::parseExportLine(line);
        const auto *const record = parsed ? std::get_if<transfer::ExportRecord>(&*parsed) : nullptr;
        // The message of the parser could quote a value.
        if (record == nullptr && !line.isEmpty() && read.endsWith('\n'))
            return base::Error{base::ErrorCode::Corrupt,
                               "line " + QByteArray::number(number) + " is not a record"};
        if (record == nullptr || isRemoved(*record))
            continue;
        line += '\n';
        if (const base::Written written = to.writeAt(bytes, line); written.error)
            return *written.error;
        bytes += line.size();
    }
    return bytes;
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

base::Result<void> removeDoubtfulKeys(base::FileSystem &files, const QString &directory,
                                      const DoubtfulFilter &isRemoved)
{
    const QString path = doubtfulKeysPath(directory);
    const QString unfinished = path + QStringLiteral(".new");
    (void)files.remove(unfinished).has_value(); // A crash may have left it, with such records.
    if (!QFile::exists(path))
        return {};
    auto file = files.open(unfinished, base::FileSystem::OpenMode::New);
    if (!file)
        return file.error();
    const auto bytes = copyDoubtfulKeys(path, **file, isRemoved);
    if (bytes && *bytes > 0)
        return base::publish(files, *std::move(file), unfinished, path);
    file->reset();
    (void)files.remove(unfinished).has_value();
    const auto removed = bytes ? files.remove(path) : bytes.error();
    return removed ? files.syncDirectory(QDir(directory).absolutePath()) : removed;
}

} // namespace dynakv::tools
