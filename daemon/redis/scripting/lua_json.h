// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/scripting/lua_values.h"

/// The library `cjson`, with the results and errors of Lua CJSON 2.1.0, which Redis has.
namespace dynakv::redis {

/// The settings of one `cjson` table. The functions of the table have them as their upvalue.
struct CjsonSettings
{
    enum Choice : quint8 { Off, On, Null };
    /// No setting allows more, because a thread of macOS has only 512 KiB of stack.
    static constexpr int kDepthMax = 1000;
    /// A table is an array if its metatable has this field.
    static constexpr char kArrayMark[] = "__is_cjson_array";
    /// The bytes with a short escape, and what follows the backslash for each.
    static constexpr QByteArrayView kEscaped = "\"\\/\b\f\n\r\t";
    static constexpr QByteArrayView kEscapeLetters = "\"\\/bfnrt";

    static CjsonSettings &of(lua_State *lua)
    {
        return *static_cast<CjsonSettings *>(lua_touserdata(lua, lua_upvalueindex(1)));
    }

    /// An array is sparse if its length exceeds `sparseLength`, and its items times `sparseRatio`.
    Choice writesSparseAsObject = Off;
    int sparseRatio = 2;
    int sparseLength = 10;
    int encodeDepthMax = kDepthMax;
    int decodeDepthMax = kDepthMax;
    int digits = 14;
    Choice keepsBuffer = On; ///< Has no effect.
    Choice encodesInvalidNumbers = Off;
    Choice decodesInvalidNumbers = On;
    Choice marksArrays = Off; ///< Then an empty array is encoded as one again, see kArrayMark.
};

int cjsonEncode(lua_State *lua);
int cjsonDecode(lua_State *lua);

} // namespace dynakv::redis
