// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/endpoint.h"

#include <QByteArray>
#include <QString>

#include <vector>

namespace dynakv::admin {

/// A saved connection to a cluster, with the name and colour that the window shows for it.
struct Connection
{
    QString address = {}; ///< `host:port` of a node.
    QString accessFile = {};
    QByteArray clusterId = {};
    QString name = {};
    QString colour = {}; ///< See ClusterColour; empty for none.
    bool isReadOnly = false;
    std::vector<base::Endpoint> members = {}; ///< Other nodes to try if `address` does not answer.
    QString access = {};                      ///< See Session::accessText().

    [[nodiscard]] const QString &title() const { return name.isEmpty() ? address : name; }
    /// Returns whether both use the same node and the same access file.
    [[nodiscard]] bool isSame(const Connection &other) const
    {
        return address == other.address && accessFile == other.accessFile;
    }
};

/// Returns the name, the address and the rights of \a connection on one line.
QString displayConnection(const Connection &connection);

/// Parses an address as a user enters it: `HOST`, `HOST:PORT` or a URL like `http://HOST:PORT/`.
base::Result<base::Endpoint> parseNodeAddress(const QString &text);

/// The saved connections in the user's settings, the last used one first.
namespace connections {

inline constexpr std::size_t kKeptMax = 12;

std::vector<Connection> all();
/// Saves \a connection as the first one. Other connections to the same cluster get the same name,
/// colour and read-only mode. If there are too many connections, the oldest unnamed one is dropped.
void remember(const Connection &connection);
void forget(const Connection &connection);
/// Returns the saved version of \a connection. If it is new, returns it with the name, colour and
/// read-only mode of another connection to the same cluster.
Connection recognise(const Connection &connection);
/// Returns the access file that was saved with \a node, or else with another member of its cluster.
/// Empty: there is none.
QString accessFileFor(const base::Endpoint &node);

} // namespace connections
} // namespace dynakv::admin
