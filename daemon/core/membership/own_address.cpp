// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/own_address.h"

#include <utility>

namespace dynakv::core {
namespace {

/// Clients replace this host with the address that they asked.
constexpr const char *kUnknownHost = "127.0.0.1";

/// Returns whether other machines can use \a host, the address at this end of a link.
bool isUsableByOthers(const QByteArray &host)
{
    return !host.isEmpty() && !base::Endpoint{host, 0}.isLoopback();
}

} // namespace

bool OwnAddress::isLearned() const
{
    return m_node.config.advertisedHost.isEmpty() && m_node.config.api.isWildcard();
}

void OwnAddress::start(const QByteArray &knownHost)
{
    const NodeConfig &config = m_node.config;
    if (isLearned())
        m_host = knownHost.isEmpty() ? QByteArray(kUnknownHost) : knownHost;
    else
        m_host = config.advertisedHost.isEmpty() ? config.api.host : config.advertisedHost;
}

bool OwnAddress::followLinks(const Turn &turn)
{
    if (!isLearned())
        return false;
    QByteArray learned;
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        if (!isUsableByOthers(link->localHost))
            continue;
        if (link->localHost == m_host)
            return false;
        learned = link->localHost;
    }
    if (!learned.isEmpty()) {
        use(learned, turn);
        return true;
    }
    // After all other members have left, no link would show a new address.
    const bool isLast = m_node.members.hasMetOthers() && m_node.members.memberCount() == 1;
    return isLast && std::exchange(m_host, kUnknownHost) != kUnknownHost;
}

/// A firewall can block both versions. Then the node prefers IPv4, which most machines have.
bool OwnAddress::tryOtherIpVersion(const Link &link, const Turn &turn)
{
    const QByteArray &host = link.localHost;
    if (!isLearned() || !isUsableByOthers(host) || host.contains(':') == m_host.contains(':'))
        return false;
    if (host == m_failedHost && turn.now.monoMs - m_failedMs < kRetryMs)
        return false;
    if (m_host.contains(':')) {
        m_failedHost = m_host;
        m_failedMs = turn.now.monoMs;
    }
    use(host, turn);
    return true;
}

void OwnAddress::use(const QByteArray &host, const Turn &turn)
{
    m_host = host;
    turn.info("reachable at " + base::Endpoint{host, m_node.config.api.port}.toString());
}

} // namespace dynakv::core
