// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/rest_client.h"

#include "shared/client/result_reader.h"
#include "shared/client/api.h"
#include "shared/client/call.h"

#include <QPointer>

#include <algorithm>
#include <utility>

namespace dynakv::client {

using base::api::ClusterStatus;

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
    if (!request.isPoor) {
        // A person does not wait for members that may be dead, and neither does each page.
        request.isPoor = [policy = m_policy, isShown = request.isShown,
                          asksOthers = !m_isOneRound && !m_lacksMajority](const Response &each) {
            return each.isStale && (asksOthers || policy.refuses(each, isShown));
        };
    }
    auto route = isForAny ? m_nodes.route() : request.nodes;
    auto *call = new Call(m_pool, request, std::move(route), m_deadlineMs, this);
    connect(call, &Call::waiting, this, &RestClient::waiting);
    if (isStream)
        connect(context, &QObject::destroyed, call, &Call::endStream);
    call->start([this, isForAny, request = std::move(request), context = QPointer<QObject>(context),
                 done = std::move(done)](Response response) {
        const QPointer<RestClient> alive(this);
        if (isForAny)
            updateNodeInUse(response);
        if (alive)
            applyPolicy(request, response);
        if (alive && context)
            done(response);
    });
}

void RestClient::applyPolicy(const Request &request, Response &response)
{
    Failure &failure = response.failure;
    const bool readsKeys = request.method == Method::Get && (request.target.startsWith("/key") ||
                                                             request.target.startsWith("/v1/keys"));
    if (m_policy.refuses(response, request.isShown)) {
        response.status = kUnavailable;
        response.body.clear();
        failure = m_policy.staleFailure();
    } else if (response.status == 200 && !request.snapshot.isEmpty() &&
               response.snapshot != request.snapshot) {
        response.status = kUnavailable;
        failure = {FailureKind::NoSnapshot, response.node.toString() +
                                                " did not answer from the snapshot; a proxy must "
                                                "pass on the header DynaKV-Snapshot"};
    } else if (response.isStale || (readsKeys && response.status == 200)) {
        m_lacksMajority = response.isStale;
        Q_EMIT keysRead(response.isStale);
    } else if (request.isWaivable && response.status == kUnavailable && !failure.outcomeUnknown) {
        failure.message = m_policy.explained(failure.problem.code, failure.message);
    } else if (response.status == 200 && !request.namesReplicas &&
               isMinority(response.durability)) {
        Q_EMIT wroteToMinority(response.durability);
    }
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
    ask(request, context, [this, prefersCurrent, done = std::move(done)](const Response &response) {
        // A node that has left knows nothing of the others.
        if (const auto status = readCluster(response); status && status->state != "left") {
            m_nodes.setMembers(addressesOf(*status, response.node));
            m_valueBytesMax = status->valueBytesMax;
            if (prefersCurrent)
                m_lacksMajority = isCutOff(*status);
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

} // namespace dynakv::client
