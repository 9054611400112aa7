// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/split_commands.h"

#include "daemon/redis/command_reader.h"
#include "daemon/redis/handlers.h"
#include "daemon/redis/key_context.h"
#include "daemon/redis/refusals.h"
#include "daemon/redis/session.h"
#include "daemon/redis/upgrade.h"

#include <algorithm>

/// The commands that go key by key if they are beyond the limits of a transaction.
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

auto joinOf(const Command &command)
{
    return command.name == "mget" ? joinArrays : joinCounts;
}

/// Answers MGET or EXISTS now. Returns false instead if a key has to wait, or if the reply is
/// large.
bool readAllAlone(const Command &command, const Args &args, Session &session)
{
    constexpr qsizetype kRepliesBytesMax = 256 * 1024;
    const bool isMget = command.name == "mget";
    QByteArray values;
    Reply reply(values, session.state.isResp3);
    qint64 count = 0;
    QByteArray key = session.state.prefix;
    const auto keyAt = [&](std::size_t index) -> const QByteArray & {
        key.resize(session.state.prefix.size());
        return key.append(args[index + 1]);
    };
    const auto read = [&](const QByteArray &, const core::Record *live) {
        count += live ? 1 : 0;
        if (isMget) {
            const KeyContext one(key, live, session.store.wallMs(), session.context.valueBytesMax);
            one.exists() && !one.kind() ? reply.bulk(one.value()) : reply.null();
        }
        return session.mayReadNow(key) && values.size() <= kRepliesBytesMax;
    };
    if (!session.store.readAloneTogether(args.size() - 1, std::cref(keyAt), std::cref(read)) ||
        !session.hasSpaceFor(values.size()))
        return false;
    if (isMget)
        session.reply().array(std::ssize(args) - 1);
    else
        session.reply().integer(count);
    session.reply().encoded(values);
    return true;
}

Pipeline::Steps stepsOfCommand(const Args &args, const QByteArray &prefix, const Session &session)
{
    SplitCommand split = splitByKey(*findCommand(args[0]), args);
    const Command &command = *findCommand(split.parts.front()[0]);
    Pipeline::Steps steps{.join = std::move(split.join)};
    for (const Args &part : split.parts)
        steps.tasks.push_back(session.taskFor(prefix + part[1], command, part));
    if (steps.tasks.size() > 1)
        countKeyByKey(session.context.keyByKey, args[0]);
    return steps;
}

/// The last step of RENAME. A client that has changed the old key meanwhile keeps it.
void deleteOldKey(const QByteArray &key, const QByteArray &state, Session &session)
{
    Program program = session.taskFor(key, true).program;
    program.isTransaction = true;
    program.watched = state;
    appendCommand(program.commands, {"del", nameOf(key).toByteArray()});
    session.store.update(program, [&session](const Replies &got, const QByteArray &error) {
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

/// The session must be paused.
void renameInSteps(const Args &args, Session &session)
{
    const auto fail = [&session](const QByteArray &error) {
        session.reply().error(error);
        session.resume();
    };
    countKeyByKey(session.context.keyByKey, "rename");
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
            session.store.write({copy}, [fail, memory, from = old.key,
                                         state = olderMemberIn(session.store.view())
                                                     ? old.version.toString()
                                                     : KeyContext::stateOf(&old),
                                         &session](const std::vector<QByteArray> &errors) {
                if (errors.front().isEmpty())
                    deleteOldKey(from, state, session);
                else
                    fail(errors.front());
            });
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
        split.join = joinOf(command);
    return split;
}

void handlers::runSplit(Args &args, Session &session)
{
    const Command &whole = *findCommand(args[0]);
    if (whole.name == "mset" && args.size() % 2 == 0)
        return session.reject(wrongArity("mset"));
    if (!whole.has(Command::Writes) && readAllAlone(whole, args, session))
        return;
    const std::size_t count = (args.size() - 1) / static_cast<std::size_t>(whole.keyStep);
    for (std::size_t i = 2; whole.keyStep == 2 && i < args.size(); i += 2) {
        if (args[i].size() > session.context.valueBytesMax)
            return session.reject(kValueTooLarge);
    }
    if (count == 1) {
        Pipeline::Steps steps = stepsOfCommand(args, session.state.prefix, session);
        return session.run(steps.tasks, std::move(steps.join));
    }
    Pipeline::Task task = session.wideTaskFor(whole, args);
    task.wide->inSteps = [&session](const Program &program, const QByteArray &prefix) {
        return stepsOfCommand(CommandReader(program.commands).next().value(), prefix, session);
    };
    session.run({&task, 1});
}

void handlers::moveKey(Args &args, Session &session)
{
    if (args[1] == args[2])
        return session.runOnKey(*findCommand(args[0]), args);
    Pipeline::Task task = session.wideTaskFor(*findCommand(args[0]), args);
    const auto memory = session.store.newReservation();
    if (!memory->take(std::min(session.store.valueBytesHere(task.wide->together),
                               base::limits::kTransactionBytesMax)))
        return session.reject(kNoSpace);
    session.pause();
    session.store.transact(
        {task.program, session.state.prefix}, task.wide->together, true,
        [args, memory, &session](const Store::Transacted &got, const QByteArray &error) {
            if (got.isBeyondLimit)
                return renameInSteps(args, session);
            if (error.isEmpty())
                session.reply().encoded(splitReplies(got.replies).at(0));
            else
                session.reply().error(error);
            session.resume();
        });
}

} // namespace dynakv::redis
