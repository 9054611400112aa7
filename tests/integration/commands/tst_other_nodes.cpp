// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/integration/support/fake_node_runs.h"

#include <QFile>
#include <QTemporaryDir>
#include <QTest>

using namespace dynakv;
using test::FakeNode;
using test::FakeRequest;
using test::nodeResponse;

namespace {

/// Returns a node of the cluster `c1` that tells its status, and refuses all other requests.
FakeNode::Handler nodeThatOnlyTellsStatus()
{
    return [](const FakeRequest &request) {
        const base::api::ClusterStatus status{.clusterId = "00000000000000c1", .state = "ready"};
        return request.target == "/v1/cluster"
                   ? test::nodeWith(status)(request)
                   : nodeResponse(503, R"({"code":"not_ready","detail":"it is not ready"})");
    };
}

/// Returns a node without a majority that answers all other requests with \a body.
FakeNode::Handler cutOffNode(const QByteArray &body)
{
    return [body](const FakeRequest &request) {
        const base::api::ClusterStatus status{
            .clusterId = "00000000000000c1",
            .state = "ready",
            .members = {{.isSelf = true, .problems = {{"no_majority"}}}}};
        return request.target == "/v1/cluster"
                   ? test::nodeWith(status)(request)
                   : nodeResponse(200, body,
                                  "DynaKV-Stale: true\r\n"
                                  "DynaKV-Durability: sync; replicas=1/3\r\n");
    };
}

} // namespace

/// Commands that go on at another node must not use the wrong one unnoticed.
class TestOtherNodes : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase();
    void commandNamesClusterOfFirstAnswer_data();
    void commandNamesClusterOfFirstAnswer();
    void exportFailsIfNextNodeIsCutOff();
    void importFailsIfNodeIsCutOff();
    void importDistrustsClockOfNodeThatIsNotReady();
    void deletionAvoidsNodeThatIsCutOff();
    void deleteIsNotRepeated();
    void revocationReachesBothSidesOfCut();
    void cutAnswerIsNotSaved();
    void veryLargeValueGetsMoreTime();
    void useSaysThatAccessFileHasPrecedence();

private:
    QTemporaryDir m_directory;
};

void TestOtherNodes::initTestCase()
{
    QFile lines(m_directory.path() + QLatin1String("/lines"));
    QVERIFY(lines.open(QIODevice::WriteOnly) && lines.write(R"({"key":"k","value":1})") > 0);
}

void TestOtherNodes::commandNamesClusterOfFirstAnswer_data()
{
    QTest::addColumn<QByteArray>("command");
    QTest::newRow("lock") << QByteArray("lock name --no-wait --node NODES -- true");
    QTest::newRow("delete") << QByteArray("delete --prefix p/ --yes --node NODES");
    QTest::newRow("export") << QByteArray("export --node NODES");
    QTest::newRow("import") << QByteArray("import lines --overwrite --node NODES");
}

void TestOtherNodes::commandNamesClusterOfFirstAnswer()
{
    QFETCH(QByteArray, command);
    const FakeNode first(nodeThatOnlyTellsStatus());
    const FakeNode next(
        [](const FakeRequest &) { return nodeResponse(403, R"({"code":"forbidden"})"); });
    command.replace("NODES", first.endpoint().toString() + ',' + next.endpoint().toString());
    test::runWithFakes(command, m_directory.path());
    QVERIFY(!next.seen().empty());
    for (const FakeRequest &request : next.seen())
        QCOMPARE(request.headers.value("dynakv-cluster"), "00000000000000c1");
}

void TestOtherNodes::exportFailsIfNextNodeIsCutOff()
{
    const FakeNode first(nodeThatOnlyTellsStatus());
    const FakeNode cutOff(
        cutOffNode(R"({"keys":[],"prefixes":[],"total_estimate":0,)"
                   R"("partitions_without_majority":256,"partitions_unread":3})"));
    const QByteArray line =
        "export --node " + first.endpoint().toString() + ',' + cutOff.endpoint().toString();
    QCOMPARE(test::runWithFakes(line, m_directory.path()).code, 4);
    const auto result = test::runWithFakes(line + " --without-majority", m_directory.path());
    QVERIFY2(result.code == 1 && result.err.contains("no member answered for 3"),
             result.err.constData());
}

void TestOtherNodes::importFailsIfNodeIsCutOff()
{
    const FakeNode cutOff(cutOffNode("{\"status\":200,\"key\":\"k\",\"version\":\"v\"}\n"));
    QVERIFY(QFile::copy(m_directory.path() + QLatin1String("/lines"),
                        m_directory.path() + QLatin1String("/other")));
    const QByteArray line = "import other --overwrite --node " + cutOff.endpoint().toString();
    QCOMPARE(test::runWithFakes(line, m_directory.path()).code, 4);
    const auto result = test::runWithFakes(line + " --without-majority", m_directory.path());
    QVERIFY2(result.err.contains("1 written") && result.err.contains("warning: no majority"),
             result.err.constData());
}

void TestOtherNodes::importDistrustsClockOfNodeThatIsNotReady()
{
    const FakeNode node(
        test::nodeWith({.clusterId = "00000000000000c1", .timeMs = 1000, .state = "catching_up"}));
    const test::ExitResult result = test::runWithFakes(
        "import lines --overwrite --node " + node.endpoint().toString(), m_directory.path());
    QVERIFY2(result.code == 4 && result.err.contains("clock"), result.err.constData());
}

void TestOtherNodes::deletionAvoidsNodeThatIsCutOff()
{
    const FakeNode healthy([](const FakeRequest &request) {
        return request.target == "/v1/cluster" ? test::nodeWith({.nodeId = "b"})(request)
                                               : nodeResponse(200, R"({"count":7})");
    });
    base::api::ClusterStatus status{.members = {{.isSelf = true, .problems = {{"no_majority"}}}}};
    const FakeNode cutOff([&status](const FakeRequest &request) {
        return request.target == "/v1/cluster"
                   ? test::nodeWith(status)(request)
                   : nodeResponse(200, R"({"count":0})", "DynaKV-Stale: true\r\n");
    });
    const QByteArray line = "delete --prefix a --dry-run --node " + cutOff.endpoint().toString();
    QVERIFY(test::runWithFakes(line, m_directory.path()).err.contains("stale"));
    status.members.push_back({.address = healthy.endpoint().toString()});
    const auto result = test::runWithFakes(line, m_directory.path());
    QCOMPARE(result.out, "7 keys with the prefix a\n");
    QCOMPARE(result.err, "");
}

/// The node behind the proxy may have deleted the key before it failed.
void TestOtherNodes::deleteIsNotRepeated()
{
    const FakeNode first([](const FakeRequest &) {
        return QByteArray("HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\n\r\n");
    });
    const FakeNode next([](const FakeRequest &) {
        return nodeResponse(200, R"({"key":"k","version":"v","existed":false})");
    });
    const test::ExitResult result = test::runWithFakes(
        "delete k --node " + first.endpoint().toString() + ',' + next.endpoint().toString(),
        m_directory.path());
    QVERIFY2(result.code == 5 && next.seen().empty(), (result.out + result.err).constData());
}

void TestOtherNodes::cutAnswerIsNotSaved()
{
    const FakeNode cut([](const FakeRequest &) { return FakeNode::cutResponse(R"({"value":1})"); });
    const FakeNode next(
        [](const FakeRequest &) { return nodeResponse(403, R"({"code":"forbidden"})"); });
    const QByteArray nodes = cut.endpoint().toString() + ',' + next.endpoint().toString();
    QCOMPARE(test::runWithFakes("get k --output short --node " + nodes, m_directory.path()).code,
             4);
    QVERIFY(!QFile::exists(m_directory.filePath(QStringLiteral("short"))));
}

void TestOtherNodes::veryLargeValueGetsMoreTime()
{
    QFile large(m_directory.path() + QLatin1String("/large"));
    QVERIFY(large.open(QIODevice::WriteOnly) && large.resize(2'000'000));
    const FakeNode node([](const FakeRequest &) { return nodeResponse(400, "{}"); });
    test::runWithFakes("put k --file large --node " + node.endpoint().toString(),
                       m_directory.path());
    QVERIFY(!node.seen().empty());
    QVERIFY2(node.seen().back().target.contains("timeout=5000"),
             node.seen().back().target.constData());
    test::runWithFakes("put k 1 --timeout 1m --node " + node.endpoint().toString(),
                       m_directory.path());
    QVERIFY(node.seen().back().target.endsWith("?timeout=60000"));
}

void TestOtherNodes::useSaysThatAccessFileHasPrecedence()
{
    const QString secret = m_directory.path() + QLatin1String("/secret");
    test::runClient({QStringLiteral("secret"), secret}, m_directory.path());
    const test::ExitResult result =
        test::runClient({QStringLiteral("use")}, m_directory.path(),
                        {{QStringLiteral("DYNAKV_ACCESS_FILE"), secret}});
    QVERIFY2(result.err.contains("DYNAKV_ACCESS_FILE is set"), result.err.constData());
}

void TestOtherNodes::revocationReachesBothSidesOfCut()
{
    base::api::ClusterStatus status;
    const auto member = [&status](std::size_t self) {
        return [&status, self](const FakeRequest &request) {
            status.nodeId = status.members[self].id;
            if (request.method == "GET")
                return test::nodeWith(status)(request);
            return nodeResponse(200, R"({"members":1,"not_reached":["127.0.0.1:1",")" +
                                         status.members[1 - self].address + "\"]}");
        };
    };
    const FakeNode first(member(0));
    const FakeNode second(member(1));
    status.members = {{.id = "a", .address = first.endpoint().toString()},
                      {.id = "b", .address = second.endpoint().toString()},
                      {.id = "c", .address = "127.0.0.1:1"}};
    const auto result = test::runWithFakes(
        "revoke 5f0c2a9be4d17733 --node " + first.endpoint().toString(), m_directory.path());
    QCOMPARE(result.out, "revoked 5f0c2a9be4d17733 on 2 nodes\n");
    QVERIFY2(result.err.contains("revoked on 1 node so far"), result.err.constData());
    QVERIFY2(result.err.contains("not reached: 127.0.0.1:1;"), result.err.constData());
    QCOMPARE(second.seen().back().target, "/v1/admin/revoke?token=5f0c2a9be4d17733&node=b");
}

QTEST_GUILESS_MAIN(TestOtherNodes)
#include "tst_other_nodes.moc"
