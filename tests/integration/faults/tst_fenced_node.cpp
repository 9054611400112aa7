// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"

#include <QJsonArray>
#include <QTest>

using namespace dynakv;
using test::Cluster;
using test::HttpResult;

namespace {

constexpr int kKeys = 120;
constexpr int kFenced = 2; ///< The node that has not caught up.

/// Returns an encoded key. The keys form seven groups and contain bytes that a URL must escape.
QByteArray targetOf(int number)
{
    return "g" + QByteArray::number(number % 7) + "%2F%FF" + QByteArray::number(number);
}

QByteArray codeOf(const HttpResult &answer)
{
    return answer.object().value(QLatin1String("code")).toString().toUtf8();
}

/// Returns the path of the next page; empty if there is none.
QByteArray nextOf(const HttpResult &answer)
{
    const auto link = answer.headers.find("link");
    if (link == answer.headers.end())
        return {};
    return link->second.mid(1, link->second.indexOf('>') - 1);
}

} // namespace

/// Tests a node that has not caught up and must not answer from its own table. The two other nodes
/// have all data.
class TestFencedNode : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase();
    void readsAreForwardedToMember();
    void listingsAreForwardedToMember_data();
    void listingsAreForwardedToMember();
    void writesAreForwardedAndWatchesRefused();
    void silentMemberIsSkipped();
    void withoutMembersReadsAreRefused();

private:
    HttpResult ask(int node, const QByteArray &method, const QByteArray &target,
                   const QByteArray &fields = {});

    std::unique_ptr<Cluster> m_cluster;
};

/// Gives the third node too little memory for its first partition, so that it never gets a vote.
void TestFencedNode::initTestCase()
{
    m_cluster = std::make_unique<Cluster>(3);
    QVERIFY(m_cluster->node(0).start());
    QVERIFY(m_cluster->node(1).start({m_cluster->node(0).address().toString()}));
    QVERIFY(m_cluster->waitForMembers({0, 1}));
    for (int i = 0; i < kKeys; ++i) {
        const QByteArray value = QByteArray::number(i) + QByteArrayLiteral(",1").repeated(10'000);
        QCOMPARE(
            m_cluster->rest(i % 2).put("/key/" + targetOf(i), "{\"value\":[" + value + "]}").status,
            200);
    }
    // These keys are in partition 0, which a new member gets first. One alone fits its reserve.
    for (const char *const key : {"large1134", "large1177"})
        QVERIFY(m_cluster->rest(0).putValue(key, '"' + QByteArray(1'040'000, 'v') + '"'));
    QCOMPARE(m_cluster->rest(0).put("/key/gone", R"({"value":1})").status, 200);
    QCOMPARE(m_cluster->rest(1).del("/key/gone").status, 200);
    QVERIFY(m_cluster->waitForValue("gone", {}));
    m_cluster->node(kFenced).setOptions({QStringLiteral("--max-memory=1M")});
    QVERIFY(m_cluster->node(kFenced).start({m_cluster->node(0).address().toString()}));
    QVERIFY(
        test::waitUntil([this] { return ask(kFenced, "GET", "/v1/keys").status == 200; }, 20'000));
    QCOMPARE(m_cluster->rest(kFenced).get("/readyz").status, 503);
}

HttpResult TestFencedNode::ask(int node, const QByteArray &method, const QByteArray &target,
                               const QByteArray &fields)
{
    return test::Response(m_cluster->node(node).address(),
                          method + ' ' + target + " HTTP/1.1\r\n" + fields, {})
        .finish();
}

void TestFencedNode::readsAreForwardedToMember()
{
    for (int i = 0; i < kKeys; ++i) {
        const HttpResult own = ask(0, "GET", "/key/" + targetOf(i));
        const HttpResult through = ask(kFenced, "GET", "/key/" + targetOf(i));
        QCOMPARE(through.status, 200);
        QVERIFY(through.body == own.body);
        QCOMPARE(through.headers.at("etag"), own.headers.at("etag"));
        const HttpResult head = ask(kFenced, "HEAD", "/key/" + targetOf(i));
        QCOMPARE(head.status, 200);
        QCOMPARE(head.headers.at("content-length"), own.headers.at("content-length"));
        const QByteArray tag = own.headers.at("etag");
        const QByteArray target = "/key/" + targetOf(i);
        QCOMPARE(ask(kFenced, "GET", target, "If-None-Match: " + tag + "\r\n").status, 304);
        QCOMPARE(ask(kFenced, "GET", target, "If-Match: " + tag + "\r\n").status, 200);
        QCOMPARE(ask(kFenced, "GET", target, "If-Match: \"x\"\r\n").status, 412);
        QCOMPARE(ask(kFenced, "HEAD", target, "If-None-Match: *\r\n").status, 304);
    }
    QCOMPARE(ask(kFenced, "GET", "/key/gone").status, 404);
    QCOMPARE(ask(kFenced, "GET", "/key/never").status, 404);
    QCOMPARE(ask(kFenced, "GET", "/key/gone?r=2").status, 404);
    QCOMPARE(m_cluster->rest(kFenced).get("/readyz").status, 503); // It still has not caught up.
}

void TestFencedNode::listingsAreForwardedToMember_data()
{
    QTest::addColumn<QByteArray>("target");
    for (const char *target :
         {"/v1/keys?limit=50", "/v1/keys?limit=7&reverse=true", "/v1/keys?prefix=g3%2F&limit=4",
          "/v1/keys?delimiter=%2F&limit=2", "/v1/keys?delimiter=%2F&reverse=true&from=g5%2Fz",
          "/v1/keys?values=true&limit=1000", "/v1/keys?prefix=g1&values=true&reverse=true&limit=3",
          "/v1/keys?prefix=none"})
        QTest::newRow(target) << QByteArray(target);
}

/// Alternates between two nodes, so that each node uses the cursors of the other.
void TestFencedNode::listingsAreForwardedToMember()
{
    QFETCH(const QByteArray, target);
    QByteArray at = target;
    int pages = 0;
    for (; !at.isEmpty(); ++pages) {
        QVERIFY(pages < 40);
        const HttpResult own = ask(1, "GET", at);
        const HttpResult through = ask(kFenced, "GET", at);
        QCOMPARE(through.status, 200);
        QVERIFY2(through.body == own.body, through.body.left(500).constData());
        QVERIFY(!through.headers.at("dynakv-event-id").isEmpty());
        QCOMPARE(nextOf(through), nextOf(own));
        at = nextOf(pages % 2 == 0 ? through : own);
    }
    QVERIFY(pages > 0);
    QCOMPARE(m_cluster->rest(kFenced).get("/readyz").status, 503);
}

void TestFencedNode::writesAreForwardedAndWatchesRefused()
{
    const test::RestProbe rest = m_cluster->rest(kFenced);
    QVERIFY(rest.putValue("new", "1")); // A new node does not stop the cluster if it is full.
    QCOMPARE(m_cluster->rest(0).value("new"), "1");
    QVERIFY(!m_cluster->rest(0).get("/v1/cluster").body.contains("\"memory_full\""));
    QCOMPARE(rest.del("/key/" + targetOf(kKeys - 1)).status, 200);
    QCOMPARE(m_cluster->rest(1).get("/key/" + targetOf(kKeys - 1)).status, 404);
    // This batch has several parts.
    const HttpResult batch = rest.batch(
        R"({"op":"get","key_b64":")" + QByteArray::fromPercentEncoding(targetOf(9)).toBase64() +
        "\"}\n" + QByteArrayLiteral("{\"op\":\"delete\",\"key\":\"gone\"}\n").repeated(2500));
    QCOMPARE(batch.body.count("\"status\":200"), 2501);
    QVERIFY(batch.body.contains("\"value\":[9,1,"));
    QCOMPARE(rest.get("/v1/watch").status, 503);
    QCOMPARE(rest.del("/v1/keys?prefix=g1&dry_run=true").status, 503);
    QCOMPARE(rest.get("/v1/key-replicas/" + targetOf(0)).status, 200);
    QCOMPARE(m_cluster->rest(0).get("/key/" + targetOf(0)).status, 200);
}

/// The two members answer in turns. Each of them may become silent.
void TestFencedNode::silentMemberIsSkipped()
{
    const HttpResult before = ask(kFenced, "GET", "/v1/keys?limit=1000");
    for (const int silent : {0, 1}) {
        // Wait until both members are available (again).
        QVERIFY(test::waitUntil(
            [this] { return ask(kFenced, "GET", "/key/never-there?r=2").status == 404; }, 30'000));
        m_cluster->node(silent).pause();
        const HttpResult listing = ask(kFenced, "GET", "/v1/keys?limit=1000");
        const HttpResult value = ask(kFenced, "GET", "/key/" + targetOf(silent));
        m_cluster->node(silent).resume();
        QCOMPARE(listing.status, 200);
        QVERIFY(listing.body == before.body);
        QCOMPARE(value.status, 200);
        QVERIFY(m_cluster->waitForMembers({0, 1}));
    }
}

void TestFencedNode::withoutMembersReadsAreRefused()
{
    m_cluster->node(0).killHard();
    m_cluster->node(1).killHard();
    for (const QByteArray target :
         {"/key/gone", "/key/never", "/v1/keys", "/v1/keys?values=true"}) {
        const HttpResult answer = ask(kFenced, "GET", target);
        QCOMPARE(answer.status, 503);
        // It stops waiting for its places when it notices that the members are down.
        QVERIFY(codeOf(answer) == "joining" || codeOf(answer) == "too_few_replicas");
        QVERIFY(answer.headers.contains("retry-after"));
    }
    QCOMPARE(ask(kFenced, "GET", "/key/" + targetOf(0)).status, 503);
}

QTEST_GUILESS_MAIN(TestFencedNode)
#include "tst_fenced_node.moc"
