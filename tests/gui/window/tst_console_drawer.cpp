// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/console/command_field.h"
#include "admin-gui/console/completion.h"
#include "admin-gui/console/reply_text.h"
#include "admin-gui/widgets/text_label.h"
#include "tests/gui/support/window_test.h"

#include <QApplication>
#include <QLineEdit>
#include <QPlainTextEdit>

using namespace dynakv::admin;
using namespace dynakv::test;

/// The console of the real window against real daemons.
class ConsoleTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void repliesLookAsInRedisCli();
    void commandsUseTheSelectedDatabase();
    void flushNeedsConfirmation();
    void readOnlyConnectionChangesNothing();
    void keyboardRecallsAndCompletes();
    void linesRunUntilOneFails();
    void hashesAndJsonAreLaidOut();
    void historyOutlivesTheWindow();

private:
    CommandField &field() { return m_driver->find<CommandField>("consoleField"); }
    QPlainTextEdit &output() { return m_driver->find<QPlainTextEdit>("consoleOutput"); }
    QByteArray hint() { return m_driver->find<TextLabel>("consoleHint").fullText().toUtf8(); }
    void openConsole();
    void submit(const QByteArray &line);
    /// Waits for the reply to the last line, and returns it.
    QByteArray reply();
    QByteArray replyTo(const QByteArray &line)
    {
        submit(line);
        return reply();
    }
};

void ConsoleTest::openConsole()
{
    m_driver->shortcut(Qt::Key_J);
    VERIFY_SOON(field().hasFocus());
}

void ConsoleTest::submit(const QByteArray &line)
{
    output().clear();
    field().setText(QString::fromUtf8(line));
    QTest::keyClick(&field(), Qt::Key_Return);
}

QByteArray ConsoleTest::reply()
{
    if (!QTest::qWaitFor([this] { return output().blockCount() > 1; }, 30'000))
        return "no reply";
    return output().toPlainText().section(u'\n', 1).toUtf8();
}

void ConsoleTest::repliesLookAsInRedisCli()
{
    connectWindow();
    openConsole();
    QCOMPARE(replyTo("set 'a b' \"<b>\\xff\\n\\\"\""), "OK");
    QCOMPARE(m_cluster->rest(0).get("/key/redis/0/a%20b?raw&r=quorum").body, "<b>\xff\n\"");
    QCOMPARE(replyTo("MGET \"a b\" none"), "1) \"<b>\\xff\\n\\\"\"\n2) (nil)");
    QCOMPARE(replyTo("RPUSH l 1 2 3 4 5 6 7 8 9 10"), "(integer) 10");
    QVERIFY(replyTo("LRANGE l 0 -1").endsWith("\n 9) \"9\"\n10) \"10\""));
    QCOMPARE(replyTo("KEYS none"), "(empty array)");
    QVERIFY(replyTo("INFO server").startsWith("# Server\nredis_version:"));
    QVERIFY(replyTo("GET l").startsWith("(error) WRONGTYPE"));
    QVERIFY(replyTo("NONSENSE").startsWith("(error) ERR unknown command"));
    QVERIFY(replyTo("GET \"l").startsWith("(error) A closing quote"));

    QCOMPARE(replyTo("multi"), "OK");
    QCOMPARE(replyTo("LLEN l"), "QUEUED");
    QCOMPARE(replyTo("LPOP l 2"), "QUEUED");
    QCOMPARE(replyTo("exec"), "1) (integer) 10\n2) 1) \"1\"\n   2) \"2\"");

    const QByteArray large(3 * kShownReplyBytes, 'x');
    QCOMPARE(replyTo("APPEND large " + large), "(integer) " + QByteArray::number(large.size()));
    const QByteArray cut = replyTo("GET large");
    QVERIFY(cut.size() < kShownReplyBytes + 100 && cut.endsWith("too long for the console."));
}

void ConsoleTest::commandsUseTheSelectedDatabase()
{
    connectWindow();
    openConsole();
    Session &session = m_driver->window().session();
    session.setPlace(Place::ofDatabase(3));
    QCOMPARE(label("consolePrompt"), "db3>");
    QCOMPARE(replyTo("INCR n"), "(integer) 1");
    QVERIFY(m_cluster->waitForValue("redis/3/n", "1"));
    QCOMPARE(replyTo("SELECT 4"), "OK");
    QCOMPARE(session.place(), Place::ofDatabase(4));
    QCOMPARE(replyTo("GET n"), "(nil)");
    QVERIFY(replyTo("SELECT 16").startsWith("(error)"));

    QCOMPARE(replyTo("MULTI"), "OK");
    QCOMPARE(replyTo("DEL n"), "QUEUED");
    QCOMPARE(label("consolePrompt"), "db4(TX)>");
    session.setPlace(Place::ofDatabase(3));
    QCOMPARE(replyTo("EXEC"), "(error) ERR EXEC without MULTI");
    QCOMPARE(replyTo("GET n"), "\"1\"");
}

void ConsoleTest::flushNeedsConfirmation()
{
    write("redis/0/a", "1");
    write("redis/1/a", "1");
    connectWindow();
    openConsole();
    submit("\"flush\\x64b\" async");
    confirm("Redis database 0", 1);
    QVERIFY(reply().startsWith("Cancelled"));
    QCOMPARE(replyTo("MULTI"), "OK");
    QCOMPARE(replyTo("FLUSHALL"), "QUEUED");
    submit("EXEC");
    confirm("all Redis databases", 1);
    QCOMPARE(replyTo("EXISTS a"), "(integer) 1");

    submit("FLUSHDB");
    confirm("Redis database 0");
    QCOMPARE(reply(), "OK");
    QCOMPARE(replyTo("EXISTS a"), "(integer) 0");
    QCOMPARE(rest().value("redis/1/a"), "1");
}

void ConsoleTest::readOnlyConnectionChangesNothing()
{
    write("redis/0/a", "1");
    connectWindow();
    openConsole();
    m_driver->window().session().setReadOnly(true);
    for (const char *const line : {"INCR a", "GETDEL a", "FLUSHALL", "PUBLISH news x"})
        QCOMPARE(replyTo(line), "(error) This connection is read only.");
    QCOMPARE(replyTo("GET a"), "\"1\"");
}

void ConsoleTest::linesRunUntilOneFails()
{
    connectWindow();
    openConsole();
    submit("SET a 'one\ntwo'\r\n\nSELECT 2\nSET b 1\nLPUSH b x\nDEL b");
    VERIFY_SOON(output().toPlainText().endsWith(u"1 further line was not run."));
    QCOMPARE(rest().get("/key/redis/0/a?raw&r=quorum").body, "one\ntwo");
    QCOMPARE(replyTo("GET b"), "\"1\"");
    submit("MULTI\nLPUSH b x\nEXEC\nDEL b");
    VERIFY_SOON(output().toPlainText().endsWith(u"1 further line was not run."));
    QVERIFY(replyTo("DEL b\nGET 'open").contains("A closing quote"));
    submit("FLUSHDB\nSET c 1");
    confirm("Redis database 2", 1);
    QCOMPARE(replyTo("EXISTS b c"), "(integer) 1");
    QTest::keyClicks(&field(), QStringLiteral("PING"));
    QTest::keyClick(&field(), Qt::Key_Return, Qt::ShiftModifier);
    QTest::keyClicks(&field(), QStringLiteral("hget "));
    QCOMPARE(field().text(), u"PING\nhget ");
    QCOMPARE(hint(), "HGET key field");
}

void ConsoleTest::hashesAndJsonAreLaidOut()
{
    connectWindow();
    openConsole();
    QCOMPARE(replyTo(R"(HSET h a 1 data '{"n":1}')"), "(integer) 2");
    QCOMPARE(replyTo("hgetall h"),
             "\"a\"    => \"1\"\n\"data\" => {\n            \"n\": 1\n          }");
}

void ConsoleTest::historyOutlivesTheWindow()
{
    connectWindow();
    openConsole();
    QCOMPARE(replyTo("ECHO kept"), "\"kept\"");
    QCOMPARE(replyTo("ECHO dkt1.a"), "\"dkt1.a\"");
    m_driver->openWindow();
    connectWindow();
    openConsole();
    QTest::keyClick(&field(), Qt::Key_Up);
    QCOMPARE(field().text(), u"ECHO kept");
}

void ConsoleTest::keyboardRecallsAndCompletes()
{
    for (const char *const key :
         {"redis/0/user:10", "redis/0/user:11", "redis/0/my%20key", "usual"})
        write(key, "1");
    connectWindow();
    openConsole();
    QTest::keyClicks(&field(), QStringLiteral("hge"));
    COMPARE_SOON(hint(), "HGET   HGETALL");
    QTest::keyClicks(&field(), QStringLiteral("\ta\tus\t"));
    COMPARE_SOON(field().text(), QStringLiteral("HGETALL user:1"));
    QCOMPARE(hint(), "user:10   user:11");
    field().setText(QStringLiteral("GET m"));
    QTest::keyClick(&field(), Qt::Key_Tab);
    COMPARE_SOON(field().text(), QStringLiteral("GET \"my key\" "));
    // A page that is not the last one does not tell how the other keys go on.
    QCOMPARE((OpenWord{"GET ", "u"}.completedBy({"user:1", "user:2"}, false).line),
             QStringLiteral("GET u"));

    QCOMPARE(replyTo("ECHO 1"), "\"1\"");
    QCOMPARE(replyTo("ECHO 2"), "\"2\"");
    QTest::keyClicks(&field(), QStringLiteral("new"));
    for (const auto &[key, line] : {std::pair(Qt::Key_Up, "ECHO 2"),
                                    {Qt::Key_Up, "ECHO 1"},
                                    {Qt::Key_Up, "ECHO 1"},
                                    {Qt::Key_Down, "ECHO 2"},
                                    {Qt::Key_Down, "new"}}) {
        QTest::keyClick(&field(), key);
        QCOMPARE(field().text(), QLatin1String(line));
    }
    QTest::keyClick(&field(), Qt::Key_Escape);
    QVERIFY(!field().isVisible());
}

QTEST_MAIN(ConsoleTest)
#include "tst_console_drawer.moc"
