// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/recovery/file_walk.h"
#include "tests/daemon/storage/worker_bench.h"

#include <QTest>

using namespace dynakv;
using test::makeRecord;

/// Tests backups that are made from the table while they are read.
class TestMemoryBackup : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init();
    void cleanup() { m_bench.reset(); }
    void backupHasAllRecordsWhileTheStorageThreadHangs();
    void emptyTableGivesWholeBackup();
    void keysThatChangeMeanwhileAreThereOnce();
    void backupThatEndsBetweenFramesIsCut();
    void backupFailsIfItsPartitionLeaves();
    void dropOfPartitionThatHadLeftBeforeDoesNoHarm();

private:
    static constexpr int kKeys = 3000;

    void fill(quint64 clock);
    /// Appends up to \a parts parts to m_file. Returns false after an error.
    bool read(const storage::FileKeeper::NextPart &next, int parts = 1'000'000);
    /// Reads m_file into m_restored and m_metas.
    storage::FileReport walk();
    [[nodiscard]] auto begin() const { return m_bench->worker->keeper().backupFromMemory(); }

    std::unique_ptr<test::WorkerBench> m_bench;
    QByteArray m_file;
    std::unique_ptr<table::Table> m_restored;
    storage::Metas m_metas;
};

void TestMemoryBackup::init()
{
    m_file.clear();
    m_metas.clear();
    m_bench = std::make_unique<test::WorkerBench>();
    QVERIFY(m_bench->open());
    QVERIFY(m_bench->worker->commitAndWait({{}, {{"state", "first"}}}));
}

void TestMemoryBackup::fill(quint64 clock)
{
    storage::CommitRequest request;
    for (int i = 0; i < kKeys; ++i)
        request.records.push_back(makeRecord(QByteArray::number(i), clock, QByteArray(200, 'v')));
    request.records.back().value = QByteArray(1'000'000, 'l');
    QVERIFY(m_bench->worker->commitAndWait(request));
}

bool TestMemoryBackup::read(const storage::FileKeeper::NextPart &next, int parts)
{
    for (; parts > 0; --parts) {
        const auto part = next();
        if (!part || part->isEmpty())
            return part.ok();
        m_file += *part;
    }
    return true;
}

storage::FileReport TestMemoryBackup::walk()
{
    const QString path = QStringLiteral("/data/backup.db");
    test::DiskImage image = m_bench->disk.liveImage();
    image.files[path] = m_file;
    test::SimDisk disk(image);
    m_restored = std::make_unique<table::Table>();
    storage::EntrySink sink = storage::sinkInto(*m_restored);
    sink.meta = storage::storeIn(m_metas);
    const auto report = storage::walkFile(disk, path, storage::OnDamage::Stop, sink);
    return report ? *report : storage::FileReport();
}

void TestMemoryBackup::backupHasAllRecordsWhileTheStorageThreadHangs()
{
    fill(1);
    const auto gate = m_bench->blockThread();
    const bool wasRead = read(begin());
    gate->set_value();
    QVERIFY(wasRead);
    const storage::FileReport report = walk();
    QVERIFY(report.isIntact() && report.superblock.isBackup && !report.isCutBackup());
    QCOMPARE(m_restored->recordCount(), kKeys);
    QVERIFY(m_restored->treeRoots() == m_bench->table.treeRoots());
    QCOMPARE(m_metas.at("state"), "first");
}

void TestMemoryBackup::emptyTableGivesWholeBackup()
{
    QVERIFY(read(begin()));
    const storage::FileReport report = walk();
    QVERIFY(report.isIntact() && report.isSealed);
}

void TestMemoryBackup::keysThatChangeMeanwhileAreThereOnce()
{
    fill(1);
    const auto next = begin();
    QVERIFY(read(next, 3));
    fill(2);
    QVERIFY(m_bench->worker->commitAndWait({{}, {{"state", "second"}}}));
    QVERIFY(read(next));
    QCOMPARE(walk().logRecords, quint64{kKeys});
    QCOMPARE(m_restored->recordCount(), kKeys);
    QCOMPARE(m_restored->newestClock(), quint64{2});
}

void TestMemoryBackup::backupThatEndsBetweenFramesIsCut()
{
    fill(1);
    QVERIFY(read(begin(), 3));
    QVERIFY(walk().isCutBackup());
}

/// The metas at the start of the file would name a partition whose keys are missing.
void TestMemoryBackup::backupFailsIfItsPartitionLeaves()
{
    const auto next = begin();
    QVERIFY(read(next, 2)); // All parts but the seal.
    QVERIFY(m_bench->worker->commitAndWait({.metas = {{"state", "without 7"}}, .dropped = 7}));
    QVERIFY(!read(next));
}

void TestMemoryBackup::dropOfPartitionThatHadLeftBeforeDoesNoHarm()
{
    const auto next = begin();
    QVERIFY(read(next, 1));
    QVERIFY(m_bench->worker->commitAndWait({.dropped = 7}));
    QVERIFY(read(next));
}

QTEST_APPLESS_MAIN(TestMemoryBackup)
#include "tst_memory_backup.moc"
