// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/server/client_socket.h"

#include "daemon/http/connection.h"
#include "daemon/http/site.h"
#include "shared/base/mailbox.h"

#include <QDeadlineTimer>
#include <QSignalSpy>
#include <QTcpServer>
#include <QTcpSocket>
#include <QTest>
#include <QTimer>

#include <array>
#include <functional>

using namespace dynakv;
using namespace dynakv::http;
using namespace dynakv::server;

namespace {

/// Counts how often it is served.
struct CountingSocket final : PolledSocket
{
    void onReady(SocketEvents) override { ++turns; }
    int turns = 0;
};

/// Accepts connections and returns their descriptors, like the HTTP server.
class Listener : public QTcpServer
{
public:
    Listener() { listen(QHostAddress::LocalHost); }
    qintptr take()
    {
        while (m_descriptor < 0 && waitForNewConnection(5000)) {
        }
        return std::exchange(m_descriptor, -1);
    }

protected:
    void incomingConnection(qintptr descriptor) override { m_descriptor = descriptor; }

private:
    qintptr m_descriptor = -1;
};

/// Both ends of one connection.
struct Ends
{
    explicit Ends(SocketPoller &poller)
    {
        client.connectToHost(QHostAddress::LocalHost, listener.serverPort());
        client.waitForConnected(5000);
        server = std::make_unique<ClientSocket>(listener.take(), poller, nullptr);
        QObject::connect(server.get(), &ClientSocket::readable, server.get(), [this] {
            ++readableCount;
            std::array<char, 4096> buffer;
            const net::Transfer transfer = server->read(buffer.data(), buffer.size());
            received.append(buffer.data(), transfer.bytes);
            hasEnded = hasEnded || transfer.outcome == net::Outcome::Ended;
            if (hasEnded)
                server->setReading(false);
        });
    }

    Listener listener;
    QTcpSocket client;
    std::unique_ptr<ClientSocket> server;
    QByteArray received = {};
    bool hasEnded = false;
    int readableCount = 0;
};

} // namespace

/// Tests the server's end of a real connection, with every poller that this system has.
class TestClientSocket : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase_data();
    void init();
    void cleanup() { m_poller.reset(); }

    void carriesBytesBothWays();
    void returnsAddressesOfBothEnds();
    void isSilentWhileReadingIsOff();
    void buffersUnsentBytes();
    void freesSentBytes();
    void halfClosedClientCanStillRead();
    void closesWritingAfterLastByte();
    void reportsLostClient();
    void isSilentAfterClose();
    void callbackMayCloseOtherSockets();
    void refusesInvalidDescriptor();
    void clientsGoBeforeHandshakes();
    void busySocketsTakeTurns();
    void busySocketLetsTimersAndTasksRun();
    void newClientMayWaitForThisNode();

private:
    std::unique_ptr<SocketPoller> m_poller;
};

void TestClientSocket::initTestCase_data()
{
    QTest::addColumn<bool>("isPlain");
    QTest::newRow("best poller") << false;
    QTest::newRow("QSocketNotifier") << true;
}

void TestClientSocket::init()
{
    QFETCH_GLOBAL(const bool, isPlain);
    m_poller = isPlain ? makeNotifierPoller() : makeSocketPoller();
}

void TestClientSocket::carriesBytesBothWays()
{
    Ends ends(*m_poller);
    QVERIFY(ends.server->isOpen());
    ends.client.write("question");
    QTRY_COMPARE(ends.received, "question");
    ends.server->write("answer");
    QCOMPARE(ends.server->bytesToWrite(), 0); // A small response is sent immediately.
    QTRY_COMPARE(ends.client.bytesAvailable(), 6);
    QCOMPARE(ends.client.readAll(), "answer");
}

void TestClientSocket::returnsAddressesOfBothEnds()
{
    Ends ends(*m_poller);
    const net::Ends told = ends.server->ends();
    QCOMPARE(told.peer, QHostAddress(QHostAddress::LocalHost));
    QCOMPARE(told.peerPort, ends.client.localPort());
}

void TestClientSocket::isSilentWhileReadingIsOff()
{
    Ends ends(*m_poller);
    ends.server->setReading(false);
    ends.client.write("later");
    Ends other(*m_poller);
    other.client.write("now");
    QTRY_COMPARE(other.received, "now"); // So the poller has run and has skipped the first socket.
    QCOMPARE(ends.readableCount, 0);
    ends.server->setReading(true);
    QTRY_COMPARE(ends.received, "later");
}

void TestClientSocket::buffersUnsentBytes()
{
    Ends ends(*m_poller);
    ends.client.setReadBufferSize(1024);
    QByteArray sent(8 << 20, Qt::Uninitialized);
    for (qsizetype i = 0; i < sent.size(); ++i)
        sent[i] = static_cast<char>(i % 251);
    const QSignalSpy written(ends.server.get(), &ClientSocket::written);
    ends.server->write(QByteArrayView(sent).first(sent.size() - 5));
    QVERIFY(ends.server->bytesToWrite() > 0);
    ends.server->write(QByteArrayView(sent).last(5)); // Must arrive after the buffered bytes.
    ends.client.setReadBufferSize(0);
    QByteArray got;
    QTRY_VERIFY_WITH_TIMEOUT(got.append(ends.client.readAll()).size() >= sent.size(), 20'000);
    QVERIFY(got == sent);
    QCOMPARE(ends.server->bytesToWrite(), 0);
    QVERIFY(!written.isEmpty());
}

/// The limit on unread answers counts only the unsent bytes.
void TestClientSocket::freesSentBytes()
{
    Ends ends(*m_poller);
    ends.server->limitSendBuffer(64 << 10);
    bool hasKeptMemory = false;
    connect(ends.server.get(), &ClientSocket::written, this, [&] {
        const qsizetype bytesMax = 2 * ends.server->bytesToWrite() + (32 << 10);
        hasKeptMemory = hasKeptMemory || (ends.server->bytesToWrite() < (1 << 20) &&
                                          ends.server->unsent().capacity() > bytesMax);
    });
    ends.server->write(QByteArray(8 << 20, 'x'));
    QTRY_COMPARE_WITH_TIMEOUT(ends.client.bytesAvailable(), 8 << 20, 60'000);
    QVERIFY(!hasKeptMemory);
}

void TestClientSocket::halfClosedClientCanStillRead()
{
    Ends ends(*m_poller);
    ends.client.write("all");
    QVERIFY(ends.client.waitForBytesWritten(5000));
    net::closeWriting(ends.client.socketDescriptor());
    QTRY_VERIFY(ends.hasEnded);
    QCOMPARE(ends.received, "all");
    ends.server->write("answer");
    QTRY_COMPARE(ends.client.bytesAvailable(), 6);
}

void TestClientSocket::closesWritingAfterLastByte()
{
    Ends ends(*m_poller);
    ends.client.setReadBufferSize(1024);
    const QByteArray sent(8 << 20, 'x');
    ends.server->write(sent);
    QVERIFY(ends.server->bytesToWrite() > 0);
    ends.server->closeWriting();
    qsizetype got = 0;
    ends.client.setReadBufferSize(0);
    QTRY_VERIFY_WITH_TIMEOUT((got += ends.client.readAll().size()) == sent.size() &&
                                 ends.client.state() != QAbstractSocket::ConnectedState,
                             20'000);
}

void TestClientSocket::reportsLostClient()
{
    Ends ends(*m_poller);
    const QSignalSpy gone(ends.server.get(), &ClientSocket::gone);
    ends.client.abort();
    // The client reports the closed connection only as the response to a write.
    QTRY_VERIFY((ends.server->write("x"), !gone.isEmpty()));
    QVERIFY(!ends.server->isOpen());
    ends.server->write("nobody reads this");
    QCOMPARE(ends.server->bytesToWrite(), 0);
}

void TestClientSocket::isSilentAfterClose()
{
    Ends ends(*m_poller);
    ends.client.write("too late");
    QVERIFY(ends.client.waitForBytesWritten(5000));
    ends.server->close();
    QTRY_COMPARE(ends.client.state(), QAbstractSocket::UnconnectedState);
    QCOMPARE(ends.readableCount, 0);
}

/// All sockets are ready in the same turn. The first callback closes all of them, so the others
/// must not be called.
void TestClientSocket::callbackMayCloseOtherSockets()
{
    std::array<std::unique_ptr<Ends>, 5> all;
    int told = 0;
    for (auto &ends : all) {
        ends = std::make_unique<Ends>(*m_poller);
        QObject::connect(ends->server.get(), &ClientSocket::readable, this, [&all, &told] {
            ++told;
            for (auto &each : all)
                each->server->close();
        });
    }
    for (auto &ends : all) {
        ends->client.write("x");
        QVERIFY(ends->client.waitForBytesWritten(5000));
    }
    QTRY_COMPARE(told, 1);
    Ends witness(*m_poller);
    witness.client.write("x");
    QTRY_COMPARE(witness.received, "x");
    QCOMPARE(told, 1);
}

void TestClientSocket::refusesInvalidDescriptor()
{
    Listener listener;
    QTcpSocket client;
    client.connectToHost(QHostAddress::LocalHost, listener.serverPort());
    const qintptr descriptor = listener.take();
    net::close(descriptor);
    const ClientSocket socket(descriptor, *m_poller, nullptr);
    QVERIFY(!socket.isOpen());
}

/// Handshakes are expensive. Many new connections must not delay the known clients.
void TestClientSocket::clientsGoBeforeHandshakes()
{
#ifdef Q_OS_WIN
    QSKIP("Windows allows only one notifier for a socket, and QTcpSocket has it");
#endif
    QFETCH_GLOBAL(const bool, isPlain);
    if (isPlain)
        QSKIP("the plain poller does not choose which client is next");
    Ends ends(*m_poller); // These sockets are always ready for writing.
    Ends others(*m_poller);
    const dynakv::base::LoopWakes wakes;
    struct Answering final : PolledSocket
    {
        void onReady(SocketEvents) override
        {
            ++turns;
            send.request();
        }
        int turns = 0;
        int sent = 0;
        dynakv::base::EndOfTurn send{[this] { sent = turns; }};
    } client;
    struct Unauthenticated final : PolledSocket
    {
        void onReady(SocketEvents) override
        {
            ++turns;
            hasDelayedAnswer |= other->sent != other->turns;
        }
        const Answering *other = nullptr;
        int turns = 0;
        bool hasDelayedAnswer = false;
    } intruder;
    intruder.other = &client;
    const auto poller = makeSocketPoller();
    QVERIFY(poller->await(ends.client.socketDescriptor(), client, {false, true}));
    QVERIFY(poller->await(others.client.socketDescriptor(), intruder, {false, true, true}));
    QTRY_VERIFY(intruder.turns >= 3);
    QVERIFY2(client.turns >= 4 * intruder.turns, QByteArray::number(client.turns).constData());
    QVERIFY(!intruder.hasDelayedAnswer);
    // Without other clients, handshakes need not wait.
    const int before = client.turns;
    QVERIFY(poller->await(ends.client.socketDescriptor(), client, {}));
    QTRY_VERIFY(intruder.turns > 10);
    QCOMPARE(client.turns, before);
    QVERIFY(poller->await(others.client.socketDescriptor(), intruder, {}));
}

/// Some clients always have something to read. They must not keep others from a handshake.
void TestClientSocket::busySocketsTakeTurns()
{
#ifdef Q_OS_WIN
    QSKIP("Windows allows only one notifier for a socket, and QTcpSocket has it");
#endif
    Ends ends(*m_poller); // These sockets are always ready for writing.
    Ends others(*m_poller);
    std::array<CountingSocket, 2> busy;
    QVERIFY(m_poller->await(ends.client.socketDescriptor(), busy[0], {false, true, true}));
    QVERIFY(m_poller->await(others.client.socketDescriptor(), busy[1], {false, true, true}));
    QTRY_VERIFY(busy[0].turns + busy[1].turns >= 20);
    QVERIFY(std::abs(busy[0].turns - busy[1].turns) <= 2);
    QVERIFY(m_poller->await(ends.client.socketDescriptor(), busy[0], {}));
    QVERIFY(m_poller->await(others.client.socketDescriptor(), busy[1], {}));
}

/// Otherwise one client could stop all time-outs, and the responses to all other clients.
void TestClientSocket::busySocketLetsTimersAndTasksRun()
{
    const dynakv::base::LoopWakes wakes;
    Ends ends(*m_poller);
    dynakv::base::Mailbox mailbox;
    QTimer timer;
    const QDeadlineTimer giveUp(60'000);
    bool isDone = false;
    connect(&timer, &QTimer::timeout, &mailbox, [&] { mailbox.post([&] { isDone = true; }); });
    connect(ends.server.get(), &ClientSocket::written, &timer, [&] {
        if (!timer.isActive())
            timer.start(50); // Qt uses another kind of timer for short intervals.
        if (!isDone && !giveUp.hasExpired())
            ends.server->awaitTurn();
    });
    ends.server->awaitTurn();
    QTRY_VERIFY_WITH_TIMEOUT(isDone, 60'000);
    QVERIFY(!giveUp.hasExpired());
}

/// A busy node must not take a client for unauthenticated because it has not read its token yet.
void TestClientSocket::newClientMayWaitForThisNode()
{
    constexpr qint64 laterMs = 5000;
    ConnectionMetrics metrics;
    SharedLimits commons;
    Worker worker({}, metrics, commons);
    Listener listener;
    QTcpSocket client;
    client.connectToHost(QHostAddress::LocalHost, listener.serverPort());
    Site site(worker, {}, nullptr, nullptr);
    const Connection connection(listener.take(), site);
    QVERIFY(connection.unauthenticatedMs(worker.nowMs() + laterMs) >= laterMs);
    client.write("GET /key/a HTTP/1.1\r\n");
    QVERIFY(client.waitForBytesWritten(5000));
    QCOMPARE(connection.unauthenticatedMs(worker.nowMs() + laterMs), 0);
    // From now on, this node waits for the client.
    QTRY_VERIFY(connection.unauthenticatedMs(worker.nowMs() + laterMs) >= laterMs);
}

QTEST_GUILESS_MAIN(TestClientSocket)
#include "tst_client_socket.moc"
