// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/round_trip.h"

#include "shared/client/redis_port.h"
#include "shared/net/native_socket.h"

#include <QSslSocket>

#include <array>
#include <utility>

namespace dynakv::client {
namespace {

QByteArray headOf(const Request &request, const base::Endpoint &node,
                  const Credentials *credentials)
{
    constexpr std::array kMethods{"GET ", "PUT ", "POST ", "PATCH ", "DELETE "};
    // Parts of the target and of the fields come from answers. They must not end their line.
    QByteArray target = request.target;
    addParameter(target, "node", request.member);
    target.replace(' ', "%20").replace('\r', "%0D").replace('\n', "%0A");
    QByteArray head = kMethods.at(static_cast<std::size_t>(request.method)) + target +
                      " HTTP/1.1\r\n"
                      "User-Agent: dynakv-client/" DYNAKV_VERSION "\r\n"
                      "Accept: application/json, application/problem+json\r\n"
                      "Accept-Encoding: identity\r\n";
    const auto add = [&head](const char *name, QByteArray value) {
        if (!value.isEmpty())
            head += name + (": " + value.replace('\r', ' ').replace('\n', ' ')) + "\r\n";
    };
    add("Host", node.toString());
    if (credentials)
        add("Authorization", "Bearer " + credentials->token);
    // Some proxies refuse a write without a length, also if it has no body.
    if (request.method != Method::Get)
        add("Content-Length", QByteArray::number(request.body.size()));
    const bool needsType = request.contentType.isEmpty() && request.method == Method::Post;
    add("Content-Type", needsType ? "application/json" : request.contentType);
    add("If-Match", request.ifMatch);
    add("If-None-Match", request.ifNoneMatch);
    add("DynaKV-Snapshot", request.snapshot);
    add("DynaKV-Cluster", request.cluster);
    return head + "\r\n";
}

/// Returns whether the system has taken all that was written to \a socket.
bool isWritten(const QTcpSocket &socket)
{
    const auto *const tls = qobject_cast<const QSslSocket *>(&socket);
    return socket.state() == QTcpSocket::ConnectedState && socket.bytesToWrite() == 0 &&
           (!tls || tls->encryptedBytesToWrite() == 0);
}

} // namespace

RoundTrip::RoundTrip(ConnectionPool &pool, const base::Endpoint &node, QObject *parent)
    : QObject(parent)
    , m_pool(pool)
    , m_node(node)
    , m_dial(new Dial(pool, node, this))
{
    connect(m_dial, &Dial::progressed, this, &RoundTrip::progressed);
    connect(m_dial, &Dial::opened, this, &RoundTrip::send);
    connect(m_dial, &Dial::failed, this, [this](const SocketFault &fault) { end(fault); });
}

void RoundTrip::start(const Request &request)
{
    m_unsent = headOf(request, m_node, m_pool.credentials()) + request.body;
    if (QTcpSocket *const idle = m_pool.take(m_node))
        send(idle);
    else
        m_dial->start();
}

bool RoundTrip::isDraining()
{
    const int left = m_socket ? net::undeliveredBytes(m_socket->socketDescriptor()) : 0;
    return left < std::exchange(m_undeliveredBytes, left);
}

void RoundTrip::send(QTcpSocket *socket)
{
    m_socket = socket;
    m_wasSent = true;
    socket->setParent(this);
    net::setResetOnClose(socket->socketDescriptor());
    connect(socket, &QTcpSocket::bytesWritten, this, &RoundTrip::progressed);
    if (const auto *tls = qobject_cast<QSslSocket *>(socket))
        connect(tls, &QSslSocket::encryptedBytesWritten, this, &RoundTrip::progressed);
    // On a slow line, one TLS record takes seconds. Only the inner socket shows that it arrives.
    if (const auto *inner = socket->findChild<QTcpSocket *>()) {
        connect(inner, &QTcpSocket::readyRead, this, [this] {
            if (!m_hasEnded)
                Q_EMIT progressed();
        });
    }
    connect(socket, &QTcpSocket::readyRead, this, &RoundTrip::receive);
    connect(socket, &QTcpSocket::errorOccurred, this, [this, socket] {
        const SocketFault fault = faultOf(*socket);
        if (socket->isReadable() && socket->bytesAvailable() > 0)
            receive();
        const bool isClosed = fault.error == QAbstractSocket::RemoteHostClosedError;
        end(isClosed && m_response.endsAtClose() ? std::nullopt : std::optional(fault));
    });
    socket->write(std::exchange(m_unsent, {}));
    socket->flush(); // The node can begin, even if the caller keeps the event loop waiting.
}

void RoundTrip::receive()
{
    const QByteArray input = m_socket->readAll();
    const ResponseReader::Progress progress = m_response.read(input, m_body);
    Q_EMIT progressed();
    if (progress == ResponseReader::Progress::Done)
        end(std::nullopt);
    if (progress != ResponseReader::Progress::Malformed)
        return;
    const QByteArray advice = m_response.status() == 0 ? redisPortFault(input) : QByteArray();
    m_wasSent = advice.isEmpty(); // A Redis port does not run the request.
    end(SocketFault{.message = advice.isEmpty() ? "its answer is not valid HTTP" : advice});
}

void RoundTrip::end(std::optional<SocketFault> fault)
{
    if (std::exchange(m_hasEnded, true))
        return;
    m_fault = std::move(fault);
    m_dial->stop();
    // The callback of a request may run an event loop, in which this socket would emit nothing.
    QMetaObject::invokeMethod(this, &RoundTrip::finished, Qt::QueuedConnection);
    QTcpSocket *const socket = std::exchange(m_socket, nullptr);
    if (!socket)
        return;
    socket->disconnect(this);
    // A node can refuse a request before it has read all of it.
    const bool isComplete = !m_fault && isWritten(*socket);
    if (isComplete)
        net::setResetOnClose(socket->socketDescriptor(), false);
    if (isComplete && m_response.keepsConnection())
        m_pool.keep(m_node, socket);
    else
        discard(socket);
}

} // namespace dynakv::client
