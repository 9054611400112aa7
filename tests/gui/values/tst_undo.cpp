// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_panel.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/text_label.h"
#include "tests/gui/support/window_test.h"

#include <QPushButton>
#include <QStatusBar>
#include <QTableView>
#include <QTest>
#include <QToolButton>

using namespace dynakv::admin;
using namespace dynakv::test;

/// Undo of the last save or deletion.
class UndoTest final : public WindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void init();

    void undoRestoresPreviousValue();
    void undoRestoresDeletedKey();
    void unseenValueIsNotDeleted();
    void undoKeepsValueOfOtherClient();
    void failedUndoCanBeRepeated();
    void confirmationDeletesNoOtherKey();

private:
    void save(const QString &text);
    void remove();
    /// Lets another client store \a value, then tries to delete the key without having seen it.
    void checkDeletionIsRefused(const QByteArray &value);
    [[nodiscard]] QByteArray stored() const
    {
        const dynakv::client::Value *const value = m_cluster->find("a");
        return value ? value->bytes : QByteArray();
    }
    bool canUndo() { return m_driver->find<QToolButton>("undoButton").isVisible(); }
};

void UndoTest::init()
{
    WindowTest::init();
    m_cluster->putJson("a", R"({"old":1})");
    connectToCluster();
    QVERIFY(m_driver->open("a"));
    QVERIFY(!canUndo());
}

void UndoTest::save(const QString &text)
{
    m_driver->type(text);
    m_driver->shortcut(Qt::Key_S);
    COMPARE_SOON(stored(), text.toUtf8());
    VERIFY_SOON(!m_driver->window().isWindowModified()); // The answer has arrived.
    QVERIFY(canUndo());
}

void UndoTest::remove()
{
    m_driver->press("deleteButton");
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QVERIFY(m_driver->answer(0));
    VERIFY_SOON(!m_cluster->find("a"));
    VERIFY_SOON(canUndo());
    QVERIFY(m_driver->find<QToolButton>("undoButton").text().contains(u"deletion of"));
}

void UndoTest::undoRestoresPreviousValue()
{
    save(QStringLiteral("2"));
    save(QStringLiteral("3"));
    m_driver->press("undoButton");
    COMPARE_SOON(stored(), QByteArray("2"));
    QVERIFY(m_driver->waitForValue("2"));
    VERIFY_SOON(canUndo());
    m_driver->press("undoButton");
    COMPARE_SOON(stored(), QByteArray("{\"old\":1}"));
    QVERIFY(!canUndo());
}

void UndoTest::undoRestoresDeletedKey()
{
    save(QStringLiteral("4"));
    remove();
    m_driver->shortcut(Qt::Key_Z, Qt::ControlModifier | Qt::AltModifier);
    COMPARE_SOON(stored(), QByteArray("4"));
    QVERIFY(m_driver->waitForValue("4"));
    QVERIFY(m_driver->waitForKeys(1));
}

void UndoTest::checkDeletionIsRefused(const QByteArray &value)
{
    m_driver->press("deleteButton");
    QVERIFY(!m_driver->questionTitle().isEmpty());
    m_cluster->putJson("a", value);
    m_driver->press("choice0");
    COMPARE_SOON(m_driver->questionTitle(), u"Another client changed this key");
    QVERIFY(m_driver->answer(1));
    const auto &notice = m_driver->find<Banner>("valueNotice");
    VERIFY2_SOON(notice.text().startsWith(QLatin1String("Not deleted")), qPrintable(notice.text()));
    QCOMPARE(stored(), value);
    notice.findChild<QPushButton *>()->click();
    QVERIFY(m_driver->waitForValue(value));
}

void UndoTest::unseenValueIsNotDeleted()
{
    checkDeletionIsRefused("4");
    remove();
}

void UndoTest::undoKeepsValueOfOtherClient()
{
    save(QStringLiteral("2"));
    m_cluster->putJson("a", "\"theirs\"");
    m_driver->press("undoButton");
    const QStatusBar *const bar = m_driver->window().statusBar();
    VERIFY_SOON(bar->currentMessage().contains(QLatin1String("was not restored")));
    QCOMPARE(stored(), QByteArray("\"theirs\""));
    checkDeletionIsRefused("\"theirs again\"");
    remove();
    m_cluster->putJson("a", "\"new\"");
    m_driver->press("undoButton");
    VERIFY_SOON(bar->currentMessage().contains(QLatin1String("was not restored")));
    QCOMPARE(stored(), QByteArray("\"new\""));
}

void UndoTest::failedUndoCanBeRepeated()
{
    remove();
    m_cluster->kill(0);
    m_driver->press("undoButton");
    const QStatusBar *const bar = m_driver->window().statusBar();
    VERIFY_SOON(bar->currentMessage().contains(QLatin1String("was not restored")));
    QVERIFY(canUndo());
    m_cluster->revive(0);
    m_driver->press("undoButton");
    COMPARE_SOON(stored(), QByteArray(R"({"old":1})"));
}

/// A slow node can make another key open while the question is on the screen.
void UndoTest::confirmationDeletesNoOtherKey()
{
    m_cluster->putJson("b", "1");
    m_driver->press("deleteButton");
    QVERIFY(!m_driver->questionTitle().isEmpty());
    Q_EMIT m_driver->find<KeyPanel>("keyPanel").keyChosen("b");
    COMPARE_SOON(m_driver->find<TextLabel>("valueKey").fullText(), QStringLiteral("b"));
    QVERIFY(m_driver->answer(0));
    const QStatusBar *const bar = m_driver->window().statusBar();
    VERIFY2_SOON(bar->currentMessage().contains(QStringLiteral("“a” was not changed")),
                 qPrintable(bar->currentMessage()));
    QVERIFY(m_cluster->find("a") && m_cluster->find("b"));
}

QTEST_MAIN(UndoTest)
#include "tst_undo.moc"
