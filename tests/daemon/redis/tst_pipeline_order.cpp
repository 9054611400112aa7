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
    void fewWritesBecomeVisibleInTheirOrder();
    void readsDoNotMakeWritesABulkLoad();
    void readWaitsForEarlierWriteOfAnotherKey();
    void restOfABulkLoadDoesNotWait();
    void keysOfASplitTransactionChangeInTheirOrder();
};

/// Each write appends its number. So the numbers in all keys must be 0 to N at each moment.
void TestPipelineOrder::fewWritesBecomeVisibleInTheirOrder()
{
    QRandomGenerator random(1);
    for (int round = 0; round < 100; ++round) {
        SteppedNode node;
        SteppedClient client(node);
        node.hold();
        const int writes = random.bounded(2, redis::Pipeline::kBulkCommands);
        for (int i = 0; i < writes; ++i) {
            client.reader.append("append " + QByteArray::number(random.bounded(3)) + ' ' +
                                 static_cast<char>('a' + i) + '\n');
            if (random.bounded(4) == 0)
                client.settle();
        }
        QByteArray visible;
        for (client.settle(); node.waiting() > 0; client.settle()) {
            node.finish(node.waiting() - 1);
            visible.clear();
            for (const char *const key : {"redis/0/0", "redis/0/1", "redis/0/2"})
                visible += node.table.find(key).value_or(core::Record()).value;
            std::ranges::sort(visible);
            QCOMPARE(visible, QByteArray("abcdefghijklmnop").first(visible.size()));
        }
        QCOMPARE(visible.size(), writes);
    }
}

void TestPipelineOrder::readsDoNotMakeWritesABulkLoad()
{
    SteppedNode node;
    SteppedClient client(node);
    node.hold();
    client.send("incr a\n" + QByteArray("get a\n").repeated(40) + "incr b\n");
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

void TestPipelineOrder::restOfABulkLoadDoesNotWait()
{
    SteppedNode node;
    SteppedClient client(node);
    node.hold();
    for (int i = 0; i < 70; ++i)
        client.reader.append("incr " + QByteArray::number(i) + '\n');
    client.settle();
    QCOMPARE(node.waiting(), 64U);
    while (node.waiting() > 0)
        node.finish();
    QCOMPARE(client.settle(), QByteArray(":1\r\n").repeated(64));
    QCOMPARE(node.waiting(), 6U);
}

void TestPipelineOrder::keysOfASplitTransactionChangeInTheirOrder()
{
    SteppedNode node;
    node.takesTransactions = false;
    node.context.allowsMultiKeyTransactions = true;
    SteppedClient client(node);
    node.hold();
    client.send("multi\nhset data a 1\nincr count\nset ready 1\nexec\n");
    QByteArray replies;
    for (const char *const key : {"redis/0/data", "redis/0/count", "redis/0/ready"}) {
        QCOMPARE(node.waiting(), 1U);
        QCOMPARE(node.firstWaiting().key, key);
        node.finish();
        replies = client.settle();
    }
    QCOMPARE(replies, "*3\r\n:1\r\n:1\r\n+OK\r\n");
}

QTEST_GUILESS_MAIN(TestPipelineOrder)
#include "tst_pipeline_order.moc"
