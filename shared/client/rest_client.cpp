// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/rest_client.h"

#include "shared/base/limits.h"
#include "shared/client/answer_reader.h"
#include "shared/client/call.h"
#include "shared/text/strict_json.h"

#include <QPointer>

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

/// Returns the answer that \a read makes of \a exchange, or its failure.
template <typename T, typename Read>
Answer<T> answerOf(const Exchange &exchange, Read read)
{
    Answer<T> answer{{}, exchange.failure, exchange.node, exchange.latencyMs};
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
    addParameter(target, "history", query.hasHistory ? "true" : "");
    return target;
}

} // namespace

RestClient::RestClient(std::vector<base::Endpoint> given, QObject *parent)
    : QObject(parent)
    , m_pool(std::make_shared<ConnectionPool>(nullptr))
    , m_nodes(std::move(given))
{
}

void RestClient::setCredentials(std::shared_ptr<const Credentials> credentials)
{
    m_credentials = std::move(credentials);
    m_pool = std::make_shared<ConnectionPool>(m_credentials);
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

void RestClient::useNextNode()
{
    m_pool->closeIdle(); // Behind a load balancer, a new connection can lead to another node.
    m_nodes.markFailed(m_nodes.inUse());
    if (const auto route = m_nodes.route(); route.size() > 1)
        use(route[1]);
}

void RestClient::ask(Request request, QObject *context, std::function<void(const Exchange &)> done)
{
    if (m_isReadOnly && request.method != Method::Get) {
        const Exchange refused{.failure = {FailureKind::Refused, "This connection is read only."}};
        QMetaObject::invokeMethod(
            context, [done = std::move(done), refused] { done(refused); }, Qt::QueuedConnection);
        return;
    }
    request.cluster = m_cluster;
    request.isOneRound |= m_isOneRound && request.member.isEmpty();
    const bool isStream = request.sink && context;
    const bool isForAny = request.nodes.empty();
    const bool readsKeys = request.method == Method::Get && (request.target.startsWith("/key") ||
                                                             request.target.startsWith("/v1/keys"));
    auto route = isForAny ? m_nodes.route() : request.nodes;
    auto *call = new Call(m_pool, std::move(request), std::move(route), m_deadlineMs, this);
    connect(call, &Call::waiting, this, &RestClient::waiting);
    if (isStream)
        connect(context, &QObject::destroyed, call, &Call::endStream);
    call->start([this, isForAny, readsKeys, context = QPointer<QObject>(context),
                 done = std::move(done)](const Exchange &exchange) {
        const QPointer<RestClient> alive(this);
        if (isForAny)
            updateNodeInUse(exchange);
        if (alive && readsKeys && (exchange.isStale || exchange.status == 200))
            Q_EMIT keysRead(exchange.isStale);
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
    for (const auto &[node, why] : exchange.failed)
        m_nodes.markFailed(node);
    const auto failureOf = [&exchange](const base::Endpoint &node) {
        return std::ranges::find_if(exchange.failed,
                                    [&](const auto &each) { return each.first == node; });
    };
    // If the call has not asked the node in use, another call has switched nodes since.
    const auto own = failureOf(m_nodes.inUse());
    if (own != exchange.failed.end() && failureOf(exchange.node) == exchange.failed.end())
        moveTo(exchange.node, own->second);
}

void RestClient::askStatus(QObject *context, std::function<void(const Exchange &)> done,
                           bool prefersCurrent)
{
    const auto isPoor = [prefersCurrent](const Exchange &exchange) {
        const auto status = readCluster(exchange);
        return status && (prefersCurrent ? !isCurrent(*status) : status->state == "left");
    };
    const Request request{.target = m_wantsGroups ? "/v1/cluster?placement" : "/v1/cluster",
                          .answerBytesMax = kListAnswerMax,
                          .isPoor = isPoor};
    ask(request, context, [this, done = std::move(done)](const Exchange &exchange) {
        // A node that has left knows nothing of the others.
        if (const auto status = readCluster(exchange); status && status->state != "left") {
            m_nodes.setMembers(addressesOf(*status, exchange.node));
            // A node that has run alone gives up its cluster when it joins another one.
            if (m_cluster.isEmpty() && status->state != "joining")
                m_cluster = status->clusterId;
        }
        done(exchange);
    });
}

void RestClient::cluster(QObject *context, Callback<ClusterStatus> done, bool prefersCurrent)
{
    const auto read = [done = std::move(done)](const Exchange &exchange) {
        done(answerOf<ClusterStatus>(exchange, readCluster));
    };
    askStatus(context, read, prefersCurrent);
}

void RestClient::keys(const ListQuery &query, QObject *context, Callback<KeyPage> done)
{
    send<KeyPage>({.target = listTarget(query), .answerBytesMax = kListAnswerMax}, context,
                  std::move(done), readPage);
}

void RestClient::values(const ListQuery &query, QObject *context, Callback<ValuePage> done)
{
    send<ValuePage>(
        {.target = listTarget(query) + "&values=true", .answerBytesMax = kValuesAnswerMax}, context,
        std::move(done), readValuePage);
}

void RestClient::valuesOfMajority(const ListQuery &query, bool avoidsGaps, QObject *context,
                                  Callback<ValuePage> done)
{
    send<ValuePage>({.target = listTarget(query) + "&values=true&majority=true",
                     .answerBytesMax = kValuesAnswerMax,
                     .isPoor = avoidsGaps ? isStaleAnswer : nullptr},
                    context, std::move(done), readValuePage);
}

void RestClient::get(const QByteArray &key, QObject *context, Callback<Value> done,
                     const QByteArray &unlessVersion)
{
    QByteArray target = keyTarget(key);
    target += target.contains('?') ? "&meta=true" : "?meta=true";
    send<Value>(
        {.target = target, .ifNoneMatch = tagOf(unlessVersion), .answerBytesMax = kValueAnswerMax},
        context, std::move(done), readValue);
}

void RestClient::getSettled(const QByteArray &key, QObject *context, Callback<Value> done)
{
    QByteArray target = keyTarget(key);
    target += target.contains('?') ? "&meta=true&r=quorum" : "?meta=true&r=quorum";
    send<Value>({.target = target, .answerBytesMax = kValueAnswerMax}, context, std::move(done),
                readValue);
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
    send<Receipt>(std::move(request), context, std::move(done), readReceipt);
}

void RestClient::batch(const QByteArray &lines, QObject *context,
                       Callback<std::vector<LineAnswer>> done)
{
    Request request{.method = Method::Post,
                    .target = "/v1/batch?timeout=" + QByteArray::number(m_deadlineMs / 4),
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
                   .answerBytesMax = kSmallAnswerMax},
                  context, std::move(done), readReceipt);
}

} // namespace dynakv::client
