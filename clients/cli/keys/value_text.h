// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/client/result.h"
#include "shared/text/strict_json.h"

#include <QString>

/// Converts between values as people type them and values as DynaKV stores them.
///
/// Without a type, text::jsonFor() decides how a value is stored. plainBytes() returns the bytes
/// that valueFrom() was given, but without the space around a JSON value.
namespace dynakv::cli {

/// \a type is `text`, `json` or a media type. If it is empty, \a bytes decide. Invalid if \a bytes
/// do not have the type.
base::Result<client::Value> valueFrom(const QByteArray &bytes, const QByteArray &type);

/// Whether \a value is a hash, a set, a sorted set or a list of Redis clients.
bool isCollection(const client::Value &value);

/// Whether \a key with \a value only marks a folder, as the web page of Consul writes it.
bool isFolderMark(const QByteArray &key, const client::Value &value);

/// Returns how \a value is stored, to end the sentence "stored as ...".
QByteArray kindOf(const client::Value &value);

/// Returns a JSON string without its quotes and escapes, and any other value as it is stored.
QByteArray plainBytes(const client::Value &value);

/// Returns the bytes that JsonWriter::bytes() stored as \a name.
QByteArray bytesMember(const std::vector<text::JsonMember> &members, const QByteArray &name);

/// Reads a file, or standard input if \a path is `-`. Refuses more than the largest value.
base::Result<QByteArray> readWhole(const QString &path);

} // namespace dynakv::cli
