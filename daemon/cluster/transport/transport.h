// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/cluster/transport/backlog.h"
#include "daemon/cluster/transport/dial_pool.h"
#include "daemon/core/data/cluster_counts.h"
#include "daemon/core/data/event.h"
#include "shared/base/log_throttle.h"
#include "shared/base/result.h"

#include <QObject>
#include <QTcpServer>

#include <functional>
#include <map>
#include <memory>

namespace dynakv::cluster {

class Link;

/// Owns all connections of a node: listens, connects, and reports core events of the links.
///
/// Unknown clients cannot use up resources. At most 64 incoming links may wait for their Hello,
/// each for 3 s and with 4 KiB of data. The host with the most of them loses one first. Their
/// errors are logged at most every 5 s.
///
/// Thread: the node thread. These functions may call `report` before they return, so it must only
/// queue the event.
class Transport final : public QObject
{
public:
    using Report = std::function<void(core::Event)>;

    /// \a keys encrypt the links. There are none if the cluster has no secret.
    explicit Transport(Report report, QByteArrayList keys = {}, BacklogPool backlogPool = {});

    /// Fails with Busy if another process uses the port, and with Denied if the system forbids it.
    base::Result<void> listen(const base::Endpoint &address);
    [[nodiscard]] quint16 port() const { return m_server.serverPort(); }

    void dial(core::DialId id, const base::Endpoint &target, int turn = 0);
    /// See core::Send for \a waitMs.
    void send(core::LinkId link, const core::Message &message, qint64 waitMs = 0);
    /// Sends the waiting messages, then closes the link. Reports no further events of this link.
    void close(core::LinkId link);
    /// Pauses reading on all links. The peers then have to wait, because TCP buffers fill up.
    void setPaused(bool isPaused);

    void stopConnecting();
    void closeAll();
    /// Returns the number of links, including those that are closing.
    [[nodiscard]] std::size_t linkCount() const { return m_links.size(); }
    [[nodiscard]] std::vector<core::LinkId> busyLinks() const;
    /// See core::Tick::receivingLinks. To be called once in each tick.
    std::vector<core::LinkId> takeReceivingLinks();
    [[nodiscard]] core::TrafficCounts counts() const;

private:
    struct Entry
    {
        Link *link = nullptr;
        QByteArray host = {}; ///< The peer's.
        bool isIncoming = false;
        bool isReported = true; ///< False after close().
    };

    void accept();
    void limitUnidentified();
    void open(QTcpSocket *socket, core::LinkOpened opened);
    [[nodiscard]] QByteArray ownHostOn(const Link &link) const;
    void removeLink(core::LinkId id, const QByteArray &fault);
    void logWarning(const QByteArray &text);

    Report m_report;
    QByteArrayList m_keys;
    QTcpServer m_server;
    DialPool m_dials;
    std::map<core::LinkId, Entry> m_links = {};
    std::shared_ptr<BacklogPool> m_backlogPool;
    core::LinkId m_lastLink = 0;
    bool m_isPaused = false;
    bool m_isStopping = false;
    base::LogThrottle m_logThrottle{5000};
    core::TrafficCounts m_counts; ///< Its byte counts cover closed links only.
};

} // namespace dynakv::cluster
