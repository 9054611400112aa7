// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/console/address.h"

#include "shared/base/limits.h"

#include <QHostAddress>

#include <algorithm>

namespace dynakv::console {

using base::Endpoint;
using base::ErrorCode;
using base::Result;

namespace {

/// Returns the port in `6660` or `:6660`, and nothing for a text with a host.
QByteArray portAlone(const QByteArray &text)
{
    const QByteArray port = text.startsWith(':') ? text.sliced(1) : text;
    const bool isNumber = std::ranges::all_of(port, [](char c) { return c >= '0' && c <= '9'; });
    return isNumber && port.size() <= 5 ? port : QByteArray();
}

} // namespace

Result<void> checkAddress(const QByteArray &text)
{
    if (const QByteArray port = portAlone(text); !port.isEmpty())
        return base::Error{ErrorCode::Invalid,
                           "'" + text + "' has no host; write 127.0.0.1:" + port +
                               " to be reached from this machine only, or 0.0.0.0:" + port +
                               " to be reached from others"};
    if (text.contains("://"))
        return base::Error{ErrorCode::Invalid,
                           "'" + text +
                               "' is a URL; write only its HOST:PORT, for example 127.0.0.1:6660"};
    return {};
}

Result<void> makeCanonical(QByteArray &host)
{
    const bool isIpv6 = host.contains(':');
    const QHostAddress address(QString::fromLatin1(host));
    if (isIpv6 && address.isNull())
        return base::Error{ErrorCode::Invalid, "'[" + host + "]' is not an IPv6 address"};
    if (isIpv6 || (host.count('.') == 3 && !address.isNull()))
        host = address.toString().toLatin1().toLower();
    return {};
}

Result<Endpoint> parseAddress(const QByteArray &text, quint16 defaultPort)
{
    if (const auto checked = checkAddress(text); !checked)
        return checked.error();
    auto endpoint = base::parseEndpoint(text, defaultPort);
    if (!endpoint)
        return endpoint;
    if (const auto canonical = makeCanonical(endpoint->host); !canonical)
        return canonical.error();
    return endpoint;
}

Result<Endpoint> parseTarget(const QByteArray &text)
{
    const QByteArray port = portAlone(text);
    auto target =
        parseAddress(port.isEmpty() ? text : "127.0.0.1:" + port, base::limits::kApiPortDefault);
    if (target && target->isWildcard())
        target->host = target->host.contains(':') ? "::1" : "127.0.0.1";
    return target;
}

} // namespace dynakv::console
