// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/session.h"

#include "clients/cli/output.h"
#include "clients/cli/transfer/transfer_pace.h"
#include "shared/client/result_reader.h"
#include "shared/client/snapshot.h"

#include <QCoreApplication>
#include <QDateTime>
#include <QElapsedTimer>
#include <QEventLoop>

#include <algorithm>
#include <utility>

namespace dynakv::cli {
namespace {

constexpr qsizetype kResponseBytesMax = qsizetype{32} << 20;

/// Calls \a send with a context and a callback, and returns what that callback gets.
template <typename Answer = Response>
Answer awaitResponse(const auto &send)
{
    QEventLoop loop;
    Answer answer;
    send(&loop, [&](const Answer &response) {
        answer = response;
        loop.quit();
    });
    loop.exec();
    return answer;
}

} // namespace

std::unique_ptr<client::RestClient> makeClient(const Access &access)
{
    auto client = std::make_unique<client::RestClient>(access.nodes);
    client->setCredentials(access.credentials);
    client->setCluster(access.cluster);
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
    QObject::connect(m_client.get(), &client::RestClient::waiting, m_client.get(),
                     [](const QByteArray &why) {
                         if (console::isTerminal(stderr))
                             printNote(why + "; trying again");
                     });
    QObject::connect(m_client.get(), &client::RestClient::keysRead, m_client.get(),
                     [this](bool isStale) {
                         if (isStale && !std::exchange(m_hasReadStale, true) && !m_isQuick)
                             printNote("warning: this answer is stale: too few members answer, so "
                                       "recent writes may be missing; see `dynakv status`");
                     });
    QObject::connect(
        m_client.get(), &client::RestClient::wroteToMinority, m_client.get(),
        [](const QByteArray &durability) {
            printNote("warning: no majority of the copies has the write yet (" + durability +
                      "), so the loss of a node can lose it; see `dynakv status`");
        },
        Qt::SingleShotConnection);
}

void Session::beQuick()
{
    constexpr int deadlineMs = 2100;
    m_client->setDeadlineMs(deadlineMs);
    m_client->setOneRound(true);
    m_isQuick = true;
}

Response Session::ask(client::Request request)
{
    request.responseBytesMax = kResponseBytesMax;
    return awaitResponse(
        [&](QObject *context, auto done) { m_client->ask(std::move(request), context, done); });
}

bool Session::isStopped() const
{
    QCoreApplication::processEvents();
    return m_isStopped;
}

Response Session::askCluster(bool prefersCurrent)
{
    return awaitResponse(
        [&](QObject *context, auto done) { m_client->askStatus(context, done, prefersCurrent); });
}

Response Session::askOnly(const base::Endpoint &node, client::Request request)
{
    request.nodes = {node};
    request.isOneRound = request.member.isEmpty();
    return ask(std::move(request));
}

client::Result<client::Values> Session::readValues(const QByteArrayList &prefixes)
{
    client::Selection selection;
    QByteArray common = prefixes.first();
    for (const QByteArray &prefix : prefixes) {
        selection.ranges.push_back({prefix});
        common = client::commonPrefix(common, prefix);
    }
    return awaitResponse<client::Result<client::Values>>([&](QObject *context, auto done) {
        const auto read = [&, context](const QByteArray &snapshot, const auto &end) {
            client::readSelection(*m_client, selection, {.hasValues = true, .snapshot = snapshot},
                                  context, end);
        };
        client::readSnapshot<client::Values>(*m_client, common, context, read, done);
    });
}

client::Values valuesBelow(const client::Values &values, const QByteArray &prefix)
{
    client::Values below;
    for (auto each = values.lower_bound(prefix);
         each != values.end() && each->first.startsWith(prefix); ++each)
        below.emplace_hint(below.end(), each->first.sliced(prefix.size()), each->second);
    return below;
}

Response askPage(client::PageReader &pages, const client::ListQuery &query, bool isLast)
{
    return awaitResponse([&](QObject *, auto done) { pages.read(query, done, isLast); });
}

client::Result<client::Value> Session::readSettled(const QByteArray &key)
{
    return awaitResponse<client::Result<client::Value>>(
        [&](QObject *context, auto done) { m_client->getSettled(key, context, done); });
}

client::Result<client::Receipt> Session::replace(const QByteArray &key,
                                                 const std::optional<client::Value> &old,
                                                 client::Value value)
{
    value.keepsExpiry = old.has_value();
    return awaitResponse<client::Result<client::Receipt>>([&](QObject *context, auto done) {
        if (old)
            m_client->replace(key, old->version, value, context, done);
        else
            m_client->create(key, value, context, done);
    });
}

std::optional<ExitCode> Session::failIfStale() const
{
    const client::SafetyPolicy &policy = m_client->policy();
    if (!policy.refuses({.isStale = m_hasReadStale}, false))
        return std::nullopt;
    return fail(ExitCode::Refused, policy.staleFailure().message);
}

ExitCode Session::failAsMissing(const QByteArray &text) const
{
    const auto refused = failIfStale();
    return refused ? *refused : fail(ExitCode::NotFound, text);
}

JobResult Session::runToEnd(client::Request request, const QByteArray &verb)
{
    JobResult result;
    ProgressMeter meter(verb, console::isTerminal(stderr));
    QElapsedTimer elapsed;
    elapsed.start();
    const auto show = [&](const client::Job &job) {
        result.job = job;
        const auto line = meter.update(job.records, job.recordsExpected, elapsed.elapsed());
        if (line && console::isTerminal(stderr))
            std::fputs(line->constData(), stderr);
    };
    request.isAbandoned = [this] { return isStopped(); };
    result.response = awaitResponse([&](QObject *context, auto done) {
        client::runToEnd(*m_client, request, context, done, show);
    });
    std::fputs(meter.end().constData(), stderr);
    return result;
}

base::Endpoint Session::chooseNode(const base::Endpoint &named)
{
    if (named.isEmpty())
        return m_access.nodes.front();
    m_client->setCluster({});
    return named;
}

QByteArray Session::prefixToRead(const QByteArray &requested) const
{
    if (!requested.isEmpty() || !m_access.credentials || m_access.credentials->rights->mayRead({}))
        return requested;
    const security::Rights &rights = *m_access.credentials->rights;
    const QByteArray first = rights.firstPrefix();
    const auto isWithin = [&first](const QByteArray &each) { return each.startsWith(first); };
    const bool isOnly = std::ranges::all_of(rights.readPrefixes, isWithin) &&
                        std::ranges::all_of(rights.writePrefixes, isWithin);
    return isOnly ? first : requested; // The node then refuses, and names them all.
}

bool isDone(const Response &response)
{
    return response.status >= 200 && response.status < 300 && response.failure.message.isEmpty() &&
           !response.requestId.isEmpty();
}

ExitCode fail(const Response &response)
{
    const client::Failure &failure = response.failure;
    if (failure.outcomeUnknown)
        return fail(ExitCode::OutcomeUnknown,
                    "it is not known whether the change was stored: " + failure.message);
    if (response.status != 0 && response.requestId.isEmpty())
        return fail(ExitCode::Refused,
                    response.node.toString() +
                        " is not a DynaKV node, or is a proxy that answered with status " +
                        QByteArray::number(response.status));
    if (response.status == client::kOtherCluster && failure.problem.code != "wrong_host")
        printNote(failure.message + " To go on with its cluster, run: dynakv use " +
                  response.node.toString());
    else if (response.status == 0 && failure.kind != client::FailureKind::Refused)
        printNote(failure.message + "; to ask another address, run `dynakv use HOST:PORT`");
    else
        printNote(failure.message);
    if (failure.problem.code == "memory_mode") // Its status 409 is not about a condition.
        return ExitCode::Refused;
    switch (response.status) {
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

ExitCode failToRead(const Response &response, const base::Error &error)
{
    return fail(ExitCode::Refused,
                response.node.toString() + " did not answer like a DynaKV node: " + error.message);
}

void addMembers(std::vector<base::Endpoint> &nodes, const base::api::ClusterStatus &status,
                const base::Endpoint &source)
{
    for (const base::Endpoint &address : client::addressesOf(status, source)) {
        if (std::ranges::find(nodes, address) == nodes.end())
            nodes.push_back(address);
    }
}

ExitCode failAsLeft(const base::Endpoint &node)
{
    return fail(ExitCode::Refused,
                node.toString() + " has left its cluster; name a member with `dynakv use ADDRESS`");
}

bool isClockInDoubt(const base::api::ClusterStatus &status)
{
    constexpr qint64 kOffsetMsMax = 60'000;
    return status.timeMs != 0 &&
           qAbs(status.timeMs - QDateTime::currentMSecsSinceEpoch()) > kOffsetMsMax &&
           (status.state != "ready" || status.self().has("no_majority"));
}

} // namespace dynakv::cli
