// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/sessions/request_run.h"

#include "daemon/server/worker.h"
#include "daemon/redis/programs/key_context.h"
#include "shared/base/api/row_script.h"

namespace dynakv::redis {
namespace {

constexpr int kConditionAttemptsMax = 8;

/// Whether an error comes from the token or from the cluster, and not from the command.
bool isAboutRequest(const ErrorNote &note)
{
    return note.kind == Error::Kind::MayNotRead || note.kind == Error::Kind::MayNotWrite ||
           note.isOfCluster();
}

} // namespace

RequestRun::RequestRun(Request request, Client client, Context &context, server::Worker &worker,
                       Store::Post post)
    : m_request(std::move(request))
    , m_client(std::move(client))
    , m_memory(std::make_shared<base::Reservation>(context.memory, m_request.rights->id))
    , m_session(context, std::move(post), *this, m_output,
                CommandLog(context, worker.metrics().activity, worker.accessLog(), m_client.caller))
{
    m_session.state.prefix = prefixOf(m_request.database);
}

void RequestRun::start(Done done)
{
    m_done = std::move(done);
    progressed();
}

void RequestRun::progressed()
{
    m_session.store.later([this] { proceed(); });
}

void RequestRun::logOperation(const QByteArray &command, const QByteArray &result)
{
    server::AuditLog::operated(server::AuditLog::lineFor(command, rights(), m_client.address),
                               result);
}

/// Returns the error for a command that only a connection may send, or nothing.
Fault RequestRun::refusal() const
{
    for (const Args &args : m_request.commands) {
        const Command *const command = findCommand(args[0]);
        if (command == nullptr)
            return unknownCommand(args);
        if (command->has(Command::Connected))
            return "ERR " + args[0].toUpper() + " needs a connection to the Redis port";
        const bool isRowScript =
            command->name == "eval" && args.size() > 1 && args[1] == base::api::kRowScript;
        if (!m_session.context.runsScripts && !isRowScript &&
            (command->has(Command::Script) || command->name == "script"))
            return "ERR only a node with --redis-port runs scripts";
        if (!command->fits(args))
            return wrongArity(command->name);
    }
    return {};
}

/// A script can return any error. Only inside the reply of EXEC, it cannot pass for a refusal.
bool RequestRun::needsTransaction() const
{
    return m_request.commands.size() > 1 || m_request.ifMatch ||
           findCommand(m_request.commands[0][0])->has(Command::Script);
}

void RequestRun::proceed()
{
    m_session.store.refresh();
    m_session.proceed();
    while (m_session.isIdle() && m_step != Step::Check) {
        if (auto outcome = takeStep(std::exchange(m_output, {})))
            return finish(*std::move(outcome));
        m_session.proceed();
    }
}

/// Takes the \a reply to the last command, and sends the next one or returns the outcome.
std::optional<RequestOutcome> RequestRun::takeStep(QByteArray reply)
{
    if (m_session.hasEnded())
        return RequestOutcome::of(kNoMajority);
    if (const Fault refused = m_step == Step::Begin ? refusal() : Fault())
        return RequestOutcome::of(*refused);
    if (reply.startsWith('-') && (m_step != Step::Alone || isAboutRequest(m_session.lastError())))
        return RequestOutcome{reply.sliced(1).trimmed(), m_session.lastError()};
    if (m_step == Step::Alone)
        return RequestOutcome{.replies = std::move(reply.prepend("*1\r\n"))};
    if (m_step == Step::Exec && !reply.startsWith("*-1"))
        return RequestOutcome{.replies = std::move(reply)};
    // A late write could replace one that the client has sent to another node since.
    if (m_client.hasLeft())
        return RequestOutcome::of(Error(Error::Kind::Unavailable, "TRYAGAIN the client has left"));

    if (!needsTransaction()) {
        send(Step::Alone, m_request.commands[0]);
    } else if (m_step != Step::Queue) {
        // EXEC also fails for a new expiry, which keeps the ETag. So the next check decides.
        if (++m_attempts > kConditionAttemptsMax)
            return RequestOutcome::of(
                Error::unchanged(Error::Kind::Unavailable, "TRYAGAIN the key changes too often"));
        m_queued = 0;
        send(Step::Queue, {"multi"});
    } else if (m_queued < m_request.commands.size()) {
        send(Step::Queue, m_request.commands[m_queued++]);
    } else if (!m_request.ifMatch || !m_session.state.watches.empty()) {
        send(Step::Exec, {"exec"});
    } else if (m_session.state.transaction->task.program.key.isEmpty()) {
        return RequestOutcome{"ERR If-Match needs a command with a key"};
    } else {
        checkCondition();
    }
    return std::nullopt;
}

/// Compares the ETag of the first key, and watches the state in which the key has it. The commands
/// are queued already, so the token may read the key.
void RequestRun::checkCondition()
{
    m_step = Step::Check;
    const QByteArray key = m_session.state.transaction->task.program.key;
    m_session.store.readQuorum(key, [this, key](const Store::Found &found, const auto &error) {
        if (error)
            return finish(RequestOutcome::of(*error));
        const auto tag = found.record ? std::optional(tagOf(*found.record)) : std::nullopt;
        if (!m_request.ifMatch->contains(tag))
            return finish({.hasFailedCondition = true, .tag = tag});
        m_session.state.watches[key] = Session::Watch::of(found);
        m_step = Step::Queue;
        proceed();
    });
}

void RequestRun::send(Step step, Args args)
{
    m_step = step;
    m_session.take(std::move(args));
}

void RequestRun::finish(RequestOutcome outcome)
{
    m_memory->count(outcome.replies.size());
    outcome.memory = m_memory;
    const Done done = std::move(m_done);
    done(std::move(outcome));
}

} // namespace dynakv::redis
