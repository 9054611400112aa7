// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/database_commands.h"
#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/scripting/script.h"
#include "daemon/redis/programs/key_context.h"

#include <algorithm>

/// Scripts are stored as keys, because a client may use their SHA-1 at another node.
namespace dynakv::redis {
namespace {

constexpr char kNoScript[] = "NOSCRIPT No matching script. Please use EVAL.";
constexpr qsizetype kShaBytes = 40;
/// The first digit of its SHA-1 puts a script into one of 16 groups. Each group has this limit, so
/// a new script needs only one page of a listing.
constexpr qsizetype kScriptGroupBytesMax = qsizetype{1} << 20;
constexpr qsizetype kScriptBytesMin = 1024; ///< A shorter script counts as so long.

/// Returns the error for the number of keys of EVAL, or null.
const char *keyCountFault(const Args &args)
{
    const auto count = toInteger(args[2]);
    if (!count)
        return kNotAnInteger;
    if (*count > std::ssize(args) - 3)
        return "ERR Number of keys can't be greater than number of args";
    return *count < 0 ? "ERR Number of keys can't be negative" : nullptr;
}

bool isReadOnlyEval(const Args &args)
{
    return !findCommand(args[0])->has(Command::Writes);
}

bool hasRedisPrefix(const auto &prefixes)
{
    return std::ranges::any_of(prefixes,
                               [](const QByteArray &each) { return each.startsWith("redis/"); });
}

/// Scripts belong to all databases. So a token may store them if it may change any Redis key.
bool mayStoreScripts(const security::Rights &rights)
{
    return hasRedisPrefix(rights.writePrefixes) || rights.mayWrite(kScriptsPrefix);
}

/// For a read-only script, the right to read any Redis key is enough. Answers if it returns false.
bool allowsScripts(Session &session, bool isReadOnly = false)
{
    const security::Rights &rights = *session.host.rights();
    return mayStoreScripts(rights) || (isReadOnly && hasRedisPrefix(rights.readPrefixes)) ||
           session.allows(kScriptsPrefix, !isReadOnly);
}

QByteArray keyOfScript(const QByteArray &sha)
{
    return kScriptsPrefix + (sha.size() == kShaBytes ? sha : QByteArray());
}

/// Returns the script \a sha if it is the value \a live. A client of REST may have changed the key.
std::optional<QByteArray> sourceIn(const core::Record *live, const QByteArray &sha,
                                   const Session &session)
{
    if (live == nullptr || live->value.size() > kScriptBytesMax)
        return std::nullopt;
    return session.context.checkedScripts.shared(sha, live->value);
}

/// Gives the stored script \a sha, or nothing.
void loadScript(const QByteArray &sha, Session &session,
                Store::Then<std::optional<QByteArray>> then)
{
    session.store.read(keyOfScript(sha),
                       [sha, then, &session](const Store::Found &found, auto &error) {
                           then(sourceIn(found.live(), sha, session), error);
                       });
}

/// Returns whether the stored \a scripts leave space for \a bytes, or have the script \a sha.
bool hasSpaceIn(const core::Listing &scripts, const QByteArray &sha, qsizetype bytes,
                qsizetype bytesMax)
{
    for (const core::ListedKey &row : scripts.keys) {
        if (row.key.endsWith(sha))
            return true;
        bytes += std::max<qsizetype>(row.valueBytes, kScriptBytesMin);
    }
    return !scripts.hasMore && bytes <= bytesMax;
}

/// A script that only EVAL has brought expires after a day: some programs make a new one each time.
/// It gets only half of the space, so that such a program does not make SCRIPT LOAD fail.
void storeScript(const QByteArray &source, bool isForever, Session &session,
                 const std::function<void(const Fault &error)> &then)
{
    const QByteArray sha = shaOf(source);
    Args set{"set", sha, source};
    if (!isForever)
        set.insert(set.end(), {"nx", "ex", "86400"});
    Program program{kScriptsPrefix + sha, {}, false, kScriptBytesMax};
    appendCommand(program.commands, set);
    const auto entry =
        session.context.newScripts.add(sha, std::max(source.size(), kScriptBytesMin));
    const core::ListQuery group{.prefix = kScriptsPrefix + sha.first(1),
                                .limit = base::limits::kPageKeysMax};
    session.store.list(group, [=, &session](const core::Listing &scripts, const Fault &error) {
        if (error)
            return then(error);
        if (!hasSpaceIn(scripts, sha, *entry.bytes + entry.otherBytes,
                        isForever ? kScriptGroupBytesMax : kScriptGroupBytesMax / 2))
            return then(
                Error(Error::Kind::NoSpace,
                      "OOM stored scripts may take at most 16 MiB; remove them with SCRIPT FLUSH"));
        session.store.update(program, [entry, then](auto &, auto &failure) { then(failure); });
    });
}

void runEval(const Args &args, Session &session)
{
    session.runOnKey(*findCommand(args[0]), args);
}

void runEvalsha(Args &args, const std::optional<QByteArray> &source, Session &session)
{
    if (source) {
        args[0] = isReadOnlyEval(args) ? "eval_ro" : "eval";
        args[1] = *source;
    }
    runEval(args, session);
}

void loadNew(const QByteArray &source, Session &session)
{
    if (!allowsScripts(session))
        return;
    if (const Fault fault = compileFault(source))
        return session.reject(*fault);
    session.pause();
    storeScript(source, true, session, [sha = shaOf(source), &session](auto &error) {
        if (!error)
            session.reply().bulk(sha);
        else
            session.reply().error(*error);
        session.resume();
    });
}

/// Answers SCRIPT EXISTS. \a replies are those for the words before \a next.
void findScripts(const std::shared_ptr<Args> &args, std::size_t next, const QByteArray &replies,
                 Session &session)
{
    if (next == args->size()) {
        session.reply().array(std::ssize(*args) - 2);
        session.reply().encoded(replies);
        return session.resume();
    }
    loadScript((*args)[next].toLower(), session, [=, &session](auto &source, auto &error) {
        if (!error)
            return findScripts(args, next + 1, replies + (source ? ":1\r\n" : ":0\r\n"), session);
        session.reply().error(*error);
        session.resume();
    });
}

} // namespace

namespace handlers {

void eval(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const char *const fault = keyCountFault(args))
        return reply.error(fault);
    const auto words = std::span(args).subspan(3);
    const auto count = static_cast<std::size_t>(toInteger(args[2]).value_or(0));
    runScript({args[1], words.first(count), words.subspan(count), isReadOnlyEval(args)}, keyContext,
              reply);
}

/// EVALSHA becomes EVAL if its script exists.
void missingScript(const Args &args, KeyContext &, Reply &reply)
{
    const char *const fault = args[1].size() == kShaBytes ? keyCountFault(args) : nullptr;
    reply.error(fault ? fault : kNoScript);
}

void prepareEval(Args &args, Session &session)
{
    if (!allowsScripts(session, isReadOnlyEval(args)))
        return;
    if (keyCountFault(args) || args[1].size() > kScriptBytesMax ||
        !mayStoreScripts(*session.host.rights()))
        return runEval(args, session);
    session.pause();
    // If the script cannot be stored, it still runs. EVALSHA then gets NOSCRIPT.
    const auto run = [args, &session](auto &&...) {
        runEval(args, session);
        session.resume();
    };
    const QByteArray sha = shaOf(args[1]);
    session.noteScript(sha);
    loadScript(sha, session, [run, source = args[1], &session](auto &stored, auto &error) {
        if (stored || error || compileFault(source))
            return run();
        storeScript(source, false, session, run);
    });
}

void prepareEvalsha(Args &args, Session &session)
{
    if (!allowsScripts(session, isReadOnlyEval(args)))
        return;
    const QByteArray sha = args[1].toLower();
    session.noteScript(sha.left(kShaBytes));
    std::optional<QByteArray> stored;
    if (session.store.readAlone(keyOfScript(sha),
                                [&](auto live) { stored = sourceIn(live, sha, session); }))
        return runEvalsha(args, stored, session);
    session.pause();
    loadScript(sha, session, [args, &session](auto &source, auto &error) mutable {
        if (!error)
            runEvalsha(args, source, session);
        else
            session.reject(*error);
        session.resume();
    });
}

void script(Args &args, Session &session)
{
    if (isWord(args[1], "load")) {
        if (args.size() == 3)
            loadNew(args[2], session);
        else
            session.reject(wrongArity("script|load"));
    } else if (isWord(args[1], "exists")) {
        if (args.size() < 3)
            return session.reject(wrongArity("script|exists"));
        if (args.size() > 1002)
            return session.reject(
                Error(Error::Kind::RequestSize, "ERR SCRIPT EXISTS takes at most 1000 scripts"));
        session.pause();
        findScripts(std::make_shared<Args>(std::move(args)), 2, {}, session);
    } else if (isWord(args[1], "flush")) {
        if (args.size() > 3 ||
            (args.size() == 3 && !isWord(args[2], "sync") && !isWord(args[2], "async")))
            return session.reject("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
        flush("SCRIPT FLUSH", {}, {kScriptsPrefix}, session);
    } else if (isWord(args[1], "kill")) {
        session.reject("NOTBUSY No scripts in execution right now.");
    } else {
        session.reject(unknownSubcommand(args));
    }
}

std::span<const Command> scriptCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"eval", -3, Writes | Heavy | Script, 3, 1, eval, prepareEval},
        {"eval_ro", -3, Heavy | Script, 3, 1, eval, prepareEval},
        {"evalsha", -3, Writes | Heavy | Script, 3, 1, missingScript, prepareEvalsha},
        {"evalsha_ro", -3, Heavy | Script, 3, 1, missingScript, prepareEvalsha},
        {"script", -2, Alone, 0, 0, nullptr, script},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
