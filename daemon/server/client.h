// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/server/client_socket.h"
#include "daemon/server/space_saving.h"
#include "shared/base/memory_budget.h"
#include "shared/security/access_token.h"

namespace dynakv::server {

class Worker;

/// One client of a worker, whatever its protocol. It owns the socket, and counts against the
/// limits of all clients: connections, connections of one token, and the memory budget.
///
/// Thread: the worker's.
class Client
{
public:
    Q_DISABLE_COPY_MOVE(Client)

    /// Acts on the deadlines that have passed.
    virtual void sweep(qint64 nowMs) = 0;
    /// Returns for how long the client has had no valid token. 0: it has one, or is new and waits
    /// for this node.
    [[nodiscard]] virtual qint64 unauthenticatedMs(qint64 nowMs) const;
    /// Returns for how long the connection has been unused. 0: it must stay open.
    [[nodiscard]] virtual qint64 idleMs(qint64 nowMs) const = 0;
    /// Closes the connection when it has answered the requests that it has begun.
    virtual void drain() = 0;
    /// Closes the connection now, even if answers have not been sent yet.
    virtual void close() = 0;

    [[nodiscard]] bool hasSocket() const { return m_client.isOpen(); }
    /// Returns the address of the client, and its last token. Never null.
    [[nodiscard]] const CallerPtr &caller() const { return m_caller; }
    [[nodiscard]] const QHostAddress &peerAddress() const { return m_peerAddress; }
    [[nodiscard]] bool isAuthenticated() const { return m_isAuthenticated; }
    void cutUnauthenticated();
    /// Passes the last token, if there is one, to ServerConfig::whenUsed.
    void reportToken() const;

protected:
    /// Owns \a descriptor from now on. \a worker outlives the client. See TlsSession for
    /// \a plainRefusal.
    Client(qintptr descriptor, Worker &worker, QByteArrayView plainRefusal = {});
    ~Client() = default;

    /// Called when the system has taken a part of the send buffer. It must call noteWritten().
    virtual void onWritten() = 0;

    /// Call it at the start of each turn in which the input is read.
    void countTurn();
    /// Notes the \a rights of the token that the client has sent. Null: it has sent no valid one.
    void identify(const std::shared_ptr<const security::Rights> &rights);
    /// Sets whether the client has sent a valid token. Without a secret, any request counts.
    void setAuthenticated(bool isAuthenticated);
    /// Counts the connection for \a token, so that one client cannot take all connections. Above
    /// half of the limit, the connection closes after its response. Above three quarters, this
    /// function returns false.
    [[nodiscard]] bool countFor(quint64 token);
    /// Counts \a bytes of input in place of those before. Returns false if there is no space, and
    /// then the caller must not read more.
    bool holdInput(qsizetype bytes, quint64 token);
    /// Reserves space for the send buffer and \a bytes more, until the next sendOutput().
    [[nodiscard]] bool reserveOutput(qsizetype bytes)
    {
        return m_outputMemory.reserve(m_client.bytesToWrite() + bytes);
    }
    /// Sends the send buffer. \a heldBytes are for responses that cannot be put into it yet.
    void sendOutput(qsizetype heldBytes = 0);
    /// Returns the size of the unsent responses above which no further request is read.
    [[nodiscard]] qsizetype backlogBytesMax() const;
    void noteWritten();
    /// Cuts the connection if the client has read nothing for too long. Returns false if the write
    /// deadline has not passed.
    bool sweepWrites(qint64 nowMs);
    /// Closes the socket, and gives everything back to the worker. Call it once.
    void checkOut();

    Worker &m_worker;
    ClientSocket m_client;
    std::shared_ptr<const security::Rights> m_rights = {}; ///< See identify().
    quint64 m_token = 0;      ///< Id of the client's token. 0: it has none that can be revoked.
    bool m_isSurplus = false; ///< Half of all connections had that token already.
    /// One change goes to all streams, so their unsent bytes have no free step of the budget.
    bool m_isStream = false;
    bool m_isShortOfSpace = false; ///< The unsent responses exceed the memory budget.

private:
    void accountUnsent();

    QHostAddress m_peerAddress = {};
    CallerPtr m_caller = {};
    bool m_isAuthenticated = false;
    qint64 m_unauthenticatedSinceMs =
        0;                        ///< The time since which the client could have sent a token.
    int m_firstTurns = 0;         ///< How often this node has read from it, up to kFirstTurns.
    qint64 m_writeDeadlineMs = 0; ///< 0 while nothing waits to be sent.
    qsizetype m_heldBytes = 0;    ///< See sendOutput().
    base::Reservation m_inputMemory;
    base::Reservation m_outputMemory;
    qsizetype m_accountedUnsent = 0; ///< Unsent bytes that the metrics have counted.
};

} // namespace dynakv::server
