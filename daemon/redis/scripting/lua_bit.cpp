// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/scripting/lua_libraries.h"

#include <QtEndian>

#include <bit>
#include <functional>

/// The library `bit`, as https://bitop.luajit.org/api.html describes it.
namespace dynakv::redis {
namespace {

/// Adding this number rounds to an integer, and puts it into the lowest bits of the double.
constexpr double kRoundsToLowBits = 0x1.8p52;

quint32 bitsAt(lua_State *lua, int index)
{
    return static_cast<quint32>(
        std::bit_cast<quint64>(luaL_checknumber(lua, index) + kRoundsToLowBits));
}

int pushBits(lua_State *lua, auto bits)
{
    lua_pushnumber(lua, static_cast<qint32>(bits));
    return 1;
}

template <typename Operation>
int combineBits(lua_State *lua)
{
    quint32 bits = bitsAt(lua, 1);
    for (int i = lua_gettop(lua); i > 1; --i)
        bits = Operation()(bits, bitsAt(lua, i));
    return pushBits(lua, bits);
}

template <auto shift>
int shiftBits(lua_State *lua)
{
    const quint32 bits = bitsAt(lua, 1);
    return pushBits(lua, shift(bits, static_cast<int>(bitsAt(lua, 2) % 32)));
}

/// A negative number of digits asks for upper case. Its negation can overflow (CVE-2024-31449).
int bitsToHex(lua_State *lua)
{
    const quint32 bits = bitsAt(lua, 1);
    const qint64 digits = lua_isnone(lua, 2) ? 8 : static_cast<qint32>(bitsAt(lua, 2));
    const char *const alphabet = digits < 0 ? "0123456789ABCDEF" : "0123456789abcdef";
    LuaText text(lua);
    for (qint64 i = std::min<qint64>(qAbs(digits), 8) - 1; i >= 0; --i)
        text.append(alphabet[(bits >> (4 * i)) % 16]);
    pushString(lua, text.view());
    text.free();
    return 1;
}

} // namespace

void addBitFunctions(lua_State *lua)
{
    constexpr auto kLeft = [](quint32 bits, int by) { return bits << by; };
    constexpr auto kRight = [](quint32 bits, int by) { return bits >> by; };
    constexpr auto kSigned = [](quint32 bits, int by) { return static_cast<qint32>(bits) >> by; };
    constexpr auto kRotateLeft = [](quint32 bits, int by) { return std::rotl(bits, by); };
    constexpr auto kRotateRight = [](quint32 bits, int by) { return std::rotr(bits, by); };
    setFunctions(lua, {{"tobit", [](lua_State *l) { return pushBits(l, bitsAt(l, 1)); }},
                       {"bnot", [](lua_State *l) { return pushBits(l, ~bitsAt(l, 1)); }},
                       {"bswap", [](lua_State *l) { return pushBits(l, qbswap(bitsAt(l, 1))); }},
                       {"band", combineBits<std::bit_and<>>},
                       {"bor", combineBits<std::bit_or<>>},
                       {"bxor", combineBits<std::bit_xor<>>},
                       {"lshift", shiftBits<kLeft>},
                       {"rshift", shiftBits<kRight>},
                       {"arshift", shiftBits<kSigned>},
                       {"rol", shiftBits<kRotateLeft>},
                       {"ror", shiftBits<kRotateRight>},
                       {"tohex", bitsToHex}});
}

} // namespace dynakv::redis
