// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/scripting/lua_values.h"

#include <array>
#include <optional>

namespace dynakv::redis {

/// Matches a pattern of Lua 5.1 (section 5.4.1 of its manual) against a text. Lua's own matcher
/// cannot be interrupted, and its recursion has no limit. This one takes steps.
///
/// As in Lua, a malformed part of the pattern raises its error only when a match reaches it.
class LuaPattern
{
public:
    /// \a text and \a pattern must be strings of Lua. The pattern ends at its first zero byte.
    LuaPattern(lua_State *lua, QByteArrayView text, const char *pattern);

    /// Removes a leading `^` from the pattern. Returns whether there was one.
    bool takeAnchor();
    /// Returns the end of the match that begins at \a begin.
    std::optional<qsizetype> matchAt(qsizetype begin);

    // These use the last match. If the pattern has no captures, the whole match is the only one.

    [[nodiscard]] bool hasCaptures() const { return m_captureCount > 0; }
    void pushCapture(int index);
    /// Returns their number.
    int pushCaptures();

private:
    struct Capture
    {
        enum class State : quint8 { Open, Closed, Position };
        qsizetype begin;
        qsizetype end;
        State state;
    };
    using End = std::optional<qsizetype>;

    End matchRest(qsizetype at, const char *rest);
    End matchItems(qsizetype at, const char *rest);
    End openCapture(qsizetype at, const char *rest);
    End closeCapture(qsizetype at, const char *rest);
    End matchRepeated(qsizetype at, QByteArrayView single, char repetition);
    End matchEscape(qsizetype at, const char *&rest);
    End matchBalanced(qsizetype at, char open, char close);
    QByteArrayView singleAt(const char *rest);
    bool acceptsAt(qsizetype at, QByteArrayView single);
    void addWork(qsizetype bytes);

    lua_State *m_lua;
    QByteArrayView m_text;
    const char *m_pattern;
    Capture m_match = {};
    std::array<Capture, LUA_MAXCAPTURES> m_captures = {};
    int m_captureCount = 0;
    int m_depth = 0;
    qsizetype m_work = 0; ///< Bytes that were compared since the last step.
};

} // namespace dynakv::redis
