// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/key_rows.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/widgets/pill.h"
#include "shared/base/file_system.h"
#include "tests/gui/support/window_test.h"

#include <QComboBox>
#include <QDialog>
#include <QPushButton>
#include <QStatusBar>
#include <QTreeWidget>

using namespace dynakv;
using namespace dynakv::admin;
using namespace dynakv::test;

/// What the lists of the real window show of the values of real nodes.
class ValuesAtAGlanceTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void listShowsTypeAndStartOfValues();
    void changeIsColouredOpenedAndRestored();
    void restoreShowsWhereLongValuesDiffer();
    void separatorIsFoundWhenKeysArrive();
    void tokenWithTwoPrefixesHasARoot();
    void bannerMovesNoRow();
};

void ValuesAtAGlanceTest::listShowsTypeAndStartOfValues()
{
    write("a", "true");
    write("b", "{\"n\":\n  1}");
    write("c", "\"x: 1\\ny: 2\"");
    write("d", '"' + QByteArray(300 << 10, 'x') + '"');
    QCOMPARE(rest().put("/key/e?raw&w=all", "\xff").status, 200);
    connectWindow();
    m_driver->window().resize(1280, 800);
    const auto rows = [this] {
        QByteArrayList all;
        const QAbstractItemModel &model = *m_driver->keys().model();
        for (int row = 0; row < model.rowCount(); ++row)
            all += model.index(row, 0).data(KeyRows::IconRole).toByteArray() + ' ' +
                   model.index(row, KeyRows::ValueColumn).data().toString().toUtf8().left(9);
        return all.join('|');
    };
    COMPARE_SOON(rows(), "type-true true|format {\"n\": 1}|text x: 1 y: 2|type-unknown 300.0 "
                         "KiB|type-binary 1 B, appl");
    VERIFY_SOON(!m_driver->keys().isColumnHidden(KeyRows::ValueColumn));
    write("a", "false");
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    VERIFY_SOON(rows().startsWith("type-false false|"));
}

void ValuesAtAGlanceTest::restoreShowsWhereLongValuesDiffer()
{
    const QByteArray start = '"' + QByteArray(300, 'x');
    write("long", start + "old\"");
    connectWindow();
    m_driver->shortcut(Qt::Key_3);
    VERIFY_SOON(label("changeState").startsWith("Following"));
    write("long", start + "new\"");
    auto &list = m_driver->find<QTreeWidget>("changeList");
    VERIFY_SOON(list.topLevelItemCount() > 0);
    QTest::keyClick(&list, Qt::Key_Home);
    m_driver->press("changeRestoreBefore");
    VERIFY_SOON(!m_driver->questionText().isEmpty());
    const QByteArray difference = m_driver->find<ValueEditor>("restoreDifference").utf8();
    QVERIFY(difference.contains("xnew") && difference.contains("xold"));
    confirm("Restore");
    QVERIFY(m_cluster->waitForValue("long", start + "old\""));
}

void ValuesAtAGlanceTest::changeIsColouredOpenedAndRestored()
{
    write("flag", "true");
    QVERIFY(rest().putValue("old-lock?ttl=600&w=all", "1"));
    connectWindow();
    m_driver->shortcut(Qt::Key_3);
    VERIFY_SOON(label("changeState").startsWith("Following"));
    QVERIFY(rest().putValue("lock?ttl=600&w=all", "1"));
    for (const QByteArray key : {"lock", "old-lock", "lock"})
        QCOMPARE(rest().begin("PATCH", "/key/" + key + "?ttl=600&w=all").finish().status, 200);
    write("flag", "false");
    auto &list = m_driver->find<QTreeWidget>("changeList");
    VERIFY_SOON(list.topLevelItemCount() > 0 && list.topLevelItem(0)->text(0) == u"flag");
    QCOMPARE(list.topLevelItemCount(), 2);
    QTest::keyClick(&list, Qt::Key_Home);
    const auto tints = m_driver->find<ValueEditor>("changeDifference").extraSelections();
    QCOMPARE(tints.size(), 2);
    QCOMPARE(tints[0].format.background().color(), tokens().badTint);
    QCOMPARE(tints[1].format.background().color(), tokens().goodTint);

    // A write during the question is not replaced.
    m_driver->press("changeRestoreBefore");
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QCOMPARE(m_driver->find<ValueEditor>("restoreDifference").utf8(), "- false\n+ true");
    write("flag", "3");
    confirm("Restore");
    VERIFY_SOON(m_driver->window().statusBar()->currentMessage().contains(u"was not restored"));
    QCOMPARE(rest().value("flag?r=all"), "3");
    m_driver->press("changeRestore");
    confirm("Restore");
    QVERIFY(m_cluster->waitForValue("flag", "false"));

    QTest::keyClick(&list, Qt::Key_End);
    QTest::keyClick(&list, Qt::Key_Return);
    VERIFY_SOON(m_driver->editor().isVisible() && label("valueKey") == "lock");
}

void ValuesAtAGlanceTest::separatorIsFoundWhenKeysArrive()
{
    m_driver->press("foldersButton");
    connectWindow();
    VERIFY_SOON(label("keyFooter").startsWith("0 keys"));
    write("config/a", "1");
    write("config/b", "1");
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    COMPARE_SOON(m_driver->find<QComboBox>("folderDelimiter").currentText(), u"/");
    QVERIFY(m_driver->clickInFolders("config/"));
}

void ValuesAtAGlanceTest::tokenWithTwoPrefixesHasARoot()
{
    m_cluster = std::make_unique<Cluster>(1);
    m_cluster->node(0).protect();
    QVERIFY(m_cluster->start());
    for (const char *key :
         {"app/a/1", "app/b/1", "app/c/1", "config/1", "config/2", "flags/1", "other/1"})
        QVERIFY(m_cluster->rest(0).putValue(key, "1"));
    const QString secret = m_cluster->directory() + QLatin1String("/own.secret");
    const QString token = m_cluster->directory() + QLatin1String("/two.access");
    QVERIFY(base::writeFile(base::realFileSystem(), secret, kTestSecret));
    m_driver->window().setAccessFile(secret);
    connectWindow();
    QCOMPARE(m_driver->find<Pill>("accessPill").text(), u"Secret");
    command("Tokens");
    m_driver->press("tokenCreate");
    enter("tokenRead", QStringLiteral("config/, flags/,app/a/ , app/c/"));
    chooseFile(token);
    VERIFY_SOON(QFile::exists(token));
    m_driver->window().findChild<QDialog *>()->close();
    command("Disconnect");

    m_driver->window().setAccessFile(token);
    connectWindow();
    QCOMPARE(m_driver->find<Pill>("accessPill").text(), u"Token");
    QVERIFY(m_driver->waitForKeys(5));
    m_driver->press("foldersButton");
    for (const char *name : {"flags/", "flags/1", "config/", "config/2", "app/", "app/c/"})
        QVERIFY2(m_driver->clickInFolders(name), name);
    QCOMPARE(m_driver->find<QTreeView>("keyTree").model()->rowCount(), 3);

    // Each size of a page gives each key once.
    for (int limit = 1; limit < 5; ++limit) {
        QByteArrayList keys;
        client::ListQuery query{.limit = limit};
        do {
            std::optional<base::api::KeyPage> page;
            m_driver->window().session().fetchKeys(
                query, this, [&page](const auto &answer) { page = answer.value; });
            VERIFY_SOON(page);
            QCOMPARE_LE(std::ssize(page->keys), limit);
            for (const auto &entry : page->keys)
                keys += entry.key;
            query.after = page->next;
        } while (!query.after.isEmpty());
        QCOMPARE(keys.join(' '), "app/a/1 app/c/1 config/1 config/2 flags/1");
    }
    command("Disconnect");
    const auto saved =
        m_driver->window().findChildren<QPushButton *>(QStringLiteral("savedConnection"));
    QVERIFY(saved.at(0)->text().endsWith(u"token “two” for app/a/*, app/c/*, config/*, flags/*"));
    QVERIFY(saved.at(1)->text().endsWith(u"secret"));
}

void ValuesAtAGlanceTest::bannerMovesNoRow()
{
    write("a", "1");
    connectWindow();
    QVERIFY(m_driver->waitForKeys(1));
    const auto place = [this] {
        return m_driver->keys().viewport()->mapTo(&m_driver->window(), QPoint());
    };
    VERIFY_SOON(m_driver->keys().isVisible());
    m_cluster->node(0).killHard();
    VERIFY_SOON(!m_driver->banner().isEmpty());
    QCoreApplication::sendPostedEvents();
    const QPoint withBanner = place();
    QTest::mouseClick(
        m_driver->find<QWidget>("banner").findChild<QWidget *>(QStringLiteral("bannerClose")),
        Qt::LeftButton);
    QCoreApplication::sendPostedEvents();
    QVERIFY(m_driver->banner().isEmpty());
    QCOMPARE(place(), withBanner);
}

QTEST_MAIN(ValuesAtAGlanceTest)
#include "tst_values_at_a_glance.moc"
