// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/service.h"
#include "daemon/app/start_failure.h"

#include <QCoreApplication>

#include <cstdio>
#include <cstring>
#include <filesystem>
#include <mutex>

#ifndef NOMINMAX
#define NOMINMAX
#endif
#include <windows.h>

#include <fcntl.h>
#include <io.h>
#include <shellapi.h>
#include <sys/stat.h>

namespace dynakv::app {
namespace {

constexpr DWORD kStopMs = 120'000;
constexpr DWORD kRecoveryMs = 900'000; ///< Loading a large storage.db can take long.
constexpr qint64 kLogBytesMax = qint64{10} << 20;

/// The Windows service that this process runs. There is none in a console.
struct ServiceControl
{
    int (*program)(int, char **) = nullptr;
    char *programName = nullptr;
    std::filesystem::path log = {}; ///< Empty in a console.
    std::mutex mutex = {};
    SERVICE_STATUS_HANDLE handle = nullptr;
    SERVICE_STATUS status = {};
};

ServiceControl &theService()
{
    static ServiceControl &service = *new ServiceControl; // Windows may use it until the end.
    return service;
}

void report(DWORD state, DWORD expectedMs = 0, int exitCode = 0)
{
    ServiceControl &service = theService();
    const std::lock_guard lock(service.mutex);
    if (!service.handle)
        return;
    SERVICE_STATUS &status = service.status;
    status.dwServiceType = SERVICE_WIN32_OWN_PROCESS;
    status.dwCurrentState = state;
    status.dwControlsAccepted =
        state == SERVICE_RUNNING ? SERVICE_ACCEPT_STOP | SERVICE_ACCEPT_PRESHUTDOWN : 0;
    status.dwWin32ExitCode = exitCode == 0 ? NO_ERROR : ERROR_SERVICE_SPECIFIC_ERROR;
    status.dwServiceSpecificExitCode = static_cast<DWORD>(exitCode);
    status.dwCheckPoint = expectedMs == 0 ? 0 : status.dwCheckPoint + 1;
    status.dwWaitHint = expectedMs;
    ::SetServiceStatus(service.handle, &status);
}

DWORD WINAPI handleControl(DWORD control, DWORD, void *, void *)
{
    if (control == SERVICE_CONTROL_INTERROGATE)
        return NO_ERROR;
    if (control != SERVICE_CONTROL_STOP && control != SERVICE_CONTROL_PRESHUTDOWN)
        return ERROR_CALL_NOT_IMPLEMENTED;
    report(SERVICE_STOP_PENDING, kStopMs);
    QMetaObject::invokeMethod(qApp, &QCoreApplication::quit, Qt::QueuedConnection);
    return NO_ERROR;
}

/// Connects the standard stream \a stream to a file.
bool openStream(int stream, const wchar_t *path)
{
    const int file = ::_wopen(path, _O_RDWR | _O_CREAT | _O_APPEND | _O_BINARY | _O_NOINHERIT,
                              _S_IREAD | _S_IWRITE);
    if (file < 0 || file == stream)
        return file == stream;
    const bool isOpen = ::_dup2(file, stream) == 0;
    ::_close(file);
    return isOpen;
}

/// Prepares what a service lacks: standard streams and the arguments of a console program. \a
/// config is the configuration file. The log is in a folder beside it.
void setUp(const std::filesystem::path &config)
{
    std::filesystem::path &log = theService().log;
    log = config.parent_path() / L"log" / L"dynakvd.log";
    std::error_code ignored;
    std::filesystem::create_directories(log.parent_path(), ignored);
    for (const int stream : {0, 1})
        openStream(stream, L"NUL");
    if (!openStream(2, log.c_str()))
        openStream(2, L"NUL");
    ::SetEnvironmentVariableW(L"DYNAKV_CONFIG", config.c_str());
}

void WINAPI serve(DWORD, wchar_t **)
{
    ServiceControl &service = theService();
    service.handle = ::RegisterServiceCtrlHandlerExW(L"", handleControl, nullptr);
    report(SERVICE_START_PENDING, kRecoveryMs);
    // Not from argv, which has lost the characters of other languages.
    int count = 0;
    wchar_t **const line = ::CommandLineToArgvW(::GetCommandLineW(), &count);
    setUp(line[2]);
    ::LocalFree(line);

    char *arguments[] = {service.programName, nullptr};
    const int code = service.program(1, arguments);
    // Windows restarts a service that ends without a report. That may help after these errors.
    if (code == static_cast<int>(ExitCode::Unavailable) || code == static_cast<int>(ExitCode::Io))
        ::TerminateProcess(::GetCurrentProcess(), static_cast<UINT>(code));
    report(SERVICE_STOPPED, 0, code);
}

} // namespace

int runProgram(int (*program)(int, char **), int argc, char **argv)
{
    if (argc != 3 || std::strcmp(argv[1], "--service") != 0)
        return program(argc, argv);
    theService().program = program;
    theService().programName = argv[0];
    wchar_t name[] = L""; // Windows knows it, because the process has only one service.
    const SERVICE_TABLE_ENTRYW table[] = {{name, serve}, {nullptr, nullptr}};
    // The thread of serve() may still be ending. A normal exit would kill it, and could then wait
    // forever for a lock that it holds. The data and the log are written by now.
    if (::StartServiceCtrlDispatcherW(table))
        ::TerminateProcess(::GetCurrentProcess(), 0);
    std::fputs("dynakvd: only Windows itself can start a service; in a console, use --config\n",
               stderr);
    return static_cast<int>(ExitCode::Usage);
}

void notifyServiceManager(const QByteArray &state)
{
    if (state.contains("READY=1"))
        report(SERVICE_RUNNING);
    else if (state.contains("STOPPING=1"))
        report(SERVICE_STOP_PENDING, kStopMs);
}

void limitLogFile()
{
    const std::filesystem::path &log = theService().log;
    if (log.empty() || ::_filelengthi64(2) < kLogBytesMax)
        return;
    // A rename would fail while somebody reads the file.
    std::filesystem::path old = log;
    old.replace_filename(L"dynakvd.old.log");
    ::CopyFileW(log.c_str(), old.c_str(), FALSE);
    (void)::_chsize(2, 0);
}

} // namespace dynakv::app
