// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/script.h"
#include "daemon/redis/key_context.h"
#include "tests/daemon/redis/stepped_node.h"

#include <QTest>

using namespace dynakv;
using test::SteppedClient;
using test::SteppedNode;

namespace {

QByteArray commandOf(const redis::Args &args)
{
    QByteArray wire;
    redis::appendCommand(wire, args);
    return wire;
}

QByteArray evalOf(const QByteArray &source)
{
    return commandOf({"eval", source, "1", "a"});
}

QByteArray largeScript(int number)
{
    return ("return 1 --" + QByteArray::number(number)).leftJustified(redis::kScriptBytesMax);
}

qint64 storedBytes(const SteppedNode &node)
{
    return std::ssize(node.table.list({.prefix = redis::kScriptsPrefix, .limit = 1000}).keys) *
           redis::kScriptBytesMax;
}

} // namespace

class TestScripts : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void hostileScriptIsStoppedAndChangesNothing_data();
    void hostileScriptIsStoppedAndChangesNothing();
    void sandboxHasNoWayOut();
    void ordinaryWorkFits();
    void loadedScriptIsKnownElsewhere();
    void scriptOfEvalExpires();
    void onlyLongScriptNeedsTheHighestEffort();
    void storedScriptsAreLimited();
    void scriptsUnderWayCountForTheLimit();
};

void TestScripts::hostileScriptIsStoppedAndChangesNothing_data()
{
    QTest::addColumn<QByteArray>("source");
    const auto row = [](const char *name, const QByteArray &source) {
        QTest::newRow(name) << source;
    };
    row("loop", "while true do end");
    row("loop that catches", "while true do pcall(function() while true do end end) end");
    row("tail calls", "local function f() return f() end f()");
    row("recursion", "local function f() return 1 + f() end pcall(f)");
    row("recursion through gsub", "local function f() string.gsub('a', 'a', f) end f()");
    row("doubling", "local s = 'a' while true do s = s .. s end");
    row("memory that is caught", "pcall(string.rep, 'abcdefgh', 1000000) return 1");
    row("empty repetition", "string.rep('', 1e18)");
    row("backtracking", "string.find(string.rep('a', 99), string.rep('a*', 20) .. 'b')");
    row("options",
        "string.match(string.rep('a', 40), string.rep('a?', 40) .. string.rep('a', 40))");
    row("plain search", "local s = string.rep('a', 99999) string.find(s .. s, s .. 'b', 1, true)");
    row("replacement", "string.gsub(string.rep('a', 99999), '', string.rep('%0', 99999))");
    row("comparisons", "local s = string.rep('\\0', 500000) while s <= s do end");
    row("sorting",
        "local s, t = string.rep('\\0', 500000), {} for i = 1, 9000 do t[i] = s end table.sort(t)");
    row("arguments", "local s, t = string.rep('\\0', 500000), {} for i = 1, 900 do t[i] = s end "
                     "math.max(unpack(t))");
    row("numbers as replacements",
        "local s = ('a'):rep(9999) while s:gsub('.', {a = 1e308}) do end");
    row("reply that grows", "local t = {} for i = 1, 30 do t = {t, t} end return t");
    row("reply without end", "local t = {} t[1] = t return t");
}

void TestScripts::hostileScriptIsStoppedAndChangesNothing()
{
    QFETCH(QByteArray, source);
    SteppedNode node;
    SteppedClient client(node);
    const QByteArray reply = client.send(evalOf("redis.call('set', KEYS[1], 1) " + source));
    QVERIFY2(reply.startsWith("-ERR the script was stopped"), reply.left(200).constData());
    QCOMPARE(client.send("exists a\n"), ":0\r\n");
}

void TestScripts::sandboxHasNoWayOut()
{
    SteppedNode node;
    SteppedClient client(node);
    for (const char *name :
         {"os", "io", "debug", "package", "require", "load", "loadstring", "loadfile", "dofile",
          "print", "coroutine", "collectgarbage", "setmetatable", "getmetatable", "xpcall", "warn"})
        QVERIFY2(client.send(evalOf("return " + QByteArray(name))).contains("nonexistent global"),
                 name);
    QCOMPARE(client.send(evalOf("return string.dump or ('').pack or table.move")), "$-1\r\n");
    QVERIFY(client.send(evalOf("\x1bLuaT")).contains("attempt to load a binary chunk"));
    client.send(evalOf("string.left = 1"));
    QCOMPARE(client.send(evalOf("return string.left")), "$-1\r\n");
}

void TestScripts::ordinaryWorkFits()
{
    SteppedNode node;
    SteppedClient client(node);
    client.send("setrange a 1048575 x\n");
    QCOMPARE(client.send(evalOf("return #redis.call('get', KEYS[1])")), ":1048576\r\n");
    QCOMPARE(
        client.send(evalOf("return {string.match('1700000000000:17:abcdef', '^(%d+):(%d+):')}")),
        "*2\r\n$13\r\n1700000000000\r\n$2\r\n17\r\n");
    QCOMPARE(client.send(evalOf(
                 "local t = {3, 1, 2} table.sort(t) return table.concat(t) .. tostring(8 / 2)")),
             "$4\r\n1234\r\n");
    QCOMPARE(client.send(evalOf("return string.find(string.rep(' ', 9000) .. 'a', '([a-z0-9]+)')")),
             ":9001\r\n");
    QCOMPARE(
        client.send(evalOf("return #string.match(' ' .. string.rep('a', 200), '^%s*(.-)%s*$')")),
        ":200\r\n");
    QCOMPARE(client.send(evalOf("return #string.match('123e4567-e89b-12d3-a456-426614174000', "
                                "'^%x+%-%x+%-%x+%-%x+%-%x+$')")),
             ":36\r\n");
    QVERIFY(client.send(evalOf("return math.random(1e15)")) !=
            client.send(evalOf("return math.random(1e15)")));
}

void TestScripts::loadedScriptIsKnownElsewhere()
{
    SteppedNode node;
    SteppedClient client(node);
    const QByteArray sha = redis::shaOf("return 7");
    const QByteArray call = "evalsha " + sha + " 0\n";
    client.send("script load 'return 7'\n");
    node.wallMs += 1'000'000'000;
    QCOMPARE(SteppedClient(node).send(call), ":7\r\n");
    node.table.apply(
        core::Record{.key = redis::kScriptsPrefix + sha, .version = {99, 1}, .value = "return 8"});
    QVERIFY(SteppedClient(node).send(call).startsWith("-NOSCRIPT"));
}

void TestScripts::scriptOfEvalExpires()
{
    SteppedNode node;
    SteppedClient client(node);
    const QByteArray call = "evalsha " + redis::shaOf("return 7") + " 0\n";
    QCOMPARE(client.send("eval 'return 7' 0\n"), ":7\r\n");
    QCOMPARE(SteppedClient(node).send(call), ":7\r\n");
    node.wallMs += 86'400'000;
    QVERIFY(SteppedClient(node).send(call).startsWith("-NOSCRIPT"));
}

void TestScripts::onlyLongScriptNeedsTheHighestEffort()
{
    SteppedNode node;
    SteppedClient client(node);
    client.send("incr a\n");
    QCOMPARE(node.last.effort, core::Effort::Light);
    node.hold();
    client.send("eval 'return 1' 0\n");
    node.finish(); // This stores the script.
    client.settle();
    QCOMPARE(node.firstWaiting().effort, core::Effort::Short);
    node.hold(false);
    node.finish();
    QCOMPARE(client.settle(), ":1\r\n");
    // A token bucket keeps two numbers in one value. Its pattern must fit a short run.
    redis::KeyContext keyContext(redis::kNoKey, nullptr, 1, 1000);
    keyContext.budget.stepUsMax = 0; // Otherwise a busy machine could end it.
    QByteArray output;
    redis::Reply reply(output, false);
    redis::runScript("return (string.match('99.5:1700000000.123456', '([^:]+):([^:]+)'))", {}, {},
                     keyContext, reply);
    QCOMPARE(output, "$4\r\n99.5\r\n");
    // The first run ends at its limit, and its change must not count.
    QCOMPARE(client.send(
                 evalOf("local n = redis.call('incr', KEYS[1]) string.rep('ab', 99999) return n")),
             ":2\r\n");
    QCOMPARE(node.last.effort, core::Effort::Long);
}

void TestScripts::storedScriptsAreLimited()
{
    SteppedNode node;
    SteppedClient client(node);
    for (int i = 0; i < 400; ++i)
        QCOMPARE(client.send(commandOf({"eval", largeScript(i), "0"})), ":1\r\n");
    QVERIFY(storedBytes(node) > 7 << 20 && storedBytes(node) <= 8 << 20);
    QByteArray reply;
    for (int i = 400; i < 800; ++i)
        reply = client.send(commandOf({"script", "load", largeScript(i)}));
    QVERIFY(storedBytes(node) > 15 << 20 && storedBytes(node) <= 16 << 20);
    QVERIFY(reply.startsWith("-OOM") && reply.contains("SCRIPT FLUSH"));
    // Clients load their scripts again at each start.
    QVERIFY(client.send(commandOf({"script", "load", largeScript(400)})).startsWith("$40"));
    QCOMPARE(client.send("script flush\n"), "+OK\r\n");
    QVERIFY(client.send(commandOf({"script", "load", largeScript(799)})).startsWith("$40"));
}

void TestScripts::scriptsUnderWayCountForTheLimit()
{
    for (const bool areEqual : {false, true}) {
        SteppedNode node;
        node.hold();
        std::deque<SteppedClient> clients;
        for (int i = 0; i < 400; ++i)
            clients.emplace_back(node).send(
                commandOf({"script", "load", largeScript(areEqual ? 0 : i)}));
        QCOMPARE(node.waiting() == clients.size(), areEqual);
        while (node.waiting() > 0)
            node.finish();
        QVERIFY(storedBytes(node) <= 16 << 20);
    }
}

QTEST_GUILESS_MAIN(TestScripts)
#include "tst_scripts.moc"
