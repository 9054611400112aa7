// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/client/result.h"

#include <QString>

/// Reads and writes files with one value. The errors are sentences for the user.
namespace dynakv::admin {

/// Returns a file name made from \a key that is valid on every system.
QString fileNameFor(const client::Value &value, const QByteArray &key);
base::Result<void> writeValueFile(const QString &path, const QByteArray &bytes);
/// Fails if the file is too large for a value, or if it should be JSON and is not.
base::Result<QByteArray> readValueFile(const QString &path, bool isJson);

} // namespace dynakv::admin
