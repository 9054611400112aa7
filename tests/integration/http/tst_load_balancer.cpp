// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/integration/http/front_proxy.h"
#include "tests/support/file_bytes.h"
#include "tests/support/network_cluster.h"
#include "tests/support/own_namespaces.h"

#include <QTest>

#include <optional>

using namespace dynakv;
using test::ExitResult;
using test::FrontProxy;
using test::LocalNetwork;
using test::waitUntil;

namespace {

constexpr int kBalancedNodes = 3;

} // namespace

/// Tests clients that reach three nodes only through a round-robin load balancer without health
/// checks. The first node is cut off from the others, and lacks all keys.
class TestLoadBalancer : public QObject
{
    Q_OBJECT
public:
    explicit TestLoadBalancer(QString setupError)
        : m_setupError(std::move(setupError))
    {
    }

private Q_SLOTS:
    void initTestCase_data();
    void initTestCase();
    void init();
    void cleanup();
    void exportHasAllKeys();
    void listHasAllKeysOrFails();
    void importReachesTheMajorityOrFails();
    void deletionFindsAllKeysOrFails();
    void backupHasAllKeys();
    void jobIsFollowedToItsEnd();
    void lockIsTaken();
    void quorumRequestsFindTheMajority();
    void longTimeoutIsNotSpentOnDeadAddress();

private:
    [[nodiscard]] base::Endpoint address() const { return {"127.0.0.1", m_balancer->port()}; }
    bool put(const QByteArray &key);
    /// Runs `dynakv` so that its first connection leads to the node \a first.
    ExitResult run(const QByteArray &line, int first = 0);
    [[nodiscard]] QStringList argumentsOf(const QByteArray &line) const;
    bool turnTo(int node);

    const QString m_setupError;
    QTemporaryDir m_directory;
    std::optional<test::NetworkCluster> m_cluster;
    std::optional<FrontProxy> m_balancer;
    std::vector<base::Endpoint> m_backends;
    QList<QJsonValue> m_ids;
};

bool TestLoadBalancer::put(const QByteArray &key)
{
    return waitUntil(
        [&] {
            return m_cluster->ask(1, "PUT", "/key/" + key + "?w=2", R"({"value":1})").status == 200;
        },
        30'000);
}

QStringList TestLoadBalancer::argumentsOf(const QByteArray &line) const
{
    return QProcess::splitCommand(QString::fromUtf8("--node " + address().toString() + ' ' + line));
}

/// Sends requests until \a node is the next choice of the balancer.
bool TestLoadBalancer::turnTo(int node)
{
    const QJsonValue before = m_ids[(node + kBalancedNodes - 1) % kBalancedNodes];
    return waitUntil(
        [&] {
            return test::RestProbe(address()).get("/v1/cluster").object().value(u"node_id") ==
                   before;
        },
        30'000);
}

ExitResult TestLoadBalancer::run(const QByteArray &line, int first)
{
    const LocalNetwork::OnMachine client(m_cluster->network(), kBalancedNodes);
    return turnTo(first) ? test::runClient(argumentsOf(line), m_directory.path(), {}, 60'000)
                         : ExitResult{};
}

void TestLoadBalancer::initTestCase_data()
{
    QTest::addColumn<bool>("isPerRequest");
    QTest::newRow("each request") << true;
    QTest::newRow("each connection") << false;
}

void TestLoadBalancer::initTestCase()
{
    const QString error = m_setupError.isEmpty() ? LocalNetwork(1).failure() : m_setupError;
    if (!error.isEmpty() || !FrontProxy::isInstalled(FrontProxy::Kind::Haproxy))
        QSKIP(qPrintable(QStringLiteral("needs HAProxy and network namespaces. ") + error));
    LocalNetwork &network = m_cluster.emplace(kBalancedNodes + 1).network();
    // The members name their first address. The client's machine reaches only their second one.
    for (int node = 0; node < kBalancedNodes; ++node) {
        m_backends.push_back({"10.90.0." + QByteArray::number(node + 1), 6660});
        network.setAddresses(node, {QString::fromUtf8(LocalNetwork::hostOf(node) + "/24"),
                                    QString::fromUtf8(m_backends.back().host + "/24")});
    }
    network.setAddresses(kBalancedNodes, {QStringLiteral("10.90.0.100/24")});
    QVERIFY(m_cluster->start(kBalancedNodes));
    network.blockFromTo(0, 1);
    network.blockFromTo(0, 2);
    QCOMPARE(network.failure(), QString());
    for (int node = 0; node < kBalancedNodes; ++node) {
        const auto status = [&] { return m_cluster->ask(node, "GET", "/v1/cluster"); };
        QVERIFY(waitUntil(
            [&] { return status().body.count(R"("state":"down")") == (node == 0 ? 2 : 1); },
            60'000));
        m_ids += status().object().value(u"node_id");
    }
    QVERIFY(put("after-the-cut"));
}

void TestLoadBalancer::init()
{
    QFETCH_GLOBAL(const bool, isPerRequest);
    const LocalNetwork::OnMachine client(m_cluster->network(), kBalancedNodes);
    const auto kind =
        isPerRequest ? FrontProxy::Kind::RequestBalancer : FrontProxy::Kind::ConnectionBalancer;
    QVERIFY(m_balancer.emplace(kind, m_backends).start());
}

void TestLoadBalancer::cleanup()
{
    m_balancer.reset();
}

void TestLoadBalancer::exportHasAllKeys()
{
    for (int first = 0; first < kBalancedNodes; ++first) {
        const ExitResult result = run("export", first);
        QVERIFY2(result.out.contains("after-the-cut"), result.err.constData());
    }
}

void TestLoadBalancer::listHasAllKeysOrFails()
{
    for (int first = 0; first < kBalancedNodes; ++first) {
        const ExitResult balanced = run("list after", first);
        QVERIFY(balanced.out == "after-the-cut\n" || (first == 0 && balanced.code == 4));
    }
    const LocalNetwork::OnMachine cutOff(m_cluster->network(), 0);
    QVERIFY(test::runClient({QStringLiteral("list")}, m_directory.path()).err.contains("stale"));
}

void TestLoadBalancer::importReachesTheMajorityOrFails()
{
    for (int first = 0; first < kBalancedNodes; ++first) {
        QVERIFY(test::writeFile(m_directory.filePath(QStringLiteral("lines")),
                                R"({"key":"i","value":1})"));
        const ExitResult result = run("import lines --overwrite", first);
        QVERIFY2(result.code == 0 || result.err.contains("--without-majority"),
                 result.err.constData());
        QCOMPARE(m_cluster->ask(1, "GET", "/key/i").status, result.code == 0 ? 200 : 404);
        QCOMPARE(m_cluster->ask(1, "DELETE", "/key/i?w=2&timeout=30000").status, 200);
    }
}

void TestLoadBalancer::deletionFindsAllKeysOrFails()
{
    int done = 0;
    for (int first = 0; first < kBalancedNodes; ++first) {
        QVERIFY(put("old/a"));
        const ExitResult result = run("delete --prefix old/ --yes", first);
        QVERIFY2(result.out == "deleted 1 key\n" || result.code == 5, result.err.constData());
        done += result.code == 0 ? 1 : 0;
    }
    QCOMPARE_GT(done, 0);
}

void TestLoadBalancer::backupHasAllKeys()
{
    for (int first = 0; first < kBalancedNodes; ++first) {
        const ExitResult result = run("backup -", first);
        QVERIFY2(result.code == 0 && result.out.contains("after-the-cut"), result.err.constData());
    }
}

void TestLoadBalancer::jobIsFollowedToItsEnd()
{
    const ExitResult result = run("compact", 1);
    QVERIFY2(result.code == 0 && result.err.contains(LocalNetwork::hostOf(1)),
             result.err.constData());
}

void TestLoadBalancer::lockIsTaken()
{
    const ExitResult result = run("lock name -- true");
    QVERIFY2(result.code == 0, result.err.constData());
}

void TestLoadBalancer::quorumRequestsFindTheMajority()
{
    for (const char *line : {"put k 1 --write-replicas quorum", "get k --read-replicas quorum"}) {
        const ExitResult result = run(line);
        QVERIFY2(result.code == 0, result.err.constData());
    }
}

void TestLoadBalancer::longTimeoutIsNotSpentOnDeadAddress()
{
    const LocalNetwork::OnMachine cutOff(m_cluster->network(), 0);
    const QByteArray line = "put k 1 --timeout 1m --node " + LocalNetwork::hostOf(1) + ",127.0.0.1";
    const ExitResult result = test::runClient(QProcess::splitCommand(QString::fromUtf8(line)),
                                              m_directory.path(), {}, 50'000);
    QVERIFY2(result.code == 0, result.err.constData());
}

int main(int argc, char **argv)
{
    const QString setupError = test::isolateNetwork();
    const QCoreApplication app(argc, argv);
    TestLoadBalancer test(setupError);
    return QTest::qExec(&test, argc, argv);
}

#include "tst_load_balancer.moc"
