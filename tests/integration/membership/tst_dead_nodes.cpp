// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <QTcpServer>
#include <QTcpSocket>
#include <QTest>

#include <algorithm>
#include <deque>

using namespace dynakv;
using test::Cluster;

namespace {

QByteArray keyOf(int number)
{
    return "crash-" + QByteArray::number(number);
}

/// Sends writes to \a victim, always eight at a time, and kills it when at least \a ackedMin are
/// acknowledged. Returns the numbers of the acknowledged writes.
std::vector<int> writeUntilKilled(test::DaemonProcess &victim, int first, std::size_t ackedMin)
{
    struct Flight
    {
        int number = 0;
        test::Response response;
    };
    std::deque<Flight> flights;
    std::vector<int> acked;
    int next = first;
    const auto send = [&] {
        const QByteArray body = R"({"value":)" + QByteArray::number(next) + '}';
        flights.push_back({next, victim.rest().begin("PUT", "/key/" + keyOf(next), body)});
        ++next;
    };
    while (acked.size() < ackedMin && next < first + 10'000) {
        while (flights.size() < 8)
            send();
        if (flights.front().response.finish().status == 200)
            acked.push_back(flights.front().number);
        flights.pop_front();
    }
    while (flights.size() < 8)
        send();
    victim.killHard();
    // An answer that was sent before the kill counts too.
    for (Flight &flight : flights) {
        if (flight.response.finish().status == 200)
            acked.push_back(flight.number);
    }
    return acked;
}

QByteArray versionIn(const test::HttpResult &answer)
{
    const QJsonObject object = QJsonDocument::fromJson(answer.body).object();
    return object.value(QLatin1String("version")).toString().toLatin1();
}

} // namespace

/// Tests that acknowledged writes survive when nodes are killed or removed.
class TestDeadNodes : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void acknowledgedWritesSurviveKill_data();
    void acknowledgedWritesSurviveKill();
    void writesDuringDowntimeReachNode();
    void clusterKilledAtOnceKeepsItsData();
    void concurrentWritesToOneKeyConverge();
    void forgottenNodeIsNotCountedAndCannotReturn();
    void leavingNodeHandsOverAndIsNotCounted();
    void redirectedLeaveIsRefused();
};

void TestDeadNodes::forgottenNodeIsNotCountedAndCannotReturn()
{
    Cluster cluster(3);
    QVERIFY(cluster.start());
    const QByteArray id = cluster.rest(2).nodeId();
    QCOMPARE(id.size(), 16);
    const auto forget = [&](int asked, const QByteArray &node) {
        return cluster.rest(asked).begin("POST", "/v1/admin/forget?member=" + node).finish();
    };
    QCOMPARE(forget(0, "nonsense").status, 400);
    QCOMPARE(forget(0, "00000000000000ff").status, 404);
    QCOMPARE(forget(0, id).status, 409);
    cluster.node(2).killHard();
    QVERIFY(cluster.waitForMembers({0, 1}));
    const test::HttpResult forgotten = forget(0, id);
    QCOMPARE(forgotten.status, 200);
    QCOMPARE(forgotten.object().value(QLatin1String("forgotten")).toString().toLatin1(), id);
    // The other node learns this shortly after the answer.
    QVERIFY(test::waitUntil(
        [&] { return cluster.rest(1).get("/v1/cluster").body.contains("\"left\""); }, 30'000));
    // With the next layout, w=all waits for two nodes.
    test::HttpResult all;
    QVERIFY(test::waitUntil(
        [&] { return (all = cluster.rest(1).put("/key/k?w=all", R"({"value":1})")).status == 200; },
        30'000));
    QCOMPARE(all.headers.at("dynakv-durability"), "sync; replicas=2/2");
    // The forgotten node must say why it is refused.
    QVERIFY(cluster.node(2).restart());
    const auto reason = [&] { return cluster.rest(2).get("/readyz?verbose").body; };
    QTRY_VERIFY2_WITH_TIMEOUT(reason().contains("forgotten"), reason().constData(), 20'000);
    QCOMPARE(cluster.rest(2).get("/key/k").status, 503);
    QVERIFY(cluster.waitForMembers({0, 1}));
}

void TestDeadNodes::leavingNodeHandsOverAndIsNotCounted()
{
    Cluster cluster(3);
    QVERIFY(cluster.start());
    // The other nodes learn that a node has left shortly after its answer.
    const auto isKnownTo = [&](int node, int leavers) {
        return test::waitUntil(
            [&] { return cluster.rest(node).get("/v1/cluster").body.count("\"left\"") == leavers; },
            30'000);
    };
    QCOMPARE(cluster.rest(2).put("/key/k", R"({"value":1})").status, 200);
    const test::HttpResult left = cluster.rest(2).leave();
    QVERIFY2(left.status == 200, left.body.constData());
    QCOMPARE(left.object().value(QLatin1String("handed_to")).toInt(), 2);
    for (const int other : {0, 1})
        QVERIFY(cluster.rest(other).get("/key/k").body.contains("\"value\":1"));
    QVERIFY(isKnownTo(0, 1) && isKnownTo(1, 1));
    const test::HttpResult all = cluster.rest(1).put("/key/k?w=all", R"({"value":2})");
    QCOMPARE(all.status, 200);
    QCOMPARE(all.headers.at("dynakv-durability"), "sync; replicas=2/2");
    QCOMPARE(cluster.rest(2).put("/key/k", R"({"value":3})").status, 503);
    QVERIFY(cluster.rest(2).get("/readyz?verbose").body.contains("was removed"));
    // The second node can leave too, but the last one cannot.
    QCOMPARE(cluster.rest(1).leave().status, 200);
    QVERIFY(isKnownTo(0, 2));
    QCOMPARE(cluster.rest(0).leave().status, 409);
    QVERIFY(cluster.rest(0).get("/key/k").body.contains("\"value\":2"));
    QCOMPARE(cluster.rest(0).put("/key/k?w=all", R"({"value":4})").status, 200);
}

/// Somebody on the network path sends the command to another node, which has the same secret.
void TestDeadNodes::redirectedLeaveIsRefused()
{
    Cluster cluster(3);
    QVERIFY(cluster.start());
    const base::Endpoint wanted = cluster.node(0).address();
    cluster.node(0).killHard();
    QTcpServer path;
    connect(&path, &QTcpServer::newConnection, &path, [&] {
        QTcpSocket *const client = path.nextPendingConnection();
        auto *const node = new QTcpSocket(client);
        node->connectToHost(QHostAddress::LocalHost, cluster.node(1).address().port);
        connect(client, &QTcpSocket::readyRead, node, [=] { node->write(client->readAll()); });
        connect(node, &QTcpSocket::readyRead, client, [=] { client->write(node->readAll()); });
    });
    QVERIFY(path.listen(QHostAddress::LocalHost, wanted.port));
    const auto command = test::startClient(
        {QStringLiteral("leave"), QStringLiteral("--yes"), QString::fromUtf8(wanted.toString())},
        cluster.directory());
    QVERIFY(test::waitUntil([&] { return command->state() == QProcess::NotRunning; }, 90'000));
    const QByteArray error = command->readAllStandardError();
    QVERIFY2(error.contains("does not lead to the member"), error.constData());
    QCOMPARE(command->exitCode(), 3);
    QVERIFY(cluster.rest(1).putValue("k", "1"));
}

void TestDeadNodes::acknowledgedWritesSurviveKill_data()
{
    QTest::addColumn<int>("nodes");
    QTest::addColumn<QString>("durability");
    QTest::newRow("alone, sync") << 1 << QStringLiteral("sync");
    QTest::newRow("alone, os") << 1 << QStringLiteral("os");
    QTest::newRow("of three, sync") << 3 << QStringLiteral("sync");
}

void TestDeadNodes::acknowledgedWritesSurviveKill()
{
    QFETCH(const int, nodes);
    QFETCH(const QString, durability);
    Cluster cluster(nodes);
    for (int i = 0; i < nodes; ++i)
        cluster.node(i).setOptions({QStringLiteral("--durability"), durability});
    QVERIFY(cluster.start());

    const int victim = nodes - 1;
    std::vector<int> acked;
    for (int round = 0; round < 3; ++round) {
        const auto numbers = writeUntilKilled(cluster.node(victim), round * 100'000, 150);
        QVERIFY(numbers.size() >= 150);
        acked.insert(acked.end(), numbers.begin(), numbers.end());
        QVERIFY(cluster.node(victim).restart());
        QVERIFY(cluster.waitForAll());
        // Ask immediately, before a peer could send the values. So they must come from the disk.
        for (const int number : acked)
            QCOMPARE(cluster.rest(victim).value(keyOf(number)), QByteArray::number(number));
    }
    for (const int number : acked)
        QVERIFY2(cluster.waitForValue(keyOf(number), QByteArray::number(number)),
                 keyOf(number).constData());
}

void TestDeadNodes::writesDuringDowntimeReachNode()
{
    Cluster cluster(3);
    QVERIFY(cluster.start());
    QVERIFY(cluster.rest(0).putValue("kept", "1"));
    QVERIFY(cluster.rest(0).putValue("changed", "1"));
    QVERIFY(cluster.waitForValue("changed", "1"));

    cluster.node(1).killHard();
    QVERIFY(cluster.rest(2).putValue("changed", "2"));
    for (int i = 0; i < 300; ++i)
        QVERIFY(cluster.rest(0).putValue(keyOf(i), QByteArray::number(i)));
    QVERIFY(cluster.node(1).restart());
    QVERIFY(cluster.waitForAll());
    QCOMPARE(cluster.rest(1).value("changed"), QByteArray("2"));
    QCOMPARE(cluster.rest(1).value("kept"), QByteArray("1"));
    for (int i = 0; i < 300; ++i)
        QCOMPARE(cluster.rest(1).value(keyOf(i)), QByteArray::number(i));
}

void TestDeadNodes::clusterKilledAtOnceKeepsItsData()
{
    Cluster cluster(3);
    QVERIFY(cluster.start());
    for (int i = 0; i < 100; ++i)
        QVERIFY(cluster.rest(i % 3).putValue(keyOf(i), QByteArray::number(i)));
    QCOMPARE(cluster.rest(0).del("/key/" + keyOf(0)).status, 200);
    for (int i = 0; i < 3; ++i)
        cluster.node(i).killHard();
    // Start them in another order, with the first node last. They know each other from their files.
    for (const int i : {2, 1, 0})
        QVERIFY(cluster.node(i).restart());
    QVERIFY(cluster.waitForAll());
    QVERIFY(cluster.waitForValue(keyOf(0), {}));
    for (int i = 1; i < 100; ++i)
        QVERIFY2(cluster.waitForValue(keyOf(i), QByteArray::number(i)), keyOf(i).constData());
}

void TestDeadNodes::concurrentWritesToOneKeyConverge()
{
    constexpr int rounds = 30;
    Cluster cluster(3);
    QVERIFY(cluster.start());
    std::vector<QByteArray> winners;
    for (int round = 0; round < rounds; ++round) {
        const QByteArray target = "/key/same-" + QByteArray::number(round);
        std::vector<test::Response> writes;
        for (int node = 0; node < 3; ++node) {
            const QByteArray body = R"({"value":)" + QByteArray::number(node) + '}';
            writes.push_back(cluster.rest(node).begin("PUT", target, body));
        }
        QByteArray newest;
        QByteArray winner;
        for (int node = 0; node < 3; ++node) {
            const test::HttpResult answer = writes[static_cast<std::size_t>(node)].finish();
            QCOMPARE(answer.status, 200);
            if (versionIn(answer) > newest) {
                newest = versionIn(answer);
                winner = QByteArray::number(node);
            }
        }
        winners.push_back(winner);
    }
    // All nodes must have the write with the greatest acknowledged version.
    for (int round = 0; round < rounds; ++round) {
        QVERIFY(cluster.waitForValue("same-" + QByteArray::number(round),
                                     winners[static_cast<std::size_t>(round)]));
    }
}

QTEST_GUILESS_MAIN(TestDeadNodes)
#include "tst_dead_nodes.moc"
