// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/reads/quorum_reader.h"
#include "tests/daemon/core/context_bench.h"
#include "tests/daemon/core/effects_in.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::core;
using Status = ReadOutcome::Status;

namespace {

constexpr WriteConcern kQuorum{WriteConcern::Kind::Quorum};
constexpr WriteConcern kAll{WriteConcern::Kind::All};

Record recordOf(quint64 clock, const QByteArray &value = "v")
{
    return {"k", RecordKind::Value, {clock, 1}, 0, {}, {}, value};
}

ReplicaCopy copyOf(const Record &record)
{
    return {true, stampOf(record), record.kind, record.expiresAtMs, record.value.size()};
}

/// A node in a cluster of three, with links 2 and 3.
struct Bench : testing::ContextBench
{
    Bench()
    {
        setVoters({1, 2, 3});
        for (const NodeId id : {2U, 3U}) {
            addLink(id, id);
            node.detector.heard(id, 5000);
        }
    }
    ReadJob jobOf(const ReadRequest &read)
    {
        return {read, [](const Found &found, const Turn &turn) {
                    turn.answer<ReadRequest>(7, found.outcome);
                }};
    }
    void read(ReadConcern concern, std::optional<Version> atLeast = {}, bool isReady = true,
              const std::vector<LinkId> &links = {2, 3})
    {
        reader.ask(jobOf({"k", concern, atLeast, 1000}), links, isReady, {{5000}, out});
    }
    template <typename T>
    [[nodiscard]] auto sent() const
    {
        return testing::messagesIn<T>(out);
    }
    /// Answers the latest request on \a link.
    void answer(LinkId link, const ReplicaCopy &copy)
    {
        quint64 id = 0;
        for (const auto &[to, request] : sent<CopyRequest>())
            id = to == link ? request.id : id;
        reader.answered(link, CopyReply{id, copy, behind != link, 0, true}, {{}, out});
    }
    void deliver(LinkId link, const std::vector<Record> &given)
    {
        const auto fetches = sent<FetchRequest>();
        const quint64 id = fetches.empty() ? 0 : fetches.back().second.id;
        reader.answered(link, FetchReply{id, given, 1}, {{}, out});
    }
    /// The latest push is stored and accepted, at its member and here.
    void acceptPush()
    {
        if (const auto pushes = sent<Push>(); !pushes.empty())
            reader.answered(pushes.back().first, PushAck{pushes.back().second.id, true}, {{}, out});
        acceptor.committed({node.ids}, {{}, out});
        for (const Acceptor::OwnReply &ack : acceptor.takeOwnReplies())
            reader.answered(kOwnLink, std::get<PushAck>(ack), {{}, out});
    }
    auto outcome()
    {
        reader.deliver({{}, out});
        return testing::outcomeIn<ReadRequest>(out, 7);
    }

    LinkId behind = 0; ///< The member that has no lease.
    Acceptor acceptor{node, node.clock, node.links, node.ownMemory, node.promises};
    QuorumReader reader{node, acceptor, leases};
    Effects out;
};

} // namespace

class TestQuorumReader : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void valueNeedsSpaceInMemory()
    {
        const auto pool = std::make_shared<dynakv::base::MemoryBudget>(300'000);
        const Record large = recordOf(10, QByteArray(100'000, 'v'));
        const ReadRequest read{.key = "k",
                               .concern = kQuorum,
                               .memory = std::make_shared<dynakv::base::Reservation>(pool)};
        for (const Status expected : {Status::Done, Status::NotReady}) {
            Bench bench;
            bench.records.apply(large);
            bench.reader.ask(bench.jobOf(read), {2, 3}, true, {{5000}, bench.out});
            bench.answer(3, copyOf(large));
            QCOMPARE(bench.outcome()->status, expected);
        }
    }
    void readOfEqualReplicasUsesOwnRecord()
    {
        Bench bench;
        bench.records.apply(recordOf(10));
        bench.read(kQuorum);
        QCOMPARE(bench.sent<CopyRequest>().size(), 2U);
        QVERIFY(!bench.outcome());
        bench.answer(3, copyOf(recordOf(10)));
        QVERIFY(bench.outcome());
        QCOMPARE(*bench.outcome(), (ReadOutcome{Status::Done, recordOf(10), 2, 2, 3, {}, true}));
        QVERIFY(bench.sent<FetchRequest>().empty());
        QVERIFY(bench.sent<Push>().empty());
        // Late answers are ignored.
        bench.answer(2, copyOf(recordOf(99)));
        bench.reader.linkLost(2, {{}, bench.out});
        bench.reader.expire({{99'999}, bench.out});
        QCOMPARE(bench.sent<FetchRequest>().size(), 0U);
        QVERIFY(bench.outcome());
    }

    void newestRecordIsFetchedAndRepairsOthers()
    {
        Bench bench;
        bench.records.apply(recordOf(10));
        bench.read(kAll);
        bench.answer(2, {});
        bench.answer(3, copyOf(recordOf(20, "new")));
        QVERIFY(!bench.outcome());
        const auto fetches = bench.sent<FetchRequest>();
        QCOMPARE(fetches.size(), 1U);
        QCOMPARE(fetches[0].first, LinkId(3));
        QCOMPARE(fetches[0].second.keys, std::vector<QByteArray>{"k"});
        bench.deliver(3, {recordOf(20, "new")});
        QCOMPARE(bench.acceptor.stateOnTheWay("k").version, recordOf(20).version);
        QVERIFY(!bench.outcome()); // Only one member holds it.
        bench.acceptPush();
        QCOMPARE(*bench.outcome(),
                 (ReadOutcome{Status::Done, recordOf(20, "new"), 3, 3, 3, {}, true}));
        const auto pushes = bench.sent<Push>();
        QCOMPARE(pushes.size(), 1U);
        QCOMPARE(pushes[0].first, LinkId(2));
        QCOMPARE(pushes[0].second.records, std::vector<Record>{recordOf(20, "new")});
    }

    void readBeginsAgainIfTheRecordWasPurged()
    {
        Bench bench;
        bench.read(kAll);
        bench.answer(2, copyOf(recordOf(10)));
        bench.answer(3, copyOf(recordOf(20)));
        bench.deliver(3, {});
        QCOMPARE(bench.sent<CopyRequest>().size(), 4U);
        bench.answer(3, {});
        QVERIFY(!bench.outcome()); // The first answer of 2 names a deleted value.
        bench.answer(2, {});
        QCOMPARE(*bench.outcome(), (ReadOutcome{Status::Done, {}, 3, 3, 3, {}, true}));
    }

    void readWaitsForTheAnnouncedVersion()
    {
        for (const bool isHolderLost : {false, true}) {
            Bench bench;
            const ReadRequest read{.key = "k", .announced = recordOf(20).version};
            bench.reader.ask(bench.jobOf(read), {2, 3}, false, {{5000}, bench.out});
            bench.answer(2, copyOf(recordOf(10)));
            QVERIFY(bench.sent<FetchRequest>().empty());
            if (isHolderLost)
                bench.reader.linkLost(3, {{}, bench.out});
            else
                bench.answer(3, copyOf(recordOf(20)));
            const Record expected = recordOf(isHolderLost ? 10 : 20);
            bench.deliver(isHolderLost ? 2 : 3, {expected});
            QCOMPARE(bench.outcome()->record, std::optional(expected));
        }
    }

    void ownNewerRecordRepairsOthers()
    {
        Bench bench;
        bench.records.apply(recordOf(10));
        bench.read(kQuorum);
        bench.answer(2, copyOf(recordOf(9)));
        bench.acceptPush();
        QCOMPARE(bench.outcome()->record, std::optional(recordOf(10)));
        QCOMPARE(bench.sent<Push>().size(), 1U);
    }

    void missingKeyIsAnAnswer()
    {
        Bench bench;
        bench.read(kQuorum);
        bench.answer(2, {});
        QVERIFY(bench.outcome() && !bench.outcome()->record);
        QCOMPARE(bench.outcome()->status, Status::Done);
    }

    void recordThatArrivesDuringReadIsReturned()
    {
        Bench bench;
        bench.read(kQuorum);
        bench.answer(2, copyOf(recordOf(20)));
        bench.records.apply(recordOf(30));
        bench.deliver(2, {recordOf(20)});
        bench.acceptPush();
        QCOMPARE(bench.outcome()->record, std::optional(recordOf(30)));
    }

    void readOfOneReplicaIsAnsweredLocally()
    {
        Bench bench;
        bench.records.apply(recordOf(10));
        bench.read({}, {}, true, {});
        QCOMPARE(bench.outcome()->record, std::optional(recordOf(10)));
    }

    void readWaitsForRequestedVersion()
    {
        Bench bench;
        bench.records.apply(recordOf(10));
        bench.read({}, Version{20, 1});
        bench.answer(2, copyOf(recordOf(10)));
        QVERIFY(!bench.outcome());
        bench.answer(3, copyOf(recordOf(21)));
        bench.deliver(3, {recordOf(21)});
        QCOMPARE(bench.outcome()->status, Status::Done);
        QCOMPARE(bench.outcome()->record, std::optional(recordOf(21)));
    }

    void missingVersionIsReported()
    {
        Bench bench;
        bench.records.apply(recordOf(10));
        bench.read({}, Version{20, 1});
        bench.answer(2, copyOf(recordOf(19)));
        bench.answer(3, {});
        QCOMPARE(bench.outcome()->status, Status::TooOld);
        QVERIFY(!bench.outcome()->record);
        QVERIFY(bench.sent<Push>().empty());
    }

    void unreadyNodeDoesNotCountItself()
    {
        Bench bench;
        bench.records.apply(recordOf(10));
        bench.read({}, {}, false);
        QVERIFY(!bench.outcome());
        bench.answer(2, copyOf(recordOf(10)));
        QCOMPARE(bench.outcome()->record, std::optional(recordOf(10)));
        QCOMPARE(bench.outcome()->acked, 1);

        Bench single;
        single.records.apply(recordOf(10));
        single.read({}, {}, false, {});
        QCOMPARE(single.outcome()->status, Status::TooFewReplicas);
        QCOMPARE(single.outcome()->acked, 0);
        QVERIFY(!single.outcome()->record);
    }

    void readIsStaleAfterHalfOfItsTime()
    {
        Bench bench;
        bench.read({});
        bench.reader.expire({{5499}, bench.out});
        QVERIFY(!bench.outcome());
        bench.reader.expire({{5500}, bench.out});
        QVERIFY(bench.outcome()->status == Status::Done && bench.outcome()->isStale);
    }

    /// For example because its disk is full, as that of this node.
    void memberThatLacksWritesIsNotEnough()
    {
        Bench bench;
        bench.behind = 2;
        bench.read({}, {}, false);
        bench.answer(2, copyOf(recordOf(10)));
        QVERIFY(!bench.outcome());
        bench.answer(3, copyOf(recordOf(20)));
        bench.deliver(3, {recordOf(20)});
        QCOMPARE(bench.outcome()->record, std::optional(recordOf(20)));

        // Nobody else can be asked.
        Bench alone;
        alone.behind = 2;
        alone.read({}, {}, false, {2});
        alone.answer(2, copyOf(recordOf(10)));
        alone.deliver(2, {recordOf(10)});
        QCOMPARE(alone.outcome()->record, std::optional(recordOf(10)));
        QVERIFY(alone.outcome()->isStale && !bench.outcome()->isStale);
    }

    void tooFewReplicasAreReportedAtOnce()
    {
        Bench bench;
        bench.read(kAll, {}, true, {2});
        bench.answer(2, {});
        QCOMPARE(bench.outcome()->status, Status::TooFewReplicas);
        QCOMPARE(bench.outcome()->acked, 2);
        QCOMPARE(bench.outcome()->required, 3);
    }

    void silentMembersEndInTimeout()
    {
        Bench bench;
        bench.read(kQuorum);
        bench.reader.expire({{5999}, bench.out});
        QVERIFY(!bench.outcome());
        bench.reader.expire({{6000}, bench.out});
        QCOMPARE(bench.outcome()->status, Status::TooFewReplicas);
        QCOMPARE(bench.outcome()->acked, 1);
        bench.answer(2, copyOf(recordOf(20)));
        QVERIFY(bench.sent<FetchRequest>().empty());
    }

    void missingFetchEndsInTimeout()
    {
        Bench bench;
        bench.read(kQuorum);
        bench.answer(2, copyOf(recordOf(20)));
        bench.reader.expire({{6000}, bench.out});
        QCOMPARE(bench.outcome()->status, Status::TooFewReplicas);
        bench.deliver(2, {recordOf(20)});
    }

    void lostLinkDoesNotCount()
    {
        Bench bench;
        bench.read(kQuorum);
        bench.answer(2, copyOf(recordOf(20)));
        bench.reader.linkLost(2, {{}, bench.out});
        QVERIFY(!bench.outcome());
        bench.answer(3, copyOf(recordOf(20)));
        bench.deliver(3, {recordOf(20)});
        bench.acceptPush();
        QCOMPARE(bench.outcome()->record, std::optional(recordOf(20)));

        Bench all;
        all.read(kQuorum);
        all.reader.linkLost(2, {{}, all.out});
        QVERIFY(!all.outcome());
        all.reader.linkLost(3, {{}, all.out});
        QCOMPARE(all.outcome()->status, Status::TooFewReplicas);
    }

    void invalidFetchReplyIsRejected()
    {
        const Record other{"other", RecordKind::Value, {20, 1}, 0, {}, {}, "v"};
        for (const std::vector<Record> &wrong :
             {std::vector<Record>{other}, {recordOf(19)}, {recordOf(20), recordOf(20)}}) {
            Bench bench;
            bench.read(kQuorum);
            bench.answer(2, copyOf(recordOf(20)));
            bench.deliver(3, {recordOf(20)}); // Not from the member that was asked.
            QVERIFY(!bench.outcome());
            bench.deliver(2, wrong);
            QVERIFY(!bench.outcome());
            bench.answer(3, {});
            QCOMPARE(bench.outcome()->status, Status::Done);
            QVERIFY(!bench.outcome()->record);
        }
    }

    void answersFromWrongLinkAreIgnored()
    {
        Bench bench;
        bench.read(kAll);
        const auto asked = bench.sent<CopyRequest>();
        bench.reader.answered(4, CopyReply{asked[0].second.id, {}}, {{}, bench.out});
        bench.reader.answered(2, CopyReply{424242, {}}, {{}, bench.out});
        bench.answer(2, {});
        bench.answer(2, {});
        QVERIFY(!bench.outcome());
        bench.answer(3, {});
        QCOMPARE(bench.outcome()->acked, 3);
    }

    /// A member also refuses when it is overloaded. It may then still accept a smaller ballot.
    void ballotNeedsPromisesOfMajority()
    {
        for (const bool doesSecondPromise : {true, false}) {
            Bench bench;
            const Turn turn{{5000}, bench.out};
            const Version ballot{20, 1};
            std::optional<Found> found;
            const PromiseJob job{{.key = "k", .ballot = ballot, .timeoutMs = 1000},
                                 [&found](const Found &given, const Turn &) { found = given; }};
            bench.reader.ask(job, {2, 3}, false, turn);
            bench.reader.sendPrepares(turn);
            const quint64 id = bench.sent<PrepareRequest>().at(0).second.prepares.at(0).id;
            bench.reader.answered(2, Promise{id, true}, turn);
            bench.reader.answered(3, Promise{id, doesSecondPromise}, turn);
            bench.reader.deliver(turn);
            QVERIFY(found);
            QCOMPARE(found->promised == ballot, doesSecondPromise);
        }
    }

    void fetchedBytesAreLimited()
    {
        Bench bench;
        ReplicaCopy large = copyOf(recordOf(20));
        large.valueBytes = qint64{16} << 20;
        int refused = 0;
        for (RequestId request = 1; request <= 10; ++request) {
            bench.out.clear();
            bench.reader.ask(bench.jobOf({"k", kQuorum, {}, 1000}), {2}, true, {{5000}, bench.out});
            bench.answer(2, large);
            refused += bench.outcome() && bench.outcome()->status == Status::NotReady ? 1 : 0;
        }
        QCOMPARE(refused, 6);
        bench.reader.linkLost(2, {{}, bench.out}); // Frees the memory of all reads.
        bench.reader.deliver({{}, bench.out});
        bench.out.clear();
        bench.read(kQuorum);
        bench.answer(2, large);
        QVERIFY(!bench.outcome());
    }
};

QTEST_GUILESS_MAIN(TestQuorumReader)
#include "tst_quorum_reader.moc"
