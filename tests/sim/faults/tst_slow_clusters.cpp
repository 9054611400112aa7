// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/split_cluster.h"

#include <QTest>

#include <set>

using namespace dynakv::core;
using namespace dynakv::sim;
using split::Split;

namespace {

/// A cluster whose members get a write each 100 ms, in turn.
struct Busy : Split
{
    using Split::Split;

    void work(qint64 ms)
    {
        for (const qint64 endMs = nowMs() + ms; nowMs() < endMs; ++writes) {
            put(writes % count(), keyOf(writes), "v", kDefaultWriteConcern);
            run(100);
        }
    }
    /// Lists at \a node while the writes go on. Returns what is wrong with the page, if it has to
    /// contain all writes that a majority has acknowledged.
    QByteArray faultOfList(int node)
    {
        std::set<QByteArray> missing;
        for (const WriteResult &each : allWrites()) {
            if (each.outcome.status == WriteStatus::Done && each.outcome.acked >= 2)
                missing.insert(each.key);
        }
        const size_t listing = list(node, {.query = {.limit = 1000}});
        while (!listingResult(listing).isAnswered)
            work(100);
        const ListingOutcome &outcome = listingResult(listing).outcome;
        if (!outcome.page || outcome.isStale)
            return outcome.page ? "stale" : "no page";
        for (const ListedKey &row : outcome.page->listing.keys)
            missing.erase(row.key);
        return missing.empty() ? QByteArray() : "it lacks " + *missing.begin();
    }
    /// Delays all messages from and to node 0.
    void setRoundTrip(int ms)
    {
        setDelay([ms](int from, int to, const Message &) { return from * to == 0 ? ms / 2 : 0; });
    }

    int writes = 0;
};

} // namespace

/// Lists while disks or lines are slow.
class TestSlowClusters : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void memberThatKeepsPausingNeedsAttention()
    {
        Split cluster(1);
        QVERIFY(cluster.form(3));
        const auto isShown = [&cluster] {
            const auto members = cluster.view(0).members;
            const MemberView &row = *std::ranges::find(members, cluster.idOf(1), &MemberView::id);
            return std::ranges::count(row.problems, ProblemKind::Pausing, &Problem::kind) > 0;
        };
        for (int pauses = 0; pauses < 3; ++pauses) {
            QVERIFY(!isShown());
            cluster.setPaused(1, true);
            cluster.run(1500);
            cluster.setPaused(1, false);
            cluster.run(5000);
        }
        QVERIFY(isShown());
        cluster.run(60'000);
        QVERIFY(!isShown());
    }

    void listsHaveAllWritesWhenAllDisksAreSlow_data()
    {
        QTest::addColumn<int>("nodes");
        QTest::newRow("every key on every member") << 3;
        QTest::newRow("with a layout") << 5;
    }

    void listsHaveAllWritesWhenAllDisksAreSlow()
    {
        QFETCH(const int, nodes);
        Busy cluster;
        QVERIFY(cluster.begin(nodes));
        for (int node = 0; node < nodes; ++node)
            cluster.setSyncMs(node, node == 0 ? 600 : 300);
        cluster.work(4000);
        for (int i = 0; i < 30; ++i) {
            QCOMPARE(cluster.faultOfList(i % nodes), "");
        }
        QCOMPARE(cluster.violation(), "");
    }

    /// Pushes and the replies behind them are late. Heartbeats overtake both.
    void listWaitsForPushesOnTheLine()
    {
        Busy cluster;
        QVERIFY(cluster.begin(3));
        cluster.setDelay([](int from, int to, const Message &message) {
            const bool isBehindPushes = std::holds_alternative<Push>(message);
            return std::holds_alternative<PushAck>(message) && from != 0 ? 400
                   : isBehindPushes && to == 0                           ? 450
                                                                         : 0;
        });
        cluster.work(4000);
        for (int i = 0; i < 20; ++i) {
            QCOMPARE(cluster.faultOfList(0), "");
        }
    }

    void longRoundTripNeedsAttention()
    {
        Busy cluster;
        QVERIFY(cluster.begin(3));
        const auto shown = [&cluster] {
            QByteArray pairs;
            for (int node = 0; node < 3; ++node) {
                const auto members = cluster.view(node).members;
                for (int peer = 0; peer < 3; ++peer) {
                    const auto row =
                        std::ranges::find(members, cluster.idOf(peer), &MemberView::id);
                    if (std::ranges::count(row->problems, ProblemKind::ConnectionSlow,
                                           &Problem::kind) > 0)
                        pairs += QByteArray::number(node) + '-' + QByteArray::number(peer) + ' ';
                }
            }
            return pairs.trimmed();
        };
        const auto workWith = [&cluster](int roundTripMs, qint64 ms) {
            cluster.setRoundTrip(roundTripMs);
            cluster.work(ms);
        };
        workWith(400, 15'000);
        QCOMPARE(shown(), "");
        cluster.setPaused(0, true);
        cluster.run(12'000);
        cluster.setPaused(0, false);
        workWith(600, 5000);
        QCOMPARE(shown(), "");
        workWith(600, 8000);
        QCOMPARE(shown(), "0-1 0-2 1-0 2-0");
        workWith(0, 40'000);
        QCOMPARE(shown(), "");
        for (int round = 0; round < 6; ++round) { // A saturated line is quick at times.
            workWith(900, 4000);
            workWith(300, 2000);
        }
        QCOMPARE(shown(), "0-1 0-2 1-0 2-0");
        workWith(0, 12'000);
        QCOMPARE(shown(), "");
    }
};

QTEST_APPLESS_MAIN(TestSlowClusters)
#include "tst_slow_clusters.moc"
