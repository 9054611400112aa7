// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/disk_space.h"
#include "tests/sim/support/real_wire.h"
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Returns how many ms a write without `w` takes at \a node.
qint64 timeOfWrite(SimCluster &cluster, int node)
{
    const qint64 beganMs = cluster.nowMs();
    outcomeAtOnce(cluster, cluster.put(node, "k", "v", kDefaultWriteConcern));
    return cluster.nowMs() - beganMs;
}

WriteRequest creating(int number)
{
    WriteRequest create{QByteArray::number(number), RecordKind::Value, "v"};
    create.concern = kDefaultWriteConcern;
    create.condition.ifNoneMatch = VersionSet{true, {}};
    return create;
}

/// Creates \a count keys at node 0, one in each half second. Returns how many were done in that
/// time.
int promptCreates(SimCluster &cluster, int count)
{
    int done = 0;
    for (int i = 0; i < count; ++i) {
        const size_t write = cluster.write(0, creating(i));
        cluster.run(500);
        const auto &result = cluster.result(write);
        done += result.isAnswered && result.outcome.status == WriteOutcome::Status::Done ? 1 : 0;
    }
    return done;
}

} // namespace

/// A slow member hardly delays the others, and serves no old data.
class TestSlowMembers : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void resumedMemberReadsThroughOthersUntilItKeepsUp();
    void memberThatWasAwayIsBehindWithoutHints_data();
    void memberThatWasAwayIsBehindWithoutHints();
    void slowMemberStaysBehindWhenWriterEnds_data();
    void slowMemberStaysBehindWhenWriterEnds();
    void memberIsBehindWhilePeersGiveItRecords();
    void slowMemberDoesNotHoldUpRestartOfOthers();
    void memberThatComesBackWaitsForComparison();
    void memberThatMissedNothingIsNotBehind();
    void slowMemberIsToldWhenTheClientIsAnswered();
    void memberWithSlowDiskJudgesNoConditions();
    void idleDiskStaysTooSlowUntilItIsFast();
    void probeOfSlowDiskMissesRegularWrites();
    void updatesPassBadLine();
    void updatesPassLineThatStallsNowAndThen();
    void nodeThatCannotStoreDoesNotWaitForItsCopy();
    void conditionalWriteWaitsForReachableMembers();
};

void TestSlowMembers::resumedMemberReadsThroughOthersUntilItKeepsUp()
{
    SimCluster cluster(2);
    QVERIFY(cluster.form(3));
    cluster.run(1000);
    QVERIFY(!cluster.view(2).isBehind);
    cluster.setPaused(2, true);
    timeOfWrite(cluster, 0);
    cluster.run(500);
    cluster.setPaused(2, false);
    cluster.run(20);
    QVERIFY(cluster.view(2).isBehind);
    QVERIFY(!cluster.view(1).isBehind);
    const ReadOutcome outcome = readOutcomeOf(cluster, cluster.read(2, {"k"}));
    QVERIFY(outcome.record);
    QCOMPARE(outcome.record->value, "v");
    QVERIFY(cluster.runUntil(5000, [&] { return !cluster.view(2).isBehind; }));
    QVERIFY(timeOfWrite(cluster, 0) < 30);
    QCOMPARE(cluster.records(2).find("k")->version, cluster.records(0).find("k")->version);
}

void TestSlowMembers::memberThatWasAwayIsBehindWithoutHints_data()
{
    QTest::addColumn<bool>("isPaused");
    QTest::newRow("cut off") << false;
    QTest::newRow("paused") << true;
}

/// The writer loses its hints in a restart. The member must find out by itself that it is behind.
void TestSlowMembers::memberThatWasAwayIsBehindWithoutHints()
{
    QFETCH(const bool, isPaused);
    SimCluster cluster(9);
    QVERIFY(cluster.form(3));
    const auto setAway = [&](bool isAway) {
        if (isPaused)
            cluster.setPaused(2, isAway);
        else
            isolate(cluster, 2, isAway);
    };
    setAway(true);
    cluster.run(20'000);
    constexpr int kKeys = 500;
    for (int i = 0; i < kKeys; ++i)
        QVERIFY(succeeds(cluster, cluster.put(0, keyOf(i), "1")));
    cluster.crash(0);
    cluster.start(0);
    cluster.run(30'000);
    setAway(false);
    int partial = 0;
    for (int step = 0; step < 30'000 && cluster.records(2).recordCount() < kKeys; ++step) {
        if (isPaused && step > 100) // It has woken up.
            QVERIFY(cluster.view(2).isBehind);
        if (cluster.records(2).recordCount() > 0) {
            QVERIFY(cluster.view(2).isBehind);
            ++partial;
        }
        cluster.run(1);
    }
    QVERIFY(partial > 0);
    QVERIFY(cluster.runUntil(3000, [&] { return !cluster.view(2).isBehind; }));
}

void TestSlowMembers::slowMemberStaysBehindWhenWriterEnds_data()
{
    QTest::addColumn<bool>("returns");
    QTest::newRow("the writer restarts") << true;
    QTest::newRow("the writer loses its power") << false;
}

/// The disk of the member takes longer than a lost link counts, and longer than an anti-entropy
/// session waits.
void TestSlowMembers::slowMemberStaysBehindWhenWriterEnds()
{
    QFETCH(const bool, returns);
    SimCluster cluster(9);
    QVERIFY(cluster.form(3));
    cluster.setSyncMs(2, 60'000);
    QVERIFY(succeeds(cluster, cluster.put(0, "k", "1", kDefaultWriteConcern)));
    cluster.run(1000);
    cluster.setSyncMs(2, 0);
    if (returns)
        (cluster.crash(0), cluster.start(0));
    else
        cluster.powerOff(0);
    int step = 0;
    for (; step < 1000 && valueOn(cluster, 2, "k") != "1"; ++step) {
        QVERIFY(cluster.view(2).isBehind);
        cluster.run(100);
    }
    QVERIFY(step > 500 && step < 1000);
    QVERIFY(cluster.runUntil(5000, [&] { return !cluster.view(2).isBehind; }));
}

/// On a slow line, the answers for the member's own anti-entropy session wait behind the records of
/// its peers.
void TestSlowMembers::memberIsBehindWhilePeersGiveItRecords()
{
    SimCluster cluster(9);
    QVERIFY(cluster.form(3));
    bool isWriting = true;
    cluster.setDelay([&](int, int to, const Message &message) -> std::optional<int> {
        const bool isPush = std::holds_alternative<Push>(message);
        if (to == 2 && (std::holds_alternative<LeavesReply>(message) || (isPush && isWriting)))
            return {};
        return to == 2 && isPush ? 2500 : 0;
    });
    constexpr int kKeys = 1000;
    for (int i = 0; i < kKeys; ++i)
        cluster.put(0, keyOf(i), "1", kDefaultWriteConcern);
    cluster.run(1500);
    cluster.crash(0);
    isWriting = false;
    cluster.start(0);
    const qint64 beganMs = cluster.nowMs();
    for (int step = 0; step < 1000 && cluster.records(2).recordCount() < kKeys; ++step) {
        QVERIFY(cluster.view(2).isBehind);
        for (const int node : {1, 2}) {
            const MemberView row = memberSeenBy(cluster, node, cluster.idOf(2));
            if (step == 130)
                QCOMPARE(std::ranges::count(row.problems, ProblemKind::Behind, &Problem::kind), 1);
        }
        cluster.run(100);
    }
    QVERIFY(cluster.nowMs() - beganMs > 15'000); // Longer than a lost link counts.
    QCOMPARE(cluster.records(2).recordCount(), kKeys);
}

/// After a power cut, the member that has missed the writes starts first and serves alone.
void TestSlowMembers::slowMemberDoesNotHoldUpRestartOfOthers()
{
    SimCluster cluster(9);
    QVERIFY(cluster.form(3));
    cluster.crash(2);
    constexpr int kKeys = 1000;
    for (int i = 0; i < kKeys; ++i)
        cluster.put(0, keyOf(i), "1", kDefaultWriteConcern);
    cluster.run(3000);
    cluster.crashAll();
    cluster.start(2);
    QVERIFY(cluster.runUntil(20'000, [&] { return isReady(cluster, 2); }));
    cluster.setDelay([](int, int to, const Message &message) {
        return to == 2 && std::holds_alternative<Push>(message) ? 2500 : 0;
    });
    cluster.start(0);
    // To give all records would take 8 rounds of 2.5 s.
    QVERIFY(cluster.runUntil(5000, [&] { return cluster.records(2).recordCount() > 0; }));
    QVERIFY(!isReady(cluster, 0) && cluster.view(2).isBehind);
    // No other member could answer.
    const size_t read = cluster.read(2, {keyOf(0)});
    cluster.run(10);
    QCOMPARE(cluster.readResult(read).outcome.status, ReadStatus::Done);
    QVERIFY(cluster.runUntil(5000, [&] { return isReady(cluster, 0); }));
    QVERIFY(cluster.runUntil(30'000, [&] { return !cluster.view(2).isBehind; }));
    QCOMPARE(cluster.records(2).recordCount(), kKeys);
}

/// A deletion by prefix waits in this way. At first, nothing shows that the member lacks writes.
void TestSlowMembers::memberThatComesBackWaitsForComparison()
{
    SimCluster cluster(9);
    QVERIFY(cluster.form(3));
    cluster.setPaused(2, true);
    cluster.run(20'000);
    QVERIFY(succeeds(cluster, cluster.put(0, "k", "1")));
    cluster.crash(0);
    cluster.start(0);
    cluster.run(30'000);
    cluster.setPaused(2, false);
    QVERIFY(!cluster.waitsForWrites(2) || valueOn(cluster, 2, "k") == "1");
    cluster.run(5000);
    QVERIFY(cluster.waitsForWrites(2));
}

/// An anti-entropy session with the third member cannot end, because that member stores nothing.
void TestSlowMembers::memberThatMissedNothingIsNotBehind()
{
    SimCluster cluster(10);
    QVERIFY(cluster.form(3));
    cluster.setSyncMs(2, 600'000);
    QVERIFY(succeeds(cluster, cluster.put(0, "k", "1")));
    isolate(cluster, 0);
    cluster.run(20'000);
    isolate(cluster, 0, false);
    // Node 0 may count as behind until it has a heartbeat of each member.
    QVERIFY(cluster.runUntil(30'000, [&] { return cluster.isLinkedWithAll(0); }));
    cluster.run(100);
    for (int step = 0; step < 3000; ++step) {
        cluster.run(10);
        QVERIFY(!cluster.view(0).isBehind);
    }
}

void TestSlowMembers::slowMemberIsToldWhenTheClientIsAnswered()
{
    SimCluster cluster(9);
    QVERIFY(cluster.form(3));
    cluster.run(1000);
    cluster.setSyncMs(2, 1200); // Longer than its exclusion can take.
    timeOfWrite(cluster, 0);
    cluster.run(10);
    QVERIFY(cluster.view(2).isBehind);
}

void TestSlowMembers::memberWithSlowDiskJudgesNoConditions()
{
    SimCluster cluster(4);
    QVERIFY(cluster.form(3));
    const auto countProblems = [&cluster](int node) {
        std::size_t count = 0;
        for (const MemberView &member : cluster.view(node).members)
            count += member.problems.size();
        return count;
    };
    cluster.setSyncMs(2, 2000);
    cluster.put(2, "k", "v");
    cluster.run(1500);
    QCOMPARE(countProblems(0), 0U); // One slow write is no reason for an alert.
    // Node 0 has not sent a write yet. It knows of the slow disk only from the heartbeats.
    std::vector<size_t> writes;
    for (int i = 100; i < 120; ++i)
        writes.push_back(cluster.write(0, creating(i)));
    cluster.run(1200);
    for (const size_t write : writes)
        QVERIFY(cluster.result(write).isAnswered);
    QCOMPARE_GE(promptCreates(cluster, 30), 28);
    for (const int node : {0, 2}) {
        const auto members = cluster.view(node).members;
        const auto slow = std::ranges::find(members, cluster.idOf(2), &MemberView::id);
        QCOMPARE(countProblems(node), 2U); // It is behind too.
        QCOMPARE(slow->problems.at(0).kind, ProblemKind::DiskSlow);
    }
    // The clients of the slow member do not wait for its disk either, and still read their writes.
    for (int i = 200; i < 205; ++i) {
        const qint64 beganMs = cluster.nowMs();
        QCOMPARE(outcomeAtOnce(cluster, cluster.write(2, creating(i))).status, WriteStatus::Done);
        QCOMPARE_LT(cluster.nowMs() - beganMs, 1200);
        QVERIFY(cluster.view(2).isBehind);
        QVERIFY(readOutcomeOf(cluster, cluster.read(2, {creating(i).key})).record);
        cluster.run(20'000);
    }
    // A time without writes does not show that the disk is fast.
    QVERIFY(!cluster.runUntil(90'000, [&] { return countProblems(0) == 0; }));
    cluster.setSyncMs(2, 0);
    QVERIFY(cluster.runUntil(35'000, [&] { return countProblems(0) == 0; }));
}

void TestSlowMembers::idleDiskStaysTooSlowUntilItIsFast()
{
    SimCluster cluster(4);
    QVERIFY(cluster.form(3));
    cluster.run(5000);
    const auto takesWrites = [&] { return cluster.view(2).writeRefusal() == nullptr; };
    cluster.setSyncMs(2, 3500);
    cluster.put(2, "first", "v");
    cluster.run(15'000);
    QVERIFY(!cluster.runUntil(60'000, takesWrites));
    const auto isOnlySlow = [&] {
        return cluster.view(2).ownProblem(ProblemKind::DiskSlow) != nullptr;
    };
    QVERIFY(cluster.runUntil(10'000, isOnlySlow));
    QCOMPARE(statusAfter(cluster, 10, cluster.put(2, "refused", "v")), WriteStatus::NotReady);
    const WriteRequest patient{.key = "patient", .value = "v", .timeoutMs = 20'000};
    QCOMPARE(statusAfter(cluster, 20'000, cluster.write(2, patient)), WriteStatus::Done);

    // Without a faster member, a write is worth a try.
    isolate(cluster, 2);
    cluster.run(20'000);
    QVERIFY(cluster.runUntil(10'000, isOnlySlow));
    cluster.put(2, "tried", "v");
    cluster.setSyncMs(2, 0);
    QVERIFY(cluster.runUntil(20'000, takesWrites));
    QCOMPARE(valueOn(cluster, 2, "tried"), "v");
    QCOMPARE(valueOn(cluster, 2, "refused"), "(none)");
    QVERIFY(isLogged(cluster, "the disk is slow") && isLogged(cluster, "the disk is fast again"));
}

/// The simulated disk lets writes overlap, so this test asks DiskSpace directly.
void TestSlowMembers::probeOfSlowDiskMissesRegularWrites()
{
    constexpr qint64 kSyncMs = 2000;
    Effects effects;
    DiskSpace disk;
    disk.tick({}, kSyncMs, {{0, 0}, effects});
    QVERIFY(!disk.takeProbe(20'000 + kSyncMs));
    QVERIFY(disk.takeProbe(30'000 - 2 * kSyncMs));
}

/// As with a wrong MTU: a large message blocks its connection permanently, and then each new one.
void TestSlowMembers::updatesPassBadLine()
{
    SimCluster cluster(5);
    QVERIFY(cluster.form(3));
    std::array<bool, 3> isBlocked = {};
    cluster.setDelay([&](int from, int to, const Message &message) {
        bool &blocked = isBlocked.at(static_cast<size_t>(from));
        const auto *const push = std::get_if<Push>(&message);
        const auto isLarge = [](const Record &each) { return each.key == "large"; };
        if (to == 2 && std::holds_alternative<Hello>(message))
            blocked = false;
        blocked |= to == 2 && push && std::ranges::any_of(push->records, isLarge);
        return to == 2 && blocked ? std::nullopt : std::optional(0);
    });
    QVERIFY(succeeds(cluster, cluster.put(0, "large", "v", kDefaultWriteConcern)));
    // Each of the 5 new connections seems to work for 700 ms, which can delay two updates.
    QCOMPARE_GE(promptCreates(cluster, 60), 60 - 5 * 2);
}

/// As with packet loss: a connection waits for a retransmission, and then catches up.
void TestSlowMembers::updatesPassLineThatStallsNowAndThen()
{
    SimCluster cluster(8);
    QVERIFY(cluster.form(3));
    cluster.run(1000);
    cluster.setDelay([&cluster, beganMs = cluster.nowMs()](int, int to, const Message &) {
        const auto inPeriodMs = static_cast<int>((cluster.nowMs() - beganMs) % 4000);
        return to == 2 ? std::max(1800 - inPeriodMs, 0) : 0;
    });
    cluster.put(0, "k", "v");
    cluster.run(2000);
    // The member gets its lease back between two stalls, so each of the 8 stalls delays writes.
    QCOMPARE_GE(promptCreates(cluster, 60), 60 - 8 * 2);
}

void TestSlowMembers::nodeThatCannotStoreDoesNotWaitForItsCopy()
{
    SimCluster cluster(6);
    useRealWire(cluster);
    QVERIFY(cluster.form(5));
    cluster.setDiskFull(0, true);
    cluster.put(0, "k", "v");
    cluster.setSyncMs(4, 150);
    cluster.run(1000);
    for (int i = 0; i < 20; ++i) {
        const qint64 beganMs = cluster.nowMs();
        WriteRequest create = creating(i);
        if (i % 2 == 0)
            create.concern = {WriteConcern::Kind::Quorum};
        QCOMPARE(outcomeAtOnce(cluster, cluster.write(0, create)).status,
                 WriteOutcome::Status::Done);
        QCOMPARE_LT(cluster.nowMs() - beganMs, 1200);
        // Any other member may answer the next read at this node.
        QVERIFY(cluster.view(0).isBehind && cluster.records(4).find(create.key));
    }
}

void TestSlowMembers::conditionalWriteWaitsForReachableMembers()
{
    SimCluster cluster(7);
    QVERIFY(cluster.form(3));
    cluster.setSyncMs(2, 80);
    cluster.run(1000);
    for (int i = 0; i < 20; ++i)
        QCOMPARE(outcomeAtOnce(cluster, cluster.write(0, creating(i))).acked, 3);
}

QTEST_APPLESS_MAIN(TestSlowMembers)
#include "tst_slow_members.moc"
