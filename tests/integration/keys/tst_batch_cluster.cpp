// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"

#include <QTest>

using namespace dynakv;
using test::Cluster;

namespace {

QByteArray putLine(const QByteArray &key, const QByteArray &value)
{
    return "{\"op\":\"put\",\"key\":\"" + key + "\",\"value\":" + value + "}\n";
}

} // namespace

/// Tests `POST /v1/batch` with real nodes.
class TestBatchCluster : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void batchReachesAllNodesAndSurvivesKill();
    void batchWaitsForRequestedReplicas();
    void getNeedsItsLeastVersion();
    void onlyOneBatchCreatesEachKey();
    void invalidLinesDoNotAffectOtherKeys();
};

void TestBatchCluster::batchReachesAllNodesAndSurvivesKill()
{
    Cluster cluster(3);
    QVERIFY(cluster.start());
    constexpr int keys = 10'000; // The maximum. The node splits such a batch into ten parts.
    QByteArray lines;
    for (int i = 0; i < keys; ++i)
        lines += putLine("k" + QByteArray::number(i % (keys - 1)), QByteArray::number(i));
    const test::HttpResult answer = cluster.rest(0).batch(lines, "?timeout=60000", 70'000);
    QCOMPARE(answer.status, 200);
    QCOMPARE(answer.body.count('\n'), keys);
    QCOMPARE(answer.body.count("\"status\":200"), keys);
    cluster.node(0).killHard();
    QVERIFY(cluster.node(0).restart());
    QVERIFY(cluster.waitForAll());
    for (int i : {1, 999, 1000, 5432, keys - 2})
        QVERIFY(cluster.waitForValue("k" + QByteArray::number(i), QByteArray::number(i)));
    // The last line writes the same key as the first one.
    QVERIFY(cluster.waitForValue("k0", QByteArray::number(keys - 1)));
}

void TestBatchCluster::getNeedsItsLeastVersion()
{
    Cluster cluster(2);
    QVERIFY(cluster.start());
    const QByteArrayList written =
        cluster.rest(0)
            .batch(putLine("kept", "1") + R"({"op":"delete","key":"gone"})", "?w=all&timeout=60000",
                   70'000)
            .body.split('\n');
    const auto versionIn = [](const QByteArray &line) { return line.split('"').value(9); };
    const auto get = [](const QByteArray &key, const QByteArray &least) {
        return R"({"op":"get","key":")" + key + R"(","at_least":")" + least + "\"}\n";
    };
    const QByteArray held =
        get("kept", versionIn(written.value(0))) + get("gone", versionIn(written.value(1)));
    const QByteArray lines = held + get("kept", "7fffffffffff0000-0000000000000001") +
                             get("kept", "x") + R"({"op":"delete","key":"kept","at_least":"x"})";
    const QByteArrayList answers =
        cluster.rest(1).batch(lines, "?timeout=60000", 70'000).body.split('\n');
    const QByteArrayList expected{R"("value":1)", "not_found", "version_not_reached",
                                  "must be a version", "Only a get"};
    for (qsizetype i = 0; i < expected.size(); ++i)
        QVERIFY2(answers.value(i).contains(expected[i]), answers.value(i).constData());
}

void TestBatchCluster::batchWaitsForRequestedReplicas()
{
    Cluster cluster(3);
    QVERIFY(cluster.start());
    QByteArray lines;
    for (int i = 0; i < 2000; ++i)
        lines += putLine("k" + QByteArray::number(i), '"' + QByteArray(500, 'v') + '"');
    test::HttpResult all = cluster.rest(1).batch(lines, "?w=all&timeout=60000", 70'000);
    QCOMPARE(all.body.count("\"status\":200"), 2000);
    QCOMPARE(all.headers["dynakv-durability"], "sync; replicas=3/3");
    for (int node = 0; node < 3; ++node)
        QCOMPARE(cluster.rest(node).value("k1999").size(), 502);
    cluster.node(2).pause();
    // Send this first. Once the paused node is down, the write would be refused.
    const test::HttpResult late = cluster.rest(1).batch(
        putLine("late", "1") + "{\"op\":\"get\",\"key\":\"k1\"}\n", "?w=all&timeout=300");
    const test::HttpResult quorum = cluster.rest(1).batch(lines, "?w=quorum&timeout=60000", 70'000);
    QCOMPARE(quorum.body.count("\"status\":200"), 2000);
    cluster.node(2).resume();
    QCOMPARE(late.status, 200);
    QVERIFY2(late.body.startsWith(R"({"key":"late","status":503,"error":{"code":"too_few)"),
             late.body.constData());
    QCOMPARE(late.body.count("\"status\":200"), 1);
    QVERIFY(cluster.waitForValue("late", "1"));
}

/// Several nodes get batches that create the same keys. Each key may be created only once, although
/// different nodes decide about its condition.
void TestBatchCluster::onlyOneBatchCreatesEachKey()
{
    Cluster cluster(3);
    QVERIFY(cluster.start());
    constexpr int keys = 3000;
    QByteArray lines;
    for (int i = 0; i < keys; ++i) {
        const QByteArray key = "k" + QByteArray::number(i);
        lines += "{\"op\":\"put\",\"key\":\"" + key + "\",\"value\":1,\"if_none_match\":\"*\"}\n";
        // A second write of the same key, without a condition, must be executed after the first.
        lines += putLine(key, "2");
    }
    QVERIFY(cluster.rest(0).putValue("k7", "0"));
    QVERIFY(cluster.waitForValue("k7", "0"));
    std::vector<int> created(keys);
    for (int node = 0; node < 3; ++node) {
        // Another node decides about most of these conditions, one by one. That takes long.
        const QByteArrayList answers =
            cluster.rest(node).batch(lines, "?timeout=60000", 70'000).body.split('\n');
        QCOMPARE(answers.size(), 2 * keys + 1);
        for (int i = 0; i < keys; ++i) {
            const bool isCreated = answers[2 * i].contains("\"status\":200");
            created[static_cast<std::size_t>(i)] += isCreated ? 1 : 0;
            QVERIFY2(isCreated || answers[2 * i].contains("\"status\":412"),
                     answers[2 * i].constData());
            QVERIFY(answers[2 * i + 1].contains("\"status\":200"));
        }
    }
    for (int i = 0; i < keys; ++i)
        QCOMPARE(created[static_cast<std::size_t>(i)], i == 7 ? 0 : 1);
    for (const QByteArray key : {"k0", "k7", "k2999"})
        QVERIFY(cluster.waitForValue(key, "2"));
}

void TestBatchCluster::invalidLinesDoNotAffectOtherKeys()
{
    Cluster cluster(1);
    QVERIFY(cluster.start());
    QVERIFY(cluster.rest(0).putValue("k", "1"));
    const QByteArray put = putLine("k", "2");
    QCOMPARE(cluster.rest(0).batch(put.repeated(10'001)).status, 413);
    QCOMPARE(cluster.rest(0).batch(QByteArray((16 << 20) + 1, ' ')).status, 413);
    // `curl -d` sends the content type of a form, which a batch does not accept.
    QCOMPARE(cluster.rest(0).begin("POST", "/v1/batch", put).finish().status, 415);
    QCOMPARE(cluster.rest(0).get("/v1/batch").status, 405);
    QCOMPARE(cluster.rest(0).value("k"), "1");
    const QByteArray hostile = QByteArray("{\"op\":\"put\",\"key\":\"k\0\",\"value\":3}\n", 34) +
                               "{\"op\":\"put\",\"key\":\"\xFF\",\"value\":3}\n" +
                               "{\"op\":\"put\",\"key\":\"k\",\"value\":\"" +
                               QByteArray(3 << 20, 'v') + "\"}\n" + QByteArray(1 << 20, '[') +
                               "\n\n" + putLine("good", "4") + "{\"op\":\"put\",\"key\":\"k\",\"va";
    const test::HttpResult answer = cluster.rest(0).batch(hostile);
    QCOMPARE(answer.status, 200);
    QByteArrayList statuses;
    for (const QByteArray &line : answer.body.split('\n'))
        statuses += line.mid(line.indexOf("\"status\":") + 9, 3);
    statuses.removeLast();
    QCOMPARE(statuses, (QByteArrayList{"400", "400", "413", "400", "400", "200", "400"}));
    QCOMPARE(cluster.rest(0).value("k"), "1");
    QCOMPARE(cluster.rest(0).value("good"), "4");
}

QTEST_GUILESS_MAIN(TestBatchCluster)
#include "tst_batch_cluster.moc"
