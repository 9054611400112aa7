// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/anti_entropy.h"
#include "tests/daemon/core/sync_pair.h"

using namespace dynakv;
using namespace dynakv::core;
using namespace dynakv::testing;

class TestSyncSession : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void bothSidesBecomeEqual_data();
    void bothSidesBecomeEqual();
    void onlyDifferencesAreSent_data();
    void onlyDifferencesAreSent();
    void longSearchesUseSlices_data();
    void longSearchesUseSlices();
    void equalTablesNeedOneRequest();
    void largeValuesAreSentOneByOne();
    void messagesInFlightAreLimited();
    void recordsAreSentInPiecesAfterPauses();
    void sessionWorksWithSmallPages();
    void sessionReportsWhetherPeerIsComplete();
    void differentContentWithEqualVersionConverges();
    void emptySideReceivesRecordsDirectly();
    void sessionKeepsNoCopyOfSentRecords();
    void writesDuringSessionAreKept();
    void silentPeerEndsInTimeout();
    void slowPeerDoesNotTimeOut();
    void failingDiskFailsTheSession();
    void fullDiskStillGetsAllDeletes();
    void appendIsOpenUntilItEnds();
    void recordsWithoutSpaceAreSkipped();
    void fullPeerDoesNotStopSession();
    void purgedRecordsAreNotFetched();
    void lostDeleteIsRepeated_data();
    void lostDeleteIsRepeated();
    void deletePurgedDuringFetchFailsSession();
    void newMemberNeedsPromiseOfPeer();
};

void TestSyncSession::bothSidesBecomeEqual_data()
{
    QTest::addColumn<quint64>("seed");
    QTest::addColumn<int>("keys");
    for (quint64 seed = 1; seed <= 20; ++seed) {
        const int keys = seed % 3 == 0 ? 1500 : static_cast<int>(seed * seed);
        QTest::addRow("seed %d", static_cast<int>(seed)) << seed << keys;
    }
}

void TestSyncSession::bothSidesBecomeEqual()
{
    QFETCH(const quint64, seed);
    QFETCH(const int, keys);
    SyncPair pair;
    pair.fillRandomly(seed, keys);
    const qint64 toFetch = SyncPair::newerIn(pair.theirs, pair.mine);
    const qint64 toPush = SyncPair::newerIn(pair.mine, pair.theirs);
    QCOMPARE(pair.run(), State::Complete);
    QVERIFY(pair.mine.all() == pair.theirs.all());
    QVERIFY(pair.mine.treeRoots() == pair.theirs.treeRoots());
    QCOMPARE(pair.session.totals().fetched, toFetch);
    QCOMPARE(pair.session.totals().pushed, toPush);
}

void TestSyncSession::onlyDifferencesAreSent_data()
{
    QTest::addColumn<std::vector<Record>>("mine");
    QTest::addColumn<std::vector<Record>>("theirs");
    QTest::addColumn<qint64>("fetched");
    QTest::addColumn<qint64>("pushed");
    using Records = std::vector<Record>;
    const auto row = [](const char *name, const Records &mine, const Records &theirs,
                        qint64 fetched, qint64 pushed) {
        QTest::newRow(name) << mine << theirs << fetched << pushed;
    };
    const Record older = record("k", {1, 1}, "old");
    const Record newer = record("k", {2, 1}, "new");
    const Record deleted = record("k", {3, 1}, {}, RecordKind::Tombstone);
    row("both empty", {}, {}, 0, 0);
    row("only here", {older}, {}, 0, 1);
    row("only there", {}, {older}, 1, 0);
    row("newer here", {newer}, {older}, 0, 1);
    row("newer there", {older}, {newer}, 1, 0);
    row("deleted here", {deleted}, {newer}, 0, 1);
    row("deleted there", {newer}, {deleted}, 1, 0);
    row("rewritten after a delete", {record("k", {4, 1})}, {deleted}, 0, 1);
    row("keys with any bytes", {record(QByteArray("\0", 1), {1, 1})},
        {record(QByteArray("\xff\xff\0\xff", 4), {1, 1})}, 1, 1);
}

void TestSyncSession::onlyDifferencesAreSent()
{
    QFETCH(const std::vector<Record>, mine);
    QFETCH(const std::vector<Record>, theirs);
    QFETCH(const qint64, fetched);
    QFETCH(const qint64, pushed);
    SyncPair pair;
    for (const Record &each : mine)
        pair.mine.apply(each);
    for (const Record &each : theirs)
        pair.theirs.apply(each);
    QCOMPARE(pair.run(), State::Complete);
    QCOMPARE(pair.session.totals().fetched, fetched);
    QCOMPARE(pair.session.totals().pushed, pushed);
    QVERIFY(pair.mine.all() == pair.theirs.all());
}

void TestSyncSession::longSearchesUseSlices_data()
{
    QTest::addColumn<int>("mineEvery"); // 2: this side has every second key. 0: none.
    QTest::addColumn<int>("theirsEvery");
    QTest::addColumn<int>("newerEvery"); // 5: every fifth key is newer on the other side.
    QTest::newRow("one leaf differs") << 1 << 1 << 100'000;
    QTest::newRow("the peer has nothing") << 1 << 0 << 100'000;
    QTest::newRow("this node has nothing") << 0 << 1 << 100'000;
    QTest::newRow("each has what the other lacks") << 2 << 3 << 100'000;
    QTest::newRow("many differ") << 1 << 1 << 5;
    QTest::newRow("the peer has few") << 1 << 1000 << 7;
    QTest::newRow("this node has few") << 1000 << 1 << 7;
}

/// No step visits more records than a slice, whichever side has them.
void TestSyncSession::longSearchesUseSlices()
{
    QFETCH(const int, mineEvery);
    QFETCH(const int, theirsEvery);
    QFETCH(const int, newerEvery);
    static const std::vector<QByteArray> keys = keysOf(9, 3 * kVisitsMax + 11);
    SyncPair pair;
    for (size_t i = 0; i < keys.size(); ++i) {
        const auto number = static_cast<int>(i);
        const bool isNewerThere =
            number % newerEvery == newerEvery / 2 || number == 2 * kVisitsMax + 7;
        if (mineEvery > 0 && number % mineEvery == 0)
            pair.mine.apply(record(keys[i], {2, 1}));
        if (theirsEvery > 0 && number % theirsEvery == 0)
            pair.theirs.apply(record(keys[i], {isNewerThere ? 3U : 2U, 1}));
    }
    const qint64 toFetch = SyncPair::newerIn(pair.theirs, pair.mine);
    const qint64 toPush = SyncPair::newerIn(pair.mine, pair.theirs);
    QVERIFY(toFetch + toPush > 0);
    QCOMPARE(pair.run(), State::Complete);
    QVERIFY(pair.mine.all() == pair.theirs.all());
    QCOMPARE(pair.session.totals().fetched, toFetch);
    QCOMPARE(pair.session.totals().pushed, toPush);
    QVERIFY(pair.visitedMax > 0 || mineEvery == 0);
    QCOMPARE_LE(pair.visitedMax, kVisitsMax);
    QVERIFY(pair.turns < 100);
}

void TestSyncSession::equalTablesNeedOneRequest()
{
    SyncPair pair;
    for (int i = 0; i < 500; ++i) {
        pair.mine.apply(record(QByteArray::number(i), {1, 1}));
        pair.theirs.apply(record(QByteArray::number(i), {1, 1}));
    }
    QCOMPARE(pair.run(), State::Complete);
    QCOMPARE(pair.turns, 1);
    QCOMPARE(pair.session.totals().differing, 0);
}

void TestSyncSession::largeValuesAreSentOneByOne()
{
    // In both directions there is more than one message can carry.
    const std::vector<QByteArray> keys = keysOf(9, 24);
    const QByteArray value(kPushBytesTarget / 3, 'v');
    SyncPair pair;
    for (size_t i = 0; i < keys.size(); ++i)
        (i % 2 == 0 ? pair.mine : pair.theirs).apply(record(keys[i], {1, 1}, value));
    QCOMPARE(pair.run(), State::Complete);
    QVERIFY(pair.mine.all() == pair.theirs.all());
    QCOMPARE(pair.session.totals().pushed, 12);
    QCOMPARE(pair.waitingMax, 1U);
    QVERIFY(pair.appends >= 4);
}

void TestSyncSession::messagesInFlightAreLimited()
{
    SyncPair pair;
    pair.fillRandomly(5, 5000);
    QCOMPARE(pair.run(), State::Complete);
    QVERIFY(pair.session.totals().differing > 200);
    QCOMPARE(pair.waitingMax, size_t{SyncSession::kOpenPartitionsMax});
}

void TestSyncSession::recordsAreSentInPiecesAfterPauses()
{
    const std::vector<QByteArray> keys = keysOf(9, 5 * kPieceRecords);
    SyncPair pair;
    for (size_t i = 0; i < keys.size(); ++i)
        (i % 2 == 0 ? pair.mine : pair.theirs).apply(record(keys[i], {1, 1}));
    QCOMPARE(pair.run(), State::Complete);
    QVERIFY(pair.mine.all() == pair.theirs.all());
    QCOMPARE(pair.recordsMax, size_t{kPieceRecords});
    QVERIFY(pair.pushes >= 3);
    QCOMPARE(pair.pushesAfterPause, pair.pushes);
}

void TestSyncSession::sessionWorksWithSmallPages()
{
    for (quint64 seed = 1; seed <= 10; ++seed) {
        SyncPair pair;
        pair.fillRandomly(seed, 1200);
        pair.tamper = [](Message &message) {
            if (auto *stamps = std::get_if<StampsReply>(&message);
                stamps && stamps->stamps.size() > 1) {
                stamps->stamps.resize(1);
                stamps->reached = stamps->stamps.front().key;
            }
            if (auto *stamps = std::get_if<StampsReply>(&message);
                stamps && stamps->records.size() > 1) {
                stamps->records.resize(1);
                stamps->reached = stamps->records.front().key;
            }
            if (auto *fetch = std::get_if<FetchReply>(&message); fetch && fetch->answeredKeys > 1) {
                fetch->answeredKeys = 1;
                fetch->records.resize(1);
            }
            return true;
        };
        QCOMPARE(pair.run(), State::Complete);
        QVERIFY(pair.mine.all() == pair.theirs.all());
    }
}

void TestSyncSession::sessionReportsWhetherPeerIsComplete()
{
    for (const bool isCaughtUp : {false, true}) {
        SyncPair pair;
        pair.tamper = changing<RootsReply>([&](RootsReply &roots) { roots.caughtUp = isCaughtUp; });
        QCOMPARE(pair.run(), State::Complete);
        QCOMPARE(pair.session.theirs().caughtUp, isCaughtUp);
    }
}

void TestSyncSession::differentContentWithEqualVersionConverges()
{
    SyncPair pair;
    for (int i = 0; i < 50; ++i) {
        const QByteArray key = QByteArray::number(i);
        pair.mine.apply(record(key, {1, 1}, "here"));
        pair.theirs.apply(record(key, {1, 1}, "there"));
    }
    QCOMPARE(pair.run(), State::Complete);
    QVERIFY(pair.mine.all() == pair.theirs.all());
}

/// The records come without a separate request for stamps, so that each is read only once.
void TestSyncSession::emptySideReceivesRecordsDirectly()
{
    const std::vector<QByteArray> keys = keysOf(9, 5 * kPieceRecords);
    SyncPair pair;
    for (const QByteArray &key : keys)
        pair.theirs.apply(record(key, {5, 1}));
    pair.mine.apply(record(keysOf(10, 1).front(), {5, 1})); // In another partition.
    pair.tamper = changing<StampsReply>(
        [](StampsReply &reply) { QVERIFY(reply.records.empty() || reply.stamps.empty()); });
    QCOMPARE(pair.run(), State::Complete);
    QVERIFY(pair.mine.all() == pair.theirs.all());
    QCOMPARE(pair.fetches, 0);
    QCOMPARE(pair.recordsMax, size_t{kPieceRecords});
    QCOMPARE(pair.session.totals().fetched, static_cast<qint64>(keys.size()));
}

/// Each partition in progress can have large records, so the session must not keep them.
void TestSyncSession::sessionKeepsNoCopyOfSentRecords()
{
    SyncPair pair;
    for (const QByteArray &key : keysOf(9, 3 * kPieceRecords))
        pair.theirs.apply(record(key, {5, 1}, "value"));
    pair.tamper = changing<StampsReply>([](StampsReply &reply) {
        for (Record &each : reply.records)
            each.value.detach(); // Like values from the network.
    });
    Effects out;
    pair.session.start({{0}, out});
    pair.take(std::move(out));
    int seen = 0;
    for (; !pair.waiting.empty(); pair.step()) {
        if (const auto *append = std::get_if<Append>(&pair.waiting.front())) {
            for (const Record &each : append->records)
                QVERIFY(each.value.isDetached());
            ++seen;
        }
    }
    QCOMPARE(seen, 3);
    QVERIFY(pair.mine.all() == pair.theirs.all());
}

/// A write during the session wins if it is newer, and is sent to the peer if the peer lacks it.
void TestSyncSession::writesDuringSessionAreKept()
{
    const std::vector<QByteArray> keys = keysOf(9, 3 * kPieceRecords);
    SyncPair pair;
    for (size_t i = 0; i + 1 < keys.size(); ++i)
        pair.theirs.apply(record(keys[i], {5, 1}, "theirs"));
    bool isWritten = false;
    pair.tamper = [&](Message &message) {
        if (std::holds_alternative<StampsReply>(message) && !std::exchange(isWritten, true)) {
            pair.mine.apply(record(keys[1], {6, 1}, "newer"));
            pair.mine.apply(record(keys[2], {4, 1}, "older"));
            pair.mine.apply(record(keys.back(), {4, 1}, "unknown there"));
        }
        return true;
    };
    QCOMPARE(pair.run(), State::Complete);
    QVERIFY(pair.mine.all() == pair.theirs.all());
    QCOMPARE(pair.theirs.find(keys[1])->value, "newer");
    QCOMPARE(pair.mine.find(keys[2])->value, "theirs");
    QCOMPARE(pair.theirs.find(keys.back())->value, "unknown there");
}

void TestSyncSession::silentPeerEndsInTimeout()
{
    SyncPair pair;
    pair.tamper = [](Message &) { return false; };
    QCOMPARE(pair.run(), State::Running);
    pair.tick(SyncSession::kReplyMsMax);
    QCOMPARE(pair.session.state(), State::Running);
    pair.tick(SyncSession::kReplyMsMax + 1);
    QCOMPARE(pair.session.state(), State::Failed);
}

void TestSyncSession::slowPeerDoesNotTimeOut()
{
    SyncPair pair;
    pair.fillRandomly(3, 200);
    pair.tamper = [&](Message &) {
        pair.nowMs += SyncSession::kReplyMsMax - 1;
        pair.tick(pair.nowMs);
        return true;
    };
    QCOMPARE(pair.run(), State::Complete);
    QVERIFY(pair.mine.all() == pair.theirs.all());
}

/// An open Append blocks every promise for purging, also after its anti-entropy session has ended.
void TestSyncSession::appendIsOpenUntilItEnds()
{
    SyncPair pair;
    pair.theirs.apply(record("wanted", {2, 1}));
    pair.addLink(2, kLink);
    AntiEntropy sync(pair.node, pair.node.links, pair.node.random);
    Effects out;
    const Turn turn{{}, out};
    sync.begin(pair.node.links.at(kLink), {}, turn);
    const auto reply = [&] { return pair.resultOf(std::get<Send>(out.back()).message); };
    sync.running()->handle(std::get<RootsReply>(reply()), turn);
    sync.running()->handle(std::get<LeavesReply>(reply()), turn);
    sync.running()->handle(std::get<StampsReply>(reply()), turn);
    sync.abandon();
    QVERIFY(sync.isStoring());
    sync.committed({std::get<Append>(out.back()).ticket, Committed::Result::Failed}, turn);
    QVERIFY(!sync.isStoring());
}

void TestSyncSession::failingDiskFailsTheSession()
{
    for (const auto result : {Committed::Result::NoSpace, Committed::Result::Failed}) {
        SyncPair pair;
        pair.theirs.apply(record("wanted", {2, 1}));
        pair.diskResult = result;
        QCOMPARE(pair.run(), result == Committed::Result::NoSpace ? State::Full : State::Failed);
    }
}

/// The storage takes the tombstones of an append whose values do not fit.
void TestSyncSession::fullDiskStillGetsAllDeletes()
{
    constexpr int kKeys = 2000;
    SyncPair pair;
    for (int i = 0; i < kKeys; ++i) {
        const QByteArray number = QByteArray::number(i);
        pair.mine.apply(record("old" + number, {1, 1}));
        pair.theirs.apply(record("old" + number, {2, 1}, {}, RecordKind::Tombstone));
        pair.theirs.apply(record("new" + number, {2, 1}));
        pair.theirs.apply(record("unknown" + number, {2, 1}, {}, RecordKind::Tombstone));
        pair.mine.apply(record("replaced" + number, {1, 1}));
        pair.theirs.apply(record("replaced" + number, {2, 1}));
    }
    pair.diskResult = Committed::Result::NoSpace;
    int deletes = 0;
    int useless = 0;
    pair.tamper = [&](Message &message) {
        if (const auto *reply = std::get_if<FetchReply>(&message)) {
            for (const Record &each : reply->records)
                ++(each.key.startsWith("old") ? deletes : useless);
        }
        return true;
    };
    QCOMPARE(pair.run(), State::Full);
    QCOMPARE(deletes, kKeys);
    QCOMPARE_LT(useless, kKeys / 2);
}

/// Records that do not fit are skipped, and the session ends as Full instead of Complete.
void TestSyncSession::recordsWithoutSpaceAreSkipped()
{
    SyncPair pair(1000); // Accepts up to 1100 bytes.
    const QByteArray large(2000, 'v');
    pair.mine.apply(record("deleted", {1, 1}, QByteArray(900, 'o')));
    pair.theirs.apply(record("deleted", {2, 1}, {}, RecordKind::Tombstone));
    pair.theirs.apply(record("large", {2, 1}, large));
    QCOMPARE(pair.run(), State::Full);
    QCOMPARE(pair.session.totals().refused, 1);
    QVERIFY(!pair.mine.find("large"));
    QCOMPARE(pair.mine.find("deleted")->kind, RecordKind::Tombstone);
}

/// The records of a full peer can still be compared and fetched.
void TestSyncSession::fullPeerDoesNotStopSession()
{
    SyncPair pair;
    pair.fillRandomly(4, 1000);
    const auto before = pair.theirs.all();
    pair.isPeerFull = true;
    const qint64 unknownThere = SyncPair::newerIn(pair.mine, pair.theirs);
    QVERIFY(unknownThere > 0);
    QCOMPARE(pair.run(), State::Complete);
    QVERIFY(pair.theirs.all() == before);
    QVERIFY(pair.session.totals().declined > 0);
    QVERIFY(pair.session.totals().declined <= unknownThere);
    QCOMPARE(SyncPair::newerIn(pair.theirs, pair.mine), 0);
    QCOMPARE(pair.session.totals().pushed, 0);
}

void TestSyncSession::purgedRecordsAreNotFetched()
{
    SyncPair pair;
    pair.node.saver.edit().watermark = 100;
    pair.theirs.apply(record("old", {100, 1}));
    pair.theirs.apply(record("new", {101, 1}));
    pair.mine.apply(record("held", {50, 1}));
    pair.theirs.apply(record("held", {60, 1}));
    QCOMPARE(pair.run(), State::Complete);
    QVERIFY(!pair.mine.find("old"));
    QVERIFY(pair.mine.find("new"));
    QCOMPARE(pair.mine.find("held")->version.clock, 60U);
    QCOMPARE(pair.session.totals().declined, 0);
}

void TestSyncSession::lostDeleteIsRepeated_data()
{
    QTest::addColumn<bool>("isInRoots"); // False: the stamps report the watermark.
    QTest::newRow("purged before the session") << true;
    QTest::newRow("purged during the session") << false;
}

void TestSyncSession::lostDeleteIsRepeated()
{
    QFETCH(const bool, isInRoots);
    SyncPair pair(0, {.isRepairing = true});
    if (isInRoots)
        pair.tamper = changing<RootsReply>([](RootsReply &r) { r.holdings.watermark = 100; });
    else
        pair.tamper = changing<StampsReply>([](StampsReply &r) { r.watermark = 100; });
    pair.mine.apply(record("lost", {50, 1}));
    pair.mine.apply(record("later", {101, 1}));
    const Record tombstone = record("dead", {60, 1}, {}, RecordKind::Tombstone);
    pair.mine.apply(tombstone);
    QCOMPARE(pair.run(), State::Complete);
    for (const MapRecords *side : {&pair.mine, &pair.theirs}) {
        QCOMPARE(side->find("lost")->kind, RecordKind::Tombstone);
        QCOMPARE(side->find("lost")->version, (Version{101, 9}));
        QCOMPARE(side->find("later")->kind, RecordKind::Value);
    }
    QVERIFY(pair.mine.find("dead") == tombstone); // Below the watermark, so it is not sent.
    QVERIFY(!pair.theirs.find("dead"));
}

/// If the session did not fail, the deleted value would stay on this node.
void TestSyncSession::deletePurgedDuringFetchFailsSession()
{
    SyncPair pair(0, {.isRepairing = true});
    pair.mine.apply(record("k", {50, 1}));
    pair.theirs.apply(record("k", {60, 1}));
    pair.tamper = [](Message &message) {
        if (auto *roots = std::get_if<RootsReply>(&message))
            roots->promise = 100;
        if (auto *fetched = std::get_if<FetchReply>(&message))
            fetched->records.clear();
        return true;
    };
    QCOMPARE(pair.run(), State::Failed);
    QCOMPARE(pair.fetches, 1);
}

/// Without a promise, the peer could refuse the first writes of the new member as purged.
void TestSyncSession::newMemberNeedsPromiseOfPeer()
{
    for (const quint64 promise : {quint64{0}, quint64{60}}) {
        SyncPair pair(0, {.needsPromise = true});
        pair.mine.apply(record("old", {50, 1}, "mine"));
        pair.tamper = changing<RootsReply>([&](RootsReply &roots) { roots.promise = promise; });
        QCOMPARE(pair.run(), promise != 0 ? State::Complete : State::Failed);
        QCOMPARE(pair.theirs.find("old").has_value(), promise != 0);
    }
}

QTEST_GUILESS_MAIN(TestSyncSession)
#include "tst_sync_session.moc"
