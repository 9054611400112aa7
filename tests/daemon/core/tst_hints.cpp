// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/hinted_handoff.h"
#include "tests/daemon/core/context_bench.h"
#include "tests/daemon/core/node_bench.h"
#include "tests/support/map_records.h"
#include "tests/support/plain_record.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::core;
using testing::NodeBench;
using Hints = HintedHandoff;

namespace {

constexpr NodeId kPeer = 4;
constexpr NodeId kOther = 5;
constexpr LinkId kLink = 30;

QByteArray name(int number)
{
    return "k" + QByteArray::number(number).rightJustified(6, '0');
}

struct Waiting
{
    qint64 keys = 0;
    bool areDropped = false;
    bool operator==(const Waiting &) const = default;
};

/// Hints with their table and their effects.
struct Bench : testing::ContextBench
{
    Hints hints{node};
    Effects out = {};

    Bench()
    {
        for (NodeId id = 1; id <= 6; ++id)
            node.members.merge(NodeBench::memberRecord(id, MemberState::Alive));
    }
    void tick(qint64 nowMs) { hints.tick({{nowMs}, out}); }
    void leave(NodeId id)
    {
        node.members.merge(NodeBench::memberRecord(id, MemberState::Left));
        tick(0);
    }
    void miss(const QByteArray &key, NodeId peer = kPeer) { hints.missed({peer}, {{.key = key}}); }
    Push push(std::vector<QByteArray> keys, qint64 nowMs = 0)
    {
        hints.pushed(kPeer, ++node.ids, std::move(keys), nowMs);
        return {node.ids};
    }

    /// Stores a record, as the coordinator does before it adds the hint.
    void write(const QByteArray &key, const QByteArray &value = "1",
               RecordKind kind = RecordKind::Value)
    {
        records.apply(testing::record(key, {++node.ids, 1}, value, kind));
    }
    void hint(const QByteArray &key, const QByteArray &value = "1",
              RecordKind kind = RecordKind::Value)
    {
        write(key, value, kind);
        miss(key);
    }
    /// The member gets a link, so the replay begins.
    void link() { hints.linked(kPeer, kLink, {{0}, out}); }
    [[nodiscard]] Waiting waiting(NodeId peer = kPeer) const
    {
        const Hints::Backlog backlog = hints.backlogOf(peer, 0);
        return {backlog.hints, backlog.areHintsDropped};
    }
    /// Answers all Resume effects.
    void resumeAll()
    {
        for (const Effect &effect : std::exchange(out, {})) {
            if (const auto *resume = std::get_if<Resume>(&effect))
                hints.resumed({resume->ticket}, {{0}, out});
            else
                out.push_back(effect);
        }
    }
    std::vector<Push> pushes()
    {
        resumeAll();
        std::vector<Push> result;
        for (Effect &effect : std::exchange(out, {})) {
            auto &send = std::get<Send>(effect);
            result.push_back(std::get<Push>(std::move(send.message)));
        }
        return result;
    }
    void acknowledge(const Push &push, bool isStored = true, qint64 nowMs = 0)
    {
        hints.acknowledged(kPeer, {push.id, isStored, Durability::Sync}, {{nowMs}, out});
    }
};

} // namespace

class TestHints : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void keyHasOneHint();
    void replaySendsCurrentRecords();
    void onlyStoredRecordsRemoveHints();
    void batchesAreSentOneByOne();
    void batchWaitsForItsResume();
    void batchSizeIsLimited();
    void writeDuringReplayKeepsItsHint();
    void laterPushRemovesHint();
    void lostLinkOrAnswerRepeatsReplay();
    void keysPerMemberAreLimited();
    void memoryIsLimitedPerMemberAndInTotal();
    void comparisonRemovesOlderHints();
    void ageOfHintsCountsAcrossLinks();
    void formerMemberLosesItsHints();
    void returningMemberGetsHintedWrites();
    void refusedPushBecomesHint();
    void pushOnLostLinkBecomesHint();
    void overflowTurnsPushesIntoHints();
    void comparisonWaitsForReplay();
    void comparisonWaitsOnlyForAWhile();
    void oldestOpenPushGivesTheLag();
    void pushesBeyondTheLimitsBecomeHints();
    void memberWithDroppedHintsIsBehindUntilCompared();
    void overflowEndsWhileWritesGoOn();
    void nothingIsRepeatedWhileTheLinkIsBusy();
};

void TestHints::keyHasOneHint()
{
    Bench bench;
    bench.hint("a");
    bench.hint("a", "2");
    bench.hint("b");
    QCOMPARE(bench.waiting(), (Waiting{2, false}));
    QCOMPARE(bench.waiting(kOther), Waiting{});
    bench.link();
    const auto pushes = bench.pushes();
    QCOMPARE(pushes.size(), 1U);
    QCOMPARE(pushes[0].records.size(), 2U);
}

void TestHints::replaySendsCurrentRecords()
{
    Bench bench;
    bench.hint("changed", "old");
    bench.hint("deleted", "old");
    bench.hint("gone", "old");
    bench.write("changed", "new");
    bench.write("deleted", {}, RecordKind::Tombstone);
    bench.miss("never held");
    bench.link();
    const auto pushes = bench.pushes();
    QCOMPARE(pushes.size(), 1U);
    QCOMPARE(pushes[0].records.size(), 3U);
    QCOMPARE(pushes[0].records[0].value, "new");
    QCOMPARE(pushes[0].records[1].kind, RecordKind::Tombstone);
    QCOMPARE(bench.waiting(), (Waiting{3, false}));
}

void TestHints::onlyStoredRecordsRemoveHints()
{
    Bench bench;
    bench.hint("a");
    bench.link();
    const Push first = bench.pushes().at(0);
    bench.acknowledge(first, false, 10);
    QCOMPARE(bench.waiting().keys, 1);
    // The member is full. The replay pauses, and comparisons do not wait for it.
    bench.tick(10 + Hints::kPauseMs - 1);
    QVERIFY(bench.out.empty());
    QVERIFY(!bench.hints.isReplaying(kPeer, 20));
    bench.tick(10 + Hints::kPauseMs);
    const Push second = bench.pushes().at(0);
    QCOMPARE(second.records.size(), 1U);
    bench.acknowledge(first); // A late answer to the first push does not count.
    bench.hints.acknowledged(kOther, {second.id, true, Durability::Sync}, {{0}, bench.out});
    QCOMPARE(bench.waiting().keys, 1);
    bench.acknowledge(second);
    QCOMPARE(bench.waiting().keys, 0);
    QCOMPARE(bench.hints.counts().replayed, 1);
}

void TestHints::batchesAreSentOneByOne()
{
    Bench bench;
    const int count = 2 * kPieceRecords + 5;
    for (int i = 0; i < count; ++i)
        bench.hint(name(i));
    bench.link();
    size_t sent = 0;
    for (int batches = 1; bench.waiting().keys > 0; ++batches) {
        QVERIFY(batches <= 3);
        bench.tick(1);
        const auto pushes = bench.pushes();
        QCOMPARE(pushes.size(), 1U);
        QVERIFY(pushes[0].records.size() <= size_t{kPieceRecords});
        QVERIFY(bench.hints.isReplaying(kPeer, 1));
        sent += pushes[0].records.size();
        bench.acknowledge(pushes[0], true, 1);
    }
    QCOMPARE(sent, static_cast<size_t>(count));
    QVERIFY(bench.out.empty());
    QVERIFY(!bench.hints.isReplaying(kPeer, 1));
}

void TestHints::batchWaitsForItsResume()
{
    Bench bench;
    bench.hint("a");
    bench.link();
    bench.tick(1);
    QCOMPARE(bench.out.size(), 1U); // Only one Resume.
    const Ticket ticket = std::get<Resume>(bench.out.front()).ticket;
    QVERIFY(!bench.hints.resumed({ticket + 1}, {{1}, bench.out}));
    QVERIFY(!bench.hints.resumed({0}, {{1}, bench.out}));
    // The next link needs a new Resume.
    bench.hints.linkLost(kPeer);
    QVERIFY(!bench.hints.resumed({ticket}, {{1}, bench.out}));
    bench.out.clear();
    bench.hints.linked(kPeer, kLink + 1, {{2}, bench.out});
    QCOMPARE(bench.pushes().size(), 1U);
}

void TestHints::batchSizeIsLimited()
{
    Bench bench;
    for (int i = 0; i < 9; ++i)
        bench.hint(name(i), QByteArray(kPushBytesTarget / 2, 'v'));
    bench.link();
    QCOMPARE(bench.pushes().at(0).records.size(), 2U);
}

void TestHints::writeDuringReplayKeepsItsHint()
{
    Bench bench;
    bench.hint("a", "1");
    bench.link();
    const Push first = bench.pushes().at(0);
    bench.hint("a", "2"); // Written during the replay.
    bench.acknowledge(first);
    const Push second = bench.pushes().at(0);
    QCOMPARE(second.records.at(0).value, "2");
    bench.acknowledge(second);
    QCOMPARE(bench.waiting(), Waiting{});
}

void TestHints::laterPushRemovesHint()
{
    Bench bench;
    bench.hint("a");
    bench.hint("b");
    const Push between = bench.push({"a", "b", "c"});
    bench.hint("b", "2");
    bench.acknowledge(between);
    QCOMPARE(bench.waiting().keys, 1);
    bench.acknowledge(bench.push({"b"}));
    QCOMPARE(bench.waiting().keys, 0);
}

void TestHints::lostLinkOrAnswerRepeatsReplay()
{
    Bench bench;
    bench.hint("a");
    bench.link();
    const Push first = bench.pushes().at(0);
    bench.tick(1);
    QVERIFY(bench.out.empty());
    bench.tick(Hints::kAckMsMax + 1);
    const Push second = bench.pushes().at(0);
    QVERIFY(second.id > first.id);
    bench.hints.linkLost(kPeer);
    bench.acknowledge(second);
    bench.tick(100'000);
    QVERIFY(bench.out.empty());
    QVERIFY(!bench.hints.isReplaying(kPeer, 100'000));
    QCOMPARE(bench.waiting().keys, 1);
    bench.hints.linked(kPeer, kLink + 2, {{100'000}, bench.out});
    bench.resumeAll();
    QCOMPARE(std::get<Send>(bench.out.at(0)).link, kLink + 2);
}

void TestHints::keysPerMemberAreLimited()
{
    Bench bench;
    const int keysMax = static_cast<int>(Hints::kHintsMax);
    for (int i = 0; i < keysMax + 10; ++i)
        bench.miss(name(i));
    QCOMPARE(bench.waiting(), (Waiting{keysMax, true}));
    QCOMPARE(bench.hints.counts().dropped, 10);
    bench.miss(name(0)); // It replaces its own hint.
    QCOMPARE(bench.hints.counts().dropped, 10);
    // Dropped hints are settled only by a comparison that began after them.
    bench.hints.compared(kPeer, 0, static_cast<quint64>(keysMax), true);
    QCOMPARE(bench.waiting(), (Waiting{1, true}));
    bench.hints.compared(kPeer, 0, static_cast<quint64>(keysMax + 10), true);
    QCOMPARE(bench.waiting(), (Waiting{1, false}));
}

void TestHints::memoryIsLimitedPerMemberAndInTotal()
{
    Bench bench;
    const int keys = 20'000; // Keys of 1 KiB: more than the limit of one member.
    const int members = 6;   // Together more than the total limit.
    qint64 total = 0;
    for (NodeId peer = 1; peer <= NodeId{members}; ++peer) {
        for (int i = 0; i < keys; ++i)
            bench.miss(name(i).rightJustified(1024, 'x'), peer);
        const Waiting waiting = bench.waiting(peer);
        QVERIFY(waiting.areDropped);
        QVERIFY(waiting.keys * (1024 + Hints::kOverheadBytes) <= Hints::kBytesMax);
        total += waiting.keys * (1024 + Hints::kOverheadBytes);
    }
    QVERIFY(total <= Hints::kTotalBytesMax);
    QVERIFY(total > Hints::kTotalBytesMax * 9 / 10);
    QCOMPARE(bench.waiting(members).keys, 0);
    // Memory that one member frees can be used for others.
    bench.leave(1);
    bench.miss(name(0), members);
    QCOMPARE(bench.waiting(members).keys, 1);
}

void TestHints::comparisonRemovesOlderHints()
{
    Bench bench;
    bench.hint("a");
    const quint64 begun = bench.node.ids;
    bench.hint("b");
    bench.hints.compared(kOther, 0, begun, true);
    bench.hints.compared(kPeer, 0, begun, true);
    bench.link();
    const Push push = bench.pushes().at(0);
    QCOMPARE(push.records.size(), 1U);
    QCOMPARE(push.records[0].key, "b");
}

/// A link can break again before anything has arrived.
void TestHints::ageOfHintsCountsAcrossLinks()
{
    Bench bench;
    bench.hint("a");
    bench.tick(1000);
    for (qint64 nowMs = 2000; nowMs <= 20'000; nowMs += 1000) {
        bench.hints.linked(kPeer, kLink, {{nowMs}, bench.out});
        QCOMPARE(bench.pushes().size(), 1U);
        bench.hints.linkLost(kPeer);
        bench.hint("a");
        bench.tick(nowMs);
        QCOMPARE(bench.hints.backlogOf(kPeer, nowMs).ageMs, nowMs - 1000);
    }
    bench.link();
    bench.acknowledge(bench.pushes().at(0));
    bench.tick(21'000);
    QCOMPARE(bench.hints.backlogOf(kPeer, 22'000).ageMs, 0);
}

void TestHints::formerMemberLosesItsHints()
{
    Bench bench;
    bench.hint("a");
    bench.link();
    bench.leave(kPeer);
    QCOMPARE(bench.waiting().keys, 1); // It is connected.
    bench.hints.linkLost(kPeer);
    bench.tick(0);
    QCOMPARE(bench.waiting().keys, 0);
}

namespace {

/// A ready node in a cluster of three. Member 20 is connected, member 21 is not.
struct ThreeNodes : NodeBench
{
    Peer peer = {};
    ThreeNodes()
    {
        setMembers(2);
        start();
        peer = join(20);
        settle();
    }
    void settle()
    {
        for (int i = 0; i < 100; ++i) {
            beatCaughtUp(peer);
            tick();
            answerComparisons(peer, true);
        }
    }
    [[nodiscard]] std::vector<Push> pushed() const { return sentOn<Push>(peer.link); }
    void acknowledge(const Push &push, bool isStored = true)
    {
        feed(Received{peer.link, PushAck{push.id, isStored, Durability::Sync}});
    }
};

} // namespace

void TestHints::returningMemberGetsHintedWrites()
{
    ThreeNodes node;
    QCOMPARE(node.write("a").status, WriteOutcome::Status::Done);
    QCOMPARE(node.write("a").status, WriteOutcome::Status::Done);
    node.acknowledge(node.pushed().at(0));
    node.acknowledge(node.pushed().at(1));
    QCOMPARE(node.row(20).hintsPending, 0);
    QCOMPARE(node.row(21).hintsPending, 1);
    node.isDiskFull = true;
    QVERIFY(node.write("b").status != WriteOutcome::Status::Done);
    QCOMPARE(node.row(21).hintsPending, 1);
    const auto back = node.join(21);
    const auto replayed = node.sentOn<Push>(back.link);
    QCOMPARE(replayed.size(), 1U);
    QCOMPARE(replayed[0].records.size(), 1U);
    node.receive(back, PushAck{replayed[0].id, true, Durability::Sync});
    QCOMPARE(node.row(21).hintsPending, 0);
    QCOMPARE(node.node->view().counts.hints.replayed, 1);
    // A member that leaves loses its hints.
    node.feed(LinkClosed{back.link});
    node.isDiskFull = false;
    node.settle();
    QCOMPARE(node.write("c").status, WriteOutcome::Status::Done);
    QCOMPARE(node.row(21).hintsPending, 1);
    node.gossip(node.peer, {NodeBench::memberRecord(21, MemberState::Left, 9)});
    node.tick();
    QCOMPARE(node.row(21).hintsPending, 0);
    QCOMPARE(node.write("d").status, WriteOutcome::Status::Done);
    QCOMPARE(node.row(21).hintsPending, 0);
}

void TestHints::refusedPushBecomesHint()
{
    ThreeNodes node;
    node.write("a");
    node.acknowledge(node.pushed().back(), false);
    QCOMPARE(node.row(20).hintsPending, 1);
}

void TestHints::pushOnLostLinkBecomesHint()
{
    ThreeNodes node;
    node.write("arrived");
    node.acknowledge(node.pushed().back());
    node.write("lost");
    QCOMPARE(node.row(20).hintsPending, 0);
    node.feed(LinkClosed{node.peer.link});
    QCOMPARE(node.row(20).hintsPending, 1);
    node.peer = node.join(20);
    QCOMPARE(node.pushed().at(0).records.at(0).key, "lost");
}

void TestHints::overflowTurnsPushesIntoHints()
{
    ThreeNodes node;
    node.write("before");
    const Push before = node.pushed().back();
    node.feed(LinkOverflowed{node.peer.link});
    node.write("after");
    const Push after = node.pushed().back();
    QCOMPARE(node.row(20).hintsPending, 2);
    node.acknowledge(after); // This push arrived.
    QCOMPARE(node.row(20).hintsPending, 1);
    for (qint64 ms = 0; ms <= Hints::kStallMs; ms += kTickMs)
        node.tick();
    const Push replayed = node.pushed().back();
    QVERIFY(replayed.id > after.id && replayed.id > before.id);
    QCOMPARE(replayed.records.at(0).key, "before");
    node.acknowledge(replayed);
    node.write("later");
    QCOMPARE(node.row(20).hintsPending, 0);
}

void TestHints::comparisonWaitsForReplay()
{
    ThreeNodes node;
    node.write("a");
    const auto back = node.join(21);
    node.receive(back, RootsRequest{5});
    QVERIFY(node.sentOn<RootsReply>(back.link).empty());
    QVERIFY(node.sentOn<RootsRequest>(back.link).empty());
    const Push replayed = node.sentOn<Push>(back.link).at(0);
    node.receive(back, PushAck{replayed.id, true, Durability::Sync});
    QCOMPARE(node.sentOn<RootsReply>(back.link).size(), 1U);
    QCOMPARE(node.sentOn<RootsReply>(back.link)[0].id, 5U);
}

void TestHints::comparisonWaitsOnlyForAWhile()
{
    ThreeNodes node;
    node.write("a");
    auto back = node.join(21);
    node.receive(back, RootsRequest{5});
    for (qint64 ms = 0; ms < Hints::kReplayFirstMsMax; ms += kTickMs) {
        QVERIFY(node.sentOn<RootsReply>(back.link).empty());
        node.beat(back);
        node.tick();
    }
    QCOMPARE(node.sentOn<RootsReply>(back.link).size(), 1U);
    QCOMPARE(node.row(21).hintsPending, 1);
}

void TestHints::oldestOpenPushGivesTheLag()
{
    Bench bench;
    const auto lag = [&bench] {
        const Hints::Backlog backlog = bench.hints.backlogOf(kPeer, 400);
        return QList<qint64>{backlog.pushes, backlog.ageMs};
    };
    const Push first = bench.push({}, 100);
    const Push second = bench.push({}, 200);
    const Push third = bench.push({}, 300);
    bench.acknowledge(first, false);
    bench.acknowledge({third.id + 1});
    QCOMPARE(lag(), (QList<qint64>{3, 300}));
    bench.acknowledge(second);
    QCOMPARE(lag(), (QList<qint64>{2, 300}));
    bench.hints.compared(kPeer, 200, 0, true);
    QCOMPARE(lag(), (QList<qint64>{1, 100}));
    bench.acknowledge(third);
    QCOMPARE(lag(), (QList<qint64>{0, 0}));
}

void TestHints::pushesBeyondTheLimitsBecomeHints()
{
    Bench bench;
    const Push large = bench.push(std::vector<QByteArray>(Hints::kPushedKeysMax, "k"));
    bench.push({"too many keys"});
    bench.acknowledge(large);
    for (std::size_t i = 0; i < Hints::kPushesMax; ++i)
        bench.push({"followed"});
    QCOMPARE(bench.waiting().keys, 1);
    bench.push({"too many pushes"});
    QCOMPARE(bench.waiting().keys, 2);
    QCOMPARE(bench.hints.backlogOf(kPeer, 0).pushes, qint64{Hints::kPushesMax});
}

/// Otherwise the member would answer reads with old values.
void TestHints::memberWithDroppedHintsIsBehindUntilCompared()
{
    Bench bench;
    for (int i = 0; i <= static_cast<int>(Hints::kHintsMax); ++i)
        bench.miss(name(i));
    bench.link();
    bench.resumeAll();
    QCOMPARE(bench.waiting(), (Waiting{0, true}));
    QCOMPARE(bench.hints.tick({{1}, bench.out}), std::vector{kPeer});
    QVERIFY(bench.hints.tick({{2}, bench.out}).empty());
    QVERIFY(bench.hints.mayLackWrites(kPeer));
    bench.hints.compared(kPeer, 2, bench.node.ids, true);
    QVERIFY(!bench.hints.mayLackWrites(kPeer));
}

void TestHints::overflowEndsWhileWritesGoOn()
{
    Bench bench;
    bench.link();
    bench.hint("a");
    bench.hints.overflowed(kPeer, 0);
    bench.tick(Hints::kStallMs);
    const Push batch = bench.pushes().at(0);
    const Push during = bench.push({"b"});
    bench.acknowledge(batch);
    bench.push({"c"});
    bench.acknowledge(during);
    QVERIFY(!bench.hints.mayLackWrites(kPeer));
}

/// On a slow line, repeats would fill the line, and no answer would ever come in time.
void TestHints::nothingIsRepeatedWhileTheLinkIsBusy()
{
    ThreeNodes node;
    node.write("a");
    node.feed(LinkClosed{node.peer.link});
    node.peer = node.join(20);
    const auto pass = [&node](qint64 ms, const std::vector<LinkId> &busy) {
        for (; ms > 0; ms -= kTickMs) {
            node.advance(kTickMs);
            node.beatCaughtUp(node.peer);
            node.feed(Tick{{}, busy});
        }
    };
    pass(120'000, {node.peer.link});
    QCOMPARE(node.pushed().size(), 1U);
    QCOMPARE(node.sentOn<RootsRequest>(node.peer.link).size(), 1U);
    pass(12'000, {});
    QCOMPARE(node.pushed().size(), 2U);
    QCOMPARE(node.sentOn<RootsRequest>(node.peer.link).size(), 2U);
}

QTEST_GUILESS_MAIN(TestHints)
#include "tst_hints.moc"
