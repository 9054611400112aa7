// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/replica/replica_inquiry.h"
#include "tests/sim/support/retiring_cluster.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr qint64 kDefaultDelayMs = 300'000;

/// A cluster with little memory, and the default purge delay.
struct SmallCluster : RetiringCluster
{
    explicit SmallCluster(quint64 seed)
        : RetiringCluster(seed, kDefaultDelayMs)
    {
    }

    bool hasPurgedWithin(qint64 ms)
    {
        return runUntil(ms, [this] { return records(0).tombstoneBytes() == 0; });
    }
};

} // namespace

/// The early purge of docs/decisions/0012-purging.md. tst_purge_faults and tst_serializable try it
/// under random faults.
class TestEarlyPurge : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void cacheOfSmallValuesRefusesNothing_data()
    {
        QTest::addColumn<int>("nodes");
        QTest::newRow("one node") << 1;
        QTest::newRow("three nodes") << 3;
        QTest::newRow("more nodes than copies") << 5;
    }
    /// The tombstones of these keys would take three times the limit.
    void cacheOfSmallValuesRefusesNothing()
    {
        QFETCH(const int, nodes);
        SmallCluster cluster(1);
        cluster.add(nodes);
        for (int node = 0; node < nodes; ++node)
            cluster.setMemoryMax(node, 300'000 * std::min(nodes, 3) / nodes);
        QVERIFY(cluster.begin(nodes));
        const OperatorRequest declare{.kind = OperatorRequest::Kind::Cache, .cache = {"p/", true}};
        QCOMPARE(cluster.operate(0, declare).status, OperatorStatus::Done);
        for (int i = 0; i < 16'000; ++i) {
            cluster.put(i % nodes, "p/" + keyOf(i), "\"a small value\"", kDefaultWriteConcern);
            cluster.run(5);
        }
        cluster.run(1000);
        const auto isDone = [](const WriteResult &each) {
            return each.outcome.status == WriteStatus::Done;
        };
        QCOMPARE(std::ranges::count_if(cluster.allWrites(), isDone), 16'000);
        QVERIFY(cluster.records(0).liveCount() > 500);
        QVERIFY(converges(cluster));
        for (int node = 0; node < nodes; ++node)
            QCOMPARE(cluster.view(node).counts.refusedRecords, 0);
        QCOMPARE(cluster.violation(), "");
    }

    void oneMemberThatIsShortIsEnough()
    {
        SmallCluster cluster(2);
        cluster.add(3);
        cluster.setMemoryMax(0, 0);
        cluster.setMemoryMax(1, 0);
        QVERIFY(cluster.begin(3));
        cluster.fillWithDeletedKeys(0);
        QVERIFY(cluster.hasPurgedWithin(3000));
    }

    void tombstonesStay_data()
    {
        QTest::addColumn<QByteArray>("reason");
        for (const char *reason : {"enough memory", "older member", "wrong clock"})
            QTest::newRow(reason) << QByteArray(reason);
    }
    void tombstonesStay()
    {
        QFETCH(const QByteArray, reason);
        SmallCluster cluster(3);
        cluster.add(3);
        for (int node = 0; node < 3 && reason == "enough memory"; ++node)
            cluster.setMemoryMax(node, 400'000);
        cluster.setKnownLevel(2, reason == "older member" ? kLockLevel : kKnownLevel);
        QVERIFY(cluster.begin(3));
        cluster.setSick(2, Sickness::ClockAhead, reason == "wrong clock", 0);
        cluster.run(5000);
        cluster.fillWithDeletedKeys(0);
        QVERIFY(!cluster.hasPurgedWithin(60'000));
    }

    /// The dead member may hold a renewal that the others have not seen.
    void expiredValuesKeepTheirWait()
    {
        SmallCluster cluster(4);
        cluster.add(3);
        for (int node = 0; node < 3; ++node)
            cluster.forbidRetiring(node);
        QVERIFY(cluster.begin(3));
        const auto putExpiring = [&](const QByteArray &key, qint64 ttlMs) {
            return succeeds(
                cluster,
                cluster.write(0, {.key = key, .value = "1", .ttlMs = ttlMs, .concern = kAll}));
        };
        QVERIFY(putExpiring("soon", 100) && putExpiring("later", 30'000));
        cluster.fillWithDeletedKeys(0);
        QVERIFY(cluster.hasPurgedWithin(3000));
        cluster.run(10'000);
        QVERIFY(cluster.records(0).hasValue("soon"));
        cluster.crash(2);
        cluster.run(2 * kDefaultDelayMs);
        QVERIFY(cluster.records(0).hasValue("later"));
        cluster.start(2);
        QVERIFY(cluster.runUntil(2 * kDefaultDelayMs,
                                 [&] { return cluster.records(0).recordCount() == 0; }));
    }

    void deletionByPrefixGoesOnBehindTheWatermark()
    {
        SmallCluster cluster(5);
        QVERIFY(cluster.begin(3));
        QVERIFY(succeeds(cluster, cluster.put(0, "old", "1", kAll)));
        const quint64 clock = cluster.records(0).newestClock() + 1;
        QVERIFY(succeeds(cluster, cluster.put(0, "new", "1", kAll)));
        cluster.fillWithDeletedKeys(0);
        QVERIFY(cluster.hasPurgedWithin(3000));
        QVERIFY(cluster.diskState(0).watermark > clock);
        WriteGroup group;
        for (const char *key : {"old", "new"}) {
            group.writes.push_back({.key = key,
                                    .kind = RecordKind::Tombstone,
                                    .concern = kAll,
                                    .purpose = PrefixDeletion{clock}});
        }
        const WriteGroup::Outcome outcomes = cluster.outcomesOf(1, group);
        QCOMPARE(std::ranges::count(outcomes, WriteStatus::Done, &WriteOutcome::status), 2);
        QCOMPARE(valueOn(cluster, 2, "old"), "(deleted)");
        QCOMPARE(valueOn(cluster, 2, "new"), "1");
    }

    void slowRoundKeepsItsBallot()
    {
        SmallCluster cluster(6);
        QVERIFY(cluster.begin(3));
        askForEarlyPurges(cluster);
        cluster.setComputeMs([](Effort) { return 2000; });
        WriteRequest addition = additionOf("n");
        addition.effort = Effort::Long;
        addition.timeoutMs = 4000;
        QVERIFY(succeeds(cluster, cluster.write(0, addition)));
    }

    /// One voter has missed a delete, and answers a plain read with the old value. The others
    /// answer when they have purged the tombstone.
    void lateAnswerDoesNotReviveAKey()
    {
        SmallCluster cluster(7);
        QVERIFY(cluster.begin(5));
        QVERIFY(succeeds(cluster, cluster.put(0, "k", "1", kAll)));
        Record old;
        int reader = 0;
        for (int node = 0; node < 5; ++node) {
            if (const auto held = cluster.records(node).find("k"))
                old = *held;
            else
                reader = node;
        }
        QVERIFY(succeeds(cluster, cluster.remove(0, "k", kAll)));
        cluster.run(2000);
        bool isFirst = true;
        askForEarlyPurges(cluster, [&](Message &message) {
            if (auto *const reply = std::get_if<CopyReply>(&message);
                reply != nullptr && std::exchange(isFirst, false)) {
                reply->copy = copyOf(old);
                reply->records = {old};
                reply->hasLease = false;
            }
        });
        const qint64 lateMs = cluster.nowMs() + 4000;
        cluster.setDelay([&](int, int, const Message &message) -> std::optional<int> {
            const bool isLate = !isFirst && std::holds_alternative<CopyRequest>(message);
            return isLate ? static_cast<int>(std::max<qint64>(lateMs - cluster.nowMs(), 0)) : 0;
        });
        const ReadOutcome read =
            readOutcomeOf(cluster, cluster.read(reader, {.key = "k", .timeoutMs = 10'000}));
        QVERIFY(read.status == ReadStatus::Done && !read.isStale);
        QVERIFY(cluster.purged() > 0);
        QVERIFY(!read.record);
    }
};

QTEST_APPLESS_MAIN(TestEarlyPurge)
#include "tst_early_purge.moc"
