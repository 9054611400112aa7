// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/browser_page.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/tables/collection_table.h"
#include "admin-gui/values/tables/length_chart.h"
#include "admin-gui/widgets/chart.h"
#include "tests/gui/support/redis_window_test.h"

#include <QAction>
#include <QLineEdit>
#include <QScrollBar>
#include <QTreeWidget>

using namespace dynakv;
using namespace dynakv::admin;
using namespace dynakv::test;

/// What the tables offer for queues and for large collections.
class QueueTablesTest final : public RedisWindowTest
{
    Q_OBJECT
    QTableView &table() { return m_driver->find<QTableView>("collectionRows"); }
    void trigger(const char *action)
    {
        m_driver->window().findChild<QAction *>(QLatin1String(action))->trigger();
    }
    UndoStack &steps() { return m_driver->window().findChild<BrowserPage *>()->undoStack(); }
    QString rowText(int row)
    {
        QString text;
        for (int column = 0; column < table().model()->columnCount(); ++column)
            text += table().model()->index(row, column).data().toString() + u'|';
        return text;
    }

private Q_SLOTS:
    void init()
    {
        DaemonsWindowTest::init();
        // Streams and large collections need the newest feature level.
        VERIFY_SOON(redis("XADD ready * a 1", 1).startsWith('"'));
    }

    void largeListIsReadAndSearchedOnTheNodes()
    {
        constexpr int kRows = 40'000;
        for (int first = 0; first < kRows; first += 10'000) {
            QByteArray command = "RPUSH jobs";
            for (int i = first; i < first + 10'000; ++i)
                command += " job-" + QByteArray::number(i) + '-' + QByteArray(40, 'x');
            QCOMPARE(redis(command), QByteArray::number(first + 10'000));
        }
        showKey("redis/0/jobs");
        VERIFY_SOON(cells("collectionRows").contains(u"job-0-"));
        QCOMPARE(table().model()->rowCount(), kRows);
        QVERIFY(!rowText(kRows - 1).contains(u"job-"));
        table().scrollToBottom();
        VERIFY_SOON(rowText(kRows - 1).contains(u"job-39999-"));
        m_driver->find<QLineEdit>("rowFilter").setText(QStringLiteral("JOB-25000-"));
        VERIFY_SOON(table().model()->rowCount() == 1 && rowText(0).contains(u"job-25000-"));
        table().setFocus();
        table().selectRow(0);
        QTest::keyClick(&table(), Qt::Key_Delete);
        confirm("Delete this row?");
        COMPARE_SOON(redis("LLEN jobs"), "39999");
        VERIFY_SOON(steps().canUndo());
        steps().undo();
        VERIFY_SOON(redis("LINDEX jobs 25000").contains("job-25000-"));

        const QByteArray mark =
            rest().get("/v1/rows/redis/0/jobs?limit=10").object()[u"mark"].toString().toUtf8();
        redis("LPUSH jobs new");
        redis("LPOP jobs 4");
        QVERIFY(rest()
                    .get("/v1/rows/redis/0/jobs?limit=1&from=10&mark=" + mark)
                    .body.contains("job-10-"));
        redis("LPUSH jobs a b c");
        m_driver->filter(QStringLiteral("jobs"));
        VERIFY_SOON(
            cells("keyTable").contains(QLocale().toString(kRows) + QLatin1String(" elements")));
    }

    void failedJobIsMovedAndComesBack()
    {
        QCOMPARE(redis("RPUSH failed {\"id\":1} {\"id\":2}"), "2");
        QCOMPARE(redis("RPUSH waiting old"), "1");
        showKey("redis/0/failed");
        VERIFY_SOON(cells("collectionRows").contains(u"\"id\":2"));
        table().selectRow(1);
        VERIFY_SOON(m_driver->window()
                        .findChild<CollectionTable *>()
                        ->findChild<ValueEditor *>()
                        ->toPlainText()
                        .contains(u"  \"id\": 2\n"));
        trigger("moveRow");
        QCOMPARE(m_driver->questionTitle(), u"Move this row");
        enter("moveTarget", QStringLiteral("waiting"));
        const QByteArray moved = "[\"{\\\"id\\\":2}\",\"old\"]";
        COMPARE_SOON(redis("LRANGE waiting 0 -1"), moved);
        QCOMPARE(redis("LLEN failed"), "1");
        redis("HSET no-list a 1");
        COMPARE_SOON(table().model()->rowCount(), 1);
        table().selectRow(0);
        trigger("moveRow");
        QCOMPARE(m_driver->questionTitle(), u"Move this row");
        enter("moveTarget", QStringLiteral("no-list"));
        COMPARE_SOON(m_driver->questionTitle(), u"The move of the row has failed");
        QVERIFY(m_driver->answer(0));
        VERIFY_SOON(steps().canUndo());
        steps().undo();
        COMPARE_SOON(redis("LRANGE failed 0 -1"), "[\"{\\\"id\\\":1}\",\"{\\\"id\\\":2}\"]");
        QCOMPARE(redis("LLEN waiting"), "1");
        VERIFY_SOON(steps().canRedo());
        steps().redo();
        COMPARE_SOON(redis("LRANGE waiting 0 -1"), moved);
    }

    void movingTableIsPausedAndCharted()
    {
        QCOMPARE(redis("RPUSH jobs a b c d"), "4");
        showKey("redis/0/jobs");
        VERIFY_SOON(cells("collectionRows").contains(u"|d"));
        const auto &chart = m_driver->find<Chart>("lengthChart");
        VERIFY_SOON(chart.text().startsWith(u"Length: 4"));
        trigger("pauseRows");
        QCOMPARE(redis("LPOP jobs"), "\"a\"");
        VERIFY_SOON(chart.isVisible() && chart.text().startsWith(u"Length: 3"));
        QCOMPARE(table().model()->rowCount(), 4);
        trigger("pauseRows");
        COMPARE_SOON(table().model()->rowCount(), 3);
        QCOMPARE(drainSecondsOf({{10'000, 30}, {0, 20}}), 20);
        QVERIFY(!drainSecondsOf({{10'000, 20}, {0, 30}}));
    }

    void streamShowsEntriesGroupsAndDates()
    {
        for (const char *id : {"1750000000000-0", "1750000000000-1", "1750000000000-2"})
            redis("XADD log " + QByteArray(id) + " to ada");
        redis("XGROUP CREATE log billing 0");
        redis("XREADGROUP GROUP billing worker COUNT 1 STREAMS log >");
        showKey("redis/0/log");
        VERIFY_SOON(cells("collectionRows").contains(u"1750000000000-2") &&
                    cells("collectionRows").contains(u"ada"));
        COMPARE_SOON(cells("streamGroups"), u"billing|1|1|2");
        auto &groups = m_driver->find<QTreeWidget>("streamGroups");
        groups.setCurrentItem(groups.topLevelItem(0));
        VERIFY_SOON(cells("pendingEntries").startsWith(u"1750000000000-0|worker|"));
        trigger("showDates");
        QVERIFY(cells("collectionRows").contains(u"2025"));
        VERIFY_SOON(cells("keyTable").contains(u"3 entries"));
    }
};

QTEST_MAIN(QueueTablesTest)
#include "tst_queue_tables.moc"
