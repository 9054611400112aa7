// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/native_socket.h"

#ifdef Q_OS_WIN
#include <winsock2.h>
#include <ws2tcpip.h>
#else
#include <cerrno>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>
#endif

#include <algorithm>
#include <limits>

namespace dynakv::net {
namespace {

#ifdef Q_OS_WIN
using Handle = SOCKET;
using Length = int;

constexpr int kSendFlags = 0;

int lastError()
{
    return ::WSAGetLastError();
}
bool isInterrupted(int)
{
    return false;
}
bool wouldBlock(int error)
{
    return error == WSAEWOULDBLOCK;
}
#else
using Handle = int;
using Length = std::size_t;

#ifdef MSG_NOSIGNAL
constexpr int kSendFlags = MSG_NOSIGNAL;
#else
constexpr int kSendFlags = 0; // prepare() has set SO_NOSIGPIPE.
#endif

int lastError()
{
    return errno;
}
bool isInterrupted(int error)
{
    return error == EINTR;
}
bool wouldBlock(int error)
{
    return error == EAGAIN || error == EWOULDBLOCK;
}
#endif

Handle handleOf(qintptr descriptor)
{
    return static_cast<Handle>(descriptor);
}

Length lengthOf(qsizetype bytes)
{
    return static_cast<Length>(std::min<qsizetype>(bytes, std::numeric_limits<int>::max()));
}

bool setNumber(qintptr descriptor, int level, int option, int number)
{
    return ::setsockopt(handleOf(descriptor), level, option,
                        reinterpret_cast<const char *>(&number), sizeof(number)) == 0;
}

/// Calls \a transfer() until no signal interrupts it. It returns bytes or a negative number.
template <typename Call>
Transfer transferred(Call transfer)
{
    for (;;) {
        const auto bytes = static_cast<qsizetype>(transfer());
        if (bytes > 0)
            return {Outcome::Done, bytes};
        if (bytes == 0)
            return {Outcome::Ended, 0};
        const int error = lastError();
        if (wouldBlock(error))
            return {Outcome::WouldBlock, 0};
        if (!isInterrupted(error))
            return {Outcome::Failed, 0};
    }
}

void readPeer(qintptr descriptor, QHostAddress &address, quint16 &port)
{
    sockaddr_storage storage = {};
    socklen_t length = sizeof(storage);
    auto *const general = reinterpret_cast<sockaddr *>(&storage);
    if (::getpeername(handleOf(descriptor), general, &length) != 0)
        return;
    address.setAddress(general);
    if (storage.ss_family == AF_INET)
        port = ntohs(reinterpret_cast<const sockaddr_in *>(&storage)->sin_port);
    else if (storage.ss_family == AF_INET6)
        port = ntohs(reinterpret_cast<const sockaddr_in6 *>(&storage)->sin6_port);
}

} // namespace

bool prepare(qintptr descriptor)
{
#ifdef Q_OS_WIN
    u_long yes = 1;
    if (::ioctlsocket(handleOf(descriptor), static_cast<long>(FIONBIO), &yes) != 0)
        return false;
#else
    const int flags = ::fcntl(handleOf(descriptor), F_GETFL);
    if (flags < 0 || ::fcntl(handleOf(descriptor), F_SETFL, flags | O_NONBLOCK) != 0)
        return false;
#endif
#ifdef SO_NOSIGPIPE
    if (!setNumber(descriptor, SOL_SOCKET, SO_NOSIGPIPE, 1))
        return false;
#endif
    setNumber(descriptor, IPPROTO_TCP, TCP_NODELAY, 1);
    return true;
}

Ends endsOf(qintptr descriptor)
{
    Ends ends;
    readPeer(descriptor, ends.peer, ends.peerPort);
    return ends;
}

namespace {

std::pair<QByteArray, quint16> hostAndPortOf(qintptr descriptor, bool isOfPeer)
{
    sockaddr_storage storage = {};
    socklen_t length = sizeof(storage);
    auto *const general = reinterpret_cast<sockaddr *>(&storage);
    if ((isOfPeer ? ::getpeername(handleOf(descriptor), general, &length)
                  : ::getsockname(handleOf(descriptor), general, &length)) != 0)
        return {};
    QHostAddress address(general);
    address.setScopeId({}); // It means nothing on another machine.
    // A port for both versions of IP sees an IPv4 address as ::ffff:10.0.0.9.
    const QByteArray host = address.toString().toLatin1();
    // Both versions have the port at the same place.
    return {host.startsWith("::ffff:") && host.contains('.') ? host.sliced(7) : host,
            ntohs(reinterpret_cast<sockaddr_in *>(&storage)->sin_port)};
}

} // namespace

QByteArray localHostOf(qintptr descriptor)
{
    return hostAndPortOf(descriptor, false).first;
}

QByteArray endpointOf(qintptr descriptor, bool isOfPeer)
{
    const auto [host, port] = hostAndPortOf(descriptor, isOfPeer);
    if (host.isEmpty())
        return {};
    return (host.contains(':') ? '[' + host + ']' : host) + ':' + QByteArray::number(port);
}

Transfer receive(qintptr descriptor, char *data, qsizetype bytesMax)
{
    Transfer transfer =
        transferred([&] { return ::recv(handleOf(descriptor), data, lengthOf(bytesMax), 0); });
    transfer.hasMore = transfer.bytes == bytesMax;
    return transfer;
}

bool hasInput(qintptr descriptor)
{
    char next = 0;
    const auto peek = [&] { return ::recv(handleOf(descriptor), &next, 1, MSG_PEEK); };
    return transferred(peek).outcome != Outcome::WouldBlock;
}

Transfer send(qintptr descriptor, QByteArrayView bytes)
{
    return transferred([&] {
        return ::send(handleOf(descriptor), bytes.data(), lengthOf(bytes.size()), kSendFlags);
    });
}

void closeWriting(qintptr descriptor)
{
#ifdef Q_OS_WIN
    ::shutdown(handleOf(descriptor), SD_SEND);
#else
    ::shutdown(handleOf(descriptor), SHUT_WR);
#endif
}

void keepAlive(qintptr descriptor)
{
    setNumber(descriptor, SOL_SOCKET, SO_KEEPALIVE, 1);
#if defined(TCP_KEEPIDLE)
    setNumber(descriptor, IPPROTO_TCP, TCP_KEEPIDLE, 5);
#elif defined(TCP_KEEPALIVE) // Its name on macOS.
    setNumber(descriptor, IPPROTO_TCP, TCP_KEEPALIVE, 5);
#endif
#ifdef TCP_KEEPINTVL
    setNumber(descriptor, IPPROTO_TCP, TCP_KEEPINTVL, 5);
    setNumber(descriptor, IPPROTO_TCP, TCP_KEEPCNT, 11);
#endif
}

void limitDeliveryTime([[maybe_unused]] qintptr descriptor, [[maybe_unused]] int ms)
{
#ifdef TCP_USER_TIMEOUT
    setNumber(descriptor, IPPROTO_TCP, TCP_USER_TIMEOUT, ms);
#endif
}

void limitSendBuffer(qintptr descriptor, int bytes)
{
    setNumber(descriptor, SOL_SOCKET, SO_SNDBUF, bytes);
}

void close(qintptr descriptor)
{
#ifdef Q_OS_WIN
    ::closesocket(handleOf(descriptor));
#else
    ::close(handleOf(descriptor));
#endif
}

void setResetOnClose(qintptr descriptor, bool isOn)
{
    linger option = {};
    option.l_onoff = isOn;
    ::setsockopt(handleOf(descriptor), SOL_SOCKET, SO_LINGER,
                 reinterpret_cast<const char *>(&option), sizeof(option));
}

int undeliveredBytes([[maybe_unused]] qintptr descriptor)
{
    int bytes = 0;
#if defined(SO_NWRITE)
    socklen_t size = sizeof bytes;
    ::getsockopt(handleOf(descriptor), SOL_SOCKET, SO_NWRITE, &bytes, &size);
#elif !defined(Q_OS_WIN)
    ::ioctl(handleOf(descriptor), TIOCOUTQ, &bytes);
#endif
    return bytes;
}

bool isShortOfDescriptors(qintptr latest, int spare)
{
#ifdef Q_OS_WIN
    Q_UNUSED(latest)
    Q_UNUSED(spare)
    return false;
#else
    rlimit limit = {};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY)
        return false;
    return static_cast<rlim_t>(latest) + static_cast<rlim_t>(spare) >= limit.rlim_cur;
#endif
}

bool isShortOfDescriptors(int spare)
{
#ifdef Q_OS_WIN
    return isShortOfDescriptors(0, spare);
#else
    const int probe = ::socket(AF_INET, SOCK_STREAM, 0);
    if (probe < 0)
        return true;
    ::close(probe);
    return isShortOfDescriptors(probe, spare);
#endif
}

bool isAbandoned([[maybe_unused]] qintptr descriptor, [[maybe_unused]] int ageMs)
{
#ifdef Q_OS_LINUX
    tcp_info info = {};
    socklen_t size = sizeof info;
    return ::getsockopt(static_cast<int>(descriptor), IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
           info.tcpi_state != TCP_ESTABLISHED && qint64{info.tcpi_last_data_recv} >= ageMs;
#else
    return false;
#endif
}

} // namespace dynakv::net
