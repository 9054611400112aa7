// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/name_lookup.h"

#include "shared/base/limits.h"
#include "shared/base/monotonic_clock.h"

#ifdef Q_OS_WIN
#include <winsock2.h>
#include <ws2tcpip.h>
#else
#include <netdb.h>
#include <sys/socket.h>
#endif

#include <system_error>
#include <thread>

namespace dynakv::net {

NameLookup::Addresses NameLookup::askSystem(const QByteArray &name)
{
#ifdef Q_OS_WIN
    // Qt starts Winsock only with its first socket.
    [[maybe_unused]] static const int started = [] {
        WSADATA data;
        return ::WSAStartup(MAKEWORD(2, 2), &data);
    }();
#endif
    addrinfo hints = {};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo *first = nullptr;
    QList<QHostAddress> addresses;
    if (const int error = ::getaddrinfo(name.constData(), nullptr, &hints, &first); error != 0)
        return error == EAI_AGAIN ? Addresses() : addresses;
    for (const addrinfo *each = first; each != nullptr; each = each->ai_next) {
        if (const QHostAddress address(each->ai_addr); !addresses.contains(address))
            addresses.append(address);
    }
    ::freeaddrinfo(first);
    return addresses;
}

NameLookup::NameLookup(Resolve resolve, int slowMs)
    : m_resolve(std::move(resolve))
    , m_slowMs(slowMs)
    , m_returnPath(std::make_shared<base::ReturnPath>(m_mailbox))
{
}

NameLookup::~NameLookup()
{
    m_returnPath->close();
}

bool NameLookup::isRunningLong(const QByteArray &name) const
{
    const auto running = m_running.find(name);
    return running != m_running.end() && base::monotonicMs() - running->second >= m_slowMs;
}

void NameLookup::finish(const QByteArray &name, Addresses addresses)
{
    const auto last = m_known.extract(name);
    if (!addresses || (addresses->isEmpty() && isRunningLong(name)))
        addresses = last ? last.mapped().addresses : QList<QHostAddress>();
    if (!addresses->isEmpty() && m_known.size() < base::limits::kMembersMax)
        m_known[name] = {*addresses, isRunningLong(name)};
    m_running.erase(name);
    Q_EMIT found(name, *addresses);
}

void NameLookup::start(const QByteArray &name)
{
    const auto known = m_known.find(name);
    if (known != m_known.end() && (known->second.isSlow || isRunningLong(name)))
        m_mailbox.post([this, name, last = known->second.addresses] { Q_EMIT found(name, last); });
    if (m_running.size() >= kRunningMax || !m_running.emplace(name, base::monotonicMs()).second)
        return;
    try {
        std::thread([this, name, resolve = m_resolve, path = m_returnPath] {
            path->post([this, name, addresses = resolve(name)] { finish(name, addresses); });
        }).detach();
    } catch (const std::system_error &) { // The system has no thread left.
        m_running.erase(name);
    }
}

} // namespace dynakv::net
