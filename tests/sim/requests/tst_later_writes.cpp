// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr int kNodes = 3;

/// Continues in the millisecond of the answer, like a client that writes again at once.
bool succeedsAtOnce(SimCluster &cluster, size_t write)
{
    return outcomeAtOnce(cluster, write).status == WriteStatus::Done;
}

} // namespace

/// If a client writes a key twice in a row, the later write wins. A refused write is never stored.
class TestLaterWrites : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void writeThatTooFewCanTakeIsNotStored();
    void laterWriteWinsAfterRestart();
    void laterWriteWinsAfterRestartAndCut();
    void laterWriteWinsDespiteWrongClocks();
    void writeAfterReadWins();
    void othersAcceptWritesDuringRestart();
    void minorityStoresNoQuorumWrite_data();
    void minorityStoresNoQuorumWrite();
    void writeThatWaitedDuringPauseIsRefused();
};

void TestLaterWrites::laterWriteWinsAfterRestart()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(kNodes));
    cluster.crash(0);
    cluster.run(500);
    cluster.start(0);
    QVERIFY(converges(cluster));
    cluster.setLoss(50); // The second write often starts before its node has the first one.
    for (int i = 0; i < 300; ++i) {
        const QByteArray key = keyOf(i);
        QVERIFY(succeedsAtOnce(cluster, cluster.put(i % kNodes, key, "1", kQuorum)));
        QVERIFY(succeedsAtOnce(cluster, cluster.put((i + 1) % kNodes, key, "2", kQuorum)));
    }
    QVERIFY(converges(cluster));
    for (int i = 0; i < 300; ++i)
        QCOMPARE(valueOn(cluster, 0, keyOf(i)), "2");
    QCOMPARE(cluster.violation(), QByteArray());
}

void TestLaterWrites::laterWriteWinsAfterRestartAndCut()
{
    SimCluster cluster(2);
    QVERIFY(cluster.form(kNodes));
    cluster.crash(0);
    cluster.start(0);
    QVERIFY(converges(cluster));
    isolate(cluster, 0);
    const WriteConcern alone{WriteConcern::Kind::Count, 1};
    QVERIFY(succeedsAtOnce(cluster, cluster.put(0, "k", "older", alone)));
    cluster.run(3000);
    QVERIFY(succeedsAtOnce(cluster, cluster.put(1, "k", "later", alone)));
    cluster.healAll();
    QVERIFY(converges(cluster));
    QCOMPARE(valueOn(cluster, 0, "k"), "later");
}

void TestLaterWrites::laterWriteWinsDespiteWrongClocks()
{
    SimCluster cluster(3);
    QVERIFY(cluster.form(kNodes));
    cluster.setWallOffset(0, 50'000);
    cluster.setWallOffset(2, -5000);
    for (int i = 0; i < 300; ++i) {
        const QByteArray key = keyOf(i);
        QVERIFY(succeedsAtOnce(cluster, cluster.put(0, key, "1", kQuorum)));
        const int later = 1 + i % 2;
        const bool isDelete = i % 5 == 0;
        const size_t write =
            isDelete ? cluster.remove(later, key, kQuorum) : cluster.put(later, key, "2", kQuorum);
        QVERIFY(succeedsAtOnce(cluster, write));
    }
    QVERIFY(converges(cluster));
    for (int i = 0; i < 300; ++i) {
        QCOMPARE(valueOn(cluster, 0, keyOf(i)), i % 5 == 0 ? "(deleted)" : "2");
    }
    QCOMPARE(cluster.violation(), QByteArray());
}

/// A client reads a value that some members have not received yet, and replaces it.
void TestLaterWrites::writeAfterReadWins()
{
    for (const bool isByQuorum : {false, true}) {
        SimCluster cluster(6);
        QVERIFY(cluster.form(kNodes));
        cluster.run(1000);
        cluster.setCut(0, 1, true);
        const WriteConcern concern = isByQuorum ? kQuorum : kDefaultWriteConcern;
        const size_t first = cluster.put(0, "k", "read", concern);
        QVERIFY(cluster.runUntil(200, [&] { return valueOn(cluster, 2, "k") == "read"; }));
        QVERIFY(succeedsAtOnce(cluster, cluster.put(2, "k", "later", kQuorum)));
        QVERIFY(cluster.runUntil(200, [&] { return valueOn(cluster, 1, "k") == "later"; }));
        cluster.healAll();
        QVERIFY(succeedsAtOnce(cluster, first));
        QVERIFY(converges(cluster));
        QCOMPARE(valueOn(cluster, 0, "k"), "later");
    }
}

void TestLaterWrites::othersAcceptWritesDuringRestart()
{
    SimCluster cluster(4);
    QVERIFY(cluster.form(kNodes));
    for (int round = 0; round < 6; ++round) {
        const int restarted = round % kNodes;
        cluster.crash(restarted);
        cluster.start(restarted);
        for (int i = 0; i < 200; ++i) {
            const int other = (restarted + 1 + i % 2) % kNodes;
            const auto outcome = outcomeAtOnce(cluster, cluster.put(other, "k", "v"));
            QVERIFY2(outcome.status == WriteStatus::Done, outcome.detail.constData());
            cluster.run(20);
        }
    }
}

void TestLaterWrites::minorityStoresNoQuorumWrite_data()
{
    QTest::addColumn<bool>("isConditional");
    QTest::newRow("plain") << false;
    QTest::newRow("with If-Match") << true;
}

void TestLaterWrites::minorityStoresNoQuorumWrite()
{
    QFETCH(const bool, isConditional);
    for (quint64 seed = 1; seed <= 20; ++seed) {
        SimCluster cluster(seed);
        QVERIFY(cluster.form(kNodes));
        const WriteOutcome first = outcomeAtOnce(cluster, cluster.put(0, "k", "1", kAll));
        const auto writeAt = [&](int node, const QByteArray &value) {
            WriteRequest request{"k", RecordKind::Value, value};
            if (isConditional)
                request.condition.ifMatch = VersionSet{false, {first.version}};
            else
                request.concern = kQuorum;
            return outcomeAtOnce(cluster, cluster.write(node, request));
        };
        isolate(cluster, 0);
        cluster.run(8000);
        const WriteOutcome larger = writeAt(1, "accepted");
        QVERIFY2(larger.status == WriteStatus::Done, larger.detail.constData());
        cluster.run(100);
        const qint64 beganMs = cluster.nowMs();
        const WriteOutcome smaller = writeAt(0, "refused");
        QCOMPARE(smaller.status, WriteStatus::NotReady);
        QVERIFY2(smaller.detail.contains("reaches only 1"), smaller.detail.constData());
        QVERIFY(cluster.nowMs() - beganMs <= 10); // At once, not after a time-out.
        QCOMPARE(valueOn(cluster, 0, "k"), "1");
        cluster.healAll();
        QVERIFY(converges(cluster));
        QCOMPARE(valueOn(cluster, 0, "k"), "accepted");
    }
}

/// When the node resumes, the client may have given up, and another client has written.
void TestLaterWrites::writeThatWaitedDuringPauseIsRefused()
{
    SimCluster cluster(5);
    QVERIFY(cluster.form(kNodes));
    cluster.setPaused(0, true);
    cluster.run(100);
    const size_t waiting = cluster.put(0, "k", "waiting", kQuorum);
    cluster.run(1500);
    QVERIFY(succeedsAtOnce(cluster, cluster.put(1, "k", "later", kQuorum)));
    cluster.setPaused(0, false);
    QCOMPARE(outcomeAtOnce(cluster, waiting).status, WriteStatus::NotReady);
    QVERIFY(converges(cluster));
    QCOMPARE(valueOn(cluster, 0, "k"), "later");
    // The node accepts writes again soon.
    QVERIFY(cluster.runUntil(1000, [&cluster] {
        return succeedsAtOnce(cluster, cluster.put(0, "k", "again", kQuorum));
    }));
}

/// Two of five are no majority, so no question for the clocks stops this write.
void TestLaterWrites::writeThatTooFewCanTakeIsNotStored()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(5));
    for (int node = 1; node < 5; ++node)
        cluster.crash(node);
    cluster.run(1000);
    const auto write = cluster.put(0, "k", "v", {WriteConcern::Kind::Count, 2});
    QCOMPARE(outcomeAtOnce(cluster, write).status, WriteOutcome::Status::NotReady);
    QVERIFY(!cluster.records(0).find("k"));
}

QTEST_APPLESS_MAIN(TestLaterWrites)
#include "tst_later_writes.moc"
