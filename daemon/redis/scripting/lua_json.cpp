// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/scripting/lua_json.h"

#include "daemon/redis/scripting/lua_libraries.h"

#include <climits>
#include <new>

namespace dynakv::redis {
namespace {

/// Lets missing arguments be nil.
CjsonSettings &settingsFor(lua_State *lua, int arguments)
{
    luaL_argcheck(lua, lua_gettop(lua) <= arguments, arguments + 1, "found too many arguments");
    lua_settop(lua, arguments);
    return CjsonSettings::of(lua);
}

/// Sets \a setting to the argument at \a index unless that is nil, and pushes the setting.
int numberSetting(lua_State *lua, int index, int &setting, int least, int most)
{
    const int wanted = luaL_optint(lua, index, setting);
    if (wanted < least || wanted > most)
        luaL_argerror(lua, 1,
                      lua_pushfstring(lua, "expected integer between %d and %d", least, most));
    setting = wanted;
    lua_pushinteger(lua, setting);
    return 1;
}

/// The same for a choice.
int choiceSetting(lua_State *lua, int index, CjsonSettings::Choice &setting,
                  bool allowsNull = false)
{
    const char *const names[] = {"off", "on", allowsNull ? "null" : nullptr, nullptr};
    if (!lua_isnil(lua, index)) {
        setting = static_cast<CjsonSettings::Choice>(
            lua_isboolean(lua, index) ? lua_toboolean(lua, index)
                                      : luaL_checkoption(lua, index, nullptr, names));
    }
    if (setting == CjsonSettings::Null)
        lua_pushstring(lua, "null");
    else
        lua_pushboolean(lua, setting);
    return 1;
}

template <int CjsonSettings::*setting, int most>
int cjsonNumber(lua_State *lua)
{
    return numberSetting(lua, 1, settingsFor(lua, 1).*setting, 1, most);
}

template <CjsonSettings::Choice CjsonSettings::*setting, bool allowsNull = false>
int cjsonChoice(lua_State *lua)
{
    return choiceSetting(lua, 1, settingsFor(lua, 1).*setting, allowsNull);
}

int cjsonSparseArray(lua_State *lua)
{
    CjsonSettings &settings = settingsFor(lua, 3);
    choiceSetting(lua, 1, settings.writesSparseAsObject);
    numberSetting(lua, 2, settings.sparseRatio, 0, INT_MAX);
    numberSetting(lua, 3, settings.sparseLength, 0, INT_MAX);
    return 3;
}

int cjsonNew(lua_State *lua)
{
    lua_newtable(lua);
    addJsonFunctions(lua);
    return 1;
}

} // namespace

void addJsonFunctions(lua_State *lua)
{
    using S = CjsonSettings;
    new (lua_newuserdata(lua, sizeof(S))) S();
    setClosures(lua, {{"encode", cjsonEncode},
                      {"decode", cjsonDecode},
                      {"new", cjsonNew},
                      {"encode_sparse_array", cjsonSparseArray},
                      {"encode_max_depth", cjsonNumber<&S::encodeDepthMax, INT_MAX>},
                      {"decode_max_depth", cjsonNumber<&S::decodeDepthMax, INT_MAX>},
                      {"encode_number_precision", cjsonNumber<&S::digits, 14>},
                      {"decode_array_with_array_mt", cjsonChoice<&S::marksArrays>},
                      {"encode_keep_buffer", cjsonChoice<&S::keepsBuffer>},
                      {"encode_invalid_numbers", cjsonChoice<&S::encodesInvalidNumbers, true>},
                      {"decode_invalid_numbers", cjsonChoice<&S::decodesInvalidNumbers>}});
    lua_pushlightuserdata(lua, nullptr);
    lua_setfield(lua, -2, "null");
    lua_pushstring(lua, "cjson");
    lua_setfield(lua, -2, "_NAME");
    lua_pushstring(lua, "2.1.0");
    lua_setfield(lua, -2, "_VERSION");
}

} // namespace dynakv::redis
