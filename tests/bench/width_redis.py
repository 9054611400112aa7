# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows `redis: ...` of width.py: one node beside Redis and Valkey. The servers have one core, the load another.

The rows `cluster: ...` send some of these commands to one of three nodes, which share both cores with the load.
"""

import contextlib
import hashlib
from typing import NamedTuple

from load_tools import VALUE, timed_redis, valkey_benchmark
from peer_servers import CLIENT_CORE, SERVER_CORE, on_core, pipeline, start_redis, valkey_programs
from real_nodes import LocalCluster

KEYS, COUNTERS, SMALL_COLLECTIONS, LARGE_VALUES = 400_000, 100_000, 10_000, 100
LIMITER = ("local count = redis.call('INCR', KEYS[1]) "
           "if count == 1 then redis.call('EXPIRE', KEYS[1], ARGV[1]) end return count")
# In a command, each # is a random number of 12 digits, and all @ are the same one.
WORDS = {"#": "__rand_int__", "@": "__rand_1st__", "VALUE": VALUE, "LARGE": "v" * 100_000,
         "LIMITER": hashlib.sha1(LIMITER.encode()).hexdigest()}
ON_THREE_NODES = {"GET", "SET", "INCR", "MGET of 20 keys", "small HSET", "RPUSH and BLPOP", "XADD", "SCAN",
                  "EVALSHA of a rate limiter"}


class Row(NamedTuple):
    label: str
    command: str
    range: int  # The limit of the random numbers.
    pipeline: int = 1
    connections: int = 32


def words_of(command):
    for short, long in WORDS.items():
        command = command.replace(short, long)
    return command.split()


def string_rows(keys, counters):
    return [
        Row("GET", "GET key:#", keys),
        Row("GET, pipelines of 16", "GET key:#", keys, pipeline=16),
        Row("MGET of 20 keys", "MGET" + " key:#" * 20, keys),
        Row("GET of 100 kB", "GET large:#", LARGE_VALUES),
        Row("EXISTS", "EXISTS key:#", keys),
        Row("TTL", "TTL key:#", keys),
        Row("PING", "PING", 1),
        Row("INFO", "INFO", 1),
        Row("DBSIZE", "DBSIZE", 1),
        Row("SCAN", "SCAN 0 COUNT 1000", 1, connections=1),
        Row("KEYS of 100 matches", "KEYS large:*", 1, connections=1),
        Row("SET", "SET key:# VALUE", keys),
        Row("SET, pipelines of 16", "SET key:# VALUE", keys, pipeline=16),
        Row("MSET of 20 keys", "MSET" + " key:# VALUE" * 20, keys),
        Row("SET of 100 kB", "SET large:# LARGE", LARGE_VALUES),
        Row("SETRANGE", "SETRANGE key:# 10 #", keys),
        Row("SET and DEL", "SET gone:@ VALUE ; DEL gone:@", keys),
        Row("INCR", "INCR counter:#", counters),
        Row("INCR of one key", "INCR counter", 1),
        Row("INCR, pipelines of 16", "INCR counter:#", counters, pipeline=16),
        Row("EXPIRE", "EXPIRE key:# 86400", keys),
        Row("SET NX", "SET lock:# VALUE NX", 10**9),
        Row("MULTI, INCR, EXPIRE and EXEC", "MULTI ; INCR counter:@ ; EXPIRE counter:@ 86400 ; EXEC", counters),
        Row("EVALSHA of a rate limiter", "EVALSHA LIMITER 1 limit:# 86400", counters),
    ]


def small_rows(keys):
    return [Row(f"small {label}", command, keys) for label, command in [
        ("HGET", "HGET hash:# f000000000005"),
        ("SISMEMBER", "SISMEMBER set:# f000000000005"),
        ("ZREVRANGE", "ZREVRANGE zset:# 0 9"),
        ("HGETALL", "HGETALL hash:#"),
        ("LRANGE", "LRANGE list:# 0 9"),
        ("HSET", "HSET hash:# f000000000005 vvvvvvvv#"),
        ("ZINCRBY", "ZINCRBY zset:# 1 f000000000005"),
        ("SADD and SREM", "SADD set:@ new ; SREM set:@ new"),
        ("RPUSH and LPOP", "RPUSH list:@ f# ; LPOP list:@")]]


def queue_rows(keys):
    return [Row("XADD", "XADD stream:# * job VALUE", keys),
            Row("XADD to one stream", "XADD log MAXLEN 20000 * job VALUE", 1),
            Row("XREVRANGE", "XREVRANGE log + - COUNT 10", 1),
            Row("RPUSH and BLPOP", "RPUSH list:@ f# ; BLPOP list:@ 1", keys),
            Row("LMOVE", "LMOVE list:@ list:@ LEFT RIGHT", keys),
            Row("SETBIT", "SETBIT bits:# 1000 1", keys),
            Row("BITCOUNT of 100 kB", "BITCOUNT large:#", LARGE_VALUES),
            Row("PFADD", "PFADD visitors #", 10**9),
            Row("PFCOUNT", "PFCOUNT visitors", 1),
            Row("MEMORY USAGE", "MEMORY USAGE hash:#", keys),
            Row("CLIENT LIST", "CLIENT LIST", 1),
            Row("SLOWLOG GET", "SLOWLOG GET", 1)]


def large_rows(size):
    """A write that adds an entry is followed by one that removes one, so the size stays."""
    reads = {"HGET": "HGET hash{} f#", "SISMEMBER": "SISMEMBER set{} f#", "ZSCORE": "ZSCORE zset{} f#",
             "ZRANK": "ZRANK zset{} f#", "ZREVRANGE": "ZREVRANGE zset{} 0 9", "LINDEX": f"LINDEX list{{}} {size // 2}",
             "SCARD": "SCARD set{}"}
    writes = {"HSET": "HSET hash{} f# vvvvvvvv#", "ZINCRBY": "ZINCRBY zset{} 1 f#",
              "SADD and SREM": "SADD set{0} f@x ; SREM set{0} f@x",
              "RPUSH and LPOP": "RPUSH list{0} f# ; LPOP list{0}"}
    return [*(Row(f"{label} in {size:,}", command.format(size), size) for label, command in (reads | writes).items()),
            Row(f"HGETALL of {size:,}", f"HGETALL hash{size}", 1, connections=4)]


def fill_collections(suffix, size):
    """Returns the commands that make one collection of each kind."""
    names = [f"f{number:012}" for number in range(size)]
    return [["HSET", f"hash{suffix}", *(word for name in names for word in (name, "v" * 20))],
            ["SADD", f"set{suffix}", *names],
            ["ZADD", f"zset{suffix}", *(word for number, name in enumerate(names) for word in (number, name))],
            ["RPUSH", f"list{suffix}", *names]]


def measure(bench, stack):
    keys, counters, small = map(bench.scaled, (KEYS, COUNTERS, SMALL_COLLECTIONS))
    rows = [*string_rows(keys, counters), *small_rows(small), *queue_rows(small), *large_rows(1000),
            *large_rows(20_000)]
    programs = valkey_programs()
    if any(bench.wants(f"redis: {row.label}") for row in rows):
        with contextlib.ExitStack() as servers:
            with on_core(SERVER_CORE):
                cluster = servers.enter_context(LocalCluster(bench.options.dynakvd, 1, has_redis=True))
                ports = {"DynaKV": cluster.nodes[0].redis_port, "Redis": start_redis(servers, cluster.directory),
                         "Valkey": start_redis(servers, cluster.directory, programs / "valkey-server")}
            with on_core(CLIENT_CORE):
                compare_rows(bench, programs, ports, "redis", rows)
    rows = [row for row in rows if row.label in ON_THREE_NODES]
    if any(bench.wants(f"cluster: {row.label}") for row in rows):
        cluster = stack.enter_context(LocalCluster(bench.options.dynakvd, 3, has_redis=True))
        ports = {"DynaKV": cluster.nodes[0].redis_port, "Redis": start_redis(stack, cluster.directory)}
        compare_rows(bench, programs, ports, "cluster", rows)


def compare_rows(bench, programs, ports, part, rows):
    keys, counters, small = map(bench.scaled, (KEYS, COUNTERS, SMALL_COLLECTIONS))
    collections = [*(command for number in range(small) for command in fill_collections(f":{number:012}", 10)),
                   *fill_collections(1000, 1000), *fill_collections(20_000, 20_000)]
    strings = {"SET key:# VALUE": keys, "SET counter:# 0": counters, "SET large:# LARGE": LARGE_VALUES}
    for port in ports.values():
        for command, count in strings.items():
            valkey_benchmark(programs, port, words_of(command), count, count, "--sequential", "-c", "10", "-P", "10")
        if pipeline(port, [*collections, ["SCRIPT", "LOAD", LIMITER], ["DBSIZE"]])[-1] != (
                sum(strings.values()) + len(collections)):
            raise RuntimeError("keys are missing")
    for row in rows:
        sides = {server: timed_redis(programs, port, words_of(row.command), row.range, bench.options.seconds,
                                     row.pipeline, row.connections) for server, port in ports.items()}
        bench.compare(f"{part}: {row.label}", sides.pop("DynaKV"), sides)
