// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/client.h"

#include "daemon/http/front_door.h"

#include <utility>

namespace dynakv::http {
namespace {

/// Turns that a new client needs until its token has arrived: for the handshake and the request.
constexpr int kFirstTurns = 4;

} // namespace

Client::Client(qintptr descriptor, FrontDoor &door, QByteArrayView plainRefusal)
    : m_door(door)
    , m_client(descriptor, door.poller(), door.config().tls.get(), plainRefusal)
    , m_strangerSinceMs(door.nowMs())
    , m_inputMemory(door.config().memory)
    , m_answerMemory(door.config().memory)
{
    if (!m_client.isOpen())
        return;
    m_peerAddress = m_client.ends().peer;
    // Otherwise the watch of a machine that has vanished keeps its connection for 15 minutes.
    constexpr int kGraceMs = 30'000;
    net::limitDeliveryTime(descriptor, door.config().writeStallMs + kGraceMs);
}

void Client::countTurn()
{
    if (m_firstTurns < kFirstTurns) {
        ++m_firstTurns;
        m_strangerSinceMs = m_door.nowMs();
    }
}

void Client::setKnown(bool isKnown)
{
    if (std::exchange(m_isKnown, isKnown) != isKnown) {
        m_door.countKnown(isKnown ? 1 : -1);
        m_strangerSinceMs = m_door.nowMs();
    }
    m_client.setOthersFirst(!isKnown);
}

bool Client::countFor(quint64 token)
{
    if (token == m_token)
        return true;
    m_answerMemory.setToken(token);
    const int count = m_door.changeToken(std::exchange(m_token, token), token);
    const int all = m_door.config().connectionsMax;
    m_isSurplus = count > std::max(all / 2, 1);
    if (m_isSurplus)
        m_door.config().whenFull();
    if (!m_isSurplus || count <= all * 3 / 4)
        return true;
    m_door.changeToken(std::exchange(m_token, 0), 0);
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
    m_door.metrics().bodyBytes.add(bytes - before);
    return true;
}

qsizetype Client::backlogBytesMax() const
{
    return m_isKnown && !m_isShortOfRoom ? m_door.config().backlogBytesMax : 0;
}

void Client::sendAnswers(qsizetype heldBytes)
{
    m_heldBytes = heldBytes;
    m_client.flush();
    if (m_client.bytesToWrite() > 0 && m_writeDeadlineMs == 0)
        m_writeDeadlineMs = m_door.nowMs() + m_door.config().writeStallMs;
    accountUnsent();
}

void Client::noteWritten()
{
    m_writeDeadlineMs =
        m_client.bytesToWrite() > 0 ? m_door.nowMs() + m_door.config().writeStallMs : 0;
    accountUnsent();
}

/// A large answer has reserved its room before. Small ones can exceed the budget, and then the
/// client has to read all of them before it gets more.
void Client::accountUnsent()
{
    const qsizetype unsent = hasSocket() ? m_client.bytesToWrite() : 0;
    if (unsent != m_accountedUnsent)
        m_door.metrics().unsentBytes.add(unsent - std::exchange(m_accountedUnsent, unsent));
    const bool fits = m_answerMemory.count(hasSocket() ? unsent + m_heldBytes : 0);
    m_isShortOfRoom = unsent > 0 && (m_isShortOfRoom || !fits);
}

bool Client::sweepWrites(qint64 nowMs)
{
    if (m_writeDeadlineMs == 0 || nowMs < m_writeDeadlineMs)
        return false;
    if (m_client.sendMore()) {
        onWritten();
    } else {
        m_door.metrics().addCut(Cut::WriteTimeout);
        m_client.cut();
        leave();
    }
    return true;
}

void Client::checkOut()
{
    m_client.close();
    accountUnsent();
    holdInput(0, 0);
    m_door.changeToken(std::exchange(m_token, 0), 0);
    m_door.forget(this);
}

qint64 Client::strangerMs(qint64 nowMs) const
{
    if (m_isKnown)
        return 0;
    const bool isWaiting = m_firstTurns < kFirstTurns && m_client.hasInput();
    return isWaiting ? 0 : nowMs - m_strangerSinceMs;
}

void Client::cutStranger()
{
    m_door.metrics().addCut(Cut::Stranger);
    m_client.cut();
    leave();
}

} // namespace dynakv::http
