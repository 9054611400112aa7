// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/integration/support/named_machines.h"
#include "tests/support/own_namespaces.h"

#include <QCoreApplication>
#include <QFile>
#include <QProcess>
#include <QTest>

using namespace dynakv;
using test::LocalNetwork;

namespace {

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
    const QString line =
        QStringLiteral("token t.access --read-all --access-file secret --node %1:6660");
    const test::ExitResult made =
        test::runClient(QProcess::splitCommand(line.arg(host)), directory.path());
    return made.code == 0 && access.open(QIODevice::ReadOnly) ? access.readAll() : made.err;
}

} // namespace

/// The commands of `dynakv` reach nodes by name.
class TestNamesInCommands : public test::NamedMachinesTest
{
    Q_OBJECT

public:
    using NamedMachinesTest::NamedMachinesTest;

private Q_SLOTS:
    void runningCommandFollowsAName();
    void leaveTakesOnlyTheNamedMember();
    void accessFileAndCertificateHaveHostName();
    void accessFileKeepsOtherRoutes_data();
    void accessFileKeepsOtherRoutes();
};

/// Qt alone would keep the old address for 60 s.
void TestNamesInCommands::runningCommandFollowsAName()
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

void TestNamesInCommands::leaveTakesOnlyTheNamedMember()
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

void TestNamesInCommands::accessFileAndCertificateHaveHostName()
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

void TestNamesInCommands::accessFileKeepsOtherRoutes_data()
{
    QTest::addColumn<QString>("advertised");
    QTest::addColumn<QString>("asked");
    QTest::addColumn<QString>("nodes");
    const auto row = [](const char *name, const char *advertised, const char *asked,
                        const char *nodes) { QTest::newRow(name) << advertised << asked << nodes; };
    row("another network", "10.89.0.22", "a,10.89.0.1", "a:6660, 10.89.0.22:6660, 10.89.0.1:6660");
    row("a published port", "10.89.0.22", "127.0.0.1", "127.0.0.1:6660, 10.89.0.22:6660");
}

void TestNamesInCommands::accessFileKeepsOtherRoutes()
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

int main(int argc, char **argv)
{
    const QString setupError = test::isolateNetwork();
    const QCoreApplication app(argc, argv);
    TestNamesInCommands test(setupError);
    return QTest::qExec(&test, argc, argv);
}

#include "tst_names_in_commands.moc"
