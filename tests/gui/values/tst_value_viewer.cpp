// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_editor.h"
#include "shared/text/json_text.h"
#include "admin-gui/values/display/value_viewer.h"
#include "tests/gui/support/window_test.h"

#include <QAccessible>
#include <QApplication>
#include <QClipboard>
#include <QElapsedTimer>
#include <QMouseEvent>
#include <QPushButton>
#include <QScrollBar>
#include <QTableView>
#include <QTest>

using namespace dynakv::admin;
using namespace dynakv::test;

/// Large and binary values, which the real window shows read only.
class ValueViewerTest final : public WindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void binaryValueIsReadOnlyHexDump();
    void megabyteOnOneLineOpensQuickly();

    void mouseSelectsText();
    void keyboardSelectsText();
    void screenReaderReadsCursorLine();
    void selectionSurvivesResize();
};

void ValueViewerTest::binaryValueIsReadOnlyHexDump()
{
    const QByteArray key("bin\xFF\0k", 6);
    m_cluster->put(key, {QByteArray("\0\1\2\xFF", 4), true, "image/png", {}});
    connectToCluster();
    QVERIFY(m_driver->open(key));
    QVERIFY(m_driver->copyReadOnlyValue().contains(QLatin1String("00 01 02 ff")));
    QVERIFY(!m_driver->editor().isVisible());
    QVERIFY(!m_driver->find<QPushButton>("saveButton").isEnabled());
    m_driver->press("deleteButton");
    QVERIFY(m_driver->questionTitle().size() > 0);
    QVERIFY(m_driver->questionText().contains(QLatin1String("bin\\xff\\x00k")));
    QVERIFY(m_driver->answer(0));
    VERIFY_SOON(!m_cluster->find(key));
}

void ValueViewerTest::megabyteOnOneLineOpensQuickly()
{
    m_cluster->putJson("text", '"' + QByteArray(1 << 20, 'x') + '"');
    m_cluster->putJson("list", "[" + QByteArray("1,").repeated(500'000) + "1]");
    connectToCluster();
    for (const char *key : {"text", "list"}) {
        QElapsedTimer timer;
        timer.start();
        QVERIFY(m_driver->open(key));
        QCoreApplication::processEvents();
        QVERIFY(!m_driver->window().grab().isNull());
        QVERIFY2(timer.elapsed() < 10'000, "a default text widget needs about a minute");
        QVERIFY(m_driver->notice().contains(QLatin1String("read only")));
        QVERIFY(!m_driver->editor().isVisible());
        const QByteArray shown = m_driver->copyReadOnlyValue().toUtf8();
        QCOMPARE(dynakv::text::compactJson(shown), m_cluster->find(key)->bytes);
    }
}

/// Compresses the text, because plain text would get into the editor.
static dynakv::client::Value readOnlyText(const QByteArray &text)
{
    return {qCompress(text).mid(4), true, "text/plain"};
}

void ValueViewerTest::mouseSelectsText()
{
    const QByteArray text = "first\n\tsecond\n" + QByteArray("more\n").repeated(1000) + "last";
    openValue(readOnlyText(text));
    auto &viewer = m_driver->find<ValueViewer>("valueViewer");
    const QPoint belowTheWindow(500, viewer.height() + 100);
    const auto drag = [&viewer](QPoint from, QPoint to) {
        QTest::mousePress(viewer.viewport(), Qt::LeftButton, {}, from);
        QMouseEvent move(QEvent::MouseMove, to, viewer.viewport()->mapToGlobal(to), Qt::NoButton,
                         Qt::LeftButton, {});
        QCoreApplication::sendEvent(viewer.viewport(), &move);
        QTest::mouseRelease(viewer.viewport(), Qt::LeftButton, {}, to);
        QTest::keySequence(&viewer, QKeySequence::Copy);
        return QGuiApplication::clipboard()->text();
    };
    const int line = viewer.fontMetrics().lineSpacing();
    QCOMPARE(drag({0, 1}, {500, line + 1}), QStringLiteral("first\n\tsecond"));
    QCOMPARE(viewer.verticalScrollBar()->value(), 0);
    QVERIFY(drag({0, 1}, belowTheWindow).size() > 100);
    QCOMPARE(viewer.verticalScrollBar()->value(), 1); // It scrolls towards the mouse.
    QTest::keyClick(&viewer, Qt::Key_End, Qt::ControlModifier);
    QCOMPARE(drag({0, viewer.viewport()->height() - 1}, belowTheWindow), QStringLiteral("last"));
}

void ValueViewerTest::keyboardSelectsText()
{
    openValue(readOnlyText("first\nsecond\n" + QByteArray("more\n").repeated(1000) + "last"));
    auto &viewer = m_driver->find<ValueViewer>("valueViewer");
    viewer.setFocus();
    pressKey(Qt::Key_Right);
    pressKey(Qt::Key_Right, Qt::ShiftModifier);
    QCOMPARE(copySelection(viewer), QStringLiteral("i"));
    pressKey(Qt::Key_Down, Qt::ShiftModifier);
    QCOMPARE(copySelection(viewer), QStringLiteral("irst\nse"));
    pressKey(Qt::Key_Home, Qt::ShiftModifier);
    QCOMPARE(copySelection(viewer), QStringLiteral("irst\n"));
    pressKey(Qt::Key_End, Qt::ShiftModifier);
    QCOMPARE(copySelection(viewer), QStringLiteral("irst\nsecond"));
    pressKey(Qt::Key_PageDown);
    QScrollBar *bar = viewer.verticalScrollBar();
    pressKey(Qt::Key_PageDown);
    QVERIFY(bar->value() > 0);
    pressKey(Qt::Key_End, Qt::ControlModifier);
    QCOMPARE(bar->value(), bar->maximum());
    pressKey(Qt::Key_Left, Qt::ShiftModifier);
    pressKey(Qt::Key_Left, Qt::ShiftModifier);
    QCOMPARE(copySelection(viewer), QStringLiteral("st"));
    pressKey(Qt::Key_Home, Qt::ControlModifier | Qt::ShiftModifier);
    QCOMPARE(bar->value(), 0);
    QVERIFY(copySelection(viewer).endsWith(QLatin1String("more\nlast")));
}

void ValueViewerTest::screenReaderReadsCursorLine()
{
    QAccessible::setActive(true);
    openValue(readOnlyText("first\nsecond"));
    auto &viewer = m_driver->find<ValueViewer>("valueViewer");
    viewer.setFocus();
    QAccessibleInterface *accessible = QAccessible::queryAccessibleInterface(&viewer);
    QAccessibleTextInterface *text = accessible->textInterface();
    QVERIFY(text);
    QCOMPARE(text->text(0, -1), QStringLiteral("first"));
    pressKey(Qt::Key_Down);
    pressKey(Qt::Key_Right);
    pressKey(Qt::Key_Right, Qt::ShiftModifier);
    QCOMPARE(text->text(0, text->characterCount()), QStringLiteral("second"));
    QCOMPARE(text->cursorPosition(), 2);
    int start = 0;
    int end = 0;
    text->selection(0, &start, &end);
    QCOMPARE(text->text(start, end), QStringLiteral("e"));
    QVERIFY(accessible->state().readOnly);
}

void ValueViewerTest::selectionSurvivesResize()
{
    openValue(readOnlyText(QByteArray("0123456789").repeated(100) + "\nend"));
    auto &viewer = m_driver->find<ValueViewer>("valueViewer");
    viewer.setFocus();
    pressKey(Qt::Key_End, Qt::ControlModifier);
    pressKey(Qt::Key_Home, Qt::ShiftModifier);
    m_driver->window().resize(m_driver->window().size() - QSize(100, 0));
    COMPARE_SOON(copySelection(viewer), QStringLiteral("end"));
}

QTEST_MAIN(ValueViewerTest)
#include "tst_value_viewer.moc"
