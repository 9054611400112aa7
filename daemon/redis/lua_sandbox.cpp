// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/lua_sandbox.h"

#include "shared/base/monotonic_clock.h"

#include <QRandomGenerator>

#include <lua.hpp>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <initializer_list>
#include <string_view>

namespace dynakv::redis {
namespace {

constexpr int kCallDepthMax = 100; ///< A thread of macOS has only 512 KiB of stack.
constexpr std::size_t kArgumentBytesMax = std::size_t{1} << 20;
constexpr lua_Unsigned kTableItemsMax = 50'000;
constexpr const char *kTooMuchMemory = "it uses too much memory";

/// Returns the bytes of all strings that a function gets, except the longest.
std::size_t argumentBytes(lua_State *lua)
{
    std::size_t all = 0;
    std::size_t longest = 0;
    for (int i = lua_gettop(lua); i > 0; --i) {
        const std::size_t bytes = lua_type(lua, i) == LUA_TSTRING ? lua_rawlen(lua, i) : 0;
        all += bytes;
        longest = std::max(longest, bytes);
    }
    return all - longest;
}

/// Called before each instruction and each function. Nothing interrupts a function of Lua's
/// libraries, so its work has to be limited before it begins.
void onStep(lua_State *lua, lua_Debug *event)
{
    LuaSandbox &sandbox = LuaSandbox::of(lua);
    sandbox.step();
    if (event->event == LUA_HOOKCOUNT)
        return;
    if (lua_Debug deeper{}; lua_getstack(lua, kCallDepthMax, &deeper) != 0)
        sandbox.stop("it recurses more than 100 levels deep");
    if (lua_getinfo(lua, "S", event) != 0 && event->what[0] == 'C' &&
        argumentBytes(lua) > kArgumentBytesMax)
        sandbox.stop("it passes too many long strings to one function");
}

/// Calls the function that the running one has replaced, see guard().
int callOriginal(lua_State *lua)
{
    return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

/// Returns the position of the `]` that ends the set at \a at, or the end of \a pattern.
std::size_t endOfSet(std::string_view pattern, std::size_t at)
{
    at += pattern.substr(at).starts_with("[^") ? 2U : 1U;
    while (at < pattern.size()) {
        at += pattern[at] == '%' ? 2U : 1U;
        if (at < pattern.size() && pattern[at] == ']')
            break;
    }
    return at;
}

/// Limits the worst case of a search for the second argument in the first. Each of k repetitions
/// can end anywhere, so n bytes can be divided in "n + k choose k" ways. A repetition at
/// the end of the pattern is never tried twice.
int search(lua_State *lua, bool isPlain, bool mayBeAnchored, std::size_t replacementBytes)
{
    std::size_t textBytes = 0;
    std::size_t patternBytes = 0;
    luaL_checklstring(lua, 1, &textBytes);
    const char *const pattern = luaL_checklstring(lua, 2, &patternBytes);
    const double stepsMax = LuaSandbox::of(lua).budget().patternStepsMax;
    double ways = 1; // In which the search can reach the current part of the pattern.
    double repetitions = 0;
    const auto addRepetition = [&] {
        repetitions += 1;
        ways *= (static_cast<double>(textBytes) + repetitions) / repetitions;
    };
    if (isPlain || !mayBeAnchored || pattern[0] != '^')
        addRepetition();
    double steps = ways * static_cast<double>(replacementBytes + (isPlain ? patternBytes : 0));
    const std::size_t last = std::string_view(pattern, patternBytes).find_last_not_of(')');
    for (std::size_t i = 0, previous = 0; !isPlain && i < patternBytes && steps <= stepsMax; ++i) {
        const std::size_t begin = i;
        if (pattern[i] == '%') {
            const char letter = pattern[++i]; // A Lua string ends with a zero.
            if (letter == 'b' || (letter >= '1' && letter <= '9'))
                addRepetition();
            if (letter == 'b')
                i += 2;
        } else if (pattern[i] == '[') {
            i = endOfSet({pattern, patternBytes}, i);
        } else if (pattern[i] == '*' || pattern[i] == '+' || pattern[i] == '-') {
            if (i != last)
                addRepetition();
            steps +=
                std::max(ways, static_cast<double>(textBytes)) * static_cast<double>(i - previous);
        } else if (pattern[i] == '?') {
            ways *= 2;
        }
        steps += ways * static_cast<double>(i - begin + 1);
        previous = begin;
    }
    if (steps > stepsMax)
        return LuaSandbox::of(lua).stop("a pattern could take too long for its text");
    return callOriginal(lua);
}

int guardedFind(lua_State *lua)
{
    return search(lua, lua_toboolean(lua, 4) != 0, true, 0);
}

int guardedMatch(lua_State *lua)
{
    return search(lua, false, true, 0);
}

int guardedGmatch(lua_State *lua)
{
    return search(lua, false, false, 0);
}

int guardedGsub(lua_State *lua)
{
    // A table can give a number for each match, and formatting one is as slow as so many steps.
    constexpr std::size_t kNumberSteps = 32;
    return search(lua, false, true,
                  lua_type(lua, 3) == LUA_TSTRING ? lua_rawlen(lua, 3)
                  : lua_istable(lua, 3)           ? kNumberSteps
                                                  : 0);
}

/// Repeating an empty string needs no memory, but time.
int guardedRep(lua_State *lua)
{
    if (luaL_checkinteger(lua, 2) > LuaSandbox::of(lua).budget().blockBytesMax)
        return LuaSandbox::of(lua).stop(kTooMuchMemory);
    return callOriginal(lua);
}

/// A table with holes can have a huge length.
int guardedTable(lua_State *lua)
{
    luaL_checktype(lua, 1, LUA_TTABLE);
    if (lua_rawlen(lua, 1) > kTableItemsMax)
        return LuaSandbox::of(lua).stop("a table is too long");
    return callOriginal(lua);
}

/// With a function for the order, each comparison is a step.
int guardedSort(lua_State *lua)
{
    if (lua_isnoneornil(lua, 2)) {
        lua_settop(lua, 1);
        lua_pushcfunction(lua, [](lua_State *same) {
            lua_pushboolean(same, lua_compare(same, 1, 2, LUA_OPLT));
            return 1;
        });
    }
    return guardedTable(lua);
}

/// Writes 5.0 as "5", like the Lua 5.1 of Redis.
int oldTostring(lua_State *lua)
{
    if (lua_type(lua, 1) != LUA_TNUMBER || lua_isinteger(lua, 1) != 0)
        return callOriginal(lua);
    std::array<char, 32> text{};
    std::snprintf(text.data(), text.size(), "%.14g", lua_tonumber(lua, 1));
    lua_pushstring(lua, text.data());
    return 1;
}

int oldPow(lua_State *lua)
{
    lua_pushnumber(lua, std::pow(luaL_checknumber(lua, 1), luaL_checknumber(lua, 2)));
    return 1;
}

int oldGetn(lua_State *lua)
{
    lua_pushinteger(lua, luaL_len(lua, 1));
    return 1;
}

/// Returns the greatest positive number among the keys of a table, or 0.
int oldMaxn(lua_State *lua)
{
    luaL_checktype(lua, 1, LUA_TTABLE);
    lua_settop(lua, 1);
    lua_pushinteger(lua, 0);
    for (lua_pushnil(lua); lua_next(lua, 1) != 0;) {
        lua_pop(lua, 1);
        if (lua_type(lua, -1) == LUA_TNUMBER && lua_compare(lua, 2, -1, LUA_OPLT) != 0)
            lua_copy(lua, -1, 2);
    }
    LuaSandbox::of(lua).step();
    return 1;
}

/// Loads a library, and leaves it on the stack. Only the functions in \a names stay in it.
void openOnly(lua_State *lua, const char *library, lua_CFunction open,
              std::initializer_list<std::string_view> names)
{
    luaL_requiref(lua, library, open, 1);
    for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1)) {
        if (lua_isfunction(lua, -1) && std::ranges::count(names, lua_tostring(lua, -2)) == 0) {
            lua_pushvalue(lua, -2);
            lua_pushnil(lua);
            lua_rawset(lua, -5);
        }
    }
}

/// Replaces the function \a name of the library on the stack. \a with can use callOriginal().
void guard(lua_State *lua, const char *name, lua_CFunction with)
{
    lua_getfield(lua, -1, name);
    lua_pushcclosure(lua, with, 1);
    lua_setfield(lua, -2, name);
}

/// Leaves out what runs without steps: finalizers (setmetatable) and error handlers (xpcall).
int openLibraries(lua_State *lua)
{
    openOnly(lua, LUA_GNAME, luaopen_base,
             {"assert", "error", "ipairs", "next", "pairs", "pcall", "rawequal", "rawget", "rawset",
              "select", "tonumber", "tostring", "type"});
    guard(lua, "tostring", oldTostring);
    openOnly(lua, LUA_STRLIBNAME, luaopen_string,
             {"byte", "char", "find", "format", "gmatch", "gsub", "len", "lower", "match", "rep",
              "reverse", "sub", "upper"});
    guard(lua, "find", guardedFind);
    guard(lua, "match", guardedMatch);
    guard(lua, "gmatch", guardedGmatch);
    guard(lua, "gsub", guardedGsub);
    guard(lua, "rep", guardedRep);
    openOnly(lua, LUA_TABLIBNAME, luaopen_table, {"concat", "insert", "remove", "sort", "unpack"});
    guard(lua, "insert", guardedTable);
    guard(lua, "remove", guardedTable);
    guard(lua, "sort", guardedSort);
    guard(lua, "getn", oldGetn);
    guard(lua, "maxn", oldMaxn);
    lua_getfield(lua, -1, "unpack");
    lua_setglobal(lua, "unpack");
    luaL_requiref(lua, LUA_MATHLIBNAME, luaopen_math, 1);
    guard(lua, "pow", oldPow);
    // Lua's own seed is the same for all scripts of one second.
    lua_getfield(lua, -1, "randomseed");
    lua_pushinteger(lua, static_cast<lua_Integer>(QRandomGenerator::global()->generate64()));
    lua_call(lua, 1, 0);
    return 0;
}

} // namespace

LuaSandbox::LuaSandbox(ScriptBudget &budget, void *owner)
    : m_budget(budget)
    , m_owner(owner)
    , m_lastStepUs(base::monotonicUs())
    , m_lua(lua_newstate(allocate, this))
{
}

LuaSandbox::~LuaSandbox()
{
    if (m_lua != nullptr)
        lua_close(m_lua);
}

LuaSandbox &LuaSandbox::of(lua_State *lua)
{
    void *self = nullptr;
    lua_getallocf(lua, &self);
    return *static_cast<LuaSandbox *>(self);
}

bool LuaSandbox::run(Function *main)
{
    if (m_lua == nullptr)
        return false;
    lua_gc(m_lua, LUA_GCSTOP);
    lua_pushcfunction(m_lua, openLibraries);
    if (lua_pcall(m_lua, 0, 0, 0) != LUA_OK)
        return false;
    lua_sethook(m_lua, onStep, LUA_MASKCOUNT | LUA_MASKCALL, 1);
    lua_pushcfunction(m_lua, main);
    return lua_pcall(m_lua, 0, 0, 0) == LUA_OK && m_fault == nullptr;
}

void LuaSandbox::step()
{
    const qint64 nowUs = base::monotonicUs();
    const qint64 stepUs = nowUs - std::exchange(m_lastStepUs, nowUs);
    m_budget.timeUsLeft -= std::min(stepUs, m_budget.stepUsMax);
    if (m_fault != nullptr || m_budget.timeUsLeft <= 0)
        stop("it runs too long");
}

int LuaSandbox::stop(const char *why)
{
    if (m_fault == nullptr)
        m_fault = why;
    lua_pushboolean(m_lua, 0);
    return lua_error(m_lua);
}

void *LuaSandbox::allocate(void *self, void *block, std::size_t oldBytes, std::size_t newBytes)
{
    if (newBytes == 0) {
        std::free(block);
        return nullptr;
    }
    LuaSandbox &sandbox = *static_cast<LuaSandbox *>(self);
    ScriptBudget &budget = sandbox.m_budget;
    // For a new block, `oldBytes` is its type. Lua grows its buffers to twice the needed size.
    const bool grows = block == nullptr || newBytes > oldBytes;
    const qsizetype bytesMax = budget.blockBytesMax * (!block && oldBytes == LUA_TSTRING ? 1 : 2);
    void *moved = nullptr;
    if (!grows || newBytes <= static_cast<std::size_t>(std::min(bytesMax, budget.bytesLeft)))
        moved = std::realloc(block, newBytes);
    if (moved == nullptr)
        sandbox.m_fault = kTooMuchMemory;
    else if (grows)
        budget.bytesLeft -= static_cast<qsizetype>(newBytes);
    return moved;
}

} // namespace dynakv::redis
