// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_panel.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/keys/folder_choice.h"
#include "admin-gui/keys/key_delegate.h"
#include "admin-gui/keys/key_tree.h"
#include "admin-gui/keys/place_bar.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/empty_state.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/row_table.h"
#include "shared/base/api/cluster_status.h"

#include <QHeaderView>
#include <QLabel>
#include <QLineEdit>
#include <QPushButton>
#include <QStackedWidget>

#include <utility>

/// The part of KeyPanel that builds its widgets, and shows the state of the KeyFinder in them.
namespace dynakv::admin {

constexpr int kFilterDelayMs = 200;
constexpr int kRefreshMs = 4000;
constexpr int kKeyRowHeight = 28;

KeyPanel::KeyPanel(Session &session, QWidget *parent)
    : QWidget(parent)
    , m_session(session)
    , m_finder(session)
    , m_places(new PlaceBar(session, m_finder.source(), this))
    , m_filter(newField("keyFilter", tr("Find keys (* matches any text)"), this))
    , m_choice(new FolderChoice(this))
    , m_add(named(new QPushButton(icon("add", Tone::OnAccent), tr("New"), this), "newKeyButton",
                  "primary"))
    , m_searchAll(named(new QPushButton(tr("Search &in names"), this), "searchAll", "link"))
    , m_searchValues(named(new QPushButton(tr("Search in v&alues"), this), "searchValues", "link"))
    , m_endSort(named(new QPushButton(tr("S&top sorting"), this), "endSort", "link"))
    , m_deleteMatches(
          named(new QPushButton(tr("Delete all &matches…"), this), "deleteMatches", "link"))
    , m_tree(named(new KeyTree(m_finder.folders(), kKeyRowHeight, this), "keyTree"))
    , m_empty(new EmptyState(this))
    , m_stack(new QStackedWidget(this))
    , m_footer(named(newHelpLabel({}, this), "keyFooter", "muted"))
{
    setObjectName(QStringLiteral("keyPanel"));
    setAttribute(Qt::WA_StyledBackground);
    auto *table = named(new RowTable(kKeyRowHeight, this), "keyTable");
    table->setItemDelegate(new KeyDelegate(table));
    m_listView = addView(m_finder.list(), table, table->horizontalHeader());
    m_treeView = addView(m_finder.folders(), m_tree, m_tree->header());
    auto *sorted = named(new RowTable(kKeyRowHeight, this), "sortedTable");
    sorted->setItemDelegate(new KeyDelegate(sorted));
    m_sortedHeader = sorted->horizontalHeader();
    m_sortedHeader->setSortIndicatorShown(true);
    m_sortedView = addView(m_finder.sorted(), sorted, m_sortedHeader);
    buildFilter();
    buildLayout();
    connectPlaces();

    connect(&m_finder, &KeyFinder::changed, this, &KeyPanel::handleChange);
    connect(&m_finder, &KeyFinder::nothingFound, this, &KeyPanel::nothingFound);
    connect(m_deleteMatches, &QPushButton::clicked, this, [this] {
        if (!m_filterTimer.isActive()) // Otherwise the rows are not those of the typed text.
            Q_EMIT deleteMatchesRequested(filter());
    });
    connect(m_treeView, &KeyView::folderReached, m_tree, &KeyTree::expand);
    connect(m_tree, &KeyTree::collapsed, m_treeView, &KeyView::stopReveal);
    connect(m_tree, &KeyTree::listRequested, this, &KeyPanel::showAsList);
    connect(m_searchAll, &QPushButton::clicked, &m_finder, &KeyFinder::searchInNames);
    connect(m_searchValues, &QPushButton::clicked, &m_finder, &KeyFinder::searchInValues);
    connect(m_endSort, &QPushButton::clicked, this, &KeyPanel::endSort);
    connect(m_choice, &FolderChoice::changed, this, &KeyPanel::changeView);
    connect(m_add, &QPushButton::clicked, this, [this] { Q_EMIT newKeyRequested(prefix()); });
    connect(m_empty, &EmptyState::actionTriggered, this, &KeyPanel::followNotice);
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
    m_links = fillBox(new QHBoxLayout, {space::kTiny, 0, space::kTiny, 0}, 0,
                      {fillBox(new QHBoxLayout, {}, space::kTiny,
                               {m_searchAll, m_searchValues, m_endSort, spring(1)}),
                       BoxPart(m_deleteMatches, 0, Qt::AlignLeft)});
    // The links are below the keys, so that no row moves when they appear.
    fillBox(new QVBoxLayout(this), {}, 0,
            {fillBox(new QVBoxLayout, QMargins() + space::kMedium, space::kSmall,
                     {m_places, fillBox(new QHBoxLayout, {}, space::kSmall,
                                        {BoxPart(m_filter, 1), m_choice->modeSwitch(), m_add})}),
             BoxPart(m_stack, 1), m_links, footer});
    QWidget *before = m_add;
    for (QWidget *next : std::initializer_list<QWidget *>{
             m_listView->widget(), m_tree, m_sortedView->widget(), m_searchAll, m_searchValues,
             m_endSort, m_deleteMatches, m_choice->delimiterInput()})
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
    return view;
}

void KeyPanel::updateNotice()
{
    using enum KeyFinder::Notice::Action;
    const auto notice = m_finder.notice();
    if (!notice)
        return m_stack->setCurrentWidget(shown().widget());
    QString action;
    if (notice->action == Retry)
        action = tr("Try again");
    else if (notice->action == History)
        action = tr("Show its history");
    else if (notice->action == Elsewhere)
        action = tr("Go to %1").arg(m_finder.otherPlaces().begin()->title());
    else if (notice->action == Create && m_canCreate)
        action = m_finder.typed().isEmpty() ? tr("Create a key") : tr("Create this key");
    m_empty->setContent(notice->icon, notice->title, notice->text, action);
    m_stack->setCurrentWidget(m_empty);
}

void KeyPanel::updateLinks()
{
    const KeyFilter &typed = m_finder.typed();
    const KeySelector &selector = m_finder.selector();
    m_searchAll->setVisible(typed.anywhere().isAnywhere() && !selector.names.isAnywhere());
    m_searchValues->setVisible(!typed.isEmpty() && selector.inValues.isEmpty());
    m_endSort->setVisible(m_finder.form() == KeyFinder::Form::Sorted);
    // The command goes by names, so it would also delete keys that a kind or a value hides.
    m_deleteMatches->setVisible(m_canCreate && !typed.isEmpty() && selector.isByNameOnly() &&
                                rows().rowCount() > 0);
    int needed = 0;
    for (const QPushButton *link : {m_searchAll, m_searchValues, m_endSort, m_deleteMatches})
        needed += link->isHidden() ? 0 : link->sizeHint().width() + space::kTiny;
    m_links->setDirection(needed < width() ? QBoxLayout::LeftToRight : QBoxLayout::TopToBottom);
}

void KeyPanel::updateState()
{
    updateNotice();
    updateLinks();
    if (rows().partitionsUnread() > 0 || rows().hasAnswer())
        Q_EMIT partitionsMissed(rows().partitionsUnread());
    const bool isOld = rows().hasAnswer() && rows().isOutdated();
    m_footer->setText(rows().isLoading() && !rows().hasAnswer() ? tr("Loading…")
                      : isOld ? tr("Cannot refresh. %1").arg(shown().summary())
                              : shown().summary());
    m_footer->setToolTip(isOld ? toolTipOf(m_finder.failure()) : QString());
}

void KeyPanel::resizeEvent(QResizeEvent *event)
{
    QWidget::resizeEvent(event);
    constexpr int kLongHintWidthMin = 420;
    m_filter->setPlaceholderText(width() < kLongHintWidthMin ? tr("Find")
                                                             : m_filter->accessibleName());
    shown().fitColumns(width());
    updateLinks();
}

} // namespace dynakv::admin
