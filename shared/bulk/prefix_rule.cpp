// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/prefix_rule.h"

#include <QList>
#include <QString>

namespace dynakv::bulk {

bool isPartialPrefix(const QByteArray &prefix)
{
    if (prefix.isEmpty())
        return false;
    const QList<uint> characters = QString::fromUtf8(prefix).toUcs4();
    const char32_t last = characters.isEmpty() ? U'\uFFFD' : characters.last();
    // Bytes that are no UTF-8 can be a letter of another encoding.
    const bool isUtf8 = prefix.endsWith(QString::fromUcs4(&last, 1).toUtf8());
    return !isUtf8 || QChar::isLetterOrNumber(last) || QChar::isMark(last);
}

} // namespace dynakv::bulk
