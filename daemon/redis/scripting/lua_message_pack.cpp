// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/scripting/lua_libraries.h"

#include <bit>
#include <cmath>
#include <limits>

/// The library `cmsgpack`. As in Redis, it knows no binary and no extension types.
namespace dynakv::redis {
namespace {

class MessagePacker
{
public:
    explicit MessagePacker(lua_State *lua)
        : m_lua(lua)
        , m_bytes(lua)
    {
    }

    /// Pops a value that is inside \a depth tables, and writes it.
    void writeValue(int depth)
    {
        constexpr int kNestingMax = 16; // A deeper table becomes nil, so a cycle ends.
        LuaSandbox::of(m_lua).step();
        const int type = lua_type(m_lua, -1);
        if (type == LUA_TSTRING) {
            const QByteArrayView text = stringAt(m_lua, -1);
            writeSize(static_cast<quint64>(text.size()), 0xA0, 0xDA);
            m_bytes.append(text);
        } else if (type == LUA_TNUMBER) {
            writeNumber(lua_tonumber(m_lua, -1));
        } else if (type == LUA_TBOOLEAN) {
            write(lua_toboolean(m_lua, -1) != 0 ? 0xC3 : 0xC2);
        } else if (type == LUA_TTABLE && depth < kNestingMax) {
            writeTable(depth + 1);
        } else {
            write(0xC0);
        }
        lua_pop(m_lua, 1);
    }

    [[nodiscard]] LuaText &bytes() { return m_bytes; }

private:
    void write(quint64 code, quint64 number = 0, int size = 0)
    {
        m_bytes.append(static_cast<char>(code));
        while (size > 0)
            m_bytes.append(static_cast<char>(number >> (8 * --size)));
    }
    /// \a fixed is the code that includes a small size, and \a wide the one with 16 bits for it.
    void writeSize(quint64 size, quint64 fixed, quint64 wide)
    {
        const bool isString = fixed == 0xA0;
        if (size < (isString ? 32U : 16U))
            write(fixed | size);
        else if (isString && size <= 0xFF)
            write(0xD9, size, 1);
        else
            write(size <= 0xFFFF ? wide : wide + 1, size, size <= 0xFFFF ? 2 : 4);
    }
    void writeNumber(double number)
    {
        if (number == std::trunc(number) && number >= -0x1p63 && number < 0x1p63)
            return writeInteger(static_cast<qint64>(number));
        const bool mayFit =
            std::isinf(number) || std::abs(number) <= double{std::numeric_limits<float>::max()};
        if (const float single = mayFit ? static_cast<float>(number) : 0; double{single} == number)
            write(0xCA, std::bit_cast<quint32>(single), 4);
        else
            write(0xCB, std::bit_cast<quint64>(number), 8);
    }
    void writeInteger(qint64 number)
    {
        const auto bits = static_cast<quint64>(number);
        if (number >= -32 && number <= 127)
            return write(bits);
        const int width = number < 0 ? std::bit_width(~bits) + 1 : std::bit_width(bits);
        const unsigned size = std::bit_ceil(static_cast<unsigned>(width + 7) / 8);
        write((number < 0 ? 0xD0U : 0xCCU) + static_cast<unsigned>(std::countr_zero(size)), bits,
              static_cast<int>(size));
    }
    void writeTable(int depth)
    {
        luaL_checkstack(m_lua, 4, "cmsgpack");
        int count = 0;
        double greatest = 0;
        for (lua_pushnil(m_lua); lua_next(m_lua, -2) != 0; lua_pop(m_lua, 1), ++count) {
            const double key = lua_type(m_lua, -2) == LUA_TNUMBER ? lua_tonumber(m_lua, -2) : 0;
            greatest = std::max(greatest, key >= 1 && key == std::floor(key) ? key : HUGE_VAL);
        }
        if (greatest == count) {
            writeSize(static_cast<quint64>(count), 0x90, 0xDC);
            for (int i = 1; i <= count; ++i) {
                lua_rawgeti(m_lua, -1, i);
                writeValue(depth);
            }
            return;
        }
        writeSize(static_cast<quint64>(count), 0x80, 0xDE);
        for (lua_pushnil(m_lua); lua_next(m_lua, -2) != 0; writeValue(depth)) {
            lua_pushvalue(m_lua, -2);
            writeValue(depth);
        }
    }

    lua_State *m_lua;
    LuaText m_bytes;
};

struct MessageUnpacker
{
    lua_State *lua = nullptr;
    QByteArrayView rest = {};

    /// Pushes the next value, which is inside \a depth tables.
    void readValue(int depth)
    {
        constexpr int kNestingMax = 1000; // A thread of macOS has only 512 KiB of stack.
        LuaSandbox::of(lua).step();
        if (depth > kNestingMax || lua_checkstack(lua, 3) == 0)
            luaL_error(lua, "stack overflow (too many values or tables in the input)");
        const quint64 code = number(1);
        if (code < 0x80 || code >= 0xE0)
            lua_pushnumber(lua, static_cast<qint8>(code));
        else if (code < 0xA0)
            readTable(code & 0x0F, code < 0x90, depth);
        else if (code < 0xC0)
            pushString(lua, take(code & 0x1F));
        else if (code == 0xC0)
            lua_pushnil(lua);
        else if (code == 0xC2 || code == 0xC3)
            lua_pushboolean(lua, code == 0xC3 ? 1 : 0);
        else if (code >= 0xCA && code <= 0xD3)
            lua_pushnumber(lua, readNumber(code));
        else if (code >= 0xD9 && code <= 0xDB)
            pushString(lua, take(number(quint64{1} << (code - 0xD9))));
        else if (code >= 0xDC)
            readTable(number(code % 2 == 0 ? 2 : 4), code >= 0xDE, depth);
        else
            luaL_error(lua, "Bad data format in input.");
    }

private:
    QByteArrayView take(quint64 size)
    {
        if (std::cmp_greater(size, rest.size()))
            luaL_error(lua, "Missing bytes in input.");
        const QByteArrayView bytes = rest.first(static_cast<qsizetype>(size));
        rest = rest.sliced(bytes.size());
        return bytes;
    }
    quint64 number(quint64 size)
    {
        quint64 bits = 0;
        for (const char byte : take(size))
            bits = bits << 8 | static_cast<quint8>(byte);
        return bits;
    }
    double readNumber(quint64 code)
    {
        if (code == 0xCA)
            return double{std::bit_cast<float>(static_cast<quint32>(number(4)))};
        if (code == 0xCB)
            return std::bit_cast<double>(number(8));
        const quint64 size = quint64{1} << (code % 4);
        const quint64 bits = number(size);
        const quint64 spare = code >= 0xD0 ? 64 - (8 * size) : 0;
        // Redis reads the largest unsigned numbers as negative ones too.
        return static_cast<double>(static_cast<qint64>(bits << spare) >> spare);
    }
    void readTable(quint64 count, bool isMap, int depth)
    {
        lua_newtable(lua);
        for (quint64 i = 1; i <= count; ++i) {
            if (isMap)
                readValue(depth + 1);
            else
                lua_pushnumber(lua, static_cast<double>(i));
            readValue(depth + 1);
            lua_rawset(lua, -3);
        }
    }
};

int packMessages(lua_State *lua)
{
    const int count = lua_gettop(lua);
    luaL_argcheck(lua, count > 0, 0, "MessagePack pack needs input.");
    MessagePacker packer(lua);
    for (int i = 1; i <= count; ++i) {
        lua_pushvalue(lua, i);
        packer.writeValue(0);
    }
    pushString(lua, packer.bytes().view());
    packer.bytes().free();
    return 1;
}

/// Returns at most \a limit values from \a offset on. With \a tellsOffset, the offset of the next
/// one comes first, or -1 at the end.
int unpackMessages(lua_State *lua, int limit, int offset, bool tellsOffset)
{
    const QByteArrayView all = stringArgument(lua, 1);
    if (offset < 0 || limit < 0)
        return luaL_error(lua, "Invalid request to unpack with offset of %d and limit of %d.",
                          offset, static_cast<int>(all.size()));
    if (offset > all.size())
        return luaL_error(lua, "Start offset %d greater than input length %d.", offset,
                          static_cast<int>(all.size()));
    lua_settop(lua, 1);
    MessageUnpacker unpacker{lua, all.sliced(offset)};
    while (!unpacker.rest.isEmpty() && lua_gettop(lua) - 1 < limit)
        unpacker.readValue(0);
    if (tellsOffset) {
        const qsizetype left = unpacker.rest.size();
        lua_pushnumber(lua, left == 0 ? -1 : static_cast<double>(all.size() - left));
        lua_insert(lua, 2);
    }
    return lua_gettop(lua) - 1;
}

} // namespace

void addMessagePackFunctions(lua_State *lua)
{
    static constexpr int kAll = std::numeric_limits<int>::max();
    const auto all = [](lua_State *l) { return unpackMessages(l, kAll, 0, false); };
    const auto one = [](lua_State *l) { return unpackMessages(l, 1, luaL_optint(l, 2, 0), true); };
    const auto some = [](lua_State *l) {
        const int limit = luaL_checkint(l, 2);
        const int offset = luaL_optint(l, 3, 0);
        const bool isAll = limit == 0 && offset == 0;
        return unpackMessages(l, isAll ? kAll : limit, offset, !isAll);
    };
    setFunctions(
        lua,
        {{"pack", packMessages}, {"unpack", all}, {"unpack_one", one}, {"unpack_limit", some}});
}

} // namespace dynakv::redis
