// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/updates/step.h"
#include "tests/sim/support/transaction_bench.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

/// The rules of docs/decisions/0053-transactions.md, one situation each. tst_serializable mixes
/// them.
class TestTransactions : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void leavingNodeFinishesItsTransactionAndBeginsNoOther()
    {
        TransactionBench bench;
        bench.beginOperation(0, {OperatorRequest::Kind::Leave});
        const auto isLeaving = [&bench] { return bench.view(0).readiness == Readiness::Leaving; };
        // The node begins to leave while the function of one of these runs.
        std::size_t running = 0;
        for (int round = 0; round < 100 && !isLeaving(); ++round) {
            running = bench.beginSlowly(settingAll(twoKeys(), QByteArray::number(round)), 900);
            QVERIFY(bench.until([&] { return isLeaving() || bench.transactionOutcome(running); }));
        }
        QVERIFY(isLeaving() && !bench.transactionOutcome(running));
        QCOMPARE(bench.statusOf(0, settingAll({"other"}, "1")), WriteStatus::NotReady);
        QCOMPARE(bench.ended(running).written.status, WriteStatus::Done);
        QVERIFY(bench.until([&] { return bench.view(0).readiness == Readiness::Left; }));
    }

    void othersWaitLittleForKilledCoordinator_data()
    {
        QTest::addColumn<bool>("hasCommitted");
        QTest::addColumn<bool>("isSilent");
        for (const bool hasCommitted : {false, true}) {
            for (const bool isSilent : {false, true})
                QTest::addRow("%s, %s", hasCommitted ? "committed" : "locked",
                              isSilent ? "power off" : "killed")
                    << hasCommitted << isSilent;
        }
    }

    void othersWaitLittleForKilledCoordinator()
    {
        QFETCH(const bool, hasCommitted);
        QFETCH(const bool, isSilent);
        for (quint64 seed = 1; seed <= 6; ++seed) {
            TransactionBench bench(seed);
            bench.beginSlowly(settingAll(twoKeys(), "1"), 200);
            if (hasCommitted)
                QVERIFY(bench.until([&] { return bench.hasCommit(1); }));
            QVERIFY(isLocked(*bench.records(1).find("p/a")));
            isSilent ? bench.powerOff(0) : bench.crash(0);
            const qint64 killedMs = bench.nowMs();
            QCOMPARE(bench.pairAt(1), hasCommitted ? "11" : "00");
            // A silent member also holds a lease, which any write has to outlast.
            QVERIFY2(bench.nowMs() - killedMs <= (isSilent ? 3000 : 1500),
                     QByteArray::number(bench.nowMs() - killedMs).constData());
            QCOMPARE(bench.statusOf(2, settingAll(twoKeys(), "2")), WriteStatus::Done);
        }
    }

    void releaseOutlastsKilledHome()
    {
        std::vector<QByteArray> keys = manyKeys(256);
        keys.resize(20);
        for (int killedAtMs = 0; killedAtMs < 80; killedAtMs += 2) {
            TransactionBench bench;
            bench.beginSlowly({keys, [](const auto &) { return TransactionResult{}; }}, 100);
            bench.run(20 + killedAtMs);
            bench.crash(2);
            bench.run(1500);
            QVERIFY2(!bench.records(1).hasLocks(), QByteArray::number(killedAtMs).constData());
        }
    }

    void slowTransactionRunsAgainAfterItWasSettled()
    {
        TransactionBench bench;
        const std::size_t slow = bench.beginSlowly(settingAll(twoKeys(), "1"), 4000);
        QCOMPARE(bench.pairAt(1), "00");
        QVERIFY(!bench.transactionOutcome(slow));
        QCOMPARE(bench.ended(slow).written.status, WriteStatus::Done);
        QCOMPARE(bench.pairAt(1), "11");
    }

    void plainRequestsStayAvailable()
    {
        TransactionBench bench;
        bench.beginSlowly(settingAll(twoKeys(), "1"), 8000);
        const qint64 beganMs = bench.nowMs();
        QCOMPARE(outcomeAtOnce(bench, bench.put(1, "p/b", "5")).status, WriteStatus::Done);
        QVERIFY(bench.nowMs() - beganMs < 50);
        bench.crash(0);
        bench.crash(2);
        const ReadOutcome outcome = readOutcomeOf(bench, bench.read(1, {"p/a"}));
        QVERIFY(outcome.status == ReadStatus::Done && outcome.isStale);
        QCOMPARE(outcome.record.value().value, "0");
        QCOMPARE(outcomeOf(bench, bench.put(1, "p/a", "6", kDefaultWriteConcern)).status,
                 WriteStatus::Done);
    }

    void hotKeysServeEachClientInTurn()
    {
        TransactionBench bench;
        std::array<std::size_t, 30> open{};
        std::array<int, 30> done{};
        const auto send = [&](std::size_t client) {
            open[client] = bench.transact(static_cast<int>(client % 3), settingAll(twoKeys(), "1"));
        };
        for (std::size_t client = 0; client < open.size(); ++client)
            send(client);
        for (int ms = 0; ms < 10'000; ++ms, bench.run(1)) {
            for (std::size_t client = 0; client < open.size(); ++client) {
                if (const auto &outcome = bench.transactionOutcome(open[client])) {
                    QCOMPARE(outcome->written.status, WriteStatus::Done);
                    ++done[client];
                    send(client);
                }
            }
        }
        const auto [least, most] = std::ranges::minmax(done);
        QVERIFY2(least >= 3 && most <= 2 * least,
                 qPrintable(QStringLiteral("%1 to %2").arg(least).arg(most)));
        // A read and an update get their turn too.
        QCOMPARE(bench.pairAt(1), "11");
        QVERIFY(succeeds(bench, bench.write(2, additionOf("p/a"))));
    }

    void largeTransactionsGetThroughOnSlowDisks_data()
    {
        QTest::addColumn<int>("coordinators");
        QTest::addColumn<int>("largeBytes");
        QTest::newRow("three at the same time") << 3 << 1;
        QTest::newRow("one old value is above its share") << 1 << 100'000;
    }

    void largeTransactionsGetThroughOnSlowDisks()
    {
        QFETCH(const int, coordinators);
        QFETCH(const int, largeBytes);
        TransactionBench bench;
        std::vector<QByteArray> keys = manyKeys(256);
        QVERIFY(succeeds(bench, bench.put(0, keys[100], QByteArray(largeBytes, '0'), kAll)));
        for (int node = 0; node < 3; ++node)
            bench.setSyncMs(node, 10);
        std::vector<std::size_t> transactions;
        transactions.reserve(3);
        for (int node = 0; node < coordinators; ++node)
            transactions.push_back(bench.transact(node, settingAll(keys, "1")));
        for (const std::size_t transaction : transactions)
            QCOMPARE(bench.ended(transaction).written.status, WriteStatus::Done);
    }

    void lockedRecordsNeitherExpireNorArePurged()
    {
        TransactionBench bench;
        QVERIFY(succeeds(
            bench, bench.write(0, {.key = "p/a", .value = "7", .ttlMs = 300, .concern = kAll})));
        QVERIFY(succeeds(bench, bench.remove(0, "p/b", kAll)));
        const TransactionRequest copy{
            twoKeys(), [](const TransactionInput &input) {
                const Record *const live = input.live("p/a");
                return TransactionResult{
                    {{"p/a", {Change::Kind::Expiry}},
                     {"p/b", {Change::Kind::Value, live ? live->value : "expired"}}}};
            }};
        QCOMPARE(bench.ended(bench.beginSlowly(copy, 1800)).written.status, WriteStatus::Done);
        QCOMPARE(bench.pairAt(1), "77");
        const Record locked = runStep(lockStep("gone", {1}, false, 0), {}, {5, 1}, 0).next.value();
        QVERIFY(!isPurgeable(locked, {.clock = 100}));
    }

    /// A tombstone would look like a delete to watches.
    void valueThatExpiresDuringItsCommitIsStored()
    {
        TransactionBench bench;
        const TransactionRequest write{
            twoKeys(), [](const TransactionInput &input) {
                return TransactionResult{{{"p/a", {Change::Kind::Value, "1", {}, input.wallMs + 1}},
                                          {"p/b", {Change::Kind::Value, "1"}}}};
            }};
        QCOMPARE(bench.ended(bench.beginSlowly(write, 300)).written.status, WriteStatus::Done);
        QCOMPARE(bench.records(1).find("p/a").value().value, "1");
        QCOMPARE(bench.pairAt(1), "-1");
    }

    void deletionByPrefixTakesNoHalf()
    {
        TransactionBench bench;
        const quint64 before = bench.records(1).newestClock() + 1;
        bench.run(100);
        const std::size_t later = bench.beginSlowly(settingAll({"p/a", "p/b", "p/new"}, "1"), 300);
        const std::size_t listing = bench.list(1, {.query = {.prefix = "p/", .hasLocked = true}});
        QVERIFY(bench.until([&] { return bench.hasCommit(1); }));
        // The clock of this deletion is above those of the locks, but it has begun before the
        // commit.
        const quint64 aboveLocks =
            std::max(before, bench.records(1).find("p/a")->version.clock + 1);
        const std::size_t deletion = bench.write(1, {.key = "p/a",
                                                     .kind = RecordKind::Tombstone,
                                                     .concern = kQuorum,
                                                     .purpose = PrefixDeletion{aboveLocks}});
        QVERIFY(succeeds(bench, deletion));
        QCOMPARE(bench.ended(later).written.status, WriteStatus::Done);
        QCOMPARE(bench.pairAt(2), "11");
        QCOMPARE(bench.listingResult(listing).outcome.page.value().listing.keys.size(), 3U);
    }

    void fullMemoryRefusesAllOrNothing()
    {
        TransactionBench bench(1, 20'000);
        for (int i = 0; i < 40; ++i)
            outcomeOf(bench, bench.put(0, keyOf(i), QByteArray(1000, '1'), kAll));
        bench.run(2000);
        QCOMPARE(bench.statusOf(1, settingAll(twoKeys(), QByteArray(2000, '1'))),
                 WriteStatus::NoSpace);
        QCOMPARE(bench.pairAt(2), "00");
        QCOMPARE(bench.statusOf(1, settingAll(twoKeys(), {})), WriteStatus::Done);
        QCOMPARE(bench.pairAt(2), "--");
    }

    void slotsKeepNoValues()
    {
        for (const bool isKilled : {false, true}) {
            TransactionBench bench;
            QCOMPARE(bench.statusOf(0, settingAll(twoKeys(), "secret")), WriteStatus::Done);
            if (isKilled)
                bench.crash(0);
            bench.run(4000);
            for (const auto &[key, record] : bench.records(1).all())
                QCOMPARE(record.value.contains("secret"), !isSlotKey(key));
            QCOMPARE(bench.records(1)
                         .list({.hasDead = true, .hasHidden = true}, false)
                         .listing.keys.size(),
                     2U);
        }
    }

    void compactionForErasureWaitsForSlots()
    {
        TransactionBench bench;
        QCOMPARE(bench.statusOf(0, settingAll(twoKeys(), "secret")), WriteStatus::Done);
        std::map<int, bool> hadCommit;
        bench.compactionAt = [&](int node, quint64 erasure) {
            hadCommit.try_emplace(node, bench.hasCommit(node));
            return CompactionReply{erasure, true};
        };
        const auto operation = bench.beginOperation(
            1, {.kind = OperatorRequest::Kind::Compact, .erasure = 7, .timeoutMs = 3000});
        bench.run(2000);
        QCOMPARE(bench.operationOutcome(operation).value().status, OperatorOutcome::Status::Done);
        QVERIFY((hadCommit == std::map<int, bool>{{0, false}, {1, false}, {2, false}}));
    }

    void slotDropsLargeCommitSoon()
    {
        TransactionBench bench;
        QCOMPARE(bench.statusOf(0, settingAll(twoKeys(), QByteArray(20'000, '1'))),
                 WriteStatus::Done);
        bench.run(300);
        QVERIFY(!bench.hasCommit(1));
    }

    /// Its next commit would replace the only record of the changes.
    void newProcessFinishesTheCommitInItsSlot()
    {
        // A cluster with the same seed shows which slot the node takes first.
        TransactionBench twin;
        QCOMPARE(twin.statusOf(0, settingAll({"y", "z"}, "2")), WriteStatus::Done);
        TransactionBench bench;
        const Attempt old{bench.idOf(0),
                          twin.records(0).locks(kSlotPrefix.toByteArray()).at(0).attempt.slot, 1, 1,
                          1};
        const Commit commit{
            {{transactionTag(bench.records(0).newestClock() + 1, 1)}},
            {{"p/a", {Change::Kind::Value, "1"}}, {"p/b", {Change::Kind::Value, "1"}}}};
        for (const WriteRequest &step : {claimStep(old), lockStep("p/a", old, false, 9),
                                         lockStep("p/b", old, false, 9), commitStep(old, commit)})
            QCOMPARE(outcomeAtOnce(bench, bench.write(0, step)).status, WriteStatus::Done);
        QCOMPARE(bench.statusOf(0, settingAll({"y", "z"}, "2")), WriteStatus::Done);
        QCOMPARE(bench.pairAt(1), "11");
    }

    /// The slot alone decides, whatever comes late or twice.
    void slotGivesOneAnswer()
    {
        std::optional<Record> slot;
        quint64 clock = 0;
        const auto run = [&](const WriteRequest &step) {
            const StepResult result = runStep(step, slot, {++clock, 1}, 0);
            slot = result.next ? result.next : slot;
            return result.outcome.status;
        };
        const auto attempt = [](quint64 epoch, quint64 counter) {
            return Attempt{7, 0, epoch, counter, 9};
        };
        const Commit commit{{{{5, 6}, {3, "ci"}}}, {{"k", {Change::Kind::Value, "1", {}, 258}}}};
        run(claimStep(attempt(0, 1)));
        run(settleStep(attempt(1, 1)));
        QCOMPARE(run(commitStep(attempt(1, 1), commit)), WriteStatus::ConditionFailed);
        QCOMPARE(run(commitStep(attempt(1, 2), commit)), WriteStatus::Done);
        run(settleStep(attempt(1, 2)));
        QCOMPARE(run(commitStep(attempt(1, 2), commit)), WriteStatus::Done);
        run(emptyStep(attempt(1, 1)));
        // These bytes are on disks, see docs/formats/storage_db.md.
        QCOMPARE(slot->key, "\xFF"
                            "dynakv/\xFF"
                            "slot/00000000000000070000000000000000");
        QCOMPARE(slot->value.toHex(), "0000000000000001"
                                      "0000000000000002"
                                      "0000000000000001"
                                      "0000000000000002"
                                      "0000000000000005"
                                      "0000000000000006"
                                      "0000000000000003"
                                      "000000026369"
                                      "000000016b"
                                      "02"
                                      "0000000000000102"
                                      "00000000"
                                      "0000000131");
        QCOMPARE(slot->context.sliced(32).toHex(), "0700000000000000"
                                                   "0000000000000000"
                                                   "0100000000000000"
                                                   "0200000000000000"
                                                   "0900000000000000");
        const QByteArray single = Slot::of(slot).commit;
        QCOMPARE(Commit::fromBytes(single).value().toBytes(), single);
        const Commit joined =
            Commit::fromBytes(single + QByteArray(4, '\0') + QByteArray(single).replace("ci", "me"))
                .value();
        QCOMPARE(finishStep({}, joined, 0).author.name, "ci");
        QCOMPARE(finishStep({}, joined, 1).author.name, "me");
        QCOMPARE(joined.toBytes().size(), 2 * single.size() + 4);
        run(claimStep(attempt(0, 1)));
        QCOMPARE(run(commitStep(attempt(1, 3), commit)), WriteStatus::Rejected);
    }

    void commitThatCannotBeReadKeepsItsLocks()
    {
        TransactionBench bench;
        const Attempt gone{77, 0, 1, 1, 1};
        WriteRequest unreadable = commitStep(gone, {});
        unreadable.value = "of a later release";
        for (const WriteRequest &step :
             {claimStep(gone), lockStep("p/a", gone, false, 9), unreadable})
            QCOMPARE(outcomeAtOnce(bench, bench.write(0, step)).status, WriteStatus::Done);
        bench.run(5000);
        QVERIFY(isLocked(*bench.records(1).find("p/a")) && bench.hasCommit(1));
    }

    /// A finish that comes again must not undo a later write.
    void finishNeedsItsLock()
    {
        const Record locked =
            runStep(lockStep("k", {1, 0, 1, 2}, false, 0), {}, {5, 1}, 0).next.value();
        const WriteRequest late =
            finishStep({1, 0, 1, 1}, {{{{3, 1}}}, {{"k", {Change::Kind::Value, "old"}}}}, 0);
        QVERIFY(!runStep(late, locked, {6, 1}, 0).next);
        QVERIFY(!runStep(releaseStep("k", {1, 0, 1, 1}), locked, {6, 1}, 0).next);
        QCOMPARE(runStep(lockStep("k", {2}, false, 0), locked, {6, 1}, 0).outcome.status,
                 WriteStatus::ConditionFailed);
    }
};

QTEST_APPLESS_MAIN(TestTransactions)
#include "tst_transactions.moc"
