// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/cluster/cluster_history.h"
#include "admin-gui/cluster/node_card.h"

#include <QElapsedTimer>
#include <QScrollArea>

class QBoxLayout;
class QPushButton;
class QTreeWidget;

namespace dynakv::admin {

class BusiestPanel;
class ClusterBanner;
class DataPanel;
class MemberTable;
class NodePanel;
class NodePicture;
class SampleCluster;
class Session;
class TotalsRow;

/// Shows whether all is well, and which node is not: the totals, a picture of the nodes, the
/// busiest keys, a map of the data, the selected node, and what has happened since the window
/// connected.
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

Q_SIGNALS:
    /// The user wants to open \a key.
    void keyRequested(const QByteArray &key);

private:
    QLayout *newTools();
    QWidget *newTimeline();
    void connectParts();
    void addEvents(const QList<ClusterHistory::Event> &events);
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
    TotalsRow *m_totals;
    QBoxLayout *m_column; ///< The column at the left.
    QFrame *m_views;      ///< Holds the picture and the table.
    NodePicture *m_picture;
    MemberTable *m_table;
    QWidget *m_side; ///< The column at the right.
    BusiestPanel *m_busiest;
    DataPanel *m_data;
    NodePanel *m_node;
    QTreeWidget *m_timeline = nullptr;
};

} // namespace dynakv::admin
