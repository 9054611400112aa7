// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/support/daemon_process.h"
#include "tests/support/local_network.h"

#include <QTemporaryDir>

#include <memory>
#include <vector>

namespace dynakv::test {

/// A cluster with one daemon per machine of a LocalNetwork. The daemons listen on 0.0.0.0:6660.
/// The functions below ask a daemon from its own machine, so this works even if the
/// machine is disconnected. The destructor prints the logs if the test failed.
class NetworkCluster
{
public:
    /// \a isProtected gives the nodes a secret. Requests take longer then.
    explicit NetworkCluster(int machines, bool isProtected = false);
    ~NetworkCluster();
    Q_DISABLE_COPY_MOVE(NetworkCluster)

    [[nodiscard]] LocalNetwork &network() { return m_network; }
    [[nodiscard]] DaemonProcess &node(int machine)
    {
        return *m_nodes.at(static_cast<std::size_t>(machine));
    }
    /// Starts the first \a nodes daemons. All others join machine 0. Waits until every node is
    /// ready, lists all members and is connected to them. Every node has every key.
    bool start(int nodes);
    /// Starts the daemon of one machine. It joins machine 0, unless it is machine 0 itself.
    bool startNode(int machine);
    /// Returns the API address that the other machines use.
    [[nodiscard]] static QByteArray addressOf(int machine);

    /// Sends a request. The answer has the status 0 if it does not arrive in time.
    HttpResult ask(int machine, const QByteArray &method, const QByteArray &target,
                   const QByteArray &body = {}, int timeoutMs = 5000);
    /// Returns the members that a node lists in `/v1/cluster`, each as `ADDRESS STATE`.
    [[nodiscard]] QList<QByteArray> statesAt(int machine);
    /// Returns all keys of a node with their values and versions, as JSON.
    [[nodiscard]] QByteArray contentOf(int machine);

    /// Returns whether a node is ready and lists exactly \a members.
    [[nodiscard]] bool lists(int machine, const std::vector<int> &members);
    /// Waits until each of the nodes \a asked is ready and lists exactly \a members.
    bool waitForMembers(const std::vector<int> &asked, const std::vector<int> &members,
                        int timeoutMs = 30'000);
    /// Waits until a write through each of these nodes reaches all members. A node can be listed by
    /// members that are not connected to it yet.
    bool waitForLinks(const std::vector<int> &machines, int timeoutMs = 30'000);
    /// Waits until these nodes have the same content.
    bool waitForEqual(const std::vector<int> &machines, int timeoutMs = 30'000);

private:
    QTemporaryDir m_directory;
    LocalNetwork m_network;
    std::vector<std::unique_ptr<DaemonProcess>> m_nodes;
};

} // namespace dynakv::test
