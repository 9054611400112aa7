// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/server/client.h"
#include "daemon/http/http_message.h"
#include "daemon/http/request_reader.h"
#include "shared/base/mailbox.h"

#include <memory>
#include <optional>

namespace dynakv::http {

class Site;

/// Produces a body in parts that it passes to Connection::sendPart(). The
/// connection owns it, and destroys it when the client leaves or the node stops.
///
/// Thread: the connection's.
class BodyStream
{
public:
    BodyStream() = default;
    virtual ~BodyStream() = default;
    BodyStream(const BodyStream &) = delete;
    BodyStream &operator=(const BodyStream &) = delete;

    /// Called when the last part has been sent and there is space for the next one.
    virtual void onSent() = 0;
};

/// The connection of one HTTP client. It reads requests, passes them to the Service, and writes the
/// responses. It handles one request at a time, so that pipelined requests are answered in order.
///
/// Thread: the worker's. It deletes itself after close().
class Connection final : public QObject, public server::Client
{
public:
    /// Owns \a descriptor from now on. If the system refuses it, hasSocket() is false. The worker
    /// of \a site is the parent of the connection.
    Connection(qintptr descriptor, Site &site);

    /// Refuses the request or closes the connection if a deadline has passed.
    void sweep(qint64 nowMs) override;
    [[nodiscard]] qint64 unauthenticatedMs(qint64 nowMs) const override;
    /// Returns for how long the client has sent no request and got no response. 0: it is busy.
    [[nodiscard]] qint64 idleMs(qint64 nowMs) const override;
    /// Closes the connection after its current answer. An idle one closes now, or after
    /// ServerConfig::lastRequestMs if it was used lately.
    void drain() override;
    void close() override;

    // For the Service.
    /// Answers the current request. Call it once for each request, now or later.
    /// Returns the status that the client gets: 503 if a large response has no space.
    int answer(HttpResponse response);
    /// Stops counting the body of the current request, because the service counts it from now on.
    void releaseBody() { holdInput(0, 0); }

    // For a response with a body in parts.
    /// Lets \a stream send the body of the current answer. Call it before answer(), which then
    /// sends only the head. For a HEAD request or a refusal, \a stream is destroyed unused.
    void setBodyStream(std::unique_ptr<BodyStream> stream);
    /// Whether the last part has been sent. A stream that waits for this never has more than one
    /// part in memory.
    [[nodiscard]] bool hasSpace() const;
    /// Sends the next part of the body. A caller must expect that this destroys the stream.
    void sendPart(const QByteArray &part);
    /// Ends the body, so that the client knows that it is complete. Destroys the stream.
    void endStream();

private:
    enum class Phase : quint8 {
        Reading, ///< Between requests, or within one.
        Answering,
        Streaming, ///< A BodyStream sends the body. Input is ignored.
        Lingering, ///< Sends the last response and ignores input until the client closes.
        Closed,
    };

    void onReadable();
    void pump();
    [[nodiscard]] bool isBackedUp();
    [[nodiscard]] RequestReader::Result readRequest();
    [[nodiscard]] bool takeInput();
    [[nodiscard]] bool readMore();
    [[nodiscard]] bool staysOpen() const;
    void deliver(HttpRequest &request);
    void goOnAfterAnswer();
    void sendOutputSoon();
    void sendResponse(const HttpResponse &response);
    [[nodiscard]] HttpResponse responseFor(const Refusal &refusal) const;
    void refuse(const Refusal &refusal);
    void expectRequest();
    void beginStream();
    [[nodiscard]] bool isChunked() const;
    void linger();
    void queueResponse(const HttpResponse &response, QByteArrayView requestId, bool closes);
    void sendNow(QByteArrayView wire);
    void onWritten() override;
    void closeOnceSent();

    Site &m_site;
    RequestReader m_reader;
    Phase m_phase = Phase::Reading;
    bool m_isRead = false;        ///< The current request is a GET or HEAD.
    bool m_hasInput = false;      ///< The socket may have unread input.
    bool m_isPipelined = false;   ///< The current request began before the last one was answered.
    bool m_hasInputEnded = false; ///< The client has closed its side.
    qint64 m_deadlineMs = 0;
    qint64 m_tokenEndsMs = 0; ///< When its token expires. A stream ends then.
    qint64 m_timedBody = 0;   ///< Body bytes that m_deadlineMs already takes into account.
    bool m_isServing = false; ///< Service::serve() is running.
    std::optional<HttpResponse> m_response = {}; ///< The response, until it can be sent.
    std::unique_ptr<BodyStream> m_stream = {};
    base::EndOfTurn m_lateSend{[this] { sendOutput(); }};
};

} // namespace dynakv::http
