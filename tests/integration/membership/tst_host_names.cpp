// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/integration/support/named_machines.h"
#include "tests/support/own_namespaces.h"

#include <QCoreApplication>
#include <QFile>
#include <QProcess>
#include <QTcpSocket>
#include <QTest>

#include <algorithm>

using namespace dynakv;
using test::LocalNetwork;

/// Nodes find each other by name, and list addresses that others can reach.
class TestHostNames : public test::NamedMachinesTest
{
    Q_OBJECT

public:
    using NamedMachinesTest::NamedMachinesTest;

private Q_SLOTS:
    void machinesWithNewAddressesFindEachOther();
    void ownNameMayBeLoopback();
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
    void silentAddressesOfSharedNameDoNotPreventFounding_data();
    void silentAddressesOfSharedNameDoNotPreventFounding();
    void deadNameServerIsNamed();
    void namesMayHaveSeveralAddresses_data();
    void namesMayHaveSeveralAddresses();
};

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

void TestHostNames::silentAddressesOfSharedNameDoNotPreventFounding_data()
{
    QTest::addColumn<QByteArray>("listen");
    QTest::addColumn<QByteArray>("silent");
    const QByteArray v6 = "fd89::7 all\nfd89::8 all\nfd89::9 all\n";
    const QByteArray v4 = "10.89.0.7 all\n10.89.0.8 all\n10.89.0.9 all\n";
    QTest::newRow("three machines are down") << QByteArray("::") << v4 + v6;
    QTest::newRow("they have only IPv4") << QByteArray("::") << v4;
    QTest::newRow("IPv6 is not used") << QByteArray("0.0.0.0") << v6;
}

void TestHostNames::silentAddressesOfSharedNameDoNotPreventFounding()
{
    QFETCH(const QByteArray, listen);
    QFETCH(const QByteArray, silent);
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
    QVERIFY(test::waitUntil(isReady, 90'000));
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
