// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/scripting/lua_json.h"

#include <array>
#include <cmath>
#include <cstdio>

namespace dynakv::redis {
namespace {

/// Writes Lua's values as JSON. Scripts store and compare that text, so it has CJSON's escapes.
class CjsonEncoder
{
public:
    explicit CjsonEncoder(lua_State *lua)
        : m_lua(lua)
        , m_settings(CjsonSettings::of(lua))
        , m_json(lua)
    {
    }

    /// Pops a value that is inside \a depth tables, and writes it.
    void writeValue(int depth)
    {
        LuaSandbox::of(m_lua).step();
        const int type = lua_type(m_lua, -1);
        if (type == LUA_TSTRING)
            writeString(stringAt(m_lua, -1));
        else if (type == LUA_TNUMBER)
            writeNumber(lua_tonumber(m_lua, -1));
        else if (type == LUA_TBOOLEAN)
            m_json.append(lua_toboolean(m_lua, -1) != 0 ? "true" : "false");
        else if (type == LUA_TNIL || type == LUA_TLIGHTUSERDATA)
            m_json.append("null");
        else if (type == LUA_TTABLE)
            writeTable(depth + 1);
        else
            refuse(type, "type not supported");
        lua_pop(m_lua, 1);
    }

    [[nodiscard]] LuaText &json() { return m_json; }

private:
    void refuse(int type, const char *why) const
    {
        luaL_error(m_lua, "Cannot serialise %s: %s", lua_typename(m_lua, type), why);
    }

    void writeString(QByteArrayView text)
    {
        m_json.append('"');
        while (!text.isEmpty()) {
            const char *const special = std::ranges::find_if(text, [](uchar byte) {
                return byte < ' ' || byte == '"' || byte == '\\' || byte == '/' || byte == 0x7F;
            });
            m_json.append({text.begin(), special});
            if (special == text.end())
                break;
            writeEscape(*special);
            text = {special + 1, text.end()};
        }
        m_json.append('"');
    }

    void writeEscape(char byte)
    {
        constexpr QByteArrayView kHexDigits = "0123456789abcdef";
        LuaSandbox::of(m_lua).step();
        m_json.append('\\');
        if (const qsizetype at = CjsonSettings::kEscaped.indexOf(byte); at >= 0)
            return m_json.append(CjsonSettings::kEscapeLetters[at]);
        m_json.append("u00");
        m_json.append(kHexDigits[byte / 16]);
        m_json.append(kHexDigits[byte % 16]);
    }

    void writeNumber(double number)
    {
        if (!std::isfinite(number) && m_settings.encodesInvalidNumbers == CjsonSettings::Off)
            refuse(LUA_TNUMBER, "must not be NaN or Inf");
        if (!std::isfinite(number) && m_settings.encodesInvalidNumbers == CjsonSettings::Null)
            return m_json.append("null");
        if (std::isnan(number))
            return m_json.append("nan");
        std::array<char, 32> text{};
        m_json.append({text.data(),
                       std::snprintf(text.data(), text.size(), "%.*g", m_settings.digits, number)});
    }

    /// Returns the greatest index of the table at the top, or 0 if it is written as an object.
    [[nodiscard]] int arrayLength() const
    {
        double length = 0;
        double items = 0;
        for (lua_pushnil(m_lua); lua_next(m_lua, -2) != 0; lua_pop(m_lua, 1), ++items) {
            const double key = lua_type(m_lua, -2) == LUA_TNUMBER ? lua_tonumber(m_lua, -2) : 0;
            if (key < 1 || key != std::floor(key)) {
                lua_pop(m_lua, 2);
                return 0;
            }
            length = std::max(length, key);
        }
        const bool isSparse = length > m_settings.sparseLength && m_settings.sparseRatio > 0 &&
                              length > items * m_settings.sparseRatio;
        if (isSparse && m_settings.writesSparseAsObject == CjsonSettings::Off)
            refuse(LUA_TTABLE, "excessively sparse array");
        return isSparse ? 0 : static_cast<int>(std::min(length, 1e9));
    }

    void writeTable(int depth)
    {
        if (depth > std::min(m_settings.encodeDepthMax, CjsonSettings::kDepthMax) ||
            lua_checkstack(m_lua, 3) == 0)
            luaL_error(m_lua, "Cannot serialise, excessive nesting (%d)", depth);
        const bool isMarked = luaL_getmetafield(m_lua, -1, CjsonSettings::kArrayMark) != 0;
        lua_pop(m_lua, isMarked ? 1 : 0);
        const int length = isMarked ? static_cast<int>(lua_objlen(m_lua, -1)) : arrayLength();
        if (length == 0 && !isMarked)
            return writeObject(depth);
        if (length == 0)
            m_json.append('[');
        for (int i = 1; i <= length; ++i) {
            m_json.append(i == 1 ? '[' : ',');
            lua_rawgeti(m_lua, -1, i);
            writeValue(depth);
        }
        m_json.append(']');
    }

    void writeObject(int depth)
    {
        m_json.append('{');
        lua_pushnil(m_lua);
        for (bool isFirst = true; lua_next(m_lua, -2) != 0; isFirst = false) {
            m_json.append(isFirst ? "" : ",");
            if (const int type = lua_type(m_lua, -2); type == LUA_TSTRING) {
                writeString(stringAt(m_lua, -2));
            } else if (type == LUA_TNUMBER) {
                m_json.append('"');
                writeNumber(lua_tonumber(m_lua, -2));
                m_json.append('"');
            } else {
                refuse(type, "table key must be a number or string");
            }
            m_json.append(':');
            writeValue(depth);
        }
        m_json.append('}');
    }

    lua_State *m_lua;
    const CjsonSettings &m_settings;
    LuaText m_json;
};

} // namespace

int cjsonEncode(lua_State *lua)
{
    luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
    CjsonEncoder encoder(lua);
    encoder.writeValue(0);
    pushString(lua, encoder.json().view());
    encoder.json().free();
    return 1;
}

} // namespace dynakv::redis
