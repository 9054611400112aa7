// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/view_page.h"
#include "daemon/table/table.h"
#include "tests/support/map_records.h"

#include <QRandomGenerator>
#include <QTest>

#include <thread>

using namespace dynakv;
using core::ListQuery;
using core::Record;
using core::RecordKind;

namespace {

constexpr qint64 kNowMs = 1000;

/// A table with few keys in some folders, and random changes of it.
struct ViewBench
{
    explicit ViewBench(quint32 seed)
        : random(seed)
    {
        table.startChanges(1, 0);
    }

    QByteArray anyKey()
    {
        QByteArray key = random.bounded(8) == 0 ? "q" : "p";
        for (int i = random.bounded(5); i >= 0; --i)
            key += "/abc"[random.bounded(4)];
        return key;
    }
    Record anyRecord()
    {
        const bool isValue = random.bounded(3) != 0;
        return {.key = anyKey(),
                .kind = isValue ? RecordKind::Value : RecordKind::Tombstone,
                .version = {++clock, 1},
                .expiresAtMs = isValue && random.bounded(4) == 0 ? 1 + random.bounded(2000) : 0,
                .value = isValue ? QByteArray::number(clock) : QByteArray()};
    }
    void change()
    {
        if (const int choice = random.bounded(20); choice == 0)
            table.purgeAll({.clock = clock, .expiredMs = 1500});
        else if (choice == 1)
            table.drop(core::slotOf(anyKey()).partition);
        else
            table.apply(anyRecord());
    }

    QRandomGenerator random;
    table::Table table;
    quint64 clock = 0;
};

/// Returns the rows of all pages.
QByteArrayList rowsOf(ListQuery query,
                      const std::function<core::ListedPage(const ListQuery &)> &list)
{
    QByteArrayList rows;
    for (bool hasMore = true; hasMore;) {
        const core::ListedPage page = list(query);
        std::map<QByteArray, QByteArray> sorted;
        for (const Record &record : page.values)
            sorted[record.key] = record.value;
        for (const core::ListedPrefix &group : page.listing.prefixes)
            sorted[group.prefix] = QByteArray::number(group.count);
        if (!core::isAnswerTo(query, page) || page.values.size() != page.listing.keys.size())
            return {"a page is malformed"};
        for (const auto &[name, value] : sorted)
            rows += name + '=' + value;
        hasMore = page.listing.hasMore;
        if (hasMore)
            query.after =
                (query.order == core::Order::Ascending ? *sorted.rbegin() : *sorted.begin()).first;
    }
    std::ranges::sort(rows);
    return rows;
}

core::ListedPage pageFrom(core::TableView &view, const ListQuery &query)
{
    return core::pageOf({.query = query, .hasValues = true}, view).page;
}

} // namespace

class TestTableViews : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void viewListsLikeACopyOfItsMoment()
    {
        for (quint32 seed = 1; seed <= 30; ++seed) {
            ViewBench bench(seed);
            testing::MapRecords copy;
            for (int i = bench.random.bounded(300); i > 0; --i) {
                const Record record = bench.anyRecord();
                bench.table.apply(record);
                copy.apply(record);
            }
            const auto view = bench.table.openView({.prefix = "p", .wallMs = kNowMs});
            for (int round = 0; round < 12; ++round) {
                QRandomGenerator &random = bench.random;
                const ListQuery query{.prefix = random.bounded(2) == 0 ? "p" : "pa",
                                      .from =
                                          random.bounded(3) == 0 ? bench.anyKey() : QByteArray(),
                                      .limit = 1 + random.bounded(30),
                                      .wallMs = kNowMs,
                                      .delimiter = random.bounded(2) == 0 ? "/" : "",
                                      .order = static_cast<core::Order>(random.bounded(2))};
                const auto fromView = [&](const ListQuery &each) {
                    for (int i = random.bounded(10); i > 0; --i)
                        bench.change();
                    return pageFrom(*view, each);
                };
                QCOMPARE(rowsOf(query, fromView),
                         rowsOf(query, [&](const auto &each) { return copy.list(each, true); }));
            }
        }
    }

    void viewStaysWhileAnotherThreadWrites()
    {
        ViewBench bench(1);
        const ListQuery query{.prefix = "p", .limit = 50, .delimiter = "b"};
        for (int round = 0; round < 20; ++round) {
            const auto view = bench.table.openView({.prefix = "p", .wallMs = kNowMs});
            const auto list = std::bind_front(pageFrom, std::ref(*view));
            const QByteArrayList before = rowsOf(query, list);
            std::thread writer([&bench] {
                for (int i = 0; i < 500; ++i)
                    bench.change();
            });
            const QByteArrayList during = rowsOf(query, list);
            writer.join();
            QCOMPARE(during, before);
        }
    }

    void memoryGrowsOnlyWithTheKeysThatChange()
    {
        table::Table table;
        quint64 clock = 0;
        const auto put = [&](const QByteArray &key) {
            table.apply(
                Record{.key = key, .version = {++clock, 1}, .value = QByteArray(1000, 'v')});
        };
        for (const char *key : {"p/a", "p/b", "q"})
            put(key);
        const core::KeptRecords &kept = *table.keptRecords();
        std::vector<std::shared_ptr<core::TableView>> views(300);
        std::ranges::generate(views, [&table] { return table.openView({.prefix = "p/"}); });
        put("q");
        QCOMPARE(kept.bytes(), 0);
        for (int i = 0; i < 100; ++i)
            put("p/a");
        QVERIFY(kept.bytes() > 1000 && kept.bytes() < 2000);
        views.clear();
        QCOMPARE(kept.bytes(), 0);
    }

    void viewsOfManyMomentsOpenAndCloseInAnyOrder()
    {
        struct Reader
        {
            std::shared_ptr<core::TableView> view;
            QByteArrayList rows;
        };
        ViewBench bench(1);
        const auto rowsIn = [](core::TableView &view) {
            return rowsOf({.prefix = view.scope().prefix},
                          std::bind_front(pageFrom, std::ref(view)));
        };
        std::array<Reader, 8> readers;
        for (int step = 0; step < 3000; ++step) {
            for (int i = bench.random.bounded(20); i > 0; --i)
                bench.change();
            Reader &reader = readers.at(bench.random.bounded(8U));
            if (reader.view)
                QCOMPARE(rowsIn(*reader.view), reader.rows);
            core::ViewScope scope{.prefix = bench.anyKey().left(bench.random.bounded(3)),
                                  .wallMs = bench.random.bounded(2000)};
            scope.partitions >>= bench.random.bounded(2U) * 128;
            reader.view = bench.table.openView(scope);
            reader.rows = rowsIn(*reader.view);
        }
        readers = {};
        QCOMPARE(bench.table.keptRecords()->bytes(), 0);
    }

    void viewThatNobodyReadsGivesWayFirst()
    {
        table::Table table;
        quint64 clock = 0;
        const auto put = [&] {
            table.apply(
                Record{.key = "p", .version = {++clock, 1}, .value = QByteArray(1000, 'v')});
        };
        table.keptRecords()->setBytesMax(10'000);
        put();
        const auto quiet = table.openView({.prefix = "q"});
        const auto backup = table.openView({});
        std::vector<std::shared_ptr<core::TableView>> abandoned;
        for (int i = 0; i < 50; ++i) {
            put();
            abandoned.push_back(table.openView({.prefix = "p"}));
            QCOMPARE(backup->list({}).keys.at(0).version.clock, 1U);
        }
        QVERIFY(!quiet->isLost() && !backup->isLost() && abandoned.front()->isLost());
        QVERIFY(table.keptRecords()->bytes() <= 10'000);
    }

    void tableTellsWhatHasChangedSinceAView()
    {
        ViewBench bench(1);
        const auto put = [&](const QByteArray &key) {
            bench.table.apply(Record{.key = key, .version = {++bench.clock, 1}, .value = "1"});
        };
        put("p/old");
        const core::ViewScope scope{.id = 5, .prefix = "p/"};
        const quint64 mark = bench.table.openView(scope)->mark();
        for (const char *key : {"p/a", "q", "p/b", "p/a"})
            put(key);
        QCOMPARE(bench.table.changedKeys(5, mark, scope, 2), (std::set<QByteArray>{"p/a", "p/b"}));
        QVERIFY(!bench.table.changedKeys(5, mark, scope, 1));
        table::Table restarted;
        restarted.startChanges(2, 0);
        QVERIFY(!restarted.changedKeys(5, mark, scope, 2));
    }
};

QTEST_APPLESS_MAIN(TestTableViews)
#include "tst_table_views.moc"
