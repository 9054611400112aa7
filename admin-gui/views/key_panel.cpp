// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/views/key_panel.h"

#include "admin-gui/models/display_text.h"
#include "admin-gui/views/folder_choice.h"
#include "admin-gui/views/key_delegate.h"
#include "admin-gui/views/key_tree.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/empty_state.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/row_table.h"
#include "shared/base/api/cluster_status.h"

#include <QHeaderView>
#include <QKeyEvent>
#include <QLabel>
#include <QLineEdit>
#include <QPushButton>
#include <QStackedWidget>

#include <utility>

namespace dynakv::admin {

constexpr int kFilterDelayMs = 200;
constexpr int kRefreshMs = 4000;
constexpr int kKeyRowHeight = 28;

KeyPanel::KeyPanel(KeySource &source, QWidget *parent)
    : QWidget(parent)
    , m_source(source)
    , m_listRows(source)
    , m_folders(source)
    , m_sorted(source)
    , m_filter(newField("keyFilter", tr("Find keys (* matches any text)"), this))
    , m_choice(new FolderChoice(this))
    , m_add(named(new QPushButton(icon("add", Tone::OnAccent), tr("New"), this), "newKeyButton",
                  "primary"))
    , m_searchAll(named(new QPushButton(tr("Search &in names"), this), "searchAll", "link"))
    , m_searchValues(named(new QPushButton(tr("Search in v&alues"), this), "searchValues", "link"))
    , m_endSort(named(new QPushButton(tr("S&top sorting"), this), "endSort", "link"))
    , m_outage(named(new Banner(this), "outageNotice"))
    , m_tree(named(new KeyTree(m_folders, kKeyRowHeight, this), "keyTree"))
    , m_empty(new EmptyState(this))
    , m_stack(new QStackedWidget(this))
    , m_footer(named(newHelpLabel({}, this), "keyFooter", "muted"))
{
    setObjectName(QStringLiteral("keyPanel"));
    setAttribute(Qt::WA_StyledBackground);
    auto *table = named(new RowTable(kKeyRowHeight, this), "keyTable");
    table->setItemDelegate(new KeyDelegate(table));
    m_listView = addView(m_listRows, table, table->horizontalHeader());
    m_treeView = addView(m_folders, m_tree, m_tree->header());
    auto *sorted = named(new RowTable(kKeyRowHeight, this), "sortedTable");
    sorted->setItemDelegate(new KeyDelegate(sorted));
    m_sortedHeader = sorted->horizontalHeader();
    m_sortedHeader->setSortIndicatorShown(true);
    m_sortedView = addView(m_sorted, sorted, m_sortedHeader);
    m_shown = m_choice->hasFolders() ? m_treeView : m_listView;
    buildFilter();
    buildLayout();

    connect(m_treeView, &KeyView::folderReached, m_tree, &KeyTree::expand);
    connect(m_tree, &KeyTree::collapsed, m_treeView, &KeyView::stopReveal);
    connect(m_tree, &KeyTree::listRequested, this, &KeyPanel::showAsList);
    connect(m_searchAll, &QPushButton::clicked, this, [this] { search(false); });
    connect(m_searchValues, &QPushButton::clicked, this, [this] { search(true); });
    connect(m_endSort, &QPushButton::clicked, this, &KeyPanel::endSort);
    connect(m_choice, &FolderChoice::changed, this, &KeyPanel::changeView);
    connect(m_add, &QPushButton::clicked, this, [this] { Q_EMIT newKeyRequested(prefix()); });
    connect(m_empty, &EmptyState::actionTriggered, this, [this] {
        if (!m_failure.isEmpty())
            reload();
        else if (!m_deletedKey.isEmpty())
            Q_EMIT historyRequested(m_deletedKey);
        else
            Q_EMIT newKeyRequested(prefix());
    });
    m_refreshTimer.setInterval(kRefreshMs);
    connect(&m_refreshTimer, &QTimer::timeout, this, &KeyPanel::refresh);
    updateState();
}

void KeyPanel::buildFilter()
{
    m_filter->setClearButtonEnabled(true);
    m_filter->addAction(icon("search", Tone::Muted), QLineEdit::LeadingPosition);
    m_filterTimer.setSingleShot(true);
    m_filterTimer.setInterval(kFilterDelayMs);
    connect(&m_filterTimer, &QTimer::timeout, this, &KeyPanel::applyFilter);
    connect(m_filter, &QLineEdit::textChanged, this, [this] {
        m_isEnterPending = false;
        m_filterTimer.start();
    });
    connect(m_filter, &QLineEdit::returnPressed, this, [this] {
        applyFilter();
        m_isEnterPending = true;
    });
}

void KeyPanel::buildLayout()
{
    m_add->setToolTip(tr("Create a key (Ctrl+N)"));
    m_add->setAccessibleName(tr("New key"));
    m_footer->setWordWrap(false);
    m_footer->setMinimumWidth(1);
    for (QWidget *page : std::initializer_list<QWidget *>{m_listView->widget(), m_tree,
                                                          m_sortedView->widget(), m_empty})
        m_stack->addWidget(page);
    auto *footer = setRole(new QFrame(this), "panelFooter");
    fillBox(new QHBoxLayout(footer), {space::kMedium, space::kTiny, space::kMedium, space::kTiny},
            -1, {BoxPart(m_footer, 1), m_choice->delimiterField()});
    // The footer keeps its height when the field is hidden.
    footer->setMinimumHeight(m_choice->delimiterField()->sizeHint().height() + 2 * space::kTiny);
    m_outage->setClosable(false);
    // The links are below the keys, so that no row moves when they appear.
    fillBox(new QVBoxLayout(this), {}, 0,
            {fillBox(new QHBoxLayout, QMargins() + space::kMedium, space::kSmall,
                     {BoxPart(m_filter, 1), m_choice->modeSwitch(), m_add}),
             m_outage, BoxPart(m_stack, 1),
             fillBox(new QHBoxLayout, {space::kTiny, 0, space::kTiny, 0}, space::kTiny,
                     {m_searchAll, m_searchValues, m_endSort, spring(1)}),
             footer});
    QWidget *before = m_add;
    for (QWidget *next : std::initializer_list<QWidget *>{
             m_listView->widget(), m_tree, m_sortedView->widget(), m_searchAll, m_searchValues,
             m_endSort, m_choice->delimiterInput()})
        setTabOrder(std::exchange(before, next), next);
}

KeyView *KeyPanel::addView(KeyRows &rows, QAbstractItemView *widget, QHeaderView *header)
{
    auto *view = new KeyView(rows, widget, header);
    connect(view, &KeyView::keyChosen, this, &KeyPanel::keyChosen);
    connect(view, &KeyView::editRequested, this, &KeyPanel::editRequested);
    connect(view, &KeyView::sortRequested, this, &KeyPanel::sortBy);
    connect(view, &KeyView::deleteRequested, this, &KeyPanel::deleteRequested);
    connect(view, &KeyView::copyRequested, this, &KeyPanel::copyRequested);
    connect(widget->selectionModel(), &QItemSelectionModel::selectionChanged, this,
            &KeyPanel::updateState, Qt::QueuedConnection);
    connect(widget->selectionModel(), &QItemSelectionModel::selectionChanged, this,
            &KeyPanel::selectionChanged, Qt::QueuedConnection);
    widget->setContextMenuPolicy(Qt::CustomContextMenu);
    connect(widget, &QWidget::customContextMenuRequested, this, [this, widget](const QPoint &at) {
        Q_EMIT menuRequested(widget->viewport()->mapToGlobal(at));
    });
    connect(&rows, &KeyRows::failed, this, [this](const QString &why) {
        m_failure = why;
        updateState();
    });
    connect(&rows, &KeyRows::progressed, this, [this, &rows] {
        if (&rows == &this->rows())
            handleProgress();
    });
    return view;
}

void KeyPanel::handleProgress()
{
    if (rows().hasAnswer() && std::exchange(m_maySearch, false) && rows().rowCount() == 0)
        return search(false);
    if (rows().hasAnswer())
        m_failure.clear();
    // The first keys of a cluster may have come only now.
    if (rows().hasAnswer() && std::exchange(m_rowCount, rows().rowCount()) != rows().rowCount())
        m_choice->recognise(m_source);
    m_shown->fitColumns(width());
    updateState();
    openTypedKey();
}

KeyRows &KeyPanel::rows() const
{
    return m_shown->rows();
}

void KeyPanel::start(const QByteArray &clusterId)
{
    m_filter->clear();
    m_tree->forgetOpenFolders();
    m_choice->start(clusterId);
    m_choice->recognise(m_source);
    applyFilter();
    m_refreshTimer.start();
}

void KeyPanel::restart()
{
    if (m_refreshTimer.isActive())
        clearFilter();
}

void KeyPanel::updatePreviews()
{
    m_shown->widget()->viewport()->update();
}

void KeyPanel::stop()
{
    m_refreshTimer.stop();
    m_filterTimer.stop();
    markOpen({});
    rows().clear();
}

void KeyPanel::focusFilter()
{
    m_filter->setFocus(Qt::ShortcutFocusReason);
    m_filter->selectAll();
}

void KeyPanel::clearFilter()
{
    m_filter->clear();
    applyFilter();
}

void KeyPanel::setCanCreate(bool canCreate)
{
    m_add->setEnabled(canCreate);
}

void KeyPanel::switchView()
{
    m_choice->toggle();
}

void KeyPanel::showAsList(const QByteArray &prefix)
{
    m_filter->setText(displayKey(prefix));
    m_choice->useList();
    m_listView->widget()->setFocus();
}

/// Switches to the view that the user chose, and shows the open key there.
void KeyPanel::changeView()
{
    if (!m_refreshTimer.isActive()) // There is no connection.
        return;
    const bool hadFocus = m_shown->widget()->hasFocus();
    applyFilter();
    m_shown->reveal(m_tree->openKey());
    if (hadFocus)
        m_shown->widget()->setFocus();
}

void KeyPanel::useView(KeyView *view)
{
    m_failure.clear();
    m_deletedKey.clear();
    m_hasAskedHistory = false;
    std::exchange(m_shown, view)->rows().clear();
}

void KeyPanel::search(bool isInValues)
{
    useView(m_listView);
    m_maySearch = false;
    m_listRows.search({}, m_typed, isInValues);
}

void KeyPanel::sortBy(int column)
{
    // Users look for the largest and the newest keys, and the names are in order already.
    const Qt::SortOrder first = column == KeyRows::ValueColumn || column == KeyRows::ExpiresColumn
                                    ? Qt::AscendingOrder
                                    : Qt::DescendingOrder;
    const bool isAgain = m_shown == m_sortedView && m_sorted.column() == column;
    if (isAgain && m_sorted.order() != first)
        return endSort();
    const Qt::SortOrder order = !isAgain                      ? first
                                : first == Qt::AscendingOrder ? Qt::DescendingOrder
                                                              : Qt::AscendingOrder;
    client::ListQuery query = m_sorted.query();
    if (m_shown == m_listView) {
        query = m_listRows.queryFor(m_listRows.prefix());
    } else if (m_shown == m_treeView) {
        const QModelIndex row = m_tree->currentIndex().siblingAtColumn(KeyRows::KeyColumn);
        query = {
            m_folders.folderAt(row).value_or(m_folders.folderAt(row.parent()).value_or(m_typed))};
    }
    const bool hadFocus = m_shown->widget()->hasFocus();
    useView(m_sortedView);
    m_maySearch = false;
    m_sortedHeader->setSortIndicator(column, order);
    m_sorted.load(query, static_cast<KeyRows::Column>(column), order);
    if (hadFocus)
        m_shown->widget()->setFocus();
}

void KeyPanel::endSort()
{
    const client::ListQuery &query = m_sorted.query();
    if (query.search.isEmpty() && query.valueSearch.isEmpty())
        changeView();
    else
        search(!query.valueSearch.isEmpty());
    m_shown->widget()->setFocus();
}

void KeyPanel::reload()
{
    if (m_shown == m_sortedView)
        m_sorted.reload();
    else if (m_listRows.isSearch())
        search(m_listRows.isInValues());
    else
        refresh();
}

QByteArray KeyPanel::delimiterAround(const QByteArray &name) const
{
    return m_folders.delimiterIn(name.left(name.size() - 1));
}

void KeyPanel::showDeletedKey(const QByteArray &typed, const QByteArray &key, const QString &when)
{
    if (typed != m_typed)
        return;
    m_deletedKey = key;
    m_deletedWhen = when;
    updateState();
}

void KeyPanel::applyFilter()
{
    m_filterTimer.stop();
    const auto prefix = keyFromDisplay(m_filter->text());
    if (!prefix)
        return m_footer->setText(tr("Type \\\\ for a backslash, or \\xHH for a byte."));
    m_typed = *prefix;
    useView(m_choice->hasFolders() ? m_treeView : m_listView);
    m_folders.setDelimiter(m_choice->delimiter());
    rows().setPrefix(*prefix);
    m_maySearch = !m_typed.isEmpty();
    if (m_tree->openKey().startsWith(m_typed))
        m_treeView->reveal(m_tree->openKey());
}

/// Opens the typed key. If it does not exist, goes to the first row, which opens if it is a key.
void KeyPanel::openTypedKey()
{
    if (!m_isEnterPending || !rows().hasAnswer() || (rows().isLoading() && rows().rowCount() == 0))
        return;
    m_isEnterPending = false;
    if (m_filter->hasFocus())
        m_stack->currentWidget()->setFocus();
    if (!prefix().isEmpty() && rows().indexOf(prefix()).isValid())
        Q_EMIT keyChosen(prefix());
    else if (!m_shown->widget()->currentIndex().isValid())
        m_shown->widget()->setCurrentIndex(rows().index(0, 0));
}

void KeyPanel::refresh()
{
    m_shown->refresh();
}

void KeyPanel::markOpen(const QByteArray &key)
{
    m_listView->markOpen(key);
    m_treeView->markOpen(key);
    m_sortedView->markOpen(key);
    m_tree->setOpenKey(key);
}

void KeyPanel::reveal(const QByteArray &key)
{
    markOpen(key);
    m_shown->reveal(key);
}

std::vector<KeyRange> KeyPanel::selection() const
{
    return m_shown->selection();
}

void KeyPanel::updateEmptyState(bool hasFailed)
{
    const QString typed = displayKey(prefix());
    if (hasFailed)
        return m_empty->setContent("warning",
                                   m_shown == m_sortedView ? tr("The keys could not be sorted")
                                                           : tr("The keys could not be read"),
                                   m_failure, tr("Try again"));
    if (m_isStale || rows().partitionsUnread() > 0)
        return m_empty->setContent("warning",
                                   prefix().isEmpty() ? tr("No keys on the nodes that are up")
                                                      : tr("No matches on the nodes that are up"),
                                   {});
    if (prefix().isEmpty())
        return m_empty->setContent("empty", tr("No keys yet"),
                                   tr("New keys appear here as soon as a client writes them."),
                                   m_add->isEnabled() ? tr("Create a key") : QString());
    if (m_listRows.isInValues())
        return m_empty->setContent("search", tr("No such value"),
                                   tr("No value contains “%1”.").arg(typed));
    if (!m_deletedKey.isEmpty())
        return m_empty->setContent("history", tr("This key was deleted"),
                                   tr("“%1” was deleted %2. Its history can bring it back.")
                                       .arg(displayKey(m_deletedKey), m_deletedWhen),
                                   tr("Show its history"));
    m_empty->setContent("search", tr("No such key"), tr("No key matches “%1”.").arg(typed),
                        m_add->isEnabled() ? tr("Create this key") : QString());
    if (m_listRows.isSearch() && !std::exchange(m_hasAskedHistory, true))
        Q_EMIT nothingFound(prefix());
}

void KeyPanel::updateState()
{
    const bool isEmpty = rows().rowCount() == 0;
    const bool hasAnswer =
        rows().hasAnswer() && (!m_listRows.isSearch() || m_listRows.isComplete());
    const bool hasFailed = isEmpty && !m_failure.isEmpty() && !hasAnswer;
    const bool showsEmpty = isEmpty && (hasAnswer || hasFailed);
    if (showsEmpty)
        updateEmptyState(hasFailed);
    m_stack->setCurrentWidget(showsEmpty ? static_cast<QWidget *>(m_empty) : m_shown->widget());
    m_searchAll->setVisible(!m_typed.isEmpty() &&
                            (!m_listRows.isSearch() || m_listRows.isInValues()));
    m_searchValues->setVisible(!m_typed.isEmpty() && !m_listRows.isInValues());
    m_endSort->setVisible(m_shown == m_sortedView);
    if (const qint64 unread = rows().partitionsUnread(); unread > 0)
        m_outage->showMessage(
            Tone::Bad,
            tr("About %1 of the keys are missing here, because all their nodes are down.")
                .arg(displayShare((1000 * unread + base::api::kPartitions - 1) /
                                  base::api::kPartitions)));
    else if (rows().hasAnswer())
        m_outage->hide();
    const bool isOld = rows().hasAnswer() && rows().isOutdated();
    m_footer->setText(rows().isLoading() && !rows().hasAnswer() ? tr("Loading…")
                      : isOld ? tr("Cannot refresh. %1").arg(m_shown->summary())
                              : m_shown->summary());
    m_footer->setToolTip(isOld ? toolTipOf(m_failure) : QString());
}

void KeyPanel::keyPressEvent(QKeyEvent *event)
{
    if (event->key() == Qt::Key_Down && m_filter->hasFocus())
        Q_EMIT m_filter->returnPressed();
    else
        QWidget::keyPressEvent(event);
}

void KeyPanel::resizeEvent(QResizeEvent *event)
{
    QWidget::resizeEvent(event);
    m_shown->fitColumns(width());
}

} // namespace dynakv::admin
