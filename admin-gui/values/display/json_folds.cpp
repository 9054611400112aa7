// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/json_folds.h"

#include <QTextDocument>

#include <algorithm>
#include <vector>

namespace dynakv::admin::folds {
namespace {

/// Calls \a visit with 1 for each opening and -1 for each closing bracket outside of texts. Stops
/// when \a visit returns false.
template <typename Visit>
bool visitBrackets(const QString &line, Visit visit)
{
    bool isInText = false;
    for (qsizetype at = 0; at < line.size(); ++at) {
        const char16_t c = line[at].unicode();
        if (c == u'"')
            isInText = !isInText;
        if (isInText) {
            at += c == u'\\' ? 1 : 0;
            continue;
        }
        const int step = c == u'{' || c == u'[' ? 1 : c == u'}' || c == u']' ? -1 : 0;
        if (step != 0 && !visit(step))
            return false;
    }
    return true;
}

/// Returns how many brackets open in this line without closing in it.
int openAtEnd(const QString &line)
{
    int open = 0;
    visitBrackets(line, [&open](int step) {
        open = std::max(open + step, 0);
        return true;
    });
    return open;
}

/// Returns the last line of the object or array that begins in \a line, or an invalid block.
QTextBlock endOf(const QTextBlock &line)
{
    int open = openAtEnd(line.text());
    for (QTextBlock block = line.next(); open > 0 && block.isValid(); block = block.next())
        if (!visitBrackets(block.text(), [&open](int step) { return (open += step) > 0; }))
            return block;
    return {};
}

void setVisible(const QTextBlock &first, const QTextBlock &end, bool isVisible)
{
    for (QTextBlock block = first; block.isValid() && block != end; block = block.next())
        block.setVisible(isVisible);
}

/// Updates the layout of lines whose visibility changed. Qt does this only for changed text.
void layOutAgain(QTextDocument &document, const QTextBlock &first, const QTextBlock &end)
{
    const int start = first.position();
    const int stop = end.isValid() ? end.position() + 1 : document.characterCount();
    document.markContentsDirty(start, stop - start);
}

} // namespace

bool canFold(const QTextBlock &line)
{
    return line.next().isValid() && openAtEnd(line.text()) > 0;
}

int foldedBehind(const QTextBlock &line)
{
    int count = 0;
    for (QTextBlock block = line.next(); block.isValid() && !block.isVisible();
         block = block.next())
        ++count;
    return count;
}

QTextBlock containerAt(const QTextBlock &line)
{
    std::vector<QTextBlock> open;
    for (QTextBlock block = line.document()->begin(); block.isValid(); block = block.next()) {
        visitBrackets(block.text(), [&](int step) {
            if (step > 0)
                open.push_back(block);
            else if (!open.empty())
                open.pop_back();
            return true;
        });
        if (block == line)
            break;
    }
    return open.empty() ? QTextBlock() : open.back();
}

void fold(QTextDocument &document, const QTextBlock &line)
{
    const QTextBlock end = endOf(line);
    if (!end.isValid())
        return;
    setVisible(line.next(), end, false);
    layOutAgain(document, line, end);
}

void unfold(QTextDocument &document, const QTextBlock &line)
{
    QTextBlock before = line;
    while (!before.isVisible())
        before = before.previous();
    QTextBlock end = before.next();
    while (end.isValid() && !end.isVisible())
        end = end.next();
    if (before.next() == end)
        return;
    setVisible(before.next(), end, true);
    layOutAgain(document, before, end);
}

void foldAll(QTextDocument &document)
{
    for (QTextBlock line = document.begin().next(); line.isValid(); line = line.next()) {
        const QTextBlock end = canFold(line) ? endOf(line) : QTextBlock();
        if (!end.isValid())
            continue;
        setVisible(line.next(), end, false);
        line = end.previous();
    }
    layOutAgain(document, document.begin(), {});
}

void unfoldAll(QTextDocument &document)
{
    setVisible(document.begin(), {}, true);
    layOutAgain(document, document.begin(), {});
}

} // namespace dynakv::admin::folds
