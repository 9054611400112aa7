// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/recovery/record_removal.h"

#include "daemon/storage/data_paths.h"
#include "daemon/storage/recovery/file_walk.h"

namespace dynakv::storage {
namespace {

/// Writes a data file that has only a log. After an error it ignores all further entries.
class LogCopy
{
public:
    LogCopy(base::File &file, const Superblock &old)
        : m_file(file)
        , m_chain(chainAtStart(old.identity, old.generation + 1))
    {
        const QByteArray head = encodeSuperblock({old.identity, old.generation + 1});
        m_error = m_file.writeAt(0, head + head).error;
    }

    [[nodiscard]] EntrySink sinkWithout(const RecordFilter &isRemoved)
    {
        return {[this, isRemoved](const core::RecordView &record) {
                    if (!isRemoved(record))
                        frame().add(record);
                },
                [this](QByteArrayView name, QByteArrayView value) { frame().addMeta(name, value); },
                [this](quint8 partition) {
                    if (const auto added = frame().add(CommitRequest{.dropped = partition}); !added)
                        m_error = added.error();
                },
                [this](const core::PurgeBound &) {
                    m_error = base::Error{base::ErrorCode::Unsupported, "its format is too old"};
                }};
    }

    base::Result<void> finish()
    {
        if (!m_frame.isEmpty())
            flush();
        m_frame.clear(FrameType::Seal);
        flush();
        return m_error ? *m_error : base::Result<void>();
    }

private:
    /// Returns a frame that has space for one more entry.
    FrameBuilder &frame()
    {
        constexpr qsizetype kFullBytes = qsizetype{4} << 20;
        if (m_frame.payloadBytes() >= kFullBytes)
            flush();
        return m_frame;
    }

    /// Syncs each frame, because one long sync would delay the commits of the node.
    void flush()
    {
        const QByteArrayView bytes = m_frame.seal(m_chain, m_chain.offset);
        if (!m_error)
            m_error = m_file.writeAt(m_chain.offset, bytes).error;
        if (const auto synced = m_error ? base::Result<void>() : m_file.sync(); !synced)
            m_error = synced.error();
        m_chain = chainAfter(bytes, m_chain);
        m_frame.clear(FrameType::Batch);
    }

    base::File &m_file;
    FrameChain m_chain;
    FrameBuilder m_frame;
    std::optional<base::Error> m_error;
};

base::Result<FileReport> walkIntactFile(base::FileSystem &files, const QString &path,
                                        const EntrySink &sink)
{
    auto report = walkFile(files, path, OnDamage::Stop, sink);
    if (report && !report->damages.empty())
        return base::Error{base::ErrorCode::Corrupt, "it is damaged"};
    return report;
}

base::Result<void> replaceByCopy(base::FileSystem &files, const QString &path,
                                 const QString &unfinished, const Superblock &old,
                                 const RecordFilter &isRemoved)
{
    auto file = files.open(unfinished, base::FileSystem::OpenMode::New);
    if (!file)
        return file.error();
    LogCopy copy(**file, old);
    const auto read = walkIntactFile(files, path, copy.sinkWithout(isRemoved));
    if (auto written = read ? copy.finish() : read.error(); !written)
        return written;
    return base::publish(files, *std::move(file), unfinished, path);
}

} // namespace

base::Result<void> removeRecords(base::FileSystem &files, const QString &path,
                                 const RecordFilter &isRemoved)
{
    const QString unfinished = path + QStringLiteral(".new");
    (void)files.remove(unfinished).has_value(); // A crash may have left it, with such records.
    bool hasAny = false;
    const auto find = [&](const core::RecordView &record) { hasAny = hasAny || isRemoved(record); };
    const auto report = walkIntactFile(files, path, {.record = find});
    if (!report)
        return report.error();
    if (!hasAny && report->tornBytes == 0)
        return {};
    if (const auto space = files.space(parentOf(path)); space && space->free < report->logEnd)
        return base::Error{base::ErrorCode::NoSpace, "the disk has no space for a copy"};
    auto replaced = replaceByCopy(files, path, unfinished, report->superblock, isRemoved);
    if (!replaced)
        (void)files.remove(unfinished).has_value();
    return replaced;
}

} // namespace dynakv::storage
