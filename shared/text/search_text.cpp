// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/search_text.h"

#include <QString>

#include <algorithm>

namespace dynakv::text {

QByteArray foldedForSearch(const QByteArray &text)
{
    if (std::ranges::none_of(text, [](char c) { return (c & 0x80) != 0; }) || !text.isValidUtf8())
        return text.toLower();
    // Only the marks of European scripts are accents. Those of others are parts of letters.
    QString letters = QString::fromUtf8(text).normalized(QString::NormalizationForm_D);
    letters.removeIf([](QChar c) { return c.unicode() >= 0x300 && c.unicode() <= 0x36F; });
    return letters.normalized(QString::NormalizationForm_C).toCaseFolded().toUtf8();
}

} // namespace dynakv::text
