// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/api_service.h"

#include "daemon/core/data/request_memory.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/router.h"
#include "daemon/rest/watch/channel_stream.h"
#include "daemon/storage/file_keeper.h"
#include "shared/base/request_scope.h"

#include <QPointer>

namespace dynakv::rest {
namespace {

void runOnThread(base::TaskThread &thread, const FileWork &work,
                 const std::function<void(FileWork::Outcome)> &done)
{
    constexpr std::size_t kWaitingMax = 64;
    const auto task = [run = work.run, done, id = base::RequestScope::current()] {
        const base::RequestScope scope(id);
        done(std::make_shared<HandlerResult>(run()));
    };
    const auto refuse = [&done](const char *code, const QByteArray &why) {
        done(std::make_shared<HandlerResult>(unavailableResponse(code, why)));
    };
    if (const auto started = thread.start(); !started)
        refuse("unavailable", started.error().message);
    else if (!thread.post(task, kWaitingMax))
        refuse("overload", "Too many requests wait for the disk.");
}

HttpResponse eventsResponse(const ApiContext &context)
{
    // nginx would otherwise hold back events until they fill a buffer.
    return {200,
            http::kEventsType,
            {},
            {{"Cache-Control", "no-store"},
             {"X-Accel-Buffering", "no"},
             {"DynaKV-Node", core::toHex16(context.coordinator.clusterView()->self)}}};
}

} // namespace

ApiService::ApiService(ApiContext context, server::Worker &worker,
                       std::shared_ptr<base::ReturnPath> returnPath)
    : m_context(std::move(context))
    , m_worker(worker)
    , m_log(*m_context.metrics, worker.accessLog())
    , m_returnPath(std::move(returnPath))
    , m_watches(m_context, m_context.settings.watchBeatMs,
                [path = m_returnPath](base::Mailbox::Task task) { path->post(std::move(task)); })
{
}

ApiService::~ApiService()
{
    for (const QByteArray &line : m_openOperations)
        server::AuditLog::interrupted(line);
}

std::vector<http::RoutingRule> ApiService::rules()
{
    std::vector<http::RoutingRule> rules;
    for (const Route &route : routes()) {
        rules.push_back({route.method, route.path,
                         [&route](QByteArrayView path) { return route.fitsPath(path); }});
    }
    return rules;
}

void ApiService::serve(const HttpRequest &request, std::optional<std::size_t> rule,
                       http::Connection &client, qint64 arrivedUs)
{
    const Route *const route = rule ? &routes()[*rule] : nullptr;
    const base::RequestScope scope(request.requestId);
    HandlerResult result = answerBy(route, request, m_context);
    RequestTrace trace{route, request.method, client.caller(), request.requestId, arrivedUs};
    trace.token = request.rights ? request.rights->id : 0;
    m_log.arrived(request, result.batchKeys, trace);
    if (route && (isAudited(*route, result) || result.writesHistory))
        trace.audit = auditLineFor(route->loggedPath(request.path), request, client.peerAddress());
    if (result.writesHistory)
        trace.audit += " (writes history entries)";
    if (result.hasForbiddenLines)
        m_worker.audit().refused(client.peerAddress(), request.rights.get(), 403, m_worker.nowMs());
    carryOut(std::move(result), &client, trace);
}

void ApiService::carryOut(HandlerResult &&result, http::Connection *client,
                          const RequestTrace &trace)
{
    if (auto *response = std::get_if<HttpResponse>(&result))
        return answer(client, trace, std::move(*response));
    // Late writes could replace those that the client has sent to another node since.
    if (client == nullptr)
        return answer(client, trace, unavailableResponse("overload", "The client has left."));
    if (auto *watch = std::get_if<PendingWatch>(&result)) {
        m_watches.watch(*watch, *client);
        return answer(client, trace, eventsResponse(m_context));
    }
    if (const auto *channels = std::get_if<PendingChannels>(&result)) {
        auto stream = std::make_unique<ChannelStream>(
            m_context, *client, [path = m_returnPath](auto task) { path->post(std::move(task)); });
        if (!stream->subscribe(*channels))
            return answer(
                client, trace,
                problemResponse(413, "too_large",
                                "The patterns of a token have at most 32 KiB at one node."));
        client->setBodyStream(std::move(stream));
        return answer(client, trace, eventsResponse(m_context));
    }
    const auto submitPending = [&](auto &pending) {
        if constexpr (requires { pending.toResponse; })
            submit(std::move(pending), *client, trace);
    };
    std::visit(submitPending, static_cast<AnyHandlerResult &>(result));
}

template <typename Request>
void ApiService::submit(Pending<Request> pending, http::Connection &client, RequestTrace trace)
{
    using Outcome = typename Request::Outcome;
    const auto memory = std::make_shared<base::Reservation>(m_context.memory, trace.token);
    // A write keeps its value in memory also if its client leaves.
    if constexpr (std::same_as<Request, core::WriteRequest>) {
        client.releaseBody();
        memory->count(bytesOf(pending.request));
    } else if constexpr (std::same_as<Request, core::WriteGroup>) {
        client.releaseBody();
        memory->count(bytesOf(pending.request.writes));
    } else if constexpr (std::same_as<Request, core::TransactionRequest>) {
        client.releaseBody();
        memory->count(pending.request.bytes);
    } else if constexpr (std::same_as<Request, redis::Request>) {
        client.releaseBody();
        for (const redis::Args &args : pending.request.commands)
            memory->count(memory->bytes() + redis::bytesOf(args));
    }
    m_context.metrics->waitingRequests.add();
    if (!trace.audit.isEmpty())
        m_openOperations.append(trace.audit);
    auto finish = [service = weak_from_this(), client = QPointer<http::Connection>(&client),
                   trace = std::move(trace),
                   toResponse = std::move(pending.toResponse)](const Outcome &outcome) {
        if (const auto self = service.lock()) {
            self->m_context.metrics->waitingRequests.add(-1);
            if (!trace.audit.isEmpty())
                self->m_openOperations.removeOne(trace.audit);
            const base::RequestScope scope(trace.requestId);
            self->carryOut(toResponse(outcome), client, trace);
        }
    };
    // Another thread calls this, and only carries `finish` back to this thread.
    auto done = [path = m_returnPath, memory, finish = std::move(finish)](Outcome outcome) mutable {
        if constexpr (std::same_as<Request, core::ListingRequest>)
            core::countPage(outcome, *memory);
        path->post([memory = std::move(memory), finish = std::move(finish),
                    outcome = std::move(outcome)] { finish(outcome); });
    };
    if constexpr (std::same_as<Request, FileWork>)
        runOnThread(m_fileThread, pending.request, std::move(done));
    else if constexpr (std::same_as<Request, QuestionToAll>)
        pending.request.ask(*m_context.settings.redis, std::move(done));
    else if constexpr (std::same_as<Request, redis::Request>)
        runRedis(std::move(pending.request), client, std::move(done));
    else
        m_context.coordinator.submit(std::move(pending.request), std::move(done));
}

void ApiService::runRedis(redis::Request request, http::Connection &client,
                          redis::RequestRun::Done done)
{
    if (m_context.settings.redis == nullptr)
        return done({"TRYAGAIN this server runs no Redis commands"});
    const auto run = m_redisRuns.emplace(
        m_redisRuns.end(), std::move(request),
        redis::RequestRun::Client{client.caller(), client.peerAddress(),
                                  [alive = QPointer<http::Connection>(&client)] { return !alive; }},
        *m_context.settings.redis, m_worker,
        [path = m_returnPath](auto task) { path->post(std::move(task)); });
    run->start([this, run, done = std::move(done)](redis::RequestOutcome outcome) {
        m_redisRuns.erase(run);
        done(std::move(outcome));
    });
}

void ApiService::answer(http::Connection *client, const RequestTrace &trace, HttpResponse response)
{
    const int status = response.status;
    const int sent = client ? client->answer(std::move(response)) : status;
    if (!trace.audit.isEmpty() && status != 403) // The connection logs refusals.
        server::AuditLog::operated(trace.audit, status);
    m_log.answered(trace, sent, m_worker.nowUs());
    if (m_context.settings.redis != nullptr)
        noteIfSlow(trace, m_worker.nowUs(), *m_context.settings.redis);
}

} // namespace dynakv::rest
