// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/writes/hinted_handoff.h"
#include "tests/daemon/core/context_bench.h"
#include "tests/daemon/core/node_bench.h"
#include "tests/support/map_records.h"
#include "tests/support/plain_record.h"

#include <QTest>

#include <functional>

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
        setVoters({1, 2, 3, 4, 5, 6});
    }
    void tick(qint64 nowMs) { hints.tick({{nowMs}, out}); }
    void leave(NodeId id)
    {
        node.members.forget(id);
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
    void hint(const QByteArray &key, const QByteArray &value = "1")
    {
        write(key, value);
        miss(key);
    }
    /// The member gets a link, so the replay begins.
    void link(qint64 nowMs = 0) { hints.linked(kPeer, kLink, {{nowMs}, out}); }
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
    void hintsFollowTheEvents_data();
    void hintsFollowTheEvents();
    void batchesAreSentOneByOne();
    void batchWaitsForItsResume();
    void batchSizeIsLimited();
    void keysPerMemberAreLimited();
    void memoryIsLimitedPerMemberAndInTotal();
    void onlyAcceptedWritesLeaveHints();
    void overflowTurnsPushesIntoHints();
    void comparisonWaitsForReplay();
    void comparisonWaitsOnlyForAWhile();
    void pushesBeyondTheLimitsBecomeHints();
    void droppedHintsCountUntilComparison();
    void overflowEndsWhileWritesGoOn();
    void nothingIsRepeatedWhileTheLinkIsBusy();
};

void TestHints::hintsFollowTheEvents_data()
{
    QTest::addColumn<QByteArray>("steps");
    QTest::addColumn<QByteArray>("replays"); // Keys and values, with `|` after each batch.
    QTest::addColumn<qint64>("hintsLeft");
    const auto row = [](const char *name, const QByteArray &steps, const QByteArray &replays,
                        qint64 hintsLeft) { QTest::newRow(name) << steps << replays << hintsLeft; };
    const QByteArray sent = "hint a 1, link, ";
    row("one hint for each key", "hint a 1, hint a 2, hint b 1, link", "a2b1|", 2);
    row("current records", "hint a 1, hint b 1, write a 2, delete b, miss c, link", "a2b-|", 2);
    row("stored", sent + "stored 1", "a1|", 0);
    row("stored by another member", sent + "other-stored 1", "a1|", 1);
    row("pause after refusal", sent + "refused 1, not-replaying, wait 9999", "a1|", 1);
    row("end of the pause", sent + "refused 1, wait 10000, stored 2", "a1|a1|", 0);
    row("late answer", sent + "refused 1, wait 10000, stored 1", "a1|a1|", 1);
    row("write during the replay", sent + "hint a 2, stored 1, stored 2", "a1|a2|", 0);
    row("no answer yet", sent + "wait 9999", "a1|", 1);
    row("no answer", sent + "wait 10001", "a1|a1|", 1);
    row("lost link", sent + "unlink, stored 1, not-replaying, wait 100000", "a1|", 1);
    row("next link", sent + "unlink, link", "a1|a1|", 1);
    row("push on a lost link", "link, write a 1, push a, push b, stored 2, unlink, link", "a1|", 1);
    row("later push", "hint a 1, hint b 1, push a b c, stored 1", "", 0);
    row("hint after a push", "hint a 1, push a b, hint b 2, stored 1, link", "b2|", 1);
    row("comparison", "hint a 1, compare, hint b 1, compared, link", "b1|", 1);
    row("former member with a link", sent + "leave", "a1|", 1);
    row("former member", sent + "leave, unlink, wait 1", "a1|", 0);
    row("age across links",
        "hint a 1, wait 1, link, wait 7, unlink, hint a 2, wait 2, link, lag 9, stored 2, wait 1, "
        "wait 5, lag 0",
        "a1|a2|", 0);
    row("age of the oldest push",
        "push, wait 1, push, wait 2, push, refused 1, stored 2, wait 4, lag 7", "", 0);
    row("age after a comparison",
        "push, wait 1, compare, push, wait 2, compared, lag 2, stored 2, lag 0", "", 0);
}

void TestHints::hintsFollowTheEvents()
{
    QFETCH(const QByteArray, steps);
    Bench bench;
    Hints &hints = bench.hints;
    QByteArrayList words; // Of the current step, without its name.
    QByteArray replays;
    std::vector<Push> pushes; // Also those of replays. Steps count them from 1.
    qint64 nowMs = 0;
    std::pair<qint64, quint64> began; // Time and counter at the start of the anti-entropy session.
    const auto answer = [&](NodeId peer, bool isStored) {
        hints.acknowledged(peer, {pushes.at(words[0].toUInt() - 1).id, isStored, Durability::Sync},
                           {{nowMs}, bench.out});
    };
    const std::map<QByteArray, std::function<void()>> actions{
        {"hint", [&] { bench.hint(words[0], words[1]); }},
        {"write", [&] { bench.write(words[0], words[1]); }},
        {"delete", [&] { bench.write(words[0], {}, RecordKind::Tombstone); }},
        {"miss", [&] { bench.miss(words[0]); }},
        {"push",
         [&] {
             pushes.push_back(bench.push({words.begin(), words.end()}, nowMs));
         }},
        {"stored", [&] { answer(kPeer, true); }},
        {"refused", [&] { answer(kPeer, false); }},
        {"other-stored", [&] { answer(kOther, true); }},
        {"link", [&] { bench.link(nowMs); }},
        {"unlink", [&] { hints.linkLost(kPeer); }},
        {"compare", [&] { began = std::pair(nowMs, bench.node.ids); }},
        {"compared", [&] { hints.compared(kPeer, began.first, began.second, true); }},
        {"leave", [&] { bench.leave(kPeer); }},
        {"wait", [&] { bench.tick(nowMs += words[0].toInt()); }},
        {"lag", [&] { QCOMPARE(hints.backlogOf(kPeer, nowMs).ageMs, words[0].toInt()); }},
        {"not-replaying", [&] { QVERIFY(!hints.isReplaying(kPeer, nowMs)); }}};
    for (const QByteArray &step : steps.split(',')) {
        words = step.trimmed().split(' ');
        actions.at(words.takeFirst())();
        for (const Push &push : bench.pushes()) {
            pushes.push_back(push);
            for (const Record &record : push.records)
                replays += record.key + (record.kind == RecordKind::Tombstone ? "-" : record.value);
            replays += '|';
        }
    }
    QTEST(replays, "replays");
    QTEST(bench.waiting().keys, "hintsLeft");
    QCOMPARE(bench.waiting(kOther), Waiting{});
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
    QCOMPARE(bench.hints.counts().replayed, count);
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
    bench.resumeAll();
    QCOMPARE(std::get<Send>(bench.out.at(0)).link, kLink + 1);
}

void TestHints::batchSizeIsLimited()
{
    Bench bench;
    for (int i = 0; i < 9; ++i)
        bench.hint(name(i), QByteArray(kPushBytesTarget / 2, 'v'));
    bench.link();
    QCOMPARE(bench.pushes().at(0).records.size(), 2U);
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
    // Dropped hints are settled only by an anti-entropy session that began after them.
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
    bench.leave(2);
    bench.miss(name(0), members);
    QCOMPARE(bench.waiting(members).keys, 1);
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

void TestHints::onlyAcceptedWritesLeaveHints()
{
    ThreeNodes node;
    node.write("a");
    node.acknowledge(node.pushed().back(), false);
    node.isDiskFull = true;
    QVERIFY(node.write("b").status != WriteOutcome::Status::Done);
    QCOMPARE(node.row(20).hintsPending, 1);
    QCOMPARE(node.row(21).hintsPending, 1);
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
    node.feed(LinkOverflowed{node.peer.link, true});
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

void TestHints::droppedHintsCountUntilComparison()
{
    Bench bench;
    for (int i = 0; i <= static_cast<int>(Hints::kHintsMax); ++i)
        bench.miss(name(i));
    bench.link();
    bench.resumeAll();
    QCOMPARE(bench.waiting(), (Waiting{0, true}));
    QCOMPARE(bench.hints.tick({{1}, bench.out}), std::vector{kPeer});
    QVERIFY(bench.hints.tick({{2}, bench.out}).empty());
    QVERIFY(bench.hints.hasHints(kPeer));
    bench.hints.compared(kPeer, 2, bench.node.ids, true);
    QVERIFY(!bench.hints.hasHints(kPeer));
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
    bench.hints.drained(kPeer);
    bench.push({"c"});
    bench.acknowledge(during);
    QVERIFY(!bench.hints.hasHints(kPeer));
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
