// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/table/change_ring.h"
#include "daemon/table/table.h"

#include <QTest>

#include <atomic>
#include <memory>
#include <thread>

using namespace dynakv;
using namespace dynakv::table;

namespace {

constexpr std::size_t kSmall = 64 * 1024;

KeyChange changeOf(quint64 number, QByteArrayView key)
{
    return {ChangeKind::Put, {number, 7}, static_cast<quint32>(number * 3), key};
}

QByteArray keyOf(quint64 number)
{
    return "key/" + QByteArray::number(number);
}

void append(ChangeRing &ring, quint64 first, quint64 last, qint64 nowNs = steadyNs())
{
    for (quint64 i = first; i <= last; ++i)
        ring.append(changeOf(i, keyOf(i)), nowNs);
}

struct Seen
{
    quint64 seq = 0;
    ChangeKind kind = ChangeKind::Put;
    core::Version version = {};
    QByteArray key = {};
    bool operator==(const Seen &) const = default;
};

std::vector<Seen> readAll(const ChangeRing &ring, ChangeCursor &cursor)
{
    std::vector<Seen> all;
    while (ring.read(cursor, 7, [&all](quint64 seq, const KeyChange &change) {
        all.push_back({seq, change.kind, change.version, change.key.toByteArray()});
        return true;
    }) == ChangeRead::More) {
    }
    return all;
}

core::Record recordOf(const QByteArray &key, quint64 clock, qint64 expiresAtMs = 0)
{
    return {key, core::RecordKind::Value, {clock, 1}, expiresAtMs, {}, {}, "1"};
}

} // namespace

class TestChangeRing : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void placeOfTimeIsBeforeLaterChanges()
    {
        ChangeRing ring(kSmall);
        const qint64 timeNs = 5'000'000;
        append(ring, 1, 3, timeNs - 1'000'000); // The ring counts milliseconds.
        QCOMPARE(ring.placeAt(timeNs), 3U);
        append(ring, 4, 6, timeNs);
        QCOMPARE(ring.placeAt(timeNs), 3U);
        QCOMPARE(ring.placeAt(1), 0U);
        append(ring, 7, 100'000, timeNs);
        QVERIFY(!ring.holdsAllAfter(ring.placeAt(timeNs)));
    }

    void changesAreReadInOrder()
    {
        ChangeRing ring(kSmall);
        ChangeCursor cursor;
        QVERIFY(readAll(ring, cursor).empty());
        append(ring, 1, 500);
        QCOMPARE(ring.lastSeq(), quint64{500});
        const std::vector<Seen> all = readAll(ring, cursor);
        QCOMPARE(all.size(), std::size_t{500});
        for (quint64 i = 1; i <= 500; ++i) {
            const Seen expected{i, ChangeKind::Put, {i, 7}, keyOf(i)};
            QVERIFY(all[i - 1] == expected);
        }
        QVERIFY(readAll(ring, cursor).empty());
        append(ring, 501, 501);
        QCOMPARE(readAll(ring, cursor).size(), std::size_t{1});
    }

    void readingCanStartAtANumber()
    {
        ChangeRing ring(kSmall);
        append(ring, 1, 900);
        for (const quint64 seq : {0U, 1U, 133U, 134U, 500U, 899U}) {
            ChangeCursor cursor{seq};
            const auto rest = readAll(ring, cursor);
            QCOMPARE(rest.size(), std::size_t{900 - seq});
            QCOMPARE(rest.front().seq, seq + 1);
            QCOMPARE(rest.front().key, keyOf(seq + 1));
        }
    }

    void ringKnowsWhatIsMissing()
    {
        ChangeRing ring(kSmall);
        ring.startAfter(5);
        QVERIFY(!ring.placeBeforeAllAbove(4));
        QCOMPARE(ring.placeBeforeAllAbove(5), std::optional<quint64>(0));
        append(ring, 1, 10'000);
        const std::optional<quint64> place = ring.placeBeforeAllAbove(9999);
        QVERIFY(place && *place > 0 && ring.holdsAllAfter(*place));
        QVERIFY(!ring.holdsAllAfter(*place - 1));
        QVERIFY(ring.placeBeforeAllAbove(*place)); // Here clocks and numbers are equal.
        QVERIFY(!ring.placeBeforeAllAbove(*place - 1));
    }

    void visitorCanStopReading()
    {
        ChangeRing ring(kSmall);
        append(ring, 1, 10);
        ChangeCursor cursor;
        int visited = 0;
        const auto stopAtThird = [&visited](quint64, const KeyChange &) { return ++visited < 3; };
        QVERIFY(ring.read(cursor, 100, stopAtThird) == ChangeRead::More);
        QCOMPARE(cursor.seq, quint64{3});
        QCOMPARE(readAll(ring, cursor).size(), std::size_t{7});
    }

    void memoryIsLimitedAndDroppedChangesAreReported()
    {
        ChangeRing ring(kSmall);
        const qint64 atMost = kSmall + 16 * 1024;
        for (quint64 i = 1; i <= 20'000; ++i) {
            ring.append(changeOf(i, keyOf(i)));
            QVERIFY(ring.memoryBytes() <= atMost);
        }
        ChangeCursor outdated{3};
        const auto ignore = [](quint64, const KeyChange &) { return true; };
        QVERIFY(ring.read(outdated, 10, ignore) == ChangeRead::Lost);
        QCOMPARE(outdated.seq, quint64{3});
        QVERIFY(!ring.holdsAllAfter(3));
        QVERIFY(ring.holdsAllAfter(19'999));
        QVERIFY(ring.holdsAllAfter(20'000));
        quint64 lastDropped = 20'000; // Becomes the last change that was dropped.
        while (ring.holdsAllAfter(lastDropped - 1))
            --lastDropped;
        ChangeCursor cursor{lastDropped};
        QCOMPARE(readAll(ring, cursor).size(), std::size_t{20'000 - lastDropped});
        QVERIFY(20'000 - lastDropped > kSmall / 64);
    }

    void cursorAfterTheUndoStackIsLost()
    {
        ChangeRing ring(kSmall);
        append(ring, 1, 5);
        ChangeCursor cursor{6};
        QVERIFY(ring.read(cursor, 10, [](quint64, const KeyChange &) { return true; }) ==
                ChangeRead::Lost);
        QVERIFY(!ring.holdsAllAfter(6));
    }

    void longestBinaryKeysAreStored()
    {
        ChangeRing ring(kSmall);
        QByteArray key(1024, '\xff');
        key[0] = '\0';
        for (int i = 0; i < 100; ++i)
            ring.append(changeOf(1, key));
        ChangeCursor cursor{90};
        const auto rest = readAll(ring, cursor);
        QCOMPARE(rest.size(), std::size_t{10});
        QCOMPARE(rest.back().key, key);
    }

    void readerIsWokenOnceWhenThereIsMore()
    {
        ChangeRing ring(kSmall);
        int woken = 0;
        ring.whenMore(0, [&woken] { ++woken; });
        QCOMPARE(woken, 0);
        append(ring, 1, 2);
        QCOMPARE(woken, 1);
        ring.whenMore(1, [&woken] { ++woken; });
        QCOMPARE(woken, 2);
        ring.whenMore(2, [&woken] { ++woken; });
        QCOMPARE(woken, 2);
        append(ring, 3, 3);
        QCOMPARE(woken, 3);
    }

    /// Readers must never see an incomplete change or miss one. The thread sanitizer runs this test
    /// as well.
    void readersRunInParallelWithTheWriter()
    {
        ChangeRing ring(kSmall);
        constexpr quint64 count = 200'000;
        std::atomic<bool> isConsistent = true;
        const auto follow = [&ring, &isConsistent] {
            ChangeCursor cursor;
            while (cursor.seq < count) {
                quint64 expected = cursor.seq;
                const auto read = ring.read(cursor, 64, [&](quint64 seq, const KeyChange &change) {
                    if (seq != ++expected || change.version.clock != seq ||
                        change.key != QByteArrayView(keyOf(seq)))
                        isConsistent = false;
                    return true;
                });
                if (read == ChangeRead::Lost)
                    cursor = ChangeCursor{ring.lastSeq()};
                else if (read == ChangeRead::AtEnd && cursor.seq < count) {
                    const auto isWoken = std::make_shared<std::atomic<bool>>(false);
                    ring.whenMore(cursor.seq, [isWoken] {
                        *isWoken = true;
                        isWoken->notify_one();
                    });
                    isWoken->wait(false);
                }
            }
        };
        std::thread first(follow);
        std::thread second(follow);
        append(ring, 1, count);
        first.join();
        second.join();
        QVERIFY(isConsistent);
    }

    void tableRecordsAppliedChangesInOrder()
    {
        Table table;
        table.apply(recordOf("before", 1));
        QCOMPARE(table.changes().lastSeq(), quint64{0});
        table.startChanges(5, 0);
        QCOMPARE(table.boot(), quint64{5});
        table.apply(recordOf("a", 10));
        table.apply(recordOf("a", 9));  // Older: not applied.
        table.apply(recordOf("a", 10)); // Identical: not applied.
        table.apply(core::Record{"a", core::RecordKind::Tombstone, {11, 1}});
        ChangeCursor cursor;
        const auto all = readAll(table.changes(), cursor);
        const std::vector<Seen> expected{{1, ChangeKind::Put, {10, 1}, "a"},
                                         {2, ChangeKind::Delete, {11, 1}, "a"}};
        QVERIFY(all == expected);
    }

    void eachExpiryIsReportedOnce()
    {
        Table table;
        table.apply(recordOf("expired before the start", 1, 100));
        table.apply(recordOf("from before", 1, 300));
        table.startChanges(5, 150);
        table.apply(recordOf("first", 2, 200));
        table.apply(recordOf("second", 2, 210));
        table.apply(recordOf("replaced", 2, 205));
        table.apply(recordOf("replaced", 3));
        table.apply(recordOf("later", 2, 1000));
        ChangeCursor cursor{table.changes().lastSeq()};
        const auto expiredBy = [&](qint64 wallMs, int max) {
            table.tellExpired(wallMs, max);
            QByteArrayList keys;
            for (const Seen &each : readAll(table.changes(), cursor)) {
                if (each.kind == ChangeKind::Expire)
                    keys.append(each.key);
            }
            return keys.join(' ');
        };
        QCOMPARE(expiredBy(199, 10), "");
        QCOMPARE(expiredBy(500, 1), "first");
        QCOMPARE(expiredBy(500, 1), "second");
        QCOMPARE(expiredBy(500, 10), "from before");
        QCOMPARE(expiredBy(500, 10), "");
        // A record may already be expired when a peer sends it. Its expiry follows its put.
        table.apply(recordOf("late", 4, 400));
        QCOMPARE(expiredBy(500, 10), "late");
        QCOMPARE(expiredBy(500, 10), "");
        QCOMPARE(table.liveCount(), 2); // "replaced" and "later".
        QCOMPARE(expiredBy(1000, 10), "later");
    }

    void expiryIsReportedBeforeItsPurge()
    {
        Table table;
        table.startChanges(5, 100);
        table.apply(recordOf("a", 1, 200));
        table.apply(recordOf("b", 2, 300));
        ChangeCursor cursor{table.changes().lastSeq()};
        QVERIFY(!table.purge({10, 250}, 10));
        table.tellExpired(250, 10);
        const std::vector<Seen> expected{{3, ChangeKind::Expire, {1, 1}, "a"}};
        QVERIFY(readAll(table.changes(), cursor) == expected);
        QCOMPARE(table.recordCount(), 1);
    }

    void purgeReportsNoMoreThanItRemoves()
    {
        Table table;
        table.startChanges(5, 100);
        for (int i = 1; i <= 30; ++i)
            table.apply(recordOf(QByteArray::number(i), static_cast<quint64>(i), 200));
        const quint64 first = table.changes().lastSeq();
        QVERIFY(table.purge({100, 250}, 10));
        QCOMPARE(table.changes().lastSeq() - first, 10U);
        table.tellExpired(250, 5);
        table.purgeAll({100, 250});
        QCOMPARE(table.changes().lastSeq() - first, 30U);
    }

    void purgeReportsAnExpiryThatWasTakenBack()
    {
        Table table;
        table.startChanges(5, 100);
        table.apply(recordOf("a", 7, 200));
        table.tellExpired(250, 10);
        table.purgeAll({1, 250}); // The version is too new.
        table.tellExpired(150, 10);
        ChangeCursor cursor{table.changes().lastSeq()};
        table.purgeAll({10, 250});
        const std::vector<Seen> expected{{4, ChangeKind::Expire, {7, 1}, "a"}};
        QVERIFY(readAll(table.changes(), cursor) == expected);
    }

    void smallMachineKeepsFewerChanges()
    {
        Table table;
        table.startChanges(5, 100, 256 << 10);
        for (quint64 clock = 1; clock < 20'000; ++clock)
            table.apply(recordOf("a", clock, 0));
        QVERIFY(!table.changes().holdsAllAfter(0));
        QVERIFY(table.changes().memoryBytes() < 260 << 10);
    }

    void expiryIsTakenBackAfterClockWasFast()
    {
        Table table;
        table.startChanges(5, 100);
        table.apply(recordOf("a", 1, 200));
        table.apply(recordOf("b", 2, 300));
        table.apply(recordOf("c", 3, 400));
        table.tellExpired(1000, 10);
        table.apply(recordOf("late", 4, 350));
        ChangeCursor cursor{table.changes().lastSeq()};
        const auto toldAt = [&](qint64 wallMs, int max) {
            table.tellExpired(wallMs, max);
            QByteArrayList keys;
            for (const Seen &each : readAll(table.changes(), cursor))
                keys.append((each.kind == ChangeKind::Put ? "put:" : "expire:") + each.key);
            return keys.join(' ');
        };
        QCOMPARE(toldAt(250, 1), "put:c");
        QCOMPARE(toldAt(250, 10), "put:b");
        QCOMPARE(toldAt(250, 10), "");
        // Each expires again, at its own time.
        QCOMPARE(toldAt(500, 10), "expire:b expire:late expire:c");
    }
};

QTEST_GUILESS_MAIN(TestChangeRing)
#include "tst_change_ring.moc"
