// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/transaction_clients.h"
#include "tests/sim/support/troubled_run.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

ClientGroups mixedAndWhole(SimCluster &cluster, Counts &counts)
{
    using enum TransactionClients::Use;
    return {std::make_shared<TransactionClients>(cluster, "mixed/", Mixed, counts),
            std::make_shared<TransactionClients>(cluster, "also/", Mixed, counts),
            std::make_shared<TransactionClients>(cluster, "whole/", Whole, counts)};
}

} // namespace

/// Transactions, quorum reads, quorum writes and updates are strictly serializable together. No
/// read with a lease and no snapshot shows a part of a transaction, and a snapshot has each
/// acknowledged write.
class TestSerializable : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void searchFindsWrongAnswers();
    void checkerFindsWrongSnapshots();
    void healthyClusterDecidesEverything();
    void requestsHaveOneOrder();
    void earlyPurgesKeepThatOrder();
};

void TestSerializable::searchFindsWrongAnswers()
{
    using serial::isStrictlySerializable;
    using serial::kNothing;
    using serial::Operation;
    const Operation both{{}, {{0, 1}, {1, 1}}, 10, 20};
    QVERIFY(isStrictlySerializable({{both, {{{0, 1}, {1, 1}}, {}, 15, 16}}}));
    // A part, an old state, and two reads that see the keys change one after the other.
    QVERIFY(!isStrictlySerializable({{both, {{{0, 1}, {1, kNothing}}, {}, 15, 16}}}));
    QVERIFY(!isStrictlySerializable({{both, {{{0, kNothing}}, {}, 21, 22}}}));
    QVERIFY(
        !isStrictlySerializable({{both, {{{0, 1}}, {}, 12, 13}, {{{1, kNothing}}, {}, 14, 15}}}));
    QVERIFY(isStrictlySerializable(
        {{both, {{{0, 1}}, {}, 12, 13}, {{{1, kNothing}}, {}, 14, 15}}, {1}}));
    // Write skew: each has changed the key that the other has only read.
    const serial::Values old{{0, 1}, {1, 1}};
    QVERIFY(!isStrictlySerializable({{both, {old, {{0, 2}}, 30, 40}, {old, {{1, 3}}, 30, 40}}}));
    // An unknown outcome counts as a whole, or not at all.
    const Operation unknown{old, {{0, 2}, {1, 2}}, 30};
    QVERIFY(
        isStrictlySerializable({{both, unknown, {old, {}, 50, 51}, {unknown.writes, {}, 60, 61}}}));
    QVERIFY(!isStrictlySerializable({{both, unknown, {{{0, 2}, {1, 1}}, {}, 50, 51}}}));
}

void TestSerializable::checkerFindsWrongSnapshots()
{
    using serial::isSnapshot;
    const serial::Values ones{{0, 1}, {1, 1}};
    const serial::Values twos{{0, 2}, {1, 2}};
    const serial::History history{{{{}, ones, 10, 20}, {ones, twos, 15, 40}}};
    QVERIFY(isSnapshot(history, ones, 30) && isSnapshot(history, twos, 30));
    QVERIFY(!isSnapshot(history, {{0, 2}, {1, 1}}, 30));
    QVERIFY(!isSnapshot(history, {{0, 1}, {1, serial::kNothing}}, 12));
    QVERIFY(!isSnapshot(history, ones, 41));
}

void TestSerializable::healthyClusterDecidesEverything()
{
    const int seeds = std::min(environmentOr("DYNAKV_SIM_SEEDS", 20), 200);
    Counts counts = runSeeds(mixedAndWhole, seeds, {Trouble::None});
    QVERIFY(counts["transaction done"] > 50 * seeds && counts["conflicts"] > seeds);
    QVERIFY(counts["joined"] > seeds);
    for (const auto &[what, count] : counts) {
        QVERIFY2(count == 0 || what == "conflicts" || what == "joined" || what.endsWith("done") ||
                     what.endsWith("condition_failed"),
                 what.constData());
    }
}

void TestSerializable::requestsHaveOneOrder()
{
    using enum Trouble;
    const int seeds = environmentOr("DYNAKV_SIM_SEEDS", 100);
    Counts counts = runSeeds(mixedAndWhole, seeds,
                             {Faults, Moves, Faults, FullMemory, Faults, Moves, Retiring});
    for (const char *what :
         {"transaction done", "transaction too_few_replicas", "transaction full", "settled locks",
          "retirements", "joined", "snapshot done", "snapshot of several views done",
          "snapshot ended", "read with a lease done", "plain read of several keys done",
          "no answer"})
        QVERIFY2(seeds < 20 || counts[what] > 0, what);
}

void TestSerializable::earlyPurgesKeepThatOrder()
{
    // The purges vary a lot between seeds, so their mean needs twenty.
    const int seeds = std::max(20, environmentOr("DYNAKV_SIM_SEEDS", 100) / 4);
    Counts counts = runSeeds(mixedAndWhole, seeds, {Trouble::EarlyPurges});
    QVERIFY(counts["purged"] > 5 * seeds && counts["transaction done"] > 5 * seeds);
}

QTEST_APPLESS_MAIN(TestSerializable)
#include "tst_serializable.moc"
