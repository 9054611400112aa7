// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/service.h"

#include <QList>

#include <algorithm>

namespace dynakv::app {
namespace {

/// Returns 0 for "no limit": `max` in version 2, a number near 2^63 in version 1.
qint64 limitIn(const QByteArray &content)
{
    constexpr qint64 kUnlimited = qint64{1} << 60;
    bool isNumber = false;
    const qint64 bytes = content.trimmed().toLongLong(&isNumber);
    return isNumber && bytes > 0 && bytes < kUnlimited ? bytes : 0;
}

qint64 lesserLimit(qint64 one, qint64 other)
{
    return one == 0 ? other : other == 0 ? one : std::min(one, other);
}

/// Returns the lowest limit from \a path up to \a root.
qint64 leastAlong(const QByteArray &root, QByteArray path, const QByteArray &file,
                  const ReadFile &readFile)
{
    qint64 least = 0;
    for (;;) {
        while (path.endsWith('/'))
            path.chop(1);
        least = lesserLimit(least, limitIn(readFile(root + path + '/' + file)));
        if (path.isEmpty())
            return least;
        path.truncate(std::max<qsizetype>(path.lastIndexOf('/'), 0));
    }
}

} // namespace

qint64 cgroupLimitBytes(const ReadFile &readFile)
{
    qint64 least = 0;
    // Each line is `NUMBER:CONTROLLERS:PATH`. Version 2 has an empty list of controllers.
    for (const QByteArray &line : readFile("/proc/self/cgroup").split('\n')) {
        const qsizetype first = line.indexOf(':');
        const qsizetype second = line.indexOf(':', first + 1);
        if (first < 0 || second < 0)
            continue;
        const QByteArray controllers = line.sliced(first + 1, second - first - 1);
        const QByteArray path = line.sliced(second + 1);
        if (controllers.isEmpty()) {
            // Above `memory.high`, the system all but stops a process.
            for (const char *file : {"memory.max", "memory.high"})
                least = lesserLimit(least, leastAlong("/sys/fs/cgroup", path, file, readFile));
        } else if (controllers.split(',').contains("memory")) {
            least = lesserLimit(least, leastAlong("/sys/fs/cgroup/memory", path,
                                                  "memory.limit_in_bytes", readFile));
        }
    }
    return least;
}

} // namespace dynakv::app
