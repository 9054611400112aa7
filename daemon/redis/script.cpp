// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/script.h"

#include "daemon/redis/commands.h"
#include "daemon/redis/lua_sandbox.h"
#include "daemon/redis/program.h"
#include "daemon/redis/key_context.h"

#include <QCryptographicHash>

#include <lua.hpp>

#include <algorithm>
#include <cmath>
#include <limits>

namespace dynakv::redis {
namespace {

constexpr int kReplyDepthMax = 32;

/// One run of a script. It owns all buffers, because Lua's errors skip destructors.
struct ScriptRun
{
    const QByteArray &source;
    std::span<const QByteArray> keys = {};
    std::span<const QByteArray> arguments = {};
    KeyContext *keyContext = nullptr; ///< Null: the script is only compiled.
    Reply *reply = nullptr;           ///< Writes to `result`.
    QByteArray result = {};
    QByteArrayView unread = source; ///< The part that the compiler has not read yet.
    bool isCompiled = false;
    Args call = {};
    QByteArray callReply = {};
    QByteArray callError = {}; ///< The last error that redis.call() has raised.

    static ScriptRun &of(lua_State *lua)
    {
        return *static_cast<ScriptRun *>(LuaSandbox::of(lua).owner());
    }
};

/// The value at \a index must be a string.
QByteArrayView stringAt(lua_State *lua, int index)
{
    std::size_t size = 0;
    const char *const bytes = lua_tolstring(lua, index, &size);
    return {bytes, static_cast<qsizetype>(size)};
}

void pushString(lua_State *lua, QByteArrayView bytes)
{
    lua_pushlstring(lua, bytes.data(), static_cast<std::size_t>(bytes.size()));
}

/// Pushes a table with one field: `ok` for a status, `err` for an error.
int pushMarked(lua_State *lua, const char *field, QByteArrayView text)
{
    lua_createtable(lua, 0, 1);
    pushString(lua, text);
    lua_setfield(lua, -2, field);
    return 1;
}

/// Takes one reply in RESP2 from the start of \a wire, and pushes it.
void pushReply(lua_State *lua, QByteArrayView &wire)
{
    const char type = wire.front();
    const QByteArrayView line = wire.sliced(1, wire.indexOf('\r') - 1);
    const qint64 number = toInteger(line).value_or(0);
    wire = wire.sliced(line.size() + 3);
    if (type == '+' || type == '-') {
        pushMarked(lua, type == '+' ? "ok" : "err", line);
    } else if (type == ':') {
        lua_pushinteger(lua, number);
    } else if (number < 0) {
        lua_pushboolean(lua, 0);
    } else if (type == '$') {
        pushString(lua, wire.first(number));
        wire = wire.sliced(number + 2);
    } else {
        lua_newtable(lua);
        for (qint64 i = 1; i <= number; ++i) {
            pushReply(lua, wire);
            lua_rawseti(lua, -2, i);
        }
    }
}

/// Runs the command on the stack, and puts its reply into ScriptRun::callReply. Raises no error.
void runCall(lua_State *lua, ScriptRun &run)
{
    run.call.clear();
    run.callReply.clear();
    Reply reply(run.callReply, false);
    for (int i = 1; i <= lua_gettop(lua); ++i) {
        if (lua_isinteger(lua, i) != 0)
            run.call.push_back(QByteArray::number(lua_tointeger(lua, i)));
        else if (lua_type(lua, i) == LUA_TNUMBER)
            run.call.push_back(QByteArray::number(lua_tonumber(lua, i), 'g', 17));
        else if (lua_type(lua, i) == LUA_TSTRING)
            run.call.push_back(stringAt(lua, i).toByteArray());
        else
            return reply.error("ERR Lua redis lib command arguments must be strings or integers");
    }
    if (run.call.empty())
        return reply.error("ERR Please specify at least one argument for this redis lib call");
    const Command *const command = findCommand(run.call[0]);
    if (command == nullptr)
        reply.error(unknownCommand(run.call));
    else if (command->has(Command::Script))
        reply.error("ERR This Redis command is not allowed from script");
    else
        runCommand(run.call, *run.keyContext, reply);
}

int redisPcall(lua_State *lua)
{
    ScriptRun &run = ScriptRun::of(lua);
    // A command on a large collection takes as long as many steps.
    if (run.keyContext->collectionWork() >
        (run.keyContext->isLongRun ? 4 * base::limits::kBatchBytesMax : 2 * core::kShortBytesMax))
        return LuaSandbox::of(lua).stop("it runs too long");
    runCall(lua, run);
    if (!run.keyContext->fault.isEmpty())
        return LuaSandbox::of(lua).stop("");
    QByteArrayView wire = run.callReply;
    pushReply(lua, wire);
    return 1;
}

int redisCall(lua_State *lua)
{
    redisPcall(lua);
    ScriptRun &run = ScriptRun::of(lua);
    if (!run.callReply.startsWith('-'))
        return 1;
    run.callError = run.callReply.sliced(1).chopped(2);
    pushString(lua, run.callError);
    return lua_error(lua);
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

int redisErrorReply(lua_State *lua)
{
    if (!hasOneString(lua))
        return redisStatusReply(lua);
    const QByteArrayView text = stringAt(lua, 1);
    lua_pushstring(lua, text.contains(' ') ? "" : "ERR ");
    pushString(lua, text.startsWith('-') ? text.sliced(1) : text);
    lua_concat(lua, 2);
    return pushMarked(lua, "err", stringAt(lua, -1));
}

int redisSha1hex(lua_State *lua)
{
    luaL_checkstring(lua, 1);
    ScriptRun &run = ScriptRun::of(lua);
    run.callReply = shaOf(stringAt(lua, 1));
    pushString(lua, run.callReply);
    return 1;
}

/// Redis 7 keeps this function for old scripts.
int redisReplicateCommands(lua_State *lua)
{
    lua_pushboolean(lua, 1);
    return 1;
}

/// Pushes a field of the table at the top, and returns its type. No metatable takes part.
int pushField(lua_State *lua, const char *name)
{
    lua_pushstring(lua, name);
    return lua_rawget(lua, -2);
}

void writeValue(lua_State *lua, ScriptRun &run, int depth);

void writeTable(lua_State *lua, ScriptRun &run, int depth)
{
    if (pushField(lua, "err") == LUA_TSTRING)
        return run.reply->error(stringAt(lua, -1));
    lua_pop(lua, 1);
    if (pushField(lua, "ok") == LUA_TSTRING)
        return run.reply->status(stringAt(lua, -1));
    lua_pop(lua, 1);
    for (const char *const name : {"double", "big_number", "verbatim_string", "map", "set"}) {
        if (pushField(lua, name) != LUA_TNIL)
            LuaSandbox::of(lua).stop("it returns a type of RESP3, which DynaKV does not support");
        lua_pop(lua, 1);
    }
    lua_Integer size = 0;
    for (; lua_rawgeti(lua, -1, size + 1) != LUA_TNIL; ++size)
        lua_pop(lua, 1);
    lua_pop(lua, 1);
    run.reply->array(size);
    for (lua_Integer i = 1; i <= size; ++i) {
        lua_rawgeti(lua, -1, i);
        writeValue(lua, run, depth + 1);
    }
}

/// Pops a value, and writes it as a reply. One table can be in it many times, so each part is a
/// step.
void writeValue(lua_State *lua, ScriptRun &run, int depth)
{
    LuaSandbox::of(lua).step();
    luaL_checkstack(lua, 4, nullptr);
    const int top = lua_gettop(lua);
    Reply &reply = *run.reply;
    if (lua_type(lua, top) == LUA_TSTRING) {
        reply.bulk(stringAt(lua, top));
    } else if (lua_isinteger(lua, top) != 0) {
        reply.integer(lua_tointeger(lua, top));
    } else if (lua_type(lua, top) == LUA_TNUMBER) {
        const double number = lua_tonumber(lua, top);
        reply.integer(std::abs(number) < 0x1p63 ? static_cast<qint64>(number)
                                                : std::numeric_limits<qint64>::min());
    } else if (lua_istable(lua, top) && depth < kReplyDepthMax) {
        writeTable(lua, run, depth);
    } else if (lua_isboolean(lua, top) && lua_toboolean(lua, top) != 0) {
        reply.integer(1);
    } else {
        reply.null();
    }
    if (depth == kReplyDepthMax || reply.bytes() > 2 * run.keyContext->budget.blockBytesMax)
        LuaSandbox::of(lua).stop("its reply is too large");
    lua_settop(lua, top - 1);
}

void setGlobalArray(lua_State *lua, const char *name, std::span<const QByteArray> items)
{
    lua_newtable(lua);
    for (lua_Integer i = 0; const QByteArray &item : items) {
        pushString(lua, item);
        lua_rawseti(lua, -2, ++i);
    }
    lua_setglobal(lua, name);
}

int missingGlobal(lua_State *lua)
{
    return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'",
                      luaL_tolstring(lua, 2, nullptr));
}

int newGlobal(lua_State *lua)
{
    return luaL_error(lua, "Attempt to modify a readonly table");
}

void setGlobals(lua_State *lua, const ScriptRun &run)
{
    constexpr luaL_Reg kRedis[] = {{"call", redisCall},
                                   {"pcall", redisPcall},
                                   {"status_reply", redisStatusReply},
                                   {"error_reply", redisErrorReply},
                                   {"sha1hex", redisSha1hex},
                                   {"replicate_commands", redisReplicateCommands},
                                   {}};
    constexpr luaL_Reg kProtection[] = {{"__index", missingGlobal}, {"__newindex", newGlobal}, {}};
    lua_newtable(lua);
    luaL_setfuncs(lua, kRedis, 0);
    lua_pushstring(lua, kRedisVersion);
    lua_setfield(lua, -2, "REDIS_VERSION");
    lua_pushinteger(lua, kRedisVersionNumber);
    lua_setfield(lua, -2, "REDIS_VERSION_NUM");
    lua_setglobal(lua, "redis");
    setGlobalArray(lua, "KEYS", run.keys);
    setGlobalArray(lua, "ARGV", run.arguments);
    lua_pushglobaltable(lua);
    lua_newtable(lua);
    luaL_setfuncs(lua, kProtection, 0);
    lua_setmetatable(lua, -2);
    lua_pop(lua, 1);
}

/// Gives the compiler the next piece of the source. Some sources take it a time that grows with the
/// square of their size, so each piece is a step.
const char *readSource(lua_State *lua, void *, std::size_t *size)
{
    LuaSandbox::of(lua).step();
    QByteArrayView &unread = ScriptRun::of(lua).unread;
    const QByteArrayView piece = unread.first(std::min<qsizetype>(unread.size(), 256));
    unread = unread.sliced(piece.size());
    *size = static_cast<std::size_t>(piece.size());
    return piece.data();
}

int scriptMain(lua_State *lua)
{
    ScriptRun &run = ScriptRun::of(lua);
    if (run.source.size() > kScriptBytesMax)
        return luaL_error(lua, "a script has at most 64 KiB");
    // "t" refuses bytecode, which Lua does not check.
    if (lua_load(lua, readSource, nullptr, "@user_script", "t") != LUA_OK)
        return lua_error(lua);
    run.isCompiled = true;
    if (run.keyContext == nullptr)
        return 0;
    setGlobals(lua, run);
    if (lua_pcall(lua, 0, 1, 0) != LUA_OK) {
        if (lua_istable(lua, -1) && pushField(lua, "err") == LUA_TSTRING)
            run.callError = stringAt(lua, -1).toByteArray();
        return lua_error(lua);
    }
    writeValue(lua, run, 0);
    return 0;
}

QByteArray errorOf(const LuaSandbox &sandbox, const ScriptRun &run)
{
    if (sandbox.fault() != nullptr) {
        return "ERR the script was stopped, because " + QByteArray(sandbox.fault()) +
               "; nothing was changed";
    }
    const QByteArray text = lua_type(sandbox.state(), -1) == LUA_TSTRING
                                ? stringAt(sandbox.state(), -1).toByteArray()
                                : "unknown error";
    if (!run.isCompiled)
        return "ERR Error compiling script (new function): " + text;
    const bool hasCode = !text.isEmpty() && text == run.callError;
    return (hasCode ? text : "ERR " + text) + " script: " + shaOf(run.source);
}

} // namespace

QByteArray shaOf(QByteArrayView source)
{
    return QCryptographicHash::hash(source, QCryptographicHash::Sha1).toHex();
}

QByteArray compileFault(const QByteArray &source)
{
    ScriptRun run{source};
    ScriptBudget budget = ScriptBudget::forShortRun();
    LuaSandbox sandbox(budget, &run);
    return sandbox.run(scriptMain) || sandbox.fault() != nullptr ? QByteArray()
                                                                 : errorOf(sandbox, run);
}

void runScript(const QByteArray &source, std::span<const QByteArray> keys,
               std::span<const QByteArray> arguments, KeyContext &keyContext, Reply &reply)
{
    ScriptRun run{source, keys, arguments, &keyContext};
    Reply result(run.result, reply.isResp3());
    run.reply = &result;
    LuaSandbox sandbox(keyContext.budget, &run);
    if (sandbox.run(scriptMain))
        reply.encoded(run.result);
    else if (sandbox.fault() == nullptr)
        reply.error(errorOf(sandbox, run));
    else if (keyContext.fault.isEmpty())
        keyContext.reachLimit(errorOf(sandbox, run));
}

} // namespace dynakv::redis
