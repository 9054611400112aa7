// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/connection.h"

#include "daemon/server/worker.h"

#include <utility>

/// Answers whose body a BodyStream sends in parts.
namespace dynakv::http {

void Connection::setBodyStream(std::unique_ptr<BodyStream> stream)
{
    if (m_phase == Phase::Answering)
        m_stream = std::move(stream);
}

void Connection::beginStream()
{
    constexpr int kStreamSystemBytes = 128 * 1024;
    m_phase = Phase::Streaming;
    m_isStream = true;
    m_deadlineMs = m_tokenEndsMs;
    // The connection closes after the stream, so pipelined requests are not answered. The client
    // can tell from the closed connection.
    m_reader.clear();
    m_client.setReading(true);
    // Otherwise the system would buffer megabytes for each client that does not read.
    m_client.limitSendBuffer(kStreamSystemBytes);
    sendOutput();
    if (m_hasInputEnded)
        close();
    else if (m_worker.isDraining())
        endStream();
}

bool Connection::isChunked() const
{
    return m_stream && !m_reader.exchange().isHttp10;
}

bool Connection::hasSpace() const
{
    return m_phase == Phase::Streaming && m_client.bytesToWrite() == 0;
}

void Connection::sendPart(const QByteArray &part)
{
    if (m_phase != Phase::Streaming)
        return;
    sendNow(isChunked() ? QByteArray::number(part.size(), 16) + "\r\n" + part + "\r\n" : part);
    if (!m_isShortOfSpace || !hasSocket())
        return;
    // A stream has no request that could be refused.
    m_worker.metrics().addCut(server::Cut::Unsent);
    m_client.cut();
    sendOutput();
    // Queued, because the caller still uses the connection.
    QMetaObject::invokeMethod(this, &Connection::close, Qt::QueuedConnection);
}

void Connection::endStream()
{
    const bool needsLastChunk = isChunked();
    m_stream.reset();
    if (needsLastChunk)
        sendNow("0\r\n\r\n");
    linger();
}

} // namespace dynakv::http
