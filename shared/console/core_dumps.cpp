// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/console/core_dumps.h"

#ifndef _WIN32
#include <optional>

#include <sys/resource.h>
#endif

namespace dynakv::console {

#ifdef _WIN32
void forbidCoreDumps() {}
void restoreCoreDumps() {}
#else
namespace {
std::optional<rlimit> inheritedCoreLimit;
}

void forbidCoreDumps()
{
    rlimit limit = {};
    if (::getrlimit(RLIMIT_CORE, &limit) != 0)
        return;
    inheritedCoreLimit = limit;
    // Linux ignores a limit of 0 if a program collects the dumps, but not a limit of 1.
    limit.rlim_cur = 1;
    ::setrlimit(RLIMIT_CORE, &limit); // Fails if the hard limit is 0.
}

void restoreCoreDumps()
{
    if (inheritedCoreLimit)
        ::setrlimit(RLIMIT_CORE, &*inheritedCoreLimit);
}
#endif

} // namespace dynakv::console
