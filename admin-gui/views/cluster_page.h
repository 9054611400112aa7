// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/models/member_model.h"

#include <QScrollArea>

class QFrame;
class QLabel;

namespace dynakv::admin {

class NodePanel;
class RowTable;
class Session;
class TextLabel;

/// Shows whether all keys have all their copies, and the members as the node in use sees them.
class ClusterPage final : public QScrollArea
{
    Q_OBJECT
public:
    /// Borrows the session, which must outlive the page.
    explicit ClusterPage(Session &session, QWidget *parent = nullptr);

    void refresh();

private:
    void buildTable();
    void showProblems();
    void showSafety();
    void showNode();

    Session &m_session;
    MemberModel m_model;
    QFrame *m_attention; ///< Hidden if all is well.
    QLabel *m_attentionIcon;
    QLabel *m_problems;
    QLabel *m_safetyIcon;
    QLabel *m_safety;
    QLabel *m_safetyDetails;
    TextLabel *m_cluster;
    RowTable *m_table;
    NodePanel *m_node;
};

} // namespace dynakv::admin
