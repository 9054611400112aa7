// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/key_kind.h"
#include "admin-gui/connection/place.h"

#include <QWidget>

#include <optional>

class QMenu;
class QToolButton;

namespace dynakv::admin {

class PlaceKeys;
class Session;

/// The buttons above the keys that choose a place and a kind.
class PlaceBar final : public QWidget
{
    Q_OBJECT
public:
    /// Borrows \a session and \a keys, which must outlive the bar's events.
    PlaceBar(const Session &session, const PlaceKeys &keys, QWidget *parent);

    /// Shows the place of the session, and \a kind.
    void showChoice(std::optional<KeyKind> kind);

Q_SIGNALS:
    void placeChosen(const dynakv::admin::Place &place);
    void kindChosen(std::optional<dynakv::admin::KeyKind> kind);

private:
    void fillPlaces();
    void addPlace(QMenu &menu, const Place &place, const QString &text);
    void fillKinds();

    const Session &m_session;
    const PlaceKeys &m_keys;
    QToolButton *m_place;
    QToolButton *m_kind;
    std::optional<KeyKind> m_shownKind;
};

} // namespace dynakv::admin
