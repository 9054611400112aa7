// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/cluster/wire/frame_codec.h"
#include "shared/base/endpoint.h"

#include <QThread>

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <vector>

class QTcpServer;

namespace dynakv::test {

/// A proxy in front of the cluster port of a node. It can change the frames between that node and
/// the nodes that connect to the proxy. It supports only links without a cluster secret.
///
/// It has its own thread, so it works while the test waits for an answer.
class FrameRelay
{
public:
    /// Returns the frames to forward instead of a received one. Called on the relay's thread.
    using Rewrite = std::function<std::vector<cluster::Frame>(cluster::Frame)>;

    FrameRelay(base::Endpoint target, Rewrite rewrite);
    ~FrameRelay();
    Q_DISABLE_COPY_MOVE(FrameRelay)

    [[nodiscard]] quint16 port() const { return m_port; }
    /// Returns the number of received frames of this type, from both sides.
    [[nodiscard]] int seen(quint8 type) const { return m_seen.at(type); }
    /// Returns the number of links that one of the nodes has closed.
    [[nodiscard]] int endedLinks() const { return m_endedLinks; }

private:
    struct Side;
    void accept();
    void read(Side &from, Side &to);

    base::Endpoint m_target;
    Rewrite m_rewrite;
    quint16 m_port = 0;
    std::array<std::atomic<int>, 256> m_seen = {};
    std::atomic<int> m_endedLinks = 0;
    std::unique_ptr<QTcpServer> m_server;       ///< Used only on m_thread.
    std::vector<std::unique_ptr<Side>> m_sides; ///< Two per link. Used only on m_thread.
    QThread m_thread;
};

} // namespace dynakv::test
