// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/key_hash.h"
#include "daemon/storage/recovery/merged_files.h"
#include "daemon/storage/recovery/rescue.h"
#include "daemon/storage/storage_engine.h"
#include "tests/support/sim_disk.h"

#include <QLoggingCategory>
#include <QTest>

#include <algorithm>
#include <random>

using namespace dynakv;
using namespace dynakv::storage;
using dynakv::test::DiskImage;
using dynakv::test::SimDisk;

namespace {

constexpr quint8 kDropped = 7;

/// Returns a request with the key number \a number of \a partition. Its value is \a value.
CommitRequest put(quint8 partition, int number, const QByteArray &value, quint64 clock)
{
    core::Record record;
    for (int i = 0; number >= 0; ++i) {
        record.key = "key" + QByteArray::number(i);
        number -= core::slotOf(record.key).partition == partition ? 1 : 0;
    }
    record.value = value;
    record.version = {clock, 1};
    return {{record}};
}

CommitRequest drop()
{
    return {.dropped = kDropped};
}

struct Node
{
    explicit Node(SimDisk &disk, core::Durability durability = core::Durability::Sync)
        : engine(disk, table, {durability, {}, 512})
        , isOpen(
              engine.open(QStringLiteral("/data"), {QByteArray("0123456789abcdef"), 1}).has_value())
    {
    }
    bool commit(std::vector<CommitRequest> requests)
    {
        return engine.commit(std::move(requests)).back().status == CommitResult::Status::Done;
    }
    /// Returns all values in alphabetical order.
    [[nodiscard]] QByteArray values() const
    {
        QByteArrayList all;
        for (const table::ListedKey &row : table.list({}).keys)
            all += table.find(row.key)->value;
        std::sort(all.begin(), all.end());
        return all.join(' ');
    }
    table::Table table;
    StorageEngine engine;
    bool isOpen;
};

/// Runs up to \a steps steps of \a writer. Returns whether the base section is complete.
bool writeBase(SnapshotWriter &writer, int steps = 1000)
{
    for (; steps > 0; --steps) {
        if (const auto isDone = writer.step(); !isDone || *isDone)
            return isDone.has_value();
    }
    return false;
}

/// Returns a disk with one old value of the partition in the base section and one in the log.
DiskImage filledDisk()
{
    SimDisk disk;
    {
        Node node(disk);
        node.commit({put(kDropped, 0, "base", 10), put(kDropped + 1, 0, "other", 10)});
        const auto writer = node.engine.beginRewrite();
        if (!writeBase(**writer) || !node.engine.finishRewrite(**writer))
            return {};
        node.commit({put(kDropped, 1, "log", 10)});
    }
    return disk.liveImage();
}

QByteArray valuesIn(const QByteArray &file)
{
    SimDisk disk(DiskImage{{{QStringLiteral("/data/storage.db"), file}},
                           {QStringLiteral("/"), QStringLiteral("/data")}});
    return Node(disk).values();
}

} // namespace

/// Checks that the records of a dropped partition never return, and that later ones stay.
class TestDrop : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void initTestCase() { QLoggingCategory::setFilterRules(QStringLiteral("dynakv.*=false")); }

    void dropHasTheDocumentedBytes()
    {
        FrameBuilder frame;
        QVERIFY(frame.add(drop()));
        QCOMPARE(frame.seal({}, 0).sliced(kFrameHeaderBytes).toByteArray().toHex(),
                 "0307a0bb4c110000");
    }

    void dropsInARowShareOneSync()
    {
        std::vector<int> calls;
        for (const auto &drops :
             {std::vector{drop()}, {drop(), {.dropped = quint8{kDropped + 1}}}}) {
            SimDisk disk(filledDisk());
            {
                Node node(disk);
                const int before = disk.callCount();
                QVERIFY(node.commit(drops));
                calls.push_back(disk.callCount() - before);
            }
            QCOMPARE(Node(disk).values(), drops.size() == 1 ? "other" : "");
        }
        QCOMPARE(calls[1], calls[0]);
    }

    void requestsOfOneBatchKeepTheirOrder()
    {
        SimDisk disk(filledDisk());
        CommitRequest unsynced = put(kDropped, 3, "unsynced", 10);
        unsynced.durability = core::Durability::Os;
        {
            Node node(disk);
            // The table still has "log" when the batch begins.
            QVERIFY(node.commit(
                {put(kDropped, 2, "before", 10), drop(), unsynced, put(kDropped, 1, "log", 10)}));
            QCOMPARE(node.values(), "log other unsynced");
        }
        QCOMPARE(Node(disk).values(), "log other unsynced");
    }

    void oldValuesStayAwayAfterAnyCrash_data()
    {
        QTest::addColumn<int>("stepsBeforeDrop");
        QTest::addColumn<bool>("syncs");
        QTest::newRow("a rewrite has not reached the partition") << 2 << true;
        QTest::newRow("a rewrite has passed the partition") << 20 << true;
        QTest::newRow("values are not synced") << 20 << false;
    }

    /// Drops the partition during a rewrite and takes it again, with a power cut at each call.
    void oldValuesStayAwayAfterAnyCrash()
    {
        QFETCH(int, stepsBeforeDrop);
        QFETCH(bool, syncs);
        const DiskImage filled = filledDisk();
        const QByteArrayList states = {"base log other", "other", "again other"};
        for (int call = 1, done = 0; done < 3; ++call) {
            SimDisk disk(filled);
            Node node(disk, syncs ? core::Durability::Sync : core::Durability::Os);
            const auto writer = node.engine.beginRewrite();
            writeBase(**writer, stepsBeforeDrop);
            disk.powerOffAtCall(disk.callCount() + call);
            done = !node.commit({drop()})                                         ? 0
                   : !node.commit({put(kDropped, 1, "again", 5)})                 ? 1
                   : !writeBase(**writer) || !node.engine.finishRewrite(**writer) ? 2
                                                                                  : 3;
            const int safe = qMin(done, syncs || done == 3 ? 2 : 1);
            for (const DiskImage &image : disk.crashImages(static_cast<quint64>(call), 2)) {
                SimDisk crashed(image);
                {
                    Node again(crashed);
                    QVERIFY(again.isOpen);
                    QVERIFY2(states.indexOf(again.values()) >= safe, again.values().constData());
                    if (again.values() == states.front())
                        QVERIFY(again.commit({drop()}));
                    QVERIFY(again.commit({put(kDropped, 1, "again", 5)}));
                }
                QCOMPARE(Node(crashed).values(), states.back());
            }
        }
    }

    void failedDropKeepsTheRecords()
    {
        SimDisk disk(filledDisk());
        {
            Node node(disk);
            disk.failCalls(disk.callCount() + 1, 1, SimDisk::Fault::NoSpace);
            QVERIFY(!node.commit({drop()}));
            QCOMPARE(node.values(), "base log other");
        }
        QCOMPARE(Node(disk).values(), "base log other");
    }

    void rescueHonoursTheDrop()
    {
        SimDisk disk(filledDisk());
        Node node(disk);
        QVERIFY(node.commit({drop(), put(kDropped, 1, "again", 5)}));
        const QString saved = QStringLiteral("/data/saved");
        QVERIFY(recoverInto(disk, QStringLiteral("/data/storage.db"), saved, OnDamage::Skip));
        QCOMPARE(valuesIn(disk.liveImage().files.at(saved)), "again other");
    }

    /// The files have large base frames, logs, drops, and different versions of the same keys.
    void mergedFilesGiveTheNewestRecordsInOrder()
    {
        std::mt19937_64 random(1);
        table::Table expected;
        DiskImage image;
        const core::PartitionSet chosen = ~core::PartitionSet().set(kDropped + 1);
        std::vector<CommitRequest> keys;
        for (int i = 0; i < 30; ++i)
            keys.push_back(put(static_cast<quint8>(kDropped + i % 3), i / 3, {}, 1));
        for (int file = 0; file < 3; ++file) {
            SimDisk disk;
            Node node(disk);
            for (int i = 0; i < 100; ++i) {
                CommitRequest request = keys[random() % keys.size()];
                request.records[0].version.clock += random() % 1000;
                request.records[0].value.fill('v', static_cast<qsizetype>(random() % 40'000));
                QVERIFY(node.commit({i == 90 && file != 0 ? drop() : request}));
                if (i != 70 || file == 2)
                    continue;
                const auto writer = node.engine.beginRewrite();
                QVERIFY(writeBase(**writer) && node.engine.finishRewrite(**writer));
            }
            for (const table::ListedKey &row : node.table.list({.partitions = chosen}).keys)
                expected.apply(node.table.find(row.key).value());
            image.files[QStringLiteral("/%1").arg(file)] =
                disk.liveImage().files.at(QStringLiteral("/data/storage.db"));
        }
        SimDisk disk(image);
        MergedFiles merged(disk);
        for (const auto &[path, bytes] : image.files)
            QVERIFY(merged.add(merged.check(path).value(), chosen));
        std::vector<core::Record> records;
        QVERIFY(merged.read([&](const core::Record &record, bool) {
            records.push_back(record);
            return base::Result<void>();
        }));
        std::vector<core::Record> wanted;
        for (const table::ListedKey &row : expected.list({}).keys)
            wanted.push_back(expected.find(row.key).value());
        QVERIFY(!wanted.empty() && records == wanted);
    }

    /// Commit f1adf706 wrote a purge when a single node met a cluster.
    void olderRecordCountsAfterPurgeOfEarlyFile()
    {
        const Superblock superblock{{QByteArray("0123456789abcdef"), 1}};
        CommitRequest deleted = put(kDropped, 0, {}, 10);
        deleted.records[0].kind = core::RecordKind::Tombstone;
        const CommitRequest later = put(kDropped, 0, "of the cluster", 5);
        FrameBuilder frame;
        QVERIFY(frame.add(deleted));
        frame.addEncoded(QByteArray::fromHex("04 1400000000000000 1e00000000000000 7d559805"), 1);
        QVERIFY(frame.add(later));
        DiskImage image;
        image.files[QStringLiteral("/early")] =
            encodeSuperblock(superblock).repeated(2) +
            frame.seal(chainAtStart(superblock.identity, 1), kDataOffset).toByteArray();
        SimDisk disk(image);
        MergedFiles merged(disk);
        QVERIFY(merged.add(merged.check(QStringLiteral("/early")).value(), ~core::PartitionSet()));
        std::vector<core::Record> records;
        QVERIFY(merged.read([&](const core::Record &record, bool) {
            records.push_back(record);
            return base::Result<void>();
        }));
        QVERIFY(records == later.records);
    }
};

QTEST_APPLESS_MAIN(TestDrop)
#include "tst_drop.moc"
