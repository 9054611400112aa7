// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/platform.h"

#include <QAbstractEventDispatcher>
#include <QAbstractNativeEventFilter>
#include <QDir>
#include <QFileInfo>
#include <QScopeGuard>

#include <cstdint>
#include <io.h>
#include <windows.h>

#include <aclapi.h>
#include <shlobj.h>

namespace dynakv::base::platform {
namespace {

/// ERROR_DISK_QUOTA_EXCEEDED, which MinGW's headers do not have.
constexpr DWORD kDiskQuotaExceeded = 1295;

ErrorCode codeOf(DWORD number)
{
    switch (number) {
    case ERROR_DISK_FULL:
    case ERROR_HANDLE_DISK_FULL:
    case kDiskQuotaExceeded:
    case ERROR_FILE_TOO_LARGE:
        return ErrorCode::NoSpace;
    case ERROR_ACCESS_DENIED:
    case ERROR_WRITE_PROTECT:
        return ErrorCode::Denied;
    case ERROR_FILE_NOT_FOUND:
    case ERROR_PATH_NOT_FOUND:
        return ErrorCode::NotFound;
    case ERROR_SHARING_VIOLATION:
    case ERROR_LOCK_VIOLATION:
        return ErrorCode::Busy;
    default:
        return ErrorCode::Io;
    }
}

Error systemError(DWORD number, QByteArrayView verb, const QString &path)
{
    return {codeOf(number), "cannot " + verb.toByteArray() + " " + path.toUtf8() + ": " +
                                qt_error_string(static_cast<int>(number)).toUtf8()};
}

std::wstring nativeName(const QString &path)
{
    return QDir::toNativeSeparators(path).toStdWString();
}

class WindowsLock final : public FileLock
{
public:
    explicit WindowsLock(HANDLE handle)
        : m_handle(handle)
    {
    }
    ~WindowsLock() override { ::CloseHandle(m_handle); }
    Q_DISABLE_COPY_MOVE(WindowsLock)

private:
    HANDLE m_handle = INVALID_HANDLE_VALUE;
};

/// Ends a turn of the event loop after some window messages.
///
/// Qt gets socket events as window messages. It runs timers and posted events only when no message
/// is left, so one busy socket would stop them.
class TurnLimit final : public QObject, public QAbstractNativeEventFilter
{
public:
    using QObject::QObject;

    bool nativeEventFilter(const QByteArray &type, void *message, qintptr *) override
    {
        if (type != "windows_generic_MSG" || static_cast<MSG *>(message)->message == WM_TIMER ||
            ++m_messages < kMessagesPerTurn)
            return false;
        m_messages = 0;
        if (MSG timer; ::PeekMessageW(&timer, nullptr, WM_TIMER, WM_TIMER, PM_REMOVE))
            ::DispatchMessageW(&timer);
        QAbstractEventDispatcher::instance()->interrupt();
        return false;
    }

private:
    static constexpr int kMessagesPerTurn = 32;

    int m_messages = 0;
};

} // namespace

Result<void> syncFile(int handle, const QString &path)
{
    const auto native = reinterpret_cast<HANDLE>(::_get_osfhandle(handle));
    if (::FlushFileBuffers(native) != 0)
        return {};
    return systemError(::GetLastError(), "sync", path);
}

void forgetCached(int handle)
{
    // Windows can only bypass its cache for files that were opened without buffering.
    Q_UNUSED(handle);
}

Result<void> syncDirectory(const QString &directory)
{
    // Windows cannot sync a directory. replaceFile() writes through the cache, and NTFS journals
    // file names.
    Q_UNUSED(directory);
    return {};
}

bool canSyncFileSystem()
{
    return false;
}

Result<void> syncFileSystem(const QString & /*directory*/)
{
    return Error{ErrorCode::Unsupported, "this system syncs only single files"};
}

bool canReplaceOpenFiles()
{
    return false; // QFile opens without FILE_SHARE_DELETE.
}

Result<void> replaceFile(const QString &from, const QString &to)
{
    // The rename fails while a virus scanner has the new file open. Try again for a second.
    constexpr int kAttempts = 50;
    constexpr DWORD kPauseMs = 20;
    DWORD number = 0;
    for (int attempt = 0; attempt < kAttempts; ++attempt) {
        if (::MoveFileExW(nativeName(from).c_str(), nativeName(to).c_str(),
                          MOVEFILE_REPLACE_EXISTING | MOVEFILE_WRITE_THROUGH) != 0)
            return {};
        number = ::GetLastError();
        if (number != ERROR_SHARING_VIOLATION && number != ERROR_ACCESS_DENIED)
            break;
        ::Sleep(kPauseMs);
    }
    return systemError(number, "rename to", to);
}

Result<std::unique_ptr<FileLock>> lockFile(const QString &path)
{
    constexpr DWORD kShareNothing = 0;
    const HANDLE handle =
        ::CreateFileW(nativeName(path).c_str(), GENERIC_READ | GENERIC_WRITE, kShareNothing,
                      nullptr, OPEN_ALWAYS, FILE_ATTRIBUTE_NORMAL, nullptr);
    if (handle != INVALID_HANDLE_VALUE)
        return std::unique_ptr<FileLock>(std::make_unique<WindowsLock>(handle));
    return systemError(::GetLastError(), "lock", path);
}

ErrorCode lastErrorCode()
{
    return codeOf(::GetLastError());
}

bool copyAccess(const QString &path, int handle)
{
    constexpr SECURITY_INFORMATION kOwners =
        OWNER_SECURITY_INFORMATION | GROUP_SECURITY_INFORMATION;
    PSID owner = nullptr;
    PSID group = nullptr;
    PACL list = nullptr;
    PSECURITY_DESCRIPTOR old = nullptr;
    const DWORD read = ::GetNamedSecurityInfoW(nativeName(path).c_str(), SE_FILE_OBJECT,
                                               kOwners | DACL_SECURITY_INFORMATION, &owner, &group,
                                               &list, nullptr, &old);
    if (read != ERROR_SUCCESS)
        return read == ERROR_NOT_SUPPORTED;
    const auto release = qScopeGuard([old] { ::LocalFree(old); });
    // The handle of a QFile lacks the rights for this.
    const auto reopen = [handle](DWORD right) {
        return ::ReOpenFile(reinterpret_cast<HANDLE>(::_get_osfhandle(handle)),
                            READ_CONTROL | right,
                            FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE, 0);
    };
    const HANDLE file = reopen(WRITE_DAC);
    if (file == INVALID_HANDLE_VALUE)
        return list == nullptr;
    const auto close = qScopeGuard([file] { ::CloseHandle(file); });
    // Most users cannot give a file away. The list still names the same accounts then.
    if (const HANDLE owned = reopen(WRITE_OWNER); owned != INVALID_HANDLE_VALUE) {
        ::SetSecurityInfo(owned, SE_FILE_OBJECT, kOwners, owner, group, nullptr, nullptr);
        ::CloseHandle(owned);
    }
    SECURITY_DESCRIPTOR_CONTROL control = 0;
    DWORD revision = 0;
    ::GetSecurityDescriptorControl(old, &control, &revision);
    const SECURITY_INFORMATION inheritance = (control & SE_DACL_PROTECTED) != 0
                                                 ? PROTECTED_DACL_SECURITY_INFORMATION
                                                 : UNPROTECTED_DACL_SECURITY_INFORMATION;
    // A file system without access lists, such as FAT, has none to lose.
    return ::SetSecurityInfo(file, SE_FILE_OBJECT, DACL_SECURITY_INFORMATION | inheritance, nullptr,
                             nullptr, list, nullptr) == ERROR_SUCCESS ||
           list == nullptr;
}

QString serviceDirectory()
{
    // The installer asks Windows too. The environment of a service may lack %ProgramData%.
    wchar_t *native = nullptr;
    const bool isKnown =
        SUCCEEDED(::SHGetKnownFolderPath(FOLDERID_ProgramData, 0, nullptr, &native));
    const QString parent = isKnown ? QString::fromWCharArray(native) : QString();
    ::CoTaskMemFree(native);
    return QDir::fromNativeSeparators(parent) + QStringLiteral("/DynaKV");
}

bool inheritsAccess(const QString &path)
{
    // With explicit permissions, Qt writes an access list in which only the creator can read. The
    // service and the administrators must read each other's files, so the installer's list counts.
    return QDir::cleanPath(QFileInfo(path).absoluteFilePath())
        .startsWith(serviceDirectory() + u'/', Qt::CaseInsensitive);
}

bool isDeleted(int /*handle*/)
{
    return false; // Open files cannot be deleted.
}

bool isAt(int /*handle*/, const QString & /*path*/)
{
    return true; // Open files cannot be renamed or replaced.
}

void clearLastError()
{
    ::SetLastError(ERROR_SUCCESS);
}

void releaseMemory(void *block, std::size_t bytes)
{
    SYSTEM_INFO system = {};
    ::GetSystemInfo(&system);
    const std::size_t pageBytes = system.dwPageSize;
    const auto address = reinterpret_cast<std::uintptr_t>(block);
    const std::size_t skipped = (pageBytes - address % pageBytes) % pageBytes;
    const std::size_t end = (address + bytes) % pageBytes;
    if (bytes <= skipped + end)
        return;
    void *const pages = static_cast<char *>(block) + skipped;
    const std::size_t length = bytes - skipped - end;
    if (::VirtualAlloc(pages, length, MEM_RESET, PAGE_NOACCESS))
        ::VirtualUnlock(pages, length); // Takes pages that are not locked out of the working set.
}

void keepEventLoopFair(QObject &owner)
{
    if (QAbstractEventDispatcher *const dispatcher = QAbstractEventDispatcher::instance())
        dispatcher->installNativeEventFilter(new TurnLimit(&owner));
}

} // namespace dynakv::base::platform
