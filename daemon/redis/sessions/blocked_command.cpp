// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/sessions/blocked_command.h"

#include "daemon/redis/sessions/session.h"

namespace dynakv::redis {
namespace {

bool isNull(QByteArrayView reply)
{
    return reply.startsWith('_') || reply.startsWith("*-1") || reply.startsWith("$-1");
}

TransactionProgram::Done doneWith(const Error &error)
{
    TransactionProgram::Done done;
    done.replies = onlyError(error, done.notes);
    return done;
}

/// Writes the entries of \a done back, because their client has left. It needs no session.
void putBack(core::Coordinator &node, TransactionProgram::Step step, const Blocking &blocking,
             const TransactionProgram::Done &done)
{
    const std::vector<QByteArrayView> replies = splitReplies(done.replies);
    if (!blocking.undoing || replies.empty() || !replies[0].startsWith('*') || isNull(replies[0]))
        return;
    const Args command = blocking.undoing(replies[0]);
    step.program.key = step.prefix + command[1];
    appendCommand(step.program.commands, command);
    const auto mayUse = [](const QByteArray &, bool) { return Fault(); };
    node.submit(
        core::TransactionRequest{.keys = {step.program.key},
                                 .function = TransactionProgram{.steps = {step}, .faultOf = mayUse},
                                 .timeoutMs = base::limits::kRequestTimeoutMsMax},
        [](const core::TransactionOutcome &) {});
}

} // namespace

BlockedCommand::BlockedCommand(Session &session, Blocking blocking)
    : m_session(session)
    , m_blocking(std::move(blocking))
    , m_deadline(m_blocking.timeoutMs > 0 ? m_blocking.timeoutMs : -1, Qt::PreciseTimer)
{
    for (const QByteArray &name : m_blocking.sources)
        m_waiter.keys.push_back(session.state.prefix + name);
    m_waiter.line = m_blocking.line;
    m_timer.setSingleShot(true);
    m_timer.setTimerType(Qt::PreciseTimer);
}

BlockedCommand::~BlockedCommand()
{
    m_session.context.channels.waiters().remove(m_waiter);
}

void BlockedCommand::start()
{
    m_waiter.wake = m_session.store.backHere<bool>([weak = weak_from_this()](bool isChanged) {
        if (const auto self = weak.lock())
            self->attempt(isChanged);
    });
    QObject::connect(&m_timer, &QTimer::timeout, [this] {
        // Its end destroys the timer, so that needs a task of its own.
        m_session.store.later([weak = weak_from_this()] {
            const auto self = weak.lock();
            if (!self || self->m_isTrying)
                return;
            if (self->m_deadline.hasExpired())
                self->m_session.unblock(self->m_last);
            else if (self->m_hasFailed)
                self->attempt(true);
            else
                self->setTimer(std::numeric_limits<int>::max());
        });
    });
    m_session.context.channels.waiters().add(m_waiter);
    attempt(false);
}

void BlockedCommand::sendAway()
{
    m_isSentAway = true;
    if (m_isTrying)
        return;
    m_session.end();
    m_session.unblock({});
}

TransactionProgram::Step BlockedCommand::stepOf(std::span<const Args> commands) const
{
    TransactionProgram::Step step{m_session.taskFor(m_waiter.keys.front(), true).program,
                                  m_session.state.prefix};
    for (const Args &command : commands)
        appendCommand(step.program.commands, command);
    return step;
}

/// It first reads without locks, unless it will probably take something. Such a read can also miss
/// a change that another node has announced.
void BlockedCommand::attempt(bool isChanged)
{
    Store &store = m_session.store;
    store.refresh();
    m_timer.stop();
    m_isTrying = true;
    const bool isPrelude = !m_blocking.preludes.empty();
    const Command &command = *findCommand(m_blocking.args[0]);
    const auto wide = m_session.wideTaskFor(command, m_blocking.args).wide;
    core::TransactionRequest request{.likelyKeys = wide->likelyKeys, .reads = core::ReadConcern{}};
    for (const QByteArray &key : m_waiter.keys) {
        bool exists = false;
        const bool isKnown = store.readAlone(key, [&](auto *live) { exists = live != nullptr; });
        if (isKnown ? exists && m_blocking.takesFromAny : isChanged)
            request.reads.reset();
    }
    std::ranges::copy(wide->keys,
                      std::back_inserter(request.reads ? request.likelyKeys : request.keys));
    TransactionProgram::Step step =
        stepOf(isPrelude ? m_blocking.preludes : std::span(&m_blocking.args, 1));
    step.program.isTransaction = isPrelude;
    step.program.replyBytesMax = m_replyBytes;
    const auto unheard = [&node = m_session.context.coordinator, empty = stepOf({}),
                          blocking = Blocking{.undoing = m_blocking.undoing}](const auto &run) {
        if (!run.steps.empty())
            putBack(node, empty, blocking, run.steps.front());
    };
    store.transact(
        {.steps = {std::move(step)}}, std::move(request),
        [weak = weak_from_this(), unheard](const Store::Transacted &got, const Fault &error) {
            if (const auto self = weak.lock())
                self->attempted(got, error);
            else
                unheard(got);
        },
        unheard);
}

void BlockedCommand::attempted(const Store::Transacted &got, const Fault &error)
{
    constexpr qint64 kRepeatMs = 100;
    m_isTrying = false;
    m_hasFailed =
        error &&
        (error->kind == Error::Kind::Unavailable || error->kind == Error::Kind::LongLock) &&
        error->outcome != Error::Outcome::Unknown;
    if (!got.steps.empty())
        return take(got.steps.front());
    if (error && !m_hasFailed)
        return m_session.unblock(doneWith(*error));
    if (m_isSentAway)
        return sendAway();
    if (error) {
        m_last = doneWith(*error);
        return setTimer(kRepeatMs);
    }
    m_replyBytes = std::min(2 * got.neededBytes, base::limits::kValueBytesMax);
    if (!m_session.hasSpaceFor(m_replyBytes))
        return m_session.unblock(doneWith(kNoSpace));
    attempt(true);
}

void BlockedCommand::take(const TransactionProgram::Done &done)
{
    const std::vector<QByteArrayView> replies = splitReplies(done.replies);
    const QByteArrayView reply = replies.empty() ? QByteArrayView() : replies.front();
    if (!std::exchange(m_blocking.preludes, {}).empty() && reply.startsWith('*')) {
        m_blocking.prepare(m_blocking.args, elementsOf(reply));
        return m_isSentAway ? sendAway() : attempt(false);
    }
    if (!isNull(reply) && m_blocking.undoing && m_session.host.hasClientLeft()) {
        putBack(m_session.context.coordinator, stepOf({}), m_blocking, done);
        return sendAway();
    }
    if (!isNull(reply))
        return m_session.unblock(done);
    if (m_isSentAway)
        return sendAway();
    m_last = done;
    if (m_deadline.hasExpired())
        return m_session.unblock(m_last);
    setTimer(std::numeric_limits<int>::max());
    m_session.context.channels.waiters().sleep(m_waiter);
}

void BlockedCommand::setTimer(qint64 msMax)
{
    if (!m_deadline.isForever() || m_hasFailed)
        m_timer.start(static_cast<int>(
            m_deadline.isForever() ? msMax : std::min(m_deadline.remainingTime(), msMax)));
}

} // namespace dynakv::redis
