// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/call.h"

#include "shared/base/platform.h"
#include "shared/client/send_once.h"

#include <QHostAddress>
#include <QHostInfo>
#include <QNetworkAccessManager>
#include <QNetworkReply>
#include <QSet>
#include <QSslError>
#include <QThreadPool>

#include <algorithm>
#include <array>
#include <mutex>
#include <utility>

namespace dynakv::client {
namespace {

/// Limit of nodes to try for one request, because a user is waiting for the answer.
constexpr std::size_t kAttemptsMax = 6;
/// Limit for a whole attempt. It stops a node that sends its answer byte by byte.
constexpr int kAttemptTotalMs = 30'000;
/// The limit grows with the bytes of request and answer, so that 64 kbit/s are enough.
constexpr qint64 kBytesPerMsMin = 8;
/// Time limits pass in steps. If this process is blocked or suspended, for example by a full pipe,
/// that counts as one step only, and the node is not blamed for it.
constexpr int kLimitSteps = 4;
/// The usual resolver waits 5 s for each dead name server, and there may be two.
constexpr int kLookupMsMax = 12'000;
constexpr int kExtraForWritesMs = 1000;
constexpr int kRetryAfterSecondsMax = 3600;
/// How long a stream may be silent. A node sends something every 15 s.
constexpr int kStreamSilenceMs = 40'000;
/// Limits how much arrives before the sink has taken it.
constexpr qint64 kStreamBufferBytes = qint64{1} << 20;

QNetworkRequest networkRequest(const base::Endpoint &node, const Request &request,
                               const Credentials *credentials)
{
    const QByteArray scheme = credentials ? "https://" : "http://";
    QNetworkRequest result(
        QUrl::fromEncoded(scheme + node.toString() + request.target, QUrl::StrictMode));
    if (credentials) {
        result.setSslConfiguration(credentials->tls);
        // Each node has this name besides its own, which can differ behind a translated address.
        result.setPeerVerifyName(QString::fromLatin1(security::kNodeName));
        result.setRawHeader("Authorization", "Bearer " + credentials->token);
    }
    result.setRawHeader("User-Agent", "dynakv-client/" DYNAKV_VERSION);
    result.setRawHeader("Accept", "application/json, application/problem+json");
    // Without this, Qt unpacks compressed answers, and they could exceed the size limit.
    result.setRawHeader("Accept-Encoding", "identity");
    // Some proxies refuse a PUT or POST without a length. Qt sets none if there is no body.
    if (request.method == Method::Put || request.method == Method::Post)
        result.setHeader(QNetworkRequest::ContentLengthHeader, request.body.size());
    if (!request.contentType.isEmpty() || request.method == Method::Post)
        result.setHeader(QNetworkRequest::ContentTypeHeader,
                         request.contentType.isEmpty() ? "application/json" : request.contentType);
    if (!request.ifMatch.isEmpty())
        result.setRawHeader("If-Match", request.ifMatch);
    if (!request.ifNoneMatch.isEmpty())
        result.setRawHeader("If-None-Match", request.ifNoneMatch);
    if (!request.cluster.isEmpty())
        result.setRawHeader("DynaKV-Cluster", request.cluster);
    result.setAttribute(QNetworkRequest::RedirectPolicyAttribute,
                        QNetworkRequest::ManualRedirectPolicy);
    result.setAttribute(QNetworkRequest::Http2AllowedAttribute, false);
    result.setAttribute(QNetworkRequest::CacheLoadControlAttribute, QNetworkRequest::AlwaysNetwork);
    result.setAttribute(QNetworkRequest::CacheSaveControlAttribute, false);
    result.setAttribute(QNetworkRequest::CookieLoadControlAttribute, QNetworkRequest::Manual);
    result.setAttribute(QNetworkRequest::CookieSaveControlAttribute, QNetworkRequest::Manual);
    result.setAttribute(QNetworkRequest::AuthenticationReuseAttribute, QNetworkRequest::Manual);
    return result;
}

QNetworkReply *startRequest(QNetworkAccessManager &network, const QNetworkRequest &head,
                            const Request &request)
{
    if (request.method == Method::Get)
        return network.get(head);
    const char *const method = request.method == Method::Put     ? "PUT"
                               : request.method == Method::Post  ? "POST"
                               : request.method == Method::Patch ? "PATCH"
                                                                 : "DELETE";
    // A node refuses a large value before it has read it. With TLS, Qt drops such an early answer.
    constexpr qsizetype kLargeBytes = qsizetype{64} << 10;
    if (!request.mayRepeat || (request.method == Method::Put && request.body.size() > kLargeBytes))
        return sendOnce(head, method, request.body, &network);
    // With an empty body, Qt would not emit requestSent().
    return request.body.isEmpty() ? network.sendCustomRequest(head, method)
                                  : network.sendCustomRequest(head, method, request.body);
}

int statusOf(const QNetworkReply &reply)
{
    return reply.attribute(QNetworkRequest::HttpStatusCodeAttribute).toInt();
}

qint64 announcedBytes(const QNetworkReply &reply)
{
    return reply.header(QNetworkRequest::ContentLengthHeader).toLongLong();
}

bool isSuccess(int status)
{
    return status >= 200 && status < 300;
}

QByteArray describeError(QNetworkReply::NetworkError error, const QString &fallback)
{
    if (error == QNetworkReply::ConnectionRefusedError)
        return "the connection was refused";
    if (error == QNetworkReply::HostNotFoundError)
        return "the host name is not known";
    if (error == QNetworkReply::RemoteHostClosedError)
        return "the connection was closed before the answer came";
    if (error == QNetworkReply::SslHandshakeFailedError)
        return "it does not know the secret of this cluster, has none, or is a proxy with its own "
               "certificate";
    return fallback.toUtf8();
}

QByteArray describeFailures(const std::vector<std::pair<base::Endpoint, QByteArray>> &failed)
{
    QByteArrayList reasons;
    for (const auto &[node, why] : failed)
        reasons += node.toString() + ": " + why;
    return "none of " + QByteArray::number(reasons.size()) +
           " nodes answered: " + reasons.join("; ");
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

/// Qt repeats the addresses of a name for a minute, although its machine may have a new one. Only
/// the blocking QHostInfo::fromName() asks the system again, and Qt then repeats that answer.
void renewAddresses(const base::Endpoint &node)
{
    const QString name = QString::fromUtf8(node.host);
    static std::mutex mutex;
    static QSet<QString> asked; // Each name is in the queue of the pool at most once.
    const std::scoped_lock lock(mutex);
    if (!QHostAddress(name).isNull() || asked.contains(name))
        return;
    asked.insert(name);
    QThreadPool::globalInstance()->start([name] {
        QHostInfo::fromName(name);
        const std::scoped_lock endLock(mutex);
        asked.remove(name);
    });
}

} // namespace

Call::Call(std::shared_ptr<QNetworkAccessManager> network,
           std::shared_ptr<const Credentials> credentials, Request request,
           std::vector<base::Endpoint> nodes, int silenceTimeoutMs, QObject *parent)
    : QObject(parent)
    , m_network(std::move(network))
    , m_credentials(std::move(credentials))
    , m_request(std::move(request))
    , m_nodes(std::move(nodes))
    , m_silenceTimeoutMs(silenceTimeoutMs)
{
    connect(&m_silence, &QTimer::timeout, this, &Call::noteSilence);
    connect(&m_total, &QTimer::timeout, this, [this] {
        if (++m_totalSteps >= kLimitSteps &&
            m_elapsed.elapsed() >= (m_request.body.size() + m_body.size()) / kBytesPerMsMin)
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
    if (m_reply)
        m_reply->abort(); // Emits finished().
}

void Call::attempt()
{
    const QNetworkRequest request = networkRequest(m_nodes[m_next], m_request, m_credentials.get());
    m_wasSent = false;
    m_lookup.reset();
    m_body.clear();
    m_abortReason.clear();
    m_elapsed.start();
    m_silentSteps = m_totalSteps = 0;
    const int extraMs = m_request.extraWaitMs + (m_request.isWrite() ? kExtraForWritesMs : 0);
    m_silence.start((m_silenceTimeoutMs + extraMs) / kLimitSteps);
    m_total.start((std::max(kAttemptTotalMs, m_silenceTimeoutMs) + m_request.extraWaitMs) /
                  kLimitSteps);
    m_reply = startRequest(*m_network, request, m_request);
    if (m_request.sink)
        m_reply->setReadBufferSize(kStreamBufferBytes);
    if (m_request.connectMsMax > 0 && (m_request.wasRefused || m_next > 0)) {
        QTimer::singleShot(m_request.connectMsMax, this, [this, reply = m_reply] {
            if (reply && reply == m_reply && !m_wasSent)
                abortAttempt(FailureKind::TimedOut, "it did not answer in time");
        });
    }
    connect(m_reply, &QNetworkReply::requestSent, this, [this] {
        // The second time, the connection has broken, and Qt has sent the request again.
        m_outcomeUnknown = m_outcomeUnknown || (m_wasSent && m_request.isWrite());
        m_wasSent = true;
    });
    connect(m_reply, &QNetworkReply::uploadProgress, this, &Call::noteProgress);
    connect(m_reply, &QNetworkReply::metaDataChanged, this, &Call::noteProgress);
    connect(m_reply, &QNetworkReply::readyRead, this, &Call::noteProgress);
    connect(m_reply, &QNetworkReply::sslErrors, this, [this](const QList<QSslError> &errors) {
        m_isClockWrong = std::ranges::any_of(errors, [](const QSslError &each) {
            return each.error() == QSslError::CertificateNotYetValid ||
                   each.error() == QSslError::CertificateExpired;
        });
    });
    connect(m_reply, &QNetworkReply::finished, this, &Call::finishAttempt);
}

void Call::noteSilence()
{
    if (!m_wasSent && !m_lookup && QHostAddress(QString::fromUtf8(m_nodes[m_next].host)).isNull())
        lookUpName();
    // All machines may have new addresses, and an urgent request has no time to try the old ones.
    if (++m_silentSteps == kLimitSteps - 1 && m_request.connectMsMax > 0)
        std::for_each_n(m_nodes.begin(), std::min(m_nodes.size(), kAttemptsMax), renewAddresses);
    if (m_silentSteps < kLimitSteps)
        return;
    if (m_wasSent || !m_lookup || m_lookup->addresses)
        return abortAttempt(FailureKind::TimedOut, "it did not answer in time");
    // A slow name server is worth a long wait only if no other node remains.
    const bool isLast = !m_request.mayFailOver || m_next + 1 == m_nodes.size();
    if (!isLast || m_elapsed.hasExpired(kLookupMsMax))
        abortAttempt(FailureKind::TimedOut, "the name server did not answer in time");
}

/// Finds out whether the name server or the node is silent. Qt shares the look-up with the request.
void Call::lookUpName()
{
    m_lookup = std::make_unique<Lookup>();
    renewAddresses(m_nodes[m_next]); // In time for the next request.
    const auto found = [this](const QHostInfo &info) {
        m_lookup->addresses = info.addresses();
        m_silentSteps = std::min(m_silentSteps, 1); // The node has had no time yet.
    };
    QHostInfo::lookupHost(QString::fromUtf8(m_nodes[m_next].host), &m_lookup->receiver, found);
}

void Call::noteProgress()
{
    m_silentSteps = 0;
    if (m_request.sink && isSuccess(statusOf(*m_reply))) {
        m_total.stop();
        m_silence.start(kStreamSilenceMs / kLimitSteps);
        passOn();
        return;
    }
    m_silence.start();
    const qint64 announced = announcedBytes(*m_reply);
    if (std::max(announced, m_body.size() + m_reply->bytesAvailable()) > m_request.answerBytesMax) {
        abortAttempt(FailureKind::TooLarge, "its answer is larger than " +
                                                QByteArray::number(m_request.answerBytesMax) +
                                                " bytes");
        return;
    }
    // Piece by piece. To copy a large answer at the end would hold up the thread.
    m_body.reserve(announced);
    takeBody();
}

/// Appends what has arrived to the body, without another copy on the way.
void Call::takeBody()
{
    if (!m_reply->isOpen())
        return; // It was aborted.
    const qsizetype before = m_body.size();
    const qint64 available =
        std::min<qint64>(m_reply->bytesAvailable(), m_request.answerBytesMax - before);
    m_body.resize(before + available);
    m_body.resize(before + std::max<qint64>(m_reply->read(m_body.data() + before, available), 0));
}

/// Passes the part of the answer that has arrived to the sink.
void Call::passOn()
{
    const bool isOpen = !m_isSinkDone && m_reply->isOpen();
    const QByteArray piece = isOpen ? m_reply->readAll() : QByteArray();
    if (piece.isEmpty())
        return;
    m_deliveredBytes += piece.size();
    m_isSinkDone = !m_request.sink(piece);
    if (m_isSinkDone)
        m_reply->abort(); // Emits finished().
}

void Call::abortAttempt(FailureKind kind, const QByteArray &why)
{
    m_abortKind = kind;
    m_abortReason = why;
    if (m_request.isWrite()) // If the write arrived later, it would replace newer values.
        base::platform::dropUndeliveredOnClose(m_nodes[m_next].port);
    if (m_reply)
        m_reply->abort(); // Emits finished().
}

void Call::finishAttempt()
{
    m_silence.stop();
    m_total.stop();
    const int status = statusOf(*m_reply);
    if (m_request.sink && isSuccess(status))
        passOn();
    else
        takeBody();
    QNetworkReply *reply = m_reply;
    m_reply = nullptr;
    reply->disconnect(this); // An aborted reply still reports a head that was on its way.
    reply->deleteLater();
    // Qt sometimes takes a connection that was closed too early for the end of the answer.
    const bool isCut = reply->error() == QNetworkReply::NoError && status != 304 &&
                       m_deliveredBytes + m_body.size() < announcedBytes(*reply);
    const auto error = isCut ? QNetworkReply::RemoteHostClosedError : reply->error();
    // Qt reports status codes from 400 up as errors above UnknownProxyError. They are answers too.
    const bool isAnswer =
        m_isSinkDone ||
        (m_abortReason.isEmpty() && status >= 200 &&
         (error == QNetworkReply::NoError || error > QNetworkReply::UnknownProxyError) &&
         error != QNetworkReply::ProtocolFailure && error != QNetworkReply::ProtocolUnknownError);
    if (!isAnswer) {
        const bool wasClosed =
            m_abortReason.isEmpty() && error == QNetworkReply::RemoteHostClosedError;
        // Also after "connection refused": Qt connects again by itself if the node has died.
        m_outcomeUnknown = m_outcomeUnknown || (m_request.isWrite() && m_wasSent);
        if (wasClosed && !m_hasRetried && maySendAgain()) {
            // The node may have closed an idle connection. That is normal, so try it once more.
            m_hasRetried = true;
            return attempt();
        }
        // Qt does not remember a look-up that has failed. lookUpName() has renewed a slow one.
        if (error != QNetworkReply::HostNotFoundError && (!m_lookup || m_lookup->addresses))
            renewAddresses(m_nodes[m_next]);
        if (!m_abortReason.isEmpty())
            return failAttempt(m_abortKind, m_abortReason);
        if (error == QNetworkReply::HostNotFoundError && m_lookup) // The look-up was slow.
            return failAttempt(FailureKind::Unreachable,
                               "the host name is not known, or the name server does not answer");
        if (std::exchange(m_isClockWrong, false))
            return failAttempt(FailureKind::Unreachable,
                               "its certificate is not valid today: the clock of that node or of "
                               "this machine is wrong");
        m_isUntrusted |= error == QNetworkReply::SslHandshakeFailedError;
        return failAttempt(FailureKind::Unreachable, describeError(error, reply->errorString()));
    }
    Exchange exchange{.status = status,
                      .body = std::exchange(m_body, {}),
                      .etag = reply->rawHeader("ETag"),
                      .ttlSeconds = reply->rawHeader("DynaKV-TTL").toLongLong(),
                      .requestId = reply->rawHeader("X-Request-Id"),
                      .durability = reply->rawHeader("DynaKV-Durability"),
                      .backupFrom = reply->rawHeader("DynaKV-Backup-From"),
                      .node = m_nodes[m_next],
                      .latencyMs = static_cast<int>(m_elapsed.elapsed())};
    if (status >= 300) {
        exchange.failure = failureFromResponse(exchange);
        const int seconds = reply->rawHeader("Retry-After").toInt();
        exchange.failure.retryAfterSeconds = std::clamp(seconds, 0, kRetryAfterSecondsMax);
    }
    const bool mayBeWritten = m_request.isWrite() && isRefusalOfProxy(exchange);
    m_outcomeUnknown = m_outcomeUnknown || mayBeWritten;
    if (isFromProxyWithoutAnswer(exchange) || (mayBeWritten && !m_request.mayRepeat)) {
        m_outcomeUnknown = m_outcomeUnknown || m_request.isWrite();
        if (maySendAgain() && !std::exchange(m_hasRetried, true))
            return attempt(); // The proxy may choose another node now.
        return failAttempt(FailureKind::Unreachable,
                           "it is a proxy, and no node has answered it (HTTP status " +
                               QByteArray::number(status) + ')');
    }
    // The address of a node that is gone can be given to any other server.
    if (!m_request.cluster.isEmpty() && isFromStranger(exchange)) {
        renewAddresses(m_nodes[m_next]);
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

void Call::failAttempt(FailureKind kind, const QByteArray &why)
{
    const base::Endpoint node = m_nodes[m_next];
    Exchange exchange{.failure = {kind, node.toString() + ": " + why},
                      .node = node,
                      .latencyMs = static_cast<int>(m_elapsed.elapsed())};
    // Every node would send the same large answer.
    if (kind == FailureKind::TooLarge || !maySendAgain())
        return tryNextOrReport(std::move(exchange)); // Reports it.
    m_failed.emplace_back(node, why);
    if (m_failure.status == 0)
        m_failure = std::move(exchange);
    const bool isConnecting = kind == FailureKind::TimedOut && !m_wasSent;
    m_hasLeftConnections |= isConnecting;
    if (isConnecting && m_lookup && m_lookup->addresses) {
        // Qt has tried only the first address of the name. The others may belong to other nodes.
        auto at = m_nodes.begin() + static_cast<std::ptrdiff_t>(m_next);
        const quint16 port = at->port;
        for (const QHostAddress &address : m_lookup->addresses->mid(1))
            at = m_nodes.insert(at + 1, {address.toString().toUtf8(), port});
    }
    tryNextOrReport({});
}

/// Reports \a exchange, or asks the next node if this one did not answer or is not ready.
void Call::tryNextOrReport(Exchange exchange)
{
    const bool isOtherCluster = exchange.status == kOtherCluster;
    const bool isNotReady = (exchange.status == kUnavailable || isOtherCluster) &&
                            !exchange.failure.outcomeUnknown && m_request.mayFailOver;
    if (isNotReady) {
        m_hasLeftConnections |= m_nodes.size() > 1;
        m_failed.emplace_back(exchange.node, isOtherCluster
                                                 ? "it is not in this cluster now"
                                                 : "it is not ready: " + exchange.failure.message);
        // A node of the right cluster that does not answer now is worth waiting for.
        if (!isOtherCluster || m_failed.size() == 1)
            m_failure = exchange;
    }
    const bool isNoAnswer = exchange.status == 0 && exchange.node.isEmpty();
    if (isNoAnswer || isNotReady) {
        ++m_next;
        m_hasRetried = false;
        if (m_request.mayFailOver && m_next < std::min(m_nodes.size(), kAttemptsMax) &&
            !isAbandoned())
            return attempt();
        exchange = std::move(m_failure);
    }
    const bool succeeded = isSuccess(exchange.status);
    if (m_outcomeUnknown && !exchange.failure.outcomeUnknown && exchange.status >= 300 &&
        !isRefusalOfProxy(exchange))
        exchange.failure.noteEarlierAttempt("a node did not answer");
    exchange.failure.outcomeUnknown =
        !succeeded && (exchange.failure.outcomeUnknown || m_outcomeUnknown);
    exchange.failure.isUntrusted = m_isUntrusted && exchange.status == 0;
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
