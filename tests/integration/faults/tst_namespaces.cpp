// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/network_cluster.h"
#include "tests/support/own_namespaces.h"

#include <QCoreApplication>
#include <QDir>
#include <QElapsedTimer>
#include <QJsonArray>
#include <QJsonDocument>
#include <QTest>

#include <algorithm>

using namespace dynakv;
using test::HttpResult;
using test::NetworkCluster;

namespace {

constexpr int kMachines = 5;
const std::vector<int> kAll{0, 1, 2, 3, 4};

QByteArray keyOf(const char *prefix, int number)
{
    return prefix + QByteArray::number(number);
}

/// The expected content: for each key the acknowledged write with the greatest version.
class Expected
{
public:
    explicit Expected(NetworkCluster &cluster)
        : m_cluster(cluster)
    {
    }

    /// Writes a value through \a machine. Returns whether the write was acknowledged.
    bool put(int machine, const QByteArray &key, const QByteArray &text,
             const QByteArray &options = {})
    {
        return take(m_cluster.ask(machine, "PUT", "/key/" + key + options,
                                  R"({"value":")" + text + R"("})"),
                    key, text);
    }
    bool remove(int machine, const QByteArray &key, const QByteArray &options = {})
    {
        return take(m_cluster.ask(machine, "DELETE", "/key/" + key + options), key, {});
    }
    /// Returns the content in the same format as NetworkCluster::contentOf().
    [[nodiscard]] QByteArray content() const
    {
        QJsonArray content;
        for (auto it = m_winners.begin(); it != m_winners.end(); ++it) {
            if (!it->text.isEmpty())
                content.append(QJsonArray{QString::fromLatin1(it.key()),
                                          QString::fromLatin1(it->version),
                                          QString::fromLatin1(it->text)});
        }
        return QJsonDocument(content).toJson(QJsonDocument::Compact);
    }

private:
    struct Winner
    {
        QByteArray version;
        QByteArray text; ///< Empty if the key was deleted.
    };

    bool take(const HttpResult &answer, const QByteArray &key, const QByteArray &text)
    {
        if (answer.status != 200)
            return false;
        const Winner written{answer.object()[QLatin1String("version")].toString().toLatin1(), text};
        Winner &winner = m_winners[key];
        if (written.version > winner.version)
            winner = written;
        return true;
    }

    NetworkCluster &m_cluster;
    QMap<QByteArray, Winner> m_winners;
};

} // namespace

/// Tests network faults and machine failures with five nodes, each on its own simulated machine.
class TestNamespaces : public QObject
{
    Q_OBJECT

public:
    explicit TestNamespaces(QString setupError)
        : m_setupError(std::move(setupError))
    {
    }

private Q_SLOTS:
    void initTestCase();
    void init();
    void cleanup() { m_cluster.reset(); }
    void wildcardListenersLearnTheirAddresses();
    void unpluggedNodeIsDownEverywhereAndReturns();
    void partitionedClusterConverges();
    void disconnectedPairStaysInCluster();
    void largeValuesPassTunnelWithWrongMtu();
    void lineThatLosesLargePacketsIsReported();
    void emptyDirectoryJoinsAsNewNode();
    void copiedDirectoryIsRefused_data();
    void copiedDirectoryIsRefused();

private:
    test::LocalNetwork &network() { return m_cluster->network(); }
    /// Waits until the other nodes no longer list \a gone. Meanwhile they must still list each
    /// other.
    void waitUntilOthersMiss(int gone);
    [[nodiscard]] bool othersListEachOther(int gone);
    /// Returns how many of 20 large conditional writes through machine 0 succeed.
    int createLargeValues();

    QString m_setupError;
    std::unique_ptr<NetworkCluster> m_cluster;
};

void TestNamespaces::initTestCase()
{
    if (m_setupError.isEmpty())
        m_setupError = test::LocalNetwork(1).failure();
    if (!m_setupError.isEmpty())
        QSKIP(qPrintable(QStringLiteral("this system cannot create a network of namespaces: ") +
                         m_setupError));
}

void TestNamespaces::init()
{
    m_cluster = std::make_unique<NetworkCluster>(kMachines + 1, true);
    QVERIFY2(network().failure().isEmpty(), qPrintable(network().failure()));
    QVERIFY(m_cluster->start(kMachines));
}

bool TestNamespaces::othersListEachOther(int gone)
{
    return std::all_of(kAll.begin(), kAll.end(), [&](int asked) {
        if (asked == gone)
            return true;
        const HttpResult answer = m_cluster->ask(asked, "GET", "/membership");
        return std::all_of(kAll.begin(), kAll.end(), [&](int member) {
            return member == gone || answer.body.contains(NetworkCluster::addressOf(member));
        });
    });
}

void TestNamespaces::waitUntilOthersMiss(int gone)
{
    std::vector<int> others = kAll;
    others.erase(others.begin() + gone);
    bool isNobodyElseMissed = true;
    QElapsedTimer elapsed;
    elapsed.start();
    const bool isMissed = test::waitUntil(
        [&] {
            isNobodyElseMissed = isNobodyElseMissed && othersListEachOther(gone);
            return m_cluster->waitForMembers(others, others, 0);
        },
        30'000);
    QVERIFY(isMissed);
    QVERIFY(isNobodyElseMissed);
    qInfo("missed by all others after %lld ms", static_cast<long long>(elapsed.elapsed()));
}

void TestNamespaces::wildcardListenersLearnTheirAddresses()
{
    QList<QByteArray> expected;
    for (const int machine : kAll)
        expected.push_back(NetworkCluster::addressOf(machine) + " alive");
    const auto isKnown = [&](int machine) {
        QList<QByteArray> states = m_cluster->statesAt(machine);
        std::sort(states.begin(), states.end());
        return states == expected;
    };
    for (const int machine : kAll)
        QVERIFY(test::waitUntil([&] { return isKnown(machine); }, 30'000));
    // The first node learned its address from the others. It must remember it after a restart.
    m_cluster->node(0).killHard();
    QVERIFY(m_cluster->startNode(0));
    QVERIFY(m_cluster->waitForMembers(kAll, kAll));
    for (const int machine : kAll)
        QVERIFY(test::waitUntil([&] { return isKnown(machine); }, 30'000));
}

void TestNamespaces::unpluggedNodeIsDownEverywhereAndReturns()
{
    constexpr int gone = 3;
    Expected expected(*m_cluster);
    for (int i = 0; i < 20; ++i)
        QVERIFY(expected.put(i % kMachines, keyOf("before", i), "before", "?w=all"));
    network().unplug(gone);
    waitUntilOthersMiss(gone);
    if (QTest::currentTestFailed())
        return;
    for (const int machine : {0, 1, 2, 4})
        QVERIFY(m_cluster->statesAt(machine).contains(NetworkCluster::addressOf(gone) + " down"));
    for (int i = 0; i < 10; ++i) {
        QVERIFY(expected.remove(i % 3, keyOf("before", i), "?w=quorum"));
        QVERIFY(expected.put(i % 3, keyOf("meanwhile", i), "new", "?w=quorum"));
    }
    QElapsedTimer elapsed;
    elapsed.start();
    network().plug(gone);
    QVERIFY(m_cluster->waitForMembers(kAll, kAll));
    QVERIFY(m_cluster->waitForEqual(kAll));
    QCOMPARE(m_cluster->contentOf(gone), expected.content());
    qInfo("back and equal after %lld ms", static_cast<long long>(elapsed.elapsed()));
}

void TestNamespaces::partitionedClusterConverges()
{
    constexpr int kEach = 20;
    const std::vector<int> majority{0, 1, 2};
    const std::vector<int> minority{3, 4};
    Expected expected(*m_cluster);
    for (int i = 0; i < kEach; ++i) {
        for (const char *prefix : {"removed", "removedFew", "both", "again", "removedBoth"})
            QVERIFY(expected.put(i % kMachines, keyOf(prefix, i), "before", "?w=all"));
    }
    network().split(minority);
    QVERIFY(m_cluster->waitForMembers(majority, majority));
    QVERIFY(m_cluster->waitForMembers(minority, minority));
    for (int i = 0; i < kEach; ++i) {
        const int many = i % 3;
        QVERIFY(expected.put(many, keyOf("many", i), "many", "?w=quorum"));
        QVERIFY(expected.remove(many, keyOf("removed", i), "?w=quorum"));
        QVERIFY(expected.put(many, keyOf("both", i), "many", "?w=quorum"));
        QVERIFY(expected.remove(many, keyOf("again", i), "?w=quorum"));
    }
    for (int i = 0; i < kEach; ++i) {
        const int few = 3 + i % 2;
        QVERIFY(expected.put(few, keyOf("few", i), "few"));
        QVERIFY(expected.remove(few, keyOf("removedFew", i)));
        QVERIFY(expected.put(few, keyOf("both", i), "few"));
        QVERIFY(expected.put(few, keyOf("again", i), "few"));
        QVERIFY(expected.put(few, keyOf("removedBoth", i), "few"));
    }
    for (int i = 0; i < kEach; ++i)
        QVERIFY(expected.remove(i % 3, keyOf("removedBoth", i), "?w=quorum"));
    const HttpResult refused = m_cluster->ask(3, "DELETE", "/key/never-there?w=quorum&timeout=300");
    QCOMPARE(refused.status, 503);
    QVERIFY2(refused.body.contains("nothing was changed"), refused.body.constData());

    QElapsedTimer elapsed;
    elapsed.start();
    network().join(minority);
    QVERIFY(m_cluster->waitForLinks(kAll));
    QVERIFY(m_cluster->waitForEqual(kAll));
    qInfo("equal %lld ms after the heal", static_cast<long long>(elapsed.elapsed()));
    for (const int machine : kAll)
        QCOMPARE(m_cluster->contentOf(machine), expected.content());
    QVERIFY(m_cluster->waitForMembers(kAll, kAll));
    QVERIFY(m_cluster->waitForLinks(kAll));
}

/// The other members are connected to both nodes and forward the writes between them.
void TestNamespaces::disconnectedPairStaysInCluster()
{
    Expected expected(*m_cluster);
    network().blockFromTo(0, 1);
    QVERIFY2(network().failure().isEmpty(), qPrintable(network().failure()));
    QCOMPARE(m_cluster->ask(0, "DELETE", "/key/never-there?w=all&timeout=500").status, 503);
    QCOMPARE(m_cluster->ask(1, "DELETE", "/key/never-there?w=all&timeout=500").status, 503);
    QVERIFY(expected.put(0, "from0", "0"));
    QVERIFY(expected.put(1, "from1", "1"));
    bool isComplete = true;
    // The pair has no leases and reads through other members, so only its metrics show its copies.
    const auto storesBoth = [this](int machine) {
        return m_cluster->ask(machine, "GET", "/metrics").body.contains("\ndynakv_store_keys 2\n");
    };
    const bool isEqual = test::waitUntil(
        [&] {
            isComplete = isComplete && othersListEachOther(-1);
            return std::ranges::all_of(kAll, storesBoth);
        },
        30'000);
    QVERIFY(isComplete);
    QVERIFY(isEqual);
    QCOMPARE(m_cluster->contentOf(0), expected.content());
    QCOMPARE(m_cluster->contentOf(1), expected.content());

    // Conditional writes go through another member, and every node says what is wrong.
    for (int i = 0; i < 20; ++i) {
        const test::LocalNetwork::OnMachine at(network(), i % 2);
        const HttpResult created =
            m_cluster->node(i % 2)
                .rest()
                .begin("PUT", "/key/" + keyOf("new", i), R"({"value":1})", "If-None-Match: *\r\n")
                .finish();
        QVERIFY2(created.status == 200, created.body.constData());
    }
    const auto showsProblem = [this](int machine) {
        return m_cluster->ask(machine, "GET", "/v1/cluster").body.contains("connection_broken");
    };
    QVERIFY(test::waitUntil([&] { return std::ranges::all_of(kAll, showsProblem); }, 10'000));
    QCOMPARE(m_cluster->ask(0, "GET", "/readyz").status, 200);
    network().unblockFromTo(0, 1);
    QVERIFY(m_cluster->waitForLinks(kAll, 20'000));
    QVERIFY(test::waitUntil([&] { return std::ranges::none_of(kAll, showsProblem); }, 10'000));
}

int TestNamespaces::createLargeValues()
{
    const QByteArray body = R"({"value":")" + QByteArray(20'000, 'v') + R"("})";
    const test::LocalNetwork::OnMachine at(network(), 0);
    int created = 0;
    for (int i = 0; i < 20; ++i) {
        const HttpResult answer =
            m_cluster->node(0)
                .rest()
                .begin("PUT", "/key/" + keyOf("large", i), body, "If-None-Match: *\r\n")
                .finish();
        created += answer.status == 200 ? 1 : 0;
    }
    return created;
}

void TestNamespaces::largeValuesPassTunnelWithWrongMtu()
{
    network().setMtu(1, 1280);
    QVERIFY2(network().failure().isEmpty(), qPrintable(network().failure()));
    QCOMPARE(createLargeValues(), 20);
    QVERIFY(m_cluster->waitForEqual(kAll));
}

void TestNamespaces::lineThatLosesLargePacketsIsReported()
{
    network().setMtu(1, 1000);
    QVERIFY2(network().failure().isEmpty(), qPrintable(network().failure()));
    // Large values break the old links. New links fail without any write.
    Expected expected(*m_cluster);
    for (const int machine : kAll)
        expected.put(machine, keyOf("from", machine), QByteArray(5000, 'v'));
    const auto namesMtu = [this] {
        const QByteArray status = m_cluster->ask(0, "GET", "/v1/cluster").body;
        return status.contains("has been down") && status.contains("MTU");
    };
    QVERIFY(test::waitUntil(namesMtu, 60'000));
    QCOMPARE(createLargeValues(), 20);
    network().setMtu(1, 1500);
    QVERIFY(m_cluster->waitForLinks(kAll));
    QVERIFY(m_cluster->waitForEqual(kAll));
}

void TestNamespaces::emptyDirectoryJoinsAsNewNode()
{
    constexpr int emptied = 4;
    Expected expected(*m_cluster);
    for (int i = 0; i < 50; ++i)
        QVERIFY(expected.put(i % kMachines, keyOf("k", i), "v", "?w=all"));
    const auto idOf = [this](int machine) {
        return m_cluster->ask(machine, "GET", "/v1/cluster")
            .object()[QLatin1String("node_id")]
            .toString()
            .toLatin1();
    };
    const QByteArray before = idOf(emptied);
    m_cluster->node(emptied).killHard();
    QVERIFY(expected.remove(0, keyOf("k", 0)));
    QVERIFY(QDir(m_cluster->node(emptied).dataDirectory()).removeRecursively());
    QVERIFY(m_cluster->startNode(emptied));
    // It would wait until its old identity has been down for a minute. An operator need not wait.
    QVERIFY(test::waitUntil(
        [&] {
            return m_cluster->ask(0, "POST", "/v1/admin/forget?member=" + before).status == 200;
        },
        30'000));
    QVERIFY(m_cluster->waitForMembers(kAll, kAll));
    QVERIFY(m_cluster->waitForEqual(kAll));
    QCOMPARE(m_cluster->contentOf(emptied), expected.content());
    QVERIFY(idOf(emptied) != before);
    QVERIFY(m_cluster->waitForLinks(kAll));
}

void TestNamespaces::copiedDirectoryIsRefused_data()
{
    QTest::addColumn<bool>("isCopyFirst");
    QTest::newRow("original starts first") << false;
    QTest::newRow("copy starts first") << true;
}

/// Two processes have the same identity. The second one must be refused, and the first one must
/// stay a member.
void TestNamespaces::copiedDirectoryIsRefused()
{
    QFETCH(const bool, isCopyFirst);
    constexpr int original = 4;
    constexpr int copy = kMachines;
    const int first = isCopyFirst ? copy : original;
    const int second = isCopyFirst ? original : copy;
    QCOMPARE(m_cluster->node(original).terminate(), 0);
    const QString from = m_cluster->node(original).dataDirectory();
    const QString to = m_cluster->node(copy).dataDirectory();
    QVERIFY(QDir().mkpath(to));
    QVERIFY(QFile::copy(from + QStringLiteral("/storage.db"), to + QStringLiteral("/storage.db")));

    const std::vector<int> members{0, 1, 2, 3, first};
    QVERIFY(m_cluster->startNode(first));
    QVERIFY(m_cluster->waitForMembers(members, members));
    QVERIFY(m_cluster->startNode(second));
    const auto hasLogged = [&](int machine, const char *text) {
        return m_cluster->node(machine).log().contains(text);
    };
    const auto hasRefused = [&](int machine) { return hasLogged(machine, "refused the link"); };
    QVERIFY(
        test::waitUntil([&] { return hasLogged(second, "a copy of that of a member"); }, 30'000));
    // At least one member must have noticed it. The refused node may not contact the others.
    QVERIFY(test::waitUntil(
        [&] { return hasRefused(0) || hasRefused(1) || hasRefused(2) || hasRefused(3); }, 30'000));
    QVERIFY(m_cluster->waitForLinks({first}));
    QVERIFY(m_cluster->waitForMembers(members, members));
    QCOMPARE(m_cluster->ask(second, "PUT", "/key/k2?w=2&timeout=300", R"({"value":1})").status,
             503);
}

int main(int argc, char **argv)
{
    const QString setupError = test::isolateNetwork();
    const QCoreApplication app(argc, argv);
    TestNamespaces test(setupError);
    return QTest::qExec(&test, argc, argv);
}

#include "tst_namespaces.moc"
