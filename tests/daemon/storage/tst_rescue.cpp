// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/recovery/rescue.h"
#include "daemon/storage/storage_engine.h"
#include "tests/support/sim_disk.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::storage;
using dynakv::test::DiskImage;
using dynakv::test::SimDisk;

namespace {

QString directory()
{
    return QStringLiteral("/data");
}

QString filePath()
{
    return QStringLiteral("/data/storage.db");
}

QString newPath()
{
    return QStringLiteral("/data/new.db");
}

FileIdentity identity()
{
    return {QByteArray("0123456789abcdef"), 1};
}

core::Record makeRecord(int number, const QByteArray &value = "value")
{
    core::Record record;
    record.key = "key" + QByteArray::number(number);
    record.version = {static_cast<quint64>(number) + 1, 1};
    record.value = value;
    return record;
}

/// Returns a disk with a file of 100 records, 10 per commit. With \a withBase the first 50 are in a
/// base section.
DiskImage makeFile(bool withBase, const QByteArray &value = "value")
{
    SimDisk disk;
    {
        table::Table table;
        StorageEngine engine(disk, table, {core::Durability::Sync, {}, 4096});
        if (!engine.open(directory(), identity()))
            return {};
        for (int first = 0; first < 100; first += 10) {
            CommitRequest request;
            for (int i = first; i < first + 10; ++i)
                request.records.push_back(makeRecord(i, value));
            request.metas["state"] = QByteArray::number(first);
            engine.commit({request});
            if (!withBase || first != 40)
                continue;
            const auto writer = engine.beginRewrite();
            while (!(*writer)->step().value()) {
            }
            if (!engine.finishRewrite(**writer))
                return {};
        }
    }
    return disk.liveImage();
}

EntrySink emptySink()
{
    return {[](const core::RecordView &) {}, [](QByteArrayView, QByteArrayView) {}};
}

void flip(DiskImage &image, qint64 at)
{
    QByteArray &bytes = image.files[filePath()];
    bytes[at] = static_cast<char>(bytes[at] ^ 1);
}

qint64 positionOf(const DiskImage &image, const QByteArray &text, qint64 from = kDataOffset)
{
    return image.files.at(filePath()).indexOf(text, from);
}

/// Starts a node with the file at \a path of \a disk.
struct Started
{
    explicit Started(const SimDisk &disk, const QString &path)
        : again(DiskImage{{{filePath(), disk.liveImage().files.at(path)}},
                          {QStringLiteral("/"), directory()}})
        , engine(again, table, {core::Durability::Sync, {}, 4096})
        , report(engine.open(directory(), identity()))
    {
    }
    SimDisk again;
    table::Table table;
    StorageEngine engine;
    base::Result<OpenReport> report;
};

} // namespace

class TestRescue : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void intactFileIsReportedAsIntact_data()
    {
        QTest::addColumn<bool>("withBase");
        QTest::newRow("log") << false;
        QTest::newRow("base and log") << true;
    }
    void intactFileIsReportedAsIntact()
    {
        QFETCH(bool, withBase);
        SimDisk disk(makeFile(withBase));
        const auto report = walkFile(disk, filePath(), OnDamage::Skip, emptySink());
        QVERIFY(report);
        QVERIFY(report->isIntact());
        QVERIFY(report->isSealed);
        QCOMPARE(report->baseRecords, withBase ? 50U : 0U);
        QCOMPARE(report->logRecords, withBase ? 50U : 100U);
        QCOMPARE(report->tornBytes, 0);
    }

    void salvagePassesUnreadableBlock()
    {
        const DiskImage image = makeFile(false, QByteArray(1000, 'v'));
        // At the end of the file, no later frame shows that something is missing.
        for (const qint64 at :
             {positionOf(image, "key55"), image.files.at(filePath()).size() - 1}) {
            SimDisk disk(image);
            disk.makeUnreadable(filePath(), at);
            const auto report = recoverInto(disk, filePath(), newPath(), OnDamage::Skip);
            QVERIFY(report);
            QCOMPARE(report->damages.size(), 1U);
            const Started started(disk, newPath());
            QVERIFY(started.table.find("key49") && started.table.find("key89"));
        }
    }

    void failedRecoveryLeavesNoFile()
    {
        const DiskImage image = makeFile(false);
        for (int call = 1;; ++call) {
            SimDisk disk(image);
            disk.failCalls(call, 1, SimDisk::Fault::NoSpace);
            (void)recoverInto(disk, filePath(), newPath(), OnDamage::Stop).has_value();
            QVERIFY(!disk.liveImage().files.contains(newPath() + QStringLiteral(".partial")));
            if (disk.callCount() < call)
                break;
        }
    }

    void everyDamagedByteIsDetected_data() { intactFileIsReportedAsIntact_data(); }
    void everyDamagedByteIsDetected()
    {
        QFETCH(bool, withBase);
        const DiskImage image = makeFile(withBase);
        const qint64 size = image.files.at(filePath()).size();
        for (qint64 at = 0; at < size; at += at < kDataOffset ? 97 : 5) {
            DiskImage damaged = image;
            flip(damaged, at);
            SimDisk disk(damaged);
            const auto report = walkFile(disk, filePath(), OnDamage::Skip, emptySink());
            QVERIFY(report);
            QVERIFY2(!report->isIntact() || report->tornBytes > 0,
                     QByteArray::number(at).constData());
        }
    }

    void damagedLogReportsTheMissingEntries()
    {
        DiskImage image = makeFile(false);
        flip(image, positionOf(image, "key34"));
        SimDisk disk(image);
        const auto report = walkFile(disk, filePath(), OnDamage::Skip, emptySink());
        QVERIFY(report);
        QCOMPARE(report->damages.size(), 1U);
        // Ten records and one meta in each commit.
        QCOMPARE(report->damages[0].firstSeq, 34U);
        QCOMPARE(report->damages[0].lastSeq, 44U);
        QCOMPARE(report->damages[0].savedRecords, 4U);
        QCOMPARE(report->logRecords, 90U);
    }

    void prefixRecoveryKeepsDataBeforeTheDamageAndRecordsTheLoss()
    {
        DiskImage image = makeFile(false);
        flip(image, positionOf(image, "key34"));
        SimDisk disk(image);
        const auto report = recoverInto(disk, filePath(), newPath(), OnDamage::Stop);
        QVERIFY(report);
        QCOMPARE(disk.liveImage().files.at(filePath()), image.files.at(filePath()));
        const Started node(disk, newPath());
        QVERIFY(node.report);
        QVERIFY(node.report->mayLack);
        QCOMPARE(node.report->generation, 2U);
        QCOMPARE(node.table.recordCount(), 30);
        QVERIFY(node.table.find("key29"));
        QVERIFY(!node.table.find("key30"));
        QCOMPARE(node.engine.metas().at("state"), "20");
        QVERIFY(node.engine.metas().at("loss").contains("1 damaged parts"));
    }

    void salvageRecoversAllIntactData()
    {
        DiskImage image = makeFile(true);
        flip(image, positionOf(image, "key74"));
        // This damages a partition of the base section.
        flip(image, positionOf(image, "key7"));
        SimDisk disk(image);
        const auto report = recoverInto(disk, filePath(), newPath(), OnDamage::Skip);
        QVERIFY(report);
        QCOMPARE(report->damages.size(), 2U);
        QVERIFY(report->damages[0].isInBase);
        const Started node(disk, newPath());
        QVERIFY(node.report);
        QVERIFY(node.report->mayLack);
        // Missing are key74 to key79 (the end of a commit) and key7 (the only record of its frame).
        QVERIFY(!node.table.find("key7"));
        for (int i = 0; i < 100; ++i) {
            const bool isDamaged = i == 7 || (i >= 74 && i < 80);
            QCOMPARE(node.table.find("key" + QByteArray::number(i)).has_value(), !isDamaged);
        }
        QCOMPARE(node.engine.metas().at("state"), "90");
    }

    void fileWithADamagedIndexIsSalvaged()
    {
        DiskImage image = makeFile(true);
        const auto superblock =
            decodeSuperblock(QByteArrayView(image.files.at(filePath())).first(kSuperblockBytes));
        flip(image, superblock->indexOffset + 100);
        SimDisk disk(image);
        QVERIFY(recoverInto(disk, filePath(), newPath(), OnDamage::Skip));
        const Started node(disk, newPath());
        QCOMPARE(node.table.recordCount(), 100);
    }

    void fileTruncatedInItsBaseSectionIsSalvagedUpToItsEnd()
    {
        DiskImage image = makeFile(true);
        QByteArray &bytes = image.files[filePath()];
        const auto superblock = decodeSuperblock(QByteArrayView(bytes).first(kSuperblockBytes));
        bytes.truncate(superblock->indexOffset / 2 + kDataOffset / 2);
        SimDisk disk(image);
        const auto report = recoverInto(disk, filePath(), newPath(), OnDamage::Skip);
        QVERIFY(report);
        QVERIFY(!report->isIntact());
        const Started node(disk, newPath());
        QVERIFY(node.table.recordCount() > 5);
        QVERIFY(node.table.recordCount() < 50);
    }

    void fileWithoutASuperblockIsNotRecovered()
    {
        DiskImage image = makeFile(false);
        image.files[filePath()].replace(0, kDataOffset, QByteArray(kDataOffset, '\0'));
        SimDisk disk(image);
        const auto report = recoverInto(disk, filePath(), newPath(), OnDamage::Skip);
        QVERIFY(!report);
        QCOMPARE(report.error().code, base::ErrorCode::Corrupt);
        QVERIFY(!disk.liveImage().files.contains(newPath()));
    }

    void recoveryDoesNotOverwriteAFile()
    {
        DiskImage image = makeFile(false);
        image.files[newPath()] = "mine";
        SimDisk disk(image);
        const auto report = recoverInto(disk, filePath(), newPath(), OnDamage::Skip);
        QVERIFY(!report);
        QCOMPARE(report.error().code, base::ErrorCode::Conflict);
        QCOMPARE(disk.liveImage().files.at(newPath()), "mine");
    }
};

QTEST_APPLESS_MAIN(TestRescue)
#include "tst_rescue.moc"
