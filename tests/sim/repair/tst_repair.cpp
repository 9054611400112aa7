// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"
#include "tests/support/plain_record.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;
using dynakv::testing::record;

namespace {

constexpr qint64 kRepairMsMax = 20'000;

bool isOnAll(const SimCluster &cluster, const Record &record)
{
    for (int node = 0; node < cluster.count(); ++node) {
        if (cluster.records(node).find(record.key) != record)
            return false;
    }
    return true;
}

enum class Difference { OneHasIt, OneLacksIt, OneIsNewer };

} // namespace

/// Heartbeats report a hash of all records. If replicas differ, they compare and repair themselves.
class TestRepair : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void newClusterComparesWithEachMemberInTurn();
    void differenceIsRepairedInTime_data();
    void differenceIsRepairedInTime();
    void equalTablesAreRarelyCompared();
    void writesInFlightCauseNoComparison();
    void comparisonsAtOneTimeShareTheWork();
};

void TestRepair::differenceIsRepairedInTime_data()
{
    QTest::addColumn<int>("nodes");
    QTest::addColumn<Difference>("difference");
    QTest::addColumn<int>("writeEveryMs");
    for (const int nodes : {3, 10}) {
        for (const int everyMs : {0, 20}) {
            const char *how = everyMs > 0 ? "beside writes" : "at rest";
            QTest::addRow("%d nodes %s: one has it", nodes, how)
                << nodes << Difference::OneHasIt << everyMs;
            QTest::addRow("%d nodes %s: one lacks it", nodes, how)
                << nodes << Difference::OneLacksIt << everyMs;
            QTest::addRow("%d nodes %s: one is newer", nodes, how)
                << nodes << Difference::OneIsNewer << everyMs;
        }
    }
}

void TestRepair::differenceIsRepairedInTime()
{
    QFETCH(const int, nodes);
    QFETCH(const Difference, difference);
    QFETCH(const int, writeEveryMs);
    qint64 longestMs = 0;
    for (quint64 seed = 1; seed <= (nodes == 3 ? 20U : 6U); ++seed) {
        SimCluster cluster(seed);
        cluster.setCopies(nodes);
        QVERIFY(cluster.formFromDisks(nodes));
        for (int i = 0; i < 100; ++i)
            cluster.put(i % nodes, keyOf(i), "1");
        // The anti-entropy sessions that follow new links are over then.
        cluster.run(30'000 + cluster.randomBelow(10'000));
        const int one = cluster.randomBelow(nodes);
        // Above the watermark, or the members would refuse the records.
        const quint64 clock = cluster.records(0).newestClock();
        const Record older = record("differs", {clock + 1, 77}, "1");
        const Record newer = record("differs", {clock + 2, 77}, "2");
        for (int node = 0; node < nodes; ++node) {
            if (difference == Difference::OneIsNewer)
                cluster.storeLocally(node, node == one ? newer : older);
            else if ((node == one) == (difference == Difference::OneHasIt))
                cluster.storeLocally(node, newer);
        }
        QVERIFY(!isOnAll(cluster, newer));
        const qint64 startMs = cluster.nowMs();
        qint64 writtenMs = startMs;
        int writes = 0;
        while (!isOnAll(cluster, newer) && cluster.nowMs() - startMs <= kRepairMsMax) {
            if (writeEveryMs > 0 && cluster.nowMs() - writtenMs >= writeEveryMs) {
                writtenMs = cluster.nowMs();
                ++writes;
                cluster.put(writes % nodes, "w" + QByteArray::number(writes % 500), "1");
            }
            cluster.run(10);
        }
        longestMs = std::max(longestMs, cluster.nowMs() - startMs);
        QVERIFY2(isOnAll(cluster, newer), QByteArray::number(seed).constData());
    }
    qInfo("repaired after %.2f s at most", static_cast<double>(longestMs) / 1000);
}

void TestRepair::equalTablesAreRarelyCompared()
{
    const int nodes = 10;
    SimCluster cluster(1);
    QVERIFY(cluster.form(nodes));
    for (int i = 0; i < 100; ++i)
        cluster.put(i % nodes, keyOf(i), "1");
    cluster.run(30'000);
    cluster.resetSent();
    cluster.run(100'000);
    QVERIFY(cluster.sent<RootsRequest>() > 0);
    QCOMPARE_LE(cluster.sent<RootsRequest>(), nodes * 15); // One per node every 7 s.
    QCOMPARE(cluster.sent<LeavesRequest>(), 0);            // No partition differed.
}

/// While a write is in flight, the hashes differ for some milliseconds.
void TestRepair::writesInFlightCauseNoComparison()
{
    const int nodes = 10;
    SimCluster cluster(2);
    QVERIFY(cluster.form(nodes));
    cluster.run(30'000);
    cluster.resetSent();
    for (int i = 0; i < 100; ++i) {
        cluster.put(i % nodes, keyOf(i), "1");
        cluster.run(1000);
    }
    QCOMPARE_LE(cluster.sent<RootsRequest>(), nodes * 15);
}

void TestRepair::newClusterComparesWithEachMemberInTurn()
{
    SimCluster cluster(9);
    QVERIFY(cluster.form(3));
    cluster.run(90'000);
    for (const int peer : {1, 2}) {
        const auto comparedMs = memberSeenBy(cluster, 0, cluster.idOf(peer)).comparedMs;
        QVERIFY(cluster.wallMs(0) - comparedMs < 30'000);
    }
}

/// After a cut, three anti-entropy sessions can bring the same records to one member over one slow
/// line.
void TestRepair::comparisonsAtOneTimeShareTheWork()
{
    SimCluster cluster(9);
    QVERIFY(cluster.form(3));
    isolate(cluster, 2);
    cluster.run(10'000);
    constexpr int kKeys = 2000;
    const quint64 clock = cluster.records(0).newestClock() + 1;
    for (const int node : {0, 1}) {
        for (int i = 0; i < kKeys; ++i)
            cluster.storeLocally(node, record(keyOf(i), {clock, 77}, "1"));
    }
    qint64 sent = 0;
    cluster.setDelay([&sent](int, int to, const Message &message) {
        const auto countOf = [](const auto &each) -> qint64 {
            if constexpr (requires { each.records.size(); })
                return std::ssize(each.records);
            return 0;
        };
        const qint64 count = to == 2 ? std::visit(countOf, message) : 0;
        sent += count;
        return count > 0 ? 1000 : 0;
    });
    isolate(cluster, 2, false);
    QVERIFY(cluster.runUntil(60'000, [&] { return cluster.recordsAgree(); }));
    QCOMPARE_LT(sent, 2 * kKeys);
}

QTEST_APPLESS_MAIN(TestRepair)
#include "tst_repair.moc"
