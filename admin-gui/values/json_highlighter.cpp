// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/json_highlighter.h"

#include "admin-gui/values/json_text.h"
#include "admin-gui/widgets/tokens.h"

namespace dynakv::admin {
namespace {

bool isName(const QString &text, int after)
{
    while (after < text.size() && text[after].isSpace())
        ++after;
    return after < text.size() && text[after] == QLatin1Char(':');
}

bool isPartOfWord(QChar c)
{
    return c.isLetterOrNumber() || c == QLatin1Char('.') || c == QLatin1Char('-') ||
           c == QLatin1Char('+');
}

} // namespace

QList<QTextLayout::FormatRange> jsonFormats(const QString &line)
{
    QList<QTextLayout::FormatRange> formats;
    const Tokens &colours = tokens();
    const auto add = [&formats](int start, int end, const QColor &colour) {
        formats.append({start, end - start, {}});
        formats.last().format.setForeground(colour);
    };
    const QByteArray latin = line.toLatin1(); // Has the same positions.
    const int size = static_cast<int>(line.size());
    for (int at = 0; at < size;) {
        int end = at + 1;
        if (line[at] == QLatin1Char('"')) {
            end = static_cast<int>(afterString(latin, at));
            add(at, end, isName(line, end) ? colours.jsonName : colours.jsonText);
        } else if (isPartOfWord(line[at])) {
            while (end < size && isPartOfWord(line[end]))
                ++end;
            add(at, end, line[at].isLetter() ? colours.jsonWord : colours.jsonNumber);
        }
        at = end;
    }
    return formats;
}

} // namespace dynakv::admin
