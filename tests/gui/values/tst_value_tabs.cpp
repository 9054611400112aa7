// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/private_file.h"
#include "admin-gui/keys/browser_page.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/editing/value_tabs.h"
#include "tests/gui/support/window_test.h"

#include <QDir>
#include <QApplication>
#include <QLineEdit>
#include <QTabBar>
#include <QToolButton>

using namespace dynakv::admin;
using namespace dynakv::test;

/// Several keys of real nodes are open at a time.
class ValueTabsTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void init();

    void secondKeyGetsTabOnlyBesideUnsavedText();
    void closingTabAsksAboutItsText();
    void leavingAsksAboutEachTab_data();
    void leavingAsksAboutEachTab();
    void tabInBackgroundFollowsItsKey();
    void lastPossibleTabAsksFirst();
    void namesAreThoseOfTheProgram();
    void headerRenamesAndDuplicates();

private:
    QByteArray titles()
    {
        const auto &bar = m_driver->find<QTabBar>("valueTabBar");
        QByteArrayList all;
        for (int i = 0; i < bar.count(); ++i)
            all += bar.tabText(i).toUtf8();
        return all.join('|');
    }
    void show(const QByteArray &key, const QByteArray &json)
    {
        m_driver->window().findChild<BrowserPage *>()->showKey(key);
        QVERIFY(m_driver->waitForValue(json));
    }
    void click(const QByteArray &key, const QByteArray &json)
    {
        QVERIFY(m_driver->clickKey(key));
        QVERIFY(m_driver->waitForValue(json));
    }
};

void ValueTabsTest::init()
{
    DaemonsWindowTest::init();
    write("a", "1");
    write("b", "2");
    write("c", "3");
    connectWindow();
    click("a", "1");
}

void ValueTabsTest::secondKeyGetsTabOnlyBesideUnsavedText()
{
    click("b", "2");
    QCOMPARE(titles(), "b");
    m_driver->type(QStringLiteral("22"));
    click("a", "1");
    click("c", "3");
    QCOMPARE(titles(), "● b|c");
    QVERIFY(m_driver->window().isWindowModified());
    click("b", "22");
    m_driver->shortcut(Qt::Key_S);
    COMPARE_SOON(titles(), "b|c");
    QCOMPARE(rest().value("b?r=quorum"), "22");
    m_driver->shortcut(Qt::Key_T);
    click("a", "1");
    QCOMPARE(titles(), "b|c|a");
    m_driver->shortcut(Qt::Key_PageDown);
    QCOMPARE(label("valueKey"), "b");
    QCOMPARE(m_driver->keys().currentIndex().row(), 1);
}

void ValueTabsTest::closingTabAsksAboutItsText()
{
    m_driver->type(QStringLiteral("11"));
    click("b", "2");
    auto &bar = m_driver->find<QTabBar>("valueTabBar");
    QTest::mouseClick(bar.tabButton(0, QTabBar::RightSide), Qt::LeftButton);
    confirm("Save the changes?", 2);
    QCOMPARE(titles(), "● a|b");
    m_driver->shortcut(Qt::Key_W);
    confirm("Save the changes?", 0);
    COMPARE_SOON(titles(), "b");
    QCOMPARE(rest().value("a?r=quorum"), "11");
    QCOMPARE(m_driver->editor().utf8(), "2");
    m_driver->shortcut(Qt::Key_W);
    QVERIFY(!bar.isVisible());
}

void ValueTabsTest::leavingAsksAboutEachTab_data()
{
    QTest::addColumn<bool>("closes");
    QTest::newRow("close") << true;
    QTest::newRow("disconnect") << false;
}

void ValueTabsTest::leavingAsksAboutEachTab()
{
    QFETCH(const bool, closes);
    if (closes) { // It asks only if it cannot keep the drafts.
        const QString file = privatePathOf(m_driver->window().session().status().clusterId, "tabs");
        QFile::remove(file);
        QVERIFY(QDir().mkdir(file));
    }
    const auto leave = [&] {
        if (closes)
            m_driver->window().close();
        else
            m_driver->find<QAction>("disconnectAction").trigger();
    };
    m_driver->type(QStringLiteral("11"));
    click("b", "2");
    m_driver->type(QStringLiteral("22"));
    click("c", "3");
    leave();
    confirm("Save the changes?", 1);
    confirm("Save the changes?", 2);
    QCOMPARE(titles(), "a|● b|c");
    click("a", "1");
    leave();
    confirm("Save the changes?", 0);
    VERIFY_SOON(!m_driver->isConnected());
    QCOMPARE(rest().value("a?r=quorum") + rest().value("b?r=quorum"), "122");
    QCOMPARE(titles(), "New tab");
}

void ValueTabsTest::tabInBackgroundFollowsItsKey()
{
    const ValueEditor &first = m_driver->editor();
    m_driver->press("newTabButton");
    click("b", "2");
    write("a", "5");
    COMPARE_SOON(first.utf8(), "5");
    m_driver->press("deleteButton");
    confirm("Delete this key?");
    COMPARE_SOON(titles(), "a");
}

void ValueTabsTest::lastPossibleTabAsksFirst()
{
    for (int i = 0; i < ValueTabs::kTabsMax; ++i) {
        const QByteArray number = QByteArray::number(100 + i);
        write("k" + number, number);
        show("k" + number, number);
        m_driver->editor().insertPlainText(QStringLiteral("9"));
    }
    m_driver->window().findChild<BrowserPage *>()->showKey("b");
    confirm("Save the changes?", 2);
    QCOMPARE(titles().count("●"), ValueTabs::kTabsMax);
}

void ValueTabsTest::namesAreThoseOfTheProgram()
{
    write("redis/2/a", "7");
    write("redis/2/x", "8");
    m_driver->press("newTabButton");
    show("redis/2/x", "8");
    QCOMPARE(titles(), "a|x");
    QCOMPARE(label("valueKey"), "x");
    QCOMPARE(m_driver->find<QAbstractButton>("valuePlace").text(), u"DB 2");
    show("redis/2/a", "7");
    QCOMPARE(titles(), "a|a (database 2)");
}

void ValueTabsTest::headerRenamesAndDuplicates()
{
    m_driver->window().resize(1024, 640);
    COMPARE_SOON(m_driver->find<QToolButton>("renameButton").toolButtonStyle(),
                 Qt::ToolButtonTextBesideIcon);
    const auto enterName = [this](const QString &name) {
        VERIFY_SOON(m_driver->window().findChild<QLineEdit *>(QStringLiteral("newName")));
        enter("newName", name);
        waitForJob();
    };
    m_driver->press("duplicateButton");
    enterName(QStringLiteral("copy"));
    COMPARE_SOON(titles(), "copy");
    QVERIFY(m_driver->waitForValue("1"));
    m_driver->type(QStringLiteral("9"));
    m_driver->press("renameButton");
    confirm("Save the changes?");
    enterName(QStringLiteral("moved"));
    COMPARE_SOON(titles(), "moved");
    QVERIFY(m_cluster->waitForValue("moved", "9") && m_cluster->waitForValue("copy", {}));
    QCOMPARE(rest().value("a"), "1");
}

QTEST_MAIN(ValueTabsTest)
#include "tst_value_tabs.moc"
