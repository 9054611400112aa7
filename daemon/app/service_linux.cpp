// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/service.h"

#include <QDir>
#include <QFile>
#include <QList>

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <limits>

#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

namespace dynakv::app {
namespace {

QByteArray contentOf(const QByteArray &path)
{
    constexpr qint64 kBytesMax = qint64{64} << 10;
    QFile file(QString::fromLocal8Bit(path));
    return file.open(QIODevice::ReadOnly) ? file.read(kBytesMax) : QByteArray();
}

struct MemoryLimits
{
    static constexpr qint64 kNone = std::numeric_limits<qint64>::max();

    qint64 resident = kNone;  ///< The memory of the machine, or the limit of a control group.
    qint64 data = kNone;      ///< `ulimit -d`
    qint64 addresses = kNone; ///< `ulimit -v`
};

MemoryLimits memoryLimits()
{
    const auto orNone = [](qint64 bytes) { return bytes > 0 ? bytes : MemoryLimits::kNone; };
    const auto limitOf = [&orNone](auto resource) {
        rlimit limit = {};
        const bool isSet = getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
        return orNone(isSet ? static_cast<qint64>(limit.rlim_cur) : 0);
    };
    const qint64 machine = qint64{sysconf(_SC_PHYS_PAGES)} * sysconf(_SC_PAGESIZE);
    return {std::min(orNone(machine), orNone(cgroupLimitBytes(contentOf))), limitOf(RLIMIT_DATA),
            limitOf(RLIMIT_AS)};
}

/// Returns the Unix time at which the machine started, or 0 if it is unknown.
qint64 bootSeconds()
{
    for (const QByteArray &line : contentOf("/proc/stat").split('\n')) {
        if (line.startsWith("btime "))
            return line.sliced(6).toLongLong();
    }
    return 0;
}

/// Returns the fields of /proc/self/stat from the third on. The second is the program's name, which
/// can contain spaces and brackets, but ends at the last bracket (proc(5)).
QList<QByteArray> statFields()
{
    const QByteArray stat = contentOf("/proc/self/stat");
    const qsizetype nameEnd = stat.lastIndexOf(')');
    return nameEnd < 0 ? QList<QByteArray>() : stat.sliced(nameEnd + 1).simplified().split(' ');
}

} // namespace

/// Does the same as sd_notify(3), without its library: sends a datagram to systemd's socket.
void notifyServiceManager(const QByteArray &state)
{
    const QByteArray path = qgetenv("NOTIFY_SOCKET");
    sockaddr_un address = {};
    const bool isUsable = (path.startsWith('/') || path.startsWith('@')) && path.size() > 1 &&
                          path.size() < static_cast<qsizetype>(sizeof(address.sun_path));
    if (!isUsable)
        return;
    address.sun_family = AF_UNIX;
    std::memcpy(address.sun_path, path.constData(), static_cast<std::size_t>(path.size()));
    if (path.startsWith('@'))
        address.sun_path[0] = '\0'; // An abstract socket address.
    const int fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return;
    const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) +
                                               static_cast<std::size_t>(path.size()));
    // Ignore errors, and do not block if the socket is full: the node has to keep serving.
    (void)::sendto(fd, state.constData(), static_cast<std::size_t>(state.size()),
                   MSG_NOSIGNAL | MSG_DONTWAIT, reinterpret_cast<const sockaddr *>(&address),
                   length);
    ::close(fd);
}

bool isStderrJournal()
{
    // systemd sets this to "<device>:<inode>" of the journal's stream. It differs after a redirect.
    const QList<QByteArray> stream = qgetenv("JOURNAL_STREAM").split(':');
    struct stat status = {};
    if (stream.size() != 2 || ::fstat(STDERR_FILENO, &status) != 0)
        return false;
    return stream[0].toULongLong() == status.st_dev && stream[1].toULongLong() == status.st_ino;
}

qint64 machineMemoryBytes()
{
    const MemoryLimits limits = memoryLimits();
    // The last two also count memory that is only reserved, such as the stacks of threads.
    const qint64 bytes = std::min({limits.resident, limits.data / 2, limits.addresses / 2});
    return bytes < MemoryLimits::kNone / 2 ? bytes : 0;
}

std::optional<qint64> spareMemoryBytes()
{
    static const MemoryLimits limits = memoryLimits();
    // In pages: the address space, the resident memory, three others, and data with stack
    // (proc(5)).
    const QList<QByteArray> pages = contentOf("/proc/self/statm").split(' ');
    if (pages.size() < 6)
        return std::nullopt;
    const auto bytesAt = [&pages](int at) {
        return pages[at].toLongLong() * sysconf(_SC_PAGESIZE);
    };
    return std::min(
        {limits.addresses - bytesAt(0), limits.resident - bytesAt(1), limits.data - bytesAt(5)});
}

rest::ProcessStats processStats()
{
    constexpr int kUserTime = 11;
    constexpr int kSystemTime = 12;
    constexpr int kStartTime = 19;
    constexpr int kVirtualBytes = 20;
    constexpr int kResidentPages = 21;
    rest::ProcessStats stats;
    const QList<QByteArray> fields = statFields();
    const auto ticks = static_cast<double>(sysconf(_SC_CLK_TCK));
    if (fields.size() > kResidentPages && ticks > 0) {
        stats.cpuSeconds = (fields[kUserTime].toDouble() + fields[kSystemTime].toDouble()) / ticks;
        stats.virtualBytes = fields[kVirtualBytes].toLongLong();
        stats.residentBytes = fields[kResidentPages].toLongLong() * sysconf(_SC_PAGESIZE);
        static const qint64 boot = bootSeconds();
        if (boot != 0)
            stats.startedSeconds =
                static_cast<double>(boot) + fields[kStartTime].toDouble() / ticks;
    }
    stats.openDescriptors = [] {
        // Do not count the descriptor that reads this directory.
        const qint64 open = QDir(QStringLiteral("/proc/self/fd"), {}, QDir::NoSort,
                                 QDir::AllEntries | QDir::System | QDir::NoDotAndDotDot)
                                .count();
        return open > 1 ? std::optional(open - 1) : std::nullopt;
    };
    rlimit limit = {};
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
        stats.descriptorsMax = static_cast<qint64>(limit.rlim_cur);
    return stats;
}

} // namespace dynakv::app
