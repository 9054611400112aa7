// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/compaction/memory_backup.h"

namespace dynakv::storage {

void SharedMetas::set(Metas metas)
{
    const std::scoped_lock lock(m_mutex);
    m_current = {std::move(metas), m_current.version + 1};
}

void SharedMetas::noteDrop()
{
    const std::scoped_lock lock(m_mutex);
    m_versionOfDrop = m_current.version;
}

SharedMetas::Copy SharedMetas::get() const
{
    const std::scoped_lock lock(m_mutex);
    return m_current;
}

bool SharedMetas::hasDroppedSince(quint64 version) const
{
    const std::scoped_lock lock(m_mutex);
    return m_versionOfDrop > version;
}

MemoryBackup::MemoryBackup(const table::Table &table, const SharedMetas &metas,
                           const FileIdentity &identity, quint64 generation)
    : m_table(table)
    , m_metas(metas)
    , m_superblock{.identity = identity, .generation = generation, .isBackup = true}
    , m_chain(chainAtStart(identity, generation))
{
}

base::Result<QByteArray> MemoryBackup::next()
{
    if (!m_metasVersion)
        return head();
    if (m_isSealed)
        return QByteArray();
    if (m_metas.hasDroppedSince(*m_metasVersion))
        return {base::ErrorCode::Conflict, "partitions have moved to other members meanwhile"};
    if (m_partition < core::kPartitionCount)
        return records();
    m_isSealed = true;
    FrameBuilder seal(FrameType::Seal);
    return take(seal);
}

QByteArray MemoryBackup::head()
{
    const SharedMetas::Copy copy = m_metas.get();
    m_metasVersion = copy.version;
    QByteArray bytes = encodeSuperblock(m_superblock).repeated(2);
    for (const auto &[name, value] : copy.metas) {
        FrameBuilder frame;
        frame.addMeta(name, value);
        bytes += take(frame);
    }
    return bytes;
}

QByteArray MemoryBackup::records()
{
    constexpr qsizetype kFrameBytes = qsizetype{64} << 10;
    FrameBuilder frame;
    const auto add = [&frame](const core::RecordView &record) {
        frame.add(record);
        return frame.payloadBytes() < kFrameBytes;
    };
    while (m_partition < core::kPartitionCount && frame.payloadBytes() < kFrameBytes) {
        if (m_table.visitSlice(static_cast<quint8>(m_partition), m_bound, add) ==
            table::Walk::Ended) {
            m_bound = {};
            ++m_partition;
        }
    }
    if (frame.isEmpty())
        frame.clear(FrameType::Mark);
    return take(frame);
}

/// Each frame says that all bytes before it are safe. So damage is not taken for a torn tail.
QByteArray MemoryBackup::take(FrameBuilder &frame)
{
    const QByteArrayView bytes = frame.seal(m_chain, m_chain.offset);
    m_chain = chainAfter(bytes, m_chain);
    return bytes.toByteArray();
}

} // namespace dynakv::storage
