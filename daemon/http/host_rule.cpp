// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/host_rule.h"

#include "daemon/http/head_parser.h"
#include "shared/text/field_text.h"

#include <QHostAddress>

#include <algorithm>

namespace dynakv::http {
namespace {

constexpr qsizetype kHostBytesMax = 255;

bool isPort(QByteArrayView text)
{
    return text.size() <= 5 &&
           std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
}

/// Whether \a host has four decimal numbers, the only form that is never resolved as a name.
bool isIpv4(QByteArrayView host)
{
    int parts = 0;
    int digits = 0;
    int number = 0;
    for (const char c : host) {
        if (c == '.') {
            if (digits == 0 || ++parts > 3)
                return false;
            digits = number = 0;
            continue;
        }
        if (c < '0' || c > '9' || ++digits > 3)
            return false;
        number = number * 10 + (c - '0');
        if (number > 255)
            return false;
    }
    return parts == 3 && digits > 0;
}

bool isIpv6(QByteArrayView host)
{
    if (host.contains('%') || !host.contains(':'))
        return false;
    QHostAddress address;
    return address.setAddress(QString::fromLatin1(host)) &&
           address.protocol() == QAbstractSocket::IPv6Protocol;
}

bool isOurs(const Authority &authority, const HostRule &rule)
{
    if (authority.isIpLiteral)
        return true;
    QByteArrayView host = authority.host;
    if (host.endsWith('.'))
        host = host.chopped(1);
    return text::equalsIgnoringCase(host, "localhost") ||
           std::ranges::any_of(rule.names, [host](const QByteArray &name) {
               return text::equalsIgnoringCase(host, name);
           });
}

bool isSafe(Method method)
{
    return method == Method::Get || method == Method::Head || method == Method::Options;
}

/// Whether \a origin, e.g. `http://localhost:6660`, is the very host and port of the request.
bool isSameOrigin(QByteArrayView origin, QByteArrayView authority)
{
    const qsizetype colon = origin.indexOf("://");
    return colon > 0 && origin.sliced(colon + 3).compare(authority, Qt::CaseInsensitive) == 0;
}

} // namespace

std::optional<Authority> parseAuthority(QByteArrayView text)
{
    if (text.isEmpty() || text.size() > kHostBytesMax)
        return std::nullopt;
    Authority authority;
    qsizetype colon = 0;
    if (text.front() == '[') {
        const qsizetype end = text.indexOf(']');
        if (end < 0 || !isIpv6(text.sliced(1, end - 1)))
            return std::nullopt;
        authority.host = text.sliced(1, end - 1);
        authority.isIpLiteral = true;
        colon = end + 1;
    } else {
        while (colon < text.size() && isNameByte(text[colon]))
            ++colon;
        authority.host = text.first(colon);
        authority.isIpLiteral = isIpv4(authority.host);
    }
    if (authority.host.isEmpty())
        return std::nullopt;
    if (colon == text.size())
        return authority;
    if (text[colon] != ':')
        return std::nullopt;
    authority.port = text.sliced(colon + 1);
    if (!isPort(authority.port))
        return std::nullopt;
    return authority;
}

std::optional<Refusal> refusalOf(const RequestHead &head, const HostRule &rule)
{
    if (!rule.isOff && !head.authority.isEmpty()) {
        const auto authority = parseAuthority(head.authority);
        if (!authority || !isOurs(*authority, rule))
            return Refusal{421, "wrong_host",
                           " is not a name of this node. Use its IP address or localhost, or start "
                           "it with --allowed-host NAME.",
                           true, head.authority};
    }
    if (!allowedOriginOf(head, rule).isEmpty())
        return std::nullopt;
    constexpr Refusal crossOrigin{403, "cross_origin",
                                  "Requests from other web sites are refused. To allow one, start "
                                  "the node with --allowed-origin ORIGIN."};
    const QByteArrayView site = head.value("sec-fetch-site");
    if (!site.isNull()) {
        if (site == "cross-site" ||
            (!isSafe(head.method) && site != "same-origin" && site != "none"))
            return crossOrigin;
        return std::nullopt;
    }
    const QByteArrayView origin = head.value("origin");
    if (!origin.isNull() && !isSafe(head.method) && !isSameOrigin(origin, head.authority))
        return crossOrigin;
    return std::nullopt;
}

QByteArray allowedOriginOf(const RequestHead &head, const HostRule &rule)
{
    for (const QByteArray &origin : rule.origins) {
        if (head.value("origin") == QByteArrayView(origin))
            return origin;
    }
    return {};
}

HttpResponse withCorsHeaders(HttpResponse response, const QByteArray &origin)
{
    response.headers.emplace_back("Vary", "Origin");
    if (origin.isEmpty())
        return response;
    response.headers.emplace_back("Access-Control-Allow-Origin", origin);
    response.headers.emplace_back("Access-Control-Expose-Headers", "*");
    if (response.status == 204) { // The status of the response to a preflight request.
        response.headers.emplace_back("Access-Control-Allow-Methods", "*");
        // The wildcard does not include Authorization.
        response.headers.emplace_back("Access-Control-Allow-Headers", "Authorization, *");
        response.headers.emplace_back("Access-Control-Max-Age", "600");
    }
    return response;
}

} // namespace dynakv::http
