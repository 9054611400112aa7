// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QTcpSocket>

#include <optional>
#include <vector>

namespace dynakv::test {

struct WireResponse
{
    int status = 0;
    QByteArray requestId = {}; ///< Empty if the answer does not come from the daemon.
    QByteArray body = {};
};

/// A client that sends exactly the given bytes. It runs the event loop while it waits, so that a
/// server on the same thread can answer.
class WireClient
{
public:
    explicit WireClient(quint16 port);

    void send(const QByteArray &bytes);
    /// Returns the next final answer, or nullopt if the connection ends or \a timeoutMs passes
    /// first. Does not support answers to HEAD requests.
    std::optional<WireResponse> next(int timeoutMs);
    /// Returns all answers up to the one with this id. Stops earlier if the connection ends or no
    /// answer arrives for \a timeoutMs.
    std::vector<WireResponse> upTo(const QByteArray &requestId, int timeoutMs);
    /// Returns whether the server closes the connection in time, without sending anything else.
    bool isEndedByServer(int timeoutMs);

private:
    bool more(int timeoutMs);

    QTcpSocket m_socket;
    QByteArray m_received = {};
};

} // namespace dynakv::test
