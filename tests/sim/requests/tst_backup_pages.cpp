// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/split_cluster.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr WriteConcern kMajority{WriteConcern::Kind::Quorum};

struct Backup
{
    std::map<QByteArray, QByteArray> values = {};
    int withoutMajority = 0;
    int unread = 0;
    int keysDiffering = 0;
    bool isDone = false;
};

/// Reads all pages at \a node, as `dynakv backup` does. Calls \a meanwhile during each page.
Backup backUp(
    SimCluster &cluster, int node, const std::function<void()> &meanwhile = [] {})
{
    Backup backup;
    for (ListQuery query{.limit = 20, .hasDead = true}; !backup.isDone;) {
        const size_t listing = cluster.list(node, {query, true, 15'000});
        meanwhile();
        cluster.runUntil(20'000, [&] { return cluster.listingResult(listing).isAnswered; });
        const ListingOutcome &outcome = cluster.listingResult(listing).outcome;
        if (!outcome.page)
            break;
        for (const Record &record : outcome.page->values)
            backup.values[record.key] = record.value;
        backup.withoutMajority = std::max(backup.withoutMajority, outcome.withoutMajority);
        backup.unread = std::max(backup.unread, outcome.unread);
        backup.keysDiffering += outcome.keysDiffering;
        backup.isDone = !outcome.page->listing.hasMore;
        query.after = outcome.page->listing.lastRow;
    }
    return backup;
}

/// Writes or deletes 150 keys with a majority. \a expected has the keys whose state is known, with
/// an empty value if they are deleted.
void change(SimCluster &cluster, int node, std::map<QByteArray, QByteArray> &expected)
{
    std::map<QByteArray, size_t> writes;
    for (int i = 0; i < 150; ++i) {
        const QByteArray key = QByteArray::number(i);
        const QByteArray value = QByteArray::number(cluster.randomBelow(1000));
        if (const int kind = cluster.randomBelow(4); kind > 0)
            writes[key] = kind == 1 ? cluster.remove(node, key, kMajority)
                                    : cluster.put(node, key, value, kMajority);
    }
    cluster.runUntil(10'000, [&] {
        return std::ranges::all_of(
            writes, [&](const auto &each) { return cluster.result(each.second).isAnswered; });
    });
    for (const auto &[key, write] : writes) {
        if (cluster.result(write).outcome.status == WriteStatus::Done)
            expected[key] = cluster.result(write).value;
        else
            expected.erase(key);
    }
}

} // namespace

/// Tests the pages of a backup, see MajorityLister.
class TestBackupPages : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    /// The node of the backup gets no records, as behind a slow line. Meanwhile a member crashes,
    /// or partitions move.
    void backupHasEachWriteOfAMajority()
    {
        constexpr quint64 kSeeds = 24;
        quint64 checked = 0;
        for (quint64 seed = 0; seed < kSeeds; ++seed) {
            split::Split cluster(seed);
            const int nodes = 3 + static_cast<int>(seed % 4);
            QVERIFY(cluster.begin(nodes));
            std::map<QByteArray, QByteArray> expected;
            change(cluster, 1, expected);
            cluster.setDelay([](int, int to, const Message &message) {
                const bool hasRecords = std::holds_alternative<Push>(message) ||
                                        std::holds_alternative<FetchReply>(message);
                return std::optional(to == 0 && hasRecords ? 1500 : 0);
            });
            if (seed % 3 == 1)
                cluster.start(cluster.addNode({1}));
            change(cluster, 1, expected);
            const int crashPage = seed % 3 == 2 ? cluster.randomBelow(4) : -1;
            Backup backup = backUp(cluster, 0, [&, page = 0]() mutable {
                if (page++ == crashPage)
                    cluster.crash(1 + cluster.randomBelow(nodes - 1));
                if (seed % 3 == 1)
                    cluster.run(cluster.randomBelow(300));
            });
            QVERIFY2(backup.isDone, QByteArray::number(seed).constData());
            if (backup.withoutMajority > 0)
                continue;
            ++checked;
            for (const auto &[key, value] : expected)
                QVERIFY2(backup.values[key] == value,
                         QByteArray(QByteArray::number(seed) + ": " + key).constData());
        }
        QCOMPARE_GT(checked, kSeeds * 3 / 4);
    }

    void pagesCountKeysOnWhichMembersDiffer()
    {
        split::Split cluster(1);
        QVERIFY(cluster.begin(3));
        for (const char *key : {"same", "changed", "deleted"})
            cluster.put(1, key, "1", kMajority);
        cluster.run(1000);
        QCOMPARE(backUp(cluster, 0).keysDiffering, 0);
        cluster.setDelay([](int, int to, const Message &message) {
            const bool hasRecords = std::holds_alternative<Push>(message) ||
                                    std::holds_alternative<FetchReply>(message);
            return std::optional(to == 0 && hasRecords ? 1500 : 0);
        });
        cluster.put(1, "changed", "2", kMajority);
        cluster.put(1, "new", "2", kMajority);
        cluster.remove(1, "deleted", kMajority);
        cluster.run(300);
        QCOMPARE(backUp(cluster, 0).keysDiffering, 3);
    }

    void backupSaysWhatItLacks()
    {
        for (const int nodes : {3, 6}) {
            split::Split cluster(1);
            QVERIFY(cluster.begin(nodes));
            std::map<QByteArray, QByteArray> expected;
            change(cluster, 0, expected);
            for (int node = 1; node < nodes; ++node)
                cluster.powerOff(node);
            const Backup backup = backUp(cluster, 0);
            QVERIFY(backup.isDone && !backup.values.empty());
            QCOMPARE(backup.withoutMajority, 256);
            QCOMPARE(backup.unread, nodes == 3 ? 0 : 128);
        }
    }
};

QTEST_APPLESS_MAIN(TestBackupPages)
#include "tst_backup_pages.moc"
