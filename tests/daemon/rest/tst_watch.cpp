// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/watch/watch_event.h"
#include "tests/daemon/rest/raw_client.h"
#include "tests/daemon/rest/server_fixture.h"
#include "tests/support/event_stream.h"

#include <QJsonArray>
#include <QTest>

using namespace dynakv;
using namespace dynakv::test;

namespace {

rest::RestServerConfig withBeat(int beatMs)
{
    rest::RestServerConfig config;
    config.api.watchBeatMs = beatMs;
    return config;
}

QByteArray idOf(quint64 seq, quint64 boot = ServerFixture::kBoot)
{
    return rest::EventId{boot, seq}.toText();
}

/// A server with functions to watch it.
struct Watched : ServerFixture
{
    using ServerFixture::ServerFixture;

    EventStream watch(const QByteArray &query = {}, const QByteArray &fields = {},
                      const QByteArray &version = "HTTP/1.1")
    {
        return EventStream({"127.0.0.1", server.port()}, "/v1/watch" + query, fields, version);
    }
    /// Starts a watch and waits until it is established. It gets every change after that.
    EventStream watchFromNow(const QByteArray &query = {})
    {
        EventStream stream = watch(query);
        const auto first = stream.next();
        if (!first || first->name != "bookmark")
            qWarning("the stream does not begin with a bookmark");
        return stream;
    }
    void remove(const QByteArray &key)
    {
        table.apply(core::Record{key, core::RecordKind::Tombstone, {++clock, 0xab}});
    }
    qint64 metric(const QByteArray &name)
    {
        RawClient client(server.port());
        client.send("GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
        const auto answer = client.receive();
        const QByteArray line = "\ndynakv_" + name + ' ';
        const qsizetype at = answer ? answer->body.indexOf(line) : -1;
        return at < 0 ? -1 : answer->body.mid(at + line.size()).split('\n').first().toLongLong();
    }
};

/// Returns the next \a count events in the form `put:a delete:b`.
QByteArray taken(EventStream &stream, int count)
{
    QByteArrayList all;
    for (int i = 0; i < count; ++i) {
        const auto event = stream.next();
        all.append(event ? event->name + ':' + event->key() : QByteArray("nothing"));
    }
    return all.join(' ');
}

} // namespace

class TestWatch : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void sendsChanges();
    void sendsOnlyChangesOfPrefix();
    void sendsSmallCurrentValues();
    void keepsValuesWithSeveralLines();
    void sendsKeysWithAnyBytes();
    void continuesAfterId_data();
    void continuesAfterId();
    void resetsIfItCannotContinue_data();
    void resetsIfItCannotContinue();
    void eventIdHidesNumberOfChanges();
    void listingReturnsEventId();
    void watchContinuesAtAnotherNode();
    void sinceAlsoHoldsAfterOwnId();
    void otherNodeWithoutTheChangesSendsReset();
    void sendsKeepAliveAndBookmarks();
    void heartbeatAddsOnlyComments();
    void refusesInvalidParameters();
    void streamWorksWithEachHttpVersion();
    void headRequestGetsNoStream();
    void requestAfterWatchIsNotAnswered();
    void firstEventFollowsSlowAnswerAtOnce();
    void slowReaderGetsMissedChanges();
    void smallUnsentPartNeedsMemory();
    void forgetsClientThatLeaves();
    void stoppingNodeEndsStream();
    void manyWatchersGetSameChanges();
    void nodeThatHasLeftEndsStream();
    void nodeThatCannotStoreChangesEndsStream_data();
    void nodeThatCannotStoreChangesEndsStream();
    void watchesLeaveConnectionsForOtherRequests();
    void eventSourceIsToldToReconnect_data();
    void eventSourceIsToldToReconnect();
};

void TestWatch::sendsChanges()
{
    Watched node;
    node.put("before", "1");
    EventStream stream = node.watch();
    QVERIFY(stream.head().startsWith("HTTP/1.1 200 OK\r\n"));
    QVERIFY(stream.head().contains("Content-Type: text/event-stream\r\n"));
    QVERIFY(stream.head().contains("Cache-Control: no-store\r\n"));
    QVERIFY(stream.head().contains("X-Accel-Buffering: no\r\n"));
    const auto first = stream.next();
    QVERIFY(first);
    QCOMPARE(first->name, "bookmark");
    QCOMPARE(first->id, idOf(1));
    QCOMPARE(first->data, "{}");

    node.put("a", "12");
    const auto put = stream.next();
    QVERIFY(put);
    QCOMPARE(put->name, "put");
    QCOMPARE(put->id, idOf(2));
    const QByteArray version = core::Version{node.clock, 0xab}.toString();
    QCOMPARE(put->data, "{\"key\":\"a\",\"version\":\"" + version +
                            "\",\"updated_at\":\"2020-09-13T12:26:40.000Z\",\"size\":2}");

    node.remove("a");
    const auto removal = stream.next();
    QVERIFY(removal);
    QCOMPARE(removal->name, "delete");
    QCOMPARE(removal->key(), "a");
    QVERIFY(removal->version() > put->version());
    QVERIFY(!removal->object().contains(QLatin1String("size")));

    node.put("short", "1", {}, 500);
    node.table.tellExpired(500, 10);
    QCOMPARE(taken(stream, 2), "put:short expire:short");
    QVERIFY(!stream.isBroken());
}

void TestWatch::sendsOnlyChangesOfPrefix()
{
    Watched node;
    EventStream stream = node.watchFromNow("?prefix=b%2F");
    for (const char *key : {"a/1", "b/1", "b", "c", "b/2"})
        node.put(key, "1");
    QCOMPARE(taken(stream, 2), "put:b/1 put:b/2");
}

void TestWatch::sendsSmallCurrentValues()
{
    Watched node;
    const auto valueOf = [](const StreamEvent &event) {
        return event.object().value(QLatin1String("value"));
    };
    node.put("replaced", "1");
    node.put("replaced", "[2]");
    node.put("expired", "3", {}, 1000);
    node.put("large", QByteArray(rest::kWatchValueBytesMax + 1, '7'));
    node.put("largest", '"' + QByteArray(rest::kWatchValueBytesMax - 2, 'x') + '"');
    node.put("raw", "\x01\x02", "image/png");
    EventStream stream = node.watch("?values=true&after=" + idOf(0));
    QCOMPARE(stream.next()->name, "bookmark");
    std::vector<StreamEvent> all;
    for (int i = 0; i < 6; ++i) {
        const auto event = stream.next();
        QVERIFY(event);
        all.push_back(*event);
    }
    QVERIFY(valueOf(all[0]).isUndefined()); // The next event has the current value.
    QCOMPARE(valueOf(all[1]).toArray().first().toInt(), 2);
    QVERIFY(valueOf(all[2]).isUndefined());
    QVERIFY(valueOf(all[3]).isUndefined());
    QCOMPARE(all[3].object().value(QLatin1String("size")).toInt(), 64 * 1024 + 1);
    QCOMPARE(valueOf(all[4]).toString().size(), 64 * 1024 - 2);
    QCOMPARE(valueOf(all[5]).toString(), QStringLiteral("AQI="));
    QCOMPARE(all[5].object().value(QLatin1String("content_type")).toString(),
             QStringLiteral("image/png"));
}

void TestWatch::keepsValuesWithSeveralLines()
{
    Watched node;
    EventStream stream = node.watchFromNow("?values");
    node.put("k", "[\n1,\r\n2,\r3]");
    const auto event = stream.next();
    QVERIFY(event);
    QVERIFY(event->data.endsWith(",\"value\":[\n1,\n2,\n3]}"));
    QVERIFY(!stream.isBroken());
}

void TestWatch::sendsKeysWithAnyBytes()
{
    Watched node;
    EventStream stream = node.watchFromNow("?prefix=%FF");
    node.put("\xff\n\n", "1");
    const auto event = stream.next();
    QVERIFY(event);
    QCOMPARE(event->object().value(QLatin1String("key_b64")).toString(), QStringLiteral("/woK"));
}

void TestWatch::continuesAfterId_data()
{
    QTest::addColumn<QByteArray>("query");
    QTest::addColumn<QByteArray>("fields");
    QTest::newRow("header") << QByteArray() << "Last-Event-ID: " + idOf(2) + "\r\n";
    QTest::newRow("parameter") << "?after=" + idOf(2) << QByteArray();
    QTest::newRow("both") << "?after=" + idOf(1) << "Last-Event-ID: " + idOf(2) + "\r\n";
}

void TestWatch::continuesAfterId()
{
    QFETCH(QByteArray, query);
    QFETCH(QByteArray, fields);
    Watched node;
    for (const char *key : {"a", "b", "c", "d"})
        node.put(key, "1");
    EventStream stream = node.watch(query, fields);
    const auto first = stream.next();
    QVERIFY(first);
    QCOMPARE(first->name, "bookmark");
    QCOMPARE(first->id, idOf(2));
    QCOMPARE(taken(stream, 2), "put:c put:d");
    node.put("e", "1");
    QCOMPARE(taken(stream, 1), "put:e");
}

void TestWatch::resetsIfItCannotContinue_data()
{
    QTest::addColumn<QByteArray>("id");
    QTest::addColumn<QByteArray>("reason");
    QTest::newRow("other boot") << idOf(2, 0xdead) << QByteArray("unknown_id");
    QTest::newRow("no id") << QByteArray("abc") << QByteArray("unknown_id");
    QTest::newRow("empty") << QByteArray("") << QByteArray("unknown_id");
    QTest::newRow("future") << idOf(5) << QByteArray("unknown_id");
    QTest::newRow("another form") << idOf(0).chopped(1) + "02" << QByteArray("unknown_id");
    QTest::newRow("huge") << idOf(0) + "99999999999999999999" << QByteArray("unknown_id");
}

void TestWatch::resetsIfItCannotContinue()
{
    QFETCH(QByteArray, id);
    QFETCH(QByteArray, reason);
    Watched node;
    for (const char *key : {"a", "b", "c", "d"})
        node.put(key, "1");
    EventStream stream = node.watch("?after=" + id);
    const auto first = stream.next();
    QVERIFY(first);
    QCOMPARE(first->name, "reset");
    QCOMPARE(first->id, idOf(4));
    QCOMPARE(first->data, "{\"reason\":\"" + reason + "\"}");
    node.put("e", "1");
    QCOMPARE(taken(stream, 1), "put:e");
    QCOMPARE(node.metric("watch_resets_total"), 1);
}

void TestWatch::watchContinuesAtAnotherNode()
{
    Watched first;
    Watched second;
    second.table.startChanges(7, 0);
    for (Watched *const node : {&first, &second}) {
        node->put("seen", "1");
        node->put("seen too", "1");
    }
    first.coordinator.setHeldUpTo(first.clock);
    EventStream stream = first.watch();
    const QByteArray id = stream.next()->id;
    QCOMPARE(rest::EventId::fromText(id)->clock, first.clock);
    for (Watched *const node : {&first, &second})
        node->put("new", "1");
    QCOMPARE(taken(stream, 1), "put:new");
    EventStream moved = second.watch({}, "Last-Event-ID: " + id + "\r\n");
    second.put("newer", "1");
    QCOMPARE(taken(moved, 3), "bookmark: put:new put:newer");
    // After a membership change, the first node does not know which changes it has. Then its event
    // ids work only at this node.
    first.coordinator.setHeldUpTo(0);
    first.put("newest", "1");
    const auto event = stream.next();
    QCOMPARE(event->key(), "newest");
    QCOMPARE(rest::EventId::fromText(event->id)->clock, quint64{0});
    // A change with an old version is sent if it arrives late.
    second.clock -= 3;
    second.put("late", "1");
    QCOMPARE(taken(moved, 1), "put:late");
}

/// After a failover, the first bookmark of the new node can lie before old changes.
void TestWatch::sinceAlsoHoldsAfterOwnId()
{
    Watched node;
    const QByteArray id = node.watch().next()->id;
    node.clock = core::clockAt(5000);
    node.put("old", "1");
    node.clock = core::clockAt(7000);
    node.put("new", "1");
    EventStream stream = node.watch("?since=6000&after=" + id);
    QCOMPARE(taken(stream, 2), "bookmark: put:new");
}

void TestWatch::otherNodeWithoutTheChangesSendsReset()
{
    Watched node;
    node.put("a", "1");
    node.table.startChanges(7, 0); // Simulates a restart.
    const auto firstEvent = [&node](quint64 clock) {
        const QByteArray id = rest::EventId{0xdead, 3, clock}.toText();
        EventStream stream = node.watch("?after=" + id);
        node.put("b", "1");
        return stream.next()->name;
    };
    QCOMPARE(firstEvent(node.clock - 1), "reset");
    QCOMPARE(firstEvent(node.clock), "bookmark");
}

/// A client that may read a few keys could otherwise count the changes of all others.
void TestWatch::eventIdHidesNumberOfChanges()
{
    const QByteArray one = idOf(1);
    const QByteArray two = idOf(2);
    QVERIFY(one.first(8) != two.first(8) && one.last(8) != two.last(8));
    QCOMPARE(rest::EventId::fromText(two)->seq, quint64{2});
}

void TestWatch::listingReturnsEventId()
{
    Watched node;
    node.put("a", "1");
    RawClient client(node.server.port());
    client.send("GET /v1/keys HTTP/1.1\r\nHost: localhost\r\n\r\n");
    const auto listing = client.receive();
    QVERIFY(listing);
    const QByteArray id = listing->header("dynakv-event-id");
    QCOMPARE(id, idOf(1));
    node.put("b", "1");
    EventStream stream = node.watch({}, "Last-Event-ID: " + id + "\r\n");
    QCOMPARE(stream.next()->name, "bookmark");
    QCOMPARE(taken(stream, 1), "put:b");
}

void TestWatch::sendsKeepAliveAndBookmarks()
{
    Watched node(withBeat(20));
    EventStream stream = node.watchFromNow("?prefix=mine/");
    const auto comment = stream.next(5000, true);
    QVERIFY(comment);
    QVERIFY(comment->name.isEmpty());
    node.put("others", "1");
    const auto bookmark = stream.next();
    QVERIFY(bookmark);
    QCOMPARE(bookmark->name, "bookmark");
    QCOMPARE(bookmark->id, idOf(1));
}

void TestWatch::heartbeatAddsOnlyComments()
{
    Watched node(withBeat(3'600'000));
    EventStream stream = node.watchFromNow("?prefix=mine/&heartbeat=1");
    QVERIFY(stream.head().contains("\r\nDynaKV-Node: "));
    node.put("others", "1");
    for (int i = 0; i < 2; ++i) {
        const auto comment = stream.next(60'000, true);
        QVERIFY(comment && comment->name.isEmpty());
    }
}

void TestWatch::refusesInvalidParameters()
{
    Watched node;
    const auto statusOf = [&node](const QByteArray &request) {
        RawClient client(node.server.port());
        client.send(request + " HTTP/1.1\r\nHost: localhost\r\n\r\n");
        const auto answer = client.receive();
        return answer ? answer->status : 0;
    };
    QCOMPARE(statusOf("GET /v1/watch?prefx=a"), 400);
    QCOMPARE(statusOf("GET /v1/watch?values=maybe"), 400);
    QCOMPARE(statusOf("GET /v1/watch?heartbeat=0"), 400);
    QCOMPARE(statusOf("GET /v1/watch?heartbeat=16"), 400);
    QCOMPARE(statusOf("GET /v1/watch?prefix=" + QByteArray(1025, 'x')), 400);
    QCOMPARE(statusOf("DELETE /v1/watch"), 405);
    node.coordinator.setReadiness(core::Readiness::CatchingUp);
    QCOMPARE(statusOf("GET /v1/watch"), 503);
}

void TestWatch::streamWorksWithEachHttpVersion()
{
    Watched node;
    EventStream modern = node.watchFromNow();
    QVERIFY(modern.head().contains("Transfer-Encoding: chunked\r\n"));
    QVERIFY(modern.head().contains("Connection: close\r\n"));
    QVERIFY(!modern.head().contains("Content-Length"));
    EventStream old = node.watch({}, {}, "HTTP/1.0");
    QCOMPARE(old.next()->name, "bookmark");
    QVERIFY(!old.head().contains("Transfer-Encoding"));
    QVERIFY(!old.head().contains("Content-Length"));
    QVERIFY(old.head().contains("Connection: close\r\n"));
    node.put("a", "1");
    QCOMPARE(taken(modern, 1), "put:a");
    QCOMPARE(taken(old, 1), "put:a");
    node.server.stop();
    QVERIFY(modern.isEndedCleanly());
    QVERIFY(old.isEndedCleanly());
}

void TestWatch::headRequestGetsNoStream()
{
    Watched node;
    RawClient client(node.server.port());
    client.send("HEAD /v1/watch HTTP/1.1\r\nHost: localhost\r\n\r\n"
                "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n");
    const auto head = client.receive(false);
    QVERIFY(head);
    QCOMPARE(head->status, 200);
    QCOMPARE(head->header("content-type"), "text/event-stream");
    QCOMPARE(head->header("transfer-encoding"), "chunked");
    QVERIFY(head->header("connection").isEmpty());
    QCOMPARE(client.answer().status, 200);
    QCOMPARE(node.metric("watchers"), 0);
}

void TestWatch::requestAfterWatchIsNotAnswered()
{
    Watched node;
    EventStream stream({"127.0.0.1", node.server.port()}, "/v1/watch",
                       "\r\nGET /livez HTTP/1.1\r\nHost: localhost\r\n");
    QCOMPARE(stream.next()->name, "bookmark");
    // This does not fit into the buffers on the way, so the server must read and discard it.
    const QByteArray more(64 * 1024, 'x');
    for (int i = 0; i < 200; ++i) {
        stream.socket().write(more);
        while (stream.socket().bytesToWrite() > 0)
            QVERIFY(stream.socket().waitForBytesWritten(5000));
    }
    node.put("a", "1");
    QCOMPARE(taken(stream, 1), "put:a");
    node.server.stop();
    QVERIFY(stream.isEndedCleanly());
}

void TestWatch::firstEventFollowsSlowAnswerAtOnce()
{
    rest::RestServerConfig config;
    config.api.watchBeatMs = config.server.writeStallMs = 3'600'000;
    config.server.backlogBytesMax = qsizetype{64} << 20;
    Watched node(config);
    // This does not fit into the buffers on the way.
    node.put("large", '"' + QByteArray(16'000'000, 'v') + '"');
    RawClient client(node.server.port());
    client.setReadBufferSize(1024);
    client.send(getRequest("/key/large") + getRequest("/v1/watch"));
    QTRY_COMPARE(node.metric("watchers"), 1);
    client.setReadBufferSize(0);
    QByteArray received;
    while (!received.contains("event: bookmark") && client.socket().waitForReadyRead(5000))
        received = received.last(qMin<qsizetype>(received.size(), 100)) + client.socket().readAll();
    QVERIFY(received.contains("event: bookmark"));
}

void TestWatch::smallUnsentPartNeedsMemory()
{
    Watched node(withServer([](auto &server) {
        server.writeStallMs = 3'600'000;
        server.memory = std::make_shared<base::MemoryBudget>(base::Reservation::kStepBytes);
    }));
    EventStream slow = node.watch();
    slow.socket().setReadBufferSize(1024);
    QVERIFY(!slow.head().isEmpty());
    // More than the buffers on the way.
    for (int i = 0; i < 10'000; ++i)
        node.put(QByteArray::number(i) + QByteArray(1000, 'k'), "1");
    // The metrics do not fit into this budget, but the table knows whether a watch is open.
    const auto isWatched = [&node] {
        const qint64 laterNs = table::steadyNs() + (2 * table::WatchDemand::kLingerNs);
        return node.table.watchDemand().period(laterNs).isActive;
    };
    QTRY_VERIFY_WITH_TIMEOUT(!isWatched(), 20'000);
}

void TestWatch::slowReaderGetsMissedChanges()
{
    // The client reads nothing until all changes are made, however long that takes.
    Watched node(withServer([](auto &server) { server.writeStallMs = 3'600'000; }));
    EventStream slow = node.watch();
    slow.socket().setReadBufferSize(1024);
    QVERIFY(!slow.head().isEmpty());
    EventStream quick = node.watchFromNow("?prefix=last");
    // Twice the size of the change ring, and more than the buffers on the way.
    const QByteArray tail(1000, 'k');
    const quint64 count = 2 * table::ChangeRing::kBytesMax / 1024;
    for (quint64 i = 1; i <= count + 1; ++i) {
        // The quick client is asked now and then, so that it never falls behind the ring.
        const bool isForQuick = i % 10'000 == 0 || i > count;
        node.put(isForQuick ? QByteArray("last") : QByteArray::number(i) + tail, "1");
        if (!isForQuick)
            continue;
        auto news = quick.next();
        while (news && news->name == "bookmark") // Changes of other keys cause bookmarks.
            news = quick.next();
        QVERIFY(news && news->key() == "last");
    }
    const quint64 last = count + 1;

    slow.socket().setReadBufferSize(0);
    quint64 seen = 0;
    int resets = 0;
    QCOMPARE(slow.next()->name, "bookmark");
    while (seen < last) {
        const auto event = slow.next(20'000);
        QVERIFY(event);
        const auto id = rest::EventId::fromText(event->id);
        QVERIFY(id);
        if (event->name == "reset")
            ++resets;
        else
            QVERIFY(id->seq == seen + 1); // Never a silent gap.
        seen = id->seq;
    }
    QCOMPARE(resets, 1);
    QVERIFY(!slow.isBroken());
}

void TestWatch::forgetsClientThatLeaves()
{
    Watched node;
    {
        EventStream first = node.watchFromNow();
        EventStream second = node.watchFromNow();
        QCOMPARE(node.metric("watchers"), 2);
    }
    QTRY_COMPARE(node.metric("watchers"), 0);
    node.put("a", "1");
    QCOMPARE(node.metric("watch_events_total"), 0);
    // A new watcher gets the next change immediately.
    {
        EventStream third = node.watchFromNow();
        node.put("b", "1");
        QCOMPARE(taken(third, 1), "put:b");
    }
    QTRY_COMPARE(node.metric("watchers"), 0);
    EventStream fourth = node.watchFromNow("?after=" + idOf(0));
    QCOMPARE(taken(fourth, 2), "put:a put:b");
}

void TestWatch::stoppingNodeEndsStream()
{
    Watched node;
    EventStream stream = node.watchFromNow();
    node.put("last", "1");
    node.server.stop();
    QCOMPARE(taken(stream, 1), "put:last");
    QVERIFY(stream.isEndedCleanly());
}

void TestWatch::manyWatchersGetSameChanges()
{
    Watched node;
    constexpr int count = 200;
    std::vector<EventStream> streams;
    for (int i = 0; i < count; ++i)
        streams.push_back(node.watchFromNow("?prefix=p" + QByteArray::number(i % 3)));
    for (int i = 0; i < 3000; ++i)
        node.put('p' + QByteArray::number(i % 3) + '/' + QByteArray::number(i), "1");
    for (std::size_t i = 0; i < count; ++i) {
        for (std::size_t n = i % 3; n < 3000; n += 3) {
            const auto event = streams[i].next();
            QVERIFY(event);
            QCOMPARE(event->id, idOf(n + 1));
        }
    }
    QCOMPARE(node.metric("watch_events_total"), 1000 * count);
}

void TestWatch::nodeThatHasLeftEndsStream()
{
    Watched node;
    EventStream stream = node.watchFromNow();
    node.coordinator.setReadiness(core::Readiness::Left);
    QTRY_COMPARE_WITH_TIMEOUT(node.metric("watchers"), 0, 30'000);
    QVERIFY(stream.isEndedCleanly());
}

void TestWatch::nodeThatCannotStoreChangesEndsStream_data()
{
    QTest::addColumn<core::ProblemKind>("kind");
    QTest::newRow("disk") << core::ProblemKind::DiskFull;
    QTest::newRow("memory") << core::ProblemKind::MemoryFull;
}

void TestWatch::nodeThatCannotStoreChangesEndsStream()
{
    QFETCH(const core::ProblemKind, kind);
    Watched node;
    node.coordinator.setBehind(); // A slow node gets the changes a little later.
    EventStream stream = node.watchFromNow();
    QCOMPARE(node.metric("watchers"), 1);
    core::MemberView self{.isSelf = true};
    self.problems = {{kind, "it is full"}};
    node.coordinator.setMembers({self});
    QTRY_COMPARE_WITH_TIMEOUT(node.metric("watchers"), 0, 30'000);
    QVERIFY(stream.isEndedCleanly());
    QVERIFY(node.watch().head().startsWith("HTTP/1.1 503 "));
}

void TestWatch::watchesLeaveConnectionsForOtherRequests()
{
    Watched node(test::withServer([](auto &server) { server.connectionsMax = 16; }));
    std::vector<EventStream> streams;
    streams.reserve(14);
    while (streams.size() < 14)
        streams.push_back(node.watchFromNow());
    QVERIFY(node.watch().head().startsWith("HTTP/1.1 503 "));
    QCOMPARE(node.metric("watchers"), 14);
    streams.pop_back();
    QTRY_COMPARE_WITH_TIMEOUT(node.metric("watchers"), 13, 30'000);
    QVERIFY(node.watch().head().startsWith("HTTP/1.1 200 "));
}

void TestWatch::eventSourceIsToldToReconnect_data()
{
    QTest::addColumn<core::Readiness>("readiness");
    QTest::addColumn<int>("watches");
    QTest::addColumn<QByteArray>("code");
    QTest::newRow("joining") << core::Readiness::Joining << 0 << QByteArray("joining");
    QTest::newRow("catching up") << core::Readiness::CatchingUp << 0 << QByteArray("catching_up");
    QTest::newRow("too many watches") << core::Readiness::Ready << 14 << QByteArray("overload");
}

void TestWatch::eventSourceIsToldToReconnect()
{
    QFETCH(const core::Readiness, readiness);
    QFETCH(const int, watches);
    QFETCH(const QByteArray, code);
    Watched node(test::withServer([](auto &server) { server.connectionsMax = 16; }));
    std::vector<EventStream> streams;
    while (std::ssize(streams) < watches)
        streams.push_back(node.watchFromNow());
    node.coordinator.setReadiness(readiness);
    RawClient client(node.server.port());
    const auto ask = [&client](const QByteArray &target) {
        client.send("GET " + target +
                    " HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n");
        return client.receive();
    };
    const auto refused = ask("/v1/watch");
    QVERIFY(refused);
    QCOMPARE(refused->status, 200);
    QCOMPARE(refused->header("content-type"), "text/event-stream");
    QVERIFY(refused->body.startsWith("retry: 1000\n: {"));
    QVERIFY(refused->body.contains("\"code\":\"" + code + '"'));
    QCOMPARE(refused->body.count('\n'), 3);
    // A wrong request would fail again, and other paths have no events.
    QCOMPARE(ask("/v1/watch?values=perhaps").value().status, 400);
    QCOMPARE(ask("/readyz").value().status, readiness == core::Readiness::Ready ? 200 : 503);
}

QTEST_GUILESS_MAIN(TestWatch)
#include "tst_watch.moc"
