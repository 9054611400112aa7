// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/rest/raw_client.h"
#include "tests/daemon/rest/server_fixture.h"

#include <QTest>
#include <QThread>

#include <future>
#include <mutex>
#include <set>
#include <vector>

using namespace dynakv;
using test::getRequest;
using test::putRequest;
using test::RawClient;
using test::ServerFixture;

/// Tests the start, the stop and the threads of the server.
class TestServerStop : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void survivesOutcomeAfterStop();
    void servesOnAllThreads();
    void stopsWithClientsOnAllThreads();
    void closesBusyClientsAfterGraceTime();
    void finishesAnswersBeforeStop();
    void answersRequestThatMeetsTheStop();
    void answersClientThatWasNotAcceptedYet();
    void stopsInTimeWithRequestsInFlight();
    void unfinishedOperationIsAudited();
    void reportsPortInUse();
};

void TestServerStop::survivesOutcomeAfterStop()
{
    table::Table table;
    test::FakeCoordinator coordinator(table);
    test::FakeFileKeeper file;
    coordinator.hold();
    {
        rest::RestServer server(ServerFixture::withAddress({}), table, coordinator, file);
        QVERIFY(server.start());
        RawClient client(server.port());
        client.send(putRequest("/key/a", "{\"value\":1}"));
        QTRY_COMPARE(coordinator.submittedCount(), 1);
    }
    coordinator.release();
    QTRY_VERIFY(table.find("a"));
}

void TestServerStop::servesOnAllThreads()
{
    std::mutex mutex;
    std::set<Qt::HANDLE> threads;
    rest::RestServerConfig config;
    config.threads = 3;
    config.api.process.stats = [&] {
        const std::lock_guard lock(mutex);
        threads.insert(QThread::currentThreadId());
        return rest::ProcessStats{};
    };
    ServerFixture fixture(config);
    std::vector<std::unique_ptr<RawClient>> clients;
    for (int i = 0; i < 6; ++i)
        clients.push_back(std::make_unique<RawClient>(fixture.server.port()));
    for (const auto &client : clients)
        client->send(putRequest("/key/k", "{\"value\":1}") + getRequest("/key/k") +
                     getRequest("/v1/stats"));
    for (const auto &client : clients) {
        for (int i = 0; i < 3; ++i) {
            const auto answer = client->receive();
            QVERIFY(answer);
            QCOMPARE(answer->status, 200);
        }
    }
    QCOMPARE(threads.size(), std::size_t{3});

    // Every thread returns the metrics of all threads.
    clients.front()->send(getRequest("/metrics"));
    const auto metrics = clients.front()->receive();
    QVERIFY(metrics);
    for (const char *line :
         {"\ndynakv_http_connections 6\n", "\ndynakv_http_connections_accepted_total 6\n",
          "\ndynakv_http_requests_total{method=\"PUT\",route=\"/key/{key}\",code=\"200\"} 6\n",
          "\ndynakv_http_request_duration_seconds_count{method=\"GET\",route=\"/key/{key}\"} 6\n"})
        QVERIFY2(metrics->body.contains(line), line);
}

/// The grace time is for all threads together. If they stopped one after the other, the first
/// thread would keep the idle clients of the others waiting.
void TestServerStop::stopsWithClientsOnAllThreads()
{
    rest::RestServerConfig config;
    config.threads = 3;
    config.server.stopGraceMs = 3'600'000;
    ServerFixture fixture(config);
    fixture.coordinator.hold();
    std::vector<std::unique_ptr<RawClient>> busy;
    std::vector<std::unique_ptr<RawClient>> idle;
    for (int i = 0; i < 9; ++i) {
        auto client = std::make_unique<RawClient>(fixture.server.port());
        QCOMPARE(client->ask(getRequest("/livez")).status, 200);
        if (i % 2 == 0)
            client->send(putRequest("/key/k", "{\"value\":1}"));
        (i % 2 == 0 ? busy : idle).push_back(std::move(client));
    }
    QTRY_COMPARE(fixture.coordinator.submittedCount(), 5);
    const auto stopped = std::async(std::launch::async, [&fixture] { fixture.server.stop(); });
    const bool areIdleClosed =
        std::ranges::all_of(idle, [](const auto &client) { return client->isClosedByServer(); });
    fixture.coordinator.release();
    QVERIFY(areIdleClosed);
    for (const auto &client : busy) {
        QCOMPARE(client->receive().value_or(test::RawResponse()).status, 200);
        QVERIFY(client->isClosedByServer());
    }
    busy.clear();
    idle.clear();
}

void TestServerStop::closesBusyClientsAfterGraceTime()
{
    ServerFixture fixture(test::withServer([](auto &server) { server.stopGraceMs = 1; }));
    fixture.coordinator.hold();
    RawClient client(fixture.server.port());
    client.send(putRequest("/key/k", "{\"value\":1}"));
    QTRY_COMPARE(fixture.coordinator.submittedCount(), 1);
    fixture.server.stop();
    QVERIFY(client.isClosedByServer());
    fixture.coordinator.release();
}

void TestServerStop::answersRequestThatMeetsTheStop()
{
    ServerFixture fixture(test::withServer([](auto &server) { server.lastRequestMs = 3'600'000; }));
    const quint16 port = fixture.server.port();
    RawClient client(port);
    QCOMPARE(client.ask(getRequest("/livez")).status, 200);
    const auto stopped = std::async(std::launch::async, [&fixture] { fixture.server.stop(); });
    while (RawClient(port).socket().state() == QAbstractSocket::ConnectedState)
        QThread::yieldCurrentThread();
    // The listener closes just before the connections drain, so a request may come in between.
    test::RawResponse answer;
    do {
        answer = client.ask(putRequest("/key/k", "{\"value\":1}"));
        QCOMPARE(answer.status, 200);
    } while (answer.header("connection") != "close");
}

void TestServerStop::finishesAnswersBeforeStop()
{
    ServerFixture fixture;
    fixture.coordinator.hold();
    RawClient idle(fixture.server.port());
    QCOMPARE(idle.ask(getRequest("/livez")).status, 200);
    RawClient busy(fixture.server.port());
    busy.send(putRequest("/key/k", "{\"value\":1}"));
    QTRY_COMPARE(fixture.coordinator.submittedCount(), 1);
    const auto stopped = std::async(std::launch::async, [&fixture] { fixture.server.stop(); });
    QVERIFY(idle.isClosedByServer());
    fixture.coordinator.release();
    const auto answer = busy.receive();
    QVERIFY(answer);
    QCOMPARE(answer->status, 200);
    QCOMPARE(answer->header("connection"), "close");
    QVERIFY(busy.isClosedByServer());
    stopped.wait();
    RawClient late(fixture.server.port());
    QCOMPARE(late.socket().state(), QAbstractSocket::UnconnectedState);
    fixture.server.stop();
}

void TestServerStop::answersClientThatWasNotAcceptedYet()
{
    table::Table table;
    test::FakeCoordinator coordinator(table);
    test::FakeFileKeeper file;
    std::promise<void> isBusy;
    std::promise<void> mayGoOn;
    rest::RestServerConfig config; // Without TLS, because a handshake would wait for the thread.
    config.listen = {"127.0.0.1", 0};
    config.threads = 1;
    config.server.lastRequestMs = config.server.stopGraceMs = 3'600'000;
    config.api.process.stats = [&] {
        isBusy.set_value();
        mayGoOn.get_future().wait();
        return rest::ProcessStats{};
    };
    rest::RestServer server(config, table, coordinator, file);
    QVERIFY(server.start());
    const auto send = [port = server.port()](QTcpSocket &socket, const QByteArray &request) {
        socket.connectToHost(QHostAddress::LocalHost, port);
        socket.write(request);
        return socket.waitForConnected() && socket.waitForBytesWritten();
    };
    QTcpSocket first;
    QVERIFY(send(first, getRequest("/metrics")));
    isBusy.get_future().wait();
    QTcpSocket waiting;
    const bool isSent = send(waiting, putRequest("/key/k", "{\"value\":1}"));
    const auto stopped = std::async(std::launch::async, [&server] { server.stop(); });
    QThread::msleep(50); // Lets the stop come first. The other order must work too.
    mayGoOn.set_value();
    waiting.waitForReadyRead();
    const QByteArray response = waiting.readAll();
    first.abort();
    waiting.abort();
    QVERIFY(isSent);
    QVERIFY2(response.startsWith("HTTP/1.1 200"), response.constData());
}

void TestServerStop::stopsInTimeWithRequestsInFlight()
{
    ServerFixture fixture;
    fixture.coordinator.hold();
    RawClient client(fixture.server.port());
    client.send(putRequest("/key/k", "{\"value\":1}"));
    QTRY_COMPARE(fixture.coordinator.submittedCount(), 1);
    fixture.server.stop();
    QVERIFY(!client.receive());
    QCOMPARE(client.socket().state(), QAbstractSocket::UnconnectedState);
}

void TestServerStop::unfinishedOperationIsAudited()
{
    ServerFixture fixture;
    fixture.table.apply(core::Record{.key = "a1", .version = {1, 7}, .value = "1"});
    fixture.coordinator.hold();
    RawClient client(fixture.server.port());
    client.send("DELETE /v1/keys?prefix=a HTTP/1.1\r\nHost: localhost\r\n\r\n");
    QTRY_COMPARE_WITH_TIMEOUT(fixture.coordinator.submittedCount(), 1, 60'000);
    QTest::ignoreMessage(
        QtInfoMsg,
        "127.0.0.1: DELETE /v1/keys?prefix=a: the node stopped before it had the result");
    fixture.server.stop();
}

void TestServerStop::reportsPortInUse()
{
    ServerFixture fixture;
    rest::RestServerConfig config = ServerFixture::withAddress({});
    config.listen.port = fixture.server.port();
    rest::RestServer second(config, fixture.table, fixture.coordinator, fixture.file);
    const auto started = second.start();
    QVERIFY(!started);
    QCOMPARE(started.error().code, base::ErrorCode::Busy);
    QVERIFY(started.error().message.contains(QByteArray::number(fixture.server.port())));
    config.listen = {"192.0.2.1", 0};
    rest::RestServer foreign(config, fixture.table, fixture.coordinator, fixture.file);
    QVERIFY(!foreign.start());
}

QTEST_GUILESS_MAIN(TestServerStop)
#include "tst_server_stop.moc"
