// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/credentials.h"
#include "shared/net/name_lookup.h"

#include <deque>

class QTcpSocket;

namespace dynakv::client {

/// Keeps the idle connections of a client.
class ConnectionPool final : public QObject
{
    Q_OBJECT
public:
    /// \a credentials are null for a cluster without a secret.
    explicit ConnectionPool(std::shared_ptr<const Credentials> credentials,
                            net::NameLookup::Resolve resolve = net::NameLookup::askSystem);

    [[nodiscard]] const Credentials *credentials() const { return m_credentials.get(); }
    net::NameLookup &names() { return m_names; }

    /// Returns an idle connection to \a node, or null. The caller becomes its parent.
    QTcpSocket *take(const base::Endpoint &node);
    /// Keeps \a socket, whose last response is complete, for a later request to \a node.
    void keep(const base::Endpoint &node, QTcpSocket *socket);
    /// Closes all idle connections: after a change of addresses, each would cost a whole time-out.
    void closeIdle();

private:
    struct Idle
    {
        base::Endpoint node;
        QTcpSocket *socket = nullptr;
        qint64 sinceMs = 0;
    };

    const std::shared_ptr<const Credentials> m_credentials;
    net::NameLookup m_names;
    std::deque<Idle> m_idle = {};
};

/// Closes \a socket now, and deletes it later.
void discard(QTcpSocket *socket);

} // namespace dynakv::client
