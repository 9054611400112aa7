// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/cluster/cluster_history.h"
#include "admin-gui/cluster/cluster_state.h"
#include "admin-gui/cluster/node_card.h"
#include "admin-gui/cluster/node_layout.h"

#include <QTimer>
#include <QWidget>

namespace dynakv::admin {

/// Draws the nodes as cards in the boxes of their zones, and the connections between them. With
/// more than kLargeCardsMax nodes, pass only the connections that have a fault.
class NodePicture final : public QWidget
{
    Q_OBJECT
public:
    explicit NodePicture(QWidget *parent);

    /// Each of the \a moves is an animated arrow.
    void setNodes(QList<NodeFace> faces, const std::vector<NodeLink> &links, QList<NodeMove> moves);
    /// Marks the node \a id, or none if it is empty.
    void select(const QByteArray &id);
    [[nodiscard]] const std::vector<NodeLink> &links() const { return m_links; }
    [[nodiscard]] const QList<NodeMove> &moves() const { return m_moves; }

Q_SIGNALS:
    /// \a id is empty if the user has cleared the selection.
    void selected(const QByteArray &id);
    void forgetRequested(const QByteArray &id);
    void powerRequested(const QByteArray &address);

protected:
    bool eventFilter(QObject *watched, QEvent *event) override;
    void keyPressEvent(QKeyEvent *event) override;
    void paintEvent(QPaintEvent *event) override;
    void resizeEvent(QResizeEvent *event) override;

private:
    NodeCard *cardFor(const QByteArray &id);
    [[nodiscard]] qsizetype indexOf(const QByteArray &id) const;
    void arrange();
    void paintFaults();
    void paintMoves(QPainter &painter) const;

    QList<NodeCard *> m_cards; ///< Sorted by zone and address.
    QStringList m_zones;
    NodeLayout m_layout;
    std::vector<NodeLink> m_links;
    QList<QPainterPath> m_routes; ///< One for each link.
    QList<NodeMove> m_moves;
    QList<QPainterPath> m_moveRoutes; ///< One for each move.
    QTimer m_animation;               ///< Runs only while there are moves.
    int m_frame = 0;
    QWidget *m_overlay; ///< Shows the faulty links above the cards.
};

} // namespace dynakv::admin
