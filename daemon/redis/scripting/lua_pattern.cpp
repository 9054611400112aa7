// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/scripting/lua_pattern.h"

#include <cctype>
#include <span>

/// A *single* is a part of a pattern that stands for one byte: `a`, `.`, `%d` or `[a-z]`.
namespace dynakv::redis {
namespace {

constexpr int kPatternDepthMax = 200; ///< A thread of macOS has only 512 KiB of stack.
constexpr qsizetype kPatternWorkPerStep = 1024;

/// Returns whether \a byte belongs to `%` and \a letter.
bool isInClass(uchar byte, uchar letter)
{
    const auto unlessUpper = [letter](int isIn) { return (isIn != 0) == (letter >= 'a'); };
    switch (std::tolower(letter)) {
    case 'a':
        return unlessUpper(std::isalpha(byte));
    case 'c':
        return unlessUpper(std::iscntrl(byte));
    case 'd':
        return unlessUpper(std::isdigit(byte));
    case 'l':
        return unlessUpper(std::islower(byte));
    case 'p':
        return unlessUpper(std::ispunct(byte));
    case 's':
        return unlessUpper(std::isspace(byte));
    case 'u':
        return unlessUpper(std::isupper(byte));
    case 'w':
        return unlessUpper(std::isalnum(byte));
    case 'x':
        return unlessUpper(std::isxdigit(byte));
    case 'z':
        return unlessUpper(byte == 0 ? 1 : 0);
    default:
        return byte == letter;
    }
}

/// \a set includes its brackets.
bool isInSet(uchar byte, QByteArrayView set)
{
    const auto at = [set](qsizetype i) { return static_cast<uchar>(set[i]); };
    const bool isInverted = set[1] == '^';
    const qsizetype end = set.size() - 1;
    bool isListed = false;
    for (qsizetype i = isInverted ? 2 : 1; i < end && !isListed;) {
        const qsizetype size = at(i) == '%' ? 2 : i + 2 < end && at(i + 1) == '-' ? 3 : 1;
        isListed =
            size == 2 ? isInClass(byte, at(i + 1)) : byte >= at(i) && byte <= at(i + size - 1);
        i += size;
    }
    return isListed != isInverted;
}

} // namespace

LuaPattern::LuaPattern(lua_State *lua, QByteArrayView text, const char *pattern)
    : m_lua(lua)
    , m_text(text)
    , m_pattern(pattern)
{
}

bool LuaPattern::takeAnchor()
{
    const bool isAnchored = *m_pattern == '^';
    m_pattern += isAnchored ? 1 : 0;
    return isAnchored;
}

std::optional<qsizetype> LuaPattern::matchAt(qsizetype begin)
{
    m_captureCount = 0;
    const End end = matchRest(begin, m_pattern);
    m_match = {begin, end.value_or(begin), Capture::State::Closed};
    return end;
}

void LuaPattern::pushCapture(int index)
{
    if (index >= std::max(m_captureCount, 1))
        luaL_error(m_lua, "invalid capture index");
    const Capture &capture =
        hasCaptures() ? m_captures.at(static_cast<std::size_t>(index)) : m_match;
    if (capture.state == Capture::State::Open)
        luaL_error(m_lua, "unfinished capture");
    if (capture.state == Capture::State::Position)
        lua_pushinteger(m_lua, capture.begin + 1);
    else
        pushString(m_lua, m_text.first(capture.end).sliced(capture.begin));
}

int LuaPattern::pushCaptures()
{
    const int count = std::max(m_captureCount, 1);
    luaL_checkstack(m_lua, count, "too many captures");
    for (int i = 0; i < count; ++i)
        pushCapture(i);
    return count;
}

/// Matches the \a rest of the pattern. Each choice that may have to be undone calls this again.
LuaPattern::End LuaPattern::matchRest(qsizetype at, const char *rest)
{
    if (++m_depth > kPatternDepthMax)
        LuaSandbox::of(m_lua).stop("a pattern has too many repetitions");
    addWork(1);
    const End end = matchItems(at, rest);
    --m_depth;
    return end;
}

LuaPattern::End LuaPattern::matchItems(qsizetype at, const char *rest)
{
    while (*rest != '\0') {
        if (*rest == '(')
            return openCapture(at, rest + 1);
        if (*rest == ')')
            return closeCapture(at, rest + 1);
        if (*rest == '$' && rest[1] == '\0')
            return at == m_text.size() ? End(at) : std::nullopt;
        if (*rest == '%' && QByteArrayView("bf0123456789").contains(rest[1])) {
            const End end = matchEscape(at, rest);
            if (!end)
                return end;
            at = *end;
            continue;
        }
        const QByteArrayView single = singleAt(rest);
        rest = single.end();
        if (*rest == '*' || *rest == '+' || *rest == '-' || *rest == '?')
            return matchRepeated(at, single, *rest);
        if (!acceptsAt(at++, single))
            return std::nullopt;
    }
    return at;
}

LuaPattern::End LuaPattern::openCapture(qsizetype at, const char *rest)
{
    if (m_captureCount == LUA_MAXCAPTURES)
        luaL_error(m_lua, "too many captures");
    const bool isPosition = *rest == ')';
    m_captures.at(static_cast<std::size_t>(m_captureCount++)) = {
        at, at, isPosition ? Capture::State::Position : Capture::State::Open};
    const End end = matchRest(at, isPosition ? rest + 1 : rest);
    m_captureCount -= end ? 0 : 1;
    return end;
}

LuaPattern::End LuaPattern::closeCapture(qsizetype at, const char *rest)
{
    const auto begun = std::span(m_captures).first(static_cast<std::size_t>(m_captureCount));
    const auto last =
        std::ranges::find(begun.rbegin(), begun.rend(), Capture::State::Open, &Capture::state);
    if (last == begun.rend())
        luaL_error(m_lua, "invalid pattern capture");
    *last = {last->begin, at, Capture::State::Closed};
    const End end = matchRest(at, rest);
    if (!end)
        last->state = Capture::State::Open;
    return end;
}

/// Also matches what follows. `-` tries the shortest repetition first, and the others the longest.
LuaPattern::End LuaPattern::matchRepeated(qsizetype at, QByteArrayView single, char repetition)
{
    const char *const rest = single.end() + 1;
    End end;
    if (repetition == '-') {
        end = matchRest(at, rest);
        while (!end && acceptsAt(at, single))
            end = matchRest(++at, rest);
        return end;
    }
    const qsizetype least = repetition == '+' ? at + 1 : at;
    const qsizetype most = repetition == '?' ? at + 1 : m_text.size();
    while (at < most && acceptsAt(at, single))
        ++at;
    for (; !end && at >= least; --at)
        end = matchRest(at, rest);
    return end;
}

/// Matches `%bxy`, `%f[set]` or `%1`, and removes it from \a rest.
LuaPattern::End LuaPattern::matchEscape(qsizetype at, const char *&rest)
{
    const char letter = rest[1];
    rest += 2;
    if (letter == 'b') {
        if (rest[0] == '\0' || rest[1] == '\0')
            luaL_error(m_lua, "unbalanced pattern");
        rest += 2;
        return matchBalanced(at, rest[-2], rest[-1]);
    }
    if (letter == 'f') {
        if (*rest != '[')
            luaL_error(m_lua, "missing '[' after '%%f' in pattern");
        const QByteArrayView set = singleAt(rest);
        rest = set.end();
        const auto isIn = [&](qsizetype i) {
            return isInSet(i >= 0 && i < m_text.size() ? static_cast<uchar>(m_text[i]) : 0, set);
        };
        return !isIn(at - 1) && isIn(at) ? End(at) : std::nullopt;
    }
    const auto index = static_cast<std::size_t>(letter - '1');
    if (std::cmp_greater_equal(index, m_captureCount) ||
        m_captures.at(index).state == Capture::State::Open)
        luaL_error(m_lua, "invalid capture index");
    const Capture &capture = m_captures.at(index);
    const QByteArrayView earlier = m_text.first(capture.end).sliced(capture.begin);
    addWork(earlier.size() + 1);
    return capture.state == Capture::State::Closed && m_text.sliced(at).startsWith(earlier)
               ? End(at + earlier.size())
               : std::nullopt;
}

LuaPattern::End LuaPattern::matchBalanced(qsizetype at, char open, char close)
{
    if (!m_text.sliced(at).startsWith(open))
        return std::nullopt;
    qsizetype unclosed = 1;
    for (++at; unclosed > 0 && at < m_text.size(); ++at) {
        addWork(1);
        unclosed += m_text[at] == close ? -1 : m_text[at] == open ? 1 : 0;
    }
    return unclosed == 0 ? End(at) : std::nullopt;
}

/// Returns the single at the start of \a rest.
QByteArrayView LuaPattern::singleAt(const char *rest)
{
    if (*rest == '%' && rest[1] == '\0')
        luaL_error(m_lua, "malformed pattern (ends with '%%')");
    if (*rest != '[')
        return {rest, *rest == '%' ? 2 : 1};
    // The first member of a set can be `]`.
    const char *const first = rest + (rest[1] == '^' ? 2 : 1);
    const char *end = first;
    while (end == first || *end != ']') {
        if (*end == '\0')
            luaL_error(m_lua, "malformed pattern (missing ']')");
        end += *end == '%' && end[1] != '\0' ? 2 : 1;
    }
    addWork(end - rest);
    return {rest, end + 1};
}

bool LuaPattern::acceptsAt(qsizetype at, QByteArrayView single)
{
    addWork(single.size());
    if (at == m_text.size())
        return false;
    const auto byte = static_cast<uchar>(m_text[at]);
    if (single.size() == 1)
        return single[0] == '.' || single[0] == m_text[at];
    return single[0] == '%' ? isInClass(byte, static_cast<uchar>(single[1]))
                            : isInSet(byte, single);
}

void LuaPattern::addWork(qsizetype bytes)
{
    m_work += bytes;
    if (m_work < kPatternWorkPerStep)
        return;
    m_work = 0;
    LuaSandbox::of(m_lua).step();
}

} // namespace dynakv::redis
