// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <optional>

/// Converts binary formats to JSON with one member per line. Uses the notation of RFC 8949 for what
/// JSON does not have: `h'0aff'` for bytes and `1(…)` for a tagged value. The functions return
/// nothing if the bytes are not exactly one value. They are safe for any input.
///
/// \a isNamed says that the media type or the user named the format. Otherwise the value must be an
/// object or array with readable text, because nearly all bytes are valid in these formats.
namespace dynakv::admin {

/// Limit for the text, and for what it is made from.
inline constexpr qsizetype kBinaryTextMax = qsizetype{64} << 20;

/// Converts CBOR (RFC 8949). A value that begins with the tag for CBOR is always accepted.
std::optional<QByteArray> readCbor(const QByteArray &bytes, bool isNamed);
/// Converts MessagePack (github.com/msgpack/msgpack).
std::optional<QByteArray> readMessagePack(const QByteArray &bytes, bool isNamed);

} // namespace dynakv::admin
