// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

#include <algorithm>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Adds a machine whose disk is a copy of the disk of \a original. Does not start it.
int copyOf(SimCluster &cluster, int original, const std::vector<int> &join)
{
    const int copy = cluster.addNode(join);
    cluster.copyDisk(original, copy);
    return copy;
}

bool isRefused(const SimCluster &cluster, int node)
{
    return cluster.diskState(node).isRefused && cluster.view(node).detail.contains("set-aside") &&
           !isReady(cluster, node);
}

} // namespace

/// A data directory was copied, so two processes have one node id. See
/// docs/decisions/0037-identity.md.
class TestCopies : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void copyIsRefusedBesideItsOriginal();
    void copyIsTheMemberIfTheOriginalIsOff();
    void gossipEndsOneOfTwoProcesses();
    void restartIsNotTakenForCopy();
    void manyRestartsAreNotTakenForCopy();
    void copyCannotMakeOriginalLeave();
};

/// In the large cluster, most members get rare heartbeats from the original.
void TestCopies::copyIsRefusedBesideItsOriginal()
{
    for (const int nodes : {2, 3, 16}) {
        SimCluster cluster(1);
        QVERIFY(cluster.form(nodes));
        cluster.run(20'000);
        const int copy = copyOf(cluster, 1, {0});
        cluster.start(copy);
        for (int i = 0; i < 1000; ++i) {
            cluster.run(10);
            QVERIFY(isReady(cluster, 1) && !isReady(cluster, copy));
            QCOMPARE(memberSeenBy(cluster, 0, cluster.idOf(1)).address, "10.0.0.2:6660");
        }
        QVERIFY(isRefused(cluster, copy));
        QCOMPARE(forget(cluster, copy, kAllDown).status, OperatorStatus::Conflict);
        // The copy does not use a restart of the original.
        cluster.crash(1);
        cluster.crash(copy);
        cluster.start(copy);
        QVERIFY(!becomesReady(cluster, copy, 90'000));
        cluster.start(1);
        QVERIFY(becomesReady(cluster, 1));
    }
}

void TestCopies::copyIsTheMemberIfTheOriginalIsOff()
{
    for (const bool isPaused : {false, true}) {
        SimCluster cluster(2);
        QVERIFY(cluster.form(3));
        cluster.run(1000);
        if (isPaused)
            cluster.setPaused(2, true);
        else
            cluster.crash(2);
        cluster.run(8000);
        const int copy = copyOf(cluster, 2, {0});
        cluster.start(copy);
        QVERIFY(becomesReady(cluster, copy));
        QVERIFY(succeeds(cluster, cluster.put(copy, "k", "1", kAll)));
        cluster.startAll();
        QVERIFY(cluster.runUntil(10'000, [&] { return isRefused(cluster, 2); }));
        cluster.run(30'000);
        QVERIFY(succeeds(cluster, cluster.put(copy, "k", "2", kAll)));
    }
}

/// No member reaches both processes.
void TestCopies::gossipEndsOneOfTwoProcesses()
{
    SimCluster cluster(6);
    QVERIFY(cluster.form(4));
    cluster.run(1000);
    const int copy = copyOf(cluster, 0, {1});
    for (const auto &[one, other] : {std::pair(0, 1), {0, copy}, {copy, 2}, {copy, 3}})
        cluster.setCutBothWays(one, other, true);
    cluster.run(10'000);
    cluster.start(copy);
    cluster.run(20'000);
    QVERIFY(isRefused(cluster, 0) != isRefused(cluster, copy));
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
        }
    }
}

/// One member is away for more starts than the chain holds.
void TestCopies::manyRestartsAreNotTakenForCopy()
{
    SimCluster cluster(14);
    QVERIFY(cluster.form(3));
    cluster.run(2000);
    cluster.crash(1);
    for (std::size_t start = 0; start < 2 * kRunsMax; ++start) {
        cluster.powerOff(0);
        cluster.start(0);
        cluster.run(cluster.randomBelow(start % 2 == 0 ? 10 : 3000));
    }
    cluster.start(1);
    QVERIFY(converges(cluster));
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
    cluster.healAll();
    cluster.run(20'000);
    QVERIFY(cluster.operationOutcome(leave));
    QCOMPARE(cluster.operationOutcome(leave)->status, OperatorStatus::Conflict);
    QVERIFY(isRefused(cluster, copy) && isReady(cluster, 2));
}

QTEST_APPLESS_MAIN(TestCopies)
#include "tst_copies.moc"
