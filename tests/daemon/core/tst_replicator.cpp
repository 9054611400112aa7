// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/core/replicator_bench.h"

using namespace dynakv;
using namespace dynakv::testing;
using Bench = ReplicatorBench;

/// A write is answered when enough members have it durably.
class TestReplicator : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void groupHasOneAppendAndOneAnswer();
    void refusedWriteDoesNotStopItsGroup();
    void groupWaitsForAllItsPushes();
    void failedGroupIsNotAcknowledged();
    void deleteAsOfClockSparesNewerRecords();
    void writeIsAnsweredWhenDurable();
    void writeIsPushedWhenDurable();
    void answerWaitsForRequestedReplicas_data();
    void answerWaitsForRequestedReplicas();
    void conditionalWriteNeedsMajority();
    void proposalsShareOneCommitButNotTheirOutcome();
    void weakestDurabilityIsReported();
    void acknowledgementCountsOnceAndOnItsLink();
    void refusedPushDoesNotCount();
    void memberThatLacksDataDoesNotCount();
    void lostLinkNeverAcknowledges();
    void timeoutLeavesOutcomeUnknown();
    void writeIsPushedEvenAfterTimeout();
    void answerIsGivenOnlyOnce();
    void failedAppendIsNotPushed_data();
    void failedAppendIsNotPushed();
    void writesInFlightUseMemory();
    void overwritesInFlightCountOnlyTheirGrowth();
    void requestedDurabilityAppliesToOwnCopy();
    void weakerLaterWriteCanFinishFirst();
    void unknownTicketIsIgnored();
    void finishedWritesAreNotInFlight();
};

void TestReplicator::groupHasOneAppendAndOneAnswer()
{
    Bench bench;
    bench.links = {10, 11};
    bench.records.apply(record("c", {1, 9}));
    const Ticket ticket = bench.writeGroup({{.key = "a", .value = "1"},
                                            {.key = "b", .value = "2", .ttlMs = 5000},
                                            {.key = "a", .value = "3"},
                                            {.key = "a", .kind = RecordKind::Tombstone},
                                            {.key = "c", .kind = RecordKind::Tombstone}},
                                           3);
    QCOMPARE(bench.appends.size(), 1U);
    const std::vector<Record> appended = bench.appends[ticket];
    QCOMPARE(appended.size(), 5U);
    for (std::size_t i = 1; i < appended.size(); ++i)
        QVERIFY(appended[i - 1].version < appended[i].version);
    QCOMPARE(appended[1].expiresAtMs, kWallMs + 5000);
    bench.commit(ticket);
    QVERIFY(bench.replies.empty());
    QCOMPARE(bench.groupReplies.size(), 1U);
    QCOMPARE(bench.groupReplies[0].request, bench.lastRequest);
    const std::vector<WriteOutcome> &outcomes = bench.groupReplies[0].outcome;
    QCOMPARE(outcomes.size(), 5U);
    const bool existed[] = {false, false, true, true, true};
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
        QCOMPARE(outcomes[i].status, Status::Done);
        QCOMPARE(outcomes[i].version, appended[i].version);
        QCOMPARE(outcomes[i].existed, existed[i]);
        QCOMPARE(outcomes[i].acked, 1);
        QCOMPARE(outcomes[i].replicas, 3);
    }
    QCOMPARE(bench.pushes.size(), 2U);
    QCOMPARE(bench.pushes[0].second.records, appended);
    QVERIFY(!bench.records.find("a")->isLive(kWallMs));
    // No write of the group is still in flight.
    bench.commit(bench.put("a"));
    QVERIFY(!bench.replies.back().outcome.existed);
}

void TestReplicator::refusedWriteDoesNotStopItsGroup()
{
    Bench bench;
    bench.records.apply(record("end", {std::numeric_limits<quint64>::max(), 9}));
    const Ticket ticket =
        bench.writeGroup({{.key = "a"}, {.key = "big"}, {.key = "end"}, {.key = "b"}}, 1, "big");
    QCOMPARE(bench.appends[ticket].size(), 2U);
    bench.commit(ticket);
    const std::vector<WriteOutcome> &outcomes = bench.groupReplies.at(0).outcome;
    QCOMPARE(outcomes.size(), 4U);
    QCOMPARE(outcomes[0].status, Status::Done);
    QCOMPARE(outcomes[1].status, Status::NoSpace);
    QCOMPARE(outcomes[1].detail, "full");
    QCOMPARE(outcomes[2].status, Status::ClockOff);
    QCOMPARE(outcomes[3].version, bench.appends[ticket][1].version);
    // If all writes are refused, nothing is appended and the answer comes at once.
    const Ticket none = bench.writeGroup({{.key = "big"}}, 1, "big");
    QVERIFY(!bench.appends.contains(none));
    QCOMPARE(bench.groupReplies.at(1).outcome.at(0).status, Status::NoSpace);
}

void TestReplicator::groupWaitsForAllItsPushes()
{
    Bench bench;
    bench.links = {10, 11};
    std::vector<WriteRequest> writes;
    for (int i = 0; i < 5; ++i)
        writes.push_back({.key = QByteArray::number(i), .value = QByteArray(100'000, 'v')});
    writes[0].concern = {WriteConcern::Kind::Quorum};
    bench.commit(bench.writeGroup(writes, 3));
    // Two messages for each peer: 300 KB and 200 KB.
    QCOMPARE(bench.pushes.size(), 4U);
    QCOMPARE(bench.pushes[0].second.records.size(), 3U);
    QCOMPARE(bench.pushes[2].second.records.size(), 2U);
    bench.acknowledge(0, true, Durability::Interval); // Link 10 has only the first part,
    bench.acknowledge(3);                             // and link 11 only the second one.
    QVERIFY(bench.groupReplies.empty());
    bench.acknowledge(1, false); // Link 11 refuses the first part, so it never counts.
    QVERIFY(bench.groupReplies.empty());
    bench.acknowledge(2);
    QVERIFY(bench.groupReplies.empty()); // Member 11 may have a lease.
    bench.exclude({11});
    QCOMPARE(bench.groupReplies.size(), 1U);
    for (const WriteOutcome &outcome : bench.groupReplies[0].outcome) {
        QCOMPARE(outcome.status, Status::Done);
        QCOMPARE(outcome.acked, 2);
        QCOMPARE(outcome.durability, Durability::Interval);
    }
}

void TestReplicator::failedGroupIsNotAcknowledged()
{
    Bench bench;
    bench.commit(bench.writeGroup({{.key = "a"}, {.key = "b"}}), Committed::Result::NoSpace);
    for (const WriteOutcome &outcome : bench.groupReplies.at(0).outcome) {
        QCOMPARE(outcome.status, Status::NoSpace);
        QCOMPARE(outcome.detail, "reason");
        QCOMPARE(outcome.acked, 0);
    }
    bench.writeGroup({{.key = "a", .timeoutMs = 50}, {.key = "b"}});
    bench.expire(50);
    QCOMPARE(bench.groupReplies.at(1).outcome.at(1).status, Status::TooFewReplicas);
}

void TestReplicator::deleteAsOfClockSparesNewerRecords()
{
    Bench bench;
    const quint64 clock = clockAt(kWallMs - kHour);
    bench.records.apply(record("old", {clock - 1, 9}));
    bench.records.apply(record("same", {clock, 9}));
    bench.records.apply(record("new", {clock + 1, 9}));
    std::vector<WriteRequest> writes;
    for (const char *key : {"old", "same", "new", "none"})
        writes.push_back(
            {.key = key, .kind = RecordKind::Tombstone, .purpose = PrefixDeletion{clock}});
    const quint64 before = bench.node.clock.at({0, kWallMs});
    const Ticket ticket = bench.writeGroup(writes);
    QCOMPARE(bench.appends[ticket].size(), 2U);
    QCOMPARE(bench.appends[ticket][0].version, (Version{clock, kSelf}));
    QCOMPARE(bench.node.clock.at({0, kWallMs}), before);
    bench.commit(ticket);
    const std::vector<WriteOutcome> &outcomes = bench.groupReplies.at(0).outcome;
    const bool existed[] = {true, false, false, false};
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
        QCOMPARE(outcomes[i].status, Status::Done);
        QCOMPARE(outcomes[i].existed, existed[i]);
    }
    QVERIFY(bench.records.find("new")->isLive(kWallMs));
    QVERIFY(bench.records.find("same")->isLive(kWallMs));
    QVERIFY(!bench.records.find("old")->isLive(kWallMs));
}

void TestReplicator::writeIsAnsweredWhenDurable()
{
    Bench bench;
    WriteRequest request{.key = "k", .value = "[1]", .contentType = "text/plain"};
    const Ticket ticket = bench.write(request);
    QCOMPARE(bench.appends.at(ticket).size(), 1U);
    const Record appended = bench.appends.at(ticket)[0];
    QCOMPARE(appended.key, "k");
    QCOMPARE(appended.value, "[1]");
    QCOMPARE(appended.contentType, "text/plain");
    QCOMPARE(appended.kind, RecordKind::Value);
    QCOMPARE(appended.version.writer, kSelf);
    QCOMPARE(appended.version.clockMs(), kWallMs);
    QVERIFY(bench.replies.empty());
    bench.commit(ticket, Durability::Interval);
    QCOMPARE(bench.replies.size(), 1U);
    const WriteOutcome expected{.status = Status::Done,
                                .version = appended.version,
                                .durability = Durability::Interval,
                                .acked = 1};
    QVERIFY(bench.outcome() == expected);
    QCOMPARE(bench.replies[0].request, bench.lastRequest);
}

void TestReplicator::writeIsPushedWhenDurable()
{
    Bench bench;
    bench.links = {10, 11};
    const Ticket ticket = bench.put("k", {}, 3);
    QVERIFY(bench.pushes.empty());
    bench.commit(ticket);
    QCOMPARE(bench.pushes.size(), 2U);
    QCOMPARE(bench.pushes[0].first, LinkId{10});
    QCOMPARE(bench.pushes[1].first, LinkId{11});
    QVERIFY(bench.pushes[0].second.id != bench.pushes[1].second.id);
    QVERIFY(bench.pushes[0].second.records == bench.appends.at(ticket));
}

void TestReplicator::answerWaitsForRequestedReplicas_data()
{
    QTest::addColumn<WriteConcern>("concern");
    QTest::addColumn<int>("replicas");
    QTest::addColumn<int>("required");
    using Kind = WriteConcern::Kind;
    QTest::newRow("one of one") << WriteConcern{Kind::Count, 1} << 1 << 1;
    QTest::newRow("one of five") << WriteConcern{Kind::Count, 1} << 5 << 1;
    QTest::newRow("two of three") << WriteConcern{Kind::Count, 2} << 3 << 2;
    QTest::newRow("quorum of one") << WriteConcern{Kind::Quorum, 1} << 1 << 1;
    QTest::newRow("quorum of two") << WriteConcern{Kind::Quorum, 1} << 2 << 2;
    QTest::newRow("quorum of three") << WriteConcern{Kind::Quorum, 1} << 3 << 2;
    QTest::newRow("quorum of four") << WriteConcern{Kind::Quorum, 1} << 4 << 3;
    QTest::newRow("quorum of five") << WriteConcern{Kind::Quorum, 1} << 5 << 3;
    QTest::newRow("all of three") << WriteConcern{Kind::All, 1} << 3 << 3;
}

void TestReplicator::answerWaitsForRequestedReplicas()
{
    QFETCH(const WriteConcern, concern);
    QFETCH(const int, replicas);
    QFETCH(const int, required);
    Bench bench;
    for (int i = 1; i < replicas; ++i)
        bench.links.push_back(static_cast<LinkId>(10 + i));
    bench.commit(bench.put("k", concern, replicas));
    bench.exclude({bench.links.begin() + (required - 1), bench.links.end()});
    QCOMPARE(bench.pushes.size(), bench.links.size());
    for (int acked = 1; acked < required; ++acked) {
        QVERIFY(bench.replies.empty());
        bench.acknowledge(static_cast<size_t>(acked - 1));
    }
    QCOMPARE(bench.replies.size(), 1U);
    const WriteOutcome &outcome = bench.outcome();
    QCOMPARE(outcome.status, Status::Done);
    QCOMPARE(outcome.acked, required);
    QCOMPARE(outcome.required, required);
    QCOMPARE(outcome.replicas, replicas);
}

void TestReplicator::conditionalWriteNeedsMajority()
{
    for (const WriteConcern concern : {WriteConcern{}, kDefaultWriteConcern}) {
        Bench bench;
        bench.links = {10, 11};
        bench.setMembers(3);
        const auto propose = [&](Version ballot, Version judged) {
            return bench.run([&](const Turn &turn) {
                const bool isProposed =
                    bench.propose(record("k", ballot), record("k", judged), turn, concern);
                bench.replicator.appendProposals(turn);
                return isProposed;
            });
        };
        bench.records.apply(record("k", {5, 5}));
        QVERIFY(bench.node.promises.give({1, "k", {7, 1}}, 0));
        QVERIFY(!propose({6, 1}, {5, 5})); // It was outbid.
        QCOMPARE(bench.replicator.promise(8), 8U);
        QVERIFY(!propose({8, 1}, {5, 5})); // Others may have purged up to its ballot.
        QVERIFY(!propose({9, 1}, {4, 4})); // A newer record has arrived.
        QVERIFY(propose({9, 1}, {5, 5}));
        bench.commit(bench.node.ids);
        bench.exclude({11});
        QVERIFY(bench.replies.empty());
        bench.acknowledge(0);
        QCOMPARE(bench.outcome().status, Status::Done);
        QCOMPARE(bench.outcome().required, 2);
    }
}

void TestReplicator::proposalsShareOneCommitButNotTheirOutcome()
{
    Bench bench;
    bench.links = {11, 12};
    bench.setMembers(3);
    bench.run([&](const Turn &turn) {
        for (const char *const key : {"accepted", "outbid by one", "outbid by both"})
            QVERIFY(bench.propose(record(key, {9, 1}), {}, turn));
        bench.replicator.appendProposals(turn);
    });
    QCOMPARE(bench.appends.size(), 1U);
    bench.commit(bench.node.ids);
    QCOMPARE(bench.pushes.size(), 2U);
    bench.answerPush(11, {bench.pushes[0].second.id, true, Durability::Sync, {1, 2}});
    bench.answerPush(12, {bench.pushes[1].second.id, true, Durability::Sync, {2}});
    QCOMPARE(bench.replies.size(), 3U);
    for (const auto &[request, outcome] : bench.replies)
        QCOMPARE(outcome.status, request < 3 ? Status::Done : Status::TooFewReplicas);
    QVERIFY(!bench.replicator.hasWrites());
}

void TestReplicator::weakestDurabilityIsReported()
{
    Bench bench;
    bench.links = {10, 11};
    bench.commit(bench.put("k", {WriteConcern::Kind::All}, 3));
    bench.acknowledge(0, true, Durability::Os);
    bench.acknowledge(1, true, Durability::Sync);
    QCOMPARE(bench.outcome().durability, Durability::Os);
}

void TestReplicator::acknowledgementCountsOnceAndOnItsLink()
{
    Bench bench;
    bench.links = {10, 11};
    bench.commit(bench.put("k", {WriteConcern::Kind::All}, 3));
    bench.acknowledgeOn(11, 0); // Not the link that this push went to.
    bench.acknowledgeOn(99, 0);
    bench.acknowledge(0);
    bench.acknowledge(0);
    bench.acknowledge(0);
    QVERIFY(bench.replies.empty());
    bench.acknowledge(1);
    QCOMPARE(bench.replies.size(), 1U);
    QCOMPARE(bench.outcome().acked, 3);
    bench.acknowledge(1);
    QCOMPARE(bench.replies.size(), 1U);
}

void TestReplicator::refusedPushDoesNotCount()
{
    Bench bench;
    bench.links = {10, 11};
    bench.commit(bench.put("k", {WriteConcern::Kind::Quorum}, 3));
    bench.acknowledge(0, false);
    bench.acknowledge(0, true); // Only its first answer counts.
    QVERIFY(bench.replies.empty());
    bench.acknowledge(1);
    QCOMPARE(bench.outcome().acked, 2);
}

void TestReplicator::memberThatLacksDataDoesNotCount()
{
    Bench bench;
    bench.links = {10, 11};
    bench.commit(bench.put("k", {WriteConcern::Kind::Quorum}, 3));
    bench.acknowledgeOn(10, 0, true, Durability::Sync, false);
    QVERIFY(bench.replies.empty());
    bench.acknowledge(1);
    QCOMPARE(bench.outcome().acked, 2);
}

void TestReplicator::lostLinkNeverAcknowledges()
{
    Bench bench;
    bench.links = {10, 11};
    bench.commit(bench.put("k", {WriteConcern::Kind::Quorum}, 3));
    bench.loseLink(10);
    bench.acknowledge(0);
    QVERIFY(bench.replies.empty());
    bench.expire(3000);
    QCOMPARE(bench.outcome().status, Status::TooFewReplicas);
}

void TestReplicator::timeoutLeavesOutcomeUnknown()
{
    Bench bench;
    bench.links = {10, 11};
    WriteRequest request{.key = "k", .value = "1"};
    request.concern = {WriteConcern::Kind::All};
    request.timeoutMs = 700;
    bench.commit(bench.write(request, 3));
    bench.acknowledge(0);
    bench.expire(699);
    QVERIFY(bench.replies.empty());
    bench.expire(700);
    QCOMPARE(bench.replies.size(), 1U);
    const WriteOutcome &outcome = bench.outcome();
    QCOMPARE(outcome.status, Status::TooFewReplicas);
    QCOMPARE(outcome.acked, 2);
    QCOMPARE(outcome.required, 3);
    QVERIFY(!outcome.detail.isEmpty());
    QVERIFY(bench.records.find("k")); // The write is not undone.
}

void TestReplicator::writeIsPushedEvenAfterTimeout()
{
    Bench bench;
    bench.links = {10};
    const Ticket ticket = bench.put("k", {}, 2);
    bench.expire(3000);
    QCOMPARE(bench.outcome().status, Status::TooFewReplicas);
    QCOMPARE(bench.outcome().acked, 0);
    const Version first = bench.versionOf(ticket);
    QVERIFY(bench.versionOf(bench.put("k")) > first); // The first write is still in flight.
    bench.commit(ticket);
    QCOMPARE(bench.pushes.size(), 1U);
    QCOMPARE(bench.replies.size(), 1U);
}

void TestReplicator::answerIsGivenOnlyOnce()
{
    Bench bench;
    bench.links = {10, 11};
    bench.commit(bench.put("k", {WriteConcern::Kind::Count, 2}, 3));
    bench.acknowledge(0);
    bench.acknowledge(1);
    bench.expire(100'000);
    QCOMPARE(bench.replies.size(), 1U);
}

void TestReplicator::failedAppendIsNotPushed_data()
{
    QTest::addColumn<Committed::Result>("result");
    QTest::addColumn<Status>("status");
    QTest::newRow("disk full") << Committed::Result::NoSpace << Status::NoSpace;
    QTest::newRow("failed") << Committed::Result::Failed << Status::Failed;
}

void TestReplicator::failedAppendIsNotPushed()
{
    QFETCH(const Committed::Result, result);
    QFETCH(const Status, status);
    Bench bench;
    bench.links = {10};
    const Ticket ticket = bench.put("k", {}, 2);
    bench.commit(ticket, result);
    QCOMPARE(bench.outcome().status, status);
    QCOMPARE(bench.outcome().detail, "reason");
    QCOMPARE(bench.outcome().acked, 0);
    QVERIFY(bench.pushes.empty());
    // The version is used up, but the value does not exist.
    const Ticket next = bench.put("k", {}, 2);
    QVERIFY(bench.versionOf(next) > bench.versionOf(ticket));
    bench.commit(next);
    QVERIFY(!bench.outcome(1).existed);
}

/// Values count as used memory before they are on the disk.
void TestReplicator::writesInFlightUseMemory()
{
    Bench bench(100);
    const Ticket ticket = bench.put("k"); // 1 + 1 + 48 bytes.
    QCOMPARE(bench.node.ownMemory.usedPermille(), 500U);
    bench.commit(ticket);
    QCOMPARE(bench.node.ownMemory.usedPermille(), 500U);
    bench.commit(bench.put("l"), Committed::Result::NoSpace);
    QCOMPARE(bench.node.ownMemory.usedPermille(), 500U);
    bench.commit(bench.receive(10, {77, {record("m", {1, 1})}}));
    QCOMPARE(bench.node.ownMemory.usedPermille(), 1000U);
}

void TestReplicator::overwritesInFlightCountOnlyTheirGrowth()
{
    Bench bench(100'000);
    const auto put = [&bench](qsizetype bytes) {
        return bench.write({.key = "k", .value = QByteArray(bytes - 49, 'v')});
    };
    bench.commit(put(40'000));
    const Ticket same = put(40'000);
    QCOMPARE(bench.node.ownMemory.usedPermille(), 400U);
    const Ticket larger = put(50'000);
    const Ticket smaller = put(10'000);
    QCOMPARE(bench.node.ownMemory.usedPermille(), 500U);
    for (const Ticket ticket : {same, larger, smaller})
        bench.commit(ticket);
    QCOMPARE(bench.node.ownMemory.usedPermille(), 100U);
}

void TestReplicator::requestedDurabilityAppliesToOwnCopy()
{
    Bench bench;
    bench.links = {10};
    const Ticket ticket = bench.write(
        {.key = "k", .concern = {WriteConcern::Kind::All}, .durability = Durability::Os}, 2);
    QCOMPARE(bench.requestedDurability.at(ticket), std::optional(Durability::Os));
    QCOMPARE(bench.requestedDurability.at(bench.put("l", {}, 2)), std::nullopt);
    bench.commit(ticket, Durability::Os);
    bench.acknowledge(0, true, Durability::Sync);
    QCOMPARE(bench.outcome().acked, 2);
    QCOMPARE(bench.outcome().durability, Durability::Os);
    // Pushed records are stored with this node's own durability mode.
    const Ticket received = bench.receive(10, {77, {record("m", {1, 1})}});
    QCOMPARE(bench.requestedDurability.at(received), std::nullopt);
}

/// The storage completes writes without a sync before the others of the same batch.
void TestReplicator::weakerLaterWriteCanFinishFirst()
{
    Bench bench;
    bench.links = {10};
    const Ticket strong = bench.put("k");
    const Ticket weak = bench.write({.key = "k", .value = "2", .durability = Durability::Os});
    const Version last = bench.versionOf(weak);
    bench.commit(weak, Durability::Os);
    QCOMPARE(bench.outcome().version, last);
    QCOMPARE(bench.outcome().durability, Durability::Os);
    // The earlier write is still in flight. The next version is above both.
    const Ticket third = bench.put("k");
    QVERIFY(bench.versionOf(third) > last);
    bench.commit(strong);
    QCOMPARE(bench.outcome(1).version, bench.versionOf(strong));
    QCOMPARE(bench.records.find("k")->version, last);
    // The sync of the earlier write does not cover the later one.
    bench.receive(10, {77, {record("k", {1, 1})}});
    QCOMPARE(bench.acks.back().second.durability, Durability::Os);
    bench.commit(third);
    bench.receive(10, {77, {record("k", {1, 1})}});
    QCOMPARE(bench.acks.back().second.durability, Durability::Sync);
    QCOMPARE(bench.pushes.size(), 3U);
}

void TestReplicator::unknownTicketIsIgnored()
{
    Bench bench;
    Effects out;
    QVERIFY(!bench.replicator.committed({12345}, {}, {bench.now, out}));
    QVERIFY(out.empty());
}

/// After its end, a write counts only if it is in the table.
void TestReplicator::finishedWritesAreNotInFlight()
{
    Bench bench;
    bench.links = {10, 11};
    Version far{clockAt(kWallMs + kHour), 9};
    using Result = Committed::Result;
    for (const Result result : {Result::Done, Result::NoSpace, Result::Failed}) {
        bench.commit(bench.put("k", {WriteConcern::Kind::All}, 3), result);
        ++far.clock;
        bench.commit(bench.receive(10, {77, {record("far", far)}}), result);
        bench.expire(10'000);
    }
    QVERIFY(bench.acceptor.stateOnTheWay("k") == KeyState{});
    QVERIFY(bench.acceptor.stateOnTheWay("far") == KeyState{});
    QVERIFY(!bench.replicator.hasWrites());
}

QTEST_GUILESS_MAIN(TestReplicator)
#include "tst_replicator.moc"
