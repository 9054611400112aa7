// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/sim_questions.h"

#include <QTest>

#include <algorithm>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Both processes may be ready for this long after a cut between them has healed.
constexpr qint64 kBothReadyMsMax = 5000;

/// Adds a machine whose disk is a copy of the disk of \a original. Does not start it.
int copyOf(SimCluster &cluster, int original, const std::vector<int> &join)
{
    const int copy = cluster.addNode(join);
    cluster.copyDisk(original, copy);
    return copy;
}

void cutLinks(SimCluster &cluster, int node, const std::vector<int> &others)
{
    for (const int other : others)
        cluster.setCutBothWays(node, other, true);
}

/// Runs for \a ms and returns for how long both nodes were ready in that time.
qint64 bothReadyMs(SimCluster &cluster, int one, int other, qint64 ms)
{
    qint64 both = 0;
    for (; ms > 0; ms -= 10) {
        cluster.run(10);
        both += isReady(cluster, one) && isReady(cluster, other) ? 10 : 0;
    }
    return both;
}

bool hasAll(const SimCluster &cluster, int node, const std::vector<QByteArray> &keys)
{
    return std::all_of(keys.begin(), keys.end(), [&](const QByteArray &key) {
        return cluster.records(node).find(key).has_value();
    });
}

bool reportsCopy(SimCluster &cluster, int node)
{
    const ClusterView view = cluster.view(node);
    return std::ranges::any_of(view.members, [](const MemberView &member) {
        return std::ranges::count(member.problems, ProblemKind::DuplicateId, &Problem::kind) > 0;
    });
}

/// Returns the keys of all acknowledged writes.
std::vector<QByteArray> acknowledgedKeys(const SimCluster &cluster)
{
    std::vector<QByteArray> keys;
    for (const WriteResult &result : cluster.allWrites()) {
        if (result.outcome.status == WriteStatus::Done)
            keys.push_back(result.key);
    }
    return keys;
}

/// Writes new keys during random faults. Returns whether both nodes were ready at the same time.
bool faultsMakeBothReady(SimCluster &cluster, int original, int copy)
{
    Random &random = cluster.random();
    const int nodes = cluster.count();
    bool wereBothReady = false;
    for (int step = 0; step < 200; ++step) {
        const int node = random.below(2) == 0   ? cluster.randomBelow(nodes)
                         : random.below(2) == 0 ? original
                                                : copy;
        const int other = (node + 1 + cluster.randomBelow(nodes - 1)) % nodes;
        switch (random.below(14)) {
        case 0:
        case 1:
            cluster.setCutBothWays(node, other, true);
            break;
        case 2:
            cluster.setCut(node, other, true);
            break;
        case 3:
            isolate(cluster, node);
            break;
        case 4:
            cluster.setPaused(node, true);
            break;
        case 5:
            if (cluster.isRunning(node) && random.below(4) == 0)
                random.below(2) == 0 ? cluster.crash(node) : cluster.powerOff(node);
            break;
        case 6:
            cluster.healAll();
            cluster.startAll();
            break;
        default:
            cluster.put(node, "w" + QByteArray::number(step), "1");
        }
        cluster.run(cluster.randomBelow(1500));
        wereBothReady = wereBothReady || (isReady(cluster, original) && isReady(cluster, copy));
    }
    return wereBothReady;
}

} // namespace

/// A data directory was copied, so two processes run with one node id. Only one of them may serve.
/// See core::IdentityGuard.
class TestCopies : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void copyIsRefusedInLargeCluster();
    void copyStandsDownWhenIsolatedOriginalReturns();
    void isolatedCopyStandsDownWhenItMeetsOthers();
    void copyStandsDownAfterPartition();
    void copyStandsDownWhenPausedOriginalResumes();
    void copyStandsDownOnGossipAlone();
    void copyTakesOverWhenOriginalCrashes();
    void restartedOriginalKeepsItsId();
    void copyWithSlowClockStandsDown();
    void restartIsNotTakenForCopy();
    void copyThatTakesOverRestoresNoDeletedKeys();
    void copyOfSingleNodeStandsDown();
    void copyFromBeforeJoiningDoesNotVote_data();
    void copyFromBeforeJoiningDoesNotVote();
    void copyCannotMakeOriginalLeave();
    void copyForgetsOnlyMembersThatAreGone();
    void membersReportRunningCopy_data();
    void membersReportRunningCopy();
    void restartIsNotReportedAsCopy();
    void writesWithEqualClocksConverge();
    void oneProcessServesAfterRandomFaults();
};

void TestCopies::copyForgetsOnlyMembersThatAreGone()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(3));
    cluster.run(5000);
    const int copy = copyOf(cluster, 0, {1, 2});
    cluster.start(copy);
    for (int attempt = 0; attempt < 40; ++attempt) {
        cluster.run(3000);
        QCOMPARE(forget(cluster, copy, kAllDown).status, OperatorOutcome::Status::Conflict);
    }
    for (const int node : {0, 1, 2})
        cluster.crash(node);
    cluster.run(30'000);
    QCOMPARE(forget(cluster, copy, kAllDown).status, OperatorOutcome::Status::Done);
}

void TestCopies::membersReportRunningCopy_data()
{
    QTest::addColumn<int>("join");
    QTest::addColumn<bool>("forgets");
    QTest::newRow("dials all members") << 1 << false;
    QTest::newRow("dials only the original") << 0 << true;
    QTest::newRow("dials only another member") << 1 << true;
}

void TestCopies::membersReportRunningCopy()
{
    QFETCH(const int, join);
    QFETCH(const bool, forgets);
    SimCluster cluster(1);
    QVERIFY(cluster.form(3));
    cluster.run(5000);
    const int copy = copyOf(cluster, 0, {join});
    isolate(cluster, copy);
    cluster.start(copy);
    cluster.run(30'000);
    if (forgets)
        QCOMPARE(forget(cluster, copy, kAllDown).status, OperatorOutcome::Status::Done);
    cluster.healAll();
    cluster.run(20'000);
    for (int second = 0; second < 120; ++second) {
        cluster.run(1000);
        for (const int node : {0, 1, 2})
            QVERIFY(reportsCopy(cluster, node) && isReady(cluster, node));
    }
    cluster.crash(copy);
    cluster.run(30'000);
    for (const int node : {0, 1, 2})
        QVERIFY(!reportsCopy(cluster, node));
}

/// After a power failure, the members still have their links with the old process.
void TestCopies::restartIsNotReportedAsCopy()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(3));
    for (int round = 0; round < 30; ++round) {
        cluster.powerOff(0);
        cluster.start(0);
        cluster.run(cluster.randomBelow(5000));
        QVERIFY(!reportsCopy(cluster, 1));
    }
}

/// Most members get rare heartbeats from the original, so they could take the copy for a restart.
void TestCopies::copyIsRefusedInLargeCluster()
{
    constexpr int kNodes = 16;
    SimCluster cluster(1);
    QVERIFY(cluster.form(kNodes));
    cluster.run(20'000);
    const int copy = copyOf(cluster, 5, {0});
    cluster.start(copy);
    for (int i = 0; i < 5000; ++i) {
        cluster.run(1);
        for (int node = 0; node < kNodes; node += 3)
            QCOMPARE(memberSeenBy(cluster, node, cluster.idOf(5)).address,
                     QByteArray("10.0.0.6:6660"));
    }
    for (int i = 0; i < 600; ++i) {
        cluster.run(100);
        QVERIFY(isReady(cluster, 5) && !isReady(cluster, copy));
    }
    QVERIFY(cluster.view(copy).detail.contains("copy"));
    for (int node = 0; node < kNodes; ++node) {
        QCOMPARE(memberSeenBy(cluster, node, cluster.idOf(5)).address, "10.0.0.6:6660");
        QCOMPARE(cluster.stateSeenBy(node, 5), MemberState::Alive);
    }
    cluster.crash(copy);
    cluster.wipe(copy);
    QVERIFY(cluster.membershipsAgree());
}

void TestCopies::copyStandsDownWhenIsolatedOriginalReturns()
{
    SimCluster cluster(2);
    QVERIFY(cluster.form(3));
    cluster.run(1000);
    const int copy = copyOf(cluster, 2, {0});
    isolate(cluster, 2);
    cluster.run(10'000);
    cluster.start(copy);
    QVERIFY(becomesReady(cluster, copy));
    QVERIFY(isReady(cluster, 2));
    const size_t here = cluster.put(2, "original", "1");
    const size_t there = cluster.put(copy, "copy", "1");
    cluster.run(1000);
    QCOMPARE(cluster.result(here).outcome.status, WriteStatus::Done);
    QCOMPARE(cluster.result(there).outcome.status, WriteStatus::Done);
    cluster.healAll();
    QCOMPARE_LE(bothReadyMs(cluster, 2, copy, 60'000), kBothReadyMsMax);
    QVERIFY(isReady(cluster, 2) && !isReady(cluster, copy));
    QVERIFY2(cluster.view(copy).detail.contains("began earlier and goes on"),
             cluster.view(copy).detail.constData());
    for (const int node : {0, 1, 2})
        QVERIFY(hasAll(cluster, node, {"original", "copy"}));
    QCOMPARE(statusAfter(cluster, 10, cluster.put(copy, "k", "1")), WriteStatus::NotReady);
}

/// The copy served alone at first. All members that it meets later are linked with the original.
void TestCopies::isolatedCopyStandsDownWhenItMeetsOthers()
{
    SimCluster cluster(3);
    QVERIFY(cluster.form(3));
    cluster.run(1000);
    const int copy = copyOf(cluster, 2, {});
    isolate(cluster, copy);
    cluster.start(copy);
    QVERIFY(becomesReady(cluster, copy));
    cluster.put(copy, "alone", "1");
    cluster.run(60'000);
    cluster.healAll();
    QCOMPARE_LE(bothReadyMs(cluster, 2, copy, 60'000), 10'000);
    QVERIFY(isReady(cluster, 2) && !isReady(cluster, copy));
    // The copy still has its write. The others get it when the copy takes over.
    cluster.crash(2);
    QVERIFY(!becomesReady(cluster, copy, 55'000));
    QVERIFY(becomesReady(cluster, copy, 30'000));
    QVERIFY(cluster.runUntil(5000, [&] { return hasAll(cluster, 0, {"alone"}); }));
}

void TestCopies::copyStandsDownAfterPartition()
{
    SimCluster cluster(4);
    QVERIFY(cluster.form(5));
    cluster.run(1000);
    const int copy = copyOf(cluster, 0, {3});
    for (const int left : {0, 1, 2})
        cutLinks(cluster, left, {3, 4, copy});
    cluster.run(10'000);
    cluster.start(copy);
    QVERIFY(becomesReady(cluster, copy));
    std::vector<QByteArray> keys;
    for (const int node : {0, 1, 2, 3, 4, copy}) {
        keys.push_back("of" + QByteArray::number(node));
        cluster.put(node, keys.back(), "1");
    }
    cluster.run(5000);
    cluster.resetSent();
    cluster.healAll();
    QCOMPARE_LE(bothReadyMs(cluster, 0, copy, 20'000), kBothReadyMsMax);
    QVERIFY(isReady(cluster, 0) && !isReady(cluster, copy));
    // The two processes do not refute each other forever.
    QCOMPARE_LT(cluster.sent<Gossip>(), 2000);
    for (int node = 0; node < 5; ++node)
        QVERIFY(hasAll(cluster, node, keys));
}

void TestCopies::copyStandsDownWhenPausedOriginalResumes()
{
    SimCluster cluster(5);
    QVERIFY(cluster.form(3));
    cluster.run(1000);
    cluster.setPaused(2, true);
    cluster.run(8000);
    const int copy = copyOf(cluster, 2, {0});
    cluster.start(copy);
    QVERIFY(becomesReady(cluster, copy));
    cluster.put(copy, "copy", "1");
    cluster.run(1000);
    cluster.setPaused(2, false);
    QCOMPARE_LE(bothReadyMs(cluster, 2, copy, 60'000), kBothReadyMsMax);
    QVERIFY(isReady(cluster, 2) && !isReady(cluster, copy));
    for (const int node : {0, 1, 2})
        QVERIFY(hasAll(cluster, node, {"copy"}));
}

/// No member reaches both processes.
void TestCopies::copyStandsDownOnGossipAlone()
{
    SimCluster cluster(6);
    QVERIFY(cluster.form(4));
    cluster.run(1000);
    const int copy = copyOf(cluster, 0, {1});
    cutLinks(cluster, 0, {1, copy});
    cutLinks(cluster, copy, {2, 3});
    cluster.run(10'000);
    cluster.start(copy);
    QCOMPARE_LE(bothReadyMs(cluster, 0, copy, 60'000), 1000);
    QVERIFY(isReady(cluster, 0) && !isReady(cluster, copy));
}

void TestCopies::copyTakesOverWhenOriginalCrashes()
{
    SimCluster cluster(7);
    QVERIFY(cluster.form(3));
    cluster.run(1000);
    const int copy = copyOf(cluster, 2, {0});
    cluster.start(copy);
    cluster.run(20'000);
    cluster.remove(0, "k");
    cluster.run(1000);
    QVERIFY(isReady(cluster, 2));
    QCOMPARE(cluster.readiness(copy), Readiness::CatchingUp);
    QVERIFY(isLogged(cluster, "one data directory is a copy"));

    cluster.crash(2);
    QVERIFY(becomesReady(cluster, copy, 30'000));
    QVERIFY(cluster.recordsAgree());
    // Now the original has the later claim, so it stands down after a restart.
    cluster.start(2);
    QCOMPARE(bothReadyMs(cluster, 2, copy, 60'000), 0);
    QVERIFY(isReady(cluster, copy));
}

/// The copy started before the original was restarted. But it claims the id again at each attempt,
/// so its claim is the later one.
void TestCopies::restartedOriginalKeepsItsId()
{
    for (const int awayMs : {0, 300, 3000}) {
        SimCluster cluster(8);
        QVERIFY(cluster.form(3));
        cluster.run(1000);
        const int copy = copyOf(cluster, 2, {0});
        isolate(cluster, copy);
        cluster.start(copy);
        QVERIFY(becomesReady(cluster, copy));
        cluster.healAll();
        QVERIFY(cluster.runUntil(30'000, [&] { return !isReady(cluster, copy); }));
        cluster.crash(2);
        cluster.run(awayMs);
        cluster.start(2);
        QCOMPARE(bothReadyMs(cluster, 2, copy, 60'000), 0);
        QVERIFY2(isReady(cluster, 2), QByteArray::number(awayMs).constData());
    }
}

void TestCopies::copyWithSlowClockStandsDown()
{
    SimCluster cluster(12);
    QVERIFY(cluster.form(3));
    cluster.run(1000);
    const int copy = copyOf(cluster, 2, {0});
    cluster.setWallOffset(copy, -50'000);
    isolate(cluster, copy);
    cluster.start(copy);
    QVERIFY(becomesReady(cluster, copy));
    cluster.healAll();
    cluster.run(20'000);
    QVERIFY(isReady(cluster, 2) && !isReady(cluster, copy));
}

/// After a power cut, the others still have links with the old process.
void TestCopies::restartIsNotTakenForCopy()
{
    for (const int nodes : {3, 16}) {
        for (const int awayMs : {0, 200, 1000, 2000, 3000}) {
            SimCluster cluster(13);
            QVERIFY(cluster.form(nodes));
            cluster.run(10'000);
            cluster.powerOff(2);
            cluster.run(awayMs);
            cluster.start(2);
            QVERIFY2(becomesReady(cluster, 2, 6000), QByteArray::number(awayMs).constData());
            cluster.run(20'000);
            QVERIFY(cluster.membershipsAgree());
            for (const QByteArray &line : cluster.log())
                QVERIFY2(!line.contains("began earlier"), line.constData());
        }
    }
}

/// The copy missed a delete. The others have purged it, because the original has it.
void TestCopies::copyThatTakesOverRestoresNoDeletedKeys()
{
    SimCluster cluster(14);
    cluster.setPurgeDelay(5000);
    QVERIFY(cluster.form(3));
    cluster.put(0, "k", "1");
    cluster.run(1000);
    const int copy = copyOf(cluster, 2, {0});
    cluster.start(copy);
    cluster.run(20'000);
    cluster.remove(0, "k");
    QVERIFY(cluster.runUntil(300'000, [&] { return !cluster.records(0).stampOf("k"); }));
    cluster.run(30'000);
    QVERIFY(cluster.records(copy).find("k"));
    cluster.crash(2);
    QVERIFY(becomesReady(cluster, copy, 90'000));
    const auto held = cluster.records(copy).find("k");
    QVERIFY(!held || held->kind == RecordKind::Tombstone);
    QVERIFY(cluster.runUntil(30'000, [&] { return cluster.recordsAgree(); }));
    QCOMPARE(cluster.violation(), QByteArray());
}

void TestCopies::copyOfSingleNodeStandsDown()
{
    SimCluster cluster(9);
    QVERIFY(cluster.form(1));
    cluster.put(0, "k", "v");
    cluster.run(1000);
    const int copy = copyOf(cluster, 0, {0});
    cluster.start(copy);
    QCOMPARE(bothReadyMs(cluster, 0, copy, 60'000), 0);
    QVERIFY(isReady(cluster, 0));
    cluster.crash(0);
    QVERIFY(becomesReady(cluster, copy, 60'000));
}

void TestCopies::copyFromBeforeJoiningDoesNotVote_data()
{
    QTest::addColumn<bool>("hasLed");
    QTest::newRow("it has joined the others") << false;
    QTest::newRow("the others have joined it") << true;
}

/// A lost machine is replaced from its image. Node 1 lacks a write, and node 0, which has it, is
/// off.
void TestCopies::copyFromBeforeJoiningDoesNotVote()
{
    QFETCH(const bool, hasLed);
    SimCluster cluster(19);
    cluster.addNode(hasLed ? std::vector{2} : std::vector<int>());
    cluster.addNode({0});
    const int lost = cluster.addNode({});
    cluster.start(lost);
    cluster.run(200);
    cluster.put(lost, "tried out", "v");
    cluster.run(200);
    cluster.crash(lost);
    const int image = copyOf(cluster, lost, {0, 1});
    cluster.setJoin(lost, {0, 1});
    for (const int node : {0, 1, lost}) {
        cluster.start(node);
        cluster.run(1000);
    }
    QVERIFY(cluster.runUntil(30'000, [&] { return cluster.allReady(); }));
    if (!hasLed) {
        QVERIFY(succeeds(cluster, cluster.remove(0, "tried out")));
        QVERIFY(
            cluster.runUntil(900'000, [&] { return !cluster.records(0).stampOf("tried out"); }));
    }
    cluster.run(30'000);
    cluster.crash(1);
    QVERIFY(succeeds(cluster, cluster.put(0, "k", "new", kQuorum)));
    cluster.crash(0);
    cluster.crash(lost);
    cluster.start(1);
    cluster.start(image);
    cluster.run(30'000);
    QVERIFY(!isReady(cluster, image));
    QVERIFY(readOutcomeOf(cluster, cluster.read(1, {"k", kQuorum})).status !=
            ReadOutcome::Status::Done);
    cluster.start(0);
    QVERIFY(becomesReady(cluster, image, 30'000));
    QCOMPARE(valueOn(cluster, image, "k"), "new");
    QCOMPARE(cluster.records(image).liveCount(), hasLed ? 2 : 1);
}

/// If the copy left, the cluster would forget the id of the original too.
void TestCopies::copyCannotMakeOriginalLeave()
{
    SimCluster cluster(10);
    QVERIFY(cluster.form(3));
    cluster.run(1000);
    const int copy = copyOf(cluster, 2, {});
    isolate(cluster, copy);
    cluster.start(copy);
    QVERIFY(becomesReady(cluster, copy));
    const size_t leave = cluster.beginOperation(copy, {OperatorRequest::Kind::Leave, 0});
    cluster.run(1000);
    QVERIFY(!cluster.operationOutcome(leave));
    cluster.healAll();
    cluster.run(20'000);
    QVERIFY(cluster.operationOutcome(leave));
    QCOMPARE(cluster.operationOutcome(leave)->status, OperatorStatus::Conflict);
    QVERIFY(isReady(cluster, 2));
    QVERIFY(!cluster.diskState(2).isForgotten);
}

/// Two writes can have the same clock, but never the same version.
void TestCopies::writesWithEqualClocksConverge()
{
    SimCluster cluster(11);
    QVERIFY(cluster.form(3));
    cluster.run(1000);
    const int copy = copyOf(cluster, 2, {0});
    isolate(cluster, 2);
    cluster.run(10'000);
    cluster.start(copy);
    cluster.run(60'000); // After this, neither hybrid clock is ahead of the wall clock.
    const size_t here = cluster.put(2, "k", "of the original");
    const size_t there = cluster.put(copy, "k", "of the copy");
    cluster.run(1000);
    QCOMPARE(cluster.result(here).outcome.status, WriteStatus::Done);
    QCOMPARE(cluster.result(there).outcome.status, WriteStatus::Done);
    QCOMPARE(cluster.result(here).outcome.version.clock,
             cluster.result(there).outcome.version.clock);
    QVERIFY(cluster.result(here).outcome.version != cluster.result(there).outcome.version);
    cluster.healAll();
    cluster.run(30'000);
    QVERIFY(isReady(cluster, 2) && !isReady(cluster, copy));
    const auto kept = cluster.records(0).find("k");
    QVERIFY(kept);
    for (const int node : {1, 2})
        QCOMPARE(cluster.records(node).find("k")->value, kept->value);
}

/// Both processes run and accept writes during cuts, pauses and crashes. Afterwards one of them
/// serves, and no acknowledged write is lost.
void TestCopies::oneProcessServesAfterRandomFaults()
{
    constexpr int kNodes = 5;
    const int first = environmentOr("DYNAKV_SIM_FIRST", 1);
    const int seeds = environmentOr("DYNAKV_SIM_SEEDS", 60);
    int originalServes = 0;
    int wereBothReady = 0;
    qint64 bothMsMax = 0;
    for (int seed = first; seed < first + seeds; ++seed) {
        const QByteArray name = "seed " + QByteArray::number(seed);
        SimCluster cluster(static_cast<quint64>(seed));
        QVERIFY2(cluster.form(kNodes), name.constData());
        cluster.run(1000);
        const int original = cluster.randomBelow(kNodes);
        const int copy = copyOf(cluster, original, {(original + 1) % kNodes});
        cluster.start(copy);

        wereBothReady += faultsMakeBothReady(cluster, original, copy) ? 1 : 0;
        cluster.healAll();
        cluster.startAll();

        const qint64 bothMs = bothReadyMs(cluster, original, copy, 30'000);
        bothMsMax = std::max(bothMsMax, bothMs);
        QVERIFY2(bothMs <= 10'000,
                 (name + ": both were ready for " + QByteArray::number(bothMs)).constData());
        QVERIFY2(bothReadyMs(cluster, original, copy, 15'000) == 0, name.constData());
        QVERIFY2(isReady(cluster, original) != isReady(cluster, copy), name.constData());
        const int winner = isReady(cluster, original) ? original : copy;
        const int loser = winner == original ? copy : original;
        originalServes += winner == original ? 1 : 0;

        std::vector<QByteArray> keys = acknowledgedKeys(cluster);
        std::erase_if(keys, [&](const QByteArray &key) { return !hasAll(cluster, winner, {key}); });
        for (int node = 0; node < kNodes; ++node) {
            if (node != original)
                QVERIFY2(isReady(cluster, node) && hasAll(cluster, node, keys), name.constData());
        }

        // The loser still has the writes that only it accepted.
        cluster.crash(winner);
        QVERIFY2(becomesReady(cluster, loser, 100'000), name.constData());
        cluster.run(20'000);
        for (int node = 0; node <= kNodes; ++node) {
            if (node != winner)
                QVERIFY2(hasAll(cluster, node, acknowledgedKeys(cluster)), name.constData());
        }
        QCOMPARE(cluster.violation(), QByteArray());
    }
    qInfo("%d seeds: the original served in the end in %d; both were ready in %d, and after the "
          "faults for at most %d ms",
          seeds, originalServes, wereBothReady, static_cast<int>(bothMsMax));
    QVERIFY(originalServes > 0 && wereBothReady > 0);
}

QTEST_APPLESS_MAIN(TestCopies)
#include "tst_copies.moc"
