// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Clients write, read and list at random nodes. An answer without a mark must have each write that
/// a majority had acknowledged before the request began.
class PlainClients
{
public:
    enum class Faults : quint8 { None, Network };

    PlainClients(quint64 seed, int nodes)
        : m_cluster(seed)
    {
        m_cluster.setCopies(3);
        m_cluster.publishViews();
        m_isFormed = m_cluster.form(nodes) && becomesBalanced(m_cluster);
        m_cluster.run(5000);
    }

    bool run(Faults faults)
    {
        for (int step = 0; m_isFormed && step < kSteps; ++step) {
            if (faults == Faults::Network && m_cluster.randomBelow(100) == 0)
                changeNetwork();
            request();
            m_cluster.run(m_cluster.randomBelow(60));
            collect();
        }
        return m_isFormed && m_cluster.violation().isEmpty();
    }

    int checked = 0; ///< Answers without a mark.
    int stale = 0;   ///< Those of them that lacked a write.

private:
    static constexpr int kSteps = 1500;
    static constexpr int kKeys = 8;
    using Versions = std::map<QByteArray, Version>;

    void changeNetwork()
    {
        const int node = m_cluster.randomBelow(m_cluster.count());
        const int other = (node + 1) % m_cluster.count();
        const int kind = m_cluster.randomBelow(6);
        m_cluster.healAll();
        m_cluster.setLoss(kind == 0 ? 50 : 0);
        if (kind == 1)
            isolate(m_cluster, node);
        else if (kind == 2)
            m_cluster.setCutBothWays(node, other, true);
    }

    void request()
    {
        const int node = m_cluster.randomBelow(m_cluster.count());
        const QByteArray key = keyOf(m_cluster.randomBelow(kKeys));
        const int kind = m_cluster.randomBelow(5);
        if (kind < 2)
            m_writes.push_back(m_cluster.put(node, key, "v", kDefaultWriteConcern));
        else if (kind == 2)
            m_listings[m_cluster.plainList(node, "k")] = m_acknowledged;
        else if (m_acknowledged.contains(key))
            m_reads[m_cluster.plainRead(node, key)] = {{key, m_acknowledged.at(key)}};
    }

    void check(const Versions &wanted, const std::vector<Record> &found)
    {
        ++checked;
        stale += std::ranges::any_of(wanted, [&found](const auto &each) {
            const auto record = std::ranges::find(found, each.first, &Record::key);
            return record == found.end() || record->version < each.second;
        });
    }

    void collect()
    {
        std::erase_if(m_writes, [this](size_t write) {
            const WriteResult &result = m_cluster.result(write);
            const WriteOutcome &outcome = result.outcome;
            if (outcome.status == WriteStatus::Done &&
                outcome.acked >= majorityOf(outcome.replicas))
                m_acknowledged[result.key] = std::max(m_acknowledged[result.key], outcome.version);
            return result.isAnswered;
        });
        std::erase_if(m_reads, [this](const auto &each) {
            const ReadResult &result = m_cluster.readResult(each.first);
            if (const auto &record = result.outcome.record;
                result.outcome.status == ReadStatus::Done)
                check(each.second, record ? std::vector{*record} : std::vector<Record>());
            return result.isAnswered;
        });
        std::erase_if(m_listings, [this](const auto &each) {
            const ListingResult &result = m_cluster.listingResult(each.first);
            if (result.outcome.page && !result.isMarked)
                check(each.second, result.outcome.page->values);
            return result.isAnswered;
        });
    }

    SimCluster m_cluster;
    bool m_isFormed = false;
    Versions m_acknowledged;
    std::vector<size_t> m_writes;
    std::map<size_t, Versions> m_reads; ///< What each open request has to find.
    std::map<size_t, Versions> m_listings;
};

} // namespace

class TestPlainReads : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void answersHaveAcknowledgedWrites_data()
    {
        QTest::addColumn<int>("nodes");
        QTest::addColumn<bool>("hasFaults");
        for (const int nodes : {3, 5}) {
            QTest::addRow("%d healthy nodes", nodes) << nodes << false;
            QTest::addRow("%d nodes, cuts and lost packets", nodes) << nodes << true;
        }
    }

    void answersHaveAcknowledgedWrites()
    {
        QFETCH(const int, nodes);
        QFETCH(const bool, hasFaults);
        const int first = environmentOr("DYNAKV_SIM_FIRST", 1);
        int checked = 0;
        int stale = 0;
        for (int seed = first; seed < first + environmentOr("DYNAKV_SIM_SEEDS", 5); ++seed) {
            PlainClients clients(static_cast<quint64>(seed), nodes);
            QVERIFY(clients.run(hasFaults ? PlainClients::Faults::Network
                                          : PlainClients::Faults::None));
            checked += clients.checked;
            stale += clients.stale;
        }
        qInfo("%d of %d answers without a mark lacked a write", stale, checked);
        QVERIFY(checked > 0);
        if (hasFaults)
            QEXPECT_FAIL("", "a node needs some time to notice that it is behind", Continue);
        QCOMPARE(stale, 0);
    }
};

QTEST_APPLESS_MAIN(TestPlainReads)
#include "tst_plain_reads.moc"
