// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QString>

#include <optional>

namespace dynakv::admin {

/// The formats in which a value can be shown.
enum class ValueKind : quint8 { Image, Json, Text, MessagePack, Cbor, Hex };
inline constexpr ValueKind kValueKinds[] = {ValueKind::Json,        ValueKind::Text,
                                            ValueKind::Hex,         ValueKind::Image,
                                            ValueKind::MessagePack, ValueKind::Cbor};

/// Returns the name of the format for the user.
QString displayKind(ValueKind kind);

/// A value that was converted for a view.
struct ReadValue
{
    ValueKind kind = ValueKind::Hex;
    QByteArray text = {}; ///< JSON in lines, plain text, the image file, or raw bytes.
};

/// Recognises the format of the bytes and converts them. The media type decides if several formats
/// are possible. Unnamed MessagePack and CBOR are recognised only if they contain readable text.
ReadValue readValue(const QByteArray &bytes, QByteArrayView mediaType);
/// Returns the bytes as text if they are readable, or otherwise for a hex dump.
ReadValue readPlain(const QByteArray &bytes);
/// Converts the bytes from this format. Returns nothing if they are not in it.
std::optional<QByteArray> readValueAs(ValueKind kind, const QByteArray &bytes);

} // namespace dynakv::admin
