// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"

#include <QTest>

using namespace dynakv;
using test::Cluster;
using test::HttpResult;

namespace {

constexpr int kNodes = 3;

QByteArray codeOf(const HttpResult &answer)
{
    return answer.object().value(QLatin1String("code")).toString().toUtf8();
}

} // namespace

/// Tests reads from several replicas (`r=`) and reads that require a version (`DynaKV-At-Least`).
class TestReplicaReads : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase();
    void renewedValueKeepsItsVersionEverywhere();
    void quorumReadWorksWithSilentMember();
    void readAtLeastVersionWorksOnAllNodes();
    void unknownVersionIsRefused();
    void headAcceptsSameParameters();

private:
    /// Writes a value and returns its version; empty if the write failed.
    QByteArray put(int node, const QByteArray &target, const QByteArray &json);
    HttpResult getAtLeast(int node, const QByteArray &key, const QByteArray &version,
                          const QByteArray &method = "GET");

    std::unique_ptr<Cluster> m_cluster;
};

void TestReplicaReads::initTestCase()
{
    m_cluster = std::make_unique<Cluster>(kNodes);
    QVERIFY(m_cluster->start());
    QVERIFY(m_cluster->rest(0).putValue("first", "1"));
    // The other nodes learn that a node is ready with its next heartbeat.
    for (int node = 0; node < kNodes; ++node) {
        QVERIFY(test::waitUntil(
            [&] { return m_cluster->rest(node).get("/key/first?r=all").status == 200; }, 30'000));
    }
}

QByteArray TestReplicaReads::put(int node, const QByteArray &target, const QByteArray &json)
{
    const HttpResult answer = m_cluster->rest(node).put(target, R"({"value":)" + json + '}');
    return answer.object().value(QLatin1String("version")).toString().toLatin1();
}

HttpResult TestReplicaReads::getAtLeast(int node, const QByteArray &key, const QByteArray &version,
                                        const QByteArray &method)
{
    return test::Response(
               m_cluster->node(node).address(),
               method + " /key/" + key + " HTTP/1.1\r\nDynaKV-At-Least: " + version + "\r\n", {})
        .finish();
}

void TestReplicaReads::renewedValueKeepsItsVersionEverywhere()
{
    const QByteArray version = put(0, "/key/lease?w=all&timeout=9000", "1");
    const QByteArray ifMatch = "If-Match: \"" + version + "\"\r\n";
    const test::RestProbe rest = m_cluster->rest(1);
    QJsonObject before = rest.get("/key/lease?meta=true").object();
    QCOMPARE(rest.begin("PATCH", "/key/lease").finish().status, 400);
    const HttpResult renewed =
        rest.begin("PATCH", "/key/lease?ttl=3600&w=all&timeout=9000", {}, ifMatch).finish();
    QCOMPARE(renewed.status, 200);
    QJsonObject after = rest.get("/key/lease?meta=true").object();
    QVERIFY(after.take(QLatin1String("expires_at")).isString());
    QCOMPARE(after, before);
    for (const HttpResult &answer :
         {renewed, rest.get("/v1/keys?prefix=lease"), rest.get("/v1/keys?prefix=lease&values=true"),
          rest.batch(R"({"op":"get","key":"lease"})")})
        QVERIFY2(answer.body.contains(version), answer.body.constData());
    QCOMPARE(rest.begin("DELETE", "/key/lease?timeout=9000", {}, ifMatch).finish().status, 200);
}

void TestReplicaReads::quorumReadWorksWithSilentMember()
{
    m_cluster->node(2).pause();
    QVERIFY(!put(0, "/key/k?w=quorum", "1").isEmpty());
    const HttpResult quorum = m_cluster->rest(1).get("/key/k?r=quorum");
    const HttpResult all = m_cluster->rest(1).get("/key/k?r=all&timeout=1500");
    m_cluster->node(2).resume();
    QCOMPARE(quorum.status, 200);
    QCOMPARE(quorum.body, R"({"value":1})");
    QCOMPARE(all.status, 503);
    QCOMPARE(codeOf(all), QByteArray("too_few_replicas"));
    QCOMPARE(all.object().value(QLatin1String("acked")).toInt(), 2);
    QCOMPARE(all.object().value(QLatin1String("required")).toInt(), 3);
    QVERIFY(all.headers.contains("retry-after"));
    QVERIFY(m_cluster->waitForAll());
    QVERIFY(m_cluster->waitForValue("k", "1"));
    // A node refuses writes that waited while it was paused.
    QVERIFY(test::waitUntil([this] { return !put(2, "/key/k", "1").isEmpty(); }, 30'000));
    QCOMPARE(m_cluster->rest(0).get("/key/k?r=4").status, 400);
    QCOMPARE(m_cluster->rest(0).get("/key/none?r=quorum").status, 404);
}

void TestReplicaReads::readAtLeastVersionWorksOnAllNodes()
{
    for (int round = 0; round < 100; ++round) {
        const QByteArray value = QByteArray::number(round);
        const QByteArray version = put(round % kNodes, "/key/own", value);
        QVERIFY(!version.isEmpty());
        const HttpResult answer = getAtLeast((round + 1) % kNodes, "own", version);
        QCOMPARE(answer.status, 200);
        QCOMPARE(answer.body, R"({"value":)" + value + '}');
    }
    const HttpResult gone = m_cluster->rest(0).del("/key/own");
    const QByteArray version = gone.object().value(QLatin1String("version")).toString().toLatin1();
    QCOMPARE(getAtLeast(1, "own", version).status, 404);
}

void TestReplicaReads::unknownVersionIsRefused()
{
    QVERIFY(!put(0, "/key/k", "2").isEmpty());
    const HttpResult future = getAtLeast(0, "k", "ffffffffffff0000-0000000000000001");
    QCOMPARE(future.status, 503);
    QCOMPARE(codeOf(future), QByteArray("version_not_reached"));
    QCOMPARE(getAtLeast(0, "k", "tomorrow").status, 400);
}

void TestReplicaReads::headAcceptsSameParameters()
{
    const QByteArray version = put(0, "/key/k", "3");
    const HttpResult head = getAtLeast(1, "k", version, "HEAD");
    QCOMPARE(head.status, 200);
    QVERIFY(head.body.isEmpty());
    QCOMPARE(head.headers.at("etag"), '"' + version + '"');
}

QTEST_GUILESS_MAIN(TestReplicaReads)
#include "tst_replica_reads.moc"
