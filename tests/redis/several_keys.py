# SPDX-License-Identifier: GPL-3.0-or-later
"""Random commands, scripts and transactions that use several keys. They share their keys with commands.py."""

from random import choice, choices, randint, random, randrange, sample

import commands
from commands import ADDS, NOT_INTEGERS, member, on_key, score, value

MANY_KEYS = 1500
# The keys that mostly hold each kind. There are few, so a command often names one twice.
FAMILIES = {"string": commands.KEYS[:3], **{kind: [kind, f"{kind}:2", f"{kind}:3"] for kind in ADDS}}
KIND_OF = {key: kind for kind, keys in FAMILIES.items() for key in keys}
READS = {"string": ["GET"], "hash": ["HGETALL"], "set": ["SMEMBERS"], "zset": ["ZRANGE", 0, -1, "WITHSCORES"],
         "list": ["LRANGE", 0, -1]}

ON_ANY_KIND = ["RENAME", "RENAMENX", "COPY", "COPY", "DEL", "UNLINK", "EXISTS", "TOUCH"]
NAMES_BY_KIND = {
    "string": [*ON_ANY_KIND, *["MGET", "MSET", "MSETNX"] * 2],
    "hash": ON_ANY_KIND,
    "set": "SMOVE SMOVE SUNION SINTER SDIFF SUNIONSTORE SINTERSTORE SDIFFSTORE SINTERCARD".split(),
    "zset": "ZUNION ZINTER ZDIFF ZUNIONSTORE ZINTERSTORE ZDIFFSTORE ZINTERCARD".split(),
    "list": ["LMOVE", "LMOVE", "RPOPLPUSH"],
}
NAMES = sorted({name for names in NAMES_BY_KIND.values() for name in names})

# These scripts use the keys A, B and C, and the value V.
SCRIPTS = [
    "return {redis.call('type', A), redis.call('exists', B), redis.call('type', C)}",
    "return redis.call('mget', C, B, A)",
    "return redis.call('set', C, V)",
    "return {redis.call('append', A, V), redis.call('append', B, V), redis.call('append', C, V)}",
    "redis.call('set', A, 10) redis.call('decrby', A, 3) redis.call('incrby', B, 3) return redis.call('mget', A, B)",
    "redis.call('set', B, V) redis.call('del', C) error('the writes stay')",
    "if redis.call('exists', A) == 1 then return redis.call('del', B) else return redis.call('set', C, V) end",
    "if redis.call('exists', B) == 1 then redis.call('rename', B, C) end return redis.call('pexpire', A, 5e12)",
    "return {redis.pcall('rename', A, C), redis.pcall('rename', B, A), redis.pcall('rename', C, B)}",
    "return {redis.call('copy', A, B, 'replace'), redis.call('persist', B), redis.call('renamenx', B, C)}",
    "redis.call('del', C) return {redis.call('msetnx', C, V, B, V), redis.call('get', C)}",
    "for _ = 1, 3 do redis.call('lmove', A, B, 'left', 'right') end return redis.call('lrange', B, 0, -1)",
    "redis.call('sadd', B, V) return {redis.call('sunionstore', C, A, B), redis.call('sismember', C, V)}",
    "redis.setresp(3) return redis.call('zunion', 3, A, B, C, 'withscores')",
    "redis.setresp(3) local n = 0 for _ in pairs(redis.call('sinter', A, B).set) do n = n + 1 end return n",
]
WITH_DECLARED_KEYS = "local A, B, C, V = KEYS[1], KEYS[2], KEYS[3], ARGV[1] "
WITH_UNDECLARED_KEYS = "local A, B, C, V = unpack(ARGV) "
# Each key that these scripts read tells them the next one.
FOLLOWING_SCRIPTS = [
    "local key = KEYS[1] for _ = 1, 5 do key = redis.call('get', key) or key end return key",
    "local key = KEYS[1] while key do key = redis.call('getdel', key) end return redis.call('exists', KEYS[1])",
    "return redis.call('set', 'link:' .. redis.call('incr', 'link:count'), redis.call('get', KEYS[1]))",
]


def some_kind():
    return choices(list(FAMILIES), [3, 1, 4, 4, 2])[0]


def key_for(kind):
    """Returns a key that probably has this kind. Some have another kind, or are missing."""
    if random() < 0.12:
        return choice([commands.key(), commands.key(), "absent"])
    return choice(FAMILIES["set" if kind == "zset" and random() < 0.15 else kind])


def on_one_key(key):
    return on_key(key, commands.names_for(KIND_OF.get(key, key)))


def contents(key):
    name, *arguments = READS[KIND_OF.get(key, "string")]
    return [["TYPE", key], ["PEXPIRETIME", key], [name, key, *arguments]]


def filling(kind):
    """Gives some keys their usual kind again. They have members in common, and some have an expiry."""
    def entry():
        name = choice(commands.MEMBERS[:6]) if random() < 0.7 else member()
        return {"hash": [name, value()], "zset": [score(), name]}.get(kind, [name])

    result = []
    for key in sample(FAMILIES[kind], randint(1, 3)):
        if kind == "string":
            result.append(choice([["SET", key, value()], ["DEL", key]]))
        else:
            result += [["DEL", key], [ADDS[kind], key, *(word for _ in range(randint(1, 6)) for word in entry())]]
        if random() < 0.3:
            result.append(["PEXPIREAT", key, choice(commands.FIXED_TIMES_MS)])
    return result


def copy_options():
    database = choice([0, 0, 1, 1, 15, 16, -1, 2**31, choice(NOT_INTEGERS)])
    return sum(choices([["REPLACE"], ["replace"], ["DB", database]], k=choice([0, 1, 1, 2, 3])), [])


def combining_options(name, count):
    """Returns options for a command that combines `count` keys. A few belong to another command."""
    def weight():
        return choice([0, 1, 2, -1, 0.5, "inf"]) if random() < 0.7 else score()

    weights = ["WEIGHTS", *(weight() for _ in range(count + choice([0] * 18 + [-1, 1])))]
    aggregate = [choice(["AGGREGATE", "aggregate"]), choice(["SUM", "MIN", "max", "COUNT"] * 6 + ["x"])]
    limit = ["LIMIT", choice([0, 1, 2, 3, commands.integer()])]
    fitting = [limit] if name.endswith("CARD") else [] if "DIFF" in name else [weights, aggregate]
    if not name.endswith(("CARD", "STORE")):
        fitting += [["WITHSCORES"], ["withscores"]]
    if random() < 0.05:
        fitting = [weights, aggregate, limit, ["WITHSCORES"]]
    return sum(choices(fitting, k=randint(0, 3)), []) if fitting else []


def arguments(name, keys):
    """Returns the words behind the name of a command. There are at least two `keys`, and it may use fewer."""
    if name in ("RENAME", "RENAMENX", "RPOPLPUSH"):
        return keys[:2]
    if name == "COPY":
        return [*keys[:2], *copy_options()]
    if name == "SMOVE":
        return [*keys[:2], member()]
    if name == "LMOVE":
        return [*keys[:2], *choices(["LEFT", "RIGHT", "left", "right"] * 6 + ["x"], k=2)]
    if name in ("MSET", "MSETNX"):
        return [word for key in keys for word in (key, value())]
    if name.startswith("Z") or name == "SINTERCARD":
        target, sources = keys[:1] if name.endswith("STORE") else [], keys[1:]
        count = len(sources) if random() < 0.93 else choice([0, -1, len(sources) - 1, 99, choice(NOT_INTEGERS)])
        return [*target, count, *sources, *combining_options(name, len(sources))]
    return keys if name.endswith("STORE") else keys[randint(0, 1):]


def command_and_keys(kind):
    name = choice(NAMES_BY_KIND[kind] if random() < 0.85 else choice([ON_ANY_KIND, NAMES]))
    keys = [key_for(kind) for _ in range(choice([2, 3, 3, 3, 4, 6]))]
    words = [name if random() < 0.9 else name.lower(), *arguments(name, keys)]
    if random() < 0.04:
        return choice([words[:-1], words[:2], [*words, keys[0]]]), keys
    return words, keys


def evaluation(script, keys, words):
    return [choice(["EVAL"] * 5 + ["EVAL_RO"]), script, len(keys), *keys, *words]


def declaring_script(kind):
    """Returns a script that declares all its keys, in any order."""
    if random() < 0.5:
        command, keys = command_and_keys(kind)
        return evaluation(choice(commands.FORWARDING_SCRIPTS), sample(keys, len(keys)), command)
    return evaluation(WITH_DECLARED_KEYS + choice(SCRIPTS), [key_for(kind) for _ in range(3)], [value()])


def undeclaring_script(kind):
    """Returns a script that declares no key, or a random one."""
    declared = choice([[], [key_for(kind)]])
    if random() < 0.5:
        return evaluation(choice(commands.FORWARDING_SCRIPTS), declared, command_and_keys(kind)[0])
    return evaluation(WITH_UNDECLARED_KEYS + choice(SCRIPTS), declared, [*(key_for(kind) for _ in range(3)), value()])


def step(kind, script=declaring_script):
    return choices([command_and_keys(kind)[0], on_one_key(key_for(kind)), script(kind)], [6, 3, 2])[0]


def checked_command(kind):
    command, keys = command_and_keys(kind)
    return [command, *contents(keys[0]), *contents(keys[1])]


def copy_to_database(kind):
    source, target, database = key_for(kind), key_for(kind), choice([0, 1, 15])
    return [["COPY", source, target, "DB", database, *choice([[], ["REPLACE"]])], ["SELECT", database],
            *contents(target), ["SELECT", 0]]


def transaction(kind):
    return commands.as_transaction([step(choice([kind, kind, some_kind()])) for _ in range(randint(1, 6))])


def watched_transaction(kind):
    """The transaction may use other keys than the watched ones, and another database."""
    keys = [key_for(kind) for _ in range(randint(2, 4))]
    watches = choice([[["WATCH", *keys]], [["WATCH", key] for key in keys]])
    between = commands.without_expiry_undone([step(kind) for _ in range(choice([0, 1, 1, 2]))])
    return [*map(commands.new_expiry, keys), *watches, *between,
            *choice([[]] * 8 + [[["UNWATCH"]], [["SELECT", choice([0, 1])]]]), *transaction(kind)]


def group():
    """Returns a few commands. They leave no transaction open and no key watched."""
    kind = some_kind()
    weights = {lambda kind: [step(kind) for _ in range(4)]: 10, checked_command: 4, copy_to_database: 0.5,
               transaction: 3, watched_transaction: 3}
    return [*(filling(kind) if random() < 0.4 else []), *choices(list(weights), weights.values())[0](kind)]


def mixed_pipeline():
    """Mixes commands with one key and with several keys. A long pipeline must keep their order."""
    groups = choice([1, 2, 5, randint(1, 60)])
    return [command for _ in range(groups) for command in choice([group, group, commands.group])()]


def with_undeclared_keys():
    """Returns a pipeline with scripts that use keys which they do not name."""
    kind = some_kind()
    if random() < 0.2:
        links = [f"link:{number}" for number in range(6)]
        steps = [["MSET", *(word for link in links for word in (link, choice(links)))],
                 evaluation(choice(FOLLOWING_SCRIPTS), [choice(links)], []), ["MGET", *links, "link:count"]]
    else:
        steps = [step(kind, undeclaring_script), undeclaring_script(kind), on_one_key(key_for(kind))]
    if random() < 0.3:
        steps = commands.as_transaction(steps)
    return [*steps, *contents(key_for(kind)), *contents(key_for(kind))]


def pipelines():
    return [mixed_pipeline(), with_undeclared_keys(), [*mixed_pipeline(), *with_undeclared_keys(), *mixed_pipeline()]]


def across_the_split(kind, size):
    """Yields pipelines in which the collections of a kind grow to some `size` entries, and shrink to a few."""
    commands.large_size = size
    keys = FAMILIES[kind]
    yield [["DEL", *keys]]
    for resizing in [commands.adding] * 5 + [commands.removing] * 7:
        steps = [[resizing(kind, key, randint(1, size // 2))] for key in keys]
        steps += [[on_key(choice(keys), list(commands.ARGUMENTS_BY_KIND[kind]))] for _ in range(12)]
        steps += [[step(kind)], [step(kind, undeclaring_script)], transaction(kind), watched_transaction(kind)]
        yield [*(command for each in sample(steps, len(steps)) for command in each), *contents(choice(keys))]
    commands.large_size = 0


def large_pipelines():
    """Yields pipelines with many keys, and with large values."""
    keys = [f"many:{number}" for number in range(MANY_KEYS + 50)]
    most = keys[:MANY_KEYS]
    yield [["MSETNX", *arguments("MSETNX", most)], ["MGET", *most], ["WATCH", *most],
           ["MULTI"], *(["APPEND", key, "x"] for key in most), ["EXEC"], ["MGET", *most]]
    yield [["EVAL", f"for n = 0, {MANY_KEYS - 1} do redis.call('append', 'many:' .. n, n) end", 0], ["MGET", *most]]
    yield [["EVAL", "for _, key in ipairs(KEYS) do redis.call('del', key) end", MANY_KEYS, *most], ["EXISTS", *most]]
    for removal in "DEL", "UNLINK":
        yield [["MSET", *arguments("MSET", keys + keys[:9])],
               *([name, *keys, *keys[:9]] for name in ("MGET", "EXISTS", "TOUCH", removal, "EXISTS"))]
    large = "x" * 700000
    yield [["MSET", "a", large, "b", large + "b"], ["EXISTS", "a", "b"], ["MGET", "a", "b"], ["RENAME", "b", "a"],
           ["MGET", "a", "b"], ["COPY", "a", "b"], ["DEL", "a", "b"]]
    for kind in "set", "zset":
        for key in FAMILIES[kind]:
            entries = [[randint(-99, 99) / 4, randrange(4000)][kind == "set":] for _ in range(3000)]
            yield [["DEL", key], [ADDS[kind], key, *(word for entry in entries for word in entry)]]
        for name in NAMES_BY_KIND[kind]:
            yield [[name, *arguments(name, ["result", *FAMILIES[kind]])], [READS[kind][0], "result", *READS[kind][1:]]]
        yield [["DEL", "result", *FAMILIES[kind]]]
