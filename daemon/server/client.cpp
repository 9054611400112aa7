// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/server/client.h"

#include "daemon/server/worker.h"

#include <utility>

namespace dynakv::server {
namespace {

/// Turns that a new client needs until its token has arrived: for the handshake and the request.
constexpr int kFirstTurns = 4;

} // namespace

Client::Client(qintptr descriptor, Worker &worker, QByteArrayView plainRefusal)
    : m_worker(worker)
    , m_client(descriptor, worker.poller(), worker.config().tls.get(), plainRefusal)
    , m_unauthenticatedSinceMs(worker.nowMs())
    , m_inputMemory(worker.config().memory)
    , m_outputMemory(worker.config().memory)
{
    if (m_client.isOpen())
        m_peerAddress = m_client.ends().peer;
    m_caller = std::make_shared<base::api::Caller>(callerOf(m_peerAddress, nullptr));
    if (!m_client.isOpen())
        return;
    // Otherwise the watch of a machine that has vanished keeps its connection for 15 minutes.
    constexpr int kGraceMs = 30'000;
    net::limitDeliveryTime(descriptor, worker.config().writeStallMs + kGraceMs);
}

void Client::countTurn()
{
    if (m_firstTurns < kFirstTurns) {
        ++m_firstTurns;
        m_unauthenticatedSinceMs = m_worker.nowMs();
    }
}

void Client::identify(const std::shared_ptr<const security::Rights> &rights)
{
    if (rights == m_rights)
        return;
    m_rights = rights;
    if (rights == security::unlimitedRights()) // The cluster has no tokens.
        return;
    m_caller = std::make_shared<base::api::Caller>(callerOf(m_peerAddress, rights.get()));
    reportToken();
}

void Client::reportToken() const
{
    if (m_rights && m_rights->id != 0)
        m_worker.config().whenUsed(*m_rights);
}

void Client::setAuthenticated(bool isAuthenticated)
{
    if (std::exchange(m_isAuthenticated, isAuthenticated) != isAuthenticated) {
        m_worker.countAuthenticated(isAuthenticated ? 1 : -1);
        m_unauthenticatedSinceMs = m_worker.nowMs();
    }
    m_client.setOthersFirst(!isAuthenticated);
}

bool Client::countFor(quint64 token)
{
    if (token == m_token)
        return true;
    m_outputMemory.setToken(token);
    const int count = m_worker.changeToken(std::exchange(m_token, token), token);
    const int all = m_worker.config().connectionsMax;
    m_isSurplus = count > std::max(all / 2, 1);
    if (m_isSurplus)
        m_worker.config().whenFull();
    if (!m_isSurplus || count <= all * 3 / 4)
        return true;
    m_worker.changeToken(std::exchange(m_token, 0), 0);
    return false;
}

bool Client::holdInput(qsizetype bytes, quint64 token)
{
    const qsizetype before = m_inputMemory.bytes();
    if (bytes == before)
        return true;
    m_inputMemory.setToken(token);
    if (!(bytes < before ? m_inputMemory.count(bytes) : m_inputMemory.reserve(bytes)))
        return false;
    m_worker.metrics().bodyBytes.add(bytes - before);
    return true;
}

qsizetype Client::backlogBytesMax() const
{
    return m_isAuthenticated && !m_isShortOfSpace ? m_worker.config().backlogBytesMax : 0;
}

void Client::sendOutput(qsizetype heldBytes)
{
    m_heldBytes = heldBytes;
    m_client.flush();
    if (m_client.bytesToWrite() > 0 && m_writeDeadlineMs == 0)
        m_writeDeadlineMs = m_worker.nowMs() + m_worker.config().writeStallMs;
    accountUnsent();
}

void Client::noteWritten()
{
    m_writeDeadlineMs =
        m_client.bytesToWrite() > 0 ? m_worker.nowMs() + m_worker.config().writeStallMs : 0;
    accountUnsent();
}

/// A large response has reserved its space before. Small ones can exceed the budget, and then the
/// client has to read all of them before it gets more.
void Client::accountUnsent()
{
    const qsizetype unsent = hasSocket() ? m_client.bytesToWrite() : 0;
    if (unsent != m_accountedUnsent)
        m_worker.metrics().unsentBytes.add(unsent - std::exchange(m_accountedUnsent, unsent));
    const qsizetype stepBytes = m_isStream && unsent > 0 ? base::Reservation::kStepBytes : 0;
    const bool fits = m_outputMemory.count(hasSocket() ? unsent + m_heldBytes + stepBytes : 0);
    m_isShortOfSpace = unsent > 0 && (m_isShortOfSpace || !fits);
}

bool Client::sweepWrites(qint64 nowMs)
{
    if (m_writeDeadlineMs == 0 || nowMs < m_writeDeadlineMs)
        return false;
    if (m_client.sendMore()) {
        onWritten();
    } else {
        m_worker.metrics().addCut(Cut::WriteTimeout);
        m_client.cut();
        close();
    }
    return true;
}

void Client::checkOut()
{
    m_client.close();
    accountUnsent();
    holdInput(0, 0);
    m_worker.changeToken(std::exchange(m_token, 0), 0);
    m_worker.forget(this);
}

qint64 Client::unauthenticatedMs(qint64 nowMs) const
{
    if (m_isAuthenticated)
        return 0;
    const bool isWaiting = m_firstTurns < kFirstTurns && m_client.hasInput();
    return isWaiting ? 0 : nowMs - m_unauthenticatedSinceMs;
}

void Client::cutUnauthenticated()
{
    m_worker.metrics().addCut(Cut::Unauthenticated);
    m_client.cut();
    close();
}

} // namespace dynakv::server
