// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/place_bar.h"

#include "admin-gui/connection/readable_keys.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/keys/place_keys.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"

#include <QMenu>
#include <QToolButton>

namespace dynakv::admin {
namespace {

QToolButton *newChoiceButton(const char *objectName, QWidget *parent)
{
    auto *button = named(new QToolButton(parent), objectName);
    button->setPopupMode(QToolButton::InstantPopup);
    button->setFocusPolicy(Qt::TabFocus);
    button->setMenu(new QMenu(button));
    return button;
}

bool mayReadSomeOf(const security::Rights &rights, const Place &database)
{
    return rights.mayRead(database.prefix()) ||
           std::ranges::any_of(readablePrefixesOf(rights),
                               [&](const QByteArray &each) { return database.contains(each); });
}

} // namespace

PlaceBar::PlaceBar(const Session &session, const PlaceKeys &keys, QWidget *parent)
    : QWidget(parent)
    , m_session(session)
    , m_keys(keys)
    , m_place(newChoiceButton("placeButton", this))
    , m_kind(newChoiceButton("kindButton", this))
{
    m_place->setToolTip(tr("Choose the REST keys or a Redis database"));
    m_kind->setToolTip(tr("Show only keys of one kind"));
    fillBox(new QHBoxLayout(this), {}, space::kSmall, {m_place, spring(1), m_kind});
    connect(m_place->menu(), &QMenu::aboutToShow, this, &PlaceBar::fillPlaces);
    connect(m_kind->menu(), &QMenu::aboutToShow, this, &PlaceBar::fillKinds);
    showChoice({});
}

void PlaceBar::showChoice(std::optional<KeyKind> kind)
{
    m_shownKind = kind;
    m_place->setText(m_session.place().title());
    m_place->setAccessibleName(tr("Place: %1").arg(m_place->text()));
    m_kind->setText(kind ? titleOf(*kind) : tr("All kinds"));
    m_kind->setAccessibleName(tr("Kind: %1").arg(m_kind->text()));
    setRole(m_kind, kind ? "chosen" : "");
}

void PlaceBar::addPlace(QMenu &menu, const Place &place, const QString &text)
{
    QAction *action = menu.addAction(text, this, [this, place] { Q_EMIT placeChosen(place); });
    action->setCheckable(true);
    action->setChecked(place == m_session.place());
}

void PlaceBar::fillPlaces()
{
    QMenu &menu = *m_place->menu();
    menu.clear();
    qDeleteAll(menu.findChildren<QMenu *>());
    auto *empty = new QMenu(tr("&Empty databases"), &menu);
    for (const Place &place : Place::all()) {
        if (const auto found = m_keys.databases().find(place); found != m_keys.databases().end()) {
            const auto &[prefix, count, isEstimated] = found->second;
            addPlace(
                menu, place,
                place.title() + u'\t' +
                    displayKeyCount(isEstimated ? roundedEstimate(count) : count, isEstimated));
        } else if (!place.isDatabase() || place == m_session.place()) {
            addPlace(menu, place, place.title());
        } else if (mayReadSomeOf(m_session.rights(), place)) {
            addPlace(*empty, place, place.title());
        }
    }
    if (!empty->isEmpty()) {
        menu.addSeparator();
        menu.addMenu(empty);
    }
}

void PlaceBar::fillKinds()
{
    QMenu &menu = *m_kind->menu();
    menu.clear();
    const auto add = [this, &menu](const QString &text, std::optional<KeyKind> kind) {
        QAction *action = menu.addAction(text, this, [this, kind] { Q_EMIT kindChosen(kind); });
        action->setCheckable(true);
        action->setChecked(kind == m_shownKind);
    };
    add(tr("All kinds"), {});
    menu.addSeparator();
    for (const KeyKind kind : keyKindsIn(m_session.place()))
        add(titleOf(kind), kind);
}

} // namespace dynakv::admin
