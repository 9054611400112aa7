// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QSslSocket>

#include <map>
#include <optional>

namespace dynakv::test {

struct RawResponse
{
    int status = 0;
    std::map<QByteArray, QByteArray> headers = {}; ///< Names in lower case.
    QByteArray body = {};

    [[nodiscard]] QByteArray header(const char *name) const
    {
        const auto found = headers.find(name);
        return found == headers.end() ? QByteArray() : found->second;
    }
};

inline QByteArray getRequest(const QByteArray &target)
{
    return "GET " + target + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
}

/// Returns a PUT request. \a fields are additional header lines, each with its CRLF.
inline QByteArray putRequest(const QByteArray &target, const QByteArray &body,
                             const QByteArray &fields = {})
{
    return "PUT " + target +
           " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + QByteArray::number(body.size()) +
           "\r\n" + fields + "\r\n" + body;
}

inline QByteArray batchRequest(const QByteArray &lines)
{
    return "POST" +
           putRequest("/v1/batch", lines, "Content-Type: application/x-ndjson\r\n").sliced(3);
}

/// Returns whether the clients and servers of this test run use TLS. Some tests run with and
/// without it.
inline bool isEncrypted()
{
    return qEnvironmentVariableIsSet("DYNAKV_TEST_TLS");
}

/// A blocking client that sends exactly the bytes it is given and shares no code with the product.
class RawClient
{
public:
    explicit RawClient(quint16 port);

    void send(const QByteArray &bytes);
    /// Sends each byte with its own system call, so most bytes get their own TCP segment.
    void sendByteByByte(const QByteArray &bytes);
    /// Returns the next response, or nothing if the connection ends or the time runs out. Skips
    /// `100 Continue` and counts it. \a hasBody is false for the response to a HEAD request.
    std::optional<RawResponse> receive(bool hasBody = true, int timeoutMs = 5000);
    /// Returns the next response. Its status is 0 if there is none.
    RawResponse answer() { return receive().value_or(RawResponse{}); }
    RawResponse ask(const QByteArray &request)
    {
        send(request);
        return answer();
    }
    /// Returns whether the server closes the connection in time without sending another byte.
    bool isClosedByServer(int timeoutMs = 5000);
    void setReadBufferSize(qint64 bytes) { m_socket.setReadBufferSize(bytes); }
    void abort() { m_socket.abort(); }
    /// Closes this side of the connection. The client can still receive.
    void closeWriting();
    QTcpSocket &socket() { return m_socket; }
    [[nodiscard]] int continues() const { return m_continues; }

private:
    bool more(int timeoutMs);

    QSslSocket m_socket;
    QByteArray m_received = {};
    int m_continues = 0;
};

} // namespace dynakv::test
