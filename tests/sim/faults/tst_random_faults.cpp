// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/sync_session.h"
#include "tests/sim/support/random_clients.h"
#include "tests/sim/support/random_faults.h"
#include "tests/sim/support/real_store.h"
#include "tests/sim/support/real_wire.h"
#include "tests/sim/support/sim_questions.h"
#include "tests/sim/support/write_sessions.h"

#include <QLoggingCategory>
#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr int kNodes = 5;
constexpr int kOperations = 2000;
constexpr int kRealPartsEvery = 5;     ///< One seed in five uses the daemon's own table and file.
constexpr int kDisksLost = 2;          ///< A quorum of five survives the loss of two.
constexpr qint64 kLeaveMsMax = 65'000; ///< A node that cannot leave gives up before this.
/// An anti-entropy session that lost a message ends after kReplyMsMax and is then repeated.
constexpr qint64 kEqualMsMax = SyncSession::kReplyMsMax + 5000;
/// A node with an empty disk waits until its predecessor has been down for a minute.
constexpr qint64 kMembersMsMax = kEqualMsMax + 65'000;

using Counts = std::map<QByteArray, int>;

/// Runs one seed: a cluster with random faults and clients.
class Run
{
public:
    Run(quint64 seed, RandomFaults::Disks disks)
        : m_disks(disks)
        , m_hasRealParts(seed % static_cast<quint64>(
                                    environmentOr("DYNAKV_SIM_REAL_EVERY", kRealPartsEvery)) ==
                         0)
        , m_cluster(seed)
        , m_faults(m_cluster, kNodes, disks)
        , m_clients(m_cluster, kNodes, disks == RandomFaults::Disks::Lost)
        , m_sessions(m_cluster, kNodes)
    {
        m_cluster.setGatherMs(seed % 2 == 0 ? 10 : 0);
    }

    /// Checks after each step during the faults that no rule is broken. Returns the first error, or
    /// nothing.
    QByteArray safety()
    {
        for (int node = 0; node < kNodes; ++node)
            m_cluster.addNode(node == 0 ? std::vector<int>{} : std::vector{0, node - 1});
        for (int node = 0; m_hasRealParts && node < kNodes; ++node)
            m_cluster.setStore(node, std::make_unique<RealStore>());
        if (m_hasRealParts)
            useRealWire(m_cluster);
        for (int node = 0; node < kNodes; ++node)
            m_cluster.setDrift(node, m_cluster.randomBelow(1001) - 500);
        m_cluster.startAll();
        if (!m_cluster.runUntil(20'000, [this] { return m_cluster.isConverged(); }))
            return "the cluster did not form";
        for (int number = 0; number < kOperations; ++number) {
            m_clients.operate(m_faults.permanentChanges());
            m_sessions.proceed();
            m_cluster.run(m_cluster.randomBelow(60));
            check();
            if (m_cluster.random().below(40) == 0)
                m_faults.inject();
            if (m_disks == RandomFaults::Disks::Lost &&
                number % (kOperations / kDisksLost) == kOperations / 4)
                m_faults.loseDisk();
            if (!wrong().isEmpty())
                return wrong();
        }
        return {};
    }

    /// Ends the faults. The cluster must then recover by itself within a time limit, and nothing
    /// may be lost.
    QByteArray liveness()
    {
        m_faults.endAll();
        const bool isOver = m_cluster.runUntil(kLeaveMsMax, [this] {
            check();
            return m_faults.isOver();
        });
        if (!isOver)
            return "a node did not finish leaving";
        const qint64 startMs = m_cluster.nowMs();
        const auto isSettled = [this] {
            check();
            return m_cluster.isFormed();
        };
        if (!m_cluster.runUntil(kMembersMsMax, isSettled))
            return "the members did not agree in time" + waiting();
        membersMs = m_cluster.nowMs() - startMs;
        if (!m_cluster.runUntil(std::max<qint64>(kEqualMsMax - membersMs, 1000),
                                [&] { return isSettled() && m_cluster.recordsAgree(); }))
            return "the members did not become equal in time: " + m_cluster.difference();
        equalMs = m_cluster.nowMs() - startMs;
        // A node that gave up leaving, or had a full disk, has to get its places again.
        // Another one may go on leaving after its operator's request has timed out.
        if (!m_cluster.runUntil(120'000,
                                [&] { return isSettled() && isBalanced(m_cluster, kNodes); }))
            return "some members have no places";
        m_cluster.checkStores();
        m_clients.checkEverywhere();
        m_sessions.checkEverywhere();
        return wrong();
    }

    void addCounts(Counts &counts) const
    {
        for (const auto &[what, count] : m_faults.counts())
            counts["fault: " + what] += count;
        counts["runs with the daemon's table, file and frames"] += m_hasRealParts ? 1 : 0;
        counts["fault: overflow"] += m_cluster.overflows();
        for (const auto &[what, count] : m_clients.counts())
            counts["check: " + what] += count;
        for (const auto &[what, count] : m_sessions.counts())
            counts["check: " + what] += count;
    }
    [[nodiscard]] const SimCluster &cluster() const { return m_cluster; }

    qint64 membersMs = 0;
    qint64 equalMs = 0;

private:
    /// Says why some nodes are not ready.
    [[nodiscard]] QByteArray waiting() const
    {
        QByteArray text;
        for (int node = 0; node < kNodes; ++node) {
            if (m_cluster.readiness(node) != Readiness::Ready)
                text += "; node " + QByteArray::number(node) + ": " + m_cluster.view(node).detail;
        }
        return text;
    }
    void check()
    {
        m_faults.proceed();
        m_clients.check();
    }
    [[nodiscard]] const QByteArray &wrong() const
    {
        if (!m_faults.wrong().isEmpty())
            return m_faults.wrong();
        return m_clients.wrong().isEmpty() ? m_sessions.wrong() : m_clients.wrong();
    }

    RandomFaults::Disks m_disks;
    bool m_hasRealParts;
    SimCluster m_cluster;
    RandomFaults m_faults;
    RandomClients m_clients;
    WriteSessions m_sessions;
};

void printTimes(const char *what, std::vector<qint64> tookMs)
{
    std::sort(tookMs.begin(), tookMs.end());
    const auto at = [&tookMs](size_t percent) {
        return static_cast<double>(tookMs[(tookMs.size() - 1) * percent / 100]) / 1000;
    };
    qInfo("liveness: %s after p50 %.2f s, p99 %.2f s, at most %.2f s", what, at(50), at(99),
          at(100));
}

} // namespace

/// Random faults under load break no rule, and the cluster recovers afterwards.
class TestRandomFaults : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void acknowledgedWritesSurviveFaults();
    void quorumWritesSurviveLostDisks();
    void sameSeedGivesSameRun();
    void initTestCase();

private:
    void runSeeds(int seeds, RandomFaults::Disks disks, const std::vector<const char *> &wanted);
};

void TestRandomFaults::initTestCase()
{
    // Simulated crashes would log errors.
    QLoggingCategory::setFilterRules(QStringLiteral("dynakv.storage.engine=false"));
}

void TestRandomFaults::runSeeds(int seeds, RandomFaults::Disks disks,
                                const std::vector<const char *> &wanted)
{
    const auto first = static_cast<quint64>(environmentOr("DYNAKV_SIM_FIRST", 1));
    Counts counts;
    std::vector<qint64> membersMs;
    std::vector<qint64> equalMs;
    for (quint64 seed = first; seed < first + static_cast<quint64>(seeds); ++seed) {
        Run run(seed, disks);
        QByteArray wrong = run.safety();
        if (wrong.isEmpty())
            wrong = run.liveness();
        if (!wrong.isEmpty())
            printEnd(run.cluster().log());
        QVERIFY2(wrong.isEmpty(), ("seed " + QByteArray::number(seed) + ": " + wrong).constData());
        if (qEnvironmentVariableIsSet("DYNAKV_SIM_TRACE"))
            qInfo("seed %llu: trace %016llx", seed, run.cluster().traceHash());
        run.addCounts(counts);
        membersMs.push_back(run.membersMs);
        equalMs.push_back(run.equalMs);
    }
    for (const auto &[what, count] : counts)
        qInfo("%-52s %d", what.constData(), count);
    printTimes("members agree", membersMs);
    printTimes("records are equal", equalMs);
    for (const char *what : wanted)
        QVERIFY2(counts[what] > 0, what);
}

void TestRandomFaults::acknowledgedWritesSurviveFaults()
{
    runSeeds(environmentOr("DYNAKV_SIM_SEEDS", 30), RandomFaults::Disks::Kept,
             {"fault: crash",
              "fault: power off",
              "fault: pause",
              "fault: cut",
              "fault: one-way cut",
              "fault: clock jump",
              "fault: clock far off",
              "fault: full disk",
              "fault: reset",
              "fault: loss",
              "fault: restart",
              "fault: leave",
              "fault: join",
              "fault: copied directory",
              "check: values acknowledged",
              "check: deletes acknowledged",
              "check: keys held everywhere",
              "check: reads not older than what a quorum acknowledged",
              "check: reads not older than what its client has seen",
              "check: records read that a client wrote",
              "check: reads not older than what their client wrote",
              "check: keys that hold their client's last write"});
}

/// A node whose file was truncated is not ready until the others have repaired it. A node that lost
/// its whole disk joins as a new member.
void TestRandomFaults::quorumWritesSurviveLostDisks()
{
    runSeeds(environmentOr("DYNAKV_SIM_SEEDS", 20), RandomFaults::Disks::Lost,
             {"fault: truncated disk", "fault: wiped disk", "check: values acknowledged",
              "check: keys held everywhere",
              "check: reads not older than what a quorum acknowledged"});
}

void TestRandomFaults::sameSeedGivesSameRun()
{
    const auto hashOf = [](quint64 seed) {
        Run run(seed, RandomFaults::Disks::Kept);
        run.safety();
        return run.cluster().traceHash();
    };
    const quint64 hash = hashOf(1);
    // Changes the memory layout. A result that depends on addresses would now be another one.
    std::vector<std::unique_ptr<QByteArray>> allocations;
    for (int i = 1; i < 1000; ++i)
        allocations.push_back(std::make_unique<QByteArray>(i * 7 % 500, 'x'));
    for (size_t i = 0; i < allocations.size(); i += 2)
        allocations[i].reset();
    QCOMPARE(hashOf(1), hash);
    QVERIFY(hashOf(2) != hash);
}

QTEST_APPLESS_MAIN(TestRandomFaults)
#include "tst_random_faults.moc"
