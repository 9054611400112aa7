// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/split_cluster.h"

#include <QTest>

using namespace dynakv::sim;
using namespace dynakv::sim::split;

/// Stops the move of a partition at each step.
class TestMoveSteps : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void learnerLeavesWithoutEndingItsMove()
    {
        Move move;
        QVERIFY(move.begin());
        QCOMPARE(
            operatorOutcomeOf(move, move.incoming, {OperatorRequest::Kind::Leave}, 30'000).status,
            OperatorStatus::Done);
        QCOMPARE(move.stepAt(0), move.lastStep);
    }

    void leaveIsAnnouncedAgainAfterACut_data()
    {
        QTest::addColumn<bool>("heals");
        QTest::newRow("short cut") << true;
        QTest::newRow("lasting cut") << false;
    }

    /// Otherwise the others would keep the node as a member that is down, and nothing would move.
    void leaveIsAnnouncedAgainAfterACut()
    {
        QFETCH(bool, heals);
        Split cluster;
        QVERIFY(cluster.begin(4));
        bool wasLost = false;
        cluster.setDelay([&](int from, int, const Message &message) {
            const auto *const gossip = std::get_if<Gossip>(&message);
            wasLost |= gossip != nullptr && !gossip->forgotten.empty();
            return wasLost && from == 3 ? std::nullopt : std::optional(0);
        });
        const auto leave = cluster.beginOperation(3, {OperatorRequest::Kind::Leave});
        QVERIFY(cluster.runUntil(30'000, [&] { return wasLost; }));
        isolate(cluster, 3);
        cluster.run(10'000);
        QCOMPARE(cluster.readiness(3), Readiness::Leaving);
        if (heals) {
            cluster.setDelay({});
            cluster.healAll();
        }
        QVERIFY(cluster.runUntil(60'000, [&] { return cluster.readiness(3) == Readiness::Left; }));
        QCOMPARE(cluster.operationOutcome(leave)->detail.contains("dynakv forget"), !heals);
        cluster.crash(3);
        cluster.run(2000);
        QCOMPARE(stateSeenBy(cluster, 0, cluster.idOf(3)),
                 heals ? MemberState::Left : MemberState::Down);
    }

    void newVoterDoesNotAnswerAlone()
    {
        Move move;
        QVERIFY(move.begin());
        move.losePushesTo(move.incoming);
        QVERIFY(succeeds(move, move.put(move.staying, move.key, "new", kDefaultWriteConcern)));
        QVERIFY(move.step(move.incoming));
        QCOMPARE(valueOn(move, move.incoming, move.key), "old");
        QCOMPARE(move.valueAt(move.incoming, move.key), "new");
    }

    void outgoingVoterDoesNotAnswerAlone()
    {
        Move move;
        QVERIFY(move.begin() && move.step(move.outgoing));
        QVERIFY(!move.view(move.outgoing).placement.readable[slotOf(move.key).partition]);
        // Members with the next layout no longer send it their writes.
        move.losePushesTo(move.outgoing);
        QVERIFY(succeeds(move, move.put(move.staying, move.key, "new", kQuorum)));
        QCOMPARE(move.valueAt(move.outgoing, move.key), "new");
    }

    void outgoingVoterJudgesNoCondition()
    {
        Move move;
        QVERIFY(move.begin() && move.step(move.outgoing));
        move.run(1000);
        int judged = 0;
        move.setDelay([&](int from, int, const Message &message) {
            if (const auto *const request = std::get_if<PrepareRequest>(&message)) {
                for (const Prepare &prepare : request->prepares)
                    judged += move.groupOf(prepare.key).outgoing == move.idOf(from) ? 1 : 0;
            }
            return 0;
        });
        for (int i = 0; i < 100; ++i) {
            const WriteRequest write{.key = keyOf(i), .condition = {VersionSet{true}}};
            QVERIFY(succeeds(move, move.write(i % 5, write)));
        }
        QCOMPARE(judged, 0);
    }

    void learnerCountsForNothing()
    {
        Move move;
        QVERIFY(move.begin());
        move.setDelay([&](int, int to, const Message &message) {
            const bool isLost = to != move.incoming && std::holds_alternative<Push>(message);
            return isLost ? std::nullopt : std::optional(0);
        });
        const WriteOutcome outcome =
            outcomeOf(move, move.put(move.staying, move.key, "new", kQuorum));
        QCOMPARE(valueOn(move, move.incoming, move.key), "new");
        QCOMPARE(std::pair(outcome.status, outcome.acked),
                 std::pair(WriteStatus::TooFewReplicas, 1));
    }

    void twoOfThreeBecomeThreeOfFour()
    {
        Move move;
        QVERIFY(move.begin() && move.step(move.staying));
        const WriteConcern two{WriteConcern::Kind::Count, 2};
        QCOMPARE(outcomeOf(move, move.put(move.staying, move.key, "new", two)).required, 3);
        QCOMPARE(readOutcomeOf(move, move.read(move.staying, {move.key, two})).required, 3);
    }

    /// The learner has copied already, and the outgoing voter is one of the two that have the
    /// write.
    void votersCompareBeforeOneOfThemGoes()
    {
        Move move;
        QVERIFY(move.begin());
        move.setDelay([&](int, int to, const Message &message) {
            const bool isLost = to != move.outgoing && std::holds_alternative<Push>(message);
            return isLost ? std::nullopt : std::optional(0);
        });
        QVERIFY(succeeds(move, move.put(move.staying, move.key, "new", kQuorum)));
        move.setDelay({});
        QVERIFY(move.step(move.staying) && move.step(move.staying));
        for (const int voter : move.having(Role::Reader, move.key, move.staying))
            QCOMPARE(valueOn(move, voter, move.key), "new");
    }

    /// Without the outgoing voter, the two that lack the write would be a majority.
    void outgoingVoterStaysWhileNewVoterAndAnotherAreFull()
    {
        Move move;
        QVERIFY(move.begin());
        move.keepSpaceForState(move.staying);
        move.setDiskFull(move.staying, true);
        move.losePushesTo(move.incoming);
        QVERIFY(succeeds(move, move.put(move.outgoing, move.key, "new", kQuorum)));
        QVERIFY(move.step(move.incoming));
        move.keepSpaceForState(move.incoming);
        move.setDiskFull(move.incoming, true);
        move.setDelay({});
        ++move.lastStep;
        const auto hasGone = [&] { return move.stepAt(0) == move.lastStep; };
        QVERIFY(!move.runUntil(60'000, hasGone));
        QCOMPARE(valueOn(move, move.incoming, move.key), "old");
        move.setDiskFull(move.incoming, false);
        QVERIFY(move.runUntil(60'000, hasGone));
    }

    void lostMemberDoesNotStopMovesOfFullVoters_data()
    {
        QTest::addColumn<bool>("isVoter");
        QTest::addColumn<int>("lost");
        QTest::newRow("the learner") << false << 4;
        QTest::newRow("the new voter") << true << 4;
        QTest::newRow("an old voter beside a learner") << false << 3;
        QTest::newRow("an old voter beside a new one") << true << 3;
    }

    void lostMemberDoesNotStopMovesOfFullVoters()
    {
        QFETCH(const bool, isVoter);
        QFETCH(const int, lost);
        Move move;
        QVERIFY(move.begin());
        fillDisks(move, {1, 2});
        move.fill(kKeys, "new");
        QVERIFY(!isVoter || move.step(0));
        move.crash(lost);
        move.run(10'000);
        QCOMPARE(forget(move, 0, move.idOf(lost)).status, OperatorStatus::Done);
        move.lastStep += 100;
        const int added = move.join();
        move.run(5000);
        QVERIFY(move.runUntil(120'000, [&] { return move.placesOf(added) > 128; }));
    }

    void lastCopyIsKeptWhileAllVotersAreFull()
    {
        Move move;
        QVERIFY(move.begin() && move.step(move.outgoing));
        move.run(3000);
        for (int node = 0; node < move.count(); ++node) {
            move.keepSpaceForState(node);
            move.setDiskFull(node, node != move.outgoing);
        }
        Record newer = *move.records(move.outgoing).find(move.key);
        ++newer.version.clock;
        newer.value = "new";
        move.storeLocally(move.outgoing, newer);
        QVERIFY(move.step(move.outgoing));
        move.run(60'000);
        QCOMPARE(valueOn(move, move.outgoing, move.key), "new");
        move.setDiskFull(move.staying, false);
        QVERIFY(
            move.runUntil(60'000, [&] { return valueOn(move, move.staying, move.key) == "new"; }));
    }

    void memberConfirmsAfterItsOlderWrites()
    {
        Move move;
        QVERIFY(move.begin());
        move.setDelay([](int, int, const Message &message) {
            return std::holds_alternative<PushAck>(message) ? 8000 : 0;
        });
        const std::size_t write =
            move.write(move.staying, {.key = move.key, .concern = kQuorum, .timeoutMs = 30'000});
        move.run(100);
        move.setDelay({});
        QVERIFY(move.step(move.staying));
        QVERIFY(!move.step(move.staying));
        QVERIFY(succeeds(move, write));
        QCOMPARE(move.result(write).outcome.required, 3);
        QVERIFY(becomesBalanced(move));
    }

    void memberConfirmsOnlyWhatItHasStored()
    {
        Move move;
        QVERIFY(move.begin());
        const int last = move.idOf(0) < move.idOf(1) ? 1 : 0; // It does not write the layouts.
        move.setDiskFull(last, true);
        QVERIFY(move.step(last));
        QVERIFY(!move.step(last));
        move.setDiskFull(last, false);
        QVERIFY(becomesBalanced(move));
    }

    void memberWithFullDiskLeaves()
    {
        Split cluster;
        QVERIFY(cluster.begin(4));
        QByteArray key = keyOf(kKeys);
        while (!cluster.groupOf(key).isVoter(cluster.idOf(3)))
            key += 'x';
        cluster.keepSpaceForState(3);
        cluster.setDiskFull(3, true);
        cluster.put(3, key, "v"); // The members learn that the disk is full.
        cluster.run(1000);
        QCOMPARE(cluster.fill(), kKeys);
        const Version version{static_cast<quint64>(cluster.wallMs(3)) << 16, 1};
        cluster.storeLocally(3, {.key = key, .version = version, .value = "only there"});
        QCOMPARE(operatorOutcomeOf(cluster, 3, {OperatorRequest::Kind::Leave}, 60'000).status,
                 OperatorStatus::Done);
        QCOMPARE(cluster.valueAt(0, key), "only there");
    }

    void lastCopyIsGivenBeforeTheDrop()
    {
        Move move;
        QVERIFY(move.begin() && move.step(move.outgoing));
        move.run(1000);
        // A write with w=1 that no other member has got.
        move.storeLocally(
            move.outgoing,
            {.key = move.key, .version = {clockAt(move.wallMs(0)), 1}, .value = "new"});
        move.setDelay([](int, int, const Message &message) {
            return std::holds_alternative<RootsRequest>(message) ? 3000 : 0;
        });
        QVERIFY(move.step(move.outgoing));
        move.run(2000);
        move.setDelay({});
        QCOMPARE(valueOn(move, move.staying, move.key), "old");
        QVERIFY(becomesBalanced(move));
        QCOMPARE(move.valueAt(move.outgoing, move.key), "new");
    }

    /// A full member has a gap all the time. Its slow anti-entropy sessions must still give the
    /// records.
    void fullMemberGivesLastCopy()
    {
        Move move;
        move.memoryBytes = 1'500'000;
        QVERIFY(move.begin() && move.step(move.outgoing));
        move.run(1000);
        move.setDelay([](int, int, const Message &message) {
            return std::holds_alternative<LeavesRequest>(message) ? 4000 : 0;
        });
        move.storeLocally(
            move.outgoing,
            {.key = move.key, .version = {clockAt(move.wallMs(0)), 1}, .value = "new"});
        QVERIFY(move.step(move.outgoing));
        move.overfill(move.outgoing);
        for (int i = 0; i < kKeys; ++i) {
            if (keyOf(i) != move.key)
                move.put(move.staying, keyOf(i), QByteArray(100, 'x'));
        }
        QVERIFY(
            move.runUntil(60'000, [&] { return valueOn(move, move.staying, move.key) == "new"; }));
        QVERIFY(move.view(move.outgoing).isBehind);
    }

    /// Otherwise members that have dropped the key could be the majority of the old layout.
    void readsBeginAgainWithEachLayout()
    {
        Split cluster;
        cluster.setCopies(5);
        QVERIFY(cluster.form(6) && becomesBalanced(cluster, 30'000, 5));
        QCOMPARE(cluster.fill(), kKeys);
        cluster.setDelay([](int, int, const Message &message) {
            return std::holds_alternative<CopyRequest>(message) ? 20'000 : 0;
        });
        for (int i = 0; i < kKeys; ++i)
            cluster.read(0, {keyOf(i), kQuorum, {}, 30'000});
        cluster.setDelay({});
        cluster.operate(0, settingCopies(2));
        cluster.run(30'000);
        for (std::size_t read = 0; read < kKeys; ++read)
            QVERIFY(cluster.readResult(read).outcome.record);
    }

    void purgeWaitsForMoves()
    {
        Move move;
        move.setPurgeDelay(2000);
        QVERIFY(move.begin());
        QVERIFY(succeeds(move, move.remove(0, move.key, kAll)));
        move.run(200'000);
        QCOMPARE(move.purged(), 0);
        move.lastStep += 10;
        QVERIFY(move.runUntil(200'000, [&] { return move.recordsInAll() == 3 * (kKeys - 1); }));
        // Members must not refuse the old records of their new partitions as purged.
        QCOMPARE(operatorOutcomeOf(move, 0, {OperatorRequest::Kind::Leave}, 30'000).status,
                 OperatorStatus::Done);
        QCOMPARE(move.records(0).recordCount(), 0);
        move.run(2000); // Other members drop partitions too.
        QCOMPARE(move.recordsInAll(), 3 * (kKeys - 1));
    }

    void formerVoterSavesPartitionWhoseVotersAreLost()
    {
        Move move;
        move.setPurgeDelay(2000);
        move.restMs = 100'000;
        QVERIFY(move.begin() && move.step(move.outgoing));
        move.run(1000);
        QVERIFY(move.diskState(move.outgoing).watermark > move.records(0).newestClock());
        QVERIFY(move.step(move.outgoing));
        QByteArrayList saved;
        for (int i = 0; i < kKeys; ++i) {
            if (move.groupOf(keyOf(i), move.outgoing) == move.groupOf(move.key, move.outgoing) &&
                move.records(move.outgoing).find(keyOf(i)))
                saved += keyOf(i);
        }
        QVERIFY(saved.size() > 10);
        for (const int voter : move.having(Role::Reader, move.key, move.outgoing))
            move.crash(voter);
        move.start(move.addNode({move.outgoing})); // It is empty, so it gets the lost places.
        move.run(10'000);
        move.lastStep += 100;
        QCOMPARE(forget(move, move.outgoing, kAllDown).status, OperatorStatus::Done);
        QVERIFY(becomesBalanced(move));
        for (const QByteArray &key : std::as_const(saved))
            QCOMPARE(move.valueAt(move.outgoing, key), "old");
    }

    void onlySmallestMemberWritesLayouts()
    {
        Move move;
        QVERIFY(move.begin() && move.step(move.staying));
        move.run(1000);
        QCOMPARE(move.diskState(move.staying).layout.writer, move.idOf(move.first()));
    }

    void writerUsesLayoutWhenItIsStored()
    {
        Move move;
        QVERIFY(move.begin());
        move.setDiskFull(move.first(), true);
        QVERIFY(!move.step(move.first()));
        move.setDiskFull(move.first(), false);
        move.lastStep += 10;
        QVERIFY(becomesBalanced(move));
    }

    void layoutArrivesBeforeLaterMessages()
    {
        Move move;
        QVERIFY(move.begin());
        const int first = move.first();
        const int late = (first + 1) % 5;
        const int other = (first + 2) % 5;
        move.setDelay([=](int from, int to, const Message &message) {
            const bool isLost =
                from == first && to == late && std::holds_alternative<Layout>(message);
            return isLost ? std::nullopt : std::optional(0);
        });
        QVERIFY(move.step(other));
        for (int i = 0; i < 20; ++i)
            QVERIFY(succeeds(move, move.put(other, keyOf(i), "new", kAll)));
        QCOMPARE(move.stepAt(late), move.lastStep);
    }

    /// The first member may have stored a layout in which the learner is a voter.
    void onlyFirstMemberWithdrawsLearners()
    {
        Move move;
        QVERIFY(move.begin());
        const int first = move.first();
        QVERIFY(first != move.incoming);
        move.crash(first);
        move.run(10'000);
        move.setDiskFull(move.incoming, true);
        const int asked = first == 0 ? 1 : 0;
        move.put(asked, move.key, "new", kQuorum);
        move.run(5000);
        QCOMPARE(move.groupOf(move.key, asked).incoming, move.idOf(move.incoming));
        move.start(first);
        move.run(10'000);
        QCOMPARE(move.view(asked).placement.moving, 0);
    }

    void oneOfFourVotersIsLost_data()
    {
        QTest::addColumn<int>("which");
        QTest::addRow("incoming") << 0;
        QTest::addRow("outgoing") << 1;
        QTest::addRow("staying") << 2;
    }
    void oneOfFourVotersIsLost()
    {
        QFETCH(const int, which);
        Move move;
        QVERIFY(move.begin() && move.step(move.staying));
        QVERIFY(succeeds(move, move.put(move.staying, move.key, "new", kQuorum)));
        const int lost = std::array{move.incoming, move.outgoing, move.staying}.at(
            static_cast<std::size_t>(which));
        const int asked = (lost + 1) % 5;
        move.crash(lost);
        move.run(10'000);
        QCOMPARE(move.operate(asked, {OperatorRequest::Kind::Forget, move.idOf(lost)}).status,
                 OperatorStatus::Done);
        move.lastStep += 100;
        QVERIFY(becomesBalanced(move));
        QCOMPARE(move.valueAt(asked, move.key, kAll), "new");
        QCOMPARE(move.recordsInAll(), 3 * kKeys);
    }
};

QTEST_APPLESS_MAIN(TestMoveSteps)
#include "tst_move_steps.moc"
