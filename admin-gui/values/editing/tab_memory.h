// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QCborMap>
#include <QLockFile>
#include <QTimer>

namespace dynakv::admin {

class Session;
class ValueTabs;

/// Keeps the place, the tabs, their unsaved text and the favourites of a cluster in a private file.
/// Only the first window of a cluster does, so that no window replaces the drafts of another.
class TabMemory final : public QObject
{
    Q_OBJECT

public:
    /// Borrows both.
    TabMemory(Session &session, ValueTabs &tabs);

    /// Brings back what the file of the session's cluster has, and keeps it current from then on.
    void start();
    /// Returns whether the file has all unsaved text now.
    bool save();
    void stop();

private:
    [[nodiscard]] QCborMap content() const;

    Session &m_session;
    ValueTabs &m_tabs;
    QString m_path;
    std::optional<QLockFile> m_lock;
    QCborMap m_saved;
    QTimer m_timer;
};

} // namespace dynakv::admin
