// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/api_service.h"

#include "daemon/rest/http_names.h"
#include "daemon/rest/router.h"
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
        done(std::make_shared<Answer>(run()));
    };
    const auto refuse = [&done](const char *code, const QByteArray &why) {
        done(std::make_shared<Answer>(unavailableReply(code, why)));
    };
    if (const auto started = thread.start(); !started)
        refuse("unavailable", started.error().message);
    else if (!thread.post(task, kWaitingMax))
        refuse("overload", "Too many requests wait for the disk.");
}

} // namespace

ApiService::ApiService(ApiContext context, http::Worker &worker,
                       std::shared_ptr<base::ReturnPath> returnPath)
    : m_context(std::move(context))
    , m_worker(worker)
    , m_log(*m_context.metrics, m_context.settings.process.slowRequestMs)
    , m_returnPath(std::move(returnPath))
    , m_watches(m_context, m_context.settings.watchBeatMs,
                [path = m_returnPath](base::Mailbox::Task task) { path->post(std::move(task)); })
{
}

ApiService::~ApiService()
{
    for (const QByteArray &line : m_openOperations)
        http::AuditLog::interrupted(line);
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
    Answer made = answerBy(route, request, m_context);
    RequestTrace trace{endpointIndexOf(route), request.method, request.path, request.requestId,
                       arrivedUs};
    if (route && isAudited(*route, made))
        trace.audit =
            http::AuditLog::lineFor(route->loggedPath(request.path), request, client.peerAddress());
    if (made.hasForbiddenLines)
        m_worker.audit().refused(client.peerAddress(), request.rights.get(), 403, m_worker.nowMs());
    carryOut(std::move(made), &client, trace);
}

void ApiService::carryOut(Answer &&made, http::Connection *client, const RequestTrace &trace)
{
    if (auto *reply = std::get_if<HttpReply>(&made))
        return answer(client, trace, std::move(*reply));
    // Late writes could replace those that the client has sent to another node since.
    if (client == nullptr)
        return answer(client, trace, unavailableReply("overload", "The client has left."));
    if (auto *watch = std::get_if<PendingWatch>(&made)) {
        m_watches.watch(*watch, *client);
        // nginx would otherwise hold back events until they fill a buffer.
        answer(
            client, trace,
            HttpReply{200,
                      "text/event-stream",
                      {},
                      {{"Cache-Control", "no-store"},
                       {"X-Accel-Buffering", "no"},
                       {"DynaKV-Node", core::toHex16(m_context.coordinator.clusterView()->self)}}});
        return;
    }
    const auto submitPending = [&](auto &pending) {
        if constexpr (requires { pending.toReply; })
            submit(std::move(pending), *client, trace);
    };
    std::visit(submitPending, static_cast<AnyAnswer &>(made));
}

template <typename Request>
void ApiService::submit(Pending<Request> pending, http::Connection &client, RequestTrace trace)
{
    using Outcome = typename Request::Outcome;
    m_context.metrics->waitingRequests.add();
    if (!trace.audit.isEmpty())
        m_openOperations.append(trace.audit);
    auto reply = [service = weak_from_this(), client = QPointer<http::Connection>(&client),
                  trace = std::move(trace),
                  toReply = std::move(pending.toReply)](const Outcome &outcome) {
        if (const auto self = service.lock()) {
            self->m_context.metrics->waitingRequests.add(-1);
            if (!trace.audit.isEmpty())
                self->m_openOperations.removeOne(trace.audit);
            const base::RequestScope scope(trace.requestId);
            self->carryOut(toReply(outcome), client, trace);
        }
    };
    // Another thread calls this, and only carries `reply` back to this thread.
    auto done = [path = m_returnPath, reply = std::move(reply)](Outcome outcome) mutable {
        path->post([reply = std::move(reply), outcome = std::move(outcome)] { reply(outcome); });
    };
    if constexpr (std::same_as<Request, FileWork>)
        runOnThread(m_fileThread, pending.request, std::move(done));
    else
        m_context.coordinator.submit(std::move(pending.request), std::move(done));
}

void ApiService::answer(http::Connection *client, const RequestTrace &trace, HttpReply reply)
{
    const int status = reply.status;
    const int sent = client ? client->answer(std::move(reply)) : status;
    if (!trace.audit.isEmpty() && status != 403) // The connection logs refusals.
        http::AuditLog::operated(trace.audit, status);
    m_log.answered(trace, sent, m_worker.nowUs());
}

} // namespace dynakv::rest
