// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/purge_watermark.h"
#include "tests/sim/support/real_store.h"
#include "tests/sim/support/real_wire.h"
#include "tests/sim/support/sim_questions.h"

#include <QLoggingCategory>
#include <QTest>

#include <map>
#include <optional>
#include <set>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr int kNodes = 5;
constexpr int kRounds = 6;
constexpr int kOperations = 120; ///< Writes in each round. Then the faults end for a while.
constexpr int kKeys = 40;
constexpr quint64 kRealPartsEvery = 5; ///< One seed in five uses the daemon's own table and file.
constexpr int kDisksLost = 2;          ///< A quorum of five survives the loss of two.

struct Counts
{
    std::map<QByteArray, int> faults = {};
    qint64 purged = 0;
    qint64 deletes = 0;
};

class Run
{
public:
    Run(quint64 seed, Counts &counts)
        : m_hasRealParts(seed % kRealPartsEvery == 0)
        , m_purgesEarly(!m_hasRealParts && seed % 3 == 0)
        , m_cluster(seed)
        , m_counts(counts)
    {
    }
    /// Returns the first error, or nothing.
    QByteArray check();
    [[nodiscard]] const SimCluster &cluster() const { return m_cluster; }

private:
    int randomNode() { return m_cluster.randomBelow(kNodes); }
    bool form();
    void operate();
    void injectFault();
    void replace();
    void replaceRefused();
    void loseData();
    void takeSnapshot();
    void recover();
    QByteArray violation();
    [[nodiscard]] QByteArray describe(int node, const WriteResult &result) const;

    bool m_hasRealParts;
    bool m_purgesEarly;
    SimCluster m_cluster;
    Counts &m_counts;
    int m_number = 0;
    int m_disksLost = 0;
    std::optional<int> m_restored; ///< The node that has just got an older disk.
    std::optional<std::pair<int, SimCluster::DiskSnapshot>> m_snapshot; ///< Of one node.
};

bool Run::form()
{
    for (int node = 0; node < kNodes; ++node) {
        m_cluster.addNode(node == 0 ? std::vector<int>{} : std::vector{0});
        if (m_hasRealParts)
            m_cluster.setStore(node, std::make_unique<RealStore>());
    }
    m_cluster.startAll();
    if (m_hasRealParts) {
        useRealWire(m_cluster);
        ++m_counts.faults["the daemon's table, file and frames"];
    }
    if (m_purgesEarly) {
        askForEarlyPurges(m_cluster);
        ++m_counts.faults["early purges"];
    }
    return converges(m_cluster);
}

void Run::operate()
{
    Random &random = m_cluster.random();
    const int node = randomNode();
    const bool isKept = random.below(3) == 0; // Such a key is never deleted.
    const QByteArray key = (isKept ? "kept" : "k") + QByteArray::number(random.below(kKeys));
    WriteRequest write{key, RecordKind::Value, QByteArray::number(++m_number)};
    write.concern = kQuorum;
    const quint64 kind = random.below(5);
    if (isKept)
        write.value += "kept";
    else if (kind <= 1)
        write = {key, RecordKind::Tombstone, {}, {}, {}, write.concern};
    else if (kind == 2)
        write.ttlMs = static_cast<qint64>(random.below(10'000)) + 1;
    m_cluster.write(node, write);
}

void Run::injectFault()
{
    Random &random = m_cluster.random();
    const int node = randomNode();
    const int other = (node + 1 + m_cluster.randomBelow(kNodes - 1)) % kNodes;
    const auto count = [this](const char *what) { ++m_counts.faults[what]; };
    switch (random.below(12)) {
    case 0:
    case 1:
        if (!m_cluster.isRunning(node))
            return;
        if (random.below(2) == 0)
            m_cluster.crash(node);
        else
            m_cluster.powerOff(node);
        return count("crash");
    case 2:
        m_cluster.setPaused(node, true);
        return count("pause");
    case 3:
        m_cluster.setCutBothWays(node, other, true);
        return count("cut");
    case 4:
        m_cluster.setCut(node, other, true);
        return count("one-way cut");
    case 5:
        m_cluster.setWallOffset(node, static_cast<qint64>(random.below(20'000)) - 10'000);
        return count("clock jump");
    case 6:
        if (!m_cluster.isRunning(node))
            return;
        m_cluster.compact(node);
        return count("compaction");
    case 7:
        m_cluster.healAll();
        return count("heal");
    case 8:
        m_cluster.startAll();
        return count("restart");
    case 9:
        m_cluster.resetLinks(node, other);
        return count("reset");
    case 10:
        m_cluster.setDiskFull(node, true);
        return count("full disk");
    case 11:
        return takeSnapshot();
    }
}

/// Keeps the current disk of a random node for loseData().
void Run::takeSnapshot()
{
    const int node = randomNode();
    if (!m_snapshot)
        m_snapshot = std::pair(node, m_cluster.diskSnapshot(node));
}

/// Crashes a node. Its file loses its end, or an older snapshot replaces it.
void Run::loseData()
{
    if (m_disksLost == kDisksLost)
        return;
    const bool isPutBack = m_snapshot && m_cluster.random().below(2) == 0;
    const int node = isPutBack ? m_snapshot->first : randomNode();
    if (m_cluster.isRunning(node))
        m_cluster.crash(node);
    if (isPutBack) {
        m_cluster.restoreDisk(node, m_snapshot->second);
        m_snapshot.reset();
        m_restored = node;
        ++m_disksLost;
        ++m_counts.faults["older disk"];
        return;
    }
    const size_t writes = m_cluster.diskWrites(node);
    m_cluster.truncateDisk(node, writes - m_cluster.random().below(writes / 2));
    ++m_disksLost;
    ++m_counts.faults["truncated disk"];
}

/// Ends all faults and often gives the cluster enough time to purge.
void Run::recover()
{
    m_cluster.healAll();
    for (int node = 0; node < kNodes; ++node) {
        m_cluster.setWallOffset(node, 0);
        m_cluster.setDiskFull(node, false);
    }
    m_cluster.startAll();
    m_cluster.run(m_cluster.randomBelow(150'000));
    replaceRefused();
}

/// Does what the operator is told to do with an older disk that the members have noticed.
void Run::replaceRefused()
{
    if (!m_restored)
        return;
    m_cluster.run(10'000);
    if (const int node = *std::exchange(m_restored, {}); m_cluster.diskState(node).isRefused) {
        m_cluster.crash(node);
        m_cluster.wipe(node);
        m_cluster.setJoin(node, {(node + 1) % kNodes, (node + 2) % kNodes});
        m_cluster.start(node);
        becomesReady(m_cluster, node, 120'000);
        ++m_counts.faults["refused disk"];
    }
}

/// Lets the cluster forget a member, whose machine then returns empty.
void Run::replace()
{
    const int node = randomNode();
    const int asked = (node + 1) % kNodes;
    const NodeId id = m_cluster.idOf(node);
    if (m_cluster.isRunning(node))
        m_cluster.crash(node);
    if (!waitForState(m_cluster, asked, id, MemberState::Down, 60'000))
        return;
    m_snapshot.reset(); // It may belong to the forgotten member.
    forget(m_cluster, asked, id);
    m_cluster.wipe(node);
    m_cluster.setJoin(node, {asked});
    m_cluster.start(node);
    ++m_counts.faults["replaced"];
}

QByteArray Run::describe(int node, const WriteResult &result) const
{
    QByteArray text = "version " + result.outcome.version.toString() + ", kind " +
                      QByteArray::number(static_cast<int>(result.kind)) + ", may expire " +
                      QByteArray::number(result.mayExpire ? 1 : 0) + ", at node " +
                      QByteArray::number(node) + ";";
    for (int each = 0; each < kNodes; ++each) {
        const auto held = m_cluster.records(each).find(result.key);
        text += " node " + QByteArray::number(each) + " has purged up to " +
                Version{m_cluster.diskState(each).watermark, 0}.toString() + " and holds " +
                (held ? held->version.toString() : QByteArray("nothing"));
    }
    return text;
}

/// Checks that each key holds its newest acknowledged write, unless that was a delete or has
/// expired. Returns the first error, or nothing.
QByteArray Run::violation()
{
    if (!m_cluster.violation().isEmpty())
        return m_cluster.violation();
    std::set<QByteArray>
        maybeDeleted; // Keys that a write with an unknown outcome may have deleted.
    for (const WriteResult &result : m_cluster.allWrites()) {
        const WriteStatus status = result.outcome.status;
        const bool isDelete = result.kind == RecordKind::Tombstone;
        if ((status == WriteStatus::TooFewReplicas || status == WriteStatus::Failed) &&
            (isDelete || result.mayExpire))
            maybeDeleted.insert(result.key);
        m_counts.deletes += isDelete && status == WriteStatus::Done ? 1 : 0;
    }
    const auto newestWrites = m_cluster.newestWrites();
    for (int node = 0; node < kNodes; ++node) {
        const quint64 watermark = m_cluster.diskState(node).watermark;
        for (const auto &[key, newest] : newestWrites) {
            const auto held = m_cluster.records(node).find(key);
            const bool isDeletedOrExpiring =
                newest->kind == RecordKind::Tombstone || newest->mayExpire;
            const bool mayBePurged =
                maybeDeleted.contains(key) ||
                (isDeletedOrExpiring && newest->outcome.version.clock <= watermark);
            if (!held && !mayBePurged)
                return "an acknowledged write to " + key +
                       " is missing: " + describe(node, *newest);
            if (held && !errorOf(*held, *newest).isEmpty())
                return errorOf(*held, *newest);
        }
    }
    return {};
}

QByteArray Run::check()
{
    m_cluster.setPurgeDelay(m_purgesEarly ? 60'000 : 2000);
    if (!form())
        return "the cluster did not form";
    for (int round = 0; round < kRounds; ++round) {
        for (int i = 0; i < kOperations; ++i) {
            operate();
            m_cluster.run(m_cluster.randomBelow(200));
            if (m_cluster.random().below(25) == 0)
                injectFault();
        }
        if (m_cluster.random().below(3) == 0)
            loseData();
        recover();
        if (round == kRounds / 2 && m_cluster.random().below(2) == 0 && m_cluster.isConverged())
            replace();
    }
    recover();
    // Purging needs an anti-entropy session with each member and then a heartbeat. Allows time for
    // two rounds.
    const bool isPurged = m_cluster.runUntil(300'000, [&] {
        if (!m_cluster.allReady() || !m_cluster.membershipsAgree() || !m_cluster.recordsAgree())
            return false;
        for (int node = 0; node < kNodes; ++node) {
            for (const auto &[key, record] : m_cluster.records(node).all()) {
                if (record.kind == RecordKind::Tombstone || record.expiresAtMs != 0)
                    return false;
            }
        }
        return true;
    });
    m_counts.purged += m_cluster.purged();
    m_cluster.checkStores();
    const QByteArray wrong = violation();
    if (!wrong.isEmpty() || isPurged)
        return wrong;
    QByteArray text = "not everything was purged;";
    for (int node = 0; node < kNodes; ++node) {
        const ClusterView view = m_cluster.view(node);
        text += " node " + QByteArray::number(node) + " is " +
                QByteArray::number(static_cast<int>(view.readiness)) + ' ' + view.detail +
                " and purged up to " +
                QByteArray::number(m_cluster.wallMs(node) - view.purgedUpToMs) + " ms ago,";
    }
    return text + " and differ in " + m_cluster.difference();
}

} // namespace

/// Random faults while many keys are deleted or expire. No deleted key returns, no other key is
/// lost, and in the end everything that is deleted or expired has been purged.
class TestPurgeFaults : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void deletedKeysStayDeleted();
};

void TestPurgeFaults::deletedKeysStayDeleted()
{
    // Simulated crashes would log errors.
    QLoggingCategory::setFilterRules(QStringLiteral("dynakv.storage.engine=false"));
    const int seeds = environmentOr("DYNAKV_SIM_SEEDS", 50);
    const int first = environmentOr("DYNAKV_SIM_FIRST", 1);
    Counts counts;
    for (int seed = first; seed < first + seeds; ++seed) {
        Run run(static_cast<quint64>(seed), counts);
        const QByteArray wrong = run.check();
        if (!wrong.isEmpty())
            printEnd(run.cluster().log());
        QVERIFY2(wrong.isEmpty(),
                 qPrintable(QStringLiteral("seed %1: %2").arg(seed).arg(QString::fromUtf8(wrong))));
    }
    QVERIFY(counts.purged > 0);
    for (const char *what : {"crash", "pause", "cut", "one-way cut", "clock jump", "compaction",
                             "reset", "full disk", "truncated disk", "older disk", "replaced"})
        QVERIFY2(counts.faults[what] > 0, what);
    for (const auto &[what, count] : counts.faults)
        qInfo("%d times: %s", count, what.constData());
    qInfo("%lld deletes acknowledged, %lld records purged", static_cast<long long>(counts.deletes),
          static_cast<long long>(counts.purged));
}

QTEST_APPLESS_MAIN(TestPurgeFaults)
#include "tst_purge_faults.moc"
