// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/network_cluster.h"
#include "tests/support/own_namespaces.h"

#include <QCoreApplication>
#include <QElapsedTimer>
#include <QJsonObject>
#include <QRandomGenerator>
#include <QTest>

#include <algorithm>
#include <array>
#include <map>
#include <numeric>
#include <optional>

using namespace dynakv;
using test::HttpResult;
using test::NetworkCluster;

namespace {

constexpr int kMachines = 5;
constexpr std::size_t kClients = 10;
constexpr int kWritesPerKey = 3;
constexpr int kRequestTimeoutMs = 2000;

enum class Outcome { Acknowledged, Refused, Unknown };

/// Returns what happened to a write: Refused if the node says that nothing was changed, unknown
/// without an answer.
Outcome outcomeOf(const HttpResult &answer)
{
    if (answer.status == 200)
        return Outcome::Acknowledged;
    const bool isUnknown = answer.status == 0 || answer.body.contains("\"outcome\":\"unknown\"");
    return isUnknown ? Outcome::Unknown : Outcome::Refused;
}

/// A client that writes each key several times in a row through random nodes. It waits for each
/// answer.
class Client
{
public:
    Client(int number, NetworkCluster &cluster, QRandomGenerator &random)
        : m_number(number)
        , m_cluster(cluster)
        , m_random(random)
    {
    }

    /// Starts the next write if the last one has ended.
    void step()
    {
        if (m_request) {
            if (!m_request->isOver() && !m_since.hasExpired(kRequestTimeoutMs))
                return;
            m_keys[m_key].push_back(outcomeOf(m_request->finish(0)));
            m_request.reset();
        }
        if (m_keys[m_key].size() == kWritesPerKey)
            ++m_key;
        const int machine = m_random.bounded(kMachines);
        const test::LocalNetwork::OnMachine at(m_cluster.network(), machine);
        m_request.emplace(m_cluster.node(machine).rest().begin(
            "PUT", "/key/" + nameOf(m_key) + "?w=quorum&timeout=1500",
            "{\"value\":" + QByteArray::number(m_keys[m_key].size()) + '}'));
        m_since.start();
    }
    void finish()
    {
        if (m_request)
            m_keys[m_key].push_back(outcomeOf(m_request->finish(kRequestTimeoutMs)));
        m_request.reset();
    }

    /// Returns the first key with a wrong value: one whose write was refused, or that is older than
    /// an acknowledged write.
    [[nodiscard]] QByteArray firstLost() const
    {
        for (const auto &[key, outcomes] : m_keys) {
            // A list could come from a member that has not got the write yet.
            const HttpResult answer = m_cluster.ask(0, "GET", "/key/" + nameOf(key) + "?r=quorum");
            if (answer.status != 200 && answer.status != 404)
                return nameOf(key) + " cannot be read: " + answer.body;
            const int value = answer.object().value(QLatin1String("value")).toInt(-1);
            const auto last = std::find(outcomes.rbegin(), outcomes.rend(), Outcome::Acknowledged);
            const int lastAcknowledged = static_cast<int>(outcomes.rend() - last) - 1;
            const bool isAllowed =
                value == lastAcknowledged ||
                (value >= 0 && outcomes.at(static_cast<std::size_t>(value)) == Outcome::Unknown);
            if (isAllowed)
                continue;
            QByteArray text = nameOf(key) + " holds " + QByteArray::number(value) + " after";
            for (const Outcome outcome : outcomes) {
                text += outcome == Outcome::Acknowledged ? " acknowledged"
                        : outcome == Outcome::Refused    ? " refused"
                                                         : " unknown";
            }
            return text;
        }
        return {};
    }
    [[nodiscard]] int keys() const { return m_key + 1; }
    [[nodiscard]] int count(Outcome outcome) const
    {
        return std::accumulate(m_keys.begin(), m_keys.end(), 0, [&](int sum, const auto &each) {
            return sum +
                   static_cast<int>(std::count(each.second.begin(), each.second.end(), outcome));
        });
    }

private:
    [[nodiscard]] QByteArray nameOf(int key) const
    {
        return "c" + QByteArray::number(m_number) + '-' + QByteArray::number(key);
    }

    int m_number;
    NetworkCluster &m_cluster;
    QRandomGenerator &m_random;
    int m_key = 0;
    std::map<int, std::vector<Outcome>> m_keys;
    std::optional<test::Response> m_request;
    QElapsedTimer m_since;
};

} // namespace

/// Tests that a client's last acknowledged write to a key is never lost, while real nodes are
/// killed, paused and disconnected. DYNAKV_KEYS sets the number of keys.
class TestWriteSessions : public QObject
{
    Q_OBJECT
public:
    explicit TestWriteSessions(QString setupError)
        : m_setupError(std::move(setupError))
    {
    }

private Q_SLOTS:
    void initTestCase();
    void lastAcknowledgedWriteStays();

private:
    enum class State { Working, Dead, Paused, CutOff };

    void causeFault();
    void repair(int machine);

    QString m_setupError;
    QRandomGenerator m_random;
    std::unique_ptr<NetworkCluster> m_cluster;
    std::array<State, kMachines> m_states = {};
    std::map<State, int> m_faults;
};

void TestWriteSessions::initTestCase()
{
    if (m_setupError.isEmpty())
        m_setupError = test::LocalNetwork(1).failure();
    if (!m_setupError.isEmpty())
        QSKIP(qPrintable(QStringLiteral("this system cannot create a network of namespaces: ") +
                         m_setupError));
}

/// Kills, pauses or disconnects a random machine, or repairs it. At most two of five are broken at
/// a time, so that a majority remains.
void TestWriteSessions::causeFault()
{
    const int machine = m_random.bounded(kMachines);
    State &state = m_states.at(static_cast<std::size_t>(machine));
    if (state != State::Working)
        return repair(machine);
    if (std::count(m_states.begin(), m_states.end(), State::Working) <= 3)
        return;
    switch (m_random.bounded(3)) {
    case 0:
        m_cluster->node(machine).killHard();
        state = State::Dead;
        break;
    case 1:
        m_cluster->node(machine).pause();
        state = State::Paused;
        break;
    default:
        m_cluster->network().unplug(machine);
        state = State::CutOff;
        break;
    }
    ++m_faults[state];
}

void TestWriteSessions::repair(int machine)
{
    State &state = m_states.at(static_cast<std::size_t>(machine));
    if (state == State::Dead) {
        const test::LocalNetwork::OnMachine at(m_cluster->network(), machine);
        QVERIFY(m_cluster->node(machine).launch(
            {NetworkCluster::addressOf((machine + 1) % kMachines)}));
    } else if (state == State::Paused) {
        m_cluster->node(machine).resume();
    } else if (state == State::CutOff) {
        m_cluster->network().plug(machine);
    }
    state = State::Working;
}

void TestWriteSessions::lastAcknowledgedWriteStays()
{
    const int wanted = std::max(qEnvironmentVariableIntValue("DYNAKV_KEYS"), 2000);
    const quint32 seed = QRandomGenerator::system()->generate();
    qInfo("seed %u", seed);
    m_random.seed(seed);
    m_cluster = std::make_unique<NetworkCluster>(kMachines);
    QVERIFY2(m_cluster->network().failure().isEmpty(), qPrintable(m_cluster->network().failure()));
    QVERIFY(m_cluster->start(kMachines));
    std::vector<Client> clients;
    for (std::size_t i = 0; i < kClients; ++i)
        clients.emplace_back(static_cast<int>(i), *m_cluster, m_random);
    const auto keys = [&clients] {
        return std::accumulate(clients.begin(), clients.end(), 0,
                               [](int sum, const Client &each) { return sum + each.keys(); });
    };
    QElapsedTimer sinceStrike;
    sinceStrike.start();
    int pauseMs = 1000;
    while (keys() < wanted && !QTest::currentTestFailed()) {
        for (Client &client : clients)
            client.step();
        if (sinceStrike.hasExpired(pauseMs)) {
            causeFault();
            pauseMs = m_random.bounded(200, 2500);
            sinceStrike.restart();
        }
    }
    for (Client &client : clients)
        client.finish();
    std::vector<int> all(kMachines);
    std::iota(all.begin(), all.end(), 0);
    for (const int machine : all)
        repair(machine);
    QVERIFY(m_cluster->waitForMembers(all, all, 60'000));
    QVERIFY(m_cluster->waitForLinks(all, 60'000));
    QVERIFY(m_cluster->waitForEqual(all, 60'000));
    std::map<Outcome, int> counts;
    for (const Client &client : clients) {
        const QByteArray lost = client.firstLost();
        QVERIFY2(lost.isEmpty(), lost.constData());
        for (const Outcome each : {Outcome::Acknowledged, Outcome::Refused, Outcome::Unknown})
            counts[each] += client.count(each);
    }
    qInfo("%d keys; %d writes acknowledged, %d refused, %d unknown; %d kills, %d pauses, %d cuts",
          keys(), counts[Outcome::Acknowledged], counts[Outcome::Refused], counts[Outcome::Unknown],
          m_faults[State::Dead], m_faults[State::Paused], m_faults[State::CutOff]);
    QVERIFY(counts[Outcome::Acknowledged] > wanted);
}

int main(int argc, char **argv)
{
    const QString setupError = test::isolateNetwork();
    const QCoreApplication app(argc, argv);
    TestWriteSessions test(setupError);
    return QTest::qExec(&test, argc, argv);
}

#include "tst_write_sessions.moc"
