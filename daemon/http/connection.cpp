// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/connection.h"

#include "daemon/http/site.h"
#include "daemon/http/problem_response.h"
#include "shared/base/request_scope.h"

#include <QLoggingCategory>
#include <QTimer>

#include <limits>
#include <utility>

namespace dynakv::http {
namespace {

Q_LOGGING_CATEGORY(lcConnection, "dynakv.http.connection", QtInfoMsg)

/// Limit for input that is read while a request is being answered.
constexpr qsizetype kAheadBytesMax = 64 * 1024;

constexpr Refusal kHeadTimedOut{408, "timeout", "The request head did not arrive in time."};
constexpr Refusal kBodyTimedOut{408, "timeout", "The body did not arrive in time."};
constexpr Refusal kAnswerTimedOut{503, "no_answer",
                                  "No answer was found in time; the outcome of a "
                                  "write is unknown."};
constexpr Refusal kOverloaded{503, "overload",
                              "Too many bodies are arriving at the same time; try later."};
constexpr Refusal kTooMuchUnsent{503, "overload",
                                 "Too many large answers are still on their way to slow clients."};
/// `overload` would tell the client that nothing was changed.
constexpr Refusal kAnswerDropped{
    503, "no_answer",
    "The request has run, but too many large answers are still on their way to slow clients."};
constexpr Refusal kTokenBusy{503, "overload",
                             "Half of all connections use this token already. Give each program a "
                             "token of its own, or raise --max-connections."};
constexpr Refusal kAbandoned{
    503, "overload",
    "The client closed the connection while the request waited; nothing was changed."};
constexpr Refusal kNotRouted{500, "internal", "The server lost this request."};

} // namespace

Connection::Connection(qintptr descriptor, Site &site)
    : QObject(&site.worker())
    , Client(descriptor, site.worker())
    , m_site(site)
    , m_reader(site.config(), [&site] { return site.nextRequestId(); })
{
    if (!m_client.isOpen()) {
        qCWarning(lcConnection) << "the system refused to set a connection up";
        return;
    }
    connect(&m_client, &server::ClientSocket::readable, this, &Connection::onReadable);
    connect(&m_client, &server::ClientSocket::written, this, &Connection::onWritten);
    connect(&m_client, &server::ClientSocket::gone, this, &Connection::close);
    expectRequest();
    // Otherwise a client that never begins TLS could stay for the whole idle time-out.
    if (m_worker.config().tls)
        m_deadlineMs = m_worker.nowMs() + m_worker.config().headTimeoutMs;
}

void Connection::onReadable()
{
    m_hasInput = true;
    switch (m_phase) {
    case Phase::Reading:
        return pump();
    case Phase::Answering:
        // Keep reading, up to a limit, to notice when the client leaves.
        while (m_reader.unreadBytes() < kAheadBytesMax && readMore()) {
        }
        m_hasInput |= m_reader.unreadBytes() >= kAheadBytesMax; // So pump() resumes the reading.
        return m_client.setReading(m_reader.unreadBytes() < kAheadBytesMax && !m_hasInputEnded);
    case Phase::Streaming:
    case Phase::Lingering:
        // No further request is answered, so the input is dropped.
        if (readMore())
            m_reader.clear();
        else if (m_hasInputEnded) {
            if (m_phase == Phase::Lingering)
                closeOnceSent();
            else
                close();
        }
        return;
    case Phase::Closed:
        return;
    }
}

void Connection::pump()
{
    countTurn();
    const qint64 endUs = m_worker.nowUs() + m_worker.config().turnUs;
    for (int requests = 0; m_phase == Phase::Reading && !isBackedUp();) {
        // A client without a token gets one response in each turn, and only if it reads them.
        const bool wantsMore = requests > 0 && (m_reader.unreadBytes() > 0 || m_hasInput);
        if (wantsMore && !isAuthenticated())
            return m_client.awaitTurn();
        if (wantsMore && m_worker.nowUs() >= endUs) {
            QMetaObject::invokeMethod(this, &Connection::pump, Qt::QueuedConnection);
            break;
        }
        const RequestReader::Result result = readRequest();
        if (std::holds_alternative<NeedMore>(result)) {
            if (!takeInput())
                break;
            continue;
        }
        ++requests;
        if (const auto *refusal = std::get_if<Refusal>(&result))
            refuse(*refusal);
        else
            deliver(*std::get<HttpRequest *>(result));
    }
    sendOutputSoon();
}

/// Small responses of one turn leave together at its end. A program on this machine that waits for
/// several of them, such as a proxy, is then woken only once.
void Connection::sendOutputSoon()
{
    constexpr qsizetype kSmallBytes = 4096;
    if (const qsizetype bytes = m_client.bytesToWrite(); bytes > 0 && bytes <= kSmallBytes)
        m_lateSend.request();
    else
        sendOutput();
}

/// Returns whether the client must read its responses before its next request is handled. Then
/// onWritten() continues.
bool Connection::isBackedUp()
{
    const qsizetype bytesMax = backlogBytesMax();
    if (m_reader.hasHead() || m_client.bytesToWrite() <= bytesMax)
        return false;
    sendOutput(); // Only bytes that the system does not take now count.
    if (m_client.bytesToWrite() <= bytesMax)
        return false;
    m_worker.metrics().backlogPauses.add();
    m_hasInput = true;
    m_client.setReading(false);
    return true;
}

/// Parses the input. Applies the limits that RequestReader does not know: deadlines, and the total
/// of all connections.
RequestReader::Result Connection::readRequest()
{
    const bool hadHead = m_reader.hasHead();
    const RequestReader::Result result = m_reader.read();
    if (!m_reader.hasHead())
        return result;
    if (!hadHead)
        m_worker.metrics().heads.add();
    if (std::holds_alternative<Refusal>(result))
        return result;
    if (!holdInput(m_reader.bodyBytes(), m_reader.token()))
        return kOverloaded;
    if (std::holds_alternative<NeedMore>(result)) {
        if (!hadHead) {
            m_deadlineMs = m_worker.nowMs() + m_worker.config().bodyGraceMs;
            m_timedBody = 0;
            if (m_reader.exchange().expectsContinue)
                sendNow("HTTP/1.1 100 Continue\r\n\r\n");
        }
        // Each byte moves the deadline as far as the minimum rate allows. So a client that was fast
        // may pause, but not longer than bodyPauseMsMax.
        const server::ServerConfig &config = m_worker.config();
        const qint64 newBytes = m_reader.bodyWireBytes() - m_timedBody;
        m_timedBody += newBytes;
        m_deadlineMs = std::min(m_deadlineMs + newBytes * 1000 / config.bodyBytesPerSecondMin,
                                std::max(m_deadlineMs, m_worker.nowMs() + config.bodyPauseMsMax));
    }
    return result;
}

/// Reads new input from the socket. Returns false if there is none.
bool Connection::takeInput()
{
    const bool isFirst = m_reader.isIdle();
    const bool hasMore = readMore();
    if (hasMore && isFirst)
        m_deadlineMs = m_worker.nowMs() + m_worker.config().headTimeoutMs;
    if (m_hasInputEnded)
        closeOnceSent();
    else
        m_client.setReading(true);
    return hasMore && !m_hasInputEnded;
}

bool Connection::readMore()
{
    if (!m_hasInput)
        return false;
    std::vector<char> &buffer = m_worker.readBuffer();
    const auto bytesMax = static_cast<qsizetype>(buffer.size());
    const net::Transfer transfer = m_client.read(buffer.data(), bytesMax);
    m_hasInput = transfer.hasMore;
    if (transfer.outcome == net::Outcome::Ended)
        m_hasInputEnded = true;
    if (transfer.outcome == net::Outcome::Failed)
        close();
    if (transfer.outcome != net::Outcome::Done)
        return false;
    m_reader.append(QByteArrayView(buffer.data(), transfer.bytes));
    m_worker.metrics().bytesReceived.add(transfer.bytes);
    return true;
}

/// Returns whether the connection takes another request after the current answer.
bool Connection::staysOpen() const
{
    return m_reader.exchange().keepsAlive && !m_isSurplus &&
           m_worker.keepsConnection(isAuthenticated());
}

void Connection::deliver(HttpRequest &request)
{
    // The client may have written a newer value through another node since it gave up.
    if (request.method != Method::Get && !m_isPipelined &&
        m_client.isAbandoned(m_worker.config().abandonedMs))
        return refuse(kAbandoned);
    identify(request.rights);
    if (!countFor(request.rights ? request.rights->id : 0))
        return refuse(kTokenBusy);
    m_phase = Phase::Answering;
    const qint64 arrivedUs = m_worker.nowUs();
    m_deadlineMs = arrivedUs / 1000 + m_worker.config().answerTimeoutMs;
    m_isRead = request.method == Method::Get;
    setAuthenticated(isAuthenticated() || request.rights);
    m_tokenEndsMs =
        request.rights && request.rights->untilSeconds > 0
            ? m_worker.nowMs() + request.rights->untilSeconds * 1000 - m_worker.config().wallMs()
            : std::numeric_limits<qint64>::max();
    const Method method = m_reader.exchange().isHead ? Method::Head : request.method;
    const auto [isRouted, rule] = m_site.router().choose(method, request.path);
    if (!isRouted) {
        qCWarning(lcConnection) << "Qt's HTTP server did not route a request";
        return refuse(kNotRouted);
    }
    m_isServing = true;
    // The request is moved out of the reader, so that its body is freed while the response waits.
    m_site.service().serve(HttpRequest(std::move(request)), rule, *this, arrivedUs);
    m_isServing = false;
    if (m_response)
        sendResponse(*std::exchange(m_response, std::nullopt));
}

int Connection::answer(HttpResponse response)
{
    // The request has timed out, or the client has left.
    if (m_phase != Phase::Answering)
        return response.status;
    // Better no value than half of one: some clients take that for a whole one.
    if (response.body.size() > base::Reservation::kStepBytes && !m_reader.exchange().isHead &&
        !reserveOutput(response.body.size())) {
        const Refusal &refusal = m_isRead ? kTooMuchUnsent : kAnswerDropped;
        m_worker.metrics().addRefusal(refusal.code);
        response = responseFor(refusal);
    }
    if (m_isSurplus && m_stream) { // A watch would keep the connection.
        m_stream.reset();
        response = responseFor(kTokenBusy);
    }
    const int status = response.status;
    if (m_isServing) {
        m_response = std::move(response); // deliver() sends it when the service has returned.
    } else {
        sendResponse(response);
        goOnAfterAnswer();
    }
    return status;
}

void Connection::goOnAfterAnswer()
{
    if (m_phase != Phase::Reading)
        return;
    sendOutput();
    if (m_reader.unreadBytes() > 0 || m_hasInput || m_hasInputEnded)
        QMetaObject::invokeMethod(this, &Connection::pump, Qt::QueuedConnection);
}

void Connection::sendResponse(const HttpResponse &response)
{
    const Response &exchange = m_reader.exchange();
    const bool isStream = m_stream && !exchange.isHead;
    const bool closes = !staysOpen() || isStream;
    queueResponse(response, exchange.requestId, closes);
    if (isStream)
        return beginStream();
    m_stream.reset();
    if (closes)
        linger();
    else
        expectRequest();
}

/// A request that has reached its handler may have changed something.
HttpResponse Connection::responseFor(const Refusal &refusal) const
{
    const bool isUnknown = m_phase == Phase::Answering && !m_isRead && refusal.status == 503;
    return isUnknown ? unknownOutcomeResponse(refusal.code, refusal.detail)
                     : refusalResponse(refusal);
}

void Connection::refuse(const Refusal &refusal)
{
    m_worker.metrics().addRefusal(refusal.code);
    QByteArray id = m_reader.exchange().requestId;
    if (id.isEmpty())
        id = m_site.nextRequestId();
    const base::RequestScope scope(id);
    qCDebug(lcConnection, "refused %s: %d %s", qPrintable(peerAddress().toString()), refusal.status,
            refusal.code);
    const bool closes = refusal.endsConnection || !staysOpen();
    setAuthenticated(isAuthenticated() && !refusal.isForToken);
    if (refusal.isForToken && refusal.status != 401) // queueResponse() logs each 401.
        m_worker.audit().refused(peerAddress(), m_rights.get(), refusal.status, m_worker.nowMs());
    queueResponse(responseFor(refusal), id, closes);
    if (refusal.isForToken)
        identify(nullptr);
    if (m_phase != Phase::Answering) { // Otherwise the service counts the request.
        server::Activity &activity = m_worker.metrics().activity;
        activity.addResponse(server::Port::Http, 0, true);
        if (activity.isSampled())
            activity.addSample(caller(), {});
    }
    if (closes)
        linger();
    else
        expectRequest();
}

/// Appends a response to the send buffer. sendOutput() sends it.
void Connection::queueResponse(const HttpResponse &response, QByteArrayView requestId, bool closes)
{
    if (response.status == 401 || response.status == 403)
        m_worker.audit().refused(peerAddress(), m_rights.get(), response.status, m_worker.nowMs());
    const Response &exchange = m_reader.exchange();
    if (response.status == 503 && exchange.isEventSource)
        return queueResponse(reconnectResponse(response), requestId, closes);
    QByteArray &wire = m_client.unsent();
    const qsizetype before = wire.size();
    const auto &date = m_site.httpDate();
    const ResponseFrame frame{date,   requestId,         exchange.isHead,
                              closes, exchange.isHttp10, m_stream != nullptr};
    if (m_site.config().hosts.origins.empty())
        appendResponse(wire, response, frame);
    else
        appendResponse(wire, withCorsHeaders(response, exchange.allowedOrigin), frame);
    m_worker.metrics().bytesSent.add(wire.size() - before);
}

void Connection::expectRequest()
{
    m_phase = Phase::Reading;
    holdInput(0, 0);
    m_reader.startNext();
    m_isPipelined = !m_reader.isIdle();
    m_deadlineMs = m_worker.nowMs() + (m_reader.isIdle() ? m_worker.config().idleTimeoutMs
                                                         : m_worker.config().headTimeoutMs);
}

void Connection::linger()
{
    m_phase = Phase::Lingering;
    m_reader.clear(); // It may hold a large body that was refused.
    holdInput(0, 0);
    m_deadlineMs = m_worker.nowMs() + m_worker.config().lingerMs;
    sendOutput();
    m_client.closeWriting();
    m_client.setReading(true);
    if (m_hasInputEnded)
        closeOnceSent();
}

void Connection::sendNow(QByteArrayView wire)
{
    m_client.write(wire);
    m_worker.metrics().bytesSent.add(wire.size());
    sendOutput();
}

void Connection::onWritten()
{
    const qsizetype unsent = m_client.bytesToWrite();
    noteWritten();
    if (m_phase == Phase::Lingering && unsent == 0 && m_hasInputEnded)
        close();
    else if (m_phase == Phase::Lingering)
        m_deadlineMs = m_worker.nowMs() + m_worker.config().lingerMs;
    else if (m_phase == Phase::Streaming && unsent == 0)
        m_stream->onSent();
    else if (m_phase == Phase::Reading && unsent <= backlogBytesMax())
        pump();
}

/// Closes the connection when all responses have been sent. The client may still read them.
void Connection::closeOnceSent()
{
    sendOutput();
    m_client.closeWriting();
    m_client.setReading(false);
    if (m_client.bytesToWrite() == 0)
        return close();
    m_phase = Phase::Lingering;
}

void Connection::close()
{
    if (m_phase == Phase::Closed)
        return;
    m_phase = Phase::Closed;
    m_stream.reset();
    checkOut();
    deleteLater();
}

qint64 Connection::unauthenticatedMs(qint64 nowMs) const
{
    // A client that is sending a body has sent its token.
    const bool isSendingBody = m_phase == Phase::Reading && m_reader.hasHead();
    return isSendingBody ? 0 : Client::unauthenticatedMs(nowMs);
}

qint64 Connection::idleMs(qint64 nowMs) const
{
    const bool isIdle = m_phase == Phase::Reading && m_reader.isIdle() && !m_hasInput &&
                        m_client.bytesToWrite() == 0;
    return isIdle ? nowMs - (m_deadlineMs - m_worker.config().idleTimeoutMs) : 0;
}

void Connection::sweep(qint64 nowMs)
{
    if (sweepWrites(nowMs))
        return;
    if (m_phase == Phase::Streaming && m_token != 0 && m_worker.config().isRevoked(m_token))
        return close();
    // While a client still reads earlier responses, only the write deadline applies.
    const bool isAnswered =
        m_phase == Phase::Lingering || (m_phase == Phase::Reading && !m_reader.hasHead());
    if (nowMs < m_deadlineMs || (isAnswered && m_client.bytesToWrite() > 0))
        return;
    server::ConnectionMetrics &metrics = m_worker.metrics();
    switch (m_phase) {
    case Phase::Reading:
        if (m_reader.isIdle()) {
            metrics.addCut(server::Cut::Idle);
            return close();
        }
        metrics.addCut(m_reader.hasHead() ? server::Cut::BodyTimeout : server::Cut::HeadTimeout);
        return refuse(m_reader.hasHead() ? kBodyTimedOut : kHeadTimedOut);
    case Phase::Answering:
        metrics.addCut(server::Cut::AnswerTimeout);
        return refuse(kAnswerTimedOut);
    case Phase::Lingering:
        metrics.addCut(server::Cut::Linger);
        return close();
    case Phase::Streaming:
        return endStream();
    case Phase::Closed:
        return;
    }
}

void Connection::drain()
{
    constexpr qint64 kLatelyMs = 5000;
    // After a current request the connection closes by itself, because the worker is draining.
    const auto closeIfIdle = [this] {
        if (m_phase == Phase::Reading && m_reader.isIdle())
            closeOnceSent();
    };
    if (m_phase == Phase::Streaming)
        endStream();
    else if (idleMs(m_worker.nowMs()) < kLatelyMs)
        QTimer::singleShot(m_worker.config().lastRequestMs, this, closeIfIdle);
    else
        closeIfIdle();
}

} // namespace dynakv::http
