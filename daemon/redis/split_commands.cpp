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

auto joinOf(const Command &command)
{
    return command.name == "mget" ? joinArrays : joinCounts;
}

/// Answers MGET or EXISTS now. Returns false instead if a key has to wait, or if the reply is
/// large.
bool readAllAlone(const Command &command, const Args &args, Session &session)
{
    constexpr qsizetype kRepliesBytesMax = 256 * 1024;
    QByteArray replies;
    std::vector<qsizetype> ends;
    ends.reserve(args.size());
    Args part{args[0], {}};
    QByteArray key = session.state.prefix;
    for (const QByteArray &name : std::span(args).subspan(1)) {
        part[1] = name;
        key.resize(session.state.prefix.size());
        if (!session.readAlone(command, part, key.append(name), replies) ||
            replies.size() > kRepliesBytesMax)
            return false;
        ends.push_back(replies.size());
    }
    if (!session.hasSpaceFor(replies.size()))
        return false;
    Args parts;
    parts.reserve(ends.size());
    for (qsizetype begin = 0; const qsizetype end : ends) {
        parts.push_back(QByteArray::fromRawData(replies.constData() + begin, end - begin));
        begin = end;
    }
    Reply reply = session.reply();
    joinOf(command)(parts, reply);
    return true;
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
    SplitCommand split = splitByKey(whole, args);
    const Command &command = *findCommand(split.parts.front()[0]);
    std::vector<Pipeline::Task> tasks;
    for (const Args &part : split.parts) {
        if (part.size() > 2 && part[2].size() > session.context.valueBytesMax)
            return session.reject(kValueTooLarge);
        tasks.push_back(session.taskFor(session.state.prefix + part[1], command, part));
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
