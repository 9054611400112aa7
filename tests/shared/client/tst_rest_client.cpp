// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/node_job.h"
#include "tests/shared/client/result_waiter.h"
#include "tests/shared/client/fake_cluster.h"

#include <QTest>

#include <memory>

using namespace dynakv::client;
using namespace dynakv::test;
using dynakv::base::api::ClusterStatus;
using dynakv::base::api::KeyPage;
using dynakv::base::api::PrefixEntry;

namespace {

QByteArray everyByte()
{
    QByteArray bytes;
    for (int i = 0; i < 256; ++i)
        bytes.append(static_cast<char>(i));
    return bytes;
}

} // namespace

class RestClientTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void init();
    void cleanup();

    void jsonValueRoundTripsByteForByte_data();
    void jsonValueRoundTripsByteForByte();
    void rawValueRoundTripsWithItsType();
    void anyKeyCanBeStored_data();
    void anyKeyCanBeStored();
    void invalidJsonValueIsNotSent_data();
    void invalidJsonValueIsNotSent();
    void keysArePagedByCursor();
    void keysAreGroupedByADelimiter();
    void listedValuesEqualStoredValues();
    void pageWithoutValuesIsRefused();
    void putSendsTtl();
    void getReturnsRemainingTtl_data();
    void getReturnsRemainingTtl();
    void createFailsIfKeyExists();
    void jobIsStoppedOrReportedAsUnknown();
    void abandonedRequestDoesNotSeekItsMember();
    void requestGetsPastLostZone();
    void removeReportsIfKeyExisted();
    void replaceFailsIfVersionDiffers();
    void failureHasMessageOfProblemDocument();

    void invalidAnswerIsAFailure_data();
    void invalidAnswerIsAFailure();
    void tooLargeAnswerIsRefused_data();
    void tooLargeAnswerIsRefused();
    void redirectsAreNotFollowed();

    void callbackDoesNotRunAfterContextIsDeleted();
    void clientCanBeDeletedInCallback();

private:
    std::unique_ptr<FakeCluster> m_cluster;
    std::unique_ptr<RestClient> m_client;
};

void RestClientTest::init()
{
    m_cluster = std::make_unique<FakeCluster>(3);
    m_client = clientOf({m_cluster->endpoint(0)});
}

void RestClientTest::cleanup()
{
    m_client.reset();
    m_cluster.reset();
}

void RestClientTest::jsonValueRoundTripsByteForByte_data()
{
    QTest::addColumn<QByteArray>("text");
    QTest::newRow("big integer") << QByteArray("12345678901234567890");
    QTest::newRow("number forms") << QByteArray("[1.0,1e2,-0,0.10]");
    QTest::newRow("order") << QByteArray(R"({"b":1,"a":2})");
    QTest::newRow("space inside") << QByteArray("{ \"a\" :\n\t1 }");
    QTest::newRow("escapes and non-BMP")
        << QByteArray("\"\\ud83d\\ude00 \xF0\x9F\x98\x80 \\u0000\"");
    QTest::newRow("looks like a raw value")
        << QByteArray(R"({"value":"eA==","encoding":"base64"})");
    QTest::newRow("one megabyte") << '"' + QByteArray(1 << 20, 'x') + '"';
}

void RestClientTest::jsonValueRoundTripsByteForByte()
{
    QFETCH(QByteArray, text);
    Waiter<Receipt> written;
    m_client->put("k", {text, false, {}, {}}, &written, written.callback());
    QVERIFY(written.wait().ok());
    Waiter<Value> read;
    m_client->get("k", &read, read.callback());
    QVERIFY(read.wait().ok());
    QCOMPARE(read.wait().value->bytes, text);
    QVERIFY(!read.wait().value->isRaw);
    QCOMPARE(read.wait().value->version, written.wait().value->version);
    QCOMPARE(written.wait().value->durability, QByteArray("sync; replicas=1/1"));
}

void RestClientTest::rawValueRoundTripsWithItsType()
{
    Waiter<Receipt> written;
    m_client->put("k", {everyByte(), true, "image/png", {}}, &written, written.callback());
    QVERIFY(written.wait().ok());
    Waiter<Value> read;
    m_client->get("k", &read, read.callback());
    QVERIFY(read.wait().ok());
    QCOMPARE(read.wait().value->bytes, everyByte());
    QVERIFY(read.wait().value->isRaw);
    QCOMPARE(read.wait().value->contentType, QByteArray("image/png"));
}

void RestClientTest::anyKeyCanBeStored_data()
{
    QTest::addColumn<QByteArray>("key");
    QTest::newRow("slashes") << QByteArray("/a//b/../c/");
    QTest::newRow("one dot") << QByteArray(".");
    QTest::newRow("two dots") << QByteArray("..");
    QTest::newRow("percent") << QByteArray("100%25");
    QTest::newRow("question and fragment") << QByteArray("a?b#c&d=e+f");
    QTest::newRow("space") << QByteArray(" a b ");
    QTest::newRow("text") << QByteArray("gr\xC3\xBC\xC3\x9F \xF0\x9F\x98\x80");
    QTest::newRow("every byte") << everyByte();
    QTest::newRow("longest") << QByteArray(1024, '\xFF');
}

void RestClientTest::anyKeyCanBeStored()
{
    QFETCH(QByteArray, key);
    Waiter<Receipt> written;
    m_client->put(key, {"1", false, {}, {}}, &written, written.callback());
    QVERIFY(written.wait().ok());
    QVERIFY(m_cluster->find(key));
    Waiter<Value> read;
    m_client->get(key, &read, read.callback());
    QVERIFY(read.wait().ok());
}

void RestClientTest::invalidJsonValueIsNotSent_data()
{
    QTest::addColumn<QByteArray>("text");
    for (const char *text : {R"(1,"ttl":1)", R"({"a":1,"a":2})", "1e400"})
        QTest::newRow(text) << QByteArray(text);
}

void RestClientTest::invalidJsonValueIsNotSent()
{
    QFETCH(QByteArray, text);
    Waiter<Receipt> written;
    m_client->put("k", {text, false, {}, {}}, &written, written.callback());
    QCOMPARE(written.calls(), 0); // The callback must not run before put() returns.
    QVERIFY(!written.wait().ok());
    QVERIFY(written.wait().failure.message.contains("Line 1, column "));
    QVERIFY(m_cluster->node(0).seen().empty());
}

void RestClientTest::keysArePagedByCursor()
{
    for (int i = 0; i < 25; ++i)
        m_cluster->putJson("user:" + QByteArray::number(i).rightJustified(2, '0'), "1");
    m_cluster->putJson("other", "1");
    QByteArrayList found;
    QByteArray after;
    do {
        Waiter<KeyPage> page;
        m_client->keys({"user:", {}, after, 10}, &page, page.callback());
        QVERIFY(page.wait().ok());
        QVERIFY(page.wait().value->keys.size() <= 10);
        QCOMPARE(page.wait().value->totalEstimate, 25);
        for (const auto &entry : page.wait().value->keys)
            found.append(entry.key);
        after = page.wait().value->next;
    } while (!after.isEmpty());
    QCOMPARE(found.size(), 25);
    QCOMPARE(found.first(), QByteArray("user:00"));
    QCOMPARE(found.last(), QByteArray("user:24"));
}

void RestClientTest::keysAreGroupedByADelimiter()
{
    for (const char *key : {"a", "b/1", "b/2/x", "b/3", "c"})
        m_cluster->putJson(key, "1");
    Waiter<KeyPage> page;
    m_client->keys({.limit = 2, .delimiter = "/"}, &page, page.callback());
    QVERIFY(page.wait().ok());
    QCOMPARE(page.wait().value->keys.size(), std::size_t(1));
    QCOMPARE(page.wait().value->prefixes, (std::vector<PrefixEntry>{{"b/", 3, false}}));
    QVERIFY(!page.wait().value->next.isEmpty());
}

void RestClientTest::listedValuesEqualStoredValues()
{
    m_cluster->putJson("p:0", "0");
    m_cluster->putJson("p:1", R"({"value":[1e2], "b":12345678901234567890,"a":"]},{\"x"})");
    // Valid JSON that Qt's parser rejects, because the numbers are too small for a double.
    m_cluster->putJson("p:3", R"([1e-400, {"value": -2E-999}])");
    m_cluster->put("p:2", {QByteArray("\x00\xff", 2), true, "image/png", {}});
    m_cluster->putJson(QByteArray("p:\xff"), "1.0");
    std::vector<ListedValue> found;
    ListQuery query{"p:", "p:1", {}, 2};
    do {
        Waiter<ValuePage> page;
        m_client->values(query, &page, page.callback());
        QVERIFY2(page.wait().ok(), page.wait().failure.message.constData());
        for (const auto &each : page.wait().value->keys)
            found.push_back(each);
        query.after = page.wait().value->next;
    } while (!query.after.isEmpty());
    QCOMPARE(found.size(), std::size_t(4));
    QCOMPARE(found[0].entry.key, QByteArray("p:1"));
    for (const ListedValue &each : found) {
        const Value &stored = *m_cluster->find(each.entry.key);
        QCOMPARE(each.value, stored);
    }
}

void RestClientTest::pageWithoutValuesIsRefused()
{
    FakeNode node([](const FakeRequest &) {
        return FakeNode::response(
            200, R"({"keys":[{"key":"a","version":"v","size":1,)"
                 R"("updated_at":"2024-01-01T00:00:00.000Z"}],"total_estimate":1})");
    });
    RestClient client({node.endpoint()});
    Waiter<ValuePage> page;
    client.values({}, &page, page.callback());
    QCOMPARE(page.wait().failure.kind, FailureKind::BadResponse);
}

void RestClientTest::putSendsTtl()
{
    Value value{"1", false, {}, {}};
    value.ttlSeconds = 60;
    Waiter<Receipt> json;
    m_client->put("k", value, &json, json.callback());
    QVERIFY(json.wait().ok());
    value.isRaw = true;
    Waiter<Receipt> raw;
    m_client->put("..", value, &raw, raw.callback());
    QVERIFY(raw.wait().ok());
    const auto &seen = m_cluster->node(0).seen();
    QCOMPARE(seen[0].target, QByteArray("/key/k?ttl=60"));
    QCOMPARE(seen[1].target, QByteArray("/key?k64=Li4&ttl=60&raw"));
}

void RestClientTest::getReturnsRemainingTtl_data()
{
    QTest::addColumn<QByteArray>("header");
    QTest::addColumn<qint64>("seconds");
    QTest::newRow("no expiry") << QByteArray() << qint64{0};
    QTest::newRow("one hour") << QByteArray("DynaKV-TTL: 3600\r\n") << qint64{3600};
    QTest::newRow("negative") << QByteArray("DynaKV-TTL: -5\r\n") << qint64{0};
}

/// Neither the clock of the node nor the local one may be used: both can be wrong.
void RestClientTest::getReturnsRemainingTtl()
{
    QFETCH(const QByteArray, header);
    QFETCH(const qint64, seconds);
    FakeNode node([&header](const FakeRequest &) {
        return FakeNode::response(200, R"({"value":1})", header);
    });
    RestClient client({node.endpoint()});
    Waiter<Value> read;
    client.get("k", &read, read.callback());
    QVERIFY(read.wait().ok());
    QCOMPARE(read.wait().value->ttlSeconds, seconds);
    QCOMPARE(node.seen()[0].target, QByteArray("/key/k?meta=true"));
}

void RestClientTest::createFailsIfKeyExists()
{
    m_cluster->putJson("k", "\"old\"");
    Waiter<Receipt> refused;
    m_client->create("k", {"\"new\"", false, {}, {}}, &refused, refused.callback());
    QVERIFY(refused.wait().hasStatus(412));
    QCOMPARE(m_cluster->find("k")->bytes, QByteArray("\"old\""));
    Waiter<Receipt> created;
    m_client->create("fresh", {"\"new\"", false, {}, {}}, &created, created.callback());
    QVERIFY(created.wait().ok());
    QCOMPARE(m_cluster->find("fresh")->bytes, QByteArray("\"new\""));
}

void RestClientTest::removeReportsIfKeyExisted()
{
    m_cluster->putJson("k", "1");
    Waiter<Receipt> first;
    m_client->remove("k", &first, first.callback());
    QVERIFY(first.wait().ok());
    QVERIFY(first.wait().value->existed);
    Waiter<Receipt> second;
    m_client->remove("k", &second, second.callback());
    QVERIFY(!second.wait().value->existed);
}

void RestClientTest::replaceFailsIfVersionDiffers()
{
    m_cluster->putJson("k", "1");
    const QByteArray first = m_cluster->find("k")->version;
    Waiter<Receipt> replaced;
    m_client->replace("k", first, {"2", false, {}, {}}, &replaced, replaced.callback());
    QVERIFY(replaced.wait().ok());
    const QByteArray second = m_cluster->find("k")->version;
    Waiter<Receipt> refused;
    m_client->replace("k", first, {"3", false, {}, {}}, &refused, refused.callback());
    QVERIFY(refused.wait().hasStatus(412));
    QCOMPARE(refused.wait().failure.problem.extra.value(QLatin1String("version")).toString(),
             QString::fromLatin1(second));
    QCOMPARE(m_cluster->find("k")->bytes, QByteArray("2"));
}

void RestClientTest::failureHasMessageOfProblemDocument()
{
    Waiter<Value> read;
    m_client->get("absent", &read, read.callback());
    const Result<Value> &answer = read.wait();
    QVERIFY(answer.hasStatus(404));
    QCOMPARE(answer.failure.kind, FailureKind::Refused);
    QCOMPARE(answer.failure.message, QByteArray("the key does not exist"));
    QCOMPARE(answer.failure.problem.code, QByteArray("not_found"));
    QVERIFY(!answer.failure.outcomeUnknown);
}

void RestClientTest::invalidAnswerIsAFailure_data()
{
    QTest::addColumn<QByteArray>("answer");
    QTest::newRow("html") << FakeNode::response(200, "<html>hello</html>");
    QTest::newRow("empty") << FakeNode::response(200, "");
    QTest::newRow("another member") << FakeNode::response(200, "{\"v\":1}");
    QTest::newRow("cut") << FakeNode::response(200, "{\"value\":[1,2");
    QTest::newRow("bad base64") << FakeNode::response(200, R"({"value":"*","encoding":"base64"})");
    QTest::newRow("unknown encoding")
        << FakeNode::response(200, R"({"value":"eA==","encoding":"rot13"})");
    QTest::newRow("no HTTP") << QByteArray("SSH-2.0-OpenSSH\r\n\r\n\r\n");
}

void RestClientTest::invalidAnswerIsAFailure()
{
    QFETCH(QByteArray, answer);
    FakeNode node([answer](const FakeRequest &) { return answer; });
    m_client = clientOf({node.endpoint()});
    Waiter<Value> read;
    m_client->get("k", &read, read.callback());
    QVERIFY(!read.wait().ok());
    QVERIFY(read.wait().failure.message.contains(node.endpoint().toString()));
}

void RestClientTest::tooLargeAnswerIsRefused_data()
{
    QTest::addColumn<bool>("announced");
    QTest::newRow("with Content-Length") << true;
    QTest::newRow("without Content-Length") << false;
}

void RestClientTest::tooLargeAnswerIsRefused()
{
    QFETCH(bool, announced);
    FakeNode node([announced](const FakeRequest &) -> QByteArray {
        if (announced)
            return "HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n{";
        return "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n" + QByteArray(9 << 20, ' ');
    });
    m_client = clientOf({node.endpoint(), m_cluster->endpoint(1)});
    Waiter<ClusterStatus> status;
    m_client->cluster(&status, status.callback());
    QVERIFY(!status.wait().ok());
    QCOMPARE(status.wait().failure.kind, FailureKind::TooLarge);
}

void RestClientTest::redirectsAreNotFollowed()
{
    const QByteArray elsewhere =
        "Location: http://" + m_cluster->endpoint(1).toString() + "/v1/cluster\r\n";
    FakeNode node(
        [elsewhere](const FakeRequest &) { return FakeNode::response(302, "", elsewhere); });
    m_client = clientOf({node.endpoint()});
    Waiter<ClusterStatus> status;
    m_client->cluster(&status, status.callback());
    QVERIFY(status.wait().hasStatus(302));
    QVERIFY(m_cluster->node(1).seen().empty());
}

void RestClientTest::callbackDoesNotRunAfterContextIsDeleted()
{
    auto gone = std::make_unique<Waiter<ClusterStatus>>();
    bool ran = false;
    m_client->cluster(gone.get(), [&ran](const Result<ClusterStatus> &) { ran = true; });
    gone.reset();
    Waiter<ClusterStatus> later;
    m_client->cluster(&later, later.callback());
    QVERIFY(later.wait().ok());
    QTRY_COMPARE(m_cluster->node(0).seen().size(), std::size_t{2});
    QVERIFY(!ran);
}

void RestClientTest::clientCanBeDeletedInCallback()
{
    Waiter<ClusterStatus> other;
    m_client->cluster(&other, other.callback()); // Still running when the client is deleted.
    QObject context;
    bool ran = false;
    m_client->cluster(&context, [this, &ran](const Result<ClusterStatus> &) {
        ran = true;
        m_client.reset();
    });
    QTRY_VERIFY(ran);
    QVERIFY(!m_client);
}

void RestClientTest::jobIsStoppedOrReportedAsUnknown()
{
    FakeNode node([polls = 0](const FakeRequest &request) mutable {
        if (request.target == "/v1/keys")
            return FakeNode::response(202, R"({"job":{"id":"d1"},"node":"1"})");
        if (++polls % 2 == 1) // A load balancer has chosen another member.
            return FakeNode::response(409, R"({"status":409,"code":"other_node"})");
        return FakeNode::response(200, request.method == "DELETE"
                                           ? R"({"state":"failed","ended_at":"","records":5})"
                                           : R"({"state":"running"})");
    });
    for (const bool isStopped : {true, false}) {
        node.forgetSeen();
        RestClient client({node.endpoint(), m_cluster->endpoint(0)});
        const Request request{.method = Method::Delete, .target = "/v1/keys", .isAbandoned = [&] {
                                  return isStopped && node.seen().size() > 1;
                              }};
        QByteArray message;
        runToEnd(client, request, &client,
                 [&](const Response &end) { message = end.failure.message; });
        QTRY_VERIFY(node.seen().size() > 1);
        if (!isStopped) {
            node.kill();
            client.use(m_cluster->endpoint(0));
        }
        QTRY_VERIFY2(message.contains(isStopped ? "after 5 keys" : "not known how much"),
                     message.constData());
    }
}

void RestClientTest::abandonedRequestDoesNotSeekItsMember()
{
    const FakeNode node([](const FakeRequest &) {
        return FakeNode::response(409, R"({"status":409,"code":"other_node"})");
    });
    RestClient client({node.endpoint()});
    int status = 0;
    client.ask({.method = Method::Delete,
                .target = "/v1/keys",
                .member = "1",
                .isAbandoned = [&] { return node.seen().size() >= 2; }},
               &client, [&](const Response &end) { status = end.status; });
    QTRY_COMPARE(status, 409);
    QCOMPARE(node.seen().size(), std::size_t{2});
}

void RestClientTest::requestGetsPastLostZone()
{
    FakeCluster cluster(18);
    std::vector<dynakv::base::Endpoint> nodes;
    for (int i = 0; i < 18; ++i) {
        nodes.push_back(cluster.endpoint(i));
        if (i < 9)
            cluster.kill(i);
    }
    RestClient client(nodes);
    Waiter<ClusterStatus> status;
    client.cluster(&status, status.callback());
    QVERIFY(status.wait().ok());
}

QTEST_GUILESS_MAIN(RestClientTest)
#include "tst_rest_client.moc"
