// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"

#include <QDir>
#include <QNetworkInterface>
#include <QTest>

#include <algorithm>

using namespace dynakv;
using test::Cluster;

namespace {

/// Returns an IPv4 address of this machine that is not a loopback address; empty if there is none.
QByteArray addressOfThisMachine()
{
    for (const QHostAddress &address : QNetworkInterface::allAddresses()) {
        if (address.protocol() == QAbstractSocket::IPv4Protocol && !address.isLoopback())
            return address.toString().toLatin1();
    }
    return {};
}

} // namespace

/// Tests how nodes found and join clusters (docs/operations.md, "Starting a cluster").
class TestBecomingACluster : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void nodesWithSameListFoundOneCluster();
    void machinesFromOneImageFoundOneCluster();
    void deletesOfTestMachineKeepKeysOfProduction_data();
    void deletesOfTestMachineKeepKeysOfProduction();
    void firstNodeKeepsClusterIdAfterRestart();
    void joinIsRetriedUntilMemberAnswers();
    void singleNodeKeepsItsDataWhenJoining();
    void unfinishedImportHoldsBackStopAndLeave();
    void memberOfLargerClusterCannotJoinAnother();
    void wildcardListenerHasReachableAddress();
    void wildcardListenerSwitchesToExternalAddress();
    void ownJoinAddressIsIgnored();
};

void TestBecomingACluster::nodesWithSameListFoundOneCluster()
{
    Cluster cluster(3);
    QList<QByteArray> all;
    for (int node = 0; node < 3; ++node)
        all.push_back(cluster.node(node).address().toString());
    QVERIFY(cluster.node(0).start(all));
    QVERIFY(cluster.node(2).start(all));
    const QByteArray waiting =
        "waiting for " + all[1] + " (port " +
        QByteArray::number(base::defaultClusterPort(cluster.node(1).address().port)) +
        ": connection refused) to found a new cluster";
    QVERIFY(test::waitUntil([&] { return cluster.rest(0).get("/readyz").body.contains(waiting); },
                            30'000));
    QVERIFY2(test::waitUntil([&] { return cluster.node(0).log().contains(waiting); }, 30'000),
             cluster.node(0).log().constData());
    QVERIFY(cluster.node(1).start(all));
    QVERIFY(cluster.waitForAll());
    QVERIFY(cluster.rest(1).putValue("a", "1"));
    QVERIFY(cluster.waitForValue("a", "1"));
}

/// The image has the data directory of a node that was tried out.
void TestBecomingACluster::machinesFromOneImageFoundOneCluster()
{
    Cluster cluster(3);
    QVERIFY(cluster.node(0).start() && cluster.waitForMembers({0}));
    QVERIFY(cluster.rest(0).putValue("a", "1") && cluster.rest(0).del("/key/a").status == 200);
    QCOMPARE(cluster.node(0).terminate(), 0);
    const QString file = QStringLiteral("/storage.db");
    QList<QByteArray> all{cluster.node(0).address().toString()};
    for (const int node : {1, 2}) {
        const QString directory = cluster.node(node).dataDirectory();
        QVERIFY(QDir().mkpath(directory));
        QVERIFY(QFile::copy(cluster.node(0).dataDirectory() + file, directory + file));
        all.push_back(cluster.node(node).address().toString());
    }
    for (const int node : {0, 1, 2})
        QVERIFY(cluster.node(node).start(all));
    QVERIFY(cluster.waitForAll());
    QVERIFY(cluster.rest(1).putValue("a", "2") && cluster.waitForValue("a", "2"));
}

void TestBecomingACluster::deletesOfTestMachineKeepKeysOfProduction_data()
{
    QTest::addColumn<int>("joining");
    QTest::addColumn<bool>("hasKeyLeft");
    QTest::newRow("the emptied test machine joins") << 1 << false;
    QTest::newRow("the test machine joins with a key") << 1 << true;
    QTest::newRow("production joins the emptied test machine") << 0 << false;
    QTest::newRow("production joins the test machine with a key") << 0 << true;
}

void TestBecomingACluster::deletesOfTestMachineKeepKeysOfProduction()
{
    QFETCH(const int, joining);
    QFETCH(const bool, hasKeyLeft);
    Cluster cluster(2);
    for (const int node : {0, 1}) {
        QVERIFY(cluster.node(node).start() && cluster.waitForMembers({node}));
        QVERIFY(cluster.rest(node).putValue("deleted", "1"));
    }
    QVERIFY(cluster.rest(0).putValue("expired", "2"));
    QCOMPARE(cluster.rest(1).del("/key/deleted").status, 200);
    QCOMPARE(cluster.rest(1).put("/key/expired?ttl=1", R"({"value":3})").status, 200);
    QTRY_COMPARE_WITH_TIMEOUT(cluster.rest(1).get("/key/expired").status, 404, 30'000);
    QVERIFY(!hasKeyLeft || cluster.rest(1).putValue("left", "4"));
    for (const int node : {joining, 1}) {
        cluster.node(node).killHard();
        QVERIFY(cluster.node(node).start({cluster.node(1 - node).address().toString()}));
        QVERIFY(cluster.waitForAll());
        QVERIFY(cluster.waitForValue("deleted", "1") && cluster.waitForValue("expired", "2"));
    }
}

void TestBecomingACluster::firstNodeKeepsClusterIdAfterRestart()
{
    Cluster cluster(1);
    QVERIFY(cluster.node(0).start());
    QVERIFY(cluster.waitForAll());
    const QByteArray before = cluster.rest(0).get("/v1/cluster").body;
    const qsizetype id = before.indexOf("cluster_id");
    QVERIFY(id >= 0);
    QVERIFY(cluster.rest(0).putValue("a", "1"));
    cluster.node(0).killHard();
    QVERIFY(cluster.node(0).restart());
    QVERIFY(cluster.waitForAll());
    QVERIFY(cluster.rest(0).get("/v1/cluster").body.contains(before.sliced(id, 32)));
    QCOMPARE(cluster.rest(0).value("a"), QByteArray("1"));
}

void TestBecomingACluster::joinIsRetriedUntilMemberAnswers()
{
    Cluster cluster(2);
    const QByteArray founder = cluster.node(0).address().toString();
    QVERIFY(cluster.node(1).start({founder}));
    QVERIFY2(test::waitUntil([&] { return cluster.node(1).log().contains(founder); }, 30'000),
             cluster.node(1).log().constData());
    // Until then the node has no data, so it must answer 503 and not 404.
    QCOMPARE(cluster.rest(1).get("/readyz").status, 503);
    QCOMPARE(cluster.rest(1).get("/key/a").status, 503);
    QCOMPARE(cluster.rest(1).put("/key/a", R"({"value":1})").status, 503);
    const test::ExitResult health = test::runClient(
        {QStringLiteral("health"), QString::fromLatin1(cluster.node(1).address().toString())},
        cluster.directory());
    QCOMPARE(health.code, 1);
    QCOMPARE(health.out.count('\n'), 1);

    QVERIFY(cluster.node(0).start());
    QVERIFY(cluster.waitForAll());
    QVERIFY(cluster.rest(1).putValue("a", "1"));
    QVERIFY(cluster.waitForValue("a", "1"));
}

void TestBecomingACluster::singleNodeKeepsItsDataWhenJoining()
{
    Cluster cluster(3);
    QVERIFY(cluster.node(0).start());
    QVERIFY(cluster.node(1).start({cluster.node(0).address().toString()}));
    QVERIFY(cluster.waitForMembers({0, 1}));
    QVERIFY(cluster.rest(0).putValue("theirs", "1"));
    QVERIFY(cluster.node(2).start());
    QVERIFY(cluster.waitForMembers({2}));
    QVERIFY(cluster.rest(2).putValue("mine", "2") && cluster.rest(2).putValue("theirs", "3"));
    QCOMPARE(cluster.rest(2).put("/key/session?ttl=3600", R"({"value":4})").status, 200);

    QCOMPARE(cluster.node(2).terminate(), 0);
    QVERIFY(cluster.node(2).start({cluster.node(0).address().toString()}));
    QVERIFY(cluster.waitForAll());
    QVERIFY(cluster.waitForValue("mine", "2"));
    QTRY_VERIFY_WITH_TIMEOUT(cluster.node(2).log().contains("2 added, 1 existed"), 30'000);
    QVERIFY(cluster.node(2).log().contains("skipped theirs"));
    QTRY_COMPARE_WITH_TIMEOUT(cluster.rest(0).get("/readyz?copies").status, 200, 60'000);
    QVERIFY(cluster.waitForValue("theirs", "1"));
    QVERIFY(cluster.rest(0).get("/key/session?r=quorum").headers.contains("dynakv-ttl"));
    const QDir directory(cluster.node(2).dataDirectory());
    const QStringList kept = directory.entryList({QStringLiteral("*-*.db")});
    QVERIFY(kept.size() == 1 && kept[0].startsWith(QLatin1String("set-aside-")));

    // A crash during the import leaves the file under its first name.
    QCOMPARE(cluster.rest(0).del("/key/mine").status, 200);
    cluster.node(2).killHard();
    QVERIFY(QFile::rename(directory.filePath(kept[0]),
                          directory.filePath(QStringLiteral("import-1.db"))));
    QVERIFY(cluster.node(2).restart());
    QVERIFY(cluster.waitForValue("mine", "2"));
}

void TestBecomingACluster::unfinishedImportHoldsBackStopAndLeave()
{
    Cluster cluster(3);
    QVERIFY(cluster.start());
    // The import of a file that cannot be read never ends.
    QFile file(QDir(cluster.node(2).dataDirectory()).filePath(QStringLiteral("import-1.db")));
    QCOMPARE(cluster.node(2).terminate(), 0);
    QVERIFY(file.open(QIODevice::WriteOnly) && file.write("damaged") > 0);
    file.close();
    QVERIFY(cluster.node(2).restart() && cluster.waitForAll());
    for (const int node : {0, 2})
        QTRY_VERIFY_WITH_TIMEOUT(
            cluster.rest(node).get("/readyz?copies").body.contains("The import of"), 30'000);
    const QByteArray leave = "/v1/admin/leave?node=" + cluster.rest(2).nodeId();
    const auto refused = cluster.rest(2).begin("POST", leave).finish();
    QVERIFY2(refused.status == 409 && refused.body.contains("importing"), refused.body.constData());

    QCOMPARE(cluster.node(2).terminate(), 0);
    QVERIFY(file.remove() && cluster.node(2).restart());
    QTRY_COMPARE_WITH_TIMEOUT(cluster.rest(0).get("/readyz?copies").status, 200, 60'000);
}

void TestBecomingACluster::memberOfLargerClusterCannotJoinAnother()
{
    Cluster cluster(4);
    for (const int founder : {0, 2}) {
        QVERIFY(cluster.node(founder).start());
        QVERIFY(cluster.node(founder + 1).start({cluster.node(founder).address().toString()}));
        QVERIFY(cluster.waitForMembers({founder, founder + 1}));
        QVERIFY(cluster.rest(founder).putValue("of", QByteArray::number(founder)));
    }
    QCOMPARE(cluster.node(1).terminate(), 0);
    const qsizetype logged = cluster.node(1).log().size();
    QVERIFY(cluster.node(1).start({cluster.node(2).address().toString()}));
    QVERIFY2(test::waitUntil(
                 [&] { return cluster.node(1).log().sliced(logged).contains("warning"); }, 30'000),
             cluster.node(1).log().constData());
    QVERIFY(cluster.waitForMembers({0, 1}));
    QVERIFY(cluster.waitForMembers({2, 3}));
    QCOMPARE(cluster.rest(1).value("of"), QByteArray("0"));
    QCOMPARE(cluster.rest(3).value("of"), QByteArray("2"));
}

void TestBecomingACluster::wildcardListenerHasReachableAddress()
{
    Cluster cluster(2);
    cluster.node(0).setListenHost("0.0.0.0");
    cluster.node(0).setOptions({QStringLiteral("--insecure-allow-remote")});
    QVERIFY(cluster.start());
    for (int i = 0; i < 2; ++i) {
        for (const QByteArray &member : cluster.rest(i).members())
            QVERIFY2(!member.startsWith("0.0.0.0"), member.constData());
    }
    QVERIFY(cluster.node(0).log().contains("--insecure-allow-remote: "));
    QVERIFY(cluster.rest(1).putValue("a", "1"));
    QVERIFY(cluster.waitForValue("a", "1"));
}

void TestBecomingACluster::wildcardListenerSwitchesToExternalAddress()
{
    const QByteArray host = addressOfThisMachine();
    if (host.isEmpty())
        QSKIP("this machine has the loopback only");
    Cluster cluster(3);
    for (const int i : {0, 2}) {
        cluster.node(i).setListenHost("0.0.0.0");
        cluster.node(i).setOptions({QStringLiteral("--insecure-allow-remote")});
    }
    const auto outside = [&](int i) {
        return base::Endpoint{host, cluster.node(i).address().port}.toString();
    };
    // While all nodes are on this machine, the loopback address is used.
    QVERIFY(cluster.node(0).start());
    QVERIFY(cluster.node(1).start({cluster.node(0).address().toString()}));
    QVERIFY(cluster.waitForMembers({0, 1}));

    QVERIFY(cluster.node(2).start({outside(0)}));
    QList<QByteArray> expected{outside(0), cluster.node(1).address().toString(), outside(2)};
    std::sort(expected.begin(), expected.end());
    QVERIFY(test::waitUntil(
        [&] {
            return cluster.rest(0).members() == expected && cluster.rest(1).members() == expected &&
                   cluster.rest(2).members() == expected;
        },
        30'000));
}

void TestBecomingACluster::ownJoinAddressIsIgnored()
{
    // In a container setup, all nodes often get the same JOIN list, which contains their own
    // address.
    Cluster cluster(2);
    for (int i = 0; i < 2; ++i) {
        cluster.node(i).setListenHost("0.0.0.0");
        cluster.node(i).setOptions({QStringLiteral("--insecure-allow-remote")});
    }
    const auto wildcard = [&](int i) {
        return base::Endpoint{"0.0.0.0", cluster.node(i).address().port}.toString();
    };
    QVERIFY(cluster.node(0).start({wildcard(0)}));
    QVERIFY(cluster.node(1).start({wildcard(1), cluster.node(0).address().toString()}));
    QVERIFY(cluster.waitForAll());
    QVERIFY(cluster.node(0).log().contains("JOIN " + wildcard(0) + " is this node's own address"));
}

QTEST_GUILESS_MAIN(TestBecomingACluster)
#include "tst_becoming_a_cluster.moc"
