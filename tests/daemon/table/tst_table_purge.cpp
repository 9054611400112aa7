// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/history.h"
#include "daemon/core/data/key_hash.h"
#include "daemon/table/database_counts.h"
#include "daemon/table/table.h"
#include "daemon/table/table_loader.h"
#include "tests/support/map_records.h"

#include <QTest>

#include <random>

using namespace dynakv;
using table::Table;

namespace {

constexpr quint64 kTreeKey = 77;
constexpr int kSlice = 10;

/// Returns a value, a tombstone or a value with an expiry. Its version is from the first 1000 ms.
core::Record randomRecord(std::mt19937_64 &random)
{
    core::Record record;
    record.key = "key" + QByteArray::number(random() % 3000);
    record.version = {random() % (quint64{1000} << 16), 1 + random() % 3};
    record.value = QByteArray(static_cast<qsizetype>(random() % 40), 'v');
    const quint64 kind = random() % 3;
    if (kind == 0) {
        record.kind = core::RecordKind::Tombstone;
        record.value.clear();
    } else if (kind == 1) {
        record.expiresAtMs = 1 + static_cast<qint64>(random() % 1500);
    }
    return record;
}

void purgeAll(Table &table, const core::PurgeBound &bound)
{
    while (table.purge(bound, kSlice))
        continue;
}

/// Compares everything that readers, peers and operators can see of \a table.
void compare(const Table &table, const testing::MapRecords &expected)
{
    QCOMPARE(table.recordCount(), expected.recordCount());
    QCOMPARE(table.liveCount(), expected.liveCount());
    QCOMPARE(table.byteCount(), expected.byteCount());
    QVERIFY(table.treeRoots() == expected.treeRoots());
    for (const auto &[key, record] : expected.all())
        QVERIFY(table.find(key) == record);
    core::LeafSet all;
    all.set();
    qint64 stamps = 0;
    for (int partition = 0; partition < core::kPartitionCount; ++partition) {
        const auto number = static_cast<quint8>(partition);
        QVERIFY(table.treeLeaves(number) == expected.treeLeaves(number));
        stamps += static_cast<qint64>(table.stamps(number, all, {}, 4096).stamps.size());
    }
    QCOMPARE(stamps, expected.recordCount());
}

} // namespace

/// Checks that purging removes exactly the purgeable records, and leaves no trace of them.
class TestTablePurge : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void onlyPurgeableRecordsAreRemoved_data();
    void onlyPurgeableRecordsAreRemoved();
    void eachCallPurgesALimitedNumber();
    void keysOfRedisDatabasesAreCounted();
    void loadedRecordsArePurged();
    void memoryIsSplitIntoItsParts();
    void purgingReleasesAllMemory();
    void holesAreClosed_data();
    void holesAreClosed();
    void deletingNeedsNoMemory();
    void movingRecordsKeepsThem();
    void valuesExpireOnceWhileHolesAreClosed();
    void droppedPartitionsLeaveNoTrace();
    void listingOfSomePartitionsIgnoresTheOthers();
};

void TestTablePurge::holesAreClosed_data()
{
    QTest::addColumn<int>("keys");
    QTest::addColumn<int>("valueBytes");
    QTest::addColumn<int>("keptExpiryMs");
    QTest::newRow("small values, so the btrees matter") << 200'000 << 4 << 0;
    QTest::newRow("larger values") << 20'000 << 900 << 0;
    QTest::newRow("the others have just expired") << 20'000 << 900 << 5;
}

/// Each page keeps some records, so none becomes free by itself.
void TestTablePurge::holesAreClosed()
{
    QFETCH(const int, keys);
    QFETCH(const int, valueBytes);
    QFETCH(const int, keptExpiryMs);
    Table table;
    Table expected;
    for (int i = 0; i < keys; ++i) {
        core::Record record{.key = QByteArray::number(i), .version = {1, 1}};
        record.value = QByteArray(valueBytes, 'v');
        record.expiresAtMs = i % 10 == 0 ? keptExpiryMs : 1;
        table.apply(record);
        if (i % 10 == 0)
            expected.apply(record);
    }
    QVERIFY(!table.defragment(kSlice));
    purgeAll(table, {1, 1});
    table.startChanges(1, 0);
    table.tellExpired(5, keys);
    QCOMPARE_GT(table.memoryBytes(), expected.memoryBytes() * 3 / 2);
    while (table.defragment(kSlice))
        continue;
    QCOMPARE_LT(table.memoryBytes(), expected.memoryBytes() * 5 / 4);
    QVERIFY(table.treeRoots() == expected.treeRoots());
    QVERIFY(!table.defragment(kSlice));
}

/// A node whose memory grew by deletes could pass its reserve, and then never purge them.
void TestTablePurge::deletingNeedsNoMemory()
{
    for (const int valueBytes : {0, 3, 7, 12, 20}) {
        Table table;
        const auto writeAll = [&table](core::Record record) {
            for (int i = 0; i < 200'000; ++i) {
                record.key = QByteArray::number(i);
                table.apply(record);
                ++record.version.clock;
            }
            while (table.defragment(1000))
                continue;
        };
        writeAll({.version = {1, 1}, .value = QByteArray(valueBytes, 'v')});
        const qint64 before = table.memoryBytes();
        writeAll({.kind = core::RecordKind::Tombstone, .version = {2, 1}});
        QCOMPARE(table.stats().tombstones, 200'000);
        QCOMPARE_LT(table.memoryBytes(), before * 105 / 100); // Some holes stay.
    }
}

/// Two tables get the same writes and purges, and keep the same records. One is defragmented in
/// between.
void TestTablePurge::movingRecordsKeepsThem()
{
    std::mt19937_64 random(2);
    std::array<Table, 2> tables;
    for (Table &table : tables)
        table.startChanges(1, 0);
    int slices = 0;
    for (int round = 0; round < 3000; ++round) {
        std::vector<core::Record> records(20);
        for (core::Record &record : records) {
            record = randomRecord(random);
            record.version.clock += quint64(round) << 20;
            record.expiresAtMs = (record.expiresAtMs + 99) / 100 * 100; // Many are equal.
            // The size changes now and then, which leaves holes in the pages of the old one.
            if (record.kind == core::RecordKind::Value)
                record.value = QByteArray(1000 + round / 100 % 3 * 1000, char('a' + round % 26));
        }
        const core::PurgeBound bound{quint64(round) << 20, static_cast<qint64>(random() % 1000)};
        const auto wallMs = static_cast<qint64>(random() % 1500);
        for (Table &table : tables) {
            for (const core::Record &record : records)
                table.apply(record);
            table.tellExpired(wallMs, 7); // It stops among equal expiries.
        }
        for (int i = 0; i < 20 && tables[0].defragment(kSlice); ++i)
            ++slices;
        if (round % 50 != 0)
            continue;
        for (Table &table : tables) {
            purgeAll(table, bound);
            table.tellExpired(wallMs, 1'000'000);
        }
        QVERIFY(tables[0].treeRoots() == tables[1].treeRoots());
        QCOMPARE(tables[0].liveCount(), tables[1].liveCount());
    }
    QVERIFY(slices > 1000);
    for (int i = 0; i < 3000; ++i) {
        const QByteArray key = "key" + QByteArray::number(i);
        QVERIFY(tables[0].find(key) == tables[1].find(key));
    }
}

/// Values with the same expiry are ordered by their addresses, so these must not move.
void TestTablePurge::valuesExpireOnceWhileHolesAreClosed()
{
    constexpr int kKeys = 8000;
    Table table;
    for (int i = 0; i < kKeys; ++i) {
        core::Record record{.key = QByteArray::number(i), .version = {i % 4 == 0 ? 2U : 1U, 1}};
        record.value = QByteArray(900, 'v');
        record.expiresAtMs = i % 4 == 0 ? 10 : 1;
        table.apply(record);
    }
    purgeAll(table, {1, 1});
    table.startChanges(1, 5);
    const quint64 first = table.changes().lastSeq();
    table.tellExpired(10, kKeys / 5);
    QVERIFY(table.defragment(kSlice));
    while (table.defragment(kSlice))
        continue;
    table.tellExpired(10, kKeys);
    QCOMPARE(table.changes().lastSeq() - first, quint64{kKeys / 4});
}

void TestTablePurge::droppedPartitionsLeaveNoTrace()
{
    std::mt19937_64 random(1);
    Table table;
    Table expected;
    for (int i = 0; i < 5000; ++i) {
        const core::Record record = randomRecord(random);
        table.apply(record);
        if (core::slotOf(record.key).partition % 2 == 0)
            expected.apply(record);
    }
    const qint64 fullBytes = table.memoryBytes();
    for (int partition = 1; partition < core::kPartitionCount; partition += 2)
        table.drop(static_cast<quint8>(partition));
    // Purging visits the indexes of expiries and tombstones.
    for (const core::PurgeBound bound : {core::PurgeBound{}, {quint64{1000} << 16, 2000}}) {
        purgeAll(table, bound);
        purgeAll(expected, bound);
        QCOMPARE(table.recordCount(), expected.recordCount());
        QCOMPARE(table.liveCount(), expected.liveCount());
        QCOMPARE(table.byteCount(), expected.byteCount());
        QVERIFY(table.treeRoots() == expected.treeRoots());
        QVERIFY(table.treeLeaves(1) == core::TreeLeaves{});
    }
    for (int partition = 0; partition < core::kPartitionCount; ++partition)
        table.drop(static_cast<quint8>(partition));
    QVERIFY(table.memoryBytes() < fullBytes);
}

void TestTablePurge::listingOfSomePartitionsIgnoresTheOthers()
{
    table::ListQuery query;
    for (std::size_t partition = 0; partition < query.partitions.size(); partition += 3)
        query.partitions.reset(partition);
    Table table;
    Table expected;
    for (int i = 0; i < 1000; ++i) {
        core::Record record;
        record.key = "a" + QByteArray::number(i % 50) + '/' + QByteArray::number(i);
        table.apply(record);
        if (query.partitions[core::slotOf(record.key).partition])
            expected.apply(record);
    }
    query.limit = 20;
    for (const char *prefix : {"", "a"}) {
        query.prefix = prefix;
        for (const char *delimiter : {"", "/"}) {
            query.delimiter = delimiter;
            table::ListQuery all = query;
            all.partitions.set();
            QVERIFY(table.list(query) == expected.list(all));
        }
    }
    query.partitions.reset();
    QCOMPARE(table.list(query).totalEstimate, 0);
}

void TestTablePurge::onlyPurgeableRecordsAreRemoved_data()
{
    QTest::addColumn<quint64>("seed");
    for (quint64 seed = 1; seed <= 10; ++seed)
        QTest::addRow("seed %llu", static_cast<unsigned long long>(seed)) << seed;
}

void TestTablePurge::onlyPurgeableRecordsAreRemoved()
{
    QFETCH(quint64, seed);
    std::mt19937_64 random(seed);
    Table table;
    table.setTreeKey(kTreeKey);
    testing::MapRecords expected;
    expected.setTreeKey(kTreeKey);
    core::PurgeBound bound;
    for (int step = 0; step < 12; ++step) {
        for (int i = 0; i < 500; ++i) {
            const core::Record record = randomRecord(random);
            table.apply(record);
            expected.apply(record);
        }
        bound.clock += random() % (quint64{150} << 16);
        bound.expiredMs = static_cast<qint64>(random() % 1500); // Wall clocks can be set back.
        purgeAll(table, bound);
        expected.purge(bound);
        compare(table, expected);
        // Removed records must not be counted as expired.
        const qint64 live = table.list({}).totalEstimate;
        QVERIFY(live >= 0);
    }
    QVERIFY(table.stats().purged > 0);
}

void TestTablePurge::keysOfRedisDatabasesAreCounted()
{
    const QByteArrayList prefixes{"redis/0/",  "redis/1/", "redis/15/", "redis/16/",
                                  "redis/01/", "redis/1",  ""};
    std::mt19937_64 random(5);
    Table table;
    for (int round = 0; round < 30; ++round) {
        for (int i = 0; i < 500; ++i) {
            core::Record record = randomRecord(random);
            record.key = prefixes[static_cast<qsizetype>(random() % 7)] + record.key.left(5);
            record.version.clock += static_cast<quint64>(round) << 24;
            table.apply(record);
        }
        const auto wallMs = static_cast<qint64>(random() % 2000);
        if (round % 5 == 0)
            purgeAll(table, {~quint64{0}, wallMs / 2});
        table.drop(static_cast<quint8>(random()));
        for (const std::size_t database : {0U, 1U, 2U, 15U}) {
            const auto listed = table.list({.prefix = "redis/" + QByteArray::number(database) + '/',
                                            .limit = 1000,
                                            .wallMs = wallMs});
            const table::DatabaseUse use = table.databaseUse(database, wallMs);
            QCOMPARE(use.values, std::ssize(listed.keys));
            QCOMPARE(use.values - use.expiring,
                     std::ranges::count(listed.keys, 0, &core::ListedKey::expiresAtMs));
        }
    }
}

void TestTablePurge::eachCallPurgesALimitedNumber()
{
    Table table;
    for (int i = 0; i < 25; ++i) {
        core::Record record;
        record.key = "k" + QByteArray::number(i);
        record.kind = core::RecordKind::Tombstone;
        record.version = {static_cast<quint64>(100 + i), 1};
        table.apply(record);
    }
    QVERIFY(!table.purge({99}, kSlice));
    QCOMPARE(table.stats().purged, 0);
    QVERIFY(!table.purge({109}, 20));
    QCOMPARE(table.stats().purged, 10);
    QVERIFY(!table.find("k9"));
    QVERIFY(table.find("k10"));
    QVERIFY(table.purge({1000}, kSlice));
    QCOMPARE(table.stats().purged, 20);
    QVERIFY(!table.purge({1000}, kSlice));
    QCOMPARE(table.stats().purged, 25);
    QCOMPARE(table.stats().tombstones, 0);
}

void TestTablePurge::loadedRecordsArePurged()
{
    Table table;
    table.setTreeKey(kTreeKey);
    testing::MapRecords expected;
    expected.setTreeKey(kTreeKey);
    std::mt19937_64 random(3);
    for (int i = 0; i < 2000; ++i)
        expected.apply(randomRecord(random));
    std::vector<core::Record> records;
    for (const auto &[key, record] : expected.all())
        records.push_back(record);
    std::sort(records.begin(), records.end(), [](const auto &a, const auto &b) {
        const auto slotA = core::slotOf(a.key).partition;
        const auto slotB = core::slotOf(b.key).partition;
        return slotA != slotB ? slotA < slotB : a.key < b.key;
    });
    constexpr int partitionsInGroup = core::kPartitionCount / Table::kLoadGroups;
    for (int group = 0; group < Table::kLoadGroups; ++group) {
        table::TableLoader loader(table, group);
        for (const core::Record &record : records) {
            if (core::slotOf(record.key).partition / partitionsInGroup == group)
                QVERIFY(loader.append(core::viewOf(record)));
        }
    }
    compare(table, expected);
    QVERIFY(table.memoryUse().deletedBytes > 0);
    const core::PurgeBound bound{quint64{700} << 16, 900};
    purgeAll(table, bound);
    expected.purge(bound);
    compare(table, expected);
    QVERIFY(table.stats().purged > 100);
    purgeAll(table, {quint64{1000} << 16, 1500});
    QCOMPARE(table.memoryUse().deletedBytes, 0);
}

void TestTablePurge::memoryIsSplitIntoItsParts()
{
    Table table;
    // Adds 20,000 records. Returns by how much the memory has grown.
    const auto add = [&table](const QByteArray &prefix, core::Record record) {
        const qint64 before = table.memoryBytes();
        for (int i = 0; i < 20'000; ++i) {
            record.key = prefix + QByteArray::number(i);
            table.apply(record);
        }
        return table.memoryBytes() - before;
    };
    const auto isNear = [](qint64 part, qint64 grown) { return qAbs(part - grown) < grown / 10; };
    const core::Record value{.version = {1, 1}, .value = QByteArray(100, 'v')};
    add("value/", value);
    QCOMPARE(table.memoryUse(), core::MemoryUse{table.memoryBytes()});
    const qint64 history = add(base::api::kHiddenPrefix.toByteArray(), value);
    const qint64 deleted =
        add("deleted/", {.kind = core::RecordKind::Tombstone, .version = {1, 1}});
    const qint64 expiring = add("session/", {.version = {1, 1}, .expiresAtMs = 1000, .value = "v"});
    QVERIFY(isNear(table.memoryUse().historyBytes, history));
    QVERIFY(isNear(table.memoryUse().deletedBytes, deleted));
    table.tellExpired(1000, 1);
    QVERIFY(isNear(table.memoryUse().deletedBytes, deleted + expiring));
    table.tellExpired(999, 1); // The clock was set back.
    QVERIFY(isNear(table.memoryUse().deletedBytes, deleted));
    table.tellExpired(1000, 1);
    purgeAll(table, {1, 1000});
    QCOMPARE(table.memoryUse().deletedBytes, 0);
    QVERIFY(isNear(table.memoryUse().historyBytes, history));
}

void TestTablePurge::purgingReleasesAllMemory()
{
    Table table;
    core::Record value;
    value.key = "k";
    value.version = {200, 1};
    value.value = QByteArray(1000, 'v');
    core::Record tombstone = value;
    tombstone.kind = core::RecordKind::Tombstone;
    tombstone.version.clock = 300;
    tombstone.value.clear();
    table.apply(value);
    table.apply(tombstone);
    QVERIFY(!table.purge({300}, kSlice));
    QCOMPARE(table.recordCount(), 0);
    QCOMPARE(table.byteCount(), 0);
    QVERIFY(table.treeRoots() == core::TreeRoots{});
    const qint64 bytes = table.memoryBytes();
    for (int i = 0; i < 1000; ++i) {
        value.version.clock += 1000;
        tombstone.version.clock += 1000;
        table.apply(value);
        table.apply(tombstone);
        QVERIFY(!table.purge({tombstone.version.clock}, kSlice));
    }
    QCOMPARE(table.memoryBytes(), bytes);
}

QTEST_APPLESS_MAIN(TestTablePurge)
#include "tst_table_purge.moc"
