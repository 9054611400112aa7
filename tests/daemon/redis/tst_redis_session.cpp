// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/updates/update_round.h"
#include "daemon/redis/programs/key_context.h"
#include "tests/daemon/redis/stepped_node.h"

#include <QRegularExpression>
#include <QTest>

#include <set>

using namespace dynakv;
using test::SteppedClient;
using test::SteppedNode;
using Status = core::WriteOutcome::Status;

class TestRedisSession : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void commandsOfOneKeyKeepTheirOrder();
    void onlySetWithoutOldValueIsAPlainWrite();
    void commandsThatDoNotFitIntoAnUpdateRunOnce();
    void failuresSayWhetherSomethingMayHaveChanged();
    void stopRefusesCommandsThatHaveNotBegun();
    void staleReadsAreErrors();
    void bytesComeBackUnchanged_data();
    void bytesComeBackUnchanged();
    void jsonStringOfRestIsUnquotedAndSurvivesExpire();
    void counterKeepsItsExpiryExactly();
    void newExpiryPassesWithFullMemoryAndKeepsTheTag();
    void watchSeesEachChange();
    void watchSeesExpireInTheRoundOfExec();
    void replyWithoutSpaceChangesNothing();
    void repliesWaitForSpace();
    void longReadOnlyTransactionRunsAtTheHome();
    void transactionsShareTheMemoryBudget();
    void largeTransactionEndsAfterItsTime();
    void slowPatternLetsOthersRun();
    void execFailsIfAReadMissedWhatWatchSaw();
    void largeValuesAreReadAFewAtATime();
    void transactionBeyondTheLimitsChangesNothing();
    void flushDeletesOnlyDatabases();
    void scanReturnsEachKeyOnceThroughAnyConnection();
    void tokenLimitsEachWayToAKey();
    void webPageCannotSendCommands();
    void largeRepliesAreRefused();
    void malformedUpdateOfAPeerChangesNothing();
    void eachCommandIsCountedOnceWithItsKeys();
    void infoCountsTheKeysOfEachDatabase();
};

void TestRedisSession::commandsOfOneKeyKeepTheirOrder()
{
    SteppedNode node;
    SteppedClient client(node);
    node.hold();
    QCOMPARE(client.send("set a 1\n"), "");
    QCOMPARE(client.send("incr a\nincr a\nget a\ndel a\n"), "");
    QByteArray replies;
    for (int update = 0; update < 3; ++update) { // Both INCR share one.
        QCOMPARE(node.waiting(), 1);
        node.finish();
        replies += client.settle();
    }
    QCOMPARE(replies, "+OK\r\n:2\r\n:3\r\n$1\r\n3\r\n:1\r\n");
}

void TestRedisSession::onlySetWithoutOldValueIsAPlainWrite()
{
    SteppedNode node;
    SteppedClient client(node);
    for (const char *command :
         {"set a get\n", "set a 1 px 5\n", "setex a 1 nx\n", "mset a 1 b 2\n"}) {
        QCOMPARE(client.send(command), "+OK\r\n");
        QVERIFY2(!node.last.isUpdate(), command);
        QCOMPARE(node.last.concern.kind, core::WriteConcern::Kind::Quorum);
    }
    for (const char *command :
         {"set a 1 NX\n", "set a 1 ex 5 xx\n", "set a 1 get\n", "set a 1 keepttl\n",
          "set a 1 pxat 1\n", "setnx a 1\n", "getset a 1\n"}) {
        client.send(command);
        QVERIFY2(node.last.isUpdate(), command);
    }
}

void TestRedisSession::commandsThatDoNotFitIntoAnUpdateRunOnce()
{
    SteppedNode node;
    SteppedClient client(node);
    QCOMPARE(client.send("setrange a 599999 x\n"), ":600000\r\n");
    QCOMPARE(client.send(QByteArray("expire a 9 nx\npersist a\n").repeated(3)),
             QByteArray(":1\r\n").repeated(6));
}

void TestRedisSession::failuresSayWhetherSomethingMayHaveChanged()
{
    SteppedNode node;
    SteppedClient client(node);
    node.hold();
    const auto replyAfter = [&](Status status) {
        client.send("incr a\n");
        node.finish(0, status);
        return client.settle();
    };
    QCOMPARE(replyAfter(Status::NotReady), "-TRYAGAIN why\r\n");
    QVERIFY(replyAfter(Status::NoSpace).startsWith("-OOM"));
    QVERIFY(replyAfter(Status::TooFewReplicas).startsWith("-ERR outcome unknown"));
    QVERIFY(replyAfter(Status::Failed).startsWith("-ERR outcome unknown"));
    node.transactionFailure = core::TransactionOutcome{{Status::TooFewReplicas}};
    QVERIFY(client.send("del a b\n").startsWith("-ERR outcome unknown"));
    QVERIFY(!client.session.hasEnded());
    QCOMPARE(node.context.unknownOutcomes, 3);
    QCOMPARE(node.context.refusals, 2);
}

void TestRedisSession::stopRefusesCommandsThatHaveNotBegun()
{
    SteppedNode node;
    SteppedClient client(node);
    node.hold();
    client.send("incr a\n");
    QCOMPARE(client.send("incr a\nget a\nmulti\nincr b\n"), "");
    client.session.stop();
    QCOMPARE(client.send("exec\n\nping\n"), "");
    node.finish();
    const QByteArray refusals = redis::errorReply(redis::kStopping).repeated(2);
    QCOMPARE(client.settle(), ":1\r\n" + refusals + "+OK\r\n+QUEUED\r\n" + refusals);
    QCOMPARE(node.waiting(), 0);
    QVERIFY(client.session.isIdle());
}

void TestRedisSession::staleReadsAreErrors()
{
    SteppedNode node;
    SteppedClient client(node);
    client.send("set a 1\n");
    node.endLease(true);
    QCOMPARE(client.send("get a\ndbsize\n"), "$1\r\n1\r\n:1\r\n");
    node.endLease(false);
    for (const char *command :
         {"get a\n", "mget a\n", "exists a b\n", "scan 0\n", "flushdb\n", "watch a\n"})
        QVERIFY2(client.send(command).startsWith("-TRYAGAIN"), command);
    QCOMPARE(client.send("multi\nset a 2\nexec\n"), "+OK\r\n+QUEUED\r\n*-1\r\n");
}

void TestRedisSession::bytesComeBackUnchanged_data()
{
    QTest::addColumn<QByteArray>("value");
    QTest::addColumn<bool>("isJson");
    for (const char *json : {"12", "1e5", "{\"a\": 1}", "null"})
        QTest::newRow(json) << QByteArray(json) << true;
    for (const char *raw : {"", "\"quoted\"", " 1", "1\n", "012", "{\"a\":1,\"a\":2}", "text"})
        QTest::newRow(QByteArray(raw).toHex().prepend("raw ").constData())
            << QByteArray(raw) << false;
}

void TestRedisSession::bytesComeBackUnchanged()
{
    QFETCH(QByteArray, value);
    QFETCH(bool, isJson);
    SteppedNode node;
    SteppedClient client(node);
    QByteArray wire;
    redis::appendCommand(wire, {"set", "a", value});
    QCOMPARE(client.send(wire + "get a\n"),
             "+OK\r\n$" + QByteArray::number(value.size()) + "\r\n" + value + "\r\n");
    QCOMPARE(node.table.find("redis/0/a")->contentType.isEmpty(), isJson);
}

void TestRedisSession::jsonStringOfRestIsUnquotedAndSurvivesExpire()
{
    SteppedNode node;
    SteppedClient client(node);
    node.table.apply(core::Record{.key = "redis/0/a", .value = "\"h\\u0069\""});
    QCOMPARE(client.send("expire a 5\nget a\n"), ":1\r\n$2\r\nhi\r\n");
    QCOMPARE(node.table.find("redis/0/a")->value, "\"h\\u0069\"");
}

void TestRedisSession::counterKeepsItsExpiryExactly()
{
    SteppedNode node;
    SteppedClient client(node);
    client.send("set a 1 px 400\n");
    node.wallMs += 399;
    QCOMPARE(client.send("incr a\npttl a\n"), ":2\r\n:1\r\n");
    node.wallMs += 1;
    QCOMPARE(client.send("get a\nincr a\nttl a\n"), "$-1\r\n:1\r\n:-1\r\n");
}

void TestRedisSession::newExpiryPassesWithFullMemoryAndKeepsTheTag()
{
    SteppedNode node;
    SteppedClient client(node);
    client.send("set a 1\n");
    const core::Version tag = core::tagOf(node.table.find("redis/0/a").value());
    node.isFull = true;
    for (const auto &[commands, ttl] : std::initializer_list<std::pair<QByteArray, QByteArray>>{
             {"expire a 9\n", ":9\r\n"},
             {"pexpire a 8000\n", ":8\r\n"},
             {"expireat a 1700000007\n", ":7\r\n"},
             {"persist a\n", ":-1\r\n"},
             {"getex a ex 6\n", ":6\r\n"},
             {"getex a persist\n", ":-1\r\n"},
             {"multi\nget a\nexpire a 5\nexec\n", ":5\r\n"},
             {"eval \"return redis.call('get', KEYS[1]) and redis.call('expire', KEYS[1], 4)\" 1 "
              "a\n",
              ":4\r\n"}}) {
        QVERIFY2(!client.send(commands).contains("-OOM"), commands.constData());
        QCOMPARE(client.send("ttl a\n"), ttl);
    }
    QVERIFY(client.send("multi\nexpire a 9\nincr a\nexec\n").contains("-OOM"));
    QCOMPARE(client.send("get a\nttl a\n"), "$1\r\n1\r\n:4\r\n");
    QVERIFY(core::tagOf(node.table.find("redis/0/a").value()) == tag);
}

void TestRedisSession::watchSeesEachChange()
{
    SteppedNode node;
    SteppedClient client(node);
    SteppedClient other(node);
    for (const char *change : {"set a 1\n", "set a 1\n", "expire a 9\n", "expire a 9\n",
                               "persist a\nexpire a 9\n", "del a\n"}) {
        client.send("watch a\nmulti\nset a 2\n");
        ++node.wallMs; // The same expiry again would be no change.
        other.send(change);
        QCOMPARE(client.send("exec\n"), "*-1\r\n");
    }
    client.send("watch a\nmulti\nset a 2\n");
    QCOMPARE(client.send("exec\n"), "*1\r\n+OK\r\n");
}

void TestRedisSession::watchSeesExpireInTheRoundOfExec()
{
    const core::UpdateFunctions functions{{redis::kUpdateFunction, redis::updateFunction({})}};
    const core::Record watched{
        .key = "redis/0/a", .version = {1, 7}, .expiresAtMs = 9000, .value = "1"};
    const core::WriteRequest newExpiry =
        redis::toUpdate({watched.key, "expireat a 10\n", false, 100});
    const core::WriteRequest exec = redis::toUpdate(
        {watched.key, "del a\n", false, 100, true, redis::KeyContext::stateOf(&watched)});
    core::UpdateRound round(watched, {2, 7}, 3, 1000);
    QVERIFY(round.run(exec, functions).next);
    round.apply(round.run(newExpiry, functions).next.value());
    QVERIFY(round.run(exec, functions).outcome.reply.endsWith("*-1\r\n"));
}

void TestRedisSession::replyWithoutSpaceChangesNothing()
{
    SteppedNode node;
    SteppedClient client(node);
    const QByteArray script = "eval \"return ('x'):rep(5000 + redis.call('incr', KEYS[1]))\" 1 n\n";
    client.send("setrange a 4999 x\n");
    client.replyBytesMax = 4000;
    for (const QByteArray &command : QByteArrayList{script, "get a\n", "getdel a\n", "mget a a\n"})
        QCOMPARE(client.send(command), redis::errorReply(redis::kNoSpace));
    client.send("multi\nget a\n");
    QCOMPARE(client.send("exec\n"), redis::errorReply(redis::kNoSpace));
    QCOMPARE(client.send("exists n\nstrlen a\n"), ":0\r\n:5000\r\n");
    client.replyBytesMax = 16'000;
    QVERIFY(client.send(script).startsWith("$5001\r\n"));
}

void TestRedisSession::repliesWaitForSpace()
{
    SteppedNode node;
    SteppedClient client(node);
    client.send("setrange a 4999 x\nsetrange b 4999 x\nsetrange c 4999 x\n");
    client.replyBytesMax = 9000;
    QVERIFY(client.send("get a\ngetdel b\nget c\n").startsWith("$5000\r\n"));
    QVERIFY(node.table.hasValue("redis/0/b"));
    QVERIFY(client.settle().startsWith("$5000\r\n"));
    QVERIFY(client.settle().startsWith("$5000\r\n"));
    QVERIFY(client.session.isIdle());
    QCOMPARE(client.session.replyBytes(), 0);
}

void TestRedisSession::longReadOnlyTransactionRunsAtTheHome()
{
    SteppedNode node;
    SteppedClient client(node);
    client.send("setrange a 99999 x\n");
    node.hold();
    QVERIFY(client.send("multi\nget a\nexec\n").size() > 100'000);
    QVERIFY(client.send("multi\nget a\nget a\nget a\nexec\n").endsWith("+QUEUED\r\n"));
    QCOMPARE(node.firstWaiting().effort, core::Effort::Long);
    node.hold(false);
    node.finish();
    QVERIFY(client.settle().size() > 300'000);
}

void TestRedisSession::transactionsShareTheMemoryBudget()
{
    SteppedNode node;
    node.context.memory = std::make_shared<base::MemoryBudget>(4 << 20);
    const QByteArray large = "multi\n" + ("echo " + QByteArray(50'000, 'x') + '\n').repeated(8);
    std::deque<SteppedClient> clients;
    for (const quint64 token : {1U, 1U, 2U}) {
        clients.emplace_back(node).granted.id = token;
        QCOMPARE(clients.back().send(large).contains("-TRYAGAIN"), clients.size() == 2);
    }
    QCOMPARE(SteppedClient(node).send("multi\nincr a\nexec\n"), "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n");
    QVERIFY(clients[0].send("exec\n").startsWith("*8\r\n"));
    QVERIFY(clients[1].send("exec\n").startsWith("-EXECABORT"));
    QCOMPARE(clients[2].send("discard\n"), "+OK\r\n");
    QCOMPARE(node.context.memory->usedBytes(), 0);
}

void TestRedisSession::largeTransactionEndsAfterItsTime()
{
    for (const int bytes : {10, 50'000}) {
        SteppedNode node;
        SteppedClient client(node);
        client.send("multi\nset a " + QByteArray(bytes, 'x') + '\n');
        client.session.sweep(1000, 60);
        client.send("ping\n"); // A further command gives it no more time.
        client.session.sweep(1059, 60);
        QCOMPARE(node.context.memory->usedBytes() > 0, bytes > 10);
        client.session.sweep(1060, 60);
        QCOMPARE(node.context.memory->usedBytes(), 0);
        QCOMPARE(client.send("append a x\nexec\n").contains("-EXECABORT"), bytes > 10);
        QCOMPARE(node.table.hasValue("redis/0/a"), bytes == 10);
    }
}

void TestRedisSession::slowPatternLetsOthersRun()
{
    SteppedNode node;
    SteppedClient client(node);
    for (int i = 0; i < 200; ++i)
        client.send("set " + QByteArray(1000, 'a') + QByteArray::number(i) + " 1\n");
    // This takes 20 million comparisons. A slower machine needs only more turns.
    client.session.take({"keys", '*' + QByteArray(120, 'a') + "7"});
    int turns = 0;
    for (; !client.tasks.empty(); ++turns)
        std::exchange(client.tasks, {}).front()();
    QVERIFY(turns > 2);
    QVERIFY(client.output.startsWith("*1\r\n"));
}

void TestRedisSession::execFailsIfAReadMissedWhatWatchSaw()
{
    for (const bool hasLease : {true, false}) {
        SteppedNode node;
        SteppedClient client(node);
        if (!hasLease)
            node.endLease(true);
        client.send("set a 2\nwatch a\n");
        const core::Record watched = node.table.find("redis/0/a").value();
        node.table.drop(core::slotOf(watched.key).partition);
        QCOMPARE(client.send("get a\n"), "$-1\r\n");
        node.table.apply(watched);
        QCOMPARE(client.send("multi\nset a 1\nexec\n"), "+OK\r\n+QUEUED\r\n*-1\r\n");
    }
}

void TestRedisSession::largeValuesAreReadAFewAtATime()
{
    SteppedNode node;
    SteppedClient client(node);
    client.send("setrange a 999999 x\nsetrange b 999999 x\n");
    client.session.take({"mget", "a", "b"});
    client.session.proceed();
    QCOMPARE(client.tasks.size(), 1);
    QVERIFY(client.settle().size() > 2'000'000);
}

void TestRedisSession::transactionBeyondTheLimitsChangesNothing()
{
    SteppedNode node;
    node.transactionFailure = {{Status::Rejected}, {}, true};
    SteppedClient client(node);
    for (const char *begin :
         {"multi\nset a 1\nset b 1\n", "watch b\nmulti\nset a 1\n", "watch a b\nmulti\nset a 1\n",
          "multi\nmset a 1 b 1\n", "multi\nset a 1\neval \"redis.pcall('set','b',1)\" 0\n"}) {
        client.send(begin);
        QVERIFY2(client.send("exec\n").startsWith("-ERR"), begin);
    }
    for (const char *command : {"mset a 1 b 1\n", "rename a b\n", "del a b\n"})
        QVERIFY2(client.send(command).startsWith("-ERR"), command);
    QCOMPARE(client.send("dbsize\n"), ":0\r\n");
}

void TestRedisSession::flushDeletesOnlyDatabases()
{
    SteppedNode node;
    SteppedClient client(node);
    node.table.apply(core::Record{.key = "config/a", .value = "1"});
    node.table.apply(core::Record{.key = "redis/host", .value = "1"});
    client.send("select 10\nset a 1\nselect 1\n");
    for (int i = 0; i < 2500; ++i)
        client.send("set " + QByteArray::number(i) + " 1\n");
    QCOMPARE(client.send("dbsize\nflushdb\ndbsize\nselect 10\ndbsize\nflushall\ndbsize\n"),
             ":2500\r\n+OK\r\n:0\r\n+OK\r\n:1\r\n+OK\r\n:0\r\n");
    QCOMPARE(node.table.liveCount(), 2);
    QCOMPARE(client.log.value(1), "FLUSHDB of redis/1/: done");
}

void TestRedisSession::scanReturnsEachKeyOnceThroughAnyConnection()
{
    SteppedNode node;
    constexpr int kKeys = 9000;
    for (int i = 0; i < kKeys; ++i)
        node.table.apply(core::Record{.key = "redis/0/k" + QByteArray::number(i), .value = "1"});
    std::multiset<QByteArray> found;
    QByteArray cursor = "0";
    do {
        const QByteArrayList lines = SteppedClient(node).send("scan " + cursor + '\n').split('\n');
        cursor = lines.at(2).trimmed();
        QVERIFY(lines.size() < 2100);
        for (qsizetype i = 5; i < lines.size(); i += 2)
            found.insert(lines[i]);
    } while (cursor != "0");
    QCOMPARE(found.size(), kKeys);
    QCOMPARE(std::set(found.begin(), found.end()).size(), kKeys);
}

void TestRedisSession::tokenLimitsEachWayToAKey()
{
    SteppedNode node;
    SteppedClient client(node);
    client.send("set r 1\nset secret 1\n");
    client.granted = {.readPrefixes = {"redis/0/r"}, .writePrefixes = {"redis/0/w"}};
    for (const char *input :
         {"get secret\n", "set r 2\n", "mget w secret\n", "mset w 1 r 2\n", "del w r\n",
          "getex r persist\n", "watch secret\n", "scan 0\n", "keys s*\n", "dbsize\n", "flushdb\n",
          "script flush\n", "eval 'return 1' 1 r\n",
          "multi\nget r\neval \"redis.call('del','r')\" 0\nexec\n", "select 1\nget w\nselect 0\n"})
        QVERIFY2(client.send(input).contains("-NOPERM"), input);
    QCOMPARE(client.send("mget r w\nset w 1\nkeys r*\n"),
             "*2\r\n$1\r\n1\r\n$-1\r\n+OK\r\n*1\r\n$1\r\nr\r\n");
    QVERIFY(client.log.contains("NOPERM"));
    client.granted = {.readPrefixes = {""}, .writePrefixes = {"config/"}};
    QVERIFY(client.send("eval 'return 1' 0\n").startsWith("-NOPERM"));
}

void TestRedisSession::webPageCannotSendCommands()
{
    SteppedNode node;
    SteppedClient client(node);
    for (const char *head : {"POST / HTTP/1.1\r\n", "GET / HTTP/1.1\r\nHost: a\r\n"}) {
        SteppedClient page(node);
        page.send(head + QByteArray("\r\nset a 1\r\n"));
        QVERIFY(page.session.hasEnded());
    }
    QCOMPARE(client.send("dbsize\n"), ":0\r\n");
}

void TestRedisSession::largeRepliesAreRefused()
{
    SteppedNode node;
    SteppedClient client(node);
    client.send("setrange a 1000000 x\n");
    QVERIFY(client.send("mget" + QByteArray(" a").repeated(100) + '\n')
                .startsWith("-ERR the reply would be too large"));
    client.send("multi\nappend a y\n" + QByteArray("get a\n").repeated(100));
    QVERIFY(client.send("exec\n").startsWith("-ERR the transaction handles more than"));
    QCOMPARE(client.send("strlen a\n"), ":1000001\r\n");
    QCOMPARE(node.context.memory->usedBytes() + client.session.replyBytes(), 0);
}

void TestRedisSession::malformedUpdateOfAPeerChangesNothing()
{
    const core::WriteRequest good = redis::toUpdate({"redis/0/a", "set a 1\n", false, 100});
    QCOMPARE(redis::runAsUpdate(good, nullptr, 1).kind, core::Change::Kind::Value);
    for (const char *commands :
         {"set a\n", "set b 1\n", "flushdb\n", "*1\r\n$", "\n", "eval a\n"}) {
        core::WriteRequest write = good;
        write.value = commands;
        // For another key, it is rejected and names that key.
        QCOMPARE(redis::runAsUpdate(write, nullptr, 1).kind, write.value == "set b 1\n"
                                                                 ? core::Change::Kind::Rejected
                                                                 : core::Change::Kind::None);
    }
    QCOMPARE(redis::runAsUpdate({.key = "a"}, nullptr, 1).kind, core::Change::Kind::None);
}

void TestRedisSession::eachCommandIsCountedOnceWithItsKeys()
{
    SteppedNode node;
    SteppedClient client(node);
    client.send("set a x\nincr a\nget a\nmget a b\ndbsize\nnonsense\nmulti\nget b\nexec\n"
                "eval \"return 1\" 1 a\n");
    client.activity.tick(1000);
    const server::Activity::Report report = client.activity.report();
    QCOMPARE(report.responses[1].tookUs.count, 10);
    QCOMPARE(report.responses[1].errors, 2);
    QCOMPARE(report.keys, (std::vector<base::api::BusyRow>{{"redis/0/a", *client.caller, 5},
                                                           {"redis/0/b", *client.caller, 2}}));
}

void TestRedisSession::infoCountsTheKeysOfEachDatabase()
{
    SteppedNode node;
    SteppedClient client(node);
    client.send("set a 1\nset b 2 ex 60\nselect 3\n");
    // The keys with an expiry come first in the order of a listing.
    for (int i = 0; i < 20'000; ++i) {
        const bool expires = i < 5000;
        node.table.apply(core::Record{(expires ? "redis/3/a" : "redis/3/b") + QByteArray::number(i),
                                      core::RecordKind::Value,
                                      {1, 7},
                                      expires ? node.wallMs + 5000 : 0,
                                      {},
                                      {},
                                      "1"});
    }
    const QByteArray info = client.send("info keyspace\n");
    QVERIFY2(info.contains("\r\ndb0:keys=2,expires=1,avg_ttl=60000\r\n"), info.constData());
    const auto large =
        QRegularExpression(QStringLiteral("db3:keys=(\\d+),expires=(\\d+),avg_ttl=5000"))
            .match(QString::fromLatin1(info));
    QVERIFY2(qAbs(large.captured(1).toInt() - 20'000) < 2000, info.constData());
    QVERIFY2(qAbs(large.captured(2).toInt() - 5000) < 1500, info.constData());
    QCOMPARE(info.count("db"), 2);
    client.granted = {.readPrefixes = {"redis/3/"}};
    QCOMPARE(client.send("info keyspace\n").count("db"), 1);
}

QTEST_GUILESS_MAIN(TestRedisSession)
#include "tst_redis_session.moc"
