// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/collection_table.h"

#include "admin-gui/values/tables/cell_editor.h"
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

    auto *bar = setRole(new QFrame(this), "panelHeader");
    auto *tools = fillBox(
        new QHBoxLayout(bar), {space::kMedium, space::kSmall, space::kMedium, space::kSmall},
        space::kTiny, {BoxPart(m_filter, 1), gap(space::kTiny), BoxPart(m_count, 1)});
    QWidget *previous = m_filter;
    for (QAction *action : {m_add, m_open, m_delete}) {
        auto *tool = new QToolButton(bar);
        tool->setObjectName(action->objectName() + QLatin1String("Button"));
        tool->setDefaultAction(action);
        tool->setToolButtonStyle(Qt::ToolButtonTextBesideIcon);
        tools->addWidget(tool);
        setTabOrder(std::exchange(previous, tool), tool);
    }
    setTabOrder(previous, m_rows);
    fillBox(new QVBoxLayout(this), {}, 0, {bar, BoxPart(m_rows, 1), m_fault});

    connect(m_filter, &QLineEdit::textChanged, &m_model, &CollectionModel::setFilter);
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
    m_add->setText(tr("Add row…"));
    m_add->setIconText(tr("Add"));
    m_add->setToolTip(tr("Add a row (Insert)"));
    m_open->setToolTip(tr("Open the row in the editor. Enter or a double click edits one cell."));
    m_delete->setText(tr("Delete row…"));
    m_delete->setIconText(tr("Delete"));
    m_delete->setToolTip(tr("Delete the row (Delete)"));
}

void CollectionTable::showCollection(const QByteArray &key, SharedCollection collection)
{
    leaveCellEditor();
    m_key = key;
    m_written.reset();
    m_model.reset(std::move(collection));
    m_filter->clear();
    arrangeColumns();
    updateControls();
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
    QScrollBar &bar = *m_rows->verticalScrollBar();
    const int top = bar.value();
    const int current = m_rows->currentIndex().row();
    const bool isEditorInSight = m_editor && !m_editor->visibleRegion().isEmpty();
    std::vector<std::pair<int, QPersistentModelIndex>> inSight;
    for (int row = top; top > 0 && row < std::min(top + bar.pageStep(), m_model.rowCount()); ++row)
        inSight.emplace_back(row, m_model.index(row, 0));
    m_model.update(std::move(collection));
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
    const bool mayWrite = collection() && m_whyReadOnly.isEmpty();
    const int row = selectedRow();
    if (m_editor && (!m_editedCell.isValid() || m_editedCell.row() != row))
        leaveCellEditor();
    m_add->setEnabled(mayWrite);
    m_delete->setEnabled(mayWrite && row != kNoRow);
    m_open->setText(mayWrite ? tr("Edit row…") : tr("View row…"));
    m_open->setIconText(mayWrite ? tr("Edit") : tr("View"));
    for (QAction *action : {m_open, m_copyName, m_copyContent})
        action->setEnabled(row != kNoRow);
    if (!collection())
        return;
    const Collection::Kind kind = collection()->kind;
    m_copyName->setText(tr("Copy %1").arg(titleOf(RowPart::Name, kind).toLower()));
    m_copyContent->setText(tr("Copy %1").arg(titleOf(mainPart(), kind).toLower()));
    m_copyContent->setVisible(mainPart() != RowPart::Name);
    QString count = displayRowCount(std::ssize(collection()->entries), kind);
    if (!m_filter->text().isEmpty())
        count = tr("%1 of %2").arg(displayCount(m_model.rowCount()), count);
    m_count->setFullText(mayWrite ? count : tr("%1  ·  %2").arg(count, m_whyReadOnly));
}

int CollectionTable::selectedRow() const
{
    const QModelIndexList cells = m_rows->selectionModel()->selectedIndexes();
    return cells.isEmpty() ? kNoRow : cells.first().row();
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
