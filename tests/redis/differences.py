# SPDX-License-Identifier: GPL-3.0-or-later
"""All intended differences from Redis 7, and the comparison of two replies.

The random commands avoid these differences:
- WATCH of a missing key does not notice that the key was created and deleted again.
- Lua has version 5.4, so `..` turns the float 5.0 into "5.0".
- Scripts have no cjson, cmsgpack, struct, bit, setmetatable, xpcall or loadstring.
- An EVAL between MULTI and DISCARD loads its script.
- The contents of INFO, CONFIG and COMMAND differ.

STATED has the differences with a fixed reply, and `agree` has those that the comparison allows.
"""

from commands import FIXED_TIMES_MS
from servers import REFUSED, UNKNOWN

MIB = 1 << 20
TOO_LARGE = "-ERR string exceeds maximum allowed size"

# Only DynaKV gets these commands, and they change nothing. Each has the start of its reply as the last word.
STATED = {
    "a transaction has one key": [
        ("MULTI", "+OK"), ("SET", "a", 1, "+QUEUED"), ("SET", "b", 1, "+QUEUED"), ("EXEC", "-CROSSSLOT")],
    "WATCH takes one key": [
        ("WATCH", "a", "+OK"), ("WATCH", "b", "-CROSSSLOT"), ("UNWATCH", "+OK"),
        ("WATCH", "a", "b", "-CROSSSLOT"), ("UNWATCH", "+OK")],
    "a script has one key": [("EVAL", "return 1", 2, "a", "b", "-CROSSSLOT")],
    "a script uses only its declared key": [
        ("EVAL", "return redis.call('SET', 'b', 1)", 1, "a", "-"), ("EVAL", "return redis.call('GET', 'b')", 0, "-")],
    "a transaction has only commands on keys, scripts, PING, ECHO, TIME and UNWATCH": [
        ("MULTI", "+OK"), ("FLUSHDB", "-ERR"), ("EXEC", "-EXECABORT")],
    "a transaction has at most 1000 commands": [
        ("MULTI", "+OK"), *[("PING", "+QUEUED")] * 1000, ("PING", "-ERR"), ("EXEC", "-EXECABORT")],
    "a value has at most 1 MiB": [("SETRANGE", "a", MIB, "x", TOO_LARGE), ("SET", "a", "x" * (MIB + 1), TOO_LARGE)],
    "a key has at most about 1000 bytes": [("SET", "k" * 1100, 1, "-ERR")],
    "a float has the range of a double": [("INCRBYFLOAT", "a float", "1e400", "-ERR increment would produce")],
    "an expiry ends with the year 9999": [("SET", "a", 1, "EXAT", 253402300801, "-ERR invalid expire time")],
}

# Only the start of these errors must be equal. All other errors must have the whole text of Redis.
ERROR_STARTS = (b"ERR unknown command", b"ERR unknown subcommand", b"ERR string exceeds maximum allowed size",
                b"ERR Error compiling script", b"NOSCRIPT", b"NOPROTO")
CLOCK_TOLERANCE_S = 600  # The two servers do not run a command at the same moment.


def agree(name, redis, dynakv):
    """Returns whether the reply of DynaKV to the command `name` is as good as that of Redis."""
    if redis.kind != dynakv.kind:
        return False
    if redis.is_error():
        if redis.is_error(b"ERR user_script:"):  # The texts of Lua's own errors differ.
            return dynakv.is_error(b"ERR ") and not dynakv.is_error(UNKNOWN, *REFUSED)
        return (any(redis.is_error(start) and dynakv.is_error(start) for start in ERROR_STARTS)
                or redis.value.split(b" script: ")[0] == dynakv.value.split(b" script: ")[0])
    if redis.kind == "+":
        return redis == dynakv
    if name in ("TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME") and redis.value > 0:
        unit_ms = 1 if name.startswith("P") else 1000
        if all(abs(redis.value * unit_ms - fixed) > 1000 for fixed in FIXED_TIMES_MS):
            return abs(redis.value - dynakv.value) * unit_ms <= CLOCK_TOLERANCE_S * 1000
    if name in ("KEYS", "SCAN"):  # The order differs. The caller joins the pages of SCAN.
        return sorted(redis.value) == sorted(dynakv.value)
    if name == "TIME":
        return [(each.kind, each.value.isdigit()) for each in dynakv.value] == [("$", True)] * 2
    if name == "HELLO":  # The contents describe another server.
        theirs, ours = ({k.value: v for k, v in zip(each.value[::2], each.value[1::2])} for each in (redis, dynakv))
        return theirs.keys() <= ours.keys() and theirs[b"proto"] == ours[b"proto"]
    return redis == dynakv
