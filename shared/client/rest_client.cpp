// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/rest_client.h"

#include "shared/base/limits.h"
#include "shared/client/answer_reader.h"
#include "shared/client/call.h"
#include "shared/text/strict_json.h"

#include <QHostAddress>
#include <QPointer>
#include <QRandomGenerator>

#include <algorithm>
#include <utility>

namespace dynakv::client {
namespace {

using base::api::ClusterStatus;
using base::api::KeyPage;

constexpr qsizetype kListAnswerMax = qsizetype{8} << 20;
/// The largest value in base64, plus the other fields.
constexpr qsizetype kValueAnswerMax = base::limits::kValueBytesMax / 3 * 4 + kSmallAnswerMax;
/// A batch is answered with some hundred bytes per line, and keys may be longer when escaped.
constexpr qsizetype kLinesAnswerMax = 2 * base::limits::kBatchBytesMax;
/// A page of values is limited to kListAnswerMax, but always has room for its first value.
constexpr qsizetype kValuesAnswerMax = std::max(kListAnswerMax, kValueAnswerMax);
/// Further requests for a status, if a load balancer has chosen a member that misses writes.
constexpr int kOtherMembersMax = 4;

Request statusRequest(bool wantsGroups, const base::Endpoint &node = {})
{
    return {.target = wantsGroups ? "/v1/cluster?placement" : "/v1/cluster",
            .node = node,
            .answerBytesMax = kListAnswerMax};
}

/// Returns the answer that \a read makes of \a exchange, or its failure.
template <typename T, typename Read>
Answer<T> answerOf(const Exchange &exchange, Read read)
{
    Answer<T> answer{{}, exchange.failure, exchange.node, exchange.latencyMs, exchange.isCutOff};
    if (exchange.status / 100 != 2)
        return answer;
    if (base::Result<T> value = read(exchange)) {
        answer.value = *std::move(value);
    } else {
        answer.failure.kind = FailureKind::BadAnswer;
        answer.failure.message = exchange.node.toString() +
                                 " did not answer like a DynaKV node: " + value.error().message;
    }
    return answer;
}

QByteArray tagOf(const QByteArray &version)
{
    return version.isEmpty() ? version : '"' + version + '"';
}

QByteArray listTarget(const ListQuery &query)
{
    QByteArray target = "/v1/keys?limit=" + QByteArray::number(query.limit);
    addParameter(target, "prefix", query.prefix);
    addParameter(target, "from", query.from);
    addParameter(target, "after", query.after);
    addParameter(target, "delimiter", query.delimiter);
    addParameter(target, "search", query.search);
    return target;
}

} // namespace

RestClient::RestClient(std::vector<base::Endpoint> seeds, QObject *parent)
    : QObject(parent)
    , m_pool(std::make_shared<ConnectionPool>(nullptr))
    , m_nodes(std::move(seeds))
{
}

void RestClient::setCredentials(std::shared_ptr<const Credentials> credentials)
{
    m_credentials = std::move(credentials);
    m_pool = std::make_shared<ConnectionPool>(m_credentials);
}

void RestClient::keepToMachine(const QByteArray &machine)
{
    m_pool->keepTo(QHostAddress(QString::fromUtf8(machine)));
}

void RestClient::use(const base::Endpoint &node)
{
    const bool isOther = node != m_nodes.inUse();
    m_nodes.use(node);
    if (isOther)
        Q_EMIT nodeChosen();
}

void RestClient::moveTo(const base::Endpoint &node, const QByteArray &reason)
{
    const base::Endpoint from = m_nodes.inUse();
    m_nodes.use(node);
    Q_EMIT nodeChanged(from, node, reason);
}

void RestClient::useOtherNode()
{
    // A frozen process accepts connections, so only an answer shows that a node runs.
    auto others = m_answeredProbe;
    std::erase(others, m_nodes.inUse());
    if (others.empty()) {
        others = m_nodes.candidates(NodeList::Time::clock::now());
        std::erase(others, m_nodes.inUse());
    }
    if (!others.empty())
        use(others[QRandomGenerator::global()->bounded(static_cast<quint32>(others.size()))]);
}

void RestClient::closeIdleConnections()
{
    m_pool->noteFailure({});
}

void RestClient::lookUpNames()
{
    constexpr std::size_t kNamesMax = net::NameLookup::kRunningMax / 2;
    const auto nodes = m_nodes.candidates(NodeList::Time::clock::now());
    for (std::size_t i = 0; i < nodes.size() && i < kNamesMax; ++i) {
        if (m_pool->addressesOf(nodes[i].host).isEmpty())
            m_pool->lookUp(nodes[i].host);
    }
}

void RestClient::probeMembers()
{
    constexpr std::size_t kProbesMax = 16;
    constexpr int kHandshakeMs = 1000;
    if (m_openProbes > 0)
        return;
    m_answeredProbe.clear();
    lookUpNames();
    // An idle connection may be dead when a request needs it, so the probes have their own pool.
    const auto pool = std::make_shared<ConnectionPool>(m_credentials);
    const auto nodes = m_nodes.candidates(NodeList::Time::clock::now(), true);
    for (std::size_t i = 1; i < nodes.size() && i <= kProbesMax; ++i) {
        if (QHostAddress(QString::fromUtf8(nodes[i].host)).isNull())
            continue; // A name can get a new address at any time.
        ++m_openProbes;
        auto *const call = new Call(pool, {.target = "/livez"}, {nodes[i]},
                                    m_silenceTimeoutMs + kHandshakeMs, this);
        call->start([this, node = nodes[i]](const Exchange &exchange) {
            --m_openProbes;
            if (exchange.status == 0)
                return m_nodes.markUnreachable(node);
            m_nodes.markAnswered(node);
            m_answeredProbe.push_back(node);
        });
    }
}

void RestClient::ask(Request request, QObject *context, std::function<void(const Exchange &)> done)
{
    if (m_isReadOnly && request.method != Method::Get) {
        const Exchange refused{.failure = {FailureKind::Refused, "This connection is read only."}};
        QMetaObject::invokeMethod(
            context, [done = std::move(done), refused] { done(refused); }, Qt::QueuedConnection);
        return;
    }
    if (!request.prefersCurrentMember || request.sink)
        return startCall(std::move(request), context, std::move(done));
    startCall(request, context, [=, this](const Exchange &first) {
        if (!first.isCutOff)
            return done(first);
        askStatus(context, [=, this](const Exchange &found) {
            const auto status = readCluster(found);
            if (!status || !isCurrent(*status))
                return done(first);
            m_currentMember = status->nodeId;
            startCall(request, context, done);
        });
    });
}

void RestClient::startCall(Request request, QObject *context,
                           std::function<void(const Exchange &)> done)
{
    request.mayFailOver = request.mayFailOver && m_failover;
    request.cluster = m_cluster;
    const bool isStream = request.sink && context;
    auto nodes = request.node.isEmpty() ? m_nodes.candidates(NodeList::Time::clock::now())
                                        : std::vector{request.node};
    const bool hasPreference = request.prefersCurrentMember && nodes.front() == m_balancer;
    const QByteArray preferred = hasPreference ? m_currentMember : QByteArray();
    if (hasPreference)
        request.member = preferred;
    auto *call = new Call(m_pool, std::move(request), std::move(nodes), m_silenceTimeoutMs, this);
    if (isStream)
        connect(context, &QObject::destroyed, call, &Call::endStream);
    call->start([this, preferred, context = QPointer<QObject>(context),
                 done = std::move(done)](const Exchange &exchange) {
        const QPointer<RestClient> alive(this);
        if (preferred == m_currentMember && exchange.member.isEmpty())
            m_currentMember.clear();
        updateNodeInUse(exchange);
        if (alive && context)
            done(exchange);
    });
}

template <typename T, typename Read>
void RestClient::send(Request request, QObject *context, Callback<T> done, Read read)
{
    ask(std::move(request), context, [done = std::move(done), read](const Exchange &exchange) {
        done(answerOf<T>(exchange, read));
    });
}

void RestClient::updateNodeInUse(const Exchange &exchange)
{
    const auto now = NodeList::Time::clock::now();
    for (const auto &failed : exchange.failed)
        m_nodes.markFailed(failed.first, now);
    if (exchange.status == 0)
        return;
    // If no node was ready, the answer is the 503 of one of them.
    if (std::ranges::any_of(exchange.failed,
                            [&](const auto &each) { return each.first == exchange.node; }))
        return;
    const base::Endpoint from = m_nodes.inUse();
    m_nodes.markAnswered(exchange.node);
    // Ignore a call that did not ask the node in use: another call has switched nodes since.
    if (exchange.node == from || exchange.failed.empty() || exchange.failed.front().first != from)
        return;
    moveTo(exchange.node, exchange.failed.front().second);
}

/// A node that has left its cluster still answers, but knows nothing of the others. Goes on with
/// one of them. Returns false if none is known.
bool RestClient::leaveNode(const base::Endpoint &node)
{
    const auto now = NodeList::Time::clock::now();
    const base::Endpoint from = m_nodes.inUse();
    m_nodes.markFailed(node, now);
    if (!m_failover || (from == node && !m_nodes.useOther(now)))
        return false;
    Q_EMIT nodeChanged(from, m_nodes.inUse(), "it has left its cluster");
    return true;
}

void RestClient::askStatus(QObject *context, std::function<void(const Exchange &)> done)
{
    ask(statusRequest(m_wantsGroups), context,
        [this, context, done = std::move(done)](const Exchange &answer) {
            seekCurrentMember(answer, kOtherMembersMax, context, done);
        });
}

/// Reports the status in \a answer, or that of a better member at the same address.
void RestClient::seekCurrentMember(const Exchange &answer, int triesLeft, QObject *context,
                                   const std::function<void(const Exchange &)> &done)
{
    const auto status = readCluster(answer);
    if (!status || (answer.machine.isEmpty() && isOwnAddress(answer.node, status->self())))
        return done(answer);
    if (isCurrent(*status) || triesLeft == 0) {
        const bool isBetter =
            isCurrent(*status) && std::ranges::any_of(status->members, mayLackWrites);
        m_balancer = answer.node;
        m_currentMember = isBetter ? status->nodeId : QByteArray();
        return done(answer);
    }
    m_pool->noteFailure(QHostAddress(QString::fromUtf8(answer.machine)));
    ask(statusRequest(m_wantsGroups, answer.node), context, [=, this](const Exchange &next) {
        const bool isAnswered = next.status == 200;
        seekCurrentMember(isAnswered ? next : answer, isAnswered ? triesLeft - 1 : 0, context,
                          done);
    });
}

bool RestClient::isOwnAddress(const base::Endpoint &node,
                              const base::api::MemberStatus &member) const
{
    const auto own = base::parseEndpoint(member.address);
    if (!own || *own == node)
        return true;
    return own->port == node.port &&
           m_pool->addressesOf(node.host).contains(QHostAddress(QString::fromUtf8(own->host)));
}

void RestClient::cluster(QObject *context, Callback<ClusterStatus> done)
{
    askStatus(context, [this, context, done = std::move(done)](const Exchange &exchange) {
        const auto answer = answerOf<ClusterStatus>(exchange, readCluster);
        if (answer.ok() && answer.value->state == "left" && leaveNode(answer.node))
            return cluster(context, done);
        if (!answer.ok())
            return done(answer);
        m_nodes.setMembers(addressesOf(*answer.value, answer.node));
        if (m_cluster.isEmpty())
            m_cluster = answer.value->clusterId;
        Q_EMIT statusReceived(*answer.value);
        done(answer);
    });
}

void RestClient::keys(const ListQuery &query, QObject *context, Callback<KeyPage> done)
{
    send<KeyPage>({.target = listTarget(query),
                   .prefersCurrentMember = true,
                   .answerBytesMax = kListAnswerMax},
                  context, std::move(done), readPage);
}

void RestClient::values(const ListQuery &query, QObject *context, Callback<ValuePage> done)
{
    send<ValuePage>({.target = listTarget(query) + "&values=true",
                     .prefersCurrentMember = true,
                     .answerBytesMax = kValuesAnswerMax},
                    context, std::move(done), readValuePage);
}

void RestClient::get(const QByteArray &key, QObject *context, Callback<Value> done,
                     const QByteArray &unlessVersion)
{
    QByteArray target = keyTarget(key);
    target += target.contains('?') ? "&meta=true" : "?meta=true";
    send<Value>({.target = target,
                 .ifNoneMatch = tagOf(unlessVersion),
                 .prefersCurrentMember = true,
                 .answerBytesMax = kValueAnswerMax},
                context, std::move(done), readValue);
}

void RestClient::getSettled(const QByteArray &key, QObject *context, Callback<Value> done)
{
    QByteArray target = keyTarget(key);
    target += target.contains('?') ? "&meta=true&r=quorum" : "?meta=true&r=quorum";
    send<Value>({.target = target, .prefersCurrentMember = true, .answerBytesMax = kValueAnswerMax},
                context, std::move(done), readValue);
}

void RestClient::put(const QByteArray &key, const Value &value, QObject *context,
                     Callback<Receipt> done)
{
    store(putRequest(key, value), value, context, std::move(done));
}

void RestClient::replace(const QByteArray &key, const QByteArray &version, const Value &value,
                         QObject *context, Callback<Receipt> done)
{
    Request request = putRequest(key, value);
    request.ifMatch = '"' + version + '"';
    store(std::move(request), value, context, std::move(done));
}

void RestClient::create(const QByteArray &key, const Value &value, QObject *context,
                        Callback<Receipt> done)
{
    Request request = putRequest(key, value);
    request.ifNoneMatch = "*";
    store(std::move(request), value, context, std::move(done));
}

void RestClient::store(Request request, const Value &value, QObject *context,
                       Callback<Receipt> done)
{
    if (const auto fault = value.isRaw ? std::nullopt : text::findJsonFault(value.bytes)) {
        if (!context)
            return;
        const Answer<Receipt> refused{
            .failure = {FailureKind::Refused, "the value is not JSON. " + toText(*fault)}};
        QMetaObject::invokeMethod(
            context, [done = std::move(done), refused] { done(refused); }, Qt::QueuedConnection);
        return;
    }
    request.prefersCurrentMember = true;
    send<Receipt>(std::move(request), context, std::move(done), readReceipt);
}

void RestClient::batch(const QByteArray &lines, QObject *context,
                       Callback<std::vector<LineAnswer>> done)
{
    Request request{.method = Method::Post,
                    .target = "/v1/batch",
                    .body = lines,
                    .contentType = "application/x-ndjson",
                    .answerBytesMax = kLinesAnswerMax};
    const auto read = [count = lines.count('\n')](
                          const Exchange &exchange) -> base::Result<std::vector<LineAnswer>> {
        auto answers = readLines(exchange);
        if (answers && static_cast<qsizetype>(answers->size()) != count)
            return base::Error{base::ErrorCode::Invalid,
                               "the number of lines differs from the request"};
        return answers;
    };
    send<std::vector<LineAnswer>>(std::move(request), context, std::move(done), read);
}

void RestClient::remove(const QByteArray &key, QObject *context, Callback<Receipt> done,
                        const QByteArray &ifVersion)
{
    send<Receipt>({.method = Method::Delete,
                   .target = keyTarget(key),
                   .ifMatch = tagOf(ifVersion),
                   .prefersCurrentMember = true,
                   .answerBytesMax = kSmallAnswerMax},
                  context, std::move(done), readReceipt);
}

} // namespace dynakv::client
