// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/endpoint.h"

#include <QByteArray>
#include <QHash>
#include <QObject>
#include <QPointer>
#include <QTcpServer>
#include <QTcpSocket>

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace dynakv::test {

struct FakeRequest
{
    QByteArray method = {};
    QByteArray target = {};
    QHash<QByteArray, QByteArray> headers = {}; ///< Names in lower case.
    QByteArray body = {};
    QPointer<QTcpSocket> socket = {}; ///< Lets a test send more later.
};

/// A small HTTP server on the loopback. It sends the bytes that its handler returns, so a test can
/// also send an invalid or incomplete answer, or none. It runs on the test's thread.
class FakeNode final : public QObject
{
    Q_OBJECT
public:
    /// Returns the bytes to send. If they are empty, the request gets no response.
    using Handler = std::function<QByteArray(const FakeRequest &)>;

    explicit FakeNode(Handler handler, const QHostAddress &address = QHostAddress::LocalHost,
                      quint16 port = 0);
    ~FakeNode() override;

    [[nodiscard]] base::Endpoint endpoint() const;
    /// Closes the port and all connections, like a killed process.
    void kill();
    /// Listens on the same port again.
    bool revive();
    /// While set, the node reads requests but does not handle or answer them.
    void setSilent(bool isSilent) { m_isSilent = isSilent; }
    /// While set, the node handles requests but delays all responses until this is unset.
    void setHolding(bool isHolding);
    /// While set, the node closes the connection instead of answering.
    void setClosing(bool isClosing) { m_isClosing = isClosing; }
    /// The same, but only for the next request.
    void closeAtNextRequest() { m_closesAtNextRequest = true; }
    /// Returns all requests so far.
    [[nodiscard]] const std::vector<FakeRequest> &seen() const { return m_seen; }
    [[nodiscard]] qsizetype openConnections() const
    {
        return std::ranges::count(m_server.findChildren<QTcpSocket *>(), QTcpSocket::ConnectedState,
                                  &QTcpSocket::state);
    }
    [[nodiscard]] int acceptedConnections() const { return m_acceptedConnections; }
    void forgetSeen() { m_seen.clear(); }

    static QByteArray response(int status, const QByteArray &body,
                               const QByteArray &extraHeaders = {},
                               const QByteArray &contentType = "application/json");
    /// Returns a response that breaks off after \a part.
    static QByteArray cutResponse(const QByteArray &part);

private:
    void serve(QTcpSocket *socket);

    Handler m_handler;
    QTcpServer m_server;
    QHostAddress m_address;
    quint16 m_port = 0;
    int m_acceptedConnections = 0;
    bool m_isSilent = false;
    bool m_isHolding = false;
    std::vector<std::pair<QPointer<QTcpSocket>, QByteArray>> m_held; ///< Delayed answers, in order.
    bool m_isClosing = false;
    bool m_closesAtNextRequest = false;
    std::vector<FakeRequest> m_seen;
};

} // namespace dynakv::test
