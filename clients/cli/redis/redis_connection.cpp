// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/redis/redis_connection.h"

#include "shared/base/text_decoder.h"

#include <QEventLoop>
#include <QFile>
#include <QNetworkProxy>
#include <QSslConfiguration>
#include <QSslKey>
#include <QTimer>

#include <algorithm>

namespace dynakv::cli {
namespace {

using base::ErrorCode;
using base::Result;

/// Returns nothing if the file cannot be read.
QByteArray readPemFile(const QString &path)
{
    constexpr qint64 kPemBytesMax = qint64{4} << 20;
    QFile file(path);
    return !path.isEmpty() && file.open(QIODevice::ReadOnly)
               ? base::decodedText(file.read(kPemBytesMax))
               : QByteArray();
}

Result<QSslConfiguration> redisTlsConfiguration(const RedisTlsFiles &files)
{
    QSslConfiguration tls = QSslConfiguration::defaultConfiguration();
    tls.setPeerVerifyMode(QSslSocket::VerifyPeer);
    if (!files.authority.isEmpty()) {
        tls.setCaCertificates(QSslCertificate::fromData(readPemFile(files.authority)));
        if (tls.caCertificates().isEmpty())
            return base::Error{ErrorCode::Invalid,
                               "cannot read a PEM certificate from " + files.authority.toUtf8()};
    }
    if (files.certificate.isEmpty() && files.key.isEmpty())
        return tls;
    tls.setLocalCertificateChain(QSslCertificate::fromData(readPemFile(files.certificate)));
    const QByteArray pem = readPemFile(files.key.isEmpty() ? files.certificate : files.key);
    const QSslKey rsaKey(pem, QSsl::Rsa);
    tls.setPrivateKey(rsaKey.isNull() ? QSslKey(pem, QSsl::Ec) : rsaKey);
    if (tls.localCertificate().isNull() || tls.privateKey().isNull())
        return base::Error{
            ErrorCode::Invalid,
            "--cert and --key need a PEM certificate and its unencrypted RSA or EC key"};
    return tls;
}

/// Whether \a error is only about the name of a server that the user trusts in another way.
bool isAccepted(const QSslError &error, const RedisTlsFiles &files, const QSslConfiguration &tls)
{
    if (files.authority.isEmpty())
        return files.isInsecure;
    return error.error() == QSslError::HostNameMismatch &&
           (files.isInsecure || tls.caCertificates().contains(error.certificate()));
}

QByteArray encodePipeline(const std::vector<QByteArrayList> &commands)
{
    QByteArray wire;
    for (const QByteArrayList &command : commands) {
        wire += '*' + QByteArray::number(command.size()) + "\r\n";
        for (const QByteArray &word : command)
            wire += '$' + QByteArray::number(word.size()) + "\r\n" + word + "\r\n";
    }
    return wire;
}

} // namespace

Result<void> RedisConnection::open(const RedisUrl &url, const RedisTlsFiles &files)
{
    constexpr qint64 kReadBufferBytes = qint64{1} << 20;
    m_socket.setProxy(QNetworkProxy::NoProxy);
    m_socket.setReadBufferSize(kReadBufferBytes);
    const QString host = QString::fromUtf8(url.server.host);
    if (url.usesTls) {
        const auto tls = redisTlsConfiguration(files);
        if (!tls)
            return tls.error();
        m_socket.setSslConfiguration(*tls);
        QObject::connect(&m_socket, &QSslSocket::sslErrors, &m_socket,
                         [this, files, tls = *tls](const QList<QSslError> &errors) {
                             if (std::ranges::all_of(errors, [&](const QSslError &each) {
                                     return isAccepted(each, files, tls);
                                 }))
                                 m_socket.ignoreSslErrors();
                         });
        m_socket.connectToHostEncrypted(host, url.server.port);
    } else {
        m_socket.connectToHost(host, url.server.port);
    }
    while (url.usesTls ? !m_socket.isEncrypted()
                       : m_socket.state() != QAbstractSocket::ConnectedState) {
        if (const auto waited = wait(); !waited) {
            const bool isUntrusted = !m_socket.sslHandshakeErrors().isEmpty();
            return base::Error{
                ErrorCode::Unavailable,
                waited.error().message +
                    (isUntrusted
                         ? "; name its certificate or that of its CA with --cacert. "
                           "--insecure accepts any name in it, and without --cacert any certificate"
                         : "")};
        }
    }
    m_socket.setSocketOption(QAbstractSocket::LowDelayOption, 1);
    return logIn(url);
}

Result<void> RedisConnection::logIn(const RedisUrl &url)
{
    const bool hasLogin = !url.user.isEmpty() || !url.password.isEmpty();
    QByteArrayList command = {hasLogin ? "AUTH" : "PING"};
    if (!url.user.isEmpty())
        command.append(url.user);
    if (hasLogin)
        command.append(url.password);
    const auto replies = ask({command}, RedisReplyReader::kLineBytesMax);
    if (!replies)
        return base::Error{ErrorCode::Unavailable,
                           replies.error().message +
                               (url.usesTls ? "; if it needs a client certificate, add --cert"
                                            : "; if it needs TLS, use rediss://")};
    const RedisReply &reply = replies->front();
    if (!reply.isError())
        return {};
    // The error is not quoted, because a server can repeat the arguments of AUTH in it.
    if (hasLogin && !reply.text().startsWith("DENIED"))
        return base::Error{ErrorCode::Denied, "it does not accept this user and password"};
    if (reply.text().startsWith("NOAUTH"))
        return base::Error{ErrorCode::Denied, "it needs a password; set REDISCLI_AUTH"};
    return base::Error{ErrorCode::Denied, reply.text()};
}

Result<std::vector<RedisReply>> RedisConnection::ask(const std::vector<QByteArrayList> &commands,
                                                     qint64 replyBytesMax)
{
    RedisReplyReader reader(commands.size(), replyBytesMax);
    if (m_socket.state() == QAbstractSocket::ConnectedState)
        m_socket.write(encodePipeline(commands));
    while (!reader.isComplete()) {
        const auto step =
            m_socket.bytesAvailable() > 0 ? reader.append(m_socket.readAll()) : wait();
        if (!step)
            return step.error();
    }
    return reader.take();
}

Result<void> RedisConnection::wait()
{
    constexpr int kSilenceMs = 30'000;
    if (m_socket.state() == QAbstractSocket::UnconnectedState)
        return base::Error{ErrorCode::Unavailable, m_socket.errorString().toUtf8()};
    QEventLoop loop;
    QObject::connect(&m_socket, &QSslSocket::stateChanged, &loop, &QEventLoop::quit);
    QObject::connect(&m_socket, &QSslSocket::encrypted, &loop, &QEventLoop::quit);
    QObject::connect(&m_socket, &QSslSocket::readyRead, &loop, &QEventLoop::quit);
    QTimer silence;
    silence.callOnTimeout(&loop, [&loop] { loop.exit(1); });
    silence.start(kSilenceMs);
    if (loop.exec() != 0 && m_socket.bytesAvailable() == 0)
        return base::Error{ErrorCode::Unavailable, "it has not replied for 30 seconds"};
    return {};
}

} // namespace dynakv::cli
