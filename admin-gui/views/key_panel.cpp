// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/views/key_panel.h"

#include "admin-gui/models/display_text.h"
#include "admin-gui/views/folder_choice.h"
#include "admin-gui/views/key_delegate.h"
#include "admin-gui/views/key_tree.h"
#include "admin-gui/views/key_view.h"
#include "admin-gui/widgets/empty_state.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/row_table.h"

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
    , m_filter(newField("keyFilter", tr("Find keys; * is any text"), this))
    , m_choice(new FolderChoice(this))
    , m_add(named(new QPushButton(icon("add", Tone::OnAccent), tr("New"), this), "newKeyButton",
                  "primary"))
    , m_searchAll(named(new QPushButton(tr("Also find keys th&at contain this text"), this),
                        "searchAll", "row"))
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
    m_shown = m_choice->hasFolders() ? m_treeView : m_listView;
    buildFilter();
    buildLayout();

    connect(m_treeView, &KeyView::folderReached, m_tree, &KeyTree::expand);
    connect(m_tree, &KeyTree::collapsed, m_treeView, &KeyView::stopReveal);
    connect(m_tree, &KeyTree::listRequested, this, &KeyPanel::showAsList);
    connect(m_searchAll, &QPushButton::clicked, this, &KeyPanel::search);
    connect(m_choice, &FolderChoice::changed, this, &KeyPanel::changeView);
    connect(m_add, &QPushButton::clicked, this, [this] { Q_EMIT newKeyRequested(prefix()); });
    connect(m_empty, &EmptyState::actionTriggered, this, [this] {
        if (!m_failure.isEmpty())
            refresh();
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
    for (QWidget *page : std::initializer_list<QWidget *>{m_listView->widget(), m_tree, m_empty})
        m_stack->addWidget(page);
    auto *footer = setRole(new QFrame(this), "panelFooter");
    fillBox(new QHBoxLayout(footer), {space::kMedium, space::kTiny, space::kMedium, space::kTiny},
            -1, {BoxPart(m_footer, 1), m_choice->delimiterField()});
    // The footer keeps its height when the field is hidden.
    footer->setMinimumHeight(m_choice->delimiterField()->sizeHint().height() + 2 * space::kTiny);
    fillBox(new QVBoxLayout(this), {}, 0,
            {fillBox(new QHBoxLayout, QMargins() + space::kMedium, space::kSmall,
                     {BoxPart(m_filter, 1), m_choice->modeSwitch(), m_add}),
             m_searchAll, BoxPart(m_stack, 1), footer});
    setTabOrder(m_searchAll, m_listView->widget());
    setTabOrder(m_listView->widget(), m_treeView->widget());
    setTabOrder(m_treeView->widget(), m_choice->delimiterInput());
}

KeyView *KeyPanel::addView(KeyRows &rows, QAbstractItemView *widget, QHeaderView *header)
{
    auto *view = new KeyView(rows, widget, header);
    connect(view, &KeyView::keyChosen, this, &KeyPanel::keyChosen);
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
        return search();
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
    std::exchange(m_shown, view)->rows().clear();
}

void KeyPanel::search()
{
    useView(m_listView);
    m_listRows.search({}, m_typed);
}

void KeyPanel::reload()
{
    if (m_listRows.isSearch())
        search();
    else
        refresh();
}

void KeyPanel::applyFilter()
{
    m_filterTimer.stop();
    const auto prefix = keyFromDisplay(m_filter->text());
    if (!prefix)
        return m_footer->setText(tr("A backslash is written \\\\, a byte \\xHH."));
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

void KeyPanel::updateState()
{
    const bool isEmpty = rows().rowCount() == 0;
    const bool hasAnswer =
        rows().hasAnswer() && (!m_listRows.isSearch() || m_listRows.isComplete());
    const bool hasFailed = isEmpty && !m_failure.isEmpty() && !hasAnswer;
    if (hasFailed)
        m_empty->setContent("warning", tr("The keys could not be read"), m_failure,
                            tr("Try again"));
    else if (hasAnswer && prefix().isEmpty())
        m_empty->setContent("empty", tr("No keys yet"),
                            tr("Keys that anyone writes to the cluster appear here by themselves."),
                            m_add->isEnabled() ? tr("Create a key") : QString());
    else if (hasAnswer)
        m_empty->setContent("search", tr("No such key"),
                            tr("No key matches “%1”.").arg(displayKey(prefix())),
                            m_add->isEnabled() ? tr("Create this key") : QString());
    m_stack->setCurrentWidget(isEmpty && (hasAnswer || hasFailed) ? static_cast<QWidget *>(m_empty)
                                                                  : m_shown->widget());
    m_searchAll->setVisible(!m_typed.isEmpty() && !m_listRows.isSearch());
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
