// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/transport/link.h"
#include "daemon/cluster/wire/message_codec.h"
#include "tests/daemon/cluster/raw_peer.h"

#include <QSignalSpy>
#include <QTcpServer>
#include <QTest>

using namespace dynakv;
using namespace dynakv::cluster;

namespace {

core::Push pushOf(quint64 id, qsizetype valueBytes)
{
    core::Record record;
    record.key = "key";
    record.version = {1, 1};
    record.value = QByteArray(valueBytes, 'v');
    return {id, {record}};
}

/// A link and its peer.
class Pair : public QObject
{
public:
    Pair()
    {
        m_server.listen(QHostAddress::LocalHost);
        peer = std::make_unique<RawPeer>(m_server.serverPort());
        if (!peer->waitUntilConnected() ||
            !QTest::qWaitFor([this] { return m_server.hasPendingConnections(); }, 5000))
            qFatal("the loopback does not connect");
        link = std::make_unique<Link>(1, m_server.nextPendingConnection(), nullptr, backlogPool,
                                      nullptr);
        connect(link.get(), &Link::received, this,
                [this](const core::Message &message) { received.push_back(message); });
        connect(link.get(), &Link::overflowed, this,
                [this](bool isOver) { ++(isOver ? drains : overflows); });
        connect(link.get(), &Link::closed, this, [this](const QByteArray &fault) {
            ++closes;
            lastFault = fault;
        });
        link->start();
    }
    /// Sends the peer's Hello and waits until the link has received it.
    bool exchangeHello()
    {
        peer->sendHello();
        return QTest::qWaitFor([this] { return link->hasHello(); }, 5000);
    }

    std::shared_ptr<BacklogPool> backlogPool = std::make_shared<BacklogPool>();
    std::unique_ptr<RawPeer> peer;
    std::unique_ptr<Link> link;
    std::vector<core::Message> received;
    int overflows = 0;
    int drains = 0;
    int closes = 0;
    QByteArray lastFault;

private:
    QTcpServer m_server;
};

/// Memory limit of a link: its lanes, its backlog, Qt's two buffers and an incomplete frame.
constexpr qsizetype kLinkBytesMax =
    kControlLaneBytesMax + kDataLaneBytesMax + Backlog::kBytesMax + (qsizetype{2} << 20);

} // namespace

class TestLink : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void messagesArriveInBothDirections();
    void messagesSentByteByByteAreDecoded();
    void manySmallMessagesAllArrive();
    void peerThatDoesNotReadUsesBoundedMemory();
    void overflowIsReportedAgainAfterQueueDrained();
    void burstAboveSendQueueArrivesInOrder();
    void backlogsShareOneLimit();
    void backlogThatWaitsTooLongIsDropped();
    void controlMessageOvertakesWaitingData();
    void fullControlLaneClosesLink();
    void pausedLinkMakesPeerWait();
    void messagesWaitForPeersPadding();
    void peerWithoutHelloIsDisconnected();
    void malformedBytesBeforeHelloCloseLink_data();
    void malformedBytesBeforeHelloCloseLink();
    void refusedPeerStillReceivesPreamble();
    void malformedBytesAfterHelloCloseLink_data();
    void malformedBytesAfterHelloCloseLink();
    void unknownMessageTypeIsIgnored();
    void messageBeforePeersCloseIsReceived();
    void lastMessageReachesPeerThatKeepsSending();
    void closeWaitsUntilPeerHasReadEverything();
    void closeTimesOutIfPeerDoesNotRead();
};

void TestLink::messagesArriveInBothDirections()
{
    Pair pair;
    QVERIFY(pair.exchangeHello());
    QVERIFY(std::holds_alternative<core::Hello>(pair.received.at(0)));
    pair.peer->send(core::RootsRequest{5});
    QTRY_COMPARE(pair.received.size(), 2);
    QVERIFY(pair.received[1] == core::Message(core::RootsRequest{5}));
    pair.link->send(core::ProbeRequest{1, 2});
    pair.link->send(pushOf(3, qsizetype{15} << 20));
    QTRY_COMPARE(pair.peer->messages().size(), 2);
    QVERIFY(pair.peer->messages()[1] == core::Message(pushOf(3, qsizetype{15} << 20)));
    pair.peer->send(pushOf(4, qsizetype{15} << 20));
    QTRY_COMPARE(pair.received.size(), 3);
    QCOMPARE(pair.closes, 0);
    QCOMPARE(pair.link->peerHost(), QByteArray("127.0.0.1"));
    QCOMPARE(pair.link->localHost(), QByteArray("127.0.0.1"));
}

void TestLink::messagesSentByteByByteAreDecoded()
{
    Pair pair;
    pair.peer->socket().setSocketOption(QAbstractSocket::LowDelayOption, 1);
    QByteArray stream = kPreamble.toByteArray();
    core::Hello hello;
    hello.node = 5;
    stream += encodeMessage(hello) + encodeMessage(core::RootsRequest{1});
    for (const char byte : stream) {
        pair.peer->write(QByteArrayView(&byte, 1));
        pair.peer->socket().flush();
        QCoreApplication::processEvents();
    }
    QTRY_COMPARE(pair.received.size(), 2);
}

// The link reads only a part of the data per signal, and must read the rest without another signal.
void TestLink::manySmallMessagesAllArrive()
{
    Pair pair;
    QVERIFY(pair.exchangeHello());
    constexpr int kCount = 200'000;
    for (int i = 0; i < kCount; ++i)
        pair.peer->send(core::RootsRequest{quint64(i)});
    QTRY_COMPARE_WITH_TIMEOUT(pair.received.size(), kCount + 1, 20'000);
    QVERIFY(pair.received.back() == core::Message(core::RootsRequest{kCount - 1}));
}

void TestLink::peerThatDoesNotReadUsesBoundedMemory()
{
    Pair pair;
    QVERIFY(pair.exchangeHello());
    pair.peer->setReading(false);
    for (quint64 i = 0; i < 2000; ++i) {
        pair.link->send(pushOf(i, 64 << 10));
        if (i % 50 == 0)
            QCoreApplication::processEvents();
        QVERIFY(pair.link->waitingBytes() < kLinkBytesMax);
    }
    QCOMPARE(pair.overflows, 1);
    QCOMPARE(pair.closes, 0);
    // Dropped answers are not reported, because the peer repeats its request.
    for (quint64 i = 0; i < 2000; ++i)
        pair.link->send(core::RootsReply{i, {}, true});
    QVERIFY(pair.link->waitingBytes() < kLinkBytesMax);
    QCOMPARE(pair.overflows, 1);
}

void TestLink::overflowIsReportedAgainAfterQueueDrained()
{
    Pair pair;
    QVERIFY(pair.exchangeHello());
    for (int round = 1; round <= 2; ++round) {
        pair.peer->setReading(false);
        for (quint64 i = 0; i < 1400; ++i)
            pair.link->send(pushOf(i, 64 << 10));
        QCOMPARE(pair.overflows, round);
        QCOMPARE(pair.drains, round - 1);
        pair.peer->setReading(true);
        QTRY_VERIFY_WITH_TIMEOUT(pair.link->waitingBytes() == 0, 10'000);
    }
}

void TestLink::burstAboveSendQueueArrivesInOrder()
{
    Pair pair;
    QVERIFY(pair.exchangeHello());
    std::vector<core::Message> burst;
    for (quint64 i = 0; i < 5; ++i) {
        burst.emplace_back(pushOf(i, qsizetype{3} << 20));
        burst.emplace_back(core::PushAck{i}); // It would fit into the send queue at once.
    }
    for (const core::Message &message : burst)
        pair.link->send(message);
    QVERIFY(pair.backlogPool->usedBytes > 0);
    QTRY_COMPARE_WITH_TIMEOUT(pair.peer->messages().size(), burst.size(), 20'000);
    QVERIFY(std::ranges::equal(pair.peer->messages(), burst));
    QCOMPARE(pair.overflows, 0);
    QCOMPARE(pair.backlogPool->usedBytes, 0);
}

void TestLink::backlogsShareOneLimit()
{
    constexpr qsizetype kLargeBytes = Backlog::kBytesMax * 3 / 4;
    const auto total = std::make_shared<BacklogPool>();
    Backlog first(total);
    Backlog third(total);
    QVERIFY(first.add(core::Push{}, kLargeBytes, 100));
    QVERIFY(!first.add(core::Push{}, kLargeBytes, 100));
    {
        Backlog second(total);
        QVERIFY(second.add(core::Push{}, kLargeBytes, 100));
        QVERIFY(!third.add(core::Push{}, kLargeBytes, 100));
    }
    QVERIFY(third.add(core::Push{}, kLargeBytes, 100));
    QVERIFY(!third.isStale(100 + Backlog::kWaitMsMax));
    QVERIFY(third.isStale(101 + Backlog::kWaitMsMax));
    QVERIFY(third.add(core::Push{}, 1, 100, 60'000));
    QVERIFY(!third.isStale(60'100));
    QVERIFY(third.isStale(60'101));
    QVERIFY(third.add(core::Push{}, 1, 100));
    third.take();
    third.take();
    QVERIFY(third.isStale(101 + Backlog::kWaitMsMax));
}

void TestLink::backlogThatWaitsTooLongIsDropped()
{
    Pair pair;
    QVERIFY(pair.exchangeHello());
    pair.peer->setReading(false);
    for (quint64 i = 0; i < 30; ++i)
        pair.link->send(pushOf(i, 1 << 20));
    pair.link->send(core::PushAck{7});
    const auto hasOverflowed = [&pair] {
        pair.link->send(core::Heartbeat{});
        return pair.overflows == 1;
    };
    QVERIFY(QTest::qWaitFor(hasOverflowed, 60'000));
    QCOMPARE(pair.backlogPool->usedBytes, 0);
    pair.peer->setReading(true);
    QTRY_COMPARE_WITH_TIMEOUT(pair.peer->count<core::PushAck>(), 1, 20'000);
}

void TestLink::controlMessageOvertakesWaitingData()
{
    Pair pair;
    QVERIFY(pair.exchangeHello());
    pair.peer->setReading(false);
    for (quint64 i = 0; i < 100; ++i)
        pair.link->send(pushOf(i, 64 << 10));
    pair.link->send(core::Heartbeat{});
    pair.peer->setReading(true);
    QTRY_COMPARE_WITH_TIMEOUT(pair.peer->messages().size(), 101, 10'000);
    const auto &got = pair.peer->messages();
    const auto beat = std::find_if(got.begin(), got.end(), [](const core::Message &each) {
        return std::holds_alternative<core::Heartbeat>(each);
    });
    // Only data that was already in the buffers of Qt and the kernel arrives before it.
    QVERIFY(got.end() - beat > 10);
}

void TestLink::fullControlLaneClosesLink()
{
    Pair pair;
    QVERIFY(pair.exchangeHello());
    pair.peer->setReading(false);
    const core::Refusal message{core::Refusal::Reason::Protocol, QByteArray(1000, 'x')};
    for (int i = 0; i < 20'000 && pair.closes == 0; ++i) {
        pair.link->send(message);
        if (i % 100 == 0)
            QCoreApplication::processEvents();
    }
    QCOMPARE(pair.closes, 1);
    QVERIFY(pair.lastFault.contains("does not read"));
}

void TestLink::pausedLinkMakesPeerWait()
{
    Pair pair;
    QVERIFY(pair.exchangeHello());
    pair.link->setPaused(true);
    constexpr int kCount = 300;
    for (quint64 i = 0; i < kCount; ++i)
        pair.peer->send(pushOf(i, 64 << 10));
    // Wait until the kernel's buffers are full and the peer cannot send any more.
    qint64 left = -1;
    QTRY_VERIFY_WITH_TIMEOUT(std::exchange(left, pair.peer->socket().bytesToWrite()) == left, 5000);
    QVERIFY(left > 0);
    QVERIFY(pair.link->waitingBytes() <= (qsizetype{2} << 20));
    QCOMPARE(pair.received.size(), 1);
    pair.link->setPaused(false);
    QTRY_COMPARE_WITH_TIMEOUT(pair.received.size(), kCount + 1, 10'000);
}

void TestLink::messagesWaitForPeersPadding()
{
    const QByteArray padding = paddingFrame();
    QCOMPARE(padding.first(11).toHex(), "000005e30700a1015905dc"); // As in cluster_wire.md.
    Pair pair;
    pair.link->send(core::ProbeRequest{1, 2});
    pair.peer->write(kPreamble.toByteArray() + padding.chopped(1));
    QTRY_COMPARE(pair.link->bytesReceived(), kPreamble.size() + padding.size() - 1);
    QCOMPARE(pair.link->bytesSent(), 0);
    pair.peer->write(padding.last(1));
    QTRY_COMPARE(pair.peer->messages().size(), 1);
    QVERIFY(pair.received.empty());
}

void TestLink::peerWithoutHelloIsDisconnected()
{
    Pair pair;
    pair.peer->write(kPreamble);
    QTRY_COMPARE_WITH_TIMEOUT(pair.closes, 1, kHelloTimeoutMs + 3000);
    QVERIFY(pair.lastFault.contains("no Hello"));
    QTRY_VERIFY(pair.peer->isClosed());
}

void TestLink::malformedBytesBeforeHelloCloseLink_data()
{
    QTest::addColumn<QByteArray>("bytes");
    const QByteArray preamble = kPreamble.toByteArray();
    core::Hello hello;
    hello.node = 9;
    hello.programVersion = QByteArray(200, 'v');
    QTest::newRow("http") << QByteArray("GET /membership HTTP/1.1\r\nHost: a\r\n\r\n");
    QTest::newRow("garbage") << QByteArray(5000, '\x7f');
    QTest::newRow("giant length") << preamble + QByteArray::fromHex("ffffffff0100a0");
    QTest::newRow("more than a Hello") << preamble + QByteArray::fromHex("000020000100");
    QTest::newRow("no Hello first") << preamble + encodeMessage(core::RootsRequest{1});
    QTest::newRow("damaged Hello") << preamble + encodeFrame({1, 0, "\xa1\x01\x01"});
    QTest::newRow("long version") << preamble + encodeMessage(hello);
}

void TestLink::malformedBytesBeforeHelloCloseLink()
{
    QFETCH(QByteArray, bytes);
    Pair pair;
    pair.peer->write(bytes);
    QTRY_COMPARE(pair.closes, 1);
    QVERIFY(!pair.lastFault.isEmpty());
    QVERIFY(pair.received.empty());
    QTRY_VERIFY(pair.peer->isClosed());
}

// The preamble tells the peer whether this side uses a cluster secret. So it must arrive even if
// the link is closed immediately.
void TestLink::refusedPeerStillReceivesPreamble()
{
    QTcpServer server;
    QVERIFY(server.listen(QHostAddress::LocalHost));
    QTcpSocket peer;
    peer.connectToHost(QHostAddress::LocalHost, server.serverPort());
    QVERIFY(server.waitForNewConnection(5000));
    QVERIFY(peer.waitForConnected(5000));
    peer.write(QByteArray(kPreamble.size(), 'x'));
    QVERIFY(peer.waitForBytesWritten(5000));
    QTcpSocket *socket = server.nextPendingConnection();
    QVERIFY(socket->waitForReadyRead(5000)); // The data has arrived before the link starts.
    Link link(1, socket, nullptr, std::make_shared<BacklogPool>(), nullptr);
    QSignalSpy closed(&link, &Link::closed);
    link.start();
    QTRY_COMPARE(closed.size(), 1);
    QTRY_COMPARE(peer.state(), QAbstractSocket::UnconnectedState);
    QCOMPARE(peer.readAll(), kPreamble.toByteArray() + paddingFrame());
    QCOMPARE(peer.error(), QAbstractSocket::RemoteHostClosedError);
}

void TestLink::malformedBytesAfterHelloCloseLink_data()
{
    QTest::addColumn<QByteArray>("bytes");
    QTest::newRow("garbage") << QByteArray(5000, '\x7f');
    QTest::newRow("too long") << QByteArray::fromHex("014000000300");
    QTest::newRow("must understand") << encodeFrame({200, kMustUnderstand, "\xa0"});
    QTest::newRow("damaged message") << encodeFrame({18, 0, "\xa0"});
}

void TestLink::malformedBytesAfterHelloCloseLink()
{
    QFETCH(QByteArray, bytes);
    Pair pair;
    QVERIFY(pair.exchangeHello());
    pair.peer->write(bytes);
    QTRY_COMPARE(pair.closes, 1);
    QVERIFY(!pair.lastFault.isEmpty());
}

void TestLink::unknownMessageTypeIsIgnored()
{
    Pair pair;
    QVERIFY(pair.exchangeHello());
    pair.peer->write(encodeFrame({200, 0, "unknown content"}));
    pair.peer->send(core::RootsRequest{1});
    QTRY_COMPARE(pair.received.size(), 2);
    QCOMPARE(pair.closes, 0);
}

void TestLink::messageBeforePeersCloseIsReceived()
{
    Pair pair;
    QVERIFY(pair.exchangeHello());
    pair.peer->send(core::Refusal{core::Refusal::Reason::Protocol, "full"});
    pair.peer->socket().disconnectFromHost();
    QTRY_COMPARE(pair.closes, 1);
    QCOMPARE(pair.lastFault, QByteArray());
    QCOMPARE(pair.received.size(), 2);
}

void TestLink::lastMessageReachesPeerThatKeepsSending()
{
    Pair pair;
    QVERIFY(pair.exchangeHello());
    for (quint64 i = 0; i < 50; ++i)
        pair.peer->send(pushOf(i, 10'000));
    pair.link->send(core::Refusal{core::Refusal::Reason::ForeignCluster, "another cluster"});
    pair.link->closeWhenFlushed();
    pair.link->send(core::RootsRequest{1}); // Ignored, because the link is closing.
    QTRY_COMPARE(pair.closes, 1);
    QTRY_VERIFY(pair.peer->isClosed());
    QCOMPARE(pair.peer->messages().size(), 1);
    QCOMPARE(pair.peer->count<core::Refusal>(), 1);
}

/// The peer sends again after this end has passed its last message to the kernel.
void TestLink::closeWaitsUntilPeerHasReadEverything()
{
    Pair pair;
    QVERIFY(pair.exchangeHello());
    pair.peer->setReading(false);
    pair.link->send(pushOf(1, 300'000));
    pair.link->closeWhenFlushed();
    for (quint64 i = 0; i < 100; ++i) {
        pair.peer->send(pushOf(i, 10));
        QCoreApplication::processEvents();
    }
    pair.peer->setReading(true);
    QTRY_VERIFY(pair.peer->isClosed());
    QCOMPARE(pair.peer->count<core::Push>(), 1);
    QTRY_COMPARE(pair.closes, 1);
}

void TestLink::closeTimesOutIfPeerDoesNotRead()
{
    Pair pair;
    QVERIFY(pair.exchangeHello());
    pair.peer->setReading(false);
    for (quint64 i = 0; i < 400; ++i)
        pair.link->send(pushOf(i, 64 << 10));
    pair.link->closeWhenFlushed();
    QTRY_COMPARE_WITH_TIMEOUT(pair.closes, 1, kFlushTimeoutMs + 2000);
}

QTEST_GUILESS_MAIN(TestLink)
#include "tst_link.moc"
