// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/sessions/connection.h"
#include "tests/daemon/redis/stepped_node.h"
#include "tests/daemon/rest/server_fixture.h"

#include <QTcpServer>
#include <QTest>

#include <future>

using namespace dynakv;

namespace {

constexpr int kPatienceMs = 20'000;

/// A real server with both ports.
struct PortFixture
{
    explicit PortFixture(rest::RestServerConfig config = {})
    {
        config.listen = {"127.0.0.1", 0};
        // Another test may take the port in between.
        do {
            QTcpServer probe;
            probe.listen(QHostAddress::LocalHost);
            port = probe.serverPort();
            probe.close();
            config.server.secondPort = redis::makePort(port, 6660, node.context);
            server.emplace(config, node.table, node, file);
        } while (!server->start());
    }

    test::SteppedNode node = {};
    test::FakeFileKeeper file = {};
    quint16 port = 0;
    std::optional<rest::RestServer> server = {};
};

struct RedisClient
{
    explicit RedisClient(const PortFixture &fixture)
    {
        socket.connectToHost(QHostAddress::LocalHost, fixture.port);
        socket.waitForConnected(kPatienceMs);
    }
    void send(const QByteArray &input)
    {
        socket.write(input);
        while (socket.bytesToWrite() > 0 && socket.waitForBytesWritten(kPatienceMs)) {
        }
    }
    /// Returns the next line without its end, or nothing if the connection ends.
    QByteArray line()
    {
        while (!socket.canReadLine() && socket.waitForReadyRead(kPatienceMs)) {
        }
        return socket.readLine().trimmed();
    }
    QByteArray ask(const QByteArray &command)
    {
        send(command + "\r\n");
        return line();
    }
    bool isClosed() { return line().isEmpty() && socket.state() != QTcpSocket::ConnectedState; }

    QTcpSocket socket;
};

/// Accepts the token "x" while \a isValid is set.
rest::RestServerConfig withToken(const std::atomic<bool> &isValid)
{
    return test::withServer([&isValid](http::HttpConfig &server) {
        server.isRevoked = [](quint64) { return false; };
        server.rightsOf = [&isValid](QByteArrayView token) {
            return token == "x" && isValid ? security::unlimitedRights() : nullptr;
        };
    });
}

/// With these settings a stop waits until the clients have closed their connections.
rest::RestServerConfig withPatientStop()
{
    return test::withServer([](http::HttpConfig &config) {
        config.stopGraceMs = config.lastRequestMs = config.lingerMs = 3'600'000;
    });
}

} // namespace

class TestRedisConnection : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void longPipelineIsAnsweredAfterTheClientHasClosedItsSide();
    void protocolErrorComesAfterEarlierReplies();
    void tlsHandshakeRunsNoCommand();
    void clientThatNeverReadsIsCutAndOthersGoOn();
    void pipelineGoesOnAfterLargeReplies();
    void endlessPipelineWaitsForTheNode();
    void idleClientsStayButLeaveSpaceForRest();
    void clientWithoutTokenCanOnlyLogIn();
    void pipelineGoesOnWhenItsRepliesHaveLeft();
    void subscriberThatNeverReadsIsCut();
    void oneTokenGetsHalfOfTheConnections();
    void connectionEndsWithItsToken();
    void newConnectionWaitsForNodeThatCatchesUp();
    void sentinelNamesTheAddressThatTheClientHasReached();
    void nodeWithoutMajorityClosesAfterItsReplies();
    void leavingNodeClosesAfterItsReplies();
    void plainClientIsToldToUseTls();
    void stopAnswersTheCommandsThatHaveBegun();
    void stopRepliesToTheWholePipeline();
    void stopKeepsRepliesOfClientThatStillSends();
    void stopEndsThoughAClientNeverReads();
};

void TestRedisConnection::longPipelineIsAnsweredAfterTheClientHasClosedItsSide()
{
    PortFixture fixture(test::withServer([](auto &config) { config.abandonedMs = kPatienceMs; }));
    RedisClient client(fixture);
    constexpr int kCommands = 20'000;
    client.send(QByteArray("incr a\r\n").repeated(kCommands));
    net::closeWriting(client.socket.socketDescriptor());
    for (int i = 1; i <= kCommands; ++i)
        QCOMPARE(client.line(), ':' + QByteArray::number(i));
    QVERIFY(client.isClosed());
}

void TestRedisConnection::protocolErrorComesAfterEarlierReplies()
{
    PortFixture fixture;
    RedisClient client(fixture);
    QCOMPARE(client.ask("incr a\r\n*1\r\n$99999999999\r\nincr a"), ":1");
    QCOMPARE(client.line(), "-ERR Protocol error: invalid bulk length");
    QVERIFY(client.isClosed());
    QCOMPARE(RedisClient(fixture).ask("incr a"), ":2");
}

void TestRedisConnection::tlsHandshakeRunsNoCommand()
{
    PortFixture fixture;
    RedisClient page(fixture);
    QCOMPARE(page.ask("\x16\x03\x01\r\nincr a"),
             "-ERR Protocol error: control byte in inline request");
    QVERIFY(page.isClosed());
    QCOMPARE(RedisClient(fixture).ask("incr a"), ":1");
}

void TestRedisConnection::clientThatNeverReadsIsCutAndOthersGoOn()
{
    PortFixture fixture(test::withServer([](auto &config) { config.writeStallMs = 200; }));
    RedisClient other(fixture);
    QCOMPARE(other.ask("setrange a 999999 x"), ":1000000");
    RedisClient client(fixture);
    client.socket.setReadBufferSize(1);
    client.send(QByteArray("get a\r\n").repeated(5000));
    const auto &gets = fixture.node.context.calls.at(
        static_cast<std::size_t>(redis::findCommand("get") - redis::commands().data()));
    QTRY_VERIFY_WITH_TIMEOUT(gets.count > 0 && fixture.node.context.clients == 1, kPatienceMs);
    QVERIFY(gets.count < 100);
    QCOMPARE(other.ask("ping"), "+PONG");
}

void TestRedisConnection::pipelineGoesOnAfterLargeReplies()
{
    PortFixture fixture(test::withServer([](auto &config) { config.backlogBytesMax = 100; }));
    RedisClient client(fixture);
    QCOMPARE(client.ask("setrange a 999 x"), ":1000");
    client.send("getex a\r\ndbsize\r\n");
    QCOMPARE(client.line(), "$1000");
    QVERIFY(client.line().endsWith('x'));
    QCOMPARE(client.line(), ":1");
}

void TestRedisConnection::endlessPipelineWaitsForTheNode()
{
    PortFixture fixture;
    fixture.node.hold();
    RedisClient client(fixture);
    client.send("incr first\r\n");
    QTRY_COMPARE_WITH_TIMEOUT(fixture.node.waiting(), 1, kPatienceMs);
    QByteArray input;
    for (int i = 1; i < 2000; ++i)
        input += "incr " + QByteArray::number(i) + "\r\n";
    client.send(input);
    QCOMPARE(RedisClient(fixture).ask("ping"), "+PONG");
    QCOMPARE(fixture.node.waiting(), 1);
    fixture.node.hold(false);
    while (fixture.node.waiting() > 0)
        fixture.node.finish();
    for (int i = 0; i < 2000; ++i)
        QCOMPARE(client.line(), ":1");
}

void TestRedisConnection::idleClientsStayButLeaveSpaceForRest()
{
    PortFixture fixture(test::withServer([](auto &config) {
        config.connectionsMax = 8;
        config.idleTimeoutMs = 500;
    }));
    std::deque<RedisClient> clients;
    for (int i = 0; i < 6; ++i)
        QCOMPARE(clients.emplace_back(fixture).ask("ping"), "+PONG");
    QVERIFY(RedisClient(fixture).ask("ping").startsWith("-ERR max number of clients reached"));
    QVERIFY(test::RawClient(fixture.server->port()).isClosedByServer(kPatienceMs));
    for (RedisClient &client : clients)
        QCOMPARE(client.ask("ping"), "+PONG");
}

void TestRedisConnection::pipelineGoesOnWhenItsRepliesHaveLeft()
{
    // The budget has space for one reply at a time.
    PortFixture fixture(test::withServer([](http::HttpConfig &server) {
        server.memory = std::make_shared<base::MemoryBudget>(2 * base::Reservation::kStepBytes);
    }));
    RedisClient client(fixture);
    QCOMPARE(client.ask("setrange a 39999 x"), ":40000");
    client.send(QByteArray("get a\r\n").repeated(8));
    for (int i = 0; i < 8; ++i) {
        QCOMPARE(client.line(), "$40000");
        QCOMPARE(client.line().size(), 40'000);
    }
}

void TestRedisConnection::subscriberThatNeverReadsIsCut()
{
    PortFixture fixture(test::withServer([](auto &server) { server.writeStallMs = 100; }));
    redis::Subscriptions &subscriptions = fixture.node.context.channels.subscriptions;
    RedisClient subscriber(fixture);
    subscriber.socket.setReadBufferSize(1024);
    QCOMPARE(subscriber.ask("subscribe news"), "*3");
    // More than the buffers on the way, and less than the limit for waiting messages.
    const QByteArray message(subscriptions.bytesMax / 2, 'm');
    QCOMPARE(subscriptions.publish("news", {&message, 1}, "news"), 1);
    QTRY_COMPARE_WITH_TIMEOUT(subscriptions.subscribersOf("news"), 0, kPatienceMs);
}

void TestRedisConnection::clientWithoutTokenCanOnlyLogIn()
{
    const std::atomic<bool> isValid = true;
    PortFixture fixture(withToken(isValid));
    RedisClient client(fixture);
    for (const redis::Command &command : redis::commands()) {
        const QByteArray words = QByteArray(" 1").repeated(std::abs(command.arity) - 1);
        if (!command.has(redis::Command::NeedsNoToken))
            QVERIFY(client.ask(command.name.toByteArray() + words).startsWith("-NOAUTH"));
    }
    QVERIFY(client.ask("hello 3").startsWith("-NOAUTH"));
    QVERIFY(client.ask("auth y").startsWith("-WRONGPASS"));
    QCOMPARE(client.ask("auth x\r\nincr a\r\nreset\r\nincr a"), "+OK");
    QCOMPARE(client.line(), ":1");
    QCOMPARE(client.line(), "+RESET");
    QVERIFY(client.line().startsWith("-NOAUTH"));
    QCOMPARE(client.ask("*2\r\n$4\r\nauth\r\n$99999"), "-ERR Protocol error: invalid bulk length");
}

void TestRedisConnection::oneTokenGetsHalfOfTheConnections()
{
    PortFixture fixture(test::withServer([](http::HttpConfig &config) {
        config.connectionsMax = 8;
        config.rightsOf = [](QByteArrayView token) {
            return std::make_shared<const security::Rights>(
                security::Rights{.id = static_cast<quint64>(token.size())});
        };
    }));
    std::deque<RedisClient> clients;
    for (int i = 0; i < 4; ++i)
        QCOMPARE(clients.emplace_back(fixture).ask("auth x"), "+OK");
    QVERIFY(RedisClient(fixture).ask("auth x").startsWith("-ERR max number of clients reached"));
    QCOMPARE(RedisClient(fixture).ask("auth other"), "+OK");
}

void TestRedisConnection::connectionEndsWithItsToken()
{
    std::atomic<bool> isValid = true;
    PortFixture fixture(withToken(isValid));
    RedisClient busy(fixture);
    RedisClient idle(fixture);
    QCOMPARE(busy.ask("auth x"), "+OK");
    QCOMPARE(idle.ask("auth anybody x"), "+OK");
    isValid = false;
    QCOMPARE(busy.ask("incr a"), "");
    QVERIFY(idle.isClosed());
    QVERIFY(!fixture.node.table.find("redis/0/a"));
}

void TestRedisConnection::newConnectionWaitsForNodeThatCatchesUp()
{
    PortFixture fixture;
    fixture.node.endLease(false, core::Readiness::CatchingUp);
    QElapsedTimer waited;
    waited.start();
    QVERIFY(RedisClient(fixture).ask("get a").startsWith("-TRYAGAIN"));
    QVERIFY(waited.elapsed() >= base::limits::kRequestTimeoutMsDefault - 10);
}

void TestRedisConnection::sentinelNamesTheAddressThatTheClientHasReached()
{
    PortFixture fixture;
    RedisClient client(fixture);
    QCOMPARE(client.ask("sentinel get-master-addr-by-name mymaster"), "*2");
    QCOMPARE(client.line(), "$9");
    QCOMPARE(client.line(), "127.0.0.1");
}

void TestRedisConnection::nodeWithoutMajorityClosesAfterItsReplies()
{
    PortFixture fixture(test::withServer([](auto &config) { config.lingerMs = 100; }));
    test::SteppedNode &node = fixture.node;
    RedisClient idle(fixture);
    QCOMPARE(idle.ask("ping"), "+PONG");
    RedisClient busy(fixture);
    node.hold();
    busy.send("incr a\r\n");
    QTRY_COMPARE_WITH_TIMEOUT(node.waiting(), 1U, kPatienceMs);
    node.setView(test::viewOfCluster(3, 2));
    QVERIFY(idle.isClosed());
    QVERIFY(busy.line().startsWith("-ERR outcome unknown"));
    QVERIFY(busy.isClosed());
    node.finish();
    // The clock stands still, and a new client has its own wait.
    QCOMPARE(RedisClient(fixture).ask("sentinel masters"), "*0");
}

void TestRedisConnection::leavingNodeClosesAfterItsReplies()
{
    PortFixture fixture;
    test::SteppedNode &node = fixture.node;
    RedisClient idle(fixture);
    QCOMPARE(idle.ask("ping"), "+PONG");
    RedisClient busy(fixture);
    node.hold();
    busy.send("incr a\r\n");
    QTRY_COMPARE_WITH_TIMEOUT(node.waiting(), 1U, kPatienceMs);
    core::ClusterView view = test::viewOfCluster(3, 0);
    view.readiness = core::Readiness::Leaving;
    node.setView(view);
    QVERIFY(idle.isClosed());
    node.finish();
    QCOMPARE(busy.line(), ":1");
    QVERIFY(busy.isClosed());
}

void TestRedisConnection::plainClientIsToldToUseTls()
{
    PortFixture fixture(test::encrypted({}));
    QVERIFY(RedisClient(fixture).ask("*1\r\n$4\r\nping").contains("rediss://"));
}

void TestRedisConnection::stopAnswersTheCommandsThatHaveBegun()
{
    PortFixture fixture;
    fixture.node.hold();
    RedisClient idle(fixture);
    RedisClient busy(fixture);
    QCOMPARE(idle.ask("ping"), "+PONG");
    busy.send("incr a\r\n");
    QTRY_COMPARE_WITH_TIMEOUT(fixture.node.waiting(), 1, kPatienceMs);
    std::thread stopper([&fixture] { fixture.server->stop(); });
    const bool isIdleClosed = idle.isClosed();
    fixture.node.finish();
    stopper.join();
    QVERIFY(isIdleClosed);
    QCOMPARE(busy.line(), ":1");
}

void TestRedisConnection::stopRepliesToTheWholePipeline()
{
    PortFixture fixture(withPatientStop());
    std::future<void> stopped; // It waits for the stop after the clients have closed.
    fixture.node.hold();
    RedisClient idle(fixture);
    RedisClient busy(fixture);
    QCOMPARE(idle.ask("ping"), "+PONG");
    constexpr int kCommands = 2000;
    constexpr int kBegun = 1;
    busy.send("incr first\r\n");
    QTRY_COMPARE_WITH_TIMEOUT(fixture.node.waiting(), kBegun, kPatienceMs);
    QByteArray input;
    for (int i = kBegun; i < kCommands; ++i)
        input += "incr " + QByteArray::number(i) + "\r\n";
    busy.send(input + "incr incomplete");
    QCOMPARE(idle.ask("ping"), "+PONG");
    stopped = std::async(std::launch::async, [&fixture] { fixture.server->stop(); });
    const bool isIdleClosed = idle.isClosed();
    fixture.node.hold(false);
    while (fixture.node.waiting() > 0)
        fixture.node.finish();
    QVERIFY(isIdleClosed);
    for (int i = 0; i < kCommands; ++i)
        QCOMPARE(busy.line(), i < kBegun ? ":1" : '-' + redis::kStopping.message());
    QVERIFY(busy.isClosed());
    QCOMPARE(fixture.node.table.liveCount(), kBegun);
}

void TestRedisConnection::stopKeepsRepliesOfClientThatStillSends()
{
    PortFixture fixture(withPatientStop());
    std::future<void> stopped;
    RedisClient idle(fixture);
    QCOMPARE(idle.ask("setrange a 299999 x"), ":300000");
    RedisClient slow(fixture);
    slow.socket.setReadBufferSize(1);
    slow.send("get a\r\n");
    QVERIFY(slow.socket.bytesAvailable() > 0 || slow.socket.waitForReadyRead(kPatienceMs));
    stopped = std::async(std::launch::async, [&fixture] { fixture.server->stop(); });
    QVERIFY(idle.isClosed());
    // This does not fit into the system's buffers, so the client would notice a reset.
    QByteArray large;
    redis::appendCommand(large, {"set", "b", QByteArray(8 << 20, 'x')});
    slow.send(large);
    QCOMPARE(slow.socket.state(), QAbstractSocket::ConnectedState);
    slow.socket.setReadBufferSize(0);
    QCOMPARE(slow.line(), "$300000");
    QCOMPARE(slow.line().size(), 300'000);
    QVERIFY(!fixture.node.table.find("redis/0/b"));
}

void TestRedisConnection::stopEndsThoughAClientNeverReads()
{
    PortFixture fixture(test::withServer([](auto &config) {
        config.stopGraceMs = 1;
        config.writeStallMs = 3'600'000;
    }));
    RedisClient client(fixture);
    QCOMPARE(client.ask("setrange a 999999 x"), ":1000000");
    client.socket.setReadBufferSize(1);
    client.send(QByteArray("get a\r\n").repeated(100));
    QVERIFY(client.socket.bytesAvailable() > 0 || client.socket.waitForReadyRead(kPatienceMs));
    fixture.server->stop();
    QCOMPARE(fixture.node.context.clients, 0);
}

QTEST_GUILESS_MAIN(TestRedisConnection)
#include "tst_redis_connection.moc"
