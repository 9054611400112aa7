// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/settings_file.h"

#include "shared/base/limits.h"

#include <QRegularExpression>

#include <algorithm>

namespace dynakv::bulk {
namespace {

/// The fault of a value is never quoted, because the value can be a password.
base::Error faultInLine(QStringView before, const QByteArray &why)
{
    return {base::ErrorCode::Invalid,
            "Line " + QByteArray::number(before.count(u'\n') + 1) + ": " + why};
}

bool isBlank(QChar c)
{
    return c == u' ' || c == u'\t' || c == u'\f';
}

/// Returns the character for which \a letter stands after a backslash.
QChar unescaped(QChar letter)
{
    const qsizetype index = QStringView(u"nrtf").indexOf(letter);
    return index < 0 ? letter : QStringView(u"\n\r\t\f")[index];
}

/// Reads a `.env` file as Docker Compose does, but never looks at the environment.
class EnvReader
{
public:
    explicit EnvReader(const QString &text)
        : m_text(text)
    {
    }

    base::Result<Assignments> read();

private:
    base::Result<AssignedValue> readValue();
    base::Result<AssignedValue> resolved(QStringView value, QChar quote);
    /// Returns the rest of the current line, and goes to the next.
    QStringView takeLine();

    const QStringView m_text;
    qsizetype m_at = 0;
    qsizetype m_repeated = 0; ///< The characters that `${NAME}` has added.
    Assignments m_values = {};
};

QStringView EnvReader::takeLine()
{
    const qsizetype found = m_text.indexOf(u'\n', m_at);
    const qsizetype end = found < 0 ? m_text.size() : found;
    return m_text.first(end).sliced(std::exchange(m_at, std::min(end + 1, m_text.size())));
}

base::Result<Assignments> EnvReader::read()
{
    static const QRegularExpression start(QStringLiteral(R"(^\s*(?:export\s+)?([\w.-]+)\s*=)"));
    while (m_at < m_text.size()) {
        const qsizetype begin = m_at;
        const QString line = takeLine().toString();
        if (line.trimmed().isEmpty() || line.trimmed().startsWith(u'#'))
            continue;
        const auto match = start.match(line);
        if (!match.hasMatch())
            return faultInLine(m_text.first(begin), "NAME=VALUE is expected");
        m_at = begin + match.capturedEnd();
        auto value = readValue();
        if (!value)
            return faultInLine(m_text.first(begin), value.error().message);
        m_values[match.captured(1)] = *std::move(value);
    }
    return std::move(m_values);
}

base::Result<AssignedValue> EnvReader::readValue()
{
    static const QRegularExpression comment(QStringLiteral(R"([ \t]#.*)"));
    qsizetype open = m_at;
    while (open < m_text.size() && isBlank(m_text[open]))
        ++open;
    const QChar quote = open < m_text.size() ? m_text[open] : QChar();
    if (quote != u'"' && quote != u'\'')
        return resolved(takeLine().toString().remove(comment).trimmed(), {});
    qsizetype close = open + 1;
    while (close < m_text.size() && m_text[close] != quote)
        close += m_text[close] == u'\\' ? 2 : 1;
    if (close >= m_text.size())
        return {base::ErrorCode::Invalid, "the quotation mark is not closed"};
    m_at = close + 1;
    if (const QStringView rest = takeLine().trimmed(); !rest.isEmpty() && !rest.startsWith(u'#'))
        return {base::ErrorCode::Invalid, "there is text after the closing quotation mark"};
    return resolved(m_text.first(close).sliced(open + 1), quote);
}

/// Replaces the escapes and the references in \a value, which was between two of \a quote.
base::Result<AssignedValue> EnvReader::resolved(QStringView value, QChar quote)
{
    const QStringView escapes = quote == u'"' ? u"nrt\\\"$" : quote == u'\'' ? u"'" : u"";
    QString result;
    for (qsizetype i = 0; i < value.size(); ++i) {
        if (value[i] == u'\\' && i + 1 < value.size() && escapes.contains(value[i + 1])) {
            result += unescaped(value[++i]);
        } else if (quote != u'\'' && value.sliced(i).startsWith(u"${")) {
            const qsizetype end = value.indexOf(u'}', i);
            const auto found =
                end < 0 ? m_values.end() : m_values.find(value.first(end).sliced(i + 2).toString());
            if (found == m_values.end())
                return {base::ErrorCode::Invalid,
                        "${...} can only name a setting of an earlier line; put the value in "
                        "single quotes to keep it as it is"};
            m_repeated += found->second.text.size();
            if (m_repeated > base::limits::kValueBytesMax)
                return {base::ErrorCode::Invalid, "${...} repeats more than 16 MiB"};
            result += found->second.text;
            i = end;
        } else {
            result += value[i];
        }
    }
    return AssignedValue{result, !quote.isNull()};
}

QStringView withoutIndent(QStringView text)
{
    return text.sliced(std::ranges::find_if_not(text, isBlank) - text.begin());
}

/// Replaces the escapes of a `.properties` file. Returns nothing if one is malformed.
std::optional<QString> propertyText(QStringView text)
{
    QString result;
    for (qsizetype i = 0; i < text.size(); ++i) {
        if (text[i] != u'\\' || i + 1 == text.size()) {
            result += text[i];
        } else if (text[++i] != u'u') {
            result += unescaped(text[i]);
        } else {
            bool isHex = false;
            const QStringView digits = text.mid(i + 1, 4);
            result += QChar(digits.toUShort(&isHex, 16));
            if (!isHex || digits.size() < 4)
                return std::nullopt;
            i += 4;
        }
    }
    return result.isValidUtf16() ? std::optional(result) : std::nullopt;
}

/// Adds the setting of one logical \a line. Returns false if it has a malformed escape.
bool addProperty(QStringView line, Assignments &values)
{
    qsizetype end = 0;
    while (end < line.size() && line[end] != u'=' && line[end] != u':' && !isBlank(line[end]))
        end += line[end] == u'\\' ? 2 : 1;
    QStringView rest = withoutIndent(line.mid(end));
    if (rest.startsWith(u'=') || rest.startsWith(u':'))
        rest = withoutIndent(rest.sliced(1));
    const auto name = propertyText(line.left(end));
    const auto value = propertyText(rest);
    if (name && value)
        values[*name] = {*value};
    return name && value;
}

} // namespace

base::Result<Assignments> readEnv(const QString &text)
{
    return EnvReader(text).read();
}

/// Follows java.util.Properties.load().
base::Result<Assignments> readProperties(const QString &text)
{
    Assignments values;
    QString logical;
    const QString ended = text + u'\n'; // So the last line ends also after a backslash.
    for (const QStringView natural : QStringView(ended).tokenize(u'\n')) {
        const QStringView line = withoutIndent(natural);
        if (logical.isEmpty() && (line.isEmpty() || line[0] == u'#' || line[0] == u'!'))
            continue;
        const auto backslashes =
            std::find_if(line.rbegin(), line.rend(), [](QChar c) { return c != u'\\'; }) -
            line.rbegin();
        const bool continues = backslashes % 2 == 1;
        logical += line.chopped(continues ? 1 : 0);
        if (!continues && !addProperty(std::exchange(logical, {}), values))
            return faultInLine(QStringView(ended.data(), natural.data()),
                               R"(\u needs four hexadecimal digits; a backslash is written \\)");
    }
    return values;
}

} // namespace dynakv::bulk
