// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/integration/support/fake_node_runs.h"
#include "tests/support/cluster_fixture.h"

#include <QTest>

#include <set>

using namespace dynakv;
using test::ExitResult;
using test::HttpResult;

/// Tests additions and merges with three real nodes, by REST and with `dynakv`.
class TestCounters : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase() { QVERIFY(m_cluster.start()); }
    void simultaneousClientsShareQuotaExactly();
    void simultaneousMergesAllStay();
    void addPrintsTheCounter();
    void mergePrintsTheResult();
    void commandsAreNotRepeatedAfterUnknownOutcome();

private:
    /// Sends \a count requests at once, through all nodes. \a send begins one of them.
    std::vector<HttpResult> atOnce(int count, auto send)
    {
        std::vector<test::Response> running;
        for (int i = 0; i < count; ++i)
            running.push_back(send(m_cluster.rest(i % m_cluster.size()), i));
        std::vector<HttpResult> answers;
        for (test::Response &each : running)
            answers.push_back(each.finish(60'000));
        return answers;
    }
    ExitResult run(const QByteArray &line)
    {
        return test::runClient(
            QString::fromLatin1(line + " --node " + m_cluster.node(1).address().toString())
                .split(u' '),
            m_cluster.directory(), {}, 60'000);
    }

    test::Cluster m_cluster{3};
};

void TestCounters::simultaneousClientsShareQuotaExactly()
{
    QCOMPARE(m_cluster.rest(0).put("/key/quota?w=all&timeout=30000", R"({"value":40})").status,
             200);
    std::set<qint64> results;
    int rejected = 0;
    for (const HttpResult &answer : atOnce(60, [](const test::RestProbe &node, int) {
             return node.begin("POST", "/key/quota?add=-1&min=0&timeout=30000");
         })) {
        if (answer.status == 200)
            results.insert(answer.object().value(QLatin1String("value")).toInteger(-1));
        rejected += answer.status == 409 && answer.body.contains("out_of_bounds") ? 1 : 0;
    }
    QCOMPARE(results.size(), 40U);
    QCOMPARE(rejected, 20);
    QCOMPARE(m_cluster.rest(2).value("quota?r=quorum"), "0");
}

void TestCounters::simultaneousMergesAllStay()
{
    QVERIFY(m_cluster.rest(0).putValue("user", R"({"id":12345678901234567890})"));
    for (const HttpResult &answer : atOnce(30, [](const test::RestProbe &node, int i) {
             return node.begin("PATCH", "/key/user?timeout=30000",
                               "{\"m" + QByteArray::number(i) + "\":1}",
                               "Content-Type: application/merge-patch+json\r\n");
         }))
        QVERIFY2(answer.status == 200, answer.body.constData());
    const QByteArray merged = m_cluster.rest(2).get("/key/user?raw&r=quorum").body;
    QVERIFY2(merged.startsWith(R"({"id":12345678901234567890,)"), merged.constData());
    QCOMPARE(merged.count("\"m"), 30);
}

void TestCounters::addPrintsTheCounter()
{
    QCOMPARE(run("add visits --ttl 1h").out, "1\n");
    QCOMPARE(run("add visits -3 --min -2").out, "-2\n");
    QVERIFY(m_cluster.rest(0).get("/key/visits?meta&r=quorum").body.contains("expires_at"));
    const ExitResult refused = run("add visits 5 --max 2");
    QCOMPARE(refused.code, 3);
    QVERIFY2(
        refused.err.contains("The counter is -2, and the result 3 would be above the maximum 2"),
        refused.err.constData());
    QCOMPARE(run("add visits 1.5").code, 2);
}

void TestCounters::mergePrintsTheResult()
{
    QCOMPARE(run(R"(merge flags {"a":1})").code, 1);
    QVERIFY(m_cluster.rest(1).putValue("flags", R"({"a": 1.0, "b": 2})"));
    QCOMPARE(run(R"(merge flags {"b":null,"c":3})").out, "{\"a\": 1.0, \"c\": 3}\n");
    QCOMPARE(run("merge flags {").code, 2);
    QCOMPARE(run("merge flags [1]").code, 3);
    QCOMPARE(run("add flags").code, 3);
}

void TestCounters::commandsAreNotRepeatedAfterUnknownOutcome()
{
    const QByteArray unknown = test::nodeResponse(
        503, R"({"status":503,"code":"too_few_replicas","detail":"late","outcome":"unknown"})");
    for (const QByteArray &answer :
         {unknown, test::FakeNode::response(502, "proxy"), QByteArray("cut\r\n")}) {
        for (const QByteArray command : {"add k", "merge k {}"}) {
            int writes = 0;
            const auto handler = [&](const test::FakeRequest &request) {
                writes += request.method != "GET" ? 1 : 0;
                return answer;
            };
            const test::FakeNode first(handler), second(handler);
            const QByteArray nodes =
                first.endpoint().toString() + ',' + second.endpoint().toString();
            QCOMPARE(test::runWithFakes(command + " --node " + nodes, m_cluster.directory()).code,
                     5);
            QCOMPARE(writes, 1);
        }
    }
}

QTEST_GUILESS_MAIN(TestCounters)
#include "tst_counters.moc"
