// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/dial.h"
#include "shared/client/request.h"
#include "shared/client/response_reader.h"

namespace dynakv::client {

/// Sends one request to one node, exactly once, and receives the response.
///
/// If the response is complete, the connection goes back to the pool. Otherwise it is reset, also
/// if this process is killed: the system would keep sending a write for minutes, and it could then
/// replace a newer value. The round trip has no time limit: its owner aborts it.
class RoundTrip final : public QObject
{
    Q_OBJECT
public:
    /// \a pool must live until the round trip has ended.
    RoundTrip(ConnectionPool &pool, const base::Endpoint &node, QObject *parent);

    void start(const Request &request);
    /// Ends the round trip, if it has not ended yet. finished() follows.
    void abort() { end(SocketFault{.message = "it was aborted"}); }

    [[nodiscard]] bool hasEnded() const { return m_hasEnded; }
    /// Returns why the response is not complete. Empty if it is, and before the end.
    [[nodiscard]] const std::optional<SocketFault> &fault() const { return m_fault; }
    /// Returns whether the node may have got the request.
    [[nodiscard]] bool wasSent() const { return m_wasSent; }
    /// Returns whether the system has delivered a part of the request since the last call. On a
    /// slow line, its buffer takes many seconds to drain.
    bool isDraining();

    [[nodiscard]] const ResponseReader &response() const { return m_response; }
    /// The body so far. The owner may take it piece by piece.
    QByteArray &body() { return m_body; }

Q_SIGNALS:
    /// Something was sent or has arrived. Do not delete the round trip or run an event loop here.
    void progressed();
    /// Emitted once, from the event loop.
    void finished();

private:
    void send(QTcpSocket *socket);
    void receive();
    void end(std::optional<SocketFault> fault);

    ConnectionPool &m_pool;
    const base::Endpoint m_node;
    Dial *const m_dial;
    QTcpSocket *m_socket = nullptr;
    QByteArray m_unsent = {};
    int m_undeliveredBytes = 0;
    ResponseReader m_response;
    QByteArray m_body = {};
    bool m_wasSent = false;
    bool m_hasEnded = false;
    std::optional<SocketFault> m_fault = {};
};

} // namespace dynakv::client
