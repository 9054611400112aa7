// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/session.h"

#include "clients/cli/output.h"
#include "clients/cli/transfer/transfer_pace.h"
#include "shared/client/answer_reader.h"

#include <QCoreApplication>
#include <QDateTime>
#include <QElapsedTimer>
#include <QEventLoop>
#include <QJsonDocument>
#include <QThread>

#include <algorithm>
#include <optional>

namespace dynakv::cli {
namespace {

constexpr qsizetype kAnswerBytesMax = qsizetype{32} << 20;

/// Returns whether a node has refused for a reason that will not end within seconds.
bool isLasting(const Exchange &exchange)
{
    const QByteArray &code = exchange.failure.problem.code;
    return code == "full" || code == "left" || code == "too_few_replicas";
}

/// Returns whether \a request may be sent again, and the cluster may serve it a moment later.
bool isTemporary(const Exchange &exchange, const client::Request &request)
{
    const bool isFromProxy = exchange.requestId.isEmpty();
    return exchange.status == client::kUnavailable && !isLasting(exchange) &&
           (!exchange.failure.outcomeUnknown || (isFromProxy && request.mayRepeat));
}

Exchange askAndWait(client::RestClient &client, client::Request request)
{
    request.answerBytesMax = kAnswerBytesMax;
    QEventLoop loop;
    std::optional<Exchange> answer;
    const auto done = [&](const Exchange &exchange) {
        answer = exchange;
        loop.quit();
    };
    if (request.target == "/v1/cluster" && request.member.isEmpty())
        client.askStatus(&loop, done);
    else
        client.ask(std::move(request), &loop, done);
    if (!answer)
        loop.exec();
    return answer.value_or(Exchange{});
}

/// Like askAndWait(), but repeats a small request at the address of a lasting refusal. A load
/// balancer may then choose a node that is not full or cut off.
Exchange askPastRefusals(client::RestClient &client, client::Request request)
{
    constexpr int kRepeatsMax = 4;
    Exchange exchange = askAndWait(client, request);
    request.node = exchange.node;
    const int repeats = request.body.size() <= client::kSmallAnswerMax ? kRepeatsMax : 0;
    for (int i = 0; i < repeats && isLasting(exchange) && !exchange.failure.outcomeUnknown; ++i) {
        if (request.isAbandoned && request.isAbandoned())
            break;
        exchange = askAndWait(client, request);
    }
    return exchange;
}

constexpr unsigned long kJobPauseMs = 100;

} // namespace

std::unique_ptr<client::RestClient> makeClient(const Access &access)
{
    auto client = std::make_unique<client::RestClient>(access.nodes);
    client->setCredentials(access.credentials);
    client->setCluster(access.cluster);
    return client;
}

std::unique_ptr<client::RestClient> makeClient(Access access, const base::Endpoint &node,
                                               int patienceMs)
{
    access.nodes = {node};
    auto client = makeClient(access);
    if (node == access.machine.first)
        client->keepToMachine(access.machine.second);
    client->setFailover(false);
    client->setSilenceTimeoutMs(patienceMs);
    return client;
}

Session::Session(Access access)
    : m_access(std::move(access))
    , m_client(makeClient(m_access))
{
    QObject::connect(
        m_client.get(), &client::RestClient::nodeChanged, m_client.get(),
        [](const base::Endpoint &from, const base::Endpoint &to, const QByteArray &why) {
            if (console::isTerminal(stderr))
                printNote(from.toString() + ": " + why + "; using " + to.toString());
        });
}

void Session::beQuick()
{
    constexpr int silenceMs = 700;
    m_client->setSilenceTimeoutMs(silenceMs);
    m_retryMs = 0;
}

Exchange Session::ask(const client::Request &request)
{
    QElapsedTimer elapsed;
    elapsed.start();
    for (bool mayHaveArrived = false;;) {
        Exchange exchange = noteMachine(askPastRefusals(*m_client, request));
        const bool mayRetry = isTemporary(exchange, request);
        if (mayHaveArrived && !isDone(exchange) && !exchange.failure.outcomeUnknown)
            exchange.failure.noteEarlierAttempt("a proxy may have passed the request on");
        if (mayHaveArrived) {
            exchange.wasRepeated = true;
            exchange.failure.outcomeUnknown = !isDone(exchange);
        }
        mayHaveArrived = exchange.failure.outcomeUnknown;
        const int pauseMs = std::max(1, exchange.failure.retryAfterSeconds) * 1000;
        if (!mayRetry || elapsed.elapsed() + pauseMs > m_retryMs)
            return exchange;
        if (console::isTerminal(stderr))
            printNote(exchange.failure.message + "; trying again");
        QThread::msleep(static_cast<unsigned long>(pauseMs));
        if (isStopped())
            return exchange;
    }
}

bool Session::isStopped() const
{
    QCoreApplication::processEvents();
    return m_isStopped;
}

Exchange Session::askCluster()
{
    Exchange exchange = ask(request(Method::Get, "/v1/cluster"));
    for (const base::Endpoint &node : m_access.nodes) {
        const auto status = client::readCluster(exchange);
        if (!status || status->state != "left")
            break;
        m_client->use(node);
        exchange = ask(request(Method::Get, "/v1/cluster"));
    }
    return exchange;
}

void Session::keepToCluster(const Exchange &status)
{
    if (const auto cluster = client::readCluster(status)) {
        m_access.cluster = cluster->clusterId;
        m_client->setCluster(m_access.cluster);
        addMembers(m_access.nodes, *cluster, status.node);
    }
}

Exchange Session::askOnly(const base::Endpoint &node, client::Request request, int patienceMs)
{
    return noteMachine(askAndWait(*makeClient(m_access, node, patienceMs), std::move(request)));
}

Exchange Session::noteMachine(Exchange exchange)
{
    if (isDone(exchange) && !exchange.machine.isEmpty())
        m_access.machine = {exchange.node, exchange.machine};
    return exchange;
}

std::vector<QByteArray> Session::idsAt(const std::vector<base::Endpoint> &nodes) const
{
    constexpr int kIdPatienceMs = 3000;
    std::vector<QByteArray> ids(nodes.size());
    std::size_t answered = 0;
    QEventLoop loop;
    std::vector<std::unique_ptr<client::RestClient>> clients(nodes.size());
    for (std::size_t i = 0; i < nodes.size(); ++i) {
        clients[i] = makeClient(m_access, nodes[i], kIdPatienceMs);
        clients[i]->ask(request(Method::Get, "/v1/cluster"), &loop, [&, i](const Exchange &answer) {
            ids[i] = objectIn(answer).value(u"node_id").toString().toUtf8();
            if (++answered == nodes.size())
                loop.quit();
        });
    }
    if (answered < nodes.size())
        loop.exec();
    return ids;
}

bool Session::useOtherMember(const std::vector<base::Endpoint> &tried)
{
    std::vector<base::Endpoint> others = m_access.nodes;
    std::erase_if(others, [&](const auto &each) { return std::ranges::count(tried, each) > 0; });
    if (others.empty())
        return false;
    const std::vector<QByteArray> triedIds = idsAt(tried);
    const std::vector<QByteArray> ids = idsAt(others);
    for (std::size_t i = 0; i < others.size(); ++i) {
        if (!ids[i].isEmpty() && std::ranges::count(triedIds, ids[i]) == 0) {
            m_client->use(others[i]);
            return true;
        }
    }
    return false;
}

base::Endpoint Session::chooseNode(const base::Endpoint &named)
{
    if (named.isEmpty())
        return m_access.nodes.front();
    m_access.cluster.clear();
    return named;
}

QByteArray Session::prefixToRead(const QByteArray &asked) const
{
    if (!asked.isEmpty() || !m_access.credentials || m_access.credentials->rights->mayRead({}))
        return asked;
    const security::Rights &rights = *m_access.credentials->rights;
    const QByteArray first = rights.firstPrefix();
    const auto isWithin = [&first](const QByteArray &each) { return each.startsWith(first); };
    const bool isOnly = std::ranges::all_of(rights.readPrefixes, isWithin) &&
                        std::ranges::all_of(rights.writePrefixes, isWithin);
    return isOnly ? first : asked; // The node then refuses, and names them all.
}

bool isDone(const Exchange &exchange)
{
    return exchange.status >= 200 && exchange.status < 300 && exchange.failure.message.isEmpty() &&
           !exchange.requestId.isEmpty();
}

ExitCode fail(const Exchange &exchange)
{
    const client::Failure &failure = exchange.failure;
    if (failure.outcomeUnknown)
        return fail(ExitCode::OutcomeUnknown,
                    "it is not known whether the change was stored: " + failure.message);
    if (exchange.status != 0 && exchange.requestId.isEmpty())
        return fail(ExitCode::Refused,
                    exchange.node.toString() +
                        " is not a DynaKV node, or is a proxy that answered with status " +
                        QByteArray::number(exchange.status));
    if (exchange.status == client::kOtherCluster && failure.problem.code != "wrong_host")
        printNote(failure.message + " To go on with its cluster, run: dynakv use " +
                  exchange.node.toString());
    else if (exchange.status == 0 && failure.kind != client::FailureKind::Refused)
        printNote(failure.message + "; to ask another address, run `dynakv use HOST:PORT`");
    else
        printNote(failure.message);
    if (failure.problem.code == "memory_mode") // Its status 409 is not about a condition.
        return ExitCode::Refused;
    switch (exchange.status) {
    case 0:
    case client::kOtherCluster:
        return ExitCode::NoConnection;
    case 404:
        return ExitCode::NotFound;
    case 409:
    case 412:
        return ExitCode::Conflict;
    default:
        return ExitCode::Refused;
    }
}

ExitCode failToRead(const Exchange &exchange, const base::Error &error)
{
    return fail(ExitCode::Refused,
                exchange.node.toString() + " did not answer like a DynaKV node: " + error.message);
}

QJsonObject objectIn(const Exchange &exchange)
{
    return QJsonDocument::fromJson(exchange.body).object();
}

client::Request request(Method method, QByteArray target, QByteArray member)
{
    return {.method = method, .target = std::move(target), .member = std::move(member)};
}

void addMembers(std::vector<base::Endpoint> &nodes, const base::api::ClusterStatus &status,
                const base::Endpoint &asked)
{
    for (const base::Endpoint &address : client::addressesOf(status, asked)) {
        if (std::ranges::find(nodes, address) == nodes.end())
            nodes.push_back(address);
    }
}

std::vector<Route> routesToMembers(Session &session, const base::api::ClusterStatus &status,
                                   const base::Endpoint &asked)
{
    std::vector<Route> routes;
    std::vector<base::Endpoint> addresses;
    for (const base::api::MemberStatus &member : status.members) {
        if (member.state == "left" || member.id.isEmpty())
            continue;
        const auto address = base::parseEndpoint(member.address);
        addresses.push_back(address ? *address : asked);
        routes.push_back({member.id, addresses.back(), member.state == "down"});
    }
    for (const base::Endpoint &named : session.nodes()) {
        if (std::ranges::count(addresses, named) == 0)
            addresses.push_back(named);
    }
    const bool mayBeBalancer = addresses.size() > routes.size();
    const std::vector<QByteArray> ids = session.idsAt(addresses);
    for (Route &route : routes) {
        const auto id = std::ranges::find(ids, route.member);
        const auto wanted = request(Method::Get, "/v1/cluster", route.member);
        route.hasAnswered =
            id != ids.end() || (mayBeBalancer && isDone(session.askOnly(asked, wanted)));
        if (route.hasAnswered)
            route.address = id != ids.end() ? *(addresses.begin() + (id - ids.begin())) : asked;
    }
    return routes;
}

ExitCode failAsLeft(const base::Endpoint &node)
{
    return fail(ExitCode::Refused,
                node.toString() + " has left its cluster; name a member with `dynakv use ADDRESS`");
}

void warnOfCutOffNode()
{
    printNote("warning: the node is cut off from other members, so its data may lack recent "
              "writes; see `dynakv status`");
}

bool isClockInDoubt(const base::api::ClusterStatus &status)
{
    constexpr qint64 kOffsetMsMax = 60'000;
    return status.timeMs != 0 &&
           qAbs(status.timeMs - QDateTime::currentMSecsSinceEpoch()) > kOffsetMsMax &&
           (status.state != "ready" || status.self().has("no_majority"));
}

void warnIfClockIsWrong(const base::api::ClusterStatus &status)
{
    if (status.self().has("clock_wrong"))
        printNote("warning: the node's clock may be wrong, so values with an expiry may be "
                  "missing; see `dynakv status`");
}

ExitCode followJob(Session &session, Exchange &job, const QByteArray &verb)
{
    const base::Endpoint node = job.node;
    QJsonObject state = objectIn(job)[QLatin1String("job")].toObject();
    const QByteArray target = "/v1/jobs/" + state[QLatin1String("id")].toString().toUtf8();
    const QByteArray member = objectIn(job)[QLatin1String("node")].toString().toUtf8();
    ProgressMeter meter(verb, console::isTerminal(stderr));
    QElapsedTimer elapsed;
    elapsed.start();
    while (state[QLatin1String("state")].toString() == QLatin1String("running")) {
        QThread::msleep(kJobPauseMs);
        const Method method = session.isStopped() ? Method::Delete : Method::Get;
        job = session.askOnly(node, request(method, target, member));
        if (!isDone(job)) {
            printNote(job.failure.message);
            printNote(method == Method::Delete
                          ? "the job may go on; restart the node to end it"
                          : "it is not known how much was done; run the command again");
            return ExitCode::OutcomeUnknown;
        }
        state = objectIn(job);
        const auto line =
            meter.update(state[QLatin1String("records")].toInteger(),
                         state[QLatin1String("records_expected")].toInteger(), elapsed.elapsed());
        if (line && console::isTerminal(stderr))
            std::fputs(line->constData(), stderr);
    }
    std::fputs(meter.end().constData(), stderr);
    if (state[QLatin1String("state")].toString() == QLatin1String("done"))
        return ExitCode::Done;
    printNote(node.toString() + ": " + state[QLatin1String("detail")].toString().toUtf8());
    return ExitCode::Refused;
}

} // namespace dynakv::cli
