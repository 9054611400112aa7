// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/core/sync_pair.h"

using namespace dynakv;
using namespace dynakv::core;
using namespace dynakv::testing;

using Tamper = std::function<bool(Message &)>;

namespace {

/// Returns a key before "wanted".
QByteArray earlierIn(quint8 partition)
{
    for (int i = 0;; ++i) {
        const QByteArray key = "a/" + QByteArray::number(i);
        if (slotOf(key).partition == partition)
            return key;
    }
}

} // namespace

/// Wrong answers of a faulty or hostile peer.
class TestSyncHostile : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void invalidReplyFailsWithoutChanges_data();
    void invalidReplyFailsWithoutChanges();
    void invalidRecordsFailWithoutChanges_data();
    void invalidRecordsFailWithoutChanges();
    void repeatedPageFails();
    void replyToOtherRequestIsIgnored_data();
    void replyToOtherRequestIsIgnored();
    void replyOfOtherKindIsIgnored();
    void unknownTicketIsIgnored();
};

void TestSyncHostile::invalidReplyFailsWithoutChanges_data()
{
    QTest::addColumn<Tamper>("tamper");
    QTest::newRow("stamps of another partition")
        << changing<StampsReply>([](StampsReply &r) { ++r.partition; });
    QTest::newRow("leaves of another partition")
        << changing<LeavesReply>([](LeavesReply &r) { ++r.partition; });
    QTest::newRow("stamps out of order") << changing<StampsReply>([](StampsReply &reply) {
        reply.stamps = {stampIn(reply.partition, true, 1), stampIn(reply.partition, true, 0)};
        if (reply.stamps[0].key < reply.stamps[1].key)
            std::swap(reply.stamps[0], reply.stamps[1]);
    });
    QTest::newRow("a stamp twice") << changing<StampsReply>([](StampsReply &reply) {
        reply.stamps = {reply.stamps.at(0), reply.stamps.at(0)};
    });
    QTest::newRow("a stamp of another partition") << changing<StampsReply>(
        [](StampsReply &reply) { reply.stamps = {stampIn(reply.partition, false)}; });
    QTest::newRow("a stamp of a leaf that was not requested") << changing<StampsReply>(
        [](StampsReply &reply) { reply.stamps = {stampIn(reply.partition, true)}; });
    QTest::newRow("an empty key") << changing<StampsReply>([](StampsReply &reply) {
        reply.stamps.insert(reply.stamps.begin(), {QByteArray(), {{9, 9}, 9}});
    });
    const auto withMore = [](const std::function<QByteArray(const StampsReply &)> &reached) {
        return changing<StampsReply>(
            [reached](StampsReply &reply) { reply.reached = reached(reply); });
    };
    QTest::newRow("continues in another partition")
        << withMore([](const StampsReply &reply) { return stampIn(reply.partition, false).key; });
    QTest::newRow("continues before a stamp")
        << withMore([](const StampsReply &reply) { return earlierIn(reply.partition); });
    QTest::newRow("records although this node has some")
        << changing<StampsReply>([](StampsReply &reply) {
               reply.stamps.clear();
               reply.records = {record("wanted", {2, 1})};
           });
    QTest::newRow("no key answered")
        << changing<FetchReply>([](FetchReply &reply) { reply.answeredKeys = 0; });
    QTest::newRow("more keys answered than requested")
        << changing<FetchReply>([](FetchReply &reply) { reply.answeredKeys += 1; });
    QTest::newRow("greatest number of keys")
        << changing<FetchReply>([](FetchReply &reply) { reply.answeredKeys = ~quint32{0}; });
    QTest::newRow("a record that was not requested") << changing<FetchReply>([](FetchReply &reply) {
        reply.records.push_back(record("unasked", {9, 9}));
    });
    QTest::newRow("a record of a key that was not answered")
        << changing<FetchReply>([](FetchReply &reply) {
               reply.records.insert(reply.records.begin(), record("a", {9, 9}));
           });
}

void TestSyncHostile::invalidReplyFailsWithoutChanges()
{
    QFETCH(const Tamper, tamper);
    SyncPair pair;
    pair.theirs.apply(record("wanted", {2, 1}));
    pair.mine.apply(record("wanted", {1, 1}));
    pair.mine.apply(record("mine", {2, 1}));
    const auto before = pair.mine.all();
    pair.tamper = [&](Message &message) {
        const auto *stamps = std::get_if<StampsReply>(&message);
        // Changes only answers about the partition of the wanted key.
        if (stamps != nullptr && stamps->partition != slotOf("wanted").partition)
            return true;
        return tamper(message);
    };
    QCOMPARE(pair.run(), State::Failed);
    QVERIFY(!pair.mine.find("unasked"));
    QVERIFY(pair.mine.all() == before);
}

/// This node has no records, so the peer sends records instead of stamps.
void TestSyncHostile::invalidRecordsFailWithoutChanges_data()
{
    QTest::addColumn<Tamper>("tamper");
    const auto with = [](const std::function<std::vector<QByteArray>(quint8)> &keysIn) {
        return changing<StampsReply>([keysIn](StampsReply &reply) {
            reply.records.clear();
            for (const QByteArray &key : keysIn(reply.partition))
                reply.records.push_back(record(key, {9, 9}));
        });
    };
    QTest::newRow("the same record twice") << with([](quint8) {
        return std::vector<QByteArray>{"wanted", "wanted"};
    });
    QTest::newRow("of another partition")
        << with([](quint8 partition) { return std::vector{stampIn(partition, false).key}; });
    QTest::newRow("of a leaf that was not requested")
        << with([](quint8 partition) { return std::vector{stampIn(partition, true).key}; });
    QTest::newRow("without a key") << with([](quint8) { return std::vector<QByteArray>{""}; });
    QTest::newRow("records and stamps") << changing<StampsReply>([](StampsReply &reply) {
        reply.stamps = {{"wanted", {{2, 1}, 9}}};
    });
    QTest::newRow("continues before the last record")
        << changing<StampsReply>([](StampsReply &reply) {
               reply.records = {record("wanted", {2, 1})};
               reply.reached = earlierIn(reply.partition);
           });
}

void TestSyncHostile::invalidRecordsFailWithoutChanges()
{
    QFETCH(const Tamper, tamper);
    SyncPair pair;
    pair.theirs.apply(record("wanted", {2, 1}));
    pair.tamper = tamper;
    QCOMPARE(pair.run(), State::Failed);
    QVERIFY(pair.mine.all().empty());
}

/// The peer could otherwise keep this node busy forever.
void TestSyncHostile::repeatedPageFails()
{
    SyncPair pair;
    pair.theirs.apply(record("wanted", {2, 1}));
    pair.mine.apply(record("wanted", {1, 1}));
    std::optional<StampsReply> first;
    pair.tamper = changing<StampsReply>([&first](StampsReply &reply) {
        if (!first)
            first = reply;
        reply.stamps = first->stamps;
        reply.reached = reply.stamps.back().key;
    });
    QCOMPARE(pair.run(), State::Failed);
    QVERIFY(pair.turns < 10);
}

void TestSyncHostile::replyToOtherRequestIsIgnored_data()
{
    QTest::addColumn<Tamper>("tamper");
    QTest::newRow("roots of another request")
        << changing<RootsReply>([](RootsReply &r) { ++r.id; });
    QTest::newRow("leaves of another request")
        << changing<LeavesReply>([](LeavesReply &r) { r.id += 1000; });
    QTest::newRow("leaves of request 0") << changing<LeavesReply>([](LeavesReply &r) { r.id = 0; });
    QTest::newRow("records of another request")
        << changing<FetchReply>([](FetchReply &r) { r.id += 1000; });
    QTest::newRow("acknowledgement of another push")
        << changing<PushAck>([](PushAck &r) { r.id += 1000; });
}

void TestSyncHostile::replyToOtherRequestIsIgnored()
{
    QFETCH(const Tamper, tamper);
    SyncPair pair;
    pair.theirs.apply(record("wanted", {2, 1}));
    pair.mine.apply(record("wanted", {1, 1}));
    pair.mine.apply(record("mine", {2, 1}));
    pair.tamper = tamper;
    QCOMPARE(pair.run(), State::Running);
    pair.tick(pair.nowMs + SyncSession::kReplyMsMax + 1);
    QCOMPARE(pair.session.state(), State::Failed);
}

/// A reply of the peer must not count as a commit of this node's disk.
void TestSyncHostile::replyOfOtherKindIsIgnored()
{
    SyncPair pair;
    pair.theirs.apply(record("wanted", {2, 1}));
    Effects out;
    pair.session.start({{0}, out});
    pair.take(std::move(out));
    while (!std::holds_alternative<Append>(pair.waiting.front()))
        pair.step();
    const Ticket ticket = std::get<Append>(pair.waiting.front()).ticket;
    pair.deliver(PushAck{ticket, true, Durability::Sync});
    pair.deliver(PushAck{ticket, false, Durability::Sync});
    pair.deliver(LeavesReply{ticket, slotOf("wanted").partition, {}});
    pair.deliver(StampsReply{ticket, slotOf("wanted").partition});
    pair.deliver(FetchReply{ticket, {}, 1});
    QCOMPARE(pair.session.state(), State::Running);
    QCOMPARE(pair.waiting.size(), 1U);
    pair.step();
    while (!pair.waiting.empty())
        pair.step();
    QCOMPARE(pair.session.state(), State::Complete);
}

void TestSyncHostile::unknownTicketIsIgnored()
{
    SyncPair pair;
    Effects out;
    QVERIFY(!pair.session.committed({0}, {{0}, out}));
    QVERIFY(!pair.session.committed({12345}, {{0}, out}));
    QVERIFY(!pair.session.resumed({0}, {{0}, out}));
    QVERIFY(!pair.session.resumed({12345}, {{0}, out}));
    QVERIFY(out.empty());
}

QTEST_GUILESS_MAIN(TestSyncHostile)
#include "tst_sync_hostile.moc"
