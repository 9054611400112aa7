// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/settings_file.h"

#include "shared/bulk/env_references.h"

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

QStringView withoutIndent(QStringView text)
{
    return text.sliced(std::ranges::find_if_not(text, isBlank) - text.begin());
}

/// Returns the character for which \a letter stands after a backslash.
QChar unescaped(QChar letter)
{
    const qsizetype index = QStringView(u"nrtf").indexOf(letter);
    return index < 0 ? letter : QStringView(u"\n\r\t\f")[index];
}

/// Returns why \a line, which has no indent, shows that the file is INI or TOML. Null if it does
/// not.
const char *whyIni(QStringView line)
{
    static const QRegularExpression section(QStringLiteral(R"(^\[[^\]]*+\]++\s*+(?:[#;]|$))"));
    if (line.startsWith(u';'))
        return "this is a comment of INI, which DynaKV does not read; convert the file to JSON or "
               "YAML";
    if (line.startsWith(u'[') && section.match(line.toString()).hasMatch())
        return "this begins a section, as in INI or TOML, and sections are never merged; convert "
               "the file to JSON or YAML";
    return nullptr;
}

/// Replaces the escapes in \a value, which was between two of \a quote. `\$` becomes `$$`.
base::Result<QString> withoutEnvEscapes(QStringView value, QChar quote)
{
    const QStringView escapes = quote == u'"' ? u"nrt\\\"$" : u"'";
    QString result;
    for (qsizetype i = 0; i < value.size(); ++i) {
        const QChar next = value[i] == u'\\' && i + 1 < value.size() ? value[i + 1] : QChar(u' ');
        if (quote == u'"' && QStringView(u"abfv0").contains(next))
            return base::Error{
                base::ErrorCode::Invalid,
                R"(programs differ on \a, \b, \f, \v and \0; a backslash is written \\)"};
        if (next == u'$' && quote == u'"')
            result += u'$';
        result += escapes.contains(next) ? unescaped(value[++i]) : value[i];
    }
    return result;
}

/// Reads a `.env` file as Docker Compose does, but never looks at the environment.
class EnvReader
{
public:
    EnvReader(const QString &text, QByteArrayList &remarks)
        : m_text(text)
        , m_remarks(remarks)
    {
    }

    base::Result<Assignments> read();

private:
    base::Result<AssignedValue> readValue(const QString &name);
    base::Result<QString> readUnquoted(const QString &name);
    base::Result<QString> readQuoted();
    /// Returns the rest of the current line, and goes to the next.
    QStringView takeLine();

    const QStringView m_text;
    QByteArrayList &m_remarks;
    qsizetype m_at = 0;
    Assignments m_values = {};
    EnvReferences m_references{m_values};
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
        if (const char *const why = whyIni(withoutIndent(line)))
            return faultInLine(m_text.first(begin), why);
        const auto match = start.match(line);
        if (!match.hasMatch())
            return faultInLine(m_text.first(begin), "NAME=VALUE is expected");
        m_at = begin + match.capturedEnd();
        auto value = readValue(match.captured(1));
        if (!value)
            return faultInLine(m_text.first(begin), value.error().message);
        m_values[match.captured(1)] = *std::move(value);
    }
    return std::move(m_values);
}

base::Result<AssignedValue> EnvReader::readValue(const QString &name)
{
    qsizetype open = m_at;
    while (open < m_text.size() && m_text[open].isSpace() && m_text[open] != u'\n')
        ++open;
    const bool isQuoted = open < m_text.size() && (m_text[open] == u'"' || m_text[open] == u'\'');
    if (isQuoted)
        m_at = open;
    const auto text = isQuoted ? readQuoted() : readUnquoted(name);
    if (!text)
        return text.error();
    return AssignedValue{*text, isQuoted};
}

base::Result<QString> EnvReader::readUnquoted(const QString &name)
{
    const QStringView line = takeLine();
    const qsizetype comment = line.indexOf(u" #");
    const QStringView value = comment < 0 ? line : line.first(comment);
    if (value.contains(u"\t#"))
        return base::Error{base::ErrorCode::Invalid,
                           "programs differ on # after a tab; put a space before a "
                           "comment, or the value in quotes"};
    // Compose documents this as a comment, and the shell reads it so.
    if (comment >= 0 && value.trimmed().isEmpty())
        m_remarks += name.toUtf8() + R"( is empty, but Compose would take its comment as the )"
                                     R"(value; write "" before the comment)";
    return m_references.expand(value.trimmed());
}

base::Result<QString> EnvReader::readQuoted()
{
    const qsizetype open = m_at;
    const QChar quote = m_text[open];
    qsizetype close = open + 1;
    while (close < m_text.size() && m_text[close] != quote)
        close += m_text[close] == u'\\' ? 2 : 1;
    if (close >= m_text.size())
        return base::Error{base::ErrorCode::Invalid, "the quotation mark is not closed"};
    m_at = close + 1;
    if (const QStringView rest = takeLine().trimmed(); !rest.isEmpty() && !rest.startsWith(u'#'))
        return base::Error{base::ErrorCode::Invalid,
                           "there is text after the closing quotation mark"};
    const auto text = withoutEnvEscapes(m_text.first(close).sliced(open + 1), quote);
    return text && quote == u'"' ? m_references.expand(*text) : text;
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

base::Result<Assignments> readEnv(const QString &text, QByteArrayList &remarks)
{
    return EnvReader(text, remarks).read();
}

/// Follows java.util.Properties.load(). Refuses the sections of INI and the documents of Spring.
base::Result<Assignments> readProperties(const QString &text)
{
    Assignments values;
    QString logical;
    const QString ended = text + u'\n'; // So the last line ends also after a backslash.
    std::optional<QStringView> beforeSeparator;
    for (const QStringView natural : QStringView(ended).tokenize(u'\n')) {
        const QStringView line = withoutIndent(natural);
        const QStringView before(ended.data(), natural.data());
        if (logical.isEmpty()) {
            const bool isSeparator = (natural.startsWith(u"#---") || natural.startsWith(u"!---")) &&
                                     natural.trimmed().size() == 4;
            if (isSeparator && !values.empty())
                beforeSeparator = before;
            if (line.isEmpty() || line[0] == u'#' || line[0] == u'!')
                continue;
            if (beforeSeparator)
                return faultInLine(*beforeSeparator,
                                   "for Spring, this begins another document, and documents are "
                                   "never merged; give each a file, or write a comment as # ---");
            if (const char *const why = whyIni(line))
                return faultInLine(before, why);
        }
        const auto backslashes =
            std::find_if(line.rbegin(), line.rend(), [](QChar c) { return c != u'\\'; }) -
            line.rbegin();
        const bool continues = backslashes % 2 == 1;
        logical += line.chopped(continues ? 1 : 0);
        if (!continues && !addProperty(std::exchange(logical, {}), values))
            return faultInLine(before,
                               R"(\u needs four hexadecimal digits; a backslash is written \\)");
    }
    return values;
}

} // namespace dynakv::bulk
