// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/local_network.h"

#ifdef Q_OS_LINUX
#include <QProcess>
#include <QStandardPaths>

#include <fcntl.h>
#include <sched.h>
#include <unistd.h>
#endif

namespace dynakv::test {

QByteArray LocalNetwork::hostOf(int machine)
{
    return "10.89.0." + QByteArray::number(machine + 1);
}

#ifdef Q_OS_LINUX
namespace {

int openOwnNamespace()
{
    return ::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
}

/// Returns the name of the switch port of a machine. The other end of the cable is its eth0.
QString portOf(int machine)
{
    return QStringLiteral("port%1").arg(machine);
}

QStringList words(const char *text)
{
    return QString::fromLatin1(text).split(QLatin1Char(' '));
}

} // namespace

LocalNetwork::LocalNetwork(int machines)
    : m_home(openOwnNamespace())
{
    for (const char *bridge : {"switch0", "switch1"}) {
        const QString name = QString::fromLatin1(bridge);
        run("ip", words("link add") << name << words("type bridge"));
        run("ip", words("link set up dev") << name);
    }
    for (int machine = 0; machine < machines && m_failure.isEmpty(); ++machine) {
        if (::unshare(CLONE_NEWNET) != 0) {
            m_failure = QStringLiteral("the system refused to create another network namespace");
            return;
        }
        m_machines.push_back(openOwnNamespace());
        ::setns(m_home, CLONE_NEWNET);
        const QString there =
            QStringLiteral("/proc/%1/fd/%2").arg(::getpid()).arg(m_machines.back());
        run("ip", words("link add")
                      << portOf(machine) << words("type veth peer name eth0 netns") << there);
        runAt(machine, "ip", words("link set up dev lo"));
        runAt(machine, "ip",
              words("address add") << QString::fromLatin1(hostOf(machine)) + QStringLiteral("/24")
                                   << words("dev eth0"));
        runAt(machine, "ip", words("link set up dev eth0"));
        join({machine});
        plug(machine);
    }
}

LocalNetwork::~LocalNetwork()
{
    for (std::size_t machine = 0; machine < m_machines.size(); ++machine) {
        // The system removes a namespace with some delay. Delete the port now, because the next
        // network uses the same names.
        run("ip", words("link delete") << portOf(static_cast<int>(machine)));
        ::close(m_machines[machine]);
    }
    for (const char *bridge : {"switch0", "switch1"})
        run("ip", words("link delete") << QString::fromLatin1(bridge));
    ::close(m_home);
}

LocalNetwork::OnMachine::OnMachine(const LocalNetwork &network, int machine)
    : m_home(network.m_home)
{
    ::setns(network.m_machines.at(static_cast<std::size_t>(machine)), CLONE_NEWNET);
}

LocalNetwork::OnMachine::~OnMachine()
{
    ::setns(m_home, CLONE_NEWNET);
}

void LocalNetwork::run(const char *program, const QStringList &arguments)
{
    const QString name = QString::fromLatin1(program);
    QString path = QStandardPaths::findExecutable(name);
    if (path.isEmpty()) {
        path = QStandardPaths::findExecutable(
            name, {QStringLiteral("/usr/sbin"), QStringLiteral("/sbin")});
    }
    QProcess process;
    process.setProcessChannelMode(QProcess::MergedChannels);
    process.start(path, arguments);
    const bool isDone = !path.isEmpty() && process.waitForFinished(10'000) &&
                        process.exitStatus() == QProcess::NormalExit && process.exitCode() == 0;
    if (!isDone && m_failure.isEmpty()) {
        m_failure = name + QLatin1Char(' ') + arguments.join(QLatin1Char(' ')) +
                    QStringLiteral(": ") +
                    (path.isEmpty() ? QStringLiteral("it is not installed (package iproute2)")
                                    : QString::fromUtf8(process.readAll()).trimmed());
    }
}

void LocalNetwork::runAt(int machine, const char *program, const QStringList &arguments)
{
    const OnMachine scope(*this, machine);
    run(program, arguments);
}

void LocalNetwork::setAddresses(int machine, const QStringList &addresses)
{
    runAt(machine, "ip", words("address flush dev eth0"));
    for (const QString &address : addresses) {
        // Without `nodad`, an IPv6 address cannot be used for a second. `mngtmpaddr` adds
        // temporary addresses if the machine has set use_tempaddr.
        runAt(machine, "ip",
              words("address add")
                  << address << words("dev eth0")
                  << (address.contains(QLatin1Char(':')) ? words("nodad mngtmpaddr")
                                                         : QStringList()));
    }
}

void LocalNetwork::unplug(int machine)
{
    run("ip", words("link set down dev") << portOf(machine));
}

void LocalNetwork::plug(int machine)
{
    run("ip", words("link set up dev") << portOf(machine));
}

void LocalNetwork::split(const std::vector<int> &machines)
{
    for (const int machine : machines)
        run("ip", words("link set master switch1 dev") << portOf(machine));
}

void LocalNetwork::join(const std::vector<int> &machines)
{
    for (const int machine : machines)
        run("ip", words("link set master switch0 dev") << portOf(machine));
}

/// Sends the packets to a MAC address that does not exist.
void LocalNetwork::blockFromTo(int from, int to)
{
    runAt(from, "ip",
          words("neighbour replace") << QString::fromLatin1(hostOf(to))
                                     << words("lladdr 02:00:00:00:00:01 nud permanent dev eth0"));
}

void LocalNetwork::unblockFromTo(int from, int to)
{
    runAt(from, "ip",
          words("neighbour delete") << QString::fromLatin1(hostOf(to)) << words("dev eth0"));
}

void LocalNetwork::setMtu(int machine, int bytes)
{
    run("ip", words("link set dev") << portOf(machine) << words("mtu") << QString::number(bytes));
    // A virtual cable does not check packets that the sender has left unsplit.
    for (int each = 0; each < std::ssize(m_machines); ++each)
        runAt(each, "ip", words("link set dev eth0 gso_max_segs 1"));
}
#else
LocalNetwork::LocalNetwork(int)
    : m_failure(QStringLiteral("needs Linux"))
{
}

LocalNetwork::~LocalNetwork() = default;

LocalNetwork::OnMachine::OnMachine(const LocalNetwork &network, int)
    : m_home(network.m_home)
{
}

LocalNetwork::OnMachine::~OnMachine() = default;

void LocalNetwork::run(const char *, const QStringList &) {}
void LocalNetwork::runAt(int, const char *, const QStringList &) {}
void LocalNetwork::setAddresses(int, const QStringList &) {}
void LocalNetwork::unplug(int) {}
void LocalNetwork::plug(int) {}
void LocalNetwork::split(const std::vector<int> &) {}
void LocalNetwork::join(const std::vector<int> &) {}
void LocalNetwork::blockFromTo(int, int) {}
void LocalNetwork::unblockFromTo(int, int) {}
void LocalNetwork::setMtu(int, int) {}
#endif

} // namespace dynakv::test
