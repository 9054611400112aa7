// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/command_reader.h"
#include "daemon/redis/handlers.h"
#include "daemon/redis/refusals.h"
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
    const char *add(const Args &args, const Program &whole, const QByteArray &prefix, bool isWrite);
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

const char *SplitTransaction::add(const Args &args, const Program &whole, const QByteArray &prefix,
                                  bool isWrite)
{
    const SplitCommand split = splitByKey(*findCommand(args[0]), args);
    Queued &queued = m_commands.emplace_back(Queued{{}, split.join});
    for (const Args &part : split.parts) {
        const Command &command = *findCommand(part[0]);
        const bool hasKey = command.keysEnd(part) > 0;
        const QByteArray &name = part[hasKey ? static_cast<std::size_t>(command.firstKey) : 0];
        if (!command.allKeys(part, [&name](const QByteArray &each) { return each == name; }))
            return kNotKeyByKey;
        // A script without keys must not reach a key that was only checked for reading.
        const QByteArray key = hasKey ? prefix + name : kNoKey;
        if (!m_taskOfKey.contains(key)) {
            if (std::ssize(tasks) == base::limits::kBatchLinesMax)
                return "ERR a transaction has at most 10000 keys";
            m_taskOfKey.insert(key, tasks.size());
            // If any key is written, a failure at any key leaves the outcome unknown.
            Program &program = tasks.emplace_back(Pipeline::Task{whole, isWrite}).program;
            program.key = key;
            program.commands.clear();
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

Pipeline::Steps stepsOfTransaction(const Program &whole, const QByteArray &prefix, bool isWrite,
                                   Context &context)
{
    const auto split = std::make_shared<SplitTransaction>();
    for (CommandReader reader(whole.commands); const auto args = reader.next();) {
        if (const char *const fault = split->add(*args, whole, prefix, isWrite))
            return {.error = fault};
    }
    countKeyByKey(context.keyByKey, "a MULTI");
    return {std::move(split->tasks),
            [split](auto replies, Reply &reply) { split->join(replies, reply); }};
}

/// Reads the state of each watched key that has none, and answers WATCH. The session must be
/// paused.
void readWatched(Session &session, bool replacesExpired = true)
{
    auto &watches = session.state.watches;
    const auto next = std::ranges::find_if(
        watches, [](const auto &each) { return each.second.state == Session::Watch::kUnread; });
    if (next == watches.end()) {
        session.reply().ok();
        return session.resume();
    }
    const quint64 pastClock = session.context.coordinator.clusterView()->pastClock;
    session.store.read(next->first, [&session, next, pastClock,
                                     replacesExpired](const Store::Found &found, auto &error) {
        if (found.hasExpired && replacesExpired) {
            // Any update replaces the value with a tombstone. Later, that would look like a change.
            Program program = session.taskFor(next->first, true).program;
            appendCommand(program.commands, {"ping"});
            return session.store.update(
                program, [&session](auto &, auto &) { readWatched(session, false); });
        }
        if (!error.isEmpty()) {
            session.reply().error(error);
            return session.resume();
        }
        next->second = Session::Watch::of(found);
        // The home may still have a record that is purged here. No new one is as old.
        next->second.tagClock = std::max(found.tagClock, pastClock);
        readWatched(session);
    });
}

/// Returns the state in which EXEC may run.
QByteArray requiredState(const Session::Watch &watched, const Session &session)
{
    if (olderMemberIn(session.store.view()))
        return watched.version.isEmpty() ? watched.state : watched.version;
    if (watched.state != KeyContext::stateOf(nullptr))
        return watched.state;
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
    const auto watches = std::exchange(session.state.watches, {});
    if (transaction->fault != nullptr)
        return session.reply().error(transaction->fault);
    Pipeline::Task &task = transaction->task;
    Program &program = task.program;
    task.wide = std::make_shared<Pipeline::Wide>(Pipeline::Wide{session.state.prefix});
    std::set<QByteArray> &keys = transaction->keys;
    for (const auto &[key, watch] : watches) {
        keys.insert(key);
        task.wide->watched[key] = requiredState(watch, session);
    }
    if (program.key.isEmpty())
        program.key = keys.empty() ? kNoKey : *keys.begin();
    if (keys.size() > 1)
        task.wide->together = {keys.begin(), keys.end()};
    else if (!watches.empty())
        program.watched = task.wide->watched.begin()->second;
    // A script without keys could name the watched key. That may be read-only for this token, or in
    // another database.
    if (keys.size() == 1 && ((task.isWrite && !session.host.rights()->mayWrite(program.key)) ||
                             !program.key.startsWith(session.state.prefix)))
        task.wide->together = {program.key};
    const bool maySplit = keys.size() > 1 && watches.empty();
    keys.merge(transaction->furtherKeys);
    keys.erase(program.key);
    task.wide->keys = {keys.begin(), keys.end()};
    if (session.context.allowsMultiKeyTransactions && maySplit) {
        task.wide->inSteps = [isWrite = task.isWrite, &context = session.context](
                                 const Program &whole, const QByteArray &prefix) {
            return stepsOfTransaction(whole, prefix, isWrite, context);
        };
    } else if (maySplit) {
        task.wide->hint = ". Nodes with --redis-multi-key-transactions run it key by key";
    }
    program.isTransaction = true;
    program.channelGrant = session.channelGrant();
    program.effort = core::Effort::Short;
    session.run({&task, 1});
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
    auto &watches = session.state.watches;
    for (const QByteArray &name : std::span(args).subspan(1)) {
        // One key too many stays, so that EXEC fails too.
        if (watches.try_emplace(session.state.prefix + name);
            watches.size() > base::limits::kTransactionKeysMax) {
            if (watches.size() > base::limits::kTransactionKeysMax + 1)
                watches.erase(session.state.prefix + name);
            return session.reply().error("ERR a transaction has at most 256 keys");
        }
    }
    session.pause();
    readWatched(session);
}

void handlers::unwatch(Args &, Session &session)
{
    session.state.watches.clear();
    session.reply().ok();
}

void handlers::queuedUnwatch(const Args &, KeyContext &, Reply &reply)
{
    reply.ok();
}

} // namespace dynakv::redis
