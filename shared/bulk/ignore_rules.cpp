// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/ignore_rules.h"

#include <algorithm>

namespace dynakv::bulk {
namespace {

/// Returns the regular expression for the inside of `[...]`.
QString classExpression(const QString &inside)
{
    static const QRegularExpression part(QStringLiteral(R"(\[:[a-z]+:\]|\\?(.))"));
    const bool isNegated = inside.startsWith(u'!') || inside.startsWith(u'^');
    QString expression = isNegated ? QStringLiteral("(?!/)[^") : QStringLiteral("(?!/)[");
    for (const auto &match : part.globalMatch(inside.sliced(isNegated ? 1 : 0))) {
        const bool isSyntax = match.capturedView() == u"-" || match.capturedLength(1) == 0;
        expression += isSyntax ? match.captured() : QRegularExpression::escape(match.captured(1));
    }
    return expression + u']';
}

/// Returns the regular expression for a \a pattern that names a whole path.
QString globExpression(const QString &pattern)
{
    static const QRegularExpression token(
        QStringLiteral(R"((?<folders>(?<![^/])\*{2,}/)|(?<rest>(?<![^/])\*{2,}$)|(?<any>\*+)|)"
                       R"(\[(?<set>[!^]?+\]?+(?:\[:[a-z]+:\]|\\.|[^\]])*+)\]|\\(?<escaped>.)|.)"));
    QString expression;
    for (const auto &match : token.globalMatch(pattern)) {
        const QStringView whole = match.capturedView();
        if (match.hasCaptured(u"folders"))
            expression += u"(?:[^/]+/)*";
        else if (match.hasCaptured(u"rest"))
            expression += u".+";
        else if (match.hasCaptured(u"any"))
            expression += u"[^/]*";
        else if (match.hasCaptured(u"set"))
            expression += classExpression(match.captured(u"set"));
        else if (whole == u"?")
            expression += u"[^/]";
        else if (whole == u"[" || whole == u"\\")
            expression += u"(?!)";
        else
            expression += QRegularExpression::escape(whole.sliced(whole.startsWith(u'\\') ? 1 : 0));
    }
    return expression;
}

} // namespace

void IgnoreRules::add(const QString &folder, const QString &lines)
{
    static const QRegularExpression lineEnd(QStringLiteral(R"(\r\n?|\n)"));
    for (QString line : lines.split(lineEnd)) {
        while (line.endsWith(u' ') && !line.endsWith(u"\\ "))
            line.chop(1);
        if (line.isEmpty() || line.startsWith(u'#'))
            continue;
        Rule rule{folder, {}, line.startsWith(u'!'), line.endsWith(u'/')};
        line.remove(0, rule.isNegated ? 1 : 0).chop(rule.isForFolders ? 1 : 0);
        if (!line.contains(u'/'))
            line.prepend(u"**/");
        rule.pattern.setPattern(QRegularExpression::anchoredPattern(
            globExpression(line.sliced(line.startsWith(u'/') ? 1 : 0))));
        if (rule.pattern.isValid())
            m_rules.push_back(std::move(rule));
    }
}

bool IgnoreRules::matches(const QString &path, bool isFolder) const
{
    const auto last = std::find_if(m_rules.rbegin(), m_rules.rend(), [&](const Rule &rule) {
        return (isFolder || !rule.isForFolders) && path.startsWith(rule.folder) &&
               rule.pattern.match(path.sliced(rule.folder.size())).hasMatch();
    });
    return last != m_rules.rend() && !last->isNegated;
}

bool IgnoreRules::covers(const QString &path) const
{
    for (qsizetype end = path.indexOf(u'/'); end >= 0; end = path.indexOf(u'/', end + 1)) {
        if (matches(path.first(end), true))
            return true;
    }
    return matches(path, false);
}

} // namespace dynakv::bulk
