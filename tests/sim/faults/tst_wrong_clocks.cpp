// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/real_wire.h"
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr qint64 kAheadMs = 7'200'000;

/// Three members whose clocks agree.
struct Three : SimCluster
{
    Three()
        : SimCluster(1)
    {
        useRealWire(*this);
    }
    bool begin() { return form(3) && (run(1000), true); }
    WriteStatus writeAt(int node) { return statusOf(*this, put(node, "k", "v")); }
    /// Returns by how many whole minutes the time for expiries at \a node is ahead of node 0's
    /// clock.
    [[nodiscard]] qint64 minutesAhead(int node) const
    {
        return (wallMs(node) + view(node).clock.correctionMs - wallMs(0)) / 60'000;
    }
};

} // namespace

/// One clock is wrong, and another fault comes on top.
class TestWrongClocks : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void nodeRefusesWritesAfterItIsCutOff()
    {
        Three cluster;
        QVERIFY(cluster.begin());
        cluster.setWallOffset(1, kAheadMs);
        cluster.run(1000);
        isolate(cluster, 1);
        cluster.run(60'000);
        QCOMPARE(cluster.writeAt(1), WriteStatus::ClockOff);
        QVERIFY(cluster.view(1).writeRefusal()->text.contains(
            "ahead of those of the members that it heard last"));
        cluster.setWallOffset(1, 0);
        QCOMPARE(cluster.writeAt(1), WriteStatus::Done);
    }

    void healthyNodeGoesOnWhenTheThirdStops()
    {
        Three cluster;
        QVERIFY(cluster.begin());
        cluster.setWallOffset(1, kAheadMs);
        cluster.run(1000);
        cluster.crash(2);
        cluster.run(10'000);
        QVERIFY(succeeds(cluster, cluster.put(0, "k", "v", kQuorum)));
        QCOMPARE(cluster.writeAt(1), WriteStatus::ClockOff);
    }

    void oneOfTwoFollowsTheClockThatWasConfirmed_data()
    {
        QTest::addColumn<bool>("restarts");
        QTest::newRow("the clock is set") << false;
        QTest::newRow("the node restarts") << true;
    }

    void oneOfTwoFollowsTheClockThatWasConfirmed()
    {
        QFETCH(const bool, restarts);
        Three cluster;
        QVERIFY(cluster.begin());
        cluster.crash(2);
        cluster.run(10'000);
        if (restarts)
            cluster.crash(1);
        cluster.setWallOffset(1, kAheadMs);
        if (restarts)
            cluster.start(1);
        QVERIFY(becomesReady(cluster, 1));
        cluster.run(100);
        QCOMPARE(cluster.minutesAhead(1), 0);
        QCOMPARE(cluster.writeAt(1), WriteStatus::ClockOff);
        cluster.run(1000);
        QCOMPARE(cluster.minutesAhead(0), 0);
        QCOMPARE(cluster.writeAt(0), WriteStatus::Done);
    }

    void bothRefuseIfNoClockWasConfirmed()
    {
        Three cluster;
        QVERIFY(cluster.begin());
        cluster.crashAll();
        cluster.setWallOffset(1, kAheadMs);
        cluster.start(0);
        cluster.start(1);
        QVERIFY(becomesReady(cluster, 0) && becomesReady(cluster, 1));
        for (const int node : {0, 1})
            QCOMPARE(cluster.writeAt(node), WriteStatus::ClockOff);
    }

    void smallStepsChangeNoVerdict()
    {
        Three cluster;
        QVERIFY(cluster.begin());
        cluster.setWallOffset(1, kAheadMs);
        cluster.run(1000);
        cluster.crash(2);
        cluster.setWallOffset(0, 3000);
        cluster.run(10'000);
        QVERIFY(cluster.view(0).writeRefusal() == nullptr);
        isolate(cluster, 1);
        cluster.run(60'000);
        cluster.setWallOffset(1, kAheadMs + 3000);
        cluster.run(1000);
        QCOMPARE(cluster.writeAt(1), WriteStatus::ClockOff);
        QCOMPARE(cluster.minutesAhead(1), 0);
    }

    void twoWrongClocksOfFourDoNotTakeOver()
    {
        Three cluster;
        QVERIFY(cluster.form(4));
        cluster.run(1000);
        for (const int node : {2, 3}) {
            cluster.setWallOffset(node, kAheadMs);
            cluster.run(2000);
        }
        cluster.crash(1);
        cluster.run(10'000);
        QVERIFY(cluster.view(0).writeRefusal() == nullptr);
        for (const int node : {0, 2, 3})
            QCOMPARE(cluster.minutesAhead(node), 0);
        for (const int node : {2, 3})
            QCOMPARE(cluster.writeAt(node), WriteStatus::ClockOff);
    }

    void restartedNodeSidesWithTheConfirmedClock()
    {
        Three cluster;
        QVERIFY(cluster.form(6));
        cluster.run(1000);
        for (const int node : {3, 4, 5}) {
            cluster.setWallOffset(node, kAheadMs);
            cluster.run(2000);
        }
        cluster.crash(1);
        cluster.crash(2);
        cluster.start(1);
        cluster.run(10'000);
        QCOMPARE(cluster.minutesAhead(1), 0);
        QVERIFY(cluster.view(1).writeRefusal() == nullptr);
    }

    void singleNodeGoesOnWhenWrongClockJoins()
    {
        Three cluster;
        cluster.setPurgeDelay(20'000);
        QVERIFY(cluster.form(1));
        cluster.run(21'000);
        cluster.addNode({0});
        cluster.setWallOffset(1, kAheadMs);
        cluster.start(1);
        QVERIFY(becomesReady(cluster, 1));
        cluster.run(1000);
        QCOMPARE(cluster.writeAt(0), WriteStatus::Done);
        QCOMPARE(cluster.writeAt(1), WriteStatus::ClockOff);
        QCOMPARE(cluster.minutesAhead(1), 0);
    }

    /// Clients compute ages from these dates and the time of the majority.
    void datesOfMembersFollowTheMajority()
    {
        Three cluster;
        QVERIFY(cluster.begin());
        cluster.setWallOffset(1, -kAheadMs);
        cluster.run(40'000);
        for (const MemberView &member : cluster.view(1).members) {
            QCOMPARE((cluster.wallMs(0) - member.sinceMs) / 600'000, 0);
            QVERIFY(member.isSelf || cluster.wallMs(0) - member.comparedMs < 600'000);
        }
    }

    void majorityBeatsAConfirmedClock()
    {
        Three cluster;
        QVERIFY(cluster.begin());
        for (const int node : {0, 1}) { // All clocks were wrong, and are set in turn.
            cluster.setWallOffset(node, kAheadMs);
            cluster.run(2000);
        }
        QCOMPARE(cluster.writeAt(2), WriteStatus::ClockOff);
        cluster.crash(1);
        cluster.run(2000);
        QCOMPARE(cluster.writeAt(0), WriteStatus::Done);
        QCOMPARE(cluster.writeAt(2), WriteStatus::ClockOff);
    }
};

QTEST_APPLESS_MAIN(TestWrongClocks)
#include "tst_wrong_clocks.moc"
