# SPDX-License-Identifier: GPL-3.0-or-later
"""Random commands that job queues use: pops, streams, bits, HyperLogLog, and the Lua libraries for packed data.

No command waits, and no reply has a time.
"""

from random import choice, choices, randbytes, randint, random, randrange

import commands
import several_keys
from commands import NOT_INTEGERS, index, integer, member, value

STREAMS = ["stream", "stream", "stream", "stream:2"]
LAST = 2**64 - 1
NOT_IDS = ["", "x", "1-", "-1", "1-2-3", "1.0", LAST + 1, "-", "+", "$", ">"]
last_ms = 0  # The ids of new entries mostly rise.


def mistaken(command):
    return choice([command[:-1], [*command, "extra"]]) if random() < 0.04 else command


def pop():
    kind = choice(["list", "zset"])
    keys = [several_keys.key_for(kind) for _ in range(randint(1, 3))]
    timeout = choice([0.001] * 9 + [-1, "x", "", "1e", "nan"])
    end = choice([*{"list": ["LEFT", "right"], "zset": ["MIN", "max"]}[kind] * 9, "x"])
    counted = [choice([len(keys)] * 9 + [0, 9, "x"]), *keys, end, *choice([[], ["COUNT", choice([1, 2, 50, 0, "x"])]])]
    forms = {"list": [["BLPOP", *keys, timeout], ["BRPOP", *keys, timeout], ["LMPOP", *counted],
                      ["BLMPOP", timeout, *counted], ["BRPOPLPUSH", keys[0], keys[-1], timeout],
                      ["BLMOVE", keys[0], keys[-1], end, "RIGHT", timeout]],
             "zset": [["BZPOPMIN", *keys, timeout], ["BZPOPMAX", *keys, timeout], ["ZMPOP", *counted],
                      ["BZMPOP", timeout, *counted], ["ZRANGESTORE", keys[0], keys[-1], *commands.zrange_arguments()]]}
    # Redis answers a timeout of these two with another null than in MULTI.
    command = choice(forms[kind])
    run = commands.as_transaction([command]) if "MOVE" in command[0] or "PUSH" in command[0] else [command]
    return [*(several_keys.filling(kind) if random() < 0.4 else []), *run, *several_keys.contents(keys[0])]


def some_id():
    if random() < 0.02:
        return choice(NOT_IDS[:7])
    ms = max(last_ms - choice([randrange(6), randrange(40), randrange(last_ms + 1)]), 0)
    return choice([f"{ms}-0", f"{ms}-0", f"{ms}-1", ms])


def id_range():
    def bound(end):
        return end if random() < 0.5 else f"({some_id()}" if random() < 0.2 else some_id()

    return [bound("-"), bound("+")]


def trimming(size):
    bound = choice([["MAXLEN", *choice([[], ["="]]), choice([randint(size // 2, 2 * size)] * 9 + [0, -1, "x"])],
                    ["MINID", max(last_ms - randint(size // 2, 2 * size), 0)], ["MAXLEN", 5, "LIMIT", 2]])
    return [*bound, *choice([[], [], ["KEEPREF"], ["DELREF"], ["acked"], ["ACKED"]])]


def new_entry(key, size):
    global last_ms
    last_ms += choice([0, 1, 1])
    options = [*(trimming(size) if random() < 0.1 else []), *(["NOMKSTREAM"] if random() < 0.05 else [])]
    new_id = choice([f"{last_ms}-*"] * 8 + [last_ms, some_id()])
    return ["XADD", key, *options, new_id, *(word for _ in range(randint(1, 2)) for word in (member(), member()))]


def on_stream(size):
    key = choice(STREAMS) if random() < 0.97 else choice(["list", "absent"])
    group, consumer = choice(["g", "g", "g", "g", "g2", b"g\0", ""]), choice(["ada", "bob", b"\xff", ""])
    count = choice([[], ["COUNT", choice([1, 2, 5, 40, 0, -1])]])
    few = ["COUNT", choice([1, 2, 5, 40])]
    ids = [some_id() for _ in range(choice([1, 2, 6]))]
    keys = choice([[key], [key], [key, choice(STREAMS)]])
    claims = sum(choices([["FORCE"], ["JUSTID"], ["RETRYCOUNT", 7], ["LASTID", some_id()]], k=randint(0, 2)), [])
    start = [choice(["$", 0, some_id()]), *choice([[], [], [], ["ENTRIESREAD", choice([0, 3, -1, -2])]])]
    forms = [
        *[new_entry(key, size)] * 6, ["XLEN", key], ["XDEL", key, *ids], ["XTRIM", key, *trimming(size)],
        ["XRANGE", key, *id_range(), *count], ["XREVRANGE", key, *id_range()[::-1], *count],
        ["XSETID", key, some_id(), *choice([[], ["ENTRIESADDED", choice([2 * last_ms, 0, -1])]])],
        ["XREAD", *count, *choice([[], ["BLOCK", 1]]), "STREAMS", *keys, *(choice([some_id(), "$"]) for _ in keys)],
        *[["XREADGROUP", "GROUP", group, consumer, *few, *choice([[], [], ["NOACK"]]), "STREAMS", *keys,
           *(choice([">", ">", ">", 0, some_id()]) for _ in keys)]] * 4,
        ["XGROUP", "CREATE", key, group, *start, *choice([[], ["MKSTREAM"]])],
        ["XGROUP", *choice([["SETID", key, group, *start]] * 3 + [["DESTROY", key, group]])],
        ["XGROUP", choice(["CREATECONSUMER", "DELCONSUMER"]), key, group, consumer],
        *[["XACK", key, group, *ids]] * 2, ["XPENDING", key, group],
        ["XCLAIM", key, group, consumer, choice([0, 0, 10**9]), *ids, *claims],
        ["XAUTOCLAIM", key, group, consumer, choice([0, 0, 10**9]), id_range()[0], *count, *choice([[], ["JUSTID"]])],
        ["XINFO", "GROUPS", key], ["TYPE", key],
        ["EVAL", WITHOUT_FIELDS, 0, 3, 3, "XPENDING", key, group, *id_range(), 50, *choice([[], [consumer]])],
        ["EVAL", WITHOUT_FIELDS, 0, 6, 8, "XINFO", "CONSUMERS", key, group],
        ["EVAL", "local r = redis.call(unpack(ARGV)) r[4], r[6] = 0, 0 return r", 0, "XINFO", "STREAM", key],
        ["EVAL", WITHOUT_TIMES, 0, "XINFO", "STREAM", key, "FULL", *count],
        ["EVAL", CLAIMING, 0, "XREADGROUP", "GROUP", group, consumer, "CLAIM", choice([0, 0, 10**9, -1]), "STREAMS",
         key, ">"]]
    return [choice(forms)] if random() < 0.998 else [["DEL", key]]


# Runs a command, and clears the times in the rows of its reply.
WITHOUT_FIELDS = ("local r = redis.call(unpack(ARGV, 3)) "
                  "for _, row in ipairs(r) do for i = ARGV[1], ARGV[2] do row[i] = 0 end end return r")
WITHOUT_TIMES = """local function clear(row)
  for i, each in ipairs(row) do
    if type(each) == 'table' then clear(each) elseif type(each) == 'number' and each > 1e12 then row[i] = 0 end
    if row[i - 1] == 'active-time' then row[i] = 0 end
  end
end
local r = redis.call(unpack(ARGV)) r[4], r[6] = 0, 0 clear(r) return r"""
# The order of the claimed entries depends on the times of their deliveries.
CLAIMING = """local r, found = redis.call(unpack(ARGV)), {}
for i, entry in ipairs(r and r[1][2] or {}) do found[i] = entry[1] .. ' ' .. #entry[2] .. ' ' .. entry[4] end
table.sort(found) return found"""
# The ids depend on the time, so this counts the entries and compares ids with each other.
NAMING = """local first = redis.call('xadd', 'named', unpack(ARGV))
local second = redis.call('xadd', 'named', unpack(ARGV))
return {first == second, redis.call('xlen', 'named'), unpack(redis.call('xinfo', 'stream', 'named'), 15, 26)}"""
SEARCHING = """local at, found = '0', {}
redis.call(unpack(ARGV, 2))
repeat
  local page = redis.call('scan', at, 'match', ARGV[1])
  at = page[1]
  for _, name in ipairs(page[2]) do found[name] = true end
until at == '0'
local names = redis.call('keys', ARGV[1])
for _, name in ipairs(names) do assert(found[name]) found[name] = nil end
return {#names, next(found) == nil, redis.call('dbsize'), #redis.call('info', 'cluster')}"""


def naming():
    name = choice([["IDMP", choice("pq"), randrange(300)], ["IDMPAUTO", choice("pq")], ["IDMPAUTO", "p"] * 2])
    fields = choice([["a", 1, "b", randrange(9)], ["b", randrange(9), "a", 1]])
    # A name is forgotten after 100 seconds, so the stream lives only for one pipeline.
    return [*(["EVAL", NAMING, 0, *name, choice(["*"] * 9 + [1]), *fields] for _ in range(2)), ["DEL", "named"]]


def searching():
    change = choice([["SET", "found", 1], ["DEL", "found"], ["DEL", "a", "list"], ["RENAME", "a", "found"]])
    pattern = choice(["*", "f*", "?", "zset*"])
    return choice([[["EVAL", SEARCHING, 0, pattern, *change]],
                   commands.as_transaction([change, ["KEYS", pattern], ["DBSIZE"]])])


def long_stream(size):
    """Yields pipelines in which a stream and its pending entries grow to some `size` rows, and shrink."""
    yield [["DEL", *STREAMS], ["XGROUP", "CREATE", "stream", "g", 0, "MKSTREAM"]]
    for length in [size] * 4 + [size // 8, 4]:
        yield [*(new_entry("stream", 4 * size) for _ in range(length // 4)), ["XTRIM", "stream", "MAXLEN", length],
               ["XREADGROUP", "GROUP", "g", "ada", "COUNT", length // 5 + 1, "STREAMS", "stream", ">"]]
        yield [command for _ in range(100) for command in on_stream(length)]
    yield [["XRANGE", "stream", "-", "+"], ["DEL", *STREAMS]]


def on_bits():
    def field():
        action = choice(["GET", "SET", "INCRBY", "incrby"])
        kind = choice([f"{choice('iu')}{choice([1, 2, 7, 8, 16, 33, 63])}"] * 19 + ["i64", "i64", "u64", "i0", "x"])
        number = [] if action == "GET" else [choice([randint(-300, 300), randint(-2**40, 2**40), "x"])]
        overflow = choice([[], ["OVERFLOW", choice(["WRAP", "SAT", "fail"] * 9 + ["x"])]])
        return [*overflow, action, kind, choice([offset(), f"#{randrange(4)}"]), *number]

    def offset():
        return choice([randrange(90)] * 19 + [-1, 2**32, *NOT_INTEGERS[:2]])

    key, *others = (several_keys.key_for("string") for _ in range(3))
    span = [choice([index(), randint(-99, 99)]), index(), choice(["BIT", "byte", "x"])][:randint(0, 3)]
    forms = [["SETBIT", key, offset(), choice([0, 1, 1, 2])], ["GETBIT", key, offset()], ["BITCOUNT", key, *span],
             ["BITPOS", key, choice([0, 1, 0, 1, 2]), *span], ["SET", key, randbytes(randrange(9))],
             ["BITOP", choice(["AND", "or", "XOR", "NOT", "DIFF", "DIFF1", "ANDOR", "ONE", "x"]), key,
              *choices([key, *others], k=randint(1, 3))],
             *([name, key, *(word for _ in range(randint(0, 3)) for word in field())]
               for name in ("BITFIELD", "BITFIELD", "BITFIELD_RO"))]
    return [mistaken(choice(forms)), ["GET", key]]


def on_sketch():
    key, *others = (choice(["sketch", "sketch:2", "sketch:3"] * 9 + ["list", "a"]) for _ in range(3))
    elements = [choice([value(), randrange(10**9), randrange(10**9)]) for _ in range(choice([0, 1, 9, 9, 900]))]
    # The bytes of a sketch differ, see docs/redis.md. So none stays in a key that other commands read.
    return [choice([["PFADD", key, *elements]] * 4 + [["PFMERGE", key, *others], ["DEL", key]]),
            ["PFCOUNT", key], ["PFCOUNT", key, *others], *([["DEL", key]] if key in ("a", "list") else [])]


def lua_value(depth=0):
    number = choice([2**choice([5, 7, 8, 15, 16, 31, 32, 52]) * choice([1, -1]) + randint(-1, 1), 0.5, 0.1, 1e300])
    items = [lua_value(depth + 1) for _ in range(choice([0, 1, 3, 17]) if depth < 2 else 0)]
    return choice([str(number), str(number), "true", "false", f"string.rep('x', {choice([0, 31, 32, 255, 256])})",
                   "{" + ", ".join(items) + "}", f"{{a = {number}}}", f"{{[3] = {number}}}"])


def some_number():
    return f"{choice(['', '-'])}{randrange(10 ** randint(1, 12))}e{randint(-25, 9)}"


def packing():
    fields = choices("b B h H i3 I l L T f d s c2 x < > !4 i8".split(), k=5)
    form, numbers = " ".join(fields), ", ".join(str(randint(-70000, 70000)) for _ in fields)
    data = choice([randbytes(randrange(5)), b"\x92\x01\xa1a\xc3", b"\xde\0\1\xa1a\xd1\xff\0\5"])
    return [["EVAL", f"local ok, r = pcall(function() return {{{call}}} end) return ok and r", 0, data] for call in [
        f"cmsgpack.pack({lua_value()}, {lua_value()})", f"cmsgpack.pack(cmsgpack.unpack(cmsgpack.pack({lua_value()})))",
        "cmsgpack.pack(cmsgpack.unpack(ARGV[1]))", f"cmsgpack.pack(cmsgpack.unpack_one(ARGV[1], {randrange(4)}))",
        f"cmsgpack.pack(cmsgpack.unpack_limit(ARGV[1], {randrange(3)}, {randrange(3)}))",
        f"struct.pack('{form}', {numbers})", f"struct.size('{form}')",
        f"cmsgpack.pack(struct.unpack('{form}', struct.pack('{form}', {numbers})))",
        "struct.unpack('Bc0', '\\2' .. ARGV[1])", f"redis.call('echo', {some_number()})", "os.clock() >= 0",
        "(function(j) j.decode_array_with_array_mt(true) return j.encode(j.decode('[[], {}, [1]]')) end)(cjson.new())"]]


def selecting():
    database = choice([0, 1, 1, 16, "x"])
    script = "redis.pcall('select', ARGV[1]) return redis.call('append', 'a', 'x')"
    steps = choices([["SELECT", database], ["SELECT", 0], ["APPEND", "a", integer()], ["STRLEN", "a"],
                     ["EVAL", script, 0, database]], k=randint(1, 5))
    return [*(commands.as_transaction(steps) if random() < 0.8 else steps), ["STRLEN", "a"], ["SELECT", 0]]


NAMES = """BLPOP BRPOP BLMPOP LMPOP BZPOPMIN BZPOPMAX BZMPOP ZMPOP ZRANGESTORE XADD XLEN XDEL XTRIM XRANGE XREVRANGE
    XSETID XREAD XREADGROUP XGROUP XACK XPENDING XCLAIM XAUTOCLAIM XINFO SETBIT GETBIT BITCOUNT BITPOS BITOP BITFIELD
    BITFIELD_RO PFADD PFCOUNT PFMERGE""".split()


def pipeline():
    weights = {pop: 4, lambda: on_stream(20): 20, on_bits: 5, on_sketch: 1, packing: 0.5, selecting: 1,
               naming: 0.5, searching: 0.5}
    return [command for _ in range(randint(1, 60)) for command in choices(list(weights), weights.values())[0]()]
