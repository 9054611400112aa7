// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/disk_reserve.h"
#include "tests/support/sim_disk.h"

#include <QFile>
#include <QTemporaryDir>
#include <QTest>

using namespace dynakv;
using storage::DiskReserve;

namespace {

constexpr qint64 kMib = qint64{1} << 20;
/// On a disk of this size, 1 MiB more than a second copy of the data needs stays free twice.
constexpr qint64 kDiskBytes = 16 * kMib;

} // namespace

/// A disk of 16 MiB, of which the test says how much is free.
class TestDiskReserve : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init();
    void valuesLeaveSpaceForASecondCopy();
    void nodeWithoutDataDoesNotAdviseDeleting();
    void fullDiskNeedsAGapToBeFreeAgain();
    void tooLargeValueFillsTheDiskUntilTheNextMeasurement();
    void copiesLeaveSpaceForDueCompaction();
    void unknownDiskRefusesNothing();
    void spareFileCannotBeCompressed();

private:
    void measure(qint64 freeBytes)
    {
        m_disk->setSpace({freeBytes, kDiskBytes});
        m_reserve->measure();
    }
    void hold(qint64 bytes)
    {
        core::Record record;
        record.key = "k";
        record.version = {++m_clock, 1};
        record.value = QByteArray(bytes, 'v');
        (void)m_table->apply(record);
    }

    std::unique_ptr<test::SimDisk> m_disk;
    std::unique_ptr<table::Table> m_table;
    std::unique_ptr<DiskReserve> m_reserve;
    quint64 m_clock = 0;
};

void TestDiskReserve::init()
{
    m_disk = std::make_unique<test::SimDisk>();
    m_table = std::make_unique<table::Table>();
    m_reserve = std::make_unique<DiskReserve>(*m_disk, *m_table);
    m_disk->setSpace({kDiskBytes, kDiskBytes});
    m_reserve->start(QStringLiteral("/data"));
}

void TestDiskReserve::spareFileCannotBeCompressed()
{
    const QTemporaryDir directory;
    DiskReserve reserve(base::realFileSystem(), *m_table);
    reserve.start(directory.path());
    reserve.makeSpaceForStart();
    QFile spare(directory.filePath(QStringLiteral("storage.db.spare")));
    QVERIFY(spare.open(QIODevice::ReadOnly));
    constexpr qsizetype kPieceBytes = 32 << 10;
    for (int start = 0; start < 7; ++start) {
        QCOMPARE(spare.read(kPieceBytes), QByteArray(kPieceBytes, '\0')); // The hole.
        QVERIFY(qCompress(spare.read(kPieceBytes)).size() >= kPieceBytes);
    }
    QVERIFY(spare.atEnd());
}

/// A returning node gets deletes and new values in turn. More deletes will not come.
void TestDiskReserve::copiesLeaveSpaceForDueCompaction()
{
    hold(5 * kMib);
    m_reserve->setFileBytes(9 * kMib);
    m_reserve->setCopied(0);
    const qint64 freeBytes = m_reserve->liveBytes() + kMib;
    measure(freeBytes); // The running compaction leaves no space.
    qint64 taken = 0;
    while (m_reserve->take(kMib / 16, true))
        taken += kMib / 16;
    QVERIFY(taken > 0);
    m_reserve->setCopied({});       // It has failed.
    measure(freeBytes - 2 * taken); // The values are in the file, and need space in the copy.
    QVERIFY(m_reserve->checkCopy());
    QVERIFY(!m_reserve->take(kMib / 16, true));
    m_reserve->setFileBytes(5 * kMib); // Without dead bytes, a compaction would not help.
    QVERIFY(m_reserve->take(kMib / 16, true));
}

void TestDiskReserve::valuesLeaveSpaceForASecondCopy()
{
    hold(4 * kMib);
    measure(8 * kMib); // 2 MiB more than the copy and the spare space need.
    QCOMPARE(m_reserve->usedPermille(), 875U);
    QCOMPARE(m_reserve->freeBytes() / 1024, 1023);
    m_reserve->setCopied(kMib); // A running compaction does not change the space.
    measure(7 * kMib);
    QCOMPARE(m_reserve->freeBytes() / 1024, 1023);
    m_reserve->setCopied({});
    measure(8 * kMib);
    QVERIFY(m_reserve->checkCopy());
    QVERIFY(m_reserve->take(kMib / 2));
    QVERIFY(m_reserve->whyFull().isEmpty());
    QVERIFY(!m_reserve->take(kMib + 1));
    QVERIFY(m_reserve->whyFull().startsWith("the disk is full: 8 MiB of 16 MiB are free"));
    QVERIFY(!m_reserve->take(1)); // Not only large values are refused.
    // The space that is kept is enough for a compaction.
    measure(5 * kMib + kMib / 2);
    QVERIFY(!m_reserve->whyFull().isEmpty());
    QVERIFY(m_reserve->checkCopy());
    measure(4 * kMib);
    QCOMPARE(m_reserve->checkCopy().error().code, base::ErrorCode::NoSpace);
    QVERIFY(!m_reserve->refusesCopies());
    measure(0); // Another program has taken the reserve.
    QVERIFY(m_reserve->refusesCopies());
    QVERIFY(m_reserve->whyFull().contains("delete keys"));
}

void TestDiskReserve::nodeWithoutDataDoesNotAdviseDeleting()
{
    measure(0);
    QVERIFY(m_reserve->whyFull().endsWith("; free space on that disk"));
}

void TestDiskReserve::fullDiskNeedsAGapToBeFreeAgain()
{
    hold(4 * kMib);
    measure(5 * kMib);
    QVERIFY(!m_reserve->take(1));
    measure(6 * kMib + kMib / 2);
    QVERIFY(!m_reserve->take(1));
    hold(1); // The value was deleted: less has to stay free.
    measure(6 * kMib + kMib / 2);
    QVERIFY(m_reserve->whyFull().isEmpty());
    QVERIFY(m_reserve->take(1));
}

void TestDiskReserve::tooLargeValueFillsTheDiskUntilTheNextMeasurement()
{
    measure(8 * kMib);
    QVERIFY(!m_reserve->take(6 * kMib));
    QVERIFY(!m_reserve->take(1));
    measure(8 * kMib);
    QVERIFY(m_reserve->take(1));
}

void TestDiskReserve::unknownDiskRefusesNothing()
{
    DiskReserve reserve(*m_disk, *m_table);
    QVERIFY(reserve.take(kDiskBytes));
    m_disk->setSpace({0, 0});
    reserve.start(QStringLiteral("/data"));
    QVERIFY(reserve.take(kDiskBytes));
    QVERIFY(reserve.whyFull().isEmpty());
    QVERIFY(!reserve.isTight());
    QCOMPARE(reserve.usedPermille(), 0U);
}

QTEST_GUILESS_MAIN(TestDiskReserve)
#include "tst_disk_reserve.moc"
