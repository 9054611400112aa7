// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/key_rows.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/widgets/banner.h"
#include "tests/gui/support/window_test.h"

#include <QAbstractButton>
#include <QAbstractItemModelTester>
#include <QHeaderView>
#include <QJsonArray>
#include <QMenu>
#include <QMenuBar>
#include <QTreeWidget>

using namespace dynakv::admin;
using namespace dynakv::test;

/// Searching, sorting and clicking in the list of keys of the real window, against real nodes.
class FindingTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void valuesAreSearched();
    void folderIsSummedUpAndSortedByEachColumn();
    void columnKeepsTheWidthThatTheUserChose();
    void keyColumnStaysInNarrowWindow();
    void keyMenuIgnoresValueBehindFolder();
    void emptySearchNamesDeletedKey();
    void partialOutageListsReachableKeys();
    void repeatedWritesShareARow();
    void clickedSwitchIsWrittenOnlyBySave();
    void clickedExpiryOpensPopover();

private:
    static QByteArray keysIn(const QAbstractItemView &view)
    {
        QByteArrayList keys;
        for (int row = 0; row < view.model()->rowCount(); ++row)
            keys += view.model()->index(row, 0).data(KeyRows::KeyRole).toByteArray();
        return keys.join(' ');
    }
    void clickCell(int column, int x)
    {
        QTableView &table = m_driver->keys();
        const QRect cell = table.visualRect(table.model()->index(0, column));
        QTest::mouseClick(table.viewport(), Qt::LeftButton, {},
                          {cell.left() + x, cell.center().y()});
    }
};

void FindingTest::valuesAreSearched()
{
    write("app", R"({"host":"DB.example.org"})");
    write("db.example", "1");
    write("worker", R"("connect to db.example.org")");
    connectWindow();
    m_driver->filter(QStringLiteral("db.example"));
    COMPARE_SOON(keysIn(m_driver->keys()), "db.example");
    m_driver->press("searchValues");
    COMPARE_SOON(keysIn(m_driver->keys()), "app worker");
    write("worker", "1");
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    COMPARE_SOON(keysIn(m_driver->keys()), "app");
}

void FindingTest::folderIsSummedUpAndSortedByEachColumn()
{
    write("other/a", "1");
    QVERIFY(rest().putValue("p/b?ttl=9000&w=all", "1000"));
    write("p/a", "20");
    QVERIFY(rest().putValue("p/c?ttl=600&w=all", "3.000000"));
    m_driver->press("foldersButton");
    connectWindow();
    QVERIFY(m_driver->clickInFolders("p/"));
    COMPARE_SOON(label("folderFacts"), "3 keys  ·  23 B");
    QCOMPARE(m_driver->find<QTreeWidget>("largestKeys").topLevelItem(0)->text(0), u"c");

    auto &sorted = m_driver->find<QTableView>("sortedTable");
    const QAbstractItemModelTester tester(sorted.model());
    QHeaderView &header = *m_driver->find<QTreeView>("keyTree").header();
    QTest::mouseClick(header.viewport(), Qt::LeftButton, {}, {20, header.height() / 2});
    COMPARE_SOON(keysIn(sorted), "p/c p/b p/a");
    for (const auto &[column, keys] : {std::pair("Value", "p/c p/a p/b"),
                                       {"Size", "p/c p/b p/a"},
                                       {"Changed", "p/c p/a p/b"},
                                       {"Changed", "p/b p/a p/c"},
                                       {"Expires", "p/c p/b p/a"}}) {
        command(QByteArray("Sort by: " + QByteArray(column)).constData());
        COMPARE_SOON(keysIn(sorted), keys);
    }
    QTest::keyClick(&sorted, Qt::Key_Home);
    QVERIFY(m_driver->waitForValue("3.000000"));
    VERIFY_SOON(m_driver->editor().isVisible());
    m_driver->press("endSort");
    VERIFY_SOON(m_driver->find<QWidget>("keyTree").isVisible());
}

void FindingTest::columnKeepsTheWidthThatTheUserChose()
{
    write("a", "1");
    connectWindow();
    QVERIFY(m_driver->waitForKeys(1));
    m_driver->window().resize(1280, 700);
    VERIFY_SOON(!m_driver->keys().isColumnHidden(KeyRows::UpdatedColumn));
    QHeaderView &header = *m_driver->keys().horizontalHeader();
    const int before = header.sectionSize(KeyRows::KeyColumn);
    QTest::mousePress(header.viewport(), Qt::LeftButton, {}, {before - 1, 5});
    const QPointF to(before - 41, 5);
    QMouseEvent move(QEvent::MouseMove, to, header.mapToGlobal(to), Qt::NoButton, Qt::LeftButton,
                     {});
    QCoreApplication::sendEvent(header.viewport(), &move);
    QTest::mouseRelease(header.viewport(), Qt::LeftButton, {}, {before - 41, 5});
    write("b", "1");
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    QVERIFY(m_driver->waitForKeys(2));
    QCOMPARE(header.sectionSize(KeyRows::KeyColumn), before - 40);
}

void FindingTest::keyColumnStaysInNarrowWindow()
{
    write("a", "1");
    connectWindow();
    m_driver->window().resize(1024, 640);
    QVERIFY(m_driver->waitForKeys(1));
    QTableView &table = m_driver->keys();
    VERIFY_SOON(!table.isColumnHidden(KeyRows::ValueColumn) &&
                table.isColumnHidden(KeyRows::UpdatedColumn));
    for (int keys = 2; keys < 9; ++keys) {
        write(QByteArray::number(keys), "1");
        m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
        QVERIFY(m_driver->waitForKeys(keys));
        QVERIFY(table.columnWidth(KeyRows::KeyColumn) > table.width() / 2);
    }
}

void FindingTest::keyMenuIgnoresValueBehindFolder()
{
    write("a", "1");
    write("p/b", "1");
    m_driver->press("foldersButton");
    connectWindow();
    const QList<QAction *> actions = m_driver->window().menuBar()->actions()[1]->menu()->actions();
    QCOMPARE(actions.last()->text(), u"D&elete key…");
    QVERIFY(m_driver->clickInFolders("a"));
    VERIFY_SOON(actions.last()->isEnabled());
    QVERIFY(m_driver->clickInFolders("p/"));
    VERIFY_SOON(!actions.last()->isEnabled());
    QVERIFY(m_driver->clickInFolders("a"));
    VERIFY_SOON(actions.last()->isEnabled() && m_driver->editor().isVisible());
}

void FindingTest::emptySearchNamesDeletedKey()
{
    QCOMPARE(rest().begin("POST", "/v1/admin/history?prefix=flags/&keep=10").finish().status, 200);
    write("flags/sale", "true");
    QCOMPARE(rest().del("/key/flags/sale?w=all").status, 200);
    connectWindow();
    m_driver->filter(QStringLiteral("Sale"));
    auto &action = *m_driver->find<QWidget>("keyPanel")
                        .findChild<QAbstractButton *>(QStringLiteral("emptyAction"));
    COMPARE_SOON(action.text(), u"Show its history");
    action.click();
    VERIFY_SOON(m_driver->find<QWidget>("historyRestore").isEnabled());
    m_driver->press("historyRestore");
    confirm("flags/sale");
    QVERIFY(m_cluster->waitForValue("flags/sale", "true"));
}

void FindingTest::partialOutageListsReachableKeys()
{
    constexpr int keys = 200;
    QVERIFY(m_cluster->add().start({m_cluster->node(0).address().toString()}));
    QByteArray lines;
    for (int i = 0; i < keys; ++i)
        lines += R"({"op":"put","value":1,"key":"k)" + QByteArray::number(i) + "\"}\n";
    connectWindow();
    const Session &session = m_driver->window().session();
    VERIFY_SOON(session.status().isSpread() && session.status().placement.moving == 0 &&
                session.status().self().partitions < 256);
    QCOMPARE(rest().batch(lines, "?w=all").status, 200);
    // On nodes that have only some keys, a search in values needs the pages of other members.
    QCOMPARE(rest().get("/v1/keys?value_search=1&search=k19").object()[u"keys"].toArray().size(),
             11);
    for (const int node : {1, 2, 3})
        m_cluster->node(node).killHard();
    const auto &notice = m_driver->find<Banner>("banner");
    VERIFY_SOON(notice.isVisible() && notice.text().contains(u"of the keys are missing"));
    QCOMPARE(
        std::ranges::count_if(m_driver->window().findChildren<Banner *>(), &QWidget::isVisible), 1);
    COMPARE_SOON(m_driver->keys().model()->rowCount(), session.status().self().keys.value_or(0));
    QVERIFY(m_driver->keys().isVisible() && m_driver->keys().model()->rowCount() < keys);
    QCOMPARE(m_cluster->rest(0).get("/v1/keys").status, 503); // A program must ask for a part.
    QVERIFY(m_cluster->node(1).restart() && m_cluster->node(2).restart());
    QVERIFY(m_driver->waitForKeys(keys));
    VERIFY_SOON(!notice.isVisible() || !notice.text().contains(u"are missing"));
}

void FindingTest::repeatedWritesShareARow()
{
    connectWindow();
    m_driver->shortcut(Qt::Key_3);
    VERIFY_SOON(label("changeState").startsWith("Following"));
    auto &list = m_driver->find<QTreeWidget>("changeList");
    const auto rows = [&list] {
        QByteArrayList all;
        for (int i = 0; const QTreeWidgetItem *row = list.topLevelItem(i); ++i)
            all += (row->text(0) + u' ' + row->text(1)).toUtf8();
        return all.join(',');
    };
    write("counter", "1");
    write("flag", "true");
    COMPARE_SOON(rows(), "flag Written,counter Written");
    write("counter", "2");
    COMPARE_SOON(rows(), "counter Written 2 times,flag Written");
    QCOMPARE(rest().del("/key/counter?w=all").status, 200);
    VERIFY_SOON(rows().startsWith("counter Deleted"));
    write("counter", "3");
    COMPARE_SOON(rows(), "counter Written,counter Deleted,counter Written 2 times,flag Written");
}

void FindingTest::clickedSwitchIsWrittenOnlyBySave()
{
    write("flag", "true");
    connectWindow();
    COMPARE_SOON(m_driver->keys().model()->index(0, 0).data(KeyRows::IconRole).toByteArray(),
                 "type-true");
    clickCell(KeyRows::KeyColumn, 12);
    QVERIFY(m_driver->waitForValue("false"));
    QCOMPARE(rest().value("flag?r=all"), "true");
    m_driver->press("flagButton");
    QVERIFY(!m_driver->window().isWindowModified());
    m_driver->press("flagButton");
    m_driver->press("saveButton");
    QVERIFY(m_cluster->waitForValue("flag", "false"));

    m_driver->keys().setFocus();
    QTest::keyClick(&m_driver->keys(), Qt::Key_Return);
    VERIFY_SOON(m_driver->editor().hasFocus());
}

void FindingTest::clickedExpiryOpensPopover()
{
    QCOMPARE(rest().put("/key/a?raw&ttl=9000&w=all", "\xff").status, 200);
    connectWindow();
    QVERIFY(m_driver->waitForKeys(1));
    m_driver->window().resize(1280, 700);
    VERIFY_SOON(!m_driver->keys().isColumnHidden(KeyRows::ExpiresColumn));
    const auto &button = m_driver->find<QAbstractButton>("expiryButton");
    clickCell(KeyRows::ExpiresColumn, 20);
    VERIFY_SOON(m_driver->window().findChild<QWidget *>(QStringLiteral("expiryPopover")));
    QVERIFY(expires("a"));
    m_driver->press("expiryRemove");
    COMPARE_SOON(button.text(), u"No expiry");
    QVERIFY(!expires("a"));
    QCOMPARE(rest().get("/key/a?raw").body, "\xff");
    VERIFY_SOON(m_driver->find<QWidget>("undoButton").isVisible());
    m_driver->press("undoButton");
    VERIFY_SOON(expires("a"));
}

QTEST_MAIN(FindingTest)
#include "tst_finding.moc"
