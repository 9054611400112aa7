// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/hybrid_clock.h"
#include "tests/sim/support/sim_questions.h"

#include <QTest>

#include <set>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

bool formWithMemory(SimCluster &cluster, qint64 bytes, bool mayRetire = true)
{
    cluster.setMemoryMax(cluster.addNode({}), bytes);
    cluster.setMemoryMax(cluster.addNode({0}), bytes);
    cluster.setMemoryMax(cluster.addNode({0}), bytes);
    if (!mayRetire)
        cluster.forbidRetiring(0);
    cluster.startAll();
    return converges(cluster);
}

/// Writes 30 values that expire after \a ttlMs. They take 60 % of 100 kB. Returns how many were
/// stored.
int writeSessions(SimCluster &cluster, const QByteArray &prefix, qint64 ttlMs)
{
    int stored = 0;
    for (int i = 0; i < 30; ++i) {
        const WriteRequest session{
            .key = prefix + keyOf(i), .value = QByteArray(2000, 'v'), .ttlMs = ttlMs};
        stored +=
            statusAfter(cluster, 1000, cluster.write(0, session)) == WriteStatus::Done ? 1 : 0;
    }
    return stored;
}

/// Adds a dead record, because the table of the simulator counts expired values as keys.
void addTombstone(SimCluster &cluster)
{
    cluster.remove(0, "gone");
}

} // namespace

/// When a member reaches its memory limit, all nodes refuse new values.
class TestFullMembers : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void fullMemberStopsWritesOnAllNodes();
    void returningMemberStoresWhatFits();
    void quorumReadsAndRenewalsKeepTheLimit();
    void fullMemoryGetsFewValuesAgain();
    void expiredValuesMakeSpaceWhileMemberIsAway();
    void valuesFromBeforeTheOutageMakeSpaceToo();
    void returningMemberDropsExpiredValuesAtOnce();
    void expiredValuesMakeSpaceOnTheDisk();
    void expiredValuesMakeSpaceAfterRollingRestart();
    void tombstoneOfExpiredValueHasARealDate();
    void expiredValuesMakeSpaceBeforeNodeIsReady();
    void smallMemberCatchesUpOnExpiredValues();
    void fullDiskLearnsThatReplacedValuesHaveExpired();
    void purgedValuesStayAwayAfterRestart();
    void smallClockStepsDoNotStopPurging();
    void clockThatIsAheadForAMinuteCostsNoValue();
    void overfullMembersServeAfterRestart();
    void memberWithFullDiskLetsOthersAnswer();
    void fullMemberStaysBehindWithoutHints_data();
    void fullMemberStaysBehindWithoutHints();
};

/// The smallest member sets the limit, because a value needs space on every replica.
void TestFullMembers::fullMemberStopsWritesOnAllNodes()
{
    SimCluster cluster(41);
    cluster.addNode({});
    cluster.addNode({0});
    cluster.addNode({1});
    cluster.setMemoryMax(1, 20'000);
    cluster.setMemoryMax(2, 10'000);
    cluster.startAll();
    QVERIFY(cluster.runUntil(10'000, [&] { return cluster.allReady(); }));
    const QByteArray value(300, 'v');
    int stored = 0;
    for (int i = 0; i < 100; ++i) {
        const size_t write = cluster.put(i % 2, keyOf(i), value);
        if (statusAfter(cluster, 300, write) != WriteStatus::Done)
            break;
        ++stored;
    }
    QVERIFY(stored > 20 && stored < 40);
    cluster.run(1000);
    for (int node = 0; node < 3; ++node) {
        QCOMPARE(statusAfter(cluster, 50, cluster.put(node, "more", value)), WriteStatus::NoSpace);
    }
    for (int node = 0; node < 3; ++node) {
        QCOMPARE(statusAfter(cluster, 50, cluster.remove(node, keyOf(node))), WriteStatus::Done);
    }
    cluster.run(1000);
    QVERIFY(cluster.recordsAgree());
    QCOMPARE(cluster.records(2).recordCount(), stored); // The deletes leave tombstones.
    QVERIFY(cluster.records(2).memoryBytes() < 9500);
    for (int node = 0; node < 3; ++node) {
        QCOMPARE(statusAfter(cluster, 100, cluster.put(node, keyOf(node), "\"v\"")),
                 WriteStatus::Done);
    }
    QVERIFY(cluster.recordsAgree());
}

void TestFullMembers::returningMemberStoresWhatFits()
{
    SimCluster cluster(42);
    cluster.addNode({});
    cluster.addNode({0});
    cluster.addNode({0});
    cluster.setMemoryMax(2, 10'000);
    cluster.startAll();
    QVERIFY(cluster.runUntil(10'000, [&] { return cluster.allReady(); }));
    cluster.crash(2);
    QVERIFY(cluster.runUntil(5000, [&] { return cluster.membershipsAgree(); }));
    const QByteArray value(300, 'v');
    for (int i = 0; i < 60; ++i) {
        QCOMPARE(statusAfter(cluster, 20, cluster.put(0, keyOf(i), value)), WriteStatus::Done);
    }
    cluster.start(2);
    cluster.run(30'000);
    // The node has filled its reserve too. It lacks data, so it lets others answer reads.
    QVERIFY(cluster.records(2).memoryBytes() > 9500);
    QVERIFY(cluster.records(2).memoryBytes() <= 11'000);
    QVERIFY(cluster.view(2).isBehind && !cluster.view(2).takesWrites());
    for (int i = 0; i < 60; ++i)
        QVERIFY(readOutcomeOf(cluster, cluster.read(2, {keyOf(i)})).record);
    // The full node does not fetch the same records again and again.
    const qint64 appended = cluster.recordsAppended(2);
    const auto lines = cluster.log().size();
    cluster.run(30'000);
    QCOMPARE(cluster.recordsAppended(2), appended);
    QCOMPARE(cluster.log().size(), lines);
    QCOMPARE(statusAfter(cluster, 100, cluster.put(0, "more", value)), WriteStatus::NoSpace);
    for (int i = 0; i < 60; ++i) {
        cluster.remove(1, keyOf(i));
        cluster.run(20);
    }
    QVERIFY(converges(cluster, 40'000));
    QCOMPARE(cluster.records(2).liveCount(), 0);
    cluster.run(1000); // The next heartbeat reports the free memory.
    QCOMPARE(statusAfter(cluster, 100, cluster.put(0, "more", value)), WriteStatus::Done);
}

void TestFullMembers::quorumReadsAndRenewalsKeepTheLimit()
{
    SimCluster cluster(43);
    cluster.addNode({});
    cluster.addNode({0});
    cluster.setMemoryMax(cluster.addNode({0}), 10'000);
    cluster.startAll();
    QVERIFY(converges(cluster));
    cluster.crash(2);
    QVERIFY(cluster.runUntil(5000, [&] { return cluster.membershipsAgree(); }));
    const QByteArray value(300, 'v');
    for (int i = 0; i < 60; ++i)
        QCOMPARE(statusAfter(cluster, 20, cluster.put(0, keyOf(i), value)), WriteStatus::Done);
    cluster.start(2);
    cluster.run(30'000);
    const qint64 held = cluster.records(2).recordCount();
    QVERIFY(held < 40);
    const auto read = [&](int i) {
        return readOutcomeOf(cluster, cluster.read(2, {keyOf(i), kQuorum}));
    };
    const auto renew = [&](int i) {
        WriteRequest renewal{.key = keyOf(i), .ttlMs = 3'600'000, .concern = kQuorum};
        dynakv::updates::makeRenewal(renewal);
        return statusAfter(cluster, 1200, cluster.write(2, renewal));
    };
    // The two other members are a majority.
    for (int i = 0; i < 60; i += 2) {
        QVERIFY(read(i).record);
        QCOMPARE(renew(i), WriteStatus::Done);
    }
    QCOMPARE(cluster.records(2).recordCount(), held);

    cluster.crash(1);
    cluster.run(10'000);
    for (int i = 1; i < 60; i += 2) {
        const bool isHeld = cluster.records(2).find(keyOf(i)).has_value();
        const ReadOutcome outcome = read(i);
        QCOMPARE(outcome.status == ReadStatus::Done, isHeld);
        QVERIFY2(isHeld || outcome.detail.contains("--max-memory"), outcome.detail.constData());
        QVERIFY(isHeld || renew(i) != WriteStatus::Done);
    }
    QCOMPARE(cluster.records(2).recordCount(), held);
}

void TestFullMembers::fullMemoryGetsFewValuesAgain()
{
    constexpr int kKeys = 4000;
    SimCluster cluster(56);
    QVERIFY(cluster.form(3));
    const auto putAll = [&](qsizetype bytes) {
        cluster.crash(2);
        cluster.run(10'000);
        for (int i = 0; i < kKeys; ++i) {
            cluster.put(0, keyOf(i), QByteArray(bytes, 'v'));
            cluster.run(1);
        }
        cluster.start(2);
    };
    cluster.setMemoryMax(2, 500'000);
    putAll(1000);
    cluster.run(30'000);
    qint64 values = 0;
    cluster.onSend([&](const Message &message) {
        if (const auto *push = std::get_if<Push>(&message))
            values += std::ssize(push->records);
        if (const auto *reply = std::get_if<FetchReply>(&message))
            values += std::ssize(reply->records);
        if (const auto *reply = std::get_if<StampsReply>(&message))
            values += std::ssize(reply->records);
        return qint64{0};
    });
    cluster.run(60'000);
    QCOMPARE_LT(values, 5 * kKeys);
    putAll(1); // Smaller values of its keys still arrive, and make space.
    QVERIFY(converges(cluster, 60'000));
}

void TestFullMembers::expiredValuesMakeSpaceWhileMemberIsAway()
{
    SimCluster cluster(45);
    cluster.setPurgeDelay(20'000);
    QVERIFY(formWithMemory(cluster, 100'000));
    isolate(cluster, 2);
    addTombstone(cluster);
    WriteRequest session{.value = QByteArray(2000, 'v'), .ttlMs = 3'600'000};
    for (int i = 0; i < 60; ++i, session.ttlMs = 10'000) {
        session.key = keyOf(i);
        statusAfter(cluster, 50, cluster.write(0, session));
    }
    QCOMPARE(statusOf(cluster, cluster.write(0, session)), WriteStatus::NoSpace);
    QVERIFY(succeeds(cluster, cluster.remove(0, "unknown")));
    for (int i = 1; i < 30; ++i)
        QVERIFY(succeeds(cluster, cluster.put(2, keyOf(i), "renewed")));
    cluster.run(60'000);
    QCOMPARE(statusOf(cluster, cluster.write(0, session)), WriteStatus::Done);
    cluster.healAll();
    QVERIFY(converges(cluster, 60'000));
    QCOMPARE(valueOn(cluster, 2, keyOf(0)), session.value);
    for (int i = 1; i < 30; ++i)
        QCOMPARE(valueOn(cluster, 0, keyOf(i)), "renewed");
    QCOMPARE(cluster.violation(), "");
}

void TestFullMembers::valuesFromBeforeTheOutageMakeSpaceToo()
{
    SimCluster cluster(47);
    cluster.setPurgeDelay(20'000);
    QVERIFY(formWithMemory(cluster, 100'000, false));
    QCOMPARE(writeSessions(cluster, "old", 200'000), 30);
    cluster.run(150'000);
    cluster.crash(2);
    addTombstone(cluster);
    cluster.run(60'000);
    QCOMPARE(writeSessions(cluster, "new", 3'600'000), 30);
    cluster.crash(0); // It purges at its start.
    cluster.start(0);
    cluster.run(60'000);
    // The member that is away may hold an unfinished renewal, so no key is forgotten yet.
    QCOMPARE(cluster.records(0).recordCount(), 61);
    cluster.start(2);
    cluster.run(180'000);
    QVERIFY(cluster.isConverged());
    QCOMPARE(cluster.records(2).recordCount(), 30);
    QCOMPARE(cluster.violation(), "");
}

/// The steady clocks of the others show that its own one is right.
void TestFullMembers::returningMemberDropsExpiredValuesAtOnce()
{
    SimCluster cluster(48);
    cluster.setPurgeDelay(300'000);
    QVERIFY(formWithMemory(cluster, 100'000));
    QCOMPARE(writeSessions(cluster, "old", 100'000), 30);
    cluster.run(60'000);
    cluster.crash(2);
    cluster.run(300'000);
    cluster.setMemoryMax(2, 70'000);
    addTombstone(cluster);
    cluster.start(2);
    cluster.run(10'000);
    QVERIFY(cluster.records(2).byteCount() < 56'000);
}

void TestFullMembers::expiredValuesMakeSpaceAfterRollingRestart()
{
    SimCluster cluster(48);
    QVERIFY(formWithMemory(cluster, 100'000));
    cluster.run(301'000);
    for (int node = 0; node < 3; ++node) {
        cluster.crash(node);
        cluster.start(node);
        QVERIFY(converges(cluster));
    }
    for (const char *prefix : {"a", "b", "c"})
        QCOMPARE(writeSessions(cluster, prefix, 1000), 30);
}

void TestFullMembers::tombstoneOfExpiredValueHasARealDate()
{
    SimCluster cluster(52);
    cluster.setPurgeDelay(20'000);
    QVERIFY(cluster.form(3));
    cluster.crash(2);
    addTombstone(cluster);
    const qint64 writtenMs = cluster.wallMs(0);
    Record value{.key = "k",
                 .version = {clockAt(writtenMs + 86'400'000), 1},
                 .expiresAtMs = writtenMs + 1000,
                 .value = "v"};
    value.setUpdatedAt(writtenMs);
    cluster.storeLocally(0, value);
    cluster.setDiskUsed(0, 850);
    cluster.run(125'000);
    QCOMPARE(valueOn(cluster, 0, "k"), "(deleted)");
    QCOMPARE(updatedAtMsOf(*cluster.records(0).find("k")), writtenMs);
}

void TestFullMembers::expiredValuesMakeSpaceOnTheDisk()
{
    SimCluster cluster(52);
    cluster.setPurgeDelay(20'000);
    QVERIFY(cluster.form(3));
    cluster.crash(2);
    addTombstone(cluster);
    QCOMPARE(writeSessions(cluster, "old", 1000), 30);
    cluster.run(120'000);
    QVERIFY(cluster.records(0).byteCount() > 60'000);
    cluster.setDiskUsed(0, 850);
    cluster.run(5000);
    QVERIFY(cluster.records(0).byteCount() < 2000);
}

void TestFullMembers::expiredValuesMakeSpaceBeforeNodeIsReady()
{
    SimCluster cluster(53);
    cluster.setPurgeDelay(20'000);
    QVERIFY(cluster.form(3));
    QCOMPARE(writeSessions(cluster, "old", 60'000), 30);
    addTombstone(cluster);
    cluster.run(1000);
    cluster.crash(2);
    QVERIFY(succeeds(cluster, cluster.put(0, "missed", "1")));
    // Without anti-entropy sessions it does not become ready, and gets no tombstones from the
    // others.
    cluster.setDelay([](int, int, const Message &message) {
        return std::holds_alternative<RootsRequest>(message) ? std::nullopt : std::optional(0);
    });
    cluster.keepSpaceForState(2);
    cluster.setDiskFull(2, true);
    cluster.setDiskUsed(2, 1000);
    cluster.start(2);
    cluster.run(200'000);
    QCOMPARE(cluster.readiness(2), Readiness::CatchingUp);
    QCOMPARE_LT(cluster.records(2).byteCount(), 2000);
}

void TestFullMembers::smallMemberCatchesUpOnExpiredValues()
{
    SimCluster cluster(54);
    cluster.setPurgeDelay(20'000);
    QVERIFY(formWithMemory(cluster, 100'000));
    cluster.crash(2);
    addTombstone(cluster);
    cluster.run(10'000);
    QCOMPARE(writeSessions(cluster, "old", 1000), 30);
    cluster.setMemoryMax(2, 30'000);
    cluster.start(2);
    QVERIFY(cluster.runUntil(120'000, [&] { return cluster.readiness(2) == Readiness::Ready; }));
    cluster.run(5000);
    QVERIFY(succeeds(cluster, cluster.put(0, "new", "1")));
    QCOMPARE(cluster.violation(), "");
}

void TestFullMembers::fullDiskLearnsThatReplacedValuesHaveExpired()
{
    SimCluster cluster(55);
    cluster.setPurgeDelay(20'000);
    QVERIFY(cluster.form(3));
    QCOMPARE(writeSessions(cluster, "old", 3'600'000), 30);
    cluster.keepSpaceForState(2);
    cluster.setDiskFull(2, true);
    QCOMPARE(writeSessions(cluster, "old", 1000), 30);
    addTombstone(cluster);
    QVERIFY(cluster.runUntil(200'000, [&] { return cluster.records(2).byteCount() < 2000; }));
    QCOMPARE(cluster.violation(), "");
}

void TestFullMembers::purgedValuesStayAwayAfterRestart()
{
    SimCluster cluster(49);
    cluster.setPurgeDelay(20'000);
    QVERIFY(cluster.form(1));
    QCOMPARE(writeSessions(cluster, "old", 1000), 30);
    cluster.run(60'000);
    QCOMPARE(cluster.records(0).recordCount(), 0);
    cluster.crash(0);
    cluster.start(0);
    cluster.run(1000);
    QCOMPARE(cluster.records(0).recordCount(), 0);
}

void TestFullMembers::smallClockStepsDoNotStopPurging()
{
    SimCluster cluster(50);
    cluster.setPurgeDelay(20'000);
    QVERIFY(cluster.form(1));
    QCOMPARE(writeSessions(cluster, "old", 1000), 30);
    for (qint64 step = 1; step <= 10; ++step) {
        cluster.setWallOffset(0, step * 2000);
        cluster.run(10'000);
    }
    QCOMPARE(cluster.records(0).recordCount(), 0);
}

void TestFullMembers::clockThatIsAheadForAMinuteCostsNoValue()
{
    SimCluster cluster(51);
    cluster.setPurgeDelay(300'000);
    cluster.setMemoryMax(cluster.addNode({}), 70'000);
    cluster.startAll();
    cluster.run(310'000);
    QCOMPARE(writeSessions(cluster, "old", 120'000), 30);
    addTombstone(cluster);
    for (qint64 step = 1; step <= 10; ++step) {
        cluster.setWallOffset(0, step * 70'000);
        cluster.run(6000);
    }
    QVERIFY(cluster.records(0).byteCount() > 60'000);
}

/// The two sides of a cut have written more together than a member can hold.
void TestFullMembers::overfullMembersServeAfterRestart()
{
    SimCluster cluster(46);
    QVERIFY(formWithMemory(cluster, 100'000));
    isolate(cluster, 2);
    for (int i = 0; i < 80; ++i)
        QVERIFY(succeeds(cluster, cluster.put(i % 2 * 2, keyOf(i), QByteArray(2000, 'v'))));
    cluster.healAll();
    cluster.run(20'000);
    // No member has all keys, but each one answers.
    for (int node = 0; node < 3; ++node) {
        const size_t listing = cluster.list(node, {});
        cluster.run(100);
        QVERIFY(cluster.listingResult(listing).outcome.page);
    }
    cluster.crashAll();
    cluster.startAll();
    cluster.run(30'000);
    // Ask a member that has the key. Another one refuses while a member is above its limit.
    for (int i = 0; i < 80; ++i)
        QVERIFY(succeeds(cluster, cluster.remove(i % 2 == 1 ? 2 : i / 2 % 2, keyOf(i))));
    QVERIFY(converges(cluster, 60'000));
}

/// It cannot store the writes of the others, so its own table is out of date.
void TestFullMembers::memberWithFullDiskLetsOthersAnswer()
{
    SimCluster cluster(43);
    QVERIFY(cluster.form(3));
    QCOMPARE(statusAfter(cluster, 100, cluster.put(0, "k", "1")), WriteStatus::Done);
    cluster.setDiskFull(2, true);
    QCOMPARE(statusOf(cluster, cluster.put(0, "k", "2", kDefaultWriteConcern)), WriteStatus::Done);
    for (int second = 0; second < 60; ++second) {
        QCOMPARE(valueOn(cluster, 2, "k"), "1");
        QVERIFY(cluster.view(2).isBehind);
        const ReadOutcome outcome = readOutcomeOf(cluster, cluster.read(2, {"k"}));
        QCOMPARE(outcome.record.value_or(Record{}).value, "2");
        cluster.run(1000);
    }
    cluster.setDiskFull(2, false);
    QVERIFY(cluster.runUntil(60'000,
                             [&] { return cluster.recordsAgree() && !cluster.view(2).isBehind; }));
}

void TestFullMembers::fullMemberStaysBehindWithoutHints_data()
{
    QTest::addColumn<int>("crashed");
    QTest::addColumn<bool>("returns");
    QTest::newRow("the writer restarts") << 0 << true;
    QTest::newRow("the writer stays down") << 0 << false;
    QTest::newRow("the full member restarts too") << 2 << true;
}

/// A node loses its hints when it ends, so it no longer calls the full member late.
void TestFullMembers::fullMemberStaysBehindWithoutHints()
{
    QFETCH(const int, crashed);
    QFETCH(const bool, returns);
    SimCluster cluster(45);
    QVERIFY(cluster.form(3));
    cluster.setDiskFull(2, true);
    QCOMPARE(statusOf(cluster, cluster.put(0, "k", "1", kDefaultWriteConcern)), WriteStatus::Done);
    for (const int node : std::set{0, crashed}) {
        cluster.crash(node);
        cluster.run(1000);
        if (returns)
            cluster.start(node);
    }
    for (int step = 0; step < 600; ++step) {
        cluster.run(100);
        QVERIFY(cluster.view(2).isBehind || cluster.view(2).readiness != Readiness::Ready);
    }
    QCOMPARE(readOutcomeOf(cluster, cluster.read(2, {"k"})).record.value_or(Record{}).value, "1");
    cluster.setDiskFull(2, false);
    QVERIFY(
        cluster.runUntil(15'000, [&] { return isReady(cluster, 2) && !cluster.view(2).isBehind; }));
    QCOMPARE(valueOn(cluster, 2, "k"), "1");
}

QTEST_APPLESS_MAIN(TestFullMembers)
#include "tst_full_members.moc"
