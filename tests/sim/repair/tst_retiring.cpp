// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/retiring_cluster.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr int kDead = 2;

/// Returns what node 0 tells an operator about the dead member.
QByteArray statusOfDead(const SimCluster &cluster)
{
    return memberSeenBy(cluster, 0, cluster.idOf(kDead)).problems.at(0).text;
}

/// Deletes a key that the dead member has. Returns whether the others retire it and purge the key.
bool purgesWithoutDead(RetiringCluster &cluster)
{
    cluster.run(5000);
    cluster.remove(0, "deleted", kQuorum);
    cluster.fillWithDeletedKeys(0);
    return cluster.runUntil(100'000, [&] {
        return cluster.hasRetired(0, kDead) && !cluster.records(0).find("deleted") &&
               !cluster.records(1).find("deleted");
    });
}

bool beginWithKeys(RetiringCluster &cluster)
{
    return cluster.begin(3) && succeeds(cluster, cluster.put(0, "deleted", "v", kAll)) &&
           succeeds(cluster, cluster.put(0, "kept", "v", kAll));
}

/// Waits until all nodes are equal. Returns false if the deleted key returns or the other is lost.
bool recovers(RetiringCluster &cluster)
{
    bool hasReturned = false;
    const bool isConverged = cluster.runUntil(60'000, [&] {
        for (int node = 0; node < cluster.count(); ++node)
            hasReturned |=
                node != kDead && valueOn(cluster, node, "deleted") == "v" && isReady(cluster, node);
        return cluster.isConverged();
    });
    return isConverged && !hasReturned && valueOn(cluster, kDead, "deleted") != "v" &&
           valueOn(cluster, kDead, "kept") == "v" && cluster.violation().isEmpty();
}

} // namespace

/// Fixed schedules for the rules of docs/decisions/0043-retiring.md.
class TestRetiring : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void retiredMemberIsRepairedWhenItReturns_data()
    {
        QTest::addColumn<bool>("keepsRunning");
        QTest::newRow("crashed") << false;
        QTest::newRow("cut off") << true;
    }
    void retiredMemberIsRepairedWhenItReturns()
    {
        QFETCH(const bool, keepsRunning);
        RetiringCluster cluster(1);
        QVERIFY(beginWithKeys(cluster));
        isolate(cluster, kDead);
        if (!keepsRunning)
            cluster.crash(kDead);
        QVERIFY(purgesWithoutDead(cluster));
        QVERIFY(statusOfDead(cluster).contains("it is retired"));
        QCOMPARE(cluster.view(0).members.size(), 3U);
        QCOMPARE(outcomeOf(cluster, cluster.put(0, "k", "v", kQuorum)).replicas, 3);
        QCOMPARE(cluster.operate(0, settingCopies(2)).status, OperatorStatus::Conflict);

        // The fence survives a restart, and one member is not enough for the repair.
        cluster.crash(0);
        cluster.setCutBothWays(0, kDead, false);
        cluster.startAll();
        cluster.run(30'000);
        QVERIFY(cluster.view(kDead).detail.contains("it was retired"));
        QCOMPARE(cluster.readiness(kDead), Readiness::CatchingUp);
        cluster.healAll();
        QVERIFY(recovers(cluster));
        QVERIFY(!cluster.hasRetired(0, kDead) && !cluster.hasRetired(1, kDead));
    }

    /// A node that has told the others would otherwise let the member in again after a crash.
    void retirementIsStoredBeforeItIsTold()
    {
        RetiringCluster cluster(4);
        QVERIFY(beginWithKeys(cluster));
        cluster.crash(kDead);
        cluster.setSyncMs(0, 600);
        cluster.setSyncMs(1, 600);
        int told = 0;
        int toldEarly = 0;
        cluster.onSend([&](const Message &message) {
            const auto *const heartbeat = std::get_if<Heartbeat>(&message);
            if (heartbeat != nullptr && heartbeat->repair.retirement.isOpen())
                ++(cluster.hasRetired(0, kDead) || cluster.hasRetired(1, kDead) ? told : toldEarly);
            return 0;
        });
        QVERIFY(purgesWithoutDead(cluster));
        QCOMPARE_GT(told, 0);
        QCOMPARE(toldEarly, 0);
    }

    /// The old and the new keys do not fit into the memory together.
    void repairFillsNoMemoryAfterAllKeysWereReplaced()
    {
        RetiringCluster cluster(9);
        QVERIFY(beginWithKeys(cluster));
        const auto write = [&](const char *prefix, RecordKind kind) {
            WriteGroup group;
            for (int i = 0; i < 480; ++i)
                group.writes.push_back(
                    {.key = prefix + keyOf(i), .kind = kind, .concern = kQuorum});
            return std::ranges::count(cluster.outcomesOf(0, group), WriteStatus::Done,
                                      &WriteOutcome::status);
        };
        QCOMPARE(write("old", RecordKind::Value), 480);
        cluster.crash(kDead);
        cluster.run(5000);
        QCOMPARE(write("old", RecordKind::Tombstone), 480);
        cluster.remove(0, "deleted", kQuorum);
        QVERIFY(cluster.runUntil(200'000, [&] { return cluster.records(0).recordCount() == 1; }));
        cluster.run(20'000);
        QCOMPARE(write("new", RecordKind::Value), 480);
        QCOMPARE_GT(cluster.records(0).memoryBytes(), 40'000 * 6 / 10);

        cluster.start(kDead);
        for (int i = 0; i < 400; ++i) {
            QVERIFY(succeeds(cluster, cluster.put(i % 2, "kept", "v", kQuorum)));
            QCOMPARE(cluster.records(0).recordCount(), 481);
        }
        QVERIFY(recovers(cluster));
    }

    void memberCanBeRetiredAgain()
    {
        RetiringCluster cluster(2);
        for (int round = 0; round < 2; ++round) {
            QVERIFY(beginWithKeys(cluster));
            cluster.crash(kDead);
            QVERIFY(purgesWithoutDead(cluster));
            cluster.start(kDead);
            QVERIFY(recovers(cluster));
        }
    }

    void memberIsNotRetiredWithoutReason_data()
    {
        QTest::addColumn<QByteArray>("reason");
        QTest::addColumn<int>("nodes");
        const auto add = [](const char *reason, int nodes) {
            QTest::newRow(reason) << QByteArray(reason) << nodes;
        };
        add("the others have enough memory", 3);
        add("--no-retiring is set", 3);
        add("does not agree", 3);
        add("less than", 3);
        add("another member is down too", 5);
        add("some keys have no majority", 3);
        add("partitions were moving", 3);
        add("is not ready, or not connected", 5);
    }
    void memberIsNotRetiredWithoutReason()
    {
        QFETCH(const QByteArray, reason);
        QFETCH(const int, nodes);
        RetiringCluster cluster(3, reason == "less than" ? 300'000 : 2000);
        const int copies = reason.contains("majority") ? 2 : 3;
        cluster.setCopies(copies);
        cluster.add(nodes);
        if (reason.contains("--no-retiring") || reason.contains("agree"))
            cluster.forbidRetiring(reason.contains("agree") ? 1 : 0);
        QVERIFY(cluster.begin(nodes, copies));
        if (reason.contains("moving")) {
            cluster.start(cluster.addNode({0}));
            for (int ms = 0; ms < 10'000 && cluster.view(0).placement.moving == 0; ++ms)
                cluster.run(1);
        }
        cluster.crash(kDead);
        if (reason.contains("too"))
            cluster.crash(3);
        cluster.setCutBothWays(0, 1, reason.contains("connected"));
        cluster.run(5000);
        if (!reason.contains("enough"))
            cluster.fillWithDeletedKeys(0);
        cluster.run(120'000);
        QVERIFY2(statusOfDead(cluster).contains(reason), statusOfDead(cluster).constData());
        for (int node = 0; node < nodes; ++node)
            QCOMPARE(cluster.diskState(node).retirement, Retirement());
    }

    /// Otherwise the loss of one more disk would leave that write on the retired member alone.
    void memberIsRetiredOnlyWhenOthersHaveItsWrites()
    {
        RetiringCluster cluster(4);
        QVERIFY(cluster.begin(3));
        cluster.setCutBothWays(1, kDead, true);
        cluster.setDelay([](int, int, const Message &message) {
            return std::holds_alternative<RootsRequest>(message) ? std::nullopt : std::optional(0);
        });
        QVERIFY(succeeds(cluster, cluster.put(kDead, "k", "v", kQuorum)));
        cluster.crash(kDead);
        cluster.run(5000);
        cluster.fillWithDeletedKeys(0);
        QVERIFY(!cluster.runUntil(100'000, [&] { return cluster.hasRetired(0, kDead); }));
        cluster.setDelay({});
        QVERIFY(cluster.runUntil(60'000, [&] { return cluster.hasRetired(0, kDead); }));
        QCOMPARE(valueOn(cluster, 1, "k"), "v");
    }

    /// A member without the fence could still take the deleted value from the retired one.
    void purgeWaitsUntilAllHaveStoredTheFence()
    {
        RetiringCluster cluster(5);
        QVERIFY(beginWithKeys(cluster));
        cluster.crash(kDead);
        const int decider = cluster.idOf(0) < cluster.idOf(1) ? 0 : 1;
        cluster.run(5000);
        cluster.remove(0, "deleted", kQuorum);
        cluster.fillWithDeletedKeys(0);
        cluster.run(50'000);
        cluster.setDiskFull(1 - decider, true);
        QVERIFY(cluster.runUntil(30'000, [&] { return cluster.hasRetired(decider, kDead); }));
        cluster.run(60'000);
        QCOMPARE(valueOn(cluster, decider, "deleted"), "(deleted)");
        cluster.setDiskFull(1 - decider, false);
        QVERIFY(
            cluster.runUntil(60'000, [&] { return !cluster.records(decider).find("deleted"); }));
    }

    /// Only the retired member has stored a renewal of a value that has expired since.
    void unfinishedRenewalDoesNotBringValueBack()
    {
        RetiringCluster cluster(6, 120'000);
        QVERIFY(cluster.begin(3));
        int number = 0;
        while (homeOf(cluster, keyOf(number)) != kDead)
            ++number;
        const QByteArray key = keyOf(number);
        QVERIFY(succeeds(
            cluster,
            cluster.write(0, {.key = key, .value = "v", .ttlMs = 150'000, .concern = kAll})));
        cluster.run(140'000);
        cluster.setDelay([](int from, int, const Message &message) {
            return from == kDead && std::holds_alternative<Push>(message) ? std::nullopt
                                                                          : std::optional(0);
        });
        cluster.write(kDead, renewalOf(key));
        cluster.run(100);
        cluster.crash(kDead);
        cluster.setDelay({});
        cluster.run(5000);
        cluster.fillWithDeletedKeys(0);
        // The watermark stops between the value and its renewal.
        QVERIFY(cluster.runUntil(100'000, [&] { return cluster.hasRetired(0, kDead); }));
        cluster.run(25'000);
        for (const int node : {0, 1})
            cluster.setDiskFull(node, true);
        cluster.run(60'000);
        QVERIFY(cluster.records(0).find(key) && cluster.records(1).find(key));
    }

    void damagedMemberTakesNoDeletedKeyFromRetiredOne()
    {
        for (quint64 seed = 1; seed <= 10; ++seed) {
            RetiringCluster cluster(seed);
            QVERIFY(beginWithKeys(cluster));
            cluster.crash(kDead);
            QVERIFY(purgesWithoutDead(cluster));
            cluster.crash(1);
            cluster.truncateDisk(1, cluster.diskWrites(1));
            cluster.start(1);
            cluster.run(20'000);
            QVERIFY(!isReady(cluster, 1)); // It waits for the retired member.
            cluster.start(kDead);
            QVERIFY(recovers(cluster));
            QVERIFY(cluster.doubtful(kDead).empty()); // An intact member has decided.
        }
    }

    void deletedKeyStaysDeletedBesideTwoDamagedMembers()
    {
        for (quint64 seed = 1; seed <= 20; ++seed) {
            RetiringCluster cluster(seed);
            QVERIFY(beginWithKeys(cluster));
            for (const char *key : {"lost by 0", "lost by 1", "lost by both"})
                QVERIFY(succeeds(cluster, cluster.put(0, key, "v", kAll)));
            cluster.crash(kDead);
            QVERIFY(purgesWithoutDead(cluster));
            cluster.crashAll();
            for (const int node : {0, 1}) {
                cluster.loseKey(node, "lost by " + QByteArray::number(node));
                cluster.loseKey(node, "lost by both");
            }
            int returns = 0;
            cluster.onStore([&](const Record &record) {
                returns += record.key == "deleted" && record.kind == RecordKind::Value ? 1 : 0;
            });
            cluster.startAll();
            // The repair is interrupted at some point.
            cluster.run(cluster.randomBelow(3000));
            cluster.crash(cluster.randomBelow(3));
            cluster.startAll();
            QVERIFY(recovers(cluster));
            QCOMPARE(returns, 0);
            QCOMPARE(valueOn(cluster, 0, "lost by 0"), "v");
            QCOMPARE(valueOn(cluster, 1, "lost by 1"), "v");
            QVERIFY(cluster.doubtful(kDead) ==
                    (std::map<QByteArray, QByteArray>{{"deleted", "v"}, {"lost by both", "v"}}));
        }
    }

    /// The retired member has compared with one damaged member, and waits for the other.
    void doubtsAreDecidedWhenTheLastVoterIsForgotten()
    {
        RetiringCluster cluster(1);
        QVERIFY(beginWithKeys(cluster));
        cluster.crash(kDead);
        QVERIFY(purgesWithoutDead(cluster));
        cluster.crashAll();
        for (const int node : {0, 1})
            cluster.truncateDisk(node, cluster.diskWrites(node));
        cluster.setDelay([](int from, int, const Message &message) {
            const bool isLost = from == 1 && std::holds_alternative<RootsReply>(message);
            return isLost ? std::nullopt : std::optional(0);
        });
        cluster.startAll();
        cluster.run(40'000);
        cluster.crash(1);
        cluster.run(10'000);
        OperatorRequest forgetting{OperatorRequest::Kind::Forget, cluster.idOf(1)};
        forgetting.isForced = true;
        QCOMPARE(cluster.operate(0, forgetting).status, OperatorStatus::Done);
        QVERIFY(recovers(cluster));
        QVERIFY(cluster.doubtful(kDead).contains("deleted"));
    }

    void retiredMemberKeepsItsKeysIfNoOtherMemberIsLeft()
    {
        RetiringCluster cluster(1);
        QVERIFY(beginWithKeys(cluster));
        cluster.crash(kDead);
        QVERIFY(purgesWithoutDead(cluster));
        cluster.setCutBothWays(1, kDead, true);
        cluster.start(kDead);
        cluster.run(5000);
        cluster.crash(0);
        cluster.crash(1);
        cluster.run(10'000);
        OperatorRequest forgetting{OperatorRequest::Kind::Forget};
        forgetting.isForced = true;
        QCOMPARE(cluster.operate(kDead, forgetting).status, OperatorStatus::Done);
        QVERIFY(becomesReady(cluster, kDead, 5000));
        QCOMPARE(valueOn(cluster, kDead, "deleted"), "v");
        QVERIFY(std::ranges::any_of(cluster.log(), [](const QByteArray &line) {
            return line.contains("no other member is left for 256 of 256 partitions");
        }));
    }

    void retiredMemberCanBeForgottenAndReplaced()
    {
        RetiringCluster cluster(7);
        QVERIFY(beginWithKeys(cluster));
        cluster.crash(kDead);
        QVERIFY(purgesWithoutDead(cluster));
        const OperatorRequest forgetting{OperatorRequest::Kind::Forget, cluster.idOf(kDead)};
        QCOMPARE(cluster.operate(0, forgetting).status, OperatorStatus::Done);
        cluster.wipe(kDead);
        cluster.start(kDead);
        QVERIFY(becomesBalanced(cluster));
        QCOMPARE(valueOn(cluster, kDead, "kept"), "v");
    }

    void emptyNodeTakesPlaceOfRetiredMember()
    {
        RetiringCluster cluster(8);
        QVERIFY(beginWithKeys(cluster));
        cluster.crash(kDead);
        QVERIFY(purgesWithoutDead(cluster));
        cluster.wipe(kDead);
        cluster.start(kDead);
        QVERIFY(becomesBalanced(cluster, 120'000));
        QCOMPARE(valueOn(cluster, kDead, "kept"), "v");
    }
};

QTEST_APPLESS_MAIN(TestRetiring)
#include "tst_retiring.moc"
