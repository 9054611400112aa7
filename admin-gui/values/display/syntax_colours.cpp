// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/syntax_colours.h"

#include "admin-gui/widgets/tokens.h"

#include <QRegularExpression>

namespace dynakv::admin {
namespace {

/// The tokens of a language, as regular expressions without capturing groups. Where several match
/// at one position, the first wins. An empty one never matches.
struct Grammar
{
    const char *comment = "";
    const char *name = "";
    const char *text = "";
    const char *number = "";
    const char *word = "";
    /// Begin and end of a text or comment of several lines.
    const char *open = "";
    const char *close = "";
    QColor Tokens::*spanColour = &Tokens::jsonText;
};

constexpr QColor Tokens::*kGroupColours[] = {&Tokens::muted, &Tokens::jsonName, &Tokens::jsonText,
                                             &Tokens::jsonNumber, &Tokens::jsonWord};

/// In the order of Syntax.
constexpr Grammar kGrammars[] = {
    {},
    {.name = R"("(?:[^"\\]++|\\.)*+"(?=\s*:))",
     .text = R"("(?:[^"\\]++|\\.)*+"?)",
     .number = R"([-\d][\w.+-]*)",
     .word = R"(\pL\w*)"},
    {.comment = R"((?<!\S)#.*)",
     .name = R"((?:^\s*+(?:- +)*+|[{,] *+)\K(?:"[^"]*+"|'[^']*+'|[^\s#"'\[{][^#:,]*+)(?=:(?!\S)))",
     .text = R"((?<![^\s\[{,])(?:"(?:[^"\\]++|\\.)*+"|'[^']*+'))",
     .number = R"((?<=[:-] |, |[\[,])-?\d[\d_.]*+(?=\s*(?:$|[,\]}#])))",
     .word = R"((?<=[:-] |, |[\[,])(?:(?:true|false|null|~)(?=\s*(?:$|[,\]}#]))|[&*!][\w!/-]+))"
             R"(|^---)"},
    {.comment = "#.*",
     .name = R"([\w.-]++(?=\s*=))",
     .text = R"("(?:[^"\\]++|\\.)*+"|'[^']*+')",
     .number = R"((?<![\w.])[+-]?\d[\w:.+-]*+)",
     .word = R"(^\s*\[\[?[\w."' -]+\]\]?|\b(?:true|false)\b)",
     .open = R"(""")",
     .close = R"(""")"},
    {.comment = R"(^\s*[#;].*)",
     .name = R"(^\s*+[^\[=:][^=:]*+(?=[=:]))",
     .text = R"("[^"]*+")",
     .number = R"((?<=[=:]|[=:] )-?\d[\d.]*+\s*$)",
     .word = R"(^\s*\[.*\]|(?<=[=:]|[=:] )(?i:true|false|yes|no|on|off)\s*$)"},
    {.name = R"(<[/?!]?[\w:.-]+|[/?]?>)",
     .text = R"((?<==)(?:"[^"]*+"|'[^']*+'))",
     .number = R"([\w:.-]++(?==["']))",
     .word = R"(&#?\w+;)",
     .open = "<!--",
     .close = "-->",
     .spanColour = &Tokens::muted},
};

/// Returns one expression for all tokens. Group 1 opens a span, and the others have kGroupColours.
QRegularExpression expressionOf(const Grammar &grammar)
{
    QStringList groups;
    for (const char *each :
         {grammar.open, grammar.comment, grammar.name, grammar.text, grammar.number, grammar.word})
        groups += QStringLiteral("(%1)").arg(QLatin1String(*each == '\0' ? "(?!)" : each));
    return QRegularExpression(groups.join(u'|'));
}

void addColour(LineColours &colours, qsizetype start, qsizetype end, QColor Tokens::*colour)
{
    colours.formats.append({static_cast<int>(start), static_cast<int>(end - start), {}});
    colours.formats.last().format.setForeground(tokens().*colour);
}

LineColours coloursByGrammar(Syntax syntax, const QString &line, bool isInSpan)
{
    static const auto kExpressions = [] {
        QList<QRegularExpression> all;
        for (const Grammar &each : kGrammars)
            all += expressionOf(each);
        return all;
    }();
    const Grammar &grammar = kGrammars[static_cast<std::size_t>(syntax)];
    const QLatin1String close(grammar.close);
    LineColours colours;
    for (qsizetype at = 0, spanStart = 0; isInSpan || at < line.size();) {
        if (std::exchange(isInSpan, false)) {
            const qsizetype end = line.indexOf(close, at);
            at = end < 0 ? line.size() : end + close.size();
            addColour(colours, spanStart, at, grammar.spanColour);
            colours.state = end < 0 ? 1 : 0;
            continue;
        }
        const QRegularExpressionMatch token = kExpressions[int(syntax)].match(line, at);
        if (!token.hasMatch())
            break;
        at = std::max(token.capturedEnd(), at + 1);
        spanStart = token.capturedStart();
        isInSpan = token.lastCapturedIndex() == 1;
        if (!isInSpan)
            addColour(colours, token.capturedStart(), at,
                      kGroupColours[token.lastCapturedIndex() - 2]);
    }
    return colours;
}

/// A block text of YAML has all lines that are indented more than the key before it. Inside one,
/// the state is the least indent of its lines.
LineColours yamlColours(const QString &line, int state)
{
    static const QRegularExpression kIndent(QStringLiteral("\\S|$"));
    static const QRegularExpression kBlockStart(
        QStringLiteral(R"(^( *+(?:- +(?![|>]))*+)(?:[^#]*: |- )[|>][+\d-]*\s*(?:#.*)?$)"));
    const qsizetype indent = line.indexOf(kIndent);
    LineColours colours{.state = state};
    if (state > 0 && (indent >= state || indent == line.size())) {
        addColour(colours, 0, line.size(), &Tokens::jsonText);
        return colours;
    }
    colours = coloursByGrammar(Syntax::Yaml, line, false);
    if (const auto block = kBlockStart.match(line); block.hasMatch())
        colours.state = static_cast<int>(block.capturedLength(1)) + 1;
    return colours;
}

} // namespace

LineColours coloursOf(Syntax syntax, const QString &line, int state)
{
    return syntax == Syntax::Plain  ? LineColours()
           : syntax == Syntax::Yaml ? yamlColours(line, state)
                                    : coloursByGrammar(syntax, line, state > 0);
}

} // namespace dynakv::admin
