// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/scripting/lua_values.h"

/// The libraries that Redis 7 gives a script.
///
/// A library keeps all of its state in Lua's memory, which LuaSandbox resets for each run. No
/// function may work for long without a LuaSandbox::step().
namespace dynakv::redis {

/// Sets all globals of a new state, except `KEYS` and `ARGV`.
void openLibraries(lua_State *lua);

// Each of these adds functions to the table at the top.

void addPatternFunctions(lua_State *lua); ///< `find`, `match`, `gmatch` and `gsub` of `string`.
void addBitFunctions(lua_State *lua);
void addJsonFunctions(lua_State *lua);
void addMessagePackFunctions(lua_State *lua);
void addRedisFunctions(lua_State *lua);
void addStructFunctions(lua_State *lua);

} // namespace dynakv::redis
