// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/call.h"

#include <QRandomGenerator>

#include <algorithm>
#include <array>
#include <utility>

namespace dynakv::client {
namespace {

constexpr std::size_t kNamedFailuresMax = 6;
/// The slowest line on which a large value still arrives: 64 kbit/s.
constexpr qint64 kBytesPerMsMin = 8;
/// A call counts its time in timer ticks. If this process is blocked or suspended, for example by a
/// full pipe, that counts as one tick only, and causes no time-out.
constexpr int kDeadlineSteps = 12;
constexpr int kPauseMsMin = 10;
constexpr int kPauseMsMax = 500;

bool isSuccess(int status)
{
    return status >= 200 && status < 300;
}

QByteArray describeFailures(const std::vector<std::pair<base::Endpoint, QByteArray>> &failed)
{
    QByteArrayList reasons;
    for (const auto &[node, why] : failed)
        reasons += node.toString() + ": " + why;
    return "none of " + QByteArray::number(reasons.size()) +
           " nodes answered: " + reasons.mid(0, kNamedFailuresMax).join("; ") +
           (failed.size() > kNamedFailuresMax ? "; ..." : "");
}

/// Returns the failure that an error response of a node describes.
Failure failureFromResponse(const Response &response)
{
    Failure failure;
    failure.kind = FailureKind::Refused;
    auto problem = base::api::problemFromJson(response.body);
    failure.problem = problem ? *std::move(problem) : base::api::Problem{};
    failure.problem.status = response.status;
    const base::api::Problem &reported = failure.problem;
    failure.message = !reported.detail.isEmpty() ? reported.detail : reported.title;
    if (failure.message.isEmpty())
        failure.message = response.node.toString() + " answered with HTTP status " +
                          QByteArray::number(response.status);
    if (reported.code == "snapshot_ended")
        failure.kind = FailureKind::NoSnapshot;
    failure.outcomeUnknown =
        reported.extra.value(QLatin1String("outcome")).toString() == QLatin1String("unknown");
    return failure;
}

/// Returns whether the response comes from a web server, or from a cluster that needs TLS. The
/// usual errors of a proxy do not count, because the cluster may be behind it.
bool isFromWrongServer(const Response &response)
{
    constexpr std::array kStatuses{301, 302, 303, 307, 308, 400, 404, 405, 501};
    const QByteArray &code = response.failure.problem.code;
    return code == "https_needed" || (code.isEmpty() && response.requestId.isEmpty() &&
                                      std::ranges::count(kStatuses, response.status) > 0);
}

/// Returns whether a proxy says that no node has answered. A node may have got the request.
bool isFailureOfProxy(const Response &response)
{
    return response.failure.problem.code.isEmpty() &&
           (response.status == 502 || response.status == 504 ||
            (response.status == kUnavailable && response.requestId.isEmpty()));
}

/// Returns whether a node has done the request. A key that a stale node lacks counts too.
bool isAnswer(const Response &response)
{
    return isSuccess(response.status) || response.isStale;
}

/// Returns how much the failed or poor \a response tells the user.
int worthOf(const Response &response)
{
    return isAnswer(response) ? 2 : response.status == kUnavailable ? 1 : 0;
}

} // namespace

Call::Call(std::shared_ptr<ConnectionPool> pool, Request request, std::vector<base::Endpoint> route,
           int deadlineMs, QObject *parent)
    : QObject(parent)
    , m_pool(std::move(pool))
    , m_request(std::move(request))
    , m_route(std::move(route))
    , m_deadlineMs(deadlineMs)
{
    m_clock.setInterval(std::max(deadlineMs / kDeadlineSteps, 1));
    m_silence.setInterval(m_clock.interval());
    connect(&m_clock, &QTimer::timeout, this, &Call::noteTime);
    connect(&m_silence, &QTimer::timeout, this, &Call::noteSilence);
}

void Call::start(Done done)
{
    m_done = std::move(done);
    m_clock.start();
    attempt();
}

void Call::endStream()
{
    m_isSinkDone = true;
    if (m_trip)
        m_trip->abort();
}

void Call::attempt()
{
    m_abort.reset();
    m_latency.start();
    m_silentMs = 0;
    m_silence.start();
    m_trip = new RoundTrip(*m_pool, m_route[m_place], this);
    connect(m_trip, &RoundTrip::progressed, this, &Call::noteProgress);
    connect(m_trip, &RoundTrip::finished, this, &Call::finishAttempt);
    m_trip->start(m_request);
}

void Call::noteProgress()
{
    m_silentMs = 0;
    m_silence.start();
    QByteArray &body = m_trip->body();
    if (m_request.sink && isSuccess(m_trip->response().status())) {
        m_clock.stop();
        m_silence.start(m_request.streamSilenceMs / kDeadlineSteps);
        m_isStreaming = true;
        if (!body.isEmpty() && !m_request.sink(std::exchange(body, {})))
            endStream();
        return;
    }
    const qint64 announced = m_trip->response().announcedBytes();
    if (std::max<qint64>(announced, body.size()) > m_request.responseBytesMax) {
        return abortAttempt(FailureKind::TooLarge,
                            "its answer is larger than " +
                                QByteArray::number(m_request.responseBytesMax) + " bytes");
    }
    if (announced > body.capacity()) // To copy a large response later would hold up the thread.
        body.reserve(announced);
}

void Call::noteSilence()
{
    m_silentMs = m_trip->isDraining() ? 0 : m_silentMs + m_silence.interval();
    const qint64 limitMs = m_isStreaming
                               ? m_request.streamSilenceMs
                               : m_deadlineMs / 3 + (m_trip->wasSent() ? m_request.extraWaitMs : 0);
    if (m_silentMs >= limitMs)
        abortAttempt(FailureKind::TimedOut, "it did not answer in time");
}

void Call::noteTime()
{
    m_usedMs += m_clock.interval();
    if (!m_trip)
        return;
    const qint64 bytes = m_request.body.size() + m_trip->body().size();
    const qint64 extraMs = m_trip->wasSent() ? m_request.extraWaitMs + bytes / kBytesPerMsMin : 0;
    if (m_usedMs >= m_deadlineMs + extraMs)
        abortAttempt(FailureKind::TimedOut, "it did not answer in time");
}

void Call::abortAttempt(FailureKind kind, const QByteArray &why)
{
    if (m_trip->hasEnded())
        return;
    m_abort = {kind, why};
    m_trip->abort();
}

void Call::finishAttempt()
{
    m_silence.stop();
    Response response{.node = m_route[m_place], .latencyMs = static_cast<int>(m_latency.elapsed())};
    const Verdict verdict =
        m_trip->fault() && !m_isSinkDone ? takeFault(response) : takeResponse(response);
    std::exchange(m_trip, nullptr)->deleteLater();
    m_outcomeUnknown |= response.failure.outcomeUnknown;
    std::erase_if(m_failed, [&](const auto &each) { return each.first == response.node; });
    if (verdict == Verdict::Final)
        return report(std::move(response));
    // Behind a load balancer, a new connection can lead to another node.
    m_pool->closeIdle();
    if (m_outcomeUnknown && !m_request.isRepeatable)
        m_best.reset();
    noteFailure(std::move(response));
    m_mayPass |= verdict == Verdict::Passing;
    tryNext();
}

Call::Verdict Call::takeFault(Response &response)
{
    const SocketFault &fault = *m_trip->fault();
    response.failure = m_abort.value_or(Failure{FailureKind::Unreachable, fault.message});
    response.failure.outcomeUnknown = m_request.isWrite() && m_trip->wasSent();
    m_isUntrusted |= fault.error == QAbstractSocket::SslHandshakeFailedError;
    // Every node would send the same large response.
    if (m_isStreaming || response.failure.kind == FailureKind::TooLarge) {
        response.failure.message.prepend(response.node.toString() + ": ");
        return Verdict::Final;
    }
    return m_abort || fault.error == QAbstractSocket::RemoteHostClosedError ? Verdict::Passing
                                                                            : Verdict::Lasting;
}

Call::Verdict Call::takeResponse(Response &response)
{
    const ResponseReader &reader = m_trip->response();
    response.status = reader.status();
    response.body = std::exchange(m_trip->body(), {});
    response.etag = reader.field("etag");
    response.ttlSeconds = reader.field("dynakv-ttl").toLongLong();
    response.requestId = reader.field("x-request-id");
    response.durability = reader.field("dynakv-durability");
    response.link = reader.field("link");
    response.snapshot = reader.field("dynakv-snapshot");
    response.isStale = !m_request.isWrite() && reader.field("dynakv-stale") == "true";
    if (response.status >= 300)
        response.failure = failureFromResponse(response);
    if (response.status < 300 || response.isStale) {
        const bool isPoor = m_request.isPoor && m_request.isPoor(response);
        return isPoor ? Verdict::Lasting : Verdict::Final;
    }
    const QByteArray code = response.failure.problem.code;
    const auto noNode = [&response](const QByteArray &why) {
        response = {.failure = {FailureKind::Unreachable, why}, .node = response.node};
    };
    if (isFailureOfProxy(response)) {
        noNode("it is a proxy, and no node has answered it (HTTP status " +
               QByteArray::number(response.status) + ')');
        response.failure.outcomeUnknown = m_request.isWrite();
        return Verdict::Passing;
    }
    // The address of a node that is gone can be given to any other server.
    if (!m_request.cluster.isEmpty() && isFromWrongServer(response)) {
        noNode(code.isEmpty() ? "it is not a DynaKV node" : "it needs a secret or an access file");
        return Verdict::Lasting;
    }
    if (code == "other_node") {
        response.failure.message = response.node.toString() + " does not lead to the member " +
                                   m_request.member + "; use an address of that member";
        return Verdict::Passing;
    }
    if (response.status == kUnavailable && code != "still_moving") // The node has begun to leave.
        return code == "full" || code == "left" ? Verdict::Lasting : Verdict::Passing;
    return response.status == kOtherCluster ? Verdict::Lasting : Verdict::Final;
}

void Call::noteFailure(Response response)
{
    QByteArray why = response.failure.message;
    if (response.status == 0)
        response.failure.message.prepend(response.node.toString() + ": ");
    else if (response.status == kOtherCluster)
        why = "it is not in this cluster now";
    else
        why = isAnswer(response) ? "it has left, is cut off, or is behind"
                                 : "it is not ready: " + why;
    m_failed.emplace_back(response.node, why);
    // Of equal ones, the latest of the first node counts.
    const int gain = m_best ? worthOf(response) - worthOf(*m_best) : 1;
    if (gain > 0 || (gain == 0 && response.node == m_best->node))
        m_best = std::move(response);
}

void Call::tryNext()
{
    const bool isRoundOver = ++m_place == m_route.size();
    const bool mayWait = m_mayPass && !m_request.isOneRound && !isAnswer(*m_best);
    if (isOver() || (isRoundOver && !mayWait))
        return giveUp();
    if (!isRoundOver)
        return attempt();
    if (m_pauseMs == 0)
        Q_EMIT waiting(m_best->failure.message);
    m_place = 0;
    m_mayPass = false;
    m_pauseMs = std::clamp(2 * m_pauseMs, kPauseMsMin, kPauseMsMax);
    QTimer::singleShot(QRandomGenerator::global()->bounded(m_pauseMs / 2, m_pauseMs), this, [this] {
        if (isOver())
            giveUp();
        else
            attempt();
    });
}

/// No attempt begins in the last step. The deadline would cut it off, and a write that all nodes
/// have refused would end with an unknown outcome.
bool Call::isOver() const
{
    const bool isLastStep = m_usedMs >= m_clock.interval() * (kDeadlineSteps - 1);
    return (m_outcomeUnknown && !m_request.isRepeatable) || isLastStep || m_isSinkDone ||
           (m_request.isAbandoned && m_request.isAbandoned());
}

void Call::giveUp()
{
    if (m_best->status == 0 && m_failed.size() > 1 && !m_outcomeUnknown)
        m_best->failure.message = describeFailures(m_failed);
    report(*std::move(m_best));
}

void Call::report(Response response)
{
    m_clock.stop();
    response.failure.outcomeUnknown = m_outcomeUnknown && !isSuccess(response.status);
    response.failure.isUntrusted = m_isUntrusted && response.status == 0;
    response.failed = std::move(m_failed);
    deleteLater();
    // The callback may delete the client, and this call with it.
    const Done done = std::move(m_done);
    done(response);
}

} // namespace dynakv::client
