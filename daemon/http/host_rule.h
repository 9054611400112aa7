// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <optional>
#include <vector>

/// Keeps web pages in a browser from using this API: checks the host name of a request (against DNS
/// rebinding) and its origin (against cross-site requests).
namespace dynakv::http {

struct HttpResponse;
struct RequestHead;
struct Refusal;

struct Authority
{
    QByteArrayView host = {}; ///< An IPv6 literal has no brackets here.
    QByteArrayView port = {};
    bool isIpLiteral = false;
};

/// Parses `host[:port]`. Returns nothing if it is malformed or has user information.
std::optional<Authority> parseAuthority(QByteArrayView text);

struct HostRule
{
    bool isOff = false;
    std::vector<QByteArray> names = {};   ///< Allowed besides IPs and localhost.
    std::vector<QByteArray> origins = {}; ///< Web pages of these origins may use the API.
};

/// Refuses a request for a foreign host name (421) or from another site (403). Any IP literal is
/// allowed, because DNS rebinding needs a name. The port is not compared.
std::optional<Refusal> refusalOf(const RequestHead &head, const HostRule &rule);

/// Returns the origin of the request if \a rule lists it. Otherwise the result is empty.
QByteArray allowedOriginOf(const RequestHead &head, const HostRule &rule);

/// Adds the CORS headers that let a page of \a origin read \a response. An empty origin allows
/// none.
HttpResponse withCorsHeaders(HttpResponse response, const QByteArray &origin);

} // namespace dynakv::http
