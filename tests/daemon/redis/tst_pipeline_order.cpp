// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/redis/stepped_node.h"

#include <QRandomGenerator>
#include <QTest>

using namespace dynakv;
using test::SteppedClient;
using test::SteppedNode;

class TestPipelineOrder : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void writesBecomeVisibleInTheirOrder();
    void readsKeepTheirPlace();
    void readWaitsForEarlierWriteOfAnotherKey();
    void waitingCommandsShareATransaction();
    void popsShareAnUpdateUnlessTheNodeIsFull();
    void plainWritesShareACommitIfTheyCan();
    void commandsRunAloneAfterTheirTransactionWasRefused();
    void commandWaitsForALongTransaction();
};

/// Each write appends its number. So the numbers in all keys must be 0 to N at each moment.
void TestPipelineOrder::writesBecomeVisibleInTheirOrder()
{
    QRandomGenerator random(1);
    for (int round = 0; round < 100; ++round) {
        SteppedNode node;
        SteppedClient client(node);
        node.hold();
        const int writes = random.bounded(2, 27);
        for (int i = 0; i < writes; ++i) {
            client.reader.append("append " + QByteArray::number(random.bounded(3)) + ' ' +
                                 static_cast<char>('a' + i) + '\n');
            if (random.bounded(4) == 0)
                client.settle();
        }
        QByteArray visible;
        for (bool hasMore = true; hasMore;) {
            client.settle();
            if (hasMore = node.waiting() > 0; hasMore)
                node.finish(node.waiting() - 1);
            visible.clear();
            for (const char *const key : {"redis/0/0", "redis/0/1", "redis/0/2"})
                visible += node.table.find(key).value_or(core::Record()).value;
            std::ranges::sort(visible);
            QCOMPARE(visible, QByteArray("abcdefghijklmnopqrstuvwxyz").first(visible.size()));
        }
        QCOMPARE(visible.size(), writes);
    }
}

void TestPipelineOrder::readsKeepTheirPlace()
{
    SteppedNode node;
    SteppedClient client(node);
    node.hold();
    client.send("incr a\n");
    client.send(QByteArray("get a\n").repeated(40) + "incr b\n");
    QCOMPARE(node.waiting(), 1U);
    node.finish();
    QCOMPARE(client.settle(), ":1\r\n" + QByteArray("$1\r\n1\r\n").repeated(40));
    QCOMPARE(node.firstWaiting().key, "redis/0/b");
}

void TestPipelineOrder::readWaitsForEarlierWriteOfAnotherKey()
{
    SteppedNode node;
    SteppedClient client(node);
    SteppedClient other(node);
    node.hold();
    client.send("incr mine\nget theirs\n");
    node.hold(false);
    other.send("incr theirs\n");
    node.finish();
    QCOMPARE(client.settle(), ":1\r\n$1\r\n1\r\n");
}

void TestPipelineOrder::waitingCommandsShareATransaction()
{
    SteppedNode node;
    SteppedClient client(node);
    QCOMPARE(client.send("incr a\nset b x\nincr b\nget a\nmset a 5 c 6\nexpire c 9\nincr a\n"
                         "multi\nincr c\nttl c\nexec\n"),
             ":1\r\n+OK\r\n-ERR value is not an integer or out of range\r\n$1\r\n1\r\n+OK\r\n:1\r\n"
             ":6\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:7\r\n:9\r\n");
    QCOMPARE(node.transactions, 1);
    // A script that is stopped changes nothing, and the commands around it still count.
    const QByteArray source = "redis.call('incr','a') return string.rep('x',1e9)";
    const QByteArray sha = client.send("script load \"" + source + "\"\n").mid(5, 40);
    QVERIFY(client.send("incr d\nincr e\nincr f\nevalsha " + sha + " 1 a\nincr g\nincr a\n")
                .endsWith("nothing was changed\r\n:1\r\n:7\r\n"));
}

void TestPipelineOrder::popsShareAnUpdateUnlessTheNodeIsFull()
{
    SteppedNode node;
    SteppedClient client(node);
    node.hold();
    client.send("rpush q a b\nlpop q\n");
    node.finish();
    QCOMPARE(client.settle(), ":2\r\n$1\r\na\r\n");
    node.hold(false);
    node.isFull = true;
    const QByteArray replies = client.send("rpush q c\nlpop q\n");
    QVERIFY2(replies.startsWith("-OOM") && replies.endsWith("$1\r\nb\r\n"), replies.constData());
}

void TestPipelineOrder::plainWritesShareACommitIfTheyCan()
{
    for (const bool sharesCommits : {true, false}) {
        SteppedNode node;
        node.sharesCommits = sharesCommits;
        SteppedClient client(node);
        node.hold();
        QCOMPARE(client.send("set a 1\nset b 2\nset c 3\nset a 4\n"),
                 QByteArray("+OK\r\n").repeated(4));
        QCOMPARE(node.transactions, sharesCommits ? 0 : 1);
        QCOMPARE(client.send("get a\n"), "$1\r\n4\r\n");
    }
}

void TestPipelineOrder::commandsRunAloneAfterTheirTransactionWasRefused()
{
    SteppedNode node;
    SteppedClient client(node);
    client.send("mset a 1 b 1\n");
    node.isFull = true;
    const QByteArray replies = client.send("del a\nincr c\nincr d\ndel b\n");
    QVERIFY(replies.startsWith(":1\r\n-OOM") && replies.endsWith("\r\n:1\r\n"));
}

void TestPipelineOrder::commandWaitsForALongTransaction()
{
    SteppedNode node;
    SteppedClient client(node);
    node.transactionFailure =
        core::TransactionOutcome{{.status = core::WriteOutcome::Status::Overloaded,
                                  .detail = core::kLongTransaction,
                                  .isBehindLongLock = true}};
    QVERIFY(client.send("mset a 1 b 1\n").startsWith("-TRYAGAIN a large or slow"));
    QCOMPARE(node.transactions, 21); // Each has three seconds.
}

QTEST_GUILESS_MAIN(TestPipelineOrder)
#include "tst_pipeline_order.moc"
