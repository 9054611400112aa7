// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_editor.h"

#include "admin-gui/values/display/json_folds.h"
#include "shared/text/line_diff.h"

#include <QScrollBar>

#include <algorithm>

/// The part of ValueEditor that keeps the user's place when a newer value arrives.
namespace dynakv::admin {
namespace {

constexpr qsizetype kMarkedLinesMax = 500;

/// Returns the number that \a line has after \a changes.
int lineAfter(const std::vector<text::Difference> &changes, int line)
{
    qsizetype moved = line;
    for (const text::Difference &each : changes) {
        if (line < each.left)
            break;
        moved = line < each.left + each.leftCount
                    ? each.right +
                          std::min(line - each.left, std::max<qsizetype>(each.rightCount - 1, 0))
                    : line - each.left - each.leftCount + each.right + each.rightCount;
    }
    return static_cast<int>(moved);
}

/// A column behind the change of a line moves with its text.
int columnAfter(const QString &before, const QString &after, int column)
{
    const bool isBehind =
        !after.startsWith(before.left(column)) && after.endsWith(before.mid(column));
    return static_cast<int>(isBehind ? column + after.size() - before.size()
                                     : std::min<qsizetype>(column, after.size()));
}

} // namespace

ValueEditor::Spot ValueEditor::spot() const
{
    const auto pointOf = [this](int position) {
        const QTextBlock line = document()->findBlock(position);
        return QPoint(position - line.position(), line.blockNumber());
    };
    const QTextBlock top = firstVisibleBlock();
    Spot spot{utf8(), pointOf(textCursor().anchor()), pointOf(textCursor().position()),
              QPoint(horizontalScrollBar()->value(), top.blockNumber()),
              verticalScrollBar()->value() - top.firstLineNumber()};
    for (QTextBlock line = document()->begin(); line.next().isValid(); line = line.next())
        if (line.isVisible() && !line.next().isVisible())
            spot.foldedLines += line.blockNumber();
    return spot;
}

void ValueEditor::returnTo(const Spot &spot)
{
    const QByteArrayList before = spot.text.split('\n');
    const auto changes = text::differencesOf(before, utf8().split('\n'));
    const auto blockOf = [&](int line) {
        return document()->findBlockByNumber(std::min(lineAfter(changes, line), blockCount() - 1));
    };
    const auto positionOf = [&](QPoint point) {
        const QTextBlock line = blockOf(point.y());
        return line.position() +
               columnAfter(QString::fromUtf8(before.value(point.y())), line.text(), point.x());
    };
    for (const int line : spot.foldedLines)
        if (folds::canFold(blockOf(line)))
            folds::fold(*document(), blockOf(line));
    QTextCursor cursor(document());
    cursor.setPosition(positionOf(spot.anchor));
    cursor.setPosition(positionOf(spot.cursor), QTextCursor::KeepAnchor);
    setTextCursor(cursor);
    verticalScrollBar()->setValue(blockOf(spot.scrolled.y()).firstLineNumber() + spot.wrappedRows);
    // The width of the text is known only from lines that have a layout.
    QTextBlock shown = firstVisibleBlock();
    for (qreal y = 0; shown.isValid() && y < viewport()->height(); shown = shown.next())
        y += blockBoundingRect(shown).height();
    horizontalScrollBar()->setValue(spot.scrolled.x());

    QMap<int, Tone> lines;
    for (const text::Difference &each : changes)
        for (int i = 0; i < each.rightCount && lines.size() < kMarkedLinesMax; ++i)
            lines[static_cast<int>(each.right) + i] = Tone::Warning;
    tintLines(lines);
}

} // namespace dynakv::admin
