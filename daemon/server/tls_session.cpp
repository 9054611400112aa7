// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/server/tls_session.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>

namespace dynakv::server {
namespace {

using net::Outcome;
using net::Transfer;

/// Unencrypted answer to a client that does not use TLS.
constexpr QByteArrayView kNotEncrypted =
    "HTTP/1.1 400 Bad Request\r\nContent-Type: application/problem+json\r\n"
    "X-Request-Id: none\r\nConnection: close\r\n\r\n"
    R"({"type":"urn:dynakv:problem:https_needed","status":400,"code":"https_needed",)"
    R"("detail":"This cluster has a secret. Use https:// and a token, )"
    R"(or dynakv with --access-file."})";

/// Limit for one call of receive(). Without it, a client could keep the thread busy with TLS
/// messages that contain no data.
constexpr qsizetype kBytesPerCall = qsizetype{256} << 10;

/// A handshake needs up to four messages of the client. Later ones, for new keys or a new
/// handshake, are tiny but cost as much time as several requests. A client needs new keys only
/// after millions of records.
constexpr int kHandshakeMessagesMax = 20;
/// A hello that has waited this long gets no response if its client has left.
constexpr int kStaleHelloMs = 500;

using Wire = TlsSession::Wire;

void limitHandshakeMessages(int isSent, int, int type, const void *message, std::size_t, SSL *tls,
                            void *wire)
{
    if (type != SSL3_RT_HANDSHAKE)
        return;
    Wire &its = *static_cast<Wire *>(wire);
    const unsigned char kind = *static_cast<const unsigned char *>(message);
    if (isSent != 0) {
        if (kind != SSL3_MT_SERVER_HELLO) // A ServerHello can ask for a second hello.
            its.guard.reset();
        return;
    }
    if (kind == SSL3_MT_FINISHED)
        its.handshakeSpace.reset();
    if (++its.handshakeMessages > kHandshakeMessagesMax)
        SSL_set_shutdown(tls, SSL_SENT_SHUTDOWN | SSL_RECEIVED_SHUTDOWN); // Nothing more is read.
}

Wire &wireOf(BIO *socket)
{
    return *static_cast<Wire *>(BIO_get_data(socket));
}

int finish(BIO *socket, const Transfer &transfer, int retryFlag, std::size_t *bytes)
{
    BIO_clear_retry_flags(socket);
    *bytes = static_cast<std::size_t>(transfer.bytes);
    if (transfer.outcome == Outcome::WouldBlock)
        BIO_set_flags(socket, retryFlag | BIO_FLAGS_SHOULD_RETRY);
    return transfer.outcome == Outcome::Done ? 1 : -1;
}

int writeSocket(BIO *socket, const char *data, std::size_t size, std::size_t *written)
{
    const QByteArrayView bytes(data, static_cast<qsizetype>(size));
    return finish(socket, net::send(wireOf(socket).descriptor, bytes), BIO_FLAGS_WRITE, written);
}

int readSocket(BIO *socket, char *data, std::size_t size, std::size_t *read)
{
    Wire &wire = wireOf(socket);
    if (wire.handshakeSpace == 0)
        return finish(socket, {Outcome::Failed, 0}, BIO_FLAGS_READ, read);
    const auto requested = static_cast<qsizetype>(size);
    const qsizetype bytesMax = std::min(requested, wire.handshakeSpace.value_or(requested));
    // The poller calls again as long as there is something to read.
    const Transfer transfer = wire.readBytes >= kBytesPerCall
                                  ? Transfer{Outcome::WouldBlock, 0}
                                  : net::receive(wire.descriptor, data, bytesMax);
    if (wire.guard && !wire.guard->allows({data, transfer.bytes})) {
        wire.handshakeSpace = 0;
        return finish(socket, {Outcome::Failed, 0}, BIO_FLAGS_READ, read);
    }
    wire.readBytes += transfer.bytes;
    if (wire.handshakeSpace)
        *wire.handshakeSpace -= transfer.bytes;
    if (transfer.outcome == Outcome::Ended)
        BIO_set_flags(socket, BIO_FLAGS_IN_EOF);
    return finish(socket, transfer, BIO_FLAGS_READ, read);
}

long controlSocket(BIO *socket, int command, long, void *)
{
    if (command == BIO_CTRL_EOF)
        return BIO_test_flags(socket, BIO_FLAGS_IN_EOF) != 0 ? 1 : 0;
    return command == BIO_CTRL_FLUSH ? 1 : 0;
}

/// Makes OpenSSL use our socket calls. With its own calls, a client that left would end the process
/// by SIGPIPE, and the socket handles of Windows would be truncated.
BIO *newSocket(Wire &wire)
{
    static BIO_METHOD *const method = [] {
        BIO_METHOD *const result =
            BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "socket");
        BIO_meth_set_write_ex(result, writeSocket);
        BIO_meth_set_read_ex(result, readSocket);
        BIO_meth_set_ctrl(result, controlSocket);
        return result;
    }();
    BIO *const socket = BIO_new(method);
    if (!socket)
        qFatal("OpenSSL cannot serve a connection: out of memory");
    BIO_set_data(socket, &wire);
    BIO_set_init(socket, 1);
    return socket;
}

} // namespace

bool HelloGuard::Frame::take(quint8 byte, int headSize, int lengthSize)
{
    if (headBytes == headSize && left > 0) {
        --left;
        return true;
    }
    headBytes = headBytes % headSize + 1;
    if (headBytes == 1)
        type = byte;
    else if (headBytes > headSize - lengthSize)
        left = left << 8 | byte;
    return false;
}

bool HelloGuard::allows(QByteArrayView bytes)
{
    return std::ranges::all_of(bytes, [this](char each) {
        const auto byte = static_cast<quint8>(each);
        if (m_record.take(byte, SSL3_RT_HEADER_LENGTH, 2) && m_record.type == SSL3_RT_HANDSHAKE)
            m_message.take(byte, SSL3_HM_HEADER_LENGTH, 3);
        return m_message.left <= base::limits::kHandshakeBytesMax;
    });
}

TlsSession::TlsSession(const TlsContext &context, qintptr descriptor, QByteArrayView plainRefusal)
    : m_tls(SSL_new(context.get()), &SSL_free)
    , m_wire(std::make_unique<Wire>(Wire{descriptor, 0}))
    , m_plainRefusal(plainRefusal)
{
    if (!m_tls)
        qFatal("OpenSSL cannot serve a connection: out of memory");
    BIO *const socket = newSocket(*m_wire);
    SSL_set_bio(m_tls.get(), socket, socket);
    SSL_set_msg_callback(m_tls.get(), limitHandshakeMessages);
    SSL_set_msg_callback_arg(m_tls.get(), m_wire.get());
    SSL_set_accept_state(m_tls.get());
}

bool TlsSession::isHandshaking() const
{
    return SSL_is_init_finished(m_tls.get()) == 0;
}

Transfer TlsSession::receive(char *data, qsizetype bytesMax)
{
    if (m_isRefused) {
        // Wait until the client closes. Closing first could destroy the response on its way.
        const Transfer ignored = net::receive(m_wire->descriptor, data, bytesMax);
        return ignored.outcome == Outcome::Done ? Transfer{Outcome::WouldBlock, 0} : ignored;
    }
    // Otherwise a node that is behind works only for clients that have left, and never catches up.
    if (m_wire->guard && net::isAbandoned(m_wire->descriptor, kStaleHelloMs))
        return {Outcome::Failed, 0};
    m_wire->readBytes = 0;
    qsizetype done = 0;
    while (done < bytesMax) {
        std::size_t bytes = 0;
        ERR_clear_error();
        const int result = SSL_read_ex(m_tls.get(), data + done,
                                       static_cast<std::size_t>(bytesMax - done), &bytes);
        if (result != 1) {
            const Transfer end = failure(result);
            // The next call reports the end or the failure again.
            return done > 0 ? Transfer{Outcome::Done, done, end.outcome != Outcome::WouldBlock}
                            : end;
        }
        done += static_cast<qsizetype>(bytes);
    }
    return {Outcome::Done, done, true};
}

Transfer TlsSession::send(QByteArrayView bytes)
{
    qsizetype done = 0;
    while (done < bytes.size()) {
        std::size_t part = 0;
        ERR_clear_error();
        const int result = SSL_write_ex(m_tls.get(), bytes.data() + done,
                                        static_cast<std::size_t>(bytes.size() - done), &part);
        if (result != 1) {
            // A client that makes OpenSSL read more TLS messages before it can write is cut off.
            const bool isFull = SSL_get_error(m_tls.get(), result) == SSL_ERROR_WANT_WRITE;
            return isFull ? Transfer{done > 0 ? Outcome::Done : Outcome::WouldBlock, done}
                          : Transfer{Outcome::Failed, 0};
        }
        done += static_cast<qsizetype>(part);
    }
    return {Outcome::Done, done};
}

/// Returns the outcome of a read without data. Answers a client that uses plain HTTP.
Transfer TlsSession::failure(int result)
{
    switch (SSL_get_error(m_tls.get(), result)) {
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE:
        // OpenSSL refuses a new handshake only after its hello, which HelloGuard cannot decrypt.
        if (!m_wire->handshakeSpace && SSL_get_state(m_tls.get()) == TLS_ST_SR_CLNT_HELLO)
            return {Outcome::Failed, 0};
        return {Outcome::WouldBlock, 0};
    case SSL_ERROR_ZERO_RETURN:
        return {Outcome::Ended, 0};
    default:
        break;
    }
    const bool isHttp = ERR_GET_REASON(ERR_peek_error()) == SSL_R_HTTP_REQUEST;
    const bool isPlain =
        m_wire->guard && ERR_GET_REASON(ERR_peek_error()) == SSL_R_WRONG_VERSION_NUMBER;
    if (isHttp || (isPlain && !m_plainRefusal.isEmpty())) {
        (void)net::send(m_wire->descriptor, isHttp ? kNotEncrypted : m_plainRefusal);
        net::closeWriting(m_wire->descriptor);
        m_isRefused = true;
        return {Outcome::WouldBlock, 0};
    }
    return {Outcome::Failed, 0};
}

void TlsSession::closeWriting()
{
    ERR_clear_error();
    SSL_shutdown(m_tls.get());
}

} // namespace dynakv::server
