// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/transaction_bench.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Takes a number from `next`, and writes the key of that number. The reply is the number.
TransactionRequest takingOrder()
{
    return {{"next"}, [](const TransactionInput &input) {
                const Record *const last = input.live("next");
                const QByteArray id = QByteArray::number(last ? last->value.toInt() + 1 : 1);
                const bool isNew = input.live("order/" + id) == nullptr;
                return TransactionResult{{{"next", {Change::Kind::Value, id}},
                                          {"order/" + id, {Change::Kind::Value, "1"}}},
                                         isNew ? id : QByteArray()};
            }};
}

/// Deletes those of \a keys that exist.
TransactionRequest cleaningUp(const std::vector<QByteArray> &keys)
{
    return {.function = [keys](const TransactionInput &input) {
        TransactionResult result;
        for (const QByteArray &key : keys) {
            if (input.live(key, TransactionInput::Need::Head) != nullptr)
                result.changes[key] = {Change::Kind::Delete};
        }
        return result;
    }};
}

/// Clients that each send their next transaction when they have the answer.
struct Crowd
{
    TransactionBench &bench;
    std::function<TransactionRequest()> next;
    std::vector<std::size_t> open = {};
    std::map<std::size_t, int> done = {};
    std::vector<TransactionOutcome> outcomes = {};

    /// Runs \a clients for one millisecond.
    void step(std::size_t clients)
    {
        const auto send = [this](std::size_t client) {
            return bench.transact(static_cast<int>(client) % bench.count(), next());
        };
        while (open.size() < clients)
            open.push_back(send(open.size()));
        bench.run(1);
        for (std::size_t client = 0; client < clients; ++client) {
            if (const auto outcome = bench.transactionOutcome(open[client])) {
                outcomes.push_back(*outcome);
                ++done[client];
                open[client] = send(client);
            }
        }
    }
    [[nodiscard]] bool hasNoFailure() const
    {
        return std::ranges::all_of(
            outcomes, [](const auto &each) { return each.written.status == WriteStatus::Done; });
    }
};

} // namespace

/// Rules 13 to 16 of docs/decisions/0053-transactions.md, and the limits.
class TestJoinedAttempts : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase_data()
    {
        QTest::addColumn<int>("nodes");
        QTest::newRow("three nodes") << 3;
        QTest::newRow("five nodes") << 5;
    }

    void moreClientsTakeMoreOrders()
    {
        QFETCH_GLOBAL(const int, nodes);
        std::map<std::size_t, std::size_t> orders;
        for (const std::size_t clients : {1U, 30U}) {
            TransactionBench bench(1, 0, nodes);
            Crowd crowd{bench, takingOrder};
            for (int ms = 0; ms < 4000; ++ms)
                crowd.step(clients);
            QVERIFY(crowd.hasNoFailure());
            std::map<int, Version> tags;
            for (const TransactionOutcome &outcome : crowd.outcomes)
                tags[std::any_cast<QByteArray>(outcome.reply).toInt()] = outcome.written.version;
            orders[clients] = crowd.outcomes.size();
            QVERIFY(tags.size() == orders[clients] && !tags.contains(0));
            QVERIFY(std::ranges::adjacent_find(tags, std::greater_equal(),
                                               &decltype(tags)::value_type::second) == tags.end());
            QCOMPARE(crowd.done.size(), clients);
            for (const auto &[client, count] : crowd.done)
                QVERIFY(2 * static_cast<std::size_t>(count) * clients >= orders[clients]);
        }
        QVERIFY2(orders[30] > 3 * orders[1], QByteArray::number(orders[30]).constData());
    }

    void largeTransactionGetsThroughAStreamOfSmallOnes()
    {
        QFETCH_GLOBAL(const int, nodes);
        TransactionBench bench(1, 0, nodes);
        const std::vector<QByteArray> keys = manyKeys(300);
        const auto randomKey = [&] {
            return keys[static_cast<std::size_t>(bench.randomBelow(300))];
        };
        Crowd crowd{bench, [&] { return settingAll({randomKey(), randomKey()}, "1"); }};
        for (const TransactionRequest &large : {settingAll(keys, "2"), cleaningUp(keys)}) {
            for (int ms = 0; ms < 200; ++ms)
                crowd.step(6);
            const std::size_t asked = bench.transact(0, large);
            while (!bench.transactionOutcome(asked))
                crowd.step(6);
            QCOMPARE(bench.ended(asked).written.detail, "");
        }
        QVERIFY(crowd.hasNoFailure());
    }

    void bundleGivesUpAtItsSecondConflict()
    {
        QFETCH_GLOBAL(const int, nodes);
        TransactionBench bench(1, 0, nodes);
        bench.beginSlowly(settingAll({"a"}, "1"), 300);
        bench.beginSlowly(settingAll({"b"}, "1"), 1500);
        TransactionRequest bundle = settingAll({"a", "b", "c"}, "2");
        bundle.isBundle = true;
        QCOMPARE(bench.statusOf(1, bundle), WriteStatus::NotReady);
        QCOMPARE(bench.statusOf(1, bundle), WriteStatus::Done);
    }

    void chainOfKeysIsFollowed()
    {
        QFETCH_GLOBAL(const int, nodes);
        TransactionBench bench(1, 0, nodes);
        for (int i = 0; i < 300; ++i)
            bench.put(0, keyOf(i), keyOf(i + 1), kAll);
        bench.run(1000);
        const auto follows = [](const TransactionInput &input) {
            QByteArray key = keyOf(0);
            while (const Record *const link = input.live(key))
                key = link->value;
            return TransactionResult{.reply = key};
        };
        const auto outcome = bench.ended(bench.transact(1, {{}, follows, {}, ReadConcern{}}));
        QCOMPARE(outcome.written.detail, "");
        QCOMPARE(std::any_cast<QByteArray>(outcome.reply), keyOf(300));
    }

    void slowTransactionWithoutAThreadKeepsNoKey()
    {
        QFETCH_GLOBAL(const int, nodes);
        TransactionBench bench(1, 0, nodes);
        bench.setComputeMs([](Effort) { return 5000; });
        for (const char *const key : {"x", "y", "p/a"}) {
            TransactionRequest slow = settingAll({key}, "1");
            slow.effort = Effort::Slow;
            bench.transact(0, slow);
        }
        QCOMPARE(bench.statusOf(0, settingAll(twoKeys(), "2")), WriteStatus::Done);
    }

    void missingKeysStoreNothing()
    {
        QFETCH_GLOBAL(const int, nodes);
        TransactionBench bench(1, 0, nodes);
        std::vector<QByteArray> keys = manyKeys(3000);
        keys.emplace_back("p/a");
        QCOMPARE(bench.statusOf(1, cleaningUp(keys)), WriteStatus::Done);
        QCOMPARE(bench.pairAt(2), "-0");
        for (int node = 0; node < nodes; ++node)
            QVERIFY(bench.records(node).recordCount() <= 3); // The third is a slot.
    }

    /// The function has found the key missing, and a write of it ends before the function does.
    void missingKeyIsChecked()
    {
        QFETCH_GLOBAL(const int, nodes);
        TransactionBench bench(1, 0, nodes);
        const auto copies = [](const TransactionInput &input) {
            const Record *const source = input.live("source");
            return TransactionResult{
                {{"p/a", {Change::Kind::Value, source ? source->value : "n"}}}};
        };
        const std::size_t slow = bench.beginSlowly({{"p/a"}, copies}, 500);
        QVERIFY(succeeds(bench, bench.put(1, "source", "7", kAll)));
        QCOMPARE(bench.ended(slow).written.status, WriteStatus::Done);
        QCOMPARE(bench.pairAt(2), "70");
    }

    /// No node has all these values, and no lock returns them.
    void largeValuesAreReadOnlyIfNeeded()
    {
        QFETCH_GLOBAL(const int, nodes);
        TransactionBench bench(1, 0, nodes);
        const std::vector<QByteArray> keys = manyKeys(12);
        for (const QByteArray &key : keys)
            QVERIFY(succeeds(bench, bench.put(0, key, QByteArray(500'000, '1'), kAll)));
        const auto sums = [keys](const TransactionInput &input) {
            qsizetype bytes = 0;
            for (const QByteArray &key : keys)
                bytes += input.live(key) ? input.live(key)->value.size() : 0;
            return TransactionResult{.reply = bytes};
        };
        for (const auto &reads : {std::optional<ReadConcern>(), std::optional(ReadConcern{})}) {
            const auto outcome = bench.ended(bench.transact(1, {keys, sums, {}, reads}));
            QCOMPARE(std::any_cast<qsizetype>(outcome.reply), 6'000'000);
        }
        const auto withLittleMemory = [](TransactionRequest request) {
            request.memory = std::make_shared<dynakv::base::Reservation>(
                std::make_shared<dynakv::base::MemoryBudget>(1'000'000));
            return request;
        };
        QCOMPARE(bench.statusOf(1, withLittleMemory({keys, sums})), WriteStatus::Overloaded);
        QCOMPARE(bench.statusOf(1, withLittleMemory(cleaningUp(keys))), WriteStatus::Done);
    }

    void onlyTheCommitHasALimit()
    {
        QFETCH_GLOBAL(const int, nodes);
        TransactionBench bench(1, 0, nodes);
        QCOMPARE(bench.statusOf(0, settingAll(manyKeys(2500), QByteArray(600, '1'))),
                 WriteStatus::Done);
        const TransactionOutcome outcome =
            bench.ended(bench.transact(1, settingAll(manyKeys(16), QByteArray(1 << 20, '2'))));
        QVERIFY(outcome.isBeyondLimit && outcome.written.detail.contains("15 MiB"));
        QVERIFY(bench.until([&] { return !bench.records(0).hasLocks(); }));
        QCOMPARE(readOutcomeOf(bench, bench.read(0, {keyOf(9), kQuorum})).record.value().value,
                 QByteArray(600, '1'));
    }

    void olderMemberGetsOneSmallTransactionAtATime()
    {
        QFETCH_GLOBAL(const int, nodes);
        SimCluster cluster(1);
        for (int node = 0; node < nodes; ++node)
            cluster.setKnownLevel(cluster.addNode(std::vector<int>(node == 0 ? 0 : 1, 0)),
                                  kLockLevel);
        cluster.startAll();
        QVERIFY(converges(cluster));
        cluster.run(5000);
        std::vector<std::size_t> asked{cluster.transact(0, settingAll(manyKeys(257), "1"))};
        while (asked.size() < 6)
            asked.push_back(cluster.transact(0, takingOrder()));
        cluster.run(3000);
        QVERIFY(cluster.transactionOutcome(asked[0])->written.detail.contains("256 keys until"));
        QCOMPARE(cluster.view(0).counts.commits, 5);
        QCOMPARE(cluster.view(0).counts.attempts, 5);
    }

    void slowTransactionKeepsItsLocks()
    {
        QFETCH_GLOBAL(const int, nodes);
        TransactionBench bench(1, 0, nodes);
        int runs = 0;
        bench.setComputeMs([&runs](Effort) { return ++runs, 5000; });
        TransactionRequest slow = settingAll(twoKeys(), "1");
        slow.effort = Effort::Slow;
        const std::size_t asked = bench.transact(0, slow);
        bench.run(200);
        const std::size_t behind = bench.transact(1, settingAll(twoKeys(), "2"));
        QVERIFY(outcomeOf(bench, bench.write(2, additionOf("p/a"))).isBehindLongLock);
        QVERIFY(bench.ended(behind).written.isBehindLongLock);
        QCOMPARE(bench.ended(asked).written.status, WriteStatus::Done);
        QCOMPARE(runs, 1);
        QCOMPARE(bench.pairAt(1), "11");
    }

    void committedTransactionGetsItsReplyAtItsTimeOut()
    {
        QFETCH_GLOBAL(const int, nodes);
        TransactionBench bench(1, 0, nodes);
        const std::vector<QByteArray> keys = manyKeys(20);
        bench.setDelay([](int, int, const Message &message) -> std::optional<int> {
            const auto *const sent = std::get_if<ForwardedWrite>(&message);
            const auto finishes = [](const ForwardedGroup &group) {
                return group.writes.front().function == "finish";
            };
            if (sent != nullptr && std::ranges::any_of(sent->groups, finishes))
                return std::nullopt;
            return 0;
        });
        const TransactionOutcome outcome = bench.ended(bench.transact(0, settingAll(keys, "1")));
        QCOMPARE(outcome.written.status, WriteStatus::Done);
        QVERIFY(isOfTransaction(outcome.written.version) && bench.records(0).hasLocks());
    }

    void eachTransactionHasItsEntryInTheHistory()
    {
        QFETCH_GLOBAL(const int, nodes);
        TransactionBench bench(1, 0, nodes);
        bench.beginOperation(0, {.kind = OperatorRequest::Kind::History, .history = {"next", 20}});
        bench.run(2000);
        for (int i = 0; i < 10; ++i)
            bench.transact(0, takingOrder());
        bench.run(3000);
        std::set<QByteArray> entries;
        for (int node = 0; node < nodes; ++node) {
            for (const auto &[key, record] : bench.records(node).all()) {
                if (HistoryEntry::fromRecordKey(key))
                    entries.insert(record.value);
            }
        }
        QCOMPARE(entries.size(), 10U);
    }

    void fullQueueDrains()
    {
        QFETCH_GLOBAL(const int, nodes);
        TransactionBench bench(1, 100'000, nodes);
        QVERIFY(succeeds(bench, bench.put(0, "p/a", QByteArray(500, '1'), kAll)));
        for (int i = 0; i < 400; ++i)
            outcomeOf(bench, bench.put(0, keyOf(i), QByteArray(500, '1'), kAll));
        bench.run(2000);
        const auto moves = [](const TransactionInput &) {
            return TransactionResult{{{"p/a", {Change::Kind::Value, QByteArray(400, '1')}},
                                      {"p/b", {Change::Kind::Value, QByteArray(120, '1')}}}};
        };
        const std::size_t adds = bench.transact(1, settingAll(twoKeys(), QByteArray(600, '1')));
        const std::size_t bundle =
            bench.transact(1, {.keys = twoKeys(), .function = moves, .isBundle = true});
        const std::size_t drains = bench.transact(1, {twoKeys(), moves});
        QCOMPARE(bench.ended(bundle).written.status, WriteStatus::NoSpace);
        QCOMPARE(bench.ended(adds).written.status, WriteStatus::NoSpace);
        QCOMPARE(bench.ended(drains).written.status, WriteStatus::Done);
    }
};

QTEST_APPLESS_MAIN(TestJoinedAttempts)
#include "tst_joined_attempts.moc"
