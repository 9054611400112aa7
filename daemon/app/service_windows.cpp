// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/service.h"

#include <algorithm>
#include <cstdio>

#ifndef NOMINMAX
#define NOMINMAX
#endif
#include <windows.h>

#include <io.h>
#include <psapi.h>

namespace dynakv::app {
namespace {

/// Returns the limit of this process's job object, which Windows uses for containers, or 0.
qint64 jobLimitBytes()
{
    JOBOBJECT_EXTENDED_LIMIT_INFORMATION info = {};
    // Without a handle, this returns the job of the current process.
    if (!QueryInformationJobObject(nullptr, JobObjectExtendedLimitInformation, &info, sizeof(info),
                                   nullptr))
        return 0;
    const DWORD flags = info.BasicLimitInformation.LimitFlags;
    qint64 least = 0;
    if ((flags & JOB_OBJECT_LIMIT_PROCESS_MEMORY) != 0)
        least = static_cast<qint64>(info.ProcessMemoryLimit);
    if ((flags & JOB_OBJECT_LIMIT_JOB_MEMORY) != 0) {
        const auto whole = static_cast<qint64>(info.JobMemoryLimit);
        least = least == 0 ? whole : std::min(least, whole);
    }
    return std::max<qint64>(least, 0);
}

/// A FILETIME counts 100 ns.
double secondsOf(const FILETIME &time)
{
    const auto count = (quint64{time.dwHighDateTime} << 32) | time.dwLowDateTime;
    return static_cast<double>(count) * 1e-7;
}

} // namespace

bool isStderrJournal()
{
    return false;
}

/// Windows has no umask. base::FileSystem chooses the access list of each new file.
void keepFilesPrivate() {}

/// The heap of Windows does this by itself.
void returnFreeMemory() {}

/// Windows limits handles only by memory.
void prepareProcess() {}

qint64 machineMemoryBytes()
{
    MEMORYSTATUSEX status = {};
    status.dwLength = sizeof(status);
    const qint64 machine =
        GlobalMemoryStatusEx(&status) ? static_cast<qint64>(status.ullTotalPhys) : 0;
    const qint64 job = jobLimitBytes();
    return machine == 0 ? job : job == 0 ? machine : std::min(machine, job);
}

/// A job limits the committed memory, which processStats() reports as virtual.
std::optional<qint64> spareMemoryBytes()
{
    static const qint64 limit = machineMemoryBytes();
    const auto committed = processStats().virtualBytes;
    return limit != 0 && committed ? std::optional(limit - *committed) : std::nullopt;
}

rest::ProcessStats processStats()
{
    constexpr double kUnixEpochSeconds = 11'644'473'600; // From 1601, where a FILETIME begins.
    rest::ProcessStats stats;
    const HANDLE self = GetCurrentProcess();
    FILETIME created = {};
    FILETIME exited = {};
    FILETIME kernel = {};
    FILETIME user = {};
    if (GetProcessTimes(self, &created, &exited, &kernel, &user)) {
        stats.cpuSeconds = secondsOf(kernel) + secondsOf(user);
        stats.startedSeconds = secondsOf(created) - kUnixEpochSeconds;
    }
    PROCESS_MEMORY_COUNTERS memory = {};
    if (K32GetProcessMemoryInfo(self, &memory, sizeof(memory))) {
        stats.residentBytes = static_cast<qint64>(memory.WorkingSetSize);
        stats.virtualBytes = static_cast<qint64>(memory.PagefileUsage);
    }
    stats.openDescriptors = [] {
        DWORD handles = 0;
        return GetProcessHandleCount(GetCurrentProcess(), &handles) ? std::optional<qint64>(handles)
                                                                    : std::nullopt;
    };
    return stats;
}

} // namespace dynakv::app
