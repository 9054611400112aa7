// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/private_file.h"
#include "admin-gui/keys/browser_page.h"
#include "admin-gui/keys/key_panel.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/editing/value_panel.h"
#include "admin-gui/values/editing/value_tabs.h"
#include "admin-gui/widgets/empty_state.h"
#include "admin-gui/widgets/question_dialog.h"
#include "tests/gui/support/redis_window_test.h"

#include <QDir>
#include <QFileInfo>
#include <QLineEdit>
#include <QPushButton>
#include <QSignalSpy>

using namespace dynakv;
using namespace dynakv::admin;
using namespace dynakv::test;

/// What the window keeps between its starts, and how it helps to find a key again.
class RememberingTest final : public RedisWindowTest
{
    Q_OBJECT
    BrowserPage &browser() { return *m_driver->window().findChild<BrowserPage *>(); }

private Q_SLOTS:
    void startBringsBackTabsDraftsAndFavourites()
    {
        write("a", R"({"mine":1,"theirs":1})");
        write("b", "2");
        showKey("b");
        QVERIFY(m_driver->waitForValue("2"));
        m_driver->press("favouriteButton");
        m_driver->shortcut(Qt::Key_T);
        showKey("a");
        QVERIFY(m_driver->waitForValue(R"({"mine":1,"theirs":1})"));
        m_driver->type(QStringLiteral(R"({"mine":5,"theirs":1})"));
        const QString file = privatePathOf(m_driver->window().session().status().clusterId, "tabs");
        QVERIFY(m_driver->window().close());
        QCOMPARE(QFileInfo(file).permissions() &
                     (QFile::ReadGroup | QFile::ReadOther | QFile::ReadOwner),
                 QFile::ReadOwner);
        write("a", R"({"mine":1,"theirs":7})");

        m_driver->openWindow();
        connectWindow();
        QCOMPARE(browser().tabs().panels().size(), 2U);
        QCOMPARE(browser().tabs().favourites(), QByteArrayList{"b"});
        VERIFY_SOON(m_driver->window().isWindowModified());
        QVERIFY(m_driver->editor().toPlainText().contains(u'5'));
        m_driver->shortcut(Qt::Key_S);
        QVERIFY(m_cluster->waitForValue("a", R"({"mine":5,"theirs":7})"));
    }

    void severalWritesAreUndoneAndRedone()
    {
        write("a", "0");
        showKey("a");
        QVERIFY(m_driver->waitForValue("0"));
        for (const char *value : {"1", "2"}) {
            m_driver->type(QLatin1String(value));
            m_driver->shortcut(Qt::Key_S);
            VERIFY_SOON(browser().undoStack().canUndo());
        }
        for (const auto &[button, value] : {std::pair("undoButton", "1"),
                                            {"undoButton", "0"},
                                            {"redoButton", "1"},
                                            {"redoButton", "2"}}) {
            VERIFY_SOON(m_driver->find<QWidget>(button).isVisible());
            m_driver->press(button);
            QVERIFY(m_driver->waitForValue(value));
            QVERIFY(m_cluster->waitForValue("a", value));
        }
    }

    void undoLeavesTheExpiryOfAnotherClient()
    {
        redis("SET a old EX 600");
        showKey("redis/0/a");
        KeyDocument &document = browser().value().document();
        VERIFY_SOON(document.state() == KeyDocument::State::Ready);
        document.changeExpiry(3600);
        VERIFY_SOON(browser().undoStack().canUndo());
        redis("SET a lasting");
        const QSignalSpy refusals(&browser().undoStack(), &UndoStack::failed);
        browser().undoStack().undo();
        COMPARE_SOON(refusals.size(), 1);
        QCOMPARE(redis("TTL a"), "-1");
    }

    void searchIgnoresAccentsAndNamesOtherPlaces()
    {
        write("other", "1");
        redis("HSET user:Renée a 1 b 2", 3);
        VERIFY_SOON(m_cluster->rest(0).get("/key/redis/3/user:Ren%C3%A9e").status == 200);
        connectWindow();
        m_driver->filter(QStringLiteral("renee"));
        auto *const go = browser().keys().findChild<EmptyState *>()->findChild<QPushButton *>();
        COMPARE_SOON(go->text(), u"Go to Redis database 3");
        go->click();
        VERIFY_SOON(cells("keyTable").startsWith(u"user:Renée|") &&
                    cells("keyTable").contains(u"2 fields"));
    }

    void historyFitsIntoASmallWindow()
    {
        write("a", "1");
        m_driver->window().resize(1024, 640);
        showKey("a");
        QVERIFY(m_driver->waitForValue("1"));
        browser().toggleHistory();
        QCoreApplication::processEvents();
        QCOMPARE_LE(m_driver->window().minimumSizeHint().width(), 1024);
    }

    void longNameLeavesTheTitleOfAQuestion()
    {
        const QString name(200, u'k');
        showText(&m_driver->window(), QStringLiteral("Delete “%1”?").arg(name),
                 QStringLiteral("Text."));
        QCOMPARE_LT(m_driver->questionTitle().size(), 60);
        QVERIFY(m_driver->questionText().startsWith(name));
    }

    void tildeIsTheHomeFolder()
    {
        m_driver->window().setAccessFile(QStringLiteral("~/a.access"));
        QCOMPARE(m_driver->find<QLineEdit>("connectAccessFile").text(),
                 QDir::home().filePath(QStringLiteral("a.access")));
    }
};

QTEST_MAIN(RememberingTest)
#include "tst_remembering.moc"
