// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/cluster/node_card.h"
#include "admin-gui/models/cluster_history.h"

#include <QElapsedTimer>
#include <QScrollArea>

class QPushButton;
class QStackedWidget;
class QTreeWidget;

namespace dynakv::admin {

class ClusterBanner;
class DataPanel;
class MemberTable;
class NodePanel;
class NodePicture;
class SampleCluster;
class Session;

/// Shows whether all is well, and which node is not: a picture of the nodes, a map of the data, the
/// selected node, and what has happened since the window connected.
class ClusterPage final : public QScrollArea
{
    Q_OBJECT
public:
    /// Borrows the session and the sample cluster, which must outlive the page.
    ClusterPage(Session &session, SampleCluster &sample, QWidget *parent);

    /// Lights up the nodes that have \a key.
    void locate(const QByteArray &key);
    /// Returns the buttons that the menu repeats.
    [[nodiscard]] QList<QPushButton *> commands() const;

private:
    QLayout *newTools();
    QWidget *newTimeline();
    void connectParts();
    void noteStatus();
    void refresh();
    void select(const QByteArray &id);
    [[nodiscard]] NodeFace faceOf(const base::api::MemberStatus &member,
                                  const QByteArrayList &receivers) const;
    void addNode();

    Session &m_session;
    SampleCluster &m_sample;
    ClusterHistory m_history;
    QElapsedTimer m_clock;
    QByteArray m_selected; ///< The id of a member. Empty: none.
    QPushButton *m_tableView = nullptr;
    QPushButton *m_backup = nullptr;
    QPushButton *m_add = nullptr;
    ClusterBanner *m_banner;
    QStackedWidget *m_views;
    NodePicture *m_picture;
    MemberTable *m_table;
    DataPanel *m_data;
    NodePanel *m_node;
    QTreeWidget *m_timeline = nullptr;
};

} // namespace dynakv::admin
