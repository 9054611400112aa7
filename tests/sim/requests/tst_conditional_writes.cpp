// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr int kNodes = 3;
constexpr qint64 kNoticedMs = 6000; ///< After this time, nodes have noticed a cut.

WriteRequest replacing(const QByteArray &key, Version version, const QByteArray &value)
{
    WriteRequest request{key, RecordKind::Value, value};
    request.condition.ifMatch = VersionSet{false, {version}};
    return request;
}

WriteRequest creating(const QByteArray &key, const QByteArray &value)
{
    WriteRequest request{key, RecordKind::Value, value};
    request.condition.ifNoneMatch = VersionSet{true, {}};
    return request;
}

} // namespace

/// The home of a key judges all conditional writes of the key. See core::UpdateJudge.
class TestConditionalWrites : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void oneOfConcurrentReplacementsWins_data();
    void oneOfConcurrentReplacementsWins();
    void oneOfConcurrentCreatesWins();
    void askedNodeHoldsAcknowledgedWrite();
    void refusalReportsCurrentVersion();
    void deleteCanBeConditional();
    void homeLearnsVersionFromAskedNode();
    void homeLearnsVersionFromMajority();
    void writePassesBrokenConnection();
    void anotherMemberReplacesDeadHome();
    void anotherMemberReplacesHomeThatRefusesWrites_data();
    void anotherMemberReplacesHomeThatRefusesWrites();
    void askedNodeJudgesIfHomeRefuses();
    void valueIsRefusedIfMostDisksAreFull();
    void silentHomeLeavesOutcomeUnknown();
};

void TestConditionalWrites::oneOfConcurrentReplacementsWins_data()
{
    QTest::addColumn<bool>("isConnectionBroken");
    QTest::newRow("healthy cluster") << false;
    QTest::newRow("two members do not reach each other") << true;
}

/// All nodes replace the same version at the same time.
void TestConditionalWrites::oneOfConcurrentReplacementsWins()
{
    QFETCH(const bool, isConnectionBroken);
    SimCluster cluster(1);
    QVERIFY(cluster.form(kNodes));
    std::map<QByteArray, Version> versions;
    for (const QByteArray key : {"a", "b", "c", "d", "e", "f", "g", "h"})
        versions[key] = outcomeOf(cluster, cluster.put(0, key, "0", kAll)).version;
    if (isConnectionBroken) {
        cluster.setCutBothWays(0, 1, true);
        cluster.run(kNoticedMs);
    }
    for (auto &[key, version] : versions) {
        for (int round = 1; round <= 20; ++round) {
            std::vector<size_t> writes;
            for (int i = 0; i < 9; ++i) {
                const QByteArray value = QByteArray::number(round) + '/' + QByteArray::number(i);
                writes.push_back(cluster.write(i % kNodes, replacing(key, version, value)));
                cluster.run(cluster.randomBelow(3));
            }
            std::vector<Version> won;
            for (const size_t write : writes) {
                const WriteOutcome outcome = outcomeOf(cluster, write);
                if (outcome.status == WriteStatus::Done)
                    won.push_back(outcome.version);
                else
                    QCOMPARE(outcome.status, WriteStatus::ConditionFailed);
            }
            QCOMPARE(won.size(), 1U);
            version = won.front();
        }
        QVERIFY(cluster.runUntil(isConnectionBroken ? 60'000 : 2000,
                                 [&] { return cluster.recordsAgree(); }));
        QCOMPARE(cluster.records(0).find(key)->version, version);
    }
    QCOMPARE(cluster.violation(), QByteArray());
}

void TestConditionalWrites::oneOfConcurrentCreatesWins()
{
    SimCluster cluster(2);
    QVERIFY(cluster.form(kNodes));
    for (int round = 0; round < 20; ++round) {
        const QByteArray key = "lock" + QByteArray::number(round);
        std::vector<size_t> writes;
        for (int i = 0; i < 6; ++i)
            writes.push_back(cluster.write(i % kNodes, creating(key, QByteArray::number(i))));
        int won = 0;
        for (const size_t write : writes)
            won += succeeds(cluster, write) ? 1 : 0;
        QCOMPARE(won, 1);
    }
}

void TestConditionalWrites::askedNodeHoldsAcknowledgedWrite()
{
    SimCluster cluster(3);
    QVERIFY(cluster.form(kNodes));
    for (int i = 0; i < 30; ++i) {
        const int node = i % kNodes;
        const QByteArray key = keyOf(i);
        const WriteOutcome outcome =
            outcomeAtOnce(cluster, cluster.write(node, creating(key, "v")));
        QCOMPARE(outcome.status, WriteStatus::Done);
        const auto held = cluster.records(node).find(key);
        QVERIFY(held && held->version == outcome.version);
    }
}

void TestConditionalWrites::refusalReportsCurrentVersion()
{
    SimCluster cluster(4);
    QVERIFY(cluster.form(kNodes));
    const WriteOutcome first = outcomeOf(cluster, cluster.put(0, "k", "1", kAll));
    for (int node = 0; node < kNodes; ++node) {
        const WriteOutcome create = outcomeOf(cluster, cluster.write(node, creating("k", "2")));
        QCOMPARE(create.status, WriteStatus::ConditionFailed);
        QCOMPARE(create.version, first.version);
        QVERIFY(create.existed);
        const WriteOutcome replacement =
            outcomeOf(cluster, cluster.write(node, replacing("nothing", {5, 5}, "2")));
        QCOMPARE(replacement.status, WriteStatus::ConditionFailed);
        QVERIFY(!replacement.existed);
    }
}

void TestConditionalWrites::deleteCanBeConditional()
{
    SimCluster cluster(5);
    QVERIFY(cluster.form(kNodes));
    const WriteOutcome first = outcomeOf(cluster, cluster.put(0, "k", "1", kAll));
    WriteRequest remove = replacing("k", {7, 7}, {});
    remove.kind = RecordKind::Tombstone;
    QCOMPARE(statusOf(cluster, cluster.write(1, remove)), WriteStatus::ConditionFailed);

    remove.condition.ifMatch->versions = {first.version};
    const WriteOutcome removed = outcomeOf(cluster, cluster.write(2, remove));
    QCOMPARE(removed.status, WriteStatus::Done);
    QVERIFY(removed.existed);
    QVERIFY(succeeds(cluster, cluster.write(0, creating("k", "2"))));
}

/// The home has not received a write that the asked node holds. The client replaces that version.
void TestConditionalWrites::homeLearnsVersionFromAskedNode()
{
    SimCluster cluster(6);
    QVERIFY(cluster.form(kNodes));
    const int home = homeOf(cluster, "k");
    const int asked = (home + 1) % kNodes;
    const int third = (home + 2) % kNodes;
    cluster.setCutBothWays(third, home, true);
    const WriteOutcome first = outcomeOf(cluster, cluster.put(third, "k", "1"));
    QVERIFY(cluster.runUntil(1000, [&] { return cluster.records(asked).find("k").has_value(); }));
    QVERIFY(!cluster.records(home).find("k"));

    const WriteOutcome second =
        outcomeOf(cluster, cluster.write(asked, replacing("k", first.version, "2")));
    QCOMPARE(second.status, WriteStatus::Done);
    QVERIFY(second.version > first.version);
}

/// The two other members hold a write that has not reached the home.
void TestConditionalWrites::homeLearnsVersionFromMajority()
{
    SimCluster cluster(10);
    QVERIFY(cluster.form(kNodes));
    cluster.run(1000);
    const int home = homeOf(cluster, "k");
    const int writer = (home + 1) % kNodes;
    cluster.setCut(writer, home, true);
    const size_t first = cluster.put(writer, "k", "1", kQuorum);
    QVERIFY(cluster.runUntil(1200, [&] { return cluster.result(first).isAnswered; }));
    QVERIFY(!cluster.records(home).find("k"));
    const WriteOutcome late = outcomeOf(cluster, cluster.write(home, creating("k", "2")));
    QCOMPARE(late.status, WriteStatus::ConditionFailed);
    QCOMPARE(late.tag.value(), cluster.result(first).outcome.version);
}

/// The asked node and the home do not reach each other, and the third member reaches both.
void TestConditionalWrites::writePassesBrokenConnection()
{
    SimCluster cluster(7);
    QVERIFY(cluster.form(kNodes));
    const int home = homeOf(cluster, "k0");
    const int asked = (home + 1) % kNodes;
    cluster.setCutBothWays(asked, home, true);
    cluster.run(3000); // The third member passes the first writes on, and then becomes the home.
    int stalls = 0;
    for (int i = 0; i < 20; ++i) {
        const QByteArray key = keyOf(i);
        const qint64 beganMs = cluster.nowMs();
        const WriteOutcome first = outcomeAtOnce(cluster, cluster.write(asked, creating(key, "1")));
        stalls += cluster.nowMs() - beganMs >= 100 ? 1 : 0;
        QCOMPARE_LE(stalls, 2); // Each end of the connection has to lose its lease.
        QCOMPARE(first.status, WriteStatus::Done);
        QCOMPARE(readOutcomeOf(cluster, cluster.read(asked, {key})).record.value().version,
                 first.version);
        const WriteOutcome second =
            outcomeAtOnce(cluster, cluster.write(asked, replacing(key, first.version, "2")));
        QCOMPARE(second.status, WriteStatus::Done);
        QCOMPARE(readOutcomeOf(cluster, cluster.read(asked, {key})).record.value().value, "2");
        QCOMPARE(statusOf(cluster, cluster.write(asked, creating(key, "3"))),
                 WriteStatus::ConditionFailed);
        cluster.run(500);
    }
    QCOMPARE(cluster.violation(), QByteArray());
}

void TestConditionalWrites::anotherMemberReplacesDeadHome()
{
    SimCluster cluster(8);
    QVERIFY(cluster.form(kNodes));
    const int home = homeOf(cluster, "k");
    const int asked = (home + 1) % kNodes;
    cluster.crash(home);
    QVERIFY(cluster.runUntil(
        10'000, [&] { return succeeds(cluster, cluster.write(asked, creating("k", "1"))); }));

    // When the old home returns, it knows what was written without it.
    cluster.start(home);
    QVERIFY(cluster.runUntil(20'000, [&] { return cluster.allReady(); }));
    QCOMPARE(statusOf(cluster, cluster.write(home, creating("k", "2"))),
             WriteStatus::ConditionFailed);
}

void TestConditionalWrites::anotherMemberReplacesHomeThatRefusesWrites_data()
{
    QTest::addColumn<bool>("isDiskFull");
    QTest::newRow("its disk is full") << true;
    QTest::newRow("its clock is wrong") << false;
}

/// One machine must not stop the conditional writes of its keys at the others.
void TestConditionalWrites::anotherMemberReplacesHomeThatRefusesWrites()
{
    QFETCH(const bool, isDiskFull);
    SimCluster cluster(15);
    QVERIFY(cluster.form(kNodes));
    const auto setFault = [&](bool isFaulty) {
        if (isDiskFull)
            cluster.setDiskFull(2, isFaulty);
        else
            cluster.setWallOffset(2, isFaulty ? 86'400'000 : 0);
        QVERIFY(succeeds(cluster, cluster.put(0, "k", "1"))); // A full disk shows at a write.
        cluster.run(3000);
    };
    int judgedByOthers = 0;
    for (const bool isFaulty : {true, false}) {
        setFault(isFaulty);
        for (int i = 0; i < 30; ++i) {
            const QByteArray key = keyOf(i) + (isFaulty ? "a" : "b");
            judgedByOthers += isFaulty && homeOf(cluster, key) == 2 ? 1 : 0;
            QCOMPARE(outcomeOf(cluster, cluster.write(i % kNodes, creating(key, "v"))).status,
                     WriteStatus::Done);
            QCOMPARE(outcomeOf(cluster, cluster.write(i % kNodes, creating(key, "v"))).status,
                     WriteStatus::ConditionFailed);
        }
    }
    QVERIFY(judgedByOthers > 3);
    QCOMPARE(cluster.violation(), QByteArray());
}

void TestConditionalWrites::askedNodeJudgesIfHomeRefuses()
{
    SimCluster cluster(9);
    QVERIFY(cluster.form(kNodes));
    cluster.run(1000);
    const int home = homeOf(cluster, "k");
    cluster.setDiskFull(home, true); // No member knows that yet.
    QVERIFY(succeeds(cluster, cluster.write((home + 1) % kNodes, creating("k", "1"))));
}

/// A value on one member alone would make each later quorum read of its key fail.
void TestConditionalWrites::valueIsRefusedIfMostDisksAreFull()
{
    SimCluster cluster(9);
    QVERIFY(cluster.form(kNodes));
    WriteRequest plain{"plain", RecordKind::Value, "1"};
    plain.concern = {WriteConcern::Kind::Quorum};
    for (const bool areFull : {true, false}) {
        cluster.setDiskFull(1, areFull);
        cluster.setDiskFull(2, areFull);
        cluster.put(0, "k", "1"); // A full disk shows at a write.
        cluster.run(10'000);
        for (const WriteRequest &write : {plain, creating("new", "1")}) {
            QCOMPARE(statusOf(cluster, cluster.write(0, write)),
                     areFull ? WriteStatus::NotReady : WriteStatus::Done);
        }
    }
    QCOMPARE(cluster.violation(), QByteArray());
}

void TestConditionalWrites::silentHomeLeavesOutcomeUnknown()
{
    SimCluster cluster(9);
    QVERIFY(cluster.form(kNodes));
    const int home = homeOf(cluster, "k");
    const int asked = (home + 1) % kNodes;
    cluster.setPaused(home, true);
    const WriteOutcome outcome = outcomeOf(cluster, cluster.write(asked, creating("k", "1")));
    QCOMPARE(outcome.status, WriteStatus::TooFewReplicas);
    QCOMPARE(outcome.acked, 0);
    QCOMPARE(cluster.violation(), QByteArray());
}

QTEST_APPLESS_MAIN(TestConditionalWrites)
#include "tst_conditional_writes.moc"
