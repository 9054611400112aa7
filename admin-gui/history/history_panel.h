// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/history.h"

#include <QTimer>
#include <QWidget>

#include <memory>

class QCheckBox;
class QLabel;
class QPushButton;
class QTreeWidget;

namespace dynakv::admin {

class Session;
class TextLabel;
class ValueEditor;

/// Shows the stored versions of a key, or of all keys in a folder: when and by whom each was
/// written, and what it changed. Reads them again regularly while it is visible.
class HistoryPanel final : public QWidget
{
    Q_OBJECT
public:
    /// Borrows the session, which must outlive the panel.
    HistoryPanel(Session &session, QWidget *parent);

    /// Shows \a key. If its history is off, offers to turn it on for the prefix \a folder.
    void showKey(const QByteArray &key, const QByteArray &folder);
    void showFolder(const QByteArray &prefix);
    /// Shows all keys, or the first prefix of a limited token.
    void showAll();
    void reload();

Q_SIGNALS:
    void keyRequested(const QByteArray &key);
    void restoreRequested(const QByteArray &key, const dynakv::client::Value &value);
    /// The keys of \a prefix shall get the values that they had at the Unix time \a unixMs.
    void revertRequested(const QByteArray &prefix, qint64 unixMs);
    void closeRequested();

protected:
    void showEvent(QShowEvent *event) override;

private:
    using Entries = std::vector<client::HistoryEntry>;

    void setSubject(const client::HistoryQuery &query, const QByteArray &folder);
    void loadPage(client::HistoryQuery query, Entries entries);
    /// \a isOn says whether history is on. Nothing: that is not known.
    void showState(const QString &text, std::optional<bool> isOn = {});
    void showRows();
    void selectionChanged();
    void loadValues(client::HistoryQuery query, const QByteArray &version, Entries found);
    void updateUndo();
    [[nodiscard]] const client::HistoryEntry *currentEntry() const;

    Session &m_session;
    TextLabel *m_title;
    QLabel *m_state;
    QPushButton *m_turnOn;
    QPushButton *m_turnOff;
    QCheckBox *m_onlyDeleted;
    QTreeWidget *m_list;
    ValueEditor *m_difference;
    QPushButton *m_open;
    QPushButton *m_restore;
    QPushButton *m_undo;
    QPushButton *m_revert;
    QTimer m_timer;
    client::HistoryQuery m_query = {.isPrefix = true};
    QByteArray m_folder;
    Entries m_entries;    ///< The entries without their values, the newest first.
    QByteArray m_shownId; ///< Version and key of the entry in the difference.
    std::optional<client::Value> m_restorable;
    std::optional<client::Value> m_previous; ///< The value before the chosen version.
    /// The contexts of the running requests. Deleting one discards its answer.
    std::unique_ptr<QObject> m_listing;
    std::unique_ptr<QObject> m_reading;
};

} // namespace dynakv::admin
