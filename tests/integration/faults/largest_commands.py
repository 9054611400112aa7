# SPDX-License-Identifier: GPL-3.0-or-later
"""The largest and the most repeated arguments of each Redis command. Each row is what one client sends."""

import itertools
import json
import string

Command = list[bytes]
Row = list[Command]

VALUE_BYTES = 1 << 20
COMMAND_BYTES = 16 << 20
WORDS = 238_000  # A word counts as 64 bytes more than it has.
KEYS = 10_000


def names(count: int) -> list[str]:
    """Returns different names that are as short as possible, in the order of their bytes."""
    letters = string.digits + string.ascii_uppercase + string.ascii_lowercase
    length = 3 if count <= len(letters) ** 3 else 4
    return ["".join(name) for name in itertools.islice(itertools.product(letters, repeat=length), count)]


def densest(entry_bytes: int) -> list[str]:
    """Returns the most names that fit into a value, if each takes `entry_bytes` more than its own."""
    return names((VALUE_BYTES - 100) // (entry_bytes + 3))


def stored(kind: str, value: object) -> tuple[str, bytes]:
    return f"application/vnd.dynakv.{kind}+json", json.dumps(value, separators=(",", ":")).encode()


# The content type and the bytes of each key. Most have as many entries as a value can hold.
VALUES = {
    "text": ("application/octet-stream", b"v" * (VALUE_BYTES - 100)),
    "list": stored("list", ["1"] * (VALUE_BYTES // 4 - 25)),
    "set": stored("set", densest(3)),
    "zset": stored("zset", dict.fromkeys(densest(5), 1)),
    "hash": stored("hash", dict.fromkeys(densest(6), "")),
    "field": stored("hash", {"f": "v" * (VALUE_BYTES - 100)}),
    "one": stored("set", ["1"]),
}

# What a placeholder in a row stands for.
NAMES = [name.encode() for name in names(WORDS)]
PLACEHOLDERS = {
    "HUGE": [b"v" * (COMMAND_BYTES - 1000)],
    "VALUE": [b"v" * (VALUE_BYTES - 100)],
    "OBJECT": [stored("hash", dict.fromkeys(densest(5), 1))[1]],
    "ALL": [b"%d" % VALUE_BYTES],
    "-MOST": [b"%d" % -(VALUE_BYTES // 24)],
    "LAST": [b"%d" % (VALUE_BYTES - 1)],
    "NAMES": NAMES,
    "KEYS": NAMES[:KEYS],
    "CHANNELS": [name.ljust(1000, b"c") for name in NAMES[:KEYS]],
    "PAIRS": [word for name in NAMES[:WORDS // 2] for word in (b"1", name)],
}

SCRIPTS = [
    "local t = {} for i = 1, 1e9 do t[i] = string.rep('x', 100000) .. i end",
    "local s = redis.call('get', KEYS[1]) local t = {} for i = 1, 10000 do t[i] = s end return t",
    "local s = redis.call('get', KEYS[1]) local t = {} for i = 1, 7000 do t[i] = s end redis.call('echo', unpack(t))",
    "for i = 1, 5 do redis.call('sort', 'list') end",
]
WRITING_SCRIPTS = [
    "for i = 1, 10000 do redis.call('setrange', 'new' .. i, 1000000, 'x') end",
    "local s = redis.call('get', KEYS[1]) for i = 1, 10000 do redis.call('publish', 'news', s) end",
]


def command(text: str) -> Command:
    """Splits `text` into words. `a,b*3` stands for `a b a b a b`, and `a*` for as many as a command can have."""
    words: Command = []
    for word in text.split():
        group, star, count = word.rpartition("*")
        if star and group:
            repeated = group.encode().split(b",")
            words += repeated * int(count or COMMAND_BYTES // sum(len(each) + 64 for each in repeated) - 10)
        else:
            words += PLACEHOLDERS.get(word, [word.encode()])
    return words


# The commands that share their arguments, and the variants of those.
ARGUMENTS = {
    "get getdel strlen type ttl pttl expiretime pexpiretime persist": ["text"],
    "incr decr": ["new"],
    "incrby decrby incrbyfloat": ["new HUGE"],
    "expire pexpire expireat pexpireat": ["text 2000000000000 nx*"],
    "getex": ["text persist*"],
    "getrange substr": ["text 0 -1"],
    "setrange": ["new LAST x", "text 0 VALUE"],
    "append setnx getset": ["text HUGE", "new VALUE"],
    "set": ["new OBJECT", "new HUGE", "text VALUE get", "text v get*"],
    "setex psetex": ["new 100000 VALUE"],
    "mget exists touch del unlink": ["text*10000", "text*15", "KEYS"],
    "mset msetnx": ["new,v*10000", "new VALUE other VALUE", "new HUGE"],
    "rename renamenx copy": ["text new"],
    "hgetall hkeys hvals hlen": ["hash"],
    "hget hexists hstrlen": ["field f", "hash HUGE"],
    "hmget": ["field f*", "hash NAMES"],
    "hset hmset": ["new NAMES", "hash f HUGE"],
    "hsetnx": ["hash f HUGE"],
    "hincrby hincrbyfloat": ["hash HUGE 1"],
    "hdel": ["hash NAMES"],
    "hscan": ["hash 0"],
    "hrandfield": ["hash ALL withvalues", "hash -MOST withvalues", "field -MOST withvalues"],
    "smembers scard": ["set"],
    "sadd srem smismember": ["set NAMES"],
    "sismember": ["set HUGE"],
    "smove": ["set new 000"],
    "spop": ["set ALL"],
    "srandmember": ["set ALL", "one -MOST"],
    "sscan": ["set 0"],
    "sunion sinter sdiff": ["set*20", "set*10000"],
    "sunionstore sinterstore sdiffstore": ["set*3", "new set*9999"],
    "sintercard": ["20 set*20"],
    "zunion zinter zdiff zintercard": ["2 zset*2", "9999 zset*9999"],
    "zunionstore zinterstore zdiffstore": ["zset 2 zset*2", "new 9999 set*9999"],
    "zadd": ["new PAIRS"],
    "zrem zmscore": ["zset NAMES"],
    "zscore zrank zrevrank": ["zset HUGE"],
    "zincrby": ["zset 1 HUGE"],
    "zcard": ["zset"],
    "zrange zrevrange": ["zset 0 -1 withscores"],
    "zremrangebyrank": ["zset 0 -1"],
    "zcount zrangebyscore zremrangebyscore": ["zset -inf +inf"],
    "zrevrangebyscore": ["zset +inf -inf withscores"],
    "zlexcount zrangebylex zremrangebylex": ["zset - +"],
    "zrevrangebylex": ["zset + -"],
    "zpopmin zpopmax": ["zset ALL"],
    "zrandmember": ["zset ALL withscores", "zset -MOST withscores"],
    "zscan": ["zset 0"],
    "llen": ["list"],
    "lpush rpush lpushx rpushx": ["list NAMES"],
    "lpop rpop": ["list ALL"],
    "lindex": ["list 100000"],
    "lrange ltrim": ["list 0 -1"],
    "lset": ["list 0 HUGE"],
    "linsert": ["list after 1 HUGE"],
    "lrem": ["list 0 1"],
    "lpos": ["list 1 count 0", "list 1 rank -1 count 0"],
    "lmove": ["list new left right"],
    "rpoplpush": ["list list"],
    "sort sort_ro": ["list", "set alpha", "one get,#*", "list get,#*"],
    "blpop brpop": ["list*10000 1"],
    "bzpopmin bzpopmax": ["zset*10000 1"],
    "blmove": ["list list left right 1"],
    "brpoplpush": ["list list 1"],
    "lmpop": ["1 list left count ALL"],
    "blmpop": ["1 1 list left count ALL"],
    "zmpop": ["1 zset min count ALL"],
    "bzmpop": ["1 1 zset min count ALL"],
    "zrangestore": ["new zset 0 -1"],
    "bitcount delex digest": ["text"],
    "bitpos getbit": ["text 1"],
    "setbit": ["new 8000000 1", "new 4000000000 1"],
    "bitfield bitfield_ro": ["text get,u8,0*"],
    "bitop": ["xor new text*9998"],
    "pfadd": ["new NAMES"],
    "pfcount pfmerge": ["new*10000"],
    "memory": ["usage text"],
    "slowlog": ["get ALL"],
    "xadd": ["new * NAMES", "new * f HUGE"],
    "xdel": ["new 1*"],
    "xack": ["new group 1*"],
    "xclaim": ["new group HUGE 0 1"],
    "xautoclaim": ["new group HUGE 0 0"],
    "xgroup": ["create new HUGE 0 mkstream"],
    "xinfo": ["consumers new HUGE"],
    "xpending": ["new HUGE"],
    "xlen": ["new"],
    "xrange xrevrange": ["new - +"],
    "xread": ["streams new*5000 0*5000"],
    "xreadgroup": ["group group HUGE streams new >"],
    "xsetid": ["new HUGE"],
    "xtrim": ["new maxlen 0"],
    "echo ping": ["HUGE"],
    "auth hello select client sentinel": ["HUGE"],
    "info": ["all*"],
    "command": ["info zunionstore*"],
    "config": ["get NAMES"],
    "time role dbsize reset quit unwatch flushdb flushall": [""],
    "keys": ["*"],
    "scan": ["0 type list", "0 match,**"],
    "script": ["load HUGE", "exists KEYS"],
    "evalsha evalsha_ro": ["0000000000000000000000000000000000000000 1 text NAMES"],
    "watch": ["text*10000", "KEYS"],
    "publish": ["news VALUE", "news HUGE"],
    "pubsub": ["numsub CHANNELS"],
    "subscribe psubscribe unsubscribe punsubscribe": ["CHANNELS"],
}


def rows_of(name: str) -> list[Row]:
    """Returns nothing for a command that is not known here."""
    if name in ("eval", "eval_ro"):
        scripts = SCRIPTS + (WRITING_SCRIPTS if name == "eval" else [])
        return [[[name.encode(), b"return #ARGV", b"0", *NAMES]],
                *([[name.encode(), script.encode(), b"1", b"text"]] for script in scripts)]
    if name in ("multi", "exec", "discard"):
        queued = {"multi": [command("get text")] * 1000,
                  "exec": [command("setrange new LAST x"), command("rename new text")] * 500,
                  "discard": [command("echo HUGE")]}[name]
        large = ("echo VALUE", "publish news VALUE", "set new VALUE") if name == "exec" else ()
        return [[[b"multi"], *commands, [b"discard" if name == "discard" else b"exec"]]
                for commands in [queued, *([command(text)] * 15 for text in large)]]
    return [[command(f"{name} {text}")] for group, texts in ARGUMENTS.items()
            if name in group.split() for text in texts]
