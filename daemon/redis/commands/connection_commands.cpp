// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/sessions/session.h"
#include "daemon/redis/programs/key_context.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

/// Answers if it returns false. DynaKV has no users, so the token alone decides.
bool logIn(const QByteArray &user, const QByteArray &password, Session &session)
{
    Fault error;
    if (session.host.isProtected())
        error = session.host.logIn(password);
    else if (user != "default")
        error = "WRONGPASS invalid username-password pair or user is disabled.";
    if (error)
        session.reject(*error);
    return !error;
}

void describe(const Command &command, Reply &reply)
{
    const bool isMovable = command.has(Command::Script) || command.has(Command::Counted) ||
                           command.has(Command::Streams);
    const bool hasFixedKeys = command.firstKey > 0 && (!isMovable || command.has(Command::Stores));
    const int lastKey = command.has(Command::TwoKeys)           ? 2
                        : command.has(Command::EndsWithTimeout) ? -2
                        : command.keyStep > 0 && !isMovable     ? -1
                                                                : command.firstKey;
    reply.array(10);
    reply.bulk(command.name);
    reply.integer(command.arity);
    const bool hasAccess =
        (command.firstKey > 0 || command.has(Command::Writes)) && !command.has(Command::Script);
    reply.array(int{hasAccess} + int{isMovable});
    if (hasAccess)
        reply.status(command.has(Command::Writes) ? "write" : "readonly");
    if (isMovable)
        reply.status("movablekeys");
    reply.integer(hasFixedKeys ? command.firstKey : 0);
    reply.integer(hasFixedKeys ? lastKey : 0);
    reply.integer(hasFixedKeys ? std::max(command.keyStep, 1) : 0);
    for (int i = 0; i < 4; ++i) // Categories, tips, key specifications and subcommands.
        reply.array(0);
}

} // namespace

namespace handlers {

void ping(const Args &args, KeyContext &, Reply &reply)
{
    if (args.size() > 2)
        return reply.error(wrongArity("ping"));
    if (args.size() == 2)
        reply.bulk(args[1]);
    else
        reply.status("PONG");
}

void echo(const Args &args, KeyContext &, Reply &reply)
{
    reply.bulk(args[1]);
}

void time(const Args &, KeyContext &keyContext, Reply &reply)
{
    reply.array(2);
    reply.bulk(QByteArray::number(keyContext.wallMs() / 1000));
    reply.bulk(QByteArray::number(keyContext.wallMs() % 1000 * 1000));
}

void hello(Args &args, Session &session)
{
    const auto version = args.size() > 1 ? toInteger(args[1]) : session.state.isResp3 ? 3 : 2;
    if (!version)
        return session.reject("ERR Protocol version is not an integer or out of range");
    if (version != 2 && version != 3)
        return session.reject("NOPROTO unsupported protocol version");
    std::size_t userAt = 0;
    std::size_t nameAt = 0;
    for (std::size_t i = 2; i < args.size(); i += 2) {
        if (isWord(args[i], "auth") && i + 2 < args.size())
            userAt = ++i;
        else if (isWord(args[i], "setname") && i + 1 < args.size())
            nameAt = i + 1;
        else
            return session.reject("ERR Syntax error in HELLO option '" + args[i].left(128) + "'");
    }
    if (userAt != 0 && !logIn(args[userAt], args[userAt + 1], session))
        return;
    if (session.host.rights() == nullptr)
        return session.reject("NOAUTH HELLO must be called with the client already authenticated, "
                              "or with AUTH default TOKEN");
    if (nameAt != 0 && !setClientName(args[nameAt], session))
        return;
    session.state.isResp3 = version == 3;
    Reply reply = session.reply();
    reply.map(7);
    for (const char *const word : {"server", "redis", "version", +kRedisVersion, "proto"})
        reply.bulk(word);
    reply.integer(*version);
    reply.bulk("id");
    reply.integer(session.id);
    for (const char *const word : {"mode", "standalone", "role", "master", "modules"})
        reply.bulk(word);
    reply.array(0);
}

void auth(Args &args, Session &session)
{
    if (args.size() > 3)
        return session.reject(kSyntaxError);
    if (args.size() == 2 && !session.host.isProtected())
        return session.reject("ERR AUTH <password> called without any password configured for the "
                              "default user. Are you sure your configuration is correct?");
    if (logIn(args[1], args.back(), session))
        session.reply().ok();
}

void select(Args &args, Session &session)
{
    const auto prefix = databasePrefix(args[1]);
    if (!prefix)
        return session.reject(prefix.error());
    session.state.prefix = *prefix;
    session.reply().ok();
}

void selectInRun(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto prefix = databasePrefix(args[1]);
    if (!prefix)
        return reply.error(prefix.error());
    keyContext.selectDatabase(*prefix);
    reply.ok();
}

void command(Args &args, Session &session)
{
    Reply reply = session.reply();
    const bool isList = args.size() == 2 && isWord(args[1], "list");
    if (args.size() == 1 || isList || (args.size() == 2 && isWord(args[1], "info"))) {
        reply.array(std::ssize(commands()));
        for (const Command &each : commands()) {
            if (isList)
                reply.bulk(each.name);
            else
                describe(each, reply);
        }
    } else if (isWord(args[1], "info")) {
        reply.array(std::ssize(args) - 2);
        for (const QByteArray &name : std::span(args).subspan(2)) {
            const Command *const found = findCommand(name);
            if (found)
                describe(*found, reply);
            else
                reply.null();
        }
    } else if (isWord(args[1], "count")) {
        reply.integer(std::ssize(commands()));
    } else if (isWord(args[1], "docs")) {
        reply.map(0);
    } else {
        reply.error(unknownSubcommand(args));
    }
}

void quit(Args &, Session &session)
{
    session.reply().ok();
    session.end();
}

void reset(Args &, Session &session)
{
    session.state = {};
    session.host.logOut();
    session.reply().status("RESET");
}

std::span<const Command> connectionCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"auth", -2, Alone | NeedsNoToken | Connected, 0, 0, nullptr, auth},
        {"client", -2, Connected, 0, 0, nullptr, client},
        {"command", -1, 0, 0, 0, nullptr, command},
        {"echo", 2, 0, 0, 0, echo},
        {"hello", -1, Alone | NeedsNoToken | Connected, 0, 0, nullptr, hello},
        {"ping", -1, 0, 0, 0, ping},
        {"quit", -1, NeedsNoToken | NotQueued | Connected, 0, 0, nullptr, quit},
        {"reset", 1, Alone | NeedsNoToken | NotQueued | Connected, 0, 0, nullptr, reset},
        {"select", 2, Connected, 0, 0, selectInRun, select},
        {"time", 1, 0, 0, 0, time},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
