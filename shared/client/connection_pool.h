// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/credentials.h"
#include "shared/net/name_lookup.h"

#include <deque>
#include <map>

class QTcpSocket;

namespace dynakv::client {

/// Keeps the idle connections of a client, and the last addresses of the names that it uses.
class ConnectionPool final : public QObject
{
    Q_OBJECT
public:
    /// \a credentials are null for a cluster without a secret.
    explicit ConnectionPool(std::shared_ptr<const Credentials> credentials,
                            net::NameLookup::Resolve resolve = net::NameLookup::askSystem);

    [[nodiscard]] const Credentials *credentials() const { return m_credentials.get(); }

    /// Returns an idle connection to \a node, or null. The caller becomes its parent.
    QTcpSocket *take(const base::Endpoint &node);
    /// Keeps \a socket, whose last answer is complete, for a later request to \a node.
    void keep(const base::Endpoint &node, QTcpSocket *socket);
    /// Closes all idle connections: after a change of addresses, each would cost a whole time-out.
    /// Of the addresses of a name, \a peer comes last from now on. It may be null.
    void noteFailure(const QHostAddress &peer);

    /// Asks the system for the addresses of \a name, and then emits lookedUp().
    void lookUp(const QByteArray &name) { m_names.start(name); }
    /// Makes \a address the only address of all names from now on.
    void keepTo(const QHostAddress &address) { m_onlyAddress = address; }
    /// Returns the last addresses that were found for \a name, in the order to try them.
    /// \a name can also be an IP address.
    [[nodiscard]] QList<QHostAddress> addressesOf(const QByteArray &name) const;

Q_SIGNALS:
    void lookedUp(const QByteArray &name);

private:
    struct Idle
    {
        base::Endpoint node;
        QTcpSocket *socket = nullptr;
        qint64 sinceMs = 0;
    };

    const std::shared_ptr<const Credentials> m_credentials;
    net::NameLookup m_names;
    std::map<QByteArray, QList<QHostAddress>> m_addresses = {};
    QHostAddress m_onlyAddress = {};
    QList<QHostAddress> m_failed = {}; ///< The latest failure comes last.
    std::deque<Idle> m_idle = {};
};

/// Closes \a socket now, and deletes it later.
void discard(QTcpSocket *socket);

} // namespace dynakv::client
