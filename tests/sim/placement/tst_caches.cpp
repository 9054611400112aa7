// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/tombstone_marks.h"
#include "daemon/core/state/own_memory.h"
#include "tests/sim/support/real_store.h"
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr qint64 kCacheLimitBytes = 200'000;
constexpr int kPagesPerLimit = 100;

/// A cluster in which `page/` can be a cache, and `session/` is none.
class CacheCluster : public SimCluster
{
public:
    using SimCluster::SimCluster;

    bool begin(const std::vector<qint64> &limits)
    {
        setCopies(3);
        for (const qint64 limit : limits)
            setMemoryMax(addNode(count() == 0 ? std::vector<int>() : std::vector{0}), limit);
        startAll();
        if (!converges(*this))
            return false;
        run(2000);
        return true;
    }
    bool beginWithCache(const std::vector<qint64> &limits)
    {
        const bool isDeclared = begin(limits) && setCache("page/") == OperatorStatus::Done;
        run(100);
        return isDeclared;
    }
    OperatorStatus setCache(const QByteArray &prefix, bool isOn = true, int node = 0)
    {
        return operate(node, {.kind = OperatorRequest::Kind::Cache, .cache = {prefix, isOn}})
            .status;
    }
    OperatorStatus setExpiringCache(const QByteArray &prefix)
    {
        const CacheRule rule{.prefix = prefix, .isOn = true, .isOnlyExpiring = true};
        return operate(1, {.kind = OperatorRequest::Kind::Cache, .cache = rule}).status;
    }
    OperatorStatus setHistory(const QByteArray &prefix, int keep, int node = 0)
    {
        return operate(node, {.kind = OperatorRequest::Kind::History, .history = {prefix, keep}})
            .status;
    }
    /// Newer pages come first in the order of keys.
    static QByteArray pageKey(int number) { return "page/" + QByteArray::number(99'999 - number); }
    size_t putPage(int node, qsizetype bytes = kCacheLimitBytes / kPagesPerLimit)
    {
        return put(node, pageKey(pages++), QByteArray(bytes, 'p'), kDefaultWriteConcern);
    }
    /// Writes \a number pages through \a nodes, \a burst at a time, and a session after each burst.
    void flood(int number, const std::vector<int> &nodes, int burst = 1)
    {
        for (int i = 0; i < number; ++i) {
            const int node = nodes[static_cast<size_t>(i) % nodes.size()];
            putPage(node);
            if ((i + 1) % burst != 0)
                continue;
            put(node, "session/" + keyOf(i % 20), "\"s\"", kDefaultWriteConcern);
            runWatching(20);
        }
        runWatching(500);
    }
    void runWatching(qint64 ms)
    {
        runUntil(ms, [this] {
            for (int node = 0; node < count(); ++node)
                peakBytes = std::max(peakBytes, isRunning(node) ? records(node).memoryBytes() : 0);
            return false;
        });
    }
    [[nodiscard]] qsizetype countOf(const QByteArray &prefix, WriteStatus status) const
    {
        return std::ranges::count_if(allWrites(), [&](const WriteResult &each) {
            return each.key.startsWith(prefix) && each.outcome.status == status;
        });
    }
    /// Whether no session was refused for space, and none is deleted anywhere.
    [[nodiscard]] bool areSessionsSafe() const
    {
        for (int node = 0; node < count(); ++node) {
            for (int i = 0; i < 20 && isRunning(node); ++i) {
                if (valueOn(*this, node, "session/" + keyOf(i)) == "(deleted)")
                    return false;
            }
        }
        return countOf("session/", WriteStatus::NoSpace) == 0 &&
               countOf("session/", WriteStatus::Done) > 0;
    }

    int pages = 0;
    qint64 peakBytes = 0;
};

std::vector<qint64> equalLimits(int nodes)
{
    return std::vector(static_cast<size_t>(nodes), kCacheLimitBytes);
}

} // namespace

/// The rules of docs/decisions/0052-caches.md, and the draining of a full node.
class TestCaches : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void oldestKeysMakeSpace_data()
    {
        QTest::addColumn<int>("nodes");
        QTest::newRow("one node") << 1;
        QTest::newRow("three nodes") << 3;
        QTest::newRow("more nodes than copies") << 5;
    }
    void oldestKeysMakeSpace()
    {
        QFETCH(int, nodes);
        CacheCluster cluster(1);
        QVERIFY(cluster.beginWithCache(equalLimits(nodes)));
        QVERIFY(becomesBalanced(cluster, 30'000, std::min(nodes, 3)));
        cluster.flood(5 * kPagesPerLimit, {0, nodes - 1});
        QCOMPARE(cluster.countOf("", WriteStatus::Done), std::ssize(cluster.allWrites()));
        QVERIFY(cluster.areSessionsSafe());
        QVERIFY(cluster.peakBytes < kCacheLimitBytes * 3 / 4);
        QVERIFY(converges(cluster));
        for (int node = 0; node < nodes; ++node) {
            for (int page = 0; page < 300; ++page)
                QVERIFY(!cluster.records(node).hasValue(CacheCluster::pageKey(page)));
            for (int page = 460; page < 500; ++page)
                QVERIFY(valueOn(cluster, node, CacheCluster::pageKey(page)) != "(deleted)");
        }
        QCOMPARE(cluster.violation(), "");
    }

    /// The sample is only a part of this cache, and takes several slices.
    void largeCacheLosesOnlyOldKeys()
    {
        CacheCluster cluster(2);
        QVERIFY(cluster.begin({2'000'000}));
        for (int group = 0; group < 10; ++group) {
            WriteGroup pages;
            while (pages.writes.size() < kGroupWritesMax)
                pages.writes.push_back(
                    {.key = CacheCluster::pageKey(cluster.pages++), .value = QByteArray(100, 'p')});
            QCOMPARE(cluster.outcomesOf(0, pages).back().status, WriteStatus::Done);
        }
        QCOMPARE(cluster.setCache("page/"), OperatorStatus::Done);
        const QByteArray oldest = CacheCluster::pageKey(0);
        bool isMarked = false; // The tombstone can be purged soon.
        for (int ms = 0; ms < 2000; ms += 10) {
            cluster.run(10);
            isMarked |= isOfEviction(cluster.records(0).stateOf(oldest, 0).version);
        }
        QVERIFY(isMarked);
        const qint64 purgedBytes =
            cluster.purged() * OwnMemory::bytesOf({CacheCluster::pageKey(0)});
        const qint64 bytes = cluster.records(0).memoryBytes() + purgedBytes;
        QVERIFY(bytes > 1'360'000 && bytes <= 1'400'000);
        QCOMPARE(cluster.view(0).counts.evictedKeys, 10'000 - cluster.records(0).liveCount());
        for (int page = 3000; page < 10'000; ++page)
            QVERIFY(cluster.records(0).hasValue(CacheCluster::pageKey(page)));
    }

    void burstsAtAllNodesAreRefusedBeforeSessions()
    {
        CacheCluster cluster(3);
        QVERIFY(cluster.beginWithCache(equalLimits(3)));
        cluster.flood(1500, {0, 1, 2}, 300);
        QVERIFY(cluster.countOf("page/", WriteStatus::NoSpace) > 0);
        QVERIFY(cluster.areSessionsSafe());
        QVERIFY(cluster.peakBytes < kCacheLimitBytes * 86 / 100);
    }

    void deletedKeysOfCacheLeaveSpaceForOthers()
    {
        CacheCluster cluster(4);
        QVERIFY(cluster.beginWithCache({20'000}));
        for (int i = 0; i < 400; ++i) {
            cluster.putPage(0, 10);
            cluster.remove(0, "page/unknown" + keyOf(i));
            cluster.run(10);
        }
        QCOMPARE(statusOf(cluster, cluster.putPage(0, 100)), WriteStatus::NoSpace);
        QVERIFY(succeeds(cluster, cluster.put(0, "session/1", QByteArray(1500, 's'))));
    }

    void returningMemberStaysBelowItsLimit()
    {
        CacheCluster cluster(5);
        QVERIFY(cluster.beginWithCache(equalLimits(3)));
        cluster.flood(kPagesPerLimit, {0, 1, 2});
        cluster.crash(2);
        cluster.run(5000);
        cluster.flood(kPagesPerLimit, {0, 1});
        cluster.start(2);
        cluster.flood(kPagesPerLimit, {0, 1});
        QVERIFY(converges(cluster));
        QVERIFY(cluster.areSessionsSafe());
        QVERIFY(cluster.peakBytes < kCacheLimitBytes * 9 / 10);
    }

    void peersEvictForSmallMemberThatReturns()
    {
        CacheCluster cluster(6);
        QVERIFY(
            cluster.beginWithCache({4 * kCacheLimitBytes, 4 * kCacheLimitBytes, kCacheLimitBytes}));
        cluster.flood(kPagesPerLimit, {0, 1});
        QVERIFY(cluster.peakBytes < kCacheLimitBytes * 3 / 4);
        cluster.crash(2);
        cluster.run(5000);
        cluster.flood(2 * kPagesPerLimit, {0, 1});
        cluster.start(2);
        QVERIFY(converges(cluster, 60'000));
        cluster.run(30'000);
        QVERIFY(cluster.records(2).memoryBytes() <= kCacheLimitBytes * 7 / 10);
        QVERIFY(succeeds(cluster, cluster.put(0, "session/1", "1", kAll)));
    }

    /// Its delete would get a later version than the value that the others have stored since.
    void nodeThatIsCutOffEvictsNothing()
    {
        CacheCluster cluster(7);
        QVERIFY(cluster.beginWithCache(equalLimits(3)));
        QVERIFY(succeeds(cluster, cluster.put(0, "page/kept", "\"old\"", kAll)));
        isolate(cluster, 2);
        cluster.run(5000);
        QCOMPARE(cluster.setCache("page/", false, 2), OperatorStatus::Conflict);
        QCOMPARE(cluster.setCache("page/", false), OperatorStatus::Done);
        QVERIFY(succeeds(cluster, cluster.put(0, "page/kept", "\"new\"", kQuorum)));
        cluster.flood(kPagesPerLimit, {2});
        QVERIFY(cluster.countOf("page/", WriteStatus::NoSpace) > 0);
        isolate(cluster, 2, false);
        QVERIFY(converges(cluster));
        QCOMPARE(cluster.records(2).recordCount(), cluster.records(2).liveCount());
        QCOMPARE(valueOn(cluster, 2, "page/kept"), "\"new\"");
    }

    void randomFaultsCostNoSession()
    {
        for (int seed = 1; seed <= environmentOr("DYNAKV_SIM_SEEDS", 3); ++seed) {
            CacheCluster cluster(static_cast<quint64>(seed));
            cluster.setPurgeDelay(5000);
            QVERIFY(cluster.beginWithCache(equalLimits(3)));
            for (int fault = 0; fault < 4; ++fault) {
                const int victim = cluster.randomBelow(3);
                const std::vector others{(victim + 1) % 3, (victim + 2) % 3};
                const bool isCrash = cluster.randomBelow(2) == 0;
                isCrash ? cluster.crash(victim) : isolate(cluster, victim);
                cluster.flood(cluster.randomBelow(200), others, 1 + cluster.randomBelow(3));
                isCrash ? cluster.start(victim) : isolate(cluster, victim, false);
                cluster.flood(50 + cluster.randomBelow(150), others, 1 + cluster.randomBelow(10));
            }
            QVERIFY2(converges(cluster, 60'000), qPrintable(QString::number(seed)));
            QVERIFY2(cluster.areSessionsSafe(), qPrintable(QString::number(seed)));
            QCOMPARE(cluster.violation(), "");
        }
    }

    void ruleSurvivesRestartsAndReachesNewMembers()
    {
        CacheCluster cluster(8);
        QVERIFY(cluster.beginWithCache(equalLimits(2)));
        cluster.crashAll();
        cluster.setStore(0, std::make_unique<RealStore>());
        cluster.start(0);
        QCOMPARE(cluster.view(0).caches, std::vector{Cache{"page/"}});
        cluster.addNode({0});
        cluster.startAll();
        QVERIFY(converges(cluster));
        QCOMPARE(cluster.view(2).caches, std::vector{Cache{"page/"}});
    }

    void cachesOverlapNeitherWithHistoryNorWithEachOther()
    {
        CacheCluster cluster(9);
        QVERIFY(cluster.beginWithCache(equalLimits(1)));
        for (const QByteArray prefix : {"pa", "page/a"}) {
            QCOMPARE(cluster.setHistory(prefix, 1), OperatorStatus::Conflict);
            QCOMPARE(cluster.setCache(prefix), OperatorStatus::Conflict);
            QCOMPARE(cluster.setCache(prefix, false), OperatorStatus::Conflict);
        }
        QCOMPARE(cluster.setHistory("config/", 1), OperatorStatus::Done);
        for (const QByteArray prefix : {"c", "config/", "config/a"})
            QCOMPARE(cluster.setCache(prefix), OperatorStatus::Conflict);
        QCOMPARE(cluster.setHistory("page/", 0), OperatorStatus::Done);
        QCOMPARE(cluster.setHistory("", 1), OperatorStatus::Done);
        QCOMPARE(cluster.view(0).caches, std::vector{Cache{"page/"}});
    }

    void historyWinsIfBothAreDeclaredTogether()
    {
        CacheCluster cluster(10);
        QVERIFY(cluster.begin(equalLimits(3)));
        QCOMPARE(cluster.setCache("page/", true, 0), OperatorStatus::Done);
        QCOMPARE(cluster.setHistory("page/", 1, 1), OperatorStatus::Done);
        cluster.run(100);
        cluster.flood(kPagesPerLimit / 2, {0, 1, 2});
        QVERIFY(cluster.peakBytes > kCacheLimitBytes * 9 / 10);
        QVERIFY(cluster.records(0).hasValue(CacheCluster::pageKey(0)));
    }

    void cacheNeedsItsFeatureLevel()
    {
        CacheCluster cluster(11);
        cluster.setKnownLevel(cluster.addNode({}), kFirstLevel);
        cluster.setKnownLevel(cluster.addNode({0}), kCacheLevel);
        QVERIFY(cluster.begin({}));
        QCOMPARE(cluster.setCache("page/", true, 1), OperatorStatus::Conflict);
        QVERIFY(cluster.operationOutcome()->detail.contains("feature level 2; upgrade"));
    }

    void cacheOfExpiringKeysNeedsLevel3()
    {
        CacheCluster cluster(13);
        cluster.setKnownLevel(cluster.addNode({}), kCacheLevel);
        cluster.addNode({0});
        QVERIFY(cluster.begin({}));
        QCOMPARE(cluster.setExpiringCache("page/"), OperatorStatus::Conflict);
        QVERIFY(cluster.operationOutcome()->detail.contains("feature level 3; upgrade"));
    }

    /// The keys without an expiry are the oldest, and take more than the share of a cache.
    void cacheOfExpiringKeysKeepsTheOthers()
    {
        CacheCluster cluster(14);
        QVERIFY(cluster.begin(equalLimits(3)));
        QCOMPARE(cluster.setExpiringCache("page/"), OperatorStatus::Done);
        const auto write = [&](int number, std::optional<qint64> ttlMs) {
            return statusOf(cluster, cluster.write(number % 3, {.key = "page/" + keyOf(number),
                                                                .value = QByteArray(2000, 'p'),
                                                                .ttlMs = ttlMs,
                                                                .concern = kAll}));
        };
        for (int i = 0; i < 300; ++i)
            QCOMPARE(write(i, i < 20 ? std::nullopt : std::optional(3'600'000)), WriteStatus::Done);
        QVERIFY(!cluster.records(0).hasValue("page/k20"));
        for (int i = 300; i < 366; ++i)
            QCOMPARE(write(i, {}), WriteStatus::Done);
        QCOMPARE(write(366, 3'600'000), WriteStatus::NoSpace);
        for (int i = 0; i < 366; ++i)
            QCOMPARE(cluster.records(1).hasValue("page/" + keyOf(i)), i < 20 || i >= 300);
    }

    void fullNodeTakesOnlySmallerValues()
    {
        CacheCluster cluster(12);
        QVERIFY(cluster.begin(equalLimits(3)));
        QCOMPARE(cluster.setHistory("kept", 1), OperatorStatus::Done);
        const auto statusWith = [&](const QByteArray &key, qsizetype bytes, bool isUpdate = false) {
            WriteRequest write{.key = key, .value = QByteArray(bytes, 'v'), .concern = kAll};
            if (isUpdate)
                write.condition.ifMatch = VersionSet{.isAny = true};
            return statusOf(cluster, cluster.write(1, write));
        };
        QCOMPARE(statusWith("list", 100), WriteStatus::Done);
        QCOMPARE(statusWith("kept", 100), WriteStatus::Done);
        cluster.flood(kPagesPerLimit, {0});
        QCOMPARE(statusWith("list", 100), WriteStatus::NoSpace);
        QCOMPARE(statusWith("list", 99), WriteStatus::Done);
        QCOMPARE(statusWith("list", 100, true), WriteStatus::NoSpace);
        QCOMPARE(statusWith("list", 98, true), WriteStatus::Done);
        QCOMPARE(statusWith("kept", 99), WriteStatus::NoSpace);
        QCOMPARE(statusWith("new", 0), WriteStatus::NoSpace);
    }
};

QTEST_APPLESS_MAIN(TestCaches)
#include "tst_caches.moc"
