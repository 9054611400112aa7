// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/scripting/script.h"

#include "daemon/redis/programs/key_context.h"
#include "daemon/redis/scripting/script_run.h"

#include <QByteArrayList>
#include <QCryptographicHash>
#include <QScopedValueRollback>

#include <expected>

namespace dynakv::redis {
namespace {

/// A source without its line `#!lua`.
struct ScriptCode
{
    QByteArray code;
    std::optional<bool> isReadOnly = {}; ///< Nothing if there was no such line.
};

/// Only the flag `no-writes` has an effect. Returns the error for a source that cannot run.
std::expected<ScriptCode, Error> codeOf(const QByteArray &source)
{
    static const QByteArrayList kFlags{"no-writes", "allow-oom", "allow-stale", "no-cluster",
                                       "allow-cross-slot-keys"};
    const auto refusal = [](const char *why, const QByteArray &word = {}) {
        return std::unexpected(Error(why + word));
    };
    if (source.size() > kScriptBytesMax)
        return std::unexpected(
            Error(Error::Kind::ScriptLimit,
                  "ERR Error compiling script (new function): a script has at most 64 KiB"));
    if (!source.startsWith("#!"))
        return ScriptCode{source};
    const qsizetype lineBytes = source.indexOf('\n');
    if (lineBytes < 0)
        return refusal("ERR Invalid script shebang");
    const QByteArrayList words = source.first(lineBytes).simplified().split(' ');
    if (words.front() != "#!lua")
        return refusal("ERR Unexpected engine in script shebang: ", words.front());
    QByteArrayList flags;
    for (const QByteArray &word : words.sliced(1)) {
        if (!word.startsWith("flags="))
            return refusal("ERR Unknown lua shebang option: ", word);
        flags += word == "flags=" ? QByteArrayList() : word.sliced(6).split(',');
    }
    for (const QByteArray &flag : flags) {
        if (!kFlags.contains(flag))
            return refusal("ERR Unexpected flag in script shebang: ", flag);
    }
    // The line break stays, so that errors name the right line.
    return ScriptCode{source.sliced(lineBytes), flags.contains("no-writes")};
}

void setGlobalArray(lua_State *lua, const char *name, std::span<const QByteArray> items)
{
    lua_pushstring(lua, name);
    lua_newtable(lua);
    for (int i = 0; const QByteArray &item : items) {
        pushString(lua, item);
        lua_rawseti(lua, -2, ++i);
    }
    lua_rawset(lua, LUA_GLOBALSINDEX);
}

/// Called for an error that the script does not catch. Notes its place, and returns its text.
int onScriptError(lua_State *lua)
{
    lua_Debug place{};
    for (int level = 1; lua_getstack(lua, level, &place) != 0; ++level) {
        if (lua_getinfo(lua, "Sl", &place) != 0 && place.what[0] != 'C') {
            ScriptRun::of(lua).errorPlace =
                place.source + (':' + QByteArray::number(place.currentline));
            break;
        }
    }
    if (lua_istable(lua, 1)) {
        pushField(lua, "err");
        return 1;
    }
    const char *const other = !lua_isboolean(lua, 1)       ? luaL_typename(lua, 1)
                              : lua_toboolean(lua, 1) != 0 ? "true"
                                                           : "false";
    lua_pushfstring(lua, "ERR %s", lua_isstring(lua, 1) != 0 ? lua_tostring(lua, 1) : other);
    return 1;
}

int scriptMain(lua_State *lua)
{
    ScriptRun &run = ScriptRun::of(lua);
    if (!lua_isfunction(lua, 1)) {
        run.error = "ERR Error compiling script (new function): " + stringAt(lua, 1).toByteArray();
        return 0;
    }
    if (run.keyContext == nullptr)
        return 0;
    setGlobalArray(lua, "KEYS", run.keys);
    setGlobalArray(lua, "ARGV", run.arguments);
    lua_pushcfunction(lua, onScriptError);
    lua_insert(lua, 1);
    const int status = lua_pcall(lua, 0, 1, 1);
    if (status == 0)
        writeResult(lua);
    else if (status == LUA_ERRRUN && lua_isstring(lua, -1) != 0)
        run.error = errorText(lua_tostring(lua, -1)).toByteArray();
    else
        run.error = "ERR unknown error";
    return 0;
}

} // namespace

void ScriptRun::keepCallNotes(bool isHidden)
{
    if (callNotes.all().empty())
        return;
    for (ErrorNote note : callNotes.all()) {
        note.isOfCall = isHidden;
        keyContext->notes.add(std::move(note));
    }
    callNotes = {};
}

QByteArray shaOf(QByteArrayView source)
{
    return QCryptographicHash::hash(source, QCryptographicHash::Sha1).toHex();
}

Fault compileFault(const QByteArray &source)
{
    const auto script = codeOf(source);
    if (!script)
        return script.error();
    ScriptRun run;
    ScriptBudget budget = ScriptBudget::forShortRun();
    LuaSandbox(budget, &run).run(script->code, scriptMain);
    return run.error;
}

void runScript(const ScriptCall &call, KeyContext &keyContext, Reply &reply)
{
    const auto script = codeOf(call.source);
    if (!script)
        return reply.error(script.error());
    if (call.isReadOnly && !script->isReadOnly.value_or(true))
        return reply.error("ERR Can not execute a script with write flag using *_ro command.");
    ScriptRun run{call.keys, call.arguments, &keyContext,
                  script->isReadOnly.value_or(call.isReadOnly), reply.isResp3()};
    const QScopedValueRollback isInScript(keyContext.isInScript, true);
    const char *const why = LuaSandbox(keyContext.budget, &run).run(script->code, scriptMain);
    run.keepCallNotes(why != nullptr ||
                      run.callReply != (run.error ? errorReply(*run.error) : run.result));
    if (why != nullptr) {
        if (!keyContext.fault) {
            keyContext.needsSlowRun = true;
            keyContext.reachLimit(
                Error::unchanged(Error::Kind::ScriptLimit,
                                 "ERR the script was stopped, because " + QByteArray(why)));
        }
    } else if (!run.error) {
        reply.encoded(run.result);
    } else if (run.errorPlace.isEmpty()) {
        reply.error(*run.error);
    } else {
        reply.error(QByteArray(*run.error + " script: " + shaOf(call.source) + ", on " +
                               run.errorPlace + '.'));
    }
}

} // namespace dynakv::redis
