// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/value_tabs.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/editing/value_panel.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"

#include <QFrame>
#include <QMenu>
#include <QMouseEvent>
#include <QStackedWidget>
#include <QTabBar>
#include <QToolButton>

#include <algorithm>

namespace dynakv::admin {

ValueTabs::ValueTabs(Session &session, QWidget *parent)
    : QWidget(parent)
    , m_session(session)
    , m_row(named(new QFrame(this), "valueTabRow"))
    , m_bar(named(new QTabBar(m_row), "valueTabBar"))
    , m_stack(new QStackedWidget(this))
    , m_stars(
          newTool("favouritesButton", icon("star-full", Tone::Warning), tr("Favourites"), m_row))
{
    setObjectName(QStringLiteral("valueTabs"));
    m_bar->setAccessibleName(tr("Open keys"));
    m_bar->setDrawBase(false);
    m_bar->setExpanding(false);
    m_bar->setElideMode(Qt::ElideMiddle);
    m_bar->installEventFilter(this);
    auto *plus = newTool("newTabButton", icon("add", Tone::Muted), tr("New tab (Ctrl+T)"), m_row);
    fillBox(new QHBoxLayout(m_row), {}, space::kTiny, {m_bar, plus, spring(1), m_stars});
    m_stars->setMenu(new QMenu(m_stars));
    m_stars->setPopupMode(QToolButton::InstantPopup);
    fillBox(new QVBoxLayout(this), {}, 0, {m_row, BoxPart(m_stack, 1)});
    setCurrent(add());
    connect(m_bar, &QTabBar::tabBarClicked, this, &ValueTabs::tabClicked);
    connect(plus, &QToolButton::clicked, this, &ValueTabs::addEmpty);
    connect(m_bar, &QTabBar::currentChanged, this,
            [this](int index) { setCurrent(*m_panels.at(static_cast<std::size_t>(index))); });
}

ValuePanel *ValueTabs::find(const QByteArray &key) const
{
    const auto found = std::ranges::find_if(
        m_panels, [&key](ValuePanel *panel) { return panel->document().key() == key; });
    return found == m_panels.end() ? nullptr : *found;
}

bool ValueTabs::isModified() const
{
    return std::ranges::any_of(m_panels, &ValuePanel::isModified);
}

int ValueTabs::indexOf(const ValuePanel &panel) const
{
    return static_cast<int>(std::ranges::find(m_panels, &panel) - m_panels.begin());
}

ValuePanel &ValueTabs::add()
{
    auto *panel = new ValuePanel(m_session, m_stack);
    panel->editor()->setWrapping(m_isWrapping);
    m_panels.push_back(panel);
    m_stack->addWidget(panel);
    auto *cross =
        newTool("closeTabButton", icon("close", Tone::Muted), tr("Close (Ctrl+W)"), m_bar);
    cross->setFocusPolicy(Qt::NoFocus);
    m_bar->setTabButton(m_bar->addTab({}), QTabBar::RightSide, cross);
    connect(cross, &QToolButton::clicked, panel, [this, panel] { askToClose(*panel); });
    connect(panel, &ValuePanel::statusMessage, this, &ValueTabs::statusMessage);
    connect(panel, &ValuePanel::stateChanged, this, &ValueTabs::updateTitles);
    connect(panel, &ValuePanel::favouriteToggled, this, [this, panel] {
        QByteArrayList keys = m_favourites;
        if (keys.removeAll(panel->document().key()) == 0)
            keys += panel->document().key();
        setFavourites(keys);
    });
    Q_EMIT panelAdded(panel);
    connect(&panel->document(), &KeyDocument::removed, this, [this, panel] { remove(*panel); });
    return *panel;
}

/// The last tab stays, without a key.
void ValueTabs::remove(ValuePanel &panel)
{
    const int index = indexOf(panel);
    if (index == std::ssize(m_panels))
        return;
    if (m_panels.size() > 1) {
        if (&panel == m_current)
            showNeighbour(index + 1 == std::ssize(m_panels) ? -1 : 1);
        std::erase(m_panels, &panel);
        m_bar->removeTab(index);
        m_stack->removeWidget(&panel);
        panel.deleteLater();
    }
    panel.document().close();
}

void ValueTabs::setCurrent(ValuePanel &panel)
{
    if (std::exchange(m_current, &panel) == &panel)
        return;
    m_bar->setCurrentIndex(indexOf(panel));
    m_stack->setCurrentWidget(&panel);
    Q_EMIT currentChanged();
    updateTitles();
}

void ValueTabs::open(const QByteArray &key)
{
    if (ValuePanel *const panel = find(key)) {
        setCurrent(*panel);
        if (panel->document().state() == KeyDocument::State::Failed)
            panel->document().reload();
        return;
    }
    const auto isFree = [](ValuePanel *panel) {
        return !panel->isModified() && !panel->document().isBusy();
    };
    if (!isFree(m_current)) {
        const auto spare = std::ranges::find_if(m_panels, isFree);
        if (ValuePanel *const empty = find({}))
            setCurrent(*empty);
        else if (m_panels.size() < kTabsMax)
            setCurrent(add());
        else if (spare != m_panels.end())
            setCurrent(**spare);
    }
    m_current->saver().finishEditing([panel = m_current, key] { panel->document().open(key); });
}

void ValueTabs::addEmpty()
{
    if (ValuePanel *const empty = find({}))
        setCurrent(*empty);
    else if (m_panels.size() < kTabsMax)
        setCurrent(add());
    else
        Q_EMIT statusMessage(tr("At most %1 keys can be open. Close a tab first.").arg(kTabsMax));
}

void ValueTabs::showNeighbour(int step)
{
    const qsizetype count = std::ssize(m_panels);
    setCurrent(*m_panels[static_cast<std::size_t>((indexOf(*m_current) + step + count) % count)]);
}

void ValueTabs::askToClose(ValuePanel &panel)
{
    if (panel.isModified())
        setCurrent(panel);
    panel.saver().finishEditing([this, &panel] { remove(panel); });
}

void ValueTabs::clear()
{
    for (ValuePanel *panel : std::vector(m_panels))
        remove(*panel);
}

void ValueTabs::finishEditing(const std::function<void()> &proceed, const QByteArray &prefix)
{
    const auto unsaved = std::ranges::find_if(m_panels, [&prefix](ValuePanel *panel) {
        return panel->isModified() && panel->document().key().startsWith(prefix);
    });
    if (unsaved == m_panels.end())
        return proceed();
    setCurrent(**unsaved);
    m_current->saver().finishEditing([=, this] { finishEditing(proceed, prefix); });
}

void ValueTabs::setWrapping(bool isOn)
{
    m_isWrapping = isOn;
    for (const ValuePanel *panel : m_panels)
        panel->editor()->setWrapping(isOn);
}

void ValueTabs::setCover(QWidget *cover)
{
    if (cover != nullptr && m_stack->indexOf(cover) < 0)
        m_stack->addWidget(cover);
    m_stack->setCurrentWidget(cover != nullptr ? cover : m_current);
}

void ValueTabs::setFavourites(const QByteArrayList &keys)
{
    m_favourites = keys;
    std::ranges::sort(m_favourites);
    QMenu &menu = *m_stars->menu();
    menu.clear();
    for (const QByteArray &key : std::as_const(m_favourites)) {
        QString text = fontMetrics().elidedText(displayNameAndPlace(key), Qt::ElideMiddle, 480);
        menu.addAction(text.replace(u'&', QLatin1String("&&")), this,
                       [this, key] { Q_EMIT keyRequested(key); });
    }
    updateTitles();
}

void ValueTabs::updateTitles()
{
    for (ValuePanel *panel : m_panels) {
        const QByteArray &key = panel->document().key();
        const QString name = displayName(key);
        const bool hasTwin = std::ranges::any_of(m_panels, [&](ValuePanel *other) {
            return other != panel && displayName(other->document().key()) == name;
        });
        const QString title = key.isEmpty() ? tr("New tab")
                              : hasTwin     ? displayNameAndPlace(key)
                                            : name;
        panel->setFavourite(m_favourites.contains(key));
        const int index = indexOf(*panel);
        const bool isUnsaved = panel->isModified();
        m_bar->setTabText(index, (isUnsaved ? QStringLiteral("● ") : QString()) +
                                     QString(title).replace(u'&', QLatin1String("&&")));
        m_bar->setTabToolTip(index, toolTipOf(key.isEmpty() ? title : displayNameAndPlace(key)));
        m_bar->setAccessibleTabName(index, isUnsaved ? tr("%1, unsaved").arg(title) : title);
    }
    m_stars->setVisible(!m_favourites.isEmpty());
    m_row->setVisible(m_panels.size() > 1 || !m_favourites.isEmpty() ||
                      m_current->document().isOpen());
    Q_EMIT stateChanged();
}

/// The middle button closes a tab.
bool ValueTabs::eventFilter(QObject *watched, QEvent *event)
{
    if (event->type() == QEvent::MouseButtonRelease) {
        const auto *click = static_cast<QMouseEvent *>(event);
        const int index = m_bar->tabAt(click->position().toPoint());
        if (click->button() == Qt::MiddleButton && index >= 0)
            askToClose(*m_panels[static_cast<std::size_t>(index)]);
    }
    return QWidget::eventFilter(watched, event);
}

} // namespace dynakv::admin
