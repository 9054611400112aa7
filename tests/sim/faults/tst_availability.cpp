// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

#include <list>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// One client of one node. It sends one request after the other, and repeats none.
class Client
{
public:
    enum class Kind : quint8 {
        Session,       ///< Saves, reads and renews its keys.
        QuorumSession, ///< The same with `w=quorum`, as a Redis client does.
        RateLimit,     ///< Adds to counters that expire, and that other clients share.
        Lock,          ///< Takes, renews and releases a lock that other clients want too.
    };

    Client(SimCluster &cluster, int node, Kind kind)
        : m_cluster(cluster)
        , m_node(node)
        , m_kind(kind)
    {
    }

    /// Takes the answer if it has come. Sends the next request if it is due and \a maySend.
    void step(bool maySend)
    {
        if (m_request) {
            longestMs = std::max(longestMs, m_cluster.nowMs() - m_sentMs);
            if (!(m_isRead ? takeRead() : takeWrite()))
                return;
            m_request.reset();
            m_dueMs = m_cluster.nowMs() + m_cluster.randomBelow(40);
        }
        if (maySend && m_cluster.nowMs() >= m_dueMs)
            send();
    }
    [[nodiscard]] int node() const { return m_node; }
    [[nodiscard]] bool isIdle() const { return !m_request; }

    int requests = 0;
    qint64 longestMs = 0;
    QByteArrayList errors = {};

private:
    void send()
    {
        m_sentMs = m_cluster.nowMs();
        const int number = requests++;
        const bool isSession = m_kind == Kind::Session || m_kind == Kind::QuorumSession;
        if (isSession && number % 3 == 0)
            m_key = "session/" + QByteArray::number(m_cluster.randomBelow(100));
        m_isRead = isSession && number % 3 == 1;
        m_request = m_isRead ? m_cluster.plainRead(m_node, m_key)
                             : m_cluster.write(m_node, nextWrite(number));
    }

    WriteRequest nextWrite(int number)
    {
        if (m_kind == Kind::Lock)
            return nextOfLock(number);
        if (m_kind == Kind::RateLimit) {
            WriteRequest count = additionOf("calls/" + QByteArray::number(m_sentMs / 1000) + '/' +
                                            QByteArray::number(m_cluster.randomBelow(20)));
            count.ttlMs = 2000;
            return count;
        }
        if (number % 3 == 2)
            return renewalOf(m_key, 10'000);
        return {.key = m_key,
                .value = "v",
                .ttlMs = 10'000,
                .concern = m_kind == Kind::Session ? kDefaultWriteConcern : kQuorum};
    }

    WriteRequest nextOfLock(int number)
    {
        if (!m_held) {
            m_key = "lock/" + QByteArray::number(m_cluster.randomBelow(6));
            return {.key = m_key,
                    .value = "v",
                    .ttlMs = 2000,
                    .concern = kDefaultWriteConcern,
                    .condition = {.ifNoneMatch = VersionSet{true, {}}}};
        }
        WriteRequest write = number % 2 == 0 ? renewalOf(m_key, 2000)
                                             : WriteRequest{.key = m_key,
                                                            .kind = RecordKind::Tombstone,
                                                            .concern = kDefaultWriteConcern};
        write.condition.ifMatch = VersionSet{false, {*std::exchange(m_held, {})}};
        return write;
    }

    bool takeRead()
    {
        const auto &[isAnswered, outcome] = m_cluster.readResult(*m_request);
        if (isAnswered && (outcome.status != ReadStatus::Done || outcome.isStale))
            fail(outcome.isStale ? "stale" : outcome.detail);
        return isAnswered;
    }

    bool takeWrite()
    {
        const WriteResult &result = m_cluster.result(*m_request);
        if (!result.isAnswered)
            return false;
        const WriteOutcome &outcome = result.outcome;
        const bool isDone = outcome.status == WriteStatus::Done;
        if (isDone && outcome.acked < majorityOf(outcome.replicas))
            fail("stored by too few members");
        if (!isDone && outcome.status != WriteStatus::ConditionFailed &&
            outcome.status != WriteStatus::Rejected)
            fail(outcome.detail);
        if (isDone && m_kind == Kind::Lock && result.kind == RecordKind::Value)
            m_held = outcome.tag.value_or(outcome.version);
        return true;
    }

    void fail(const QByteArray &why)
    {
        errors += QByteArray::number(m_cluster.nowMs()) + " node " + QByteArray::number(m_node) +
                  ' ' + m_key + ": " + why;
    }

    SimCluster &m_cluster;
    int m_node;
    Kind m_kind;
    std::optional<std::size_t> m_request = {};
    bool m_isRead = false;
    qint64 m_sentMs = 0;
    qint64 m_dueMs = 0;
    QByteArray m_key = {};
    std::optional<Version> m_held = {};
};

/// A cluster with three copies of each key, and one client of each kind at each node.
class Load
{
public:
    explicit Load(quint64 seed)
        : cluster(seed)
    {
        cluster.setCopies(3);
        cluster.publishViews();
        cluster.disableJournals();
    }

    bool begin(int nodes, qint64 memoryBytes = 0)
    {
        for (int node = 0; node < nodes; ++node)
            cluster.setMemoryMax(cluster.addNode(std::vector<int>(node == 0 ? 0 : 1, 0)),
                                 memoryBytes);
        cluster.startAll();
        if (!becomesBalanced(cluster))
            return false;
        cluster.run(2000);
        for (int node = 0; node < nodes; ++node) {
            for (const auto kind : {Client::Kind::Session, Client::Kind::QuorumSession,
                                    Client::Kind::RateLimit, Client::Kind::Lock})
                m_clients.emplace_back(cluster, node, kind);
        }
        run(1000 + cluster.randomBelow(500));
        return true;
    }

    void run(qint64 ms)
    {
        for (; ms > 0; ms -= kStepMs) {
            for (Client &client : m_clients)
                client.step(client.node() != m_idleNode);
            cluster.run(kStepMs);
        }
    }
    /// Runs for up to a minute. Returns whether \a condition holds.
    bool runUntil(const std::function<bool()> &condition)
    {
        for (int ms = 0; ms < 60'000 && !condition(); ms += 10)
            run(10);
        return condition();
    }
    /// Lets the clients of \a node finish their requests. They pause until resumeClients().
    void pauseClients(int node)
    {
        m_idleNode = node;
        runUntil([&] {
            return std::ranges::all_of(
                m_clients, [node](Client &each) { return each.node() != node || each.isIdle(); });
        });
    }
    void resumeClients() { m_idleNode = -1; }
    /// The clients of a node that fails do not count.
    void dropClients(int node)
    {
        m_clients.remove_if([node](const Client &each) { return each.node() == node; });
    }

    /// Says how the clients have exceeded a budget since the last call. Empty: they have not.
    QByteArray excess(qsizetype errorsMax, qint64 waitMsMax)
    {
        QByteArrayList found;
        for (Client &client : m_clients) {
            const QByteArrayList errors = std::exchange(client.errors, {});
            if (errors.size() > errorsMax)
                found += errors.mid(0, 3);
            if (const qint64 ms = std::exchange(client.longestMs, 0); ms > waitMsMax)
                found += "a request waited " + QByteArray::number(ms) + " ms";
            if (client.requests < 30)
                found += "a client has hardly run";
        }
        if (!cluster.violation().isEmpty())
            found += cluster.violation();
        if (!found.isEmpty())
            printEnd(cluster.log());
        return found.mid(0, 6).join('\n');
    }

    SimCluster cluster;

private:
    static constexpr qint64 kStepMs = 2;

    std::list<Client> m_clients;
    int m_idleNode = -1;
};

constexpr qint64 kPlannedMsMax = 500;
constexpr qint64 kFailureMsMax = 1500;

enum class Failure : quint8 { Killed, PoweredOff, Frozen, CutOff };

/// Adds a row for each seed, with three and with five nodes. \a addColumns fills the other columns.
void addRows(const char *name, int seedsPerRow, const std::function<void(QTestData &)> &addColumns)
{
    const int first = environmentOr("DYNAKV_SIM_FIRST", 1);
    const int seeds = std::max(environmentOr("DYNAKV_SIM_SEEDS", 20) / seedsPerRow, 1);
    for (int seed = first; seed < first + seeds; ++seed) {
        for (const int nodes : {3, 5})
            addColumns(QTest::addRow("%s%d nodes, seed %d", name, nodes, seed) << nodes << seed);
    }
}

void addColumns()
{
    QTest::addColumn<int>("nodes");
    QTest::addColumn<int>("seed");
}

void addSizes(int seedsPerRow = 5)
{
    addColumns();
    addRows("", seedsPerRow, [](QTestData &) {});
}

} // namespace

/// Counts failed requests and long waits under a steady load. The budgets are those of
/// docs/guarantees.md. tests/availability measures the same events with real nodes.
class TestAvailability : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void rollingRestartFailsNoRequest_data() { addSizes(); }
    void rollingRestartFailsNoRequest()
    {
        QFETCH(const int, nodes);
        QFETCH(const int, seed);
        Load load(static_cast<quint64>(seed));
        QVERIFY(load.begin(nodes));
        SimCluster &cluster = load.cluster;
        for (int node = 0; node < nodes; ++node) {
            load.pauseClients(node);
            cluster.beginStop(node);
            QVERIFY(load.runUntil([&] { return cluster.finishStop(node); }));
            load.run(cluster.randomBelow(4) == 0 ? 3000 : cluster.randomBelow(300));
            cluster.start(node);
            QVERIFY(load.runUntil([&] { return cluster.isFormed(); }));
            load.resumeClients();
            load.run(cluster.randomBelow(1000));
        }
        load.run(3000);
        const QByteArray excess = load.excess(0, kPlannedMsMax);
        QVERIFY2(excess.isEmpty(), excess.constData());
    }

    void growingAndShrinkingFailNoRequest_data() { addSizes(); }
    void growingAndShrinkingFailNoRequest()
    {
        QFETCH(const int, nodes);
        QFETCH(const int, seed);
        Load load(static_cast<quint64>(seed));
        QVERIFY(load.begin(nodes));
        SimCluster &cluster = load.cluster;
        cluster.start(cluster.addNode({0}));
        QVERIFY(load.runUntil([&] {
            const ClusterView view = cluster.view(nodes);
            return view.placement.readable.any() && view.placement.moving == 0;
        }));
        load.run(2000);
        const int leaver = cluster.randomBelow(nodes);
        load.dropClients(leaver);
        cluster.beginOperation(leaver, {OperatorRequest::Kind::Leave});
        QVERIFY(load.runUntil([&] { return isForgotten(cluster, leaver); }));
        load.run(3000);
        const QByteArray excess = load.excess(0, kPlannedMsMax);
        QVERIFY2(excess.isEmpty(), excess.constData());
    }

    void failedNodeCostsEachClientOneErrorAtMost_data()
    {
        addColumns();
        QTest::addColumn<Failure>("failure");
        for (const auto &[name, failure] :
             {std::pair("killed, ", Failure::Killed),
              std::pair("powered off, ", Failure::PoweredOff),
              std::pair("frozen, ", Failure::Frozen), std::pair("cut off, ", Failure::CutOff)})
            addRows(name, 5, [kind = failure](QTestData &row) { row << kind; });
    }
    void failedNodeCostsEachClientOneErrorAtMost()
    {
        QFETCH(const int, nodes);
        QFETCH(const int, seed);
        QFETCH(const Failure, failure);
        Load load(static_cast<quint64>(seed));
        QVERIFY(load.begin(nodes));
        SimCluster &cluster = load.cluster;
        const int failed = cluster.randomBelow(nodes);
        load.dropClients(failed);
        if (failure == Failure::Killed)
            cluster.crash(failed);
        else if (failure == Failure::PoweredOff)
            cluster.powerOff(failed);
        cluster.setPaused(failed, failure == Failure::Frozen);
        isolate(cluster, failed, failure == Failure::CutOff);
        load.run(1500 + cluster.randomBelow(7000)); // In the first seconds its links survive.
        QByteArray excess = load.excess(1, kFailureMsMax);
        QVERIFY2(excess.isEmpty(), excess.constData());

        cluster.healAll();
        cluster.startAll();
        QVERIFY(
            load.runUntil([&] { return cluster.isFormed() && !cluster.view(failed).isBehind; }));
        load.run(3000);
        excess = load.excess(0, kFailureMsMax);
        QVERIFY2(excess.isEmpty(), excess.constData());
    }

    void deadNodeDoesNotFillMemoryOfOthers_data() { addSizes(20); }
    void deadNodeDoesNotFillMemoryOfOthers()
    {
        QFETCH(const int, nodes);
        QFETCH(const int, seed);
        Load load(static_cast<quint64>(seed));
        SimCluster &cluster = load.cluster;
        cluster.setPurgeDelay(120'000);
        const qint64 memoryBytes = 400'000 * 3 / nodes + 40'000;
        QVERIFY(load.begin(nodes, memoryBytes));
        QVERIFY(succeeds(cluster, cluster.put(0, "deleted", "v", kAll)));
        qint64 mostBytes = 0;
        for (int second = 0; second < 220; ++second) {
            load.run(1000);
            mostBytes = std::max(mostBytes, cluster.records(0).memoryBytes());
        }
        QCOMPARE_GT(mostBytes, memoryBytes * 40 / 100); // Just below half of the memory.
        QCOMPARE_LT(mostBytes, memoryBytes * 55 / 100);

        const int dead = 1 + cluster.randomBelow(nodes - 1);
        load.dropClients(dead);
        cluster.crash(dead);
        load.run(2000);
        QByteArray excess = load.excess(1, kFailureMsMax);
        QVERIFY2(excess.isEmpty(), excess.constData());
        const std::size_t deletion = cluster.remove(0, "deleted", kDefaultWriteConcern);
        load.run(300'000);
        QCOMPARE(cluster.result(deletion).outcome.status, WriteStatus::Done);
        excess = load.excess(0, kFailureMsMax);
        QVERIFY2(excess.isEmpty(), excess.constData());

        cluster.start(dead);
        QVERIFY(load.runUntil([&] { return cluster.isFormed(); }));
        load.run(60'000);
        excess = load.excess(0, kFailureMsMax);
        QVERIFY2(excess.isEmpty(), excess.constData());
        for (int node = 0; node < nodes; ++node)
            QCOMPARE_NE(valueOn(cluster, node, "deleted"), "v");
    }
};

QTEST_APPLESS_MAIN(TestAvailability)
#include "tst_availability.moc"
