// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/service.h"

#include "shared/console/core_dumps.h"

#include <algorithm>
#include <csignal>
#ifdef __APPLE__
#include <climits>
#endif

#ifdef __GLIBC__
#include <malloc.h>
#endif
#include <sys/resource.h>
#include <sys/stat.h>

namespace dynakv::app {

int runProgram(int (*program)(int, char **), int argc, char **argv)
{
    return program(argc, argv);
}

/// The service manager keeps the log.
void limitLogFile() {}

void keepFilesPrivate()
{
    ::umask(077);
}

void returnFreeMemory()
{
#ifdef __GLIBC__
    ::malloc_trim(0);
#endif
}

void prepareProcess()
{
    ::signal(SIGPIPE, SIG_IGN);
    ::signal(SIGTTOU, SIG_IGN); // After `stty tostop`, a log line would stop a background job.
    ::signal(SIGXFSZ, SIG_IGN); // A write above the limit of a file's size fails instead.
#ifdef __GLIBC__
    // Otherwise the heap raises both limits after a large request, and then each thread keeps up to
    // 64 MiB of free memory, which returnFreeMemory() does not return.
    constexpr int kLargeBytes = 1 << 20;
    ::mallopt(M_MMAP_THRESHOLD, kLargeBytes);
    ::mallopt(M_TRIM_THRESHOLD, kLargeBytes);
    // Each thread would get a heap of its own, which takes 64 MiB of `ulimit -v` even if it is
    // empty. `ulimit -d` counts the most that such a heap has ever had, as after a slow script.
    rlimit space = {};
    rlimit data = {};
    if (::getrlimit(RLIMIT_AS, &space) == 0 && ::getrlimit(RLIMIT_DATA, &data) == 0) {
        if (const rlim_t bytes = std::min(space.rlim_cur, data.rlim_cur); bytes != RLIM_INFINITY)
            ::mallopt(M_ARENA_MAX, 1 + static_cast<int>(std::min<rlim_t>(bytes >> 30, 64)));
    }
#endif
    console::forbidCoreDumps();
    rlim_t target = 65536;
#ifdef __APPLE__
    target = OPEN_MAX; // macOS refuses more, whatever the hard limit is.
#endif
    rlimit limit = {};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return;
    target = std::min(target, limit.rlim_max);
    if (limit.rlim_cur >= target)
        return;
    limit.rlim_cur = target;
    setrlimit(RLIMIT_NOFILE, &limit); // If this fails, the old limit stays.
}

} // namespace dynakv::app
