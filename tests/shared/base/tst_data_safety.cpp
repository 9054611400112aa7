// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/data_safety.h"

#include <QTest>

#include <functional>

using namespace dynakv::base::api;
using Level = DataSafety::Level;

namespace {

constexpr qint64 kNowMs = 1'767'225'600'000;

/// Returns three nodes with 23,008 keys that were equal at the last comparison.
ClusterStatus healthyCluster()
{
    ClusterStatus status;
    status.timeMs = kNowMs;
    status.state = "ready";
    for (const char *address : {"a:1", "b:1", "c:1"}) {
        MemberStatus member;
        member.address = address;
        member.state = "alive";
        member.keys = 23'008;
        member.isSelf = status.members.empty();
        if (!member.isSelf) {
            member.partitionsEqual = 256;
            member.comparedMs = kNowMs - (status.members.size() == 1 ? 2000 : 6000);
            member.hintsPending = 0;
        }
        status.members.push_back(member);
    }
    return status;
}

/// Returns six nodes with different keys. The answering node has compared with none of the others.
ClusterStatus clusterWithLayout()
{
    ClusterStatus status;
    status.state = "ready";
    status.placement = {.copies = 3, .step = 5, .copiesUp = 3};
    for (const char *address : {"a:1", "b:1", "c:1", "d:1", "e:1", "f:1"}) {
        status.members.push_back({.address = address,
                                  .state = "alive",
                                  .isSelf = status.members.empty(),
                                  .keys = std::ssize(status.members),
                                  .partitions = 128});
    }
    return status;
}

} // namespace

class DataSafetyTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void equalNodesAreSafe();
    void fullNodeWithOtherDataIsNoCopy();
    void layoutCountsCopiesOfPartitions();
    void nextNodeMayStopOnlyWithAllCopies();
    void roomSaysWhetherLossFits();
    void movesNameWhomTheyWaitFor();
    void problemIsReported_data();
    void problemIsReported();
};

void DataSafetyTest::equalNodesAreSafe()
{
    const DataSafety safety = dataSafetyOf(healthyCluster());
    QCOMPARE(safety.level, Level::Safe);
    QCOMPARE(safety.headline, QByteArray("All 23,008 keys are on all 3 nodes."));
    QCOMPARE(safety.comparedAgoMs, std::optional<qint64>(6000)); // The older comparison.
    QVERIFY(safety.reasons.empty());
}

void DataSafetyTest::fullNodeWithOtherDataIsNoCopy()
{
    ClusterStatus status = healthyCluster();
    status.members[0].problems = {{"disk_full"}};
    QCOMPARE(dataSafetyOf(status).level, Level::Safe);
    status.members[0].keys = 1;
    QCOMPARE(dataSafetyOf(status).headline, "The node in use may lack new writes.");

    for (const char *code : {"disk_full", "memory_full"}) {
        status = healthyCluster();
        status.members[2].problems = {{code}};
        status.members[2].partitionsEqual = 255;
        QCOMPARE(dataSafetyOf(status).headline, "All 23,008 keys are on 2 of 3 nodes.");
    }
}

void DataSafetyTest::layoutCountsCopiesOfPartitions()
{
    ClusterStatus status = clusterWithLayout();
    QCOMPARE(dataSafetyOf(status).level, Level::Safe);
    QCOMPARE(dataSafetyOf(status).headline, "3 copies of each key, across 6 nodes.");
    status.members.push_back({.address = "g:1", .state = "joining"}); // It has no partition yet.
    QCOMPARE(dataSafetyOf(status).headline, "3 copies of each key, across 7 nodes.");

    status.members[0].problems = {{"disk_full"}};
    QCOMPARE(dataSafetyOf(status).level, Level::AtRisk);
    QCOMPARE(dataSafetyOf(status).headline, "Some keys may be on fewer than 3 nodes.");
    status = clusterWithLayout();
    status.placement.copiesUp = 2; // A lost member was forgotten.
    QCOMPARE(dataSafetyOf(status).level, Level::AtRisk);
    QCOMPARE(dataSafetyOf(status).headline, "Some keys are on only 2 of 6 nodes.");
    status.members[5].problems = {{"file_broken"}};
    QVERIFY(dataSafetyOf(status).headline.endsWith("nodes. New writes may be on fewer."));
    status.members[5].problems = {{"connection_broken"}};
    QCOMPARE(dataSafetyOf(status).headline, "Some keys may be on only 2 of 6 nodes.");
    status.placement.copiesUp = 0;
    QCOMPARE(dataSafetyOf(status).headline, "Some keys are on no node that answers.");
    status.placement.copiesUp = 2;
    status.members.resize(2);
    QCOMPARE(dataSafetyOf(status).headline, "All keys are on both nodes.");
    status.members.resize(1);
    QCOMPARE(dataSafetyOf(status).level, Level::AtRisk);
}

void DataSafetyTest::nextNodeMayStopOnlyWithAllCopies()
{
    ClusterStatus three = healthyCluster();
    three.members[1].rttMs = 1;
    QCOMPARE(whyCopiesAreMissing(three), "There is no answer from c:1.");
    three.members[2].rttMs = 1;
    QCOMPARE(whyCopiesAreMissing(three), "");
    three.members[2].state = "joining";
    QVERIFY(whyCopiesAreMissing(three).contains("c:1 is being brought up to date"));
    three.members.resize(1);
    QCOMPARE(whyCopiesAreMissing(three), "");

    ClusterStatus six = clusterWithLayout();
    QCOMPARE(whyCopiesAreMissing(six), "");
    six.members[5].partitions = 0; // It is ready, and has replaced a lost member.
    six.placement.copiesUp = 2;
    QCOMPARE(whyCopiesAreMissing(six), "Some keys are on only 2 of 6 nodes.");
}

void DataSafetyTest::roomSaysWhetherLossFits()
{
    ClusterStatus status = clusterWithLayout();
    QCOMPARE(capacityText(status), "");
    status.placement.capacity = PlacementStatus::Capacity{1024, 0, false};
    QCOMPARE(capacityText(status), "");
    status.placement.capacity = PlacementStatus::Capacity{1024, 2048, true};
    QVERIFY(capacityText(status).endsWith("the others can take over its data."));
    status.placement.capacity->survivesLoss = false;
    QVERIFY(capacityText(status).contains("the others have no space"));
    status.placement.full = 128;
    QVERIFY(capacityText(status).contains("No values fit into 128 of 256 partitions"));
    status.placement.step = 0;
    status.members.resize(3);
    QCOMPARE(capacityText(status), "The data uses 50 % of 2.0 KiB.");
    status.placement.capacity->maxBytes = 10;
    QCOMPARE(capacityText(status), "A member has no space for more data.");
}

void DataSafetyTest::movesNameWhomTheyWaitFor()
{
    ClusterStatus status = clusterWithLayout();
    QCOMPARE(movesText(status), "");
    status.members.back().partitions = 0;
    QVERIFY(movesText(status).endsWith("no node has space for them: add one."));
    status.members.back().state = "joining";
    QCOMPARE(movesText(status), "Some copies are missing until f:1 has joined.");
    status.members.back().state = "alive";
    status.members.front().partitions = 256;
    QVERIFY(movesText(status).startsWith("No partitions are on f:1."));
    status.members.front().isGivingAway = true;
    QVERIFY(movesText(status).startsWith("The partitions of a:1 have not moved"));
    status.members.front().holdsMovesBack = true;
    QCOMPARE(movesText(status), "Partitions have to move. Waiting for a:1.");
    ClusterStatus full = status;
    full.members.front().problems = {{"disk_full"}};
    QCOMPARE(movesText(full), movesText(status));
    full.members.back().problems = {{"memory_full"}};
    QVERIFY(movesText(full).endsWith("delete keys or give the full nodes more space."));
    status.members.front().holdsMovesBack = false;
    status.placement.moving = 9;
    for (MemberStatus &member : status.members)
        member.holdsMovesBack = !member.isSelf;
    QCOMPARE(movesText(status),
             "Moving 9 of 256 partitions. Waiting for b:1, c:1, d:1 and 2 more.");
    status.members[4].problems = {{"connection_broken"}};
    QVERIFY(movesText(status).endsWith("until all nodes reach each other."));
    status.members[4].problems = {{"file_broken"}};
    QVERIFY(movesText(status).contains("until you repair the disk of e:1,"));
    status.members[5].state = "down";
    QCOMPARE(movesText(status),
             "Moving 9 of 256 partitions. This waits until you start or forget f:1.");
    status.placement.moving = 0;
    QCOMPARE(movesText(status), "Partitions cannot move until you start or forget f:1.");
}

void DataSafetyTest::problemIsReported_data()
{
    using Change = std::function<void(ClusterStatus &)>;
    QTest::addColumn<Change>("change");
    QTest::addColumn<int>("level");
    QTest::addColumn<QByteArray>("headline");
    QTest::addColumn<QByteArray>("reason");
    const auto row = [](const char *name, Level level, const char *headline, const char *reason,
                        const Change &change) {
        QTest::newRow(name) << change << int(level) << QByteArray(headline) << QByteArray(reason);
    };
    row("one is down", Level::AtRisk, "All 23,008 keys are on 2 of 3 nodes.", "c:1 is down.",
        [](ClusterStatus &status) { status.members[2].state = "down"; });
    row("a disk hangs", Level::AtRisk, "All 23,008 keys are on 2 of 3 nodes.", "b:1 does not store",
        [](ClusterStatus &status) { status.members[1].problems = {{"file_broken"}}; });
    row("a connection is broken", Level::AtRisk, "All 23,008 keys are on at least 2 of 3 nodes.",
        "b:1 cannot be checked", [](ClusterStatus &status) {
            status.members[1].problems = {{"connection_broken"}, {"behind"}};
        });
    row("one joins", Level::AtRisk, "All 23,008 keys are on 2 of 3 nodes.", "b:1 is being brought",
        [](ClusterStatus &status) { status.members[1].state = "joining"; });
    row("one was damaged", Level::AtRisk, "All 23,008 keys are on 2 of 3 nodes.",
        "b:1 is being brought", [](ClusterStatus &status) { status.members[1].mayLack = true; });
    row("keys wait", Level::AtRisk, "All 23,008 keys are on 2 of 3 nodes.", "b:1 is being brought",
        [](ClusterStatus &status) { status.members[1].hintsPending = 1; });
    row("parts differed", Level::Repaired, "The nodes had small differences, which were repaired.",
        "c:1 differed in 4 of 256 parts",
        [](ClusterStatus &status) { status.members[2].partitionsEqual = 252; });
    row("not compared", Level::Unknown, "The nodes are being compared.", "c:1 was not compared yet",
        [](ClusterStatus &status) { status.members[2].comparedMs.reset(); });
    row("one key", Level::AtRisk, "The only key is on 2 of 3 nodes.", "c:1 is down.",
        [](ClusterStatus &status) {
            status.members[0].keys = 1;
            status.members[2].state = "down";
        });
    row("two keys", Level::Safe, "Both keys are on both nodes.", "All nodes run on one",
        [](ClusterStatus &status) {
            status.members.resize(2);
            for (MemberStatus &member : status.members) {
                member.address = "127.0.0.1:" + member.address.first(1);
                member.keys = 2;
            }
        });
    row("no keys", Level::AtRisk, "The node in use has no keys.", "c:1 is down.",
        [](ClusterStatus &status) {
            status.members[0].keys = 0;
            status.members[2].state = "down";
        });
    row("one node", Level::AtRisk, "All 23,008 keys are on one node only.", "If its disk fails",
        [](ClusterStatus &status) {
            status.members.resize(1);
            status.members[0].isSelf = true;
        });
    row("a node that left does not count", Level::AtRisk, "All 23,008 keys are on 1 of 2 nodes.",
        "b:1 is down", [](ClusterStatus &status) {
            status.members[1].state = "down";
            status.members[2].state = "left";
        });
    row("one machine", Level::Safe, "All 23,008 keys are on all 3 nodes.", "All nodes run on one",
        [](ClusterStatus &status) {
            for (MemberStatus &member : status.members)
                member.address = "127.0.0.1:" + member.address.first(1);
        });
    row("not ready", Level::Unknown, "The node in use is not ready.", "12 of 256 parts",
        [](ClusterStatus &status) {
            status.state = "catching_up";
            status.detail = "12 of 256 parts are fetched";
        });
}

void DataSafetyTest::problemIsReported()
{
    QFETCH(std::function<void(ClusterStatus &)>, change);
    ClusterStatus status = healthyCluster();
    change(status);
    const DataSafety safety = dataSafetyOf(status);
    QTEST(int(safety.level), "level");
    QTEST(safety.headline, "headline");
    QCOMPARE(safety.reasons.size(), std::size_t{1});
    QVERIFY(safety.level != Level::Unknown || !safety.comparedAgoMs);
    QFETCH(QByteArray, reason);
    QVERIFY2(safety.reasons.front().text.startsWith(reason),
             safety.reasons.front().text.constData());
}

QTEST_GUILESS_MAIN(DataSafetyTest)
#include "tst_data_safety.moc"
