// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/table/table.h"
#include "daemon/table/table_loader.h"

#include <QTest>

using namespace dynakv;
using core::Record;
using core::RecordKind;

namespace {

/// Returns \a record under the new \a clock, with or without a lock.
Record takenOver(Record record, quint64 clock, bool isLocked)
{
    record.takeOver({clock, 1});
    core::setLock(record, isLocked ? std::optional(core::Attempt{7}) : std::nullopt);
    return record;
}

} // namespace

/// What the table does with the locks and the slots of transactions.
class TestTableLocks : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void onlyChangesMakeEvents()
    {
        table::Table table;
        table.startChanges(1, 0);
        const auto isEvent = [&table](const Record &record) {
            const quint64 before = table.changes().lastSeq();
            table.apply(record);
            return table.changes().lastSeq() > before;
        };
        Record value{"k", RecordKind::Value, {1, 1}, 0, {}, {}, "1"};
        QVERIFY(isEvent(value));
        QVERIFY(!isEvent(takenOver(value, 2, true)));
        QVERIFY(!isEvent(takenOver(value, 3, false)));
        QVERIFY(!isEvent(takenOver(value, 4, true)));
        value.expiresAtMs = 99; // One round has a finish and the next lock.
        QVERIFY(isEvent(takenOver(value, 5, true)));
        QVERIFY(isEvent(takenOver({"k", RecordKind::Tombstone, {6, 1}}, 7, true)));
        const Record missing{"new", RecordKind::Tombstone};
        QVERIFY(!isEvent(takenOver(missing, 8, true)));
        QVERIFY(!isEvent(takenOver(missing, 9, false)));
        QVERIFY(!isEvent(takenOver({"only released here", RecordKind::Tombstone}, 10, false)));
    }

    void locksAreFoundAndNotPurged_data()
    {
        QTest::addColumn<bool>("isLoaded");
        QTest::newRow("applied") << false;
        QTest::newRow("loaded") << true;
    }

    void locksAreFoundAndNotPurged()
    {
        QFETCH(const bool, isLoaded);
        table::Table table;
        const std::vector records{
            takenOver({"p/deleted", RecordKind::Tombstone, {1, 1}}, 2, true),
            takenOver({"p/expired", RecordKind::Value, {1, 1}, 5, {}, {}, "1"}, 2, true),
            takenOver({core::slotKeyOf(7, 0), RecordKind::Value, {1, 1}, 0, {}, {}, "1"}, 2, true)};
        for (const Record &record : records) {
            const int group = core::slotOf(record.key).partition * table::Table::kLoadGroups /
                              core::kPartitionCount;
            if (isLoaded)
                QVERIFY(table::TableLoader(table, group).append(core::viewOf(record)));
            else
                table.apply(record);
        }
        table.purgeAll({.clock = 100, .expiredMs = 100});
        QCOMPARE(table.locks({}).size(), 3U);
        QCOMPARE(table.list({.wallMs = 100}).keys.size(), 0U);
        QCOMPARE(table.list({.wallMs = 100, .hasLocked = true}).keys.size(), 2U);
        QVERIFY(!table.readLive("p/expired", 0, [](auto) { QFAIL("it was read"); }));
        QCOMPARE(table.list({.hasDead = true, .hasHidden = true}).keys.size(), 2U);
        QCOMPARE(table.stats().keys(), 1);
        QCOMPARE(table.memoryUse().historyBytes, 0);
        table.drop(core::slotOf(records[2].key).partition);
        table.apply(takenOver(records[0], 3, false));
        table.apply(takenOver(records[1], 3, false));
        QVERIFY(!table.hasLocks());
        table.purgeAll({.clock = 100, .expiredMs = 100});
        QCOMPARE(table.recordCount(), 0);
    }
};

QTEST_APPLESS_MAIN(TestTableLocks)
#include "tst_table_locks.moc"
