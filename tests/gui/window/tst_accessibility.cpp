// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_editor.h"
#include "tests/gui/support/window_driver.h"
#include "tests/shared/client/fake_cluster.h"

#include <QAccessible>
#include <QAction>
#include <QApplication>
#include <QTableView>
#include <QTest>
#include <QToolButton>

#include <functional>

using namespace dynakv::admin;
using namespace dynakv::test;

namespace {

QByteArray nameOf(const QWidget &widget)
{
    return widget.objectName().toUtf8() + '/' + widget.metaObject()->className();
}

/// Returns the visible widgets of \a window that the Tab key should reach.
QList<QWidget *> controlsOf(const QWidget &window)
{
    QList<QWidget *> controls;
    for (QWidget *widget : window.findChildren<QWidget *>()) {
        if ((widget->focusPolicy() & Qt::TabFocus) != 0 && widget->isVisible() &&
            widget->isEnabled() && !widget->focusProxy() && widget->window() == &window)
            controls.append(widget);
    }
    return controls;
}

} // namespace

/// Every page and dialog can be used with the keyboard alone and with a screen reader.
class AccessibilityTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void everyControlHasNameAndTabStop_data();
    void everyControlHasNameAndTabStop();
};

void AccessibilityTest::everyControlHasNameAndTabStop_data()
{
    using Open = std::function<void(WindowDriver &, FakeCluster &)>;
    QTest::addColumn<Open>("open");
    const auto row = [](const char *name, const Open &open) { QTest::newRow(name) << open; };
    row("connect page", [](WindowDriver &driver, FakeCluster &) {
        driver.find<QAction>("disconnectAction").trigger();
    });
    row("list of keys", [](WindowDriver &, FakeCluster &) {});
    row("tree of folders",
        [](WindowDriver &driver, FakeCluster &) { driver.press("foldersButton"); });
    row("edited value",
        [](WindowDriver &driver, FakeCluster &) { driver.type(QStringLiteral("2")); });
    row("two tabs", [](WindowDriver &driver, FakeCluster &) { driver.press("newTabButton"); });
    row("cluster page", [](WindowDriver &driver, FakeCluster &) { driver.press("page1"); });
    row("changes page", [](WindowDriver &driver, FakeCluster &) { driver.press("page2"); });
    row("console", [](WindowDriver &driver, FakeCluster &) { driver.shortcut(Qt::Key_J); });
    row("command palette", [](WindowDriver &driver, FakeCluster &) { driver.shortcut(Qt::Key_K); });
    row("new key dialog",
        [](WindowDriver &driver, FakeCluster &) { driver.press("newKeyButton"); });
    row("question dialog",
        [](WindowDriver &driver, FakeCluster &) { driver.press("deleteButton"); });
    row("connection dialog", [](WindowDriver &driver, FakeCluster &) {
        driver.find<QAction>("editConnectionAction").trigger();
    });
    row("compare dialog", [](WindowDriver &driver, FakeCluster &cluster) {
        driver.type(QStringLiteral("2"));
        cluster.putJson("a", "3");
        driver.shortcut(Qt::Key_S);
        (void)driver.questionTitle();
    });
}

void AccessibilityTest::everyControlHasNameAndTabStop()
{
    QFETCH(std::function<void(WindowDriver &, FakeCluster &)>, open);
    QAccessible::setActive(true);
    FakeCluster cluster(1);
    cluster.putJson("a", "1");
    WindowDriver driver;
    QVERIFY(driver.connectTo(cluster.endpoint(0)));
    QVERIFY(driver.open("a"));
    open(driver, cluster);
    const QWidget &window =
        QApplication::activeModalWidget() ? *QApplication::activeModalWidget() : driver.window();
    VERIFY_SOON(QApplication::focusWidget() && QApplication::focusWidget()->window() == &window);

    QVERIFY(controlsOf(window).size() > 1);
    QSet<QWidget *> reached;
    for (qsizetype i = 0; i < 3 * controlsOf(window).size(); ++i) {
        reached.insert(QApplication::focusWidget());
        const bool isInEditor = qobject_cast<ValueEditor *>(QApplication::focusWidget());
        QTest::keyClick(QApplication::focusWidget(), Qt::Key_Tab,
                        isInEditor ? Qt::ControlModifier : Qt::NoModifier);
    }
    QByteArrayList nameless;
    QByteArrayList unreached;
    for (QWidget *widget : controlsOf(window)) {
        const QAccessibleInterface *accessible = QAccessible::queryAccessibleInterface(widget);
        if (!accessible || accessible->text(QAccessible::Name).isEmpty())
            nameless.append(nameOf(*widget));
        if (!reached.contains(widget))
            unreached.append(nameOf(*widget));
    }
    QCOMPARE(nameless, QByteArrayList());
    QCOMPARE(unreached, QByteArrayList());
}

QTEST_MAIN(AccessibilityTest)
#include "tst_accessibility.moc"
