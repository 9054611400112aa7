// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/node_picture.h"

#include <QKeyEvent>
#include <QPainter>

#include <algorithm>
#include <tuple>

namespace dynakv::admin {

NodePicture::NodePicture(QWidget *parent)
    : QWidget(parent)
    , m_overlay(new QWidget(this))
{
    setObjectName(QStringLiteral("nodePicture"));
    setMinimumWidth(230);
    m_overlay->setAttribute(Qt::WA_TransparentForMouseEvents);
    m_overlay->installEventFilter(this);
    m_animation.setInterval(50);
    connect(&m_animation, &QTimer::timeout, this, [this] {
        ++m_frame;
        update();
    });
}

qsizetype NodePicture::indexOf(const QByteArray &id) const
{
    const auto hasId = [&id](const NodeCard *card) { return card->face().id == id; };
    const auto found = std::ranges::find_if(m_cards, hasId);
    return found == m_cards.end() ? -1 : found - m_cards.begin();
}

NodeCard *NodePicture::cardFor(const QByteArray &id)
{
    if (const qsizetype at = indexOf(id); at >= 0)
        return m_cards[at];
    auto *card = new NodeCard(this);
    connect(card, &NodeCard::clicked, this,
            [this, id](bool isOn) { Q_EMIT selected(isOn ? id : QByteArray()); });
    connect(card, &NodeCard::forgetRequested, this, [this, id] { Q_EMIT forgetRequested(id); });
    connect(card, &NodeCard::powerRequested, this,
            [this, card] { Q_EMIT powerRequested(card->face().address); });
    card->stackUnder(m_overlay);
    card->show();
    return card;
}

void NodePicture::setNodes(QList<NodeFace> faces, const std::vector<NodeLink> &links,
                           QList<NodeMove> moves)
{
    std::ranges::sort(faces, {}, [](const NodeFace &each) {
        return std::tuple(each.zone, each.address.size(), each.address, each.id);
    });
    QList<NodeCard *> cards;
    moves.removeIf([&faces](const NodeMove &move) {
        return std::ranges::count(faces, move.from, &NodeFace::id) == 0 ||
               std::ranges::count(faces, move.to, &NodeFace::id) == 0;
    });
    bool hasChanged = links != m_links || moves != m_moves;
    for (const NodeFace &face : faces) {
        cards += cardFor(face.id);
        hasChanged |= cards.last()->face().zone != face.zone;
        cards.last()->setFace(face);
    }
    if (!hasChanged && cards == m_cards)
        return;
    for (NodeCard *card : std::exchange(m_cards, cards)) {
        if (!cards.contains(card)) {
            card->hide();
            card->deleteLater();
        }
    }
    // The Tab key goes from this widget through the cards and their buttons.
    QWidget *before = this;
    setFocusPolicy(Qt::TabFocus); // setTabOrder() ignores a widget without it.
    for (NodeCard *card : cards)
        for (QWidget *next : QList<QWidget *>{card} + card->findChildren<QWidget *>())
            setTabOrder(std::exchange(before, next), next);
    setFocusPolicy(Qt::NoFocus);
    m_links = links;
    m_moves = moves;
    if (m_moves.isEmpty())
        m_animation.stop();
    else
        m_animation.start();
    arrange();
}

void NodePicture::select(const QByteArray &id)
{
    for (NodeCard *card : m_cards)
        card->setChecked(card->face().id == id);
}

void NodePicture::arrange()
{
    QList<int> counts;
    m_zones.clear();
    for (const NodeCard *card : m_cards) {
        if (m_zones.isEmpty() || m_zones.last() != card->face().zone) {
            m_zones += card->face().zone;
            counts += 0;
        }
        ++counts.last();
    }
    const int noteHeight =
        m_cards.size() > kLargeCardsMax ? fontMetrics().height() + space::kTiny : 0;
    m_layout = layOutNodes(counts, size() - QSize(0, noteHeight));
    setMinimumHeight(m_layout.heightMin + noteHeight);
    for (qsizetype i = 0; i < m_cards.size(); ++i)
        m_cards[i]->setGeometry(m_layout.cards[i]);
    m_routes.clear();
    for (const NodeLink &link : m_links)
        m_routes += routeBetween(m_layout.cards, indexOf(link.one), indexOf(link.other), size());
    m_moveRoutes.clear();
    for (const NodeMove &move : m_moves)
        m_moveRoutes += routeBetween(m_layout.cards, indexOf(move.from), indexOf(move.to), size());
    m_overlay->setGeometry(rect());
    m_overlay->setVisible(std::ranges::count(m_links, NodeLink::State::Good, &NodeLink::state) <
                          std::ssize(m_links));
    update();
}

void NodePicture::resizeEvent(QResizeEvent *)
{
    arrange();
}

void NodePicture::keyPressEvent(QKeyEvent *event)
{
    if (event->key() == Qt::Key_Escape)
        Q_EMIT selected({});
    else
        QWidget::keyPressEvent(event);
}

void NodePicture::paintEvent(QPaintEvent *)
{
    QPainter painter(this);
    painter.setRenderHint(QPainter::Antialiasing);
    for (qsizetype i = 0; i < m_zones.size() && m_zones != QStringList{QString()}; ++i) {
        const QRect box = m_layout.zones[i];
        painter.setPen(Qt::NoPen);
        painter.setBrush(tokens().window);
        painter.drawRoundedRect(box, 8, 8);
        painter.setPen(tokens().muted);
        painter.drawText(box.adjusted(space::kSmall, space::kTiny + 1, -space::kSmall, 0),
                         Qt::TextSingleLine,
                         m_zones[i].isEmpty() ? tr("No zone") : tr("Zone %1").arg(m_zones[i]));
    }
    painter.setPen(tokens().muted);
    if (m_cards.size() > kLargeCardsMax)
        painter.drawText(rect(), Qt::AlignBottom | Qt::AlignHCenter,
                         tr("With this many nodes, only broken and slow connections are drawn."));
    for (qsizetype i = 0; i < m_routes.size(); ++i)
        if (m_links[std::size_t(i)].state == NodeLink::State::Good)
            painter.strokePath(m_routes[i], QPen(tokens().border, 1.25));
    paintMoves(painter);
}

/// Paints dashes that run towards an arrowhead at the edge of the receiver.
void NodePicture::paintMoves(QPainter &painter) const
{
    constexpr double headLength = 12;
    QPen pen(tokens().accent, 2.5, Qt::CustomDashLine, Qt::RoundCap);
    pen.setDashPattern({2, 3});
    pen.setDashOffset(5 - (m_frame % 10) / 2.0);
    for (qsizetype i = 0; i < m_moves.size(); ++i) {
        const QPainterPath &route = m_moveRoutes[i];
        const QRectF receiver = m_layout.cards[indexOf(m_moves[i].to)];
        const auto pointAt = [&route](double length) {
            return route.pointAtPercent(route.percentAtLength(std::max(length, 0.0)));
        };
        double tip = route.length();
        while (tip > 0 && receiver.contains(pointAt(tip)))
            tip -= 2;
        const QPointF base = pointAt(tip - headLength);
        const QPointF along = (pointAt(tip) - base) / 2;
        const QPointF across(-along.y(), along.x());
        painter.strokePath(route, pen);
        painter.setPen(Qt::NoPen);
        painter.setBrush(tokens().accent);
        painter.drawPolygon(QPolygonF({pointAt(tip), base + across, base - across}));
    }
}

bool NodePicture::eventFilter(QObject *, QEvent *event)
{
    if (event->type() == QEvent::Paint)
        paintFaults();
    return false;
}

void NodePicture::paintFaults()
{
    QPainter painter(m_overlay);
    painter.setRenderHint(QPainter::Antialiasing);
    for (qsizetype i = 0; i < m_routes.size(); ++i) {
        const NodeLink &link = m_links[std::size_t(i)];
        if (link.state == NodeLink::State::Good)
            continue;
        const bool isBroken = link.state == NodeLink::State::Broken;
        const Tone tone = isBroken ? Tone::Bad : Tone::Warning;
        painter.setClipRegion(QRegion(rect()) - m_layout.cards[indexOf(link.one)] -
                              m_layout.cards[indexOf(link.other)]);
        painter.strokePath(m_routes[i], QPen(isBroken ? tokens().badFill : tokens().warningFill, 3,
                                             isBroken ? Qt::DashLine : Qt::SolidLine));
        painter.setClipping(false);
        const QString word = isBroken ? tr("broken") : tr("slow");
        QRectF label({}, fontMetrics().size(0, word) + QSize(space::kMedium, space::kTiny));
        label.moveCenter(m_routes[i].pointAtPercent(0.5));
        painter.setPen(tokens().of(tone));
        painter.setBrush(tokens().tintOf(tone));
        painter.drawRoundedRect(label, 6, 6);
        painter.drawText(label, Qt::AlignCenter, word);
    }
}

} // namespace dynakv::admin
