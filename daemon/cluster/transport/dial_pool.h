// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/effect.h"
#include "daemon/core/data/event.h"
#include "shared/net/name_lookup.h"

#include <deque>

class QTcpSocket;

namespace dynakv::cluster {

/// Opens outgoing connections, up to 16 at a time.
///
/// Each dial looks the host name up again and tries all its IP addresses. It ends with connected()
/// or failed() at most core::kDialTimeoutMs after it started.
///
/// Thread: the node thread, also for the signals.
class DialPool final : public QObject
{
    Q_OBJECT
public:
    /// Sets where this node listens, unless it listens on all addresses. It is tried too if a name
    /// leads to the loopback: other nodes know this machine's own name at that address.
    void setOwnAddress(const QHostAddress &address) { m_ownAddress = address; }
    /// \a turn: see core::Dial.
    void dial(core::DialId id, const base::Endpoint &target, int turn);

Q_SIGNALS:
    /// The receiver takes ownership of \a socket. For \a addresses, see core::LinkOpened.
    void connected(quint64 dial, QTcpSocket *socket, int addresses);
    void failed(quint64 dial, dynakv::core::DialFailed::Reason reason);

private:
    void startNext();
    void start(const core::Dial &next);

    net::NameLookup m_names;
    QHostAddress m_ownAddress = {};
    std::deque<core::Dial> m_pending = {};
    int m_activeDials = 0;
    bool m_isStarting = false; ///< Prevents recursion when a dial fails immediately.
};

} // namespace dynakv::cluster
