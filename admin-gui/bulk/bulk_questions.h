// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/connections.h"
#include "admin-gui/connection/key_rows.h"

#include <functional>

class QWidget;

/// The questions before a bulk change. Each calls \a chosen unless the user cancels.
namespace dynakv::admin {

class Session;

/// Calls \a chosen immediately, unless \a prefix ends in a letter or a digit. The user then has to
/// insist. Each command that deletes keys by a prefix passes through here.
void refusePartialPrefix(QWidget *parent, const QByteArray &prefix,
                         const std::function<void()> &chosen);
/// Does the same for the folders among \a ranges.
void refusePartialPrefix(QWidget *parent, const std::vector<KeyRange> &ranges,
                         const std::function<void()> &chosen);

/// Asks for a free name in the place of \a range, and passes on its key. A folder stays a folder:
/// its name ends with \a delimiter. \a verb names the command.
void askForNewName(QWidget *parent, Session &session, const QString &verb, const KeyRange &range,
                   const QByteArray &delimiter, std::function<void(const QByteArray &key)> chosen);

/// Asks for the time to live of \a ranges. 0 means that they never expire.
void askForExpiry(QWidget *parent, const std::vector<KeyRange> &ranges,
                  std::function<void(qint64 seconds)> chosen);

/// Asks which keys of a backup to restore. The user can edit \a prefix.
void askWhatToRestore(QWidget *parent, const QByteArray &prefix,
                      std::function<void(const QByteArray &prefix)> chosen);

/// Asks for the time to which the folder \a prefix goes back. \a nowMs is the cluster's Unix time.
void askWhenToRevert(QWidget *parent, const QByteArray &prefix, qint64 nowMs,
                     std::function<void(qint64 unixMs)> chosen);

/// Asks for a saved cluster other than \a ownCluster, or for an address. The user can edit \a
/// prefix.
void askWhereToCopy(QWidget *parent, const QByteArray &prefix, const QByteArray &ownCluster,
                    std::function<void(const QByteArray &prefix, const Connection &)> chosen);

} // namespace dynakv::admin
