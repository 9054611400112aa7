// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/troubled_run.h"

#include "tests/sim/support/faulty_run.h"
#include "tests/sim/support/real_store.h"
#include "tests/sim/support/real_wire.h"
#include "tests/sim/support/retiring_cluster.h"

#include <QLoggingCategory>
#include <QTest>

namespace dynakv::sim {
namespace {

constexpr int kFillers = 60; ///< The keys that fill the memory.

class TroubledRun : FaultyRun
{
public:
    TroubledRun(quint64 seed, Trouble trouble, const MakeGroups &makeGroups, Counts &counts)
        : FaultyRun(m_cluster)
        , m_cluster(seed, trouble == Trouble::EarlyPurges ? 300'000 : 2000)
        , m_trouble(trouble)
        , m_counts(counts)
        , m_groups(makeGroups(m_cluster, counts))
    {
    }

    /// Returns the error. Empty if there was none.
    QByteArray check()
    {
        if (!form())
            return "the cluster did not form";
        work();
        m_cluster.setDelay({});
        m_cluster.setComputeMs([](core::Effort) { return 1; });
        fillDisks(m_cluster, {});
        heal();
        for (int node = 0; node < m_cluster.count() && m_trouble == Trouble::FullMemory; ++node) {
            m_cluster.run(10'000); // Each node gets its turn, because a full one may not be ready.
            for (int i = 0; i < kFillers; ++i)
                m_cluster.remove(node, "filler" + QByteArray::number(i));
        }
        // Nobody asks for the keys any more, and still no lock and no value stays in a slot.
        const auto isClean = [this] {
            for (int node = 0; node < m_cluster.count(); ++node) {
                if (m_cluster.records(node).hasLocks() || !m_cluster.isLinkedWithAll(node) ||
                    m_cluster.diskState(node).retirement.isOpen())
                    return false;
            }
            return m_cluster.isConverged();
        };
        if (!m_cluster.runUntil(180'000, isClean) &&
            !(raiseExceededLimits() && m_cluster.runUntil(180'000, isClean))) {
            printEnd(m_cluster.log());
            return "locks have stayed, or the members did not become equal: " +
                   m_cluster.difference();
        }
        m_cluster.run(2000);
        QByteArray wrong;
        for (const auto &group : m_groups)
            wrong += group->check();
        for (int node = 0; node < m_cluster.count(); ++node) {
            m_counts["conflicts"] += static_cast<int>(m_cluster.view(node).counts.conflicts);
            m_counts["joined"] += static_cast<int>(m_cluster.view(node).counts.commits -
                                                   m_cluster.view(node).counts.attempts);
            m_counts["settled locks"] += static_cast<int>(m_cluster.view(node).counts.settledLocks);
        }
        m_counts["purged"] +=
            m_trouble == Trouble::EarlyPurges ? static_cast<int>(m_cluster.purged()) : 0;
        m_cluster.checkStores();
        return wrong + m_cluster.violation();
    }

private:
    bool form()
    {
        const int nodes = oneOf({3, 5});
        m_cluster.publishViews();
        m_cluster.setPromiseMs(oneOf({0, 60'000}));
        m_cluster.setCopies(m_trouble >= Trouble::Moves ? 3 : oneOf({3, 5}));
        m_cluster.add(nodes);
        for (int node = 0; node < nodes && m_trouble < Trouble::FullMemory; ++node)
            m_cluster.setMemoryMax(node, 0);
        if (random(8) == 0) {
            const int real = random(nodes);
            m_cluster.setStore(real, std::make_unique<RealStore>());
            m_cluster.setMemoryMax(real, 0);
            useRealWire(m_cluster);
        }
        m_cluster.startAll();
        if (!m_cluster.runUntil(30'000, [this] { return m_cluster.isConverged(); }))
            return false;
        m_cluster.run(8000);
        const int skewMs = oneOf({1, 1000, 20'000});
        for (int node = 0; node < nodes; ++node)
            m_cluster.setWallOffset(node, random(skewMs));
        m_cluster.run(1000);
        if (m_trouble == Trouble::None)
            return true;
        disturbMessages();
        if (m_trouble == Trouble::EarlyPurges)
            purgeDuringRequests();
        // A slow function holds its locks until others settle them.
        m_cluster.setComputeMs([this](core::Effort) {
            return random(8) == 0 ? random(oneOf({100, 2800})) : random(3);
        });
        return true;
    }

    /// Some messages of requests take longer than a tombstone stays.
    void purgeDuringRequests()
    {
        askForEarlyPurges(m_cluster);
        m_cluster.setDelay([this](int, int, const core::Message &message) -> std::optional<int> {
            const bool isPush = std::holds_alternative<core::Push>(message);
            if (isPush && random(5) == 0)
                return std::nullopt;
            return (isPush || laneOf(message) == core::Lane::Query) && random(8) == 0 ? random(2800)
                                                                                      : 0;
        });
    }

    void work()
    {
        const bool isSlow = m_trouble == Trouble::Retiring || m_trouble == Trouble::EarlyPurges;
        const int thinkMs = isSlow                        ? 6000
                            : m_trouble == Trouble::Moves ? oneOf({100, 1000})
                                                          : oneOf({2, 20, 300});
        const int faultMs = isSlow ? 20'000 : oneOf({100, 1000, 4000});
        for (bool hasMore = true; std::exchange(hasMore, false); m_cluster.run(1)) {
            for (const auto &group : m_groups)
                hasMore |= group->proceed(thinkMs);
            if (m_trouble != Trouble::None && random(faultMs) == 0)
                injectFault();
            if (m_trouble == Trouble::Moves && random(1500) == 0)
                beginMoves();
            if (m_trouble == Trouble::FullMemory && random(300) == 0)
                changeSpace();
            if (m_trouble == Trouble::Retiring)
                keepOneAway();
        }
    }

    void changeSpace()
    {
        const int node = random(m_cluster.count());
        if (random(4) == 0)
            return fillDisks(m_cluster, random(2) == 0 ? std::set{node} : std::set<int>());
        core::WriteGroup group;
        const bool fills = random(3) > 0;
        for (int i = 0; i < 20; ++i) {
            group.writes.push_back({"filler" + QByteArray::number(random(kFillers)),
                                    fills ? core::RecordKind::Value : core::RecordKind::Tombstone,
                                    QByteArray(fills ? 1000 : 0, '1')});
        }
        m_cluster.writeGroup(node, group);
    }

    /// The deletes that a member has missed may not fit into its memory. Then docs/operations.md
    /// tells the operator to raise its limit. Returns whether that was the case.
    bool raiseExceededLimits()
    {
        bool hasRaised = false;
        for (int node = 0; m_away && node < m_cluster.count(); ++node) {
            if (memberSeenBy(m_cluster, node, m_cluster.idOf(node)).memoryUsedPermille <= 1000U)
                continue;
            ++m_counts["raised limits"];
            hasRaised = true;
            m_cluster.crash(node);
            m_cluster.setMemoryMax(node, 0);
            m_cluster.start(node);
        }
        return hasRaised;
    }

    /// One member stays away from a moment at which it has a lock, until it is retired.
    void keepOneAway()
    {
        if (const int node = random(m_cluster.count());
            !m_away && m_cluster.isRunning(node) && m_cluster.records(node).hasLocks()) {
            m_away = node;
            heal();
            m_cluster.crash(node);
            m_cluster.fillWithDeletedKeys((node + 1) % m_cluster.count());
        }
        if (!m_away || m_hasRetired)
            return;
        if (m_cluster.isRunning(*m_away))
            m_cluster.crash(*m_away);
        m_hasRetired = m_cluster.hasRetired((*m_away + 1) % m_cluster.count(), *m_away);
        m_counts["retirements"] += m_hasRetired ? 1 : 0;
    }

    RetiringCluster m_cluster;
    Trouble m_trouble;
    Counts &m_counts;
    ClientGroups m_groups;
    std::optional<int> m_away;
    bool m_hasRetired = false;
};

} // namespace

Counts runSeeds(const MakeGroups &makeGroups, int seeds, const QList<Trouble> &troubles)
{
    // Simulated crashes would log errors.
    QLoggingCategory::setFilterRules(QStringLiteral("dynakv.storage.engine=false"));
    Counts counts;
    const int first = environmentOr("DYNAKV_SIM_FIRST", 1);
    for (int seed = first; seed < first + seeds; ++seed) {
        const QByteArray wrong = TroubledRun(static_cast<quint64>(seed),
                                             troubles[seed % troubles.size()], makeGroups, counts)
                                     .check();
        if (!wrong.isEmpty())
            QTest::qFail((wrong + ", seed " + QByteArray::number(seed)).constData(), __FILE__,
                         __LINE__);
    }
    for (const auto &[what, count] : counts)
        qInfo("%s: %d", what.constData(), count);
    return counts;
}

} // namespace dynakv::sim
