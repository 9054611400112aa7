// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/env_references.h"

#include "shared/base/limits.h"

#include <algorithm>

namespace dynakv::bulk {
namespace {

constexpr int kReferenceLevelsMax = 16;

base::Error badReference(const QByteArray &why)
{
    return {base::ErrorCode::Invalid, why + "; to keep a $, put the value in single quotes"};
}

/// Returns the name of a variable at the start of \a text. It can be empty.
QStringView leadingName(QStringView text)
{
    const auto isPart = [](QChar c) {
        return c == u'_' || (c.unicode() < 0x80 && c.isLetterOrNumber());
    };
    if (text.isEmpty() || text.front().isDigit())
        return {};
    return text.first(std::ranges::find_if_not(text, isPart) - text.begin());
}

/// Returns the index of the brace that closes the one at the start of \a text, or -1 if it is not
/// on the same line.
qsizetype closingBrace(QStringView text)
{
    qsizetype open = 0;
    for (qsizetype i = 0; i < text.size() && text[i] != u'\n'; ++i) {
        if (text[i] == u'{')
            ++open;
        else if (text[i] == u'}' && --open == 0)
            return i;
    }
    return -1;
}

} // namespace

base::Result<QString> EnvReferences::expand(QStringView value, int depth)
{
    if (depth > kReferenceLevelsMax)
        return badReference("${...} is nested more than 16 times");
    QString result;
    for (qsizetype at = value.indexOf(u'$'); at >= 0; at = value.indexOf(u'$')) {
        result += value.first(at);
        value = value.sliced(at + 1);
        if (!leadingName(value).isEmpty())
            return badReference("programs differ on what $NAME means. Write ${NAME} for an "
                                "earlier setting");
        if (!value.startsWith(u'{')) {
            result += u'$';
            value = value.sliced(value.startsWith(u'$') ? 1 : 0);
            continue;
        }
        const qsizetype end = closingBrace(value);
        if (end < 0)
            return badReference("${ is not closed on its line");
        const QStringView reference = value.first(end).sliced(1);
        value = value.sliced(end + 1);
        // Compose overlooks a brace that directly follows an opening one.
        if (reference.contains(u"{{") || (reference.contains(u"{}") && value.contains(u'}')))
            return badReference("Compose miscounts {{ and {} inside ${...}. Put a space between "
                                "the two braces");
        const auto resolved = resolve(reference, depth);
        if (!resolved)
            return resolved.error();
        result += *resolved;
    }
    result += value;
    return result;
}

base::Result<QString> EnvReferences::resolve(QStringView reference, int depth)
{
    const QStringView name = leadingName(reference);
    const bool hasColon = reference.sliced(name.size()).startsWith(u':');
    const QStringView rest = reference.sliced(name.size() + (hasColon ? 1 : 0));
    const QChar sign = rest.isEmpty() ? QChar() : rest.front();
    if (name.isEmpty() || (name.size() < reference.size() && !QStringView(u"-+?").contains(sign)))
        return badReference("${...} needs a name, and after it at most :- - :+ + :? or ? with a "
                            "text");
    const auto found = m_earlier.find(name.toString());
    const bool isSet = found != m_earlier.end() && !(hasColon && found->second.text.isEmpty());
    if (sign == u'+')
        return expand(isSet ? rest.sliced(1) : QStringView(), depth + 1);
    if (!isSet && sign == u'-')
        return expand(rest.sliced(1), depth + 1);
    if (!isSet)
        return badReference("${...} needs a value from an earlier line, because the environment "
                            "is never read");
    m_repeated += found->second.text.size();
    if (m_repeated > base::limits::kValueBytesMax)
        return base::Error{base::ErrorCode::Invalid, "${...} repeats more than 16 MiB"};
    return found->second.text;
}

} // namespace dynakv::bulk
