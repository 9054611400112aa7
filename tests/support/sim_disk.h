// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/file_system.h"

#include <map>
#include <mutex>
#include <random>
#include <set>

namespace dynakv::test {

/// The content of a disk after a power cut.
struct DiskImage
{
    std::map<QString, QByteArray> files = {};
    std::set<QString> directories = {};
    bool operator==(const DiskImage &) const = default;

    [[nodiscard]] quint64 hash() const;
};

/// A simulated disk in memory that can lose everything that was not synced.
///
/// Each inode has the bytes that are safely stored (`safe`) and those that processes see (`live`).
/// The changes between them, to contents and to names, are pending until a sync. After a power cut,
/// any subset of the pending changes may be there, and a write may be torn in all ways known from
/// real disks. Bytes outside a write are never damaged.
///
/// The disk counts all calls. A test can make any call fail, or cut the power at any call.
/// Thread: any.
class SimDisk : public base::FileSystem
{
public:
    enum class Fault : quint8 {
        None,
        Io,         ///< EIO. After a failed sync, the data is lost, but the next sync succeeds.
        NoSpace,    ///< ENOSPC. A write stores half of its bytes.
        ShortWrite, ///< A write stores half of its bytes and fails with EIO; other calls succeed.
    };

    SimDisk();
    explicit SimDisk(const DiskImage &image);

    /// Makes \a count calls fail, beginning with call number \a first (counted from 1).
    void failCalls(int first, int count, Fault fault);
    /// Stops counting and failing reads. A running StorageWorker reads its file once a second.
    void ignoreReads();
    /// Makes all reads of the file \a path fail that include the byte at \a offset.
    void makeUnreadable(const QString &path, qint64 offset);
    /// Cuts the power at call number \a call (counted from 1). It and all later calls fail.
    void powerOffAtCall(int call);
    /// Simulates the death of the process: open files become invalid, pending changes remain.
    void killProcess();
    [[nodiscard]] bool isOff() const;
    [[nodiscard]] int callCount() const;
    /// Returns how many syncs of the file \a path have failed.
    [[nodiscard]] int failedSyncCount(const QString &path) const;
    /// Flips one bit in write number \a write (counted from 1) to the file \a path. The write
    /// reports success.
    void garbleWrite(const QString &path, int write);
    [[nodiscard]] bool wasGarbled() const { return m_garbleAt < 0; }
    /// Sets the result of space(). It does not limit writes.
    void setSpace(const base::DiskSpace &space);
    /// Returns the number of writes that succeeded.
    [[nodiscard]] int wholeWriteCount() const;

    /// Returns what processes see now. This remains after kill -9.
    [[nodiscard]] DiskImage liveImage() const;
    /// Returns possible contents of the disk after a power cut now:
    /// - every prefix of the pending changes, also with the last write torn;
    /// - \a rounds random variants, in which some changes are lost and some sectors are old, zero,
    ///   garbage or data of another file.
    /// Each of them is combined with every prefix of the pending name changes.
    [[nodiscard]] std::vector<DiskImage> crashImages(quint64 seed, int rounds) const;

    base::Result<std::unique_ptr<base::File>> open(const QString &path, OpenMode mode) override;
    base::Result<std::vector<QString>> list(const QString &directory) override;
    base::Result<void> makeDirectory(const QString &directory) override;
    base::Result<void> rename(const QString &from, const QString &to) override;
    base::Result<void> remove(const QString &path) override;
    base::Result<void> syncDirectory(const QString &directory) override;
    base::Result<std::unique_ptr<base::FileLock>> lock(const QString &path) override;
    [[nodiscard]] bool canReplaceOpenFiles() const override { return true; }
    base::Result<base::DiskSpace> space(const QString &directory) override;

protected:
    /// Removes the drive letter that absolute paths have on Windows.
    static QString withoutDrive(const QString &name);

private:
    friend class SimFile;
    friend class SimLock;

    struct Inode
    {
        bool isDirectory = false;
        QByteArray safe = {};
        QByteArray live = {};
        qint64 unreadableAt = -1;
    };
    using Names = std::map<QString, std::size_t>;

    /// A pending change to the content of a file.
    struct Content
    {
        std::size_t inode = 0;
        qint64 offset = 0;     ///< Position of a write, or the new size of a truncation.
        QByteArray bytes = {}; ///< Empty for a truncation.
    };
    /// A pending change to a directory.
    struct NameChange
    {
        QString directory = {};
        QString removed = {}; ///< Removed path, or empty.
        QString added = {};   ///< Added path, or empty.
        std::size_t inode = 0;
    };

    struct Call
    {
        Fault fault = Fault::None;
        std::optional<base::Error> error = {};
    };
    Call begin();
    void changeContent(Content change);
    void changeName(NameChange change);
    void dropPending(std::size_t inode);
    void syncInode(std::size_t inode);
    void failSync(std::size_t inode);
    [[nodiscard]] QString nameOf(std::size_t inode) const;
    QByteArray garbled(std::size_t inode, QByteArray bytes);

    static void applyTo(QByteArray &bytes, const Content &change);
    static void applyTo(Names &names, const NameChange &change);
    using Contents = std::map<std::size_t, QByteArray>;
    [[nodiscard]] std::vector<Contents> crashContents(quint64 seed, int rounds) const;
    [[nodiscard]] DiskImage imageOf(const Names &names, const Contents &changed) const;

    mutable std::recursive_mutex m_mutex;
    std::vector<Inode> m_inodes;
    Names m_safeNames;
    Names m_liveNames;
    std::vector<Content> m_contents;
    std::vector<NameChange> m_nameChanges;
    std::set<QString> m_locks;
    int m_calls = 0;
    int m_wholeWrites = 0;
    std::map<QString, int> m_failedSyncs;
    QString m_garblePath;
    int m_garbleAt = 0; ///< Remaining writes until the damaged one; -1 after it.
    int m_process = 0;
    int m_offAtCall = 0;
    int m_failFirst = 0;
    int m_failCount = 0;
    Fault m_fault = Fault::None;
    base::DiskSpace m_space = {qint64{1} << 40, qint64{1} << 40};
    bool m_areReadsIgnored = false;
};

} // namespace dynakv::test
