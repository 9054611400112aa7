// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/real_store.h"
#include "tests/sim/support/real_wire.h"
#include "tests/sim/support/sim_questions.h"

#include <QLoggingCategory>
#include <QTest>

#include <list>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr int kKeys = 300;
constexpr qint64 kSettleMsMax = 180'000;

using Counts = std::map<QByteArray, int>;

/// Runs one seed: members join and leave while clients write and read.
///
/// With faults, quorum reads must see every earlier quorum write. Without faults, requests have no
/// `w` and no `r`, and every read must see every earlier write. In the end, no write is lost, no
/// deleted value is back, and each key is on three members.
class Run
{
public:
    Run(quint64 seed, int nodes, bool hasFaults, Counts &counts)
        : m_cluster(seed)
        , m_nodes(nodes)
        , m_hasFaults(hasFaults)
        , m_hasRealParts(seed % 10 == 0 && nodes < 10)
        , m_hasFullDisks(hasFaults && seed % 3 == 0 && !m_hasRealParts)
        , m_counts(counts)
    {
        m_cluster.setGatherMs(seed % 2 == 0 ? 10 : 0);
    }

    /// Returns the error. Empty if there was none.
    QByteArray check()
    {
        m_cluster.setCopies(3);
        m_cluster.setPurgeDelay(random(2) == 0 ? 2000 : 300'000);
        if (m_hasRealParts)
            useRealWire(m_cluster);
        if (!(m_nodes > 6 ? m_cluster.formFromDisks(m_nodes) : m_cluster.form(m_nodes)))
            return "the cluster did not form";
        m_cluster.run(1000);
        for (int node = 0; node < m_nodes; ++node)
            m_cluster.setWallOffset(node, random(10'000));
        QByteArray wrong = runRound();
        if (wrong.isEmpty() && m_nodes <= 6) {
            m_cluster.run(80'000); // Deleted keys may be purged now.
            wrong = runRound();
        }
        m_counts["layouts"] += static_cast<int>(m_layout.step);
        m_counts["records purged"] += static_cast<int>(m_cluster.purged());
        return wrong;
    }
    [[nodiscard]] const SimCluster &cluster() const { return m_cluster; }

private:
    QByteArray runRound()
    {
        m_victim.reset();
        if (m_hasFaults)
            losePushes(random(3) * 20);
        const qint64 endMs = m_cluster.nowMs() + (m_nodes > 6 ? 15'000 : 40'000);
        if (m_nodes > 6)
            changeMembers();
        while (m_cluster.nowMs() < endMs) {
            ask(randomNode(), keyOf(random(1 + random(kKeys))), random(3) == 0);
            if (random(400) == 0)
                changeMembers();
            if (m_hasFaults && random(m_isMoving && !m_hasFullDisks ? 40 : 200) == 0)
                injectFault();
            if (m_hasFullDisks && random(300) == 0)
                fillDisks(m_cluster, m_full = {randomNode(), randomNode()});
            m_cluster.run(random(20));
            proceed();
        }
        m_cluster.setDelay({});
        fillDisks(m_cluster, m_full = {});
        heal();
        const qint64 healedMs = m_cluster.nowMs();
        if (!m_cluster.runUntil(kSettleMsMax, [this] { return proceed(), isSettled(); }))
            return "the cluster did not settle: " + whyNotSettled();
        int &longestS = m_counts["longest time to settle, s"];
        longestS = std::max(longestS, static_cast<int>((m_cluster.nowMs() - healedMs) / 1000));
        m_cluster.checkStores();
        checkRecords();
        return m_wrong + m_cluster.violation();
    }

    struct Request
    {
        QByteArray key = {};
        std::size_t number = 0;
        bool isRead = false;
        bool isChecked = false; ///< Later reads have to see this write.
        WriteResult floor = {}; ///< The newest checked write before the request began.
        qint64 beganMs = 0;
    };

    int random(int bound) { return m_cluster.randomBelow(bound); }
    int randomNode()
    {
        int node = random(m_cluster.count());
        for (int tries = 0; tries < 100 && !m_cluster.isRunning(node); ++tries)
            node = random(m_cluster.count());
        return node;
    }
    bool isSettled() { return m_lost.empty() && !m_leaving && isBalanced(m_cluster); }

    QByteArray whyNotSettled()
    {
        const ClusterView view = m_cluster.view(randomNode());
        QByteArray text = QByteArray::number(view.placement.moving) + " moving, places";
        for (const MemberView &member : view.members) {
            text += ' ' + QByteArray::number(member.places);
            if (member.state != MemberState::Alive || member.holdsMovesBack)
                text += " (" + member.address + ' ' + toText(member.state) + ')';
        }
        return text + (m_lost.empty() ? "" : ", one is not forgotten") +
               (m_leaving ? ", one is leaving" : "") +
               (m_cluster.recordsAgree() ? "" : ", records differ");
    }

    void losePushes(int percent)
    {
        m_cluster.setDelay([=, this](int, int, const Message &message) -> std::optional<int> {
            // The pushes of an anti-entropy session are not lost, because it would wait ten seconds
            // for them.
            const auto *const push = std::get_if<Push>(&message);
            if (push != nullptr && push->records.size() == 1 && !push->records[0].isCopy &&
                m_isFresh.contains(push->records[0].value) && random(100) < percent)
                return std::nullopt;
            return laneOf(message) == Lane::Query && random(10) == 0 ? random(300) : 0;
        });
    }

    void ask(int node, const QByteArray &key, bool isRead)
    {
        if (!m_hasFaults && (m_leaving == node || !isReady(m_cluster, node)))
            return;
        const WriteConcern concern = !m_hasFaults              ? kDefaultWriteConcern
                                     : isRead || random(4) > 0 ? kQuorum
                                                               : WriteConcern();
        Request request{
            key, 0, isRead, concern != WriteConcern(), m_newest[key], m_cluster.nowMs()};
        const QByteArray value = QByteArray::number(m_cluster.allWrites().size());
        if (isRead) {
            request.number = m_cluster.read(node, {key, m_hasFaults ? kQuorum : ReadConcern()});
        } else {
            m_isFresh.insert(value);
            request.number = random(5) == 0 ? m_cluster.remove(node, key, concern)
                                            : m_cluster.put(node, key, value, concern);
        }
        m_requests.push_back(request);
    }

    /// Returns whether \a request has ended.
    bool take(const Request &request)
    {
        const Version &floor = request.floor.outcome.version;
        if (request.isRead && m_cluster.readResult(request.number).isAnswered) {
            const ReadOutcome &outcome = m_cluster.readResult(request.number).outcome;
            ++m_counts[outcome.status == ReadStatus::Done ? "reads" : "reads that failed"];
            if (outcome.status == ReadStatus::Done && !mayHold(outcome.record, request.floor))
                m_wrong = "a read missed a write of " + request.key;
            return true;
        }
        if (request.isRead || !m_cluster.result(request.number).isAnswered)
            return m_cluster.nowMs() - request.beganMs > 10'000;
        const WriteResult &write = m_cluster.result(request.number);
        m_isFresh.erase(write.value);
        ++m_counts[write.outcome.status == WriteStatus::Done ? "writes" : "writes that failed"];
        if (write.outcome.status != WriteStatus::Done)
            return true;
        if (!request.isChecked) {
            m_weak.push_back(request.number);
            return true;
        }
        if (write.outcome.version < floor && request.floor.kind == RecordKind::Value)
            m_wrong = "a write lost to an earlier one: " + request.key;
        if (m_newest[request.key].outcome.version < write.outcome.version)
            m_newest[request.key] = write;
        checkHolders(m_newest[request.key]);
        if (!m_hasFaults)
            ask(randomNode(), request.key, true);
        return true;
    }

    /// Checks that each majority of the newest layout has a member that holds \a write. Random
    /// reads would seldom ask just the members that lack it.
    void checkHolders(const WriteResult &write)
    {
        if (m_layout.groups.isEmpty() || write.key.isEmpty())
            return;
        const Group &group = m_layout.groups.at(slotOf(write.key).partition);
        int lacking = 0;
        for (int node = 0; node < m_cluster.count(); ++node) {
            if (group.isVoter(m_cluster.idOf(node)) && node != m_victim)
                lacking += mayHold(m_cluster.records(node).find(write.key), write) ? 0 : 1;
        }
        if (lacking >= majorityOf(static_cast<int>(group.voters.size())))
            m_wrong = "a majority lacks the newest write of " + write.key;
    }

    /// Returns whether a key may have \a record after \a write. A delete may have been purged.
    [[nodiscard]] bool mayHold(const std::optional<Record> &record, const WriteResult &write) const
    {
        const bool isAsNew = record && errorOf(*record, write).isEmpty();
        // A truncated disk can bring an older tombstone back. A client sees no value then either.
        if (isAsNew || (record && record->kind == RecordKind::Value))
            return isAsNew;
        return write.key.isEmpty() ||
               std::ranges::any_of(m_cluster.allWrites(), [&](const WriteResult &each) {
                   const Version &version = each.outcome.version;
                   return each.kind == RecordKind::Tombstone && each.key == write.key &&
                          (version >= write.outcome.version || !each.isAnswered ||
                           each.outcome.status == WriteStatus::TooFewReplicas);
               });
    }

    void checkRecords()
    {
        std::map<QByteArray, std::optional<Record>> held;
        for (int node = 0; node < m_cluster.count(); ++node) {
            if (m_cluster.isRunning(node))
                held.insert(m_cluster.records(node).all().begin(),
                            m_cluster.records(node).all().end());
        }
        for (const auto &[key, write] : m_newest) {
            if (!mayHold(held[key], write))
                m_wrong = "the newest write of " + key + " is lost";
        }
        for (const std::size_t number : m_weak) {
            const WriteResult &write = m_cluster.result(number);
            if (m_losses == 0 && !mayHold(held[write.key], write))
                m_wrong = "a write with w=1 is lost: " + write.key;
        }
    }

    void proceed()
    {
        bool isNew = false;
        for (int node = 0; node < m_cluster.count(); ++node)
            isNew |= m_layout.merge(m_cluster.diskState(node).layout);
        if (isNew) {
            m_isMoving = std::ranges::any_of(m_layout.groups, &Group::isMoving);
            m_counts["layouts with two full disks"] += m_full.size() == 2 ? 1 : 0;
        }
        for (auto at = m_newest.begin(); isNew && at != m_newest.end(); ++at)
            checkHolders(at->second);
        for (auto at = m_requests.begin(); at != m_requests.end();)
            at = take(*at) ? m_requests.erase(at) : std::next(at);
        for (int node = 0; node < m_cluster.count(); ++node) {
            if (m_cluster.isRunning(node) && m_cluster.readiness(node) == Readiness::Left) {
                m_cluster.crash(node);
                m_gone.insert(node);
                ++m_counts["leaves"];
            }
        }
        // A node stays if it refuses to leave, or if it is restarted.
        if (m_leaving &&
            (!m_cluster.isRunning(*m_leaving) ||
             (m_cluster.operationOutcome(m_leave) &&
              m_cluster.operationOutcome(m_leave)->status == OperatorStatus::Conflict)))
            m_leaving.reset();
        if (const int asked = randomNode(); !m_lost.empty() && isReady(m_cluster, asked)) {
            const OperatorRequest request{OperatorRequest::Kind::Forget,
                                          m_cluster.idOf(*m_lost.begin())};
            if (!m_paused.contains(asked) &&
                m_cluster.operate(asked, request).status == OperatorStatus::Done)
                m_lost.clear();
        }
    }

    void changeMembers()
    {
        const int members = m_cluster.count() - static_cast<int>(m_gone.size());
        const int node = randomNode();
        if (members < m_nodes + 3 && random(2) == 0) {
            std::vector<int> all(static_cast<std::size_t>(m_cluster.count()));
            std::iota(all.begin(), all.end(), 0);
            std::erase_if(all, [this](int each) { return m_gone.contains(each); });
            const int added = m_cluster.addNode(all);
            if (m_hasRealParts)
                m_cluster.setStore(added, std::make_unique<RealStore>());
            m_cluster.start(added);
            ++m_counts["joins"];
        } else if (members > 4 && !m_leaving && m_cluster.isRunning(node)) {
            m_leaving = node;
            m_leave = m_cluster.beginOperation(node, {OperatorRequest::Kind::Leave});
        }
    }

    void injectFault()
    {
        const int node = randomNode();
        const int other = randomNode();
        const int fault = random(14);
        if (!m_cluster.isRunning(node) || fault >= 8 || node == other)
            return heal();
        if (m_isMoving)
            ++m_counts["faults during a move"];
        if (fault == 0) {
            m_cluster.crash(node);
        } else if (fault == 1) {
            m_cluster.powerOff(node);
        } else if (fault == 2) {
            m_cluster.setPaused(node, true);
            m_paused.insert(node);
        } else if (fault == 3) {
            isolate(m_cluster, node);
        } else if (fault == 4) {
            m_cluster.setCutBothWays(node, other, true);
        } else if (fault == 5) {
            m_cluster.resetLinks(node, other);
        } else if (!m_victim && isReady(m_cluster, node) &&
                   m_cluster.diskState(node).layout.step > 0) {
            loseDisk(node, fault == 6);
        }
        proceed();
    }

    /// Three copies survive the loss of one.
    void loseDisk(int node, bool isWhole)
    {
        ++m_losses;
        m_victim = node;
        m_cluster.crash(node);
        if (isWhole) {
            m_gone.insert(node);
            m_lost.insert(node);
        }
        const std::size_t writes = m_cluster.diskWrites(node);
        m_cluster.truncateDisk(node, writes - m_cluster.random().below(writes / 2));
        m_counts["losses beside a full disk"] += m_full.empty() ? 0 : 1;
        ++m_counts[isWhole ? "lost disks" : "truncated disks"];
    }

    void heal()
    {
        m_cluster.healAll();
        m_paused.clear();
        for (int node = 0; node < m_cluster.count(); ++node) {
            m_cluster.setPaused(node, false);
            if (!m_cluster.isRunning(node) && !m_gone.contains(node))
                m_cluster.start(node);
        }
    }

    SimCluster m_cluster;
    int m_nodes;
    bool m_hasFaults;
    bool m_hasRealParts; ///< The daemon's frames, and its file for nodes that join.
    bool m_hasFullDisks;
    Counts &m_counts;
    Layout m_layout; ///< The newest one on any disk.
    std::list<Request> m_requests;
    std::map<QByteArray, WriteResult> m_newest;
    std::vector<std::size_t> m_weak; ///< Writes with w=1.
    std::set<QByteArray> m_isFresh;  ///< Values whose writes are under way.
    std::set<int> m_gone;
    std::set<int> m_lost; ///< Gone, but not forgotten yet.
    std::set<int> m_paused;
    std::set<int> m_full;
    std::optional<int> m_leaving;
    std::size_t m_leave = 0;
    int m_losses = 0;
    std::optional<int> m_victim; ///< The node that has lost data in this round.
    bool m_isMoving = false;
    QByteArray m_wrong;
};

} // namespace

/// Partitions move under load, with and without faults.
class TestMoves : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase()
    {
        // Simulated crashes would log errors.
        QLoggingCategory::setFilterRules(QStringLiteral("dynakv.storage.engine=false"));
    }

    void everyReadSeesEveryDefaultWrite()
    {
        // Each of these seeds takes long, and without faults they differ little.
        runSeeds((environmentOr("DYNAKV_SIM_SEEDS", 20) + 3) / 4, 0, false);
        const int failed = m_counts["reads that failed"] + m_counts["writes that failed"];
        QVERIFY(failed * 10'000 < m_counts["reads"] + m_counts["writes"]);
    }

    void faultsDuringMovesLoseNothing()
    {
        runSeeds(environmentOr("DYNAKV_SIM_SEEDS", 20), 0, true);
        QVERIFY(m_counts["faults during a move"] > 0 && m_counts["lost disks"] > 0);
        QVERIFY(m_counts["layouts with two full disks"] > 0);
    }

    void largeClusterLosesNothing()
    {
        runSeeds(environmentOr("DYNAKV_SIM_LARGE_SEEDS", 1), environmentOr("DYNAKV_SIM_NODES", 30),
                 true);
    }

private:
    /// \a nodes 0: from three to six.
    void runSeeds(int seeds, int nodes, bool hasFaults)
    {
        m_counts.clear();
        const int first = environmentOr("DYNAKV_SIM_FIRST", 1);
        for (int seed = first; seed < first + seeds; ++seed) {
            Run run(static_cast<quint64>(seed), nodes != 0 ? nodes : 3 + seed % 4, hasFaults,
                    m_counts);
            const QByteArray wrong = run.check();
            if (!wrong.isEmpty())
                printEnd(run.cluster().log());
            QVERIFY2(wrong.isEmpty(), (wrong + ", seed " + QByteArray::number(seed)).constData());
        }
        for (const auto &[what, count] : m_counts)
            qInfo("%s: %d", what.constData(), count);
        QVERIFY(m_counts["layouts"] > seeds && m_counts["reads"] > 100 * seeds);
    }

    Counts m_counts;
};

QTEST_APPLESS_MAIN(TestMoves)
#include "tst_moves.moc"
