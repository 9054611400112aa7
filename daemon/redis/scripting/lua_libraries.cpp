// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/scripting/lua_libraries.h"

#include "daemon/redis/programs/key_context.h"
#include "daemon/redis/scripting/script_run.h"

#include <cmath>
#include <new>
#include <optional>

namespace dynakv::redis {
namespace {

/// Replaces the function \a name of the table at the top. \a with can use callOriginal().
void guard(lua_State *lua, const char *name, lua_CFunction with)
{
    lua_getfield(lua, -1, name);
    setClosures(lua, {{name, with}});
}

int callOriginal(lua_State *lua)
{
    return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

void removeFields(lua_State *lua, std::initializer_list<const char *> names)
{
    for (const char *const name : names) {
        lua_pushnil(lua);
        lua_setfield(lua, -2, name);
    }
}

/// A table with holes can have a huge length.
int tableLength(lua_State *lua)
{
    luaL_checktype(lua, 1, LUA_TTABLE);
    return static_cast<int>(lua_objlen(lua, 1));
}

/// Lua's own function lets the number of results overflow (CVE-2025-46817).
int luaUnpack(lua_State *lua)
{
    const int length = tableLength(lua);
    const qint64 first = luaL_optint(lua, 2, 1);
    const qint64 last = luaL_optint(lua, 3, length);
    const qint64 count = std::max<qint64>(last - first + 1, 0);
    if (count > LUAI_MAXCSTACK || lua_checkstack(lua, static_cast<int>(count)) == 0)
        return luaL_error(lua, "too many results to unpack");
    for (qint64 i = first; i <= last; ++i)
        lua_rawgeti(lua, 1, static_cast<int>(i));
    return static_cast<int>(count);
}

/// Returns the results of `load` and `loadstring`.
int loaded(lua_State *lua, QByteArrayView code, const char *name)
{
    if (LuaSandbox::compile(lua, code, name))
        return 1;
    lua_pushnil(lua);
    lua_insert(lua, -2);
    return 2;
}

int luaLoadstring(lua_State *lua)
{
    const QByteArrayView code = stringArgument(lua, 1);
    return loaded(lua, code, luaL_optstring(lua, 2, code.data()));
}

/// Collects the code first, so that no script runs while the parser does.
int luaLoad(lua_State *lua)
{
    const char *const name = luaL_optstring(lua, 2, "=(load)");
    luaL_checktype(lua, 1, LUA_TFUNCTION);
    for (LuaText code(lua);; lua_pop(lua, 1)) {
        lua_pushvalue(lua, 1);
        lua_call(lua, 0, 1);
        if (!lua_isnil(lua, -1) && lua_isstring(lua, -1) == 0)
            return luaL_error(lua, "reader function must return a string");
        if (stringAt(lua, -1).isEmpty())
            return loaded(lua, code.view(), name);
        code.append(stringAt(lua, -1));
    }
}

/// Only LuaSandbox starts the collector, which can free what the parser still uses
/// (CVE-2025-49844).
int luaCollectgarbage(lua_State *lua)
{
    constexpr const char *kOptions[] = {"count",   "step",     "collect",    "stop",
                                        "restart", "setpause", "setstepmul", nullptr};
    const int option = luaL_checkoption(lua, 1, "collect", kOptions);
    if (option == 0)
        return callOriginal(lua);
    if (option == 1)
        lua_pushboolean(lua, 1);
    else
        lua_pushinteger(lua, 0);
    return 1;
}

/// As in Redis, the error `{err = TEXT}` becomes its text.
int luaPcall(lua_State *lua)
{
    const int results = callOriginal(lua);
    if (lua_toboolean(lua, 1) == 0 && lua_istable(lua, 2)) {
        lua_getfield(lua, 2, "err");
        lua_remove(lua, lua_isstring(lua, 3) != 0 ? 2 : 3);
    }
    return results;
}

/// Repeating an empty string needs no memory, but time.
int luaRep(lua_State *lua)
{
    LuaSandbox &sandbox = LuaSandbox::of(lua);
    const qint64 count = std::max<qint64>(luaL_checkinteger(lua, 2), luaL_checkint(lua, 2));
    if (count > sandbox.budget().blockBytesMax)
        sandbox.stop(LuaSandbox::kTooMuchMemory);
    return callOriginal(lua);
}

/// Limits the items that `insert` or `remove` moves to the size of the largest table without holes.
int moveItems(lua_State *lua, bool hasPosition)
{
    constexpr qsizetype kItemBytes = 16;
    LuaSandbox &sandbox = LuaSandbox::of(lua);
    const qint64 length = tableLength(lua);
    if (hasPosition && length - luaL_checkint(lua, 2) > sandbox.budget().blockBytesMax / kItemBytes)
        sandbox.stop("a table is too long");
    return callOriginal(lua);
}

int luaInsert(lua_State *lua)
{
    return moveItems(lua, lua_gettop(lua) == 3);
}

int luaRemove(lua_State *lua)
{
    return moveItems(lua, lua_isnumber(lua, 2) != 0 && luaL_checkint(lua, 2) > 0);
}

/// With a function for the order, each comparison is a step.
int luaSort(lua_State *lua)
{
    luaL_checktype(lua, 1, LUA_TTABLE);
    if (lua_isnoneornil(lua, 2)) {
        lua_settop(lua, 1);
        lua_pushcfunction(lua, [](lua_State *same) {
            lua_pushboolean(same, lua_lessthan(same, 1, 2));
            return 1;
        });
    }
    return callOriginal(lua);
}

/// The state of POSIX's lrand48(), which Redis uses. A run that sets no seed gets a random one.
using RandomState = std::optional<quint64>;

RandomState &randomStateOf(lua_State *lua)
{
    return *static_cast<RandomState *>(lua_touserdata(lua, lua_upvalueindex(1)));
}

int luaRandomseed(lua_State *lua)
{
    randomStateOf(lua) = quint64{static_cast<quint32>(luaL_checkint(lua, 1))} << 16U | 0x330EU;
    return 0;
}

int luaRandom(lua_State *lua)
{
    constexpr quint64 kMax = 0x7FFF'FFFF;
    RandomState &state = randomStateOf(lua);
    state =
        (state ? *state : ScriptRun::of(lua).keyContext->random().generate64()) * 0x5'DEEC'E66DU +
        11;
    const double share = static_cast<double>((*state >> 17U & kMax) % kMax) / kMax;
    const int count = lua_gettop(lua);
    if (count > 2)
        return luaL_error(lua, "wrong number of arguments");
    if (count == 0) {
        lua_pushnumber(lua, share);
        return 1;
    }
    const double least = count == 2 ? luaL_checkint(lua, 1) : 1;
    const double most = luaL_checkint(lua, count);
    luaL_argcheck(lua, least <= most, count, "interval is empty");
    lua_pushnumber(lua, least + std::floor(share * (most - least + 1)));
    return 1;
}

/// Names a table, a function or a coroutine by a number, because its address would help an attack.
int luaTostring(lua_State *lua)
{
    luaL_checkany(lua, 1);
    if (lua_topointer(lua, 1) == nullptr || luaL_getmetafield(lua, 1, "__tostring") != 0)
        return callOriginal(lua);
    const int numbers = lua_upvalueindex(2); // The last number is at index 1.
    lua_pushvalue(lua, 1);
    lua_rawget(lua, numbers);
    if (lua_isnil(lua, -1)) {
        lua_rawgeti(lua, numbers, 1);
        lua_pushinteger(lua, lua_tointeger(lua, -1) + 1);
        lua_pushvalue(lua, -1);
        lua_rawseti(lua, numbers, 1);
        lua_pushvalue(lua, 1);
        lua_pushvalue(lua, -2);
        lua_rawset(lua, numbers);
    }
    lua_pushfstring(lua, "%s: 0x%d", luaL_typename(lua, 1),
                    static_cast<int>(lua_tointeger(lua, -1)));
    return 1;
}

int luaClock(lua_State *lua)
{
    lua_pushnumber(lua, static_cast<double>(LuaSandbox::of(lua).usedUs()) / 1e6);
    return 1;
}

int missingGlobal(lua_State *lua)
{
    return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'",
                      stringArgument(lua, 2).data());
}

int newGlobal(lua_State *lua)
{
    return luaL_error(lua, "Attempt to modify a readonly table");
}

/// Leaves the table of one of Lua's own libraries at the top.
void openStandard(lua_State *lua, lua_CFunction open)
{
    lua_pushcfunction(lua, open);
    lua_call(lua, 0, 1);
}

void openOwn(lua_State *lua, const char *name, void addFunctions(lua_State *))
{
    lua_newtable(lua);
    addFunctions(lua);
    lua_setglobal(lua, name);
}

} // namespace

void openLibraries(lua_State *lua)
{
    openStandard(lua, luaopen_base);
    removeFields(lua, {"dofile", "getfenv", "loadfile", "newproxy", "print", "setfenv"});
    setFunctions(lua, {{"load", luaLoad}, {"loadstring", luaLoadstring}, {"unpack", luaUnpack}});
    guard(lua, "collectgarbage", luaCollectgarbage);
    guard(lua, "pcall", luaPcall);
    lua_getfield(lua, -1, "tostring");
    lua_newtable(lua);
    lua_pushcclosure(lua, luaTostring, 2);
    lua_setfield(lua, -2, "tostring");

    openStandard(lua, luaopen_string);
    removeFields(lua, {"dump"});
    guard(lua, "rep", luaRep);
    addPatternFunctions(lua);

    openStandard(lua, luaopen_table);
    guard(lua, "insert", luaInsert);
    guard(lua, "remove", luaRemove);
    guard(lua, "sort", luaSort);

    openStandard(lua, luaopen_math);
    new (lua_newuserdata(lua, sizeof(RandomState))) RandomState();
    setClosures(lua, {{"random", luaRandom}, {"randomseed", luaRandomseed}});

    openOwn(lua, "bit", addBitFunctions);
    openOwn(lua, "cjson", addJsonFunctions);
    openOwn(lua, "cmsgpack", addMessagePackFunctions);
    openOwn(lua, "os", [](lua_State *same) { setFunctions(same, {{"clock", luaClock}}); });
    openOwn(lua, "redis", addRedisFunctions);
    openOwn(lua, "struct", addStructFunctions);

    lua_newtable(lua);
    setFunctions(lua, {{"__index", missingGlobal}, {"__newindex", newGlobal}});
    lua_setmetatable(lua, LUA_GLOBALSINDEX);
    lua_settop(lua, 0);
}

} // namespace dynakv::redis
