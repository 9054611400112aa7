// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/key_hash.h"
#include "tests/daemon/storage/worker_bench.h"

#include <QTest>

using namespace dynakv;
using storage::CommitRequest;
using test::makeRecord;
using Bench = test::WorkerBench;

/// Tests how the storage worker keeps a reserve on a small or full disk.
class TestWorkerDiskSpace : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void smallDiskIsCompactedEarlier_data()
    {
        QTest::addColumn<qint64>("diskBytes");
        QTest::addColumn<bool>("isCompacted");
        QTest::newRow("small") << (qint64{1} << 20) << true;
        QTest::newRow("large") << (qint64{1} << 30) << false;
    }
    void smallDiskIsCompactedEarlier()
    {
        QFETCH(const qint64, diskBytes);
        QFETCH(const bool, isCompacted);
        Bench bench;
        bench.disk.setSpace({diskBytes / 2, diskBytes});
        QVERIFY(bench.open());
        for (quint64 clock = 1; clock <= 300; ++clock) {
            QVERIFY(
                bench.worker->commitAndWait({{makeRecord("k", clock, QByteArray(1000, 'v'))}, {}}));
        }
        // The worker checks once a second, after a commit, whether a compaction is needed.
        bench.worker->advanceClock(std::chrono::seconds(1));
        QVERIFY(bench.worker->commitAndWait({{makeRecord("k", 301)}, {}}));
        bench.worker->runAndWait([] {}); // Runs after that check.
        QCOMPARE(!bench.worker->keeper().jobs().empty(), isCompacted);
    }

    void requiredFreeSpaceDependsOnTheDiskSize()
    {
        constexpr qint64 spare = (qint64{1} << 20) / 16;
        Bench bench;
        bench.disk.setSpace({spare / 2 - 1, qint64{1} << 20});
        QVERIFY(bench.open());
        QCOMPARE(bench.worker->keeper().compact().error().code, base::ErrorCode::NoSpace);
        bench.disk.setSpace({spare / 2, qint64{1} << 20});
        QVERIFY(bench.worker->keeper().compact());
    }

    void valuesLeaveTheDiskReserveFree()
    {
        Bench bench;
        bench.disk.setSpace({qint64{1} << 30, qint64{1} << 30});
        QVERIFY(bench.open());
        CommitRequest value{{makeRecord("k", 1)}, {}};
        value.mayUseReserve = false;
        QVERIFY(bench.worker->commitAndWait(value));
        bench.disk.setSpace({qint64{1} << 20, qint64{1} << 30});
        QTRY_VERIFY(!bench.worker->commitAndWait(value)); // The disk is measured once a second.
        QCOMPARE(bench.worker->commitAndWait(value).error().code, base::ErrorCode::NoSpace);
        QVERIFY(bench.worker->commitAndWait({{makeRecord("peer", 2)}, {}}));
        QTRY_VERIFY(bench.worker->keeper().status().whyFull.startsWith("the disk is full"));
        QCOMPARE(bench.worker->keeper().status().diskUsedPermille, 1000U);
        bench.disk.setSpace({qint64{1} << 29, qint64{1} << 30});
        QTRY_VERIFY(bench.worker->keeper().status().whyFull.isEmpty()); // Without a commit.
        QVERIFY(bench.worker->commitAndWait(value));
    }

    void valuesOfOtherMembersLeaveSpaceForDeletesAndACompaction()
    {
        Bench bench;
        bench.disk.setSpace({qint64{20} << 20, qint64{1} << 30});
        QVERIFY(bench.open());
        core::Record tombstone = makeRecord("deleted", 2, {});
        tombstone.kind = core::RecordKind::Tombstone;
        // The reserve is 32 MiB. Each value counts twice, so two fit into a quarter of the 20 MiB.
        const QByteArray value(1 << 20, 'v');
        for (const char *key : {"a", "b"})
            QVERIFY(bench.worker->commitAndWait({{makeRecord(key, 1, value)}, {}}));
        const auto stored =
            bench.worker->commitAndWait({{makeRecord("k", 1, value), tombstone}, {}});
        QVERIFY(!stored);
        QCOMPARE(stored.error().code, base::ErrorCode::NoSpace);
        QVERIFY(!bench.table.stampOf("k") && bench.table.stampOf("deleted"));
        tombstone.key = "k";
        QVERIFY(bench.worker->commitAndWait({{tombstone}, {{"state", "s"}}, {}, false}));
        QVERIFY(bench.worker->keeper().compact());
    }

    void valuesOfOtherMembersGetLessSpaceAfterDeletes()
    {
        Bench bench;
        QVERIFY(bench.open());
        const auto put = [&](const char *key, qsizetype bytes) {
            const core::Record record = makeRecord(key, 1, QByteArray(bytes, 'v'));
            return bench.worker->commitAndWait({{record}, {}}).has_value();
        };
        QVERIFY(put("a", 2 << 20) && put("b", 2 << 20) && put("c", 2 << 20));
        bench.disk.setSpace({4 << 20, 16 << 20}); // Too little for a compaction.
        QTRY_VERIFY_WITH_TIMEOUT(!bench.worker->keeper().status().whyFull.isEmpty(), 60'000);
        QVERIFY(put("d", 160 << 10));
        core::Record tombstone = makeRecord("c", 2, {});
        tombstone.kind = core::RecordKind::Tombstone;
        QVERIFY(bench.worker->commitAndWait({{tombstone}, {}}));
        QVERIFY(!put("e", 160 << 10));
    }

    void dropWorksOnAFullDiskAndCompactionFreesTheSpace()
    {
        Bench bench;
        QVERIFY(bench.open());
        QVERIFY(bench.worker->commitAndWait({{makeRecord("k", 1, QByteArray(2 << 20, 'v'))}, {}}));
        bench.disk.setSpace({qint64{20} << 20, qint64{1} << 30});
        QTRY_VERIFY_WITH_TIMEOUT(!bench.worker->keeper().status().whyFull.isEmpty(), 60'000);
        QVERIFY(bench.worker->commitAndWait({.dropped = core::slotOf("k").partition}));
        QTRY_VERIFY_WITH_TIMEOUT(bench.worker->keeper().status().fileBytes < 100'000, 60'000);
    }

    void valuesOfOneGroupCommitShareTheFreeSpace()
    {
        Bench bench;
        bench.disk.setSpace({qint64{1} << 20, qint64{1} << 20});
        QVERIFY(bench.open());
        const auto gate = bench.blockThread();
        for (const char *key : {"a", "b", "c"})
            bench.worker->commit({{makeRecord(key, 1, QByteArray(400'000, 'v'))}, {}}, [](auto) {});
        gate->set_value();
        bench.worker.reset();
        QCOMPARE(bench.table.stats().records, 1);
    }
};

QTEST_APPLESS_MAIN(TestWorkerDiskSpace)
#include "tst_worker_disk_space.moc"
