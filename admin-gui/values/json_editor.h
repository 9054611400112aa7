// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/value_find_bar.h"
#include "shared/text/strict_json.h"

#include <QPlainTextEdit>

class QSyntaxHighlighter;

namespace dynakv::admin {

/// A text editor for JSON with line numbers and folding. The Tab key moves the focus.
class JsonEditor final : public QPlainTextEdit, public ValueFindTarget
{
    Q_OBJECT
public:
    explicit JsonEditor(QWidget *parent = nullptr);

    /// Returns the text as UTF-8, exactly as typed.
    [[nodiscard]] QByteArray json() const;
    /// Replaces the whole text. The user can undo this in one step.
    void replaceText(const QString &text);
    void setWrapping(bool isOn);
    /// Switches between plain text and JSON, which has colours and is checked.
    void setPlain(bool isPlain) { m_isPlain = isPlain; }
    [[nodiscard]] bool isPlain() const { return m_isPlain; }
    [[nodiscard]] std::optional<text::JsonFault> fault() const;
    /// Tints the lines that differ from \a before, until the text changes.
    void markChangesSince(const QByteArray &before);
    /// Marks the line with an error. The first line is 1, and 0 marks none.
    void markFaultyLine(int line);
    void goTo(int line, int column);

    [[nodiscard]] ValueSearch newSearch(const QString &pattern) const override;
    [[nodiscard]] quint32 selectionStart() const override;
    void markMatches(const Matches *matches) override;
    void selectMatch(ValueSearch::Match match) override;

protected:
    bool eventFilter(QObject *watched, QEvent *event) override;
    void paintEvent(QPaintEvent *event) override;
    void resizeEvent(QResizeEvent *event) override;
    void changeEvent(QEvent *event) override;
    void contextMenuEvent(QContextMenuEvent *event) override;
    void insertFromMimeData(const QMimeData *source) override;

private:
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
    bool m_isPlain = false;
    QList<int> m_changedLines;
    const Matches *m_matches = nullptr;
};

} // namespace dynakv::admin
