// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/replica/replica_inquiry.h"
#include "tests/daemon/core/context_bench.h"
#include "tests/daemon/core/effects_in.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::core;

namespace {

constexpr NodeId kSelf = 10;

MemberRecord memberOf(NodeId id, MemberState state = MemberState::Alive)
{
    const QByteArray host = "10.0.0." + QByteArray::number(id);
    return {id, 1, 0, state, {host, 6660}, {host, 16660}, "1"};
}

/// A node in a cluster of three, with links to members 20 and 30.
struct Bench : testing::ContextBench
{
    Bench()
        : ContextBench(kSelf)
    {
        node.members.setSelf(memberOf(kSelf));
        node.members.merge(memberOf(20));
        node.members.merge(memberOf(30));
        setVoters({kSelf, 20, 30});
        addLink(20, 2);
        addLink(30, 3);
    }
    void ask(const QByteArray &key = "k", int timeoutMs = 1000)
    {
        inquiry.ask({7, {key, timeoutMs}}, {{nowMs}, out});
    }
    [[nodiscard]] auto asked() const { return testing::messagesIn<CopyRequest>(out); }
    [[nodiscard]] auto outcome() const { return testing::outcomeIn<ReplicaQuestion>(out, 7); }

    ReplicaInquiry inquiry{node};
    qint64 nowMs = 5000;
    Effects out;
};

Record recordOf(const QByteArray &key, const QByteArray &value)
{
    return {key, RecordKind::Value, {99, kSelf}, 12345, {}, {}, value};
}

} // namespace

class TestReplicaInquiry : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void answerContainsEveryMember()
    {
        Bench bench;
        const Record record = recordOf("k", "12");
        bench.records.apply(record);
        bench.ask();
        const auto asked = bench.asked();
        QCOMPARE(asked.size(), 2U);
        QVERIFY(!bench.outcome());
        QCOMPARE(asked[0].second.key, "k");

        const ReplicaCopy theirs{true, {{98, 20}, 5}, RecordKind::Tombstone, 0, 0};
        bench.inquiry.answered(2, {asked[0].second.id, theirs}, {{}, bench.out});
        QVERIFY(!bench.outcome());
        bench.inquiry.answered(3, {asked[1].second.id, {}}, {{}, bench.out});
        const auto reply = bench.outcome();
        QVERIFY(reply);
        QCOMPARE(reply->size(), 3U);
        QVERIFY(reply->at(0).isSelf);
        QCOMPARE(reply->at(0).copy,
                 (ReplicaCopy{true, stampOf(record), RecordKind::Value, 12345, 2}));
        QCOMPARE(reply->at(1).copy, theirs);
        QCOMPARE(reply->at(1).address, "10.0.0.20:6660");
        QVERIFY(reply->at(2).copy && !reply->at(2).copy->isHeld);
        QVERIFY(reply->at(2).detail.isEmpty());
    }

    void membersWithoutLinkAreNotWaitedFor()
    {
        Bench bench;
        bench.node.links.close(2);
        bench.node.links.close(3);
        bench.node.members.forget(40);
        bench.ask();
        QVERIFY(bench.outcome());
        QCOMPARE(bench.outcome()->size(), 3U); // Without the member that left.
        QVERIFY(!bench.outcome()->at(1).copy);
        QCOMPARE(bench.outcome()->at(1).detail, "there is no connection with it");
    }

    void silentMemberIsReportedAfterTimeout()
    {
        Bench bench;
        bench.ask("k", 1000);
        const auto asked = bench.asked();
        bench.inquiry.answered(3, {asked[1].second.id, {}}, {{}, bench.out});
        bench.inquiry.expire({{5999}, bench.out});
        QVERIFY(!bench.outcome());
        bench.inquiry.expire({{6000}, bench.out});
        QVERIFY(bench.outcome());
        QVERIFY(!bench.outcome()->at(1).copy);
        QCOMPARE(bench.outcome()->at(1).detail, "it did not answer in time");
        QVERIFY(bench.outcome()->at(2).copy);
        // A late answer changes nothing.
        const std::size_t before = bench.out.size();
        bench.inquiry.answered(2, {asked[0].second.id, {}}, {{}, bench.out});
        bench.inquiry.expire({{99'999}, bench.out});
        QCOMPARE(bench.out.size(), before);
    }

    void lostLinkIsReported()
    {
        Bench bench;
        bench.ask("k");
        bench.ask("l");
        bench.inquiry.linkLost(2, {{}, bench.out});
        QVERIFY(!bench.outcome());
        bench.inquiry.linkLost(3, {{}, bench.out});
        const auto answers = testing::answersIn<ReplicaQuestion>(bench.out);
        QCOMPARE(answers.size(), 2U);
        QCOMPARE(answers[0].outcome[1].detail, "the connection with it was lost");
    }

    void answersFromWrongLinkAreIgnored()
    {
        Bench bench;
        bench.ask();
        const auto asked = bench.asked();
        bench.inquiry.answered(3, {asked[1].second.id, {}}, {{}, bench.out});
        bench.inquiry.answered(3, {asked[0].second.id, {}}, {{}, bench.out});
        bench.inquiry.answered(9, {asked[0].second.id, {}}, {{}, bench.out});
        bench.inquiry.answered(2, {424242, {}}, {{}, bench.out});
        QVERIFY(!bench.outcome());
    }

    void answerDescribesOwnCopy()
    {
        QCOMPARE(core::copyOf(std::nullopt), ReplicaCopy{});
        const Record record = recordOf("k", "value");
        QCOMPARE(core::copyOf(record),
                 (ReplicaCopy{true, stampOf(record), RecordKind::Value, 12345, 5}));
    }
};

QTEST_GUILESS_MAIN(TestReplicaInquiry)
#include "tst_replica_inquiry.moc"
