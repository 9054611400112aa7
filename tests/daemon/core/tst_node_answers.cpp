// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/core/node_bench.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::core;
using dynakv::testing::NodeBench;

/// A node answers requests of an anti-entropy session when it has time, and reads at once.
class TestNodeAnswers : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void comparisonRequestsWaitForResume_data();
    void comparisonRequestsWaitForResume();
    void readsAreAnsweredAtOnce();
    void writeThatStoppingPeerHasNotTakenIsRefused();
    void stoppingNodeEndsForwardedWritesAndTakesNoMore();
};

void TestNodeAnswers::comparisonRequestsWaitForResume_data()
{
    QTest::addColumn<Message>("request");
    QTest::newRow("leaves") << Message(LeavesRequest{1, 0});
    QTest::newRow("stamps") << Message(StampsRequest{1, 0, LeafSet().set(), {}});
    QTest::newRow("records") << Message(FetchRequest{1, {"a", "b"}});
}

void TestNodeAnswers::comparisonRequestsWaitForResume()
{
    QFETCH(const Message, request);
    NodeBench bench;
    bench.start();
    const NodeBench::Peer peer = bench.join(20);
    const NodeBench::Peer other = bench.join(21);
    const auto answers = [&](const NodeBench::Peer &to) {
        return bench.sentOn<LeavesReply>(to.link).size() +
               bench.sentOn<StampsReply>(to.link).size() + bench.sentOn<FetchReply>(to.link).size();
    };
    bench.isBackgroundHeld = true;
    bench.receive(peer, request);
    bench.receive(other, request);
    QCOMPARE(answers(peer) + answers(other), 0U);
    QCOMPARE(bench.resumes.size(), 1U); // One at a time, for all peers.
    bench.feed(Resumed{bench.resumes.at(0).ticket});
    QCOMPARE(answers(peer), 1U);
    QCOMPARE(answers(other), 0U);
    QCOMPARE(bench.resumes.size(), 2U);
    bench.feed(LinkClosed{other.link});
    bench.feed(Resumed{bench.resumes.at(1).ticket});
    QCOMPARE(answers(other), 0U); // Its link is closed.
}

void TestNodeAnswers::readsAreAnsweredAtOnce()
{
    NodeBench bench;
    bench.start();
    const NodeBench::Peer peer = bench.join(20);
    bench.isBackgroundHeld = true;
    bench.receive(peer, FetchRequest{1, {"a"}});
    QCOMPARE(bench.sentOn<FetchReply>(peer.link).size(), 1U);
}

void TestNodeAnswers::stoppingNodeEndsForwardedWritesAndTakesNoMore()
{
    NodeBench bench;
    bench.start();
    const NodeBench::Peer peer = bench.join(20);
    const WriteRequest write{.key = "k", .value = "1", .concern = {WriteConcern::Kind::Count, 1}};
    bench.isDiskHeld = true;
    bench.receive(peer, ForwardedWrite{{{7, {write}}}});
    bench.feed(Stopping{});
    const Heartbeat told = bench.sentOn<Heartbeat>(peer.link).back();
    QVERIFY((told.health.problems & kIsStopping) != 0);
    QCOMPARE(told.routing.lastForwarded, 7U);

    bench.receive(peer, ForwardedWrite{{{8, {write}}}});
    QVERIFY(bench.node->hasWritesOfPeers());
    bench.releaseDisk();
    QVERIFY(!bench.node->hasWritesOfPeers());
    const auto answers = bench.sentOn<ForwardedOutcome>(peer.link);
    QCOMPARE(answers.size(), 2U);
    QCOMPARE(answers[0].groups[0].outcomes[0].status, WriteOutcome::Status::NotReady);
    QCOMPARE(answers[1].groups[0].outcomes[0].status, WriteOutcome::Status::Done);
}

void TestNodeAnswers::writeThatStoppingPeerHasNotTakenIsRefused()
{
    NodeBench bench;
    bench.setMembers(1);
    bench.start();
    NodeBench::Peer standIn = bench.join(20);
    bench.beatCaughtUp(standIn);
    for (const RequestId request : {1U, 2U})
        bench.submit(request, {.key = "k", .value = "1"});
    const auto sent = bench.sentOn<ForwardedWrite>(standIn.link);
    QCOMPARE(sent.size(), 2U);
    bench.receive(standIn, Heartbeat{.timing = {.sequence = 2},
                                     .clocks = {.wallMs = bench.now.wallMs},
                                     .routing = {.lastForwarded = sent[0].groups[0].id},
                                     .health = {.problems = kIsStopping}});
    bench.feed(LinkClosed{standIn.link});
    QCOMPARE(bench.replies.size(), 2U);
    QCOMPARE(bench.replies[0].request, 2U);
    QCOMPARE(bench.replies[0].outcome.status, WriteOutcome::Status::NotReady);
    QCOMPARE(bench.replies[1].outcome.status, WriteOutcome::Status::TooFewReplicas); // Unknown.
}

QTEST_APPLESS_MAIN(TestNodeAnswers)
#include "tst_node_answers.moc"
