// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/scripting/lua_libraries.h"

#include <bit>
#include <limits>

/// The library `struct`, with the sizes and the byte order of Redis on x86-64.
namespace dynakv::redis {
namespace {

/// Reads the format in the first argument.
class StructFormat
{
public:
    explicit StructFormat(lua_State *lua)
        : m_lua(lua)
        , m_rest(luaL_checkstring(lua, 1))
    {
    }

    /// Moves on to the next field, which begins at \a at or behind it. Returns false at the end.
    bool next(qsizetype at)
    {
        constexpr qsizetype kIntegerBytesMax = 32;
        while (*m_rest != '\0' && QByteArrayView(" <>!").contains(*m_rest))
            readSetting();
        if (*m_rest == '\0')
            return false;
        LuaSandbox::of(m_lua).step();
        code = *m_rest++;
        const qsizetype index = QByteArrayView("bBxhHflLTds").indexOf(code);
        if (index < 0 && code != 'c' && code != 'i' && code != 'I')
            luaL_argerror(m_lua, 1, lua_pushfstring(m_lua, "invalid format option '%c'", code));
        size = index >= 0 ? "11122488880"[index] - '0' : number(code == 'c' ? 1 : 4);
        if (code != 'c' && size > kIntegerBytesMax)
            luaL_error(m_lua, "integral size %d is larger than limit of 32",
                       static_cast<int>(size));
        const qsizetype unit = code == 'c' || size == 0 ? 1 : std::min(size, m_alignment);
        padding = (unit - (at & (unit - 1))) & (unit - 1);
        return true;
    }
    /// Returns the place of the byte \a index of a number, counted from its lowest one.
    [[nodiscard]] qsizetype rankOf(qsizetype index) const
    {
        return m_isBigEndian ? size - 1 - index : index;
    }

    char code = 0;
    qsizetype size = 0;
    qsizetype padding = 0;

private:
    void readSetting()
    {
        const char setting = *m_rest++;
        m_isBigEndian = setting == '>' || (m_isBigEndian && setting != '<');
        m_alignment = setting == '!' ? number(8) : m_alignment;
        if (!std::has_single_bit(static_cast<quint64>(m_alignment)))
            luaL_error(m_lua, "alignment %d is not a power of 2", static_cast<int>(m_alignment));
    }
    qsizetype number(qsizetype otherwise)
    {
        const char *const start = m_rest;
        qsizetype found = 0;
        for (; *m_rest >= '0' && *m_rest <= '9'; ++m_rest) {
            found = (10 * found) + (*m_rest - '0');
            if (found > std::numeric_limits<int>::max())
                luaL_error(m_lua, "integral size overflow");
        }
        return m_rest == start ? otherwise : found;
    }

    lua_State *m_lua;
    const char *m_rest;
    bool m_isBigEndian = false;
    qsizetype m_alignment = 1;
};

quint64 packedBitsOf(char code, double number)
{
    if (code == 'd')
        return std::bit_cast<quint64>(number);
    if (code == 'f')
        return std::bit_cast<quint32>(static_cast<float>(number));
    if (number >= 0 && number < 0x1p64)
        return static_cast<quint64>(number);
    return number < 0 && number >= -0x1p63 ? static_cast<quint64>(static_cast<qint64>(number)) : 0;
}

double unpackedNumberOf(const StructFormat &format, QByteArrayView bytes)
{
    quint64 bits = 0;
    for (qsizetype i = format.size - 1; i >= 0; --i)
        bits = bits << 8 | static_cast<quint8>(bytes[format.rankOf(i)]);
    if (format.code == 'd')
        return std::bit_cast<double>(bits);
    if (format.code == 'f')
        return double{std::bit_cast<float>(static_cast<quint32>(bits))};
    if (format.code < 'a' || format.size == 0)
        return static_cast<double>(bits);
    const qsizetype spare = std::max<qsizetype>(64 - (8 * format.size), 0);
    return static_cast<double>(static_cast<qint64>(bits << spare) >> spare);
}

int packStruct(lua_State *lua)
{
    StructFormat format(lua);
    LuaText packed(lua);
    for (int argument = 2; format.next(packed.view().size());) {
        for (qsizetype i = 0; i < format.padding + (format.code == 'x' ? 1 : 0); ++i)
            packed.append('\0');
        if (format.code == 'c' || format.code == 's') {
            const QByteArrayView text = stringArgument(lua, argument++);
            luaL_argcheck(lua, text.size() >= format.size, argument, "string too short");
            packed.append(format.size > 0 ? text.first(format.size) : text);
            if (format.code == 's')
                packed.append('\0');
        } else if (format.code != 'x') {
            const quint64 bits = packedBitsOf(format.code, luaL_checknumber(lua, argument++));
            for (qsizetype i = 0; i < format.size; ++i)
                packed.append(
                    static_cast<char>(format.rankOf(i) < 8 ? bits >> (8 * format.rankOf(i)) : 0));
        }
    }
    pushString(lua, packed.view());
    packed.free();
    return 1;
}

/// Returns the size of a string field at the start of \a rest. `c0` takes it from the last result.
qsizetype stringSizeOf(lua_State *lua, const StructFormat &format, QByteArrayView rest)
{
    if (format.code == 's' && !rest.contains('\0'))
        luaL_error(lua, "unfinished string in data");
    if (format.code == 's' || format.size > 0)
        return format.code == 's' ? rest.indexOf('\0') : format.size;
    if (lua_gettop(lua) == 2 || lua_isnumber(lua, -1) == 0)
        luaL_error(lua, "format 'c0' needs a previous size");
    const double size = lua_tonumber(lua, -1);
    luaL_argcheck(lua, size >= 0 && size <= static_cast<double>(rest.size()), 2,
                  "data string too short");
    lua_pop(lua, 1);
    return static_cast<qsizetype>(size);
}

int unpackStruct(lua_State *lua)
{
    StructFormat format(lua);
    const QByteArrayView data = stringArgument(lua, 2);
    const lua_Integer start = luaL_optinteger(lua, 3, 1);
    luaL_argcheck(lua, start > 0, 3, "offset must be 1 or greater");
    lua_settop(lua, 2);
    qsizetype at = start - 1;
    while (format.next(at)) {
        luaL_argcheck(lua, at <= data.size() - format.padding - format.size, 2,
                      "data string too short");
        luaL_checkstack(lua, 2, "too many results");
        const QByteArrayView rest = data.sliced(at + format.padding);
        const bool isString = format.code == 'c' || format.code == 's';
        const qsizetype size = isString ? stringSizeOf(lua, format, rest) : format.size;
        if (isString)
            pushString(lua, rest.first(size));
        else if (format.code != 'x')
            lua_pushnumber(lua, unpackedNumberOf(format, rest));
        at += format.padding + size + (format.code == 's' ? 1 : 0);
    }
    lua_pushnumber(lua, static_cast<double>(at) + 1);
    return lua_gettop(lua) - 2;
}

int sizeOfStruct(lua_State *lua)
{
    StructFormat format(lua);
    qsizetype size = 0;
    for (; format.next(size); size += format.padding + format.size) {
        luaL_argcheck(lua, format.code != 's', 1, "option 's' has no fixed size");
        luaL_argcheck(lua, format.code != 'c' || format.size > 0, 1,
                      "option 'c0' has no fixed size");
    }
    lua_pushnumber(lua, static_cast<double>(size));
    return 1;
}

} // namespace

void addStructFunctions(lua_State *lua)
{
    setFunctions(lua, {{"pack", packStruct}, {"unpack", unpackStruct}, {"size", sizeOfStruct}});
}

} // namespace dynakv::redis
