// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/rest_client.h"

#include "shared/base/limits.h"
#include "shared/client/result_reader.h"
#include "shared/client/api.h"
#include "shared/client/call.h"
#include "shared/text/strict_json.h"

#include <QPointer>

#include <algorithm>
#include <utility>

namespace dynakv::client {
namespace {

using base::api::ClusterStatus;
using base::api::KeyPage;

/// A batch is answered with some hundred bytes per line, and keys may be longer when escaped.
constexpr qsizetype kLinesResponseMax = 2 * base::limits::kBatchBytesMax;

QByteArray tagOf(const QByteArray &version)
{
    return version.isEmpty() ? version : '"' + version + '"';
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

void RestClient::ask(Request request, QObject *context, std::function<void(const Response &)> done)
{
    if (m_isReadOnly && request.isWrite()) {
        const Response refused{.failure = {FailureKind::Refused, "This connection is read only."}};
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
                 done = std::move(done)](const Response &response) {
        const QPointer<RestClient> alive(this);
        if (isForAny)
            updateNodeInUse(response);
        if (alive && readsKeys && (response.isStale || response.status == 200))
            Q_EMIT keysRead(response.isStale);
        if (alive && context)
            done(response);
    });
}

void RestClient::updateNodeInUse(const Response &response)
{
    for (const auto &[node, why] : response.failed)
        m_nodes.markFailed(node);
    const auto failureOf = [&response](const base::Endpoint &node) {
        return std::ranges::find_if(response.failed,
                                    [&](const auto &each) { return each.first == node; });
    };
    // If the call has not asked the node in use, another call has switched nodes since.
    const auto own = failureOf(m_nodes.inUse());
    if (own != response.failed.end() && failureOf(response.node) == response.failed.end())
        moveTo(response.node, own->second);
}

void RestClient::askStatus(QObject *context, std::function<void(const Response &)> done,
                           bool prefersCurrent)
{
    const auto isPoor = [prefersCurrent](const Response &response) {
        const auto status = readCluster(response);
        return status && (prefersCurrent ? !isCurrent(*status) : status->state == "left");
    };
    Request request = statusRequest(m_wantsGroups);
    request.isPoor = isPoor;
    ask(request, context, [this, done = std::move(done)](const Response &response) {
        // A node that has left knows nothing of the others.
        if (const auto status = readCluster(response); status && status->state != "left") {
            m_nodes.setMembers(addressesOf(*status, response.node));
            // A node that has run alone gives up its cluster when it joins another one.
            if (m_cluster.isEmpty() && status->state != "joining")
                m_cluster = status->clusterId;
        }
        done(response);
    });
}

void RestClient::cluster(QObject *context, Callback<ClusterStatus> done, bool prefersCurrent)
{
    const auto read = [done = std::move(done)](const Response &response) {
        done(resultOf(response, readCluster));
    };
    askStatus(context, read, prefersCurrent);
}

void RestClient::keys(const ListQuery &query, QObject *context, Callback<KeyPage> done)
{
    send(listRequest(query), readPage, context, std::move(done));
}

void RestClient::values(ListQuery query, QObject *context, Callback<ValuePage> done)
{
    query.hasValues = true;
    send(listRequest(query), readValuePage, context, std::move(done));
}

void RestClient::valuesOfMajority(ListQuery query, bool avoidsGaps, QObject *context,
                                  Callback<ValuePage> done)
{
    query.hasValues = true;
    Request request = listRequest(query);
    addParameter(request.target, "majority", "true");
    request.isPoor = avoidsGaps ? isStaleResponse : nullptr;
    send(std::move(request), readValuePage, context, std::move(done));
}

void RestClient::get(const QByteArray &key, QObject *context, Callback<Value> done,
                     const QByteArray &unlessVersion)
{
    Request request = getRequest(key);
    request.ifNoneMatch = tagOf(unlessVersion);
    send(std::move(request), readValue, context, std::move(done));
}

void RestClient::getSettled(const QByteArray &key, QObject *context, Callback<Value> done)
{
    send(getRequest(key, "quorum"), readValue, context, std::move(done));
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
        const Result<Receipt> refused{
            .failure = {FailureKind::Refused, "the value is not JSON. " + toText(*fault)}};
        QMetaObject::invokeMethod(
            context, [done = std::move(done), refused] { done(refused); }, Qt::QueuedConnection);
        return;
    }
    send(std::move(request), readReceipt, context, std::move(done));
}

void RestClient::batch(const QByteArray &lines, QObject *context,
                       Callback<std::vector<LineResult>> done)
{
    Request request{.method = Method::Post,
                    .target = "/v1/batch?timeout=" + QByteArray::number(m_deadlineMs / 4),
                    .body = lines,
                    .contentType = "application/x-ndjson",
                    .responseBytesMax = kLinesResponseMax};
    const auto read = [count = lines.count('\n')](
                          const Response &response) -> base::Result<std::vector<LineResult>> {
        auto answers = readLines(response);
        if (answers && static_cast<qsizetype>(answers->size()) != count)
            return base::Error{base::ErrorCode::Invalid,
                               "the number of lines differs from the request"};
        return answers;
    };
    send(std::move(request), read, context, std::move(done));
}

void RestClient::remove(const QByteArray &key, QObject *context, Callback<Receipt> done,
                        const QByteArray &ifVersion)
{
    const Request request{.method = Method::Delete,
                          .target = keyTarget(key),
                          .ifMatch = tagOf(ifVersion),
                          .responseBytesMax = kSmallResponseMax};
    send(request, readReceipt, context, std::move(done));
}

} // namespace dynakv::client
