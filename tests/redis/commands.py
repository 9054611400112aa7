# SPDX-License-Identifier: GPL-3.0-or-later
"""Random Redis commands with many corner cases. Each expiry is in the past or far in the future."""

import hashlib
from random import choice, choices, randbytes, randint, random, randrange

MAX, MIN = 2**63 - 1, -2**63
KEYS = ["a", "b", "c", "ab", "A", "user:1", "a/b", "../a", "a b", "a*", "[a]", "%41", "ü", "", b"\0\xff\r\n",
        "k" * 900]
PATTERNS = ["*", "a*", "?", "??", "*b", "*/*", "[ab]", "[^a]", "[a-c]*", "[c-a]", "a\\*", "\\[a]", "[a", "a\\",
            "user:*", "*:?", "**a**", "a", "A*", "x*", b"\0*", "k*k"]
NOT_INTEGERS = ["", "x", " 1", "1 ", "+1", "01", "-0", "1.0", "1e5", "0x10", MAX + 1, MIN - 1, b"1\0"]
INTEGERS = [0, 1, -1, 2, 10, -7, 1000, 2**31, 2**53 + 1, MAX, MAX - 1, MIN, MIN + 1]
FLOATS = ["0.1", "-0.1", "1.5", "10.50", "3.0e3", "5.", ".5", "-0.0", "1E-5", "1e-30", "1e17", "1e300", "1e5000",
          "inf", "-inf", "nan", "1,5", "1e"]
TEXTS = ["", "x", "hello world", '"quoted"', '""', '"\\u0041"', '"', '{"a":1}', '{ "a" : 1.0 }', '{"a":1,"a":2}',
         '{"a":1}\n', '{"value":1}', "[1, 2]", "[", "]", "null", "true", "grüße", "\r\n", "+OK\r\n", b"\0",
         b"\xff\xfe", b'["\xff"]', '["\\ud800"]', "[" * 200 + "]" * 200]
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


def key():
    return choice(KEYS[:3] if random() < 0.6 else KEYS)


def integer():
    return choice(NOT_INTEGERS) if random() < 0.1 else choice([randint(-20, 20), choice(INTEGERS)])


def value():
    if random() < 0.05:
        return randbytes(choice([1, 8, 300, 20000]))
    return choice(choice([INTEGERS, INTEGERS, range(100), NOT_INTEGERS, FLOATS, TEXTS, TEXTS]))


def index():
    return integer() if random() < 0.2 else randint(-8, 8)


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
    return words


UNITS = ["EX", "PX", "EXAT", "PXAT"]
CONDITIONS = ["NX", "XX", "GT", "LT"]
# The arguments behind the key.
ARGUMENTS = {
    **dict.fromkeys("GET GETDEL MGET DEL UNLINK EXISTS TYPE STRLEN INCR DECR PERSIST".split(), list),
    **dict.fromkeys("TTL PTTL EXPIRETIME PEXPIRETIME".split(), list),
    **dict.fromkeys("SETNX GETSET MSET APPEND".split(), lambda: [value()]),
    **dict.fromkeys("INCRBY DECRBY".split(), lambda: [integer()]),
    "SET": lambda: [value(), *options("NX", "XX", "GET", "KEEPTTL", *UNITS)],
    "SETEX": lambda: [expiry("EX"), value()],
    "PSETEX": lambda: [expiry("PX"), value()],
    "GETEX": lambda: options("PERSIST", "PERSIST", "KEEPTTL", *UNITS),
    "GETRANGE": lambda: [index(), index()],
    "SETRANGE": lambda: [choice([0, 0, 1, 3, 20, 5000, -1, 2**29, MAX, choice(NOT_INTEGERS)]), value()],
    "INCRBYFLOAT": lambda: [choice([choice(FLOATS), integer()])],
    "EXPIRE": lambda: [expiry("EX"), *options(*CONDITIONS)],
    "PEXPIRE": lambda: [expiry("PX"), *options(*CONDITIONS)],
    "EXPIREAT": lambda: [expiry("EXAT"), *options(*CONDITIONS)],
    "PEXPIREAT": lambda: [expiry("PXAT"), *options(*CONDITIONS)],
}
TAKE_MANY_KEYS = ["MGET", "DEL", "UNLINK", "EXISTS", "MSET"]
NAMES = [*ARGUMENTS, *"""SCAN KEYS DBSIZE FLUSHDB FLUSHALL MULTI EXEC DISCARD WATCH UNWATCH EVAL EVALSHA SCRIPT
                         PING ECHO TIME SELECT HELLO RESET CLIENT""".split()]


def on_key(key, names=(*ARGUMENTS, "SET", "SET", "SET", "GET", "GET", "GET")):
    name = choice(names)
    command = [name if random() < 0.9 else name.lower(), key, *ARGUMENTS[name]()]
    if random() < 0.03:
        return command[:-1]
    return command + ["extra"] if random() < 0.03 and name not in TAKE_MANY_KEYS else command


def on_many_keys():
    name = choice(TAKE_MANY_KEYS)
    words = [word for _ in range(randint(2, 6)) for word in (key(), *ARGUMENTS[name]())]
    return [[name, *(words[:-1] if random() < 0.1 else words)]]


def sha(script):
    return hashlib.sha1(script.encode()).hexdigest()


def script_on_key(key):
    if random() < 0.4:
        # Lua 5.1 rounds large integers, and a time in the reply of a script cannot be compared.
        name, *words = on_key(key, [each for each in ARGUMENTS if each not in ("INCR", "DECR", "INCRBY", "DECRBY")
                                    and not each.endswith(("TTL", "TIME"))])
        script, arguments = f"return redis.{choice(['call', 'pcall'])}(unpack(ARGV))", [1, key, name, *words]
    elif random() < 0.5:
        script, arguments = choice(SCRIPTS_WITH_KEY), [1, key, value(), value()]
    else:
        script, arguments = choice(SCRIPTS), [*choice([[0], [1, key]]), value(), value()]
    return ["EVAL", script, *arguments] if random() < 0.7 else ["EVALSHA", sha(script), *arguments]


def script_cache():
    script = choice(SCRIPTS)
    if random() < 0.02:
        return [["SCRIPT", "FLUSH", *choice([[], ["SYNC"], ["ASYNC"]])]]
    return choices([["SCRIPT", "LOAD", script], ["SCRIPT", "EXISTS", sha(script), sha(choice(SCRIPTS))],
                    ["EVALSHA", choice([sha(script), sha(script).upper()]), 0, "a", "b"]], k=2)


def transaction(key):
    def queued():
        if random() < 0.1:
            return choice([["PING"], ["ECHO", value()], ["TIME"], ["UNWATCH"], ["MULTI"], ["WATCH", key], ["NOTHING"]])
        return script_on_key(key) if random() < 0.1 else on_key(key)

    commands = [queued() for _ in range(randint(0, 6))]
    loads = [["SCRIPT", "LOAD", each[1]] for each in commands if each[0] == "EVAL" and len(each) > 1]
    return [*loads, ["MULTI"], *commands, choices(["EXEC", "DISCARD", "RESET"], [20, 2, 1])]


def watched_transaction(key):
    if random() < 0.7:
        before, between = ["SET", key, value()], [on_key(key) for _ in range(randint(0, 2))]
    else:
        before, between = ["DEL", key], [on_key(key, ["GET", "DEL", "INCR", "SETNX", "EXPIRE"])]
    return [before, ["WATCH", key], *between, *choice([[], [], [], [["UNWATCH"]], [["WATCH", key]]]), *transaction(key)]


def on_database():
    if random() < 0.1:
        return [[choice(["FLUSHDB", "FLUSHALL"]), *choice([[], [], ["SYNC"], ["async"]])]]
    # Redis counts an expired key until a command has touched it.
    return choice([[["KEYS", choice(PATTERNS)]], [["EXISTS", *KEYS], ["DBSIZE"]]])


def scan_options():
    return [*choice([[], ["MATCH", choice(PATTERNS)]]), *choice([[], ["COUNT", choice([1, 3, 1000])]]),
            *choice([[], [], ["TYPE", choice(["string", "STRING", "hash"])]])]


def group():
    """Returns a few commands. They leave no transaction open and no key watched."""
    weights = {lambda: [on_key(key())]: 70, on_many_keys: 4, lambda: [script_on_key(key())]: 10, script_cache: 1,
               lambda: transaction(key()): 3, lambda: watched_transaction(key()): 3, on_database: 2,
               lambda: [choice(OTHERS)]: 6}
    return choices(list(weights), weights.values())[0]()


def pipeline():
    return [command for _ in range(choice([1, 2, 5, 20, randint(1, 200)])) for command in group()]
