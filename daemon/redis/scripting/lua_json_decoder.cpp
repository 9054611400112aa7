// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/scripting/lua_json.h"

#include <QChar>

#include <charconv>
#include <cstdlib>
#include <optional>

namespace dynakv::redis {
namespace {

/// Returns the code unit of the escape `\uXXXX` at the start of \a text.
std::optional<char16_t> codeUnitAt(QByteArrayView text)
{
    if (text.size() < 6 || !text.startsWith("\\u"))
        return std::nullopt;
    quint16 unit = 0;
    const char *const end = text.data() + 6;
    if (std::from_chars(text.data() + 2, end, unit, 16).ptr != end)
        return std::nullopt;
    return unit;
}

void appendUtf8(char32_t code, LuaText &text)
{
    const int following = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    const char32_t lead = following == 0 ? 0 : 0xFF80U >> following;
    text.append(static_cast<char>(lead | code >> (6 * following)));
    for (int i = following - 1; i >= 0; --i)
        text.append(static_cast<char>(0x80 | (code >> (6 * i) & 0x3F)));
}

/// Returns whether \a text begins with a number that strtod() knows, but JSON does not.
bool isInvalidNumber(QByteArrayView text)
{
    const char *const digits = text.data() + (text.startsWith('-') ? 1 : 0);
    return text.startsWith('+') || qstrnicmp(digits, "inf", 3) == 0 ||
           qstrnicmp(digits, "nan", 3) == 0 ||
           (digits[0] == '0' && QByteArrayView("0123456789xX").contains(digits[1]));
}

/// Turns JSON into Lua's values. Like CJSON, it allows any bytes in a string and all numbers of C,
/// and the text ends at its first zero byte.
class CjsonDecoder
{
public:
    CjsonDecoder(lua_State *lua, const char *json)
        : m_lua(lua)
        , m_settings(CjsonSettings::of(lua))
        , m_json(json)
        , m_rest(m_json)
        , m_string(lua)
    {
    }

    void pushAll()
    {
        readToken();
        finishValue(0);
        readToken();
        expect(m_token == '\0', "the end");
        m_string.free();
    }

private:
    // The other tokens are the punctuation itself, and zero for the end.
    static constexpr char kString = 's';
    static constexpr char kNumber = '0';
    static constexpr char kBoolean = 'b';
    static constexpr char kNull = 'n';
    static constexpr char kInvalid = '!';

    [[nodiscard]] int position() const { return static_cast<int>(m_json.size() - m_rest.size()); }

    bool take(QByteArrayView word)
    {
        const bool isThere = m_rest.startsWith(word);
        m_rest = m_rest.sliced(isThere ? word.size() : 0);
        return isThere;
    }

    char invalid(const char *why)
    {
        m_fault = why;
        m_tokenPosition = position();
        return kInvalid;
    }

    void expect(bool isExpected, const char *expected) const
    {
        static constexpr const char *kNames[] = {
            "T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END", "T_COLON",
            "T_COMMA",     "T_STRING",  "T_NUMBER",    "T_BOOLEAN", "T_NULL"};
        if (isExpected)
            return;
        const qsizetype index = QByteArrayView("{}[]:,s0bn").indexOf(m_token);
        const char *const found = index >= 0 ? kNames[index] : m_token == '\0' ? "T_END" : m_fault;
        luaL_error(m_lua, "Expected %s but found %s at character %d", expected, found,
                   m_tokenPosition + 1);
    }

    /// Reads the next token, and pushes it if it is a value.
    void readToken()
    {
        LuaSandbox::of(m_lua).step();
        const auto isSpace = [](char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; };
        m_rest = {std::ranges::find_if_not(m_rest, isSpace), m_rest.end()};
        m_tokenPosition = position();
        m_token = m_rest.isEmpty() ? '\0' : m_rest.front();
        if (QByteArrayView("{}[]:,").contains(m_token))
            m_rest = m_rest.sliced(1);
        else if (m_token != '\0')
            m_token = take("\"") ? pushRestOfString() : pushWord();
    }

    char pushWord()
    {
        if (const bool isTrue = take("true"); isTrue || take("false")) {
            lua_pushboolean(m_lua, isTrue ? 1 : 0);
            return kBoolean;
        }
        if (take("null")) {
            lua_pushlightuserdata(m_lua, nullptr);
            return kNull;
        }
        const bool beginsNumber = QByteArrayView("-0123456789").contains(m_rest.front());
        const bool isInvalid = isInvalidNumber(m_rest);
        if (isInvalid ? m_settings.decodesInvalidNumbers == CjsonSettings::Off : !beginsNumber)
            return invalid(beginsNumber ? "invalid number" : "invalid token");
        char *end = nullptr;
        lua_pushnumber(m_lua, std::strtod(m_rest.data(), &end));
        if (end == m_rest.data())
            return invalid("invalid number");
        m_rest = m_rest.sliced(end - m_rest.data());
        return kNumber;
    }

    char pushRestOfString()
    {
        for (m_string.clear();; LuaSandbox::of(m_lua).step()) {
            const char *const special =
                std::ranges::find_if(m_rest, [](char c) { return c == '"' || c == '\\'; });
            m_string.append({m_rest.begin(), special});
            m_rest = {special, m_rest.end()};
            if (m_rest.isEmpty())
                return invalid("unexpected end of string");
            if (take("\""))
                break;
            const bool isUnicode = m_rest.startsWith("\\u");
            if (!(isUnicode ? readUnicodeEscape() : readShortEscape()))
                return invalid(isUnicode ? "invalid unicode escape code" : "invalid escape code");
        }
        pushString(m_lua, m_string.view());
        return kString;
    }

    bool readShortEscape()
    {
        const qsizetype index =
            m_rest.size() < 2 ? -1 : CjsonSettings::kEscapeLetters.indexOf(m_rest[1]);
        if (index < 0)
            return false;
        m_string.append(CjsonSettings::kEscaped[index]);
        m_rest = m_rest.sliced(2);
        return true;
    }

    bool readUnicodeEscape()
    {
        const std::optional<char16_t> first = codeUnitAt(m_rest);
        if (!first || QChar::isLowSurrogate(*first))
            return false;
        const bool isPair = QChar::isHighSurrogate(*first);
        const char16_t second = codeUnitAt(m_rest.sliced(6)).value_or(0);
        if (isPair && !QChar::isLowSurrogate(second))
            return false;
        appendUtf8(isPair ? QChar::surrogateToUcs4(*first, second) : char32_t{*first}, m_string);
        m_rest = m_rest.sliced(isPair ? 12 : 6);
        return true;
    }

    /// Leaves the value on the stack that begins with the last token, inside \a depth tables.
    void finishValue(int depth)
    {
        if (m_token == '{' || m_token == '[')
            return pushTable(m_token == '{', depth + 1);
        expect(m_token == kString || m_token == kNumber || m_token == kBoolean || m_token == kNull,
               "value");
    }

    void pushTable(bool isObject, int depth)
    {
        if (depth > std::min(m_settings.decodeDepthMax, CjsonSettings::kDepthMax) ||
            lua_checkstack(m_lua, 4) == 0) {
            luaL_error(m_lua, "Found too many nested data structures (%d) at character %d", depth,
                       position());
        }
        const char closing = isObject ? '}' : ']';
        lua_newtable(m_lua);
        if (!isObject && m_settings.marksArrays == CjsonSettings::On) {
            lua_newtable(m_lua);
            lua_pushboolean(m_lua, 1);
            lua_setfield(m_lua, -2, CjsonSettings::kArrayMark);
            lua_setmetatable(m_lua, -2);
        }
        readToken();
        for (int index = 1; m_token != closing; ++index) {
            if (index > 1) {
                expect(m_token == ',', isObject ? "comma or object end" : "comma or array end");
                readToken();
            }
            if (isObject) {
                expect(m_token == kString, "object key string");
                readToken();
                expect(m_token == ':', "colon");
                readToken();
            }
            finishValue(depth);
            if (isObject)
                lua_rawset(m_lua, -3);
            else
                lua_rawseti(m_lua, -2, index);
            readToken();
        }
    }

    lua_State *m_lua;
    const CjsonSettings &m_settings;
    QByteArrayView m_json;
    QByteArrayView m_rest;
    LuaText m_string;
    char m_token = '\0';
    int m_tokenPosition = 0;
    const char *m_fault = ""; ///< Why the token is kInvalid.
};

} // namespace

int cjsonDecode(lua_State *lua)
{
    luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
    const QByteArrayView json = stringArgument(lua, 1);
    if (json.size() >= 2 && json.first(2).contains('\0'))
        return luaL_error(lua, "JSON parser does not support UTF-16 or UTF-32");
    CjsonDecoder(lua, json.data()).pushAll();
    return 1;
}

} // namespace dynakv::redis
