// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/connection.h"
#include "tests/daemon/redis/stepped_node.h"
#include "tests/daemon/rest/server_fixture.h"

#include <QTcpServer>
#include <QTest>

#include <future>

using namespace dynakv;

namespace {

constexpr int kPatienceMs = 20'000;

/// A real server with both ports.
struct DoorFixture
{
    explicit DoorFixture(rest::RestServerConfig config = {})
    {
        config.listen = {"127.0.0.1", 0};
        // Another test may take the port in between.
        do {
            QTcpServer probe;
            probe.listen(QHostAddress::LocalHost);
            port = probe.serverPort();
            probe.close();
            config.door.secondPort = redis::makeDoor(port, node.context);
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
    explicit RedisClient(const DoorFixture &door)
    {
        socket.connectToHost(QHostAddress::LocalHost, door.port);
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
    return test::withDoor([&isValid](http::FrontDoorConfig &door) {
        door.isRevoked = [](quint64) { return false; };
        door.rightsOf = [&isValid](QByteArrayView token) {
            return token == "x" && isValid ? security::unlimitedRights() : nullptr;
        };
    });
}

/// With these settings a stop waits until the clients have closed their connections.
rest::RestServerConfig withPatientStop()
{
    return test::withDoor([](http::FrontDoorConfig &config) {
        config.stopGraceMs = config.lastRequestMs = config.lingerMs = 3'600'000;
    });
}

} // namespace

class TestRedisDoor : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void longPipelineIsAnsweredAfterTheClientHasClosedItsSide();
    void protocolErrorComesAfterEarlierReplies();
    void tlsHandshakeRunsNoCommand();
    void clientThatNeverReadsIsCutAndOthersGoOn();
    void pipelineGoesOnAfterLargeReplies();
    void endlessPipelineWaitsForTheNode();
    void idleClientsStayButLeaveRoomForRest();
    void strangerCanOnlyLogIn();
    void oneTokenGetsHalfOfTheConnections();
    void connectionEndsWithItsToken();
    void newConnectionWaitsForNodeThatCatchesUp();
    void plainClientIsToldToUseTls();
    void stopAnswersTheCommandsThatHaveBegun();
    void stopRepliesToTheWholePipeline();
    void stopKeepsRepliesOfClientThatStillSends();
    void stopEndsThoughAClientNeverReads();
};

void TestRedisDoor::longPipelineIsAnsweredAfterTheClientHasClosedItsSide()
{
    DoorFixture door(test::withDoor([](auto &config) { config.abandonedMs = kPatienceMs; }));
    RedisClient client(door);
    constexpr int kCommands = 20'000;
    client.send(QByteArray("incr a\r\n").repeated(kCommands));
    net::closeWriting(client.socket.socketDescriptor());
    for (int i = 1; i <= kCommands; ++i)
        QCOMPARE(client.line(), ':' + QByteArray::number(i));
    QVERIFY(client.isClosed());
}

void TestRedisDoor::protocolErrorComesAfterEarlierReplies()
{
    DoorFixture door;
    RedisClient client(door);
    QCOMPARE(client.ask("incr a\r\n*1\r\n$99999999999\r\nincr a"), ":1");
    QCOMPARE(client.line(), "-ERR Protocol error: invalid bulk length");
    QVERIFY(client.isClosed());
    QCOMPARE(RedisClient(door).ask("incr a"), ":2");
}

void TestRedisDoor::tlsHandshakeRunsNoCommand()
{
    DoorFixture door;
    RedisClient page(door);
    QCOMPARE(page.ask("\x16\x03\x01\r\nincr a"),
             "-ERR Protocol error: control byte in inline request");
    QVERIFY(page.isClosed());
    QCOMPARE(RedisClient(door).ask("incr a"), ":1");
}

void TestRedisDoor::clientThatNeverReadsIsCutAndOthersGoOn()
{
    DoorFixture door(test::withDoor([](auto &config) { config.writeStallMs = 200; }));
    RedisClient other(door);
    QCOMPARE(other.ask("setrange a 999999 x"), ":1000000");
    RedisClient client(door);
    client.socket.setReadBufferSize(1);
    client.send(QByteArray("get a\r\n").repeated(5000));
    const auto &gets = door.node.context.calls.at(
        static_cast<std::size_t>(redis::findCommand("get") - redis::commands().data()));
    QTRY_VERIFY_WITH_TIMEOUT(gets > 0 && door.node.context.clients == 1, kPatienceMs);
    QVERIFY(gets < 100);
    QCOMPARE(other.ask("ping"), "+PONG");
}

void TestRedisDoor::pipelineGoesOnAfterLargeReplies()
{
    DoorFixture door(test::withDoor([](auto &config) { config.backlogBytesMax = 100; }));
    RedisClient client(door);
    QCOMPARE(client.ask("setrange a 999 x"), ":1000");
    client.send("getex a\r\ndbsize\r\n");
    QCOMPARE(client.line(), "$1000");
    QVERIFY(client.line().endsWith('x'));
    QCOMPARE(client.line(), ":1");
}

void TestRedisDoor::endlessPipelineWaitsForTheNode()
{
    DoorFixture door;
    door.node.hold();
    RedisClient client(door);
    QByteArray input;
    for (int i = 0; i < 2000; ++i)
        input += "incr " + QByteArray::number(i) + "\r\n";
    client.send(input);
    QTRY_COMPARE_WITH_TIMEOUT(door.node.waiting(), 64, kPatienceMs);
    QCOMPARE(RedisClient(door).ask("ping"), "+PONG");
    QCOMPARE(door.node.waiting(), 64);
    door.node.hold(false);
    while (door.node.waiting() > 0)
        door.node.finish();
    for (int i = 0; i < 2000; ++i)
        QCOMPARE(client.line(), ":1");
}

void TestRedisDoor::idleClientsStayButLeaveRoomForRest()
{
    DoorFixture door(test::withDoor([](auto &config) {
        config.connectionsMax = 8;
        config.idleTimeoutMs = 500;
    }));
    std::deque<RedisClient> clients;
    for (int i = 0; i < 6; ++i)
        QCOMPARE(clients.emplace_back(door).ask("ping"), "+PONG");
    QVERIFY(RedisClient(door).ask("ping").startsWith("-ERR max number of clients reached"));
    QVERIFY(test::RawClient(door.server->port()).isClosedByServer(kPatienceMs));
    for (RedisClient &client : clients)
        QCOMPARE(client.ask("ping"), "+PONG");
}

void TestRedisDoor::strangerCanOnlyLogIn()
{
    const std::atomic<bool> isValid = true;
    DoorFixture door(withToken(isValid));
    RedisClient client(door);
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

void TestRedisDoor::oneTokenGetsHalfOfTheConnections()
{
    DoorFixture door(test::withDoor([](http::FrontDoorConfig &config) {
        config.connectionsMax = 8;
        config.rightsOf = [](QByteArrayView token) {
            return std::make_shared<const security::Rights>(
                security::Rights{.id = static_cast<quint64>(token.size())});
        };
    }));
    std::deque<RedisClient> clients;
    for (int i = 0; i < 4; ++i)
        QCOMPARE(clients.emplace_back(door).ask("auth x"), "+OK");
    QVERIFY(RedisClient(door).ask("auth x").startsWith("-ERR max number of clients reached"));
    QCOMPARE(RedisClient(door).ask("auth other"), "+OK");
}

void TestRedisDoor::connectionEndsWithItsToken()
{
    std::atomic<bool> isValid = true;
    DoorFixture door(withToken(isValid));
    RedisClient busy(door);
    RedisClient idle(door);
    QCOMPARE(busy.ask("auth x"), "+OK");
    QCOMPARE(idle.ask("auth anybody x"), "+OK");
    isValid = false;
    QCOMPARE(busy.ask("incr a"), "");
    QVERIFY(idle.isClosed());
    QVERIFY(!door.node.table.find("redis/0/a"));
}

void TestRedisDoor::newConnectionWaitsForNodeThatCatchesUp()
{
    DoorFixture door;
    door.node.endLease(false, core::Readiness::CatchingUp);
    QElapsedTimer waited;
    waited.start();
    QVERIFY(RedisClient(door).ask("get a").startsWith("-TRYAGAIN"));
    QVERIFY(waited.elapsed() >= base::limits::kRequestTimeoutMsDefault - 10);
}

void TestRedisDoor::plainClientIsToldToUseTls()
{
    DoorFixture door(test::encrypted({}));
    QVERIFY(RedisClient(door).ask("*1\r\n$4\r\nping").contains("rediss://"));
}

void TestRedisDoor::stopAnswersTheCommandsThatHaveBegun()
{
    DoorFixture door;
    door.node.hold();
    RedisClient idle(door);
    RedisClient busy(door);
    QCOMPARE(idle.ask("ping"), "+PONG");
    busy.send("incr a\r\n");
    QTRY_COMPARE_WITH_TIMEOUT(door.node.waiting(), 1, kPatienceMs);
    std::thread stopper([&door] { door.server->stop(); });
    const bool isIdleClosed = idle.isClosed();
    door.node.finish();
    stopper.join();
    QVERIFY(isIdleClosed);
    QCOMPARE(busy.line(), ":1");
}

void TestRedisDoor::stopRepliesToTheWholePipeline()
{
    DoorFixture door(withPatientStop());
    std::future<void> stopped; // It waits for the stop after the clients have closed.
    door.node.hold();
    RedisClient idle(door);
    RedisClient busy(door);
    QCOMPARE(idle.ask("ping"), "+PONG");
    constexpr int kCommands = 2000;
    constexpr int kBegun = 64;
    QByteArray input;
    for (int i = 0; i < kCommands; ++i)
        input += "incr " + QByteArray::number(i) + "\r\n";
    busy.send(input + "incr incomplete");
    QTRY_COMPARE_WITH_TIMEOUT(door.node.waiting(), kBegun, kPatienceMs);
    stopped = std::async(std::launch::async, [&door] { door.server->stop(); });
    const bool isIdleClosed = idle.isClosed();
    door.node.hold(false);
    while (door.node.waiting() > 0)
        door.node.finish();
    QVERIFY(isIdleClosed);
    for (int i = 0; i < kCommands; ++i)
        QCOMPARE(busy.line(), i < kBegun ? ":1" : '-' + QByteArray(redis::kStopping));
    QVERIFY(busy.isClosed());
    QCOMPARE(door.node.table.liveCount(), kBegun);
}

void TestRedisDoor::stopKeepsRepliesOfClientThatStillSends()
{
    DoorFixture door(withPatientStop());
    std::future<void> stopped;
    RedisClient idle(door);
    QCOMPARE(idle.ask("setrange a 299999 x"), ":300000");
    RedisClient slow(door);
    slow.socket.setReadBufferSize(1);
    slow.send("get a\r\n");
    QVERIFY(slow.socket.bytesAvailable() > 0 || slow.socket.waitForReadyRead(kPatienceMs));
    stopped = std::async(std::launch::async, [&door] { door.server->stop(); });
    QVERIFY(idle.isClosed());
    // This does not fit into the system's buffers, so the client would notice a reset.
    QByteArray large;
    redis::appendCommand(large, {"set", "b", QByteArray(8 << 20, 'x')});
    slow.send(large);
    QCOMPARE(slow.socket.state(), QAbstractSocket::ConnectedState);
    slow.socket.setReadBufferSize(0);
    QCOMPARE(slow.line(), "$300000");
    QCOMPARE(slow.line().size(), 300'000);
    QVERIFY(!door.node.table.find("redis/0/b"));
}

void TestRedisDoor::stopEndsThoughAClientNeverReads()
{
    DoorFixture door(test::withDoor([](auto &config) {
        config.stopGraceMs = 1;
        config.writeStallMs = 3'600'000;
    }));
    RedisClient client(door);
    QCOMPARE(client.ask("setrange a 999999 x"), ":1000000");
    client.socket.setReadBufferSize(1);
    client.send(QByteArray("get a\r\n").repeated(100));
    QVERIFY(client.socket.bytesAvailable() > 0 || client.socket.waitForReadyRead(kPatienceMs));
    door.server->stop();
    QCOMPARE(door.node.context.clients, 0);
}

QTEST_GUILESS_MAIN(TestRedisDoor)
#include "tst_redis_door.moc"
