// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/handlers.h"
#include "daemon/redis/session.h"

/// Commands with several keys. Each key is handled by itself, so they are not atomic.
namespace dynakv::redis {
namespace {

/// Runs the command \a name for each group of \a words in \a args.
void split(const Args &args, const char *name, int words, Pipeline::Join join, Session &session)
{
    const Command &command = *findCommand(name);
    std::vector<Pipeline::Task> tasks;
    for (auto first = args.begin() + 1; first != args.end(); first += words) {
        Args single{name};
        single.insert(single.end(), first, first + words);
        tasks.push_back(
            session.taskFor(session.state.prefix + *first, command.has(Command::Writes)));
        tasks.back().isPlain = command.isPlainWrite(single);
        appendCommand(tasks.back().program.commands, single);
    }
    session.run(tasks, join);
}

} // namespace

void handlers::splitMget(Args &args, Session &session)
{
    split(args, "get", 1, Pipeline::Join::Array, session);
}

void handlers::splitMset(Args &args, Session &session)
{
    if (args.size() % 2 == 0)
        return session.reject(wrongArity("mset"));
    for (std::size_t i = 2; i < args.size(); i += 2) {
        if (args[i].size() > session.context.valueBytesMax)
            return session.reject(kValueTooLarge);
    }
    split(args, "set", 2, Pipeline::Join::Same, session);
}

void handlers::splitDel(Args &args, Session &session)
{
    split(args, "del", 1, Pipeline::Join::Sum, session);
}

void handlers::splitExists(Args &args, Session &session)
{
    split(args, "exists", 1, Pipeline::Join::Sum, session);
}

} // namespace dynakv::redis
