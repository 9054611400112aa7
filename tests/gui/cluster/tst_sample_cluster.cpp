// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/node_picture.h"
#include "admin-gui/connection/connections.h"
#include "tests/gui/support/window_driver.h"
#include "tests/support/daemon_process.h"

#include <QFileInfo>
#include <QLineEdit>
#include <QPushButton>
#include <QTcpSocket>
#include <QTreeWidget>

using namespace dynakv;
using namespace dynakv::admin;
using namespace dynakv::test;

/// The first minute of a newcomer: a cluster that the window starts itself.
class SampleClusterTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void dataSurvivesAKilledNode();
    void redisIsServedAndUsualPortsStayFree();
    void missingServerIsExplained();
    void failedStartIsExplained();
    void nodeExitsWhenItsInputIsClosed();
};

void SampleClusterTest::dataSurvivesAKilledNode()
{
    qputenv("PATH", QFileInfo(daemonPath()).path().toUtf8());
    qputenv("DYNAKV_JOIN", "192.0.2.1:6660"); // Meant for a real node.
    auto driver = std::make_unique<WindowDriver>();
    driver->press("startSample");
    const auto headline = [&driver] {
        return driver->find<QLabel>("clusterHeadline").text().toUtf8();
    };
    VERIFY_SOON(driver->isConnected() && driver->find<QWidget>("nodePicture").isVisible());
    driver->window().session().setPollIntervalMs(100);
    COMPARE_SOON(headline(), "All is well. 3 nodes are up");
    QVERIFY(connections::all().empty());
    // The cluster is alive without any help.
    VERIFY_SOON(driver->window().session().status().placement.keys > 3000);
    QCOMPARE(driver->find<QLabel>("totalKeys").text(),
             QLocale().toString(driver->window().session().status().placement.keys));
    VERIFY_SOON(driver->find<QLabel>("totalRate").text().toInt() > 0);
    VERIFY_SOON(driver->find<QLabel>("totalLatency").text().endsWith(u" ms"));
    const auto &busiest = driver->find<QTreeWidget>("busiestKeys");
    VERIFY_SOON(
        !busiest.findItems(QStringLiteral("flags/new-checkout"), Qt::MatchExactly).isEmpty());
    COMPARE_SOON(driver->find<QTreeWidget>("busiestClients").topLevelItem(0)->text(0),
                 u"127.0.0.1");

    const base::Endpoint first = driver->window().session().nodeInUse();
    auto *power = driver->card(first)->findChild<QPushButton *>(QStringLiteral("cardPower"));
    QTest::mouseClick(power, Qt::LeftButton);
    COMPARE_SOON(headline(), "1 node is down. All data is available");
    driver->shortcut(Qt::Key_1);
    QVERIFY(driver->open("flags/dark-mode"));
    QVERIFY(driver->waitForValue("true"));
    driver->shortcut(Qt::Key_2);
    QCOMPARE(power->text(), u"Start");
    QTest::keyClick(power, Qt::Key_Space);
    COMPARE_SOON(headline(), "All is well. 3 nodes are up");
    VERIFY_SOON(driver->card(first)->face().keys > 3000);
    QCOMPARE(driver->card(first)->face().partitions, 256);

    // The move is so short that it can begin and end between two statuses.
    const QList<NodeMove> &moves = driver->find<NodePicture>("nodePicture").moves();
    driver->window().session().setPollIntervalMs(1000);
    VERIFY_SOON(moves.isEmpty());
    driver->press("addNode");
    VERIFY_SOON(!moves.isEmpty());
    COMPARE_SOON(headline(), "All is well. 4 nodes are up");
    VERIFY_SOON(moves.isEmpty());

    const auto members = driver->window().session().status().members;
    driver.reset();
    for (const auto &member : members)
        QCOMPARE(RestProbe(*base::parseEndpoint(member.address)).get("/livez").status, 0);
}

void SampleClusterTest::redisIsServedAndUsualPortsStayFree()
{
    qputenv("PATH", QFileInfo(daemonPath()).path().toUtf8());
    WindowDriver driver;
    driver.press("startSample");
    VERIFY_SOON(driver.isConnected());
    const base::api::ClusterStatus &status = driver.window().session().status();
    const QString ownPort = QString::number(status.self().redisPort);
    QVERIFY(driver.banner().endsWith(QLatin1String("redis://127.0.0.1:") + ownPort));
    VERIFY_SOON(driver.find<QLabel>("nodeTitle").text().endsWith(ownPort));
    COMPARE_SOON(std::ranges::count(status.members, 0, &base::api::MemberStatus::redisPort), 0);

    const auto members = status.members;
    QCOMPARE(members.size(), 3U);
    for (const base::api::MemberStatus &member : members) {
        const auto redisPort = static_cast<quint16>(member.redisPort);
        // run.sh starts up to 16 nodes. 16379 and 26379 are those of Redis Cluster and Sentinel.
        for (const quint16 port : {base::parseEndpoint(member.address)->port,
                                   base::parseEndpoint(member.clusterAddress)->port, redisPort})
            for (const int usual : {6379, 6660, 16379, 16660, 26379})
                QVERIFY(port < usual || port >= usual + 16);
        QTcpSocket redis;
        redis.connectToHost(QHostAddress::LocalHost, redisPort);
        redis.write("HGET user:ada plan\r\n");
        COMPARE_SOON(redis.peek(100), "$3\r\npro\r\n");
    }
}

void SampleClusterTest::missingServerIsExplained()
{
    qputenv("PATH", "/nowhere");
    WindowDriver driver;
    driver.press("startSample");
    const auto &command = driver.find<QLineEdit>("installCommand");
    QVERIFY(command.isVisible() && command.selectedText().contains(u"dynakv-"));
    QVERIFY(driver.find<QWidget>("connectAddress").isEnabled());
}

void SampleClusterTest::failedStartIsExplained()
{
    const QTemporaryDir directory;
    QFile program(directory.filePath(QStringLiteral("dynakvd")));
    QVERIFY(program.open(QIODevice::WriteOnly));
    program.write("#!/bin/sh\necho no space >&2\nexit 73\n");
    program.close();
    QVERIFY(program.setPermissions(QFile::ReadOwner | QFile::ExeOwner));
    qputenv("PATH", directory.path().toUtf8());
    WindowDriver driver;
    driver.press("startSample");
    VERIFY_SOON(driver.find<QLabel>("connectMessage").text().endsWith(u"did not start: no space"));
    QVERIFY(driver.find<QWidget>("startSample").isEnabled());
}

/// So no node stays behind if the window crashes.
void SampleClusterTest::nodeExitsWhenItsInputIsClosed()
{
    qunsetenv("DYNAKV_JOIN");
    const QTemporaryDir directory;
    const base::Endpoint address = freeAddress();
    QProcess node;
    node.setWorkingDirectory(directory.path());
    node.start(daemonPath(),
               {QString::fromUtf8(address.toString()), QStringLiteral("--exit-with-stdin")});
    COMPARE_SOON(RestProbe(address).get("/livez").status, 200);
    node.closeWriteChannel();
    COMPARE_SOON(node.state(), QProcess::NotRunning);
}

QTEST_MAIN(SampleClusterTest)
#include "tst_sample_cluster.moc"
