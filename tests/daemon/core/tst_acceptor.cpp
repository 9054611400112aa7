// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/core/replicator_bench.h"

using namespace dynakv;
using namespace dynakv::testing;
using Bench = ReplicatorBench;

/// A node stores and acknowledges the records that its peers push.
class TestAcceptor : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void purgedRecordIsRefused();
    void liveValueOfAComparisonIsStoredAgain();
    void promiseIsBelowRecordsInFlight();
    void deleteAsOfPromisedClockGoesToTheHome();
    void receivedRecordIsStoredIfNewer_data();
    void receivedRecordIsStoredIfNewer();
    void pushStoresOnlyNewerRecords();
    void emptyPushIsAcknowledged();
    void failedAppendIsReportedToPeer();
    void pushBeyondTheReserveIsRefused();
    void pushWithoutSpaceIsRefusedAtOnce();
    void largePushIsRefusedWhileDiskIsBehind();
    void heldRecordIsAcknowledgedWithItsDurability();
    void lostLinkGetsNoAcknowledgement();
    void promiseWaitsForTheDisk();
    void recordBelowPromiseIsOnlyACopy();
    void manyPromisesBecomeTheFloor();
};

void TestAcceptor::purgedRecordIsRefused()
{
    Bench bench;
    bench.records.apply(record("held", {50, 9}));
    bench.node.saver.edit().watermark = 100;
    const Ticket ticket = bench.receive(
        1, {7, {record("unknown", {100, 9}), record("held", {90, 9}), record("late", {101, 9})}});
    QCOMPARE(bench.appends[ticket].size(), 2U);
    QCOMPARE(bench.appends[ticket][0].key, "held");
    QCOMPARE(bench.appends[ticket][1].key, "late");
    bench.commit(ticket);
    QVERIFY(!bench.acks.at(0).second.isStored); // One record was refused.
    QCOMPARE(bench.acceptor.refusedCount(), 1);
    bench.receive(1, {8, {record("unknown", {100, 9})}});
    QVERIFY(!bench.acks.at(1).second.isStored);
    bench.node.saver.edit().mayLack = true;
    QCOMPARE(bench.appends[bench.receive(1, {9, {record("unknown", {100, 9})}})].size(),
             std::size_t{1});
}

/// The sender holds everything, and still has the value. So it was not deleted.
void TestAcceptor::liveValueOfAComparisonIsStoredAgain()
{
    Bench bench;
    bench.node.saver.edit().watermark = 100;
    Record expired = record("expired", {100, 9});
    expired.expiresAtMs = kWallMs - 1;
    const Ticket ticket =
        bench.receive(1, {.id = 7,
                          .records = {record("live", {100, 9}), expired,
                                      record("dead", {100, 9}, {}, RecordKind::Tombstone)},
                          .restores = true});
    QCOMPARE(bench.appends[ticket].size(), 1U);
    QCOMPARE(bench.appends[ticket][0].key, "live");
}

/// All records below a promise are in the table and will not change.
void TestAcceptor::promiseIsBelowRecordsInFlight()
{
    Bench bench;
    constexpr quint64 wanted = 1'000'000;
    QCOMPARE(bench.replicator.promise(wanted), wanted);
    const Ticket pushed = bench.receive(1, {7, {record("a", {700'000, 9}), record("b", {500, 9})}});
    QCOMPARE(bench.replicator.promise(wanted), 499U);
    bench.commit(pushed);
    QCOMPARE(bench.replicator.promise(wanted), wanted);
    const Ticket written = bench.put("c");
    const quint64 stamped = bench.versionOf(written).clock;
    QCOMPARE(bench.replicator.promise(stamped + 10), stamped - 1);
    bench.commit(written);
    QCOMPARE(bench.replicator.promise(stamped + 10), stamped + 10);
}

void TestAcceptor::deleteAsOfPromisedClockGoesToTheHome()
{
    Bench bench;
    const quint64 clock = clockAt(kWallMs - kHour);
    bench.records.apply(record("a", {clock - 1, 9}));
    bench.records.apply(record("b", {clock - 1, 9}));
    const WriteRequest first{
        .key = "a", .kind = RecordKind::Tombstone, .purpose = PrefixDeletion{clock}};
    bench.commit(bench.write(first));
    QVERIFY(bench.replicator.takeOutbid().empty());
    QCOMPARE(bench.replicator.promise(clock + 5), clock + 5);
    const WriteRequest late{
        .key = "b", .kind = RecordKind::Tombstone, .purpose = PrefixDeletion{clock}};
    bench.write(late);
    const auto handedOver = bench.replicator.takeOutbid();
    QCOMPARE(handedOver.size(), 1U);
    QVERIFY(handedOver[0].writes.at(0).purpose == Purpose(StampedDeletion{clock, {clock, 0}}));
    QVERIFY(bench.records.find("b")->isLive(kWallMs));
}

void TestAcceptor::receivedRecordIsStoredIfNewer_data()
{
    QTest::addColumn<Record>("pushed");
    QTest::addColumn<bool>("isStored");
    QTest::addColumn<bool>("isOutbid");
    const auto tombstone = [](const Version &version) {
        return record("k", version, {}, RecordKind::Tombstone);
    };
    QTest::newRow("unknown key") << record("new", {1, 1}) << true << false;
    QTest::newRow("newer") << record("k", {6, 1}, "2") << true << false;
    QTest::newRow("newer because of the writer") << record("k", {5, 6}, "2") << true << false;
    QTest::newRow("newer tombstone") << tombstone({6, 1}) << true << false;
    QTest::newRow("identical") << record("k", {5, 5}, "1") << false << false;
    QTest::newRow("older") << record("k", {4, 9}, "2") << false << false;
    QTest::newRow("older tombstone") << tombstone({4, 9}) << false << false;
    // If one version has two contents, the same one wins on every node.
    for (const char *value : {"2", "3", "4", "5"}) {
        const Record other = record("k", {5, 5}, value);
        const bool isNewer = stampOf(record("k", {5, 5}, "1")) < stampOf(other);
        QTest::addRow("other content, %s", value) << other << isNewer << !isNewer;
    }
}

void TestAcceptor::receivedRecordIsStoredIfNewer()
{
    QFETCH(const Record, pushed);
    QFETCH(const bool, isStored);
    QFETCH(const bool, isOutbid);
    Bench bench;
    bench.records.apply(record("k", {5, 5}, "1"));
    const Ticket ticket = bench.receive(10, {77, {pushed}});
    QCOMPARE(bench.appends.contains(ticket), isStored);
    if (isStored) {
        QVERIFY(bench.acks.empty()); // Only after the commit.
        bench.commit(ticket);
        QVERIFY(*bench.records.find(pushed.key) == pushed);
    }
    QCOMPARE(bench.acks.size(), 1U);
    QCOMPARE(bench.acks[0].first, LinkId{10});
    QVERIFY(bench.acks[0].second ==
            (PushAck{77, true, Durability::Sync, std::vector<quint64>(isOutbid ? 1 : 0)}));
}

void TestAcceptor::pushStoresOnlyNewerRecords()
{
    Bench bench;
    bench.records.apply(record("a", {5, 5}));
    const Ticket ticket = bench.receive(10, {77, {record("a", {4, 4}), record("b", {1, 1})}});
    QCOMPARE(bench.appends.at(ticket).size(), 1U);
    QCOMPARE(bench.appends.at(ticket)[0].key, "b");
}

void TestAcceptor::emptyPushIsAcknowledged()
{
    Bench bench;
    bench.receive(10, {77, {}});
    QVERIFY(bench.appends.empty());
    QCOMPARE(bench.acks.size(), 1U);
}

void TestAcceptor::failedAppendIsReportedToPeer()
{
    Bench bench;
    const Ticket ticket = bench.receive(10, {77, {record("k", {1, 1})}});
    bench.commit(ticket, Committed::Result::NoSpace);
    QCOMPARE(bench.acks.size(), 1U);
    QVERIFY(!bench.acks[0].second.isStored);
}

/// Records that fit are still stored, because a delete may free memory.
void TestAcceptor::pushBeyondTheReserveIsRefused()
{
    Bench bench(100);
    bench.records.apply(record("k", {1, 1}, QByteArray(200, 'v')));
    const Record newer = record("k", {2, 2}, {}, RecordKind::Tombstone);
    const Ticket ticket = bench.receive(10, {77, {record("a", {2, 2}), newer}});
    QCOMPARE(bench.appends.at(ticket).size(), 1U);
    QCOMPARE(bench.appends.at(ticket)[0].kind, RecordKind::Tombstone);
    bench.commit(ticket);
    QCOMPARE(bench.acks.size(), 1U);
    QVERIFY(!bench.acks[0].second.isStored);
    const Ticket again = bench.receive(10, {78, {record("a", {2, 2}, {})}});
    bench.commit(again);
    QVERIFY(bench.acks.back().second.isStored);
}

void TestAcceptor::pushWithoutSpaceIsRefusedAtOnce()
{
    Bench bench(100);
    bench.records.apply(record("k", {1, 1}, QByteArray(200, 'v')));
    bench.receive(10, {77, {record("a", {2, 2})}});
    QVERIFY(bench.appends.empty());
    QCOMPARE(bench.acks.size(), 1U);
    QVERIFY(!bench.acks[0].second.isStored);
}

void TestAcceptor::largePushIsRefusedWhileDiskIsBehind()
{
    Bench bench;
    const QByteArray large(13 << 20, 'v');
    const Ticket first = bench.receive(10, {1, {record("a", {2, 2}, large)}});
    bench.receive(10, {2, {record("b", {2, 2}, large)}});
    bench.now.monoMs += Acceptor::kSlowMs;
    bench.receive(10, {3, {record("small", {2, 2})}});
    QVERIFY(bench.acks.empty());
    bench.receive(10, {4, {record("c", {2, 2}, large)}});
    QCOMPARE(bench.acks.size(), 1U);
    QVERIFY(!bench.acks[0].second.isStored);
    bench.commit(first, Durability::Sync);
    bench.receive(10, {5, {record("c", {2, 2}, large)}});
    QCOMPARE(bench.acks.size(), 2U); // Only that of the first push is new.
}

/// A held record is acknowledged at once, with the durability that it has.
void TestAcceptor::heldRecordIsAcknowledgedWithItsDurability()
{
    Bench bench;
    const auto ackOfHeld = [&bench] {
        bench.receive(10, {77, {record("k", {1, 1})}});
        return bench.acks.back().second.durability;
    };
    bench.records.apply(record("k", {5, 5}));
    QCOMPARE(ackOfHeld(), Durability::Sync);
    const Ticket before = bench.put("a");
    const Ticket weak = bench.write({.key = "k", .durability = Durability::Os});
    // The table may already contain the weaker write, although its commit was not reported yet.
    QCOMPARE(ackOfHeld(), Durability::Os);
    bench.commit(before, Durability::Sync);
    QCOMPARE(ackOfHeld(), Durability::Os);
    bench.commit(weak, Durability::Os);
    QCOMPARE(ackOfHeld(), Durability::Os);
    bench.commit(bench.put("b"), Committed::Result::Failed);
    QCOMPARE(ackOfHeld(), Durability::Os);
    bench.commit(bench.put("b"), Durability::Sync); // Syncs "k" too.
    QCOMPARE(ackOfHeld(), Durability::Sync);
}

void TestAcceptor::lostLinkGetsNoAcknowledgement()
{
    Bench bench;
    const Ticket ticket = bench.receive(10, {77, {record("k", {1, 1})}});
    bench.loseLink(10);
    Effects out;
    bench.acceptor.committed({ticket}, {bench.now, out});
    QVERIFY(out.empty());
}

void TestAcceptor::promiseWaitsForTheDisk()
{
    Bench bench;
    const auto ask = [&bench](const QByteArray &key, Version ballot) {
        bench.run([&](const Turn &turn) { bench.acceptor.prepare(10, {1, key, ballot}, turn); });
    };
    const Ticket ticket = bench.receive(11, {77, {record("k", {5, 5})}});
    ask("k", {9, 9});
    ask("other", {9, 9});
    QVERIFY(bench.promises.empty());
    bench.run([&bench](const Turn &turn) {
        bench.node.saver.save(bench.node.members, turn);
        bench.node.saver.answered({1, true}, turn);
        bench.acceptor.reviewPromises(turn);
    });
    QCOMPARE(bench.promises.size(), 1U);
    bench.commit(ticket);
    QVERIFY(bench.promises.at(1).isGiven && bench.promises.at(1).isAccepted);
    QCOMPARE(bench.promises.at(1).stamp.version, (Version{5, 5}));
    // Neither a smaller ballot is promised, nor one that no clock could pass.
    ask("k", {8, 9});
    ask("k", {HybridClock::kFollowedMax + 1, 9});
    QVERIFY(!bench.promises.at(2).isGiven && !bench.promises.at(3).isGiven);
}

void TestAcceptor::recordBelowPromiseIsOnlyACopy()
{
    Bench bench;
    QVERIFY(bench.node.promises.give({1, "k", {9, 9}}, 0));
    for (const quint64 clock : {8U, 9U}) {
        bench.commit(
            bench.receive(10, {77, {record("k", {clock, 9}), record("other", {clock, 9})}}));
        QVERIFY(bench.acks.back().second.isStored);
        QCOMPARE(bench.acks.back().second.outbid.size() == 1, clock == 8);
        QCOMPARE(bench.records.find("k")->isCopy, clock == 8);
        QVERIFY(!bench.records.find("other")->isCopy);
    }
}

void TestAcceptor::manyPromisesBecomeTheFloor()
{
    Bench bench;
    for (quint64 i = 0; i <= 2 * Promises::kRecentMax; ++i) {
        QVERIFY(bench.node.promises.allows("other", {1, 1}));
        QVERIFY(bench.node.promises.give({1, QByteArray::number(i), {i + 2, 1}}, 0));
    }
    QVERIFY(!bench.node.promises.allows("0", {1, 1}));
    QVERIFY(!bench.node.promises.allows("other", {1, 1}));
}

QTEST_GUILESS_MAIN(TestAcceptor)
#include "tst_acceptor.moc"
