// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/scripting/lua_sandbox.h"

#include <lua.hpp>

#include <algorithm>
#include <initializer_list>
#include <utility>

/// Short forms of Lua's C interface.
namespace dynakv::redis {

/// Returns the string or the number at \a index as a text. Empty for other types.
inline QByteArrayView stringAt(lua_State *lua, int index)
{
    std::size_t size = 0;
    const char *const bytes = lua_tolstring(lua, index, &size);
    return {bytes, static_cast<qsizetype>(size)};
}

/// Raises an error if the argument at \a index is no string and no number.
inline QByteArrayView stringArgument(lua_State *lua, int index)
{
    luaL_checkstring(lua, index);
    return stringAt(lua, index);
}

/// Is a step, because Lua compares the string with all others of the same weak hash.
inline void pushString(lua_State *lua, QByteArrayView bytes)
{
    LuaSandbox::of(lua).step();
    lua_pushlstring(lua, bytes.isEmpty() ? "" : bytes.data(),
                    static_cast<std::size_t>(bytes.size()));
}

/// Pushes a field of the table at the top, and returns its type. No metatable takes part.
inline int pushField(lua_State *lua, const char *name)
{
    lua_pushstring(lua, name);
    lua_rawget(lua, -2);
    return lua_type(lua, -1);
}

/// Pops a value, and adds \a functions to the table below it. The value is their only upvalue.
inline void setClosures(lua_State *lua, std::initializer_list<luaL_Reg> functions)
{
    for (const luaL_Reg &function : functions) {
        lua_pushvalue(lua, -1);
        lua_pushcclosure(lua, function.func, 1);
        lua_setfield(lua, -3, function.name);
    }
    lua_pop(lua, 1);
}

/// Adds \a functions to the table at the top.
inline void setFunctions(lua_State *lua, std::initializer_list<luaL_Reg> functions)
{
    for (const luaL_Reg &function : functions) {
        lua_pushcfunction(lua, function.func);
        lua_setfield(lua, -2, function.name);
    }
}

/// A text that grows in the memory of the sandbox. Unlike luaL_Buffer, it leaves Lua's stack alone.
class LuaText
{
public:
    explicit LuaText(lua_State *lua)
        : m_sandbox(LuaSandbox::of(lua))
    {
    }

    void append(char byte) { append({&byte, 1}); }
    void append(QByteArrayView bytes)
    {
        const qsizetype size = m_size + bytes.size();
        if (m_bytes == nullptr || size > m_capacity) {
            m_capacity = std::max(size, std::min(2 * size + 32, m_sandbox.budget().blockBytesMax));
            void *const larger = m_sandbox.allocate(static_cast<std::size_t>(m_capacity));
            char *const old = std::exchange(m_bytes, static_cast<char *>(larger));
            std::copy_n(old, m_size, m_bytes);
            m_sandbox.free(old);
        }
        std::copy(bytes.begin(), bytes.end(), m_bytes + std::exchange(m_size, size));
    }
    void clear() { m_size = 0; }
    /// Ends the text. It has no destructor, because an error would skip that.
    void free() { m_sandbox.free(std::exchange(m_bytes, nullptr)); }
    [[nodiscard]] QByteArrayView view() const { return {m_bytes, m_size}; }

private:
    LuaSandbox &m_sandbox;
    char *m_bytes = nullptr;
    qsizetype m_size = 0;
    qsizetype m_capacity = 0;
};

} // namespace dynakv::redis
