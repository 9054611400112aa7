// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/cluster_banner.h"
#include "admin-gui/cluster/node_picture.h"
#include "admin-gui/cluster/partition_map.h"
#include "admin-gui/widgets/chart.h"
#include "admin-gui/widgets/pill.h"
#include "tests/gui/support/window_test.h"

#include <QApplication>
#include <QClipboard>
#include <QProgressBar>
#include <QPushButton>
#include <QTreeWidget>

using namespace dynakv::admin;
using namespace dynakv::test;

/// The picture of the cluster in the real window, with real nodes.
class ClusterPageTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void lossesAndReturnsAreShown();
    void newNodeGetsPartitionsAndKeysAreFound();
    void loadOfEachNodeIsShownWithGaps();
    void focusAvoidsButtonsThatWrite();

private:
    void openPage()
    {
        connectWindow();
        m_driver->window().session().setPollIntervalMs(20);
        m_driver->window().session().pollNow(); // The usual pause is longer than a small move.
        m_driver->shortcut(Qt::Key_2);
        COMPARE_SOON(label("clusterHeadline"), "All is well. 3 nodes are up");
    }
    NodeCard &card(int node) { return *m_driver->card(m_cluster->node(node).address()); }
    QByteArray address(int node) { return m_cluster->node(node).address().toString(); }
    const PartitionMap::Content &map()
    {
        return m_driver->find<PartitionMap>("partitionMap").content();
    }
    qint64 count(Copies state) { return std::ranges::count(map().states, state); }
    QByteArray lastEvent()
    {
        return m_driver->find<QTreeWidget>("timeline").topLevelItem(0)->text(0).toUtf8();
    }
    Tone badge() { return m_driver->find<Pill>("healthPill").tone(); }
};

void ClusterPageTest::lossesAndReturnsAreShown()
{
    openPage();
    QCOMPARE(count(Copies::All), 256);
    QCOMPARE(m_driver->find<NodePicture>("nodePicture").links().size(), 3U);
    QCOMPARE(badge(), Tone::Good);

    m_cluster->node(2).killHard();
    COMPARE_SOON(label("clusterHeadline"), "1 node is down. All data is available");
    COMPARE_SOON(label("clusterCauses"),
                 address(2) + " is down. Start it again, or forget it if it is lost permanently.");
    QCOMPARE(card(2).face().state, u"Down");
    QCOMPARE(count(Copies::Fewer), 256);
    QCOMPARE(badge(), Tone::Warning);
    QCOMPARE(lastEvent(), address(2) + " went down");

    m_cluster->node(1).killHard();
    COMPARE_SOON(count(Copies::NoMajority), 256);
    QVERIFY(label("clusterHeadline").startsWith("Outage"));
    QCOMPARE(badge(), Tone::Bad);
    QCOMPARE(m_driver->find<ClusterBanner>("clusterBanner").tone(), Tone::Bad);

    QVERIFY(m_cluster->node(1).restart());
    COMPARE_SOON(lastEvent(), address(1) + " is back");
    const auto forgetOf = [this](int node) {
        return card(node).findChild<QPushButton *>(QStringLiteral("cardForget"));
    };
    QVERIFY(!forgetOf(1)->isVisible() && forgetOf(2)->isVisible());
    QTest::mouseClick(forgetOf(2), Qt::LeftButton);
    confirm(address(2).constData());
    COMPARE_SOON(label("clusterHeadline"), "All is well. 2 nodes are up");
    QCOMPARE(lastEvent(), address(2) + " was removed");
    VERIFY_SOON(!m_driver->card(m_cluster->node(2).address()));
}

void ClusterPageTest::newNodeGetsPartitionsAndKeysAreFound()
{
    write("k", "1");
    openPage();
    m_driver->press("addNode");
    confirm("Add a node");
    const QByteArrayList words = QGuiApplication::clipboard()->text().toUtf8().split(' ');
    QCOMPARE(words.size(), 3);
    QCOMPARE(words[0] + ' ' + words[2], "dynakvd " + address(0));

    const QByteArray redisPort = QByteArray::number(freeAddress().port);
    m_cluster->add().setOptions(
        {QStringLiteral("--zone=east"), QString::fromLatin1("--redis-port=" + redisPort)});
    QVERIFY(m_cluster->node(3).launch({words[2]}));
    VERIFY_SOON(label("safetyHeadline").contains("4 nodes") && count(Copies::Moving) == 0);
    COMPARE_SOON(label("clusterHeadline"), "All is well. 4 nodes are up");
    QCOMPARE(card(3).face().zone, u"east");
    QVERIFY(!m_driver->find<QProgressBar>("moveProgress").isVisible());

    m_driver->shortcut(Qt::Key_2);
    card(3).setFocus();
    QTest::keyClick(&card(3), Qt::Key_Space);
    const qint64 partitions = qint64(map().lit.count());
    QVERIFY(partitions > 100 && partitions < 256);
    COMPARE_SOON(label("nodeTitle"), "Node " + address(3) + "  ·  Redis port " + redisPort);
    QTest::keyClick(&card(3), Qt::Key_Escape);
    QVERIFY(map().lit.all());

    m_driver->shortcut(Qt::Key_1);
    QVERIFY(m_driver->open("k"));
    m_driver->press("locateButton");
    VERIFY_SOON(label("safetyHeadline").endsWith("3 of its 3 nodes have the newest version."));
    const QJsonObject copies = rest().get("/v1/key-replicas/k").object();
    QCOMPARE(map().lit, PartitionSet().set(std::size_t(copies[u"partition"].toInt())));
    std::vector<int> holders;
    for (int node = 0; node < 4; ++node) {
        if (card(node).face().detail.endsWith(copies[u"replicas"][0][u"version"].toString()))
            holders.push_back(node);
        else
            QVERIFY(card(node).face().isDimmed);
    }
    QCOMPARE(holders.size(), 3U);

    for (const int node : holders)
        m_cluster->node(node).killHard();
    VERIFY_SOON(label("clusterHeadline").endsWith("of the data cannot be reached"));
    QCOMPARE(map().states[std::size_t(copies[u"partition"].toInt())], Copies::None);
    QCOMPARE(badge(), Tone::Bad);
}

void ClusterPageTest::loadOfEachNodeIsShownWithGaps()
{
    openPage();
    QTest::mouseClick(&card(1), Qt::LeftButton);
    const auto &rate = m_driver->find<Chart>("nodeRate");
    VERIFY_SOON(rest().putValue("a", "1") && card(1).face().requestsPerSecond > 0);
    QVERIFY(card(1).face().memoryPermille);
    QCOMPARE(card(2).face().requestsPerSecond, 0);
    QVERIFY(!m_driver->find<Chart>("nodeLatency").runs().isEmpty());
    m_cluster->node(1).killHard();
    COMPARE_SOON(label("nodeRate"), "Requests per second: –");
    const qsizetype runs = rate.runs().size();
    QVERIFY(m_cluster->node(1).restart());
    VERIFY_SOON(rate.runs().size() > runs);
}

void ClusterPageTest::focusAvoidsButtonsThatWrite()
{
    write("k", "1");
    connectWindow();
    QVERIFY(m_driver->open("k"));
    m_driver->type(QStringLiteral("2"));
    m_driver->shortcut(Qt::Key_S);
    VERIFY_SOON(m_driver->find<QWidget>("undoButton").isVisible());
    m_driver->shortcut(Qt::Key_2);
    QTest::mouseClick(&card(2), Qt::LeftButton);
    auto &leave = m_driver->find<QPushButton>("leave");
    leave.setFocus();
    QTest::keyClick(&leave, Qt::Key_Space);
    confirm("Remove");
    m_driver->window().activateWindow();
    COMPARE_SOON(m_driver->memberState(m_cluster->node(2).address()), "left");
    QCOMPARE(m_driver->window().focusWidget()->objectName(), u"clusterPage");
    QVERIFY(map().lit.all());
    QCOMPARE(label("nodeTitle"), "Node " + address(0));

    // Qt remembers the last focus of a page.
    QTest::mouseClick(&card(1), Qt::LeftButton);
    m_driver->find<QPushButton>("compact").setFocus();
    m_driver->shortcut(Qt::Key_1);
    m_driver->shortcut(Qt::Key_2);
    QCOMPARE(m_driver->window().focusWidget()->objectName(), u"clusterPage");
}

QTEST_MAIN(ClusterPageTest)
#include "tst_cluster_page.moc"
