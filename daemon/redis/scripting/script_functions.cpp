// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/channels/channel_names.h"
#include "daemon/redis/protocol/commands.h"
#include "daemon/redis/programs/key_context.h"
#include "daemon/redis/scripting/lua_libraries.h"
#include "daemon/redis/programs/program.h"
#include "daemon/redis/scripting/script.h"
#include "daemon/redis/scripting/script_run.h"

/// The functions of the table `redis`.
namespace dynakv::redis {
namespace {

int raiseError(lua_State *lua, const char *text)
{
    pushMarked(lua, "err", text);
    return lua_error(lua);
}

/// Copies the arguments to ScriptRun::call. Returns an error, or null.
const char *readCall(lua_State *lua, ScriptRun &run)
{
    run.call.clear();
    for (int i = 1; i <= lua_gettop(lua); ++i) {
        LuaSandbox::of(lua).step();
        if (lua_type(lua, i) == LUA_TNUMBER)
            run.call.push_back(scoreText(lua_tonumber(lua, i) + 0.0)); // The sum turns -0 into 0.
        else if (lua_type(lua, i) == LUA_TSTRING)
            run.call.push_back(stringAt(lua, i).toByteArray());
        else
            return "ERR Lua redis lib command arguments must be strings or integers";
    }
    return run.call.empty() ? "ERR Please specify at least one argument for this redis lib call"
                            : nullptr;
}

/// As in Redis, a read-only script may not publish either.
bool breaksReadOnly(const ScriptRun &run, const Command &command)
{
    return run.isReadOnly && (command.has(Command::Writes) || command.has(Command::Publishes));
}

/// Runs the command on the stack, and puts its reply into ScriptRun::callReply.
void runCall(lua_State *lua, ScriptRun &run)
{
    run.keepCallNotes(true);
    run.callReply.resize(0);
    Reply reply(run.callReply, run.isResp3, &run.callNotes);
    if (const char *const error = readCall(lua, run))
        return reply.error(error);
    const Command *const command = findCommand(run.call[0]);
    if (command == nullptr)
        reply.error(unknownCommand(run.call));
    else if (command->has(Command::Script))
        reply.error(kNotInScript);
    else if (breaksReadOnly(run, *command) && command->fits(run.call))
        reply.error("ERR Write commands are not allowed from read-only scripts.");
    else
        runCommand(run.call, *run.keyContext, reply);
}

int redisPcall(lua_State *lua)
{
    ScriptRun &run = ScriptRun::of(lua);
    // A command on a large collection takes as long as many steps.
    if (run.keyContext->hasWorkedTooLong())
        LuaSandbox::of(lua).stop(LuaSandbox::kTooLong);
    runCall(lua, run);
    if (run.keyContext->fault)
        LuaSandbox::of(lua).stop("");
    lua_settop(lua, 0);
    QByteArrayView wire = run.callReply;
    pushReply(lua, wire);
    return 1;
}

int redisCall(lua_State *lua)
{
    redisPcall(lua);
    return ScriptRun::of(lua).callReply.startsWith('-') ? lua_error(lua) : 1;
}

/// Only a transaction knows the token. So this selects the keys, which makes the script become one.
int redisAclCheckCmd(lua_State *lua)
{
    ScriptRun &run = ScriptRun::of(lua);
    if (const char *const error = readCall(lua, run))
        return raiseError(lua, error);
    const Command *const command = findCommand(run.call[0]);
    if (command == nullptr)
        return raiseError(lua, "ERR Invalid command passed to redis.acl_check_cmd()");
    const bool isRefusedPublish =
        command->has(Command::Publishes) && command->fits(run.call) &&
        publishFault(run.call, run.keyContext->channelGrant, run.keyContext->valueBytesMax());
    const bool isAllowed =
        !breaksReadOnly(run, *command) && !isRefusedPublish &&
        (!command->fits(run.call) || !selectKeys(*command, run.call, *run.keyContext));
    lua_pushboolean(lua, isAllowed ? 1 : 0);
    return 1;
}

bool hasOneString(lua_State *lua)
{
    return lua_gettop(lua) == 1 && lua_type(lua, 1) == LUA_TSTRING;
}

int redisStatusReply(lua_State *lua)
{
    return hasOneString(lua) ? pushMarked(lua, "ok", stringAt(lua, 1))
                             : pushMarked(lua, "err", "ERR wrong number or type of arguments");
}

/// The first word is the code. A single word gets the code `ERR`.
int redisErrorReply(lua_State *lua)
{
    if (!hasOneString(lua))
        return redisStatusReply(lua);
    QByteArrayView text = lua_tostring(lua, 1);
    text = text.sliced(text.startsWith('-') ? 1 : 0);
    const qsizetype codeBytes = text.indexOf(' ') + 1;
    pushString(lua, codeBytes > 0 ? text.first(codeBytes) : "ERR ");
    pushString(lua, errorText(text.data() + codeBytes));
    lua_concat(lua, 2);
    return pushMarked(lua, "err", stringAt(lua, -1));
}

int redisSha1hex(lua_State *lua)
{
    if (lua_gettop(lua) != 1)
        return raiseError(lua, "ERR wrong number of arguments");
    ScriptRun &run = ScriptRun::of(lua);
    run.callReply = shaOf(stringAt(lua, 1));
    pushString(lua, run.callReply);
    return 1;
}

int redisSetresp(lua_State *lua)
{
    if (lua_gettop(lua) != 1)
        return raiseError(lua, "ERR redis.setresp() requires one argument.");
    const lua_Integer version = lua_tointeger(lua, 1);
    if (version != 2 && version != 3)
        return raiseError(lua, "ERR RESP version must be 2 or 3.");
    ScriptRun::of(lua).isResp3 = version == 3;
    return 0;
}

/// Writes nothing: the text can contain values, which a node never logs.
int redisLog(lua_State *lua)
{
    if (lua_gettop(lua) < 2)
        return raiseError(lua, "ERR redis.log() requires two arguments or more.");
    if (lua_isnumber(lua, 1) == 0)
        return raiseError(lua, "ERR First argument must be a number (log level).");
    const lua_Integer level = lua_tointeger(lua, 1);
    return level < 0 || level > 3 ? raiseError(lua, "ERR Invalid log level.") : 0;
}

/// Has no effect: each change is replicated.
int redisSetRepl(lua_State *lua)
{
    if (lua_gettop(lua) != 1)
        return raiseError(lua, "ERR redis.set_repl() requires two arguments.");
    if (const lua_Integer flags = lua_tointeger(lua, 1); flags >= 0 && flags <= 3)
        return 0;
    return raiseError(
        lua, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
}

template <int answer>
int returnBoolean(lua_State *lua)
{
    lua_pushboolean(lua, answer);
    return 1;
}

} // namespace

void addRedisFunctions(lua_State *lua)
{
    setFunctions(lua, {{"call", redisCall},
                       {"pcall", redisPcall},
                       {"acl_check_cmd", redisAclCheckCmd},
                       {"status_reply", redisStatusReply},
                       {"error_reply", redisErrorReply},
                       {"sha1hex", redisSha1hex},
                       {"setresp", redisSetresp},
                       {"log", redisLog},
                       {"set_repl", redisSetRepl},
                       // Redis 7 answers the same, outside its debugger.
                       {"replicate_commands", returnBoolean<1>},
                       {"breakpoint", returnBoolean<0>},
                       {"debug", [](lua_State *) { return 0; }}});
    constexpr std::pair<const char *, int> kNumbers[] = {
        {"LOG_DEBUG", 0},  {"LOG_VERBOSE", 1},
        {"LOG_NOTICE", 2}, {"LOG_WARNING", 3},
        {"REPL_NONE", 0},  {"REPL_AOF", 1},
        {"REPL_SLAVE", 2}, {"REPL_REPLICA", 2},
        {"REPL_ALL", 3},   {"REDIS_VERSION_NUM", kRedisVersionNumber}};
    for (const auto &[name, number] : kNumbers) {
        lua_pushinteger(lua, number);
        lua_setfield(lua, -2, name);
    }
    lua_pushstring(lua, kRedisVersion);
    lua_setfield(lua, -2, "REDIS_VERSION");
}

} // namespace dynakv::redis
