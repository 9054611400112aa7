// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/cluster/cluster_report.h"

#include <QTest>

using namespace dynakv;
using base::api::ClusterStatus;
using base::api::MemberStatus;

class TestClusterReport : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void membersFormATable();
    void memberWithMissingDataIsShownAsRepairing();
    void textFromNodesIsEscaped();
    void overviewShowsLayout();
};

void TestClusterReport::membersFormATable()
{
    MemberStatus self;
    self.address = "127.0.0.1:6660";
    self.state = "alive";
    self.isSelf = true;
    self.keys = 12;
    self.bytes = 2048;
    self.memoryUsedPermille = 951;
    self.diskUsedPermille = 730;
    self.id = "00000000000000aa";
    self.sinceMs = 1'000'000 - 90'000;
    MemberStatus other;
    other.address = "a.example:1";
    other.state = "down";
    other.rttMs = 0.25;
    other.version = "0.1.0";
    other.id = "00000000000000bb";
    other.sinceMs = 1'000'000 - 3 * 3'600'000;
    ClusterStatus status;
    status.timeMs = 1'000'000;
    status.members = {self, other};
    QCOMPARE(
        cli::memberTable(status),
        QByteArray(
            "  ADDRESS         STATE  SINCE  KEYS  SIZE     MEMORY  DISK  RTT     VERSION  ID\n"
            "* 127.0.0.1:6660  alive  90 s   12    2.0 KiB  96 %    73 %  -       -        "
            "00000000000000aa\n"
            "  a.example:1     down   3 h    -     -        -       -     0.3 ms  0.1.0    "
            "00000000000000bb\n"));
}

void TestClusterReport::memberWithMissingDataIsShownAsRepairing()
{
    MemberStatus member;
    member.address = "a:1";
    member.state = "joining";
    member.mayLack = true;
    ClusterStatus status;
    status.members = {member};
    QVERIFY(cli::memberTable(status).contains("  a:1      joining (repairing)  0 s"));
}

void TestClusterReport::textFromNodesIsEscaped()
{
    MemberStatus member;
    member.address = "a\x1b[2J\n:1";
    member.state = "alive\r";
    ClusterStatus status;
    status.members = {member};
    const QByteArray table = cli::memberTable(status);
    QCOMPARE(table.count('\n'), 2);
    QVERIFY(!table.contains('\x1b') && !table.contains('\r'));
}

void TestClusterReport::overviewShowsLayout()
{
    ClusterStatus status;
    status.clusterId = "c1";
    status.state = "ready";
    status.placement = {2, 7, 9, 0, 2, 300, 2048, base::api::PlacementStatus::Capacity{4096, 8192}};
    status.members = {{.address = "a:1",
                       .state = "alive",
                       .isSelf = true,
                       .keys = 1,
                       .partitions = 200,
                       .zone = "x"},
                      {.address = "b:1",
                       .state = "alive",
                       .partitions = 212,
                       .zone = "x",
                       .holdsMovesBack = true},
                      {.address = "c:1", .state = "alive", .partitions = 100, .isGivingAway = true},
                      {.address = "d:1", .state = "left"}};
    QCOMPARE(cli::overview(status),
             "cluster  c1\n"
             "nodes    3 of 3 up\n"
             "data     about 300 keys, 2.0 KiB\n"
             "copies   2 copies of each key, across 3 nodes.\n"
             "capacity The data uses 50 % of 8.0 KiB. If a node is lost, the others can take "
             "over its data.\n"
             "layout   Each node has 100 to 212 of 256 partitions. Zones: x (2 nodes).\n"
             "         NODE  PARTITIONS     ZONE\n"
             "         a:1   200            x\n"
             "         b:1   212            x\n"
             "         c:1   100 (leaving)  -\n"
             "moves    Moving 9 of 256 partitions. Waiting for b:1.\n"
             "level    1\n"
             "health   good\n");
    status.members[1].knownLevel = 2;
    QVERIFY(cli::overview(status).contains("level    1; for level 2, upgrade a:1, c:1\n"));
    status.members[0].redisRefusals = {{"several_keys", 4}, {"XADD", 1}};
    status.members[2].redisRefusals = {{"XADD", 2}};
    QVERIFY(cli::overview(status).contains(
        "redis    refused what Redis would do: XADD (3), several_keys (4)\n"));
}

QTEST_APPLESS_MAIN(TestClusterReport)
#include "tst_cluster_report.moc"
