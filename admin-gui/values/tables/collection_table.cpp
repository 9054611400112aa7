// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/collection_table.h"

#include "admin-gui/values/tables/cell_editor.h"
#include "admin-gui/values/tables/length_chart.h"
#include "admin-gui/values/tables/row_inspector.h"
#include "admin-gui/values/tables/stream_groups.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/row_table.h"
#include "admin-gui/widgets/text_label.h"

#include <QAction>
#include <QClipboard>
#include <QGuiApplication>
#include <QHeaderView>
#include <QKeyEvent>
#include <QScrollBar>
#include <QSplitter>
#include <QToolButton>

#include <algorithm>

namespace dynakv::admin {

using text::Collection;

CollectionTable::CollectionTable(QWidget *parent)
    : QWidget(parent)
    , m_filter(newField("rowFilter", tr("Filter rows"), this))
    , m_count(named(new TextLabel(this), "rowCount", "muted"))
    , m_rows(named(new RowTable(32, this), "collectionRows"))
    , m_fault(named(new Banner(this), "cellFault"))
    , m_inspector(new RowInspector(this))
    , m_split(new QSplitter(this))
    , m_length(new LengthChart(this))
    , m_groups(new StreamGroups(this))
{
    m_filter->setClearButtonEnabled(true);
    m_filter->setMaximumWidth(260);
    m_count->setElideMode(Qt::ElideRight);
    m_fault->hide();
    m_rows->setAccessibleName(tr("Rows"));
    m_rows->setModel(&m_model);
    m_rows->setVerticalScrollMode(QAbstractItemView::ScrollPerItem);
    m_rows->setContextMenuPolicy(Qt::ActionsContextMenu);
    m_rows->horizontalHeader()->setSectionsClickable(true);
    m_rows->setSortingEnabled(true);
    m_rows->installEventFilter(this);
    setFocusProxy(m_rows);
    buildActions();

    m_split->setHandleWidth(1);
    m_split->addWidget(m_rows);
    m_split->addWidget(m_inspector);
    m_split->setCollapsible(0, false);
    m_split->setSizes({3000, 2000});
    fillBox(new QVBoxLayout(this), {}, 0,
            {newBar(), BoxPart(m_split, 1), m_fault, m_groups, m_length});

    connect(m_filter, &QLineEdit::textChanged, this, [this](const QString &text) {
        m_model.setFilter(text);
        if (isPaged())
            Q_EMIT rowsWanted(false);
    });
    connect(m_rows->verticalScrollBar(), &QScrollBar::valueChanged, this,
            &CollectionTable::wantMissingRows);
    connect(m_rows->horizontalHeader(), &QHeaderView::sortIndicatorChanged, this,
            [this](int column, Qt::SortOrder order) {
                if (isPaged() && column != 0) // It has only its own order.
                    m_rows->horizontalHeader()->setSortIndicator(0, order);
                wantMissingRows();
            });
    connect(m_groups, &StreamGroups::backlogChanged, m_length, &LengthChart::setBacklog);
    connect(m_filter, &QLineEdit::returnPressed, m_rows, qOverload<>(&QWidget::setFocus));
    connect(&m_model, &CollectionModel::layoutChanged, this, &CollectionTable::updateControls);
    connect(m_rows->selectionModel(), &QItemSelectionModel::selectionChanged, this, [this] {
        m_written.reset();
        updateControls();
    });
    connect(m_rows, &QAbstractItemView::doubleClicked, this, [this](const QModelIndex &cell) {
        editCell(cell.row(), m_model.partOf(cell.column()));
    });
}

QWidget *CollectionTable::newBar()
{
    auto *bar = setRole(new QFrame(this), "panelHeader");
    auto *tools = fillBox(
        new QHBoxLayout(bar), {space::kMedium, space::kSmall, space::kMedium, space::kSmall},
        space::kTiny, {BoxPart(m_filter, 2), gap(space::kTiny), BoxPart(m_count, 3)});
    QWidget *previous = m_filter;
    for (QAction *action : {m_pause, m_dates, m_add, m_open, m_move, m_delete}) {
        auto *tool = m_tools.emplace_back(new QToolButton(bar));
        tool->setObjectName(action->objectName() + QLatin1String("Button"));
        tool->setDefaultAction(action);
        tools->addWidget(tool);
        setTabOrder(std::exchange(previous, tool), tool);
    }
    setTabOrder(previous, m_rows);
    return bar;
}

/// A narrow table has its inspector below it, and labels only on the buttons that need one most.
void CollectionTable::resizeEvent(QResizeEvent *event)
{
    QWidget::resizeEvent(event);
    m_split->setOrientation(width() >= 640 ? Qt::Horizontal : Qt::Vertical);
    for (QToolButton *tool : m_tools) {
        const bool hasLabel = width() >= (tool->defaultAction() == m_delete ? 520 : 860);
        tool->setToolButtonStyle(hasLabel ? Qt::ToolButtonTextBesideIcon : Qt::ToolButtonIconOnly);
    }
    wantMissingRows();
}

void CollectionTable::buildActions()
{
    const auto add = [this](const char *name, const char *iconName, const auto &run) {
        auto *action = new QAction(icon(iconName), {}, this);
        action->setObjectName(QLatin1String(name));
        connect(action, &QAction::triggered, this, run);
        m_rows->addAction(action);
        return action;
    };
    m_open = add("openRow", "edit", [this] {
        const RowChange row = changeOf(selectedRow());
        const auto typed = m_editor ? m_editor->change() : base::Result<RowChange>(row);
        closeCellEditor();
        Q_EMIT editorRequested(typed ? *typed : row);
    });
    m_copyName = add("copyRowName", "copy", [this] { copy(RowPart::Name); });
    m_copyContent = add("copyRowContent", "copy", [this] { copy(mainPart()); });
    m_add = add("addRow", "add", [this] {
        Q_EMIT editorRequested({m_key, collection(), kNoRow, Collection::Entry()});
    });
    m_delete = add("deleteRow", "delete", [this] {
        Q_EMIT deletionRequested({m_key, collection(), m_model.positionOf(selectedRow())});
    });
    m_move = add("moveRow", "move", [this] {
        Q_EMIT moveRequested({m_key, collection(), m_model.positionOf(selectedRow())});
    });
    m_pause = add("pauseRows", "pause", [this] { resume(); });
    m_dates = add("showDates", "expiry", [this](bool isOn) { m_model.setShowsDates(isOn); });
    m_move->setText(tr("Move row to a list…"));
    m_move->setIconText(tr("Move"));
    m_pause->setText(tr("Pause"));
    m_pause->setToolTip(tr("Pause: keep the rows as they are now"));
    m_pause->setCheckable(true);
    m_dates->setText(tr("Dates"));
    m_dates->setToolTip(tr("Show times as dates"));
    m_dates->setCheckable(true);
    m_add->setText(tr("Add row…"));
    m_add->setIconText(tr("Add"));
    m_add->setToolTip(tr("Add a row (Insert)"));
    m_open->setToolTip(tr("Open the row in the editor. Enter or a double click edits one cell."));
    m_delete->setText(tr("Delete row…"));
    m_delete->setIconText(tr("Delete row"));
    m_delete->setToolTip(tr("Delete the row (Delete)"));
}

void CollectionTable::showCollection(const QByteArray &key, SharedCollection collection)
{
    leaveCellEditor();
    m_model.reset(std::move(collection));
    beginCollection(key);
}

void CollectionTable::showPaged(const QByteArray &key, Collection::Kind kind)
{
    leaveCellEditor();
    m_model.resetPaged(kind);
    beginCollection(key);
    Q_EMIT rowsWanted(false);
}

void CollectionTable::beginCollection(const QByteArray &key)
{
    m_key = key;
    m_written.reset();
    m_held.reset();
    m_searchedRows.reset();
    m_pagedBytes = 0;
    m_pause->setChecked(false);
    m_filter->clear();
    const auto kind = collection() ? collection()->kind : Collection::Kind::Hash;
    m_length->follow(kind == Collection::Kind::Hash || kind == Collection::Kind::Set ? QByteArray()
                                                                                     : key);
    if (!isPaged())
        m_length->setLength(length());
    m_groups->clear();
    m_inspector->hide();
    arrangeColumns();
    updateControls();
}

bool CollectionTable::isPaused() const
{
    return m_pause->isChecked();
}

QString CollectionTable::filter() const
{
    return m_filter->text();
}

std::pair<qint64, qint64> CollectionTable::ranksInSight() const
{
    if (m_model.rowCount() == 0)
        return {};
    const int top = std::clamp(m_rows->verticalScrollBar()->value(), 0, m_model.rowCount() - 1);
    const int rows = m_rows->viewport()->height() / m_rows->rowHeight(top) + 1;
    return std::minmax(
        {m_model.rankOf(top), m_model.rankOf(std::min(top + rows, m_model.rowCount() - 1))});
}

void CollectionTable::wantMissingRows()
{
    if (!isPaged() || m_model.rowCount() == 0 || !filter().isEmpty())
        return;
    const int top = std::min(m_rows->verticalScrollBar()->value(), m_model.rowCount() - 1);
    const int bottom = m_rows->rowAt(m_rows->viewport()->height() - 1);
    if (m_model.positionOf(top) == kNoRow ||
        m_model.positionOf(bottom < 0 ? m_model.rowCount() - 1 : bottom) == kNoRow)
        Q_EMIT rowsWanted(false);
}

void CollectionTable::showLength(qint64 length)
{
    m_length->setLength(length);
}

void CollectionTable::outdate()
{
    Q_EMIT rowsWanted(true);
}

void CollectionTable::resume()
{
    if (isPaused())
        updateControls();
    else if (isPaged())
        outdate();
    else
        showUpdate(m_held ? std::exchange(m_held, {}) : collection());
}

void CollectionTable::arrangeColumns()
{
    QHeaderView &header = *m_rows->horizontalHeader();
    header.setSortIndicator(0, Qt::AscendingOrder);
    const int digit = fontMetrics().horizontalAdvance(QLatin1Char('0'));
    for (int column = 0; column < m_model.columnCount(); ++column) {
        const RowPart part = m_model.partOf(column);
        const bool isText = part == textPartOf(collection()->kind);
        header.setSectionResizeMode(column,
                                    isText ? QHeaderView::Stretch : QHeaderView::Interactive);
        if (!isText)
            header.resizeSection(column, space::kHuge + digit * (part == RowPart::Rank ? 7 : 17));
    }
}

void CollectionTable::showUpdate(SharedCollection collection)
{
    m_length->setLength(std::ssize(collection->entries));
    if (isPaused())
        m_held = std::move(collection);
    else
        keepPlace([&] { m_model.update(std::move(collection)); });
}

void CollectionTable::showRows(const client::Rows &rows, bool areMatches)
{
    m_pagedBytes = rows.bytes;
    m_searchedRows = areMatches ? rows.next : std::nullopt;
    m_length->setLength(rows.count);
    keepPlace([&] { m_model.update(rows, areMatches); });
}

void CollectionTable::keepPlace(const std::function<void()> &update)
{
    QScrollBar &bar = *m_rows->verticalScrollBar();
    const int top = bar.value();
    const int current = m_rows->currentIndex().row();
    const bool isEditorInSight = m_editor && !m_editor->visibleRegion().isEmpty();
    std::vector<std::pair<int, QPersistentModelIndex>> inSight;
    for (int row = top; top > 0 && row < std::min(top + bar.pageStep(), m_model.rowCount()); ++row)
        inSight.emplace_back(row, m_model.index(row, 0));
    update();
    m_rows->doItemsLayout();

    // The view follows most of its rows, and not the one whose new score takes it far away.
    std::vector<int> shifts;
    for (const auto &[row, cell] : inSight)
        if (cell.isValid())
            shifts.push_back(cell.row() - row);
    std::ranges::sort(shifts);
    if (current >= 0 && !m_rows->currentIndex().isValid())
        m_rows->selectionModel()->setCurrentIndex(
            m_model.index(std::min(current, m_model.rowCount() - 1), 0),
            QItemSelectionModel::NoUpdate);
    bar.setValue(top + (shifts.empty() ? 0 : shifts[shifts.size() / 2]));
    if (m_editor && isEditorInSight)
        m_rows->scrollTo(m_editedCell);
    selectWritten();
}

void CollectionTable::selectResultOf(const RowChange &change)
{
    const Collection::Entry *const seen = change.seenEntry();
    if (change.key == m_key && isPaused()) // The user wants to see their own change.
        m_pause->trigger();
    const bool isInPlace = seen && change.seen->kind == Collection::Kind::List;
    if (change.key != m_key || !change.entry || isInPlace ||
        (seen && seen->name == change.entry->name))
        return;
    m_written = change;
    selectWritten();
}

void CollectionTable::selectWritten()
{
    if (!m_written || m_editor || collection() == m_written->seen)
        return;
    int found = kNoRow;
    for (int position = 0; const Collection::Entry &entry : collection()->entries) {
        if (entry.name == m_written->entry->name && (found == kNoRow || !m_written->isAtHead))
            found = position;
        ++position;
    }
    if (found == kNoRow)
        return;
    m_written.reset();
    if (m_model.rowOf(found) == kNoRow)
        m_filter->clear();
    m_rows->selectRow(m_model.rowOf(found));
    m_rows->scrollTo(m_rows->currentIndex());
}

void CollectionTable::setReadOnly(const QString &whyNot)
{
    m_whyReadOnly = whyNot;
    updateControls();
}

void CollectionTable::focusFilter()
{
    m_filter->setFocus();
    m_filter->selectAll();
}

void CollectionTable::updateControls()
{
    const bool mayWrite =
        collection() && m_whyReadOnly.isEmpty() && collection()->kind != Collection::Kind::Stream;
    const int row = selectedRow();
    if (m_editor && (!m_editedCell.isValid() || m_editedCell.row() != row))
        leaveCellEditor();
    m_add->setEnabled(mayWrite);
    m_delete->setEnabled(mayWrite && row != kNoRow);
    m_open->setText(mayWrite ? tr("Edit row…") : tr("View row…"));
    m_open->setIconText(mayWrite ? tr("Edit") : tr("View"));
    for (QAction *action : {m_open, m_copyName, m_copyContent})
        action->setEnabled(row != kNoRow);
    m_inspector->showRow(row == kNoRow ? nullptr : &m_model.entryOf(row),
                         collection() ? collection()->kind : Collection::Kind::Hash);
    if (!collection())
        return;
    const Collection::Kind kind = collection()->kind;
    m_move->setEnabled(mayWrite && row != kNoRow && kind != Collection::Kind::Hash);
    for (QToolButton *tool : m_tools) {
        const QAction *const action = tool->defaultAction();
        tool->setVisible(action == m_dates ? timePartOf(kind).has_value()
                         : action == m_move && kind == Collection::Kind::Hash
                             ? false
                             : action == m_pause || kind != Collection::Kind::Stream);
    }
    m_open->setVisible(kind != Collection::Kind::Stream);
    m_copyName->setText(tr("Copy %1").arg(titleOf(RowPart::Name, kind).toLower()));
    m_copyContent->setText(tr("Copy %1").arg(titleOf(mainPart(), kind).toLower()));
    m_copyContent->setVisible(mainPart() != RowPart::Name);
    QString count = displayRowCount(length(), kind);
    if (!m_filter->text().isEmpty())
        count = tr("%1 of %2").arg(displayCount(m_model.rowCount()), count);
    QStringList parts{count};
    if (m_searchedRows)
        parts += tr("%1 searched").arg(displayCount(*m_searchedRows));
    if (isPaused())
        parts += tr("Paused");
    if (!m_whyReadOnly.isEmpty() && kind != Collection::Kind::Stream)
        parts += m_whyReadOnly;
    m_count->setFullText(parts.join(QStringLiteral("  ·  ")));
}

int CollectionTable::selectedRow() const
{
    const QModelIndexList cells = m_rows->selectionModel()->selectedIndexes();
    return cells.isEmpty() || m_model.positionOf(cells.first().row()) == kNoRow
               ? kNoRow
               : cells.first().row();
}

RowChange CollectionTable::changeOf(int row) const
{
    return {m_key, collection(), m_model.positionOf(row), m_model.entryOf(row)};
}

/// Returns the part that Enter edits.
RowPart CollectionTable::mainPart() const
{
    return m_model.partOf(m_model.columnCount() - 1);
}

void CollectionTable::copy(RowPart part) const
{
    const QByteArray bytes = bytesOf(m_model.entryOf(selectedRow()), part);
    const bool isText = bytes.isValidUtf8() && !bytes.contains('\0');
    QGuiApplication::clipboard()->setText(isText ? QString::fromUtf8(bytes) : displayKey(bytes));
}

bool CollectionTable::eventFilter(QObject *, QEvent *event)
{
    if (event->type() != QEvent::KeyPress && event->type() != QEvent::ShortcutOverride)
        return false;
    const auto &press = *static_cast<QKeyEvent *>(event);
    const bool isPlain = (press.modifiers() & ~Qt::KeypadModifier) == Qt::NoModifier;
    const int key = isPlain ? press.key() : 0;
    const bool isEdit = key == Qt::Key_Return || key == Qt::Key_Enter || key == Qt::Key_F2;
    const bool isCopy = press.matches(QKeySequence::Copy);
    if (!isEdit && !isCopy && key != Qt::Key_Insert && key != Qt::Key_Delete)
        return false;
    event->accept(); // Here, these keys mean the row and not the whole key.
    if (event->type() == QEvent::ShortcutOverride)
        return true;
    if (key == Qt::Key_Insert)
        m_add->trigger();
    else if (key == Qt::Key_Delete)
        m_delete->trigger();
    else if (selectedRow() != kNoRow && isEdit)
        editCell(selectedRow(), mainPart());
    else if (selectedRow() != kNoRow)
        copy(textPartOf(collection()->kind));
    return true;
}

} // namespace dynakv::admin
