// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_find_bar.h"

#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/text_label.h"

#include <QApplication>
#include <QKeyEvent>
#include <QLineEdit>
#include <QPainter>
#include <QToolButton>

#include <algorithm>
#include <utility>

namespace dynakv::admin {

constexpr int kPatternLengthMax = 1000;
constexpr int kEditDelayMs = 150;

void paintMatch(QPainter &painter, const QRectF &box, bool isSelected)
{
    QColor tint = tokens().warning;
    tint.setAlpha(isSelected ? 110 : 60);
    painter.fillRect(box, tint);
    if (!isSelected)
        return;
    painter.save();
    painter.setPen(tokens().warning);
    painter.drawRect(box.adjusted(0, 0, -1, -1));
    painter.restore();
}

ValueFindBar::ValueFindBar(QWidget *parent)
    : QFrame(parent)
    , m_field(newField("findField", tr("Find in the value"), this))
    , m_count(named(new TextLabel(this), "findCount", "muted"))
{
    named(this, "findBar", "panelHeader");
    m_field->setMaxLength(kPatternLengthMax);
    m_field->addAction(icon("search", Tone::Muted), QLineEdit::LeadingPosition);
    m_steps = {newTool("findPrevious", {}, tr("Previous match (Shift+F3)"), this),
               newTool("findNext", {}, tr("Next match (F3)"), this)};
    QToolButton *close = newTool("findClose", icon("close"), tr("Close (Esc)"), this);
    fillBox(
        new QHBoxLayout(this), {space::kLarge, space::kSmall, space::kMedium, space::kSmall},
        space::kTiny,
        {{m_field, 2}, gap(space::kTiny), {m_count, 1}, m_steps.first(), m_steps.last(), close});
    m_steps.first()->setArrowType(Qt::UpArrow);
    m_steps.last()->setArrowType(Qt::DownArrow);
    hide();

    connect(m_steps.first(), &QToolButton::clicked, this, [this] { find(-1); });
    connect(m_steps.last(), &QToolButton::clicked, this, [this] { find(1); });
    connect(close, &QToolButton::clicked, this, &ValueFindBar::hideBar);
    m_editTimer.setSingleShot(true);
    m_editTimer.setInterval(kEditDelayMs);
    connect(&m_editTimer, &QTimer::timeout, this, [this] { startSearch(false); });
    connect(&m_sliceTimer, &QTimer::timeout, this, &ValueFindBar::searchSlice);
    connect(m_field, &QLineEdit::textChanged, this, [this] { startSearch(true); });
}

void ValueFindBar::setTarget(ValueFindTarget *target)
{
    if (m_target)
        m_target->markMatches(nullptr);
    m_target = target;
    m_search = {};
    m_origin = 0;
    if (!isHidden())
        startSearch(true);
}

void ValueFindBar::updateAfterEdit()
{
    if (isHidden() || !m_target)
        return;
    m_target->markMatches(nullptr); // Their positions may be wrong after the edit.
    m_search = {};
    m_sliceTimer.stop();
    m_editTimer.start();
}

void ValueFindBar::open()
{
    if (!m_target)
        return;
    if (isHidden()) {
        m_focusBefore = QApplication::focusWidget();
        m_origin = m_target->selectionStart();
        show();
        startSearch(true);
    }
    m_field->setFocus(Qt::ShortcutFocusReason);
    m_field->selectAll();
}

void ValueFindBar::hideBar()
{
    if (isHidden())
        return;
    const bool hadFocus = isAncestorOf(QApplication::focusWidget());
    hide();
    m_sliceTimer.stop();
    m_editTimer.stop();
    m_search = {};
    if (m_target)
        m_target->markMatches(nullptr);
    if (hadFocus && m_focusBefore)
        m_focusBefore->setFocus(Qt::OtherFocusReason);
}

void ValueFindBar::keyPressEvent(QKeyEvent *event)
{
    if (event->key() == Qt::Key_Escape)
        hideBar();
    else if (event->key() == Qt::Key_Return || event->key() == Qt::Key_Enter)
        find(event->modifiers() & Qt::ShiftModifier ? -1 : 1);
    else
        QFrame::keyPressEvent(event);
}

void ValueFindBar::startSearch(bool isSelecting)
{
    m_editTimer.stop();
    m_current = -1;
    m_stepsLeft = 0;
    m_isSelecting = isSelecting;
    m_search = m_target ? m_target->newSearch(m_field->text()) : ValueSearch();
    if (m_target)
        m_target->markMatches(&m_search.matches());
    m_sliceTimer.start(0);
    showCount();
}

void ValueFindBar::searchSlice()
{
    m_search.step();
    const auto &matches = m_search.matches();
    if (m_isSelecting && !matches.empty() &&
        (m_search.isDone() || matches.back().start >= m_origin))
        selectFirstMatch();
    if (m_search.isDone()) {
        m_sliceTimer.stop();
        if (const int steps = std::exchange(m_stepsLeft, 0))
            find(steps);
    }
    if (m_target)
        m_target->markMatches(&matches); // Paints the new matches.
    showCount();
}

void ValueFindBar::selectFirstMatch()
{
    const auto &matches = m_search.matches();
    const auto next = std::ranges::lower_bound(matches, m_origin, {}, &ValueSearch::Match::start);
    m_isSelecting = false;
    selectMatchAt(next == matches.end() ? 0 : next - matches.begin());
}

void ValueFindBar::find(int step)
{
    if (isHidden() || m_field->text().isEmpty())
        return open();
    if (m_editTimer.isActive())
        startSearch(false);
    if (!m_search.isDone()) {
        m_stepsLeft += step;
        return;
    }
    const auto count = static_cast<qsizetype>(m_search.matches().size());
    if (count == 0 || !m_target)
        return;
    if (m_current < 0) { // The text was edited after the last step.
        m_origin = m_target->selectionStart();
        selectFirstMatch();
        step -= step > 0 ? 1 : 0;
    }
    if (step != 0)
        selectMatchAt(((m_current + step) % count + count) % count);
}

void ValueFindBar::selectMatchAt(qsizetype index)
{
    m_current = index;
    const ValueSearch::Match match = m_search.matches()[static_cast<std::size_t>(index)];
    m_origin = match.start;
    m_target->selectMatch(match);
    showCount();
}

void ValueFindBar::showCount()
{
    const auto count = static_cast<qint64>(m_search.matches().size());
    const bool isMore = !m_search.isDone() || m_search.matches().size() >= ValueSearch::kMatchesMax;
    const QString all = displayCount(count) + (isMore ? QStringLiteral("+") : QString());
    m_count->setFullText(m_field->text().isEmpty() ? QString()
                         : count == 0    ? (isMore ? tr("Searching…") : tr("No matches"))
                         : m_current < 0 ? tr("%1 found").arg(all)
                                         : tr("%1 of %2").arg(displayCount(m_current + 1), all));
    setRole(m_count, count == 0 && !isMore ? "bad" : "muted");
    for (QToolButton *tool : m_steps)
        tool->setEnabled(count > 0);
}

} // namespace dynakv::admin
