// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Clients write, read and list at random nodes. An answer without a mark must have each write that
/// a majority had acknowledged before the request began. So must the table of a node with a lease.
class PlainClients
{
public:
    enum class Faults : quint8 { None, Network, All };

    PlainClients(quint64 seed, int nodes)
        : m_cluster(seed)
    {
        m_cluster.setGatherMs(seed % 2 == 0 ? 10 : 0);
        m_cluster.setCopies(3);
        m_cluster.publishViews();
        for (int node = 0; node < nodes; ++node) {
            m_cluster.addNode(node == 0 ? std::vector<int>() : std::vector{0});
            m_cluster.setDrift(node, m_cluster.randomBelow(3) * 30'000);
            m_cluster.setWallOffset(node, m_cluster.randomBelow(3) * 20'000);
        }
        m_cluster.startAll();
        m_isFormed = becomesBalanced(m_cluster, 60'000);
        m_cluster.run(5000);
    }

    /// Returns what is wrong, apart from stale answers.
    QByteArray run(Faults faults)
    {
        for (int step = 0; m_isFormed && step < kSteps; ++step) {
            if (faults == Faults::Network && m_cluster.randomBelow(100) == 0)
                changeNetwork();
            if (faults == Faults::All && m_cluster.randomBelow(25) == 0)
                strike();
            request();
            for (int leftMs = m_cluster.randomBelow(60); leftMs > 0; leftMs -= 10) {
                m_cluster.run(std::min(leftMs, 10));
                collect();
                checkLeases();
            }
        }
        mend();
        const auto haveLeases = [this] {
            for (int node = 0; node < m_cluster.count(); ++node) {
                if (!isReady(m_cluster, node) || m_cluster.view(node).isBehind)
                    return false;
            }
            return true;
        };
        if (!m_isFormed || !m_cluster.runUntil(60'000, haveLeases))
            return "some nodes have no lease";
        return m_error.isEmpty() ? m_cluster.violation() : m_error;
    }

    int checked = 0; ///< Answers without a mark.
    int stale = 0;   ///< Those of them that lacked a write.

private:
    static constexpr int kSteps = 1500;
    static constexpr int kKeys = 8;
    static constexpr int kCounters = 2; ///< The first keys get updates too.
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

    /// Adds a fault to those that last, or ends them all.
    void strike()
    {
        const int node = m_cluster.randomBelow(m_cluster.count());
        const int other = (node + 1 + m_cluster.randomBelow(2)) % m_cluster.count();
        const int kind = m_cluster.randomBelow(18);
        if (kind > 11)
            return mend();
        if (!m_cluster.isRunning(node) || m_stopping.contains(node))
            return;
        const std::function<void()> faults[] = {
            [&] { isolate(m_cluster, node); },
            [&] { m_cluster.setCutBothWays(node, other, true); },
            [&] { m_cluster.setCut(node, other, true); },
            [&] { m_cluster.resetLinks(node, other); },
            [&] { m_cluster.setLoss(50); },
            [&] { m_cluster.crash(node); },
            [&] {
                m_cluster.powerOff(node);
                m_cluster.start(node);
            },
            [&] {
                m_cluster.beginStop(node);
                m_stopping.insert(node);
            },
            [&] { m_cluster.setPaused(node, true); },
            [&] { m_cluster.setSyncMs(node, 100 << m_cluster.randomBelow(4)); },
            [&] { m_cluster.setDiskFull(node, true); },
            [&] { m_cluster.beginOperation(node, settingCopies(3 + m_cluster.randomBelow(3))); },
        };
        faults[kind]();
    }

    void mend()
    {
        for (const int node : std::exchange(m_stopping, {}))
            m_cluster.crash(node);
        for (int node = 0; node < m_cluster.count(); ++node) {
            m_cluster.setSyncMs(node, 0);
            m_cluster.setDiskFull(node, false);
        }
        m_cluster.setLoss(0);
        m_cluster.healAll();
        m_cluster.startAll();
    }

    void request()
    {
        const int node = m_cluster.randomBelow(m_cluster.count());
        const int number = m_cluster.randomBelow(kKeys);
        const QByteArray key = keyOf(number);
        const int kind = m_cluster.randomBelow(10);
        const Version floor = m_acknowledged.contains(key) ? m_acknowledged.at(key) : Version();
        if (kind < 2 && number < kCounters)
            m_writes[m_cluster.write(node, additionOf(key))] = {};
        else if (kind < 4)
            m_writes[m_cluster.put(node, key, "1", kind == 0 ? kQuorum : kDefaultWriteConcern)] =
                number < kCounters ? Version() : floor;
        else if (kind < 6)
            m_listings[m_cluster.plainList(node, "k")] = m_acknowledged;
        else if (floor != Version())
            m_reads[m_cluster.plainRead(node, key)] = {{key, floor}};
    }

    void checkLeases()
    {
        for (int node = 0; node < m_cluster.count(); ++node) {
            for (const auto &[key, version] : m_acknowledged) {
                if (m_cluster.readsAlone(node, key) &&
                    m_cluster.records(node).stateOf(key, 0).version < version)
                    fail("node " + QByteArray::number(node) + " has a lease, but lacks " + key);
            }
        }
    }

    void fail(const QByteArray &error)
    {
        if (m_error.isEmpty())
            m_error = error + " at " + QByteArray::number(m_cluster.nowMs());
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
        std::erase_if(m_writes, [this](const auto &each) {
            const WriteResult &result = m_cluster.result(each.first);
            const WriteOutcome &outcome = result.outcome;
            if (outcome.status != WriteStatus::Done || outcome.acked < majorityOf(outcome.replicas))
                return result.isAnswered;
            if (outcome.version < each.second)
                fail("an earlier write of " + result.key + " has won");
            m_acknowledged[result.key] = std::max(m_acknowledged[result.key], outcome.version);
            return true;
        });
        std::erase_if(m_reads, [this](const auto &each) {
            const ReadResult &result = m_cluster.readResult(each.first);
            if (const auto &record = result.outcome.record;
                result.outcome.status == ReadStatus::Done && !result.outcome.isStale)
                check(each.second, record ? std::vector{*record} : std::vector<Record>());
            return result.isAnswered;
        });
        std::erase_if(m_listings, [this](const auto &each) {
            const ListingResult &result = m_cluster.listingResult(each.first);
            if (result.outcome.page && !result.outcome.isStale)
                check(each.second, result.outcome.page->values);
            return result.isAnswered;
        });
    }

    SimCluster m_cluster;
    bool m_isFormed = false;
    Versions m_acknowledged;
    QByteArray m_error;
    std::set<int> m_stopping;
    std::map<size_t, Version> m_writes; ///< The version that each open write has to beat.
    std::map<size_t, Versions> m_reads; ///< What each open request has to find.
    std::map<size_t, Versions> m_listings;
};

} // namespace

class TestPlainReads : public QObject
{
    Q_OBJECT
    using Faults = PlainClients::Faults;
private Q_SLOTS:
    void answersHaveAcknowledgedWrites_data()
    {
        QTest::addColumn<int>("nodes");
        QTest::addColumn<Faults>("faults");
        for (const int nodes : {3, 5}) {
            QTest::addRow("%d healthy nodes", nodes) << nodes << Faults::None;
            QTest::addRow("%d nodes, cuts and lost packets", nodes) << nodes << Faults::Network;
            QTest::addRow("%d nodes, all faults", nodes) << nodes << Faults::All;
        }
    }

    void answersHaveAcknowledgedWrites()
    {
        QFETCH(const int, nodes);
        QFETCH(const Faults, faults);
        const int seeds = faults == Faults::None ? 2 : environmentOr("DYNAKV_SIM_SEEDS", 15);
        const int first = environmentOr("DYNAKV_SIM_FIRST", 1);
        int checked = 0;
        for (int seed = first; seed < first + seeds; ++seed) {
            PlainClients clients(static_cast<quint64>(seed), nodes);
            const QByteArray error = clients.run(faults);
            QVERIFY2(error.isEmpty() && clients.stale == 0,
                     ("seed " + QByteArray::number(seed) + ": " +
                      QByteArray::number(clients.stale) + " stale; " + error)
                         .constData());
            checked += clients.checked;
        }
        qInfo("%d answers without a mark were checked", checked);
        QVERIFY(checked > 0);
    }
};

QTEST_APPLESS_MAIN(TestPlainReads)
#include "tst_plain_reads.moc"
