// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

#include <algorithm>
#include <map>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// The periods in which some member saw another one in a certain state.
struct Periods
{
    int count = 0;
    qint64 longestMs = 0;
    std::map<std::pair<int, int>, qint64> lastedMs = {}; ///< By observer and subject.

    void sample(int node, int subject, bool isActive, qint64 everyMs)
    {
        qint64 &lasted = lastedMs[{node, subject}];
        count += isActive && lasted == 0 ? 1 : 0;
        lasted = isActive ? lasted + everyMs : 0;
        longestMs = std::max(longestMs, lasted);
    }
};

/// Notes which members the others see as Down or Suspect. Ignores what the accuser sees, and how
/// the accuser is seen.
struct StateWatcher
{
    SimCluster &cluster;
    int accuser = 0;
    Periods down = {};
    Periods suspect = {};

    void run(qint64 ms)
    {
        constexpr qint64 everyMs = 10;
        for (; ms > 0; ms -= everyMs) {
            cluster.run(everyMs);
            for (int node = 0; node < cluster.count(); ++node) {
                for (int subject = 0; subject < cluster.count(); ++subject) {
                    if (node == accuser || subject == accuser || node == subject)
                        continue;
                    const auto state = cluster.stateSeenBy(node, subject);
                    down.sample(node, subject, state == MemberState::Down, everyMs);
                    suspect.sample(node, subject, state == MemberState::Suspect, everyMs);
                }
            }
        }
    }

    void print() const
    {
        qInfo("down %d times, for at most %d ms; suspected %d times, for at most %d ms", down.count,
              static_cast<int>(down.longestMs), suspect.count, static_cast<int>(suspect.longestMs));
    }
};

/// Cuts or heals all paths to \a node. The other nodes still hear it.
void cutIncoming(SimCluster &cluster, int node, bool isCut = true)
{
    for (int other = 0; other < cluster.count(); ++other) {
        if (other != node)
            cluster.setCut(other, node, isCut);
    }
}

} // namespace

/// One node, the accuser, does not hear running members and reports that they are down. The others
/// must not believe it. See docs/decisions/0015-lone-accusers.md.
class TestLoneAccuser : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void nodeThatHearsNobodyCausesNoFalseDowns_data();
    void nodeThatHearsNobodyCausesNoFalseDowns();
    void nodeThatHearsFewCausesNoFalseDowns_data();
    void nodeThatHearsFewCausesNoFalseDowns();
    void changingAccusersCauseNoFalseDowns();
    void pausedNodeIsNotDownDespiteFalseReports();
    void lossOfHalfTheNodesIsNoticedInTime_data();
    void lossOfHalfTheNodesIsNoticedInTime();
};

void TestLoneAccuser::nodeThatHearsNobodyCausesNoFalseDowns_data()
{
    QTest::addColumn<int>("nodes");
    for (const int nodes : {3, 5, 16, 40})
        QTest::addRow("%d nodes", nodes) << nodes;
}

void TestLoneAccuser::nodeThatHearsNobodyCausesNoFalseDowns()
{
    QFETCH(const int, nodes);
    SimCluster cluster(1);
    cluster.setCopies(3);
    QVERIFY(cluster.formFromDisks(nodes));
    cluster.run(20'000);
    cutIncoming(cluster, 1);
    StateWatcher others{cluster, 1};
    others.run(4900); // Until just before it closes its links.
    int seenDown = 0;
    for (int other = 0; other < nodes; ++other)
        seenDown += cluster.stateSeenBy(1, other) == MemberState::Down ? 1 : 0;
    QVERIFY(seenDown > 0);
    others.run(15'000);

    others.print();
    QCOMPARE(others.down.count, 0);
    QVERIFY(others.suspect.longestMs <= 100);
    cutIncoming(cluster, 1, false);
    QVERIFY(cluster.runUntil(20'000, [&] { return cluster.membershipsAgree(); }));
}

void TestLoneAccuser::nodeThatHearsFewCausesNoFalseDowns_data()
{
    QTest::addColumn<int>("nodes");
    QTest::addColumn<int>("silent");
    for (const int nodes : {5, 16, 30}) {
        for (const int silent : {0, 1, nodes / 2, nodes - 3})
            QTest::addRow("%d nodes, %d more not heard", nodes, silent) << nodes << silent;
    }
}

/// Node 0 hears neither node 1 nor \a silent more nodes that it could ask about node 1.
void TestLoneAccuser::nodeThatHearsFewCausesNoFalseDowns()
{
    QFETCH(const int, nodes);
    QFETCH(const int, silent);
    int accusations = 0;
    for (quint64 seed = 1; seed <= 3; ++seed) {
        SimCluster cluster(seed);
        cluster.setCopies(3);
        QVERIFY(cluster.formFromDisks(nodes));
        cluster.run(20'000);
        for (int other = 1; other <= 1 + silent; ++other)
            cluster.setCut(other, 0, true);
        StateWatcher others{cluster, 0};
        bool isAccused = false;
        for (int i = 0; i < 490; ++i) {
            others.run(10);
            isAccused = isAccused || cluster.stateSeenBy(0, 1) != MemberState::Alive;
        }
        accusations += isAccused ? 1 : 0;
        QCOMPARE(others.down.count, 0);
        QVERIFY(others.suspect.longestMs <= 100);
    }
    qInfo("accused in %d of 3 seeds", accusations);
}

void TestLoneAccuser::changingAccusersCauseNoFalseDowns()
{
    const int nodes = environmentOr("DYNAKV_SIM_NODES", 30);
    const int times = environmentOr("DYNAKV_SIM_TIMES", 10);
    SimCluster cluster(static_cast<quint64>(environmentOr("DYNAKV_SIM_FIRST", 1)));
    cluster.setCopies(3);
    QVERIFY(cluster.formFromDisks(nodes));
    cluster.setLoss(50);
    StateWatcher others{cluster, 0};
    for (int i = 0; i < times; ++i) {
        const int accuser = cluster.randomBelow(nodes);
        others.accuser = accuser;
        cutIncoming(cluster, accuser);
        others.run(2500 + cluster.randomBelow(2400));
        cutIncoming(cluster, accuser, false);
        others.run(10'000);
        QVERIFY(cluster.runUntil(20'000, [&] { return cluster.membershipsAgree(); }));
    }
    others.print();
    QCOMPARE(others.down.count, 0);
    QCOMPARE(others.suspect.count, 0);
}

/// A paused node cannot refute the reports. Its pause is too short to make it Down.
void TestLoneAccuser::pausedNodeIsNotDownDespiteFalseReports()
{
    const int nodes = environmentOr("DYNAKV_SIM_NODES", 30);
    const int times = environmentOr("DYNAKV_SIM_TIMES", 10);
    SimCluster cluster(static_cast<quint64>(environmentOr("DYNAKV_SIM_FIRST", 1)));
    cluster.setCopies(3);
    QVERIFY(cluster.formFromDisks(nodes));
    StateWatcher others{cluster, 0};
    for (int i = 0; i < times; ++i) {
        const int accuser = cluster.randomBelow(nodes);
        const int paused = (accuser + 1 + cluster.randomBelow(nodes - 1)) % nodes;
        others.accuser = accuser;
        cutIncoming(cluster, accuser);
        others.run(2300);
        cluster.setPaused(paused, true);
        others.run(1900);
        cluster.setPaused(paused, false);
        others.run(500);
        cutIncoming(cluster, accuser, false);
        others.run(10'000);
        QVERIFY(cluster.runUntil(20'000, [&] { return cluster.membershipsAgree(); }));
    }
    others.print();
    QCOMPARE(others.down.count, 0);
    QCOMPARE(others.suspect.count, 0);
}

void TestLoneAccuser::lossOfHalfTheNodesIsNoticedInTime_data()
{
    QTest::addColumn<int>("nodes");
    for (const int nodes : {4, 10, 30})
        QTest::addRow("of %d", nodes) << nodes;
}

/// Many members that could report the failures are lost too.
void TestLoneAccuser::lossOfHalfTheNodesIsNoticedInTime()
{
    QFETCH(const int, nodes);
    qint64 longestMs = 0;
    for (quint64 seed = 1; seed <= 5; ++seed) {
        SimCluster cluster(seed);
        cluster.setCopies(3);
        QVERIFY(cluster.formFromDisks(nodes));
        cluster.run(20'000 + cluster.randomBelow(500));
        for (int node = 0; node < nodes / 2; ++node)
            cluster.powerOff(node);
        const qint64 lostMs = cluster.nowMs();
        QVERIFY(cluster.runUntil(10'000, [&] { return areStoppedNodesDown(cluster); }));
        longestMs = std::max(longestMs, cluster.nowMs() - lostMs);
    }
    qInfo("known to all after at most %d ms", static_cast<int>(longestMs));
    QVERIFY(longestMs <= 4500);
}

QTEST_APPLESS_MAIN(TestLoneAccuser)
#include "tst_lone_accuser.moc"
