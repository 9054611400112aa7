// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/cluster_source.h"
#include "tests/shared/client/fake_cluster.h"
#include "tests/shared/client/result_waiter.h"

#include <QTest>

using namespace dynakv;

namespace {

/// Returns a source with one page for each of the \a keys, which want the value 1. Calls \a between
/// before the last page.
bulk::Source keyByKey(const QByteArrayList &keys, const std::function<void()> &between)
{
    return [keys, between, next = 0](const client::Callback<bulk::Page> &done) mutable {
        bulk::Page page{.isLast = next + 1 == keys.size()};
        page.add({keys[next++], client::Value{.bytes = "1"}});
        if (page.isLast)
            between();
        done({page});
    };
}

/// Returns each change of the plan as `key:before>after`, and the number of the other keys.
QByteArray previewOf(test::FakeCluster &cluster, bulk::Source source, bool prunes)
{
    const auto client = test::clientOf({cluster.endpoint(0)});
    bulk::Planner planner(*client, {.prunes = prunes}, std::move(source));
    test::Waiter<bulk::Plan> waiter;
    planner.planAll(0, waiter.callback());
    const client::Result<bulk::Plan> &plan = waiter.wait();
    if (!plan.ok())
        return plan.failure.message;
    QByteArray text;
    for (const bulk::Change &change : plan.value->changes)
        text += change.key + ':' + change.before.value_or(client::Value()).bytes + '>' +
                change.after.value_or(client::Value()).bytes + ' ';
    return text + QByteArray::number(plan.value->same) + " same";
}

void addFiller(test::FakeCluster &cluster)
{
    for (int number = 0; number < 2500; ++number)
        cluster.putJson("k" + QByteArray::number(number), "0");
}

} // namespace

/// Tests that a preview shows one moment of each cluster.
class TestSnapshotComparison : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void deploymentDuringThePreviewIsSeenWhole()
    {
        test::FakeCluster cluster(1);
        cluster.offerSnapshots();
        addFiller(cluster);
        for (const char *key : {"a", "b", "c", "z"})
            cluster.putJson(key, "1");
        const auto deploy = [&] {
            cluster.putJson("a", "2");
            cluster.remove("b");
            cluster.putJson("z", "2");
        };
        QCOMPARE(previewOf(cluster, keyByKey({"z", "b", "c", "a"}, deploy), false),
                 "a:2>1 b:>1 z:2>1 1 same");
        QTRY_COMPARE(cluster.openSnapshots(), 0);
    }

    void keysToPruneAreThoseOfTheSnapshot()
    {
        test::FakeCluster cluster(1);
        cluster.offerSnapshots();
        cluster.putJson("a", "1");
        cluster.putJson("old", "5");
        cluster.afterEachListing([&] {
            if (cluster.listings() == 2) { // The keys to prune were listed.
                cluster.remove("old");
                cluster.putJson("new", "5");
            }
        });
        QCOMPARE(previewOf(cluster, keyByKey({"a"}, [] {}), true), "new:5> 1 same");
    }

    void valueThatOnlyTheSnapshotHasIsWritten()
    {
        test::FakeCluster cluster(1);
        cluster.offerSnapshots();
        cluster.putJson("a", "0");
        cluster.putJson("z", "1");
        QCOMPARE(
            previewOf(cluster, keyByKey({"a", "z"}, [&] { cluster.putJson("a", "1"); }), false),
            "a:1>1 1 same");
    }

    void otherClusterIsReadAgainIfItsSnapshotEnds()
    {
        test::FakeCluster source(1);
        test::FakeCluster target(1);
        source.offerSnapshots();
        addFiller(source);
        addFiller(target);
        source.afterEachListing([&] {
            for (const char *key : {"a", "z"})
                source.putJson(key, QByteArray::number(source.listings()));
            if (source.listings() == 2)
                source.endSnapshots();
        });
        const auto client = test::clientOf({source.endpoint(0)});
        QCOMPARE(
            previewOf(target, bulk::clusterSource(*client, {}, client.get(), [](qint64) {}), true),
            "a:>2 z:>2 2500 same");
    }
};

QTEST_GUILESS_MAIN(TestSnapshotComparison)
#include "tst_snapshot_comparison.moc"
