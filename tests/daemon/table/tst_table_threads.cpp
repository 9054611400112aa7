// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/table/table.h"

#include <QTest>

#include <atomic>
#include <random>
#include <thread>

using namespace dynakv;
using namespace dynakv::table;

namespace {

constexpr int kPermanentKeys = 3000;

QByteArray permanentKey(int i)
{
    return "stay" + QByteArray::number(i).rightJustified(6, '0');
}

core::Record makeRecord(const QByteArray &key, quint64 clock)
{
    core::Record record;
    record.key = key;
    record.version = {clock, 1};
    record.value = QByteArray::number(clock) + QByteArray(100, 'v');
    return record;
}

/// Overwrites the permanent keys, and creates and deletes others, until it is destroyed.
class Writer
{
public:
    explicit Writer(Table &table)
        : m_thread([this, &table] { run(table); })
    {
    }
    ~Writer()
    {
        m_isStopping = true;
        m_thread.join();
    }

private:
    void run(Table &table)
    {
        std::mt19937_64 random(1);
        for (quint64 clock = 2; !m_isStopping; ++clock) {
            const auto number = static_cast<int>(random() % kPermanentKeys);
            core::Record record = makeRecord(permanentKey(number), clock);
            if (random() % 2 == 0)
                record.key += "-temporary";
            if (record.key.endsWith("temporary") && random() % 2 == 0) {
                record.kind = core::RecordKind::Tombstone;
                record.value.clear();
            }
            if (!record.value.isEmpty() && record.key.endsWith("temporary") &&
                clock / 10'000 % 2 == 0)
                record.value += QByteArray(1000, 'v'); // These leave holes later.
            table.apply(record);
            if (clock % 20 == 0)
                table.defragment(100);
            if (clock % 5000 == 0)
                table.setTreeKey(clock);
        }
    }

    std::atomic<bool> m_isStopping = false;
    std::thread m_thread;
};

} // namespace

class TestTableThreads : public QObject
{
    Q_OBJECT

private:
    static void addOrders()
    {
        QTest::addColumn<Order>("order");
        QTest::newRow("ascending") << Order::Ascending;
        QTest::newRow("descending") << Order::Descending;
    }

private Q_SLOTS:
    void walkDuringWritesListsEachPermanentKeyOnce_data() { addOrders(); }

    void walkDuringWritesListsEachPermanentKeyOnce()
    {
        QFETCH(Order, order);
        Table table;
        for (int i = 0; i < kPermanentKeys; ++i)
            table.apply(makeRecord(permanentKey(i), 1));
        const Writer writer(table);
        for (int walk = 0; walk < 15; ++walk) {
            ListQuery query;
            query.limit = 7 + walk * 40;
            query.order = order;
            const bool isAscending = order == Order::Ascending;
            QByteArray previous;
            int permanent = 0;
            for (bool hasMore = true; hasMore;) {
                const Listing page = table.list(query);
                for (const ListedKey &key : page.keys) {
                    QVERIFY(previous.isEmpty() || (previous < key.key) == isAscending);
                    previous = key.key;
                    if (key.key ==
                        permanentKey(isAscending ? permanent : kPermanentKeys - 1 - permanent))
                        ++permanent;
                }
                query.after = previous;
                hasMore = page.hasMore;
            }
            QCOMPARE(permanent, kPermanentKeys);
        }
    }

    void walkDuringWritesListsEachPermanentGroupOnce_data() { addOrders(); }

    void walkDuringWritesListsEachPermanentGroupOnce()
    {
        QFETCH(Order, order);
        constexpr int groups = 300;
        Table table;
        QByteArrayList rows;
        for (int i = 0; i < kPermanentKeys; ++i) {
            table.apply(makeRecord(permanentKey(i), 1));
            // Each group has ten keys in different partitions, and any of them can be found first.
            table.apply(makeRecord(permanentKey(i % groups) + '/' + QByteArray::number(i), 1));
            rows.append(permanentKey(i));
            if (i < groups)
                rows.append(permanentKey(i) + '/');
        }
        std::sort(rows.begin(), rows.end());
        const Writer writer(table);
        for (int walk = 0; walk < 6; ++walk) {
            ListQuery query;
            query.delimiter = "/";
            query.limit = 97 + walk * 150;
            query.order = order;
            QByteArrayList walked;
            for (bool hasMore = true; hasMore;) {
                const Listing page = table.list(query);
                QByteArrayList shown;
                for (const ListedKey &key : page.keys)
                    shown.append(key.key);
                for (const ListedPrefix &prefix : page.prefixes) {
                    QCOMPARE(prefix.count, kPermanentKeys / groups);
                    shown.append(prefix.prefix);
                }
                std::sort(shown.begin(), shown.end());
                walked = order == Order::Ascending ? walked + shown : shown + walked;
                query.after = page.lastRow;
                hasMore = page.hasMore;
            }
            QVERIFY(std::is_sorted(walked.begin(), walked.end(), std::less_equal<>()));
            walked.removeIf([](const QByteArray &row) { return row.endsWith("temporary"); });
            QCOMPARE(walked, rows);
        }
    }

    void readersSeeOnlyCompleteRecords()
    {
        Table table;
        for (int i = 0; i < kPermanentKeys; ++i)
            table.apply(makeRecord(permanentKey(i), 1));
        const Writer writer(table);
        std::atomic<int> torn = 0;
        std::vector<std::thread> readers;
        for (quint64 seed = 1; seed <= 3; ++seed) {
            readers.emplace_back([&table, &torn, seed] {
                std::mt19937_64 random(seed);
                for (int i = 0; i < 20'000; ++i) {
                    const QByteArray key =
                        permanentKey(static_cast<int>(random() % kPermanentKeys));
                    const auto record = table.find(key);
                    if (!record || *record != makeRecord(key, record->version.clock))
                        ++torn;
                    if (i % 100 == 0) {
                        const auto partition = static_cast<quint8>(random());
                        (void)table.treeLeaves(partition);
                        (void)table.stamps(partition, core::LeafSet().set(), {}, 10);
                        (void)table.treeRoots();
                        (void)table.stats();
                    }
                }
            });
        }
        for (std::thread &reader : readers)
            reader.join();
        QCOMPARE(torn.load(), 0);
    }
};

QTEST_APPLESS_MAIN(TestTableThreads)
#include "tst_table_threads.moc"
