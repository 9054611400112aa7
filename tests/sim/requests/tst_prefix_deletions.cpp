// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/transaction_bench.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Clients that write pairs of keys, while a prefix is deleted as the interfaces do it.
class DeletionRun
{
public:
    explicit DeletionRun(quint64 seed)
        : m_bench(seed, 0, seed % 2 == 0 ? 3 : 5)
    {
        for (int node = 0; node < m_bench.count(); ++node) {
            m_bench.setWallOffset(node, random(seed % 3 == 0 ? 1 : 2000));
            m_bench.setSyncMs(node, 1 + random(10));
        }
        m_bench.setDelay(
            [this](int, int, const Message &) { return random(5) == 0 ? random(20) : 0; });
    }

    /// Returns the error. Empty if there was none.
    QByteArray check()
    {
        workUntil([this, endMs = m_bench.nowMs() + 200] { return m_bench.nowMs() >= endMs; });
        const qint64 beganMs = m_bench.nowMs();
        if (!deleteAll(random(m_bench.count())))
            return "the deletion has failed";
        const qint64 endedMs = m_bench.nowMs();
        m_bench.run(3000);
        for (std::size_t number = 0; number < m_pairs.size(); ++number) {
            const Pair &pair = m_pairs[number];
            if (m_bench.ended(pair.transaction).written.status != WriteStatus::Done)
                return "a transaction has failed";
            const bool hasFirst = exists(pair.keys[0]);
            if (pair.isAlone && hasFirst != exists(pair.keys[1]))
                return "only one key is left of " + pair.keys[0];
            if (pair.isAlone && hasFirst && pair.endedMs < beganMs)
                return "an old key is left: " + pair.keys[0];
            if (!hasFirst && pair.beganMs >= endedMs)
                return "a new key is gone: " + pair.keys[0];
            if (!pair.isAlone && hasFirst && !exists(pair.keys[1]))
                return "the old key of a later transaction is gone: " + pair.keys[1];
        }
        return m_bench.violation();
    }

private:
    struct Pair
    {
        std::vector<QByteArray> keys = {};
        bool isAlone = true; ///< Otherwise its second key had a value before.
        std::size_t transaction = 0;
        qint64 beganMs = 0;
        qint64 endedMs = std::numeric_limits<qint64>::max();
    };

    int random(int bound) { return m_bench.randomBelow(bound); }
    bool exists(const QByteArray &key)
    {
        const auto record = readOutcomeOf(m_bench, m_bench.read(0, {key, kQuorum})).record;
        return record && record->isLive(0);
    }

    void send()
    {
        const QByteArray name = QByteArray::number(m_pairs.size());
        Pair pair{{"p/index" + name, "p/page" + name}, random(2) == 0};
        if (!pair.isAlone)
            pair.keys[1] = "p/hot" + QByteArray::number(random(12));
        pair.beganMs = m_bench.nowMs();
        pair.transaction = m_bench.transact(random(m_bench.count()), settingAll(pair.keys, "1"));
        m_pairs.push_back(pair);
    }

    void workUntil(const std::function<bool()> &isDone)
    {
        m_bench.until([&] {
            int open = 0;
            for (Pair &pair : m_pairs) {
                if (!m_bench.transactionOutcome(pair.transaction))
                    ++open;
                else
                    pair.endedMs = std::min(pair.endedMs, m_bench.nowMs());
            }
            if (open < 12 && random(3) == 0)
                send();
            return isDone();
        });
    }

    bool deleteAll(int node)
    {
        const auto cut = m_bench.cut(node);
        workUntil([&] { return cut->has_value(); });
        ListQuery query{.prefix = "p/", .limit = 10 + random(100), .hasLocked = true};
        for (bool hasMore = cut->value().hasMajority; hasMore;) {
            const std::size_t listing = m_bench.list(node, {query});
            workUntil([&] { return m_bench.listingResult(listing).isAnswered; });
            const Listing page = m_bench.listingResult(listing).outcome.page.value().listing;
            WriteGroup group;
            for (const ListedKey &row : page.keys) {
                query.after = row.key;
                group.writes.push_back({.key = row.key,
                                        .kind = RecordKind::Tombstone,
                                        .concern = kQuorum,
                                        .purpose = PrefixDeletion{cut->value().clock}});
            }
            const std::size_t deletes = m_bench.writeGroup(node, group);
            workUntil([&] { return !m_bench.groupOutcome(deletes).empty(); });
            if (std::ranges::count(m_bench.groupOutcome(deletes), WriteStatus::Done,
                                   &WriteOutcome::status) != std::ssize(group.writes))
                return false;
            hasMore = page.hasMore;
        }
        return cut->value().hasMajority;
    }

    TransactionBench m_bench;
    std::vector<Pair> m_pairs;
};

} // namespace

/// A deletion by prefix takes all of a transaction or none of it.
class TestPrefixDeletions : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void eachTransactionLiesOnOneSide()
    {
        for (int seed = 1; seed <= environmentOr("DYNAKV_SIM_SEEDS", 30); ++seed) {
            const QByteArray wrong = DeletionRun(static_cast<quint64>(seed)).check();
            QVERIFY2(wrong.isEmpty(), (wrong + ", seed " + QByteArray::number(seed)).constData());
        }
    }

    void cutNeedsOnlyAMajority()
    {
        TransactionBench bench;
        const auto hasMajority = [&bench] {
            const auto cut = bench.cut(0);
            bench.until([&] { return cut->has_value(); });
            return cut->value().hasMajority;
        };
        bench.setPaused(1, true);
        QVERIFY(hasMajority());
        bench.setPaused(2, true);
        QVERIFY(!hasMajority());
    }
};

QTEST_APPLESS_MAIN(TestPrefixDeletions)
#include "tst_prefix_deletions.moc"
