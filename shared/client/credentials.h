// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/endpoint.h"
#include "shared/security/access_token.h"
#include "shared/security/authority.h"

#include <QSslConfiguration>

#include <memory>
#include <vector>

namespace dynakv::client {

/// What a client sends and checks in a protected cluster.
struct Credentials
{
    QSslConfiguration tls = {}; ///< Trusts only the certificate authorities of the cluster.
    QByteArray token = {};      ///< Sent with each request.
    /// What the token says that it allows. Nodes decide it.
    std::shared_ptr<const security::Rights> rights = security::unlimitedRights();
    /// Tells whether the access file has changed. Certificates made from one secret always differ.
    QByteArray fileHash = {};
};

/// The content of a file that gives access to a protected cluster.
struct AccessFile
{
    std::shared_ptr<const Credentials> credentials = {};
    security::ClusterSecrets secrets = {}; ///< Empty if the file has a token.
};

/// Returns the nodes that the \a text of such a file names. Empty if there are none.
std::vector<base::Endpoint> nodesIn(const QByteArray &text);

/// Reads a file with the secret of a cluster, or with a token from accessText().
base::Result<AccessFile> readAccessFile(const QString &path);
/// The same for the \a text of that file. \a path is only for error messages.
base::Result<AccessFile> parseAccessFile(const QString &path, const QByteArray &text);

/// Returns the content of a file with \a token, the addresses of the first 16 \a nodes and the
/// certificates of their authorities. curl can read it too, with curlOptions().
QByteArray accessText(const security::ClusterSecrets &secrets, const QByteArray &token,
                      const std::vector<base::Endpoint> &nodes);

/// Returns the options with which curl on this system uses the access file \a file.
QByteArray curlOptions(const QByteArray &file);

} // namespace dynakv::client
