// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/widgets/icon.h"
#include "tests/gui/support/window_test.h"

#include <QApplication>
#include <QPushButton>
#include <QTextBlock>

using namespace dynakv::admin;
using namespace dynakv::test;

/// Nothing is written by accident. The real window edits values of real nodes.
class SafeEditingTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void tabIndentsAndEnterKeepsTheIndent();
    void yamlIsCheckedAndOtherTextHasNoTick();

private:
    void open(const QByteArray &key, const QByteArray &text)
    {
        QCOMPARE(rest().put("/key/" + key + "?raw&w=all", text).status, 200);
        if (!m_driver->isConnected())
            connectWindow();
        QVERIFY(m_driver->open(key));
        QVERIFY(m_driver->waitForValue(text));
        m_driver->shortcut(Qt::Key_1); // Makes the window active.
        m_driver->editor().setFocus();
        press(Qt::Key_End, Qt::ControlModifier);
    }
    static void press(Qt::Key key, Qt::KeyboardModifiers modifiers = {})
    {
        QTest::keyClick(QApplication::focusWidget(), key, modifiers);
    }
    /// Each character goes to the widget that has the focus then.
    static void type(const QByteArray &text)
    {
        for (const char each : text)
            QTest::keyClick(QApplication::focusWidget(), each);
    }
    bool hasTick()
    {
        const auto &mark = m_driver->find<QLabel>("valueCheckIcon");
        return mark.pixmap().toImage() ==
               iconPixmap("good", Tone::Good, 18, mark.devicePixelRatioF()).toImage();
    }
};

void SafeEditingTest::tabIndentsAndEnterKeepsTheIndent()
{
    open("job", "job:");
    press(Qt::Key_Return);
    press(Qt::Key_Tab);
    type("paused: true");
    press(Qt::Key_Return);
    type("tries: 3");
    QCOMPARE(m_driver->editor().utf8(), "job:\n  paused: true\n  tries: 3");
    press(Qt::Key_A, Qt::ControlModifier);
    press(Qt::Key_Tab);
    QCOMPARE(m_driver->editor().utf8(), "  job:\n    paused: true\n    tries: 3");
    press(Qt::Key_Backtab, Qt::ShiftModifier);
    press(Qt::Key_Backtab, Qt::ShiftModifier);
    press(Qt::Key_Z, Qt::ControlModifier);
    QCOMPARE(m_driver->editor().utf8(), "job:\n  paused: true\n  tries: 3");
    QCOMPARE(rest().get("/key/job?raw&r=all").body, "job:");

    press(Qt::Key_Tab, Qt::ControlModifier);
    QVERIFY(!m_driver->editor().hasFocus());
    m_driver->find<QPushButton>("saveButton").setFocus();
    press(Qt::Key_Space);
    VERIFY_SOON(m_driver->find<QWidget>("undoButton").isVisible());
    QVERIFY(m_driver->editor().hasFocus());
    QCOMPARE(rest().get("/key/job?raw&r=all").body, m_driver->editor().utf8());
}

void SafeEditingTest::yamlIsCheckedAndOtherTextHasNoTick()
{
    open("app", "name: shop\n");
    VERIFY_SOON(m_driver->check().startsWith(u"Valid YAML") && hasTick());
    QVERIFY(!m_driver->editor().document()->firstBlock().layout()->formats().isEmpty());
    type("bad: [unclosed");
    VERIFY_SOON(m_driver->check().startsWith(u"Line 2") && !hasTick());
    m_driver->shortcut(Qt::Key_S);
    confirm("not valid YAML", 1);
    QCOMPARE(rest().get("/key/app?raw&r=all").body, "name: shop\n");
    m_driver->shortcut(Qt::Key_S);
    confirm("not valid YAML", 0);
    VERIFY_SOON(m_driver->find<QWidget>("undoButton").isVisible());
    QCOMPARE(rest().get("/key/app?raw&r=all").body, "name: shop\nbad: [unclosed");

    open("app.toml", "port = 1");
    VERIFY_SOON(m_driver->check().startsWith(u"TOML, not checked") && !hasTick());
    QVERIFY(!m_driver->editor().document()->firstBlock().layout()->formats().isEmpty());
}

QTEST_MAIN(SafeEditingTest)
#include "tst_safe_editing.moc"
