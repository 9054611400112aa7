// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/redis/stepped_node.h"

#include <QTest>

using namespace dynakv;
using Status = core::WriteOutcome::Status;
using test::SteppedClient;
using test::SteppedNode;

/// Tests what a comparison with Redis cannot show: the stored form of collections, their limits,
/// and commands with several keys that fail halfway.
class TestCollections : public QObject
{
    Q_OBJECT

private:
    static QByteArray command(const redis::Args &args)
    {
        QByteArray wire;
        redis::appendCommand(wire, args);
        return wire;
    }

private Q_SLOTS:
    void collectionsAreStoredAsJson()
    {
        SteppedNode node;
        SteppedClient client(node);
        client.send(command({"hset", "h", "user", "ada", "\xff", "base64:"}) +
                    "sadd s b a\nzadd z 1700000000000 late 0.1 early -inf first\nrpush l b a b\n");
        QCOMPARE(node.table.find("redis/0/h")->value,
                 "{\"user\":\"ada\",\"base64:/w==\":\"base64:YmFzZTY0Og==\"}");
        QCOMPARE(node.table.find("redis/0/h")->contentType, "application/vnd.dynakv.hash+json");
        QCOMPARE(node.table.find("redis/0/s")->value, "[\"a\",\"b\"]");
        QCOMPARE(node.table.find("redis/0/z")->value,
                 "{\"first\":\"-inf\",\"early\":0.1,\"late\":1700000000000}");
        QCOMPARE(node.table.find("redis/0/l")->value, "[\"b\",\"a\",\"b\"]");
        QCOMPARE(client.send(command({"hget", "h", "\xff"})), "$7\r\nbase64:\r\n");
        QCOMPARE(client.send("srem s a b\nexists s\n"), ":2\r\n:0\r\n");
    }

    void entryAboveTheLimitChangesNothing()
    {
        SteppedNode node;
        node.context.valueBytesMax = 20;
        SteppedClient client(node);
        QCOMPARE(client.send("rpush l 12345678901234567890 b\n"), ":2\r\n");
        QVERIFY(client.send("rpush l c 123456789012345678901\n").startsWith("-ERR"));
        QCOMPARE(client.send("llen l\nlindex l -1\n"), ":2\r\n$1\r\nb\r\n");
    }

    void withoutPagesACollectionStaysBelowTheLimit()
    {
        SteppedNode node;
        node.context.pageBytes = 0;
        node.context.valueBytesMax = 20;
        SteppedClient client(node);
        QVERIFY(client.send("rpush l 12345678901234567\n").startsWith("-ERR the collection would"));
        QCOMPARE(client.send("exists l\nrpush l 1234567890123456\n"), ":0\r\n:1\r\n");
        client.send("multi\nrpush l a\nlset l 0 short\nrpush l b\n");
        const QByteArray replies = client.send("exec\n");
        QVERIFY2(replies.startsWith("*3\r\n-ERR the collection would") &&
                     replies.endsWith("+OK\r\n:2\r\n"),
                 replies.constData());
        QCOMPARE(node.table.find("redis/0/l")->value, "[\"short\",\"b\"]");
    }

    void hugeRepliesAreRefused()
    {
        SteppedNode node;
        SteppedClient client(node);
        client.send("sadd s a\n" + command({"hset", "h", "f", QByteArray(600'000, 'x')}));
        QVERIFY(client.send("srandmember s -9000000000\n")
                    .startsWith("-ERR the reply would be too large"));
        QVERIFY(client.send("hmget h f f\n").startsWith("-ERR the reply would be too large"));
    }

    void commandWithoutMemoryChangesNothing_data()
    {
        QTest::addColumn<QByteArray>("input");
        QTest::newRow("union") << QByteArray("sunionstore s s s\n");
        QTest::newRow("union into another key") << QByteArray("zunionstore other 1 s\n");
        QTest::newRow("sort") << QByteArray("sort s limit 0 1\n");
        QTest::newRow("pop") << QByteArray("spop s 99999\n");
        QTest::newRow("repeated members") << QByteArray("srandmember s -50000\n");
        redis::Args add(30'000, "x");
        add[0] = "sadd";
        add[1] = "s";
        QTest::newRow("many words") << command(add);
        QTest::newRow("script") << command(
            {"eval",
             "redis.call('del', KEYS[1]) for i = 1, 4 do redis.call('set', KEYS[1], 'x') "
             "redis.call('setrange', KEYS[1], 999999, i) redis.call('get', KEYS[1]) end",
             "1", "s"});
    }

    void commandWithoutMemoryChangesNothing()
    {
        QFETCH(QByteArray, input);
        SteppedNode node;
        SteppedClient client(node);
        redis::Args add{"sadd", "s"};
        for (int member = 0; member < 100'000; ++member)
            add.push_back(QByteArray::number(member));
        QCOMPARE(client.send(command(add)), ":100000\r\n");
        const auto before = node.table.find("redis/0/s");
        {
            // A node with little memory, in which only the request itself has space.
            const auto plenty =
                std::exchange(node.context.memory, std::make_shared<base::MemoryBudget>(1'000'000));
            QCOMPARE(client.send(input), "-TRYAGAIN too little memory is free for this command; "
                                         "nothing was changed\r\n");
            QCOMPARE(node.table.find("redis/0/s")->value, before->value);
            QCOMPARE(node.context.memory->usedBytes(), 0);
            node.context.memory = plenty;
        }
        QCOMPARE(client.send("scard s\nexists other\n"), ":100000\r\n:0\r\n");
    }

    void positionsAreFoundInALongList()
    {
        SteppedNode node;
        SteppedClient client(node);
        redis::Args push{"rpush", "l"};
        QByteArray forwards;
        QByteArray backwards;
        for (int index = 0; index < 80'000; ++index) {
            push.emplace_back(index % 2 == 1 ? "a" : "b");
            if (index % 2 == 1) {
                forwards += ':' + QByteArray::number(index) + "\r\n";
                backwards += ':' + QByteArray::number(80'000 - index) + "\r\n";
            }
        }
        client.send(command(push));
        QCOMPARE(client.send("lpos l a count 0\n"), "*40000\r\n" + forwards);
        QCOMPARE(client.send("lpos l a rank -1 count 0\n"), "*40000\r\n" + backwards);
        QCOMPARE(client.send("lpos l a rank -39999\n"), ":3\r\n");
    }

    void largeCollectionIsReadWithoutOtherMembers()
    {
        SteppedNode node;
        SteppedClient client(node);
        client.send(command({"hset", "h", "f", QByteArray(200'000, 'x')}));
        node.hold();
        QCOMPARE(client.send("type h\nhlen h\nmget h none\n"),
                 "+hash\r\n:1\r\n*2\r\n$-1\r\n$-1\r\n");
    }

    void walkThroughLargeCollectionLeavesTheConnectionsThread()
    {
        SteppedNode node;
        node.context.pageBytes = 0;
        SteppedClient client(node);
        redis::Args push(50'000, "e");
        push[0] = "rpush";
        client.send(command(push));
        node.hold();
        QCOMPARE(client.send("lindex e 30000\nlrange e 0 -1\n"), "$1\r\ne\r\n");
        QCOMPARE(node.firstWaiting().effort, core::Effort::Long);
        node.hold(false);
        node.finish();
        QCOMPARE(client.settle(), "*49998\r\n" + QByteArray("$1\r\ne\r\n").repeated(49'998));
    }

    void valuesWithEscapesDoNotUseATransactionUp()
    {
        SteppedNode node;
        SteppedClient client(node);
        for (const QByteArray &member : QByteArrayList{"\"a\":\"b\",", "\"a\":\"\\\"b\\\"\","}) {
            for (int i = 0; i < 60; ++i)
                client.send(command({"hset", "h", QByteArray::number(i), member.repeated(600)}));
            client.send("multi\n" + QByteArray("hincrby h 55n 1\n").repeated(1000));
            QVERIFY(client.send("exec\n").startsWith("*1000\r\n:"));
        }
    }

    void transactionPaysForEachWalkThroughACollection()
    {
        SteppedNode node;
        node.context.pageBytes = 0;
        SteppedClient client(node);
        redis::Args push(50'000, "e");
        push[0] = "rpush";
        client.send(command(push));
        client.send("multi\n" + QByteArray("lindex e 7\n").repeated(1000));
        QVERIFY(client.send("exec\n").startsWith("*1000\r\n"));
        client.send("multi\n" + QByteArray("lrem e 0 ,\n").repeated(1000));
        QVERIFY(client.send("exec\n").startsWith("-ERR the transaction handles more than"));
    }

    void transactionWithTooLargeReplyChangesNothing()
    {
        SteppedNode node;
        SteppedClient client(node);
        QByteArray transaction = "multi\nincr once\n";
        for (int i = 0; i < 20; ++i) {
            client.send("setrange " + QByteArray::number(i) + " 999999 x\n");
            transaction += "get " + QByteArray::number(i) + '\n';
        }
        client.send(transaction);
        const QByteArray reply = client.send("exec\n");
        QVERIFY2(reply.contains("nothing was changed"), reply.left(200).constData());
        QCOMPARE(client.send("get once\n"), "$-1\r\n");
    }

    void scriptIsCheckedByTheKeysThatItTouches()
    {
        SteppedNode node;
        SteppedClient client(node);
        client.granted = {.writePrefixes = {"redis/0/a"}};
        QCOMPARE(client.send(command({"eval", "return redis.call('hincrby', KEYS[1], 'f', KEYS[2])",
                                      "2", "a", "5"})),
                 ":5\r\n");
        QVERIFY(
            client.send(command({"eval", "return redis.call('set', KEYS[2], 1)", "2", "a", "b"}))
                .startsWith("-NOPERM"));
        QVERIFY(!node.table.find("redis/0/b"));
        QCOMPARE(client.send("hget a f\n"), "$1\r\n5\r\n");
    }

    void repeatedEntriesStayWithinTheLimitOfAReply()
    {
        SteppedNode node;
        node.context.valueBytesMax = 1000;
        SteppedClient client(node);
        client.send(command({"hset", "h", "f", QByteArray(600, 'x')}) +
                    command({"rpush", "l", QByteArray(600, 'x')}));
        QCOMPARE(client.send("hrandfield h -2\n"), "*2\r\n$1\r\nf\r\n$1\r\nf\r\n");
        for (const char *large : {"hrandfield h -2 withvalues\n", "hrandfield h -4000000000\n",
                                  "sort l alpha get # get # get #\n"})
            QCOMPARE(client.send(large), redis::errorReply(redis::kReplyTooLarge));
    }
};

QTEST_GUILESS_MAIN(TestCollections)
#include "tst_collections.moc"
