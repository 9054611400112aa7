// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/split_cluster.h"

#include <QTest>

using namespace dynakv::sim;
using namespace dynakv::sim::split;

/// Requests, joins and losses in a cluster with more members than copies.
class TestPartitions : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    /// Otherwise three ready nodes could acknowledge a write with one copy.
    void newMemberIsReadyOnlyWhenItVotes()
    {
        for (quint64 seed = 1; seed <= 20; ++seed) {
            SimCluster cluster(seed);
            QVERIFY(cluster.form(1));
            cluster.start(cluster.addNode({0}));
            cluster.start(cluster.addNode({0}));
            const qint64 beganMs = cluster.nowMs();
            while (!cluster.allReady() && cluster.aliveSeenBy(0).size() < 3) {
                QCOMPARE_LT(cluster.nowMs() - beganMs, 1500);
                cluster.run(1);
            }
            QCOMPARE(outcomeOf(cluster, cluster.put(0, "k", "v", kDefaultWriteConcern)).replicas,
                     3);
        }
    }

    /// Only a confirmed layout changes a quorum. So two sides of a cut cannot both grant a lock.
    void forgettingDuringCutLeavesOneMajority()
    {
        SimCluster cluster(1);
        QVERIFY(cluster.form(5));
        cluster.crash(4);
        for (const int one : {0, 1}) {
            for (const int other : {2, 3})
                cluster.setCutBothWays(one, other, true);
        }
        cluster.run(15'000);
        QCOMPARE(forget(cluster, 0, cluster.idOf(4)).status, OperatorStatus::Done);
        QCOMPARE(forget(cluster, 0, cluster.idOf(3)).status, OperatorStatus::Done);
        cluster.run(5000);
        QCOMPARE(statusOf(cluster, cluster.put(0, "k", "v", kQuorum)), WriteStatus::NotReady);
    }

    void lastOfThreeGoesOnWithFullDisk()
    {
        SimCluster cluster(1);
        QVERIFY(cluster.form(3));
        QVERIFY(succeeds(cluster, cluster.put(0, "k", "v", kAll)));
        fillDisks(cluster, {0});
        cluster.crash(1);
        cluster.crash(2);
        QVERIFY(cluster.runUntil(15'000, [&] { return areStoppedNodesDown(cluster); }));
        QCOMPARE(forget(cluster, 0, kAllDown).status, OperatorStatus::Done);
        cluster.run(1000);
        const WriteOutcome removal = outcomeOf(cluster, cluster.remove(0, "k", kQuorum));
        QVERIFY(removal.status == WriteStatus::Done && removal.replicas == 1);
    }

    void fourthMemberGetsItsShare()
    {
        Split cluster;
        QVERIFY(cluster.begin(3));
        QCOMPARE(cluster.fill(), kKeys);
        cluster.join();
        QVERIFY(becomesBalanced(cluster));
        QCOMPARE(cluster.placesOf(3), 192);
        QCOMPARE(cluster.recordsInAll(), 3 * kKeys);
    }

    void joinCopiesOnlyItsShare()
    {
        Split cluster;
        QVERIFY(cluster.begin(4));
        QCOMPARE(cluster.fill(), kKeys);
        int stored = 0;
        cluster.onStore([&stored](const Record &) { ++stored; });
        const int added = cluster.join();
        QVERIFY(becomesBalanced(cluster));
        QCOMPARE(stored, cluster.records(added).recordCount());
        QCOMPARE(cluster.recordsInAll(), 3 * kKeys);
    }

    void everyNodeAnswersEveryRequest()
    {
        Split cluster;
        QVERIFY(cluster.begin(6));
        for (int node = 0; node < 6; ++node) {
            const QByteArray value = QByteArray::number(node);
            const WriteOutcome plain =
                outcomeOf(cluster, cluster.put(node, "k", value, kDefaultWriteConcern));
            QCOMPARE(std::pair(plain.acked, plain.replicas), std::pair(3, 3));
            QCOMPARE(cluster.valueAt((node + 1) % 6, "k"), value);
            const WriteRequest replace{
                .key = "k", .value = "new", .condition = {VersionSet{false, {plain.version}}}};
            QVERIFY(succeeds(cluster, cluster.write(node, replace)));
            QCOMPARE(statusOf(cluster, cluster.write(node, replace)), WriteStatus::ConditionFailed);
            QCOMPARE(cluster.valueAt(node, "k", kAll), "new");
            QCOMPARE(cluster.fill(100, value, node), 100);
            for (const ReadOutcome &each :
                 cluster.outcomesOf((node + 1) % 6, ReadGroup{{keyOf(1), keyOf(2), keyOf(3)}}))
                QCOMPARE(each.record.value_or(Record()).value, value);
        }
        QCOMPARE(cluster.recordsInAll(), 3 * 101);
    }

    void conditionalWritesPassBrokenConnectionsAtOnce_data()
    {
        QTest::addColumn<bool>("isSecondBroken");
        QTest::newRow("one") << false;
        QTest::newRow("two") << true;
    }

    /// Only a member that has the key can pass the record on to the asked node.
    void conditionalWritesPassBrokenConnectionsAtOnce()
    {
        QFETCH(const bool, isSecondBroken);
        Split cluster;
        QVERIFY(cluster.begin(5));
        cluster.setCutBothWays(0, 1, true);
        cluster.setCutBothWays(2, 3, isSecondBroken);
        cluster.run(3000); // Later, the homes avoid the broken connections.
        int stalls = 0;    // Each end of a broken connection has to lose its lease.
        for (int i = 0; i < 200; ++i) {
            const WriteRequest create{
                .key = keyOf(i), .value = "v", .condition = {.ifNoneMatch = VersionSet{true, {}}}};
            const qint64 beganMs = cluster.nowMs();
            QCOMPARE(outcomeAtOnce(cluster, cluster.write(i % 5, create)).status,
                     WriteStatus::Done);
            stalls += cluster.nowMs() - beganMs >= 500 ? 1 : 0;
        }
        QCOMPARE_LE(stalls, isSecondBroken ? 4 : 2);
    }

    void readOfForeignKeyTakesOneRoundTrip()
    {
        Split cluster;
        QVERIFY(cluster.begin(5));
        QVERIFY(succeeds(cluster, cluster.put(0, "k", "v", kAll)));
        const int outsider = cluster.having(Role::None, "k").front();
        cluster.resetSent();
        QCOMPARE(cluster.valueAt(outsider, "k"), "v");
        QCOMPARE(cluster.sent<CopyRequest>() + cluster.sent<FetchRequest>(), 1);
        for (const int voter : cluster.having(Role::Reader, "k")) {
            cluster.setPaused(voter, true);
            const qint64 beganMs = cluster.nowMs();
            QCOMPARE(cluster.valueAt(outsider, "k"), "v");
            QVERIFY(cluster.nowMs() - beganMs <= 200);
            cluster.setPaused(voter, false);
        }
    }

    void quorumIsThatOfTheKey()
    {
        Split cluster;
        QVERIFY(cluster.begin(7));
        const std::vector<int> voters = cluster.having(Role::Reader, "k");
        const int outsider = cluster.having(Role::None, "k").front();
        cluster.crash(voters[0]);
        cluster.run(6000);
        QVERIFY(succeeds(cluster, cluster.put(outsider, "k", "v", kQuorum)));
        cluster.crash(voters[1]);
        cluster.run(6000);
        QCOMPARE(statusOf(cluster, cluster.put(outsider, "k", "x", kQuorum)),
                 WriteStatus::NotReady);
        QCOMPARE(cluster.valueAt(outsider, "k"), "v");
        const auto problems = memberSeenBy(cluster, outsider, cluster.idOf(outsider)).problems;
        QCOMPARE(problems.size(), 1U);
        QCOMPARE(problems[0].kind, ProblemKind::NoMajority);
        QVERIFY(cluster.view(outsider).takesWrites());
        cluster.crash(voters[2]);
        cluster.run(6000);
        QCOMPARE(cluster.view(outsider).placement.copiesUp, 0);
        QVERIFY(outcomeOf(cluster, cluster.put(outsider, "k", "x")).detail.contains("none of"));
        QVERIFY(!cluster.pageAt(outsider, {}).page);
        const OperatorOutcome refused = cluster.operate(outsider, {OperatorRequest::Kind::Forget});
        QVERIFY2(refused.detail.contains("last copy"), refused.detail.constData());
        const OperatorRequest one{OperatorRequest::Kind::Forget, cluster.idOf(voters[0])};
        QCOMPARE(cluster.operate(outsider, one).status, OperatorStatus::Done);
        const OperatorRequest two{OperatorRequest::Kind::Forget, cluster.idOf(voters[1])};
        QVERIFY(cluster.operate(outsider, two).detail.contains("most of their copies"));
        QVERIFY(forget(cluster, outsider, kAllDown).detail.contains("last copy"));
        QVERIFY(becomesBalanced(cluster));
    }

    void listsHaveEachKeyOnceWhileNodesJoin_data()
    {
        QTest::addColumn<bool>("isDescending");
        QTest::addRow("ascending") << false;
        QTest::addRow("descending") << true;
    }
    void listsHaveEachKeyOnceWhileNodesJoin()
    {
        QFETCH(const bool, isDescending);
        Split cluster;
        QVERIFY(cluster.begin(5));
        QCOMPARE(cluster.fill(), kKeys);
        cluster.join();
        cluster.join();
        ListQuery query{.limit = 7, .order = isDescending ? Order::Descending : Order::Ascending};
        QByteArrayList keys;
        for (bool hasMore = true; hasMore; query.after = keys.back()) {
            const ListingOutcome outcome = cluster.pageAt(cluster.randomBelow(5), query, true);
            QVERIFY2(outcome.page, outcome.detail.constData());
            QCOMPARE(outcome.page->values.size(), outcome.page->listing.keys.size());
            for (const ListedKey &row : outcome.page->listing.keys)
                keys += row.key;
            hasMore = outcome.page->listing.hasMore;
        }
        QVERIFY(cluster.placesOf(6) > 0);
        QByteArrayList wanted;
        for (int i = 0; i < kKeys; ++i)
            wanted += keyOf(i);
        std::ranges::sort(wanted, [&](auto &one, auto &other) {
            return isDescending ? other < one : one < other;
        });
        QCOMPARE(keys, wanted);
    }

    void listsAddUpGroupsAndSurviveSilentMember()
    {
        Split cluster;
        QVERIFY(cluster.begin(6));
        QCOMPARE(cluster.fill(), kKeys);
        for (int silent = 1; silent < 6; ++silent) {
            cluster.setPaused(silent, true);
            const auto page = cluster.pageAt(0, {.delimiter = "k"}).page;
            QVERIFY(page);
            QCOMPARE(page->listing.prefixes, (std::vector<ListedPrefix>{{"k", kKeys}}));
            QCOMPARE(page->listing.totalEstimate, kKeys);
            cluster.setPaused(silent, false);
            cluster.run(5000);
        }
    }

    void writeThatOneVoterRefusesGoesToAnother()
    {
        for (int round = 0; round < 12; ++round) {
            Split cluster;
            QVERIFY(cluster.begin(5));
            const int voter = cluster.having(Role::Reader, "k").at(static_cast<size_t>(round % 3));
            const int outsider = cluster.having(Role::None, "k").front();
            WriteRequest write{.key = "k", .value = "v"};
            if (round % 2 == 0)
                write.condition.ifNoneMatch = VersionSet{true, {}};
            const size_t sent = cluster.write(outsider, write);
            if (round < 6)
                cluster.beginStop(voter);
            else
                cluster.setDiskFull(voter, true);
            QCOMPARE(statusOf(cluster, sent), WriteStatus::Done);
        }
    }

    void writeThatWaitedForAPausedVoterReplacesNoLaterOne()
    {
        for (size_t paused = 0; paused < 3; ++paused) {
            Split cluster;
            QVERIFY(cluster.begin(5));
            const auto voters = cluster.having(Role::Reader, "k");
            cluster.setPaused(voters.at(paused), true);
            cluster.put(cluster.having(Role::None, "k").front(), "k", "first");
            cluster.run(1000);
            cluster.put(voters.at((paused + 1) % 3), "k", "second");
            cluster.run(500);
            cluster.setPaused(voters.at(paused), false);
            cluster.run(1000);
            QCOMPARE(valueOn(cluster, voters.front(), "k"), "second");
        }
    }

    void listsHaveWhatTheOwnTableHas()
    {
        Split cluster;
        QVERIFY(cluster.begin(5));
        for (int node = 0; node < 5; ++node) {
            const QByteArray prefix = QByteArray::number(node);
            for (int i = 0; i < 200; ++i) {
                if (cluster.groupOf(prefix + keyOf(i)).isVoter(cluster.idOf(node)))
                    cluster.storeLocally(node, {.key = prefix + keyOf(i), .version = {1, 1}});
            }
            const ListQuery query{.prefix = prefix, .limit = 1000};
            const auto own = cluster.records(node).list(query, false).listing.keys;
            QCOMPARE(cluster.pageAt(node, query).page.value().listing.keys, own);
        }
    }

    void listsExpireByTheClockOfTheMajority()
    {
        Split cluster;
        QVERIFY(cluster.begin(5));
        for (int i = 0; i < 100; ++i)
            cluster.write(0, {.key = keyOf(i), .ttlMs = 3'600'000});
        cluster.setWallOffset(4, 7'200'000);
        cluster.run(3000);
        for (int node = 0; node < 5; ++node)
            QCOMPARE(cluster.pageAt(node, {.limit = 1000}).page.value().listing.keys.size(), 100U);
    }

    void fullMembersStillList()
    {
        Split cluster;
        QVERIFY(cluster.begin(6));
        QCOMPARE(cluster.fill(), kKeys);
        const int outsider = cluster.having(Role::None, keyOf(0)).front();
        const std::vector<int> voters = cluster.having(Role::Reader, keyOf(0));
        const auto listed = [&] {
            const std::size_t listing = cluster.list(outsider, {{.limit = 1000}, false, 3000});
            cluster.run(3500);
            return cluster.listingResult(listing).outcome;
        };
        QVERIFY(!listed().isStale);
        for (const int voter : voters)
            cluster.setDiskFull(voter, true);
        cluster.fill(kKeys, "new", outsider);
        cluster.run(1000);
        QCOMPARE(std::ssize(listed().page.value().listing.keys), kKeys);
        for (const int voter : voters)
            cluster.crash(voter);
        QVERIFY(!listed().page);
    }

    /// A deletion by prefix lists at other members, whose clocks can be ahead.
    void writeAfterListIsNewerThanListedKeys()
    {
        Split cluster(3);
        QVERIFY(cluster.begin(5));
        QCOMPARE(cluster.fill(), kKeys);
        const quint64 ahead =
            outcomeOf(cluster, cluster.put(0, "k", "v")).version.clock + (quint64{100} << 16);
        cluster.setCodec([ahead](LinkId, Message message) {
            if (auto *const reply = std::get_if<ListReply>(&message))
                reply->page.listing.keys.at(0).version.clock = ahead;
            return message;
        });
        const size_t listing = cluster.list(0, {{.limit = 1000}});
        for (int ms = 0; ms < 1000 && !cluster.listingResult(listing).isAnswered; ++ms)
            cluster.run(1);
        QVERIFY(outcomeOf(cluster, cluster.remove(0, keyOf(0))).version.clock > ahead);
    }

    /// Otherwise its first writes would skip a voter that answers reads alone.
    void restartedMemberHearsAllBeforeItServes()
    {
        Split cluster;
        QVERIFY(cluster.begin(6));
        cluster.crash(0);
        cluster.run(100);
        cluster.setDelay(
            [](int from, int to, const Message &) { return from == 5 && to == 0 ? 700 : 0; });
        cluster.start(0);
        for (int ms = 0; ms < 5000 && !isReady(cluster, 0); ++ms)
            cluster.run(1);
        QVERIFY(isReady(cluster, 0));
        QVERIFY(memberSeenBy(cluster, 0, cluster.idOf(5)).keys); // From a heartbeat.
    }

    /// Most members of a large cluster send their next heartbeat only after 15 s.
    void restartedMemberLearnsAtOnceThatItHasAllWrites()
    {
        Split cluster;
        QVERIFY(cluster.formFromDisks(30));
        cluster.run(30'000);
        cluster.crash(1);
        cluster.run(100);
        QCOMPARE(cluster.fill(5000), 5000);
        cluster.start(1);
        QVERIFY(becomesReady(cluster, 1));
        cluster.run(2000);
        QVERIFY(!cluster.view(1).isBehind);
    }

    void leavingMemberServesUntilItIsEmpty()
    {
        Split cluster;
        QVERIFY(cluster.begin(5));
        QCOMPARE(cluster.fill(), kKeys);
        for (int node = 4; node > 0; --node) {
            const std::size_t leave = cluster.beginOperation(node, {OperatorRequest::Kind::Leave});
            QVERIFY(succeeds(cluster, cluster.put(node, keyOf(0), "w", kQuorum)));
            QVERIFY(cluster.runUntil(30'000, [&] { return !!cluster.operationOutcome(leave); }));
            QCOMPARE(cluster.operationOutcome(leave)->status, OperatorStatus::Done);
            QCOMPARE(cluster.records(node).recordCount(), 0);
            cluster.run(100);
            cluster.crash(node);
            QVERIFY(becomesBalanced(cluster));
            QCOMPARE(cluster.recordsInAll(), std::min(node, 3) * kKeys);
        }
        cluster.join();
        cluster.join();
        QVERIFY(becomesBalanced(cluster));
        QCOMPARE(cluster.recordsInAll(), 3 * kKeys);
    }

    void memberCanBeStoppedAsSoonAsItHasLeft()
    {
        Split cluster;
        QVERIFY(cluster.begin(5));
        const std::size_t leave = cluster.beginOperation(4, {OperatorRequest::Kind::Leave});
        for (int ms = 0; ms < 30'000 && !cluster.operationOutcome(leave); ++ms)
            cluster.run(1);
        isolate(cluster, 4);
        QVERIFY(std::ranges::any_of(std::array{0, 1, 2, 3}, [&](int node) {
            return cluster.stateSeenBy(node, 4) == MemberState::Left;
        }));
    }

    void leaveGoesOnAfterItsAnswer()
    {
        Split cluster;
        QVERIFY(cluster.begin(5));
        const std::size_t leave = cluster.beginOperation(4, {OperatorRequest::Kind::Leave});
        cluster.crash(1);
        cluster.run(60'000);
        QCOMPARE(cluster.operationOutcome(leave).value().status, OperatorStatus::NotInTime);
        QVERIFY(cluster.operate(3, {OperatorRequest::Kind::Leave}).detail.contains("are up"));
        cluster.start(1);
        QCOMPARE(operatorOutcomeOf(cluster, 4, {OperatorRequest::Kind::Leave}, 30'000).status,
                 OperatorStatus::Done);
    }

    void lostCopyIsMadeAgainWhileAnotherMemberIsDown()
    {
        Split cluster;
        QVERIFY(cluster.begin(7));
        QCOMPARE(cluster.fill(), kKeys);
        const std::vector<int> voters = cluster.having(Role::Reader, keyOf(0));
        const int asked = voters[2];
        cluster.crash(voters[0]);
        cluster.crash(voters[1]);
        cluster.run(10'000);
        QCOMPARE(cluster.view(asked).placement.moving, 0);
        QCOMPARE(forget(cluster, asked, cluster.idOf(voters[0])).status, OperatorStatus::Done);
        cluster.run(5000);
        const std::vector<int> learners = cluster.having(Role::Learner, keyOf(0), asked);
        QCOMPARE(learners.size(), 1U);
        QCOMPARE(valueOn(cluster, learners[0], keyOf(0)), "v");
        QVERIFY(memberSeenBy(cluster, asked, cluster.idOf(voters[1])).holdsMovesBack);
        cluster.start(voters[1]);
        QVERIFY(becomesBalanced(cluster));
        QCOMPARE(cluster.recordsInAll(), 3 * kKeys);
    }

    void restartedMemberCatchesUpInEachPartition()
    {
        Split cluster;
        QVERIFY(cluster.begin(7));
        cluster.crash(6);
        cluster.run(6000);
        QCOMPARE(cluster.fill(), kKeys);
        cluster.crashAll(); // The hints are lost.
        for (int node = 0; node < 6; ++node)
            cluster.start(node);
        QVERIFY(cluster.runUntil(30'000, [&] { return cluster.allReady(); }));
        cluster.setDelay([](int from, int, const Message &message) {
            return from == 6 && std::holds_alternative<RootsRequest>(message) ? 500 : 0;
        });
        cluster.start(6);
        for (int ms = 0; ms < 10'000 && !isReady(cluster, 6); ++ms)
            cluster.run(1);
        QVERIFY(isReady(cluster, 6));
        QCOMPARE(cluster.recordsInAll(), 3 * kKeys);
    }

    /// The member is compared with the others all the time, but they do not have the key.
    void purgeWaitsForVoterThatMissesDelete()
    {
        Split cluster;
        cluster.setPurgeDelay(2000);
        QVERIFY(cluster.begin(6));
        QVERIFY(succeeds(cluster, cluster.put(0, "k", "v", kAll)));
        const std::vector<int> voters = cluster.having(Role::Reader, "k");
        cluster.setCutBothWays(voters[0], voters[1], true);
        cluster.setCutBothWays(voters[0], voters[2], true);
        QVERIFY(succeeds(cluster, cluster.remove(voters[1], "k", kQuorum)));
        cluster.run(300'000);
        cluster.healAll();
        QVERIFY(becomesBalanced(cluster, 60'000));
        QCOMPARE(cluster.records(voters[0]).liveCount(), 0);
    }

    void operatorSetsTheCopies()
    {
        Split cluster;
        QVERIFY(cluster.begin(6));
        QCOMPARE(cluster.fill(), kKeys);
        for (const int copies : {5, 2, 100}) {
            QCOMPARE(cluster.operate(copies % 6, settingCopies(copies)).members,
                     std::min(copies, 6));
            QVERIFY(becomesBalanced(cluster, 30'000, copies));
            QCOMPARE(cluster.recordsInAll(), std::min(copies, 6) * kKeys);
        }
        cluster.crashAll();
        cluster.startAll();
        QCOMPARE(cluster.view(0).placement.copies, 100);
    }

    void deletedKeysArePurgedAndStayDeleted_data()
    {
        QTest::addColumn<bool>("hasNewVoters");
        QTest::addRow("all members have purged") << false;
        QTest::addRow("new voters have no watermark") << true;
    }
    void deletedKeysArePurgedAndStayDeleted()
    {
        Split cluster;
        cluster.setPurgeDelay(2000);
        QVERIFY(cluster.begin(4));
        QCOMPARE(cluster.fill(), kKeys);
        const std::size_t beforeDrops = cluster.diskWrites(0);
        cluster.join();
        cluster.join();
        QVERIFY(becomesBalanced(cluster));
        for (int i = 0; i < kKeys; ++i)
            cluster.remove(1, keyOf(i), kAll);
        QVERIFY(cluster.runUntil(200'000, [&] { return cluster.recordsInAll() == 0; }));
        QFETCH(const bool, hasNewVoters);
        for (int i = 0; hasNewVoters && i < 3; ++i)
            cluster.join();
        QVERIFY(becomesBalanced(cluster));
        // The old file has the values, also in the partitions that the node has dropped since.
        cluster.crash(0);
        cluster.truncateDisk(0, beforeDrops);
        cluster.start(0);
        QVERIFY(becomesBalanced(cluster, 60'000));
        for (int node = 0; node < cluster.count(); ++node)
            QCOMPARE(cluster.records(node).liveCount(), 0);
    }

    void newMemberForwardsWhileAnotherIsDown()
    {
        Split cluster;
        QVERIFY(cluster.begin(3));
        cluster.crash(2);
        const int added = cluster.join();
        cluster.run(20'000);
        QVERIFY(isReady(cluster, added) && cluster.placesOf(added) == 0);
        QVERIFY(succeeds(cluster, cluster.put(added, "k", "v", kQuorum)));
        QCOMPARE(cluster.valueAt(added, "k"), "v");
        cluster.start(2);
        QVERIFY(becomesBalanced(cluster));
    }

    void replacementGetsThePlacesOfTheLostMember()
    {
        Split cluster;
        QVERIFY(cluster.begin(5));
        QCOMPARE(cluster.fill(), kKeys);
        int stored = 0;
        cluster.onStore([&stored](const Record &) { ++stored; });
        cluster.crash(4);
        cluster.wipe(4);
        cluster.start(4);
        cluster.run(50'000);
        QVERIFY(becomesBalanced(cluster));
        QVERIFY(stored <= cluster.records(4).recordCount() + 10);
    }

    /// For example, the disks of a rack were not mounted.
    void emptyNodesDoNotReplaceMostVotersOfKey()
    {
        Split cluster;
        QVERIFY(cluster.begin(7));
        QVERIFY(succeeds(cluster, cluster.put(0, "k", "v", kAll)));
        const int outsider = cluster.having(Role::None, "k").front();
        const std::vector<int> voters = cluster.having(Role::Reader, "k");
        const Group before = cluster.groupOf("k");
        for (const int node : voters) {
            cluster.crash(node);
            cluster.wipe(node);
            cluster.setJoin(node, {outsider});
            cluster.start(node);
        }
        cluster.run(200'000);
        QVERIFY(cluster.view(voters[0]).detail.contains("--force"));
        QVERIFY(cluster.groupOf("k", outsider) == before);
        QCOMPARE(forget(cluster, outsider, kAllDown).status, OperatorStatus::Done);
        QVERIFY(becomesBalanced(cluster));
    }

    /// Most voters of a large cluster do not monitor each other, and send few heartbeats.
    void largeClusterRepairsWithinOneMinute()
    {
        SimCluster cluster(1);
        cluster.setCopies(3);
        QVERIFY(cluster.formFromDisks(40));
        cluster.run(30'000);
        const Groups groups = cluster.view(0).placement.groups;
        for (int node = 0, i = 0; node < 40; ++i) {
            if (groups.at(slotOf(keyOf(i)).partition).isVoter(cluster.idOf(node)))
                cluster.storeLocally(node++,
                                     {.key = keyOf(i), .version = {clockAt(cluster.wallMs(0)), 1}});
        }
        QVERIFY(cluster.runUntil(60'000, [&] { return cluster.recordsAgree(); }));
    }
};

QTEST_APPLESS_MAIN(TestPartitions)
#include "tst_partitions.moc"
