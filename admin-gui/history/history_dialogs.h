// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QWidget>

#include <functional>

/// The questions before history is turned on or off. Each calls \a done after the change.
namespace dynakv::admin {

class Session;

/// Lets the user edit \a prefix first, and warns if its keys expire.
void askToTurnHistoryOn(QWidget *parent, Session &session, const QByteArray &prefix,
                        std::function<void()> done);
/// Finds the setting that gives \a key its history, and offers to turn that off.
void askToTurnHistoryOff(QWidget *parent, Session &session, const QByteArray &key,
                         std::function<void()> done);

} // namespace dynakv::admin
