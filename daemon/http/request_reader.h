// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/http_config.h"
#include "daemon/http/head_parser.h"
#include "daemon/http/http_message.h"
#include "shared/text/chunked_decoder.h"

#include <functional>
#include <variant>

namespace dynakv::http {

/// Properties of a request that shape its response, whatever the handler returns.
struct Response
{
    QByteArray requestId = {}; ///< Empty until the head has been read.
    bool isHead = false;
    bool isHttp10 = false;
    bool keepsAlive = true;
    bool expectsContinue = false; ///< The client waits for `100 Continue` before it sends the body.
    QByteArray allowedOrigin = {}; ///< Empty unless a page of an allowed origin sent the request.
    bool isEventSource = false; ///< It asks for nothing but the events of HttpConfig::eventsPaths.
};

/// Returns the request without its body: method, target and the fields that handlers use. A list
/// that was split over several fields is joined again (RFC 9110, 5.3).
HttpRequest requestFrom(const RequestHead &head, const QByteArray &requestId);

/// Reads the requests of one client, one after the other, from the bytes that it sent: strict
/// HTTP/1.1, within the limits that a single request can break. No input or output, and no clock.
class RequestReader
{
public:
    /// NeedMore until the request is complete, unless it is refused. The reader owns the complete
    /// request until startNext(). The caller may move from it.
    using Result = std::variant<NeedMore, Refusal, HttpRequest *>;

    /// \a config outlives the reader. \a newRequestId is called if the client sent no usable id.
    RequestReader(const HttpConfig &config, std::function<QByteArray()> newRequestId);

    void append(QByteArrayView bytes) { m_input.append(bytes); }
    /// Parses the bytes that were appended. After a refusal, call startNext() first.
    Result read();
    void startNext();
    /// Frees the input and the request, on a connection that reads no more requests. Keeps
    /// exchange().
    void clear();

    /// Whether the head of the current request has been read and was well-formed.
    [[nodiscard]] bool hasHead() const { return m_hasHead; }
    /// Whether no part of a request has arrived.
    [[nodiscard]] bool isIdle() const { return !m_hasHead && m_input.isEmpty(); }
    [[nodiscard]] qsizetype unreadBytes() const { return m_input.size(); }
    [[nodiscard]] qsizetype bodyBytes() const { return m_request.body.size(); }
    /// Returns the id of the token of the current request, or 0.
    [[nodiscard]] quint64 token() const { return m_request.rights ? m_request.rights->id : 0; }
    /// Returns how many bytes have arrived after the head, including the framing of chunks.
    [[nodiscard]] qint64 bodyWireBytes() const { return m_bodyWireBytes; }
    [[nodiscard]] const Response &exchange() const { return m_exchange; }

private:
    [[nodiscard]] bool isWorthParsing() const;
    [[nodiscard]] std::optional<Refusal> begin(const RequestHead &head);
    Result readBody();

    const HttpConfig &m_config;
    std::function<QByteArray()> m_newRequestId;
    QByteArray m_input = {};
    qsizetype m_parsedBytes = 0; ///< The start of m_input that holds no complete head.
    bool m_hasHead = false;
    Response m_exchange = {};
    HttpRequest m_request = {};
    const BodyLimit *m_bodyLimit = nullptr; ///< It points into m_config.
    qint64 m_contentLength = 0;
    qint64 m_bodyWireBytes = 0;
    std::optional<text::ChunkedDecoder> m_chunks = {}; ///< Only for a chunked body.
};

} // namespace dynakv::http
