// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/transport/transport.h"

#include "daemon/cluster/transport/link.h"
#include "daemon/cluster/transport/node_clock.h"
#include "daemon/cluster/transport/socket_options.h"
#include "shared/base/accept_errors.h"
#include "shared/base/limits.h"

#include <QHostAddress>
#include <QHostInfo>
#include <QLoggingCategory>
#include <QNetworkInterface>
#include <QNetworkProxy>
#include <QTcpSocket>
#include <QTimer>

#include <algorithm>

Q_LOGGING_CATEGORY(lcTransport, "dynakv.cluster.transport")

namespace dynakv::cluster {
namespace {

/// Limit of incoming links that have sent no Hello yet.
constexpr std::size_t kUnidentifiedMax = 64;
/// Connections that wait in the system until this thread accepts them. With Qt's 50, a flood would
/// keep others out.
constexpr int kBacklog = 1024;
/// One link to each member, and some more while links are being replaced.
constexpr std::size_t kLinksMax = std::size_t{base::limits::kMembersMax} + 128;
/// Pause after accept() failed, for example because there are too many open files.
constexpr int kAcceptPauseMs = 1000;

/// Resolves \a host; null if it is unknown. Only for start-up, because it may block.
QHostAddress addressOf(const QByteArray &host)
{
    if (host == "::")
        return QHostAddress(QHostAddress::Any); // Listen on IPv4 too, like most programs.
    const QHostAddress literal(QString::fromLatin1(host));
    if (!literal.isNull())
        return literal;
    const QList<QHostAddress> found = QHostInfo::fromName(QString::fromLatin1(host)).addresses();
    return found.isEmpty() ? QHostAddress() : found.first();
}

base::Error listenError(const QTcpServer &server, const base::Endpoint &address)
{
    using base::ErrorCode;
    const QByteArray where = address.toString();
    switch (server.serverError()) {
    case QAbstractSocket::AddressInUseError:
        return {ErrorCode::Busy, "another process listens on " + where +
                                     "; choose another port with --cluster-port"};
    case QAbstractSocket::SocketAccessError:
        return {ErrorCode::Denied, "the system does not permit listening on " + where +
                                       "; choose a port above 1023 with --cluster-port"};
    case QAbstractSocket::SocketAddressNotAvailableError:
        return {ErrorCode::Invalid, "this machine has no address " + address.host +
                                        "; listen on one of its own or on 0.0.0.0"};
    default:
        return {ErrorCode::Unavailable,
                "cannot listen on " + where + ": " + server.errorString().toUtf8()};
    }
}

void refuse(QTcpSocket *socket)
{
    socket->abort();
    socket->deleteLater();
}

} // namespace

Transport::Transport(Report report, QByteArrayList keys, BacklogPool backlogPool)
    : m_report(std::move(report))
    , m_keys(std::move(keys))
    , m_backlogPool(std::make_shared<BacklogPool>(backlogPool))
{
    m_counts.messages.resize(core::kMessageKinds);
    for (std::size_t kind = 0; kind < m_counts.messages.size(); ++kind)
        m_counts.messages[kind].kind = core::kindName(kind);
    m_server.setProxy(QNetworkProxy::NoProxy);
    m_server.setListenBacklogSize(kBacklog);
    // Queued, because QTcpServer would never stop accepting if clients connected faster than this
    // node refuses them.
    connect(&m_server, &QTcpServer::newConnection, this, &Transport::accept, Qt::QueuedConnection);
    connect(&m_dials, &DialPool::connected, this,
            [this](core::DialId dial, QTcpSocket *socket, int addresses) {
                open(socket, {.isOutgoing = true, .dial = dial, .addresses = addresses});
            });
    connect(&m_dials, &DialPool::failed, this,
            [this](core::DialId dial, core::DialFailed::Reason reason) {
                ++m_counts.dialsFailed;
                m_report(core::DialFailed{dial, reason});
            });
}

base::Result<void> Transport::listen(const base::Endpoint &address)
{
    const QHostAddress host = addressOf(address.host);
    if (host.isNull())
        return base::Error{base::ErrorCode::Invalid, "cannot listen on the unknown host '" +
                                                         address.host +
                                                         "'; use one of this machine's addresses"};
    if (!m_server.listen(host, address.port))
        return listenError(m_server, address);
    if (!address.isLoopback())
        limitPacketSize(m_server);
    base::AcceptErrors::watch(m_server, [this] {
        logWarning(QByteArray("the cluster port ") + base::AcceptErrors::kText);
        QTimer::singleShot(kAcceptPauseMs, &m_server, &QTcpServer::resumeAccepting);
    });
    if (!address.isWildcard() && !address.isLoopback())
        m_dials.setOwnAddress(host);
    return {};
}

void Transport::dial(core::DialId id, const base::Endpoint &target, int turn)
{
    if (m_isStopping || target.isEmpty() || target.port == 0)
        m_report(core::DialFailed{id, core::DialFailed::Reason::Other});
    else
        m_dials.dial(id, target, turn);
}

void Transport::send(core::LinkId link, const core::Message &message, qint64 waitMs)
{
    const auto found = m_links.find(link);
    if (found == m_links.end())
        return;
    ++m_counts.messages[message.index()].sent;
    found->second.link->send(message, waitMs);
}

void Transport::close(core::LinkId link)
{
    const auto found = m_links.find(link);
    if (found == m_links.end())
        return;
    found->second.isReported = false;
    found->second.link->closeWhenFlushed();
}

void Transport::setPaused(bool isPaused)
{
    m_isPaused = isPaused;
    for (const auto &[id, entry] : m_links)
        entry.link->setPaused(isPaused);
}

void Transport::stopConnecting()
{
    m_isStopping = true;
    m_server.close();
}

void Transport::closeAll()
{
    std::vector<core::LinkId> ids;
    for (const auto &[id, entry] : m_links)
        ids.push_back(id);
    for (const core::LinkId id : ids)
        close(id);
}

void Transport::accept()
{
    while (QTcpSocket *socket = m_server.nextPendingConnection()) {
        if (m_links.size() >= kLinksMax) {
            logWarning("refused a connection: there are already " + QByteArray::number(kLinksMax) +
                       " links");
            refuse(socket);
            continue;
        }
        limitUnidentified();
        open(socket, {});
    }
}

/// Closes a link without a Hello if there are too many of them: one of the host that has the most,
/// without the key before with it, silent before talking, old before new. So hosts that connect all
/// the time cannot keep out a node that is far away, whose Hello takes longer.
void Transport::limitUnidentified()
{
    std::vector<core::LinkId> ids;
    std::map<QByteArray, int> counts;
    for (const auto &[id, entry] : m_links) {
        if (entry.isIncoming && entry.isReported && !entry.link->hasHello()) {
            ids.push_back(id);
            ++counts[entry.host];
        }
    }
    if (ids.size() < kUnidentifiedMax)
        return;
    const auto rank = [&](core::LinkId id) {
        const Entry &entry = m_links.at(id);
        return std::tuple(-counts[entry.host], entry.link->hasSeenKey(),
                          entry.link->bytesReceived() > 0, id);
    };
    removeLink(std::ranges::min(ids, {}, rank), "there are too many connections without a Hello");
}

/// Creates a link for \a socket. Reports \a opened, with the link's id and addresses added.
void Transport::open(QTcpSocket *socket, core::LinkOpened opened)
{
    if (m_isStopping)
        return refuse(socket);
    auto cipher =
        m_keys.isEmpty() ? nullptr : std::make_unique<LinkCipher>(m_keys, opened.isOutgoing);
    auto *link = new Link(++m_lastLink, socket, std::move(cipher), m_backlogPool, this);
    const core::LinkId id = link->id();
    opened.link = id;
    opened.localHost = ownHostOn(*link);
    opened.peerHost = link->peerHost();
    m_links.emplace(id, Entry{link, opened.peerHost, !opened.isOutgoing});
    connect(link, &Link::received, this, [this, id](const core::Message &message) {
        ++m_counts.messages[message.index()].received;
        m_report(core::Received{id, message});
    });
    connect(link, &Link::overflowed, this, [this, id](bool isOver) {
        m_counts.overflows += isOver ? 0 : 1;
        m_report(core::LinkOverflowed{id, isOver});
    });
    connect(link, &Link::closed, this,
            [this, id](const QByteArray &fault) { removeLink(id, fault); });
    link->start();
    link->setPaused(m_isPaused);
    m_report(std::move(opened));
}

std::vector<core::LinkId> Transport::busyLinks() const
{
    std::vector<core::LinkId> busy;
    for (const auto &[id, entry] : m_links) {
        if (entry.link->isBusy())
            busy.push_back(id);
    }
    return busy;
}

std::vector<core::LinkId> Transport::takeReceivingLinks()
{
    std::vector<core::LinkId> receiving;
    for (const auto &[id, entry] : m_links) {
        if (entry.link->takeReceiving())
            receiving.push_back(id);
    }
    return receiving;
}

/// Returns the address at which the peer of \a link can reach this node. That is this end of the
/// link. If the node does not listen there, because it listens on IPv4 only or the address is valid
/// on one network only, it is another address of the same device. Empty: there is none.
QByteArray Transport::ownHostOn(const Link &link) const
{
    const auto isReachable = [this](const QHostAddress &address) {
        return address.protocol() == QAbstractSocket::IPv4Protocol ||
               (m_server.serverAddress() != QHostAddress(QHostAddress::AnyIPv4) &&
                !address.isLinkLocal());
    };
    const QHostAddress used(QString::fromLatin1(link.localHost()));
    if (isReachable(used) || link.localHost() == link.peerHost())
        return link.localHost();
    for (const QNetworkInterface &device : QNetworkInterface::allInterfaces()) {
        const QList<QNetworkAddressEntry> entries = device.addressEntries();
        const auto isUsed = [&](const QNetworkAddressEntry &entry) { return entry.ip() == used; };
        if (std::ranges::none_of(entries, isUsed))
            continue;
        for (const QNetworkAddressEntry &entry : entries) {
            if (isReachable(entry.ip()))
                return lastingAddress(entry.ip()).toString().toLatin1();
        }
    }
    return {};
}

void Transport::removeLink(core::LinkId id, const QByteArray &fault)
{
    const auto found = m_links.find(id);
    if (found == m_links.end())
        return;
    const Entry entry = found->second;
    m_links.erase(found);
    entry.link->disconnect(this);
    entry.link->deleteLater();
    m_counts.bytesSent += entry.link->bytesSent();
    m_counts.bytesReceived += entry.link->bytesReceived();
    if (!fault.isEmpty()) {
        ++m_counts.faults;
        logWarning("closed the link to " + entry.link->peerText() + ": " + fault);
    }
    if (entry.isReported)
        m_report(core::LinkClosed{id, fault});
}

core::TrafficCounts Transport::counts() const
{
    core::TrafficCounts counts = m_counts;
    for (const auto &[id, entry] : m_links) {
        counts.bytesSent += entry.link->bytesSent();
        counts.bytesReceived += entry.link->bytesReceived();
    }
    counts.links = static_cast<qint64>(m_links.size());
    return counts;
}

void Transport::logWarning(const QByteArray &text)
{
    const auto suppressed = m_logThrottle.admit(monotonicMs());
    if (!suppressed)
        return;
    QByteArray more;
    if (*suppressed > 0)
        more = " (" + QByteArray::number(*suppressed) + " similar warnings suppressed)";
    qCWarning(lcTransport).noquote() << QString::fromUtf8(text + more);
}

} // namespace dynakv::cluster
