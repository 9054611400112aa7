// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/redis/stepped_node.h"

#include <QTest>

using namespace dynakv;
using core::Readiness;
using test::SteppedClient;
using test::SteppedNode;
using test::viewOfCluster;

namespace {

/// The first of three healthy nodes, with a client that has connected to 192.168.0.1.
struct SentinelFixture
{
    SentinelFixture()
    {
        node.setView(viewOfCluster(3, 0));
        node.context.sentinel.address.port = 6379;
        client.session.localHost = "192.168.0.1";
    }
    /// Returns the reply in one line, without the lengths of its strings.
    QByteArray ask(const QByteArray &command)
    {
        QByteArrayList lines = client.send(command + "\r\n").replace('\r', "").split('\n');
        lines.removeIf(
            [](const QByteArray &line) { return line.startsWith('$') && line != "$-1"; });
        return lines.join(' ').trimmed();
    }

    SteppedNode node = {};
    SteppedClient client{node};
};

} // namespace

class TestSentinel : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void nodeNamesItself();
    void optionsSetServiceAndAddress();
    void otherMembersAreSentinels();
    void onlyReadyNodeWithMajorityIsPrimary_data();
    void onlyReadyNodeWithMajorityIsPrimary();
    void onlyNewConnectionWaitsForMajority();
    void wrongCommandsGetErrors();
    void allNodesNameOneCommonPrimary();
    void failureOfAMemberIsAnnouncedOnceByANodeThatServes();
    void modeFollowsWhatTheClientExpects();
    void greetingFailsWithoutMajority();
    void subscriberOfResp2CanOnlyPing();
    void subscriberOfResp3GetsPushes();
};

void TestSentinel::nodeNamesItself()
{
    SentinelFixture fixture;
    QCOMPARE(fixture.ask("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"), "*2 192.168.0.1 6379");
    const QByteArray fields =
        "name mymaster ip 192.168.0.1 port 6379 runid 0000000000000001 flags master role-reported "
        "master config-epoch 0 num-slaves 0 num-other-sentinels 2 quorum 2";
    QCOMPARE(fixture.ask("sentinel master mymaster"), "*20 " + fields);
    const QByteArray common =
        QByteArray(fields).replace("mymaster ip 192.168.0.1", "mymaster-common ip 10.0.0.1");
    QCOMPARE(fixture.ask("sentinel masters"), "*2 *20 " + fields + " *20 " + common);
    QCOMPARE(fixture.ask("sentinel replicas mymaster"), "*0");
    QCOMPARE(fixture.ask("sentinel slaves mymaster"), "*0");
    QCOMPARE(fixture.ask("role"), "*3 master :0 *0");
    fixture.ask("hello 3");
    QCOMPARE(fixture.ask("sentinel masters"), "*2 %10 " + fields + " %10 " + common);
    QCOMPARE(fixture.ask("sentinel get-master-addr-by-name other"), "_");
}

void TestSentinel::optionsSetServiceAndAddress()
{
    SentinelFixture fixture;
    fixture.node.context.sentinel = {"shop", {"a.example.org", 7000}, true};
    QCOMPARE(fixture.ask("sentinel get-master-addr-by-name shop"), "*2 a.example.org 7000");
    QCOMPARE(fixture.ask("sentinel sentinels shop"), "*0");
    QCOMPARE(fixture.ask("sentinel get-master-addr-by-name mymaster"), "*-1");
    QCOMPARE(fixture.ask("sentinel master mymaster"),
             "-ERR No such master with that name; --redis-service is shop");
}

void TestSentinel::otherMembersAreSentinels()
{
    SentinelFixture fixture;
    core::ClusterView view = viewOfCluster(4, 1);
    view.members[1].address = "[fd00::2]:6660";
    view.members[2].redisPort = 0;
    fixture.node.setView(view);
    QCOMPARE(fixture.ask("sentinel sentinels mymaster"),
             "*1 *10 name 0000000000000002 ip fd00::2 port 6379 runid 0000000000000002 flags "
             "sentinel");
}

void TestSentinel::onlyReadyNodeWithMajorityIsPrimary_data()
{
    QTest::addColumn<core::ClusterView>("view");
    QTest::addColumn<bool>("isPrimary");
    QTest::newRow("alone") << viewOfCluster(1, 0) << true;
    QTest::newRow("one of three is down") << viewOfCluster(3, 1) << true;
    QTest::newRow("two of three are down") << viewOfCluster(3, 2) << false;
    QTest::newRow("two of six are down") << viewOfCluster(6, 2) << true;
    QTest::newRow("three of six are down") << viewOfCluster(6, 3) << false;
    core::ClusterView view = viewOfCluster(5, 2);
    view.members[0].unreached = {2};
    QTest::newRow("a third is up but out of reach") << view << false;
    view = viewOfCluster(3, 0);
    view.members[0].problems = {{core::ProblemKind::NoMajority}};
    QTest::newRow("two of three are silent, but no suspects yet") << view << false;
    view.placement.copiesUp = 2;
    QTest::newRow("one is missing for --write-replicas") << view << true;
    for (const Readiness readiness : {Readiness::Joining, Readiness::CatchingUp, Readiness::Leaving,
                                      Readiness::Stopping, Readiness::Left}) {
        view = viewOfCluster(3, 0);
        view.readiness = readiness;
        QTest::addRow("readiness %d", static_cast<int>(readiness)) << view << false;
    }
}

void TestSentinel::onlyReadyNodeWithMajorityIsPrimary()
{
    QFETCH(core::ClusterView, view);
    QFETCH(bool, isPrimary);
    SentinelFixture fixture;
    fixture.node.setView(view);
    QVERIFY(fixture.ask("sentinel masters").startsWith(isPrimary ? "*2" : "*0"));
    QVERIFY(fixture.ask("sentinel master mymaster").startsWith(isPrimary ? "*20" : "-TRYAGAIN"));
    QCOMPARE(fixture.ask("sentinel get-master-addr-by-name mymaster"),
             isPrimary ? "*2 192.168.0.1 6379" : "");
    QCOMPARE(fixture.client.session.hasEnded(), !isPrimary);
}

void TestSentinel::onlyNewConnectionWaitsForMajority()
{
    redis::MajorityWait young;
    QVERIFY(!young.isOver(viewOfCluster(3, 2), 5000));
    QVERIFY(!young.isOver(viewOfCluster(3, 2), 7999));
    QVERIFY(young.isOver(viewOfCluster(3, 2), 8000));
    redis::MajorityWait old;
    QVERIFY(!old.isOver(viewOfCluster(3, 1), 5000));
    QVERIFY(old.isOver(viewOfCluster(3, 2), 5000));
}

void TestSentinel::wrongCommandsGetErrors()
{
    SentinelFixture fixture;
    QVERIFY(fixture.ask("sentinel failover mymaster").startsWith("-ERR unknown subcommand"));
    for (const char *const command :
         {"sentinel", "sentinel master", "sentinel masters a", "role a"})
        QVERIFY(fixture.ask(command).startsWith("-ERR wrong number of arguments"));
}

void TestSentinel::allNodesNameOneCommonPrimary()
{
    SentinelFixture fixture;
    core::ClusterView view = viewOfCluster(3, 0);
    const auto primaryAt = [&](std::size_t self) {
        for (std::size_t i = 0; i < view.members.size(); ++i)
            view.members[i].isSelf = i == self;
        fixture.node.setView(view);
        return fixture.ask("sentinel get-master-addr-by-name mymaster-common");
    };
    for (const std::size_t self : {0U, 1U, 2U})
        QCOMPARE(primaryAt(self), "*2 10.0.0.1 6379");
    view.members[0].state = core::MemberState::Suspect;
    for (const std::size_t self : {1U, 2U})
        QCOMPARE(primaryAt(self), "*2 10.0.0.2 6379");
    fixture.node.context.sentinel.isBehindNat = true;
    QVERIFY(primaryAt(1).startsWith("-ERR with --redis-advertise"));
}

void TestSentinel::failureOfAMemberIsAnnouncedOnceByANodeThatServes()
{
    SentinelFixture fixture;
    fixture.client.granted = {};
    fixture.ask("psubscribe *");
    const auto heardWith = [&](int down) {
        fixture.node.setView(viewOfCluster(3, down));
        fixture.client.session.sweep(0, 1);
        return fixture.ask("");
    };
    const QByteArray message =
        "*4 pmessage * +switch-master mymaster 10.0.0.3 6379 192.168.0.1 6379";
    QCOMPARE(heardWith(0), "");
    QCOMPARE(heardWith(1), message);
    QCOMPARE(heardWith(1), "");
    QCOMPARE(heardWith(0), "");
    QCOMPARE(heardWith(2), "");
    QCOMPARE(heardWith(1), message);
}

/// StackExchange.Redis sends SENTINEL MASTERS and INFO to each server, but CONFIG only for data.
void TestSentinel::modeFollowsWhatTheClientExpects()
{
    QVERIFY(SentinelFixture().ask("info server").contains("redis_mode:standalone"));
    QVERIFY(SentinelFixture().ask("sentinel masters\ninfo server").contains("redis_mode:sentinel"));
    QVERIFY(SentinelFixture()
                .ask("config get databases\nsentinel masters\ninfo server")
                .contains("redis_mode:standalone"));
}

void TestSentinel::greetingFailsWithoutMajority()
{
    for (const char *const greeting : {"ping", "hello 3"}) {
        SentinelFixture fixture;
        fixture.node.setView(viewOfCluster(3, 2));
        QCOMPARE(fixture.ask(greeting), "");
        QVERIFY(fixture.client.session.hasEnded());
    }
}

void TestSentinel::subscriberOfResp2CanOnlyPing()
{
    SentinelFixture fixture;
    QCOMPARE(fixture.ask("SUBSCRIBE +sdown +sdown"),
             "*3 subscribe +sdown :1 *3 subscribe +sdown :1");
    QCOMPARE(fixture.ask("psubscribe -sdown"), "*3 psubscribe -sdown :2");
    QCOMPARE(fixture.client.send("ping\r\n"), "*2\r\n$4\r\npong\r\n$0\r\n\r\n");
    QVERIFY(fixture.ask("set a 1").startsWith("-ERR Can't execute 'set'"));
    QCOMPARE(fixture.ask("unsubscribe"), "*3 unsubscribe +sdown :1");
    QCOMPARE(fixture.ask("unsubscribe"), "*3 unsubscribe $-1 :1");
    QCOMPARE(fixture.ask("punsubscribe -sdown"), "*3 punsubscribe -sdown :0");
    QCOMPARE(fixture.ask("ping"), "+PONG");
    fixture.ask("subscribe +sdown");
    QCOMPARE(fixture.ask("reset\r\nping"), "+RESET +PONG");
}

void TestSentinel::subscriberOfResp3GetsPushes()
{
    SentinelFixture fixture;
    fixture.ask("hello 3");
    QCOMPARE(fixture.ask("subscribe +switch-master"), ">3 subscribe +switch-master :1");
    QCOMPARE(fixture.ask("ping\r\nincr a"), "+PONG :1");
    QCOMPARE(fixture.ask("unsubscribe"), ">3 unsubscribe +switch-master :0");
}

QTEST_GUILESS_MAIN(TestSentinel)
#include "tst_sentinel.moc"
