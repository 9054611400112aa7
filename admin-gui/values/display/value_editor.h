// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/display/syntax.h"
#include "admin-gui/values/display/value_find_bar.h"
#include "admin-gui/widgets/tokens.h"

#include <QMap>
#include <QPlainTextEdit>

class QSyntaxHighlighter;

namespace dynakv::admin {

/// A text editor with colours, line numbers, and folding for JSON. Tab indents, and Enter keeps the
/// indent. Ctrl+Tab moves the focus.
class ValueEditor final : public QPlainTextEdit, public ValueFindTarget
{
    Q_OBJECT
public:
    /// Where the user is in a text.
    struct Spot
    {
        QByteArray text = {};
        QPoint anchor = {}; ///< The column and the line, from 0.
        QPoint cursor = {};
        QPoint scrolled = {}; ///< Pixels to the right, and the first visible line.
        int wrappedRows = 0;  ///< The rows of that line which are above the view.
        QList<int> foldedLines = {};
    };

    explicit ValueEditor(QWidget *parent = nullptr);

    /// Returns the text as UTF-8, exactly as typed.
    [[nodiscard]] QByteArray utf8() const;
    /// Replaces the whole text. The user can undo this in one step.
    void replaceText(const QString &text);
    void setWrapping(bool isOn);
    void setSyntax(Syntax syntax);
    [[nodiscard]] Syntax syntax() const { return m_syntax; }
    [[nodiscard]] bool isJson() const { return m_syntax == Syntax::Json; }
    /// Returns the first syntax error. Not all languages are checked.
    [[nodiscard]] std::optional<text::JsonFault> fault() const;
    [[nodiscard]] Spot spot() const;
    /// Goes to the same lines as in an earlier version of the text, even if they have moved. Tints
    /// the lines that differ, until the text changes.
    void returnTo(const Spot &spot);
    /// Tints lines, until the text changes. The first line is 0.
    void tintLines(const QMap<int, Tone> &lines);
    /// Marks the line with an error. The first line is 1, and 0 marks none.
    void markFaultyLine(int line);
    void goTo(int line, int column);

    [[nodiscard]] ValueSearch newSearch(const QString &pattern) const override;
    [[nodiscard]] quint32 selectionStart() const override;
    void markMatches(const Matches *matches) override;
    void selectMatch(ValueSearch::Match match) override;

protected:
    bool eventFilter(QObject *watched, QEvent *event) override;
    void keyPressEvent(QKeyEvent *event) override;
    void paintEvent(QPaintEvent *event) override;
    void resizeEvent(QResizeEvent *event) override;
    void changeEvent(QEvent *event) override;
    void contextMenuEvent(QContextMenuEvent *event) override;
    void insertFromMimeData(const QMimeData *source) override;

private:
    [[nodiscard]] QString indentStep() const;
    /// Adds one step to the indent of the selected lines, or removes one.
    void shiftLines(bool isDeeper);
    void breakLine();
    void addFoldActions();
    /// Folds or unfolds the object or array that begins in \a line.
    void toggleFold(const QTextBlock &line);
    void fold(const QTextBlock &line);
    void moveCursorOutOfFold();
    void paintFold(QPainter &painter, const QTextBlock &line, QPointF place) const;
    void paintGutter(QPaintEvent *event);
    void pressGutter(QMouseEvent *event);
    [[nodiscard]] int gutterWidth() const;
    void placeGutter();
    void updateSelections();
    void paintMatches(QPainter &painter, const QTextBlock &block, QPointF place) const;

    QSyntaxHighlighter *m_highlighter;
    QWidget *m_gutter;
    int m_faultyLine = 0;
    Syntax m_syntax = Syntax::Json;
    QMap<int, Tone> m_tintedLines;
    const Matches *m_matches = nullptr;
};

} // namespace dynakv::admin
