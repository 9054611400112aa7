// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/recovery/merged_files.h"

#include "daemon/storage/recovery/base_loader.h"

#include <algorithm>
#include <queue>

namespace dynakv::storage {
namespace {

base::Error fileChangedError()
{
    return {base::ErrorCode::Corrupt, "a file has changed while it was read"};
}

} // namespace

base::Result<MergedFiles::Checked> MergedFiles::check(const QString &path) const
{
    Checked checked{path};
    auto report = walkFile(m_files, path, OnDamage::Stop,
                           {.meta = storeIn(checked.metas),
                            .drop = [&checked](quint8 partition) { ++checked.drops[partition]; },
                            .purge = [&checked](const auto &) { checked.hasPurge = true; }});
    if (!report)
        return report.error();
    if (!report->isIntact())
        return base::Error{base::ErrorCode::Corrupt,
                           path.toUtf8() + " is damaged; write its intact part to a new file with "
                                           "`dynakvd recover`, then export that"};
    checked.report = *std::move(report);
    return checked;
}

base::Result<void> MergedFiles::add(const Checked &checked, const core::PartitionSet &chosen,
                                    bool isBehind)
{
    table::Table &logs = isBehind ? m_logsBehind : m_logs;
    if (checked.hasPurge)
        return readWhole(checked.path, chosen, logs);
    const QString &path = checked.path;
    const DropCounts &drops = checked.drops;
    auto opened = m_files.open(path, base::FileSystem::OpenMode::Read);
    if (!opened)
        return opened.error();
    const std::shared_ptr<base::File> file = *std::move(opened);
    FileWindow window(*file, checked.report.logEnd);
    const Superblock &superblock = checked.report.superblock;
    if (superblock.indexOffset == 0) {
        FrameChain start = chainAtStart(superblock.identity, superblock.generation);
        start.nextSeq = superblock.logSeq;
        return readLog(window, start, chosen, drops, logs);
    }
    BaseLoader loader(m_files, path, window, superblock);
    const auto logStart = loader.readIndex();
    if (!logStart)
        return logStart.error();
    for (std::size_t i = 0; i < chosen.size(); ++i) {
        if (chosen[i] && drops[i] == 0)
            m_runs.push_back({static_cast<quint8>(i), isBehind, file, loader.chainOf(i),
                              loader.index().endOf(i)});
    }
    return readLog(window, *logStart, chosen, drops, logs);
}

/// A purge in the log also applies to the base, so all records of such a file go through memory.
base::Result<void> MergedFiles::readWhole(const QString &path, const core::PartitionSet &chosen,
                                          table::Table &logs)
{
    table::Table whole;
    if (const auto report = walkFile(m_files, path, OnDamage::Stop, sinkInto(whole)); !report)
        return report.error();
    const auto take = [&logs](const core::RecordView &record) {
        logs.apply(record);
        return true;
    };
    for (std::size_t i = 0; i < chosen.size(); ++i) {
        table::Bound bound;
        while (chosen[i] &&
               whole.visitSlice(static_cast<quint8>(i), bound, take) != table::Walk::Ended) {
        }
    }
    return {};
}

/// Several logs share one table. So a drop cannot empty it, and the records before a drop are
/// skipped.
base::Result<void> MergedFiles::readLog(FileWindow &window, const FrameChain &start,
                                        const core::PartitionSet &chosen, DropCounts dropsAhead,
                                        table::Table &logs)
{
    EntrySink sink;
    sink.drop = [&dropsAhead](quint8 partition) { --dropsAhead[partition]; };
    sink.record = [&](const core::RecordView &record) {
        const quint8 partition = core::slotOf(record.key).partition;
        if (chosen[partition] && dropsAhead[partition] == 0)
            logs.apply(record);
    };
    for (FrameReader reader(window, start); reader.chain().offset < window.fileBytes();) {
        const auto frame = reader.next();
        if (!frame || !*frame)
            return frame ? fileChangedError() : frame.error();
        if (const auto taken = readEntries((*frame)->header, (*frame)->payload, sink); !taken)
            return taken;
    }
    return {};
}

base::Result<void> MergedFiles::refill(Run &run, const QByteArray &after) const
{
    if (!run.file) {
        table::Bound bound = {after, true};
        (run.isBehind ? m_logsBehind : m_logs)
            .visitSlice(run.partition, bound, [&run](const core::RecordView &record) {
                run.entries.push_back({{record.key.toByteArray(), core::stampOf(record)}});
                return true;
            });
    } else if (run.chain.offset < run.end) {
        // The window ends with the frame. Otherwise it would read far ahead.
        qint64 offset = run.chain.offset + kFrameHeaderBytes;
        FileWindow window(*run.file, offset);
        const auto header = headerAt(window, run.chain.fileSeed, run.chain.offset);
        window.extend(offset + (header && *header ? (*header)->payloadBytes : 0));
        FrameReader reader(window, run.chain);
        const auto frame = reader.next();
        if (!frame || !*frame)
            return frame ? fileChangedError() : frame.error();
        run.chain = reader.chain();
        const EntrySink sink = {[&](const core::RecordView &record) {
            run.entries.push_back(
                {{record.key.toByteArray(), core::stampOf(record)}, offset, encodedSize(record)});
            offset += run.entries.back().bytes;
        }};
        if (const auto taken = readEntries((*frame)->header, (*frame)->payload, sink); !taken)
            return taken;
    }
    std::ranges::reverse(run.entries);
    return {};
}

base::Result<core::Record> MergedFiles::recordOf(const Run &run, const Entry &entry) const
{
    if (!run.file)
        return (run.isBehind ? m_logsBehind : m_logs).find(entry.key).value_or(core::Record());
    const auto bytes = run.file->readAt(entry.offset, entry.bytes);
    if (!bytes)
        return bytes.error();
    QByteArrayView rest = *bytes;
    return decodeRecord(rest);
}

base::Result<void> MergedFiles::read(const Visitor &visit)
{
    // The top is the run with the smallest key. Of equal keys, it has the greatest stamp.
    const auto isLater = [](const Run *left, const Run *right) {
        const Entry &one = left->entries.back();
        const Entry &other = right->entries.back();
        return one.key != other.key ? one.key > other.key : one.stamp < other.stamp;
    };
    std::priority_queue<Run *, std::vector<Run *>, decltype(isLater)> queue(isLater);
    QByteArray lastKey;
    const auto enqueue = [&, this](Run &run) {
        auto filled = run.entries.empty() ? refill(run, lastKey) : base::Result<void>();
        if (!run.entries.empty())
            queue.push(&run);
        return filled;
    };
    for (int partition = 0; partition < core::kPartitionCount; ++partition) {
        for (const bool isBehind : {false, true})
            m_runs.push_back({static_cast<quint8>(partition), isBehind});
    }
    for (Run &run : m_runs) {
        if (const auto queued = enqueue(run); !queued)
            return queued;
    }
    while (!queue.empty()) {
        lastKey = queue.top()->entries.back().key;
        const auto record = recordOf(*queue.top(), queue.top()->entries.back());
        bool isOnlyBehind = true;
        while (!queue.empty() && queue.top()->entries.back().key == lastKey) {
            Run &run = *queue.top();
            queue.pop();
            isOnlyBehind = isOnlyBehind && run.isBehind;
            run.entries.pop_back();
            if (const auto queued = enqueue(run); !queued)
                return queued;
        }
        if (const auto visited = record ? visit(*record, isOnlyBehind) : record.error(); !visited)
            return visited;
    }
    return {};
}

} // namespace dynakv::storage
