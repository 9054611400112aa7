// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"

#include <QJsonArray>
#include <QTest>

using namespace dynakv;
using test::Cluster;

/// A lost node leaves the member list, and returns without help. tst_cluster_sim checks how soon.
class TestMembership : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void stoppedNodeLeavesListAndReturns();
    void clusterWorksWithoutItsFirstNode();
    void nodeCanJoinThroughAnyMember();
    void nodeReturnsWithoutJoinAddress();
    void fiveNodesAgreeOnMembers();
};

void TestMembership::stoppedNodeLeavesListAndReturns()
{
    Cluster cluster(3);
    QVERIFY(cluster.start());
    QCOMPARE(cluster.node(2).terminate(), 0);
    QVERIFY(cluster.waitForMembers({0, 1}));
    QVERIFY(cluster.node(2).restart());
    QVERIFY(cluster.waitForAll());
    // `since` must be a real time, even for members that the node knows only from its file.
    const QJsonArray members =
        cluster.rest(2).get("/v1/cluster").object().value(QLatin1String("members")).toArray();
    QCOMPARE(members.size(), 3);
    for (const QJsonValue &member : members) {
        const QString since = member[QLatin1String("since")].toString();
        QVERIFY2(since > QLatin1String("2001"), qPrintable(since));
    }
}

void TestMembership::clusterWorksWithoutItsFirstNode()
{
    Cluster cluster(3);
    QVERIFY(cluster.start());
    cluster.node(0).killHard();
    QVERIFY(cluster.waitForMembers({1, 2}));
    QVERIFY(cluster.rest(1).putValue("without", "1"));
    QVERIFY(cluster.waitForValue("without", "1"));
    QVERIFY(cluster.node(0).restart());
    QVERIFY(cluster.waitForAll());
    QVERIFY(cluster.waitForValue("without", "1"));
}

void TestMembership::nodeCanJoinThroughAnyMember()
{
    Cluster cluster(3);
    QVERIFY(cluster.node(0).start());
    QVERIFY(cluster.node(1).start({cluster.node(0).address().toString()}));
    QVERIFY(cluster.waitForMembers({0, 1}));
    QVERIFY(cluster.rest(0).putValue("before", "1"));
    // Node 2 joins through node 1, which has joined too.
    QVERIFY(cluster.node(2).start({cluster.node(1).address().toString()}));
    QVERIFY(cluster.waitForAll());
    QCOMPARE(cluster.rest(2).value("before"), QByteArray("1"));
    QVERIFY(cluster.rest(2).putValue("after", "1"));
    QVERIFY(cluster.waitForValue("after", "1"));
}

void TestMembership::nodeReturnsWithoutJoinAddress()
{
    Cluster cluster(2);
    QVERIFY(cluster.start());
    cluster.node(1).killHard();
    QVERIFY(cluster.waitForMembers({0}));
    QVERIFY(cluster.node(1).start()); // Its data file contains the addresses of the others.
    QVERIFY(cluster.waitForAll());
}

void TestMembership::fiveNodesAgreeOnMembers()
{
    Cluster cluster(5);
    QVERIFY(cluster.start());
    cluster.node(1).killHard();
    cluster.node(3).pause();
    QVERIFY(cluster.waitForMembers({0, 2, 4}));
    QVERIFY(cluster.node(1).restart());
    cluster.node(3).resume();
    QVERIFY(cluster.waitForAll());
}

QTEST_GUILESS_MAIN(TestMembership)
#include "tst_membership.moc"
