// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/pages.h"
#include "tests/sim/support/paged_clients.h"
#include "tests/sim/support/transaction_bench.h"
#include "tests/sim/support/troubled_run.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

ClientGroups setsAndQueue(SimCluster &cluster, Counts &counts)
{
    return {std::make_shared<QueueClients>(cluster, counts),
            std::make_shared<PagedClients>(cluster, counts)};
}

/// A cluster that runs Redis commands as transactions.
struct PagedBench : TransactionBench
{
    using TransactionBench::TransactionBench;

    /// Returns the words of the reply, or the status if there is none.
    QByteArray call(int node, const redis::Args &command)
    {
        const auto outcome = ended(transact(node, requestOf(pagedProgram({command}))));
        return outcome.written.status == WriteStatus::Done ? wordsIn(outcome.reply).join(' ')
                                                           : toText(outcome.written.status);
    }
    QByteArray add(redis::Args command, int first, int count)
    {
        for (int i = first; i < first + count; ++i)
            command.push_back("entry" + QByteArray::number(i));
        return call(0, command);
    }
    [[nodiscard]] std::vector<QByteArray> pagesOn(int node) const
    {
        std::vector<QByteArray> keys;
        for (const auto &[key, record] : records(node).all()) {
            if (isPageKey(key) && record.kind == RecordKind::Value)
                keys.push_back(key);
        }
        return keys;
    }
};

} // namespace

/// Large collections, see docs/decisions/0056-large-collections.md.
class TestPages : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void healthyClusterAnswersEverything();
    void noPageIsLostOrLeft();
    void returningNodeFetchesOnlyChangedPages();
    void fullNodeLetsItsQueueDrain();
    void pagesGoWithTheirRoot();
    void lostPageFailsOnlyItsCommands();
};

void TestPages::healthyClusterAnswersEverything()
{
    const int seeds = std::min(environmentOr("DYNAKV_SIM_SEEDS", 10), 200);
    Counts counts = runSeeds(setsAndQueue, seeds, {Trouble::None});
    QVERIFY(counts["change done"] > 15 * seeds && counts["joined"] > 0);
    for (const auto &[what, count] : counts)
        QVERIFY2(count == 0 || what == "conflicts" || what == "joined" || what.endsWith("done"),
                 what.constData());
}

void TestPages::noPageIsLostOrLeft()
{
    using enum Trouble;
    const int seeds = environmentOr("DYNAKV_SIM_SEEDS", 40);
    Counts counts =
        runSeeds(setsAndQueue, seeds,
                 {Faults, Moves, Faults, FullMemory, Faults, Moves, Retiring, EarlyPurges});
    for (const char *what :
         {"change done", "change too_few_replicas", "change full", "copy done", "rename done",
          "upload done", "plain read done", "move done", "root in a snapshot done",
          "push as an update done", "push as a transaction done", "settled locks", "retirements"})
        QVERIFY2(seeds < 40 || counts[what] > 0, what);
}

void TestPages::returningNodeFetchesOnlyChangedPages()
{
    PagedBench cluster;
    QCOMPARE(cluster.add({"SADD", "set"}, 0, 5000), ":5000");
    QVERIFY(converges(cluster) && cluster.pagesOn(2).size() > 1000);
    cluster.run(1000);
    cluster.crash(2);
    cluster.run(10'000);
    QCOMPARE(cluster.add({"SADD", "set"}, 5000, 2), ":2");
    cluster.run(10'000);
    int stored = 0;
    cluster.onStore([&stored](const Record &record) { stored += isPageKey(record.key) ? 1 : 0; });
    cluster.start(2);
    QVERIFY(converges(cluster));
    QVERIFY2(stored > 0 && stored < 40, QByteArray::number(stored).constData());
    QCOMPARE(wrongPagesIn(cluster), "");
}

void TestPages::fullNodeLetsItsQueueDrain()
{
    PagedBench cluster(1, 200'000);
    int pushed = 0;
    while (cluster.add({"RPUSH", "queue"}, pushed, 20).startsWith(':'))
        pushed += 20;
    QVERIFY(pushed > 1000);
    cluster.run(3000);
    for (int i = 0; succeeds(cluster, cluster.put(0, keyOf(i), "1"));)
        ++i;
    QCOMPARE(cluster.add({"RPUSH", "queue"}, pushed, 20), "full");
    for (int i = 0; i < pushed; i += 2)
        QCOMPARE(cluster.call(i % 3, {"LPOP", "queue", "2"}),
                 "entry" + QByteArray::number(i) + " entry" + QByteArray::number(i + 1));
    cluster.run(3000);
    QVERIFY(cluster.pagesOn(0).empty());
}

void TestPages::pagesGoWithTheirRoot()
{
    const QByteArray key = "redis/0/set";
    const std::vector<std::function<void(PagedBench &)>> endings{
        [&](PagedBench &cluster) { cluster.remove(1, key); },
        [&](PagedBench &cluster) { cluster.put(1, key, "1"); },
        [&](PagedBench &cluster) { cluster.call(1, {"PEXPIRE", "set", "100"}); },
        [&](PagedBench &cluster) {
            QCOMPARE(cluster.call(1, {"RENAME", "set", "other"}), "+OK");
            cluster.run(12'000);
            QCOMPARE(cluster.call(2, {"SISMEMBER", "other", "entry7"}), ":1");
            cluster.remove(1, "redis/0/other");
        }};
    for (const int nodes : {3, 5}) {
        PagedBench cluster(2, 0, nodes);
        for (const auto &end : endings) {
            cluster.remove(0, key, kAll);
            cluster.run(100);
            QCOMPARE(cluster.add({"SADD", "set"}, 0, 3000), ":3000");
            end(cluster);
            cluster.run(8000);
            for (int node = 0; node < nodes; ++node)
                QVERIFY(cluster.pagesOn(node).empty());
            QCOMPARE(wrongPagesIn(cluster), "");
        }
    }
}

void TestPages::lostPageFailsOnlyItsCommands()
{
    PagedBench cluster;
    QCOMPARE(cluster.add({"RPUSH", "list"}, 0, 300), ":300");
    QVERIFY(converges(cluster));
    QVERIFY(succeeds(cluster, cluster.remove(0, cluster.pagesOn(0).at(5), kAll)));
    QVERIFY(wrongPagesIn(cluster).contains("is lost"));
    QVERIFY(cluster.call(1, {"LRANGE", "list", "0", "-1"}).contains("page"));
    QCOMPARE(cluster.call(1, {"LINDEX", "list", "200"}), "entry200");
    QCOMPARE(cluster.call(1, {"DEL", "list"}), ":1");
    cluster.run(8000);
    QCOMPARE(wrongPagesIn(cluster), "");
}

QTEST_APPLESS_MAIN(TestPages)
#include "tst_pages.moc"
