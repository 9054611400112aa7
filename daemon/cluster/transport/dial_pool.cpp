// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/transport/dial_pool.h"

#include "daemon/cluster/transport/socket_options.h"
#include "shared/base/limits.h"

#include <QHostAddress>
#include <QNetworkInterface>
#include <QNetworkProxy>
#include <QTcpSocket>
#include <QTimer>

#include <algorithm>
#include <functional>
#include <utility>

namespace dynakv::cluster {
namespace {

using Reason = core::DialFailed::Reason;

constexpr int kActiveDialsMax = 64; ///< Above what core::Dialer has in flight.
constexpr int kTriesMax = 16;       ///< Addresses that one dial tries.
/// An address that has not answered for this long does not keep the next one waiting (RFC 8305).
constexpr int kPatienceMs = 250;
constexpr std::size_t kPendingDialsMax = 2 * std::size_t{base::limits::kMembersMax};

Reason reasonFor(QAbstractSocket::SocketError error)
{
    switch (error) {
    case QAbstractSocket::ConnectionRefusedError:
        return Reason::Refused;
    case QAbstractSocket::HostNotFoundError:
        return Reason::UnknownName;
    case QAbstractSocket::NetworkError:
        return Reason::Unreachable;
    case QAbstractSocket::SocketTimeoutError:
        return Reason::TimedOut;
    default:
        return Reason::Other;
    }
}

/// A connection to an unused local port can reach its own socket, if the system chose that port as
/// the source port (TCP simultaneous open). Then no node listens there.
bool isConnectedToItself(const QTcpSocket &socket)
{
    return socket.localPort() == socket.peerPort() && socket.localAddress() == socket.peerAddress();
}

/// Counts the addresses of \a family. Debian lists a machine's own name with a loopback address
/// too, so those do not count.
int countOf(const QList<QHostAddress> &addresses, QAbstractSocket::NetworkLayerProtocol family)
{
    return static_cast<int>(std::ranges::count_if(addresses, [family](const QHostAddress &each) {
        return each.protocol() == family && !each.isLoopback();
    }));
}

/// Returns how many machines a name with these addresses may stand for. Most machines have one IPv4
/// and one IPv6 address.
int machinesOf(const QList<QHostAddress> &addresses)
{
    if (countOf(addresses, QAbstractSocket::IPv4Protocol) <= 1 &&
        countOf(addresses, QAbstractSocket::IPv6Protocol) <= 1)
        return 1;
    const QList<QHostAddress> own = QNetworkInterface::allAddresses();
    const auto isOwn = [&](const QHostAddress &each) {
        return each.isLoopback() || own.contains(each);
    };
    return std::ranges::all_of(addresses, isOwn) ? 1 : static_cast<int>(addresses.size());
}

/// One dial: tries the addresses of its target, each soon after the last one, until one accepts the
/// connection.
class Dial final : public QObject
{
public:
    struct Result
    {
        QTcpSocket *socket = nullptr; ///< Null if the dial has failed.
        Reason reason = Reason::Other;
        int addresses = 1;
    };
    using Done = std::function<void(const Result &)>;

    /// \a ownAddress: see DialPool::setOwnAddress().
    Dial(const core::Dial &dial, net::NameLookup &names, const QHostAddress &ownAddress, Done done,
         QObject *parent)
        : QObject(parent)
        , m_target(dial.target)
        , m_turn(dial.turn)
        , m_names(names)
        , m_ownAddress(ownAddress)
        , m_done(std::move(done))
    {
        m_deadline.setSingleShot(true);
        connect(&m_deadline, &QTimer::timeout, this, [this] {
            m_result.reason = m_tries == 0 ? Reason::NoNameServer : Reason::TimedOut;
            finish();
        });
        m_patience.setSingleShot(true);
        connect(&m_patience, &QTimer::timeout, this, &Dial::tryNext);
    }

    void start()
    {
        m_deadline.start(core::kDialTimeoutMs);
        const QHostAddress address(QString::fromLatin1(m_target.host));
        if (!address.isNull()) {
            m_untried = {address};
            return tryNext();
        }
        connect(&m_names, &net::NameLookup::found, this, &Dial::found);
        m_names.start(m_target.host);
    }

private:
    void found(const QByteArray &name, const QList<QHostAddress> &addresses)
    {
        if (name != m_target.host)
            return;
        m_names.disconnect(this);
        m_untried = addresses;
        m_result.reason = Reason::UnknownName;
        m_result.addresses = machinesOf(addresses);
        if (m_result.addresses > 1) {
            m_addresses = addresses;
            // The system may return them in another order each time.
            std::sort(m_untried.begin(), m_untried.end(), [](const auto &left, const auto &right) {
                return left.toString() < right.toString();
            });
            std::rotate(m_untried.begin(), m_untried.begin() + m_turn % m_untried.size(),
                        m_untried.end());
        }
        // This is a name of this machine, whose nodes may listen on another of its addresses.
        if (!m_ownAddress.isNull() && std::ranges::any_of(addresses, &QHostAddress::isLoopback))
            m_untried.append(m_ownAddress);
        tryNext();
    }

    void tryNext()
    {
        if (m_untried.isEmpty() || m_tries == kTriesMax) {
            if (m_failures == m_tries)
                finish();
            return;
        }
        ++m_tries;
        m_patience.start(kPatienceMs);
        auto *socket = new QTcpSocket(this);
        socket->setProxy(QNetworkProxy::NoProxy);
        const QHostAddress address = m_untried.takeFirst();
        avoidTemporaryAddress(*socket, address, m_target.port);
        const auto fail = [this, socket](Reason reason) {
            // No node runs there only if all addresses refuse.
            if (++m_failures == 1 || reason != Reason::Refused)
                m_result.reason = reason;
            socket->disconnect(this);
            tryNext();
        };
        connect(socket, &QTcpSocket::errorOccurred, this,
                [fail](QAbstractSocket::SocketError error) { fail(reasonFor(error)); });
        connect(socket, &QTcpSocket::connected, this, [this, socket, fail] {
            if (isConnectedToItself(*socket))
                return fail(Reason::Refused);
            socket->disconnect(this);
            socket->setParent(nullptr);
            m_result.socket = socket;
            finish();
        });
        socket->connectToHost(address, m_target.port);
    }

    void finish()
    {
        m_deadline.stop();
        m_patience.stop();
        m_names.disconnect(this);
        for (const QObject *socket : findChildren<QTcpSocket *>())
            socket->disconnect(this);
        deleteLater();
        std::exchange(m_done, [](const Result &) {})(m_result);
    }

    base::Endpoint m_target;
    int m_turn;
    net::NameLookup &m_names;
    QHostAddress m_ownAddress;
    Done m_done;
    Result m_result = {};
    QTimer m_deadline;
    QTimer m_patience;
    /// The addresses of a name that may stand for several machines.
    QList<QHostAddress> m_addresses = {};
    QList<QHostAddress> m_untried = {};
    int m_tries = 0;
    int m_failures = 0;
};

} // namespace

void DialPool::dial(core::DialId id, const base::Endpoint &target, int turn)
{
    if (m_pending.size() >= kPendingDialsMax) {
        Q_EMIT failed(id, Reason::Other);
        return;
    }
    m_pending.push_back({id, target, turn});
    startNext();
}

void DialPool::startNext()
{
    if (m_isStarting)
        return;
    m_isStarting = true;
    while (m_activeDials < kActiveDialsMax && !m_pending.empty()) {
        const core::Dial next = m_pending.front();
        m_pending.pop_front();
        start(next);
    }
    m_isStarting = false;
}

void DialPool::start(const core::Dial &next)
{
    ++m_activeDials;
    auto *dial = new Dial(
        next, m_names, m_ownAddress,
        [this, id = next.dial](const Dial::Result &result) {
            --m_activeDials;
            if (result.socket)
                Q_EMIT connected(id, result.socket, result.addresses);
            else
                Q_EMIT failed(id, result.reason);
            startNext();
        },
        this);
    dial->start();
}

} // namespace dynakv::cluster
