// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/console/completion.h"

#include "shared/text/redis_words.h"

#include <algorithm>

namespace dynakv::admin {
namespace {

bool needsQuotes(const QByteArray &word)
{
    return word.isEmpty() || std::ranges::any_of(word, [](char c) {
               return c <= ' ' || c > '~' || c == '"' || c == '\'';
           });
}

QByteArray typedForm(const QByteArray &word)
{
    return needsQuotes(word) ? text::quoteRedisWord(word) : word;
}

} // namespace

std::optional<OpenWord> OpenWord::of(const QString &line)
{
    const QByteArray bytes = line.toUtf8();
    const qsizetype start = std::max(bytes.lastIndexOf(' '), bytes.lastIndexOf('\n')) + 1;
    const OpenWord word{bytes.first(start), bytes.sliced(start)};
    if (!text::splitRedisWords(word.before) || word.begun.contains('"') ||
        word.begun.contains('\''))
        return std::nullopt;
    return word;
}

Completion OpenWord::completedBy(QByteArrayList candidates, bool areAll) const
{
    // The name of a command can be typed in either case.
    const QByteArray start = isCommand() ? begun.toUpper() : begun;
    candidates.removeIf([&start](const QByteArray &each) { return !each.startsWith(start); });
    QByteArray common = candidates.value(0);
    QByteArrayList shown;
    for (const QByteArray &each : std::as_const(candidates)) {
        common.truncate(std::ranges::mismatch(std::as_const(common), each).in2 - each.begin());
        shown.append(typedForm(each));
    }
    QByteArray word = begun;
    if (areAll && candidates.size() == 1)
        word = shown.first() + ' ';
    else if (areAll && !needsQuotes(common))
        word = common;
    return {QString::fromUtf8(before + word),
            QString::fromUtf8(shown.join("   ") + (areAll ? "" : "   …"))};
}

} // namespace dynakv::admin
