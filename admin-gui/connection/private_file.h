// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QCborMap>

/// What the window remembers of a cluster between its starts. Names of keys, drafts and commands
/// can be secrets, so only the user can read these files.
namespace dynakv::admin {

/// Returns the path of the file for a \a subject of the cluster with the id \a cluster.
QString privatePathOf(const QByteArray &cluster, const char *subject);
/// Returns an empty map if the file is missing or damaged.
QCborMap readPrivateFile(const QString &path);
/// Returns whether the file has the \a content now.
bool writePrivateFile(const QString &path, const QCborMap &content);

} // namespace dynakv::admin
