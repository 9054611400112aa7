// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/endpoint.h"

/// Parses the addresses that people type.
namespace dynakv::console {

/// Explains a port without a host, and a URL, better than base::parseEndpoint() would.
base::Result<void> checkAddress(const QByteArray &text);
/// Writes an IP address in its canonical form, so that equal addresses compare equal.
base::Result<void> makeCanonical(QByteArray &host);

/// Parses `HOST:PORT`. The port is optional if \a defaultPort is not 0.
base::Result<base::Endpoint> parseAddress(const QByteArray &text, quint16 defaultPort);
/// Parses `HOST[:PORT]` of a node to connect to. The default port is 6660. A port alone means this
/// machine.
base::Result<base::Endpoint> parseTarget(const QByteArray &text);

} // namespace dynakv::console
