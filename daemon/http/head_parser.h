// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/http_message.h"

#include <variant>
#include <vector>

namespace dynakv::http {

/// Limits of a request head.
struct HeadLimits
{
    qsizetype targetBytesMax = 8 * 1024;
    qsizetype headBytesMax = 16 * 1024;
    qsizetype fieldBytesMax = 8 * 1024;
    int fieldsMax = 100;
};

struct HeadField
{
    QByteArrayView name = {};
    QByteArrayView value = {}; ///< The value without the white space around it.
};

enum class BodyFraming : quint8 { None, Length, Chunked };

/// A complete, strictly valid request head (RFC 9112). All views point into the parsed bytes.
struct RequestHead
{
    Method method = Method::Get;
    QByteArrayView path = {}; ///< `/...` without the query, or `*`.
    QByteArrayView query = {};
    /// The host of the target or of Host. It may be empty on HTTP/1.0.
    QByteArrayView authority = {};
    bool isHttp10 = false;
    bool keepsAlive = true;
    bool expectsContinue = false;
    BodyFraming framing = BodyFraming::None;
    qint64 contentLength = 0;
    std::vector<HeadField> fields = {};
    qsizetype size = 0; ///< The bytes of the head, with the empty line.

    /// Returns the value of the first field with this name, or a null view.
    [[nodiscard]] QByteArrayView value(QByteArrayView name) const;
};

struct NeedMore
{
};

/// Why the HTTP server refuses a request. `code` and `detail` are string literals.
struct Refusal
{
    int status = 400;
    const char *code = "bad_request";
    const char *detail = "";
    bool endsConnection = true;
    QByteArrayView subject = {}; ///< Comes before `detail`. Part of the head that was read.
    bool isForToken = false;     ///< The client counts as unauthenticated from now on.
};

using HeadResult = std::variant<NeedMore, Refusal, RequestHead>;

/// Parses one head at the start of \a bytes. An incomplete valid head gives NeedMore; any other
/// result is final. It is enough to parse again when a line feed has arrived or a limit is passed.
HeadResult parseHead(QByteArrayView bytes, const HeadLimits &limits);

/// Whether \a c is a letter, a digit, `-`, `_` or `.`, which are never delimiters.
inline bool isNameByte(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_' || c == '.';
}

} // namespace dynakv::http
