// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"
#include "tests/sim/support/transaction_bench.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// A cluster whose nodes begin with the first release.
struct UpgradedCluster : SimCluster
{
    using SimCluster::SimCluster;

    bool begin(int nodes)
    {
        for (int node = 0; node < nodes; ++node)
            setKnownLevel(addNode(std::vector<int>(node == 0 ? 0 : 1, 0)), kFirstLevel);
        startAll();
        return runUntil(30'000, [this] { return isConverged(); });
    }
    void restartWith(int node, FeatureLevel level)
    {
        if (isRunning(node))
            crash(node);
        setKnownLevel(node, level);
        start(node);
        run(6000);
    }
    /// Returns the level on the disk of each machine, as digits.
    [[nodiscard]] QByteArray levels() const
    {
        QByteArray digits;
        for (int node = 0; node < count(); ++node)
            digits += QByteArray::number(diskState(node).featureLevel);
        return digits;
    }
    [[nodiscard]] bool hasLogged(const char *text) const
    {
        return std::ranges::any_of(log(), [text](const auto &line) { return line.contains(text); });
    }
};

} // namespace

/// The rules of docs/decisions/0046-feature-levels.md.
class TestFeatureLevels : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void newClusterHasTheHighestLevel()
    {
        SimCluster cluster(1);
        QVERIFY(cluster.form(3));
        for (int node = 0; node < 3; ++node)
            QCOMPARE(cluster.view(node).featureLevel, kKnownLevel);
    }

    void levelRisesWithTheLastUpgrade()
    {
        for (quint64 seed = 1; seed <= 10; ++seed) {
            UpgradedCluster cluster(seed);
            QVERIFY(cluster.begin(5));
            for (int node = 0; node < 5; ++node) {
                QCOMPARE(cluster.levels(), "11111");
                cluster.restartWith(node, 2);
                QVERIFY(succeeds(cluster, cluster.put(node, "k", "v", kAll)));
                // Equal tables are not exchanged.
                cluster.resetSent();
                cluster.run(5000);
                QCOMPARE(cluster.sent<Gossip>(), 0);
            }
            QCOMPARE(cluster.levels(), "22222");
            QCOMPARE(cluster.view(0).featureLevel, 2);
        }
    }

    void memberThatIsDownCountsWithItsLastStart_data()
    {
        QTest::addColumn<bool>("wasUpgraded");
        QTest::newRow("upgraded") << true;
        QTest::newRow("gone back") << false;
    }
    void memberThatIsDownCountsWithItsLastStart()
    {
        QFETCH(const bool, wasUpgraded);
        UpgradedCluster cluster(2);
        QVERIFY(cluster.begin(3));
        cluster.restartWith(0, 2);
        cluster.restartWith(2, 2);
        if (!wasUpgraded)
            cluster.restartWith(2, 1);
        cluster.crash(2);
        cluster.run(10'000);
        cluster.restartWith(0, 2); // It has to remember the level of the member that is down.
        cluster.restartWith(1, 2);
        QCOMPARE(cluster.levels(), wasUpgraded ? "221" : "111");
        cluster.restartWith(2, 2);
        QCOMPARE(cluster.levels(), "222");
    }

    /// Its table says that the others know the level, but one of them has gone back since.
    void nodeWithoutMajorityRaisesNothing()
    {
        UpgradedCluster cluster(3);
        QVERIFY(cluster.begin(3));
        cluster.restartWith(0, 2);
        cluster.restartWith(1, 2);
        cluster.crash(0);
        cluster.restartWith(1, 1);
        cluster.restartWith(2, 2);
        cluster.crash(1);
        cluster.setCutBothWays(0, 2, true);
        cluster.restartWith(0, 2);
        cluster.run(30'000);
        QCOMPARE(cluster.levels(), "111");
        cluster.healAll();
        cluster.run(30'000);
        QCOMPARE(cluster.levels(), "111");
    }

    void olderMemberIsRefusedUntilItIsUpgraded()
    {
        UpgradedCluster cluster(4);
        QVERIFY(cluster.begin(3));
        cluster.restartWith(0, 2);
        cluster.restartWith(2, 2);
        cluster.crash(2);
        cluster.restartWith(1, 2);
        cluster.restartWith(2, 1);
        cluster.run(40'000);
        QCOMPARE(cluster.stateSeenBy(0, 2), MemberState::Down);
        const QByteArray status = memberSeenBy(cluster, 0, cluster.idOf(2)).problems.at(0).text;
        QVERIFY2(status.contains("knows only level 1; upgrade that node"), status.constData());
        QCOMPARE(cluster.levels(), "221");
        cluster.restartWith(2, 2);
        QVERIFY(cluster.isConverged());
    }

    void olderNodeDoesNotJoin()
    {
        UpgradedCluster cluster(5);
        QVERIFY(cluster.form(3));
        cluster.restartWith(cluster.addNode({0}), 1);
        QCOMPARE(cluster.view(0).members.size(), 3U);
        QCOMPARE(cluster.readiness(3), Readiness::Joining);
        QVERIFY(cluster.hasLogged("the cluster has feature level 3, but node"));
        cluster.restartWith(3, kKnownLevel);
        QVERIFY(cluster.runUntil(30'000, [&] { return cluster.isConverged(); }));
    }

    void upgradeCannotSkipARelease()
    {
        UpgradedCluster cluster(7);
        QVERIFY(cluster.begin(3));
        QVERIFY(succeeds(cluster, cluster.put(0, "k", "v", kAll)));
        cluster.restartWith(0, 3);
        cluster.run(40'000);
        QCOMPARE(cluster.stateSeenBy(0, 1), MemberState::Down);
        QCOMPARE(cluster.stateSeenBy(1, 0), MemberState::Down);
        const QByteArray status = memberSeenBy(cluster, 0, cluster.idOf(1)).problems.at(0).text;
        QVERIFY2(status.contains("cannot skip a release; upgrade that node"), status.constData());
        QCOMPARE(cluster.levels(), "111");
        cluster.restartWith(1, 3);
        cluster.restartWith(2, 3);
        QVERIFY(cluster.runUntil(60'000, [&] { return cluster.isConverged(); }));
        cluster.run(3000);
        QCOMPARE(cluster.levels(), "333");
        for (int node = 0; node < 3; ++node)
            QVERIFY(cluster.records(node).hasValue("k"));
    }

    void deadMemberOfTheFirstReleaseStopsOnlyWhatNeedsALevel()
    {
        UpgradedCluster cluster(8);
        QVERIFY(cluster.begin(3));
        cluster.crash(2);
        for (const FeatureLevel level : {FeatureLevel{2}, FeatureLevel{3}}) {
            cluster.restartWith(0, level);
            cluster.restartWith(1, level);
        }
        cluster.run(20'000);
        QCOMPARE(cluster.levels(), "111");
        QVERIFY(succeeds(cluster, cluster.put(0, "k", "v", {WriteConcern::Kind::Quorum})));
        const std::size_t transaction = cluster.transact(0, settingAll({"a", "b"}, "1"));
        cluster.run(100);
        const WriteOutcome refused = cluster.transactionOutcome(transaction).value().written;
        QVERIFY(isRefusal(refused.status));
        QVERIFY2(refused.detail.contains("feature level 2; upgrade 10.0.0.3:6660"),
                 refused.detail.constData());
        QCOMPARE(cluster.records(1).recordCount(), 1);
        cluster.restartWith(2, 3);
        QVERIFY(cluster.runUntil(60'000, [&] { return cluster.levels() == "333"; }));
    }

    void levelIsUsedOnlyWhenItIsStored()
    {
        UpgradedCluster cluster(6);
        QVERIFY(cluster.begin(2));
        cluster.restartWith(0, 2);
        cluster.setDiskFull(0, true);
        cluster.restartWith(1, 2);
        QCOMPARE(cluster.levels(), "12");
        QCOMPARE(cluster.view(0).featureLevel, 1);
        cluster.setDiskFull(0, false);
        cluster.run(3000);
        QCOMPARE(cluster.view(0).featureLevel, 2);
    }
};

QTEST_APPLESS_MAIN(TestFeatureLevels)
#include "tst_feature_levels.moc"
