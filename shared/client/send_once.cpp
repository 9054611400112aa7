// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/send_once.h"

#include "shared/base/platform.h"

#include <QNetworkProxy>
#include <QNetworkReply>
#include <QSslSocket>
#include <QTimer>

#include <algorithm>
#include <optional>
#include <utility>

namespace dynakv::client {
namespace {

constexpr qsizetype kOnceAnswerBytesMax = qsizetype{1} << 20;
constexpr int kDrainCheckMs = 500;

QByteArray headOf(const QNetworkRequest &request, const QByteArray &method, qsizetype bodyBytes)
{
    const QUrl url = request.url();
    QByteArray head = method + ' ' + url.toEncoded(QUrl::RemoveScheme | QUrl::RemoveAuthority) +
                      " HTTP/1.1\r\nHost: " + url.authority(QUrl::FullyEncoded).toLatin1() +
                      "\r\nConnection: close\r\nContent-Length: " + QByteArray::number(bodyBytes);
    for (const QByteArray &name : request.rawHeaderList()) {
        if (name.toLower() != "content-length")
            head += "\r\n" + name + ": " +
                    request.rawHeader(name).replace('\r', ' ').replace('\n', ' ');
    }
    return head + "\r\n\r\n";
}

/// Joins the chunks of \a text (RFC 9112, section 7.1). Returns nullopt if the last one is missing.
std::optional<QByteArray> joinChunks(const QByteArray &text)
{
    QByteArray body;
    for (qsizetype at = 0, end = 0; (end = text.indexOf("\r\n", at)) >= 0;) {
        bool isNumber = false;
        const int size = text.mid(at, end - at).split(';').first().toInt(&isNumber, 16);
        if (!isNumber || size < 0 || size > text.size() - end)
            break;
        if (size == 0)
            return body;
        body += text.mid(end + 2, size);
        at = end + 2 + size + 2;
    }
    return std::nullopt;
}

class OnceReply final : public QNetworkReply
{
public:
    OnceReply(const QNetworkRequest &request, const QByteArray &bytes, QObject *parent)
        : QNetworkReply(parent)
    {
        QNetworkReply::open(ReadOnly | Unbuffered);
        const QUrl url = request.url();
        const bool isTls = url.scheme() == QLatin1String("https");
        const auto send = [this, bytes] {
            Q_EMIT requestSent();
            m_socket->write(bytes);
        };
        const auto progress = [this] { Q_EMIT uploadProgress(0, -1); };
        if (isTls)
            connect(m_socket, &QSslSocket::encrypted, this, send);
        else
            connect(m_socket, &QSslSocket::connected, this, send);
        connect(m_socket, &QSslSocket::bytesWritten, this, progress);
        connect(m_socket, &QSslSocket::encryptedBytesWritten, this, progress);
        connect(m_socket, &QSslSocket::sslErrors, this, &QNetworkReply::sslErrors);
        connect(m_socket, &QSslSocket::readyRead, this, [this] { receive(false); });
        connect(m_socket, &QSslSocket::errorOccurred, this, &OnceReply::fail);
        // On a slow line, the buffer of the system takes many seconds to drain.
        auto *const drain = new QTimer(this);
        connect(drain, &QTimer::timeout, this, [this, progress, before = 0]() mutable {
            const int left = isFinished()
                                 ? before
                                 : base::platform::undeliveredBytes(m_socket->socketDescriptor());
            if (left < std::exchange(before, left))
                progress();
        });
        drain->start(kDrainCheckMs);
        m_socket->setProxy(QNetworkProxy::NoProxy);
        // Later, because a socket can fail at once, before the caller has connected to finished().
        QTimer::singleShot(0, this, [this, request, url, isTls] {
            const auto port = static_cast<quint16>(url.port());
            if (isFinished())
                return;
            if (!isTls)
                return m_socket->connectToHost(url.host(), port);
            m_socket->setSslConfiguration(request.sslConfiguration());
            m_socket->connectToHostEncrypted(url.host(), port, request.peerVerifyName());
        });
    }
    ~OnceReply() override { m_socket->disconnect(this); }

    void abort() override { finish(OperationCanceledError, QStringLiteral("it was aborted")); }
    [[nodiscard]] qint64 bytesAvailable() const override { return m_body.size(); }

private:
    qint64 readData(char *data, qint64 bytesMax) override
    {
        const qsizetype count = std::min<qint64>(bytesMax, m_body.size());
        std::copy_n(m_body.constData(), count, data);
        m_body.remove(0, count);
        return count;
    }

    /// Finishes if the answer is complete or invalid.
    void receive(bool isClosed)
    {
        m_received += m_socket->readAll();
        const QByteArray version = "HTTP/1.";
        if (m_received.size() > kOnceAnswerBytesMax ||
            !version.startsWith(m_received.left(version.size())))
            return finish(ProtocolFailure, QStringLiteral("its answer is not valid"));
        const qsizetype headEnd = m_received.indexOf("\r\n\r\n");
        if (headEnd < 0)
            return;
        const QByteArrayList lines = m_received.first(headEnd).split('\n');
        for (const QByteArray &line : lines.sliced(1)) {
            if (const qsizetype colon = line.indexOf(':'); colon > 0)
                setRawHeader(line.first(colon), line.sliced(colon + 1).trimmed());
        }
        std::optional<QByteArray> body = m_received.sliced(headEnd + 4);
        if (hasRawHeader("Transfer-Encoding"))
            body = joinChunks(*body);
        else if (hasRawHeader("Content-Length")
                     ? body->size() < rawHeader("Content-Length").toLongLong()
                     : !isClosed)
            body.reset();
        if (!body)
            return;
        m_body = *body;
        setAttribute(QNetworkRequest::HttpStatusCodeAttribute,
                     lines.first().split(' ').value(1).toInt());
        finish(NoError, {});
    }

    void fail(QAbstractSocket::SocketError error)
    {
        const QString text = m_socket->errorString();
        if (m_socket->isReadable())
            receive(error == QAbstractSocket::RemoteHostClosedError);
        finish(error == QAbstractSocket::ConnectionRefusedError    ? ConnectionRefusedError
               : error == QAbstractSocket::HostNotFoundError       ? HostNotFoundError
               : error == QAbstractSocket::RemoteHostClosedError   ? RemoteHostClosedError
               : error == QAbstractSocket::SslHandshakeFailedError ? SslHandshakeFailedError
                                                                   : UnknownNetworkError,
               text);
    }

    void finish(NetworkError error, const QString &text)
    {
        if (isFinished())
            return;
        setFinished(true);
        setError(error, text);
        m_socket->disconnect(this);
        m_socket->abort();
        Q_EMIT finished();
    }

    QSslSocket *const m_socket = new QSslSocket(this);
    QByteArray m_received;
    QByteArray m_body; ///< The part that was not read yet.
};

} // namespace

QNetworkReply *sendOnce(const QNetworkRequest &request, const QByteArray &method,
                        const QByteArray &body, QObject *parent)
{
    return new OnceReply(request, headOf(request, method, body.size()) + body, parent);
}

} // namespace dynakv::client
