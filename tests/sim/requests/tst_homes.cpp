// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/split_cluster.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;
using namespace dynakv::sim::split;

namespace {

/// Returns the voter of \a key that is its home in a healthy cluster.
int firstVoterOf(const Split &cluster, const QByteArray &key)
{
    return std::ranges::max(cluster.having(Role::Reader, key), {}, [&](int node) {
        return Homes::rankOf(slotOf(key).partition, cluster.idOf(node));
    });
}

bool arePartners(const Split &cluster, int one, int other)
{
    return std::ranges::any_of(cluster.diskState(0).layout.groups, [&](const Group &group) {
        return group.isVoter(cluster.idOf(one)) && group.isVoter(cluster.idOf(other));
    });
}

} // namespace

/// Fixed schedules for the rules of docs/decisions/0042-homes.md.
class TestHomes : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void newHomeWaitsForLastRoundOfOldOne()
    {
        Split cluster;
        QVERIFY(cluster.begin(3));
        QVERIFY(succeeds(cluster, cluster.write(0, additionOf("k"))));
        const int home = firstVoterOf(cluster, "k");
        cluster.setSyncMs(home, 100); // Its proposal leaves late.
        const size_t first = cluster.write(home, additionOf("k"));
        cluster.run(20);
        cluster.beginStop(home);
        cluster.run(10);
        const size_t second = cluster.write((home + 1) % 3, additionOf("k"));
        const size_t third = cluster.write((home + 2) % 3, additionOf("k"));
        cluster.run(190);
        for (const size_t write : {first, second, third})
            QCOMPARE(cluster.result(write).outcome.status, WriteStatus::Done);
        QCOMPARE(valueOn(cluster, (home + 1) % 3, "k"), "4");
    }

    void linesOfOneKeyKeepTheirOrderWhenTheHomeStops()
    {
        Split cluster;
        QVERIFY(cluster.begin(3));
        const int home = firstVoterOf(cluster, "k");
        WriteRequest line = additionOf("k");
        line.purpose = OrderedWrite{};
        cluster.beginStop(home); // The other members do not know that yet.
        const auto outcomes = cluster.outcomesOf((home + 1) % 3, WriteGroup{{line, line, line}});
        QCOMPARE(outcomes.size(), 3U);
        for (std::size_t i = 0; i < outcomes.size(); ++i)
            QCOMPARE(outcomes[i].reply, QByteArray::number(i + 1));
    }

    void newHomeWaitsOnlyBrieflyForOldOneThatHangs()
    {
        Split cluster;
        QVERIFY(cluster.begin(3));
        const int home = firstVoterOf(cluster, "k");
        cluster.setSyncMs(home, 60'000);
        cluster.write(home, additionOf("k"));
        cluster.run(20);
        cluster.beginStop(home);
        cluster.run(10);
        const size_t write = cluster.write((home + 1) % 3, additionOf("k"));
        QCOMPARE(statusAfter(cluster, Homes::kHandoverMs + kTickMs + 50, write), WriteStatus::Done);
    }

    /// The client has got an unknown outcome, and has written a newer value.
    void writeThatCutHeldBackDoesNotReplaceLaterOne()
    {
        Split cluster;
        QVERIFY(cluster.begin(5));
        const int home = firstVoterOf(cluster, "k");
        const int outsider = cluster.having(Role::None, "k").front();
        cluster.setCutBothWays(outsider, home, true);
        const qint64 beganMs = cluster.nowMs();
        QCOMPARE(statusOf(cluster, cluster.put(outsider, "k", "old", kDefaultWriteConcern)),
                 WriteStatus::TooFewReplicas);
        QCOMPARE_LT(cluster.nowMs() - beganMs, 1000);
        QVERIFY(succeeds(cluster, cluster.put(outsider, "k", "new", kDefaultWriteConcern)));
        cluster.healAll();
        cluster.run(2000);
        QCOMPARE(cluster.valueAt(outsider, "k"), "new");
    }

    /// In a large cluster, most pairs of members exchange no leases and only rare heartbeats.
    void silenceOfMemberWithoutCommonKeysEndsWrite()
    {
        Split cluster;
        QVERIFY(cluster.formFromDisks(60));
        cluster.run(20'000);
        const int home = firstVoterOf(cluster, "k");
        int far = 0;
        while (far < 60 && (far == home || arePartners(cluster, far, home)))
            ++far;
        QCOMPARE_LT(far, 60);
        cluster.setSyncMs(home, 900); // A slow answer is no silence.
        QVERIFY(succeeds(cluster, cluster.put(far, "k", "1", kDefaultWriteConcern)));
        cluster.setSyncMs(home, 0);
        cluster.setCutBothWays(far, home, true);
        const size_t lost = cluster.write(far, additionOf("k"));
        QCOMPARE(statusAfter(cluster, 1000, lost), WriteStatus::TooFewReplicas);
        QCOMPARE(statusAfter(cluster, 1000, cluster.write(far, additionOf("k"))),
                 WriteStatus::Done);
    }

    void updateWithoutMajorityIsRefusedWithoutWaiting()
    {
        Split cluster;
        QVERIFY(cluster.begin(3));
        cluster.setPaused(1, true);
        cluster.setPaused(2, true);
        cluster.run(1000);
        for (int i = 0; i < 10; ++i)
            QCOMPARE(statusAfter(cluster, 1, cluster.write(0, additionOf(keyOf(i)))),
                     WriteStatus::NotReady);
    }
};

QTEST_APPLESS_MAIN(TestHomes)
#include "tst_homes.moc"
