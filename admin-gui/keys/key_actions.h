// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/key_filter.h"
#include "admin-gui/connection/key_rows.h"

#include <QObject>

class QWidget;

namespace dynakv::bulk {
class SelectionJob;
} // namespace dynakv::bulk

namespace dynakv::admin {

class Session;

/// The commands for selected keys and folders. It asks the questions and shows the results, and
/// bulk::SelectionJob does the work. No command replaces a key, or touches a key of another Place.
class KeyActions final : public QObject
{
    Q_OBJECT
public:
    using Ranges = std::vector<KeyRange>; ///< At least one range. All are in one place.
    enum class Text : quint8 { Name, Curl, Dynakv };

    KeyActions(Session &session, QWidget *parent);

    void copyText(const Ranges &ranges, Text form, const QString &accessFile = {});
    void copyValue(const QByteArray &key);
    /// Asks for a new name and copies the keys. With \a isMove, deletes each after its copy.
    void duplicate(const KeyRange &range, bool isMove, const QByteArray &delimiter);
    void changeExpiry(const Ranges &ranges);
    void remove(const Ranges &ranges);
    /// Counts the keys that match \a filter, shows the preview, and deletes them. \a cluster is
    /// what the user calls the cluster.
    void removeMatches(const KeyFilter &filter, const QByteArray &delimiter,
                       const QString &cluster);
    void exportTo(const Ranges &ranges, const QString &path);

Q_SIGNALS:
    void statusMessage(const QString &text);
    /// \a newKey is set if a single key has got a new name or a copy.
    void keysChanged(const QByteArray &newKey);

private:
    /// The words of a command, such as `Rename` and `Renamed`.
    struct Verb
    {
        QString title = {};
        QString past = {};
    };

    /// The keys of a command.
    struct Scope;

    void askToRemove(const Ranges &ranges);
    void previewMatches(const KeyFilter &filter, const QByteArray &delimiter,
                        const QString &cluster);
    /// Returns a job that shows its progress.
    bulk::SelectionJob *newJob(const Verb &verb, const Scope &scope);
    /// Works like newJob(), for a job that changes keys. It shows its result.
    bulk::SelectionJob *newChange(const Verb &verb, const Scope &scope,
                                  const QByteArray &newKey = {});
    /// Works like newJob(), for a job that only reads. Calls \a then if it has read all keys.
    bulk::SelectionJob *newCount(const Verb &verb, const Scope &scope,
                                 const std::function<void(qint64 count)> &then);

    Session &m_session;
    QWidget *m_page;
};

} // namespace dynakv::admin
