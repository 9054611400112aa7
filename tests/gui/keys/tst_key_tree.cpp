// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/folder_model.h"
#include "admin-gui/keys/key_model.h"
#include "tests/gui/support/window_test.h"

#include <QAbstractButton>
#include <QAccessible>
#include <QApplication>
#include <QClipboard>
#include <QComboBox>
#include <QContextMenuEvent>
#include <QLabel>
#include <QLineEdit>
#include <QMenu>
#include <QTableView>
#include <QTest>
#include <QTreeView>
#include <QWheelEvent>

using namespace dynakv::admin;
using namespace dynakv::test;

/// The tree of folders and keys in the real window.
class KeyTreeTest final : public WindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void init();

    void clickOpensAndClosesFolder();
    void keyboardOpensFoldersAndKeys();
    void keyboardReachesSecondPage();
    void screenReaderReadsFolderNamesAndCounts();
    void mouseWheelDoesNotChangeDelimiter();
    void tabMovesFromFilterToDelimiter();
    void refreshKeepsOpenFoldersAndKey();
    void refreshKeepsScrollPosition();
    void typingHighlightsMatchingFolder();
    void enterInFilterOpensTypedKey();
    void keyboardGoesFromValueToFilterAndKeys();
    void newKeyIsShownInItsFolder();
    void switchToFoldersShowsOpenKey();
    void folderCanBeShownAsList();
    void fullFolderLinksToList();
    void folderPrefixCanBeCopied();
    void viewAndDelimiterAreRestored();

private:
    QTreeView &tree() { return m_driver->find<QTreeView>("keyTree"); }
    /// Returns the key of the highlighted row, or the text of the row if it is a folder.
    QByteArray highlighted();
    QStringList shownRows();
    /// Chooses an entry from the context menu of the current row.
    void chooseInMenu(const QString &text);
};

void KeyTreeTest::init()
{
    WindowTest::init();
    for (const char *key : {"cart:1", "cart:2", "config", "user:42:name", "user:42:tags", "user:7"})
        m_cluster->putJson(key, '"' + QByteArray(key) + '"');
    m_driver->press("foldersButton");
    connectToCluster();
    COMPARE_SOON(tree().model()->rowCount(), 3);
    tree().setFocus();
}

QByteArray KeyTreeTest::highlighted()
{
    const QModelIndexList rows = tree().selectionModel()->selectedRows();
    if (rows.isEmpty())
        return {};
    const QByteArray key = rows.first().data(KeyRows::KeyRole).toByteArray();
    return key.isEmpty() ? rows.first().data().toByteArray() : key;
}

QStringList KeyTreeTest::shownRows()
{
    QStringList rows;
    for (QModelIndex index = tree().model()->index(0, 0); index.isValid();
         index = tree().indexBelow(index))
        rows.append(index.data().toString());
    return rows;
}

void KeyTreeTest::chooseInMenu(const QString &text)
{
    QContextMenuEvent event(QContextMenuEvent::Keyboard, {}, {});
    QApplication::sendEvent(tree().viewport(), &event);
    auto *menu = qobject_cast<QMenu *>(QApplication::activePopupWidget());
    QVERIFY(menu);
    for (QAction *action : menu->actions())
        if (action->text().remove(QLatin1Char('&')).section(u'\t', 0, 0) == text)
            menu->setActiveAction(action);
    QTest::keyClick(menu, Qt::Key_Return);
    VERIFY_SOON(!QApplication::activePopupWidget());
}

void KeyTreeTest::clickOpensAndClosesFolder()
{
    QVERIFY(m_driver->clickInFolders("user:"));
    COMPARE_SOON(shownRows(), QStringLiteral("cart: config user: 42: 7").split(QLatin1Char(' ')));
    QVERIFY(m_driver->clickInFolders("user:42:"));
    QVERIFY(m_driver->clickInFolders("user:42:tags"));
    QVERIFY(m_driver->waitForValue("\"user:42:tags\""));
    QCOMPARE(highlighted(), QByteArray("user:42:tags"));
    QVERIFY(m_driver->clickInFolders("user:"));
    QCOMPARE(shownRows(), QStringLiteral("cart: config user:").split(QLatin1Char(' ')));
    QVERIFY(m_driver->waitForValue("\"user:42:tags\"")); // The key stays open.
}

void KeyTreeTest::keyboardOpensFoldersAndKeys()
{
    const auto press = [this](Qt::Key key) { QTest::keyClick(&tree(), key); };
    press(Qt::Key_End);
    QCOMPARE(highlighted(), QByteArray("user:"));
    press(Qt::Key_Right);
    COMPARE_SOON(shownRows().size(), 5);
    press(Qt::Key_Down);
    QCOMPARE(highlighted(), QByteArray("42:"));
    press(Qt::Key_Return);
    COMPARE_SOON(shownRows().size(), 7);
    press(Qt::Key_Down);
    QVERIFY(m_driver->waitForValue("\"user:42:name\""));
    press(Qt::Key_Left);
    QCOMPARE(highlighted(), QByteArray("42:"));
    press(Qt::Key_Left);
    COMPARE_SOON(shownRows().size(), 5);
    QCOMPARE(highlighted(), QByteArray("42:"));
    press(Qt::Key_Asterisk); // QTreeView would open all folders inside.
    QCOMPARE(shownRows().size(), 5);
    press(Qt::Key_Home);
    QCOMPARE(highlighted(), QByteArray("cart:"));
    press(Qt::Key_Down);
    QVERIFY(m_driver->waitForValue("\"config\""));
    QCOMPARE(highlighted(), QByteArray("config"));
}

void KeyTreeTest::keyboardReachesSecondPage()
{
    for (int i = 0; i < FolderModel::kPageRows * 2; ++i)
        m_cluster->putJson("log:" + QByteArray::number(i), QByteArray::number(i));
    m_driver->filter(QStringLiteral("log:"));
    VERIFY_SOON(tree().model()->rowCount() > FolderModel::kPageRows);
    QTest::keyClick(&tree(), Qt::Key_End);
    COMPARE_SOON(tree().model()->rowCount(), FolderModel::kPageRows * 2);
    COMPARE_SOON(highlighted(), QByteArray("log:999"));
}

void KeyTreeTest::screenReaderReadsFolderNamesAndCounts()
{
    auto *table = QAccessible::queryAccessibleInterface(&tree())->tableInterface();
    QCOMPARE(table->cellAt(0, 0)->text(QAccessible::Name), QStringLiteral("folder cart:, 2 keys"));
    QCOMPARE(table->cellAt(1, 0)->text(QAccessible::Name), QStringLiteral("config"));
}

void KeyTreeTest::mouseWheelDoesNotChangeDelimiter()
{
    auto &delimiter = m_driver->find<QComboBox>("folderDelimiter");
    QWheelEvent wheel(delimiter.rect().center(), delimiter.mapToGlobal(delimiter.rect().center()),
                      {}, {0, -120}, Qt::NoButton, Qt::NoModifier, Qt::NoScrollPhase, false);
    QApplication::sendEvent(&delimiter, &wheel);
    QCOMPARE(delimiter.currentText(), QStringLiteral(":"));
}

void KeyTreeTest::tabMovesFromFilterToDelimiter()
{
    QWidget *focused = &m_driver->find<QWidget>("keyFilter");
    focused->setFocus();
    for (const char *next : {"foldersButton", "newKeyButton", "keyTree", "folderDelimiter"}) {
        QTest::keyClick(focused, Qt::Key_Tab);
        focused = QApplication::focusWidget();
        QCOMPARE(focused->objectName(), QLatin1String(next));
    }
}

void KeyTreeTest::refreshKeepsOpenFoldersAndKey()
{
    QVERIFY(m_driver->clickInFolders("cart:"));
    QVERIFY(m_driver->clickInFolders("cart:2"));
    QVERIFY(m_driver->waitForValue("\"cart:2\""));
    m_cluster->putJson("a:1", "1");
    m_cluster->putJson("cart:0", "1");
    m_cluster->remove("cart:1");
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    COMPARE_SOON(shownRows(), QStringLiteral("a: cart: 0 2 config user:").split(QLatin1Char(' ')));
    QCOMPARE(highlighted(), QByteArray("cart:2"));
    m_cluster->remove("cart:2"); // Another client deletes the open key. No other key opens.
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    COMPARE_SOON(shownRows(), QStringLiteral("a: cart: 0 config user:").split(QLatin1Char(' ')));
    QVERIFY(highlighted() != "cart:0");
    QVERIFY(highlighted() != "config");
}

void KeyTreeTest::refreshKeepsScrollPosition()
{
    const auto numbered = [](int number) {
        return "log:" + QByteArray::number(number).rightJustified(4, '0');
    };
    for (int i = 0; i < 400; i += 2)
        m_cluster->putJson(numbered(i), "1");
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    QVERIFY(m_driver->clickInFolders("log:"));
    COMPARE_SOON(shownRows().size(), 204);
    const auto &folders = *static_cast<FolderModel *>(tree().model());
    tree().scrollTo(folders.indexOf(numbered(200)), QAbstractItemView::PositionAtTop);
    const auto rowAtTop = [this] {
        return tree().indexAt({0, 0}).data(KeyRows::KeyRole).toByteArray();
    };
    QCOMPARE(rowAtTop(), numbered(200));
    for (int i = 1; i < 400; i += 2)
        m_cluster->putJson(numbered(i), "1");
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    VERIFY_SOON(folders.indexOf(numbered(203)).isValid());
    QCOMPARE(rowAtTop(), numbered(200));
}

void KeyTreeTest::typingHighlightsMatchingFolder()
{
    QTest::keyClick(&tree(), Qt::Key_U);
    QCOMPARE(highlighted(), QByteArray("user:"));
}

void KeyTreeTest::enterInFilterOpensTypedKey()
{
    m_driver->filter(QStringLiteral("user:42:tags"));
    QVERIFY(m_driver->waitForValue("\"user:42:tags\""));
    QCOMPARE(highlighted(), QByteArray("user:42:tags"));
    m_driver->filter(QStringLiteral("user:4"));
    COMPARE_SOON(shownRows(), QStringLiteral("user:42: name tags").split(u' '));
    COMPARE_SOON(highlighted(), QByteArray("user:42:tags"));
}

void KeyTreeTest::keyboardGoesFromValueToFilterAndKeys()
{
    QVERIFY(m_driver->clickInFolders("config"));
    QVERIFY(m_driver->waitForValue("\"config\""));
    m_driver->find<QWidget>("valueEditor").setFocus();
    pressKey(Qt::Key_L, Qt::ControlModifier);
    QTest::keyClicks(QApplication::focusWidget(), QStringLiteral("cart:"));
    pressKey(Qt::Key_Down);
    QVERIFY(m_driver->waitForValue("\"cart:1\""));
    QVERIFY(tree().hasFocus());
}

void KeyTreeTest::newKeyIsShownInItsFolder()
{
    QTest::keyClick(&tree(), Qt::Key_Home);
    chooseInMenu(QStringLiteral("New key here…"));
    VERIFY_SOON(QApplication::activeModalWidget());
    auto &name = m_driver->find<QLineEdit>("newKeyName");
    QCOMPARE(name.text(), QStringLiteral("cart:"));
    name.setText(QStringLiteral("cart:new:1"));
    COMPARE_SOON(QApplication::activeWindow(), name.window());
    QTest::keyClick(&m_driver->find<QWidget>("newKeyValue"), Qt::Key_Return, Qt::ControlModifier);
    COMPARE_SOON(highlighted(), QByteArray("cart:new:1"));
    const auto rows = QStringLiteral("cart: 1 2 new: 1 config user:").split(QLatin1Char(' '));
    QCOMPARE(shownRows(), rows);
    // A folder that the user closes stays closed.
    QVERIFY(m_driver->clickInFolders("cart:"));
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    const int listings = m_cluster->listings();
    VERIFY_SOON(m_cluster->listings() > listings);
    QCOMPARE(shownRows().size(), 3);
}

void KeyTreeTest::switchToFoldersShowsOpenKey()
{
    m_driver->press("listButton");
    QVERIFY(m_driver->clickKey("user:42:tags"));
    QVERIFY(m_driver->waitForValue("\"user:42:tags\""));
    m_driver->press("foldersButton");
    COMPARE_SOON(highlighted(), QByteArray("user:42:tags"));
}

void KeyTreeTest::folderCanBeShownAsList()
{
    QTest::keyClick(&tree(), Qt::Key_End);
    chooseInMenu(QStringLiteral("Show as list"));
    QVERIFY(m_driver->waitForKeys(3));
    QVERIFY(m_driver->keys().isVisible() && !tree().isVisible());
    QCOMPARE(m_driver->find<QLineEdit>("keyFilter").text(), QStringLiteral("user:"));
    m_driver->press("foldersButton");
    COMPARE_SOON(shownRows(), QStringLiteral("user:42: user:7").split(QLatin1Char(' ')));
    QCOMPARE(m_driver->keys().model()->rowCount(), 0); // The hidden list keeps no rows.
}

void KeyTreeTest::fullFolderLinksToList()
{
    for (std::size_t i = 0; i <= FolderModel::kFolderRowsMax; ++i)
        m_cluster->putJson("log:" + QByteArray::number(i), "1");
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    QVERIFY(m_driver->clickInFolders("log:"));
    const QModelIndex folder = tree().currentIndex();
    const int kRows = int(FolderModel::kFolderRowsMax) + 1;
    const auto lastRow = [&] {
        return folder.model()->index(folder.model()->rowCount(folder) - 1, 0, folder);
    };
    VERIFY_SOON((tree().scrollTo(lastRow()), folder.model()->rowCount(folder) == kRows));
    COMPARE_SOON(lastRow().data().toString(), QStringLiteral("~1 more: show as list"));
    tree().scrollTo(lastRow());
    QTest::mouseClick(tree().viewport(), Qt::LeftButton, {}, tree().visualRect(lastRow()).center());
    QVERIFY(m_driver->waitForKeys(KeyModel::kPageRows));
    QCOMPARE(m_driver->find<QLineEdit>("keyFilter").text(), QStringLiteral("log:"));
}

void KeyTreeTest::folderPrefixCanBeCopied()
{
    QTest::keyClick(&tree(), Qt::Key_End);
    chooseInMenu(QStringLiteral("Copy name"));
    QCOMPARE(QGuiApplication::clipboard()->text(), QStringLiteral("user:"));
}

void KeyTreeTest::viewAndDelimiterAreRestored()
{
    m_cluster->putJson("path/to/key", "1");
    auto &delimiter = m_driver->find<QComboBox>("folderDelimiter");
    delimiter.lineEdit()->selectAll();
    QTest::keyClicks(delimiter.lineEdit(), QStringLiteral("/"));
    QTest::keyClick(delimiter.lineEdit(), Qt::Key_Return);
    VERIFY_SOON(shownRows().contains(QStringLiteral("path/to/")));
    MainWindow next;
    next.connectTo(m_cluster->endpoint(0));
    COMPARE_SOON(next.findChild<QComboBox *>(QStringLiteral("folderDelimiter"))->currentText(),
                 QStringLiteral("/"));
    QVERIFY(next.findChild<QAbstractButton *>(QStringLiteral("foldersButton"))->isChecked());
    m_driver->shortcut(Qt::Key_L, Qt::ControlModifier | Qt::ShiftModifier);
    VERIFY_SOON(!delimiter.isVisible());
    const MainWindow last;
    QVERIFY(last.findChild<QAbstractButton *>(QStringLiteral("listButton"))->isChecked());
}

int main(int argc, char **argv)
{
    QApplication application(argc, argv);
    KeyTreeTest test;
    return QTest::qExec(&test, argc, argv);
}
#include "tst_key_tree.moc"
