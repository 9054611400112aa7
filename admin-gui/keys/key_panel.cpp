// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_panel.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/keys/folder_choice.h"
#include "admin-gui/keys/key_tree.h"
#include "admin-gui/keys/place_bar.h"

#include <QHeaderView>
#include <QKeyEvent>
#include <QLabel>
#include <QLineEdit>
#include <QPushButton>
#include <QSettings>
#include <QStackedWidget>

#include <utility>

namespace dynakv::admin {

/// Returns the name of the setting with the prefix of the place that the user chose last.
static QString placeSettingOf(const QByteArray &clusterId)
{
    return QLatin1String("places/") + QLatin1String(clusterId.toPercentEncoding());
}

void KeyPanel::connectPlaces()
{
    connect(&m_session, &Session::placeChanged, this, &KeyPanel::enterPlace);
    connect(&m_finder.source(), &PlaceKeys::counted, this, &KeyPanel::leaveEmptyPlace);
    connect(m_places, &PlaceBar::placeChosen, this, [this](const Place &place) {
        QSettings().setValue(placeSettingOf(m_clusterId), place.prefix());
        m_isArriving = false;
        m_session.setPlace(place);
    });
    connect(m_places, &PlaceBar::kindChosen, this, [this](std::optional<KeyKind> kind) {
        m_finder.setKind(kind);
        applyFilter();
    });
}

KeyView &KeyPanel::shown() const
{
    const KeyFinder::Form form = m_finder.form();
    if (form == KeyFinder::Form::Sorted)
        return *m_sortedView;
    return form == KeyFinder::Form::Folders ? *m_treeView : *m_listView;
}

void KeyPanel::start(const QByteArray &clusterId)
{
    m_finder.stop();
    m_clusterId = clusterId;
    m_filter->clear();
    m_tree->forgetOpenFolders();
    m_session.setPlace(Place::of(QSettings().value(placeSettingOf(clusterId)).toByteArray()));
    m_finder.start();
    enterPlace();
    m_isArriving = true;
    m_refreshTimer.start();
}

void KeyPanel::restart()
{
    if (!m_finder.isConnected())
        return;
    m_finder.start();
    clearFilter();
}

void KeyPanel::stop()
{
    m_refreshTimer.stop();
    m_filterTimer.stop();
    markOpen({});
    m_finder.stop();
}

void KeyPanel::enterPlace()
{
    m_isArriving = false;
    if (!m_finder.isConnected() || !m_session.isOpen())
        return;
    m_choice->start(m_clusterId, m_session.place());
    m_choice->recognise(m_finder.source());
    applyFilter();
    Q_EMIT selectionChanged();
}

/// If a new connection begins in a place without keys, goes to the first database that has some.
void KeyPanel::leaveEmptyPlace()
{
    const PlaceKeys &source = m_finder.source();
    m_isArriving =
        m_isArriving && rows().rowCount() == 0 && m_filter->text().isEmpty() && !m_finder.kind();
    if (!m_isArriving || !source.hasCounted() || !m_finder.hasFoundNothing())
        return;
    m_isArriving = false;
    m_session.setPlace(source.databases().empty() ? Place() : source.databases().begin()->first);
}

void KeyPanel::goTo(const QByteArray &key)
{
    m_isArriving = false;
    const Place place = Place::of(key);
    if (filter().matches(key) && m_finder.selector().isByNameOnly())
        return;
    m_filter->clear();
    m_finder.setKind({});
    if (place == m_session.place())
        applyFilter();
    m_session.setPlace(place);
}

void KeyPanel::handleChange()
{
    // The first keys of a cluster may have come only now.
    if (rows().hasAnswer() && std::exchange(m_rowCount, rows().rowCount()) != rows().rowCount())
        m_choice->recognise(m_finder.source());
    shown().fitColumns(width());
    updateState();
    openTypedKey();
    if (m_isArriving) // Later, because a model is still taking its page.
        QMetaObject::invokeMethod(this, &KeyPanel::leaveEmptyPlace, Qt::QueuedConnection);
}

void KeyPanel::followNotice()
{
    using enum KeyFinder::Notice::Action;
    const auto action = m_finder.notice().value_or(KeyFinder::Notice()).action;
    if (action == Retry)
        reload();
    else if (action == History)
        Q_EMIT historyRequested(m_finder.deletedKey());
    else if (action == Elsewhere)
        m_session.setPlace(Place(*m_finder.otherPlaces().begin()));
    else if (action == Create)
        Q_EMIT newKeyRequested(prefix());
}

void KeyPanel::updatePreviews()
{
    shown().widget()->viewport()->update();
}

void KeyPanel::focusFilter()
{
    m_filter->setFocus(Qt::ShortcutFocusReason);
    m_filter->selectAll();
}

void KeyPanel::clearFilter()
{
    m_filter->clear();
    m_finder.setKind({});
    applyFilter();
}

void KeyPanel::setCanCreate(bool canCreate)
{
    m_canCreate = canCreate;
    m_add->setEnabled(canCreate);
    updateState();
}

void KeyPanel::switchView()
{
    m_choice->toggle();
}

void KeyPanel::showAsList(const QByteArray &prefix)
{
    m_filter->setText(KeyFilter::under(prefix).typed());
    m_choice->useList();
    m_listView->widget()->setFocus();
}

/// Switches to the view that the user chose, and shows the open key there.
void KeyPanel::changeView()
{
    if (!m_finder.isConnected())
        return;
    const bool hadFocus = shown().widget()->hasFocus();
    applyFilter();
    reveal(m_tree->openKey());
    if (hadFocus)
        shown().widget()->setFocus();
}

void KeyPanel::sortBy(int column)
{
    std::optional<QByteArray> folder;
    if (m_finder.form() == KeyFinder::Form::Folders) {
        const QModelIndex row = m_tree->currentIndex().siblingAtColumn(KeyRows::KeyColumn);
        folder = m_finder.folders().folderAt(row);
        if (!folder)
            folder = m_finder.folders().folderAt(row.parent());
    }
    const bool hadFocus = shown().widget()->hasFocus();
    if (!m_finder.sortBy(static_cast<KeyRows::Column>(column), folder))
        return endSort();
    m_sortedHeader->setSortIndicator(column, m_finder.sorted().order());
    shown().fitColumns(width());
    if (hadFocus)
        shown().widget()->setFocus();
}

void KeyPanel::endSort()
{
    m_finder.endSort();
    reveal(m_tree->openKey());
    shown().widget()->setFocus();
}

void KeyPanel::reload()
{
    if (m_finder.repeat())
        m_finder.source().count();
    else
        refresh();
}

QByteArray KeyPanel::delimiterAround(const QByteArray &name) const
{
    return FolderChoice::savedDelimiter(m_clusterId, Place::of(name));
}

void KeyPanel::showDeletedKey(const QByteArray &typed, const QByteArray &key, const QString &when)
{
    m_finder.setDeletedKey(typed, key, when);
}

void KeyPanel::applyFilter()
{
    const auto typed = KeyFilter::parse(m_session.place(), m_filter->text());
    if (typed && typed->place() != m_session.place()) { // A stored key was pasted.
        m_filter->setText(typed->typed());
        return m_session.setPlace(typed->place());
    }
    m_filterTimer.stop();
    // The rows of another place must not stay behind an invalid text.
    if (typed || m_finder.typed().place() != m_session.place())
        m_finder.find(typed.value_or(KeyFilter(m_session.place())),
                      m_choice->hasFolders() ? m_choice->delimiter() : QByteArray());
    m_places->showChoice(m_finder.kind());
    if (!typed)
        m_footer->setText(tr("Type \\\\ for a backslash, or \\xHH for a byte."));
    else if (typed->matches(m_tree->openKey()))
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
    else if (!shown().widget()->currentIndex().isValid())
        shown().widget()->setCurrentIndex(rows().index(0, 0));
}

void KeyPanel::refresh()
{
    if (!m_finder.isConnected())
        return;
    m_finder.source().count();
    shown().refresh();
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
    if (m_session.place().contains(key))
        shown().reveal(key);
}

std::vector<KeyRange> KeyPanel::selection() const
{
    return shown().selection();
}

void KeyPanel::keyPressEvent(QKeyEvent *event)
{
    if (event->key() == Qt::Key_Down && m_filter->hasFocus())
        Q_EMIT m_filter->returnPressed();
    else
        QWidget::keyPressEvent(event);
}

} // namespace dynakv::admin
