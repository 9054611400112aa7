// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/hybrid_clock.h"
#include "tests/daemon/core/node_bench.h"

#include <QTest>

#include <algorithm>
#include <deque>

using namespace dynakv;
using namespace dynakv::core;
using testing::kSelf;
using testing::kWallMs;
using Bench = testing::NodeBench;
using Status = WriteOutcome::Status;

class TestNode : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void forgettingReportsStartOfLastComparison();
    void onlyCaughtUpMembersAreAskedForListings();
    void onlyReadyNodeAnswersListings();
    void viewReportsPushLag();
    void abandonedComparisonsDoNotBlockTheNext();
    void founderIsReadyAtOnce();
    void founderWithMembersJoinsNoOtherCluster_data();
    void founderWithMembersJoinsNoOtherCluster();
    void memberWithFastClockDoesNotBlockWrites();
    void fullMemberTableRefusesNewNodes();
    void refusedNodeSaysWhyItCannotJoin();
    void fetchedRecordsMoveTheClock();
    void restartContinuesAtPresentTime();
    void memberStatesBeginAtStart();
    void everyWriteStatusHasACounter();
    void dialOfJoinNameKeepsWorkingLink();
    void peersDialOfJoinNameKeepsWorkingLink();
    void mixedGroupIsAnsweredOnceAndInOrder();
};

/// Writes that the member accepted during the anti-entropy session may be missing here.
void TestNode::forgettingReportsStartOfLastComparison()
{
    Bench bench;
    bench.start();
    Bench::Peer peer = bench.join(20);
    const Bench::Peer other = bench.join(21);
    bench.beatCaughtUp(peer);
    for (int i = 0; i < 300 && bench.sentOn<RootsRequest>(peer.link).empty(); ++i)
        bench.tick();
    const qint64 beganMs = bench.now.wallMs;
    bench.advance(700);
    bench.answerComparisons(peer, true);
    const qint64 contactMs = bench.now.wallMs;
    QCOMPARE(bench.row(20).comparedMs, contactMs);
    bench.advance(900);
    bench.feed(LinkClosed{peer.link});
    bench.advance(60'000);
    bench.gossip(other, {Bench::memberRecord(20, MemberState::Down)});
    bench.feed(Requested<OperatorRequest>{1, {OperatorRequest::Kind::Forget, 20}});
    QCOMPARE(bench.operated.size(), 1U);
    const OperatorOutcome &outcome = bench.operated.back().outcome;
    QCOMPARE(outcome.status, OperatorOutcome::Status::Done);
    QCOMPARE(outcome.contactMs.value_or(0), contactMs);
    QCOMPARE(outcome.comparedMs.value_or(0), beganMs);
    QCOMPARE(outcome.partitionsEqual, kPartitionCount);
}

void TestNode::onlyCaughtUpMembersAreAskedForListings()
{
    Bench bench;
    bench.setMembers(3);
    bench.state.mayLack = true;
    bench.start();
    std::vector<Bench::Peer> peers;
    for (NodeId id = 20; id <= 22; ++id) {
        Bench::Peer peer = bench.open(id, 3, 0xabc);
        bench.greet(peer);
        peers.push_back(peer);
    }
    const auto list = [&](RequestId request) {
        bench.feed(Requested<ListingRequest>{request, {{}, false, 1000}});
    };
    bench.beat(peers[1]);
    list(1);
    for (const Bench::Peer &peer : peers)
        QVERIFY(bench.sentOn<ListRequest>(peer.link).empty());
    bench.beatCaughtUp(peers[2]);
    list(2);
    QCOMPARE(bench.sentOn<ListRequest>(peers[2].link).size(), 1U);
    QVERIFY(bench.sentOn<ListRequest>(peers[0].link).empty());
    QVERIFY(bench.sentOn<ListRequest>(peers[1].link).empty());
}

void TestNode::onlyReadyNodeAnswersListings()
{
    for (const bool isReady : {false, true}) {
        Bench bench;
        bench.setMembers(1);
        bench.state.mayLack = !isReady;
        bench.start();
        Bench::Peer peer = bench.join(20);
        bench.beatCaughtUp(peer);
        for (int i = 0; i < 50; ++i) {
            bench.tick();
            bench.beatCaughtUp(peer);
            bench.answerComparisons(peer, isReady);
        }
        QCOMPARE(bench.readiness() == Readiness::Ready, isReady);
        const Effects effects = bench.node->handle(Received{peer.link, ListRequest{5}}, bench.now);
        const auto isFor = [&](const Effect &effect) {
            const auto *asked = std::get_if<AnswerListing>(&effect);
            return asked && asked->link == peer.link && asked->request.id == 5;
        };
        const auto isRefusal = [&](const Effect &effect) {
            const auto *send = std::get_if<Send>(&effect);
            const auto *reply = send ? std::get_if<ListReply>(&send->message) : nullptr;
            return reply && reply->id == 5 && !reply->isAnswered && send->link == peer.link;
        };
        QCOMPARE(std::any_of(effects.begin(), effects.end(), isFor), isReady);
        QCOMPARE(std::any_of(effects.begin(), effects.end(), isRefusal), !isReady);
    }
}

/// Each new layout makes a peer begin its anti-entropy session again.
void TestNode::abandonedComparisonsDoNotBlockTheNext()
{
    Bench bench;
    bench.start();
    const Bench::Peer peer = bench.join(20);
    std::deque<Event> events;
    quint64 id = 0;
    for (int comparison = 0; comparison < 3; ++comparison) {
        events.emplace_back(Received{peer.link, RootsRequest{++id}});
        for (quint8 partition = 0; partition < 32; ++partition)
            events.emplace_back(Received{peer.link, LeavesRequest{++id, partition}});
    }
    std::vector<quint64> answered;
    for (; !events.empty(); events.pop_front()) {
        for (const Effect &effect : bench.node->handle(events.front(), bench.now)) {
            const auto *const send = std::get_if<Send>(&effect);
            if (const auto *const resume = std::get_if<Resume>(&effect))
                events.emplace_back(Resumed{resume->ticket});
            else if (send != nullptr && std::holds_alternative<LeavesReply>(send->message))
                answered.push_back(std::get<LeavesReply>(send->message).id);
        }
    }
    QCOMPARE(answered.size(), 32U);
    QCOMPARE(answered.back(), id);
}

void TestNode::viewReportsPushLag()
{
    Bench bench;
    bench.start();
    Bench::Peer peer = bench.join(20);
    bench.beatCaughtUp(peer);
    QCOMPARE(bench.row(20).pushLagMs, 0);
    QVERIFY(!bench.row(20).partitionsEqual);
    QCOMPARE(bench.write("k").status, Status::Done);
    QCOMPARE(bench.write("l").status, Status::Done);
    bench.tick();
    QCOMPARE(bench.row(20).pushLagMs, qint64{kTickMs});
    QCOMPARE(bench.row(20).pushesPending, 2);
    const auto pushes = bench.sentOn<Push>(peer.link);
    QCOMPARE(pushes.size(), 2U);
    bench.receive(peer, PushAck{pushes[0].id, true});
    bench.receive(peer, PushAck{pushes[1].id, true});
    QCOMPARE(bench.row(20).pushLagMs, 0);

    // The next anti-entropy session repairs a lost push.
    QCOMPARE(bench.write("m").status, Status::Done);
    bench.tick();
    for (int i = 0; i < 150 && bench.row(20).pushLagMs != 0; ++i) {
        bench.tick();
        bench.beatCaughtUp(peer);
        bench.answerComparisons(peer, true);
    }
    QCOMPARE(bench.row(20).pushLagMs, 0);
    QCOMPARE(bench.row(20).partitionsEqual, 256);
    QCOMPARE(bench.row(20).comparedMs, bench.now.wallMs);
}

void TestNode::founderIsReadyAtOnce()
{
    Bench bench;
    bench.start();
    QVERIFY(bench.clusterId() != 0);
    QCOMPARE(bench.readiness(), Readiness::Ready);
    QCOMPARE(bench.write("k").status, Status::Done);
    QVERIFY(bench.records.find("k"));
}

void TestNode::founderWithMembersJoinsNoOtherCluster_data()
{
    QTest::addColumn<bool>("isIntroduced");
    QTest::newRow("the new node has sent its member record") << true;
    QTest::newRow("the new node has only sent its Hello") << false;
}

/// This node has sent its Hello to the other cluster before the new node joined it. If it now
/// joined that cluster, the new node would remain alone.
void TestNode::founderWithMembersJoinsNoOtherCluster()
{
    QFETCH(const bool, isIntroduced);
    Bench bench;
    bench.start();
    const quint64 founded = bench.clusterId();
    const Bench::Peer other = bench.open(20, 3, 0xabc);
    const Bench::Peer newcomer = bench.connect(30, 0, 0);
    if (isIntroduced)
        bench.gossip(newcomer, {Bench::memberRecord(30, MemberState::Joining)});
    bench.greet(other);
    QCOMPARE(bench.clusterId(), founded);
    QVERIFY(bench.isClosed(other));
    const Bench::Peer again = bench.connect(20, 3, 0xabc);
    QCOMPARE(bench.clusterId(), founded);
}

void TestNode::memberWithFastClockDoesNotBlockWrites()
{
    Bench bench;
    bench.start();
    const Bench::Peer peer = bench.join(20);
    for (quint64 beat = 1; beat <= 5; ++beat) {
        bench.receive(peer, Heartbeat{.timing = {.sequence = beat},
                                      .clocks = {.clock = clockAt(bench.now.wallMs + 45'000),
                                                 .wallMs = bench.now.wallMs},
                                      .repair = {.caughtUp = true}});
        QCOMPARE(bench.write("k").status, Status::Done);
        bench.tick();
        QCOMPARE(bench.write("k").status, Status::Done);
    }
    // The clock still follows the member.
    QVERIFY(bench.replies.back().outcome.version.clockMs() > bench.now.wallMs + 40'000);
}

/// Writes get a version above fetched records, even before those are on the disk.
void TestNode::fetchedRecordsMoveTheClock()
{
    Bench bench;
    bench.start();
    const Bench::Peer peer = bench.join(20);
    testing::MapRecords theirs;
    theirs.setTreeKey(bench.clusterId());
    bench.records.setTreeKey(bench.clusterId());
    const Record ahead = testing::record("k", {clockAt(kWallMs + 20'000), 20});
    theirs.apply(ahead);
    bench.isDiskHeld = true;
    for (size_t i = 0; bench.appends.empty() && i < 100; ++i) {
        bench.tick();
        bench.receive(peer, Heartbeat{.timing = {.sequence = i + 1},
                                      .clocks = {.wallMs = bench.now.wallMs},
                                      .repair = {.caughtUp = true}});
        for (const Send &each : std::exchange(bench.sent, {})) {
            if (const auto *roots = std::get_if<RootsRequest>(&each.message))
                bench.receive(peer, RootsReply{roots->id, theirs.treeRoots(), true, 1});
            else if (const auto *leaves = std::get_if<LeavesRequest>(&each.message))
                bench.receive(peer, LeavesReply{leaves->id, leaves->partition,
                                                theirs.treeLeaves(leaves->partition)});
            else if (const auto *stamps = std::get_if<StampsRequest>(&each.message))
                bench.receive(peer,
                              StampsReply{stamps->id, stamps->partition, {{"k", stampOf(ahead)}}});
            else if (const auto *fetch = std::get_if<FetchRequest>(&each.message))
                bench.receive(peer, FetchReply{fetch->id, {ahead}, 1});
        }
    }
    QCOMPARE(bench.appends.size(), 1U);
    QVERIFY(bench.appends[0].mayUseReserve);
    bench.submit(1, {.key = "k", .value = "2"});
    QCOMPARE(bench.appends.size(), 2U);
    QVERIFY(bench.appends[1].records.at(0).version > ahead.version);
    bench.releaseDisk();
    QCOMPARE(bench.replies.at(0).outcome.status, WriteOutcome::Status::Done);
    QCOMPARE(bench.records.find("k")->value, "2");
}

void TestNode::memberStatesBeginAtStart()
{
    Bench bench;
    bench.setMembers(1);
    bench.start();
    QCOMPARE(bench.row(20).sinceMs, bench.now.wallMs);
}

/// After a restart, versions have the present time, but are above all promises.
void TestNode::restartContinuesAtPresentTime()
{
    Bench bench;
    bench.start();
    bench.tick(3000);
    bench.state = bench.node->persistedState();
    bench.config.bootId = 78;
    const auto writeAfterRestart = [&bench] {
        bench.start();
        return bench.write("k").version;
    };
    const Version before = bench.write("k").version;
    const Version after = writeAfterRestart();
    QVERIFY(after > before);
    QVERIFY(after.writer != before.writer);
    QCOMPARE(after.clockMs(), bench.now.wallMs);

    bench.records = {};
    bench.now.wallMs -= 3'600'000;
    QVERIFY(writeAfterRestart().clock > bench.state.clockFloor);
    const qint64 promisedMs = before.clockMs() - bench.config.purgeDelayMs;
    QVERIFY(static_cast<qint64>(bench.state.clockFloor >> 16) >= promisedMs);
}

/// Counting a status without a counter would end the process.
void TestNode::everyWriteStatusHasACounter()
{
    for (int i = 0; i < 64; ++i) {
        const bool isStatus = !toText(static_cast<WriteOutcome::Status>(i)).isEmpty();
        QCOMPARE(isStatus, i < static_cast<int>(kWriteStatuses));
    }
}

void TestNode::mixedGroupIsAnsweredOnceAndInOrder()
{
    Bench bench;
    bench.start();
    bench.write("old");
    const WriteCondition isNew{.ifNoneMatch = VersionSet{true}};
    bench.feed(Requested<WriteGroup>{7,
                                     {{{.key = "a", .condition = isNew},
                                       {.key = "b"},
                                       {.key = "old", .condition = isNew},
                                       {.key = "c"}}}});
    QCOMPARE(bench.groupReplies.size(), 1U);
    const std::vector<WriteOutcome> &outcomes = bench.groupReplies[0].outcome;
    QCOMPARE(outcomes.at(2).status, WriteOutcome::Status::ConditionFailed);
    std::size_t place = 0;
    for (const char *key : {"a", "b", "old", "c"})
        QCOMPARE(outcomes.at(place++).version, bench.records.find(key).value().version);
}

/// If a member is missing, all names are dialled again, also that of a linked member.
void TestNode::dialOfJoinNameKeepsWorkingLink()
{
    Bench bench;
    bench.setMembers(2);
    bench.config.join = {{{"name", 6660}, {"name", 16660}}};
    bench.start();
    const Bench::Peer working = bench.join(20);
    bench.tick();
    const auto dial = std::ranges::find(bench.dials, bench.config.join[0].cluster, &Dial::target);
    QVERIFY(dial != bench.dials.end());
    const Bench::Peer second{++bench.lastLink, working.hello};
    bench.feed(LinkOpened{second.link, true, dial->dial, "10.0.0.10", "10.0.0.20"});
    QVERIFY(bench.sentOn<Hello>(second.link).at(0).linked == std::vector<NodeId>{20});
    bench.greet(second);
    QVERIFY(bench.isClosed(second) && !bench.isClosed(working));
}

/// The other end decides alike. Otherwise the link of the smaller id wins.
void TestNode::peersDialOfJoinNameKeepsWorkingLink()
{
    for (const bool wasLinked : {true, false}) {
        Bench bench;
        bench.start();
        const Bench::Peer working = bench.open(kSelf - 1, 3, bench.clusterId(), true);
        bench.greet(working);
        bench.gossip(working, {Bench::memberRecord(kSelf - 1, MemberState::Alive)});
        Bench::Peer second = bench.open(kSelf - 1, 3, bench.clusterId());
        second.hello.linked = {wasLinked ? kSelf : kSelf + 1};
        bench.greet(second);
        QCOMPARE(bench.isClosed(second), wasLinked);
        QCOMPARE(bench.isClosed(working), !wasLinked);
    }
}

void TestNode::fullMemberTableRefusesNewNodes()
{
    Bench bench;
    bench.start();
    const auto member = bench.join(20);
    std::vector<MemberRecord> many;
    Gossip forgetting;
    for (NodeId id = 0; id < dynakv::base::limits::kMembersMax; ++id) {
        many.push_back(Bench::memberRecord(5000 + id, MemberState::Down));
        forgetting.forgotten.push_back(5000 + id);
    }
    bench.gossip(member, many);
    const auto refusals = bench.sentOn<Refusal>(bench.connect(21, 1, 0).link);
    QCOMPARE(refusals.size(), std::size_t{1});
    QVERIFY(refusals.front().text.contains("takes no more"));
    QVERIFY(bench.sentOn<Refusal>(bench.connect(20, 3, bench.clusterId()).link).empty());
    bench.receive(member, forgetting);
    QVERIFY(!bench.isClosed(bench.connect(21, 1, 0)));
}

void TestNode::refusedNodeSaysWhyItCannotJoin()
{
    Bench bench;
    bench.state.clusterId = 0xabc;
    bench.start();
    bench.receive(bench.connect(20, 3, 0xabc),
                  Refusal{Refusal::Reason::ForeignCluster, "no space"});
    bench.tick();
    QCOMPARE(bench.node->view().detail, "cannot join: no space");
}

QTEST_GUILESS_MAIN(TestNode)
#include "tst_node.moc"
