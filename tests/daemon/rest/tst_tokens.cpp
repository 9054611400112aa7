// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/rest/raw_client.h"
#include "tests/daemon/rest/server_fixture.h"

#include <QDateTime>
#include <QTest>

#include <atomic>
#include <latch>
#include <mutex>
#include <vector>

using namespace dynakv;
using test::getRequest;
using test::putRequest;
using test::RawClient;
using test::ServerFixture;
using test::withServer;

namespace {

const QByteArray kAuthorization = "Authorization: Bearer x\r\n";
const QByteArray kWatch = "GET /v1/watch HTTP/1.1\r\nHost: localhost\r\n" + kAuthorization + "\r\n";

std::shared_ptr<const security::Rights> rightsOfOneToken(QByteArrayView token)
{
    if (token != "x")
        return nullptr;
    return std::make_shared<const security::Rights>(security::Rights{
        .id = 7, .isUnlimited = true, .untilSeconds = QDateTime::currentSecsSinceEpoch() + 1000});
}

void acceptOneToken(http::HttpConfig &server)
{
    server.rightsOf = rightsOfOneToken;
    server.isRevoked = [](quint64) { return false; };
}

QByteArray requestWith(const QByteArray &token)
{
    return "GET /key/a HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " + token + "\r\n\r\n";
}

/// A server that checks one token at a time. It stops at the token "hold", until the test releases
/// it. So the order of the tokens shows which client is next.
struct HeldFixture
{
    [[nodiscard]] quint16 port() const { return fixture.server.port(); }
    QByteArrayList checked()
    {
        const std::lock_guard lock(mutex);
        return order;
    }

    std::latch isHeld{1};
    std::latch isReleased{1};
    std::mutex mutex = {};
    QByteArrayList order = {};
    ServerFixture fixture{withServer([this](auto &server) {
        server.isRevoked = [](quint64) { return false; };
        server.rightsOf = [this](QByteArrayView token) {
            if (token == "hold") {
                isHeld.count_down();
                isReleased.wait();
            }
            const std::lock_guard lock(mutex);
            order.append(token.toByteArray());
            return rightsOfOneToken(token);
        };
    })};
};

} // namespace

/// Tests what clients may do with a token, and without a valid one.
class TestTokens : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void watchEndsWithToken();
    void tokenIsCheckedAgainAfterTheBody();
    void tokenExpiresByClockOfCluster();
    void clientWithoutTokenMustNotSendBody();
    void wrongTokenKeepsConnection();
    void validTokensAreCheckedFirst();
    void clientsWithoutTokenTakeTurns();
    void slowClientsWithoutTokenAreDisconnected();
    void clientsWithoutTokenMustReadTheirResponses();
    void clientKeepsItsConnectionAmongUnauthenticatedOnes();
    void newClientsStayWhileThereIsSpace();
    void idleConnectionsOfTokenLockNobodyOut();
    void tokenGetsHalfOfAllConnections();
};

void TestTokens::watchEndsWithToken()
{
    ServerFixture fixture(withServer([](auto &server) {
        server.rightsOf = [](QByteArrayView) {
            return std::make_shared<const security::Rights>(security::Rights{
                .readPrefixes = {""}, .untilSeconds = QDateTime::currentSecsSinceEpoch() + 1});
        };
    }));
    RawClient client(fixture.server.port());
    client.send("GET /v1/watch HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer x\r\n\r\n");
    QCOMPARE(client.answer().status, 200);
    QTRY_COMPARE_WITH_TIMEOUT(client.socket().state(), QAbstractSocket::UnconnectedState, 30'000);
}

void TestTokens::tokenIsCheckedAgainAfterTheBody()
{
    const auto isRevoked = std::make_shared<std::atomic<bool>>(false);
    ServerFixture fixture(withServer([&](auto &server) {
        server.rightsOf = rightsOfOneToken;
        server.isRevoked = [isRevoked](quint64) { return isRevoked->load(); };
    }));
    const QByteArray body = R"({"value":1})";
    const QByteArray request = putRequest("/key/a", body, kAuthorization);
    RawClient client(fixture.server.port());
    QCOMPARE(client.ask(request).status, 200);
    client.send(request.chopped(1));
    // The server answers this request after it has accepted the head of the other one.
    QCOMPARE(fixture.ask(getRequest("/livez")).status, 200);
    *isRevoked = true;
    QCOMPARE(client.ask(request.last(1)).status, 401);
    QCOMPARE(fixture.coordinator.submittedCount(), 1);
}

void TestTokens::tokenExpiresByClockOfCluster()
{
    ServerFixture fixture(withServer([](auto &server) {
        server.rightsOf = [](QByteArrayView) {
            return std::make_shared<const security::Rights>(
                security::Rights{.id = 7, .isUnlimited = true, .untilSeconds = 2000});
        };
        server.isRevoked = [](quint64) { return false; };
        server.wallMs = [] { return 1'000'000; }; // The clock of this machine is decades ahead.
    }));
    QCOMPARE(fixture.ask(putRequest("/key/a", R"({"value":1})", kAuthorization)).status, 200);
}

/// An unauthenticated client could occupy a connection for as long as it sends a body.
void TestTokens::clientWithoutTokenMustNotSendBody()
{
    ServerFixture fixture(
        withServer([](auto &server) { server.rightsOf = [](QByteArrayView) { return nullptr; }; }));
    RawClient client(fixture.server.port());
    client.send("GET /livez HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n");
    QCOMPARE(client.answer().status, 413);
}

/// A client with an expired token often repeats its requests. Each new connection would need
/// another handshake.
void TestTokens::wrongTokenKeepsConnection()
{
    ServerFixture fixture(withServer(acceptOneToken));
    RawClient client(fixture.server.port());
    QCOMPARE(client.ask(getRequest("/key/a") + getRequest("/key/a")).status, 401);
    QCOMPARE(client.answer().status, 401);
    QCOMPARE(client.ask(putRequest("/key/a", R"({"value":1})", kAuthorization)).status, 200);
    // The server closes the connection, so that it need not read the body.
    QCOMPARE(client.ask(putRequest("/key/a", R"({"value":1})")).status, 401);
    QTRY_COMPARE_WITH_TIMEOUT(client.socket().state(), QAbstractSocket::UnconnectedState, 30'000);
    QCOMPARE(fixture.coordinator.submittedCount(), 1);
}

void TestTokens::validTokensAreCheckedFirst()
{
#ifdef Q_OS_LINUX
    HeldFixture server;
    RawClient intruder(server.port());
    RawClient client(server.port());
    QCOMPARE(intruder.ask(requestWith("wrong")).status, 401);
    QCOMPARE(client.ask(requestWith("x")).status, 404);
    RawClient holder(server.port());
    holder.send(requestWith("hold"));
    server.isHeld.wait();
    intruder.send(requestWith("wrong"));
    client.send(requestWith("x"));
    server.isReleased.count_down();
    QVERIFY(intruder.receive());
    QCOMPARE(server.checked(), QByteArrayList({"wrong", "x", "hold", "x", "wrong"}));
#else
    QSKIP("only on Linux the server chooses which client is next");
#endif
}

/// A client that sends many requests at once must not keep others waiting.
void TestTokens::clientsWithoutTokenTakeTurns()
{
#ifdef Q_OS_LINUX
    HeldFixture server;
    RawClient busy(server.port());
    RawClient other(server.port());
    for (RawClient *intruder : {&busy, &other}) {
        QCOMPARE(intruder->ask(requestWith("wrong")).status, 401);
    }
    RawClient holder(server.port());
    holder.send(requestWith("hold"));
    server.isHeld.wait();
    busy.send(requestWith("busy").repeated(100));
    other.send(requestWith("other"));
    server.isReleased.count_down();
    QVERIFY(other.receive());
    const QByteArrayList checked = server.checked();
    QVERIFY2(checked.first(checked.indexOf("other")).count("busy") <= 2,
             checked.join(' ').constData());
#else
    QSKIP("only on Linux the server chooses which client is next");
#endif
}

void TestTokens::slowClientsWithoutTokenAreDisconnected()
{
    ServerFixture fixture(withServer([](auto &server) {
        server.connectionsMax = 5;
        server.firstRequestMs = 250;
    }));
    RawClient known(fixture.server.port());
    QCOMPARE(known.ask(getRequest("/livez")).status, 200);
    const QByteArray upload = putRequest("/key/k", R"({"value":1})");
    RawClient uploading(fixture.server.port());
    uploading.send(upload.chopped(1));
    std::vector<std::unique_ptr<RawClient>> slow;
    for (int i = 0; i < 3; ++i) {
        slow.push_back(std::make_unique<RawClient>(fixture.server.port()));
        slow.back()->send("GET /livez HTTP/1.1\r\n");
    }
    // This client is served long before the slow heads time out.
    RawClient outside(fixture.server.port());
    QCOMPARE(outside.ask(getRequest("/livez")).status, 200);
    QCOMPARE(known.ask(getRequest("/livez")).status, 200);
    QCOMPARE(uploading.ask(upload.right(1)).status, 200);
}

/// Unread answers keep a connection open, even when the client has closed its side of it.
void TestTokens::clientsWithoutTokenMustReadTheirResponses()
{
    ServerFixture fixture(withServer([](auto &server) {
        server.connectionsMax = 4;
        server.authTimeoutMs = 100;
        acceptOneToken(server);
    }));
    std::vector<std::unique_ptr<RawClient>> intruders;
    for (int i = 0; i < 4; ++i) {
        intruders.push_back(std::make_unique<RawClient>(fixture.server.port()));
        intruders.back()->setReadBufferSize(1);
        // The responses are larger than the socket buffers.
        intruders.back()->send(getRequest("/key/a").repeated(30'000));
        intruders.back()->closeWriting();
    }
    QCOMPARE(fixture.ask(putRequest("/key/a", R"({"value":1})", kAuthorization)).status, 200);
}

void TestTokens::clientKeepsItsConnectionAmongUnauthenticatedOnes()
{
    std::atomic<int> fullSweeps = 0;
    ServerFixture fixture(withServer([&fullSweeps](auto &server) {
        server.whenFull = [&fullSweeps] { ++fullSweeps; };
        server.connectionsMax = 8;
        server.authTimeoutMs = server.headTimeoutMs = 600'000;
        acceptOneToken(server);
    }));
    const QByteArray put = putRequest("/key/a", R"({"value":1})", kAuthorization);
    RawClient client(fixture.server.port());
    QCOMPARE(client.ask(put).status, 200);
    std::vector<std::unique_ptr<RawClient>> intruders;
    for (int i = 0; i < 7; ++i)
        intruders.push_back(std::make_unique<RawClient>(fixture.server.port()));
    QTRY_VERIFY_WITH_TIMEOUT(fullSweeps >= 3, 30'000);
    for (int i = 0; i < 3; ++i)
        QCOMPARE(client.ask(put).status, 200);
}

void TestTokens::newClientsStayWhileThereIsSpace()
{
    std::atomic<int> checks = 0;
    ServerFixture fixture(withServer([&checks](auto &server) {
        server.connectionsMax = 8;
        server.authTimeoutMs = 4;
        server.headTimeoutMs = 600'000;
        server.rightsOf = rightsOfOneToken;
        server.isRevoked = [&checks](quint64) {
            ++checks;
            return false;
        };
    }));
    std::vector<std::unique_ptr<RawClient>> silent(6);
    for (auto &client : silent)
        client = std::make_unique<RawClient>(fixture.server.port());
    // Each sweep checks the token of a watch.
    RawClient watching(fixture.server.port());
    QCOMPARE(watching.ask(kWatch).status, 200);
    QTRY_VERIFY_WITH_TIMEOUT(checks >= 10, 30'000);
    for (const auto &client : silent)
        QCOMPARE(client->ask(getRequest("/livez")).status, 200);
}

void TestTokens::idleConnectionsOfTokenLockNobodyOut()
{
    ServerFixture fixture(withServer([](auto &server) {
        server.connectionsMax = 8;
        acceptOneToken(server);
    }));
    std::vector<std::unique_ptr<RawClient>> idle(4);
    for (auto &client : idle) {
        client = std::make_unique<RawClient>(fixture.server.port());
        QCOMPARE(client->ask(requestWith("x")).status, 404);
    }
    RawClient surplus(fixture.server.port());
    QCOMPARE(surplus.ask(requestWith("x")).status, 404);
    QTRY_COMPARE_WITH_TIMEOUT(surplus.socket().state(), QAbstractSocket::UnconnectedState, 30'000);
    for (const auto &client : idle)
        QCOMPARE(client->ask(requestWith("x")).status, 404);
}

void TestTokens::tokenGetsHalfOfAllConnections()
{
    std::atomic<bool> wasFull = false;
    ServerFixture fixture(withServer([&wasFull](auto &server) {
        server.whenFull = [&wasFull] { wasFull = true; };
        server.connectionsMax = 6;
        acceptOneToken(server);
    }));
    std::vector<std::unique_ptr<RawClient>> watching;
    for (int i = 0; i < 3; ++i) {
        watching.push_back(std::make_unique<RawClient>(fixture.server.port()));
        QCOMPARE(watching.back()->ask(kWatch).status, 200);
    }
    RawClient refused(fixture.server.port());
    QCOMPARE(refused.ask(kWatch).status, 503);
    RawClient other(fixture.server.port());
    QCOMPARE(other.ask(getRequest("/livez")).status, 200);
    watching.clear();
    QTRY_COMPARE(fixture.ask(kWatch).status, 200);
    QVERIFY(wasFull);
}

QTEST_GUILESS_MAIN(TestTokens)
#include "tst_tokens.moc"
