// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/recovery/base_loader.h"

#include "daemon/table/table_loader.h"
#include "shared/base/start_thread.h"

#include <thread>

namespace dynakv::storage {
namespace {

base::Error damagedAt(qint64 offset, QByteArrayView what)
{
    return {base::ErrorCode::Corrupt,
            what.toByteArray() + " at byte " + QByteArray::number(offset) + " is damaged"};
}

} // namespace

base::Result<FrameChain> BaseLoader::readIndex()
{
    const qint64 offset = m_superblock.indexOffset;
    const auto frame = frameAt(m_window, m_start.fileSeed, offset);
    if (!frame)
        return frame.error();
    if (!*frame || !(*frame)->header.is(FrameType::Index) ||
        offset + (*frame)->header.frameBytes() != m_superblock.logOffset)
        return damagedAt(offset, "the index");
    auto index = decodeBaseIndex((*frame)->payload, offset);
    if (!index)
        return index.error();
    m_index = *std::move(index);
    m_indexHeader = (*frame)->header;
    return FrameChain{m_start.fileSeed, m_superblock.logOffset, m_indexHeader.headerCrc,
                      m_superblock.logSeq};
}

base::Result<void> BaseLoader::readMetas(Metas &metas)
{
    const qint64 end = m_index.partitions.front().offset;
    const EntrySink sink = {.meta = storeIn(metas)};
    FrameReader reader(m_window, m_start);
    while (reader.chain().offset < end) {
        const qint64 offset = reader.chain().offset;
        const auto frame = reader.next();
        if (!frame)
            return frame.error();
        if (!*frame || (*frame)->header.tag != kMetaFrameTag)
            return damagedAt(offset, "the metas of the node");
        if (const auto read = readEntries((*frame)->header, (*frame)->payload, sink); !read)
            return read;
    }
    if (reader.chain() != chainOf(0))
        return damagedAt(end, "the metas of the node");
    return {};
}

FrameChain BaseLoader::chainOf(std::size_t partition) const
{
    const BaseIndex::Partition &at = m_index.partitions[partition];
    return {m_start.fileSeed, at.offset, at.previousCrc, at.firstSeq};
}

FrameChain BaseLoader::chainAfterPartition(std::size_t partition) const
{
    if (partition + 1 < m_index.partitions.size())
        return chainOf(partition + 1);
    return {m_start.fileSeed, m_index.end, m_indexHeader.previousCrc, m_indexHeader.firstSeq};
}

base::Result<void> BaseLoader::loadPartition(FileWindow &window, std::size_t partition,
                                             const EntrySink &sink) const
{
    const QByteArray what = "partition " + QByteArray::number(static_cast<int>(partition));
    FrameReader reader(window, chainOf(partition));
    quint64 records = 0;
    while (reader.chain().offset < m_index.endOf(partition)) {
        const qint64 offset = reader.chain().offset;
        const auto frame = reader.next();
        if (!frame)
            return frame.error();
        if (!*frame || !(*frame)->header.is(FrameType::Base) || (*frame)->header.tag != partition)
            return damagedAt(offset, what);
        records += (*frame)->header.entryCount;
        if (const auto read = readEntries((*frame)->header, (*frame)->payload, sink); !read)
            return read;
    }
    if (reader.chain() != chainAfterPartition(partition) ||
        records != m_index.partitions[partition].records)
        return damagedAt(m_index.endOf(partition), "the end of " + what);
    return {};
}

base::Result<void> BaseLoader::loadGroup(FileWindow &window, table::Table &table, int group) const
{
    constexpr std::size_t kPartitions = core::kPartitionCount / table::Table::kLoadGroups;
    table::TableLoader loader(table, group);
    bool isInOrder = true;
    const EntrySink sink = {
        [&](const core::RecordView &record) { isInOrder = loader.append(record) && isInOrder; }};
    const std::size_t first = kPartitions * static_cast<std::size_t>(group);
    for (std::size_t partition = first; partition < first + kPartitions; ++partition) {
        if (const auto loaded = loadPartition(window, partition, sink); !loaded)
            return loaded;
        if (!isInOrder)
            return damagedAt(m_index.partitions[partition].offset, "the order of the keys");
    }
    return {};
}

base::Result<void> BaseLoader::load(table::Table &table, int threads)
{
    constexpr int kGroups = table::Table::kLoadGroups;
    if (threads <= 1) {
        for (int group = 0; group < kGroups; ++group) {
            if (const auto loaded = loadGroup(m_window, table, group); !loaded)
                return loaded;
        }
        return {};
    }
    std::vector<base::Result<void>> results(kGroups);
    const auto work = [&, this](int first) {
        auto file = m_files.open(m_path, base::FileSystem::OpenMode::Read);
        for (int group = first; group < kGroups; group += threads) {
            auto &result = results[static_cast<std::size_t>(group)];
            if (!file) {
                result = file.error();
                continue;
            }
            FileWindow window(**file, m_window.fileBytes());
            result = loadGroup(window, table, group);
        }
    };
    std::vector<std::thread> others;
    for (int first = 1; first < qMin(threads, kGroups); ++first) {
        if (auto thread = base::startThread([&work, first] { work(first); }))
            others.push_back(*std::move(thread));
        else
            work(first);
    }
    work(0);
    for (std::thread &other : others)
        other.join();
    for (const auto &result : results) {
        if (!result)
            return result;
    }
    return {};
}

} // namespace dynakv::storage
