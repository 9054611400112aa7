// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_view.h"

#include "admin-gui/widgets/tokens.h"

#include <QAbstractItemView>
#include <QHeaderView>
#include <QKeyEvent>
#include <QMap>
#include <QScrollBar>
#include <QStyleOptionHeader>

#include <tuple>
#include <utility>

namespace dynakv::admin {

KeyView::KeyView(KeyRows &rows, QAbstractItemView *widget, QHeaderView *header)
    : QObject(widget)
    , m_rows(rows)
    , m_widget(widget)
    , m_header(header)
    , m_headerViewport(header->viewport())
{
    // When the row of the open key is removed, Qt makes another row the current one. That key must
    // not open. Connect before setModel(), so that the flag is set before the selection changes.
    connect(&m_rows, &KeyRows::rowsAboutToBeRemoved, this, [this] { m_isMovedByProgram = true; });
    connect(&m_rows, &KeyRows::modelAboutToBeReset, this, [this] { m_isMovedByProgram = true; });
    m_widget->setAccessibleName(tr("Keys"));
    m_widget->setModel(&m_rows);
    m_widget->setTextElideMode(Qt::ElideMiddle);
    m_widget->setVerticalScrollMode(QAbstractItemView::ScrollPerItem);
    m_widget->setHorizontalScrollBarPolicy(Qt::ScrollBarAlwaysOff);
    m_widget->installEventFilter(this);
    m_widget->viewport()->installEventFilter(this);
    m_widget->setSelectionMode(QAbstractItemView::ExtendedSelection);
    setUpHeader();
    connect(m_widget->selectionModel(), &QItemSelectionModel::currentRowChanged, this, [this] {
        if (!m_isMovedByProgram && !m_isSelecting)
            openCurrent();
    });
    connect(m_widget->selectionModel(), &QItemSelectionModel::selectionChanged, this,
            [this] { m_isAllSelected &= m_isMovedByProgram; });
    const auto settled = [this] {
        m_isMovedByProgram = false;
        updateCurrentRow();
    };
    connect(&m_rows, &KeyRows::rowsRemoved, this, settled);
    connect(&m_rows, &KeyRows::rowsInserted, this, &KeyView::updateCurrentRow);
    connect(&m_rows, &KeyRows::progressed, this, &KeyView::scrollToRevealed);
    connect(&m_rows, &KeyRows::progressed, this, &KeyView::goToEnd, Qt::QueuedConnection);
    connect(&m_rows, &KeyRows::modelReset, this, [this, settled] {
        m_isGoingToEnd = m_isSelecting = m_isAllSelected = false;
        settled();
    });
    // When the user scrolls, the list must not jump to a key that appears later.
    connect(m_widget->verticalScrollBar(), &QScrollBar::actionTriggered, this,
            &KeyView::stopReveal);
    connect(&m_rows, &KeyRows::dataChanged, this,
            [this](const QModelIndex &first, const QModelIndex &last) {
                const QModelIndex current = m_widget->currentIndex();
                if (!current.isValid() ||
                    (first.parent() == current.parent() && first.row() <= current.row() &&
                     current.row() <= last.row()))
                    updateCurrentRow();
            });
}

void KeyView::setUpHeader()
{
    m_header->setSectionResizeMode(QHeaderView::Interactive);
    m_header->setStretchLastSection(true);
    m_header->setMinimumSectionSize(48);
    m_header->setSectionsClickable(true);
    // A table would select the whole column.
    disconnect(m_header, &QHeaderView::sectionPressed, m_widget, nullptr);
    disconnect(m_header, &QHeaderView::sectionEntered, m_widget, nullptr);
    m_header->viewport()->installEventFilter(this);
    connect(m_header, &QHeaderView::sectionClicked, this, &KeyView::sortRequested);
    connect(m_header, &QHeaderView::sectionResized, this, [this] {
        m_hasOwnWidths |= m_isHeaderPressed;
        if (m_hasOwnWidths)
            m_widget->setHorizontalScrollBarPolicy(Qt::ScrollBarAsNeeded);
    });
}

void KeyView::fitColumns(int width)
{
    if (m_hasOwnWidths || m_isHeaderPressed)
        return m_header->setSectionHidden(KeyRows::ExpiresColumn, !m_rows.hasExpiringKeys());
    const bool isNarrow = width < 380;
    // The last number is the width that must be left for keys and values. The expiry takes its
    // space from them, so that no other column vanishes when a key expires.
    const std::tuple<KeyRows::Column, const char *, int> columns[] = {
        {KeyRows::UpdatedColumn, "59 min ago", 380},
        {KeyRows::SizeColumn, "1023.9 KiB", 500},
        {KeyRows::ExpiresColumn, "23 h 59 min", m_rows.hasExpiringKeys() ? 280 : width}};
    for (const auto &[column, widestText, keyWidthMin] : columns) {
        const int needed = std::max(
            titleWidth(column),
            m_widget->fontMetrics().horizontalAdvance(QLatin1String(widestText)) + space::kHuge);
        const bool isSorted =
            m_header->isSortIndicatorShown() && m_header->sortIndicatorSection() == column;
        const bool fits = isSorted || width - needed >= keyWidthMin;
        m_header->setSectionHidden(column, !fits);
        m_header->resizeSection(column, needed);
        width -= fits ? needed : 0;
    }
    m_header->setSectionHidden(KeyRows::ValueColumn, isNarrow || width < 340);
    // The last section takes the rest, so it would lose the width of the scroll bar.
    width -= m_widget->verticalScrollBar()->sizeHint().width();
    const int valueWidth = std::max(width * 2 / 5, titleWidth(KeyRows::ValueColumn));
    const bool hasValues = !m_header->isSectionHidden(KeyRows::ValueColumn);
    m_header->resizeSection(KeyRows::KeyColumn, width - (hasValues ? valueWidth : 0));
    m_header->resizeSection(KeyRows::ValueColumn, valueWidth);
}

/// Returns the width that the title of \a column needs. The header does not say it for a hidden
/// column.
int KeyView::titleWidth(int column) const
{
    QStyleOptionHeader option;
    option.initFrom(m_header);
    QFont bold = m_header->font();
    bold.setBold(true);
    option.fontMetrics = QFontMetrics(bold);
    option.text = m_rows.headerData(column, Qt::Horizontal, Qt::DisplayRole).toString();
    if (m_header->isSortIndicatorShown())
        option.sortIndicator = QStyleOptionHeader::SortDown;
    return m_header->style()
        ->sizeFromContents(QStyle::CT_HeaderSection, &option, {}, m_header)
        .width();
}

void KeyView::refresh()
{
    m_widget->viewport()->update(); // Texts such as "5 min ago" are out of date.
    QModelIndexList visible;
    QModelIndex index = m_widget->indexAt({0, 0});
    while (index.isValid()) {
        visible.append(index);
        index = m_widget->indexAt({0, m_widget->visualRect(index).bottom() + 1});
        if (m_widget->visualRect(index).top() >= m_widget->viewport()->height())
            break;
    }
    m_rows.refreshVisible(visible);
}

QByteArray KeyView::currentKey() const
{
    return m_widget->currentIndex().data(KeyRows::KeyRole).toByteArray();
}

void KeyView::openCurrent()
{
    m_isOpenPending = m_rows.isPlaceholder(m_widget->currentIndex());
    if (const QByteArray key = currentKey(); !key.isEmpty())
        Q_EMIT keyChosen(key);
    else // Qt does not select a folder when the view gets the focus.
        m_widget->selectionModel()->select(m_widget->currentIndex(),
                                           QItemSelectionModel::ClearAndSelect |
                                               QItemSelectionModel::Rows);
}

/// Moves the current row back to the open key after the rows have changed.
void KeyView::updateCurrentRow()
{
    const QModelIndex current = m_widget->currentIndex();
    const bool isOnFolder =
        current.isValid() && currentKey().isEmpty() && !m_rows.isPlaceholder(current);
    if (m_isAllSelected)
        selectAll();
    else if (m_isOpenPending)
        openCurrent();
    else if (!isOnFolder && !m_isSelecting && !hasSeveral())
        markOpen(m_open);
}

bool KeyView::hasSeveral() const
{
    const QItemSelection selected = m_widget->selectionModel()->selection();
    return selected.size() > 1 || selected.value(0).height() > 1;
}

void KeyView::selectAll()
{
    m_widget->selectAll();
    m_isAllSelected = hasSeveral();
}

void KeyView::markOpen(const QByteArray &key)
{
    m_open = key;
    m_isOpenPending = false;
    if (key != m_revealPending)
        m_revealPending.clear();
    const QModelIndex index = key.isEmpty() ? QModelIndex() : m_rows.indexOf(key);
    const QModelIndex current = m_widget->currentIndex();
    QItemSelectionModel *selection = m_widget->selectionModel();
    const bool isMarked = index.isValid() && index.row() == current.row() &&
                          index.parent() == current.parent() && selection->isSelected(index);
    // A row without a key stays current: a folder, or a placeholder that may be the open key.
    const bool mayStay = !index.isValid() && current.isValid() && currentKey().isEmpty();
    if (isMarked || mayStay)
        return;
    m_isMovedByProgram = true;
    m_isAllSelected = false;
    m_widget->setAutoScroll(false);
    selection->setCurrentIndex(index,
                               QItemSelectionModel::ClearAndSelect | QItemSelectionModel::Rows);
    m_widget->setAutoScroll(true);
    m_isMovedByProgram = false;
}

void KeyView::reveal(const QByteArray &key)
{
    m_revealPending = key;
    m_rows.refreshAround(key);
    markOpen(key);
    scrollToRevealed();
}

void KeyView::scrollToRevealed()
{
    if (m_revealPending.isEmpty())
        return;
    const QModelIndex index = m_rows.indexTowards(m_revealPending);
    if (index.data(KeyRows::KeyRole).toByteArray() == m_revealPending) {
        markOpen(std::exchange(m_revealPending, {})); // The user may have been on a folder.
        m_widget->scrollTo(index);
    } else if (index.isValid()) {
        Q_EMIT folderReached(index);
    }
}

void KeyView::stopReveal()
{
    m_revealPending.clear();
    m_isGoingToEnd = false;
}

/// Loads one page after the other, and then goes to the last row.
void KeyView::goToEnd()
{
    if (!m_isGoingToEnd)
        return;
    QModelIndex last;
    while (const int count = m_rows.rowCount(last))
        last = m_rows.index(count - 1, 0, last);
    m_widget->scrollToBottom(); // A folder loads its next page when its end is visible.
    m_rows.fetchMore({});
    m_isGoingToEnd = m_rows.isLoading() || !last.flags().testFlag(Qt::ItemIsEnabled);
    if (!m_isGoingToEnd)
        m_widget->selectionModel()->setCurrentIndex(last, QItemSelectionModel::ClearAndSelect |
                                                              QItemSelectionModel::Rows);
}

std::vector<KeyRange> KeyView::selection() const
{
    if (const auto all = m_isAllSelected ? m_rows.rangeIfPartial() : std::nullopt)
        return std::vector(all->count > 0 ? 1U : 0U, *all);
    QMap<QByteArray, KeyRange> sorted;
    for (const QItemSelectionRange &rows : m_widget->selectionModel()->selection())
        for (int row = rows.top(); row <= rows.bottom(); ++row) {
            const auto range =
                m_rows.index(row, 0, rows.parent()).data(KeyRows::RangeRole).value<KeyRange>();
            if (m_widget->selectionModel()->isSelected(rows.parent()))
                break;
            if (range.name.isEmpty())
                return {};
            if (range.isFolder() || !sorted.contains(range.name))
                sorted[range.name] = range;
        }
    std::vector<KeyRange> ranges;
    for (const KeyRange &range : sorted)
        if (ranges.empty() || !ranges.back().isFolder() ||
            !range.name.startsWith(ranges.back().name))
            ranges.push_back(range);
    return ranges;
}

QString KeyView::summary() const
{
    if (!hasSeveral())
        return m_rows.summary();
    const std::vector<KeyRange> ranges = selection();
    return !ranges.empty()   ? tr("Selected: %1").arg(displayRanges(ranges))
           : m_isAllSelected ? tr("Not all matches are loaded. Press End, then select all.")
                             : tr("Some keys are not loaded. Select fewer, or all.");
}

void KeyView::handleClick(const QPoint &at)
{
    constexpr int iconEnd = 30; // With the padding of the cell.
    const QModelIndex index = m_widget->indexAt(at);
    const QByteArray key = index.data(KeyRows::KeyRole).toByteArray();
    const QByteArray iconName = index.data(KeyRows::IconRole).toByteArray();
    const int x = at.x() - m_widget->visualRect(index).left();
    if (index.column() == KeyRows::ExpiresColumn && !index.data().toString().isEmpty())
        Q_EMIT editRequested(key, Part::Expiry);
    else if (index.column() == KeyRows::KeyColumn && x >= 0 && x < iconEnd &&
             (iconName == "type-true" || iconName == "type-false"))
        Q_EMIT editRequested(key, Part::Switch);
}

bool KeyView::eventFilter(QObject *watched, QEvent *event)
{
    if (watched == m_headerViewport) {
        if (event->type() == QEvent::MouseButtonPress ||
            event->type() == QEvent::MouseButtonRelease)
            m_isHeaderPressed = event->type() == QEvent::MouseButtonPress;
        return false;
    }
    if (event->type() == QEvent::MouseButtonRelease && watched == m_widget->viewport() &&
        !m_isSelecting && !hasSeveral())
        handleClick(static_cast<QMouseEvent *>(event)->pos());
    // Qt would go to the first row, and so open it, when a dialog closes.
    if (event->type() == QEvent::FocusIn && !m_widget->currentIndex().isValid())
        return static_cast<QFocusEvent *>(event)->reason() == Qt::ActiveWindowFocusReason;
    if (event->type() == QEvent::MouseButtonPress) {
        const auto &click = *static_cast<QMouseEvent *>(event);
        m_isSelecting = click.button() == Qt::RightButton || click.modifiers() != Qt::NoModifier;
        if (!m_isSelecting && currentKey() != m_open &&
            m_widget->indexAt(click.pos()) == m_widget->currentIndex())
            openCurrent(); // The row became the current one without opening.
        m_isGoingToEnd = false;
    }
    if (event->type() != QEvent::KeyPress)
        return false;
    const auto &press = *static_cast<QKeyEvent *>(event);
    const bool isKey = !currentKey().isEmpty() || m_rows.isPlaceholder(m_widget->currentIndex());
    m_isSelecting = press.modifiers().testFlag(Qt::ShiftModifier);
    m_isGoingToEnd = press.key() == Qt::Key_End && !m_isSelecting;
    if (m_isGoingToEnd)
        goToEnd();
    else if (press.key() == Qt::Key_Delete)
        Q_EMIT deleteRequested();
    else if (press.matches(QKeySequence::SelectAll))
        selectAll();
    else if (press.matches(QKeySequence::Copy))
        Q_EMIT copyRequested();
    else if ((press.key() == Qt::Key_Return || press.key() == Qt::Key_Enter) && isKey) {
        openCurrent();
        Q_EMIT editRequested(currentKey(), Part::Text);
    } else
        return false;
    return true;
}

} // namespace dynakv::admin
