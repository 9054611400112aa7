// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Three nodes with their leases.
struct Leased : SimCluster
{
    explicit Leased(quint64 seed = 1)
        : SimCluster(seed)
    {
        publishViews();
    }

    [[nodiscard]] bool begin(int nodes = 3) { return form(nodes) && regainsLeases(); }
    [[nodiscard]] bool regainsLeases(qint64 maxMs = 5000)
    {
        return runUntil(maxMs, [this] {
            for (int node = 0; node < count(); ++node) {
                if (isRunning(node) && !readsAlone(node, "k"))
                    return false;
            }
            return true;
        });
    }
    WriteOutcome store(int node, const QByteArray &value, int timeoutMs = 3000)
    {
        const qint64 beganMs = nowMs();
        const WriteRequest request{
            .key = "k", .value = value, .concern = kDefaultWriteConcern, .timeoutMs = timeoutMs};
        const WriteOutcome outcome = outcomeAtOnce(*this, write(node, request));
        tookMs = nowMs() - beganMs;
        return outcome;
    }
    ReadOutcome load(int node) { return readOutcomeOf(*this, plainRead(node, "k")); }
    ListingOutcome listed(int node)
    {
        const size_t listing = plainList(node, "k");
        runUntil(5000, [&] { return listingResult(listing).isAnswered; });
        return listingResult(listing).outcome;
    }
    /// Keeps the messages that bring records from \a node.
    void starve(int node)
    {
        setDelay([node](int, int to, const Message &message) {
            const bool isLost = to == node && (std::holds_alternative<Push>(message) ||
                                               std::holds_alternative<LeavesReply>(message));
            return isLost ? std::nullopt : std::optional(0);
        });
    }

    qint64 tookMs = 0; ///< Of the last store().
};

using LeaseFault = std::function<void(Leased &)>;

} // namespace

/// Tests the rules of docs/decisions/0038-leases.md one by one. tst_plain_reads mixes the faults.
class TestLeases : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void healthyVotersAlwaysReadAlone()
    {
        Leased cluster;
        QVERIFY(cluster.begin());
        for (int i = 0; i < 2000; ++i) {
            QCOMPARE(cluster.store(i % 3, QByteArray::number(i)).acked, 3);
            QVERIFY(cluster.regainsLeases(0));
        }
    }

    void failingMemberStallsOneWrite_data()
    {
        QTest::addColumn<LeaseFault>("fault");
        QTest::addColumn<int>("stallMsMax");
        const auto row = [](const char *name, const LeaseFault &fault, int stallMsMax = 1200) {
            QTest::newRow(name) << fault << stallMsMax;
        };
        row("crash", [](Leased &cluster) { cluster.crash(2); });
        row("power cut", [](Leased &cluster) { cluster.powerOff(2); });
        row("pause", [](Leased &cluster) { cluster.setPaused(2, true); });
        row("one link", [](Leased &cluster) { cluster.setCutBothWays(0, 2, true); });
        row("full disk", [](Leased &cluster) { cluster.setDiskFull(2, true); });
        row("slow disk", [](Leased &cluster) { cluster.setSyncMs(2, 5000); });
        const auto stop = [](Leased &cluster) {
            cluster.beginStop(2);
            cluster.run(10);
            cluster.crash(2);
            cluster.run(2000);
        };
        row("clean stop", stop, 30);
    }

    void failingMemberStallsOneWrite()
    {
        QFETCH(const LeaseFault, fault);
        QFETCH(const int, stallMsMax);
        for (quint64 seed = 1; seed <= 10; ++seed) {
            Leased cluster(seed);
            QVERIFY(cluster.begin());
            cluster.run(1000 + cluster.randomBelow(200));
            fault(cluster);
            for (int i = 0; i < 100; ++i) {
                QCOMPARE(cluster.store(0, QByteArray::number(i)).acked, 2);
                QCOMPARE_LE(cluster.tookMs, i == 0 ? stallMsMax : 30);
                QVERIFY(!cluster.readsAlone(2, "k") && cluster.readsAlone(1, "k"));
                cluster.run(100);
            }
        }
    }

    void equallySlowDisksMakeNobodyLate()
    {
        Leased cluster;
        QVERIFY(cluster.begin());
        for (int node = 0; node < 3; ++node)
            cluster.setSyncMs(node, 600);
        for (int i = 0; i < 10; ++i) {
            QCOMPARE(cluster.store(0, "v").acked, 3);
            QVERIFY(cluster.regainsLeases(0));
        }
    }

    void writesWithShortTimeoutExcludeMemberToo()
    {
        Leased cluster;
        QVERIFY(cluster.begin());
        cluster.starve(2);
        QCOMPARE(cluster.store(0, "1", 50).acked, 1); // Two have it, but node 2 has a lease.
        cluster.run(1000);
        QCOMPARE(cluster.store(0, "2", 50).acked, 2);
    }

    void memberWithoutLeaseAsksMajority()
    {
        Leased cluster;
        QVERIFY(cluster.begin());
        cluster.starve(2);
        QCOMPARE(cluster.store(0, "1").acked, 2);
        const ReadOutcome read = cluster.load(2);
        QVERIFY(read.record && !read.isStale);
        const ListingOutcome list = cluster.listed(2);
        QVERIFY(list.page && list.page->values.size() == 1 && !list.isStale);
    }

    void survivorAnswersAtOnceAndSaysSo()
    {
        Leased cluster;
        QVERIFY(cluster.begin(2));
        QCOMPARE(cluster.store(0, "1").acked, 2);
        cluster.powerOff(1);
        QCOMPARE(cluster.store(0, "2").acked, 1);
        QCOMPARE_LE(cluster.tookMs, 1200);
        QCOMPARE(cluster.store(0, "3").acked, 1);
        QCOMPARE_LE(cluster.tookMs, 30);
        const qint64 beganMs = cluster.nowMs();
        const ReadOutcome read = cluster.load(0);
        QVERIFY(read.isStale && read.record->value == "3");
        const ListingOutcome list = cluster.listed(0);
        QVERIFY(list.isStale && list.page->values.size() == 1);
        QCOMPARE_LE(cluster.nowMs() - beganMs, 100);
    }

    void grantsCountOnlyAfterComparison_data()
    {
        QTest::addColumn<bool>("hasNewLinks");
        QTest::newRow("after an exclusion") << false;
        QTest::newRow("on new links") << true;
    }

    /// The writer restarts and loses its hints, so nobody calls node 2 late any more.
    void grantsCountOnlyAfterComparison()
    {
        QFETCH(const bool, hasNewLinks);
        Leased cluster;
        QVERIFY(cluster.begin());
        cluster.starve(2);
        isolate(cluster, 2, hasNewLinks);
        cluster.run(hasNewLinks ? 10'000 : 0);
        QCOMPARE(cluster.store(0, "1").acked, 2);
        cluster.crash(0);
        cluster.run(2000);
        cluster.healAll();
        QVERIFY(!cluster.runUntil(20'000, [&] { return cluster.readsAlone(2, "k"); }));
        cluster.setDelay({});
        QVERIFY(cluster.regainsLeases(15'000));
        QCOMPARE(valueOn(cluster, 2, "k"), "1");
    }

    /// Node 1 has given node 2 a grant, and forgets that in a quick restart.
    void restartedVoterKeepsToItsGrants()
    {
        // The grant must be fresh, so the restart comes at each point between two renewals.
        for (int offsetMs = 0; offsetMs < 200; offsetMs += 20) {
            Leased cluster;
            QVERIFY(cluster.begin());
            cluster.setCutBothWays(0, 2, true);
            cluster.run(10'000 + offsetMs);
            QVERIFY(cluster.readsAlone(2, "k"));
            isolate(cluster, 2);
            cluster.crash(1);
            cluster.start(1);
            QVERIFY(cluster.runUntil(300, [&] { return cluster.aliveSeenBy(1).size() > 1; }));
            // Node 0 has given no grant, so only the grant of node 1 is in the way.
            while (cluster.store(0, "1").acked < 2)
                cluster.run(10);
            QVERIFY(!cluster.readsAlone(2, "k"));
        }
    }

    /// Node 2 hears nothing of the first write, whose clock is far ahead.
    void writeWithoutLeaseBeatsEarlierWrites()
    {
        Leased cluster;
        QVERIFY(cluster.begin());
        cluster.setDelay([](int, int to, const Message &message) {
            const bool isLost = to == 2 && (std::holds_alternative<Push>(message) ||
                                            std::holds_alternative<Heartbeat>(message) ||
                                            std::holds_alternative<RootsReply>(message));
            return isLost ? std::nullopt : std::optional(0);
        });
        cluster.setWallOffset(0, 30'000);
        const WriteOutcome first = cluster.store(0, "1");
        const WriteOutcome second = cluster.store(2, "2");
        QVERIFY(first.acked == 2 && second.acked == 3);
        QVERIFY(second.version > first.version);
    }

    void writeWithoutClocksNamesNoMajority()
    {
        Leased cluster;
        QVERIFY(cluster.begin());
        cluster.setDelay([](int, int to, const Message &message) {
            const bool isLost =
                to == 2 && (std::holds_alternative<Push>(message) || isAnswer(message));
            return isLost ? std::nullopt : std::optional(0);
        });
        QCOMPARE(cluster.store(0, "1").acked, 2);
        const WriteOutcome outcome = cluster.store(2, "2");
        QVERIFY(outcome.status == WriteStatus::Done && outcome.acked == 1);
    }

    void stoppingNodeEndsItsLeaseFirst()
    {
        Leased cluster;
        QVERIFY(cluster.begin());
        cluster.beginStop(2);
        QVERIFY(!cluster.readsAlone(2, "k"));
    }

    /// A satellite link has this round trip. It is too long for a lease.
    void farMemberAnswersWithoutMark()
    {
        Leased cluster;
        QVERIFY(cluster.begin());
        cluster.setDelay(
            [](int from, int to, const Message &) { return from * to == 0 ? 340 : 0; });
        cluster.run(3000);
        for (int i = 0; i < 5; ++i) {
            QCOMPARE_GE(cluster.store(i % 3, QByteArray::number(i)).acked, 2);
            QVERIFY(!cluster.readsAlone(0, "k"));
            const ReadOutcome read = cluster.load(0);
            QVERIFY(!read.isStale && read.record->value == QByteArray::number(i));
            QVERIFY(cluster.waitsForWrites(0) && !cluster.listed(0).isStale);
        }
    }
};

QTEST_APPLESS_MAIN(TestLeases)
#include "tst_leases.moc"
