// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"

#include <QDir>
#include <QElapsedTimer>
#include <QJsonArray>
#include <QTest>

using namespace dynakv;

/// Tests a machine that loses its disk and starts again at the same address. After a minute, the
/// new node would replace the lost member by itself. tst_replaced_nodes tests that in the
/// simulator.
class TestReplacedMachine : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void emptyNodeReplacesLostOne();
    void emptyNodeWithoutJoinLetsRequestsWait();
};

void TestReplacedMachine::emptyNodeReplacesLostOne()
{
    test::Cluster cluster(3);
    QVERIFY(cluster.start());
    QVERIFY(cluster.rest(0).putValue("k", "1"));
    test::DaemonProcess &lost = cluster.node(2);
    const QByteArray lostId = lost.rest().nodeId();
    lost.killHard();
    QVERIFY(QDir(lost.dataDirectory()).removeRecursively());
    QVERIFY(lost.start({cluster.node(0).address().toString()}));
    QVERIFY(test::waitUntil([&] { return lost.rest().get("/readyz").body.contains("it replaces"); },
                            20'000));
    const auto status = [&](const char *wait) {
        return test::runClient({QStringLiteral("status"), QStringLiteral("--wait"),
                                QLatin1String(wait), QStringLiteral("--node"),
                                QString::fromLatin1(cluster.node(0).address().toString())},
                               cluster.directory());
    };
    QTRY_VERIFY_WITH_TIMEOUT(status("1s").out.contains("takes its place"), 30'000);
    const test::ExitResult early = status("1s");
    QCOMPARE(early.code, 1);
    QVERIFY2(!early.out.contains("start it again"), early.out.constData());
    QCOMPARE(cluster.rest(0).get("/readyz?copies").status, 503);

    const auto forget = [&] {
        return cluster.rest(0).begin("POST", "/v1/admin/forget?member=" + lostId).finish().status;
    };
    QVERIFY(test::waitUntil([&] { return forget() == 200; }, 30'000));
    QCOMPARE(status("1m").code, 0);
    QCOMPARE(cluster.rest(0).get("/readyz?copies").status, 200);
    QVERIFY(cluster.waitForAll());

    QCOMPARE(lost.rest().value("k"), QByteArray("1"));
    QCOMPARE(cluster.rest(0).put("/key/k?w=all", R"({"value":2})").status, 200);
    const QJsonArray members =
        cluster.rest(0).get("/v1/cluster").object().value(QLatin1String("members")).toArray();
    const auto present = std::count_if(members.begin(), members.end(), [](const QJsonValue &each) {
        return each[QLatin1String("state")] != QLatin1String("left");
    });
    QCOMPARE(present, 3);
    // Each series must exist only once, although the old member had the same address.
    const QList<QByteArray> lines = cluster.rest(0).get("/metrics").body.split('\n');
    const QByteArray series =
        "dynakv_purge_held_back{member=\"" + lost.address().toString() + "\"} ";
    QCOMPARE(std::count_if(lines.begin(), lines.end(),
                           [&](const QByteArray &line) { return line.startsWith(series); }),
             1);
}

/// It may be a first node that has lost its disk. The simulator shows that members find it in time.
void TestReplacedMachine::emptyNodeWithoutJoinLetsRequestsWait()
{
    test::Cluster cluster(1);
    for (int start = 0; start < 2; ++start) {
        QElapsedTimer sinceLaunch;
        sinceLaunch.start();
        QVERIFY(cluster.node(0).launch());
        int status = 0;
        QVERIFY(test::waitUntil(
            [&] { return (status = cluster.rest(0).get("/key/lock?r=quorum").status) != 0; },
            30'000));
        QCOMPARE(status, 404);
        QCOMPARE_GE(sinceLaunch.elapsed(), 1000);
        QCOMPARE(cluster.node(0).terminate(), 0);
    }
}

QTEST_GUILESS_MAIN(TestReplacedMachine)
#include "tst_replaced_machine.moc"
