// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/redis/stepped_node.h"

#include <QTest>

using namespace dynakv;
using test::SteppedClient;
using test::SteppedNode;

/// Tests WATCH for a key that has no value at WATCH, and none at EXEC.
class TestMissingKeyWatch : public QObject
{
    Q_OBJECT

private:
    static bool execRuns(SteppedClient &client, const QByteArray &command = "set a mine")
    {
        return !client.send("multi\n" + command + "\nexec\n").endsWith("*-1\r\n");
    }

private Q_SLOTS:
    void execFailsIfTheKeyHadAValue_data()
    {
        QTest::addColumn<QByteArrayList>("between");
        QTest::addColumn<bool>("runs");
        using List = QByteArrayList;
        QTest::newRow("nothing") << List{} << true;
        QTest::newRow("no change")
            << List{"get a", "del a", "set a 1 xx", "expire a 5", "ltrim a 0 0", "flushdb"} << true;
        QTest::newRow("deleted") << List{"set a 1", "del a"} << false;
        QTest::newRow("flushed") << List{"set a 1", "flushdb"} << false;
        QTest::newRow("renamed") << List{"set a 1", "rename a b"} << false;
        QTest::newRow("emptied") << List{"rpush a 1", "lpop a"} << false;
        QTest::newRow("expired") << List{"set a 1 px 5"} << false;
        QTest::newRow("one pipeline") << List{"set a 1\ndel a"} << false;
        QTest::newRow("one transaction") << List{"multi\nincr a\ndel a\nexec"} << false;
    }

    void execFailsIfTheKeyHadAValue()
    {
        QFETCH(QByteArrayList, between);
        QFETCH(bool, runs);
        // The key has no record, a tombstone, or an expired value.
        for (const char *before : {"", "set a 0\ndel a\n", "set a 0 px 5\n"}) {
            for (const char *queued : {"set a mine", "get a"}) {
                SteppedNode node;
                SteppedClient client(node);
                SteppedClient other(node);
                other.send(before);
                node.wallMs += 10;
                QCOMPARE(client.send("watch a\nget a\n"), "+OK\r\n$-1\r\n");
                for (const QByteArray &commands : between)
                    other.send(commands + '\n');
                node.wallMs += 10;
                QCOMPARE(execRuns(client, queued), runs);
            }
        }
    }

    void purgeIsNoChange()
    {
        SteppedNode node;
        SteppedClient client(node);
        client.send("set a 1\ndel a\nwatch a\n");
        node.table.purgeAll({.clock = 100});
        QVERIFY(!node.table.find("redis/0/a"));
        QVERIFY(execRuns(client));
    }

    void recordThatOnlyTheHomeStillHasIsNoChange()
    {
        for (const core::RecordKind kind : {core::RecordKind::Tombstone, core::RecordKind::Value}) {
            SteppedNode node;
            SteppedClient client(node);
            client.send("set b 1\n");
            core::ClusterView view = *node.clusterView();
            view.pastClock = 1;
            node.setView(view);
            client.send("watch a\n");
            node.table.apply(core::Record{
                .key = "redis/0/a", .kind = kind, .version = {1, 7}, .expiresAtMs = 1});
            QVERIFY(execRuns(client));
        }
    }

    void execFailsIfADeletionCanHaveBeenPurged()
    {
        for (const char *queued : {"set b mine", "set a mine", "get a"}) {
            SteppedNode node;
            SteppedClient client(node);
            const auto runsAfterPurge = [&](quint64 purgeLimit) {
                core::ClusterView view = *node.clusterView();
                view.pastClock = 100;
                view.purgeLimit = 50;
                node.setView(view);
                client.send("watch a\n");
                view.purgeLimit = purgeLimit;
                node.setView(view);
                return execRuns(client, queued);
            };
            QVERIFY(!runsAfterPurge(101));
            QVERIFY(runsAfterPurge(100));
            client.send("set a 1\n");
            QVERIFY(runsAfterPurge(101));
        }
    }
};

QTEST_GUILESS_MAIN(TestMissingKeyWatch)
#include "tst_missing_key_watch.moc"
