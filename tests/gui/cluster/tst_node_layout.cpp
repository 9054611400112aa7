// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/node_layout.h"

#include <QTest>

using namespace dynakv::admin;

class NodeLayoutTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void linksNeverPassBehindCards_data();
    void linksNeverPassBehindCards();
};

void NodeLayoutTest::linksNeverPassBehindCards_data()
{
    QTest::addColumn<QList<int>>("counts");
    for (int nodes = 2; nodes <= kLargeCardsMax; ++nodes)
        QTest::addRow("%d nodes", nodes) << QList{nodes};
    QTest::newRow("three zones of one") << QList{1, 1, 1};
    QTest::newRow("three zones of two") << QList{2, 2, 2};
    QTest::newRow("two zones of three") << QList{3, 3};
    QTest::newRow("three zones of three") << QList{3, 3, 3};
    QTest::newRow("small cards") << QList{4, 4, 4};
}

void NodeLayoutTest::linksNeverPassBehindCards()
{
    QFETCH(QList<int>, counts);
    for (QSize area : {QSize(640, 340), QSize(900, 360), QSize(1500, 600)}) {
        const NodeLayout layout = layOutNodes(counts, area);
        area.setHeight(std::max(area.height(), layout.heightMin));
        const QList<QRect> &cards = layout.cards;
        for (qsizetype from = 0; from < cards.size(); ++from) {
            QVERIFY(QRect({}, area).contains(cards[from]));
            for (qsizetype to = from + 1; to < cards.size(); ++to) {
                QVERIFY(!cards[from].intersects(cards[to]));
                const QPainterPath route = routeBetween(cards, from, to, area);
                for (int step = 0; step <= 100; ++step) {
                    const QPointF point = route.pointAtPercent(step / 100.0);
                    for (qsizetype other = 0; other < cards.size(); ++other)
                        QVERIFY(other == from || other == to ||
                                !QRectF(cards[other]).contains(point));
                }
            }
        }
    }
}

QTEST_GUILESS_MAIN(NodeLayoutTest)
#include "tst_node_layout.moc"
