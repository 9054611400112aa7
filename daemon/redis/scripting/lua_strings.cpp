// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/scripting/lua_libraries.h"
#include "daemon/redis/scripting/lua_pattern.h"

#include <cstring>

/// The functions of the library `string` that search.
namespace dynakv::redis {
namespace {

/// Returns the index at which `find` and `match` begin.
qsizetype searchBegin(lua_State *lua, QByteArrayView text)
{
    const qsizetype position = luaL_optinteger(lua, 3, 1);
    return std::clamp<qsizetype>(position < 0 ? position + text.size() : position - 1, 0,
                                 text.size());
}

int pushRange(lua_State *lua, qsizetype begin, qsizetype end)
{
    lua_pushinteger(lua, begin + 1);
    lua_pushinteger(lua, end);
    return 2;
}

int pushNotFound(lua_State *lua)
{
    lua_pushnil(lua);
    return 1;
}

int findPlain(lua_State *lua, QByteArrayView text, QByteArrayView wanted)
{
    qsizetype at = searchBegin(lua, text);
    while (at >= 0 && !text.sliced(at).startsWith(wanted)) {
        LuaSandbox::of(lua).step();
        at = text.indexOf(wanted.front(), at + 1);
    }
    return at < 0 ? pushNotFound(lua) : pushRange(lua, at, at + wanted.size());
}

template <bool isFind>
int searchString(lua_State *lua)
{
    const QByteArrayView text = stringArgument(lua, 1);
    const QByteArrayView wanted = stringArgument(lua, 2);
    if (isFind &&
        (lua_toboolean(lua, 4) != 0 || std::strpbrk(wanted.data(), "$%(*+-.?[^") == nullptr))
        return findPlain(lua, text, wanted);
    LuaPattern pattern(lua, text, wanted.data());
    const qsizetype first = searchBegin(lua, text);
    const qsizetype last = pattern.takeAnchor() ? first : text.size();
    for (qsizetype at = first; at <= last; ++at) {
        if (const auto end = pattern.matchAt(at)) {
            const int results = isFind ? pushRange(lua, at, *end) : 0;
            return results + (!isFind || pattern.hasCaptures() ? pattern.pushCaptures() : 0);
        }
    }
    return pushNotFound(lua);
}

/// Its upvalues are the text, the pattern, and the index at which the search goes on.
int nextMatch(lua_State *lua)
{
    const QByteArrayView text = stringAt(lua, lua_upvalueindex(1));
    LuaPattern pattern(lua, text, lua_tostring(lua, lua_upvalueindex(2)));
    for (qsizetype at = lua_tointeger(lua, lua_upvalueindex(3)); at <= text.size(); ++at) {
        if (const auto end = pattern.matchAt(at)) {
            lua_pushinteger(lua, std::max(*end, at + 1));
            lua_replace(lua, lua_upvalueindex(3));
            return pattern.pushCaptures();
        }
    }
    return 0;
}

int luaGmatch(lua_State *lua)
{
    stringArgument(lua, 1);
    stringArgument(lua, 2);
    lua_settop(lua, 2);
    lua_pushinteger(lua, 0);
    lua_pushcclosure(lua, nextMatch, 3);
    return 1;
}

/// Appends the third argument of `gsub`, with captures in the place of `%1` to `%9`.
void appendTemplate(lua_State *lua, LuaPattern &pattern, QByteArrayView match, LuaText &result)
{
    QByteArrayView rest = stringAt(lua, 3);
    for (qsizetype at = rest.indexOf('%'); at >= 0; at = rest.indexOf('%')) {
        LuaSandbox::of(lua).step();
        result.append(rest.first(at));
        const char letter = at + 1 < rest.size() ? rest[at + 1] : '\0';
        rest = rest.sliced(std::min(at + 2, rest.size()));
        if (letter >= '1' && letter <= '9') {
            pattern.pushCapture(letter - '1');
            result.append(stringAt(lua, -1));
            lua_pop(lua, 1);
        } else {
            result.append(letter == '0' ? match : QByteArrayView(&letter, 1));
        }
    }
    result.append(rest);
}

void appendReplacement(lua_State *lua, LuaPattern &pattern, QByteArrayView match, LuaText &result)
{
    if (lua_isstring(lua, 3) != 0)
        return appendTemplate(lua, pattern, match, result);
    LuaSandbox::of(lua).step();
    if (lua_istable(lua, 3)) {
        pattern.pushCapture(0);
        lua_gettable(lua, 3);
    } else {
        lua_pushvalue(lua, 3);
        lua_call(lua, pattern.pushCaptures(), 1);
    }
    const bool replaces = lua_toboolean(lua, -1) != 0;
    if (replaces && lua_isstring(lua, -1) == 0)
        luaL_error(lua, "invalid replacement value (a %s)", luaL_typename(lua, -1));
    result.append(replaces ? stringAt(lua, -1) : match);
    lua_pop(lua, 1);
}

int luaGsub(lua_State *lua)
{
    const QByteArrayView text = stringArgument(lua, 1);
    LuaPattern pattern(lua, text, luaL_checkstring(lua, 2));
    const int countMax = luaL_optint(lua, 4, text.size() + 1);
    luaL_argcheck(lua, lua_isstring(lua, 3) != 0 || lua_istable(lua, 3) || lua_isfunction(lua, 3),
                  3, "string/function/table expected");
    const qsizetype last = pattern.takeAnchor() ? 0 : text.size();
    LuaText result(lua);
    qsizetype copied = 0;
    int count = 0;
    for (qsizetype at = 0; at <= last && count < countMax; at = std::max(at + 1, copied)) {
        if (const auto end = pattern.matchAt(at)) {
            result.append(text.first(at).sliced(copied));
            appendReplacement(lua, pattern, text.first(*end).sliced(at), result);
            copied = *end;
            ++count;
        }
    }
    result.append(text.sliced(copied));
    pushString(lua, result.view());
    result.free();
    lua_pushinteger(lua, count);
    return 2;
}

} // namespace

void addPatternFunctions(lua_State *lua)
{
    setFunctions(lua, {{"find", searchString<true>},
                       {"match", searchString<false>},
                       {"gmatch", luaGmatch},
                       {"gsub", luaGsub}});
    lua_getfield(lua, -1, "gmatch");
    lua_setfield(lua, -2, "gfind");
}

} // namespace dynakv::redis
