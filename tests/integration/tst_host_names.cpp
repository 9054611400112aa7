// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/network_cluster.h"
#include "tests/support/own_namespaces.h"

#include <QCoreApplication>
#include <QFile>
#include <QProcess>
#include <QTcpSocket>
#include <QTest>
#include <QUdpSocket>

#include <algorithm>
#include <utility>

using namespace dynakv;
using test::LocalNetwork;
using test::NetworkCluster;

namespace {

constexpr int kMachines = 3;
const QList<QByteArray> kNames{"a:6660", "b:6660", "c:6660"};

bool hasResolverFiles()
{
    return QFile::exists(QStringLiteral("/etc/resolv.conf")) &&
           QFile::exists(QStringLiteral("/etc/nsswitch.conf"));
}

/// Waits for the protected node on the first machine, and asks it at \a host for the file
/// `t.access`. Returns the content of that file, or the messages of `dynakv token`.
QByteArray makeAccessFile(const QTemporaryDir &directory, const QString &host)
{
    const test::RestProbe node({"10.89.0.1", 6660}, test::kTestToken);
    if (!test::waitUntil([&] { return node.get("/livez").status == 200; }, 30'000))
        return "the node does not answer";
    QFile secret(directory.filePath(QStringLiteral("secret")));
    if (!secret.open(QIODevice::WriteOnly, QFile::ReadOwner | QFile::WriteOwner) ||
        secret.write(test::kTestSecret) <= 0)
        return "the secret was not written";
    secret.close();
    QFile access(directory.filePath(QStringLiteral("t.access")));
    access.remove();
    const QString line = QStringLiteral("token t.access --access-file secret --node %1:6660");
    const test::ExitResult made =
        test::runClient(QProcess::splitCommand(line.arg(host)), directory.path());
    return made.code == 0 && access.open(QIODevice::ReadOnly) ? access.readAll() : made.err;
}

} // namespace

/// Tests three machines that know each other by name. Each has its own /etc/hosts.
class TestHostNames : public QObject
{
    Q_OBJECT

public:
    explicit TestHostNames(QString setupError)
        : m_setupError(std::move(setupError))
    {
    }

private Q_SLOTS:
    void initTestCase();
    void init();
    void cleanup();
    void machinesWithNewAddressesFindEachOther();
    void runningCommandFollowsAName();
    void watchFailsOverWithoutNameServer();
    void waitingLockFailsOverWithoutNameServer();
    void backupStaysAtTheMachineThatAnswers();
    void leaveTakesOnlyTheNamedMember();
    void ownNameMayBeLoopback();
    void accessFileAndCertificateHaveHostName();
    void accessFileKeepsOtherRoutes_data();
    void accessFileKeepsOtherRoutes();
    void nodeOnLoopbackSaysSo();
    void nodeOnLoopbackJoinsNoOtherMachine();
    void wrongAddressIsReported_data();
    void wrongAddressIsReported();
    void clusterPortFollowsAdvertisedPort();
    void listedAddressesAreReachable();
    void membersChooseTheIpVersionThatAllReach();
    void temporaryAddressIsNotListed_data();
    void temporaryAddressIsNotListed();
    void nameWithDeadAddressIsReached();
    void sharedNameMayHideACluster_data();
    void sharedNameMayHideACluster();
    void deadNameServerIsNamed();
    void clientWaitsForSlowNameServer();
    void namesMayHaveSeveralAddresses_data();
    void namesMayHaveSeveralAddresses();

private:
    LocalNetwork &network() { return m_cluster->network(); }
    /// Writes the file that \a machine uses as /etc/hosts.
    void writeHosts(int machine, const QByteArray &lines);
    /// Mounts a file with \a text over /etc/\a name, for the programs that start afterwards.
    bool replaceFile(const QString &name, const QByteArray &text);
    /// Makes each look-up wait 6 s for \a server, which never answers. Then /etc/hosts is read.
    bool useDeadNameServer(QUdpSocket &server);
    /// Gives the machines the addresses fd89::1 to fd89::3 too. Returns false without IPv6.
    bool addIpv6();
    /// Starts the node of \a machine, which listens on \a listen.
    bool launch(int machine, const QByteArray &listen, const QList<QByteArray> &join = kNames);
    /// Returns the sorted members that the node at \a host lists.
    QList<QByteArray> membersAt(int machine, const QByteArray &host);

    QString m_setupError;
    QTemporaryDir m_directory;
    bool m_hasHosts = false; ///< One of its files is mounted as /etc/hosts.
    QStringList m_replaced;
    std::unique_ptr<NetworkCluster> m_cluster;
};

void TestHostNames::initTestCase()
{
    if (m_setupError.isEmpty())
        m_setupError = LocalNetwork(1).failure();
    if (!m_setupError.isEmpty())
        QSKIP(qPrintable(QStringLiteral("this system cannot create a network of namespaces: ") +
                         m_setupError));
}

void TestHostNames::init()
{
    m_cluster = std::make_unique<NetworkCluster>(kMachines);
    QVERIFY2(network().failure().isEmpty(), qPrintable(network().failure()));
}

void TestHostNames::writeHosts(int machine, const QByteArray &lines)
{
    QFile file(m_directory.filePath(QString::number(machine)));
    QVERIFY(file.open(QIODevice::WriteOnly));
    QVERIFY(file.write("127.0.0.1 localhost\n" + lines) > 0);
}

void TestHostNames::cleanup()
{
    m_cluster.reset();
    if (!m_replaced.isEmpty())
        QProcess::execute(QStringLiteral("umount"), std::exchange(m_replaced, {}));
}

bool TestHostNames::replaceFile(const QString &name, const QByteArray &text)
{
    QFile file(m_directory.filePath(name));
    m_replaced.append(QStringLiteral("/etc/") + name);
    return file.open(QIODevice::WriteOnly) && file.write(text) > 0 && file.flush() &&
           QProcess::execute(QStringLiteral("mount"),
                             {QStringLiteral("--bind"), file.fileName(), m_replaced.last()}) == 0;
}

bool TestHostNames::useDeadNameServer(QUdpSocket &server)
{
    const LocalNetwork::OnMachine at(network(), 0);
    return server.bind(QHostAddress::LocalHost, 53) && test::isolateMounts().isEmpty() &&
           replaceFile(QStringLiteral("resolv.conf"),
                       "nameserver 127.0.0.1\nsearch .\noptions timeout:6 attempts:1\n") &&
           replaceFile(QStringLiteral("nsswitch.conf"), "hosts: dns files\n");
}

bool TestHostNames::addIpv6()
{
    for (int machine = 0; machine < kMachines; ++machine) {
        network().setAddresses(machine, {QStringLiteral("10.89.0.%1/24").arg(machine + 1),
                                         QStringLiteral("fd89::%1/64").arg(machine + 1)});
    }
    return network().failure().isEmpty();
}

bool TestHostNames::launch(int machine, const QByteArray &listen, const QList<QByteArray> &join)
{
    const LocalNetwork::OnMachine at(network(), machine);
    // The nodes that run already keep their own mounts.
    const QString hosts = m_directory.filePath(QString::number(machine));
    if (!test::isolateMounts().isEmpty())
        return false;
    if (std::exchange(m_hasHosts, true))
        QProcess::execute(QStringLiteral("umount"), {QStringLiteral("/etc/hosts")});
    if (QProcess::execute(QStringLiteral("mount"),
                          {QStringLiteral("--bind"), hosts, QStringLiteral("/etc/hosts")}) != 0)
        return false;
    m_cluster->node(machine).setListenHost(listen);
    return m_cluster->node(machine).launch(join);
}

QList<QByteArray> TestHostNames::membersAt(int machine, const QByteArray &host)
{
    const LocalNetwork::OnMachine at(network(), machine);
    return test::RestProbe({host, 6660}).members();
}

void TestHostNames::machinesWithNewAddressesFindEachOther()
{
    const auto useAddresses = [this](const QList<QByteArray> &hosts) {
        for (int machine = 0; machine < kMachines; ++machine)
            writeHosts(machine, hosts[0] + " a\n" + hosts[1] + " b\n" + hosts[2] + " c\n");
    };
    const auto areListed = [this](const QList<QByteArray> &members) {
        return membersAt(0, "127.0.0.1") == members && membersAt(1, "127.0.0.1") == members &&
               membersAt(2, "127.0.0.1") == members;
    };
    useAddresses({"10.89.0.1", "10.89.0.2", "10.89.0.3"});
    for (int machine = 0; machine < kMachines; ++machine)
        QVERIFY(launch(machine, "0.0.0.0"));
    QTRY_VERIFY_WITH_TIMEOUT(areListed({"10.89.0.1:6660", "10.89.0.2:6660", "10.89.0.3:6660"}),
                             30'000);
    network().setAddresses(0, {QStringLiteral("10.89.0.7/24")});
    network().setAddresses(1, {QStringLiteral("10.89.0.8/24")});
    network().setAddresses(2, {QStringLiteral("10.89.0.9/24")});
    QVERIFY2(network().failure().isEmpty(), qPrintable(network().failure()));
    QTRY_COMPARE_WITH_TIMEOUT(membersAt(0, "127.0.0.1").size(), 1, 30'000);
    // The default number of replicas lets a node that is alone take writes.
    for (int machine = 0; machine < kMachines; ++machine) {
        QCOMPARE(
            m_cluster->ask(machine, "PUT", "/key/k" + QByteArray::number(machine), R"({"value":1})")
                .status,
            200);
    }
    useAddresses({"10.89.0.7", "10.89.0.8", "10.89.0.9"});
    QTRY_VERIFY_WITH_TIMEOUT(areListed({"10.89.0.7:6660", "10.89.0.8:6660", "10.89.0.9:6660"}),
                             30'000);
    QVERIFY(m_cluster->waitForEqual({0, 1, 2}));
    for (const char *target : {"/key/k0", "/key/k1", "/key/k2"})
        QCOMPARE(m_cluster->ask(0, "GET", target).status, 200);
}

/// Qt alone would keep the old address for 60 s.
void TestHostNames::runningCommandFollowsAName()
{
    writeHosts(0, "10.89.0.1 a\n");
    QVERIFY(launch(0, "0.0.0.0", {}));
    QTRY_COMPARE_WITH_TIMEOUT(membersAt(0, "127.0.0.1").size(), 1, 30'000);
    const LocalNetwork::OnMachine at(network(), 1);
    const auto watch = test::startClient({QStringLiteral("watch"), QStringLiteral("--node=a:6660")},
                                         m_directory.path());
    QByteArray printed;
    const auto shows = [&](const QByteArray &key) {
        const LocalNetwork::OnMachine atNode(network(), 0);
        test::RestProbe({"127.0.0.1", 6660}).putValue(key, "1");
        printed += watch->readAllStandardOutput();
        return printed.contains(key);
    };
    QTRY_VERIFY_WITH_TIMEOUT(shows("before"), 30'000);
    m_cluster->node(0).killHard();
    network().setAddresses(0, {QStringLiteral("10.89.0.7/24")});
    writeHosts(0, "10.89.0.7 a\n");
    {
        const LocalNetwork::OnMachine atNode(network(), 0);
        QVERIFY(m_cluster->node(0).launch({}));
    }
    QVERIFY(test::waitUntil([&] { return shows("after"); }, 45'000));
}

void TestHostNames::watchFailsOverWithoutNameServer()
{
    const auto useHosts = [this](const QByteArray &lines) {
        writeHosts(0, lines);
        writeHosts(1, lines);
    };
    useHosts("10.89.0.1 a\n10.89.0.2 b\n");
    for (int machine = 0; machine < 2; ++machine) {
        m_cluster->node(machine).setOptions({QStringLiteral("--insecure-allow-remote"),
                                             QStringLiteral("--advertise"),
                                             QString::fromUtf8(kNames[machine])});
        QVERIFY(launch(machine, "0.0.0.0", kNames.first(2)));
    }
    QVERIFY(m_cluster->waitForLinks({0, 1}));
    const LocalNetwork::OnMachine at(network(), 1);
    const auto watch = test::startClient({QStringLiteral("watch"), QStringLiteral("--node=a:6660")},
                                         m_directory.path());
    const auto shows = [&watch](const QByteArray &key) {
        return test::waitUntil(
            [&] {
                test::RestProbe({"127.0.0.1", 6660}).putValue(key, "1");
                return watch->readAllStandardOutput().contains(key);
            },
            45'000);
    };
    QVERIFY(shows("before"));
    QTest::qWait(1000); // Nothing shows when the lookup of the second name has ended.
    useHosts({});
    m_cluster->node(0).killHard();
    QVERIFY(shows("after"));
}

void TestHostNames::waitingLockFailsOverWithoutNameServer()
{
    for (int machine = 0; machine < kMachines; ++machine) {
        writeHosts(machine, "10.89.0.1 a\n10.89.0.2 b\n10.89.0.3 c\n");
        m_cluster->node(machine).setOptions(QProcess::splitCommand(
            QString::fromUtf8("--insecure-allow-remote --advertise " + kNames[machine])));
        QVERIFY(launch(machine, "0.0.0.0"));
    }
    QVERIFY(m_cluster->waitForLinks({0, 1, 2}));
    // The last node may still be joining.
    const QByteArray held = R"({"value":{"holder":"x"}})";
    QVERIFY(test::waitUntil(
        [&] { return m_cluster->ask(1, "PUT", "/key/l?w=all&ttl=600", held).status == 200; },
        30'000));
    const LocalNetwork::OnMachine at(network(), 2);
    const auto lock = test::startClient(QProcess::splitCommand(u"lock l --node=a:6660 -- true"),
                                        m_directory.path());
    QVERIFY(
        test::waitUntil([&] { return lock->readAllStandardError().contains("waiting"); }, 30'000));
    QTest::qWait(1000); // Nothing shows when the lookups have ended.
    writeHosts(2, {});
    m_cluster->node(0).killHard();
    QCOMPARE(m_cluster->ask(1, "DELETE", "/key/l").status, 200);
    QVERIFY(lock->waitForFinished(60'000));
    QCOMPARE(lock->exitCode(), 0);
}

void TestHostNames::backupStaysAtTheMachineThatAnswers()
{
    QVERIFY(m_cluster->start(kMachines));
    QVERIFY(replaceFile(QStringLiteral("hosts"), "10.89.0.2 all\n10.89.0.3 all\n"));
    m_cluster->node(1).pause();
    // The system sorts addresses by their common prefix with its own. Here both have the same.
    const LocalNetwork::OnMachine at(network(), 0);
    const test::ExitResult backup = test::runClient(
        QProcess::splitCommand(u"backup all.db --node all:6660"), m_directory.path(), {}, 90'000);
    m_cluster->node(1).resume();
    QVERIFY2(backup.code == 0 && !backup.err.contains("asking another node"),
             backup.err.constData());
}

void TestHostNames::leaveTakesOnlyTheNamedMember()
{
    for (int machine = 0; machine < kMachines; ++machine) {
        writeHosts(machine, "10.89.0.1 a all\n10.89.0.2 b all\n10.89.0.3 c\n");
        QVERIFY(launch(machine, "0.0.0.0"));
    }
    QTRY_COMPARE_WITH_TIMEOUT(membersAt(0, "127.0.0.1").size(), 3, 30'000);
    QTRY_COMPARE_WITH_TIMEOUT(membersAt(1, "127.0.0.1").size(), 3, 30'000);
    const auto leave = [this](const QString &node) {
        const LocalNetwork::OnMachine at(network(), 2);
        return test::runClient({QStringLiteral("leave"), node, QStringLiteral("--yes")},
                               m_directory.path(), {}, 90'000);
    };
    const test::ExitResult refused = leave(QStringLiteral("all:6660"));
    QVERIFY2(refused.code == 2 && refused.err.contains("several members"), refused.err.constData());
    QCOMPARE(leave(QStringLiteral("b:6660")).code, 0);
    QTRY_VERIFY_WITH_TIMEOUT(
        m_cluster->ask(0, "GET", "/v1/cluster").body.contains(R"("state":"left")"), 30'000);
    m_cluster->node(1).killHard();
    QCOMPARE(leave(QStringLiteral("all:6660")).code, 0); // A member that has left does not count.
}

/// Debian maps the name of a machine to 127.0.1.1 on this machine.
void TestHostNames::ownNameMayBeLoopback()
{
    const QList<QByteArray> hosts{"10.89.0.1", "10.89.0.2", "10.89.0.3"};
    writeHosts(0, "127.0.1.1 a\n10.89.0.2 b\n10.89.0.3 c\n");
    writeHosts(1, "10.89.0.1 a\n127.0.1.1 b\n10.89.0.3 c\n");
    writeHosts(2, "10.89.0.1 a\n10.89.0.2 b\n127.0.1.1 c\n10.89.0.3 c\n");
    QVERIFY(launch(0, "0.0.0.0"));
    QVERIFY(launch(1, "10.89.0.2"));
    QVERIFY(launch(2, "c"));
    for (int machine = 0; machine < kMachines; ++machine) {
        QTRY_COMPARE_WITH_TIMEOUT(
            membersAt(machine, hosts[machine]),
            (QList<QByteArray>{"10.89.0.1:6660", "10.89.0.2:6660", "10.89.0.3:6660"}), 30'000);
    }
    network().setAddresses(1, {QStringLiteral("10.89.0.7/24")});
    QTRY_VERIFY_WITH_TIMEOUT(
        m_cluster->node(1).log().contains("this machine has lost the address 10.89.0.2"), 30'000);
}

void TestHostNames::accessFileAndCertificateHaveHostName()
{
    writeHosts(0, "10.89.0.1 a\n10.89.0.2 b\n10.89.0.3 c\n");
    m_cluster->node(0).protect();
    QVERIFY(launch(0, "10.89.0.1"));
    const LocalNetwork::OnMachine at(network(), 0);
    const QByteArray access = makeAccessFile(m_directory, QStringLiteral("a"));
    QVERIFY2(access.contains("DynaKV-Nodes: a:6660"), access.constData());
    QCOMPARE(
        QProcess::execute(QStringLiteral("curl"),
                          QProcess::splitCommand(u"-sS --noproxy a https://a:6660/livez --cacert")
                              << m_directory.filePath(QStringLiteral("t.access"))),
        0);
}

void TestHostNames::accessFileKeepsOtherRoutes_data()
{
    QTest::addColumn<QString>("advertised");
    QTest::addColumn<QString>("asked");
    QTest::addColumn<QString>("nodes");
    const auto row = [](const char *name, const char *advertised, const char *asked,
                        const char *nodes) { QTest::newRow(name) << advertised << asked << nodes; };
    row("another network", "10.89.0.22", "a,10.89.0.1", "a:6660, 10.89.0.22:6660, 10.89.0.1:6660");
    row("a published port", "10.89.0.22", "127.0.0.1", "127.0.0.1:6660, 10.89.0.22:6660");
    row("the machine of the node", "10.89.0.1", "127.0.0.1", "10.89.0.1:6660");
    row("an old address", "10.89.0.1", "10.89.0.1,10.89.0.2", "10.89.0.1:6660");
}

void TestHostNames::accessFileKeepsOtherRoutes()
{
    QFETCH(const QString, advertised);
    QFETCH(const QString, asked);
    QFETCH(const QString, nodes);
    writeHosts(0, "10.89.0.1 a\n");
    m_cluster->node(0).setOptions({QStringLiteral("--advertise=") + advertised});
    m_cluster->node(0).protect();
    QVERIFY(launch(0, "0.0.0.0"));
    const LocalNetwork::OnMachine at(network(), 0);
    const QByteArray access = makeAccessFile(m_directory, asked);
    QVERIFY2(access.contains("DynaKV-Nodes: " + nodes.toUtf8() + '\n'), access.constData());
}

void TestHostNames::nodeOnLoopbackSaysSo()
{
    writeHosts(0, "127.0.1.1 a\n10.89.0.2 b\n10.89.0.3 c\n");
    QVERIFY(launch(0, "a"));
    const QByteArray reason = "listens on 127.0.1.1, which other machines cannot reach";
    const LocalNetwork::OnMachine at(network(), 0);
    QTRY_VERIFY_WITH_TIMEOUT(
        test::RestProbe({"127.0.1.1", 6660}).get("/readyz").body.contains(reason), 30'000);
    QTRY_VERIFY_WITH_TIMEOUT(m_cluster->node(0).log().contains(reason), 30'000);
}

void TestHostNames::nodeOnLoopbackJoinsNoOtherMachine()
{
    QVERIFY(m_cluster->startNode(0));
    writeHosts(1, {});
    QVERIFY(launch(1, "127.0.0.1", {"10.89.0.1:6660"}));
    QTRY_VERIFY_WITH_TIMEOUT(m_cluster->node(1).log().contains("on another machine)"), 30'000);
    QCOMPARE(membersAt(0, "10.89.0.1").size(), 1);
}

void TestHostNames::wrongAddressIsReported_data()
{
    QTest::addColumn<QString>("advertised");
    QTest::newRow("copied from the first machine") << QStringLiteral("10.89.0.1");
    QTest::newRow("the name of the first machine") << QStringLiteral("a");
    QTest::newRow("the loopback") << QStringLiteral("localhost");
    QTest::newRow("a typing error") << QStringLiteral("10.89.0.22");
}

void TestHostNames::wrongAddressIsReported()
{
    QFETCH(const QString, advertised);
    writeHosts(0, "10.89.0.1 a\n");
    QVERIFY(m_cluster->startNode(0));
    writeHosts(1, {});
    m_cluster->node(1).setOptions(
        {QStringLiteral("--advertise=") + advertised, QStringLiteral("--insecure-allow-remote")});
    QVERIFY(launch(1, "0.0.0.0", {"10.89.0.1:6660"}));
    for (const int node : {0, 1})
        QTRY_VERIFY_WITH_TIMEOUT(
            m_cluster->ask(node, "GET", "/v1/cluster").body.contains("wrong_address"), 30'000);
    // A backup still reaches the member, at the address that the user has named.
    const LocalNetwork::OnMachine at(network(), 2);
    const QTemporaryDir backups;
    const test::ExitResult backup =
        test::runClient({QStringLiteral("backup"), QStringLiteral("all/"),
                         QStringLiteral("--node=10.89.0.1:6660,10.89.0.2:6660")},
                        backups.path(), {}, 90'000);
    QVERIFY2(backup.out.contains("from 2 of 2 members"), (backup.out + backup.err).constData());
}

/// Otherwise containers with published ports on one host would replace each other.
void TestHostNames::clusterPortFollowsAdvertisedPort()
{
    writeHosts(0, {});
    m_cluster->node(0).setOptions(
        {QStringLiteral("--advertise=10.89.0.1:7001"), QStringLiteral("--insecure-allow-remote")});
    QVERIFY(launch(0, "0.0.0.0", {}));
    QTRY_VERIFY_WITH_TIMEOUT(
        m_cluster->ask(0, "GET", "/v1/cluster").body.contains("10.89.0.1:17001"), 30'000);
}

/// The names lead to IPv4 and IPv6 addresses, but two nodes listen on IPv4 only.
void TestHostNames::listedAddressesAreReachable()
{
    for (int machine = 0; machine < kMachines; ++machine) {
        writeHosts(machine, "fd89::1 a\nfd89::2 b\nfd89::3 c\n"
                            "10.89.0.1 a\n10.89.0.2 b\n10.89.0.3 c\n");
    }
    if (!addIpv6())
        QSKIP("this system has no IPv6");
    QVERIFY(launch(0, "0.0.0.0"));
    QVERIFY(launch(1, "::"));
    QVERIFY(launch(2, "0.0.0.0"));
    const auto isReachable = [](const QByteArray &member) {
        const base::Endpoint address = *base::parseEndpoint(member);
        QTcpSocket socket;
        socket.connectToHost(QString::fromLatin1(address.host), address.port);
        return !address.isLoopback() && socket.waitForConnected(1000);
    };
    const auto areReachable = [&](int machine) {
        const QList<QByteArray> members = membersAt(machine, "127.0.0.1");
        const LocalNetwork::OnMachine at(network(), (machine + 1) % kMachines);
        return members.size() == kMachines && std::ranges::all_of(members, isReachable);
    };
    for (int machine = 0; machine < kMachines; ++machine)
        QTRY_VERIFY_WITH_TIMEOUT(areReachable(machine), 30'000);
}

/// Two members meet over IPv6. The third machine has only IPv4.
void TestHostNames::membersChooseTheIpVersionThatAllReach()
{
    for (int machine = 0; machine < kMachines; ++machine)
        writeHosts(machine, {});
    if (!addIpv6())
        QSKIP("this system has no IPv6");
    network().setAddresses(0, {QStringLiteral("10.89.0.1/24")});
    QVERIFY(launch(1, "::", {}));
    QVERIFY(launch(2, "::", {"[fd89::2]:6660"}));
    const QList<QByteArray> ipv4{"10.89.0.1:6660", "10.89.0.2:6660", "10.89.0.3:6660"};
    // In the second round, the third node dials the addresses that it has stored.
    for (int round = 0; round < 2; ++round) {
        QTRY_VERIFY_WITH_TIMEOUT(membersAt(1, "127.0.0.1").contains("[fd89::2]:6660") &&
                                     membersAt(1, "127.0.0.1").contains("[fd89::3]:6660"),
                                 60'000);
        QVERIFY(launch(0, "0.0.0.0", {"10.89.0.2:6660"}));
        QTRY_COMPARE_WITH_TIMEOUT(membersAt(0, "127.0.0.1"), ipv4, 60'000);
        QTRY_VERIFY_WITH_TIMEOUT(
            !m_cluster->ask(0, "GET", "/v1/cluster").body.contains("wrong_address"), 30'000);
        QCOMPARE(m_cluster->node(0).terminate(), 0);
    }
}

void TestHostNames::temporaryAddressIsNotListed_data()
{
    QTest::addColumn<QString>("ipCommands");
    QTest::addColumn<QByteArray>("listed");
    QTest::newRow("one lasting address") << "" << QByteArray("[fd89::2]:6660");
    QTest::newRow("a floating address")
        << "address add fd89::99/128 dev eth0 nodad" << QByteArray("[fd89::2]:6660");
    QTest::newRow("a route with a deprecated source")
        << "address add fd89::77/64 dev eth0 nodad preferred_lft 0;"
           "route add fd89::1 dev eth0 src fd89::77"
        << QByteArray("[fd89::77]:6660");
}

void TestHostNames::temporaryAddressIsNotListed()
{
    QFETCH(const QString, ipCommands);
    QFETCH(const QByteArray, listed);
    const auto enableTemporary = [this] {
        const LocalNetwork::OnMachine at(network(), 1);
        QFile file(QStringLiteral("/proc/sys/net/ipv6/conf/eth0/use_tempaddr"));
        return file.open(QIODevice::WriteOnly) && file.write("2") > 0 && file.flush();
    };
    const auto prefersTemporary = [this] {
        const LocalNetwork::OnMachine at(network(), 1);
        QUdpSocket route;
        route.connectToHost(QHostAddress(QStringLiteral("fd89::1")), 6660);
        return route.localAddress().isGlobal() && route.localAddress().toString() != u"fd89::2";
    };
    if (!enableTemporary() || !addIpv6())
        QSKIP("this system has no temporary IPv6 addresses");
    QTRY_VERIFY_WITH_TIMEOUT(prefersTemporary(), 30'000);
    for (const QString &command : ipCommands.split(u';', Qt::SkipEmptyParts))
        network().runAt(1, "ip", QProcess::splitCommand(command));
    QVERIFY2(network().failure().isEmpty(), qPrintable(network().failure()));
    writeHosts(0, {});
    writeHosts(1, {});
    QVERIFY(launch(0, "::", {}));
    QVERIFY(launch(1, "::", {"[fd89::1]:6660"}));
    QTRY_COMPARE_WITH_TIMEOUT(membersAt(0, "127.0.0.1"),
                              (QList<QByteArray>{"[fd89::1]:6660", listed}), 30'000);
}

/// Each name has an IPv6 address at which no machine answers. The system prefers it.
void TestHostNames::nameWithDeadAddressIsReached()
{
    for (int machine = 0; machine < kMachines; ++machine) {
        writeHosts(machine, "fd89::91 a\nfd89::92 b\nfd89::93 c\n"
                            "10.89.0.1 a\n10.89.0.2 b\n10.89.0.3 c\n");
    }
    if (!addIpv6())
        QSKIP("this system has no IPv6");
    for (int machine = 0; machine < kMachines; ++machine)
        QVERIFY(launch(machine, "0.0.0.0"));
    QTRY_COMPARE_WITH_TIMEOUT(membersAt(0, "127.0.0.1").size(), kMachines, 30'000);
}

void TestHostNames::sharedNameMayHideACluster_data()
{
    QTest::addColumn<QByteArray>("listen");
    QTest::addColumn<QByteArray>("silent");
    QTest::addColumn<bool>("isFounded");
    const QByteArray v6 = "fd89::7 all\nfd89::8 all\nfd89::9 all\n";
    const QByteArray v4 = "10.89.0.7 all\n10.89.0.8 all\n10.89.0.9 all\n";
    QTest::newRow("three machines are down") << QByteArray("::") << v4 + v6 << false;
    QTest::newRow("they have only IPv4") << QByteArray("::") << v4 << false;
    QTest::newRow("IPv6 is not used") << QByteArray("0.0.0.0") << v6 << true;
}

void TestHostNames::sharedNameMayHideACluster()
{
    QFETCH(const QByteArray, listen);
    QFETCH(const QByteArray, silent);
    QFETCH(const bool, isFounded);
    for (int machine = 0; machine < kMachines; ++machine) {
        writeHosts(machine, silent + "fd89::1 all\nfd89::2 all\nfd89::3 all\n"
                                     "10.89.0.1 all\n10.89.0.2 all\n10.89.0.3 all\n");
        m_cluster->node(machine).setOptions(
            {QStringLiteral("--cluster-size=3"), QStringLiteral("--insecure-allow-remote")});
    }
    if (!addIpv6())
        QSKIP("this system has no IPv6");
    for (int machine = 0; machine < kMachines; ++machine)
        QVERIFY(launch(machine, listen, {"all:6660"}));
    const auto isReady = [this] { return m_cluster->ask(0, "GET", "/readyz").status == 200; };
    // 20 s are enough to try all addresses.
    QCOMPARE(test::waitUntil(isReady, isFounded ? 90'000 : 20'000), isFounded);
    if (!isFounded)
        QTRY_VERIFY_WITH_TIMEOUT(m_cluster->node(0).log().contains("a cluster may be there"),
                                 60'000);
}

void TestHostNames::deadNameServerIsNamed()
{
    QUdpSocket server;
    if (!hasResolverFiles())
        QSKIP("this system has no resolv.conf or no nsswitch.conf");
    QVERIFY(useDeadNameServer(server));
    writeHosts(0, {});
    QVERIFY(launch(0, "0.0.0.0"));
    QTRY_VERIFY_WITH_TIMEOUT(m_cluster->node(0).log().contains("the name server does not answer"),
                             30'000);
}

void TestHostNames::clientWaitsForSlowNameServer()
{
    QVERIFY(m_cluster->startNode(0));
    QTRY_COMPARE_WITH_TIMEOUT(m_cluster->ask(0, "GET", "/readyz").status, 200, 30'000);
    QUdpSocket server;
    if (!hasResolverFiles())
        QSKIP("this system has no resolv.conf or no nsswitch.conf");
    QVERIFY(useDeadNameServer(server));
    QVERIFY(replaceFile(QStringLiteral("hosts"), "10.89.0.1 a\n"));
    const LocalNetwork::OnMachine at(network(), 0);
    const test::ExitResult health =
        test::runClient({QStringLiteral("health"), QStringLiteral("a:6660")}, m_directory.path());
    QCOMPARE(health.out + health.err, "a:6660 is ready\n");
    QVERIFY(server.hasPendingDatagrams());
}

void TestHostNames::namesMayHaveSeveralAddresses_data()
{
    QTest::addColumn<QByteArray>("hosts");
    QTest::addColumn<bool>("isOneNetworkUsed");
    const QByteArray twoNetworks = "10.89.0.1 a\n10.90.0.1 a\n10.89.0.2 b\n10.90.0.2 b\n"
                                   "10.89.0.3 c\n10.90.0.3 c\n";
    QTest::newRow("two networks") << twoNetworks << false;
    QTest::newRow("two networks, nodes listen on one") << twoNetworks << true;
    QTest::newRow("an old address")
        << QByteArray("10.89.0.1 a\n10.89.0.2 b\n10.89.0.99 c\n10.89.0.3 c\n") << false;
}

/// Each name leads to one machine, so the nodes start a cluster without --cluster-size.
void TestHostNames::namesMayHaveSeveralAddresses()
{
    QFETCH(const QByteArray, hosts);
    QFETCH(const bool, isOneNetworkUsed);
    for (int machine = 0; machine < kMachines; ++machine) {
        const QString number = QString::number(machine + 1);
        network().setAddresses(machine, {QStringLiteral("10.89.0.%1/24").arg(number),
                                         QStringLiteral("10.90.0.%1/24").arg(number)});
        writeHosts(machine, hosts);
        QVERIFY(launch(machine, isOneNetworkUsed ? "10.89.0." + number.toLatin1() : "0.0.0.0"));
    }
    for (int machine = 0; machine < kMachines; ++machine) {
        const QByteArray host = "10.89.0." + QByteArray::number(machine + 1);
        QTRY_COMPARE_WITH_TIMEOUT(membersAt(machine, host).size(), kMachines, 30'000);
    }
}

int main(int argc, char **argv)
{
    const QString setupError = test::isolateNetwork();
    const QCoreApplication app(argc, argv);
    TestHostNames test(setupError);
    return QTest::qExec(&test, argc, argv);
}

#include "tst_host_names.moc"
