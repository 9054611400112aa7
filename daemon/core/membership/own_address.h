// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

namespace dynakv::core {

/// Chooses the host at which other machines reach this node. A node that listens on all addresses
/// and advertises none learns the host from its links. All other nodes keep the configured host.
class OwnAddress : Part
{
public:
    /// Time before an IPv6 address that has failed is tried again.
    static constexpr qint64 kRetryMs = 300'000;

    using Part::Part;

    /// \a knownHost: the host that the other members know from the last run, or empty.
    void start(const QByteArray &knownHost);
    [[nodiscard]] const QByteArray &host() const { return m_host; }

    /// Takes the local address of a link if no link uses the present host. Returns whether the host
    /// has changed.
    bool followLinks(const Turn &turn);
    /// Call this if the peer of \a link does not reach the host. The peer may have only the IP
    /// version of that link. Returns whether the host has changed.
    bool tryOtherIpVersion(const Link &link, const Turn &turn);

private:
    [[nodiscard]] bool isLearned() const;
    void use(const QByteArray &host, const Turn &turn);

    QByteArray m_host = {};
    QByteArray m_failedHost = {}; ///< The last IPv6 address that a member did not reach.
    qint64 m_failedMs = 0;
};

} // namespace dynakv::core
