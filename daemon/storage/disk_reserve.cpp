// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/disk_reserve.h"

#include "daemon/storage/data_paths.h"
#include "shared/base/api/amount_text.h"

#include <QRandomGenerator>

namespace dynakv::storage {
namespace {

/// Estimated bytes that a record takes in the file in addition to its content.
constexpr qint64 kRecordOverheadBytes = 30;

/// Returns the space to keep free beside a second copy, for commits and for other programs.
qint64 spareOn(const base::DiskSpace &disk)
{
    constexpr qint64 kSpareBytes = qint64{16} << 20;
    constexpr qint64 kShare = 16; // A sixteenth of a small disk is enough.
    return qMin(kSpareBytes, disk.total / kShare);
}

} // namespace

void DiskReserve::start(const QString &directory)
{
    m_directory = directory;
    measure();
}

void DiskReserve::measure()
{
    if (m_directory.isEmpty())
        return;
    const auto space = m_files.space(m_directory);
    if (!space || space->total <= 0)
        return; // Some file systems do not report it. There, only a failed write shows a full disk.
    m_space = *space;
    const qint64 spare = spareOn(m_space);
    const qint64 copied = m_copiedBytes;
    m_reserveBytes =
        copied < 0 ? liveBytes() + 2 * spare : qMax<qint64>(0, liveBytes() - copied) + spare;
    m_freeBytes = m_space.free - m_reserveBytes;
    m_passingBytes = copied < 0 ? 0 : spare;
    // Two different limits, so that the state does not alternate.
    m_isFull = m_freeBytes < (m_isFull ? spare : 0);
    if (!m_isFull)
        m_lentBytes = 0;
}

void DiskReserve::expect(qint64 bytes)
{
    if (2 * bytes > m_freeBytes)
        measure(); // There may be more space: a second copy does not contain replaced values.
}

bool DiskReserve::take(qint64 bytes, bool mayUseReserve)
{
    if (m_space.total == 0)
        return true;
    const qint64 needed = 2 * bytes; // For the file and for its second copy.
    if (m_isFull || needed > m_freeBytes) {
        if (!mayUseReserve || !mayLend(needed)) {
            m_isFull = true;
            return false;
        }
        m_lentBytes += needed;
    }
    m_freeBytes -= needed;
    return true;
}

/// Three quarters of the reserve stay for tombstones and for the compaction that follows them. If
/// another program has taken a part of the reserve, this holds for the rest.
bool DiskReserve::mayLend(qint64 bytes) const
{
    // If the keys were deleted already, only a compaction makes space. So it has to stay possible.
    const qint64 live = liveBytes();
    const qint64 spare = spareOn(m_space);
    const qint64 bytesMax = m_fileBytes - live > qMax(live / 8, spare) ? spare / 4 : m_space.total;
    return bytes <= m_freeBytes + qMin(m_reserveBytes / 4, bytesMax) ||
           m_lentBytes + bytes <= qMin(m_space.free / 4, bytesMax);
}

void DiskReserve::makeSpaceForStart()
{
    constexpr qint64 kStartBytes = qint64{32} << 10;
    // Btrfs frees only whole extents. A hole before each piece gives the piece its own extent.
    constexpr qint64 kStepBytes = 2 * kStartBytes;
    constexpr qint64 kFileBytes = 8 * kStepBytes;
    if (m_directory.isEmpty())
        return;
    // Errors are ignored: the file holds no data, and the next commit reports a lack of space.
    const QString path = DataPaths(m_directory).spare;
    auto file = m_files.open(path, base::FileSystem::OpenMode::ReadWrite);
    if (!file)
        file = m_files.open(path, base::FileSystem::OpenMode::New);
    const auto size = file ? (*file)->size() : file.error();
    if (!size)
        return;
    QByteArray piece(kStartBytes, '\0');
    QRandomGenerator random; // Zeros take no space on a file system with compression.
    for (char &byte : piece)
        byte = static_cast<char>(random.generate());
    qint64 end = *size - *size % kStepBytes;
    while (end < kFileBytes && (*file)->writeAt(end + kStartBytes, piece).written == kStartBytes)
        end += kStepBytes;
    (void)(*file)->truncate(qMax<qint64>(0, end - kStepBytes));
}

QByteArray DiskReserve::whyFull() const
{
    if (!m_isFull)
        return {};
    const auto mib = [](qint64 bytes) { return QByteArray::number(bytes >> 20) + " MiB"; };
    return "the disk is full: " + mib(m_space.free) + " of " + mib(m_space.total) +
           " are free, and the node needs " + mib(liveBytes() + 3 * spareOn(m_space)) +
           " to take values again, plus twice their size; " +
           (liveBytes() >= (1 << 20) ? "delete keys or free space" : "free space on that disk");
}

bool DiskReserve::isTight() const
{
    return m_space.total != 0 && m_freeBytes < spareOn(m_space) + liveBytes() / 8;
}

quint32 DiskReserve::usedPermille() const
{
    if (m_space.total == 0)
        return 0;
    const qint64 used =
        qBound<qint64>(0, m_space.total - m_space.free + m_reserveBytes, m_space.total);
    return static_cast<quint32>(qMax<qint64>(1, used * 1000 / m_space.total));
}

qint64 DiskReserve::freeBytes() const
{
    return m_space.total == 0 ? -1 : qMax<qint64>(0, (m_freeBytes - m_passingBytes) / 2);
}

qint64 DiskReserve::liveBytes() const
{
    const table::TableStats stats = m_table.stats();
    return stats.bytes + stats.records * kRecordOverheadBytes;
}

base::Result<void> DiskReserve::checkCopy() const
{
    const auto space = m_files.space(m_directory);
    if (!space || space->total <= 0)
        return {};
    // A compaction needs less than a running one keeps free, so that a failed one can be tried
    // again.
    const qint64 needed = liveBytes() + spareOn(*space) / 2;
    if (space->free >= needed)
        return {};
    return base::Error{base::ErrorCode::NoSpace,
                       "the disk has space for " + base::api::sizeText(space->free) +
                           ", this needs about " + base::api::sizeText(needed)};
}

} // namespace dynakv::storage
