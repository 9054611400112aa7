// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_editor.h"

#include "admin-gui/values/display/json_folds.h"
#include "admin-gui/values/display/syntax_colours.h"
#include "shared/text/json_text.h"
#include "admin-gui/values/display/value_view.h"
#include "admin-gui/widgets/parts.h"
#include "shared/text/strict_json.h"

#include <QFontDatabase>
#include <QMimeData>
#include <QPaintEvent>
#include <QPainter>
#include <QSyntaxHighlighter>
#include <QTextBlock>

#include <algorithm>

namespace dynakv::admin {

namespace {

/// Longer lines get no colours, because many colours in one line make its layout slow.
constexpr qsizetype kColouredLineMax = 8192;
constexpr qsizetype kSearchStepBytes = qsizetype{64} << 10;

class Highlighter final : public QSyntaxHighlighter
{
public:
    using QSyntaxHighlighter::QSyntaxHighlighter;

protected:
    void highlightBlock(const QString &text) override
    {
        const int state = std::max(previousBlockState(), 0);
        const LineColours colours =
            text.size() <= kColouredLineMax
                ? coloursOf(static_cast<ValueEditor *>(parent())->syntax(), text, state)
                : LineColours{.state = state};
        for (const QTextLayout::FormatRange &range : colours.formats)
            setFormat(range.start, range.length, range.format);
        setCurrentBlockState(colours.state);
    }
};

} // namespace

ValueEditor::ValueEditor(QWidget *parent)
    : QPlainTextEdit(parent)
    , m_highlighter(new Highlighter(document()))
    , m_gutter(named(new QWidget(this), "jsonGutter"))
{
    m_highlighter->setParent(this);
    m_gutter->installEventFilter(this);
    setFrameShape(QFrame::NoFrame);
    QFont fixed = QFontDatabase::systemFont(QFontDatabase::FixedFont);
    fixed.setStyleHint(QFont::Monospace);
    setFont(fixed);
    setTabStopDistance(4 * fontMetrics().horizontalAdvance(u' '));
    document()->setDocumentMargin(space::kSmall);
    setWrapping(false);
    connect(this, &QPlainTextEdit::blockCountChanged, this, &ValueEditor::placeGutter);
    connect(this, &QPlainTextEdit::updateRequest, this, [this](const QRect &rect, int scrolled) {
        if (scrolled != 0)
            m_gutter->scroll(0, scrolled);
        else
            m_gutter->update(0, rect.y(), m_gutter->width(), rect.height());
    });
    connect(this, &QPlainTextEdit::cursorPositionChanged, this, [this] {
        if (!textCursor().block().isVisible())
            folds::unfold(*document(), textCursor().block());
        updateSelections();
    });
    connect(document(), &QTextDocument::contentsChange, this,
            [this](int position, int /*removed*/, int added) {
                m_tintedLines.clear();
                // The edit may have changed the brackets of the fold.
                folds::unfold(*document(), document()->findBlock(position + added));
            });
    addFoldActions();
    placeGutter();
}

QByteArray ValueEditor::utf8() const
{
    return fromEditorText(document()->toRawText());
}

void ValueEditor::replaceText(const QString &text)
{
    QTextCursor cursor(document());
    cursor.beginEditBlock();
    cursor.select(QTextCursor::Document);
    cursor.insertText(text);
    cursor.endEditBlock();
    moveCursor(QTextCursor::Start);
}

std::optional<text::JsonFault> ValueEditor::fault() const
{
    return findFault(m_syntax, utf8());
}

void ValueEditor::setSyntax(Syntax syntax)
{
    if (std::exchange(m_syntax, syntax) != syntax)
        m_highlighter->rehighlight();
}

void ValueEditor::tintLines(const QMap<int, Tone> &lines)
{
    m_tintedLines = lines;
    updateSelections();
}

void ValueEditor::setWrapping(bool isOn)
{
    // For a line of a megabyte, wrapping at words takes minutes. Wrapping anywhere is fast.
    setWordWrapMode(isOn ? QTextOption::WrapAnywhere : QTextOption::NoWrap);
    setLineWrapMode(isOn ? WidgetWidth : NoWrap);
}

void ValueEditor::markFaultyLine(int line)
{
    if (line == m_faultyLine)
        return;
    m_faultyLine = line;
    updateSelections();
    m_gutter->update();
}

void ValueEditor::goTo(int line, int column)
{
    const QTextBlock block = document()->findBlockByNumber(line - 1);
    if (!block.isValid())
        return;
    QTextCursor cursor(block);
    cursor.movePosition(QTextCursor::NextCharacter, QTextCursor::MoveAnchor,
                        std::min(column - 1, block.length() - 1));
    setTextCursor(cursor);
    centerCursor();
    setFocus();
}

ValueSearch ValueEditor::newSearch(const QString &pattern) const
{
    // Convert the text in parts, because Qt needs a tenth of a second for 4 MB.
    const auto nextLines = [this, number = 0]() mutable {
        QByteArray lines;
        for (QTextBlock block = document()->findBlockByNumber(number);
             block.isValid() && lines.size() < kSearchStepBytes; block = block.next(), ++number)
            lines += block.text().toUtf8() + '\n';
        return lines;
    };
    return {nextLines, pattern, ValueSearch::Unit::Utf16};
}

quint32 ValueEditor::selectionStart() const
{
    return static_cast<quint32>(textCursor().selectionStart());
}

void ValueEditor::markMatches(const Matches *matches)
{
    m_matches = matches;
    viewport()->update();
}

void ValueEditor::selectMatch(ValueSearch::Match match)
{
    QTextCursor cursor(document());
    cursor.setPosition(static_cast<int>(match.start));
    cursor.setPosition(static_cast<int>(match.end), QTextCursor::KeepAnchor);
    setTextCursor(cursor);
    if (!viewport()->rect().contains(cursorRect()))
        centerCursor();
}

void ValueEditor::paintEvent(QPaintEvent *event)
{
    QPlainTextEdit::paintEvent(event);
    QPainter painter(viewport());
    painter.setClipRect(event->rect());
    QPointF place = contentOffset();
    for (QTextBlock block = firstVisibleBlock();
         block.isValid() && place.y() <= event->rect().bottom(); block = block.next()) {
        if (block.isVisible() && m_matches)
            paintMatches(painter, block, place);
        if (block.isVisible() && !block.next().isVisible())
            paintFold(painter, block, place);
        place.ry() += blockBoundingRect(block).height();
    }
}

/// Tints the matches in a block, which is painted at \a place.
void ValueEditor::paintMatches(QPainter &painter, const QTextBlock &block, QPointF place) const
{
    const auto start = static_cast<quint32>(block.position());
    const auto end = start + static_cast<quint32>(block.length());
    auto match = std::ranges::lower_bound(*m_matches, start, {}, &ValueSearch::Match::start);
    for (; match != m_matches->end() && match->start < end; ++match) {
        const int from = static_cast<int>(match->start - start);
        const int to = static_cast<int>(match->end - start);
        const bool isSelected = int(match->start) == textCursor().selectionStart() &&
                                int(match->end) == textCursor().selectionEnd();
        for (int i = 0; i < block.layout()->lineCount(); ++i) {
            const QTextLine line = block.layout()->lineAt(i);
            const int first = std::max(from, line.textStart());
            const int last = std::min(to, line.textStart() + line.textLength());
            if (first >= last)
                continue;
            const QRectF box(line.cursorToX(first), line.y(),
                             line.cursorToX(last) - line.cursorToX(first), line.height());
            paintMatch(painter, box.translated(place), isSelected);
        }
    }
}

/// Inserts plain text. Splits JSON with a very long line into one line per member, because Qt needs
/// minutes for a megabyte in one line.
void ValueEditor::insertFromMimeData(const QMimeData *source)
{
    if (!source->hasText())
        return;
    const QByteArray text = source->text().toUtf8();
    const bool isLong = text::longestLine(text) > kLineBytesMax && text.size() <= kEditBytesMax;
    const bool canLayOut = isLong && isJson() && !text::findJsonFault(text);
    textCursor().insertText(toEditorText(canLayOut ? text::prettyJson(text) : text));
    ensureCursorVisible();
}

void ValueEditor::updateSelections()
{
    QList<QTextEdit::ExtraSelection> selections;
    const auto add = [&](const QTextCursor &cursor, const QColor &colour) {
        QTextEdit::ExtraSelection selection;
        selection.cursor = cursor;
        selection.cursor.clearSelection();
        selection.format.setBackground(colour);
        selection.format.setProperty(QTextFormat::FullWidthSelection, true);
        selections.append(selection);
    };
    if (!isReadOnly())
        add(textCursor(), tokens().raised);
    for (const auto [line, tone] : m_tintedLines.asKeyValueRange())
        add(QTextCursor(document()->findBlockByNumber(line)), tokens().tintOf(tone));
    const QTextBlock faulty = document()->findBlockByNumber(m_faultyLine - 1);
    if (m_faultyLine > 0 && faulty.isValid())
        add(QTextCursor(faulty), tokens().badTint);
    setExtraSelections(selections);
}

void ValueEditor::resizeEvent(QResizeEvent *event)
{
    QPlainTextEdit::resizeEvent(event);
    placeGutter();
}

void ValueEditor::changeEvent(QEvent *event)
{
    QPlainTextEdit::changeEvent(event);
    if (event->type() != QEvent::PaletteChange || !m_gutter)
        return;
    m_highlighter->rehighlight();
    updateSelections();
}

} // namespace dynakv::admin
