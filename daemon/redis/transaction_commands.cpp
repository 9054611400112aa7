// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/handlers.h"
#include "daemon/redis/session.h"
#include "daemon/redis/key_context.h"

namespace dynakv::redis {

void handlers::multi(Args &, Session &session)
{
    if (session.state.transaction)
        return session.reply().error("ERR MULTI calls can not be nested");
    session.state.transaction = {session.taskFor({}, false)};
    session.reply().ok();
}

void handlers::exec(Args &, Session &session)
{
    auto transaction = std::exchange(session.state.transaction, {});
    if (!transaction)
        return session.reply().error("ERR EXEC without MULTI");
    const auto watched = std::exchange(session.state.watch, {}).value_or(Session::Watch{});
    if (transaction->fault != nullptr)
        return session.reply().error(transaction->fault);
    Program &program = transaction->task.program;
    if (transaction->hasSeveralKeys || watched.hasSeveralKeys ||
        (!watched.key.isEmpty() && !program.key.isEmpty() && watched.key != program.key))
        return session.reply().error(kCrossSlot);
    if (program.key.isEmpty())
        program.key = watched.key.isEmpty() ? kNoKey : watched.key;
    // A script without keys could name the watched key, which may be read-only for this token.
    if (transaction->task.isWrite && program.key != kNoKey && !session.allows(program.key, true))
        return;
    program.isTransaction = true;
    program.watched = watched.state;
    program.effort = core::Effort::Short;
    session.run({&transaction->task, 1}, Pipeline::Join::Same);
}

void handlers::discard(Args &args, Session &session)
{
    if (!std::exchange(session.state.transaction, {}))
        return session.reply().error("ERR DISCARD without MULTI");
    unwatch(args, session);
}

void handlers::watch(Args &args, Session &session)
{
    if (session.state.transaction)
        return session.reply().error("ERR WATCH inside MULTI is not allowed");
    const bool isNew = !session.state.watch;
    if (isNew)
        session.state.watch = {session.state.prefix + args[1], Session::Watch::kUnread};
    Session::Watch &watched = *session.state.watch;
    for (const QByteArray &name : std::span(args).subspan(1))
        watched.hasSeveralKeys |= session.state.prefix + name != watched.key;
    if (watched.hasSeveralKeys)
        return session.reply().error(kCrossSlot);
    if (!isNew && watched.state != Session::Watch::kUnread)
        return session.reply().ok();
    session.pause();
    session.store.read(watched.key, [&](const Store::Found &found, const QByteArray &error) {
        if (error.isEmpty())
            watched.state = KeyContext::stateOf(found.live());
        if (error.isEmpty())
            session.reply().ok();
        else
            session.reply().error(error);
        session.resume();
    });
}

void handlers::unwatch(Args &, Session &session)
{
    session.state.watch.reset();
    session.reply().ok();
}

void handlers::queuedUnwatch(const Args &, KeyContext &, Reply &reply)
{
    reply.ok();
}

} // namespace dynakv::redis
