// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QFrame>
#include <QHash>

#include <optional>

class QLabel;
class QLineEdit;

namespace dynakv::client {
struct Replicas;
}

namespace dynakv::admin {

class PartitionMap;
class Session;

/// Shows the map of the partitions, and the copies of one key.
class DataPanel final : public QFrame
{
    Q_OBJECT
public:
    /// What a node holds for the key.
    struct Copy
    {
        QString text = {};   ///< A few words.
        QString detail = {}; ///< A longer text with the whole version.
    };

    /// Borrows the session, which must outlive the panel.
    DataPanel(Session &session, QWidget *parent);

    /// Shows the last status. Lights up the partitions of the member \a selectedId, if there is
    /// one.
    void refresh(const QByteArray &selectedId);
    /// Looks for the copies of \a key, or for none if it is empty.
    void locate(const QByteArray &key);
    /// Returns the copies of that key, by the id of the node.
    [[nodiscard]] const QHash<QByteArray, Copy> &copies() const { return m_copies; }

Q_SIGNALS:
    void copiesChanged();

private:
    void askForCopies();
    void showCopies(const client::Replicas &found);

    Session &m_session;
    PartitionMap *m_map;
    QLabel *m_safety;
    QLabel *m_details;
    QLineEdit *m_field;
    QByteArray m_key;
    QHash<QByteArray, Copy> m_copies;
    std::optional<int> m_partition;
    QString m_keyText; ///< Says where the key is.
    bool m_isAsking = false;
};

} // namespace dynakv::admin
