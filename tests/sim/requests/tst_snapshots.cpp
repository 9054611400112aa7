// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/snapshots/view_holder.h"
#include "daemon/core/replication/updates/step.h"
#include "tests/sim/support/transaction_bench.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

using Opened = SnapshotOutcome::Status;

struct SnapshotBench : TransactionBench
{
    using TransactionBench::TransactionBench;

    SnapshotOutcome opened(int node, quint64 token = 0)
    {
        const auto outcome = openSnapshot(node, {"p/", token});
        until([&] { return outcome->has_value(); });
        return outcome->value_or(SnapshotOutcome{Opened::Refused});
    }
    ListingOutcome pageOf(int node, const SnapshotId &id, const QByteArray &prefix = "p/",
                          quint64 token = 0)
    {
        const std::size_t page = list(node, {.query = {.prefix = prefix, .limit = 1000},
                                             .hasValues = true,
                                             .snapshot = id,
                                             .token = token});
        until([&] { return listingResult(page).isAnswered; });
        return listingResult(page).outcome;
    }
    /// Returns the values in a row, or why there are none.
    QByteArray valuesOf(int node, const SnapshotId &id)
    {
        const ListingOutcome outcome = pageOf(node, id);
        QByteArray values = outcome.detail;
        for (const Record &record : outcome.page.value_or(ListedPage()).values)
            values += record.value;
        return values;
    }
    qint64 viewCount()
    {
        qint64 sum = 0;
        for (int node = 0; node < count(); ++node)
            sum += view(node).counts.views;
        return sum;
    }
};

bool isStep(const Message &message, ViewRequest::Step step)
{
    const auto *const request = std::get_if<ViewRequest>(&message);
    return request != nullptr && request->step == step;
}

} // namespace

/// The rules of docs/decisions/0054-snapshots.md, one by one. TestSerializable has them with
/// faults.
class TestSnapshots : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void snapshotKeepsItsMomentAndAnyNodeServesIt()
    {
        for (const int nodes : {1, 3, 5}) {
            SnapshotBench bench(1, 0, nodes);
            const SnapshotOutcome snapshot = bench.opened(0);
            QCOMPARE(snapshot.id.holders.size() > 1, nodes == 5);
            QCOMPARE(bench.statusOf(0, settingAll({"p/a", "p/new"}, "1")), WriteStatus::Done);
            QVERIFY(succeeds(bench, bench.remove(0, "p/b")));
            for (int i = 0; i < 6; ++i) {
                bench.run(30'000);
                QCOMPARE(bench.valuesOf(nodes - 1, snapshot.id), "00");
            }
            QVERIFY(bench.purged() > 0);
            QCOMPARE(bench.valuesOf(0, bench.opened(0).id), "11");
        }
    }

    void oneDeadNodeIsNoObstacle()
    {
        for (const int nodes : {3, 5}) {
            for (int dead = 1; dead < nodes; ++dead) {
                SnapshotBench bench(1, 0, nodes);
                bench.setPaused(dead, true);
                QCOMPARE(bench.valuesOf(0, bench.opened(0).id), "00");
            }
        }
    }

    /// The snapshots begin in each millisecond of transactions whose steps reach some nodes late.
    void noMomentShowsAPart()
    {
        for (const quint64 seed : {1U, 2U, 3U, 4U}) {
            SnapshotBench bench(seed, 0, seed == 1 ? 3 : 5);
            const std::vector<QByteArray> keys{"p/a", "p/b", "p/c", "p/d", "p/e", "p/f"};
            QCOMPARE(bench.statusOf(0, settingAll(keys, "0")), WriteStatus::Done);
            bench.setDelay([&bench](int, int, const Message &message) {
                return isStep(message, ViewRequest::Step::Open) ? bench.randomBelow(2) * 70 : 0;
            });
            for (int ms = 0; ms < 40; ++ms) {
                const auto sent = bench.transact(1, settingAll(keys, QByteArray::number(ms % 10)));
                bench.run(ms);
                const QByteArray values = bench.valuesOf(0, bench.opened(ms % 3).id);
                QCOMPARE(values, values.first(1).repeated(6));
                QCOMPARE(bench.ended(sent).written.status, WriteStatus::Done);
                bench.run(1500);
            }
        }
    }

    /// Node 2 has its lease, but gets the commit late. The coordinator sends its commit again,
    /// which then changes nothing.
    void repeatedCommitWaitsForTheLeases()
    {
        SnapshotBench bench;
        QCOMPARE(bench.statusOf(0, settingAll(twoKeys(), "1")), WriteStatus::Done);
        bench.run(2000);
        const Attempt attempt{99, 0, 1, 1, 1};
        const Commit commit{{{transactionTag(bench.records(0).newestClock() + 1, 1)}},
                            {{"p/a", {Change::Kind::Value, "2"}}}};
        bench.setDelay([](int, int to, const Message &message) -> std::optional<int> {
            if (to == 2 && std::holds_alternative<Push>(message))
                return std::nullopt;
            return 0;
        });
        const auto commitAt = [&](int timeoutMs) {
            WriteRequest step = commitStep(attempt, commit);
            step.timeoutMs = timeoutMs;
            return outcomeOf(bench, bench.write(0, step)).status;
        };
        QCOMPARE(commitAt(50), WriteStatus::TooFewReplicas);
        const QByteArray slot = slotKeyOf(attempt.node, attempt.slot);
        QCOMPARE(commitAt(3000), WriteStatus::Done);
        QVERIFY(bench.records(2).find(slot) || !bench.readsAlone(2, slot));
    }

    void nodeWithoutALeaseOpensNoView()
    {
        SnapshotBench bench;
        bench.setCutBothWays(2, 0, true);
        bench.setCutBothWays(2, 1, true);
        QCOMPARE(bench.statusOf(0, settingAll(twoKeys(), "1")), WriteStatus::Done);
        QCOMPARE(bench.opened(2).status, Opened::NoMajority);
    }

    /// One member gets no records, and so loses its lease. The opener cannot see that.
    void memberWithoutALeaseIsPassedOver()
    {
        for (int stale = 1; stale < 5; ++stale) {
            SnapshotBench bench(1, 0, 5);
            const std::vector<QByteArray> keys{"p/a", "p/b", "p/c", "p/d", "p/e", "p/f", "p/g"};
            bench.setDelay([stale](int, int to, const Message &message) -> std::optional<int> {
                const bool hasRecords = std::holds_alternative<Push>(message) ||
                                        std::holds_alternative<FetchReply>(message);
                return to == stale && hasRecords ? std::nullopt : std::optional(0);
            });
            for (const QByteArray &key : keys) {
                QVERIFY(succeeds(bench, bench.put(0, key, "1", kQuorum)) ||
                        succeeds(bench, bench.put(0, key, "1", kQuorum)));
            }
            QCOMPARE(bench.valuesOf(0, bench.opened(0).id), "1111111");
        }
    }

    void clusterSaysWhyItCanHaveNone()
    {
        SnapshotBench slow;
        slow.setDelay([](int, int, const Message &) { return 300; });
        slow.run(10'000);
        QCOMPARE(slow.opened(0).status, Opened::SlowNetwork);

        SimCluster old(1);
        for (int node = 0; node < 3; ++node)
            old.setKnownLevel(old.addNode(std::vector<int>(node == 0 ? 0 : 1, 0)),
                              kSnapshotLevel - 1);
        old.startAll();
        QVERIFY(converges(old));
        QCOMPARE(old.openSnapshot(0, {})->value().status, Opened::LowLevel);
    }

    void readersCannotStopTheWriters()
    {
        const auto writesBeside = [](std::size_t readers) {
            SnapshotBench bench(1, 0, 5);
            std::vector<std::shared_ptr<std::optional<SnapshotOutcome>>> open(readers);
            std::size_t write = bench.put(0, "p/a", "1", kAll);
            int writes = 0;
            int snapshots = 0;
            for (int ms = 0; ms < 20'000; ++ms, bench.run(1)) {
                if (bench.result(write).isAnswered) {
                    writes += bench.result(write).outcome.status == WriteStatus::Done ? 1 : -1000;
                    write = bench.put(writes % 5, keyOf(writes), "1", kAll);
                }
                for (std::size_t i = 0; i < readers; ++i) {
                    const int node = static_cast<int>(i % 5);
                    if (open[i] && *open[i]) {
                        snapshots += (*open[i])->status == Opened::Open ? 1 : -1000;
                        bench.endSnapshot(node, {(*open[i])->id});
                    }
                    if (!open[i] || *open[i])
                        open[i] = bench.openSnapshot(node, {"p/"});
                }
            }
            return std::pair(writes, snapshots);
        };
        const auto [writes, snapshots] = writesBeside(100);
        QVERIFY2(writes > writesBeside(0).first * 85 / 100, QByteArray::number(writes).data());
        QVERIFY2(snapshots > 2000, QByteArray::number(snapshots).data());
    }

    void holdEndsWithoutItsOpener()
    {
        SnapshotBench bench(1, 0, 5);
        bench.openSnapshot(0, {"p/"});
        bench.setDelay([](int, int, const Message &message) {
            return isStep(message, ViewRequest::Step::Confirm) ? std::nullopt : std::optional(0);
        });
        bench.run(10);
        const qint64 beganMs = bench.nowMs();
        const std::size_t sent = bench.transact(1, settingAll(manyKeys(20), "1"));
        QCOMPARE(bench.ended(sent).written.status, WriteStatus::Done);
        QVERIFY(bench.nowMs() - beganMs > 80 && bench.nowMs() - beganMs < 300);
    }

    void viewEndsWithItsLastReader()
    {
        SnapshotBench bench;
        bench.openSnapshot(0, {"other/"}); // The next two wait, and so share a view.
        const auto first = bench.openSnapshot(0, {"p/"});
        const SnapshotId second = bench.opened(0).id;
        QCOMPARE(first->value().id.view, second.view);
        bench.endSnapshot(1, {first->value().id});
        bench.endSnapshot(1, {first->value().id});
        bench.run(ViewHolder::kIdleMs - 1000);
        QCOMPARE(bench.valuesOf(1, second), "00");
        bench.run(2000);
        QCOMPARE(bench.viewCount(), 1);
        bench.endSnapshot(1, {second});
        bench.run(100);
        QCOMPARE(bench.viewCount(), 0);
        QVERIFY(bench.pageOf(0, second).hasSnapshotEnded);
    }

    void snapshotEndsWithItsHolder()
    {
        SnapshotBench bench;
        const SnapshotId id = bench.opened(0).id;
        bench.setPaused(0, true);
        QVERIFY(bench.pageOf(1, id).hasSnapshotEnded);
        bench.crash(0);
        bench.start(0);
        QVERIFY(converges(bench));
        QVERIFY(bench.pageOf(1, id).hasSnapshotEnded);
    }

    void nodeThatIsCutOffDoesNotCallItEnded()
    {
        SnapshotBench bench;
        const SnapshotId id = bench.opened(0).id;
        bench.setCutBothWays(2, 0, true);
        bench.setCutBothWays(2, 1, true);
        const ListingOutcome outcome = bench.pageOf(2, id);
        QVERIFY(!outcome.page && !outcome.hasSnapshotEnded);
        QCOMPARE(bench.valuesOf(1, id), "00");
    }

    void snapshotServesOnlyItsTokenAndItsPrefix()
    {
        SnapshotBench bench;
        const SnapshotId id = bench.opened(0, 7).id;
        bench.endSnapshot(0, {id, 8});
        for (std::size_t i = 0; i < ViewHolder::kViewsMax + 10; ++i)
            QCOMPARE(bench.opened(0, 8).status, Opened::Open);
        QCOMPARE(bench.viewCount(), static_cast<qint64>(ViewHolder::kViewsMax));
        QVERIFY(!bench.pageOf(1, id, "p/", 8).page && !bench.pageOf(1, id, "", 7).page);
        QVERIFY(bench.pageOf(1, id, "p/a", 7).page);
    }

    void viewGivesWayWhenMemoryIsShort()
    {
        constexpr qsizetype kValueBytes = 1 << 20;
        SnapshotBench bench(1, 30 * kValueBytes, 1);
        const auto writeAll = [&](char fill) {
            for (int i = 0; i < 20; ++i)
                QVERIFY(succeeds(bench, bench.put(0, "p/" + keyOf(i), {kValueBytes, fill}, kAll)));
        };
        writeAll('1');
        const SnapshotId id = bench.opened(0).id;
        writeAll('2');
        const ListingOutcome outcome = bench.pageOf(0, id);
        QVERIFY(outcome.hasSnapshotEnded && outcome.detail.contains("--max-memory"));
        QCOMPARE(bench.view(0).counts.viewBytes, 0);
    }
};

QTEST_APPLESS_MAIN(TestSnapshots)
#include "tst_snapshots.moc"
