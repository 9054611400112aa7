// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr int kKeys = 2000;

QByteArray keyOf(int number)
{
    return "g" + QByteArray::number(number % 10) + "/" + QByteArray::number(number);
}

/// Forms three members that all hold kKeys values.
void formWithKeys(SimCluster &cluster)
{
    QVERIFY(cluster.form(3));
    for (int i = 0; i < kKeys; ++i)
        cluster.put(i % 3, keyOf(i), QByteArray::number(i));
    QVERIFY(cluster.runUntil(20'000, [&] {
        return cluster.records(0).recordCount() == kKeys && cluster.recordsAgree();
    }));
}

/// Adds node 3, which joins for as long as the test runs: its memory is too small for all data.
void addJoiningNode(SimCluster &cluster)
{
    cluster.addNode({0});
    cluster.setMemoryMax(3, 1000);
    cluster.start(3);
    cluster.run(3000);
    QCOMPARE(cluster.readiness(3), Readiness::Joining);
}

/// Returns the page that node 0 holds, which has all data.
ListedPage pageOf(const SimCluster &cluster, ListQuery query, bool hasValues)
{
    query.wallMs = 1;
    return cluster.records(0).list(query, hasValues);
}

std::vector<ListQuery> queries()
{
    std::vector<ListQuery> all(6);
    all[1].delimiter = "/";
    all[2].order = Order::Descending;
    all[2].from = "g7/1";
    all[3].prefix = "g3/";
    all[3].after = "g3/1003";
    all[3].limit = 1000;
    all[4].prefix = "none";
    all[5].delimiter = "/";
    all[5].order = Order::Descending;
    all[5].after = "g5/";
    all[5].limit = 3;
    return all;
}

} // namespace

/// A node that lacks data answers reads and listings through another member.
class TestFencedReads : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void joiningNodeListsThroughMember_data();
    void joiningNodeListsThroughMember();
    void returningNodeNeverListsOldData();
    void nodesThatLackDataAreNotAsked();
    void silentMemberDelaysListingByHalfTheTimeout();
    void readSucceedsAlthoughOneMemberPauses();
};

void TestFencedReads::joiningNodeListsThroughMember_data()
{
    QTest::addColumn<bool>("hasValues");
    QTest::newRow("keys") << false;
    QTest::newRow("values") << true;
}

void TestFencedReads::joiningNodeListsThroughMember()
{
    QFETCH(const bool, hasValues);
    SimCluster cluster(1);
    formWithKeys(cluster);
    addJoiningNode(cluster);
    for (const ListQuery &query : queries()) {
        const size_t listing = cluster.list(3, {query, hasValues, 1000});
        cluster.run(100);
        const ListingOutcome &outcome = cluster.listingResult(listing).outcome;
        QVERIFY2(outcome.page, outcome.detail.constData());
        QVERIFY(*outcome.page == pageOf(cluster, query, hasValues));
    }

    // When all other members are down, the answer says why there is no page.
    for (int node = 0; node < 3; ++node)
        cluster.crash(node);
    cluster.run(100);
    const size_t listing = cluster.list(3, {{}, hasValues, 1000});
    QVERIFY(!cluster.listingResult(listing).outcome.page);
    QVERIFY(!cluster.listingResult(listing).outcome.detail.isEmpty());
    QCOMPARE(cluster.violation(), QByteArray());
}

/// From its first millisecond on, the node lists everything or refuses.
void TestFencedReads::returningNodeNeverListsOldData()
{
    SimCluster cluster(2);
    formWithKeys(cluster);
    cluster.crash(2);
    for (int i = 0; i < kKeys; ++i)
        cluster.put(i % 2, "new" + QByteArray::number(i), "1");
    cluster.run(10'000);
    cluster.start(2);
    ListQuery query;
    query.prefix = "new";
    query.limit = 1000;
    const ListedPage whole = pageOf(cluster, query, false);
    QCOMPARE(whole.listing.keys.size(), 1000U);
    std::vector<size_t> listings;
    while (!isReady(cluster, 2)) {
        listings.push_back(cluster.list(2, {query, false, 1000}));
        cluster.run(1);
        QVERIFY(listings.size() < 20'000);
    }
    cluster.run(2000);
    int answered = 0;
    for (const size_t each : listings) {
        QVERIFY(cluster.listingResult(each).isAnswered);
        if (const auto &page = cluster.listingResult(each).outcome.page) {
            QVERIFY(*page == whole);
            ++answered;
        }
    }
    QVERIFY(answered > 0);
    QCOMPARE(cluster.violation(), QByteArray());
}

/// Nodes 1 and 2 have lost data and reach only each other. Neither answers for the other one.
void TestFencedReads::nodesThatLackDataAreNotAsked()
{
    SimCluster cluster(3);
    formWithKeys(cluster);
    for (const int node : {1, 2}) {
        cluster.crash(node);
        cluster.truncateDisk(node, cluster.diskWrites(node) / 2);
        cluster.setCutBothWays(node, 0, true);
    }
    cluster.start(1);
    cluster.start(2);
    cluster.run(2000);
    for (const int node : {1, 2}) {
        QVERIFY(!isReady(cluster, node));
        const size_t listing = cluster.list(node, {{}, false, 1000});
        const size_t read = cluster.read(node, {keyOf(1), {}, {}, 1000});
        cluster.run(1100);
        QVERIFY(cluster.listingResult(listing).isAnswered && cluster.readResult(read).isAnswered);
        QVERIFY(!cluster.listingResult(listing).outcome.page);
        QVERIFY(cluster.readResult(read).outcome.status != ReadStatus::Done);
    }
}

void TestFencedReads::silentMemberDelaysListingByHalfTheTimeout()
{
    SimCluster cluster(4);
    formWithKeys(cluster);
    addJoiningNode(cluster);
    for (int silent = 0; silent < 3; ++silent) {
        cluster.setPaused(silent, true);
        const size_t listing = cluster.list(3, {{}, false, 1000});
        cluster.run(700);
        QVERIFY(cluster.listingResult(listing).outcome.page);
        cluster.setPaused(silent, false);
        cluster.run(3000);
    }
}

/// The member may pause after it has reported its version, but before it has sent the record.
void TestFencedReads::readSucceedsAlthoughOneMemberPauses()
{
    SimCluster cluster(5);
    formWithKeys(cluster);
    addJoiningNode(cluster);
    int interrupted = 0;
    for (int round = 0; round < 30; ++round) {
        const int member = round % 3;
        const size_t read = cluster.read(3, {keyOf(round), {}, {}, 1000});
        cluster.run(round % 12);
        cluster.setPaused(member, true);
        interrupted += cluster.readResult(read).isAnswered ? 0 : 1;
        cluster.run(800);

        const ReadOutcome &outcome = cluster.readResult(read).outcome;
        QCOMPARE(outcome.status, ReadStatus::Done);
        QVERIFY(outcome.record);
        QCOMPARE(outcome.record->value, QByteArray::number(round));
        cluster.setPaused(member, false);
        cluster.run(3000);
    }
    QVERIFY(interrupted > 5);
}

QTEST_APPLESS_MAIN(TestFencedReads)
#include "tst_fenced_reads.moc"
