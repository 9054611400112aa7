// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/bulk/bulk_job.h"
#include "admin-gui/console/console.h"
#include "admin-gui/history/history_dialogs.h"
#include "admin-gui/keys/browser_page.h"
#include "admin-gui/keys/key_actions.h"
#include "admin-gui/values/editing/value_panel.h"
#include "admin-gui/values/tables/collection_table.h"
#include "tests/gui/support/window_test.h"
#include "tests/support/file_bytes.h"

#include <QApplication>
#include <QSignalSpy>
#include <QStatusBar>
#include <QToolButton>

using namespace dynakv;
using namespace dynakv::admin;
using namespace dynakv::test;

/// Undo takes back the last write of the window or nothing, against real nodes.
class UndoLastWriteTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void init();
    void consoleEndsTheUndoAndRowsJoinIt();
    void bulkWritesEndTheUndo();
    void restoreJoinsTheUndoAndRulesEndIt();
    void overlappingWritesOfferOnlyTheLast();
    void writeThatEndsAfterADisconnectIsNotOffered();

private:
    Session &session() { return m_driver->window().session(); }
    BrowserPage &browser() { return *m_driver->window().findChild<BrowserPage *>(); }
    bool canUndo() { return m_driver->find<QToolButton>("undoButton").isVisible(); }
    /// Saves a new value of the key `first`, and waits until that can be undone.
    void saveFirst();

    int m_saves = 0;
};

void UndoLastWriteTest::init()
{
    DaemonsWindowTest::init();
    write("first", "0");
    write("second", "0");
    connectWindow();
}

void UndoLastWriteTest::saveFirst()
{
    waitForJob();
    browser().showKey("first");
    KeyDocument &document = browser().value().document();
    VERIFY_SOON(document.key() == "first" && document.state() == KeyDocument::State::Ready);
    document.save({QByteArray::number(++m_saves)});
    QVERIFY(!canUndo());
    VERIFY_SOON(canUndo());
}

void UndoLastWriteTest::consoleEndsTheUndoAndRowsJoinIt()
{
    Console console(session());
    const auto run = [&console](const char *line) {
        return console.enter(QLatin1String(line)) &&
               QTest::qWaitFor([&console] { return !console.isBusy(); }, 30'000);
    };
    saveFirst();
    QVERIFY(run("get first"));
    QVERIFY(canUndo());
    QVERIFY(run("hset h a old"));
    QVERIFY(!canUndo());

    saveFirst();
    browser().showKey("redis/0/h");
    VERIFY_SOON(browser().value().findChild<CollectionTable *>());
    QVERIFY(canUndo());
    const auto seen = std::make_shared<text::Collection>(
        text::Collection{text::Collection::Kind::Hash, {{"a", "old"}}});
    Q_EMIT browser().value().findChild<CollectionTable *>()->cellEdited(
        {"redis/0/h", seen, 0, text::Collection::Entry{"a", "new"}});
    QVERIFY(!canUndo());
    COMPARE_SOON(rest().get("/key/redis/0/h?raw&r=quorum").body, R"({"a":"new"})");
    VERIFY_SOON(canUndo());
    browser().undoStack().undo();
    COMPARE_SOON(rest().get("/key/redis/0/h?raw&r=quorum").body, R"({"a":"old"})");
}

void UndoLastWriteTest::bulkWritesEndTheUndo()
{
    write("folder/a", "1");
    saveFirst();
    KeyActions &actions = *m_driver->window().findChild<KeyActions *>();
    actions.remove({{"folder/"}});
    QVERIFY(!m_driver->questionTitle().isEmpty() && canUndo());
    m_driver->press("choice0");
    QVERIFY(!canUndo());
    QVERIFY(m_cluster->waitForValue("folder/a", ""));

    saveFirst();
    const QString path = m_cluster->directory() + QLatin1String("/keys");
    QVERIFY(writeFile(path, R"({"key":"second","value":3})"));
    (new BulkJob(&browser(), session(), {}))->importFile(path);
    QCOMPARE(previewRows().join(','), "+second Changed");
    QVERIFY(canUndo());
    m_driver->press("previewApply");
    QVERIFY(!canUndo());
    COMPARE_SOON(rest().value("second"), "3");
    QVERIFY(!canUndo());
}

void UndoLastWriteTest::restoreJoinsTheUndoAndRulesEndIt()
{
    saveFirst();
    browser().restore("second", {"7"});
    confirm("Restore");
    QVERIFY(!canUndo());
    VERIFY_SOON(m_driver->window().statusBar()->currentMessage() == u"Restored “second”");
    VERIFY_SOON(canUndo());
    browser().undoStack().undo();
    COMPARE_SOON(rest().value("second"), "0");

    saveFirst();
    askToTurnHistoryOn(&browser(), session(), "config/", [] {});
    confirm("Turn history on");
    QVERIFY(!canUndo());
}

void UndoLastWriteTest::overlappingWritesOfferOnlyTheLast()
{
    UserWrites::Ticket slow = session().writes().begin();
    browser().showKey("first");
    QVERIFY(m_driver->waitForValue("0"));
    KeyDocument &document = browser().value().document();
    const QSignalSpy changes(&document, &KeyDocument::changed);
    document.changeExpiry(9000); // It reads first, so it ends after the save.
    document.save({"1"});
    COMPARE_SOON(changes.size(), 2);
    QVERIFY(!canUndo());
    slow.reset();
    VERIFY_SOON(canUndo());
    QCOMPARE(browser().undoStack().undoText(), u"&Undo save of “first”");
    m_driver->press("undoButton");
    COMPARE_SOON(rest().value("first"), "0");
}

void UndoLastWriteTest::writeThatEndsAfterADisconnectIsNotOffered()
{
    const UserWrites::Ticket late = session().writes().begin();
    session().disconnectFromCluster();
    connectWindow();
    browser().undoStack().add({.key = "second", .write = *late});
    QVERIFY(!canUndo());
    saveFirst();
}

QTEST_MAIN(UndoLastWriteTest)
#include "tst_undo_last_write.moc"
