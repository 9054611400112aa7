// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/value_preview.h"

#include "admin-gui/widgets/display_text.h"
#include "shared/text/strict_json.h"

#include <algorithm>

namespace dynakv::admin {

static QString firstWordsOf(const QByteArray &utf8)
{
    constexpr qsizetype lengthMax = 120;
    QString text = QString::fromUtf8(utf8.left(16 * lengthMax));
    for (QChar &each : text)
        if (!each.isPrint() && !each.isSurrogate())
            each = u' ';
    text = text.simplified();
    return text.size() > lengthMax ? text.left(lengthMax) + u'…' : text;
}

ValuePreview previewOf(text::Collection::Kind kind, qint64 rows)
{
    using enum text::Collection::Kind;
    return {kind == Hash ? "format" : "type-list",
            kind == Hash     ? displayCount(rows, tr("1 field"), tr("%1 fields"))
            : kind == List   ? displayCount(rows, tr("1 element"), tr("%1 elements"))
            : kind == Stream ? displayCount(rows, tr("1 entry"), tr("%1 entries"))
                             : displayCount(rows, tr("1 member"), tr("%1 members"))};
}

ValuePreview previewOf(const client::Value &value)
{
    if (const auto kind = text::tableKindOf(value.contentType)) {
        if (const auto rows = text::Collection::fromJson(*kind, value.bytes))
            return previewOf(*kind, std::ssize(rows->entries));
    }
    if (text::collectionKindOf(value.contentType))
        return {"type-list", displaySize(value.bytes.size())};
    if (value.isRaw) {
        const bool isImage = value.contentType.startsWith("image/");
        if (!isImage && value.bytes.isValidUtf8() && !value.bytes.contains('\0'))
            return {"text", firstWordsOf(value.bytes)};
        return {isImage ? "type-image" : "type-binary",
                tr("%1, %2").arg(displaySize(value.bytes.size()), displayKey(value.contentType))};
    }
    const QByteArray json = value.bytes.trimmed();
    if (const auto string = text::fromJsonString(json))
        return string->contains('\n') ? ValuePreview{"text", firstWordsOf(*string)}
                                      : ValuePreview{"type-string", firstWordsOf(json)};
    return {json.startsWith('{')                ? "format"
            : json.startsWith('[')              ? "type-list"
            : json == "true"                    ? "type-true"
            : json == "false" || json == "null" ? "type-false"
                                                : "type-number",
            firstWordsOf(json)};
}

} // namespace dynakv::admin
