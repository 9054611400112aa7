// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/client/result.h"

/// The content of a file as a value, and the reverse.
namespace dynakv::bulk {

/// Returns the value for a file with these \a bytes: JSON if they are an object, an array, a number
/// or a boolean (see text::jsonFor()), and otherwise exactValueOf().
client::Value valueOfFile(const QByteArray &bytes);
/// Returns a value that keeps all \a bytes: a text if possible, and otherwise raw bytes.
client::Value exactValueOf(const QByteArray &bytes);
/// The reverse of both. JSON ends with one line feed.
QByteArray fileOfValue(const client::Value &value);

/// Reads the file at \a path. Invalid if it is larger than any value can be.
base::Result<QByteArray> readValueFile(const QString &path);

} // namespace dynakv::bulk
