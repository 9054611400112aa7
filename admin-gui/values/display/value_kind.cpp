// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_kind.h"

#include "shared/text/json_text.h"
#include "admin-gui/values/display/value_binary.h"
#include "shared/text/strict_json.h"

#include <QCoreApplication>

#include <algorithm>

namespace dynakv::admin {
namespace {

using Text = std::optional<QByteArray>;

/// Converts bytes from one format. \a isNamed says that the media type or the user named the
/// format, so ambiguous bytes are accepted.
using Reader = Text (*)(const QByteArray &bytes, bool isNamed);

Text readImageFile(const QByteArray &bytes, bool isNamed)
{
    const auto begins = [&bytes](QByteArrayView beginning) { return bytes.startsWith(beginning); };
    const bool isWebp = begins("RIFF") && bytes.mid(8, 4) == "WEBP";
    // The header of a bitmap has four zeros after the size of the file.
    const bool isBitmap = begins("BM") && bytes.mid(6, 4) == QByteArray(4, '\0');
    const bool isKnown = isWebp || isBitmap || begins("\x89PNG\r\n\x1A\n") ||
                         begins("\xFF\xD8\xFF") || begins("GIF87a") || begins("GIF89a");
    return isKnown || isNamed ? Text(bytes) : std::nullopt;
}

Text readJson(const QByteArray &bytes, bool isNamed)
{
    const QByteArrayView start = QByteArrayView(bytes).first(std::min<qsizetype>(bytes.size(), 64));
    const bool isTree = start.trimmed().startsWith('{') || start.trimmed().startsWith('[');
    if ((!isTree && !isNamed) || text::findJsonFault(bytes))
        return std::nullopt;
    return text::prettyJson(bytes);
}

Text readText(const QByteArray &bytes, bool isNamed)
{
    const auto isControl = [](char c) {
        const auto value = static_cast<unsigned char>(c);
        return (value < 0x20 && c != '\n' && c != '\t' && c != '\r') || value == 0x7F;
    };
    return isNamed || (bytes.isValidUtf8() && std::ranges::none_of(bytes, isControl))
               ? Text(bytes)
               : std::nullopt;
}

Text readHex(const QByteArray &bytes, bool /*isNamed*/)
{
    return bytes;
}

struct Format
{
    ValueKind kind;
    const char *name;
    const char *mediaTypePart; ///< Text that the media types of this format contain.
    Reader read;
};

/// All formats, in the order in which readValue() tries them.
constexpr Format kFormats[] = {
    {ValueKind::Image, QT_TRANSLATE_NOOP("ValueKind", "Image"), "image/", readImageFile},
    {ValueKind::Json, QT_TRANSLATE_NOOP("ValueKind", "JSON"), "json", readJson},
    {ValueKind::Text, QT_TRANSLATE_NOOP("ValueKind", "Text"), "text/", readText},
    {ValueKind::MessagePack, QT_TRANSLATE_NOOP("ValueKind", "MessagePack"), "msgpack",
     readMessagePack},
    {ValueKind::Cbor, QT_TRANSLATE_NOOP("ValueKind", "CBOR"), "cbor", readCbor},
    {ValueKind::Hex, QT_TRANSLATE_NOOP("ValueKind", "Hex"), "", readHex},
};

const Format &formatOf(ValueKind kind)
{
    return *std::ranges::find(kFormats, kind, &Format::kind);
}

} // namespace

QString displayKind(ValueKind kind)
{
    return QCoreApplication::translate("ValueKind", formatOf(kind).name);
}

ReadValue readValue(const QByteArray &bytes, QByteArrayView mediaType)
{
    const auto isNamed = [mediaType](const Format &format) {
        return *format.mediaTypePart != '\0' &&
               mediaType.toByteArray().toLower().contains(format.mediaTypePart);
    };
    for (const Format &format : kFormats)
        if (isNamed(format) && format.kind != ValueKind::Text)
            if (const Text text = format.read(bytes, true))
                return {format.kind, *text};
    for (const Format &format : kFormats)
        if (const Text text = format.read(bytes, false))
            return {format.kind, *text};
    return {ValueKind::Hex, bytes};
}

ReadValue readPlain(const QByteArray &bytes)
{
    return {readText(bytes, false) ? ValueKind::Text : ValueKind::Hex, bytes};
}

std::optional<QByteArray> readValueAs(ValueKind kind, const QByteArray &bytes)
{
    return formatOf(kind).read(bytes, true);
}

} // namespace dynakv::admin
