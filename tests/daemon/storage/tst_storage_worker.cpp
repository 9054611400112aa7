// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/storage_engine.h"
#include "daemon/storage/storage_worker.h"
#include "shared/base/mailbox.h"
#include "tests/daemon/storage/worker_bench.h"
#include "tests/support/sim_disk.h"

#include <QCryptographicHash>
#include <QTest>

#include <atomic>
#include <future>
#include <thread>

using namespace dynakv;
using namespace dynakv::storage;
using dynakv::test::DiskImage;
using dynakv::test::makeRecord;
using dynakv::test::SimDisk;
using Bench = dynakv::test::WorkerBench;

namespace {

/// Writes of a clean stop: the seal.
constexpr int kSealWrites = 1;
/// Writes that reserve space after the first small frame.
constexpr int kReserveWrites = 1;

/// Returns whether \a key would survive a power cut now, whichever unsynced data is lost.
bool isSafe(const SimDisk &disk, const QByteArray &key)
{
    const auto images = disk.crashImages(1, 10);
    return std::all_of(images.begin(), images.end(), [&key](const DiskImage &image) {
        SimDisk after(image);
        table::Table table;
        StorageEngine engine(after, table, {});
        return engine.open(QStringLiteral("/data"), {QByteArray(16, 'x'), 1}).has_value() &&
               table.find(key).has_value();
    });
}

struct HangingDisk final : SimDisk
{
    base::Result<base::DiskSpace> space(const QString &directory) override
    {
        while (hangs)
            std::this_thread::sleep_for(std::chrono::milliseconds(10));
        return SimDisk::space(directory);
    }
    std::atomic<bool> hangs = false;
};

} // namespace

class TestStorageWorker : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void waitingCommitsAreWrittenTogether()
    {
        Bench bench;
        QVERIFY(bench.open());
        const int before = bench.disk.wholeWriteCount();
        const auto gate = bench.blockThread();
        std::vector<quint64> order;
        for (quint64 i = 1; i <= 64; ++i) {
            bench.worker->commit({{makeRecord(QByteArray::number(i), i)}, {}},
                                 [&order, i](CommitResult result) {
                                     if (result.status == CommitResult::Status::Done)
                                         order.push_back(i);
                                 });
        }
        gate->set_value();
        bench.worker.reset();
        QCOMPARE(order.size(), std::size_t{64});
        QVERIFY(std::is_sorted(order.begin(), order.end()));
        QCOMPARE(bench.disk.wholeWriteCount() - before, 1 + kReserveWrites + kSealWrites);
        QCOMPARE(bench.table.recordCount(), 64);
    }

    void hangingDiskIsNoticedWithoutCommits()
    {
        HangingDisk disk;
        table::Table table;
        StorageWorker worker(disk, table, core::Durability::Sync);
        QVERIFY(worker.open(QStringLiteral("/data")));
        const auto isBroken = [&worker] { return !worker.keeper().status().broken.isEmpty(); };
        QVERIFY(!isBroken());
        disk.hangs = true;
        const bool wasNoticed = QTest::qWaitFor(isBroken, 60'000);
        disk.hangs = false;
        QVERIFY(wasNoticed);
        QTRY_VERIFY_WITH_TIMEOUT(!isBroken(), 60'000);
    }

    void otherThreadIsWokenBeforeTheDiskHangs()
    {
        struct Flag final : base::Waker
        {
            void wake() override { isSet = true; }
            std::atomic<bool> isSet = false;
        };
        const auto flag = std::make_shared<Flag>();
        HangingDisk disk;
        table::Table table;
        StorageWorker worker(disk, table, core::Durability::Sync);
        QVERIFY(worker.open(QStringLiteral("/data")));
        worker.commit({{makeRecord("k", 1)}, {}}, [&](const CommitResult &) {
            disk.hangs = true;
            base::Wakes::request(flag);
            worker.advanceClock(std::chrono::seconds(1)); // Then a measurement is due.
        });
        const bool wasWoken = QTest::qWaitFor([&] { return flag->isSet.load(); }, 30'000);
        disk.hangs = false;
        QVERIFY(wasWoken);
    }

    void batchIsLimitedToFourMebibytes()
    {
        Bench bench;
        QVERIFY(bench.open());
        const int before = bench.disk.wholeWriteCount();
        const auto gate = bench.blockThread();
        const QByteArray value(3 << 20, 'v');
        for (quint64 i = 1; i <= 3; ++i)
            bench.worker->commit({{makeRecord("k", i, value)}, {}}, [](const CommitResult &) {});
        gate->set_value();
        bench.worker.reset();
        QCOMPARE(bench.disk.wholeWriteCount() - before, 3 + kSealWrites);
    }

    void completedCommitIsSafeAndVisible()
    {
        Bench bench;
        QVERIFY(bench.open());
        bool isVisible = false;
        bool wasSafe = false;
        std::thread::id completedOn;
        bench.worker->commit({{makeRecord("k", 1)}, {}}, [&](const CommitResult &result) {
            isVisible = bench.table.find("k").has_value();
            wasSafe = isSafe(bench.disk, "k") && result.durability == core::Durability::Sync;
            completedOn = std::this_thread::get_id();
        });
        bench.worker.reset();
        QVERIFY(isVisible);
        QVERIFY(wasSafe);
        QVERIFY(completedOn != std::this_thread::get_id());
    }

    void intervalModeSyncsWithinAboutASecond()
    {
        Bench bench(core::Durability::Interval);
        QVERIFY(bench.open());
        QVERIFY(bench.worker->commitAndWait({{makeRecord("k", 1)}, {}}));
        const auto isSafeNow = [&bench] {
            std::promise<bool> answer;
            bench.worker->runBetweenCommits([&] { answer.set_value(isSafe(bench.disk, "k")); });
            return answer.get_future().get();
        };
        QVERIFY(!isSafeNow());
        QTRY_VERIFY_WITH_TIMEOUT(isSafeNow(), 10'000);
    }

    void closingSyncsUnsyncedCommits()
    {
        Bench bench(core::Durability::Os);
        QVERIFY(bench.open());
        QVERIFY(bench.worker->commitAndWait({{makeRecord("k", 1)}, {}}));
        bench.worker.reset();
        QCOMPARE(bench.disk.crashImages(1, 1).size(), std::size_t{1});
    }

    void knownRecordsAreNotWrittenAgain()
    {
        Bench bench;
        QVERIFY(bench.open());
        QVERIFY(bench.worker->commitAndWait({{makeRecord("k", 2)}, {}}));
        // Repair and replication deliver some records several times, and old versions late.
        const int before = bench.disk.wholeWriteCount();
        QVERIFY(bench.worker->commitAndWait({{makeRecord("k", 2), makeRecord("k", 1)}, {}}));
        QCOMPARE(bench.disk.wholeWriteCount(), before);
        QVERIFY(bench.worker->commitAndWait({{makeRecord("k", 3)}, {}}));
        QCOMPARE(bench.disk.wholeWriteCount(), before + 1);
    }

    void invalidRequestDoesNotAffectOthers()
    {
        Bench bench;
        QVERIFY(bench.open());
        const auto gate = bench.blockThread();
        std::vector<CommitResult::Status> statuses;
        for (const QByteArray &key : {QByteArray("good"), QByteArray(), QByteArray("fine")}) {
            bench.worker->commit({{makeRecord(key, 1)}, {}}, [&](const CommitResult &result) {
                statuses.push_back(result.status);
            });
        }
        gate->set_value();
        bench.worker.reset();
        using Status = CommitResult::Status;
        QCOMPARE(statuses, (std::vector{Status::Done, Status::Failed, Status::Done}));
        QCOMPARE(bench.table.recordCount(), 2);
    }

    void failedSyncBlocksWritesUntilTheFileIsRewritten()
    {
        Bench bench;
        QVERIFY(bench.open());
        QVERIFY(bench.worker->commitAndWait({{makeRecord("k", 1)}, {{"identity", "me"}}}));
        bench.disk.ignoreReads();
        bench.disk.failCalls(bench.disk.callCount() + 2, 1, SimDisk::Fault::Io);
        const auto refused = bench.worker->commitAndWait({{makeRecord("k", 2)}, {}});
        QVERIFY(!refused);
        QVERIFY2(refused.error().message.contains("until it has been rewritten"),
                 refused.error().message.constData());
        QCOMPARE(bench.table.find("k")->version.clock, 1U);

        QTRY_VERIFY_WITH_TIMEOUT(bench.worker->commitAndWait({{makeRecord("k", 3)}, {}}), 10'000);
        QCOMPARE(bench.worker->keeper().jobs().front().kind, StorageJob::Kind::Healing);
        QCOMPARE(bench.worker->keeper().status().generation, 2U);
        QVERIFY(bench.worker->keeper().status().broken.isEmpty());
        bench.worker.reset();
        SimDisk again(bench.disk.liveImage());
        table::Table table;
        StorageEngine engine(again, table, {});
        const auto report = engine.open(QStringLiteral("/data"), {});
        QVERIFY(report);
        QCOMPARE(report->generation, 2U);
        QCOMPARE(table.find("k")->version.clock, 3U);
        QCOMPARE(engine.metas(), (Metas{{"identity", "me"}}));
    }

    void eachRequestGetsItsDurability()
    {
        Bench bench;
        QVERIFY(bench.open());
        const auto gate = bench.blockThread();
        std::vector<std::pair<core::Durability, bool>> seen;
        const auto note = [&](const QByteArray &key) {
            return [&, key](const CommitResult &result) {
                seen.emplace_back(result.durability, isSafe(bench.disk, key));
            };
        };
        bench.worker->commit({{makeRecord("strong", 1)}, {}}, note("strong"));
        bench.worker->commit({{makeRecord("weak", 2)}, {}, core::Durability::Os}, note("weak"));
        gate->set_value();
        bench.worker.reset();
        using core::Durability;
        QCOMPARE(seen, (std::vector<std::pair<Durability, bool>>{{Durability::Os, false},
                                                                 {Durability::Sync, true}}));
    }

    void syncRequestIsSyncedInOsMode()
    {
        Bench bench(core::Durability::Os);
        QVERIFY(bench.open());
        bool wasSafe = false;
        std::promise<void> done;
        bench.worker->commit(
            {{makeRecord("k", 1)}, {}, core::Durability::Sync}, [&](const CommitResult &result) {
                wasSafe = isSafe(bench.disk, "k") && result.durability == core::Durability::Sync;
                done.set_value();
            });
        done.get_future().wait();
        QVERIFY(wasSafe);
    }

    void idleWorkerMarksTheLastCommitAsSynced()
    {
        Bench bench;
        QVERIFY(bench.open());
        QVERIFY(bench.worker->commitAndWait({{makeRecord("k", 1)}, {}}));
        const int before = bench.disk.wholeWriteCount();
        QTRY_COMPARE_WITH_TIMEOUT(bench.disk.wholeWriteCount(), before + 1, 10'000);
        // After the mark, damage of that commit is no longer treated as a torn write.
        DiskImage image = bench.disk.liveImage();
        QByteArray &bytes = image.files[QStringLiteral("/data/storage.db")];
        const auto at = bytes.indexOf("k", kDataOffset + kFrameHeaderBytes);
        bytes[at] = 'x';
        SimDisk damaged(image);
        table::Table table;
        StorageEngine engine(damaged, table, {});
        const auto report = engine.open(QStringLiteral("/data"), {});
        QVERIFY(!report);
        QCOMPARE(report.error().code, base::ErrorCode::Corrupt);
    }

    void failedMarkIsRetriedOncePerSecond()
    {
        Bench bench;
        QVERIFY(bench.open());
        QVERIFY(bench.worker->commitAndWait({{makeRecord("k", 1)}, {}}));
        bench.disk.ignoreReads();
        const int before = bench.disk.callCount();
        bench.disk.failCalls(before + 1, 1'000'000, SimDisk::Fault::NoSpace);
        // Each attempt writes and truncates; the next one first repeats the failed truncation.
        // Without a pause there would be thousands of calls.
        const auto calls = [&] { return bench.disk.callCount() - before; };
        QTRY_VERIFY_WITH_TIMEOUT(calls() > 2, 10'000);
        QVERIFY2(calls() < 50, QByteArray::number(calls()).constData());
    }

    void compactionKeepsAllRecordsAndReportsItsResult()
    {
        Bench bench;
        QVERIFY(bench.open());
        for (quint64 clock = 1; clock <= 200; ++clock) {
            QVERIFY(bench.worker->commitAndWait(
                {{makeRecord(QByteArray::number(clock % 10), clock, QByteArray(1000, 'v'))}, {}}));
        }
        const auto fileBytes = [&bench] {
            return bench.disk.liveImage().files.at(QStringLiteral("/data/storage.db")).size();
        };
        QVERIFY(fileBytes() > 200'000);
        const auto id = bench.worker->keeper().compact();
        QVERIFY(id);
        const auto state = [&] { return bench.worker->keeper().job(*id)->state; };
        quint64 clock = 200;
        while (state() == StorageJob::State::Running) {
            ++clock;
            QVERIFY(bench.worker->commitAndWait(
                {{makeRecord(QByteArray::number(clock % 10), clock)}, {}}));
        }
        QCOMPARE(state(), StorageJob::State::Done);
        QCOMPARE(bench.worker->keeper().job(*id)->records, 10U);
        QVERIFY(!bench.worker->keeper().job(*id + 1));
        QVERIFY(bench.worker->commitAndWait({{makeRecord("last", clock + 1)}, {}}));
        bench.worker.reset();
        QVERIFY(fileBytes() < 100'000);
        SimDisk again(bench.disk.liveImage());
        table::Table table;
        StorageEngine engine(again, table, {});
        QVERIFY(engine.open(QStringLiteral("/data"), {}));
        QCOMPARE(table.recordCount(), 11);
        for (quint64 last = clock; last > clock - 10; --last)
            QCOMPARE(table.find(QByteArray::number(last % 10))->version.clock, last);
    }

    void tornTailIsCutOffOnAFullDisk()
    {
        DiskImage image;
        {
            Bench bench;
            QVERIFY(bench.open());
            QVERIFY(bench.worker->commitAndWait({{makeRecord("k", 1)}, {}}));
            bench.worker.reset();
            image = bench.disk.liveImage();
        }
        QByteArray &file = image.files[QStringLiteral("/data/storage.db")];
        const QByteArray whole = file;
        file += "torn";
        SimDisk full(image);
        full.failCalls(1, 1'000'000, SimDisk::Fault::ShortWrite); // No write succeeds.
        table::Table table;
        StorageEngine engine(full, table, {});
        const auto report = engine.open(QStringLiteral("/data"), {});
        QVERIFY2(report, report ? "" : report.error().message.constData());
        QCOMPARE(report->tornBytes, 4);
        QVERIFY(table.find("k"));
        QCOMPARE(full.liveImage().files[QStringLiteral("/data/storage.db")], whole);
    }

    void queueIsLimitedTo256Mebibytes()
    {
        Bench bench(core::Durability::Memory);
        QVERIFY(bench.open());
        const auto gate = bench.blockThread();
        const QByteArray value(16 << 20, 'v');
        int done = 0;
        int failed = 0;
        for (quint64 clock = 1; clock <= 20; ++clock) {
            bench.worker->commit(
                {{makeRecord("k", clock, value)}, {}}, [&](const CommitResult &result) {
                    ++(result.status == CommitResult::Status::Done ? done : failed);
                });
        }
        gate->set_value();
        bench.worker.reset();
        QCOMPARE(done + failed, 20);
        QCOMPARE(done, 15);
        QCOMPARE(bench.table.find("k")->version.clock, 15U);
    }

    void commitsOfEachThreadCompleteInOrder()
    {
        constexpr int kThreads = 4;
        constexpr quint64 kCommits = 300;
        Bench bench;
        QVERIFY(bench.open());
        std::atomic<int> outOfOrder = 0;
        std::vector<std::thread> writers;
        for (int i = 0; i < kThreads; ++i) {
            writers.emplace_back([&bench, &outOfOrder, i] {
                auto last = std::make_shared<quint64>(0);
                for (quint64 clock = 1; clock <= kCommits; ++clock) {
                    const QByteArray key = QByteArray::number(i) + "/" + QByteArray::number(clock);
                    bench.worker->commit({{makeRecord(key, clock)}, {}},
                                         [&outOfOrder, last, clock](const CommitResult &) {
                                             outOfOrder += *last + 1 == clock ? 0 : 1;
                                             *last = clock;
                                         });
                }
            });
        }
        for (std::thread &writer : writers)
            writer.join();
        bench.worker.reset();
        QCOMPARE(outOfOrder.load(), 0);
        QCOMPARE(bench.table.recordCount(), kThreads * static_cast<qint64>(kCommits));
    }

    void commitFailsBeforeOpen()
    {
        Bench bench;
        QVERIFY(!bench.worker->commitAndWait({{makeRecord("k", 1)}, {}}));
        QVERIFY(!bench.table.find("k"));
    }
};

QTEST_APPLESS_MAIN(TestStorageWorker)
#include "tst_storage_worker.moc"
