// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/call.h"

#include <QPointer>

#include <algorithm>
#include <array>
#include <utility>

namespace dynakv::client {
namespace {

/// A request tries more than half of the known nodes, so that it gets past a lost zone. These are
/// the limits of that number.
constexpr std::size_t kAttemptsMin = 16;
constexpr std::size_t kAttemptsMax = 64;
/// Limit for the nodes that an error names, for names that are looked up together, and for
/// overloaded nodes that get the same request.
constexpr std::size_t kFewNodes = 6;
/// Limit for a whole attempt. It stops a node that sends its answer byte by byte.
constexpr int kAttemptTotalMs = 30'000;
/// The limit grows with the bytes of request and answer, so that four requests can share 64 kbit/s.
constexpr qint64 kBytesPerMsMin = 2;
/// The slowest line behind a tunnel: 256 kbit/s. A frozen node costs the same time.
constexpr qint64 kTunnelBytesPerMs = 32;
/// Time limits pass in steps. If this process is blocked or suspended, for example by a full pipe,
/// that counts as one step only, and the node is not blamed for it.
constexpr int kLimitSteps = 4;
/// The usual resolver waits 5 s for each dead name server, and there may be two.
constexpr int kLookupMsMax = 12'000;
/// A node may wait three seconds for other members before it answers.
constexpr int kExtraForReplicasMs = 1000;
/// Time for a machine to accept the connection, even if the request itself may take longer.
constexpr int kConnectMsMax = 5000;
/// The same time after a failure, while at least kFewNodes other nodes remain.
constexpr int kHurriedConnectMsMax = 1000;
/// Limit of tries to reach one member through a load balancer.
constexpr int kRefusalsMax = 200;
/// The same limit for each member that has refused. If several have, it counts only after kSeekMs,
/// because a balancer may choose some members rarely.
constexpr int kRefusalsPerMember = 16;
constexpr int kSeekMs = 3000;
constexpr int kRetryAfterSecondsMax = 3600;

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
           " nodes answered: " + reasons.mid(0, kFewNodes).join("; ") +
           (failed.size() > kFewNodes ? "; ..." : "");
}

/// Returns the failure that an error response of a node describes.
Failure failureFromResponse(const Exchange &exchange)
{
    Failure failure;
    failure.kind = FailureKind::Refused;
    auto problem = base::api::problemFromJson(exchange.body);
    failure.problem = problem ? *std::move(problem) : base::api::Problem{};
    failure.problem.status = exchange.status;
    const base::api::Problem &reported = failure.problem;
    failure.message = !reported.detail.isEmpty() ? reported.detail : reported.title;
    if (failure.message.isEmpty())
        failure.message = exchange.node.toString() + " answered with HTTP status " +
                          QByteArray::number(exchange.status);
    failure.outcomeUnknown =
        reported.extra.value(QLatin1String("outcome")).toString() == QLatin1String("unknown");
    return failure;
}

/// Returns whether the answer comes from a web server, or from a cluster that needs TLS. The usual
/// errors of a proxy do not count, because the cluster may be behind it.
bool isFromStranger(const Exchange &exchange)
{
    constexpr std::array kStatuses{301, 302, 303, 307, 308, 400, 404, 405, 501};
    const QByteArray &code = exchange.failure.problem.code;
    return code == "https_needed" || (code.isEmpty() && exchange.requestId.isEmpty() &&
                                      std::ranges::count(kStatuses, exchange.status) > 0);
}

/// Returns whether a proxy has answered 503. It may have passed the request on before.
bool isRefusalOfProxy(const Exchange &exchange)
{
    return exchange.status == kUnavailable && exchange.failure.problem.code.isEmpty() &&
           exchange.requestId.isEmpty();
}

/// Returns whether a proxy says that a node has not answered. The node may have got the request.
bool isFromProxyWithoutAnswer(const Exchange &exchange)
{
    return exchange.failure.problem.code.isEmpty() &&
           (exchange.status == 502 || exchange.status == 504);
}

} // namespace

Call::Call(std::shared_ptr<ConnectionPool> pool, Request request, std::vector<base::Endpoint> nodes,
           int silenceTimeoutMs, QObject *parent)
    : QObject(parent)
    , m_pool(std::move(pool))
    , m_request(std::move(request))
    , m_nodes(std::move(nodes))
    , m_silenceTimeoutMs(silenceTimeoutMs)
{
    connect(&m_silence, &QTimer::timeout, this, &Call::noteSilence);
    m_connect.setSingleShot(true);
    connect(&m_connect, &QTimer::timeout, this, [this] {
        const bool hasAlternative = !laterNodes().empty() || m_failure.status != 0;
        if (hasAlternative && m_trip->waitsForMachine())
            abortAttempt(FailureKind::TimedOut, "it did not answer in time");
    });
    connect(&m_total, &QTimer::timeout, this, [this] {
        const qint64 bytes = m_request.body.size() + m_trip->body().size();
        if (++m_totalSteps >= kLimitSteps && m_elapsed.elapsed() >= bytes / kBytesPerMsMin)
            abortAttempt(FailureKind::TimedOut, "its answer took too long");
    });
}

void Call::start(Done done)
{
    m_done = std::move(done);
    attempt();
}

void Call::endStream()
{
    m_isSinkDone = true;
    m_trip->abort();
}

void Call::attempt()
{
    m_abortReason.clear();
    m_elapsed.start();
    m_silentSteps = m_totalSteps = 0;
    const bool asksReplicas =
        m_request.isWrite() || m_request.target.contains("?r=") || m_request.target.contains("&r=");
    const int extraMs = m_request.extraWaitMs + (asksReplicas ? kExtraForReplicasMs : 0);
    m_silence.start((m_silenceTimeoutMs + extraMs) / kLimitSteps);
    m_total.start((std::max(kAttemptTotalMs, m_silenceTimeoutMs) + m_request.extraWaitMs) /
                  kLimitSteps);
    const bool isHurried = m_next > 0 && laterNodes().size() >= kFewNodes;
    m_connect.start(isHurried ? kHurriedConnectMsMax : kConnectMsMax);
    if (m_trip)
        m_trip->deleteLater();
    m_trip = new RoundTrip(*m_pool, m_nodes[m_next], this);
    connect(m_trip, &RoundTrip::progressed, this, &Call::noteProgress);
    connect(m_trip, &RoundTrip::finished, this, &Call::finishAttempt);
    if (m_request.connectMsMax > 0 && (m_request.wasRefused || m_next > 0)) {
        QTimer::singleShot(m_request.connectMsMax, this, [this, trip = QPointer(m_trip)] {
            if (trip == m_trip && !trip->wasSent())
                abortAttempt(FailureKind::TimedOut, "it did not answer in time");
        });
    }
    m_trip->start(m_request);
}

void Call::noteSilence()
{
    m_silentSteps = m_trip->isDraining() ? 0 : m_silentSteps + 1;
    if (m_silentSteps == 1 && m_trip->waitsForNameServer()) { // The other names will be slow too.
        for (const base::Endpoint &node :
             laterNodes().first(std::min(laterNodes().size(), kFewNodes - 1)))
            m_pool->lookUp(node.host);
    }
    if (m_silentSteps >= kLimitSteps && !isWorthWaiting()) {
        abortAttempt(FailureKind::TimedOut, m_trip->waitsForNameServer()
                                                ? "the name server did not answer in time"
                                                : "it did not answer in time");
    }
}

/// Returns the nodes that may be asked after the current one.
std::span<const base::Endpoint> Call::laterNodes() const
{
    const std::size_t limit = std::clamp(m_nodes.size() / 2 + 1, kAttemptsMin, kAttemptsMax);
    const std::size_t count = m_request.mayFailOver ? std::min(m_nodes.size(), limit) : 1;
    return std::span(m_nodes).first(count).subspan(m_next + 1);
}

/// Returns whether the silence may have a harmless cause, and no other node would be faster.
bool Call::isWorthWaiting() const
{
    const bool isLast = laterNodes().empty();
    const auto hasAddress = [this](const base::Endpoint &node) {
        return !m_pool->addressesOf(node.host).isEmpty();
    };
    if (m_trip->waitsForNameServer()) {
        return (isLast || (m_next == 0 && std::ranges::none_of(laterNodes(), hasAddress))) &&
               !m_elapsed.hasExpired(kLookupMsMax);
    }
    // A tunnel takes a large request at once, and may pass it on over a slow line.
    const bool mayBeTunnel = m_nodes[m_next].isLoopback() && !m_nodes.back().isLoopback();
    return (isLast || mayBeTunnel) && m_trip->isDelivered() &&
           !m_elapsed.hasExpired(m_request.body.size() / kTunnelBytesPerMs);
}

void Call::noteProgress()
{
    m_silentSteps = 0;
    if (!m_trip->wasSent()) // The name server may have used up the time.
        m_connect.start();
    QByteArray &body = m_trip->body();
    if (m_request.sink && isSuccess(m_trip->response().status())) {
        m_total.stop();
        m_silence.start(m_request.streamSilenceMs / kLimitSteps);
        if (m_deliveredBytes == 0 && m_request.onStream)
            m_request.onStream(m_trip->response().field("dynakv-node"));
        m_deliveredBytes += body.size();
        if (!body.isEmpty() && !m_request.sink(std::exchange(body, {})))
            endStream();
        return;
    }
    m_silence.start();
    const qint64 announced = m_trip->response().announcedBytes();
    if (std::max<qint64>(announced, body.size()) > m_request.answerBytesMax) {
        return abortAttempt(FailureKind::TooLarge,
                            "its answer is larger than " +
                                QByteArray::number(m_request.answerBytesMax) + " bytes");
    }
    if (announced > body.capacity()) // To copy a large answer later would hold up the thread.
        body.reserve(announced);
}

void Call::abortAttempt(FailureKind kind, const QByteArray &why)
{
    if (m_trip->hasEnded())
        return;
    m_abortKind = kind;
    m_abortReason = why;
    m_trip->abort();
}

void Call::finishAttempt()
{
    m_silence.stop();
    m_total.stop();
    if (!m_trip->fault() || m_isSinkDone)
        return takeAnswer();
    const SocketFault fault = *m_trip->fault();
    m_pool->noteFailure(m_trip->peer());
    m_outcomeUnknown = m_outcomeUnknown || (m_request.isWrite() && m_trip->wasSent());
    m_isUntrusted |= fault.error == QAbstractSocket::SslHandshakeFailedError;
    // The node may have closed an idle connection. That is normal, so try it once more.
    if (fault.error == QAbstractSocket::RemoteHostClosedError && retry())
        return;
    if (m_abortReason.isEmpty())
        failAttempt(FailureKind::Unreachable, fault.message);
    else
        failAttempt(m_abortKind, m_abortReason);
}

void Call::takeAnswer()
{
    const ResponseReader &response = m_trip->response();
    Exchange exchange{.status = response.status(),
                      .body = std::exchange(m_trip->body(), {}),
                      .etag = response.field("etag"),
                      .ttlSeconds = response.field("dynakv-ttl").toLongLong(),
                      .requestId = response.field("x-request-id"),
                      .durability = response.field("dynakv-durability"),
                      .backupFrom = response.field("dynakv-backup-from"),
                      .isCutOff = response.field("dynakv-cut-off") == "true",
                      .node = m_nodes[m_next],
                      .latencyMs = static_cast<int>(m_elapsed.elapsed())};
    if (nameHasOtherMachine())
        exchange.machine = m_trip->peer().toString().toUtf8();
    if (exchange.status >= 300) {
        exchange.failure = failureFromResponse(exchange);
        const int seconds = response.field("retry-after").toInt();
        exchange.failure.retryAfterSeconds = std::clamp(seconds, 0, kRetryAfterSecondsMax);
    }
    // A node that has not joined yet also answers `other_cluster`.
    const QByteArray &code = exchange.failure.problem.code;
    const bool isOtherNode =
        code == "other_node" || (code == "other_cluster" && !m_request.member.isEmpty());
    if (isOtherNode && seekMember(exchange.failure.message))
        return;
    if (code == "other_node" && !isAbandoned()) {
        exchange.failure.message = exchange.node.toString() + " does not lead to the member " +
                                   m_request.member + "; use an address of that member";
    }
    const bool mayBeWritten = m_request.isWrite() && isRefusalOfProxy(exchange);
    m_outcomeUnknown = m_outcomeUnknown || mayBeWritten;
    if (isFromProxyWithoutAnswer(exchange) || (mayBeWritten && !m_request.mayRepeat)) {
        m_outcomeUnknown = m_outcomeUnknown || m_request.isWrite();
        if (retry()) // The proxy may choose another node now.
            return;
        return failAttempt(FailureKind::Unreachable,
                           "it is a proxy, and no node has answered it (HTTP status " +
                               QByteArray::number(exchange.status) + ')');
    }
    // The address of a node that is gone can be given to any other server.
    if (!m_request.cluster.isEmpty() && isFromStranger(exchange)) {
        m_pool->noteFailure(m_trip->peer());
        return failAttempt(FailureKind::Unreachable, exchange.failure.problem.code.isEmpty()
                                                         ? "it is not a DynaKV node"
                                                         : "it needs a secret or an access file");
    }
    tryNextOrReport(std::move(exchange));
}

/// Returns false if the sink has a part of the answer, if the write could take effect twice, or if
/// the request is abandoned.
bool Call::maySendAgain() const
{
    return m_deliveredBytes == 0 && (m_request.mayRepeat || !m_outcomeUnknown) && !isAbandoned();
}

/// Returns whether the name of the node stands for several machines. One machine often has two
/// addresses too, but of different IP versions.
bool Call::nameHasOtherMachine() const
{
    const QHostAddress &peer = m_trip->peer();
    return std::ranges::any_of(m_pool->addressesOf(m_nodes[m_next].host),
                               [&peer](const QHostAddress &each) {
                                   return each != peer && each.protocol() == peer.protocol();
                               });
}

/// Gives the node its second attempt. Returns false if that is not allowed.
bool Call::retry()
{
    if (!maySendAgain() || std::exchange(m_hasRetried, true))
        return false;
    attempt();
    return true;
}

/// Asks the same address again after the \a refusal of another member. Returns false at the limit,
/// or if the request is abandoned.
bool Call::seekMember(const QByteArray &refusal)
{
    if (isAbandoned())
        return false;
    if (m_refusals++ == 0)
        m_seeking.start();
    m_refusers.insert(qHash(refusal));
    const bool isUnlikely = m_refusals >= kRefusalsPerMember * m_refusers.size() &&
                            (m_refusers.size() == 1 || m_seeking.hasExpired(kSeekMs));
    if ((isUnlikely || m_refusals >= kRefusalsMax) && !acceptAnyMember())
        return false;
    m_pool->noteFailure(m_trip->peer()); // Many load balancers choose once for each connection.
    m_hasRetried = false;
    attempt();
    return true;
}

/// Gives up on a member that was only preferred. Returns false if there is none.
bool Call::acceptAnyMember()
{
    return m_request.prefersCurrentMember && !std::exchange(m_request.member, {}).isEmpty();
}

void Call::failAttempt(FailureKind kind, const QByteArray &why)
{
    acceptAnyMember();
    const base::Endpoint node = m_nodes[m_next];
    Exchange exchange{.failure = {kind, node.toString() + ": " + why},
                      .node = node,
                      .latencyMs = static_cast<int>(m_elapsed.elapsed())};
    // Every node would send the same large answer.
    if (kind == FailureKind::TooLarge || !maySendAgain())
        return tryNextOrReport(std::move(exchange)); // Reports it.
    if (m_request.mayFailOver && nameHasOtherMachine() && retry())
        return;
    m_failed.emplace_back(node, why);
    if (m_failure.status == 0)
        m_failure = std::move(exchange);
    tryNextOrReport({});
}

/// Reports \a exchange, or asks the next node if this one did not answer or is not ready.
void Call::tryNextOrReport(Exchange exchange)
{
    const bool isOtherCluster = exchange.status == kOtherCluster;
    const bool isNotReady = (exchange.status == kUnavailable || isOtherCluster) &&
                            !exchange.failure.outcomeUnknown && m_request.mayFailOver;
    if (exchange.status == kUnavailable || isOtherCluster)
        acceptAnyMember();
    if (isNotReady) {
        // Behind a load balancer, a new connection may lead to another node. But it costs an
        // overloaded node a handshake.
        const bool isOverloaded = exchange.failure.problem.code == "overload";
        m_overloads += isOverloaded ? 1 : 0;
        if (m_nodes.size() > 1 || !isOverloaded)
            m_pool->noteFailure(m_trip->peer());
        if ((nameHasOtherMachine() || isOtherCluster) && retry())
            return;
        m_failed.emplace_back(exchange.node, isOtherCluster
                                                 ? "it is not in this cluster now"
                                                 : "it is not ready: " + exchange.failure.message);
        // A node of the right cluster that does not answer now is worth waiting for.
        if (!isOtherCluster || m_failed.size() == 1)
            m_failure = exchange;
    }
    const bool isNoAnswer = exchange.status == 0 && exchange.node.isEmpty();
    if (isNoAnswer || isNotReady) {
        if (!laterNodes().empty() && m_overloads < kFewNodes && !isAbandoned()) {
            ++m_next;
            m_hasRetried = false;
            return attempt();
        }
        exchange = std::move(m_failure);
    }
    const bool succeeded = isSuccess(exchange.status);
    if (m_outcomeUnknown && !exchange.failure.outcomeUnknown && exchange.status >= 300 &&
        !isRefusalOfProxy(exchange))
        exchange.failure.noteEarlierAttempt("a node did not answer");
    exchange.failure.outcomeUnknown =
        !succeeded && (exchange.failure.outcomeUnknown || m_outcomeUnknown);
    exchange.failure.isUntrusted = m_isUntrusted && exchange.status == 0;
    exchange.member = m_request.member;
    exchange.wasRepeated = m_outcomeUnknown;
    exchange.failed = std::move(m_failed);
    if (exchange.status == 0 && exchange.failed.size() > 1)
        exchange.failure.message = describeFailures(exchange.failed);
    deleteLater();
    // The callback may delete the client, and this call with it.
    const Done done = std::move(m_done);
    done(exchange);
}

} // namespace dynakv::client
