// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_viewer.h"

#include "admin-gui/values/display/syntax_colours.h"
#include "admin-gui/widgets/tokens.h"

#include <QAction>
#include <QClipboard>
#include <QFontDatabase>
#include <QGuiApplication>
#include <QKeyEvent>
#include <QPainter>
#include <QScrollBar>
#include <QTextLayout>

#include <algorithm>
#include <utility>

namespace dynakv::admin {
namespace {

constexpr int kTextMargin = space::kSmall;

using Step = ValueLines::Step;

/// The keys that move the cursor, and the same ones that extend the selection.
constexpr struct
{
    QKeySequence::StandardKey move;
    QKeySequence::StandardKey select;
    Step step;
} kCursorKeys[] = {
    {QKeySequence::MoveToPreviousChar, QKeySequence::SelectPreviousChar, Step::Left},
    {QKeySequence::MoveToNextChar, QKeySequence::SelectNextChar, Step::Right},
    {QKeySequence::MoveToPreviousLine, QKeySequence::SelectPreviousLine, Step::Up},
    {QKeySequence::MoveToNextLine, QKeySequence::SelectNextLine, Step::Down},
    {QKeySequence::MoveToPreviousPage, QKeySequence::SelectPreviousPage, Step::PageUp},
    {QKeySequence::MoveToNextPage, QKeySequence::SelectNextPage, Step::PageDown},
    {QKeySequence::MoveToStartOfLine, QKeySequence::SelectStartOfLine, Step::LineStart},
    {QKeySequence::MoveToEndOfLine, QKeySequence::SelectEndOfLine, Step::LineEnd},
    {QKeySequence::MoveToStartOfDocument, QKeySequence::SelectStartOfDocument, Step::Start},
    {QKeySequence::MoveToEndOfDocument, QKeySequence::SelectEndOfDocument, Step::End},
};

} // namespace

ValueViewer::ValueViewer(QWidget *parent)
    : QAbstractScrollArea(parent)
{
    installAccessibility();
    setFrameShape(QFrame::NoFrame);
    setFocusPolicy(Qt::StrongFocus);
    setFont(QFontDatabase::systemFont(QFontDatabase::FixedFont));
    setHorizontalScrollBarPolicy(Qt::ScrollBarAlwaysOff);
    setViewportMargins(0, kTextMargin, 0, 0);
    viewport()->setCursor(Qt::IBeamCursor);
    setContextMenuPolicy(Qt::ActionsContextMenu);
    addAction(tr("&Copy"), QKeySequence::Copy, this, &ValueViewer::copy);
    addAction(tr("Select &all"), QKeySequence::SelectAll, this, &ValueViewer::selectAll);
    for (QAction *action : actions())
        action->setShortcutContext(Qt::WidgetShortcut);
}

void ValueViewer::setLines(ValueLines lines)
{
    m_lines = std::move(lines);
    m_columns = 0;
    select({}, {});
    verticalScrollBar()->setValue(0);
    divideLines();
}

ValueViewer::Spot ValueViewer::spot() const
{
    return {m_anchor, m_cursor, verticalScrollBar()->value()};
}

void ValueViewer::returnTo(const Spot &spot)
{
    if (m_lines.count() == 0)
        return;
    const auto inside = [this](ValueLines::Place place) {
        const int line = std::min(place.line, m_lines.count() - 1);
        return ValueLines::Place{
            line, std::min(place.column, static_cast<int>(m_lines.line(line).size()))};
    };
    select(inside(spot.anchor), inside(spot.cursor));
    verticalScrollBar()->setValue(spot.topLine);
}

int ValueViewer::columns() const
{
    const qreal character = QFontMetricsF(font(), viewport()).horizontalAdvance(QLatin1Char('0'));
    return static_cast<int>((viewport()->width() - 2 * kTextMargin) / std::max(character, 1.0));
}

/// Divides the value into lines that fit the width. Keeps the first visible text at the top.
void ValueViewer::divideLines()
{
    QScrollBar *bar = verticalScrollBar();
    if (const int columns = this->columns(); columns != m_columns) {
        const qsizetype top = m_lines.count() == 0 ? 0 : m_lines.startOf(bar->value());
        const qsizetype anchor = m_lines.offsetOf(m_anchor);
        const qsizetype cursor = m_lines.offsetOf(m_cursor);
        const ValueSearch::Match match = m_selectedMatch;
        m_columns = columns;
        const QString lineBefore = cursorLine();
        m_lines.setWidth(columns);
        if (m_lines.form() != ValueLines::Form::Hex)
            select(m_lines.placeOf(anchor), m_lines.placeOf(cursor));
        else if (cursorLine() != lineBefore)
            select({}, {}); // The columns of a hex dump now show other bytes.
        if (match.end > 0)
            selectMatch(match);
        bar->setMaximum(m_lines.count());
        bar->setValue(m_lines.lineAt(top));
    }
    const int visible = std::max(viewport()->height() / lineHeight(), 1);
    bar->setPageStep(visible);
    bar->setMaximum(std::max(m_lines.count() - visible, 0));
    viewport()->update();
}

int ValueViewer::lineHeight() const
{
    return std::max(fontMetrics().lineSpacing(), 1);
}

void ValueViewer::layOut(QTextLayout &layout, int line) const
{
    layout.setText(m_lines.line(line));
    if (m_lines.isWholeJsonLine(line))
        layout.setFormats(coloursOf(Syntax::Json, layout.text()).formats);
    QTextOption option;
    option.setWrapMode(QTextOption::NoWrap);
    layout.setTextOption(option);
    layout.beginLayout();
    layout.createLine();
    layout.endLayout();
}

void ValueViewer::paintEvent(QPaintEvent *event)
{
    QPainter painter(viewport());
    painter.fillRect(event->rect(), tokens().surface);
    painter.setPen(tokens().text);
    const int first = verticalScrollBar()->value();
    const int end = std::min(first + viewport()->height() / lineHeight() + 1, m_lines.count());
    for (int line = first; line < end; ++line) {
        QTextLayout layout({}, font(), viewport());
        layOut(layout, line);
        const int top = (line - first) * lineHeight();
        layout.draw(&painter, QPointF(kTextMargin, top),
                    selectionOf(line, static_cast<int>(layout.text().size())));
        if (m_matches)
            paintMatches(painter, layout.lineAt(0), line, top);
        if (hasFocus() && line == m_cursor.line)
            layout.drawCursor(&painter, QPointF(kTextMargin, top), m_cursor.column);
    }
}

QList<QTextLayout::FormatRange> ValueViewer::selectionOf(int line, int length) const
{
    const auto [from, to] = std::minmax(m_anchor, m_cursor);
    if (line < from.line || line > to.line || from == to || (m_matches && m_selectedMatch.end > 0))
        return {};
    QTextLayout::FormatRange range;
    range.start = line == from.line ? from.column : 0;
    range.length = (line == to.line ? to.column : length) - range.start;
    range.format.setBackground(tokens().selection);
    return {range};
}

void ValueViewer::paintMatches(QPainter &painter, const QTextLine &text, int line, qreal top) const
{
    const qsizetype start = m_lines.startOf(line);
    const qsizetype end = m_lines.startOf(line + 1);
    // A match from an earlier line may continue in this one.
    auto match = std::ranges::upper_bound(*m_matches, start, {}, &ValueSearch::Match::end);
    for (; match != m_matches->end() && match->start < end; ++match) {
        for (const auto &[from, to] : m_lines.columnsOf(line, match->start, match->end)) {
            const qreal left = text.cursorToX(from);
            const QRectF box(kTextMargin + left, top, text.cursorToX(to) - left, text.height());
            paintMatch(painter, box, *match == m_selectedMatch);
        }
    }
}

void ValueViewer::select(ValueLines::Place anchor, ValueLines::Place cursor)
{
    m_anchor = anchor;
    m_cursor = cursor;
    m_selectedMatch = {};
    viewport()->update();
    notifyCursorMoved();
}

ValueSearch ValueViewer::newSearch(const QString &pattern) const
{
    return m_lines.form() == ValueLines::Form::Hex ? ValueSearch::inBytes(m_lines.bytes(), pattern)
                                                   : ValueSearch(m_lines.bytes(), pattern);
}

quint32 ValueViewer::selectionStart() const
{
    return static_cast<quint32>(m_lines.offsetOf(std::min(m_anchor, m_cursor)));
}

void ValueViewer::markMatches(const Matches *matches)
{
    m_matches = matches;
    viewport()->update();
}

void ValueViewer::selectMatch(ValueSearch::Match match)
{
    select(m_lines.placeOf(match.start), m_lines.endPlaceOf(match.end));
    m_selectedMatch = match;
    QScrollBar *bar = verticalScrollBar();
    if (m_anchor.line < bar->value() || m_cursor.line >= bar->value() + bar->pageStep())
        bar->setValue(m_anchor.line - bar->pageStep() / 2);
}

void ValueViewer::resizeEvent(QResizeEvent *event)
{
    QAbstractScrollArea::resizeEvent(event);
    divideLines();
}

void ValueViewer::keyPressEvent(QKeyEvent *event)
{
    for (const auto &key : kCursorKeys) {
        const bool isSelecting = event->matches(key.select);
        if ((!isSelecting && !event->matches(key.move)) || m_lines.count() == 0)
            continue;
        const int page = std::max(verticalScrollBar()->pageStep() - 1, 1);
        const ValueLines::Place place = m_lines.moved(m_cursor, key.step, page);
        select(isSelecting ? m_anchor : place, place);
        scrollTo(place.line);
        return;
    }
    QAbstractScrollArea::keyPressEvent(event);
}

void ValueViewer::focusInEvent(QFocusEvent *event)
{
    QAbstractScrollArea::focusInEvent(event);
    viewport()->update();
}

void ValueViewer::focusOutEvent(QFocusEvent *event)
{
    QAbstractScrollArea::focusOutEvent(event);
    viewport()->update();
}

void ValueViewer::scrollTo(int line)
{
    QScrollBar *bar = verticalScrollBar();
    bar->setValue(std::clamp(bar->value(), line - bar->pageStep() + 1, line));
}

QString ValueViewer::cursorLine() const
{
    return m_cursor.line < m_lines.count() ? m_lines.line(m_cursor.line) : QString();
}

std::pair<int, int> ValueViewer::selectionInLine() const
{
    const auto [from, to] = std::minmax(m_anchor, m_cursor);
    return {from.line == m_cursor.line ? from.column : 0,
            to.line == m_cursor.line ? to.column : static_cast<int>(cursorLine().size())};
}

void ValueViewer::selectInLine(int start, int end)
{
    const int length = static_cast<int>(cursorLine().size());
    select({m_cursor.line, std::clamp(start, 0, length)},
           {m_cursor.line, std::clamp(end, 0, length)});
}

QRect ValueViewer::characterBox(int column) const
{
    const int width = fontMetrics().horizontalAdvance(QLatin1Char('0'));
    return {kTextMargin + column * width,
            (m_cursor.line - verticalScrollBar()->value()) * lineHeight(), width, lineHeight()};
}

ValueLines::Place ValueViewer::placeAt(QPoint position) const
{
    const int row = position.y() < 0 ? -1 : position.y() / lineHeight();
    const int line =
        std::clamp(verticalScrollBar()->value() + row, 0, std::max(m_lines.count() - 1, 0));
    if (m_lines.count() == 0)
        return {};
    QTextLayout layout({}, font(), viewport());
    layOut(layout, line);
    return {line, layout.lineAt(0).xToCursor(position.x() - kTextMargin)};
}

void ValueViewer::mousePressEvent(QMouseEvent *event)
{
    if (event->button() != Qt::LeftButton)
        return;
    const ValueLines::Place place = placeAt(event->position().toPoint());
    select(event->modifiers() & Qt::ShiftModifier ? m_anchor : place, place);
}

void ValueViewer::mouseMoveEvent(QMouseEvent *event)
{
    if (!(event->buttons() & Qt::LeftButton))
        return;
    const QPoint position = event->position().toPoint();
    if (position.y() < 0 || position.y() > viewport()->height())
        verticalScrollBar()->triggerAction(position.y() < 0 ? QScrollBar::SliderSingleStepSub
                                                            : QScrollBar::SliderSingleStepAdd);
    select(m_anchor, placeAt(position));
}

void ValueViewer::selectAll()
{
    if (m_lines.count() == 0)
        return;
    const int last = m_lines.count() - 1;
    select({}, {last, static_cast<int>(m_lines.line(last).size())});
}

void ValueViewer::copy() const
{
    const auto [from, to] = std::minmax(m_anchor, m_cursor);
    if (from != to)
        QGuiApplication::clipboard()->setText(m_lines.textBetween(from, to));
}

} // namespace dynakv::admin
