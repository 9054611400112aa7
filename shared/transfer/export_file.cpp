// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/transfer/export_file.h"

#include <QFileInfo>

#include <limits>
#include <utility>

namespace dynakv::transfer {
namespace {

using base::ErrorCode;
using base::Result;
using Mode = base::FileSystem::OpenMode;

/// The file descriptor. C's `stdout` has a buffer, and errors when writing it would be missed.
constexpr int kStandardOutput = 1;

/// A collection whose last part is missing has to begin again. An error is left to the next reader.
qint64 endOfWholeRecords(LineReader reader)
{
    qint64 end = 0;
    auto line = reader.next();
    for (; line && *line && (*line)->isWhole; line = reader.next())
        end = (*line)->text.endsWith(R"(,"more":true})") ? end : reader.offset();
    return line ? end : std::numeric_limits<qint64>::max();
}

} // namespace

ExportFile::ExportFile(base::FileSystem &files, QString path, bool isResumable)
    : m_files(files)
    , m_path(path.isEmpty() ? path : QFileInfo(path).absoluteFilePath())
    , m_isResumable(isResumable)
{
}

ExportFile::~ExportFile()
{
    if (m_lock)
        (void)m_files.remove(lockPath()).has_value(); // If it stays, it does no harm.
}

Result<void> ExportFile::lock()
{
    if (m_lock)
        return {};
    auto lock = m_files.lock(lockPath());
    if (!lock && lock.error().code == ErrorCode::Busy)
        return base::Error{ErrorCode::Busy,
                           "another backup or export is writing to " + m_path.toUtf8()};
    if (!lock)
        return lock.error();
    m_lock = std::move(*lock);
    return {};
}

Result<void> ExportFile::create(const ExportHeader &header)
{
    if (isFile()) {
        if (auto locked = lock(); !locked)
            return locked;
        m_file.reset();
        auto opened = m_files.open(partialPath(), Mode::Replace);
        if (!opened)
            return opened.error();
        m_file = std::move(*opened);
    } else if (!m_stdout.isOpen() &&
               !m_stdout.open(kStandardOutput, QIODevice::WriteOnly | QIODevice::Unbuffered)) {
        return base::Error{ErrorCode::Io, "cannot write to standard output"};
    }
    m_size = 0;
    m_pending.clear();
    m_sequence = std::make_unique<ExportSequence>();
    return addLine(header);
}

Result<void> ExportFile::resume(const ExportHeader &header)
{
    const QByteArray name = partialPath().toUtf8();
    if (auto locked = lock(); !locked)
        return locked;
    auto opened = m_files.open(partialPath(), Mode::ReadWrite);
    if (!opened)
        return opened.error();
    m_file = std::move(*opened);
    const auto source = [this, place = qint64{0}](qint64 bytesMax) mutable -> Result<QByteArray> {
        auto piece = m_file->readAt(place, bytesMax);
        place += piece ? piece->size() : 0;
        return piece;
    };
    const qint64 wholeBytes = endOfWholeRecords(LineReader(source, kExportLineBytesMax));
    for (LineReader reader(source, kExportLineBytesMax); reader.offset() < wholeBytes;) {
        const auto line = reader.next();
        if (!line)
            return base::Error{line.error().code, name + ": " + line.error().message};
        if (!*line || !(*line)->isWhole)
            break;
        // The export was complete except for its name. Remove the trailer: there may be more keys
        // now.
        if ((*line)->text.startsWith("{\"count\":"))
            break;
        if (const auto taken = m_sequence->take((*line)->text); !taken)
            return base::Error{taken.error().code,
                               name + ": " + taken.error().message + "; remove it and start again"};
        m_size = reader.offset();
    }
    if (!m_sequence->hasHeader())
        return base::Error{ErrorCode::Invalid, name + " has no header; remove it and start again"};
    const ExportHeader &found = m_sequence->header();
    if (found.clusterId != header.clusterId)
        return base::Error{ErrorCode::Conflict,
                           name + " is an export of cluster " + found.clusterId +
                               ", but the node belongs to cluster " + header.clusterId};
    if (found.prefix != header.prefix)
        return base::Error{ErrorCode::Conflict, name + " is an export of the prefix '" +
                                                    found.prefix.toPercentEncoding() +
                                                    "', not of '" +
                                                    header.prefix.toPercentEncoding() + "'"};
    return m_file->truncate(m_size);
}

Result<void> ExportFile::addLine(const ExportLine &line)
{
    const QByteArray text = toLine(line);
    // Check each line as import does: no file is better than one that import refuses.
    const auto taken = m_sequence->take(QByteArrayView(text).chopped(1));
    if (!taken)
        return base::Error{taken.error().code,
                           "the node sent an invalid record: " + taken.error().message};
    m_pending += text;
    return {};
}

Result<void> ExportFile::writeOut(QByteArrayView bytes)
{
    if (m_file) {
        auto written = m_file->writeAt(m_size, bytes);
        m_size += written.written;
        if (written.error)
            return *std::move(written.error);
        return {};
    }
    while (!bytes.isEmpty()) {
        const qint64 part = m_stdout.write(bytes.data(), bytes.size());
        if (part <= 0)
            return base::Error{ErrorCode::Io, "cannot write to standard output: " +
                                                  m_stdout.errorString().toUtf8()};
        m_size += part;
        bytes = bytes.sliced(part);
    }
    return {};
}

Result<void> ExportFile::flush()
{
    // One large sync at the end would stall the writes of a node on the same disk.
    constexpr qint64 kSyncBytes = qint64{4} << 20;
    const qint64 before = m_size;
    const QByteArray bytes = std::exchange(m_pending, {});
    if (const auto written = bytes.isEmpty() ? Result<void>() : writeOut(bytes); !written)
        return written.error();
    return m_file && m_size / kSyncBytes > before / kSyncBytes ? m_file->sync() : Result<void>();
}

Result<ExportTrailer> ExportFile::finish(const Coverage &coverage)
{
    ExportTrailer trailer = m_sequence->trailer();
    trailer.coverage = coverage;
    if (const auto added = addLine(trailer); !added)
        return added.error();
    if (const auto flushed = flush(); !flushed)
        return flushed.error();
    if (!m_file)
        return trailer;
    if (const auto done = base::publish(m_files, std::move(m_file), partialPath(), m_path); !done)
        return done.error();
    return trailer;
}

void ExportFile::discard()
{
    m_file.reset(); // Windows cannot remove an open file.
    if (m_lock)     // Otherwise the file belongs to another export.
        (void)m_files.remove(partialPath()).has_value();
}

} // namespace dynakv::transfer
