// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/integration/support/fake_node_runs.h"
#include "tests/support/cluster_fixture.h"

#include <QJsonArray>
#include <QTest>

using namespace dynakv;

/// Tests the commands for a cluster in which not every node has every key.
class TestGrowingCluster : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void copiesAndZonesDecideThePlaces();
    void leaveWaitsWhilePartitionsMove();
    void leaveThroughLoadBalancerNeedsAnId();
    void forgetMeansTheMemberThatHasNotLeft();
    void forgetDownSparesNodeThatFailsLater();
    void forgetDownGoesOnlyToTheNodeOfTheStatus();
};

void TestGrowingCluster::copiesAndZonesDecideThePlaces()
{
    test::Cluster cluster(4);
    for (int i = 0; i < cluster.size(); ++i)
        cluster.node(i).setOptions(
            {QStringLiteral("--zone"), QLatin1String(i < 2 ? "east" : "west")});
    QVERIFY(cluster.start());
    const auto run = [&cluster](const QByteArray &line, int node = 0) {
        const QByteArray all = line + " --node " + cluster.node(node).address().toString();
        return test::runClient(QProcess::splitCommand(QString::fromUtf8(all)), cluster.directory(),
                               {}, 180'000);
    };
    const auto shows = [&run](const char *copies, const char *layout) {
        return test::waitUntil(
            [&] {
                const QByteArray status = run("status").out;
                return status.contains(copies) && status.contains(layout) &&
                       !status.contains("Moving");
            },
            120'000);
    };
    QCOMPARE(run("copies").out, "The cluster keeps each key on 3 nodes.\n");
    QVERIFY(shows("3 copies of each key, across 4 nodes.",
                  "has 192 of 256 partitions. Zones: east (2 nodes), west (2 nodes)."));
    QVERIFY(run("copies 1").err.contains("2 to 1024"));

    QCOMPARE(run("copies 2", 3).code, 0);
    QVERIFY(shows("2 copies of each key, across 4 nodes.", "has 128 of 256 partitions."));
    QVERIFY(test::waitUntil(
        [&] { return cluster.node(3).log().contains("POST /v1/admin/copies?count=2: 200"); },
        30'000));
    const QJsonObject answer = cluster.rest(0).get("/v1/cluster?placement").object();
    QMap<QString, QString> zones;
    for (const QJsonValue &member : answer[QLatin1String("members")].toArray())
        zones[member[QLatin1String("id")].toString()] = member[QLatin1String("zone")].toString();
    const QJsonArray groups = answer[QLatin1String("groups")].toArray();
    QCOMPARE(groups.size(), 256);
    for (const QJsonValue &group : groups) {
        const QJsonArray voters = group[QLatin1String("voters")].toArray();
        QCOMPARE(voters.size(), 2);
        QVERIFY(zones[voters[0].toString()] != zones[voters[1].toString()]);
    }

    QCOMPARE(run("copies all").code, 0);
    QCOMPARE(run("put k v").code, 0);
    QVERIFY(shows("on all 4 nodes.", "4 of 4 up"));
    QCOMPARE(run("copies").out, "The cluster keeps each key on all nodes.\n");
}

void TestGrowingCluster::leaveWaitsWhilePartitionsMove()
{
    const QTemporaryDir directory;
    int requests = 0;
    base::api::ClusterStatus status;
    const test::FakeNode node([&](const test::FakeRequest &request) -> QByteArray {
        if (request.method == "GET")
            return test::nodeWith(status)(request);
        const QByteArray code = ++requests < 3 ? "still_moving" : "left";
        return test::FakeNode::response(
            503, R"({"status":503,"title":"t","detail":"d","code":")" + code + "\"}",
            "X-Request-Id: 1\r\n", "application/problem+json");
    });
    status.members = {
        {.id = "00000000000000a1", .address = node.endpoint().toString(), .state = "alive"}};
    const test::ExitResult result =
        test::runWithFakes("leave --yes " + node.endpoint().toString(), directory.path());
    QVERIFY2(result.code == 0, result.err.constData());
    QCOMPARE(result.err.count("are still moving"), 2);
    QCOMPARE(requests, 3);
}

void TestGrowingCluster::leaveThroughLoadBalancerNeedsAnId()
{
    const QTemporaryDir directory;
    base::api::ClusterStatus status;
    status.members = {{.id = "00000000000000a1", .address = "10.0.0.1:6660", .state = "alive"},
                      {.id = "00000000000000a2", .address = "10.0.0.2:6660", .state = "alive"},
                      {.id = "00000000000000a3", .address = "10.0.0.3:6660", .state = "alive"}};
    std::size_t turn = 0;
    QByteArrayList left;
    const test::FakeNode balancer([&](const test::FakeRequest &request) {
        status.nodeId = status.members[turn++ % status.members.size()].id;
        if (request.method == "GET")
            return test::nodeWith(status)(request);
        if (request.target.contains("node=") && !request.target.endsWith(status.nodeId))
            return test::nodeResponse(409, R"({"status":409,"code":"other_node"})");
        left += status.nodeId;
        return test::nodeResponse(200, "{}");
    });
    const auto leave = [&](const QByteArray &options) {
        return test::runWithFakes("leave --yes " + balancer.endpoint().toString() + options,
                                  directory.path());
    };
    QCOMPARE(leave("").code, 2);
    QCOMPARE(leave(" --id 00000000000000a4").code, 1);
    QVERIFY(leave(" --id 00000000000000a2").out.startsWith("10.0.0.2:6660 left"));
    QCOMPARE(left, QByteArrayList{"00000000000000a2"});
}

void TestGrowingCluster::forgetMeansTheMemberThatHasNotLeft()
{
    const QTemporaryDir directory;
    base::api::ClusterStatus status;
    status.members = {{.id = "00000000000000a1", .address = "10.0.0.2:6660", .state = "left"},
                      {.id = "00000000000000a2", .address = "10.0.0.2:6660", .state = "suspect"}};
    QByteArray asked;
    const test::FakeNode node([&](const test::FakeRequest &request) {
        if (request.method == "GET")
            return test::nodeWith(status)(request);
        asked = request.target;
        return test::nodeResponse(200, "{}");
    });
    test::runWithFakes("forget 10.0.0.2:6660 --yes --node " + node.endpoint().toString(),
                       directory.path());
    QCOMPARE(asked, "/v1/admin/forget?member=00000000000000a2");
}

void TestGrowingCluster::forgetDownGoesOnlyToTheNodeOfTheStatus()
{
    const QTemporaryDir directory;
    const base::api::ClusterStatus status{
        .nodeId = "a", .members = {{.address = "10.0.0.3:6660", .state = "down"}}};
    const test::FakeNode node([&](const test::FakeRequest &request) {
        return request.method == "GET" ? test::nodeWith(status)(request)
                                       : test::nodeResponse(503, R"({"status":503,"code":"full"})");
    });
    const test::FakeNode cutOff(
        [](const test::FakeRequest &) { return test::nodeResponse(200, "{}"); });
    const QByteArray nodes = node.endpoint().toString() + ',' + cutOff.endpoint().toString();
    QCOMPARE(test::runWithFakes("forget down --yes --force --node " + nodes, directory.path()).code,
             4);
    QCOMPARE(node.seen().back().target, "/v1/admin/forget?member=down&force&node=a");
    QVERIFY(cutOff.seen().empty());
}

void TestGrowingCluster::forgetDownSparesNodeThatFailsLater()
{
    const QTemporaryDir directory;
    base::api::ClusterStatus status;
    const test::FakeNode node([&](const test::FakeRequest &request) {
        status.members.push_back(
            {.address = "n" + QByteArray::number(status.members.size()), .state = "down"});
        return test::nodeResponse(request.method == "GET" ? 200 : 500, toJson(status));
    });
    QCOMPARE(test::runWithFakes("forget down --yes --node " + node.endpoint().toString(),
                                directory.path())
                 .code,
             3);
    QCOMPARE(node.seen().back().method, "GET");
}

QTEST_GUILESS_MAIN(TestGrowingCluster)
#include "tst_growing_cluster.moc"
