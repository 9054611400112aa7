// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/rest/raw_client.h"
#include "tests/daemon/rest/server_fixture.h"

#include <QDeadlineTimer>
#include <QFile>
#include <QTest>

#include <vector>

#ifndef Q_OS_WIN
#include <cerrno>
#include <sys/socket.h>
#include <sys/resource.h>
#include <unistd.h>
#endif

using namespace dynakv;
using test::getRequest;
using test::putRequest;
using test::RawClient;
using test::ServerFixture;
using test::withServer;

namespace {

constexpr char kNoHandshake[] = "the clients would wait for a handshake that does not come";

/// Returns the memory that this process uses, or -1 if that says nothing about the server. With
/// TLS, the clients in this process need memory too. A sanitizer keeps freed memory.
qint64 residentBytes()
{
    if (DYNAKV_SANITIZED || test::isEncrypted())
        return -1;
    QFile file(QStringLiteral("/proc/self/statm"));
    if (!file.open(QIODevice::ReadOnly))
        return -1;
    return file.readAll().split(' ').value(1).toLongLong() * 4096;
}

/// Sends \a request, and checks the response and that the server then closes the connection. Tries
/// again if a short time-out ends the connection before the request is sent.
void expectAnswerAndClose(const ServerFixture &fixture, const QByteArray &request, int status)
{
    for (const QDeadlineTimer deadline(30'000); !deadline.hasExpired();) {
        RawClient client(fixture.server.port());
        client.send(request);
        if (const auto answer = client.receive()) {
            QCOMPARE(answer->status, status);
            QVERIFY(client.isClosedByServer());
            return;
        }
    }
    QFAIL("no answer");
}

/// Returns the value of a metric, or -1.
qint64 metricOf(const ServerFixture &fixture, const QByteArray &name)
{
    for (const QByteArray &line : fixture.ask(getRequest("/metrics")).body.split('\n')) {
        if (line.startsWith(name + ' '))
            return line.sliced(name.size() + 1).toLongLong();
    }
    return -1;
}

/// Returns whether the server has ended a connection because of the time-out of \a phase.
bool hasTimedOut(const ServerFixture &fixture, const QByteArray &phase)
{
    return metricOf(fixture, "dynakv_http_timeouts_total{phase=\"" + phase + "\"}") > 0;
}

auto withBudget(qsizetype bytesMax)
{
    return withServer(
        [=](auto &server) { server.memory = std::make_shared<base::MemoryBudget>(bytesMax); });
}

} // namespace

/// Tests the limits for slow clients, greedy clients and clients that do not read. The tests use
/// low limits and short time-outs.
class TestServerLimits : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void stopsAcceptingWithoutDescriptors();
    void refusesLargeBodyBeforeItIsSent();
    void refusesValueOverLimit_data();
    void refusesValueOverLimit();
    void slowHeadTimesOut();
    void slowBodyTimesOut();
    void steadyBodyMayTakeLonger();
    void fastBodyMayNotPauseForLong();
    void closesIdleConnection();
    void cutsClientThatDoesNotRead();
    void cutClientGetsNoMoreData();
    void answersWhenNodeThreadDoesNot();
    void limitsBodiesInFlight();
    void limitsUnsentAnswers();
    void endlessHeadTakesNoMemory();
    void endlessBodyTakesNoMemory();
    void keepsConnectionLimit_data();
    void keepsConnectionLimit();
    void idleConnectionsMakeSpaceForOthers();
    void lastAnswerMayTakeLong();
    void batchWithoutSpaceForItsAnswerHasUnknownOutcome();
};

void TestServerLimits::stopsAcceptingWithoutDescriptors()
{
#ifdef Q_OS_WIN
    QSKIP("Windows has no such limit");
#else
    if (test::isEncrypted())
        QSKIP(kNoHandshake);
    rlimit limit = {};
    QCOMPARE(::getrlimit(RLIMIT_NOFILE, &limit), 0);
    const int lowest = ::dup(0);
    ::close(lowest);
    // Leave descriptors for the server and a few clients. Both ends of a connection are in this
    // process.
    ServerFixture fixture(withServer([&](auto &server) {
        server.descriptorsSpare = static_cast<int>(limit.rlim_cur) - (lowest + 24);
    }));
    std::vector<std::unique_ptr<RawClient>> clients;
    const auto isServed = [&fixture, &clients](int timeoutMs) {
        clients.push_back(std::make_unique<RawClient>(fixture.server.port()));
        clients.back()->send(getRequest("/livez"));
        return clients.back()->receive(true, timeoutMs).has_value();
    };
    QVERIFY(isServed(5000));
    while (clients.size() < 24 && isServed(clients.size() < 3 ? 5000 : 200)) {
    }
    QVERIFY2(clients.size() < 24, "the last one should not have been accepted");
    QVERIFY(clients.size() > 2);
    // The waiting client is served when the others have left.
    const auto waiting = std::move(clients.back());
    clients.clear();
    QVERIFY(waiting->receive());
#endif
}

void TestServerLimits::refusesLargeBodyBeforeItIsSent()
{
    ServerFixture fixture;
    RawClient client(fixture.server.port());
    client.send("PUT /key/k HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99000000\r\n"
                "Expect: 100-continue\r\n\r\n");
    QCOMPARE(client.answer().status, 413);
    QCOMPARE(client.continues(), 0);
    QVERIFY(client.isClosedByServer());
}

void TestServerLimits::refusesValueOverLimit_data()
{
    QTest::addColumn<int>("bytes");
    QTest::addColumn<bool>("isChunked");
    QTest::newRow("a little over") << 1001 << false;
    QTest::newRow("far over") << 1'000'000 << false;
    QTest::newRow("a little over, chunked") << 1001 << true;
    QTest::newRow("far over, chunked") << 1'000'000 << true;
}

void TestServerLimits::refusesValueOverLimit()
{
    QFETCH(int, bytes);
    QFETCH(bool, isChunked);
    rest::RestServerConfig config;
    config.api.valueBytesMax = 1000;
    ServerFixture fixture(config);
    RawClient client(fixture.server.port());
    const QByteArray value(bytes, 'x');
    if (isChunked) {
        client.send(
            "PUT /key/k?raw HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n" +
            QByteArray::number(bytes, 16) + "\r\n" + value + "\r\n0\r\n\r\n");
    } else {
        client.send(putRequest("/key/k?raw", value));
    }
    QCOMPARE(client.answer().status, 413);
    QCOMPARE(fixture.table.recordCount(), 0);
}

void TestServerLimits::slowHeadTimesOut()
{
    ServerFixture fixture(withServer([](auto &server) { server.headTimeoutMs = 100; }));
    expectAnswerAndClose(fixture, "GET /livez HTTP/1.1\r\nHost:", 408);
}

void TestServerLimits::slowBodyTimesOut()
{
    ServerFixture fixture(withServer([](auto &server) { server.bodyGraceMs = 100; }));
    RawClient client(fixture.server.port());
    client.send("PUT /key/k HTTP/1.1\r\nHost: localhost\r\nContent-Length: 11\r\n\r\n{\"val");
    QCOMPARE(client.answer().status, 408);
    QVERIFY(client.isClosedByServer());
    QCOMPARE(fixture.coordinator.submittedCount(), 0);
}

void TestServerLimits::steadyBodyMayTakeLonger()
{
    // At the required rate, this body may take 10 seconds, a hundred times the grace time.
    ServerFixture fixture(withServer([](auto &server) {
        server.bodyGraceMs = 100;
        server.bodyBytesPerSecondMin = 100;
    }));
    RawClient client(fixture.server.port());
    const QByteArray body = "{\"value\":\"" + QByteArray(1000, 'x') + "\"}";
    const QByteArray request = putRequest("/key/k", body);
    client.send(request.chopped(1));
    QVERIFY(!client.receive(true, 300));
    QCOMPARE(client.ask(request.right(1)).status, 200);
}

void TestServerLimits::fastBodyMayNotPauseForLong()
{
    ServerFixture fixture(withServer([](auto &server) {
        server.bodyGraceMs = 100;
        server.bodyPauseMsMax = 200;
    }));
    RawClient client(fixture.server.port());
    // At the required rate, this body could take 100 seconds.
    QCOMPARE(client.ask(putRequest("/key/k", QByteArray(100'000, 'x')).chopped(1)).status, 408);
}

void TestServerLimits::closesIdleConnection()
{
    ServerFixture fixture(
        withServer([](auto &server) { server.idleTimeoutMs = server.headTimeoutMs = 100; }));
    RawClient fresh(fixture.server.port());
    QVERIFY(fresh.isClosedByServer());
    expectAnswerAndClose(fixture, getRequest("/livez"), 200);
}

void TestServerLimits::cutsClientThatDoesNotRead()
{
    ServerFixture fixture(withServer([](auto &server) {
        server.writeStallMs = 300;
        server.backlogBytesMax = 100'000;
    }));
    fixture.put("big", '"' + QByteArray(1'000'000, 'x') + '"');
    RawClient client(fixture.server.port());
    client.setReadBufferSize(1);
    constexpr int asked = 60;
    const qint64 before = residentBytes();
    for (int i = 0; i < asked; ++i)
        client.send(getRequest("/key/big"));
    QTRY_VERIFY_WITH_TIMEOUT(hasTimedOut(fixture, "write"), 30'000);
    if (before > 0)
        QVERIFY2(residentBytes() - before < 30'000'000,
                 "the server buffers too many answers for a client that does not read");
    client.setReadBufferSize(0);
    int answered = 0;
    while (client.receive(true, 1000))
        ++answered;
    QVERIFY(answered < asked);
    QCOMPARE(client.socket().state(), QAbstractSocket::UnconnectedState);
}

void TestServerLimits::cutClientGetsNoMoreData()
{
#ifdef Q_OS_WIN
    QSKIP("uses POSIX socket calls");
#else
    ServerFixture fixture(withServer([](auto &server) { server.writeStallMs = 100; }));
    fixture.put("big", '"' + QByteArray(1'000'000, 'x') + '"');
    RawClient client(fixture.server.port());
    client.setReadBufferSize(1);
    // Send all requests at once, so that the server reads all of them. Closing a connection with
    // unread requests would always reset it.
    client.send(getRequest("/key/big").repeated(20));
    QTRY_VERIFY_WITH_TIMEOUT(hasTimedOut(fixture, "write"), 30'000);
    // The client can read the bytes that have arrived. Then it gets an error, not a normal end.
    std::vector<char> buffer(1 << 20);
    const auto descriptor = static_cast<int>(client.socket().socketDescriptor());
    const QDeadlineTimer deadline(5000);
    ssize_t got = 0;
    do {
        got = ::recv(descriptor, buffer.data(), buffer.size(), MSG_DONTWAIT);
    } while ((got > 0 || (got < 0 && errno == EAGAIN)) && !deadline.hasExpired());
    QCOMPARE(got, -1);
    QCOMPARE(errno, ECONNRESET);
#endif
}

void TestServerLimits::answersWhenNodeThreadDoesNot()
{
    ServerFixture fixture(withServer([](auto &server) { server.answerTimeoutMs = 100; }));
    fixture.coordinator.hold();
    RawClient client(fixture.server.port());
    client.send(putRequest("/key/k", "{\"value\":1}"));
    const auto answer = client.receive();
    QVERIFY(answer);
    QCOMPARE(answer->status, 503);
    QVERIFY(answer->body.contains("no_answer"));
    QVERIFY(answer->body.contains(R"("outcome":"unknown")"));
    QVERIFY(client.isClosedByServer());
    fixture.coordinator.release();
    QCOMPARE(fixture.ask(getRequest("/livez")).status, 200);
}

void TestServerLimits::limitsBodiesInFlight()
{
    ServerFixture fixture(withBudget(200'000));
    fixture.coordinator.hold();
    const QByteArray body = "{\"value\":\"" + QByteArray(90'000, 'x') + "\"}";
    RawClient first(fixture.server.port());
    first.send(putRequest("/key/a", body));
    QTRY_COMPARE(fixture.coordinator.submittedCount(), 1);
    RawClient second(fixture.server.port());
    second.send(putRequest("/key/b", body));
    const auto refused = second.receive();
    QVERIFY(refused);
    QCOMPARE(refused->status, 503);
    QVERIFY(refused->body.contains("overload"));
    fixture.coordinator.release();
    QVERIFY(first.receive());
    QCOMPARE(fixture.ask(putRequest("/key/b", body)).status, 200);
}

/// No client exceeds its own limit, but all clients together exceed the common one.
void TestServerLimits::limitsUnsentAnswers()
{
    constexpr qsizetype bytesMax = 40 << 20;   // One client gets half of it.
    constexpr qsizetype valueBytes = 12 << 20; // More than the socket buffers of both ends.
    ServerFixture fixture(withBudget(bytesMax));
    fixture.put("large", QByteArray(valueBytes, 'x'), "application/octet-stream");
    const auto unsent = [&fixture] { return metricOf(fixture, "dynakv_http_unsent_bytes"); };
    std::vector<std::unique_ptr<RawClient>> idle;
    for (int i = 0; i < 10; ++i) {
        idle.push_back(std::make_unique<RawClient>(fixture.server.port()));
        idle.back()->setReadBufferSize(1);
        idle.back()->send(getRequest("/key/large?raw"));
    }
    QTRY_VERIFY_WITH_TIMEOUT(unsent() > 0, 20'000);
    // The next one is refused before it begins.
    RawClient reader(fixture.server.port());
    QCOMPARE(reader.ask(getRequest("/key/large?raw")).status, 503);
    QVERIFY(unsent() <= bytesMax / 2);
    QVERIFY(metricOf(fixture, R"(dynakv_http_rejected_total{reason="overload"})") > 0);
    // The 503 is counted as such.
    const QByteArray reads = R"(dynakv_http_requests_total{method="GET",route="/key/{key}",code=)";
    QVERIFY(metricOf(fixture, reads + R"("503"})") > 0);
    // A small response always has space.
    QCOMPARE(reader.ask(getRequest("/livez")).status, 200);
    idle.clear();
    QTRY_COMPARE_WITH_TIMEOUT(unsent(), 0, 20'000);
    reader.send(getRequest("/key/large?raw"));
    const auto answer = reader.receive(true, 20'000);
    QVERIFY(answer);
    QCOMPARE(answer->body.size(), valueBytes);
}

void TestServerLimits::endlessHeadTakesNoMemory()
{
    ServerFixture fixture(withServer([](auto &server) { server.lingerMs = 60'000; }));
    const qint64 before = residentBytes();
    if (before < 0)
        QSKIP("cannot measure the memory of the server here");
    RawClient client(fixture.server.port());
    client.send("GET /livez HTTP/1.1\r\nX: ");
    const QByteArray part(1 << 20, 'x');
    for (int i = 0; i < 64; ++i)
        client.send(part);
    QCOMPARE(client.answer().status, 431);
    QVERIFY(residentBytes() - before < 8 << 20);
}

void TestServerLimits::endlessBodyTakesNoMemory()
{
    ServerFixture fixture(withServer([](auto &server) { server.lingerMs = 60'000; }));
    const qint64 before = residentBytes();
    if (before < 0)
        QSKIP("cannot measure the memory of the server here");
    RawClient client(fixture.server.port());
    client.send("PUT /key/k HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n");
    const QByteArray chunk = "10000\r\n" + QByteArray(65'536, 'x') + "\r\n";
    for (int i = 0; i < 1000; ++i)
        client.send(chunk);
    QCOMPARE(client.answer().status, 413);
    QVERIFY(residentBytes() - before < 12 << 20);
}

void TestServerLimits::keepsConnectionLimit_data()
{
    QTest::addColumn<int>("threads");
    QTest::newRow("one thread") << 1;
    QTest::newRow("four threads together") << 4;
}

void TestServerLimits::keepsConnectionLimit()
{
    QFETCH(int, threads);
    if (test::isEncrypted())
        QSKIP(kNoHandshake);
    rest::RestServerConfig config = withServer([](auto &server) {
        server.connectionsMax = 3;
        server.crowdedIdleMs = server.idleTimeoutMs;
    });
    config.threads = threads;
    QTest::ignoreMessage(QtWarningMsg,
                         "all 3 connections are in use, so new clients have to wait; "
                         "raise --max-connections and the limit on open files if this persists");
    ServerFixture fixture(config);
    std::vector<std::unique_ptr<RawClient>> inside;
    for (int i = 0; i < 2; ++i) {
        inside.push_back(std::make_unique<RawClient>(fixture.server.port()));
        QCOMPARE(inside.back()->ask(getRequest("/livez")).header("connection"), "");
    }
    const RawClient silent(fixture.server.port());
    RawClient outside(fixture.server.port());
    outside.send(getRequest("/livez"));
    QVERIFY(!outside.receive(true, 200));
    // Once the third connection is accepted, the next response makes space.
    const QDeadlineTimer deadline(30'000);
    while (inside.back()->ask(getRequest("/livez")).header("connection") != "close")
        QVERIFY(!deadline.hasExpired());
    inside.pop_back();
    QVERIFY(outside.receive());
}

/// Programs keep pools of connections that they seldom use.
void TestServerLimits::idleConnectionsMakeSpaceForOthers()
{
    ServerFixture fixture(withServer([](auto &server) {
        server.connectionsMax = 3;
        server.crowdedIdleMs = 50;
    }));
    std::vector<std::unique_ptr<RawClient>> clients;
    for (int i = 0; i < 2; ++i) {
        clients.push_back(std::make_unique<RawClient>(fixture.server.port()));
        QCOMPARE(clients.back()->ask(getRequest("/livez")).status, 200);
    }
    RawClient watcher(fixture.server.port());
    watcher.send(getRequest("/v1/watch"));
    QCOMPARE(RawClient(fixture.server.port()).ask(getRequest("/livez")).status, 200);
}

/// nginx and Python's urllib close the connection after each response.
void TestServerLimits::lastAnswerMayTakeLong()
{
    constexpr qsizetype valueBytes = 12 << 20; // More than the socket buffers of both ends.
    ServerFixture fixture(withServer([](auto &server) { server.lingerMs = 20; }));
    fixture.put("large", QByteArray(valueBytes, 'x'), "application/octet-stream");
    RawClient slow(fixture.server.port());
    slow.setReadBufferSize(1);
    slow.send("GET /key/large?raw HTTP/1.0\r\n\r\n");
    QTRY_VERIFY_WITH_TIMEOUT(slow.socket().bytesAvailable() > 0, 30'000);
    // The time-out of a later connection shows that enough time has passed.
    RawClient later(fixture.server.port());
    later.setReadBufferSize(1);
    later.send("GET /livez HTTP/1.0\r\n\r\n");
    const QDeadlineTimer deadline(30'000);
    while (!hasTimedOut(fixture, "linger"))
        QVERIFY(!deadline.hasExpired());
    slow.setReadBufferSize(0);
    const auto answer = slow.receive(true, 20'000);
    QVERIFY(answer);
    QCOMPARE(answer->body.size(), valueBytes);
}

void TestServerLimits::batchWithoutSpaceForItsAnswerHasUnknownOutcome()
{
    ServerFixture fixture(withBudget(180'000));
    // The value fits the memory of waiting requests, but its Base64 is too large for the response.
    fixture.put("large", QByteArray(90'000, 'x'), "application/octet-stream");
    RawClient client(fixture.server.port());
    client.send(test::batchRequest(R"({"op":"put","key":"new","value":1})"
                                   "\n"
                                   R"({"op":"get","key":"large"})"));
    const auto answer = client.receive();
    QVERIFY(answer && answer->body.contains(R"("outcome":"unknown")"));
    QVERIFY(!answer->body.contains("overload"));
    QVERIFY(fixture.table.find("new"));
}

QTEST_GUILESS_MAIN(TestServerLimits)
#include "tst_server_limits.moc"
