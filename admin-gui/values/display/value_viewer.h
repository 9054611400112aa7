// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/display/value_find_bar.h"
#include "admin-gui/values/display/value_lines.h"

#include <QAbstractScrollArea>
#include <QTextLayout>

namespace dynakv::admin {

/// Shows a read-only value of any size, with a cursor and a selection. It creates a layout only for
/// visible lines, while a text editor needs up to sixty times the memory of the value.
class ValueViewer final : public QAbstractScrollArea, public ValueFindTarget
{
    Q_OBJECT
public:
    /// Where the user is in a value.
    struct Spot
    {
        ValueLines::Place anchor = {};
        ValueLines::Place cursor = {};
        int topLine = 0;
    };

    explicit ValueViewer(QWidget *parent = nullptr);

    /// Shows \a lines. Set their width to columns() before, because this is slow for a large value.
    void setLines(ValueLines lines);
    /// Returns the number of characters that fit in a line.
    [[nodiscard]] int columns() const;
    [[nodiscard]] Spot spot() const;
    /// Goes to the same lines and columns as in an earlier version of the value.
    void returnTo(const Spot &spot);
    void selectAll();
    /// Copies the selected text to the clipboard.
    void copy() const;

    // For screen readers, which read the line with the cursor.
    [[nodiscard]] QString cursorLine() const;
    [[nodiscard]] int cursorColumn() const { return m_cursor.column; }
    [[nodiscard]] std::pair<int, int> selectionInLine() const;
    void selectInLine(int start, int end);
    [[nodiscard]] QRect characterBox(int column) const;

    [[nodiscard]] ValueSearch newSearch(const QString &pattern) const override;
    [[nodiscard]] quint32 selectionStart() const override;
    void markMatches(const Matches *matches) override;
    void selectMatch(ValueSearch::Match match) override;

protected:
    void paintEvent(QPaintEvent *event) override;
    void resizeEvent(QResizeEvent *event) override;
    void keyPressEvent(QKeyEvent *event) override;
    void focusInEvent(QFocusEvent *event) override;
    void focusOutEvent(QFocusEvent *event) override;
    void mousePressEvent(QMouseEvent *event) override;
    void mouseMoveEvent(QMouseEvent *event) override;

private:
    static void installAccessibility();
    void notifyCursorMoved();
    void divideLines();
    void layOut(QTextLayout &layout, int line) const;
    void select(ValueLines::Place anchor, ValueLines::Place cursor);
    /// Returns the background for the selected part of a line.
    [[nodiscard]] QList<QTextLayout::FormatRange> selectionOf(int line, int length) const;
    void scrollTo(int line);
    void paintMatches(QPainter &painter, const QTextLine &text, int line, qreal top) const;
    [[nodiscard]] int lineHeight() const;
    [[nodiscard]] ValueLines::Place placeAt(QPoint position) const;

    ValueLines m_lines;
    int m_columns = 0;
    ValueLines::Place m_anchor; ///< Start of the selection.
    ValueLines::Place m_cursor; ///< End of the selection. May be before the start.
    const Matches *m_matches = nullptr;
    ValueSearch::Match m_selectedMatch; ///< Empty if something else is selected.
};

} // namespace dynakv::admin
