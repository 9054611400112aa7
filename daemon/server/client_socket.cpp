// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/server/client_socket.h"

#include "shared/base/monotonic_clock.h"

#include <utility>

namespace dynakv::server {
namespace {

/// Sent bytes are removed from the buffer in steps of at least this size.
constexpr qsizetype kCompactBytes = 16 * 1024;
/// Largest buffer that is kept when everything has been sent.
constexpr qsizetype kKeptCapacity = 8 * 1024;

} // namespace

ClientSocket::ClientSocket(qintptr descriptor, SocketPoller &poller, TlsIdentity *tls,
                           QByteArrayView plainRefusal)
    : m_descriptor(descriptor)
    , m_poller(poller)
{
    if (!net::prepare(m_descriptor)) {
        close();
        return;
    }
    if (tls)
        m_tls.emplace(tls->context(), m_descriptor, plainRefusal);
    await({true, false});
}

ClientSocket::~ClientSocket()
{
    close();
}

void ClientSocket::onReady(SocketEvents events)
{
    if (events.writing && m_awaited.writing && sendMore())
        Q_EMIT written();
    if (events.reading && m_awaited.reading)
        Q_EMIT readable();
}

void ClientSocket::await(SocketEvents events)
{
    events.areOthersFirst = (events.reading || events.writing) &&
                            (m_letsOthersFirst || (m_tls && m_tls->isHandshaking()));
    if (events == m_awaited || !isOpen())
        return;
    m_awaited = events;
    if (!m_poller.await(m_descriptor, *this, events))
        fail();
}

net::Transfer ClientSocket::read(char *data, qsizetype bytesMax)
{
    if (!isOpen())
        return {};
    if (m_tls)
        return m_tls->receive(data, bytesMax);
    const qint64 nowMs = base::monotonicMs();
    const net::Transfer transfer = net::receive(m_descriptor, data, bytesMax);
    if (transfer.bytes > 0)
        m_inputAfterMs = m_emptyAtMs;
    if (transfer.bytes < bytesMax)
        m_emptyAtMs = nowMs;
    return transfer;
}

/// Input that has arrived since a recent read is not old, which saves a system call.
bool ClientSocket::isAbandoned(int ageMs) const
{
    return (!m_inputAfterMs || base::monotonicMs() - *m_inputAfterMs >= ageMs) &&
           net::isAbandoned(m_descriptor, ageMs);
}

void ClientSocket::setReading(bool isOn)
{
    await({isOn, m_awaited.writing});
}

void ClientSocket::setOthersFirst(bool isOn)
{
    m_letsOthersFirst = isOn;
    await(m_awaited);
}

void ClientSocket::flush()
{
    if (!isOpen())
        m_unsent = QByteArray();
    else if (bytesToWrite() > 0 && !m_awaited.writing)
        sendSome();
}

bool ClientSocket::sendMore()
{
    const qsizetype before = bytesToWrite();
    if (isOpen())
        sendSome();
    return isOpen() && (before == 0 || bytesToWrite() < before);
}

qsizetype ClientSocket::sendUnbuffered(QByteArrayView bytes)
{
    if (!isOpen())
        return 0;
    const net::Transfer transfer = m_tls ? m_tls->send(bytes) : net::send(m_descriptor, bytes);
    if (transfer.outcome == net::Outcome::Failed)
        fail();
    else
        await({m_awaited.reading, transfer.bytes < bytes.size()});
    return transfer.bytes;
}

void ClientSocket::sendSome()
{
    const QByteArrayView unsent = QByteArrayView(m_unsent).sliced(m_sentBytes);
    const net::Transfer transfer = m_tls ? m_tls->send(unsent) : net::send(m_descriptor, unsent);
    if (transfer.outcome == net::Outcome::Failed)
        return fail();
    m_sentBytes += transfer.bytes;
    const bool isAllSent = bytesToWrite() == 0;
    if (isAllSent) {
        m_sentBytes = 0;
        if (m_unsent.capacity() > kKeptCapacity)
            m_unsent = QByteArray();
        else
            m_unsent.resize(0);
    } else if (m_sentBytes >= kCompactBytes && m_sentBytes >= m_unsent.size() / 2) {
        // A copy, because remove() would keep the memory, and no limit counts sent bytes.
        m_unsent = m_unsent.sliced(std::exchange(m_sentBytes, 0));
    }
    await({m_awaited.reading, !isAllSent});
    if (isAllSent && m_endsWriting)
        closeWriting();
}

void ClientSocket::closeWriting()
{
    m_endsWriting = true;
    if (!isOpen() || bytesToWrite() > 0)
        return;
    if (m_tls)
        m_tls->closeWriting();
    net::closeWriting(m_descriptor);
}

void ClientSocket::limitSendBuffer(int bytes)
{
    if (isOpen())
        net::limitSendBuffer(m_descriptor, bytes);
}

void ClientSocket::fail()
{
    close();
    // Queued, because the caller may not expect the connection to end now.
    QMetaObject::invokeMethod(this, &ClientSocket::gone, Qt::QueuedConnection);
}

void ClientSocket::close()
{
    if (isOpen())
        net::close(release());
}

void ClientSocket::cut()
{
    if (isOpen())
        net::setResetOnClose(m_descriptor);
    close();
}

qintptr ClientSocket::release()
{
    await({}); // Before the system reuses the descriptor.
    m_tls.reset();
    m_unsent = QByteArray();
    m_sentBytes = 0;
    return std::exchange(m_descriptor, -1);
}

} // namespace dynakv::server
