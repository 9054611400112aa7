// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/split_cluster.h"

#include <QTest>

using namespace dynakv::sim;
using namespace dynakv::sim::split;

/// Partitions go where memory and disk have space for them.
class TestSpace : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void learnerWithFullDiskIsWithdrawn()
    {
        Move move;
        QVERIFY(move.begin());
        move.setDiskFull(move.incoming, true);
        QVERIFY(succeeds(move, move.put(move.staying, move.key, "new", kAll)));
        move.run(3000);
        QCOMPARE(move.view(0).placement.moving, 0);
        move.setDiskFull(move.incoming, false);
        move.lastStep += 10;
        QVERIFY(becomesBalanced(move, 40'000));
    }

    /// A regular anti-entropy session with that member can be minutes away in a large cluster.
    void memberIsNotBehindAfterItHasSpaceAgain()
    {
        Split cluster;
        QVERIFY(cluster.begin(10));
        cluster.run(120'000);
        fillDisks(cluster, {9});
        for (int i = 0; i < 200; ++i)
            cluster.put(i % 9, keyOf(i), "v", kDefaultWriteConcern);
        cluster.run(500);
        fillDisks(cluster, {});
        cluster.run(15'000);
        for (int node = 0; node < 9; ++node) {
            const MemberView member = memberSeenBy(cluster, node, cluster.idOf(9));
            QCOMPARE(member.problems.empty() ? QByteArray() : member.problems[0].text, "");
        }
    }

    void placesFollowMemoryAndZones()
    {
        Split cluster;
        for (int node = 0; node < 6; ++node) {
            cluster.addNode(node == 0 ? std::vector<int>() : std::vector{0});
            cluster.setMemoryMax(node, node < 3 ? 1'000'000 : 3'000'000);
            cluster.setZone(node, "zone" + QByteArray::number(node % 3));
        }
        cluster.startAll();
        cluster.run(30'000);
        QVERIFY(cluster.isConverged());
        for (int node = 0; node < 6; ++node)
            QVERIFY(std::abs(cluster.placesOf(node) - (node < 3 ? 64 : 192)) <= 1);
        for (const Group &group : cluster.view(0).placement.groups) {
            for (int zone = 0; zone < 3; ++zone)
                QVERIFY(group.isVoter(cluster.idOf(zone)) != group.isVoter(cluster.idOf(zone + 3)));
        }
        cluster.crash(5);
        cluster.run(10'000);
        QCOMPARE(std::ranges::count(cluster.view(0).members, "zone2", &MemberView::zone), 2);
    }

    void fullMemberStopsOnlyItsPartitions()
    {
        constexpr qint64 kLimit = 200'000;
        Split cluster;
        QVERIFY(cluster.begin(8, kLimit));
        const PlacementView::Capacity empty = cluster.view(0).placement.capacity.value();
        QCOMPARE(empty.maxBytes, kLimit * 95 / 100 * 8 / 3);
        QVERIFY(empty.survivesLoss);

        const int full = cluster.having(Role::Reader, "big").front();
        cluster.storeLocally(
            full, {.key = "big", .version = {1, 1}, .value = QByteArray(kLimit * 96 / 100, 'x')});
        cluster.setDelay([](int, int, const Message &message) {
            return std::holds_alternative<RootsRequest>(message) ? std::nullopt : std::optional(0);
        });
        cluster.run(2000);
        const int other = (full + 1) % 8;
        QCOMPARE(cluster.view(other).placement.full, 96);
        QVERIFY(cluster.view(other).takesWrites());
        for (int i = 0; i < 20; ++i) {
            QCOMPARE(statusOf(cluster, cluster.put(other, keyOf(i), "v")),
                     cluster.groupOf(keyOf(i)).isVoter(cluster.idOf(full)) ? WriteStatus::NoSpace
                                                                           : WriteStatus::Done);
        }
    }

    void smallFourthMemberTakesWhatFits()
    {
        Split cluster;
        QVERIFY(cluster.begin(3, 2'000'000));
        QCOMPARE(cluster.fill(1000, QByteArray(1000, 'x')), 1000);
        const int small = cluster.join(500'000);
        cluster.run(30'000);
        QVERIFY(cluster.isConverged());
        QCOMPARE(cluster.placesOf(small), 59);
    }

    void smallThirdMemberTakesWhatFits()
    {
        Split cluster;
        QVERIFY(cluster.begin(2, 2'000'000));
        QCOMPARE(cluster.fill(1000, QByteArray(1000, 'x')), 1000);
        cluster.setMemoryMax(cluster.addNode({0}), 500'000);
        cluster.start(2);
        cluster.run(60'000); // Partitions differ in size, so the first plan may overfill the node.
        QVERIFY(isReady(cluster, 2) && cluster.placesOf(2) > 50);
        QVERIFY(cluster.view(2).ownProblem(ProblemKind::CopiesMissing));
    }

    void lostCopiesWaitForSpace()
    {
        Split cluster;
        QVERIFY(cluster.begin(4, 1'000'000));
        QCOMPARE(cluster.fill(1000, QByteArray(1050, 'x')), 1000);
        cluster.crash(3);
        cluster.run(10'000);
        QCOMPARE(forget(cluster, 0, cluster.idOf(3)).status, OperatorStatus::Done);
        cluster.run(30'000);
        QVERIFY(cluster.isConverged());
        QCOMPARE(cluster.view(0).placement.copiesUp, 2);
        const auto saysSo = [&cluster] {
            return std::ranges::count(memberSeenBy(cluster, 0, cluster.idOf(0)).problems,
                                      ProblemKind::CopiesMissing, &Problem::kind) > 0;
        };
        QVERIFY(saysSo());
        cluster.join(1'000'000);
        cluster.run(30'000);
        QVERIFY(!saysSo());
        QVERIFY(cluster.isConverged());
        QCOMPARE(cluster.recordsInAll(), 3000);
    }

    /// One partition is far larger than the others, which the plan does not know.
    void learnerThatBecomesFullIsWithdrawn()
    {
        Move move;
        move.memoryBytes = 10'000'000;
        QVERIFY(move.begin());
        for (int i = 0; move.records(move.incoming).memoryBytes() < 9'600'000; ++i) {
            const Record record{.key = "big" + QByteArray::number(i),
                                .version = {1, 1},
                                .value = QByteArray(100'000, 'x')};
            if (move.groupOf(record.key).incoming != 0)
                move.storeLocally(move.incoming, record);
        }
        move.setDelay([](int, int, const Message &message) {
            return std::holds_alternative<RootsRequest>(message) ? std::nullopt : std::optional(0);
        });
        move.run(5000);
        QCOMPARE(move.view(0).placement.moving, 0);
        move.setDelay({});
        move.lastStep += 10;
        QVERIFY(move.runUntil(60'000, [&] { return move.isConverged(); }));
        QCOMPARE(move.records(move.incoming).recordCount(), 0);
    }

    void newMachineRelievesOverfullMember()
    {
        Split cluster;
        QVERIFY(cluster.begin(4, 2'000'000));
        isolate(cluster, 3);
        cluster.run(6000);
        for (int i = 0; i < 1000; ++i)
            cluster.put(0, keyOf(i), QByteArray(1000, 'x'));
        // Both sides of the cut have written. Together it is too much for the member.
        cluster.overfill(3);
        cluster.healAll();
        cluster.run(30'000);
        QVERIFY(!cluster.recordsAgree());
        for (int added = 0; added < 3; ++added)
            cluster.join(2'000'000);
        cluster.run(120'000);
        QVERIFY(cluster.isConverged());
        QCOMPARE(cluster.view(0).placement.full, 0);
    }

    void newMachineRelievesMemberThatReturnedToTooMuch()
    {
        Split cluster;
        QVERIFY(cluster.begin(3, 2'000'000));
        cluster.crash(2);
        cluster.run(6000);
        QCOMPARE(cluster.fill(1000, QByteArray(1000, 'x')), 1000);
        cluster.setMemoryMax(2, 500'000);
        cluster.start(2);
        cluster.run(10'000);
        cluster.join(2'000'000);
        QVERIFY(cluster.runUntil(180'000, [&] { return cluster.isConverged(); }));
        QCOMPARE(cluster.recordsInAll(), 3000);
    }

    /// One sync for each of its partitions would take more than a minute.
    void nodeWithSlowDiskLeavesSoon()
    {
        Split cluster;
        QVERIFY(cluster.begin(4));
        QCOMPARE(cluster.fill(1000), 1000);
        cluster.setSyncMs(3, 400);
        QCOMPARE(operatorOutcomeOf(cluster, 3, {OperatorRequest::Kind::Leave}, 30'000).status,
                 OperatorOutcome::Status::Done);
    }

    void nodeThatCannotStoreStaysAndSaysWhy()
    {
        Split cluster;
        QVERIFY(cluster.begin(4));
        QCOMPARE(cluster.fill(), kKeys);
        cluster.setDiskFull(3, true);
        const OperatorOutcome outcome =
            operatorOutcomeOf(cluster, 3, {OperatorRequest::Kind::Leave}, 30'000);
        QCOMPARE(outcome.status, OperatorOutcome::Status::Conflict);
        QVERIFY(outcome.detail.contains("dynakv forget"));
        cluster.crash(3);
        cluster.run(10'000);
        QCOMPARE(cluster.operate(0, {OperatorRequest::Kind::Forget, cluster.idOf(3)}).status,
                 OperatorOutcome::Status::Done);
        QVERIFY(cluster.runUntil(60'000, [&] { return cluster.placesOf(0) == 256; }));
    }

    void roomComesBeforeZones()
    {
        Split cluster;
        QVERIFY(cluster.begin(8, 1'000'000, {"a", "b"}));
        const int lone = cluster.join(1'000'000);
        cluster.run(30'000);
        QCOMPARE(cluster.placesOf(lone), 256);
        for (int i = 0; i < 2000; ++i) {
            cluster.put(0, keyOf(i), QByteArray(1000, 'x'));
            cluster.run(50);
        }
        cluster.run(30'000);
        QVERIFY(cluster.isConverged());
        QVERIFY(cluster.placesOf(lone) < 128);
        QVERIFY(cluster.recordsInAll() > 3 * 1800);
    }

    void smallDisksLimitTheSpace()
    {
        Split cluster;
        QVERIFY(cluster.begin(5, 100'000'000));
        QCOMPARE(cluster.fill(1000, QByteArray(1000, 'x')), 1000);
        for (int node = 0; node < 5; ++node)
            cluster.setDiskSpace(node, 100'000);
        cluster.run(2000);
        const PlacementView::Capacity capacity = cluster.view(0).placement.capacity.value();
        QVERIFY(capacity.maxBytes < 2 * capacity.usedBytes && !capacity.survivesLoss);
        QVERIFY(cluster.operate(0, {OperatorRequest::Kind::Leave}).detail.contains("disk"));
    }

    /// The limit of memory is so large that its per mille say nothing about the data. And the
    /// storage has reported its space only before the move.
    void newMemberFillsAtMost93PercentOfItsDisk()
    {
        constexpr qint64 kMemoryBytes = 10'000'000'000;
        constexpr qint64 kSpaceBytes = 400'000;
        Split cluster;
        QVERIFY(cluster.begin(4, kMemoryBytes));
        QCOMPARE(cluster.fill(4000, QByteArray(1000, 'x')), 4000);
        const int small = cluster.addNode({0});
        cluster.setMemoryMax(small, kMemoryBytes);
        cluster.setDiskSpace(small, kSpaceBytes, 0);
        cluster.start(small);
        cluster.run(30'000);
        const int placesMax = static_cast<int>(kSpaceBytes * 256 / (4000 * 1000) * 93 / 100);
        QCOMPARE_GT(cluster.placesOf(small), placesMax / 2);
        QCOMPARE_LE(cluster.placesOf(small), placesMax);
    }

    void fullDiskGivesPartitionsToMembersWithSpace()
    {
        Split cluster;
        QVERIFY(cluster.begin(4, 100'000'000));
        QCOMPARE(cluster.fill(1000, QByteArray(1000, 'x')), 1000);
        const int places = cluster.placesOf(3);
        cluster.keepSpaceForState(3);
        cluster.setDiskSpace(3, 0);
        cluster.setDiskFull(3, true);
        cluster.fill(20); // A write finds that the disk is full.
        QVERIFY(cluster.runUntil(60'000, [&] { return cluster.placesOf(3) < places * 95 / 100; }));
        cluster.setDiskSpace(3, -1);
        cluster.setDiskFull(3, false);
        QVERIFY(becomesBalanced(cluster, 60'000));
        QCOMPARE(cluster.recordsInAll(), 3000);
    }

    void fullDiskDoesNotFillTheOthers()
    {
        Split cluster;
        QVERIFY(cluster.begin(4, 1'000'000));
        QCOMPARE(cluster.fill(1000, QByteArray(950, 'x')), 1000);
        cluster.keepSpaceForState(3);
        cluster.setDiskSpace(3, 0);
        cluster.setDiskFull(3, true);
        cluster.fill(20);
        cluster.run(60'000);
        QCOMPARE(cluster.placesOf(3), 192);
    }

    void roomIsCheckedBeforeDataMoves()
    {
        Split cluster;
        QVERIFY(cluster.begin(4, 1'000'000));
        QCOMPARE(cluster.fill(1000, QByteArray(1000, 'x')), 1000);
        cluster.run(2000);
        const PlacementView::Capacity capacity = cluster.view(0).placement.capacity.value();
        QVERIFY(std::abs(capacity.usedBytes - 1'052'000) < 5000);
        QVERIFY(!capacity.survivesLoss);
        QVERIFY(cluster.operate(0, {OperatorRequest::Kind::Leave}).detail.contains("memory"));
        QVERIFY(cluster.operate(0, settingCopies(4)).detail.contains("memory"));
    }

    void fullDisksOfSomePartitionsAreShown()
    {
        Split cluster;
        QVERIFY(cluster.begin(4, 1'000'000));
        const auto saysSo = [&cluster] {
            cluster.fill(100, "x");
            cluster.run(2000);
            return std::ranges::count(memberSeenBy(cluster, 0, cluster.idOf(0)).problems,
                                      ProblemKind::TooFewDisks, &Problem::kind) > 0;
        };
        cluster.setDiskFull(3, true);
        QVERIFY(!saysSo());
        cluster.setDiskFull(2, true);
        QVERIFY(saysSo());
    }

    void nodeThatCannotStoreItsStateRefusesNewNumberOfCopies()
    {
        Split cluster;
        QVERIFY(cluster.begin(4, 1'000'000));
        cluster.setDiskFull(0, true);
        cluster.operate(1, settingCopies(2));
        cluster.run(2000);
        QVERIFY(cluster.operate(0, settingCopies(3)).detail.contains("cannot write"));
    }

    void clusterStaysIfAllAreAskedToLeave_data()
    {
        QTest::addColumn<int>("nodes");
        QTest::newRow("three nodes") << 3;
        QTest::newRow("five nodes") << 5;
    }

    void clusterStaysIfAllAreAskedToLeave()
    {
        QFETCH(const int, nodes);
        Split cluster;
        QVERIFY(cluster.begin(nodes));
        QCOMPARE(cluster.fill(), kKeys);
        for (int node = 0; node < nodes; ++node)
            cluster.beginOperation(node, {OperatorRequest::Kind::Leave});
        // The writer of the layout may let one member go before it hears of the others.
        QVERIFY(!cluster.runUntil(10'000, [&] { return cluster.recordsInAll() < 2 * kKeys; }));
        int left = 0;
        for (int node = 0; node < nodes; ++node) {
            const auto status =
                cluster.operationOutcome(static_cast<std::size_t>(node)).value().status;
            QVERIFY(status == OperatorStatus::Conflict || status == OperatorStatus::Done);
            if (status == OperatorStatus::Done) {
                cluster.crash(node);
                ++left;
            }
        }
        QVERIFY(left <= 1);
        QVERIFY(becomesBalanced(cluster));
        QCOMPARE(cluster.recordsInAll(), std::min(nodes - left, 3) * kKeys);
    }

    /// Each leave finds enough space, because it does not know of the others yet.
    void copiesStayWhileTheLastMemberHasNoSpace()
    {
        Split cluster;
        QVERIFY(cluster.begin(4, 10'000'000));
        QCOMPARE(cluster.fill(1000, QByteArray(1000, 'x')), 1000);
        cluster.join(500'000);
        cluster.run(30'000);
        for (int node = 0; node < 4; ++node)
            cluster.beginOperation(node, {OperatorRequest::Kind::Leave});
        QVERIFY(!cluster.runUntil(30'000, [&] { return cluster.recordsInAll() < 3000; }));
    }

    void leaveIsRefusedWhileAnotherDiskIsFull()
    {
        Split cluster;
        QVERIFY(cluster.begin(5));
        cluster.setDiskFull(1, true);
        cluster.fill(20);
        cluster.run(1000);
        QVERIFY(cluster.operate(4, {OperatorRequest::Kind::Leave})
                    .detail.contains("full or failing disk"));
    }

    void newMachinesRelieveOverfullVoters_data()
    {
        QTest::addColumn<int>("nodes");
        QTest::addColumn<int>("added");
        QTest::newRow("four nodes") << 4 << 6;
        QTest::newRow("three nodes") << 3 << 4;
    }

    /// The machines come one by one, so the first ones become full too. Each restarts once.
    void newMachinesRelieveOverfullVoters()
    {
        QFETCH(const int, nodes);
        QFETCH(const int, added);
        Split cluster;
        QVERIFY(cluster.begin(nodes, 2'000'000));
        isolate(cluster, 2);
        cluster.run(6000);
        std::vector<std::size_t> writes;
        for (int i = 0; i < 1600 * nodes / 3; ++i) {
            for (const int node : {0, 2})
                writes.push_back(cluster.put(node, keyOf(3 * i + node), QByteArray(1000, 'x')));
            cluster.run(1);
        }
        cluster.run(3000);
        const auto stored = std::ranges::count_if(
            writes, [&](std::size_t write) { return succeeds(cluster, write); });
        cluster.healAll();
        cluster.run(30'000);
        QCOMPARE(cluster.view(0).placement.full, kPartitionCount);
        for (int i = 0; i < added; ++i) {
            const int node = cluster.join(2'000'000);
            cluster.runUntil(10'000, [&] { return cluster.records(node).byteCount() > 500'000; });
            cluster.crash(node);
            cluster.start(node);
            cluster.run(30'000);
        }
        QVERIFY(becomesBalanced(cluster, 300'000));
        QCOMPARE(cluster.recordsInAll(), 3 * stored);
    }

    void newMachinesRelieveTwoFullDisks()
    {
        Split cluster;
        QVERIFY(cluster.begin(4));
        fillDisks(cluster, {2, 3});
        cluster.fill();
        cluster.join();
        cluster.join();
        QVERIFY(cluster.runUntil(120'000, [&] { return cluster.placesOf(3) <= 128; }));
    }

    void shrinkingGroupsLoseFullVotersFirst()
    {
        Split cluster;
        QVERIFY(missWritesOfFourCopies(cluster, {2, 3}));
        cluster.operate(0, settingCopies(3));
        QVERIFY(cluster.runUntil(
            60'000, [&] { return cluster.placesOf(2) + cluster.placesOf(3) == kPartitionCount; }));
    }

    void groupThatCannotShrinkStillMoves()
    {
        Split cluster;
        QVERIFY(missWritesOfFourCopies(cluster, {1, 2, 3}));
        cluster.operate(0, settingCopies(3));
        cluster.run(30'000);
        QCOMPARE(cluster.placesOf(3), kPartitionCount);
        const int added = cluster.join();
        cluster.run(60'000);
        QCOMPARE_GT(cluster.placesOf(added), 100);
        fillDisks(cluster, {});
        QVERIFY(becomesBalanced(cluster, 120'000));
    }

    /// The layout is planned before the full members have said that they lack writes.
    void fullVotersDoNotShrinkToAMajority()
    {
        Split cluster;
        cluster.setCodec([](LinkId, Message message) {
            if (auto *const beat = std::get_if<Heartbeat>(&message))
                beat->health.problems &= ~kNeedsSpace;
            return message;
        });
        QVERIFY(missWritesOfFourCopies(cluster, {1, 2, 3}));
        cluster.operate(0, settingCopies(3));
        cluster.run(60'000);
        QCOMPARE(cluster.view(0).placement.moving, kPartitionCount);
        QCOMPARE(cluster.placesOf(3), kPartitionCount);
    }

private:
    /// Forms a cluster of four members with all keys. Those in \a full cannot store the writes.
    static bool missWritesOfFourCopies(Split &cluster, const std::set<int> &full)
    {
        cluster.setCopies(4);
        if (!cluster.form(4))
            return false;
        cluster.run(2000);
        fillDisks(cluster, full);
        const int stored = cluster.fill();
        cluster.run(2000);
        return stored == kKeys;
    }
};

QTEST_APPLESS_MAIN(TestSpace)
#include "tst_capacity.moc"
