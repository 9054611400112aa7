// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/keys/place_keys.h"
#include "shared/base/api/key_usage.h"

#include <QWidget>

#include <memory>

class QLabel;
class QPushButton;
class QTreeWidget;

namespace dynakv::admin {

class Session;
class TextLabel;

/// Shows the number of keys in a folder, their size and the largest of them.
class FolderPanel final : public QWidget
{
    Q_OBJECT
public:
    /// Borrows the session, which must outlive the panel.
    FolderPanel(Session &session, QWidget *parent);

    /// Counts the keys that begin with \a prefix. The count ends when the panel is hidden.
    void showFolder(const QByteArray &prefix);
    [[nodiscard]] const QByteArray &prefix() const { return m_prefix; }

Q_SIGNALS:
    void keyRequested(const QByteArray &key);
    void historyRequested();
    void revertRequested();
    void copyRequested();

protected:
    void hideEvent(QHideEvent *event) override;
    void showEvent(QShowEvent *event) override;

private:
    void count(const QByteArray &after);
    void addPage(const client::Result<base::api::KeyUsage> &page);
    void showUsage();

    Session &m_session;
    PlaceKeys m_placeKeys;
    TextLabel *m_title;
    QLabel *m_facts;
    QTreeWidget *m_largest;
    QPushButton *m_revert;
    QPushButton *m_copy;
    QByteArray m_prefix;
    base::api::KeyUsage m_usage;
    std::unique_ptr<QObject> m_counting; ///< The context of the running request.
};

} // namespace dynakv::admin
