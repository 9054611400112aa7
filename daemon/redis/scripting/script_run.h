// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/scripting/lua_values.h"
#include "daemon/redis/protocol/resp.h"

#include <span>

namespace dynakv::redis {

class KeyContext;

/// One run of a script, and the owner of its sandbox. It has all buffers, because Lua's errors skip
/// destructors.
struct ScriptRun
{
    std::span<const QByteArray> keys = {};
    std::span<const QByteArray> arguments = {};
    KeyContext *keyContext = nullptr; ///< Null: the script is only compiled.
    bool isReadOnly = false;
    bool isClientResp3 = false;
    bool isResp3 = false; ///< Whether the script has called `redis.setresp(3)`.

    Args call = {};            ///< The last command of the script.
    QByteArray callReply = {}; ///< Its reply.
    ErrorNotes callNotes = {}; ///< Those of that reply, until keepCallNotes().

    QByteArray result = {}; ///< The reply for the client, unless there is an error.
    std::optional<QByteArray> error = {};
    QByteArray errorPlace = {}; ///< Such as `@user_script:1`. Empty for an error of the compiler.

    /// Passes the notes of the last call to the key context. \a isHidden: the script has not ended
    /// with its error.
    void keepCallNotes(bool isHidden);

    static ScriptRun &of(lua_State *lua)
    {
        return *static_cast<ScriptRun *>(LuaSandbox::of(lua).owner());
    }
};

// script_replies.cpp converts between replies and Lua's values, as Redis does.

/// Pushes a table with one field: `ok` for a status, `err` for an error. Returns 1.
int pushMarked(lua_State *lua, const char *field, QByteArrayView text);
/// Takes one reply from the start of \a wire, and pushes it.
void pushReply(lua_State *lua, QByteArrayView &wire);
/// Pops a value, and writes it to ScriptRun::result.
void writeResult(lua_State *lua);
/// Returns the text of an error without the line breaks around it. It ends at a zero byte.
QByteArrayView errorText(const char *text);

} // namespace dynakv::redis
