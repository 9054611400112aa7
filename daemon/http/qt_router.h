// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/http_message.h"

#include <QTcpServer>
#include <QTcpSocket>

#include <functional>
#include <memory>
#include <vector>

/// All use of QtHttpServer is here. It chooses the handler of each request and nothing else, see
/// docs/decisions/0002-front-door.md.
namespace dynakv::http {

struct RoutingRule
{
    Method method = Method::Get;         ///< Get includes HEAD.
    const char *name = "";               ///< The path, only as a name.
    std::function<bool()> fitsPath = {}; ///< Compares the path of the current request.
    std::function<void()> handler = {};
};

/// Returns a QHttpServer that owns \a door, even if that does not listen. For each request on a
/// VirtualSocket of the door, it calls the handler of the first rule that matches, or \a missing.
/// Returns null if Qt refuses the door.
std::unique_ptr<QObject> makeRouter(std::unique_ptr<QTcpServer> door,
                                    std::vector<RoutingRule> rules, std::function<void()> missing);

/// The socket that Qt's HTTP server reads requests from. There is no system socket behind it: it
/// holds one request line at a time, just long enough for Qt to choose the route and call its
/// handler. Headers, bodies and answers never pass through here.
class VirtualSocket : public QTcpSocket
{
    Q_OBJECT
public:
    [[nodiscard]] qint64 bytesAvailable() const override;
    /// Closes the connection. Qt calls this if it does not understand a request line.
    void disconnectFromHost() override;

protected:
    using QTcpSocket::QTcpSocket;

    /// Lets Qt's HTTP server route a request. Returns after the handler.
    ///
    /// Qt reads the real method, and the first segment of the path. The routes compare the whole
    /// path themselves: Qt would take long to read a key, and could not keep its exact bytes.
    void dispatch(Method method, QByteArrayView path);
    /// Closes the connection, in any state.
    virtual void leave() = 0;

    qint64 readData(char *data, qint64 bytesMax) override;
    qint64 writeData(const char *data, qint64 bytes) override;

private:
    QByteArrayView m_unread = {}; ///< The rest of the request line.
};

} // namespace dynakv::http
