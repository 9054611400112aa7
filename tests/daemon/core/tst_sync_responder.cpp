// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/core/sync_pair.h"

using namespace dynakv;
using namespace dynakv::core;
using namespace dynakv::testing;

namespace {

using Answer = std::pair<LinkId, quint64>; ///< The link and the id of the request.

struct Bench : ContextBench
{
    SyncResponder responder{node};
    Effects out = {};

    void ask(LinkId link, quint64 id) { responder.receive(link, LeavesRequest{id, 0}, {{}, out}); }
    /// Answers the only Resume effect. Returns what was answered, or nothing.
    std::optional<Answer> resume()
    {
        if (out.size() != 1)
            return std::nullopt;
        const Ticket ticket = std::get<Resume>(std::exchange(out, {}).front()).ticket;
        if (!responder.resumed({ticket}, {{}, out}) || out.empty())
            return std::nullopt;
        const Send sent = std::get<Send>(out.back());
        out.pop_back();
        return Answer(sent.link, std::get<LeavesReply>(sent.message).id);
    }
};

} // namespace

class TestSyncResponder : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void stampsAreSentInSlices();
    void sizeOfRecordsIsLimited();
    void sizeOfFetchedRecordsIsLimited();
    void requestsAreAnsweredInOrder();
    void singleRecordIsSentAtOnce();
    void unknownTicketsAreIgnored();
    void lostLinkGetsNoAnswers();
    void requestsPerLinkAreLimited();
};

void TestSyncResponder::stampsAreSentInSlices()
{
    MapRecords records;
    const std::vector<QByteArray> keys = keysOf(7, kVisitsMax + 10);
    for (const QByteArray &key : keys)
        records.apply(record(key, {1, 1}));
    LeafSet all;
    all.set();
    const StampsReply first = answer(StampsRequest{1, 7, all, {}}, records, 0);
    QCOMPARE(first.stamps.size(), size_t{kVisitsMax});
    QCOMPARE(first.reached, keys[kVisitsMax - 1]);
    const StampsReply rest = answer(StampsRequest{2, 7, all, first.reached}, records, 0);
    QCOMPARE(rest.stamps.size(), 10U);
    QVERIFY(rest.reached.isEmpty());
    QCOMPARE(rest.id, 2U);
    QVERIFY(first.stamps.back().key < rest.stamps.front().key);
    // A slice can be empty.
    const StampsReply none = answer(StampsRequest{3, 7, {}, {}}, records, 0);
    QVERIFY(none.stamps.empty());
    QCOMPARE(none.reached, first.reached);
}

void TestSyncResponder::sizeOfRecordsIsLimited()
{
    MapRecords records;
    const std::vector<QByteArray> keys = keysOf(7, 3);
    for (const QByteArray &key : keys)
        records.apply(record(key, {1, 1}, QByteArray(kPushBytesTarget / 2, 'x')));
    LeafSet all;
    all.set();
    const StampsReply first = answer(StampsRequest{1, 7, all, {}, true}, records, 4);
    QVERIFY(first.stamps.empty());
    QCOMPARE(first.records.size(), 2U);
    QCOMPARE(first.reached, keys[1]);
    QCOMPARE(first.watermark, 4U);
    const StampsReply rest = answer(StampsRequest{1, 7, all, keys[1], true}, records, 4);
    QCOMPARE(rest.records.size(), 1U);
    QVERIFY(rest.reached.isEmpty());
}

void TestSyncResponder::sizeOfFetchedRecordsIsLimited()
{
    MapRecords records;
    for (const char *key : {"a", "b", "c"})
        records.apply(record(key, {1, 1}, QByteArray(kPushBytesTarget / 2, 'x')));
    const FetchReply reply = answer(FetchRequest{5, {"0", "a", "b", "c"}}, records);
    QCOMPARE(reply.id, 5U);
    QCOMPARE(reply.answeredKeys, quint32{3}); // The missing key counts as answered.
    QCOMPARE(reply.records.size(), 2U);
    const FetchReply none = answer(FetchRequest{6, {"0"}}, records);
    QCOMPARE(none.answeredKeys, quint32{1});
    QVERIFY(none.records.empty());
}

void TestSyncResponder::requestsAreAnsweredInOrder()
{
    Bench bench;
    bench.ask(1, 11);
    bench.ask(2, 21);
    bench.ask(1, 12);
    for (const Answer &expected : {Answer(1, 11), Answer(2, 21), Answer(1, 12)}) {
        QCOMPARE(bench.out.size(), 1U); // One Resume at a time.
        QVERIFY(bench.resume() == expected);
    }
    QVERIFY(bench.out.empty());
    bench.ask(2, 22);
    QVERIFY(bench.resume() == Answer(2, 22));
}

void TestSyncResponder::singleRecordIsSentAtOnce()
{
    Bench bench;
    bench.responder.receive(1, FetchRequest{7, {"a"}}, {{}, bench.out});
    QCOMPARE(bench.out.size(), 1U);
    QCOMPARE(std::get<FetchReply>(std::get<Send>(bench.out.front()).message).id, 7U);
}

void TestSyncResponder::unknownTicketsAreIgnored()
{
    Bench bench;
    QVERIFY(!bench.responder.resumed({0}, {{}, bench.out}));
    bench.ask(1, 11);
    const Ticket ticket = std::get<Resume>(bench.out.front()).ticket;
    QVERIFY(!bench.responder.resumed({ticket + 1}, {{}, bench.out}));
    QVERIFY(bench.resume());
    QVERIFY(!bench.responder.resumed({ticket}, {{}, bench.out})); // Only once.
}

void TestSyncResponder::lostLinkGetsNoAnswers()
{
    Bench bench;
    bench.ask(1, 11);
    bench.responder.dropRequests(1);
    QVERIFY(!bench.resume());
    QVERIFY(bench.out.empty());
    bench.ask(1, 12);
    bench.ask(2, 21);
    bench.ask(1, 13);
    bench.responder.dropRequests(1);
    QVERIFY(bench.resume() == Answer(2, 21));
    QVERIFY(bench.out.empty());
}

void TestSyncResponder::requestsPerLinkAreLimited()
{
    Bench bench;
    constexpr quint64 kMax = SyncResponder::kWaitingMaxPerLink;
    for (quint64 id = 1; id <= kMax + 10; ++id)
        bench.ask(1, id);
    bench.ask(2, 1000); // Other links are not affected.
    for (quint64 id = 1; id <= kMax; ++id)
        QVERIFY(bench.resume() == Answer(1, id));
    QVERIFY(bench.resume() == Answer(2, 1000));
    QVERIFY(bench.out.empty());
    bench.ask(1, 2000);
    QVERIFY(bench.resume() == Answer(1, 2000));
}

QTEST_GUILESS_MAIN(TestSyncResponder)
#include "tst_sync_responder.moc"
