// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/programs/key_context.h"
#include "daemon/redis/scripting/script_run.h"

#include <cmath>
#include <cstdlib>
#include <limits>

namespace dynakv::redis {
namespace {

constexpr int kReplyDepthMax = 100;

/// Pops a value, and pushes a table that has it as its only field.
void wrapInTable(lua_State *lua, const char *field)
{
    lua_createtable(lua, 0, 1);
    lua_insert(lua, -2);
    lua_setfield(lua, -2, field);
}

/// Pushes the \a count entries of a map or a set of RESP3.
void pushEntries(lua_State *lua, bool isMap, qint64 count, QByteArrayView &wire)
{
    lua_newtable(lua);
    for (qint64 i = 0; i < count; ++i) {
        pushReply(lua, wire);
        if (isMap)
            pushReply(lua, wire);
        else
            lua_pushboolean(lua, 1);
        lua_rawset(lua, -3);
    }
    wrapInTable(lua, isMap ? "map" : "set");
}

/// Writes Lua's values as replies. One table can be in a value many times, so each part is a step.
class ResultWriter
{
public:
    explicit ResultWriter(lua_State *lua)
        : m_lua(lua)
        , m_run(ScriptRun::of(lua))
        , m_reply(m_run.result, m_run.isClientResp3)
    {
    }

    /// Pops a value that is inside \a depth tables, and writes it.
    void writeValue(int depth)
    {
        LuaSandbox &sandbox = LuaSandbox::of(m_lua);
        sandbox.step();
        const bool hasSpace = depth < kReplyDepthMax && lua_checkstack(m_lua, 5) != 0;
        const int top = lua_gettop(m_lua);
        const int type = lua_type(m_lua, top);
        // One string can be in a value many times.
        if (type == LUA_TSTRING && !m_run.keyContext->reserve(stringAt(m_lua, top).size()))
            sandbox.stop(LuaSandbox::kTooMuchMemory);
        if (type == LUA_TSTRING)
            m_reply.bulk(stringAt(m_lua, top));
        else if (type == LUA_TNUMBER)
            writeInteger(lua_tonumber(m_lua, top));
        else if (type == LUA_TBOOLEAN)
            writeBoolean(lua_toboolean(m_lua, top) != 0);
        else if (type == LUA_TTABLE && hasSpace)
            writeTable(depth + 1);
        else
            m_reply.null();
        if (!hasSpace || m_reply.bytes() > sandbox.budget().blockBytesMax)
            sandbox.stop("its reply is too large");
        lua_settop(m_lua, top - 1);
    }

private:
    void writeInteger(double number)
    {
        m_reply.integer(std::abs(number) < 0x1p63 ? static_cast<qint64>(number)
                                                  : std::numeric_limits<qint64>::min());
    }

    void writeBoolean(bool isTrue)
    {
        if (m_run.isResp3 && m_reply.isResp3())
            m_reply.encoded(isTrue ? "#t\r\n" : "#f\r\n");
        else if (m_run.isResp3 || isTrue)
            m_reply.integer(isTrue ? 1 : 0);
        else
            m_reply.null();
    }

    /// Pushes the field \a name of the table at the top, but only if it has this \a type.
    bool has(const char *name, int type)
    {
        const bool isThere = pushField(m_lua, name) == type;
        lua_pop(m_lua, isThere ? 0 : 1);
        return isThere;
    }

    void writeTable(int depth)
    {
        if (has("err", LUA_TSTRING))
            return m_reply.error(errorText(lua_tostring(m_lua, -1)).toByteArray());
        if (has("ok", LUA_TSTRING))
            return m_reply.status(lua_tostring(m_lua, -1));
        if (has("double", LUA_TNUMBER))
            return m_reply.score(lua_tonumber(m_lua, -1));
        if (has("big_number", LUA_TSTRING))
            return writeBigNumber(stringAt(m_lua, -1));
        if (has("verbatim_string", LUA_TTABLE) && writeVerbatim())
            return;
        if (const bool isMap = has("map", LUA_TTABLE); isMap || has("set", LUA_TTABLE))
            return writeEntries(isMap, depth);
        int size = 0;
        for (lua_rawgeti(m_lua, -1, 1); !lua_isnil(m_lua, -1); lua_rawgeti(m_lua, -1, ++size + 1))
            lua_pop(m_lua, 1);
        lua_pop(m_lua, 1);
        m_reply.array(size);
        for (int i = 1; i <= size; ++i) {
            lua_rawgeti(m_lua, -1, i);
            writeValue(depth);
        }
    }

    void writeBigNumber(QByteArrayView digits)
    {
        const QByteArray line = digits.toByteArray().replace('\r', ' ').replace('\n', ' ');
        if (m_reply.isResp3())
            m_reply.encoded(QByteArray('(' + line + "\r\n"));
        else
            m_reply.bulk(line);
    }

    /// Pops the table at the top. Returns false if it lacks a field.
    bool writeVerbatim()
    {
        const auto textOf = [this](const char *name) {
            const bool isThere = pushField(m_lua, name) == LUA_TSTRING;
            const QByteArrayView text = isThere ? stringAt(m_lua, -1) : QByteArrayView();
            lua_pop(m_lua, 1);
            return text;
        };
        const QByteArrayView format = textOf("format");
        const QByteArrayView text = textOf("string");
        lua_pop(m_lua, 1);
        if (format.isNull() || text.isNull())
            return false;
        m_reply.verbatim(text.toByteArray(), QByteArray(format.data()).leftJustified(3, ' ', true));
        return true;
    }

    void writeEntries(bool isMap, int depth)
    {
        qint64 size = 0;
        for (lua_pushnil(m_lua); lua_next(m_lua, -2) != 0; lua_pop(m_lua, 1))
            ++size;
        if (isMap)
            m_reply.map(size);
        else
            m_reply.set(size);
        for (lua_pushnil(m_lua); lua_next(m_lua, -2) != 0;) {
            lua_pushvalue(m_lua, -2);
            writeValue(depth);
            if (isMap)
                writeValue(depth);
            else
                lua_pop(m_lua, 1);
        }
    }

    lua_State *m_lua;
    ScriptRun &m_run;
    Reply m_reply;
};

} // namespace

int pushMarked(lua_State *lua, const char *field, QByteArrayView text)
{
    pushString(lua, text);
    wrapInTable(lua, field);
    return 1;
}

void pushReply(lua_State *lua, QByteArrayView &wire)
{
    const char type = wire.front();
    const QByteArrayView line = wire.sliced(1, wire.indexOf('\r') - 1);
    const qint64 number = toInteger(line).value_or(0);
    wire = wire.sliced(line.size() + 3);
    if (type == '+' || type == '-') {
        pushMarked(lua, type == '+' ? "ok" : "err", line);
    } else if (type == ':') {
        lua_pushnumber(lua, static_cast<double>(number));
    } else if (type == ',') {
        lua_pushnumber(lua, std::strtod(line.data(), nullptr));
        wrapInTable(lua, "double");
    } else if (type == '_') {
        lua_pushnil(lua);
    } else if (number < 0) {
        lua_pushboolean(lua, 0);
    } else if (type == '$') {
        pushString(lua, wire.first(number));
        wire = wire.sliced(number + 2);
    } else if (type == '%' || type == '~') {
        pushEntries(lua, type == '%', number, wire);
    } else {
        lua_newtable(lua);
        for (int i = 1; i <= number; ++i) {
            pushReply(lua, wire);
            lua_rawseti(lua, -2, i);
        }
    }
}

void writeResult(lua_State *lua)
{
    ResultWriter(lua).writeValue(0);
}

QByteArrayView errorText(const char *text)
{
    QByteArrayView rest(text);
    while (rest.startsWith('\r') || rest.startsWith('\n'))
        rest = rest.sliced(1);
    while (rest.endsWith('\r') || rest.endsWith('\n'))
        rest.chop(1);
    return rest;
}

} // namespace dynakv::redis
