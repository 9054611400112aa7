// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/security/access_token.h"

#include <QByteArray>

#include <memory>
#include <optional>
#include <utility>
#include <vector>

/// Requests and responses as plain values, without sockets or Qt's HTTP server.
namespace dynakv::http {

enum class Method : quint8 { Get, Head, Put, Post, Delete, Patch, Options };
QByteArrayView toText(Method method);

/// The media type of raw bytes without a more specific type.
inline constexpr char kBytesType[] = "application/octet-stream";
/// The media type of server-sent events.
inline constexpr char kEventsType[] = "text/event-stream";

/// A complete request. The HTTP server has checked its framing, host and origin.
struct HttpRequest
{
    Method method = Method::Get; ///< HEAD arrives as Get; its response is sent without the body.
    QByteArray path = {};        ///< Still percent-encoded; `*` means the whole server.
    QByteArray query = {};       ///< The part after the `?`, still percent-encoded.
    QByteArray contentType = {};
    QByteArray contentEncoding = {};
    QByteArray accept = {};
    QByteArray cluster = {};                    ///< `DynaKV-Cluster`.
    QByteArray atLeast = {};                    ///< `DynaKV-At-Least`.
    QByteArray snapshot = {};                   ///< `DynaKV-Snapshot`.
    std::optional<QByteArray> lastEventId = {}; ///< `Last-Event-ID`.
    std::optional<QByteArray> ifMatch = {};
    std::optional<QByteArray> ifNoneMatch = {};
    QByteArray requestId = {};
    std::shared_ptr<const security::Rights> rights = {}; ///< Null for a client without a token.
    bool hasBody = false; ///< Also true for an empty body with a length.
    QByteArray body = {};
};

using HeaderList = std::vector<std::pair<QByteArray, QByteArray>>;

/// A complete response. The HTTP server adds Date, Content-Length, Connection and X-Request-Id.
struct HttpResponse
{
    int status = 200;
    QByteArray contentType = {};
    QByteArray body = {};
    HeaderList headers = {};
    bool operator==(const HttpResponse &) const = default;
};

/// Why a request, or one line of a batch, was not carried out.
struct Failure
{
    int status = 400;
    QByteArray code = {};
    QByteArray detail = {};
    bool operator==(const Failure &) const = default;
};

QByteArrayView reasonPhrase(int status);

/// The details of a response that the HTTP server adds.
struct ResponseFrame
{
    QByteArrayView date = {};
    QByteArrayView requestId = {};
    bool isHead = false;    ///< Content-Length is sent, the body is not.
    bool closes = false;    ///< The connection ends after this response.
    bool isHttp10 = false;  ///< Needs `Connection: keep-alive` to stay open.
    bool isEndless = false; ///< The body follows in parts.
};

/// Appends \a response to \a wire, with Date, X-Request-Id, Connection and the framing that its
/// status needs. Appends only the head of an endless response.
void appendResponse(QByteArray &wire, const HttpResponse &response, const ResponseFrame &frame);

/// Returns an IMF-fixdate (RFC 9110, 5.6.7), for example `Sun, 06 Nov 1994 08:49:37 GMT`.
QByteArray toHttpDate(qint64 unixSeconds);

} // namespace dynakv::http
