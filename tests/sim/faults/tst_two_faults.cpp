// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/split_cluster.h"

#include <QTest>

using namespace dynakv::sim;
using namespace dynakv::sim::split;

namespace {

constexpr int kNoNode = -1;

/// The fault that comes on top of the broken connection between the nodes 0 and 1.
struct SecondFault
{
    std::set<int> cut = {}; ///< The ends of another broken connection.
    int full = kNoNode;
    int down = kNoNode;

    [[nodiscard]] bool stores(int node) const { return node != full && node != down; }
    [[nodiscard]] bool reaches(int from, int to) const
    {
        const std::set ends{from, to};
        return ends != std::set{0, 1} && ends != cut;
    }
    /// Returns whether a write through \a asked has a coordinator that reaches \a required disks.
    /// A voter coordinates the writes of its own clients.
    [[nodiscard]] bool allows(int asked, const std::vector<int> &voters, int required) const
    {
        const bool isVoter = std::ranges::count(voters, asked) > 0;
        return std::ranges::any_of(voters, [&](int coordinator) {
            const auto takes = [&](int each) { return stores(each) && reaches(coordinator, each); };
            return (isVoter ? coordinator == asked : reaches(asked, coordinator)) &&
                   stores(coordinator) && std::ranges::count_if(voters, takes) >= required;
        });
    }
};

} // namespace

/// Two faults at the same time must stop only the writes that have too few members.
class TestTwoFaults : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void possibleWritesSucceed_data()
    {
        QTest::addColumn<int>("nodes");
        QTest::addColumn<SecondFault>("fault");
        for (const int nodes : {3, 4, 5}) {
            const auto row = [nodes](const char *name, const SecondFault &fault) {
                QTest::addRow("%d nodes, %s", nodes, name) << nodes << fault;
            };
            row("no other fault", {});
            row("one end is full", {.full = 1});
            if (nodes == 3)
                continue;
            row("a third node is full", {.full = 2});
            row("a third node is down", {.down = 2});
            row("one end loses another connection", {.cut = {1, 2}});
            row("two other nodes lose their connection", {.cut = {2, 3}});
        }
    }

    void possibleWritesSucceed()
    {
        QFETCH(const int, nodes);
        QFETCH(const SecondFault, fault);
        Split cluster;
        QVERIFY(cluster.begin(nodes));
        cluster.setCutBothWays(0, 1, true);
        if (!fault.cut.empty())
            cluster.setCutBothWays(*fault.cut.begin(), *fault.cut.rbegin(), true);
        if (fault.down != kNoNode)
            cluster.crash(fault.down);
        fillDisks(cluster, {fault.full});
        cluster.run(15'000);

        int keys = kKeys;
        int tried = 0;
        QByteArrayList failures;
        const auto check = [&](const char *kind, int asked, WriteRequest write, bool isBatch) {
            write.key = keyOf(++keys);
            const auto voters =
                nodes > 3 ? cluster.having(Role::Reader, write.key) : std::vector{0, 1, 2};
            if (!fault.stores(asked) || !fault.allows(asked, voters, requiredOf(write.concern, 3)))
                return;
            ++tried;
            WriteRequest other = write;
            other.key += "/other";
            const WriteOutcome outcome =
                isBatch ? cluster.outcomesOf(asked, WriteGroup{{write, other}}).at(0)
                        : outcomeAtOnce(cluster, cluster.write(asked, write));
            if (outcome.status != WriteStatus::Done)
                failures.append(kind + QByteArray(isBatch ? " in a batch" : "") + " at node " +
                                QByteArray::number(asked) + ": " + outcome.detail);
        };
        const WriteCondition isNew{.ifNoneMatch = VersionSet{true, {}}};
        for (int i = 0; i < 40 * nodes; ++i) {
            // A simulated disk counts as full only while it refuses records.
            cluster.fill(20, "v", nodes - 1);
            cluster.run(200);
            for (const bool isBatch : {false, true}) {
                check("w=quorum", i % nodes, {.value = "v", .concern = kQuorum}, isBatch);
                check("w=all", i % nodes, {.value = "v", .concern = kAll}, isBatch);
                check("condition", i % nodes,
                      {.value = "v", .concern = kQuorum, .condition = isNew}, isBatch);
            }
        }
        QCOMPARE_GT(tried, 300);
        QVERIFY2(failures.isEmpty(),
                 QByteArray(QByteArray::number(failures.size()) + " of " +
                            QByteArray::number(tried) + " failed, first " + failures.value(0))
                     .constData());
        QCOMPARE(cluster.violation(), "");
    }

    void conditionalWriteDoesNotWaitForFailingDisk()
    {
        Split cluster;
        QVERIFY(cluster.begin(3));
        QVERIFY(succeeds(cluster, cluster.put(0, "old", "v", kAll)));
        cluster.crash(1);
        cluster.setDiskBroken(2, true);
        cluster.setDiskFull(2, true); // It cannot store a promise either.
        cluster.run(60'000);
        WriteRequest create{
            .key = "new", .value = "v", .condition = {.ifNoneMatch = VersionSet{true, {}}}};
        QVERIFY(
            outcomeAfter(cluster, 200, cluster.write(0, create)).detail.contains("failing disk"));
        create.key = "old";
        QCOMPARE(statusAfter(cluster, 200, cluster.write(0, create)), WriteStatus::ConditionFailed);
    }

    void plainWritesAvoidSlowDiskOrAreRefused()
    {
        Split cluster;
        QVERIFY(cluster.begin(4));
        cluster.setSyncMs(2, 3500);
        cluster.fill();
        for (int round = 0; round < 10; ++round) {
            cluster.run(21'000);
            QCOMPARE(cluster.fill(100, "v", 3), 100);
        }
        // Now some groups have no majority without the slow node, which refuses their writes.
        cluster.setCutBothWays(0, 1, true);
        cluster.run(21'000);
        for (int i = 0; i < 100; ++i) {
            const WriteOutcome outcome =
                outcomeAfter(cluster, 5000, cluster.put(3, keyOf(i), "w", kDefaultWriteConcern));
            QVERIFY2(outcome.status == WriteStatus::Done || outcome.detail.contains("too slow"),
                     outcome.detail.constData());
        }
    }

    void nodeWithoutTheKeyReadsFromVoterThatReachesAll()
    {
        Split cluster;
        QVERIFY(cluster.begin(5));
        cluster.setCutBothWays(0, 1, true);
        cluster.run(15'000);
        for (int i = 0; i < 200; ++i) {
            QVERIFY(succeeds(cluster, cluster.put(i % 2, keyOf(i), "v", kDefaultWriteConcern)));
            for (const int outsider : cluster.having(Role::None, keyOf(i)))
                QCOMPARE(cluster.valueAt(outsider, keyOf(i)), "v");
        }
    }
};

QTEST_APPLESS_MAIN(TestTwoFaults)
#include "tst_two_faults.moc"
