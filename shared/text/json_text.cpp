// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/json_text.h"

#include <algorithm>

namespace dynakv::text {
namespace {

constexpr int kIndentSpaces = 2;
constexpr int kIndentLevelsMax = 32;
/// Texts above this size are not indented further: in deep objects, the indentation would be larger
/// than the values.
constexpr qsizetype kIndentedBytesMax = qsizetype{64} << 20;

bool isSpace(char c)
{
    return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

void appendLine(QByteArray &out, int depth)
{
    out += '\n';
    if (out.size() < kIndentedBytesMax)
        out.append(std::clamp(depth, 0, kIndentLevelsMax) * kIndentSpaces, ' ');
}

} // namespace

qsizetype afterString(QByteArrayView text, qsizetype at)
{
    for (++at; at < text.size() && text[at] != '"'; ++at)
        at += text[at] == '\\' ? 1 : 0;
    return std::min(at + 1, text.size());
}

QByteArray prettyJson(QByteArrayView text)
{
    QByteArray out;
    out.reserve(text.size() + text.size() / 2);
    int depth = 0;
    for (qsizetype at = 0; at < text.size();) {
        const char c = text[at];
        if (c == '"') {
            const qsizetype end = afterString(text, at);
            out += text.sliced(at, end - at);
            at = end;
            continue;
        }
        ++at;
        if (isSpace(c))
            continue;
        if (c == '{' || c == '[') {
            out += c;
            while (at < text.size() && isSpace(text[at]))
                ++at;
            if (at < text.size() && (text[at] == '}' || text[at] == ']'))
                out += text[at++]; // An empty object or array stays on one line.
            else
                appendLine(out, ++depth);
        } else if (c == '}' || c == ']') {
            appendLine(out, --depth);
            out += c;
        } else if (c == ',') {
            out += c;
            appendLine(out, depth);
        } else {
            out += c;
            if (c == ':')
                out += ' ';
        }
    }
    return out;
}

QByteArray compactJson(QByteArrayView text, JsonSpaces spaces)
{
    QByteArray out;
    out.reserve(text.size());
    for (qsizetype at = 0; at < text.size();) {
        const qsizetype end = text[at] == '"' ? afterString(text, at) : at + 1;
        if (!isSpace(text[at]))
            out += text.sliced(at, end - at);
        if ((text[at] == ':' && spaces.isAfterColon) || (text[at] == ',' && spaces.isAfterComma))
            out += ' ';
        at = end;
    }
    return out;
}

std::optional<JsonSpaces> spacesOf(const QByteArray &text)
{
    for (const JsonSpaces spaces : {JsonSpaces(), {true, true}, {true, false}, {false, true}})
        if (compactJson(text, spaces) == text)
            return spaces;
    return std::nullopt;
}

qsizetype longestLine(QByteArrayView text)
{
    qsizetype longest = 0;
    qsizetype start = 0;
    while (start <= text.size()) {
        const qsizetype newline = text.indexOf('\n', start);
        const qsizetype end = newline < 0 ? text.size() : newline;
        longest = std::max(longest, end - start);
        start = end + 1;
    }
    return longest;
}

} // namespace dynakv::text
