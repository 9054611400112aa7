// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/widgets/text_label.h"
#include "shared/base/file_system.h"
#include "tests/gui/support/window_test.h"

#include <QAbstractButton>
#include <QApplication>
#include <QClipboard>
#include <QComboBox>
#include <QContextMenuEvent>
#include <QDialog>
#include <QFile>
#include <QLineEdit>
#include <QScrollBar>
#include <QSignalSpy>
#include <QStatusBar>
#include <QTest>
#include <QTreeWidget>

using namespace dynakv::admin;
using namespace dynakv::test;

/// Everyday jobs with keys in the real window, against three real nodes.
class AdminJobsTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void searchFindsKeysOnLaterPages();
    void largeFolderIsCountedAndDeleted();
    void selectAllIncludesKeysWithoutRows();
    void severalKeysAreCopiedAndDeleted();
    void renameKeepsExpiryAndReplacesNothing();
    void interruptedRenameCanBeRepeated();
    void newExpiryKeepsVersion();
    void renameAsksAboutUnsavedTextFirst();
    void textIsEditedAsText();
    void certificateInObjectIsEditedAsText();
    void newKeyTakesTextOrFile();
    void changesAreListedWithDifference();
    void newestChangesStayInSight();
    void paletteListsShortcutsOfDisabledCommands();
    void saveWithoutMajorityAsksAtOnce();

private:
    /// Writes the keys `log/10000`, `log/10001` and so on.
    void writeMany(int count);
    static QByteArray copied() { return QApplication::clipboard()->text().toUtf8(); }
};

void AdminJobsTest::writeMany(int count)
{
    for (int i = 0; i < count;) {
        QByteArray lines;
        do
            lines +=
                R"({"op":"put","value":1,"key":"log/)" + QByteArray::number(10'000 + i) + "\"}\n";
        while (++i < count && i % 1000 != 0);
        QCOMPARE(rest().batch(lines, "?w=all&timeout=60000", 60'000).status, 200);
    }
}

void AdminJobsTest::searchFindsKeysOnLaterPages()
{
    writeMany(10'000);
    write("user/Ada/mail", "2");
    write("mail", "3");
    connectWindow();
    m_driver->filter(QStringLiteral("*Ada*mail"));
    COMPARE_SOON(m_driver->editor().utf8(), "2");
    m_driver->filter(QStringLiteral("mail"));
    COMPARE_SOON(m_driver->editor().utf8(), "3");
    m_driver->press("searchAll");
    COMPARE_SOON(label("keyFooter"), "2 keys");
    m_driver->filter(QStringLiteral("og/"));
    VERIFY_SOON(label("keyFooter").startsWith("500 found in 500 of about"));
    const ExitResult listed =
        runClient(QStringLiteral("list --search ADA --node").split(u' ')
                      << QString::fromUtf8(m_cluster->node(2).address().toString()),
                  m_cluster->directory());
    QCOMPARE(listed.out, "user/Ada/mail\n");
    write("note", R"("Call Ada")");
    QCOMPARE(runClient(QStringLiteral("list --search-values ADA --node").split(u' ')
                           << QString::fromUtf8(m_cluster->node(2).address().toString()),
                       m_cluster->directory())
                 .out,
             "note\n");
}

void AdminJobsTest::largeFolderIsCountedAndDeleted()
{
    writeMany(10'012); // More than one request can count.
    write("z", "2");
    m_driver->press("foldersButton");
    connectWindow();
    QVERIFY(m_driver->clickInFolders("log/"));
    QTest::keyClick(&m_driver->find<QWidget>("keyTree"), Qt::Key_Delete);
    confirm(
        qPrintable(QLatin1String("Delete %1 keys under log/?").arg(QLocale().toString(10'012))));
    waitForJob();
    QCOMPARE(m_cluster->rest(0).get("/v1/keys").object()[u"keys"].toArray().size(), 1);
}

void AdminJobsTest::selectAllIncludesKeysWithoutRows()
{
    writeMany(700);
    write("a", "2");
    connectWindow();
    const auto selectAll = [this](const char *filter, const char *first) {
        m_driver->filter(QLatin1String(filter));
        VERIFY_SOON(m_driver->keys().model()->rowCount() >= 500);
        QVERIFY(m_driver->clickKey(first));
        VERIFY_SOON(m_driver->find<TextLabel>("valueKey").fullText() == QLatin1String(first));
        QTest::keyClick(&m_driver->keys(), Qt::Key_A, Qt::ControlModifier);
    };
    selectAll("og/", "log/10001"); // A search that has paused.
    VERIFY_SOON(label("keyFooter").startsWith("Not all matches"));
    selectAll("log/", "log/10002");
    QVERIFY(m_driver->scrollUntil(700));
    COMPARE_SOON(label("keyFooter"), "Selected: 700 keys under log/");
    selectAll("", "a");
    VERIFY_SOON(label("keyFooter").startsWith("Selected: everything"));
    QFile file(m_cluster->directory() + QLatin1String("/export"));
    command("Export");
    chooseFile(file.fileName());
    VERIFY_SOON(file.exists());
    QVERIFY(file.open(QIODevice::ReadOnly));
    QCOMPARE(file.readAll().count("\"key\":"), 701);
    waitForJob();
    QTest::keyClick(&m_driver->keys(), Qt::Key_Delete);
    confirm("Delete everything outside of Redis databases (701 keys)?");
    waitForJob();
    QCOMPARE(m_cluster->rest(0).get("/v1/keys").object()[u"keys"].toArray().size(), 0);
}

void AdminJobsTest::severalKeysAreCopiedAndDeleted()
{
    for (const char *key : {"a", "b", "c's"})
        write(key, "\"text\"");
    connectWindow();
    QVERIFY(m_driver->clickKey("a"));
    QVERIFY(m_driver->waitForValue("\"text\""));
    command("Copy value");
    COMPARE_SOON(copied(), "text");
    command("curl");
    QCOMPARE(copied(), "curl 'http://" + m_cluster->node(0).address().toString() + "/key/a'");
    QTableView &keys = m_driver->keys();
    const QPoint third = keys.visualRect(keys.model()->index(2, 0)).center();
    QTest::mouseClick(keys.viewport(), Qt::LeftButton, Qt::ControlModifier, third);
    QTest::keyClick(&keys, Qt::Key_C, Qt::ControlModifier);
    QCOMPARE(copied(), "a\nc's");
    command("dynakv command");
    QVERIFY(copied().endsWith(R"( -- 'c'\''s')"));
    QContextMenuEvent click(QContextMenuEvent::Mouse, third, keys.mapToGlobal(third));
    QApplication::sendEvent(keys.viewport(), &click);
    QVERIFY(QApplication::activePopupWidget());
    QTest::keyClick(QApplication::activePopupWidget(), Qt::Key_D);
    write("c's", "\"unseen\"");
    confirm("Delete 2 keys?");
    confirm("Deleted only 1 of 2 keys");
    QVERIFY(m_cluster->waitForValue("a", {}));
    QCOMPARE(rest().value("b"), "\"text\"");
    QCOMPARE(rest().value("c's"), "\"unseen\"");
}

void AdminJobsTest::renameKeepsExpiryAndReplacesNothing()
{
    write("old/a", "1");
    write("old/b", "2");
    m_driver->press("foldersButton");
    connectWindow();
    QVERIFY(m_driver->clickInFolders("old/"));
    command("expiry");
    enter("ttl", QStringLiteral("9000"));
    command("Duplicate");
    enter("newName", QStringLiteral("old/inside/"));
    VERIFY_SOON(m_driver->questionText().contains(u"outside of the folder"));
    confirm("Duplicate", 1);
    QTest::keyClick(&m_driver->find<QWidget>("keyTree"), Qt::Key_Delete);
    confirm("Delete 2 keys under old/?", 1);
    command("Rename");
    enter("newName", QStringLiteral("new"));
    waitForJob();
    QVERIFY(m_cluster->waitForValue("old/b", {}));
    QVERIFY(m_cluster->waitForValue("new/a", "1"));
    QVERIFY(m_cluster->waitForValue("new/b", "2"));
    QVERIFY(expires("new/b"));
    QVERIFY(m_driver->clickInFolders("new/"));
    QVERIFY(m_driver->clickInFolders("new/a"));
    waitForJob();
    m_driver->shortcut(Qt::Key_F2, Qt::NoModifier);
    enter("newName", QStringLiteral("new/b"));
    VERIFY_SOON(m_driver->questionText().contains(u"already exists"));
    confirm("Rename", 1);
    command("Duplicate");
    enter("newName", QStringLiteral("copy"));
    QVERIFY(m_cluster->waitForValue("copy", "1"));
    waitForJob();
    QCOMPARE(rest().value("new/a"), "1");
    QCOMPARE(rest().value("new/b"), "2");
}

void AdminJobsTest::newExpiryKeepsVersion()
{
    write("a", "1");
    const QByteArray version = rest().get("/key/a").headers["etag"];
    connectWindow();
    QVERIFY(m_driver->clickKey("a"));
    command("expiry");
    enter("ttl", QStringLiteral("2 weeks")); // Not valid, so the question stays open.
    enter("ttl", QStringLiteral("2h"));
    waitForJob();
    QVERIFY(expires("a"));
    QCOMPARE(rest().get("/key/a?r=all").headers["etag"], version);
    command("expiry");
    enter("ttl", QStringLiteral("never"));
    waitForJob();
    QVERIFY(!expires("a"));
}

void AdminJobsTest::renameAsksAboutUnsavedTextFirst()
{
    write("a", "1");
    connectWindow();
    QVERIFY(m_driver->clickKey("a"));
    QVERIFY(m_driver->waitForValue("1"));
    m_driver->type(QStringLiteral("2"));
    command("Rename");
    confirm("Save the changes?");
    VERIFY_SOON(m_driver->window().findChild<QLineEdit *>(QStringLiteral("newName")));
    QVERIFY(m_cluster->waitForValue("a", "2"));
    enter("newName", QStringLiteral("b"));
    waitForJob();
    QVERIFY(m_cluster->waitForValue("b", "2"));
}

void AdminJobsTest::textIsEditedAsText()
{
    write("string", R"("a\n\"b\"")");
    QCOMPARE(rest().put("/key/conf?raw&w=all", "a {\r\n}\r\n").status, 200);
    QCOMPARE(rest().put("/key/mixed?raw&w=all", "a\r\nb\n").status, 200);
    connectWindow();
    QVERIFY(m_driver->open("mixed"));
    QVERIFY(m_driver->notice().contains(u"read only"));
    QVERIFY(m_driver->open("string"));
    QCOMPARE(m_driver->editor().utf8(), "a\n\"b\"");
    QTest::keyClick(&m_driver->editor(), 'x');
    write("string", R"("a\n\"b\"\nc")");
    m_driver->shortcut(Qt::Key_S);
    QVERIFY(m_cluster->waitForValue("string", R"("xa\n\"b\"\nc")"));
    VERIFY_SOON(!m_driver->window().isWindowModified());
    QVERIFY(m_driver->open("conf"));
    QTest::keyClick(&m_driver->editor(), Qt::Key_Return);
    m_driver->shortcut(Qt::Key_S);
    COMPARE_SOON(rest().get("/key/conf?raw").body, "\r\na {\r\n}\r\n");
}

void AdminJobsTest::certificateInObjectIsEditedAsText()
{
    const QByteArray chain = QByteArray(64, 'A').append("\\n").repeated(200); // 13 KB.
    write("tls", "{\"näme\":\"x\",\n\"cert\":\"" + chain + "\"}");
    connectWindow();
    QVERIFY(m_driver->open("tls"));
    const auto insert = [this](const QByteArray &before, Qt::Key key) {
        waitForJob();
        m_driver->shortcut(Qt::Key_E);
        auto &text = m_driver->find<ValueEditor>("stringEditor");
        QCOMPARE(text.utf8(), before);
        QTest::keyClick(&text, key);
        confirm("string");
    };
    insert("x", Qt::Key_QuoteDbl);
    m_driver->editor().moveCursor(QTextCursor::End);
    insert(QByteArray(chain).replace("\\n", "\n"), Qt::Key_Return);
    m_driver->shortcut(Qt::Key_S);
    QVERIFY(m_cluster->waitForValue("tls", "{\"näme\":\"\\\"x\",\n\"cert\":\"\\n" + chain + "\"}"));
}

void AdminJobsTest::newKeyTakesTextOrFile()
{
    connectWindow();
    m_driver->press("newKeyButton");
    QTest::keyClick(&m_driver->find<QComboBox>("newKeyKind"), Qt::Key_Down);
    QTest::keyClicks(&m_driver->find<QWidget>("newKeyValue"), QStringLiteral("{ no JSON"));
    enter("newKeyName", QStringLiteral("text"));
    QVERIFY(m_cluster->waitForValue("text", "\"{ no JSON\""));
    waitForJob();
    QFile file(m_cluster->directory() + QLatin1String("/picture.png"));
    QVERIFY(m_driver->window().grab({0, 0, 4, 4}).save(file.fileName()));
    m_driver->press("newKeyButton");
    QTest::keyClick(&m_driver->find<QComboBox>("newKeyKind"), Qt::Key_End);
    chooseFile(file.fileName());
    m_driver->find<QLineEdit>("newKeyName").setText(QStringLiteral("file"));
    m_driver->press("newKeyCreate");
    COMPARE_SOON(rest().get("/key/file?raw").headers["content-type"], "image/png");
    QVERIFY(file.open(QIODevice::ReadOnly));
    QCOMPARE(rest().get("/key/file?raw").body, file.readAll());
}

void AdminJobsTest::changesAreListedWithDifference()
{
    write("p/0", '"' + QByteArray(600'000, 'x') + '"'); // It fills the first page of values.
    write("p/a", "[1,2]");
    connectWindow();
    m_driver->shortcut(Qt::Key_3);
    enter("changePrefix", QStringLiteral("p/"));
    VERIFY_SOON(label("changeState").startsWith("Following"));
    write("other", "1");
    write("p/a", "[1,3]");
    auto &list = m_driver->find<QTreeWidget>("changeList");
    COMPARE_SOON(list.topLevelItemCount(), 1);
    QCOMPARE(m_driver->find<ValueEditor>("changeDifference").utf8(),
             "  [\n    1,\n-   2\n+   3\n  ]");
    command("Pause");
    write("p/b", "1");
    COMPARE_SOON(m_driver->find<QAbstractButton>("changePause").text(), u"&Resume (new changes)");
    QCOMPARE(list.topLevelItemCount(), 1);
    m_driver->press("changePause");
    m_driver->shortcut(Qt::Key_3); // Makes the window active again.
    enter("changeFilter", QStringLiteral("B"));
    COMPARE_SOON(list.topLevelItemCount(), 2);
    QVERIFY(!list.topLevelItem(0)->isHidden() && list.topLevelItem(1)->isHidden());
    m_driver->press("changePause");
    command("Disconnect");
    QVERIFY(m_driver->find<QLineEdit>("changePrefix").text().isEmpty());
    QVERIFY(m_driver->find<QLineEdit>("changeFilter").text().isEmpty());
    QVERIFY(!m_driver->find<QAbstractButton>("changePause").isChecked());
}

void AdminJobsTest::newestChangesStayInSight()
{
    connectWindow();
    m_driver->shortcut(Qt::Key_3);
    VERIFY_SOON(label("changeState").startsWith("Following"));
    auto &list = m_driver->find<QTreeWidget>("changeList");
    write("first", "1");
    COMPARE_SOON(list.topLevelItemCount(), 1);
    writeMany(600);
    write("last", "1");
    COMPARE_SOON(list.topLevelItem(0)->text(0), QStringLiteral("last"));
    QCOMPARE(list.verticalScrollBar()->value(), 0);
}

void AdminJobsTest::paletteListsShortcutsOfDisabledCommands()
{
    m_driver->shortcut(Qt::Key_K);
    const auto &list = m_driver->find<QTreeWidget>("commands");
    QVERIFY(!list.topLevelItem(0)->isDisabled());
    enter("command", QStringLiteral("new key"));
    QVERIFY(list.isVisible() && list.topLevelItem(0)->isDisabled());
    QCOMPARE(list.topLevelItem(0)->text(1),
             QKeySequence(QKeySequence::New).toString(QKeySequence::NativeText));
}

void AdminJobsTest::saveWithoutMajorityAsksAtOnce()
{
    write("a", "1");
    connectWindow();
    QVERIFY(m_driver->open("a"));
    for (const int node : {1, 2}) {
        m_cluster->node(node).killHard();
        COMPARE_SOON(m_driver->memberState(m_cluster->node(node).address()), "down");
    }
    const QSignalSpy messages(m_driver->window().statusBar(), &QStatusBar::messageChanged);
    m_driver->type(QStringLiteral("2"));
    m_driver->shortcut(Qt::Key_S);
    confirm("too few nodes");
    QVERIFY(m_cluster->waitForValue("a", "2"));
    VERIFY_SOON(!messages.isEmpty());
    QCOMPARE(messages[0][0].toByteArray(), "Saved “a”"); // It has not tried again before.
}

void AdminJobsTest::interruptedRenameCanBeRepeated()
{
    for (const char *key : {"old/a", "old/b", "new/a"})
        write(key, "1");
    QCOMPARE(rest().put("/key/new/b?ttl=9000&w=all", R"({"value":1})").status, 200); // No copy.
    m_driver->press("foldersButton");
    connectWindow();
    QVERIFY(m_driver->clickInFolders("old/"));
    command("Rename");
    enter("newName", QStringLiteral("new"));
    QVERIFY(m_cluster->waitForValue("old/a", {}));
    confirm("Renamed only 1 of 2 keys");
    QCOMPARE(rest().value("old/b"), "1");
}

QTEST_MAIN(AdminJobsTest)
#include "tst_admin_jobs.moc"
