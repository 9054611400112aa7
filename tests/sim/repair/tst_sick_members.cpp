// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/retiring_cluster.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Three or more members with the keys "deleted" and "kept".
struct SickCluster : RetiringCluster
{
    using RetiringCluster::RetiringCluster;

    bool beginWithKeys(int nodes = 3)
    {
        return begin(nodes) && succeeds(*this, put(0, "deleted", "v", kAll)) &&
               succeeds(*this, put(0, "kept", "v", kAll));
    }
    /// Deletes a key and fills the memory through \a healthy. Returns whether the key is purged.
    bool purgesAt(int healthy)
    {
        run(20'000);
        remove(healthy, "deleted", kQuorum);
        fillWithDeletedKeys(healthy);
        return runUntil(100'000, [&] { return !records(healthy).find("junk0"); });
    }
    /// Returns all that \a node tells an operator about \a member.
    [[nodiscard]] QByteArray statusOf(int node, int member) const
    {
        QByteArray text;
        for (const Problem &problem : memberSeenBy(*this, node, idOf(member)).problems)
            text += problem.text + '\n';
        return text;
    }
    [[nodiscard]] bool hasRetiredAny() const
    {
        return std::ranges::any_of(byId(), [&](int node) { return diskState(node).retirement.id; });
    }
    [[nodiscard]] bool recovers(int sick)
    {
        return runUntil(60'000, [&] { return isConverged(); }) &&
               valueOn(*this, sick, "deleted") != "v" && valueOn(*this, sick, "kept") == "v" &&
               violation().isEmpty();
    }
};

} // namespace

/// Fixed schedules for the rules on sick members in docs/decisions/0043-retiring.md.
class TestSickMembers : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void sickMemberStaysFencedUntilItIsWell_data()
    {
        QTest::addColumn<Sickness>("sickness");
        QTest::addColumn<QByteArray>("why");
        QTest::addColumn<int>("rank"); // Of its id.
        for (const int rank : {0, 1, 2}) {
            if (rank > 0)
                QTest::addRow("link %d", rank) << Sickness::Link << QByteArray("not reach") << rank;
            QTest::addRow("behind %d", rank)
                << Sickness::ClockBehind << QByteArray("clock") << rank;
            QTest::addRow("ahead %d", rank) << Sickness::ClockAhead << QByteArray("clock") << rank;
            QTest::addRow("disk %d", rank) << Sickness::Disk << QByteArray("disk") << rank;
        }
    }
    void sickMemberStaysFencedUntilItIsWell()
    {
        QFETCH(const Sickness, sickness);
        QFETCH(const QByteArray, why);
        QFETCH(const int, rank);
        SickCluster cluster(1);
        QVERIFY(cluster.beginWithKeys());
        std::vector<int> others = cluster.byId();
        const int sick = others.at(static_cast<std::size_t>(rank));
        std::erase(others, sick);
        cluster.setSick(sick, sickness, true, others[0]);
        QVERIFY(cluster.purgesAt(others[1]));
        for (int start = 0; start < 2; ++start) {
            QVERIFY(!becomesReady(cluster, sick, 120'000));
            QVERIFY(cluster.hasRetired(others[0], sick) && cluster.hasRetired(others[1], sick));
            QCOMPARE(cluster.diskState(others[0]).retirement.id, 1U);
            const QByteArray status = cluster.statusOf(others[1], sick);
            QVERIFY2(status.contains("is retired") && status.contains(why), status.constData());
            QVERIFY(isRefusal(outcomeOf(cluster, cluster.put(sick, "k", "v")).status));
            QVERIFY(succeeds(cluster, cluster.put(others[0], "k", "v", kQuorum)));
            cluster.crash(sick);
            cluster.start(sick);
        }
        cluster.setSick(sick, sickness, false, others[0]);
        QVERIFY(cluster.recovers(sick));
    }

    void deadMemberThatReturnsSickStaysFenced()
    {
        SickCluster cluster(2);
        QVERIFY(cluster.beginWithKeys());
        cluster.crash(2);
        QVERIFY(cluster.purgesAt(0));
        cluster.setSick(2, Sickness::ClockBehind, true, 0);
        cluster.start(2);
        cluster.run(30'000);
        QVERIFY(cluster.hasRetired(0, 2));
        cluster.setSick(2, Sickness::ClockBehind, false, 0);
        QVERIFY(cluster.recovers(2));
    }

    void memberThatStartsWithOnlyItsReserveStaysFenced()
    {
        SickCluster cluster(2);
        QVERIFY(cluster.beginWithKeys());
        cluster.crash(2);
        QVERIFY(cluster.purgesAt(0));
        cluster.setDiskShort(2, true);
        cluster.start(2);
        cluster.run(30'000);
        QVERIFY(cluster.hasRetired(0, 2));
        cluster.setDiskShort(2, false);
        QVERIFY(cluster.recovers(2));
    }

    void fencedMemberLearnsNewAddresses()
    {
        SickCluster cluster(3);
        for (int node = 0; node < 3; ++node)
            cluster.setMemoryMax(cluster.addNode(std::vector<int>(node == 0 ? 0 : 1, 0), true),
                                 40'000);
        QVERIFY(cluster.beginWithKeys());
        cluster.crash(2);
        QVERIFY(cluster.purgesAt(0));
        cluster.crash(1);
        cluster.moveTo({1, 2}, {"10.9.0.2", "10.9.0.3"});
        cluster.start(1);
        cluster.run(10'000);
        cluster.start(2);
        QVERIFY(cluster.recovers(2));
    }

    /// The end with the greater id does not hear that the other end has a second fault.
    void endOfBrokenLinkWithAnotherFaultIsRetired()
    {
        SickCluster cluster(4);
        QVERIFY(cluster.beginWithKeys());
        const std::vector<int> nodes = cluster.byId();
        cluster.setSick(nodes[0], Sickness::Link, true, nodes[1]);
        cluster.setSick(nodes[0], Sickness::Disk, true, 0);
        QVERIFY(cluster.purgesAt(nodes[2]));
        QVERIFY(cluster.hasRetired(nodes[2], nodes[0]));
    }

    void memberThatLacksSeveralLinksIsRetired()
    {
        SickCluster cluster(5);
        QVERIFY(cluster.beginWithKeys(5));
        const std::vector<int> nodes = cluster.byId();
        for (const int peer : {nodes[3], nodes[4]})
            cluster.setSick(nodes[0], Sickness::Link, true, peer);
        cluster.run(20'000);
        cluster.fillWithDeletedKeys(nodes[1]);
        QVERIFY(cluster.runUntil(100'000, [&] { return cluster.hasRetired(nodes[4], nodes[0]); }));
    }

    void nobodyIsRetiredBesideAnotherSickMember_data()
    {
        QTest::addColumn<bool>("isDead");
        QTest::newRow("sick") << false;
        QTest::newRow("dead") << true;
    }
    void nobodyIsRetiredBesideAnotherSickMember()
    {
        QFETCH(const bool, isDead);
        SickCluster cluster(6);
        QVERIFY(cluster.beginWithKeys(5));
        isDead ? cluster.crash(3) : cluster.setSick(3, Sickness::Disk, true, 0);
        cluster.setSick(4, Sickness::ClockBehind, true, 0);
        cluster.run(20'000);
        cluster.fillWithDeletedKeys(0);
        cluster.run(200'000);
        QVERIFY(!cluster.hasRetiredAny());
        cluster.setSick(4, Sickness::ClockBehind, false, 0);
        QVERIFY(cluster.runUntil(100'000, [&] { return cluster.hasRetired(0, 3); }));
    }

    void sickMemberIsNamedButNotRetiredWithoutReason_data()
    {
        QTest::addColumn<QByteArray>("reason");
        for (const char *reason : {"the others have enough memory", "--no-retiring is set",
                                   "needs feature level 2; upgrade 10.0.0.1:6660"})
            QTest::newRow(reason) << QByteArray(reason);
    }
    void sickMemberIsNamedButNotRetiredWithoutReason()
    {
        QFETCH(const QByteArray, reason);
        SickCluster cluster(7);
        cluster.add(3);
        if (reason.contains("--no-retiring"))
            cluster.forbidRetiring(1);
        for (int node = 0; node < 3 && reason.contains("level"); ++node)
            cluster.setKnownLevel(node, node == 0 ? kFirstLevel : kFenceLevel);
        QVERIFY(cluster.beginWithKeys());
        cluster.setSick(2, Sickness::ClockBehind, true, 0);
        cluster.run(20'000);
        if (!reason.contains("enough"))
            cluster.fillWithDeletedKeys(0);
        cluster.run(200'000);
        const QByteArray status = cluster.statusOf(1, 2);
        QVERIFY2(status.contains("holds the purge") && status.contains(reason), status.constData());
        QVERIFY(!cluster.hasRetiredAny());
    }

    /// As in the first release, which keeps no fence.
    void belowTheLevelDeadMemberIsRetiredAndEndsItsFenceImmediately()
    {
        SickCluster cluster(8);
        cluster.add(3);
        for (int node = 0; node < 3; ++node)
            cluster.setKnownLevel(node, node == 0 ? kFirstLevel : kFenceLevel);
        QVERIFY(cluster.beginWithKeys());
        cluster.crash(2);
        QVERIFY(cluster.purgesAt(0));
        cluster.setCutBothWays(1, 2, true);
        cluster.start(2);
        QVERIFY(cluster.runUntil(5000, [&] { return !cluster.hasRetired(0, 2); }));
        cluster.healAll();
        QVERIFY(cluster.recovers(2));
    }

    void memberThatCatchesUpIsNotRetired()
    {
        SickCluster cluster(9);
        QVERIFY(cluster.beginWithKeys());
        cluster.crash(2);
        cluster.truncateDisk(2, cluster.diskWrites(2));
        cluster.setDelay([](int from, int, const Message &message) {
            const bool isLost = from == 2 && std::holds_alternative<RootsRequest>(message);
            return isLost ? std::nullopt : std::optional(0);
        });
        cluster.start(2);
        QVERIFY(!cluster.purgesAt(0));
        QCOMPARE(cluster.readiness(2), Readiness::CatchingUp);
        QVERIFY(!cluster.hasRetiredAny());
    }

    void memberIsRetiredWhenDeletedKeysFillTheDisks_data()
    {
        QTest::addColumn<int>("withSmallDisk");
        QTest::addColumn<bool>("isDead");
        QTest::newRow("dead") << 1 << true;
        QTest::newRow("sick") << 1 << false;
        QTest::newRow("only its own disk") << 2 << false;
    }
    void memberIsRetiredWhenDeletedKeysFillTheDisks()
    {
        QFETCH(const int, withSmallDisk);
        QFETCH(const bool, isDead);
        SickCluster cluster(10);
        cluster.add(3);
        for (int node = 0; node < 3; ++node) {
            cluster.setMemoryMax(node, 0);
            cluster.setDiskSpace(node, 100'000'000);
        }
        QVERIFY(cluster.beginWithKeys());
        isDead ? cluster.crash(2) : cluster.setSick(2, Sickness::ClockBehind, true, 0);
        QVERIFY(!cluster.purgesAt(0));
        cluster.setDiskSpace(withSmallDisk, 10'000);
        QCOMPARE(cluster.runUntil(30'000, [&] { return !cluster.records(0).find("junk0"); }),
                 withSmallDisk != 2);
    }

    void fencedMemberServesAloneWhenAllOthersAreForgotten()
    {
        SickCluster cluster(11);
        QVERIFY(cluster.beginWithKeys());
        cluster.setSick(2, Sickness::ClockBehind, true, 0);
        QVERIFY(cluster.purgesAt(0));
        cluster.crash(0);
        cluster.crash(1);
        QVERIFY(!becomesReady(cluster, 2, 30'000));
        OperatorRequest forgetting{OperatorRequest::Kind::Forget};
        forgetting.isForced = true;
        QCOMPARE(cluster.operate(2, forgetting).status, OperatorStatus::Done);
        QVERIFY(becomesReady(cluster, 2, 5000));
        QCOMPARE(valueOn(cluster, 2, "kept"), "v");
    }
};

QTEST_APPLESS_MAIN(TestSickMembers)
#include "tst_sick_members.moc"
