// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/split_commands.h"

#include "daemon/redis/handlers.h"
#include "daemon/redis/key_context.h"
#include "daemon/redis/session.h"

#include <algorithm>

/// Commands with several keys. Each key is handled by itself, so they are not atomic.
namespace dynakv::redis {
namespace {

void joinArrays(std::span<const QByteArray> parts, Reply &reply)
{
    reply.array(std::ssize(parts));
    for (const QByteArray &part : parts)
        reply.encoded(QByteArrayView(part).sliced(part.startsWith("*1\r\n") ? 4 : 0));
}

void joinCounts(std::span<const QByteArray> parts, Reply &reply)
{
    reply.integer(std::ranges::count(parts, QByteArrayView(":1\r\n")));
}

/// The last step of RENAME. A client that has changed the old key meanwhile keeps it.
void deleteOldKey(const QByteArray &key, const QByteArray &state, Session &session)
{
    Program program = session.taskFor(key, true).program;
    program.isTransaction = true;
    program.watched = state;
    appendCommand(program.commands, {"del", nameOf(key).toByteArray()});
    session.store.update(program, [&session](const Store::Replies &got, const QByteArray &error) {
        const auto replies = splitReplies(got.replies);
        if (!error.isEmpty())
            session.reply().error("ERR outcome unknown: both keys may exist; " + causeOf(error));
        else if (replies.size() == 1 && replies.front() == QByteArrayView("*1\r\n:1\r\n"))
            session.reply().ok();
        else
            session.reply().error("ERR the key changed during RENAME; its earlier "
                                  "value was copied, but the key was not removed");
        session.resume();
    });
}

} // namespace

SplitCommand splitByKey(const Command &command, const Args &args)
{
    const bool isMset = command.name == "mset";
    if (command.onSession != handlers::runSplit || (isMset && args.size() % 2 == 0))
        return {{args}};
    SplitCommand split;
    for (auto first = args.begin() + 1; first != args.end(); first += command.keyStep) {
        Args &part = split.parts.emplace_back(Args{isMset ? "set" : args[0]});
        part.insert(part.end(), first, first + command.keyStep);
    }
    if (!isMset)
        split.join = command.name == "mget" ? joinArrays : joinCounts;
    return split;
}

void handlers::runSplit(Args &args, Session &session)
{
    const Command &whole = *findCommand(args[0]);
    if (whole.name == "mset" && args.size() % 2 == 0)
        return session.reject(wrongArity("mset"));
    SplitCommand split = splitByKey(whole, args);
    const Command &command = *findCommand(split.parts.front()[0]);
    std::vector<Pipeline::Task> tasks;
    for (const Args &part : split.parts) {
        if (part.size() > 2 && part[2].size() > session.context.valueBytesMax)
            return session.reject(kValueTooLarge);
        tasks.push_back(
            session.taskFor(session.state.prefix + part[1], command.has(Command::Writes)));
        tasks.back().isPlain = command.isPlainWrite(part);
        appendCommand(tasks.back().program.commands, part);
    }
    session.run(tasks, std::move(split.join));
}

void handlers::prepareMsetnx(Args &args, Session &session)
{
    const Command &command = *findCommand(args[0]);
    if (args.size() % 2 == 0)
        session.reject(wrongArity("msetnx"));
    else if (command.allKeys(args, [&args](const QByteArray &key) { return key == args[1]; }))
        session.runOnKey(command, args);
    else
        session.reject("CROSSSLOT Keys in request don't hash to the same slot: in DynaKV, MSETNX "
                       "can use only one key");
}

void handlers::moveKey(Args &args, Session &session)
{
    if (args[1] == args[2])
        return session.runOnKey(*findCommand(args[0]), args);
    const auto fail = [&session](const QByteArray &error) {
        session.reply().error(error);
        session.resume();
    };
    session.pause();
    session.store.readQuorum(
        session.state.prefix + args[1], [fail, &session, to = session.state.prefix + args[2]](
                                            const Store::Found &found, const QByteArray &error) {
            if (!error.isEmpty() || !found.record)
                return fail(error.isEmpty() ? kNoSuchKey : error);
            const core::Record &old = *found.record;
            // The value stays in memory until the write has ended.
            const auto memory = session.store.newReservation();
            if (!memory->take(old.value.size()))
                return fail(kNoSpace);
            const core::WriteRequest copy{.key = to,
                                          .value = old.value,
                                          .contentType = old.contentType,
                                          .concern = {core::WriteConcern::Kind::Quorum},
                                          .expiresAtMs = old.expiresAtMs};
            session.store.write({copy},
                                [fail, memory, from = old.key, state = KeyContext::stateOf(&old),
                                 &session](const std::vector<QByteArray> &errors) {
                                    if (errors.front().isEmpty())
                                        deleteOldKey(from, state, session);
                                    else
                                        fail(errors.front());
                                });
        });
}

} // namespace dynakv::redis
