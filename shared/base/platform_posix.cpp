// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/platform.h"

#include <QFile>
#include <QFileInfo>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#ifdef Q_OS_LINUX
#include <linux/limits.h>
#include <sys/xattr.h>
#endif

namespace dynakv::base::platform {
namespace {

Error systemError(int number, QByteArrayView verb, const QString &path)
{
    errno = number;
    return {lastErrorCode(), "cannot " + verb.toByteArray() + " " + path.toUtf8() + ": " +
                                 qt_error_string(number).toUtf8()};
}

/// Repeats a system call until no signal interrupts it.
template <typename Call>
int retried(Call call)
{
    int result = 0;
    do {
        result = call();
    } while (result == -1 && errno == EINTR);
    return result;
}

/// Opens \a path with \a flags and locks it. Returns the descriptor.
Result<int> openLocked(const QString &path, int flags)
{
    const QByteArray name = QFile::encodeName(path);
    const int handle = retried(
        [&name, flags] { return ::open(name.constData(), flags | O_CLOEXEC, S_IRUSR | S_IWUSR); });
    if (handle == -1)
        return systemError(errno, "open", path);
    // Unlike a record lock (fcntl), flock() also prevents a second lock by this process, and
    // closing another descriptor of the file does not release it.
    if (retried([handle] { return ::flock(handle, LOCK_EX | LOCK_NB); }) == 0)
        return handle;
    const int number = errno;
    ::close(handle);
    Error error = systemError(number, "lock", path);
    if (number == EWOULDBLOCK)
        error.code = ErrorCode::Busy;
    return error;
}

class PosixLock final : public FileLock
{
public:
    PosixLock(int file, QString path)
        : m_file(file)
        , m_path(std::move(path))
    {
    }
    // Keep the lock file. Otherwise two processes could lock different files of that name.
    ~PosixLock() override
    {
        if (m_directory != -1)
            ::close(m_directory);
        ::close(m_file);
    }
    Q_DISABLE_COPY_MOVE(PosixLock)

    bool isDeleted() override { return platform::isDeleted(m_file); }
    Result<void> lockDirectory() override
    {
        const auto handle = openLocked(QFileInfo(m_path).absolutePath(), O_RDONLY | O_DIRECTORY);
        if (handle)
            m_directory = *handle;
        else if (handle.error().code == ErrorCode::Busy)
            return handle.error();
        return {};
    }

private:
    const int m_file;
    const QString m_path;
    int m_directory = -1;
};

} // namespace

Result<void> syncFile(int handle, const QString &path)
{
#if defined(Q_OS_MACOS)
    // On macOS, fsync() leaves the data in the drive's cache. It is only used on file systems that
    // do not support F_FULLFSYNC.
    if (retried([handle] { return ::fcntl(handle, F_FULLFSYNC); }) == 0)
        return {};
    if (errno != ENOTSUP && errno != EINVAL && errno != ENOTTY)
        return systemError(errno, "sync", path);
    if (retried([handle] { return ::fsync(handle); }) == 0)
        return {};
#else
    if (retried([handle] { return ::fdatasync(handle); }) == 0)
        return {};
#endif
    return systemError(errno, "sync", path);
}

void forgetCached(int handle)
{
#if defined(POSIX_FADV_DONTNEED)
    ::posix_fadvise(handle, 0, 0, POSIX_FADV_DONTNEED);
#else
    Q_UNUSED(handle);
#endif
}

Result<void> syncDirectory(const QString &directory)
{
    const QByteArray name = QFile::encodeName(directory);
    const int handle =
        retried([&name] { return ::open(name.constData(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
    if (handle == -1)
        return systemError(errno, "open", directory);
    const int result = retried([handle] { return ::fsync(handle); });
    const int number = errno;
    ::close(handle);
    // Some file systems cannot sync a directory. They store file names safely without that.
    if (result == 0 || number == EINVAL || number == ENOTSUP)
        return {};
    return systemError(number, "sync", directory);
}

bool canSyncFileSystem()
{
#ifdef Q_OS_LINUX
    return true;
#else
    return false;
#endif
}

Result<void> syncFileSystem([[maybe_unused]] const QString &directory)
{
#ifdef Q_OS_LINUX
    const QByteArray name = QFile::encodeName(directory);
    const int handle =
        retried([&name] { return ::open(name.constData(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
    if (handle == -1)
        return systemError(errno, "open", directory);
    const int result = ::syncfs(handle);
    const int number = errno;
    ::close(handle);
    return result == 0 ? Result<void>() : systemError(number, "sync", directory);
#else
    return Error{ErrorCode::Unsupported, "this system syncs only single files"};
#endif
}

bool canReplaceOpenFiles()
{
    return true;
}

Result<void> replaceFile(const QString &from, const QString &to)
{
    const QByteArray fromName = QFile::encodeName(from);
    const QByteArray toName = QFile::encodeName(to);
    if (std::rename(fromName.constData(), toName.constData()) == 0)
        return {};
    return systemError(errno, "rename to", to);
}

Result<std::unique_ptr<FileLock>> lockFile(const QString &path)
{
    const auto handle = openLocked(path, O_RDWR | O_CREAT);
    if (!handle)
        return handle.error();
    return std::unique_ptr<FileLock>(std::make_unique<PosixLock>(*handle, path));
}

ErrorCode lastErrorCode()
{
    switch (errno) {
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
        return ErrorCode::NoSpace;
    case EACCES:
    case EPERM:
    case EROFS:
        return ErrorCode::Denied;
    case ENOENT:
        return ErrorCode::NotFound;
    default:
        return ErrorCode::Io;
    }
}

/// Without its access list, the group of a file would get the rights of the list's mask.
static bool copyAccessList([[maybe_unused]] const QString &path, [[maybe_unused]] int handle)
{
#ifdef Q_OS_LINUX
    constexpr char kName[] = "system.posix_acl_access";
    QByteArray list(XATTR_SIZE_MAX, Qt::Uninitialized);
    const ssize_t size =
        ::getxattr(QFile::encodeName(path).constData(), kName, list.data(), XATTR_SIZE_MAX);
    if (size > 0)
        return ::fsetxattr(handle, kName, list.constData(), static_cast<std::size_t>(size), 0) == 0;
    ::fremovexattr(handle, kName); // The new file may have inherited one from its folder.
#endif
    return true;
}

bool copyAccess(const QString &path, int handle)
{
    struct stat old = {};
    if (::stat(QFile::encodeName(path).constData(), &old) != 0)
        return false;
    // Only root can change the owner. With another group, the permissions would let others in.
    (void)!::fchown(handle, old.st_uid, static_cast<gid_t>(-1));
    if (::fchown(handle, static_cast<uid_t>(-1), old.st_gid) != 0 || !copyAccessList(path, handle))
        return false;
    ::fchmod(handle, old.st_mode & 0777);
    return true;
}

QString serviceDirectory()
{
    return QStringLiteral("/etc/dynakv");
}

bool inheritsAccess(const QString & /*path*/)
{
    return false;
}

bool isDeleted(int handle)
{
    struct stat file = {};
    return ::fstat(handle, &file) == 0 && file.st_nlink == 0;
}

bool isAt(int handle, const QString &path)
{
    struct stat named = {};
    if (::stat(QFile::encodeName(path).constData(), &named) != 0)
        return errno != ENOENT && errno != ENOTDIR;
    struct stat own = {};
    return ::fstat(handle, &own) != 0 || (own.st_dev == named.st_dev && own.st_ino == named.st_ino);
}

void clearLastError()
{
    errno = 0;
}

void releaseMemory(void *block, std::size_t bytes)
{
#if defined(Q_OS_LINUX)
    constexpr int advice = MADV_DONTNEED;
#else
    constexpr int advice = MADV_FREE;
#endif
    static const auto pageBytes = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
    const auto address = reinterpret_cast<std::uintptr_t>(block);
    const std::size_t skipped = (pageBytes - address % pageBytes) % pageBytes;
    const std::size_t end = (address + bytes) % pageBytes;
    if (bytes > skipped + end)
        ::madvise(static_cast<char *>(block) + skipped, bytes - skipped - end, advice);
}

void keepEventLoopFair(QObject &)
{
    // Qt serves each socket only once in a turn.
}

} // namespace dynakv::base::platform
