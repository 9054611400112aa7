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

QList<QHostAddress> NameLookup::askSystem(const QByteArray &name)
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
    if (::getaddrinfo(name.constData(), nullptr, &hints, &first) != 0)
        return {};
    QList<QHostAddress> addresses;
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

void NameLookup::start(const QByteArray &name)
{
    if (const auto known = m_slowAnswers.find(name); known != m_slowAnswers.end())
        m_mailbox.post([this, name, addresses = known->second] { Q_EMIT found(name, addresses); });
    if (m_running.size() >= kRunningMax || !m_running.insert(name).second)
        return;
    const auto answer = [this, name,
                         beganMs = base::monotonicMs()](const QList<QHostAddress> &addresses) {
        m_running.erase(name);
        m_slowAnswers.erase(name);
        if (base::monotonicMs() - beganMs >= m_slowMs && !addresses.isEmpty() &&
            m_slowAnswers.size() < base::limits::kMembersMax)
            m_slowAnswers[name] = addresses;
        Q_EMIT found(name, addresses);
    };
    try {
        std::thread([name, answer, resolve = m_resolve, path = m_returnPath] {
            path->post([answer, addresses = resolve(name)] { answer(addresses); });
        }).detach();
    } catch (const std::system_error &) { // The system has no thread left.
        m_running.erase(name);
    }
}

} // namespace dynakv::net
