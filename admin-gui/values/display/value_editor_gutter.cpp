// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/json_folds.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/tokens.h"

#include <QAction>
#include <QContextMenuEvent>
#include <QMenu>
#include <QPainter>
#include <QTextBlock>

/// The gutter of the editor, with line numbers and marks to fold objects and arrays.
namespace dynakv::admin {
namespace {

constexpr int kFoldMarkWidth = 20;

/// Paints a triangle that points down at an open fold, and right at a closed one.
void paintFoldMark(QPainter &painter, const QRectF &box, bool isFolded)
{
    constexpr qreal kHalf = 3.5;
    QPolygonF triangle({{-kHalf, -kHalf / 2}, {kHalf, -kHalf / 2}, {0, kHalf}});
    if (isFolded)
        triangle = QTransform().rotate(-90).map(triangle);
    painter.save();
    painter.setRenderHint(QPainter::Antialiasing);
    painter.setPen(Qt::NoPen);
    painter.setBrush(isFolded ? tokens().accent : tokens().muted);
    painter.drawPolygon(triangle.translated(box.center()));
    painter.restore();
}

} // namespace

bool ValueEditor::eventFilter(QObject *watched, QEvent *event)
{
    if (watched != m_gutter)
        return QPlainTextEdit::eventFilter(watched, event);
    if (event->type() == QEvent::Paint)
        paintGutter(static_cast<QPaintEvent *>(event));
    else if (event->type() == QEvent::MouseButtonPress)
        pressGutter(static_cast<QMouseEvent *>(event));
    else
        return false;
    return true;
}

int ValueEditor::gutterWidth() const
{
    const auto digits = std::max<qsizetype>(QByteArray::number(blockCount()).size(), 2);
    return static_cast<int>(digits) * fontMetrics().horizontalAdvance(QLatin1Char('9')) +
           space::kMedium + kFoldMarkWidth;
}

void ValueEditor::placeGutter()
{
    setViewportMargins(gutterWidth(), 0, 0, 0);
    const QRect area = viewport()->geometry();
    m_gutter->setGeometry(area.left() - gutterWidth(), area.top(), gutterWidth(), area.height());
}

void ValueEditor::paintGutter(QPaintEvent *event)
{
    QPainter painter(m_gutter);
    painter.setFont(font());
    painter.fillRect(event->rect(), tokens().surface);
    painter.fillRect(QRect(m_gutter->width() - 1, event->rect().top(), 1, event->rect().height()),
                     tokens().border);
    const int height = fontMetrics().height();
    const int markLeft = m_gutter->width() - kFoldMarkWidth;
    QTextBlock block = firstVisibleBlock();
    QRectF box = blockBoundingGeometry(block).translated(contentOffset());
    while (block.isValid() && box.top() <= event->rect().bottom()) {
        const int number = block.blockNumber() + 1;
        if (block.isVisible() && box.bottom() >= event->rect().top()) {
            painter.setPen(number == m_faultyLine ? tokens().bad : tokens().muted);
            painter.drawText(QRectF(0, box.top(), markLeft, height), Qt::AlignRight,
                             QString::number(number));
            if (folds::canFold(block))
                paintFoldMark(painter, {qreal(markLeft), box.top(), kFoldMarkWidth, qreal(height)},
                              !block.next().isVisible());
        }
        block = block.next();
        box = blockBoundingGeometry(block).translated(contentOffset());
    }
}

void ValueEditor::pressGutter(QMouseEvent *event)
{
    if (event->button() != Qt::LeftButton)
        return;
    QTextBlock block = firstVisibleBlock();
    while (block.isValid() && blockBoundingGeometry(block).translated(contentOffset()).bottom() <=
                                  event->position().y())
        block = block.next();
    if (folds::canFold(block))
        toggleFold(block);
}

void ValueEditor::addFoldActions()
{
    const auto add = [this](const QString &text, const QKeySequence &shortcut, auto run) {
        addAction(text, shortcut, this, run)->setShortcutContext(Qt::WidgetShortcut);
    };
    add(tr("&Fold"), QKeySequence::ZoomOut,
        [this] { fold(folds::containerAt(textCursor().block())); });
    add(tr("&Unfold"), QKeySequence::ZoomIn,
        [this] { folds::unfold(*document(), textCursor().block()); });
    add(tr("F&old all"), QKeySequence(tr("Ctrl+Alt+-")), [this] {
        folds::foldAll(*document());
        moveCursorOutOfFold();
    });
    add(tr("U&nfold all"), QKeySequence(tr("Ctrl+Alt++")),
        [this] { folds::unfoldAll(*document()); });
}

void ValueEditor::contextMenuEvent(QContextMenuEvent *event)
{
    QMenu *menu = createStandardContextMenu(event->pos());
    menu->setAttribute(Qt::WA_DeleteOnClose);
    menu->addSeparator();
    menu->addActions(actions());
    menu->popup(event->globalPos());
}

void ValueEditor::toggleFold(const QTextBlock &line)
{
    if (line.next().isVisible())
        fold(line);
    else
        folds::unfold(*document(), line);
}

void ValueEditor::fold(const QTextBlock &line)
{
    if (!line.isValid())
        return;
    folds::fold(*document(), line);
    moveCursorOutOfFold();
}

/// Moves the cursor out of hidden lines, because the editor unfolds the line with the cursor.
void ValueEditor::moveCursorOutOfFold()
{
    QTextBlock block = textCursor().block();
    if (!block.isVisible()) {
        while (!block.isVisible())
            block = block.previous();
        QTextCursor cursor(block);
        cursor.movePosition(QTextCursor::EndOfBlock);
        setTextCursor(cursor);
    }
    m_gutter->update();
}

/// Paints the number of hidden lines after \a line, which is painted at \a place.
void ValueEditor::paintFold(QPainter &painter, const QTextBlock &line, QPointF place) const
{
    const QTextLine text = line.layout()->lineAt(line.layout()->lineCount() - 1);
    const int count = folds::foldedBehind(line);
    painter.setFont(font());
    painter.setPen(tokens().muted);
    painter.drawText(
        place + QPointF(text.naturalTextWidth() + 2 * space::kSmall, text.y() + text.ascent()),
        displayCount(count, tr("… 1 line"), tr("… %1 lines")));
}

} // namespace dynakv::admin
