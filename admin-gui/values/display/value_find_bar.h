// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/display/value_search.h"

#include <QFrame>
#include <QPointer>
#include <QTimer>

class QLineEdit;
class QPainter;
class QRectF;
class QToolButton;

namespace dynakv::admin {

class TextLabel;

/// Interface for a view that the find bar can search. Positions are in the unit of newSearch().
class ValueFindTarget
{
public:
    using Matches = ValueSearch::Matches;

    virtual ~ValueFindTarget() = default;
    /// Returns a search in the text of the view. It is invalid after the next change of the text.
    [[nodiscard]] virtual ValueSearch newSearch(const QString &pattern) const = 0;
    /// Returns where the selection begins. The next match is the one at or after this place.
    [[nodiscard]] virtual quint32 selectionStart() const = 0;
    /// Marks the matches. Borrows them until the next call. More matches may be added until then.
    virtual void markMatches(const Matches *matches) = 0;
    /// Selects a match and scrolls to it.
    virtual void selectMatch(ValueSearch::Match match) = 0;

protected:
    ValueFindTarget() = default;
    Q_DISABLE_COPY_MOVE(ValueFindTarget)
};

/// Tints a match over its text. The selected match also gets an outline.
void paintMatch(QPainter &painter, const QRectF &box, bool isSelected);

/// The bar to find text in the value. Searches in slices, so that the window stays responsive.
class ValueFindBar final : public QFrame
{
    Q_OBJECT
public:
    explicit ValueFindBar(QWidget *parent = nullptr);

    /// Sets the view to search, which must outlive the bar. Null means that there is no text.
    void setTarget(ValueFindTarget *target);
    [[nodiscard]] bool hasTarget() const { return m_target != nullptr; }
    /// Updates the matches soon, because the text of the target was edited.
    void updateAfterEdit();
    /// Shows the bar and moves the focus to its field.
    void open();
    /// Goes to the next match, or to the previous one if \a step is -1. Opens the bar if necessary.
    void find(int step);
    /// Hides the bar and returns the focus to the previous widget.
    void hideBar();

protected:
    void keyPressEvent(QKeyEvent *event) override;

private:
    /// Starts a new search. With \a isSelecting, selects the first match at or after m_origin.
    void startSearch(bool isSelecting);
    void searchSlice();
    void selectFirstMatch();
    void selectMatchAt(qsizetype index);
    void showCount();

    ValueFindTarget *m_target = nullptr;
    QLineEdit *m_field;
    TextLabel *m_count;
    QList<QToolButton *> m_steps;
    QPointer<QWidget> m_focusBefore;
    QTimer m_sliceTimer;
    QTimer m_editTimer;
    ValueSearch m_search;
    qsizetype m_current = -1;   ///< Number of the selected match, or -1 for none.
    quint32 m_origin = 0;       ///< Position from which the search selects the first match.
    bool m_isSelecting = false; ///< The search still has to select that match.
    int m_stepsLeft = 0;        ///< Steps to the next matches after the search has finished.
};

} // namespace dynakv::admin
