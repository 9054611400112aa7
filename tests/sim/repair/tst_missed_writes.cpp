// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"
#include "tests/sim/support/split_cluster.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// A cluster of three nodes that shows their hints and counts the pushed records.
struct HintingCluster : SimCluster
{
    qint64 recordsPushed = 0;

    explicit HintingCluster(quint64 seed)
        : SimCluster(seed)
    {
        onSend([this](const Message &message) {
            if (const auto *push = std::get_if<Push>(&message))
                recordsPushed += static_cast<qint64>(push->records.size());
            return qint64{0};
        });
    }
    void fill(int keys)
    {
        QVERIFY(form(3));
        for (int i = 0; i < keys; ++i) {
            put(i % 3, keyOf(i), "\"old\"");
            if (i % 50 == 0)
                run(10);
        }
        run(15'000);
        QVERIFY(recordsAgree());
    }
    void resetCounts()
    {
        resetSent();
        recordsPushed = 0;
    }
    /// Returns how many keys \a node keeps as hints for \a member.
    [[nodiscard]] qint64 hints(int node, int member) const
    {
        return memberSeenBy(*this, node, idOf(member)).hintsPending;
    }
    [[nodiscard]] bool areHintsDropped(int node, int member) const
    {
        return memberSeenBy(*this, node, idOf(member)).areHintsDropped;
    }
    /// Writes new values, deletes keys, and writes some of the deleted keys again.
    void writeMany(const std::vector<int> &coordinators)
    {
        const auto by = [&](int i) {
            return coordinators[static_cast<size_t>(i) % coordinators.size()];
        };
        for (int i = 0; i < 200; ++i) {
            put(by(i), keyOf(i), "\"new\"");
            put(by(i), "extra" + keyOf(i), "1");
            remove(by(i), keyOf(200 + i));
            remove(by(i), keyOf(400 + i));
            run(5);
            put(by(i + 1), keyOf(400 + i), "\"again\"");
        }
        run(500);
    }
};

} // namespace

/// A member that was away gets the writes that it missed, by hinted handoff or by an anti-entropy
/// session.
class TestMissedWrites : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void restartedNodeGetsHintedWrites();
    void isolatedNodeGetsHintedWrites();
    void bothSidesOfCutExchangeMissedWrites();
    void returningNodeDialsAllWithoutGossip();
    void allLinksFollowTheFirstOne();
    void listOfPeerResetsWatches();
    void writerIsCurrentDuringItsOwnReplay();
    void restartedNodeWithFullDiskGivesItsWrites();
    void fullDiskGetsFewValuesAgain();
    void failingDiskFetchesSeldom();
    void pushesOnDeadLinkBecomeHints();
    void comparisonRepairsWritesWithoutHints();
    void interruptedReplayContinues();
    void forgottenMemberHasNoHints();
};

/// Hints are enough: no anti-entropy session has to look for differences.
void TestMissedWrites::restartedNodeGetsHintedWrites()
{
    for (quint64 seed = 1; seed <= 10; ++seed) {
        HintingCluster cluster(seed);
        cluster.fill(600);
        cluster.crash(2);
        cluster.run(5000);
        cluster.writeMany({0});
        QCOMPARE(cluster.hints(0, 2), 800);
        QVERIFY(!cluster.areHintsDropped(0, 2));
        QCOMPARE(cluster.hints(1, 2), 0); // Only the coordinator keeps hints.
        cluster.run(20'000);
        cluster.resetCounts();
        // Without this cut, the returning node could fetch everything from node 1.
        cluster.setCutBothWays(1, 2, true);
        cluster.start(2);
        QVERIFY(converges(cluster, 8000));
        cluster.healAll();
        cluster.run(20'000);
        QVERIFY(cluster.sent<RootsRequest>() > 0);
        QCOMPARE(cluster.sent<LeavesRequest>(), 0);
        QCOMPARE(cluster.sent<StampsRequest>(), 0);
        QCOMPARE(cluster.recordsPushed, 800);
        QCOMPARE(cluster.hints(0, 2), 0);
        QCOMPARE(valueOn(cluster, 2, keyOf(0)), "\"new\"");
        QCOMPARE(valueOn(cluster, 2, keyOf(200)), "(deleted)");
        QCOMPARE(valueOn(cluster, 2, keyOf(400)), "\"again\"");
    }
}

void TestMissedWrites::isolatedNodeGetsHintedWrites()
{
    for (quint64 seed = 1; seed <= 10; ++seed) {
        HintingCluster cluster(seed);
        cluster.fill(600);
        isolate(cluster, 2);
        cluster.run(20'000);
        cluster.writeMany({0});
        cluster.run(20'000);
        cluster.resetCounts();
        cluster.setCutBothWays(2, 0, false);
        QVERIFY(cluster.runUntil(10'000, [&] { return cluster.recordsAgree(); }));
        cluster.healAll();
        cluster.run(20'000);
        QVERIFY(cluster.membershipsAgree());
        QVERIFY(cluster.sent<RootsRequest>() > 0);
        QCOMPARE(cluster.sent<StampsRequest>(), 0);
        QCOMPARE(valueOn(cluster, 2, keyOf(200)), "(deleted)");
        QCOMPARE(valueOn(cluster, 2, keyOf(400)), "\"again\"");
    }
}

void TestMissedWrites::bothSidesOfCutExchangeMissedWrites()
{
    for (quint64 seed = 1; seed <= 10; ++seed) {
        HintingCluster cluster(seed);
        cluster.fill(600);
        isolate(cluster, 2);
        cluster.run(20'000);
        cluster.writeMany({0, 1, 2});
        for (int node = 0; node < 2; ++node)
            QVERIFY(cluster.hints(2, node) > 0);
        cluster.healAll();
        QVERIFY(converges(cluster, 10'000));
        QVERIFY(cluster.runUntil(10'000, [&] {
            qint64 left = 0;
            for (int one = 0; one < 3; ++one) {
                for (int other = 0; other < 3; ++other)
                    left += cluster.hints(one, other);
            }
            return left == 0;
        }));
    }
}

/// Gossip about the return would cause the dials too, so it comes late here.
void TestMissedWrites::returningNodeDialsAllWithoutGossip()
{
    int quick = 0;
    for (quint64 seed = 1; seed <= 40; ++seed) {
        SimCluster cluster(seed);
        QVERIFY(cluster.form(5));
        isolate(cluster, 4);
        cluster.run(60'000);
        bool hasLink = false;
        cluster.setDelay([&hasLink](int from, int to, const Message &message) {
            hasLink |= from == 4 && std::holds_alternative<Heartbeat>(message);
            return hasLink && from != 4 && to != 4 ? 600 : 0;
        });
        cluster.healAll();
        QVERIFY(cluster.runUntil(30'000, [&] { return hasLink; }));
        quick += cluster.runUntil(500, [&] { return cluster.isLinkedWithAll(4); }) ? 1 : 0;
    }
    QCOMPARE_GE(quick, 30); // Measured: 35, and 24 with the usual pauses between dials.
}

/// The first link has to make both returning nodes dial.
void TestMissedWrites::allLinksFollowTheFirstOne()
{
    int quick = 0;
    for (quint64 seed = 1; seed <= 40; ++seed) {
        SimCluster cluster(seed);
        QVERIFY(cluster.form(5));
        isolate(cluster, 3);
        isolate(cluster, 4);
        cluster.setCutBothWays(3, 4, false);
        cluster.run(30'000);
        bool hasLink = false;
        cluster.setDelay([&hasLink](int from, int to, const Message &message) {
            hasLink |= from >= 3 && to < 3 && std::holds_alternative<Heartbeat>(message);
            return 0;
        });
        cluster.healAll();
        QVERIFY(cluster.runUntil(30'000, [&] { return hasLink; }));
        const auto hasAll = [&] {
            return cluster.isLinkedWithAll(3) && cluster.isLinkedWithAll(4);
        };
        quick += cluster.runUntil(800, hasAll) ? 1 : 0;
    }
    QCOMPARE_GE(quick, 22); // A dial that began during the cut has to time out first.
}

/// The peers list for node 0, and may lack keys for which its watches have had their events.
void TestMissedWrites::listOfPeerResetsWatches()
{
    split::Split cluster;
    QVERIFY(cluster.begin(4));
    cluster.run(5000);
    QVERIFY(cluster.pageAt(0, {.limit = 1000}).page);
    cluster.setSyncMs(0, 5000);
    QVERIFY(cluster.fill(100, "v", 1) > 0);
    QVERIFY(cluster.runUntil(3000, [&] { return cluster.view(0).isBehind; }));
    QVERIFY(cluster.pageAt(0, {.limit = 1000}).page);
    QCOMPARE(cluster.view(0).watchResets, 0U); // The next list would be no better.
    cluster.setSyncMs(0, 0);
    cluster.run(15'000);
    QCOMPARE(cluster.view(0).watchResets, 1U);
}

/// The writer has to compare for its lease. It must not wait for its slow replay first.
void TestMissedWrites::writerIsCurrentDuringItsOwnReplay()
{
    HintingCluster cluster(9);
    QVERIFY(cluster.form(3));
    cluster.crash(2);
    isolate(cluster, 1);
    cluster.run(30'000);
    for (int i = 0; i < 2000; ++i)
        cluster.put(0, keyOf(i), "1", kDefaultWriteConcern);
    cluster.run(1000);
    cluster.setDelay([](int from, int, const Message &message) {
        return from == 0 && std::holds_alternative<Push>(message) ? 1000 : 0;
    });
    isolate(cluster, 1, false);
    QVERIFY(cluster.runUntil(30'000, [&] { return cluster.isLinkedWithAll(0); }));
    QVERIFY(cluster.runUntil(1500, [&] { return !cluster.view(0).isBehind; }));
    QVERIFY(cluster.hints(0, 1) > 0);
    QVERIFY(cluster.runUntil(60'000, [&] { return cluster.records(1).recordCount() == 2000; }));
}

/// Its hints are gone.
void TestMissedWrites::restartedNodeWithFullDiskGivesItsWrites()
{
    constexpr int kKeys = 2000;
    HintingCluster cluster(1);
    cluster.fill(10);
    isolate(cluster, 2);
    cluster.run(10'000);
    for (int i = 0; i < kKeys; ++i) {
        cluster.put(0, "majority" + keyOf(i), "1");
        cluster.put(2, "minority" + keyOf(i), "1");
        cluster.run(1);
    }
    cluster.run(500);
    cluster.crash(2);
    cluster.keepSpaceForState(2);
    cluster.setDiskFull(2, true);
    cluster.healAll();
    cluster.resetCounts();
    cluster.start(2);
    const auto hasAll = [&](int node) {
        return cluster.records(node).recordCount() == 10 + 2 * kKeys;
    };
    QVERIFY(cluster.runUntil(20'000, [&] { return hasAll(0) && hasAll(1); }));
    QVERIFY(cluster.view(2).isBehind && !cluster.view(2).takesWrites());
    // An anti-entropy session stops fetching after the first records that the disk refuses.
    QCOMPARE_LT(cluster.sent<FetchRequest>(), kPartitionCount);
    cluster.setDiskFull(2, false);
    QVERIFY(converges(cluster, 30'000));
}

void TestMissedWrites::fullDiskGetsFewValuesAgain()
{
    constexpr int kKeys = 2000;
    HintingCluster cluster(1);
    cluster.fill(10);
    const auto putAll = [&](const QByteArray &value) {
        for (int i = 0; i < kKeys; ++i) {
            cluster.put(0, keyOf(i), value);
            cluster.run(1);
        }
        cluster.run(30'000);
    };
    putAll("1");
    cluster.keepSpaceForState(2);
    cluster.setDiskFull(2, true);
    putAll("2");
    qint64 values = 0;
    cluster.onSend([&](const Message &message) {
        if (const auto *push = std::get_if<Push>(&message))
            values += std::ssize(push->records);
        if (const auto *reply = std::get_if<FetchReply>(&message))
            values += std::ssize(reply->records);
        return qint64{0};
    });
    cluster.run(60'000);
    QCOMPARE_LT(values, 5 * kKeys); // About 18 anti-entropy sessions have run.
    cluster.setDiskFull(2, false);
    QVERIFY(converges(cluster, 30'000));
}

void TestMissedWrites::failingDiskFetchesSeldom()
{
    HintingCluster cluster(1);
    cluster.fill(10);
    cluster.setDiskBroken(2, true);
    for (int i = 0; i < 2000; ++i) {
        cluster.put(0, keyOf(i), "1");
        cluster.run(1);
    }
    cluster.run(30'000);
    int comparisons = 0;
    cluster.onSend([&](const Message &message) {
        comparisons += std::holds_alternative<RootsRequest>(message) ? 1 : 0;
        return qint64{0};
    });
    cluster.run(60'000);
    QCOMPARE_LT(comparisons, 40); // Of all three nodes.
    cluster.setDiskBroken(2, false);
    QVERIFY(converges(cluster, 15'000));
}

/// Pushes are lost until the node notices that the link has failed.
void TestMissedWrites::pushesOnDeadLinkBecomeHints()
{
    HintingCluster cluster(20);
    cluster.fill(100);
    cluster.powerOff(2);
    cluster.resetCounts();
    for (int i = 0; i < 50; ++i)
        cluster.put(0, "lost" + keyOf(i), "1");
    cluster.run(30'000);
    QCOMPARE(cluster.stateSeenBy(0, 2), MemberState::Down);
    QCOMPARE(cluster.hints(0, 2), 50);
}

void TestMissedWrites::comparisonRepairsWritesWithoutHints()
{
    HintingCluster cluster(30);
    cluster.fill(100);
    cluster.crash(2);
    cluster.run(5000);
    const int count = 15'000; // Keys of 1 KiB: more than the 16 MiB for hints.
    for (int i = 0; i < count; ++i) {
        cluster.put(0, keyOf(i).rightJustified(1024, 'x'), "1");
        if (i % 500 == 0)
            cluster.run(20);
    }
    cluster.run(2000);
    QVERIFY(cluster.areHintsDropped(0, 2));
    QVERIFY(cluster.hints(0, 2) < count);
    const qint64 dropped = cluster.view(0).counts.hints.dropped;
    QCOMPARE(dropped, count - cluster.hints(0, 2));
    cluster.start(2);
    QVERIFY(converges(cluster, 60'000));
    QVERIFY(cluster.runUntil(20'000, [&] { return cluster.hints(0, 2) == 0; }));
    QVERIFY(cluster.runUntil(20'000, [&] { return !cluster.areHintsDropped(0, 2); }));
}

void TestMissedWrites::interruptedReplayContinues()
{
    HintingCluster cluster(40);
    cluster.fill(100);
    isolate(cluster, 2);
    cluster.run(20'000);
    const int count = 200;
    const QByteArray value = '"' + QByteArray(100'000, 'v') + '"'; // Three values fill a batch.
    for (int i = 0; i < count; ++i)
        cluster.put(0, "large" + keyOf(i), value);
    cluster.run(2000);
    QCOMPARE(cluster.hints(0, 2), qint64{count});
    cluster.resetCounts();
    cluster.setCutBothWays(2, 0, false);
    QVERIFY(cluster.runUntil(40'000, [&] { return cluster.hints(0, 2) < count / 2; }));
    cluster.setCutBothWays(2, 0, true);
    const qint64 left = cluster.hints(0, 2);
    QVERIFY(left > 0);
    cluster.run(30'000); // Both nodes close the link in this time.
    QVERIFY(cluster.hints(0, 2) >= left - 3);
    cluster.setCutBothWays(2, 0, false); // Node 1 would push the same records in its comparison.
    QVERIFY(cluster.runUntil(40'000,
                             [&] { return cluster.hints(0, 2) == 0 && cluster.recordsAgree(); }));
    // At most one batch is sent twice.
    QCOMPARE_LE(cluster.recordsPushed, count + 3);
}

void TestMissedWrites::forgottenMemberHasNoHints()
{
    HintingCluster cluster(50);
    cluster.fill(100);
    cluster.crash(2);
    cluster.run(10'000);
    cluster.put(0, "missed", "1");
    cluster.run(100);
    QCOMPARE(cluster.hints(0, 2), 1);
    QCOMPARE(forget(cluster, 0, cluster.idOf(2)).status, OperatorStatus::Done);
    cluster.put(0, "later", "1");
    cluster.run(1000);
    QCOMPARE(cluster.hints(0, 2), 0);
}

QTEST_APPLESS_MAIN(TestMissedWrites)
#include "tst_missed_writes.moc"
