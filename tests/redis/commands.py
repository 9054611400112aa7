# SPDX-License-Identifier: GPL-3.0-or-later
"""Random Redis commands with many corner cases. Each expiry is in the past or far in the future."""

import hashlib
from random import choice, choices, randbytes, randint, random, randrange

MAX, MIN = 2**63 - 1, -2**63
KEYS = ["a", "b", "c", "ab", "A", "user:1", "a/b", "../a", "a b", "a*", "[a]", "%41", "ü", "", b"\0\xff\r\n",
        "k" * 900, "hash", "set", "zset", "list"]
PATTERNS = ["*", "a*", "?", "??", "*b", "*/*", "[ab]", "[^a]", "[a-c]*", "[c-a]", "a\\*", "\\[a]", "[a", "a\\",
            "user:*", "*:?", "**a**", "a", "A*", "x*", b"\0*", "k*k"]
NOT_INTEGERS = ["", "x", " 1", "1 ", "+1", "01", "-0", "1.0", "1e5", "0x10", MAX + 1, MIN - 1, b"1\0"]
INTEGERS = [0, 1, -1, 2, 10, -7, 1000, 2**31, 2**53 + 1, MAX, MAX - 1, MIN, MIN + 1]
FLOATS = ["0.1", "-0.1", "1.5", "10.50", "3.0e3", "5.", ".5", "-0.0", "1E-5", "1e-30", "1e17", "1e300", "1e5000",
          "inf", "-inf", "nan", "1,5", "1e"]
TEXTS = ["", "x", "hello world", '"quoted"', '""', '"\\u0041"', '"', '{"a":1}', '{ "a" : 1.0 }', '{"a":1,"a":2}',
         '{"a":1}\n', '{"value":1}', "[1, 2]", "[", "]", "null", "true", "grüße", "\r\n", "+OK\r\n", b"\0",
         b"\xff\xfe", b'["\xff"]', '["\\ud800"]', "[" * 200 + "]" * 200]
# Fields and members. Some need Base64 or an escape in JSON, and some have another order in UTF-16 than in UTF-8.
MEMBERS = ["a", "b", "c", "ab", "A", 1, "", 2, 10, -1, "01", "user:1", "a*", "[a]", "ü", "\uffff", "\U0001f600",
           "\ufeffa", '"', "\\", "\x7f", "value", "base64:", "base64:YQ==", "base64:/w==", "base64:!", b"\xff",
           b"\0", b"a\0b", b"\0\xff\r\n", b"\xc0\x80", b"\xed\xa0\x80", b"\xc3", "k" * 100]
SCORES = ["0.1", "-0.1", "1.5", "2.50", "3.0e3", "5.", ".5", "+5", "1E-5", "1e-30", "5e-324", "1e15", "1e17", "1e300",
          "1.7976931348623157e308", "1700000000.123456", "0x10", 2**53 + 1, MAX, MIN, "inf", "+inf", "-inf", "Infinity"]
NOT_SCORES = ["", "x", " 1", "1 ", "nan", "1,5", "1e", "1e400", "1e-400", "(", "((1", "[1", "-", "+", b"1\0"]
# These times repeat, so GT and LT also meet equal ones. The last one is the last second of the year 9999.
FIXED_TIMES_MS = [4102444800000, 4102444800001, 4102444800499, 4102444800500, 4102444801000, 253402300799000]

# ARGV[1] and ARGV[2] of these scripts are random values.
SCRIPTS_WITH_KEY = [
    "return {KEYS[1], ARGV[1], #KEYS, #ARGV}",
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end",
    "local n = redis.call('incr', KEYS[1]) if n == 1 then redis.call('pexpire', KEYS[1], 5000000000000) end "
    "return n > 1",
    "redis.call('set', KEYS[1], ARGV[1]) redis.call('append', KEYS[1], ARGV[2]) return redis.call('get', KEYS[1])",
    "redis.call('set', KEYS[1], ARGV[1]) return redis.call('incr', KEYS[1]) > 0",  # An error keeps the first write.
    "local r = redis.pcall('incr', KEYS[1]) return type(r) == 'table' and r.err or type(r)",
    "local r = redis.call('get', KEYS[1]) return {type(r), r == false, r}",
    "return redis.call('set', KEYS[1], ARGV[1]).ok",
    "return {redis.call('set', KEYS[1], ARGV[1], 'NX'), redis.call('strlen', KEYS[1])}",
    "return (pcall(redis.call, 'incr', KEYS[1]))",
    "return redis.call('incrby', KEYS[1], 10 / 2) > 0",
    *(f"redis.call('set', KEYS[1], {number}) return redis.call('get', KEYS[1])"
      for number in ["5", "5.0", "0.1", "-1.5", "1e15", "2^53", "1e100", "true", "nil", "{}"]),
]
SCRIPTS_BY_KIND = {
    "hash": [
        "redis.call('hset', KEYS[1], ARGV[1], ARGV[2]) return redis.call('hmget', KEYS[1], 'none', ARGV[1])",
        "local all = redis.call('hgetall', KEYS[1]) return {#all, table.maxn(all), redis.call('hlen', KEYS[1])}",
        "for _, field in ipairs(redis.call('hkeys', KEYS[1])) do redis.call('hdel', KEYS[1], field) end "
        "return {redis.call('type', KEYS[1]), redis.call('ttl', KEYS[1])}",
        "redis.setresp(3) local n = 0 for _ in pairs(redis.call('hgetall', KEYS[1]).map) do n = n + 1 end return n",
        "redis.call('hset', KEYS[1], 'a', 0.25) return redis.call('incr', KEYS[1])"],
    "set": [
        "local member = redis.call('spop', KEYS[1]) return member and redis.call('sadd', KEYS[1], member)",
        "redis.setresp(3) return redis.call('smembers', KEYS[1]).set.a",
        "local member = redis.call('srandmember', KEYS[1]) return member and redis.call('sismember', KEYS[1], member)"],
    "zset": [
        "redis.call('zremrangebyscore', KEYS[1], '-inf', 1.5) redis.call('zadd', KEYS[1], 7 / 2, ARGV[1]) "
        "return redis.call('zrange', KEYS[1], 0, -1, 'withscores')",
        "redis.setresp(3) return {redis.call('zrange', KEYS[1], 0, 2, 'withscores'), redis.call('zscore', KEYS[1], 1)}",
        "local score = redis.call('zscore', KEYS[1], 'a') return {type(score), score}",
        "return redis.call('zadd', KEYS[1], math.huge, ARGV[1], -math.huge, ARGV[2])"],
    "list": [
        "redis.call('lpush', KEYS[1], ARGV[1], ARGV[2]) redis.call('ltrim', KEYS[1], 0, 4) "
        "return redis.call('lrange', KEYS[1], 0, -1)",
        "return {redis.call('lpop', KEYS[1], 100), redis.call('lpop', KEYS[1], 1), redis.call('exists', KEYS[1])}"],
}
# These scripts run the command in ARGV.
FORWARDING_SCRIPTS = [f"return redis.{function}(unpack(ARGV))" for function in ("call", "pcall")] + [
    "#!lua flags=no-writes\nreturn redis.pcall(unpack(ARGV))"]
SCRIPTS = [f"return {expression}" for expression in [
    "", "nil", "true", "false", "1", "-1", "3.99", "-3.99", "2^53", "7 / 2", "7 % 3", "'1'", "''", "'a\\0b'", "1, 2",
    "{}", "{1, 'a', {2, {}}}", "{1, nil, 2}", "{true, false, 1.5}", "{a = 1}", "{ok = 'fine'}",
    "{err = 'MY error'}", "{1, {err = 'MY error'}, {ok = 'fine'}}", "{ok = 1}",
    "redis.status_reply('fine')", "redis.error_reply('MY error')",
    "redis.status_reply('a\\r\\nb')", "redis.sha1hex(ARGV[1])", "ARGV", "ARGV[3]", "#ARGV[1]", "ARGV[1] .. ARGV[2]",
    "string.sub(ARGV[1], 2, -2)", "string.upper(ARGV[1])", "{string.find(ARGV[1], '%d+')}", "table.concat(ARGV, ',')",
    "string.format('%d %s', 5, 'a')", "tonumber('12') + 1", "tonumber('x')", "tostring(12)", "math.floor(7.5)",
    "math.max(1, 2)", "{unpack({1, 2})}", "redis.call('ping')", "redis.call('echo', ARGV[1])", "redis.call()",
    "redis.call('nothing')", "redis.pcall('get')", "redis.call('multi')", "unknown", "nil + 1", "error('failed')", "(",
    "table.maxn({})", "table.maxn({1, 2, [7] = 3, a = 4})", "table.maxn(ARGV)", "table.maxn(1)",
    "string.sub(redis.REDIS_VERSION, 2, 2)",
]] + ["local n = 0 for i, v in ipairs(ARGV) do n = n + i * #v end return n", "global = 1", "error({err = 'MY error'})"]

# These commands need no key, and each is complete.
OTHERS = [line.split() for line in """
    PING; PING a; PING a b; ECHO a; ECHO; TIME; TIME a; SELECT 0; SELECT 0; SELECT 1; SELECT 15; SELECT 16; SELECT -1;
    SELECT x; SELECT; HELLO; HELLO 2; HELLO 3; HELLO 3 SETNAME hello; HELLO 1; HELLO 4; HELLO x; HELLO 3 NOTHING; RESET;
    RESET a; CLIENT GETNAME; CLIENT GETNAME; CLIENT SETNAME a; CLIENT SETNAME ü; CLIENT SETNAME; CLIENT GETNAME a;
    CLIENT NOTHING; CLIENT; EXEC; DISCARD; UNWATCH; UNWATCH a; WATCH; MULTI a; NOTHING; NOTHING a b; KEYS; DBSIZE a;
    SCAN; SCAN x; SCAN 0 COUNT 0; SCAN 0 COUNT x; SCAN 0 MATCH; SCAN 0 NOTHING a; FLUSHDB a; FLUSHALL SYNC ASYNC;
    EVAL return; EVAL return x; EVAL return -1; EVAL return 1; EVALSHA a 0; SCRIPT; SCRIPT NOTHING; SCRIPT LOAD;
    SCRIPT EXISTS; SCRIPT EXISTS a; SCRIPT FLUSH a""".split(";")]
OTHERS += [["CLIENT", "SETNAME", ""], ["CLIENT", "SETNAME", "a b"]]


# The number of entries of the collection that the commands are made for. 0: a few.
large_size = 0


def key():
    if random() < 0.4:
        return choice(list(ARGUMENTS_BY_KIND))
    return choice(KEYS[:3] if random() < 0.6 else KEYS)


def integer():
    return choice(NOT_INTEGERS) if random() < 0.1 else choice([randint(-20, 20), choice(INTEGERS)])


def value():
    if random() < 0.05:
        return randbytes(choice([1, 8, 300, 20000]))
    return choice(choice([INTEGERS, INTEGERS, range(100), NOT_INTEGERS, FLOATS, TEXTS, TEXTS]))


def index():
    if large_size and random() < 0.7:
        return randint(-large_size - 9, large_size + 9)
    return integer() if random() < 0.2 else randint(-8, 8)


def member():
    if large_size and random() < 0.9:
        name = choice([*MEMBERS, ",", ":", '",', "]"])
        return (name if isinstance(name, bytes) else str(name).encode()) + b"%d" % randrange(large_size // 30)
    return value() if random() < 0.03 else choice(MEMBERS[:6] if random() < 0.5 else MEMBERS)


def score():
    if large_size and random() < 0.7:
        return randint(-large_size, large_size) / 4
    return choice(NOT_SCORES) if random() < 0.03 else choice(SCORES) if random() < 0.3 else randint(-5, 5)


def score_range():
    """Returns the lower and the upper bound. They may be in the wrong order."""
    def bound(infinity):
        text = infinity if random() < 0.3 else score()
        return f"({text}" if random() < 0.3 and not isinstance(text, bytes) else text

    return [bound("-inf"), bound("+inf")]


def several(*makers):
    return [make() for _ in range(choice([1, 1, 2, 3, 8])) for make in makers]


def optional_count():
    return choice([[], [], [randint(0, 3)], [index()]])


def expiry(unit):
    """Returns a time for the unit EX, PX, EXAT or PXAT."""
    unit_ms = 1 if unit.startswith("P") else 1000
    if random() < 0.2:
        overflows = [] if unit == "PXAT" else [MAX]
        return choice([0, -1, -1000, MIN, choice(NOT_INTEGERS), *overflows, *([1, 1000000] if "AT" in unit else [])])
    return (choice(FIXED_TIMES_MS) if "AT" in unit else randrange(10**9, 10**14)) // unit_ms


def options(*names):
    """Returns a few of these options. They may repeat or exclude each other."""
    words = []
    for name in choices(names, k=choice([0, 0, 1, 1, 1, 2, 2, 3])):
        words.append(name if random() < 0.8 else name.lower())
        if name in UNITS:
            words.append(expiry(name))
        if name == "LIMIT":
            words += [choice([0, 1, 2, index()]), choice([-1, 1, 2, index()])]
    return words


def comparison():
    digest_of_1 = "65cd25028f98f158"
    return [choice(["IFEQ", "ifne", "IFDEQ", "IFDNE", "x"]), choice([value(), 1, digest_of_1, digest_of_1.upper()])]


def zadd_arguments():
    flags = options(*CONDITIONS, "CH", "CH", "INCR")
    return [*flags, *([score(), member()] if "INCR" in flags and random() < 0.8 else several(score, member))]


def zrange_arguments():
    flags = options("REV", "WITHSCORES", "WITHSCORES", "LIMIT")
    if random() < 0.5:
        return [index(), index(), *flags]
    return [*score_range()[::-1 if "REV" in flags else 1], *choice([["BYSCORE", *flags], [*flags, "byscore"]])]


def lex_range():
    def bound(infinity):
        if random() < 0.3:
            return infinity if random() < 0.8 else choice(["-", "+", "", "a", "-a", b"+\0a", "[", "("])
        name = member()
        return choice([b"[", b"("]) + (name if isinstance(name, bytes) else str(name).encode())

    return [bound("-"), bound("+")]


def random_entry_arguments(option):
    count = choice([randint(-20, 20)] * 5 + [choice([MAX, MIN, 2**62, 2**62 - 1, *NOT_INTEGERS])])
    return choice([[], [count], [count, option]])


def lpos_arguments():
    names = choices(["RANK", "RANK", "COUNT", "COUNT", "maxlen"], k=randint(0, 3))
    # Redis refuses the smallest rank, which it cannot negate.
    numbers = [choice([randint(-3, 3), randint(0, 3), index()]) for _ in names]
    return [member(), *(word for name, n in zip(names, numbers) for word in (name, MIN + 1 if n == MIN else n))]


def sort_arguments(is_ordered):
    patterns = [["GET", "#"], ["GET", "constant"], *([["BY", "nosort"]] * 4 if is_ordered else [])]
    return [*options("ASC", "DESC", "LIMIT"), *sum(choices(patterns, k=randint(0, 2)), [])]


def collection_scan_arguments():
    """The large COUNT makes Redis reply with one page too."""
    mistake = choice([["COUNT", 0], ["COUNT", "x"], ["TYPE", "hash"], ["NOTHING", "a"]]) if random() < 0.1 else []
    return ["x" if random() < 0.03 else 0, *choice([[], ["MATCH", choice(PATTERNS)]]), *mistake, "COUNT", 100000]


UNITS = ["EX", "PX", "EXAT", "PXAT"]
CONDITIONS = ["NX", "XX", "GT", "LT"]
# The arguments behind the key.
ARGUMENTS = {
    **dict.fromkeys("GET GETDEL MGET DEL UNLINK EXISTS TYPE STRLEN INCR DECR PERSIST".split(), list),
    **dict.fromkeys("TTL PTTL EXPIRETIME PEXPIRETIME".split(), list),
    **dict.fromkeys("SETNX GETSET MSET MSETNX APPEND".split(), lambda: [value()]),
    **dict.fromkeys("INCRBY DECRBY".split(), lambda: [integer()]),
    "SET": lambda: [value(), *options("NX", "XX", "GET", "KEEPTTL", *UNITS), *choice([[], [], comparison()])],
    "DELEX": lambda: choice([[], comparison(), comparison()]),
    "DIGEST": list,
    "SETEX": lambda: [expiry("EX"), value()],
    "PSETEX": lambda: [expiry("PX"), value()],
    "GETEX": lambda: options("PERSIST", "PERSIST", "KEEPTTL", *UNITS),
    **dict.fromkeys("GETRANGE SUBSTR".split(), lambda: [index(), index()]),
    "TOUCH": list,
    "SETRANGE": lambda: [choice([0, 0, 1, 3, 20, 5000, -1, 2**29, MAX, choice(NOT_INTEGERS)]), value()],
    "INCRBYFLOAT": lambda: [choice([choice(FLOATS), integer()])],
    "EXPIRE": lambda: [expiry("EX"), *options(*CONDITIONS)],
    "PEXPIRE": lambda: [expiry("PX"), *options(*CONDITIONS)],
    "EXPIREAT": lambda: [expiry("EXAT"), *options(*CONDITIONS)],
    "PEXPIREAT": lambda: [expiry("PXAT"), *options(*CONDITIONS)],
}
# The same for collections. Each kind is also the name of a key that mostly gets these commands.
ARGUMENTS_BY_KIND = {
    "hash": {
        **dict.fromkeys("HGETALL HLEN HKEYS HVALS".split(), list),
        **dict.fromkeys("HGET HEXISTS HSTRLEN".split(), lambda: [member()]),
        **dict.fromkeys("HMGET HDEL".split(), lambda: several(member)),
        **dict.fromkeys("HSET HMSET".split(), lambda: several(member, choice([value, value, member]))),
        "HSETNX": lambda: [member(), value()],
        "HINCRBY": lambda: [member(), integer()],
        "HINCRBYFLOAT": lambda: [member(), choice([choice(FLOATS), integer()])],
        "HRANDFIELD": lambda: random_entry_arguments("WITHVALUES"),
        "HSCAN": collection_scan_arguments},
    "set": {
        **dict.fromkeys("SMEMBERS SCARD".split(), list),
        **dict.fromkeys("SADD SREM SMISMEMBER".split(), lambda: several(member)),
        "SISMEMBER": lambda: [member()],
        # No member or all of them, so that both servers keep the same set. See also random_members().
        "SPOP": lambda: [choice([0, 0, 100000, MAX, -1, choice(NOT_INTEGERS)])],
        "SRANDMEMBER": lambda: choice([[], [randint(-20, 20)], [choice([MAX, MIN, *NOT_INTEGERS])]]),
        "SSCAN": collection_scan_arguments},
    "zset": {
        **dict.fromkeys("ZSCORE ZRANK ZREVRANK".split(), lambda: [member()]),
        **dict.fromkeys("ZREM ZMSCORE".split(), lambda: several(member)),
        **dict.fromkeys("ZCOUNT ZREMRANGEBYSCORE".split(), score_range),
        **dict.fromkeys("ZPOPMIN ZPOPMAX".split(), optional_count),
        "ZADD": zadd_arguments,
        "ZINCRBY": lambda: [score(), member()],
        "ZCARD": list,
        "ZRANGE": zrange_arguments,
        "ZREVRANGE": lambda: [index(), index(), *options(*["WITHSCORES"] * 5, "LIMIT", "REV", "BYSCORE")],
        "ZRANGEBYSCORE": lambda: [*score_range(), *options(*["WITHSCORES", "LIMIT"] * 5, "REV", "BYSCORE")],
        "ZREVRANGEBYSCORE": lambda: [*score_range()[::-1], *options(*["WITHSCORES", "LIMIT"] * 5, "REV")],
        "ZREMRANGEBYRANK": lambda: [index(), index()],
        "ZRANDMEMBER": lambda: random_entry_arguments("withscores"),
        "ZSCAN": collection_scan_arguments},
    "list": {
        **dict.fromkeys("LPUSH RPUSH LPUSHX RPUSHX".split(), lambda: several(member)),
        **dict.fromkeys("LPOP RPOP".split(), optional_count),
        **dict.fromkeys("LRANGE LTRIM".split(), lambda: [index(), index()]),
        "LSET": lambda: [choice([randint(-9, 9), randint(-2**31, 2**31 - 1), "x"]), member()],  # Redis keeps 32 bits.
        "LREM": lambda: [index(), member()],
        "LINSERT": lambda: [choice(["BEFORE", "after"] * 9 + ["x"]), member(), member()],
        "LPOS": lpos_arguments,
        "LLEN": list,
        "LINDEX": lambda: [index()]},
}
# These are defined only if all members have the same score. See also lex_ranges().
LEX_ARGUMENTS = {
    **dict.fromkeys("ZLEXCOUNT ZREMRANGEBYLEX".split(), lex_range),
    "ZRANGEBYLEX": lambda: [*lex_range(), *options(*["LIMIT"] * 9, "WITHSCORES", "REV", "BYLEX")],
    "ZREVRANGEBYLEX": lambda: [*lex_range()[::-1], *options(*["LIMIT"] * 9, "WITHSCORES")],
    "ZRANGE": lambda: [*lex_range(), "BYLEX", *options(*["LIMIT", "REV"] * 5, "WITHSCORES", "BYSCORE")],
}
STRING_NAMES = [*ARGUMENTS, "RENAME", "SET", "SET", "SET", "GET", "GET", "GET"]
for arguments_of_kind in ARGUMENTS_BY_KIND.values():
    ARGUMENTS.update(arguments_of_kind)
ADDS = {"hash": "HSET", "set": "SADD", "zset": "ZADD", "list": "RPUSH"}
TAKE_MANY_KEYS = ["MGET", "DEL", "UNLINK", "EXISTS", "TOUCH", "MSET"]
NAMES = [*{**ARGUMENTS, **LEX_ARGUMENTS}, "SORT", "SORT_RO",
         *"""RENAME SCAN KEYS DBSIZE FLUSHDB FLUSHALL MULTI EXEC DISCARD WATCH UNWATCH EVAL EVALSHA SCRIPT
                         EVAL_RO EVALSHA_RO PING ECHO TIME SELECT HELLO RESET CLIENT""".split()]


def names_for(key):
    """Returns the commands to choose from. Most of them fit the kind that the key probably has."""
    if random() < 0.06:
        return [*ARGUMENTS, "RENAME"]
    if key not in ARGUMENTS_BY_KIND:
        return STRING_NAMES
    if random() < 0.1:
        return ["DEL", "TYPE", "PEXPIREAT", "PEXPIRETIME"]
    return [*ARGUMENTS_BY_KIND[key], *[ADDS[key]] * 3]


def on_key(key, names=None):
    name = choice(names or names_for(key))
    command = [name if random() < 0.9 else name.lower(), key, *([key] if name == "RENAME" else ARGUMENTS[name]())]
    if random() < 0.03 and name != "SPOP":
        return command[:-1]
    if name in ("ZRANK", "ZREVRANK", "HSCAN") and random() < 0.4:
        return [*command, "NOVALUES" if name == "HSCAN" else "WITHSCORE"]
    return command + ["extra"] if random() < 0.03 and name not in (*TAKE_MANY_KEYS, "MSETNX") else command


def on_many_keys():
    name = choice(TAKE_MANY_KEYS)
    words = [word for _ in range(randint(2, 6)) for word in (key(), *ARGUMENTS[name]())]
    return [[name, *(words[:-1] if random() < 0.1 else words)]]


def new_collection():
    """Gives a key its usual kind again, and enough entries for ranges."""
    kind = choice(list(ADDS))
    return [["DEL", kind], *(on_key(kind, [ADDS[kind]]) for _ in range(2)), *(on_key(kind) for _ in range(6))]


def adding(kind, key, count):
    """Returns the command that adds `count` random entries to a large collection."""
    def entry():
        if kind == "zset":
            return [choice([randint(-large_size, large_size) / 4] * 9 + [choice(SCORES)]), member()]
        return [member(), member()] if kind == "hash" else [member()]

    return [choice(["LPUSH", "RPUSH"]) if kind == "list" else ADDS[kind], key,
            *(word for _ in range(count) for word in entry())]


def removing(kind, key, count):
    """Returns a command that removes some `count` entries from a large collection."""
    if kind == "list":
        return choice([["LPOP", key, count], ["RPOP", key, count], ["LTRIM", key, count // 2, -1 - count // 2]])
    if kind == "zset" and random() < 0.7:
        first = randrange(count)
        return choice([["ZPOPMIN", key, count], ["ZPOPMAX", key, count], ["ZREMRANGEBYRANK", key, first, first + count]])
    return [{"hash": "HDEL", "set": "SREM", "zset": "ZREM"}[kind], key, *(member() for _ in range(2 * count))]


def large_collection(kind, size):
    """Yields pipelines that fill a collection, and work on it. It is filled again before it becomes small."""
    global large_size
    large_size = size
    yield [["DEL", kind]]
    for _ in range(8):
        filling = [adding(kind, kind, size // 4) for _ in range(4)]
        trimming = [["LTRIM", kind, 0, size]] if kind == "list" else []
        yield [*filling, *trimming, *(on_key(kind, list(ARGUMENTS_BY_KIND[kind])) for _ in range(25))]
        if kind == "zset":
            yield lex_ranges(size)
    large_size = 0
    yield [["DEL", kind]]


def lex_ranges(size=8):
    same = choice([0, 1.5, "inf"])
    filling = ["ZADD", "lex", *(word for _ in range(size) for word in (same, member()))]
    ranges = [[name, "lex", *LEX_ARGUMENTS[name]()] for name in choices(list(LEX_ARGUMENTS), k=6)]
    return [["DEL", "lex"], filling, *ranges, ["ZRANGE", "lex", 0, -1], ["DEL", "lex"]]


def sorting():
    kind = choice(["list", "set", "zset"])
    alpha = choice([[], ["ALPHA"]])
    # Each locale has the same order for digits.
    names = [randrange(200) if alpha or random() < 0.6 else choice(SCORES + NOT_SCORES) for _ in range(randint(1, 8))]
    words = [word for name in names for word in ([randint(0, 3), name] if kind == "zset" else [name])]
    return [["DEL", "sorted"], [ADDS[kind], "sorted", *words], ["SORT", key(), "BY", "nosort", "LIMIT", 0, 0],
            *([name, "sorted", *alpha, *sort_arguments(kind != "set")] for name in ("SORT", "SORT_RO")),
            ["DEL", "sorted"]]


def rename():
    """The commands around RENAME show that a pipeline keeps the order of both keys."""
    old, new = key(), key()
    return [on_key(old), on_key(new), ["RENAME", old, new], ["TYPE", old], ["PEXPIRETIME", new], on_key(new)]


def random_members():
    """Returns a command whose reply is a random part of the key `set`."""
    name = choice(["SPOP", "SRANDMEMBER"])
    return [name, "set", *choice([[], [randint(0 if name == "SPOP" else -8, 8)]])]


def sha(script):
    return hashlib.sha1(script.encode()).hexdigest()


def inner_command(command):
    """Returns the command that a forwarding script runs. Returns any other command unchanged."""
    if len(command) > 3 and command[1] in (*FORWARDING_SCRIPTS, *map(sha, FORWARDING_SCRIPTS)):
        return command[3 + command[2]:]
    return command


def script_on_key(key, other_keys=()):
    """The script may declare `other_keys`, but does not touch them."""
    keys = [1 + len(other_keys), key, *other_keys]
    if random() < 0.5:
        # A time in the reply of a script cannot be compared.
        names = [each for each in names_for(key) if not each.endswith(("TTL", "TIME"))]
        script, arguments = choice(FORWARDING_SCRIPTS), [*keys, *on_key(key, names)]
    elif random() < 0.5:
        script = choice(SCRIPTS_BY_KIND.get(key, SCRIPTS_WITH_KEY))
        arguments = [*keys, value(), value()]
    else:
        script, arguments = choice(SCRIPTS), [*choice([[0], [1, key]]), value(), value()]
    name, word = ("EVAL", script) if random() < 0.7 else ("EVALSHA", sha(script))
    return [name + choice(["", "", "", "_RO"]), word, *arguments]


def script_cache():
    script = choice(SCRIPTS)
    if random() < 0.02:
        return [["SCRIPT", "FLUSH", *choice([[], ["SYNC"], ["ASYNC"]])]]
    return choices([["SCRIPT", "LOAD", script], ["SCRIPT", "EXISTS", sha(script), sha(choice(SCRIPTS))],
                    ["EVALSHA", choice([sha(script), sha(script).upper()]), 0, "a", "b"]], k=2)


def transaction(*keys):
    def queued():
        key = choice(keys)
        if random() < 0.1:
            return choice([["PING"], ["ECHO", value()], ["TIME"], ["UNWATCH"], ["MULTI"], ["WATCH", key], ["NOTHING"]])
        return script_on_key(key) if random() < 0.1 else on_key(key)

    return as_transaction([queued() for _ in range(randint(0, 6))])


def as_transaction(commands):
    loads = [["SCRIPT", "LOAD", each[1]] for each in commands if each[0] in ("EVAL", "EVAL_RO") and len(each) > 1]
    return [*loads, ["MULTI"], *commands, choices(["EXEC", "DISCARD", "RESET"], [20, 2, 1])]


def new_expiry(key):
    """Returns a command that gives the key no expiry, or one that no other command sets. See differences.py."""
    return choice([["PERSIST", key], ["PEXPIREAT", key, randrange(10**13, 10**14)]])


def without_expiry_undone(commands):
    """Leaves out the commands that could remove an expiry that an earlier one has set."""
    return commands[:1] + [each for each in commands[1:] if each[0].upper() not in ("PERSIST", "GETEX")]


def watched_transaction(key):
    if random() < 0.7:
        entries = ["a", 1, "b", 2] if key != "zset" else [1, "a", 2, "b"]
        before = [ADDS[key], key, *entries] if key in ADDS else ["SET", key, value()]
        between = without_expiry_undone([on_key(key) for _ in range(randint(0, 2))])
    else:
        before, between = ["DEL", key], [on_key(key, ["GET", "DEL", "INCR", "SETNX", "EXPIRE", "SADD", "HDEL"]),
                                         *choice([[], [["DEL", key]]])]
    return [before, new_expiry(key), ["WATCH", key], *between,
            *choice([[], [], [], [["UNWATCH"]], [["WATCH", key]]]), *transaction(key)]


def on_database():
    if random() < 0.1:
        return [[choice(["FLUSHDB", "FLUSHALL"]), *choice([[], [], ["SYNC"], ["async"]])]]
    # Redis counts an expired key until a command has touched it.
    return choice([[["KEYS", choice(PATTERNS)]], [["EXISTS", *KEYS], ["DBSIZE"]]])


def scan_options():
    return [*choice([[], ["MATCH", choice(PATTERNS)]]), *choice([[], ["COUNT", choice([1, 3, 1000])]]),
            *choice([[], [], ["TYPE", choice(["string", "STRING", "stream", "Hash", *ADDS])]])]


def group():
    """Returns a few commands. They leave no transaction open and no key watched."""
    weights = {lambda: [on_key(key())]: 70, on_many_keys: 4, lambda: [script_on_key(key())]: 10, script_cache: 1,
               lambda: [script_on_key(key(), [key(), key()])]: 2, rename: 0.5, new_collection: 4,
               lex_ranges: 1, sorting: 1,
               lambda: transaction(*(key() for _ in range(randint(1, 4)))): 3,
               lambda: watched_transaction(key()): 3, on_database: 2, lambda: [choice(OTHERS)]: 6}
    return choices(list(weights), weights.values())[0]()


def pipeline():
    return [command for _ in range(choice([1, 2, 5, 20, randint(1, 200)])) for command in group()]
