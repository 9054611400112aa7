// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/sessions/session.h"
#include "daemon/redis/programs/key_context.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

/// Reads the state of each watched key from \a from on that has none, and answers WATCH. The
/// session must be paused. \a longWaits is for Store::isWorthRepeating().
void readWatched(Session &session, std::map<QByteArray, Session::Watch>::iterator from,
                 bool replacesExpired = true, int longWaits = 0)
{
    auto &watches = session.state.watches;
    const auto next = std::find_if(from, watches.end(), [](const auto &each) {
        return each.second.state == Session::Watch::kUnread;
    });
    if (next == watches.end()) {
        session.reply().ok();
        return session.resume();
    }
    const quint64 pastClock = session.context.coordinator.clusterView()->pastClock;
    session.store.read(next->first, [=, &session](const Store::Found &found, auto &error) {
        if (found.hasExpired && replacesExpired) {
            // Any update replaces the value with a tombstone. Later, that would look like a change.
            Program program = session.taskFor(next->first, true).program;
            appendCommand(program.commands, {"ping"});
            return session.store.update(
                program, [&session, next](auto &, auto &) { readWatched(session, next, false); });
        }
        if (int waits = longWaits; Store::isWorthRepeating(error, waits))
            return readWatched(session, next, replacesExpired, waits);
        if (error) {
            session.reply().error(*error);
            return session.resume();
        }
        next->second = Session::Watch::of(found);
        // The home may still have a record that is purged here. No new one is as old.
        next->second.tagClock = std::max(found.tagClock, pastClock);
        readWatched(session, next);
    });
}

/// Returns the state in which EXEC may run.
QByteArray requiredState(const Session::Watch &watched)
{
    if (watched.state != KeyContext::stateOf(nullptr))
        return watched.state;
    return KeyContext::missingSince(watched.tagClock);
}

} // namespace

namespace handlers {

void multi(Args &, Session &session)
{
    if (session.state.transaction)
        return session.reply().error("ERR MULTI calls can not be nested");
    session.state.transaction = {session.taskFor({}, false)};
    session.reply().ok();
}

void exec(Args &, Session &session)
{
    auto transaction = std::exchange(session.state.transaction, {});
    if (!transaction)
        return session.reply().error("ERR EXEC without MULTI");
    const auto watches = std::exchange(session.state.watches, {});
    if (transaction->fault)
        return session.reply().error(*transaction->fault);
    Task &task = transaction->task;
    Program &program = task.program;
    Task::Wide &wide = *(task.wide = std::make_shared<Task::Wide>());
    auto &keys = transaction->keys;
    for (const auto &[key, watch] : watches) {
        keys[key] = true; // Only its lock shows that a missing key was not purged meanwhile.
        wide.watched[key] = requiredState(watch);
    }
    if (program.key.isEmpty())
        program.key = keys.empty() ? kNoKey : keys.begin()->first;
    // A script without keys could name the watched key. That may be read-only for this token, or in
    // another database.
    wide.isTransaction =
        keys.size() > 1 || transaction->needsTransaction ||
        (keys.size() == 1 && ((task.isWrite && !session.host.rights()->mayWrite(program.key)) ||
                              !program.key.startsWith(session.state.prefix)));
    if (keys.size() == 1 && !watches.empty())
        program.watched = wide.watched.begin()->second;
    wide.likelyKeys = {transaction->furtherKeys.begin(), transaction->furtherKeys.end()};
    for (const auto &[key, creates] : keys)
        (creates ? wide.keys : wide.likelyKeys).push_back(key);
    program.isTransaction = true;
    program.channelGrant = session.channelGrant();
    program.effort = core::Effort::Short;
    if (transaction->prefix != session.state.prefix) {
        // Only a transaction that has run changes the database, so later commands wait for it.
        task.whenDone = [&session, prefix = transaction->prefix](QByteArrayView reply) {
            if (reply.startsWith('*') && !reply.startsWith("*-1"))
                session.state.prefix = prefix;
            session.store.later([&session] { session.resume(); });
        };
        session.pause();
    }
    session.run(std::move(task));
}

void unwatch(Args &, Session &session)
{
    session.state.watches.clear();
    session.reply().ok();
}

void discard(Args &args, Session &session)
{
    if (!std::exchange(session.state.transaction, {}))
        return session.reply().error("ERR DISCARD without MULTI");
    unwatch(args, session);
}

void watch(Args &args, Session &session)
{
    if (session.state.transaction)
        return session.reply().error("ERR WATCH inside MULTI is not allowed");
    auto &watches = session.state.watches;
    for (const QByteArray &name : std::span(args).subspan(1))
        watches.try_emplace(session.state.prefix + name);
    session.pause();
    readWatched(session, watches.begin());
}

void queuedUnwatch(const Args &, KeyContext &, Reply &reply)
{
    reply.ok();
}

std::span<const Command> transactionCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"discard", 1, NotQueued | Connected, 0, 0, nullptr, discard},
        {"exec", 1, NotQueued | Connected, 0, 0, nullptr, exec},
        {"multi", 1, NotQueued | Connected, 0, 0, nullptr, multi},
        {"unwatch", 1, Connected, 0, 0, queuedUnwatch, unwatch},
        {"watch", -2, Alone | NotQueued | Connected | Watches, 1, 1, nullptr, watch},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
