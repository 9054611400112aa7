// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/hybrid_clock.h"
#include "tests/sim/real_wire.h"
#include "tests/sim/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr int kKeys = 600;

/// A cluster with three copies of each key.
struct Split : SimCluster
{
    explicit Split(quint64 seed = 1)
        : SimCluster(seed)
    {
        setCopies(3);
        useRealWire(*this);
    }

    bool begin(int nodes) { return form(nodes) && becomesBalanced(*this) && (run(1000), true); }
    /// The same with a memory limit for each node, and one zone of \a zones after the other.
    bool begin(int nodes, qint64 memoryBytes, const QByteArrayList &zones = {{}})
    {
        for (int node = 0; node < nodes; ++node) {
            setMemoryMax(addNode(node == 0 ? std::vector<int>() : std::vector{0}), memoryBytes);
            setZone(node, zones[node % zones.size()]);
        }
        startAll();
        return becomesBalanced(*this) && (run(2000), true);
    }
    int join(qint64 memoryBytes = 0)
    {
        setMemoryMax(addNode({0, 1, 2}), memoryBytes);
        start(count() - 1);
        return count() - 1;
    }
    /// Writes the keys 0 to \a keys - 1 in one batch. Returns how many were stored.
    int fill(int keys = kKeys, const QByteArray &value = "v", int node = 0)
    {
        WriteGroup group;
        for (int i = 0; i < keys; ++i)
            group.writes.push_back(
                {.key = keyOf(i), .value = value, .concern = kDefaultWriteConcern});
        return static_cast<int>(
            std::ranges::count(outcomesOf(node, group), WriteStatus::Done, &WriteOutcome::status));
    }
    [[nodiscard]] Group groupOf(const QByteArray &key, int node = 0) const
    {
        return view(node).placement.groups.at(slotOf(key).partition);
    }
    /// Returns the machines that have \a role for \a key, as \a node knows it.
    [[nodiscard]] std::vector<int> having(Role role, const QByteArray &key, int node = 0) const
    {
        std::vector<int> nodes;
        for (int each = 0; each < count(); ++each) {
            if (groupOf(key, node).roleOf(idOf(each)) == role)
                nodes.push_back(each);
        }
        return nodes;
    }
    [[nodiscard]] qint64 recordsInAll() const
    {
        qint64 sum = 0;
        for (int node = 0; node < count(); ++node)
            sum += isRunning(node) ? records(node).recordCount() : 0;
        return sum;
    }
    [[nodiscard]] int placesOf(int node) const
    {
        return memberSeenBy(*this, node, idOf(node)).places;
    }
    QByteArray valueAt(int node, const QByteArray &key, ReadConcern concern = {})
    {
        const ReadOutcome outcome = readOutcomeOf(*this, read(node, {key, concern}));
        return outcome.record ? outcome.record->value : outcome.detail;
    }
    ListingOutcome pageAt(int node, const ListQuery &query, bool hasValues = false)
    {
        const std::size_t listing = list(node, {query, hasValues});
        runUntil(5000, [&] { return listingResult(listing).isAnswered; });
        return listingResult(listing).outcome;
    }
};

/// Five members. The key moves from `outgoing` to `incoming`, and the test decides when.
struct Move : Split
{
    /// Returns when `incoming` is a learner and has copied the value "old".
    bool begin()
    {
        if (!Split::begin(4, memoryBytes) || fill(kKeys, "old") != kKeys)
            return false;
        run(restMs);
        setCodec([this](LinkId, Message message) {
            auto *const beat = std::get_if<Heartbeat>(&message);
            for (int node = 0; beat != nullptr && node < count(); ++node)
                beat->confirmed = diskState(node).layout.step < lastStep ? beat->confirmed : 0;
            return message;
        });
        lastStep = stepAt(0) + 1;
        incoming = join(memoryBytes);
        run(5000);
        for (int i = 0; i < kKeys && groupOf(key).incoming == 0; ++i)
            key = keyOf(i);
        for (const int node : having(Role::Reader, key))
            (idOf(node) == groupOf(key).outgoing ? outgoing : staying) = node;
        return valueOn(*this, incoming, key) == "old";
    }
    [[nodiscard]] quint64 stepAt(int node) const { return view(node).placement.step; }
    /// Allows one more layout. Stops in the millisecond in which \a node has it.
    bool step(int node)
    {
        ++lastStep;
        for (int ms = 0; ms < 5000 && stepAt(node) < lastStep; ++ms)
            run(1);
        return stepAt(node) == lastStep;
    }
    void losePushesTo(int node)
    {
        setDelay([node](int, int to, const Message &message) {
            const bool isLost = to == node && std::holds_alternative<Push>(message);
            return isLost ? std::nullopt : std::optional(0);
        });
    }

    qint64 memoryBytes = 0;
    qint64 restMs = 0;    ///< Before the move.
    quint64 lastStep = 0; ///< Confirmations of this layout do not arrive.
    QByteArray key = keyOf(0);
    int incoming = 0;
    int outgoing = 0;
    int staying = 0;
};

} // namespace

/// A cluster with more members than copies.
class TestPartitions : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void fourthMemberBringsTheFirstLayout()
    {
        Split cluster;
        QVERIFY(cluster.begin(3));
        QCOMPARE(cluster.fill(), kKeys);
        QCOMPARE(cluster.sent<Layout>(), 0);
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

    void learnerLeavesWithoutEndingItsMove()
    {
        Move move;
        QVERIFY(move.begin());
        QCOMPARE(
            operatorOutcomeOf(move, move.incoming, {OperatorRequest::Kind::Leave}, 30'000).status,
            OperatorStatus::Done);
        QCOMPARE(move.stepAt(0), move.lastStep);
    }

    void learnerWithFullDiskIsWithdrawn()
    {
        Move move;
        QVERIFY(move.begin());
        move.setDiskFull(move.incoming, true);
        QVERIFY(succeeds(move, move.put(move.staying, move.key, "new", kAll)));
        move.run(3000);
        QCOMPARE(move.view(0).placement.moving, 0);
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
            const auto *const request = std::get_if<CopyRequest>(&message);
            if (request != nullptr && request->ballot)
                judged += move.groupOf(request->key).outgoing == move.idOf(from) ? 1 : 0;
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
        cluster.start(6);
        for (int ms = 0; ms < 10'000 && !isReady(cluster, 6); ++ms)
            cluster.run(1);
        QVERIFY(isReady(cluster, 6));
        QCOMPARE(cluster.recordsInAll(), 3 * kKeys);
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
        QCOMPARE(move.recordsInAll(), 3 * (kKeys - 1));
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

    void mergingNodeGivesItsKeysToTheirVoters()
    {
        Split cluster;
        QVERIFY(cluster.begin(5));
        const int single = cluster.addNode({});
        cluster.start(single);
        QVERIFY(becomesReady(cluster, single));
        QCOMPARE(cluster.fill(kKeys, "own", single), kKeys);
        cluster.crash(single);
        cluster.setJoin(single, {0});
        cluster.start(single);
        QVERIFY(becomesBalanced(cluster));
        QCOMPARE(cluster.recordsInAll(), 3 * kKeys);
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
    }

    void fullMemberStopsOnlyItsPartitions()
    {
        constexpr qint64 kLimit = 200'000;
        Split cluster;
        QVERIFY(cluster.begin(8, kLimit));
        const PlacementView::Room empty = cluster.view(0).placement.room.value();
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

    void fourthMemberWaitsForMemberThatIsDown()
    {
        Split cluster;
        QVERIFY(cluster.begin(3));
        cluster.crash(2);
        const int added = cluster.join();
        cluster.run(20'000);
        QVERIFY(cluster.view(added).detail.contains("when all members serve"));
        QVERIFY(succeeds(cluster, cluster.put(added, "k", "v", kQuorum)));
        QCOMPARE(cluster.valueAt(added, "k"), "v");
        cluster.start(2);
        QVERIFY(becomesBalanced(cluster));
    }

    void lostCopiesWaitForRoom()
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
        cluster.join(1'000'000);
        cluster.run(30'000);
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
        for (int i = 0; cluster.records(3).memoryBytes() < 1'800'000; ++i) {
            if (const QByteArray key = "own" + keyOf(i);
                cluster.groupOf(key).isVoter(cluster.idOf(3)))
                cluster.storeLocally(
                    3, {.key = key, .version = {1, 1}, .value = QByteArray(1000, 'x')});
        }
        cluster.healAll();
        cluster.run(30'000);
        QVERIFY(!cluster.recordsAgree());
        for (int added = 0; added < 3; ++added)
            cluster.join(2'000'000);
        cluster.run(120'000);
        QVERIFY(cluster.isConverged());
        QCOMPARE(cluster.view(0).placement.full, 0);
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

    void formerVoterSavesPartitionWhoseVotersAreLost()
    {
        Move move;
        move.setPurgeDelay(2000);
        move.restMs = 100'000;
        QVERIFY(move.begin() && move.step(move.outgoing));
        move.run(1000);
        QVERIFY(move.diskState(move.outgoing).watermark > move.records(0).newestClock());
        QVERIFY(move.step(move.outgoing));
        for (const int voter : move.having(Role::Reader, move.key, move.outgoing))
            move.crash(voter);
        move.run(10'000);
        move.lastStep += 100;
        QCOMPARE(forget(move, move.outgoing, kAllDown).status, OperatorStatus::Done);
        QVERIFY(becomesBalanced(move));
        QCOMPARE(move.valueAt(move.outgoing, move.key), "old");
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

    void roomIsCheckedBeforeDataMoves()
    {
        Split cluster;
        QVERIFY(cluster.begin(4, 1'000'000));
        QCOMPARE(cluster.fill(1000, QByteArray(1000, 'x')), 1000);
        cluster.run(2000);
        const PlacementView::Room room = cluster.view(0).placement.room.value();
        QVERIFY(std::abs(room.usedBytes - 1'052'000) < 5000);
        QVERIFY(!room.survivesLoss);
        QVERIFY(cluster.operate(0, {OperatorRequest::Kind::Leave}).detail.contains("memory"));
        QVERIFY(cluster.operate(0, settingCopies(4)).detail.contains("memory"));
    }
};

QTEST_APPLESS_MAIN(TestPartitions)
#include "tst_partitions.moc"
