// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/own_memory.h"
#include "tests/support/map_records.h"
#include "tests/support/plain_record.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::core;

namespace {

Record value(const QByteArray &key, qsizetype bytes, quint64 clock = 1)
{
    return testing::record(key, {clock, 1}, QByteArray(bytes, 'v'));
}

Record tombstone(const QByteArray &key)
{
    return testing::record(key, {2, 1}, {}, RecordKind::Tombstone);
}

/// Returns a table that uses 100 bytes: 1 for the key, 51 for the value and 48 for the record.
testing::MapRecords hundredBytes()
{
    testing::MapRecords records;
    records.apply(value("k", 51));
    return records;
}

} // namespace

class TestOwnMemory : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void usedMemoryIsRoundedUp_data();
    void usedMemoryIsRoundedUp();
    void recordsInFlightCount();
    void everythingFitsWithoutLimit();
    void valuesFitUpToTheLimit();
    void recordsFitUpToTheReserve();
    void replacementOfSameSizeAlwaysFits();
};

void TestOwnMemory::usedMemoryIsRoundedUp_data()
{
    QTest::addColumn<qint64>("limit");
    QTest::addColumn<quint32>("permille");
    QTest::newRow("none") << qint64{0} << 0U;
    QTest::newRow("full") << qint64{100} << 1000U;
    QTest::newRow("half") << qint64{200} << 500U;
    QTest::newRow("a little over") << qint64{105} << 953U;
    QTest::newRow("nearly empty") << (qint64{1} << 50) << 1U;
    QTest::newRow("far above the limit") << qint64{1} << 100'000U;
}

void TestOwnMemory::usedMemoryIsRoundedUp()
{
    QFETCH(const qint64, limit);
    QFETCH(const quint32, permille);
    const testing::MapRecords records = hundredBytes();
    QCOMPARE(OwnMemory(records, limit).usedPermille(), permille);
}

void TestOwnMemory::recordsInFlightCount()
{
    const testing::MapRecords records = hundredBytes();
    OwnMemory capacity(records, 1000);
    const Record more = value("k2", 150);
    capacity.expect(capacity.growthOf(more));
    QCOMPARE(capacity.usedPermille(), 300U);
    capacity.expect(-capacity.growthOf(more));
    QCOMPARE(capacity.usedPermille(), 100U);

    // Small overwrites that wait for a slow disk must not make a node look full.
    const Record same = value("k", 51);
    QCOMPARE(OwnMemory(records, 125).growthOf(same), 0);
}

void TestOwnMemory::everythingFitsWithoutLimit()
{
    const testing::MapRecords records = hundredBytes();
    std::vector<Record> batch{value("large", 100'000)};
    QCOMPARE(OwnMemory(records, 0).dropUnfit(batch), 0U);
    QCOMPARE(batch.size(), 1U);
}

void TestOwnMemory::valuesFitUpToTheLimit()
{
    const testing::MapRecords records = hundredBytes();
    OwnMemory capacity(records, 1000);
    QVERIFY(capacity.hasSpaceFor(value("a", 851)));
    QVERIFY(!capacity.hasSpaceFor(value("a", 852)));
    QVERIFY(capacity.hasSpaceFor(value("k", 951))); // Replaces the existing value.
    QVERIFY(!capacity.hasSpaceFor(value("k", 952)));
    capacity.expect(1);
    QVERIFY(!capacity.hasSpaceFor(value("a", 851)));
    QVERIFY(OwnMemory(records, 0).hasSpaceFor(value("a", 100'000)));
}

/// Records that other members have acknowledged may use 10 % more than the limit.
void TestOwnMemory::recordsFitUpToTheReserve()
{
    const testing::MapRecords records = hundredBytes();
    std::vector<Record> batch{value("a", 951 - 500), value("b", 451), value("c", 10)};
    QCOMPARE(OwnMemory(records, 1000).dropUnfit(batch), 1U);
    QCOMPARE(batch.size(), 2U);
    QCOMPARE(batch[1].key, "b");
}

void TestOwnMemory::replacementOfSameSizeAlwaysFits()
{
    const testing::MapRecords records = hundredBytes();
    const OwnMemory capacity(records, 50); // Twice full, as after a restart with a smaller limit.
    std::vector<Record> batch{tombstone("k"), tombstone("unknown"), value("k", 52, 2),
                              value("k", 51, 2)};
    QCOMPARE(capacity.dropUnfit(batch), 2U);
    QCOMPARE(batch.size(), 2U);
    QCOMPARE(batch[0].kind, RecordKind::Tombstone);
    QCOMPARE(batch[0].key, "k");
    QCOMPARE(batch[1].value.size(), qsizetype{51});
}

QTEST_APPLESS_MAIN(TestOwnMemory)
#include "tst_own_memory.moc"
