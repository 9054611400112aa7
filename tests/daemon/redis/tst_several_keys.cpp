// SPDX-License-Identifier: GPL-3.0-or-later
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

    void commandsGoKeyByKeyBeyondTheLimits()
    {
        SteppedNode node;
        SteppedClient client(node);
        QCOMPARE(client.send("mset" + manyKeys(256, "1") + '\n'), "+OK\r\n");
        QCOMPARE(node.context.keyByKey, 0);
        QCOMPARE(client.send("mset" + manyKeys(257, "2") + "\nincr k5\ndel" + manyKeys(300) +
                             "\nget k5\n"),
                 "+OK\r\n:3\r\n:257\r\n$-1\r\n");
        QCOMPARE(node.context.keyByKey, 2);
        storeLarge(node, "a");
        storeLarge(node, "b");
        QVERIFY(client.send("copy a b replace\n").contains("at most 1 MiB"));
        QVERIFY(client.send("mget a b\n").size() > 1'200'000);
        QCOMPARE(client.send("rename a b\nexists a b\n"), "+OK\r\n:1\r\n");
        QCOMPARE(node.context.keyByKey, 4);
        node.isFull = true;
        QCOMPARE(client.send("del b c\n"), ":1\r\n");
    }

    void multiGoesKeyByKeyOnlyWithTheOption()
    {
        SteppedNode node;
        SteppedClient client(node);
        const QByteArray large = "multi\nmset" + manyKeys(257, "1") + "\nping\nincr k9\nexec\n";
        QVERIFY(client.send(large).contains("256 keys. Nodes with --redis-multi-key-transactions"));
        QCOMPARE(node.table.recordCount(), 0);
        node.context.allowsMultiKeyTransactions = true;
        QVERIFY(client.send(large).endsWith("*3\r\n+OK\r\n+PONG\r\n:2\r\n"));
        QCOMPARE(node.context.keyByKey, 1);
        QVERIFY(client.send("watch k1\n" + large).endsWith("256 keys\r\n"));
        QVERIFY(client.send("watch" + manyKeys(300) + "\nmulti\nincr k9\nexec\nget k9\n")
                    .endsWith("256 keys\r\n$1\r\n2\r\n"));
    }

    void olderMemberGetsNoTransaction()
    {
        SteppedNode node;
        core::ClusterView view = test::viewOfCluster(3, 0);
        view.members[1].knownLevel = core::kKnownLevel;
        node.setView(view);
        SteppedClient client(node);
        QCOMPARE(client.send("mset a 1 b 2\nrename a c\nexists a b c\ndel b c\n"),
                 "+OK\r\n+OK\r\n:2\r\n:2\r\n");
        QVERIFY(client.send("set a 1\nwatch a\nmulti\nincr a\nexec\n").endsWith("*1\r\n:2\r\n"));
        QCOMPARE(node.last.contentType.size(), 33); // Such a member compares the version.
        QVERIFY(client.send("multi\nincr a\nincr b\nexec\n").contains("upgrade 10.0.0.3:6660"));
        node.context.allowsMultiKeyTransactions = true;
        QVERIFY(client.send("multi\nincr a\nincr b\nexec\n").endsWith("*2\r\n:3\r\n:1\r\n"));
        QCOMPARE(node.transactions, 0);
    }

    void scriptFindsItsKeysInFewRuns()
    {
        SteppedNode node;
        SteppedClient client(node);
        const auto counts = [&client](int keys) {
            return client.send(
                "eval \"for i=1," + QByteArray::number(keys) +
                " do redis.call('incr','k'..i) end return redis.call('get','k1')\" 0\n");
        };
        client.send("select 3\n");
        QCOMPARE(counts(256), "$1\r\n1\r\n");
        QVERIFY(node.table.find("redis/3/k256"));
        QVERIFY(counts(257).contains("at most 256 keys"));
        QVERIFY(counts(100'000).contains("at most 256 keys"));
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
        node.context.allowsMultiKeyTransactions = true;
        const QByteArray split =
            client.send("multi\nget shared\nmget" + manyKeys(300).replace(" k", " own") +
                        "\neval \"return redis.call('del','shared')\" 0\nexec\n");
        QVERIFY2(split.contains("CROSSSLOT"), split.right(200).constData());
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

    void bulkLoadKeepsTheOrderOfEachKey()
    {
        SteppedNode node;
        SteppedClient client(node);
        node.hold();
        QByteArray load = "append b 1\nmset a 2 b 2\nappend a 3\n";
        for (int i = 0; i < 20; ++i)
            load += "incr k" + QByteArray::number(i) + '\n';
        client.send(load);
        QCOMPARE(node.waiting(), 21U);
        QCOMPARE(node.transactions, 0);
        while (node.waiting() > 0) {
            node.finish(node.waiting() - 1);
            client.settle();
        }
        QCOMPARE(client.send("mget a b\n"), "*2\r\n$2\r\n23\r\n$1\r\n2\r\n");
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
