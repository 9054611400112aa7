// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/native_socket.h"
#include "tests/daemon/rest/raw_client.h"
#include "tests/daemon/rest/server_fixture.h"

#include <QDeadlineTimer>
#include <QLoggingCategory>
#include <QTest>

#ifdef Q_OS_LINUX
#include <netinet/in.h>
#include <netinet/tcp.h>
#endif

using namespace dynakv;
using test::getRequest;
using test::putRequest;
using test::RawClient;
using test::ServerFixture;

/// Tests the server through real connections.
class TestServer : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void routesByMethodAndExactPath_data();
    void routesByMethodAndExactPath();
    void answersPipelinedRequestsInOrder();
    void readsAgainAfterLongPipeline();
    void answersHalfClosedClient();
    void refusesWriteWhoseClientHasGivenUp();
    void survivesClientThatLeavesEarly();
    void headAnswerHasLengthButNoBody();
    void sends100Continue();
    void keepsExactKeyBytes_data();
    void keepsExactKeyBytes();
    void keepsLargeValue();
    void passesKnownFieldsToHandlers();
    void keepsPlainRequestId();
    void requestIdsDoNotCountRequests();
    void refusesRequestsForOtherClusters();
    void answersAllowedHostNames();
    void refusalNamesWhatItRefuses();
    void neverLogsRequestFields();
    void batchReadsNoOldValuesAtNodeThatIsBehind();
};

void TestServer::answersPipelinedRequestsInOrder()
{
    ServerFixture fixture;
    fixture.coordinator.hold();
    RawClient client(fixture.server.port());
    client.send(putRequest("/key/a", "{\"value\":1}") + getRequest("/key/a") +
                putRequest("/key/b", "{\"value\":2}") + getRequest("/key/b") +
                getRequest("/livez"));
    QTRY_COMPARE(fixture.coordinator.submittedCount(), 1);
    QVERIFY(!client.receive(true, 50)); // The GET waits behind the PUT before it.
    fixture.coordinator.release();
    for (const char *start :
         {"{\"key\":\"a\"", "{\"value\":1}", "{\"key\":\"b\"", "{\"value\":2}", "ok"}) {
        const auto answer = client.receive();
        QVERIFY(answer);
        QCOMPARE(answer->status, 200);
        QVERIFY2(answer->body.startsWith(start), answer->body.constData());
    }
}

/// A connection stops reading if 64 KiB wait behind the current request.
void TestServer::readsAgainAfterLongPipeline()
{
    ServerFixture fixture;
    fixture.coordinator.hold();
    RawClient client(fixture.server.port());
    const QByteArray large = putRequest("/key/b?raw", QByteArray(qsizetype{64} << 10, 'v'));
    client.send(putRequest("/key/a", "{\"value\":1}") + large.chopped(1000));
    QTRY_COMPARE(fixture.coordinator.submittedCount(), 1);
    QVERIFY(!client.receive(true, 50));
    client.send(large.last(1000));
    QVERIFY(!client.receive(true, 50));
    fixture.coordinator.release();
    QCOMPARE(client.answer().status, 200);
    QCOMPARE(client.answer().status, 200);
    QCOMPARE(client.ask(getRequest("/livez")).status, 200);
}

/// `nc -N` and some load balancers close their end after the request. They must still get a
/// response.
void TestServer::answersHalfClosedClient()
{
    ServerFixture fixture(test::withServer([](auto &server) { server.abandonedMs = 600'000; }));
    fixture.coordinator.hold();
    RawClient client(fixture.server.port());
    client.send(putRequest("/key/a", "{\"value\":1}") + putRequest("/key/b", "{\"value\":2}") +
                getRequest("/livez"));
    net::closeWriting(client.socket().socketDescriptor());
    QTRY_COMPARE(fixture.coordinator.submittedCount(), 1);
    fixture.coordinator.release();
    for (int i = 0; i < 3; ++i)
        QCOMPARE(client.answer().status, 200);
    QVERIFY(client.isClosedByServer());
}

void TestServer::refusesWriteWhoseClientHasGivenUp()
{
#ifdef Q_OS_LINUX
    ServerFixture fixture(test::withServer([](auto &server) { server.abandonedMs = 0; }));
    const auto statusAfterClose = [&](const QByteArray &requests, int answers) {
        RawClient client(fixture.server.port());
        const int on = 1; // The requests and the end of the connection come in one packet.
        ::setsockopt(static_cast<int>(client.socket().socketDescriptor()), IPPROTO_TCP, TCP_CORK,
                     &on, sizeof on);
        client.send(requests);
        client.closeWriting();
        while (--answers > 0)
            (void)client.answer();
        return client.answer().status;
    };
    const QByteArray put = putRequest("/key/a", "{\"value\":1}");
    QCOMPARE(statusAfterClose(put, 1), 503);
    QCOMPARE(fixture.coordinator.submittedCount(), 0);
    QCOMPARE(statusAfterClose(getRequest("/livez") + put, 2), 200);
    QCOMPARE(RawClient(fixture.server.port()).ask(put).status, 200);
#else
    QSKIP("only Linux tells how long a request has waited");
#endif
}

void TestServer::survivesClientThatLeavesEarly()
{
    ServerFixture fixture;
    fixture.coordinator.hold();
    for (int i = 1; i <= 20; ++i) {
        RawClient client(fixture.server.port());
        client.send(putRequest("/key/left" + QByteArray::number(i), "{\"value\":1}") +
                    getRequest("/livez"));
        QTRY_COMPARE(fixture.coordinator.submittedCount(), i);
        client.abort();
    }
    RawClient witness(fixture.server.port());
    QCOMPARE(witness.ask(getRequest("/livez")).status, 200);
    fixture.coordinator.release();
    QCOMPARE(witness.ask(putRequest("/key/w", "{\"value\":1}")).status, 200);
    // The writes take effect although the clients have left.
    QVERIFY(fixture.table.find("left20"));
}

void TestServer::headAnswerHasLengthButNoBody()
{
    ServerFixture fixture;
    fixture.put("k", "12345");
    RawClient client(fixture.server.port());
    client.send("HEAD /key/k HTTP/1.1\r\nHost: localhost\r\n\r\n" + getRequest("/key/k") +
                "HEAD /key/none HTTP/1.1\r\nHost: localhost\r\n\r\n" + getRequest("/livez"));
    const auto head = client.receive(false);
    QVERIFY(head);
    QCOMPARE(head->header("content-length"), "15");
    const auto whole = client.receive();
    QVERIFY(whole);
    QCOMPARE(whole->body, "{\"value\":12345}");
    QCOMPARE(whole->header("etag"), head->header("etag"));
    const auto absent = client.receive(false);
    QVERIFY(absent);
    QCOMPARE(absent->status, 404);
    QCOMPARE(client.answer().body, "ok\n");
}

void TestServer::sends100Continue()
{
    ServerFixture fixture;
    RawClient client(fixture.server.port());
    client.send("PUT /key/k HTTP/1.1\r\nHost: localhost\r\nContent-Length: 11\r\n"
                "Expect: 100-continue\r\n\r\n");
    const QDeadlineTimer deadline(30'000);
    while (client.continues() == 0)
        QVERIFY(!client.receive(true, 50) && !deadline.hasExpired());
    QCOMPARE(client.ask("{\"value\":1}").status, 200);
    QCOMPARE(client.continues(), 1);
}

void TestServer::keepsExactKeyBytes_data()
{
    QTest::addColumn<QByteArray>("target");
    QTest::addColumn<QByteArray>("key");
    const auto row = [](const char *target, const QByteArray &key) {
        QTest::newRow(target) << QByteArray(target) << key;
    };
    row("/key/a%2Fb", "a/b");
    row("/key//a//b/", "/a//b/");
    row("/key/..", "..");
    row("/key/a/../../b", "a/../../b");
    row("/key/%00", QByteArray(1, '\0'));
    row("/key/%FF%FE", "\xff\xfe");
    row("/key/%25zz", "%zz");
    row("/key/a%23%3F%26", "a#?&");
    row("/key/a;b:c@d!$'()*,=", "a;b:c@d!$'()*,=");
    row("/key/%0D%0AX:%20y", "\r\nX: y");
    row("/key?k64=Li4", "..");
}

void TestServer::keepsExactKeyBytes()
{
    QFETCH(QByteArray, target);
    QFETCH(QByteArray, key);
    ServerFixture fixture;
    RawClient client(fixture.server.port());
    QCOMPARE(client.ask(putRequest(target, "{\"value\":[1]}") + getRequest(target)).status, 200);
    const auto record = fixture.table.find(key);
    QVERIFY(record);
    QCOMPARE(record->value, "[1]");
    QCOMPARE(fixture.table.recordCount(), 1);
    QCOMPARE(client.answer().body, "{\"value\":[1]}");
}

void TestServer::keepsLargeValue()
{
    ServerFixture fixture;
    QByteArray value(qsizetype{1} << 20, Qt::Uninitialized);
    for (qsizetype i = 0; i < value.size(); ++i)
        value[i] = static_cast<char>(i * 131 >> 3);
    RawClient client(fixture.server.port());
    client.send(putRequest("/key/k", value, "Content-Type: application/octet-stream\r\n"));
    QCOMPARE(client.answer().status, 200);
    client.send(getRequest("/key/k?raw"));
    const auto read = client.receive();
    QVERIFY(read);
    QVERIFY(read->body == value);
}

void TestServer::passesKnownFieldsToHandlers()
{
    ServerFixture fixture;
    fixture.put("k", "1");
    RawClient client(fixture.server.port());
    const auto getWith = [](const QByteArray &field) {
        return "GET /key/k HTTP/1.1\r\nHost: localhost\r\n" + field + "\r\n\r\n";
    };
    const QByteArray etag = '"' + fixture.table.find("k")->version.toString() + '"';
    QCOMPARE(client.ask(getWith("If-None-Match: \"x\"\r\nIf-None-Match: " + etag)).status, 304);
    QCOMPARE(client.ask(getWith("If-Match: \"x\"")).status, 412);
    QCOMPARE(client.ask(getWith("DynaKV-At-Least: x")).status, 400);
    QCOMPARE(client.ask(putRequest("/key/k", "{\"value\":1}", "If-Match: *\r\n")).status, 200);
    QCOMPARE(client.ask(putRequest("/key/k", "{\"value\":1}", "If-None-Match: *\r\n")).status, 412);
    client.send(putRequest("/key/k", "{\"value\":1}", "Content-Encoding: gzip\r\n"));
    QCOMPARE(client.answer().status, 415);
    client.send(putRequest("/key/k", "{\"value\":1}", "Content-Type: image/png\r\n"));
    QCOMPARE(client.answer().status, 415);
    QCOMPARE(client.ask(getWith("Accept: application/octet-stream")).body, "1");
}

void TestServer::requestIdsDoNotCountRequests()
{
    ServerFixture fixture;
    RawClient client(fixture.server.port());
    QByteArrayList starts;
    for (int i = 0; i < 10; ++i) {
        client.send("GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n");
        const auto answer = client.receive();
        QVERIFY(answer);
        const QByteArray start = answer->header("x-request-id").chopped(4);
        QVERIFY(!starts.contains(start));
        starts += start;
    }
}

void TestServer::keepsPlainRequestId()
{
    ServerFixture fixture;
    RawClient client(fixture.server.port());
    client.send("GET /key/none HTTP/1.1\r\nHost: localhost\r\nX-Request-Id: my-id_1.2\r\n\r\n");
    auto answer = client.receive();
    QVERIFY(answer);
    QCOMPARE(answer->header("x-request-id"), "my-id_1.2");
    QVERIFY(answer->body.contains("\"request_id\":\"my-id_1.2\""));
    client.send("GET /key/none HTTP/1.1\r\nHost: localhost\r\nX-Request-Id: a\"b\r\n\r\n");
    answer = client.receive();
    QVERIFY(answer);
    QVERIFY(!answer->header("x-request-id").contains('"'));
    QVERIFY(!answer->header("x-request-id").isEmpty());
}

void TestServer::refusesRequestsForOtherClusters()
{
    ServerFixture fixture;
    const QByteArray own = core::toHex16(fixture.coordinator.clusterView()->clusterId);
    for (const auto &[cluster, status] : {std::pair(own, 200), {"00000000000000c2", 421}}) {
        RawClient client(fixture.server.port());
        client.send("PUT /key/k HTTP/1.1\r\nHost: localhost\r\nContent-Length: 11\r\n"
                    "DynaKV-Cluster: " +
                    cluster + "\r\n\r\n{\"value\":1}");
        QCOMPARE(client.answer().status, status);
    }
}

void TestServer::answersAllowedHostNames()
{
    const auto statusUnder = [](const rest::RestServerConfig &config, const QByteArray &host) {
        ServerFixture fixture(config);
        return fixture.ask("GET /livez HTTP/1.1\r\nHost: " + host + "\r\n\r\n").status;
    };
    rest::RestServerConfig config;
    QCOMPARE(statusUnder(config, "kv.example.org"), 421);
    QCOMPARE(statusUnder(config, QSysInfo::machineHostName().toUtf8()), 200);
    config.server.hosts.names = {"KV.example.org"};
    QCOMPARE(statusUnder(config, "kv.EXAMPLE.org:80"), 200);
    QCOMPARE(statusUnder(config, "example.org"), 421);
    config.server.hosts.names = {};
    config.server.hosts.isOff = true;
    QCOMPARE(statusUnder(config, "anything"), 200);
}

void TestServer::refusalNamesWhatItRefuses()
{
    ServerFixture fixture;
    RawClient client(fixture.server.port());
    client.send(putRequest("/key/k", "{\"value\":1}", "Content-Encoding: gzip\r\n"));
    const auto encoded = client.receive();
    QVERIFY(encoded && encoded->body.contains("Content-Encoding 'gzip'"));
    client.send("GET /livez HTTP/1.1\r\nHost: kv:80\r\n\r\n");
    const auto misdirected = client.receive();
    QVERIFY(misdirected && misdirected->body.contains("\"kv:80 is not a name of this node"));
}

void TestServer::neverLogsRequestFields()
{
    ServerFixture fixture;
    QLoggingCategory::setFilterRules(QStringLiteral("*=true"));
    const QLoggingCategory category("qt.httpserver");
    QVERIFY(!category.isDebugEnabled());
    QVERIFY(category.isWarningEnabled());
    QLoggingCategory::setFilterRules({});
}

void TestServer::routesByMethodAndExactPath_data()
{
    QTest::addColumn<QByteArray>("target");
    QTest::addColumn<int>("status");
    const auto row = [](const char *target, int status) {
        QTest::newRow(target) << QByteArray(target) << status;
    };
    row("GET /version", 200);
    row("HEAD /version?", 200);
    row("POST /version", 405);
    row("OPTIONS /version", 204);
    row("OPTIONS *", 204);
    row("GET http://localhost/version", 200);
    row("GET /version/", 404);
    row("GET /%76ersion", 404);
    row("GET //version", 404);
    row("GET //localhost/version", 404);
    row("GET /x/../version", 404);
    row("GET /v1/jobs", 200);
    row("GET /v1/jobs/7", 404);
    row("PUT /key/a%2F..%00:@//?w=1", 200);
    row("GET /key/a%2F..%00:@//", 404);
    row("GET /key/%", 400);
    row("DELETE /key", 400);
}

void TestServer::routesByMethodAndExactPath()
{
    QFETCH(QByteArray, target);
    QFETCH(int, status);
    ServerFixture fixture;
    RawClient client(fixture.server.port());
    const bool isPut = target.startsWith("PUT");
    client.send(target + " HTTP/1.1\r\nHost: localhost\r\n" +
                (isPut ? "Content-Length: 11\r\n\r\n{\"value\":1}" : "\r\n"));
    const auto answer = client.receive(!target.startsWith("HEAD"));
    QVERIFY(answer);
    QCOMPARE(answer->status, status);
}

void TestServer::batchReadsNoOldValuesAtNodeThatIsBehind()
{
    ServerFixture fixture;
    fixture.put("a", "\"old\"");
    fixture.coordinator.setBehind();
    fixture.coordinator.answerReadsWith({.record = core::Record{.key = "a", .value = "\"new\""}});
    RawClient client(fixture.server.port());
    client.send(test::batchRequest(R"({"op":"get","key":"a"})"
                                   "\n"
                                   R"({"op":"put","key":"b","value":1})"));
    const auto answer = client.receive();
    QVERIFY(answer && answer->body.contains("new") && !answer->body.contains("old"));
    QVERIFY(fixture.table.find("b"));
}

QTEST_GUILESS_MAIN(TestServer)
#include "tst_server.moc"
