// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/service.h"

#include <cstdint>

#include <sys/resource.h>
#ifdef Q_OS_DARWIN
#include <sys/sysctl.h>
#include <sys/types.h>
#else
#include <unistd.h>
#endif

namespace dynakv::app {

/// launchd and the BSDs' rc only watch the process. They take no messages.
void notifyServiceManager(const QByteArray &state)
{
    Q_UNUSED(state);
}

bool isStderrJournal()
{
    return false;
}

qint64 machineMemoryBytes()
{
#ifdef Q_OS_DARWIN
    std::uint64_t bytes = 0;
    std::size_t size = sizeof(bytes);
    return sysctlbyname("hw.memsize", &bytes, &size, nullptr, 0) == 0 ? static_cast<qint64>(bytes)
                                                                      : 0;
#elif defined(_SC_PHYS_PAGES)
    const qint64 pages = sysconf(_SC_PHYS_PAGES);
    const qint64 pageBytes = sysconf(_SC_PAGESIZE);
    return pages > 0 && pageBytes > 0 ? pages * pageBytes : 0;
#else
    return 0;
#endif
}

/// These systems swap, and set no limit that would end the process.
std::optional<qint64> spareMemoryBytes()
{
    return std::nullopt;
}

rest::ProcessStats processStats()
{
    rest::ProcessStats stats;
    rusage usage = {};
    if (getrusage(RUSAGE_SELF, &usage) == 0) {
        const auto secondsOf = [](const timeval &time) {
            return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) * 1e-6;
        };
        stats.cpuSeconds = secondsOf(usage.ru_utime) + secondsOf(usage.ru_stime);
    }
    rlimit limit = {};
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
        stats.descriptorsMax = static_cast<qint64>(limit.rlim_cur);
    return stats;
}

} // namespace dynakv::app
