// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/table/table.h"
#include "shared/base/file_system.h"

#include <atomic>
#include <optional>

namespace dynakv::storage {

/// Keeps space free on the disk for a second copy of the data, which a compaction writes. Clients'
/// values must not use this reserve. Values of other members and renewals of small values may use a
/// quarter of it, deletes all. If a compaction would free much space, values get far less of it.
///
/// Thread: the storage thread; the setters, liveBytes() and the checks may be called on any.
class DiskReserve
{
public:
    DiskReserve(base::FileSystem &files, const table::Table &table)
        : m_files(files)
        , m_table(table)
    {
    }
    /// Watches the disk of \a directory from now on. Before that, nothing is refused.
    void start(const QString &directory);
    /// Asks the system for the free space. Call it every second: other programs use it too.
    void measure();

    /// Sets how many bytes the running compaction has written. It may use the reserve. Nothing: no
    /// compaction is running.
    void setCopied(std::optional<qint64> bytes) { m_copiedBytes = bytes.value_or(-1); }

    /// Sets the size of the data file, which shows how much a compaction would free.
    void setFileBytes(qint64 bytes) { m_fileBytes = bytes; }
    /// Measures again if \a bytes may not fit. Call it before a group commit, not between its calls
    /// of take(): a measurement does not see what is not written yet.
    void expect(qint64 bytes);
    /// Counts \a bytes of values as written. Returns false if they do not fit; then the disk is
    /// full until a measurement finds enough space.
    bool take(qint64 bytes, bool mayUseReserve = false);
    /// Frees some space of storage.db.spare, so that a node can store its state and start on a full
    /// disk. It first refills that file as far as possible.
    void makeSpaceForStart();
    /// Returns why clients' values are refused. Empty: they are not.
    [[nodiscard]] QByteArray whyFull() const;
    /// Returns whether even a small value of another member is refused.
    [[nodiscard]] bool refusesCopies() const { return m_isFull && !mayLend(kSmallBytes); }
    /// Returns whether the disk will soon be full. Then a compaction is worth it for less.
    [[nodiscard]] bool isTight() const;
    /// Returns the part of the disk that is used or reserved. At 1000 it is full. 0: not known.
    [[nodiscard]] quint32 usedPermille() const;
    /// Returns how many more bytes of values fit. -1: not known.
    [[nodiscard]] qint64 freeBytes() const;
    /// Returns the size of the keys and values in the table.
    [[nodiscard]] qint64 heldBytes() const { return m_table.byteCount(); }

    /// Returns the estimated size of a file that holds only the current records.
    [[nodiscard]] qint64 liveBytes() const;
    /// Fails with NoSpace if there is no space for such a file, which will replace the current one.
    [[nodiscard]] base::Result<void> checkCopy() const;
    [[nodiscard]] qint64 totalBytes() const { return m_space.total; }

private:
    static constexpr qint64 kSmallBytes = 256;

    [[nodiscard]] bool mayLend(qint64 bytes) const;

    base::FileSystem &m_files;
    const table::Table &m_table;
    QString m_directory;
    base::DiskSpace m_space = {}; ///< The last measurement. Its `total` is 0 if that is not known.
    std::atomic<qint64> m_copiedBytes = -1;
    std::atomic<qint64> m_fileBytes = 0;
    qint64 m_reserveBytes = 0;
    qint64 m_lentBytes = 0; ///< What values have taken of the reserve since the disk became full.
    qint64 m_freeBytes = 0; ///< Free space beyond the reserve.
    qint64 m_passingBytes = 0; ///< What of that space is free only while a compaction runs.
    bool m_isFull = false;
};

} // namespace dynakv::storage
