// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/integration/support/named_machines.h"

#include "tests/support/own_namespaces.h"

#include <QFile>
#include <QProcess>
#include <QTest>

#include <utility>

namespace dynakv::test {

NamedMachinesTest::NamedMachinesTest(QString setupError)
    : m_setupError(std::move(setupError))
{
}

bool NamedMachinesTest::hasResolverFiles()
{
    return QFile::exists(QStringLiteral("/etc/resolv.conf")) &&
           QFile::exists(QStringLiteral("/etc/nsswitch.conf"));
}

void NamedMachinesTest::initTestCase()
{
    if (m_setupError.isEmpty())
        m_setupError = LocalNetwork(1).failure();
    if (!m_setupError.isEmpty())
        QSKIP(qPrintable(QStringLiteral("this system cannot create a network of namespaces: ") +
                         m_setupError));
}

void NamedMachinesTest::init()
{
    m_cluster = std::make_unique<NetworkCluster>(kMachines);
    QVERIFY2(network().failure().isEmpty(), qPrintable(network().failure()));
}

void NamedMachinesTest::writeHosts(int machine, const QByteArray &lines)
{
    QFile file(m_directory.filePath(QString::number(machine)));
    QVERIFY(file.open(QIODevice::WriteOnly));
    QVERIFY(file.write("127.0.0.1 localhost\n" + lines) > 0);
}

void NamedMachinesTest::cleanup()
{
    m_cluster.reset();
    if (!m_replaced.isEmpty())
        QProcess::execute(QStringLiteral("umount"), std::exchange(m_replaced, {}));
}

bool NamedMachinesTest::replaceFile(const QString &name, const QByteArray &text)
{
    QFile file(m_directory.filePath(name));
    m_replaced.append(QStringLiteral("/etc/") + name);
    return file.open(QIODevice::WriteOnly) && file.write(text) > 0 && file.flush() &&
           QProcess::execute(QStringLiteral("mount"),
                             {QStringLiteral("--bind"), file.fileName(), m_replaced.last()}) == 0;
}

bool NamedMachinesTest::useDeadNameServer(QUdpSocket &server)
{
    const LocalNetwork::OnMachine at(network(), 0);
    return server.bind(QHostAddress::LocalHost, 53) && isolateMounts().isEmpty() &&
           replaceFile(QStringLiteral("resolv.conf"),
                       "nameserver 127.0.0.1\nsearch .\noptions timeout:6 attempts:1\n") &&
           replaceFile(QStringLiteral("nsswitch.conf"), "hosts: dns files\n");
}

bool NamedMachinesTest::addIpv6()
{
    for (int machine = 0; machine < kMachines; ++machine) {
        network().setAddresses(machine, {QStringLiteral("10.89.0.%1/24").arg(machine + 1),
                                         QStringLiteral("fd89::%1/64").arg(machine + 1)});
    }
    return network().failure().isEmpty();
}

bool NamedMachinesTest::launch(int machine, const QByteArray &listen, const QList<QByteArray> &join)
{
    const LocalNetwork::OnMachine at(network(), machine);
    // The nodes that run already keep their own mounts.
    const QString hosts = m_directory.filePath(QString::number(machine));
    if (!isolateMounts().isEmpty())
        return false;
    if (std::exchange(m_hasHosts, true))
        QProcess::execute(QStringLiteral("umount"), {QStringLiteral("/etc/hosts")});
    if (QProcess::execute(QStringLiteral("mount"),
                          {QStringLiteral("--bind"), hosts, QStringLiteral("/etc/hosts")}) != 0)
        return false;
    m_cluster->node(machine).setListenHost(listen);
    return m_cluster->node(machine).launch(join);
}

QList<QByteArray> NamedMachinesTest::membersAt(int machine, const QByteArray &host)
{
    const LocalNetwork::OnMachine at(network(), machine);
    return RestProbe({host, 6660}).members();
}

} // namespace dynakv::test
