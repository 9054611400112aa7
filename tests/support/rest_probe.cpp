// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/rest_probe.h"

#include <QElapsedTimer>
#include <QJsonArray>
#include <QJsonDocument>
#include <QThread>

#include <algorithm>

namespace dynakv::test {
namespace {

/// Returns -1 if there is no Content-Length.
qsizetype contentLengthOf(const QByteArray &head)
{
    for (const QByteArray &line : head.split('\n')) {
        if (line.toLower().startsWith("content-length:"))
            return line.sliced(line.indexOf(':') + 1).trimmed().toLongLong();
    }
    return -1;
}

HttpResult parse(const QByteArray &received)
{
    HttpResult answer;
    const qsizetype end = received.indexOf("\r\n\r\n");
    if (end < 0) {
        answer.failure = "the connection ended before the answer did";
        return answer;
    }
    const QList<QByteArray> lines = received.first(end).split('\n');
    answer.status = lines.value(0).split(' ').value(1).toInt();
    for (const QByteArray &line : lines.mid(1)) {
        const qsizetype colon = line.indexOf(':');
        answer.headers[line.first(std::max<qsizetype>(colon, 0)).toLower()] =
            line.sliced(colon + 1).trimmed();
    }
    answer.body = received.sliced(end + 4);
    return answer;
}

} // namespace

QJsonObject HttpResult::object() const
{
    return QJsonDocument::fromJson(body).object();
}

Response::Response(const base::Endpoint &node, const QByteArray &requestHead,
                   const QByteArray &body, const QByteArray &token)
    : m_socket(std::make_unique<QSslSocket>())
    , m_request(requestHead + "Host: " + node.toString() + "\r\nConnection: close\r\n" +
                (token.isEmpty() ? "" : "Authorization: Bearer " + token + "\r\n") + "\r\n" + body)
{
    constexpr int connectMs = 2000;
    const QString host = QString::fromLatin1(node.host);
    // On the loopback, the system accepts a connection immediately, even if the node is busy.
    if (token.isEmpty()) {
        m_socket->connectToHost(host, node.port);
        if (!m_socket->waitForConnected(connectMs))
            return;
    } else {
        m_socket->setPeerVerifyMode(QSslSocket::VerifyNone);
        m_socket->connectToHostEncrypted(host, node.port);
        if (!m_socket->waitForEncrypted(connectMs))
            return;
    }
    m_socket->write(m_request);
    m_socket->flush();
}

bool Response::isComplete() const
{
    const qsizetype end = m_received.indexOf("\r\n\r\n");
    if (end < 0)
        return false;
    const qsizetype length = contentLengthOf(m_received.first(end));
    return length >= 0 && m_received.size() >= end + 4 + length;
}

bool Response::hasBegun()
{
    (void)isOver();
    return m_received.contains("\r\n\r\n");
}

bool Response::isOver()
{
    if (m_socket->state() == QAbstractSocket::ConnectedState)
        m_socket->waitForReadyRead(0);
    m_received += m_socket->readAll();
    return m_socket->state() != QAbstractSocket::ConnectedState || isComplete();
}

HttpResult Response::finish(int timeoutMs)
{
    QElapsedTimer elapsed;
    elapsed.start();
    while (!isOver()) {
        const int left = timeoutMs - static_cast<int>(elapsed.elapsed());
        if (left <= 0)
            return {0, {}, {}, "no answer in time"};
        m_socket->waitForReadyRead(left);
    }
    if (m_received.isEmpty())
        return {0, {}, {}, m_socket->errorString().toUtf8()};
    return parse(m_received);
}

Response RestProbe::begin(const QByteArray &method, const QByteArray &target,
                          const QByteArray &body, const QByteArray &fields) const
{
    QByteArray head = method + ' ' + target + " HTTP/1.1\r\n" + fields;
    if (method == "PUT" || method == "POST") {
        head += "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: " +
                QByteArray::number(body.size()) + "\r\n";
    } else if (!body.isEmpty() && !fields.contains("Content-Length")) {
        head += "Content-Length: " + QByteArray::number(body.size()) + "\r\n";
    }
    return {m_node, head, body, m_token};
}

HttpResult RestProbe::get(const QByteArray &target, int timeoutMs) const
{
    return begin("GET", target).finish(timeoutMs);
}

/// Repeats a write that is refused because the node was paused. A node refuses writes for half a
/// second after a pause, and the test machine can halt at any time.
HttpResult RestProbe::write(const QByteArray &method, const QByteArray &target,
                            const QByteArray &body) const
{
    constexpr int kRetries = 30;
    HttpResult answer = begin(method, target, body).finish();
    for (int i = 0; i < kRetries && answer.body.contains("this node was paused"); ++i) {
        QThread::msleep(100);
        answer = begin(method, target, body).finish();
    }
    return answer;
}

HttpResult RestProbe::put(const QByteArray &target, const QByteArray &body) const
{
    return write("PUT", target, body);
}

HttpResult RestProbe::del(const QByteArray &target) const
{
    return write("DELETE", target, {});
}

HttpResult RestProbe::batch(const QByteArray &lines, const QByteArray &query, int timeoutMs) const
{
    const QByteArray head = "POST /v1/batch" + query +
                            " HTTP/1.1\r\nContent-Type: application/x-ndjson\r\nContent-Length: " +
                            QByteArray::number(lines.size()) + "\r\n";
    return Response(m_node, head, lines, m_token).finish(timeoutMs);
}

bool RestProbe::putValue(const QByteArray &key, const QByteArray &json) const
{
    return put("/key/" + key, R"({"value":)" + json + '}').status == 200;
}

QByteArray RestProbe::value(const QByteArray &key) const
{
    const HttpResult answer = get("/key/" + key);
    const QByteArray start = R"({"value":)";
    if (answer.status != 200 || !answer.body.startsWith(start))
        return {};
    // Return the text of the value unchanged.
    return answer.body.trimmed().chopped(1).sliced(start.size()).trimmed();
}

QList<QByteArray> RestProbe::members() const
{
    QList<QByteArray> members;
    for (const QJsonValue each : QJsonDocument::fromJson(get("/membership", 1000).body).array())
        members.push_back(each.toString().toUtf8());
    return members;
}

bool RestProbe::isReady() const
{
    return get("/readyz?reads", 1000).status == 200;
}

QByteArray RestProbe::nodeId() const
{
    return get("/v1/cluster").object()[QLatin1String("node_id")].toString().toLatin1();
}

HttpResult RestProbe::leave() const
{
    constexpr int handoverMs = 90'000;
    return begin("POST", "/v1/admin/leave?node=" + nodeId()).finish(handoverMs);
}

} // namespace dynakv::test
