# SPDX-License-Identifier: GPL-3.0-or-later
"""All intended differences from Redis 8.8, and the comparison of two replies.

The random commands avoid these differences:
- Scripts have no string.dump. They may change library tables, for their own run.
- `pairs` has another order if a key has 32 bytes or more.
- An EVAL between MULTI and DISCARD loads its script.
- redis.REDIS_VERSION is 7.2.0.
- The contents of INFO, CONFIG and COMMAND differ.

STATED has the differences with a fixed reply, and `agree` has those that the comparison allows.
"""

import re

from commands import FIXED_TIMES_MS, inner_command

MIB = 1 << 20
TOO_LARGE = "-ERR string exceeds maximum allowed size"
BEYOND_LIMIT = "-ERR a transaction has at most"

# Only DynaKV gets these commands, and they leave no keys behind. The last word of each is the start of its reply.
STATED = {
    "a transaction has at most 15 MiB of changes": [
        ("MSET", *(word for key in range(15) for word in (key, "x" * MIB)), BEYOND_LIMIT),
        ("EVAL", "for key = 1, 99 do redis.call('SETRANGE', key, 999999, 'x') end", 0, BEYOND_LIMIT),
        ("EXISTS", *range(100), ":0")],
    "WATCH does not notice an expiry that is the same again": [
        ("SET", "a", 1, "+OK"), ("WATCH", "a", "+OK"), ("EXPIRE", "a", 1000, ":1"), ("PERSIST", "a", ":1"),
        ("MULTI", "+OK"), ("DEL", "a", "+QUEUED"), ("EXEC", "*[:1]")],
    "hashes and sets have the order of their bytes": [
        ("HSET", "h", "b", 1, "a", 2, ":2"), ("HKEYS", "h", "*[$b'a', $b'b']"),
        ("SADD", "s", *range(1000), ":1000"), ("SMEMBERS", "s", "*[$b'0', $b'1', $b'10',"),
        ("DEL", "h", "s", ":2")],
    "SORT uses one key": [("SORT", "a", "STORE", "b", "-CROSSSLOT"), ("SORT", "a", "BY", "b*", "-CROSSSLOT")],
    "a stream is trimmed exactly, also with ~": [
        ("XADD", "s", 1, "a", 1, "$1-0"), ("XADD", "s", "MAXLEN", "~", 1, 2, "a", 1, "$2-0"), ("XLEN", "s", ":1"),
        ("DEL", "s", ":1")],
    "a script sees no address": [("EVAL", "local t = {} return tostring(t) .. tostring(next) .. tostring(t)", 0,
                                  "$table: 0x1function: 0x2table: 0x1")],
    "MEMORY USAGE counts the name and the value": [
        ("SET", "a", "12345", "+OK"), ("MEMORY", "USAGE", "a", "SAMPLES", 0, ":14"), ("DEL", "a", ":1")],
    "a transaction has no commands that change the connection or all keys": [
        ("MULTI", "+OK"), ("FLUSHDB", "-ERR"), ("EXEC", "-EXECABORT")],
    "a value has at most 1 MiB": [("SETRANGE", "a", MIB, "x", TOO_LARGE), ("SET", "a", "x" * (MIB + 1), TOO_LARGE)],
    "so has an entry of a collection": [
        ("HSET", "large", "a", "x" * MIB, ":1"), ("HSET", "large", "b", 1, "c", "x" * (MIB + 1), "-ERR"),
        ("HLEN", "large", ":1"), ("DEL", "large", ":1")],
    "a key has at most about 1000 bytes": [("SET", "k" * 1100, 1, "-ERR")],
    "a float has the range of a double": [("INCRBYFLOAT", "a float", "1e400", "-ERR increment would produce")],
    "an expiry ends with the year 9999": [("SET", "a", 1, "EXAT", 253402300801, "-ERR invalid expire time")],
}

# Only the start of these errors must be equal. All other errors must have the whole text of Redis.
ERROR_STARTS = (b"ERR unknown command", b"ERR unknown subcommand", b"ERR string exceeds maximum allowed size",
                b"NOSCRIPT", b"NOPROTO")
UNORDERED = ("KEYS", "SCAN", "HKEYS", "HVALS", "SMEMBERS", "SPOP", "SUNION", "SINTER", "SDIFF")
LONG_SCORE = re.compile(rb"-?[\d.]{16,}(e[+-]\d+)?")
CLOCK_TOLERANCE_S = 600  # The two servers do not run a command at the same moment.


def pairs(reply):
    return sorted(zip(reply.value[::2], reply.value[1::2]))


def have_same_shape(redis, dynakv):
    """Compares two replies with random members by everything but the members."""
    def shape(reply):
        return reply.kind, list(map(shape, reply.value)) if isinstance(reply.value, list) else reply.value is None

    return shape(redis) == shape(dynakv)


def scanned_entries(name, reply):
    """Redis formats a score in the reply of ZSCAN in two ways, depending on the size of the sorted set."""
    entries = reply.value[1]
    if name == "ZSCAN":
        return [(member, score.kind, float(score.value)) for member, score in pairs(entries)]
    return pairs(entries) if name == "HSCAN" else sorted(entries.value)


def have_same_scores(redis, dynakv):
    """Redis stores the score -0 as 0 in a small sorted set, and DynaKV in each.

    Where Redis writes 16 digits or more, it has not always found the shortest or the nearest text.
    """
    if redis.kind != dynakv.kind:
        return False
    if isinstance(redis.value, list) and isinstance(dynakv.value, list):
        return len(redis.value) == len(dynakv.value) and all(map(have_same_scores, redis.value, dynakv.value))
    if redis != dynakv and isinstance(redis.value, bytes) and LONG_SCORE.fullmatch(redis.value):
        return bool(re.fullmatch(rb"-?\d[-+.\de]*", dynakv.value or b"")) and float(redis.value) == float(dynakv.value)
    return redis == dynakv or all(each.value in (b"-0", b"0") for each in (redis, dynakv))


def agree(command, redis, dynakv):
    """Returns whether the reply of DynaKV to the command is as good as that of Redis."""
    name = inner_command(command)[0].upper()
    if redis.kind != dynakv.kind:
        return False
    if redis.is_error():
        if redis.is_error(b"ERR Unknown Redis command called from script"):  # DynaKV names the command.
            return dynakv.is_error(b"ERR unknown command '")
        return (any(redis.is_error(start) and dynakv.is_error(start) for start in ERROR_STARTS)
                or redis == dynakv)
    if redis.kind == "+":
        return redis == dynakv
    if name in ("TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME") and redis.value > 0:
        unit_ms = 1 if name.startswith("P") else 1000
        if all(abs(redis.value * unit_ms - fixed) > 1000 for fixed in FIXED_TIMES_MS):
            return abs(redis.value - dynakv.value) * unit_ms <= CLOCK_TOLERANCE_S * 1000
    # The order differs. The caller joins the pages of SCAN.
    if name in UNORDERED and isinstance(redis.value, list):
        return sorted(redis.value) == sorted(dynakv.value)
    if name == "HGETALL":
        return pairs(redis) == pairs(dynakv)
    if name in ("HSCAN", "SSCAN", "ZSCAN"):
        name = "SSCAN" if "NOVALUES" in command else name
        return redis.value[0] == dynakv.value[0] and scanned_entries(name, redis) == scanned_entries(name, dynakv)
    if name in ("SRANDMEMBER", "HRANDFIELD", "ZRANDMEMBER"):
        return have_same_shape(redis, dynakv)
    if name == "TIME":
        return [(each.kind, each.value.isdigit()) for each in dynakv.value] == [("$", True)] * 2
    if name == "HELLO":  # The contents describe another server.
        theirs, ours = ({k.value: v for k, v in zip(each.value[::2], each.value[1::2])} for each in (redis, dynakv))
        return theirs.keys() <= ours.keys() and theirs[b"proto"] == ours[b"proto"]
    if name.startswith("Z") or (name.startswith("EVAL") and "call('z" in command[1]):
        return have_same_scores(redis, dynakv)
    return redis == dynakv
