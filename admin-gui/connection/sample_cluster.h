// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/rest_client.h"

#include <QProcess>
#include <QTemporaryDir>
#include <QTimer>

#include <map>
#include <memory>

namespace dynakv::admin {

/// A cluster on this computer to try DynaKV: processes of `dynakvd` with sample keys and light
/// traffic, in a temporary directory. The processes and their data end with this object. The
/// processes also end if this program crashes.
class SampleCluster final : public QObject
{
    Q_OBJECT
public:
    explicit SampleCluster(QObject *parent = nullptr);
    ~SampleCluster() override;

    /// Returns the path of `dynakvd`, or an empty text if it is not installed.
    [[nodiscard]] static QString findDaemon();
    /// Returns the command that installs `dynakvd` on this system.
    [[nodiscard]] static QString installCommand();

    /// Starts three nodes, or the stopped nodes of an earlier call. Then emits ready() or failed().
    void start();
    /// Ends a start() that has not emitted its signal yet.
    void cancelStart();

    /// \a address is that of the API, `host:port`.
    [[nodiscard]] bool hasNode(const QByteArray &address) const
    {
        return m_nodes.contains(address);
    }
    [[nodiscard]] bool isRunning(const QByteArray &address) const;
    /// Kills the node like a crash. Its data stays.
    void stopNode(const QByteArray &address);
    void startNode(const QByteArray &address);
    /// Starts a new node that joins through the running ones.
    void addNode();

Q_SIGNALS:
    void ready(const dynakv::base::Endpoint &node);
    /// The start has failed, or a node has ended with an error.
    void failed(const QString &why);
    /// isRunning() has changed for a node.
    void changed();

private:
    /// Creates a process for a new node at free ports, without starting it. Returns its address.
    QByteArray createNode();
    void handleExit(const QByteArray &address);
    void waitForNodes();
    /// Turns history on for some samples, and then writes them. \a index: the next prefix.
    void keepHistory(std::size_t index = 0);
    void writeSamples();
    void sendTraffic();
    void clear();

    std::unique_ptr<QTemporaryDir> m_directory;
    std::map<QByteArray, std::unique_ptr<QProcess>> m_nodes;
    std::unique_ptr<client::RestClient> m_client; ///< Exists only during start().
    QTimer m_waitTimer;
    std::unique_ptr<client::RestClient> m_shop; ///< Sends the traffic.
    QTimer m_trafficTimer;
    int m_openRequests = 0;
    quint16 m_nextPort = 0;
    bool m_hasSamples = false;
};

} // namespace dynakv::admin
