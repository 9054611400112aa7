// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/programs/key_context.h"
#include "tests/daemon/redis/stepped_node.h"

#include <QTest>

using namespace dynakv;
using test::SteppedClient;
using test::SteppedNode;

namespace {

/// Returns ` k0 k1 ...` for \a count keys, each followed by \a value if there is one.
QByteArray manyKeys(int count, const QByteArray &value = {})
{
    QByteArray words;
    for (int i = 0; i < count; ++i)
        words += " k" + QByteArray::number(i) + (value.isEmpty() ? "" : ' ' + value);
    return words;
}

void storeLarge(SteppedNode &node, const QByteArray &name)
{
    node.table.apply(core::Record{"redis/0/" + name,
                                  core::RecordKind::Value,
                                  {0, 1},
                                  0,
                                  "text/plain",
                                  {},
                                  QByteArray(600'000, 'v')});
}

} // namespace

/// What commands with several keys do beside their replies, which tests/redis compares with Redis.
class TestSeveralKeys : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void oneKeyNeedsNoTransaction()
    {
        SteppedNode node;
        SteppedClient client(node);
        client.send("mset a 1\ndel a a\nmget a b\nwatch a\nmulti\nincr a\nexec\n");
        client.send(
            "eval \"return redis.call('incr',KEYS[1])\" 2 a 60\nmulti\nget a\nget b\nexec\n");
        QCOMPARE(node.transactions, 0);
        QCOMPARE(client.send("mset a 1 b 2\n"), "+OK\r\n");
        QCOMPARE(node.transactions, 1);
    }

    void largeCommandsAreOneTransaction()
    {
        SteppedNode node;
        SteppedClient client(node);
        const auto asArray = [](const QByteArray &words) {
            const QByteArrayList all = words.split(' ');
            QByteArray command;
            redis::appendCommand(command, redis::Args(all.begin(), all.end()));
            return command;
        };
        QCOMPARE(client.send(asArray("mset" + manyKeys(12'000, "2"))), "+OK\r\n");
        QVERIFY(client
                    .send("watch" + manyKeys(300) + "\nmulti\n" +
                          QByteArray("incr k9\n").repeated(2000) + "exec\n")
                    .endsWith(":2002\r\n"));
        QCOMPARE(client.send(asArray("del" + manyKeys(13'000))), ":12000\r\n");
        storeLarge(node, "a");
        storeLarge(node, "b");
        QCOMPARE(client.send("copy a b replace\n"), ":1\r\n");
        QCOMPARE(client.send("rename a b\nexists a b\n"), "+OK\r\n:1\r\n");
        QCOMPARE(node.transactions, 6);
    }

    void valueIsReadAfterACommandThatNeededNone()
    {
        SteppedNode node;
        SteppedClient client(node);
        client.send("mset a 1 b 2\n");
        QVERIFY(client.send("multi\nexists a b\nincr a\nrename b c\nget c\nexec\n")
                    .endsWith("*4\r\n:2\r\n:2\r\n+OK\r\n$1\r\n2\r\n"));
    }

    /// A node of 0.2.0 sends that to the home of the key at feature level 1.
    void versionIsAStateOfAWatchedKey()
    {
        const core::Record record{"k", core::RecordKind::Value, {1, 7}, 0, {}, {}, "1"};
        QVERIFY(redis::KeyContext::isIn(record.version.toString(), &record, 0));
        QVERIFY(!redis::KeyContext::isIn(core::Version{2, 7}.toString(), &record, 0));
    }

    void scriptFindsItsKeys()
    {
        SteppedNode node;
        SteppedClient client(node);
        const auto counts = [&client](int keys) {
            return client.send(
                "eval \"for i=1," + QByteArray::number(keys) +
                " do redis.call('incr','k'..i) end return redis.call('get','k1')\" 0\n");
        };
        client.send("select 3\n");
        QCOMPARE(counts(100'000), "$1\r\n1\r\n");
        QVERIFY(node.table.find("redis/3/k100000"));
        // With empty keys, this loop would never end.
        QCOMPARE(client.send(
                     "eval \"local i=0 repeat i=i+1 until redis.call('get','k'..i) return i\" 0\n"),
                 ":1\r\n");
    }

    void tokenCountsForEachKey()
    {
        SteppedNode node;
        SteppedClient client(node);
        client.send("mset own 1 shared 2 secret 3\n");
        client.granted = {.readPrefixes = {"redis/0/shared"}, .writePrefixes = {"redis/0/own"}};
        const auto script = [&client](const QByteArray &call) {
            return client.send("eval \"return redis.call(" + call + ")\" 1 own\n");
        };
        QCOMPARE(script("'get','shared'"), "$1\r\n2\r\n");
        for (const char *call : {"'get','secret'", "'incr','shared'", "'mget','own','secret'",
                                 "'copy','own','own','db',1"})
            QVERIFY2(script(call).startsWith("-NOPERM"), call);
        QCOMPARE(client.send("copy shared own2\nsunionstore own3 own4 shared2\n"), ":1\r\n:0\r\n");
        QVERIFY(client.send("rename shared own5\n").startsWith("-NOPERM"));
        QVERIFY(
            client.send("watch shared\nmulti\neval \"return redis.call('del','shared')\" 0\nexec\n")
                .contains("-NOPERM"));
        QCOMPARE(client.send("get shared\n"), "$1\r\n2\r\n");
    }

    void scriptIgnoresDatabaseOfWatchedKey()
    {
        SteppedNode node;
        SteppedClient client(node);
        client.send(
            "set k 0\nwatch k\nselect 1\nmulti\neval \"redis.call('set','k',1)\" 0\nexec\n");
        QCOMPARE(client.send("get k\nselect 0\nget k\n"), "$1\r\n1\r\n+OK\r\n$1\r\n0\r\n");
    }

    void watchIgnoresLocksButNotExpiries()
    {
        SteppedNode node;
        SteppedClient client(node);
        SteppedClient other(node);
        client.send("mset a 1 b 2\nwatch a b\n");
        core::Record released = node.table.find("redis/0/a").value();
        released.takeOver({released.version.clock, released.version.writer + 1});
        node.table.apply(released);
        QVERIFY(client.send("multi\nincr b\nexec\nwatch a b\n").contains("*1\r\n:3\r\n"));
        other.send("expire a 100\n");
        QVERIFY(client.send("multi\nincr b\nexec\n").endsWith("*-1\r\n"));
    }

    void scriptThatHadSeveralKeysBeginsAsATransaction()
    {
        SteppedNode node;
        SteppedClient client(node);
        const QByteArray script = "eval \"return redis.call('incr',ARGV[1])\" 1 a ";
        client.send(script + "b\n");
        node.hold();
        QCOMPARE(client.send(script + "a\n"), ":1\r\n");
        client.send(script + "a\n");
        QCOMPARE(node.waiting(), 1U);
    }

    void eachRunDrawsTheSameNumbers()
    {
        redis::TransactionProgram all{{{{.valueBytesMax = 9999}, "redis/0/"}}};
        all.faultOf = [](auto &, bool) { return redis::Fault(); };
        redis::appendCommand(all.steps[0].program.commands,
                             {"eval",
                              "for i=1,99 do redis.call('sadd','s',i) end "
                              "return {redis.call('spop','s',5), math.random(1e9)}",
                              "0"});
        const auto replyWith = [&all](quint32 seed) {
            all.seed = seed;
            const auto result =
                all({.find = [](auto &, auto) { return nullptr; }, .effort = core::Effort::Slow});
            return std::any_cast<redis::TransactionProgram::Run>(result.reply).steps.at(0).replies;
        };
        QCOMPARE(replyWith(1), replyWith(1));
        QVERIFY(replyWith(1) != replyWith(2));
    }

    void renameKeepsTheContentType()
    {
        SteppedNode node;
        SteppedClient client(node);
        storeLarge(node, "a");
        client.send("rename a b\n");
        QCOMPARE(node.table.find("redis/0/b")->contentType, "text/plain");
    }

    void lockedKeyIsNotReadFromTheTable()
    {
        SteppedNode node;
        SteppedClient client(node);
        client.send("mset a 1 b 2\n");
        core::Record locked = node.table.find("redis/0/b").value();
        locked.takeOver({100, 1});
        core::setLock(locked, core::Attempt{7});
        node.table.apply(locked);
        client.send("mget a b\n");
        QCOMPARE(node.transactions, 2);
        QVERIFY(!client.session.store.readAlone("redis/0/b", [](auto) {}));
    }

    void writeBetweenTwoReadsIsNoticed()
    {
        SteppedNode node;
        SteppedClient client(node);
        client.send("mset a 1 b 1\n");
        const std::vector<QByteArray> keys{"redis/0/a", "redis/0/b"};
        const auto holds = [&](const QByteArray &written) {
            bool isDue = true;
            const auto keyAt = [&](std::size_t i) -> const QByteArray & {
                if (i == 1 && std::exchange(isDue, false))
                    node.table.apply(core::Record{written, core::RecordKind::Tombstone, {100, 1}});
                return keys[i];
            };
            return client.session.store.readAloneTogether(2, keyAt,
                                                          [](auto &, auto) { return true; });
        };
        QVERIFY(holds("other"));
        QVERIFY(!holds(keys[0]));
    }
};

QTEST_APPLESS_MAIN(TestSeveralKeys)
#include "tst_several_keys.moc"
