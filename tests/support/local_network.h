// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QList>
#include <QString>
#include <QStringList>

#include <vector>

namespace dynakv::test {

/// A simulated network of several machines, with faults that look real to their processes.
///
/// Each machine is a network namespace, connected to a bridge. The namespaces have no names, so the
/// system removes them when their last process ends. Needs the programs `ip` and `tc`. Call
/// isolateNetwork() first.
class LocalNetwork
{
public:
    /// Creates the machines. Machine i has the address 10.89.0.(i + 1).
    explicit LocalNetwork(int machines);
    ~LocalNetwork();
    Q_DISABLE_COPY_MOVE(LocalNetwork)

    /// Returns the first command that failed, with its output; empty if all succeeded.
    [[nodiscard]] const QString &failure() const { return m_failure; }
    [[nodiscard]] static QByteArray hostOf(int machine);

    /// Moves the current thread to a machine while this object exists. Sockets and processes that
    /// the thread creates then stay on that machine. Cannot be nested.
    class OnMachine
    {
    public:
        OnMachine(const LocalNetwork &network, int machine);
        ~OnMachine();
        Q_DISABLE_COPY_MOVE(OnMachine)

    private:
        int m_home;
    };

    /// Replaces the addresses of a machine, each with its prefix length: `10.89.0.7/24`.
    void setAddresses(int machine, const QStringList &addresses);
    /// Disconnects or reconnects the network cable of a machine.
    void unplug(int machine);
    void plug(int machine);
    /// Separates these machines from the others. They still reach each other.
    void split(const std::vector<int> &machines);
    /// Reverts split().
    void join(const std::vector<int> &machines);
    /// Drops the packets from one machine to another one.
    void blockFromTo(int from, int to);
    void unblockFromTo(int from, int to);
    /// Silently drops larger packets to and from a machine, as a tunnel with a wrong MTU does.
    void setMtu(int machine, int bytes);
    /// Runs a program on a machine. See failure().
    void runAt(int machine, const char *program, const QStringList &arguments);

private:
    void run(const char *program, const QStringList &arguments);

    int m_home = -1;
    std::vector<int> m_machines; ///< File descriptors of the network namespaces.
    QString m_failure;
};

} // namespace dynakv::test
