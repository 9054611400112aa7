# SPDX-License-Identifier: GPL-3.0-or-later
"""Random Lua scripts, for the comparison with Redis. They use no key, and their results do not depend on the server.

Each script returns the results or the error of a few expressions. Their operands often have the wrong type.
"""

from collections.abc import Callable
from random import choice, choices, randint, random

NUMBERS = ["0", "1", "2", "3", "-1", "-2", "7", "60", "120", "255", "0.1", "0.5", "2.5", "-3.5", "1e15", "1e100",
           "2^31", "-2^31", "2^32 + 5", "2^53", "1700000000123", "1700000000.123456", "0x10", "1e-7"]
NUMERALS = ["'900'", "'1000'", "'10'", "' 5 '", "'0x1F'", "'1e3'", "'-0.50'", "'9007199254740993'"]
SMALL_NUMBERS = ["0", "1", "2", "3", "5", "-1", "-2", "-9", "40", "1.5", "'2'"]
WORDS = ["a", "b", "ab", "A", "1", "42", " ", "\t", ":", "-", ".", "%", "(", ")", "[", "]", "^", "$", "/", '"', "\\",
         "\0", "\n", "\x7f", "\xff", "user:17", "a=b"]
SINGLES = ["a", "b", "1", ":", " ", ".", ".", "%a", "%d", "%s", "%w", "%x", "%p", "%l", "%u", "%c", "%z", "%A", "%S",
           "%D", "%.", "%%", "%-", "%y", "[ab]", "[^:]", "[a-c1-3]", "[%d%s]", "[]]", "[^]a]", "[a-]", "[%]]", "[^%w]"]
PATTERN_PARTS = ["()", "%b()", "%b[]", "%baa", "%f[%w]", "%f[%W]", "%f[%z]", "%1", "%2", "%0", "(", ")", "[", "[a",
                 "%", "%b", "%f", "^", "$", "*", "-", "\0"]
REPLACEMENTS = ["''", "'x'", "'%0%0'", "'<%1>'", "'%2%1'", "'%%'", "'%'", "'%x'", "7", "{a = 1, b = false, ab = {}}",
                "string.upper", "function(a, b) return b end", "function(...) return select('#', ...) end", "true"]
FORMATS = ["%d", "%5d", "%s", "%-6s|", "%.3f", "%g", "%.17g", "%x", "%e", "%q", "%05.1f", "%i%%", "%z"]
JSON_PARTS = ["{", "}", "[", "]", ":", ",", " ", "\n", '"', "\\", "true", "false", "null", "nul", "\0", "x", "-", "+1"]
JSON_VALUES = ["1", "-0", "0.10", "1e3", "1E+400", "12345678901234567890", "01", "0x1f", "inf", "-Infinity", "1.",
               "true", "false", "null", '""', '"a"', '"a/b\\/"', '"\\n\\t\\b\\f\\r\\"\\\\"', '"\\u0041\\u00fc\\u20ac"',
               '"\\ud83d\\ude00"', '"\\u0000"', '"\xff\t"', '"\\ud83d"', '"\\udc00"', '"\\u12g4"', '"\\x"']
JSON_SETTINGS = ["encode_sparse_array(true)", "encode_sparse_array(false, 0)", "encode_sparse_array('on', 1, 2)",
                 "encode_max_depth(2)", "decode_max_depth(1)", "encode_number_precision(3)", "encode_keep_buffer()",
                 "encode_number_precision(15)", "encode_invalid_numbers(true)", "encode_invalid_numbers('null')",
                 "decode_invalid_numbers(false)", "decode_invalid_numbers('null')", "decode_max_depth(1, 2)"]
# Each is the body of a function. x and y stand for any values.
STATEMENTS = [
    "local t = setmetatable({}, {__index = function(_, k) return k .. '!' end}) return t[x], rawget(t, 1)",
    "local m = {__add = function(a, b) return b end, __concat = type} local t = setmetatable({}, m) "
    "return t + x, y .. t",
    "return tostring(setmetatable({}, {__tostring = function() return 'own' end})), getmetatable('').__index == string",
    "return setmetatable({}, {__call = function(_, ...) return select('#', ...), ... end})(x, y)",
    "return xpcall(function() error({code = x}) end, function(e) return e.code end)",
    "return xpcall(function() redis.call('echo') end, function(e) return e.err end)",
    "local _, e = pcall(error, {err = x}) return e", "return pcall(redis.call, 'echo', x)",
    "error('no', 2)", "assert(x, 'no')",
    "local f = coroutine.wrap(function(a) return coroutine.yield(a) end) return f(x), f(y), pcall(f)",
    "local function f(n) return n == 0 and 0 or 1 + f(n - 1) end return f(300)",
    "local function f(...) return arg.n end return f(x, y)",
    "return loadstring('return ... , 2')(x)", "return loadstring('return +')", "return loadstring('\\27Lua')",
    "local parts = {'return ', 4, '2'} return load(function() return table.remove(parts, 1) end)()",
    "local t = {x, 1, y} table.sort(t) return t", "local t = {'b', 'a', 'B', ''} table.sort(t) return t",
    "local t = {1, 2, 3} table.insert(t, 2, x) return table.remove(t, 1), table.remove(t), table.getn(t), t",
    "return unpack({1, 2, 3}, 2), unpack({}, 1, 1e4)", "return unpack({x, y}, -1, 3)",
    "math.randomseed(1700000000123) return math.random(), math.random(10), math.random(-5, 5), math.random(0)",
    "local n = 0 for i = 1, 2, 0.25 do n = n + i end return n .. ''",
    "return redis.error_reply(x)", "return redis.status_reply(x)", "return redis.sha1hex(x)",
    "return redis.log(redis.LOG_DEBUG, x)", "return redis.log(9, 'a')", "return redis.setresp(x)",
    "return redis.set_repl(redis.REPL_ALL), redis.breakpoint(), redis.debug(x), redis.acl_check_cmd('ping')",
    "return _VERSION, table.unpack, math.tointeger, string.gfind == string.gmatch, type(collectgarbage('count'))",
]
REPLY_TYPES = ["{double = 2.5}", "{double = 1 / 0}", "{double = 'x'}", "{map = {a = 1, b = {set = {c = true}}}}",
               "{set = {}}", "{big_number = '123456789012345678901'}", "{true, false}",
               "{verbatim_string = {format = 'md', string = 'a'}}", "{verbatim_string = {}, 1}", "{err = 'A b\\r\\n'}"]
FIRST_LINES = ["#!lua\n", "#!lua flags=\n", "#!lua flags=no-writes\n", "#!lua  flags=allow-oom,allow-stale \r\n",
               "#!lua flags=no-cluster flags=no-writes,allow-cross-slot-keys\n", "#!lua flags=other\n", "#!js\n",
               "#!lua name=a\n", "#!lua flags=no-writes,\n"]
# A reply would cut numbers to integers, and end at the first nil. The sign of NaN depends on the processor.
SHOW = """local function show(...)
  local all = {}
  for i = 1, select('#', ...) do
    local v = select(i, ...)
    if type(v) == 'table' then
      all[i] = {}
      for key, item in pairs(v) do table.insert(all[i], show(key, item)) end
    else
      all[i] = v ~= v and 'nan' or type(v) == 'number' and string.format('%.17g', v) or type(v) == 'string' and
        '"' .. v or type(v) == 'function' and 'function' or tostring(v)
    end
  end
  return all
end
"""


def literal(text: str) -> str:
    return "'" + "".join(c if c.isalnum() and c.isascii() else f"\\{ord(c):03}" for c in text) + "'"


def several(part: Callable[[], str], most: int, separator: str = "") -> str:
    return separator.join(part() for _ in range(randint(0, most)))


def text() -> str:
    return literal(several(lambda: choice(WORDS), 8))


def number() -> str:
    return f"({choice(NUMBERS)})" if random() < 0.8 else choice(NUMERALS)


def scalar() -> str:
    return choices([number(), text(), "nil", "true", "false"], [10, 6, 1, 1, 1])[0]


def table(depth: int = 0) -> str:
    def item() -> str:
        key = choices(["", "a = ", "name = ", "['a/b'] = ", "[5] = ", "[20] = ", "[0.5] = ", "[true] = "],
                      [24, 4, 4, 2, 2, 1, 1, 0.3])[0]
        return key + choices([table(depth + 1) if depth < 2 else "{}", scalar(), "cjson.null", "1 / 0", "type"],
                             [8, 24, 2, 1, 0.3])[0]

    return "{" + several(item, 4, ", ") + "}"


def pattern_items(depth: int = 0) -> str:
    def item() -> str:
        if random() < 0.2 and depth < 2:
            return f"({pattern_items(depth + 1)})"
        return choice(PATTERN_PARTS) if random() < 0.15 else choice(SINGLES) + choice(["", "", "*", "+", "-", "?"])

    return several(item, 3)


def pattern() -> str:
    return literal(choice(["", "", "", "^"]) + pattern_items() + choice(["", "", "", "$"]))


def json(depth: int = 0) -> str:
    if random() < 0.04:
        return choice(JSON_PARTS)
    if depth > 2 or random() < 0.4:
        return choice(JSON_VALUES)
    if random() < 0.5:
        return "[" + several(lambda: json(depth + 1), 3, ", ") + "]"
    return "{" + several(lambda: f'"{choice("abcde")}":{json(depth + 1)}', 3, ",") + "}"


def arithmetic() -> str:
    operator = choice(["+", "-", "*", "/", "%", "^", "..", "<", "==", "<="])
    function = choice(["floor", "ceil", "abs", "max", "min", "fmod", "modf", "pow", "ldexp", "mod"])
    return choice([f"return {number()} {operator} {scalar()}", f"return 'w:' .. {number()} / {choice(NUMBERS[1:])}",
                   f"return math.{function}({number()}, {number()})", f"return tonumber({scalar()})",
                   f"return tonumber({choice(NUMERALS)}, 16)", f"return tostring({scalar()})",
                   f"return string.format('{choice(FORMATS)}', {scalar()})"])


def search() -> str:
    position = choice(["", "", f", {choice(SMALL_NUMBERS)}"])
    return choice([
        f"return string.find({text()}, {pattern()}{position})", f"return string.match({text()}, {pattern()}{position})",
        f"return string.find({text()}, {literal(choice([*WORDS, '']))}, {choice(SMALL_NUMBERS)}, {scalar()})",
        f"return string.gsub({text()}, {pattern()}, {choice(REPLACEMENTS)}{position})",
        f"local t = {{}} for a, b in string.gmatch({text()}, {pattern()}) do t[#t + 1] = {{a, b}} end return t",
        f"return string.{choice(['sub', 'byte', 'rep'])}({text()}, {choice(SMALL_NUMBERS)}{position})"])


def bits() -> str:
    function = choice(["tobit", "bnot", "bswap", "band", "bor", "bxor", "lshift", "rshift", "arshift", "rol", "ror"])
    return choice([f"return bit.{function}({number()}, {scalar()}, {number()})",
                   f"return bit.tohex({number()}), bit.tohex({number()}, {choice([*SMALL_NUMBERS, '-2^31'])})"])


def cjson() -> str:
    """Settings go to a new `cjson`, because Redis keeps those of the global one for later scripts."""
    call = choice([f"encode({table()})", f"encode({scalar()})", f"decode({literal(json())})",
                   f"encode(cjson.decode({literal(json())}))"])
    if random() < 0.7:
        return f"return cjson.{call}"
    return f"local own = cjson.new() return {{own.{choice(JSON_SETTINGS)}}}, own.{call}"


def statement() -> str:
    return f"local x, y = {scalar()}, {scalar()} {choice(STATEMENTS)}"


def script() -> str:
    first_line = choice(FIRST_LINES) if random() < 0.1 else ""
    if random() < 0.1:
        return f"{first_line}redis.setresp({choice([2, 3])}) return {choice(REPLY_TYPES)}"
    bodies = [choices([arithmetic, search, bits, cjson, statement], [3, 5, 1, 4, 2])[0]() for _ in range(randint(1, 5))]
    if random() < 0.1:
        return f"{first_line}{SHOW}return show((function() {bodies[0]} end)())"
    return first_line + SHOW + "return {" + ",\n".join(f"show(pcall(function() {body} end))" for body in bodies) + "}"
