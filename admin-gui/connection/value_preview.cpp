// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/value_preview.h"

#include "admin-gui/widgets/display_text.h"
#include "shared/text/collection.h"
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

ValuePreview previewOf(const client::Value &value)
{
    if (value.isRaw && !text::tableKindOf(value.contentType)) {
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
