// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/command_reader.h"
#include "daemon/redis/handlers.h"
#include "daemon/redis/session.h"
#include "daemon/redis/key_context.h"
#include "daemon/redis/split_commands.h"
#include "daemon/redis/upgrade.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

/// A transaction over several keys, as one transaction for each key.
class SplitTransaction
{
public:
    /// Returns an error if the commands cannot be split.
    const char *add(const Args &args, const Session &session, bool isWrite);
    /// Writes the reply of EXEC. \a replies are those of the tasks.
    void join(std::span<const QByteArray> replies, Reply &reply) const;

    std::vector<Pipeline::Task> tasks = {};

private:
    struct Queued
    {
        std::vector<std::size_t> tasks = {}; ///< The task of each part.
        Pipeline::Join join = {};
    };

    QHash<QByteArray, std::size_t> m_taskOfKey = {};
    std::vector<Queued> m_commands = {};
};

const char *SplitTransaction::add(const Args &args, const Session &session, bool isWrite)
{
    const SplitCommand split = splitByKey(*findCommand(args[0]), args);
    Queued &queued = m_commands.emplace_back(Queued{{}, split.join});
    for (const Args &part : split.parts) {
        const Command &command = *findCommand(part[0]);
        const bool hasKey = command.keysEnd(part) > 0;
        const QByteArray &name = part[hasKey ? static_cast<std::size_t>(command.firstKey) : 0];
        if (!command.allKeys(part, [&name](const QByteArray &each) { return each == name; }))
            return "CROSSSLOT Keys in request don't hash to the same slot: in DynaKV, RENAME and "
                   "MSETNX in a transaction can use only one key";
        const QByteArray key = hasKey ? session.state.prefix + name : kNoKey;
        if (!m_taskOfKey.contains(key)) {
            if (std::ssize(tasks) == base::limits::kBatchLinesMax)
                return "ERR a transaction has at most 10000 keys";
            m_taskOfKey.insert(key, tasks.size());
            // If any key is written, a failure at any key leaves the outcome unknown.
            Program &program = tasks.emplace_back(session.taskFor(key, isWrite)).program;
            program.isTransaction = true;
            program.effort = core::Effort::Short;
            program.channelGrant = session.channelGrant();
        }
        queued.tasks.push_back(m_taskOfKey[key]);
        appendCommand(tasks[queued.tasks.back()].program.commands, part);
    }
    return nullptr;
}

void SplitTransaction::join(std::span<const QByteArray> replies, Reply &reply) const
{
    std::vector<std::vector<QByteArrayView>> elements;
    for (const QByteArray &each : replies)
        elements.push_back(elementsOf(each));
    std::vector<std::size_t> next(replies.size());
    reply.array(std::ssize(m_commands));
    for (const Queued &command : m_commands) {
        std::vector<QByteArray> parts;
        for (const std::size_t task : command.tasks) {
            const std::size_t at = next[task]++;
            parts.push_back(at < elements[task].size()
                                ? elements[task][at].toByteArray()
                                : errorReply("ERR outcome unknown: a member's reply is invalid"));
        }
        const auto failed =
            std::ranges::find_if(parts, [](auto &part) { return part.startsWith('-'); });
        if (failed == parts.end() && command.join)
            command.join(parts, reply);
        else
            reply.encoded(failed == parts.end() ? parts.front() : *failed);
    }
}

void execForEachKey(const Pipeline::Task &whole, Session &session)
{
    const auto split = std::make_shared<SplitTransaction>();
    for (CommandReader reader(whole.program.commands); const auto args = reader.next();) {
        if (const char *const fault = split->add(*args, session, whole.isWrite))
            return session.reply().error(fault);
    }
    session.run(split->tasks, [split](auto replies, Reply &reply) { split->join(replies, reply); });
}

/// Reads the state of the watched key, and answers WATCH. The session must be paused.
void readWatched(Session &session, bool replacesExpired)
{
    Session::Watch &watched = *session.state.watch;
    watched.sinceMs = session.context.coordinator.monoMs();
    session.store.read(watched.key, [&, replacesExpired](const Store::Found &found, auto &error) {
        if (found.hasExpired && replacesExpired) {
            // Any update replaces the value with a tombstone. Later, that would look like a change.
            Program program = session.taskFor(watched.key, true).program;
            appendCommand(program.commands, {"ping"});
            return session.store.update(
                program, [&session](auto &, auto &) { readWatched(session, false); });
        }
        if (error.isEmpty()) {
            watched.state = KeyContext::stateOf(found.live());
            // The home may still have a record that is purged here. No new one is as old.
            watched.tagClock = std::max(found.tagClock, session.store.view().heldUpTo);
            session.reply().ok();
        } else {
            session.reply().error(error);
        }
        session.resume();
    });
}

/// Returns the state in which EXEC may run.
QByteArray requiredState(const Session::Watch &watched, const Session &session)
{
    if (watched.state != KeyContext::stateOf(nullptr) || olderMemberIn(session.store.view()))
        return watched.state;
    // After this time, a key that was created and deleted can be purged without a trace.
    if (session.context.coordinator.monoMs() - watched.sinceMs >= session.context.purgeDelayMs)
        return Session::Watch::kChanged;
    return KeyContext::missingSince(watched.tagClock);
}

} // namespace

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
    if (transaction->hasSeveralKeys && watched.key.isEmpty()) {
        if (session.context.allowsMultiKeyTransactions)
            return execForEachKey(transaction->task, session);
        return session.reply().error(
            kCrossSlot +
            QByteArray(
                ". Nodes with --redis-multi-key-transactions run it, atomically for each key"));
    }
    if (transaction->hasSeveralKeys || watched.hasSeveralKeys ||
        (!watched.key.isEmpty() && !program.key.isEmpty() && watched.key != program.key))
        return session.reply().error(kCrossSlot);
    if (program.key.isEmpty())
        program.key = watched.key.isEmpty() ? kNoKey : watched.key;
    // A script without keys could name the watched key, which may be read-only for this token.
    if (transaction->task.isWrite && program.key != kNoKey && !session.allows(program.key, true))
        return;
    program.isTransaction = true;
    program.watched = requiredState(watched, session);
    program.channelGrant = session.channelGrant();
    program.effort = core::Effort::Short;
    session.run({&transaction->task, 1});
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
    readWatched(session, true);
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
