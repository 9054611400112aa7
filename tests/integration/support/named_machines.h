// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/support/network_cluster.h"

#include <QUdpSocket>

namespace dynakv::test {

/// The base of tests with three machines that know each other by name. Each has its own /etc/hosts.
class NamedMachinesTest : public QObject
{
    Q_OBJECT

public:
    /// \a setupError: the result of isolateNetwork().
    explicit NamedMachinesTest(QString setupError);

private Q_SLOTS:
    void initTestCase();
    void init();
    void cleanup();

protected:
    static constexpr int kMachines = 3;
    static inline const QList<QByteArray> kNames{"a:6660", "b:6660", "c:6660"};

    static bool hasResolverFiles();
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

    QTemporaryDir m_directory;
    std::unique_ptr<NetworkCluster> m_cluster;

private:
    QString m_setupError;
    bool m_hasHosts = false; ///< A file of m_directory is mounted as /etc/hosts.
    QStringList m_replaced;
};

} // namespace dynakv::test
