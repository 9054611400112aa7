// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/collection_parts.h"

#include "shared/base/limits.h"
#include "shared/text/json_text.h"

#include <algorithm>

namespace dynakv::text {

void appendPart(QByteArray &whole, QByteArrayView part)
{
    if (whole.isEmpty() || part.isEmpty()) {
        whole += part;
        return;
    }
    whole.back() = ',';
    whole += part.sliced(1);
}

/// An entry has only strings and numbers, so each comma outside a string ends one.
QByteArray takePart(QByteArrayView whole, qsizetype &at)
{
    const qsizetype first = at;
    const bool isObject = whole.trimmed().startsWith('{');
    qint64 entries = 0;
    while (at < whole.size()) {
        const char byte = whole[at];
        at = byte == '"' ? std::min(afterString(whole, at), whole.size()) : at + 1;
        entries += byte == ',' ? 1 : 0;
        if (byte == ',' && (entries == base::limits::kPartEntriesMax ||
                            at - first >= base::limits::kValuePageBytesMax))
            break;
    }
    QByteArray part = first == 0 ? QByteArray() : QByteArray(isObject ? "{" : "[");
    part += whole.sliced(first, at - first);
    if (at < whole.size())
        part.back() = isObject ? '}' : ']';
    return part;
}

} // namespace dynakv::text
