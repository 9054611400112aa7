// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/scripting/script.h"
#include "daemon/redis/programs/key_context.h"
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

/// Runs \a source on the key `a` with the long budget, but a slow build cannot end it.
QByteArray replyWithoutClock(const QByteArray &source, core::Effort effort = core::Effort::Long)
{
    redis::KeyContext keyContext("redis/0/a", nullptr, 1, 1000, effort);
    keyContext.budget.timeUsLeft = 3'600'000'000;
    QByteArray output;
    redis::Reply reply(output, false);
    const redis::Args keys{"a"};
    redis::runScript({source, keys}, keyContext, reply);
    return output + (keyContext.fault ? keyContext.fault->message() : QByteArray());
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
    void garbageDoesNotCountInASlowRun();
    void hostileScriptIsStoppedAndChangesNothing_data();
    void hostileScriptIsStoppedAndChangesNothing();
    void faultyScriptGetsAnError_data();
    void faultyScriptGetsAnError();
    void sandboxHasNoWayOut();
    void callSeesNothingOfAnEarlierOne_data();
    void callSeesNothingOfAnEarlierOne();
    void readOnlyScriptNeedsOnlyTheRightToRead();
    void ordinaryWorkFits();
    void ordinaryTextsFit_data();
    void ordinaryTextsFit();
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
    row("loop in a handler",
        "xpcall(function() while true do end end, function() while true do end end)");
    row("loop in a coroutine",
        "coroutine.resume(coroutine.create(function() while true do end end))");
    row("loop in a metamethod",
        "return setmetatable({}, {__index = function() while true do end end}).a");
    row("memory of coroutines",
        "local t = {('a'):rep(7000):byte(1, -1)} while true do "
        "coroutine.resume(coroutine.create(function() end), unpack(t)) end");
    row("code without end", "load(function() return 'return [' .. ('='):rep(9999) end)");
    row("moved items", "table.insert({}, -2^31, 1)");
    row("deep pattern", "string.find(('a'):rep(50000), ('a?'):rep(50000))");
    row("balanced text", "string.find(('('):rep(900000), '%b()')");
    row("JSON that grows", "local t = {} for i = 1, 60 do t = {t, t} end cjson.encode(t)");
    row("JSON with holes", "cjson.encode_sparse_array(false, 0) cjson.encode({[1e300] = 1})");
    row("doubling", "local s = 'a' while true do s = s .. s end");
    row("memory that is caught", "pcall(string.rep, 'abcdefgh', 9000000) return 1");
    row("empty repetition", "string.rep('', 1e18)");
    row("backtracking", "string.find(string.rep('a', 99), string.rep('a*', 20) .. 'b')");
    row("options",
        "string.match(string.rep('a', 40), string.rep('a?', 40) .. string.rep('a', 40))");
    row("plain search", "local s = string.rep('a', 999999) string.find(s .. s, s .. 'b', 1, true)");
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
    for (const auto effort : {core::Effort::Long, core::Effort::Slow}) {
        redis::KeyContext keyContext("redis/0/a", nullptr, 1, 1 << 20, effort);
        keyContext.budget.timeUsLeft = 100'000; // Otherwise each slow run takes five seconds.
        redis::Program program;
        redis::appendCommand(program.commands,
                             {"eval", "redis.call('set', KEYS[1], 1) " + source, "1", "a"});
        const QByteArray reply = redis::runProgram(program, keyContext, true);
        QVERIFY2(reply.contains("-ERR the script was stopped"), reply.left(200).constData());
        QCOMPARE(redis::changeOf(program, keyContext, reply).kind, core::Change::Kind::Rejected);
    }
}

void TestScripts::faultyScriptGetsAnError_data()
{
    QTest::addColumn<QByteArray>("source");
    QTest::addColumn<QByteArray>("error");
    const auto row = [](const char *name, const QByteArray &source, const QByteArray &error) {
        QTest::newRow(name) << source << error;
    };
    row("recursion", "local function f() return 1 + f() end f()", "stack overflow");
    row("recursion through gsub", "local function f() string.gsub('a', 'a', f) end f()",
        "C stack overflow");
    row("recursion through coroutines", "local function f() coroutine.wrap(f)() end f()",
        "C stack overflow");
    row("nested code", "return " + QByteArray(9999, '{'), "too many syntax levels");
    row("nested JSON", "cjson.decode_max_depth(1e9) cjson.decode(('['):rep(99999))",
        "too many nested");
    row("JSON without end", "cjson.encode_max_depth(1e9) local t = {} t[1] = t cjson.encode(t)",
        "excessive nesting");
    row("overflow in unpack", "unpack({1}, 0, 2^31 - 1)", "too many results");
    row("whole range in unpack", "unpack({1}, -2^31, 2^31 - 1)", "too many results");
    row("overflow in tohex", "error(bit.tohex(65535, -2^31))", "0000FFFF");
    row("long string", "return [" + QByteArray(60'000, '=') + "[a]]", "unfinished long string");
    row("collection while parsing",
        "local n = 0 load(function() collectgarbage() collectgarbage('restart') n = n + 1 "
        "return n < 99 and ' ' or n == 99 and 'error(1)' or nil end, '=' .. n .. 'name')()",
        "0name:1: 1");
    row("error without a text", "error({})", "-ERR unknown error");
    row("line break in an error", "error({err = 'A b\\r\\n+OK'})", "-A b  +OK script: ");
    row("missing library", "io.read()", "nonexistent global variable 'io'");
    row("write with no-writes", "#!lua flags=no-writes\nredis.call('del', KEYS[1])",
        "not allowed from read-only");
}

void TestScripts::faultyScriptGetsAnError()
{
    QFETCH(QByteArray, source);
    QFETCH(QByteArray, error);
    const QByteArray reply = replyWithoutClock(source);
    QVERIFY2(reply.startsWith('-') && reply.contains(error), reply.left(200).constData());
}

void TestScripts::sandboxHasNoWayOut()
{
    SteppedNode node;
    SteppedClient client(node);
    for (const char *name : {"io", "debug", "package", "require", "module", "loadfile", "dofile",
                             "print", "getfenv", "setfenv", "newproxy"})
        QVERIFY2(client.send(evalOf("return " + QByteArray(name))).contains("nonexistent global"),
                 name);
    QCOMPARE(
        client.send(evalOf(
            "local names = {} for name in pairs(os) do names[#names + 1] = name end return names")),
        "*1\r\n$5\r\nclock\r\n");
    QCOMPARE(client.send(evalOf("return string.dump")), "$-1\r\n");
    // Only the parser of source code has this error.
    for (const char *source :
         {"\x1bLuaQ", "assert(loadstring('\\27LuaQ'))",
          "local t = {'\\27LuaQ'} assert(load(function() return table.remove(t) end))"})
        QVERIFY2(client.send(evalOf(source)).contains("unexpected symbol"), source);
}

void TestScripts::callSeesNothingOfAnEarlierOne_data()
{
    QTest::addColumn<QByteArray>("change");
    QTest::addColumn<QByteArray>("isChanged");
    const auto row = [](const char *name, const QByteArray &change, const QByteArray &isChanged) {
        QTest::newRow(name) << change << isChanged;
    };
    row("global", "rawset(_G, 'left', ARGV[1])", "rawget(_G, 'left')");
    row("protection of globals", "setmetatable(_G, nil)", "not getmetatable(_G)");
    row("library table", "string.left = ARGV[1]", "string.left");
    row("function of redis", "redis.call = type", "redis.call == type");
    row("metatable of strings", "getmetatable('').__index = {left = 1}", "('').left");
    row("setting of cjson", "cjson.encode_number_precision(1)", "cjson.encode(1.25) ~= '1.25'");
    row("protocol", "redis.setresp(3)", "redis.call('get', KEYS[1]) == nil");
    row("random seed", "math.randomseed(7)",
        "(function(r) math.randomseed(7) local same = r == math.random() .. math.random() "
        "math.randomseed(7) return same end)(math.random() .. math.random())");
}

void TestScripts::callSeesNothingOfAnEarlierOne()
{
    QFETCH(QByteArray, change);
    QFETCH(QByteArray, isChanged);
    SteppedNode node;
    SteppedClient first(node);
    SteppedClient second(node);
    first.granted = {.writePrefixes = {"redis/0/a"}};
    second.granted = {.writePrefixes = {"redis/0/b"}};
    const QByteArray look = "return (" + isChanged + ") and 1 or 0";
    const QByteArray both = "if ARGV[1] then " + change + " end " + look;
    // The second token runs the same script and another one, also after a run that was stopped.
    for (const QByteArray &source : {both, look}) {
        QCOMPARE(first.send(commandOf({"eval", both, "1", "a", "secret"})), ":1\r\n");
        QCOMPARE(second.send(commandOf({"eval", source, "1", "b"})), ":0\r\n");
        QVERIFY(
            first.send(commandOf({"eval", change + " string.rep('a', 1e9)", "1", "a", "secret"}))
                .startsWith("-ERR the script was stopped"));
        QCOMPARE(second.send(commandOf({"eval", source, "1", "b"})), ":0\r\n");
    }
}

void TestScripts::readOnlyScriptNeedsOnlyTheRightToRead()
{
    SteppedNode node;
    SteppedClient client(node);
    const QByteArray get = "return redis.call('get', KEYS[1])";
    const QByteArray slow = "string.rep('ab', 99999) ";
    client.send("set a 1\nset b 2\n" + commandOf({"script", "load", get}));
    client.granted = {.readPrefixes = {"redis/0/a"}};
    QCOMPARE(client.send("evalsha_ro " + redis::shaOf(get) + " 1 a\n"), "$1\r\n1\r\n");
    for (const QByteArray &start : {QByteArray(), slow}) {
        QCOMPARE(client.send(commandOf({"eval_ro", start + get, "1", "a"})), "$1\r\n1\r\n");
        QVERIFY(client.send(commandOf({"eval_ro", start + "redis.call('del', KEYS[1])", "1", "a"}))
                    .startsWith("-ERR Write commands are not allowed"));
    }
    QVERIFY(client.send(commandOf({"eval_ro", "#!lua\nredis.call('del', KEYS[1])", "1", "a"}))
                .startsWith("-ERR Can not execute"));
    QVERIFY(client.send(commandOf({"eval_ro", get, "1", "b"})).startsWith("-NOPERM"));
    QVERIFY(client.send(commandOf({"eval_ro", "return redis.call('get', 'b')", "1", "a"}))
                .startsWith("-NOPERM"));
    QVERIFY(client.send(commandOf({"eval", get, "1", "a"})).startsWith("-NOPERM"));
    // Such a token stores no script.
    QVERIFY(
        client.send("evalsha_ro " + redis::shaOf(slow + get) + " 1 a\n").startsWith("-NOSCRIPT"));
    QCOMPARE(client.send("get a\n"), "$1\r\n1\r\n");
    client.granted = {.readPrefixes = {"config/"}};
    QVERIFY(client.send("eval_ro 'return 1' 0\n").startsWith("-NOPERM"));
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
    QVERIFY(client.send(evalOf("return math.random() .. math.random()")) !=
            client.send(evalOf("return math.random() .. math.random()")));
}

void TestScripts::ordinaryTextsFit_data()
{
    QTest::addColumn<QByteArray>("expression");
    QTest::addColumn<int>("result");
    const auto row = [](const char *name, const QByteArray &expression, int result) {
        QTest::newRow(name) << expression << result;
    };
    row("numbers as texts", "math.max('900', '1000')", 1000);
    row("quotient in a text", "#('w:' .. 120 / 60)", 3);
    row("trimming", "#(' ' .. ('a b'):rep(9000) .. ' '):match('^%s*(.-)%s*$')", 27'000);
    row("fields", "#select(4, (('a'):rep(900) .. ':'):rep(4):match('(.-):(.-):(.-):(.-):'))", 900);
    row("words", "select(2, ('ab cd, '):rep(9000):gsub('(%w+)%s+(%w+)', '%2 %1'))", 9000);
    row("largest value", "#('a'):rep(2^20):upper()", 1 << 20);
    row("JSON", "#cjson.encode(cjson.decode('[' .. ('{\"id\":1},'):rep(9999) .. '1]'))", 89'994);
}

void TestScripts::ordinaryTextsFit()
{
    QFETCH(QByteArray, expression);
    QFETCH(int, result);
    QCOMPARE(replyWithoutClock("return " + expression), ':' + QByteArray::number(result) + "\r\n");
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
    keyContext.budget.timeUsLeft = 3'600'000'000; // Otherwise a slow build could end it.
    QByteArray output;
    redis::Reply reply(output, false);
    redis::runScript({"return (string.match('99.5:1700000000.123456', '([^:]+):([^:]+)'))"},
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

void TestScripts::garbageDoesNotCountInASlowRun()
{
    const auto reply = [](const char *source) {
        return replyWithoutClock(source, core::Effort::Slow);
    };
    QCOMPARE(reply("local s = '' for i = 1, 9000 do s = s .. '0123456789' end return #s"),
             ":90000\r\n");
    QCOMPARE(reply("local s, n = string.rep('x', 9000), 0 for i = 1, 9000 do "
                   "n = n + #cjson.decode(cjson.encode({s .. i}))[1]:gsub('^x', 'y') end return n"),
             ":81034893\r\n");
    QCOMPARE(
        reply("return coroutine.wrap(function() local n = 0 for i = 1, 9000 do "
              "n = n + loadstring('return ' .. i .. string.rep(' ', 9000))() end return n end)()"),
        ":40504500\r\n");
    QVERIFY(reply("local t = {} for i = 1, 900 do t[i] = string.rep('x', 1e5) .. i end")
                .contains("too much memory"));
}

QTEST_GUILESS_MAIN(TestScripts)
#include "tst_scripts.moc"
