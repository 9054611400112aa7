// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/real_store.h"
#include "tests/sim/support/real_wire.h"
#include "tests/sim/support/retiring_cluster.h"

#include <QLoggingCategory>
#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

using Counts = std::map<QByteArray, int>;

/// The requests of one key, one after the other, and what a read may find.
class Key
{
public:
    Key(SimCluster &cluster, QByteArray name)
        : m_cluster(cluster)
        , m_name(std::move(name))
    {
    }

    /// Takes the last answer. Returns false while that may still come.
    bool collect(Counts &counts, QByteArray &error)
    {
        if (!m_request)
            return true;
        const bool isAnswered = m_isRead ? m_cluster.readResult(*m_request).isAnswered
                                         : m_cluster.result(*m_request).isAnswered;
        if (!isAnswered && m_cluster.nowMs() - m_sentMs < 5000)
            return false;
        const std::size_t request = *std::exchange(m_request, {});
        if (!m_isRead)
            wrote(m_cluster.result(request));
        else if (const ReadOutcome &outcome = m_cluster.readResult(request).outcome;
                 outcome.status == ReadStatus::Done && !outcome.isStale)
            check(outcome.record, counts, error);
        return true;
    }

    void sendAny(int node)
    {
        const int kind = m_cluster.randomBelow(12);
        m_sentMs = m_cluster.nowMs();
        m_isRead = kind < 8;
        m_isStrong = kind % 2 == 0;
        if (m_isRead) {
            m_request = m_isStrong ? m_cluster.read(node, {m_name, kQuorum})
                                   : m_cluster.plainRead(node, m_name);
            return;
        }
        WriteRequest write{m_name, RecordKind::Value, QByteArray::number(m_sentMs)};
        const int variant = m_cluster.randomBelow(6);
        if (variant < 2)
            write = {m_name, RecordKind::Tombstone};
        else if (variant == 2)
            write.ttlMs = 1 + m_cluster.randomBelow(40'000);
        else if (variant == 3)
            write = renewalOf(m_name, 1 + m_cluster.randomBelow(200'000));
        write.concern = m_isStrong ? kQuorum : kDefaultWriteConcern;
        m_request = m_cluster.write(node, write);
    }

    /// Reads with `r=quorum` at \a node.
    void sendRead(int node)
    {
        m_sentMs = m_cluster.nowMs();
        m_isRead = m_isStrong = true;
        m_request = m_cluster.read(node, {m_name, kQuorum});
    }

private:
    /// A write whose result a read may find.
    struct Write
    {
        QByteArray value = {}; ///< Empty: a delete.
        bool mayExpire = false;
        std::optional<Version> version = {}; ///< Nothing: it can take effect at any time.
    };

    void wrote(const WriteResult &result)
    {
        const WriteOutcome &outcome = result.outcome;
        const bool isDone = outcome.status == WriteStatus::Done;
        if (isRefusal(outcome.status) || outcome.status == WriteStatus::Rejected)
            return;
        m_log += QByteArray::number(m_sentMs) + " at " + QByteArray::number(result.node) +
                 (result.isComputed ? " renew" : " write '" + result.value + '\'') + ": " +
                 toText(outcome.status) + ", " + QByteArray::number(outcome.acked) + " copies, " +
                 outcome.version.toString();
        if (result.isComputed) { // A renewal keeps the value, whichever that is.
            for (Write &each : m_possible)
                each.mayExpire = true;
            return;
        }
        if (isDone && outcome.acked >= majorityOf(outcome.replicas)) {
            std::erase_if(m_possible, [&](const Write &each) {
                return each.version && *each.version < outcome.version;
            });
        }
        m_possible.push_back({result.value, result.mayExpire,
                              isDone ? std::optional(outcome.version) : std::nullopt});
    }

    void check(const std::optional<Record> &record, Counts &counts, QByteArray &error)
    {
        bool hasValue = record.has_value();
        for (int node = 0; node < m_cluster.count(); ++node)
            hasValue = hasValue && record->isLive(m_cluster.wallMs(node));
        const auto explains = [&](const Write &each) {
            return hasValue ? each.value == record->value : each.value.isEmpty() || each.mayExpire;
        };
        ++counts[hasValue ? "read of a value" : "read of a deleted key"];
        if (std::ranges::none_of(m_possible, explains)) {
            error = QByteArray::number(m_cluster.nowMs()) + ": " + m_name +
                    (hasValue ? " has the old value " + record->value : QByteArray(" is lost"));
            printEnd({m_log.begin(), m_log.end()});
        }
    }

    SimCluster &m_cluster;
    QByteArray m_name;
    std::vector<Write> m_possible{{.version = Version{}}};
    QByteArrayList m_log;
    std::optional<std::size_t> m_request = {};
    bool m_isRead = false;
    bool m_isStrong = false;
    qint64 m_sentMs = 0;
};

/// In each round, one member is away or sick for long enough to be retired, and then returns. Other
/// faults strike at random, and most often when the retirement begins and when it ends.
class Run
{
public:
    Run(quint64 seed, Counts &counts)
        : m_cluster(seed, seed % 3 == 0 ? 20'000 : 2000)
        , m_nodes(seed % 2 == 0 ? 3 : 5)
        , m_counts(counts)
    {
        m_cluster.publishViews();
        m_cluster.add(m_nodes);
        for (int node = 0; node < m_nodes; ++node)
            m_cluster.setWallOffset(node, seed % 7 == 0 ? m_cluster.randomBelow(20'000) : 0);
        if (seed % 5 == 0) {
            const int real = randomNode();
            m_cluster.setStore(real, std::make_unique<RealStore>());
            m_cluster.setMemoryMax(real, 0); // Even an empty table exceeds the limit.
            useRealWire(m_cluster);
        }
        for (int i = 0; i < 60; ++i)
            m_keys.emplace_back(m_cluster, keyOf(i));
    }

    /// Returns the first error, or nothing.
    QByteArray check()
    {
        if (!m_cluster.begin(m_nodes))
            return "the cluster did not form";
        for (int round = 0; round < 3 && m_error.isEmpty() && m_cluster.violation().isEmpty();
             ++round) {
            work(15'000, 0);
            leaveAndReturn(randomNode());
            recover();
        }
        const auto isPurged = [this] {
            for (int node = 0; node < m_nodes; ++node) {
                if (m_cluster.records(node).find("junk0"))
                    return false;
            }
            return m_cluster.isConverged();
        };
        if (m_error.isEmpty() && !m_cluster.runUntil(300'000, isPurged))
            return "purging has stopped";
        m_cluster.checkStores();
        return m_error.isEmpty() ? m_cluster.violation() : m_error;
    }
    [[nodiscard]] const SimCluster &cluster() const { return m_cluster; }

private:
    int randomNode() { return m_cluster.randomBelow(m_nodes); }
    [[nodiscard]] bool isRetired() const
    {
        for (int node = 0; m_away && node < m_nodes; ++node) {
            if (m_cluster.hasRetired(node, *m_away))
                return true;
        }
        return false;
    }

    /// Sends requests for \a ms, or until \a isOver. A fault strikes every \a faultMs on average.
    void work(qint64 ms, int faultMs, const std::function<bool()> &isOver = {})
    {
        for (const qint64 endMs = m_cluster.nowMs() + ms; m_cluster.nowMs() < endMs;) {
            for (Key &each : m_keys)
                each.collect(m_counts, m_error);
            Key &key = m_keys[m_cluster.random().below(m_keys.size())];
            if (const int node = randomNode();
                key.collect(m_counts, m_error) && m_cluster.isRunning(node) && node != m_paused)
                key.sendAny(node);
            const int stepMs = m_cluster.randomBelow(faultMs > 0 && faultMs < 1000 ? 40 : 300);
            m_cluster.run(stepMs);
            if (faultMs > 0 && m_cluster.randomBelow(faultMs) < stepMs)
                strike();
            if (!m_error.isEmpty() || (isOver && isOver()))
                return;
        }
    }

    void leaveAndReturn(int node)
    {
        const int kind = m_cluster.randomBelow(8);
        if (kind >= 4) {
            m_sickness = static_cast<Sickness>(kind - 4);
            m_peer = (node + 1 + m_cluster.randomBelow(m_nodes - 1)) % m_nodes;
            if (m_sickness == Sickness::Link && m_cluster.idOf(node) < m_cluster.idOf(m_peer))
                std::swap(node, m_peer);
        }
        m_away = node;
        if (kind == 0)
            m_cluster.crash(node);
        else if (kind == 1)
            m_cluster.powerOff(node);
        else if (kind == 2)
            m_cluster.setPaused(*(m_paused = node), true);
        m_isCutOff = kind == 3;
        endFaults();
        work(5000, 0);
        m_cluster.fillWithDeletedKeys((node + 1) % m_nodes);
        work(20'000, 10'000);
        endFaults();
        work(100'000, 0, [this] { return isRetired(); });
        const bool wasRetired = isRetired();
        const char *const names[] = {"retirement for a link", "retirement for a clock",
                                     "retirement for a clock", "retirement for a disk"};
        m_counts[m_sickness ? names[kind - 4] : "retirement"] += wasRetired ? 1 : 0;
        m_counts["no retirement"] += wasRetired ? 0 : 1;
        m_hasStruck = false;
        work(m_cluster.randomBelow(1500), 500);
        if (m_sickness && m_cluster.randomBelow(3) == 0) {
            m_cluster.crash(node);
            m_cluster.start(node);
        }
        if (m_cluster.randomBelow(4) != 0) { // Otherwise it returns before anything is purged.
            endFaults();
            const qint64 purged = m_cluster.purged();
            work(m_cluster.randomBelow(80'000), 30'000);
            m_counts["purge without a member"] +=
                isRetired() && m_cluster.purged() > purged ? 1 : 0;
        }
        // While the other end of its broken link is down, the member counts as well.
        if (wasRetired && m_sickness && !(m_sickness == Sickness::Link && m_hasStruck) &&
            !isRetired() && m_error.isEmpty())
            m_error = "a member has ended its fence while it was sick";
        if (m_cluster.randomBelow(3) == 0)
            damage();
        else if (m_cluster.randomBelow(3) == 0)
            damageAllOthers();
        if (const auto sickness = std::exchange(m_sickness, {}))
            m_cluster.setSick(node, *sickness, false, m_peer);
        m_away.reset();
        m_paused.reset();
        m_isCutOff = false;
        if (m_cluster.randomBelow(2) == 0)
            endFaults();
        m_cluster.setPaused(node, false);
        isolate(m_cluster, node, false);
        if (!m_cluster.isRunning(node))
            m_cluster.start(node);
        work(m_cluster.randomBelow(8000), 600);
    }

    void strike()
    {
        const int node = randomNode();
        const int other = (node + 1 + m_cluster.randomBelow(m_nodes - 1)) % m_nodes;
        const int kind = m_cluster.randomBelow(9);
        if (kind > 5)
            return endFaults();
        if (node == m_away || !m_cluster.isRunning(node))
            return;
        const std::pair<const char *, std::function<void()>> faults[] = {
            {"cut", [&] { m_cluster.setCutBothWays(node, other, true); }},
            {"one-way cut", [&] { m_cluster.setCut(node, other, true); }},
            {"reset", [&] { m_cluster.resetLinks(node, other); }},
            {"crash", [&] { m_cluster.crash(node); }},
            {"power cut", [&] { m_cluster.powerOff(node), m_cluster.start(node); }},
            {"slow disk", [&] { m_cluster.setSyncMs(node, 400); }},
        };
        ++m_counts[faults[kind].first];
        m_hasStruck = true;
        faults[kind].second();
    }

    /// One file loses its end. That can include the fence.
    void damage()
    {
        const int node = m_away && m_cluster.randomBelow(3) == 0 ? *m_away : randomNode();
        if (m_cluster.isRunning(node))
            m_cluster.crash(node);
        const std::size_t writes = m_cluster.diskWrites(node);
        m_cluster.truncateDisk(node, writes - m_cluster.random().below(writes / 2));
        ++m_counts[node == m_away ? "damage of the retired member" : "damage of another member"];
        if (node != m_away) {
            m_cluster.start(node);
            work(m_cluster.randomBelow(2) * m_cluster.randomBelow(20'000), 0);
        }
    }

    /// A power cut tears the last write of all other members. They lose nothing, but cannot know.
    void damageAllOthers()
    {
        for (int node = 0; node < m_nodes; ++node) {
            if (node == m_away)
                continue;
            if (m_cluster.isRunning(node))
                m_cluster.crash(node);
            m_cluster.truncateDisk(node, m_cluster.diskWrites(node));
            m_cluster.start(node);
        }
        ++m_counts["damage of all other members"];
    }

    /// Ends all faults, except that of the member that is away.
    void endFaults()
    {
        for (int node = 0; node < m_nodes; ++node) {
            for (int other = 0; other < node; ++other) {
                const bool isCut = m_isCutOff || (m_sickness == Sickness::Link &&
                                                  (node == m_peer || other == m_peer));
                m_cluster.setCutBothWays(node, other, isCut && (node == m_away || other == m_away));
            }
            m_cluster.setSyncMs(node, 0);
            if (node != m_away && !m_cluster.isRunning(node))
                m_cluster.start(node);
        }
        if (m_sickness)
            m_cluster.setSick(*m_away, *m_sickness, true, m_peer);
    }

    /// All members must serve again without an operator, and have the right value of each key.
    void recover()
    {
        endFaults();
        const auto isWhole = [this] {
            for (int node = 0; node < m_nodes; ++node) {
                if (m_cluster.diskState(node).retirement.isOpen())
                    return false;
            }
            return m_cluster.isFormed();
        };
        if (!m_cluster.runUntil(90'000, isWhole) && m_error.isEmpty()) {
            m_error = "the cluster is not whole again:";
            for (int node = 0; node < m_nodes; ++node)
                m_error += " [" + m_cluster.view(node).detail + ']';
        }
        for (int pass = 0; pass < 2; ++pass) {
            m_cluster.run(5000);
            for (Key &key : m_keys) {
                if (key.collect(m_counts, m_error) && pass == 0)
                    key.sendRead(randomNode());
            }
        }
    }

    RetiringCluster m_cluster;
    int m_nodes;
    Counts &m_counts;
    std::vector<Key> m_keys;
    std::optional<int> m_away;
    std::optional<int> m_paused;
    bool m_isCutOff = false;
    std::optional<Sickness> m_sickness; ///< Of the member that is away.
    int m_peer = 0;                     ///< The other end of its broken link.
    bool m_hasStruck = false;
    QByteArray m_error;
};

} // namespace

/// Members are retired and return under random faults, on three and on five nodes. No read finds a
/// deleted or replaced value, no acknowledged write is lost, and no operator is needed.
class TestRetiringFaults : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void promisesHold()
    {
        // Simulated crashes would log errors.
        QLoggingCategory::setFilterRules(QStringLiteral("dynakv.storage.engine=false"));
        const int seeds = environmentOr("DYNAKV_SIM_SEEDS", 50);
        const int first = environmentOr("DYNAKV_SIM_FIRST", 1);
        Counts counts;
        QByteArrayList errors;
        for (int seed = first; seed < first + seeds; ++seed) {
            Run run(static_cast<quint64>(seed), counts);
            const QByteArray error = run.check();
            if (!error.isEmpty() && errors.isEmpty())
                printEnd(run.cluster().log());
            if (!error.isEmpty())
                errors += "seed " + QByteArray::number(seed) + ": " + error;
        }
        for (const auto &[what, count] : counts)
            qInfo("%d times: %s", count, what.constData());
        QVERIFY2(errors.isEmpty(), errors.join('\n').constData());
        for (const char *what :
             {"retirement", "retirement for a link", "retirement for a clock",
              "retirement for a disk", "purge without a member", "cut", "crash", "power cut",
              "damage of the retired member", "damage of another member",
              "damage of all other members", "read of a value", "read of a deleted key"})
            QVERIFY2(seeds < 20 || counts[what] > 0, what);
    }
};

QTEST_APPLESS_MAIN(TestRetiringFaults)
#include "tst_retiring_faults.moc"
