// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/transport/link_cipher.h"
#include "daemon/cluster/transport/transport.h"
#include "daemon/core/data/effect.h"
#include "tests/daemon/cluster/raw_peer.h"

#include <QElapsedTimer>
#include <QSemaphore>
#include <QTcpSocket>
#include <QTest>

#include <array>

using namespace dynakv;
using namespace dynakv::cluster;

namespace {

/// A transport that records its events.
struct RecordingTransport
{
    explicit RecordingTransport(const QByteArrayList &keys = {})
        : transport([this](core::Event event) { events.push_back(std::move(event)); }, keys)
    {
    }

    template <typename T>
    std::vector<T> of() const
    {
        std::vector<T> result;
        for (const core::Event &each : events) {
            if (const T *event = std::get_if<T>(&each))
                result.push_back(*event);
        }
        return result;
    }

    std::vector<core::Event> events;
    Transport transport;
};

const base::Endpoint kLoopback{"127.0.0.1", 0};

} // namespace

class TestTransport : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void connectedTransportsExchangeMessages();
    void portInUseIsBusyAndErrorSuggestsClusterPort();
    void foreignListenAddressIsRefused();
    void unknownListenHostIsRefused();
    void dialToClosedPortIsRefused();
    void dialToUnknownNameFails();
    void lastAnswerIsKeptWhileNameServerIsDown();
    void slowDenialKeepsLastAnswer();
    void slowAnswerOfNameServerIsKeptForTheNextDial();
    void unansweredDialTimesOut();
    void thousandsOfFailingDialsAllReport();
    void linkClosedLocallyIsNotReported();
    void linkClosedByPeerIsReported();
    void newConnectionReplacesOldestWithoutHello();
    void floodDoesNotReplaceOtherHosts();
    void floodFromManyHostsReplacesOldestConnection();
    void floodFromManyHostsReplacesSilentConnectionsFirst();
    void floodFromManyHostsDoesNotReplacePeerWithKey();
    void noConnectionIsOpenedAfterStop();
    void floodOfConnectionsLeavesTimeForOthers();
};

void TestTransport::connectedTransportsExchangeMessages()
{
    RecordingTransport a;
    RecordingTransport b;
    QVERIFY(a.transport.listen(kLoopback));
    b.transport.dial(42, {"localhost", a.transport.port()});
    QTRY_COMPARE(b.of<core::LinkOpened>().size(), 1);
    QTRY_COMPARE(a.of<core::LinkOpened>().size(), 1);
    const core::LinkOpened out = b.of<core::LinkOpened>()[0];
    QVERIFY(out.isOutgoing);
    QCOMPARE(out.dial, 42);
    QCOMPARE(out.peerHost, QByteArray("127.0.0.1"));
    const core::LinkOpened in = a.of<core::LinkOpened>()[0];
    QVERIFY(!in.isOutgoing);
    QCOMPARE(in.localHost, QByteArray("127.0.0.1"));

    core::Hello hello;
    hello.node = 4;
    b.transport.send(out.link, hello);
    QTRY_COMPARE(a.of<core::Received>().size(), 1);
    QCOMPARE(a.of<core::Received>()[0].link, in.link);
    QVERIFY(a.of<core::Received>()[0].message == core::Message(hello));
}

void TestTransport::portInUseIsBusyAndErrorSuggestsClusterPort()
{
    RecordingTransport a;
    RecordingTransport b;
    QVERIFY(a.transport.listen(kLoopback));
    const auto result = b.transport.listen({"127.0.0.1", a.transport.port()});
    QVERIFY(!result);
    QCOMPARE(result.error().code, base::ErrorCode::Busy);
    QVERIFY(result.error().message.contains(QByteArray::number(a.transport.port())));
    QVERIFY(result.error().message.contains("--cluster-port"));
}

void TestTransport::foreignListenAddressIsRefused()
{
    RecordingTransport a;
    const auto result = a.transport.listen({"192.0.2.1", 0});
    QVERIFY(!result);
    QVERIFY(result.error().message.contains("192.0.2.1"));
}

void TestTransport::unknownListenHostIsRefused()
{
    RecordingTransport a;
    const auto result = a.transport.listen({"no-such-host.invalid", 0});
    QVERIFY(!result);
    QVERIFY(result.error().message.contains("no-such-host.invalid"));
}

void TestTransport::dialToClosedPortIsRefused()
{
    quint16 port = 0;
    {
        RecordingTransport gone;
        QVERIFY(gone.transport.listen(kLoopback));
        port = gone.transport.port();
    }
    RecordingTransport a;
    a.transport.dial(1, {"127.0.0.1", port});
    QTRY_COMPARE(a.of<core::DialFailed>().size(), 1);
    QCOMPARE(a.of<core::DialFailed>()[0].reason, core::DialFailed::Reason::Refused);
    a.transport.dial(2, {"127.0.0.1", 0});
    a.transport.dial(3, {});
    QTRY_COMPARE(a.of<core::DialFailed>().size(), 3);
}

void TestTransport::dialToUnknownNameFails()
{
    RecordingTransport a;
    a.transport.dial(1, {"no-such-host.invalid", 5});
    QTRY_COMPARE(a.of<core::DialFailed>().size(), 1);
    const auto reason = a.of<core::DialFailed>()[0].reason;
    QVERIFY(reason == core::DialFailed::Reason::UnknownName ||
            reason == core::DialFailed::Reason::NoNameServer);
}

void TestTransport::lastAnswerIsKeptWhileNameServerIsDown()
{
    using List = QList<QHostAddress>;
    const List known{QHostAddress(QHostAddress::LocalHost)};
    const auto step = std::make_shared<std::atomic<int>>(0);
    // The name server answers, is down, denies the name, and is down again.
    const auto resolve = [step](const QByteArray &) -> net::NameLookup::Addresses {
        if (*step % 2 == 1)
            return std::nullopt;
        return *step == 0 ? List{QHostAddress(QHostAddress::LocalHost)} : List();
    };
    net::NameLookup names(resolve, 600'000);
    QList<List> found;
    connect(&names, &net::NameLookup::found, this,
            [&found](const QByteArray &, const List &addresses) { found.append(addresses); });
    for (; *step < 4; ++*step) {
        names.start("n1");
        QTRY_COMPARE(found.size(), *step + 1);
    }
    QCOMPARE(found, (QList<List>{known, known, {}, {}}));
}

void TestTransport::slowDenialKeepsLastAnswer()
{
    using List = QList<QHostAddress>;
    const List known{QHostAddress(QHostAddress::LocalHost)};
    const auto calls = std::make_shared<std::atomic<int>>(0);
    net::NameLookup names([=](const QByteArray &) { return ++*calls == 1 ? known : List(); }, 0);
    QList<List> found;
    connect(&names, &net::NameLookup::found, this,
            [&found](const QByteArray &, const List &addresses) { found.append(addresses); });
    names.start("n1");
    QTRY_COMPARE(found.size(), 1);
    names.start("n1"); // Answers at once, and again when the lookup ends.
    QTRY_COMPARE(found.size(), 3);
    QCOMPARE(found.last(), known);
}

void TestTransport::slowAnswerOfNameServerIsKeptForTheNextDial()
{
    const auto answers = std::make_shared<QSemaphore>(1);
    const auto resolve = [answers](const QByteArray &) {
        answers->acquire();
        return QList{QHostAddress(QHostAddress::LocalHost)};
    };
    net::NameLookup names(resolve, 0);
    int found = 0;
    connect(&names, &net::NameLookup::found, this, [&found] { ++found; });
    names.start("n1");
    QTRY_COMPARE(found, 1);
    names.start("n1"); // The name server does not answer now.
    QTRY_COMPARE(found, 2);
    answers->release();
    QTRY_COMPARE(found, 3);
}

// A server with a full backlog does not answer new connections, like a dead host.
void TestTransport::unansweredDialTimesOut()
{
    QTcpServer full;
    full.setListenBacklogSize(0);
    QVERIFY(full.listen(QHostAddress::LocalHost));
    full.pauseAccepting();
    RawPeer first(full.serverPort());
    QVERIFY(first.waitUntilConnected());

    RecordingTransport a;
    QElapsedTimer clock;
    clock.start();
    a.transport.dial(1, {"127.0.0.1", full.serverPort()});
    QTRY_COMPARE_WITH_TIMEOUT(a.of<core::DialFailed>().size(), 1, 5000);
    QCOMPARE(a.of<core::DialFailed>()[0].reason, core::DialFailed::Reason::TimedOut);
    QVERIFY(clock.elapsed() >= core::kDialTimeoutMs - 200);
}

void TestTransport::thousandsOfFailingDialsAllReport()
{
    quint16 port = 0;
    {
        RecordingTransport gone;
        QVERIFY(gone.transport.listen(kLoopback));
        port = gone.transport.port();
    }
    RecordingTransport a;
    for (quint64 i = 0; i < 3000; ++i)
        a.transport.dial(i, {"127.0.0.1", port});
    QTRY_COMPARE(a.of<core::DialFailed>().size(), 3000);
}

void TestTransport::linkClosedLocallyIsNotReported()
{
    RecordingTransport a;
    QVERIFY(a.transport.listen(kLoopback));
    RawPeer peer(a.transport.port());
    peer.sendHello();
    QTRY_COMPARE(a.of<core::Received>().size(), 1);
    a.transport.close(a.of<core::LinkOpened>()[0].link);
    QTRY_VERIFY(peer.isClosed());
    QTRY_COMPARE(a.transport.linkCount(), 0);
    QCOMPARE(a.of<core::LinkClosed>().size(), 0);
}

void TestTransport::linkClosedByPeerIsReported()
{
    RecordingTransport a;
    QVERIFY(a.transport.listen(kLoopback));
    RawPeer peer(a.transport.port());
    peer.sendHello();
    QTRY_COMPARE(a.of<core::Received>().size(), 1);
    peer.socket().abort();
    QTRY_COMPARE(a.of<core::LinkClosed>().size(), 1);
    QCOMPARE(a.transport.linkCount(), 0);
}

void TestTransport::newConnectionReplacesOldestWithoutHello()
{
    RecordingTransport a;
    QVERIFY(a.transport.listen(kLoopback));
    RawPeer known(a.transport.port());
    known.sendHello();
    QTRY_COMPARE(a.of<core::Received>().size(), 1);
    std::vector<std::unique_ptr<RawPeer>> silentPeers;
    for (int i = 0; i < 100; ++i) {
        silentPeers.push_back(std::make_unique<RawPeer>(a.transport.port()));
        QVERIFY(silentPeers.back()->waitUntilConnected());
    }
    QTRY_COMPARE(a.of<core::LinkOpened>().size(), 101);
    QVERIFY(a.transport.linkCount() <= 65);
    QTRY_VERIFY(silentPeers.front()->isClosed());
    QVERIFY(!silentPeers.back()->isClosed());
    QVERIFY(!known.isClosed());
    // A real node can still connect.
    RawPeer late(a.transport.port());
    late.sendHello();
    QTRY_COMPARE(a.of<core::Received>().size(), 2);
}

/// A node that is far away needs longer for its Hello than a flood for 64 connections.
void TestTransport::floodDoesNotReplaceOtherHosts()
{
    RecordingTransport a;
    QVERIFY(a.transport.listen(kLoopback));
    RawPeer distant(a.transport.port());
    QTRY_COMPARE(a.of<core::LinkOpened>().size(), 1);
    std::vector<std::unique_ptr<QTcpSocket>> flood;
    for (int i = 0; i < 100; ++i) {
        flood.push_back(std::make_unique<QTcpSocket>());
        if (!flood.back()->bind(QHostAddress(QStringLiteral("127.0.0.2"))))
            QSKIP("this system has only one loopback address");
        flood.back()->connectToHost(QHostAddress::LocalHost, a.transport.port());
    }
    QTRY_COMPARE(a.of<core::LinkOpened>().size(), 101);
    QVERIFY(a.transport.linkCount() <= 64);
    distant.sendHello();
    QTRY_COMPARE(a.of<core::Received>().size(), 1);
    QVERIFY(!distant.isClosed());
}

void TestTransport::floodFromManyHostsReplacesOldestConnection()
{
    RecordingTransport a;
    QVERIFY(a.transport.listen(kLoopback));
    std::vector<std::unique_ptr<QTcpSocket>> flood;
    std::optional<RawPeer> distant; // Its address is the smallest.
    for (int i = 0; i < 100; ++i) {
        flood.push_back(std::make_unique<QTcpSocket>());
        if (!flood.back()->bind(QHostAddress(QStringLiteral("127.0.0.%1").arg(i + 2))))
            QSKIP("this system has only one loopback address");
        flood.back()->connectToHost(QHostAddress::LocalHost, a.transport.port());
        if (i == 80) {
            QTRY_COMPARE(a.of<core::LinkOpened>().size(), 81);
            distant.emplace(a.transport.port());
            QTRY_COMPARE(a.of<core::LinkOpened>().size(), 82);
        }
    }
    QTRY_COMPARE(a.of<core::LinkOpened>().size(), 101);
    distant->sendHello();
    QTRY_COMPARE(a.of<core::Received>().size(), 1);
}

void TestTransport::floodFromManyHostsReplacesSilentConnectionsFirst()
{
    RecordingTransport a;
    QVERIFY(a.transport.listen(kLoopback));
    QTcpSocket distant;
    distant.connectToHost(QHostAddress::LocalHost, a.transport.port());
    QVERIFY(distant.waitForConnected() && distant.write(kPreamble.data(), 1) == 1 &&
            distant.flush());
    QTRY_VERIFY(distant.bytesAvailable() > 0);
    std::array<QTcpSocket, 100> flood;
    for (int host = 2; QTcpSocket & each : flood) {
        if (!each.bind(QHostAddress(QStringLiteral("127.0.0.%1").arg(host++))))
            QSKIP("this system has only one loopback address");
        each.connectToHost(QHostAddress::LocalHost, a.transport.port());
    }
    QTRY_COMPARE(a.of<core::LinkOpened>().size(), 101);
    for (const core::LinkClosed &each : a.of<core::LinkClosed>())
        QVERIFY(each.link != a.of<core::LinkOpened>()[0].link || !each.fault.contains("too many"));
}

void TestTransport::floodFromManyHostsDoesNotReplacePeerWithKey()
{
    const QByteArrayList keys{QByteArray(kLinkKeyBytes, 'k')};
    RecordingTransport a(keys);
    QVERIFY(a.transport.listen(kLoopback));
    const QByteArray hello = LinkCipher(keys, true).takeHandshake();
    std::array<QTcpSocket, 65> peers; // Only the first one sends its whole hello.
    qint64 sent = 0;
    for (int host = 1; QTcpSocket & each : peers) {
        if (&each == &peers.back()) // The last one replaces another.
            QTRY_COMPARE(a.transport.counts().bytesReceived, sent);
        if (!each.bind(QHostAddress(QStringLiteral("127.0.0.%1").arg(host++))))
            QSKIP("this system has only one loopback address");
        each.connectToHost(QHostAddress::LocalHost, a.transport.port());
        QVERIFY(each.waitForConnected());
        sent += each.write(sent == 0 ? hello : hello.first(3));
        QVERIFY(each.flush());
    }
    QTRY_VERIFY(!a.of<core::LinkClosed>().empty());
    for (const core::LinkClosed &each : a.of<core::LinkClosed>())
        QVERIFY(each.link != a.of<core::LinkOpened>()[0].link || !each.fault.contains("too many"));
}

void TestTransport::noConnectionIsOpenedAfterStop()
{
    RecordingTransport a;
    QVERIFY(a.transport.listen(kLoopback));
    const quint16 port = a.transport.port();
    a.transport.stopConnecting();
    RawPeer peer(port);
    QTRY_VERIFY(peer.isClosed());
    a.transport.dial(1, {"127.0.0.1", port});
    QTRY_COMPARE(a.of<core::DialFailed>().size(), 1);
    QCOMPARE(a.of<core::LinkOpened>().size(), 0);
}

void TestTransport::floodOfConnectionsLeavesTimeForOthers()
{
    RecordingTransport a;
    QVERIFY(a.transport.listen(kLoopback));
    constexpr std::size_t count = 50;
    std::vector<std::unique_ptr<QTcpSocket>> clients;
    for (std::size_t i = 0; i < count; ++i) {
        clients.push_back(std::make_unique<QTcpSocket>());
        clients.back()->connectToHost(QHostAddress::LocalHost, a.transport.port());
        QVERIFY(clients.back()->waitForConnected(5000)); // The system accepts them.
    }
    std::size_t opened = 0;
    while (opened < count) {
        QCoreApplication::processEvents(QEventLoop::WaitForMoreEvents);
        const std::size_t now = a.of<core::LinkOpened>().size();
        QVERIFY2(now - opened < count, "all in one turn of the event loop");
        opened = now;
    }
}

QTEST_GUILESS_MAIN(TestTransport)
#include "tst_transport.moc"
