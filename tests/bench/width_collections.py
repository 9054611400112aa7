# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows `collections: ...` of width.py: a million entries in one key."""

import contextlib
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from load_tools import VALUE, timed_redis, valkey_benchmark
from peer_servers import CLIENT_CORE, SERVER_CORE, on_core, output_of, pipeline, start_redis, valkey_programs
from real_nodes import LocalCluster
from width_redis import words_of
from width_results import SIZE

FILLINGS = {"hash": ("HSET", lambda number, name: (name, "v" * 20)), "set": ("SADD", lambda number, name: (name,)),
            "zset": ("ZADD", lambda number, name: (number * 7919 % 1_000_003, name)),
            "list": ("RPUSH", lambda number, name: (VALUE,))}
RATES = {"HGET": "HGET hash f#", "SISMEMBER": "SISMEMBER set f#", "ZREVRANGE": "ZREVRANGE zset 0 9",
         "LINDEX": "LINDEX list 54321", "ZRANK": "ZRANK zset f#", "RPUSH": "RPUSH list VALUE", "LPOP": "LPOP list",
         "RPOPLPUSH": "RPOPLPUSH list working", "HSET": "HSET hash f# vvvvvvvv#", "ZINCRBY": "ZINCRBY zset 1 f#"}
WRITTEN = {"bytes written for a push": "RPUSH", "bytes written for a random write": "HSET"}
MEMORY = "memory of an entry"
QUEUES = {3: "a queue on three nodes", 5: "a queue on five nodes"}


def fill(port, kind, size):
    command, words_for = FILLINGS[kind]
    step = 50_000
    for first in range(0, size, step):
        numbers = range(first, min(first + step, size))
        pipeline(port, [[command, kind, *(word for n in numbers for word in words_for(n, f"f{n:012}"))]])


def process_figure(port, file, name):
    """Reads a number from a file in /proc of the server that listens at this port."""
    process = re.search(r"pid=(\d+)", output_of("ss", "-Hltnp", f"sport = {port}"))[1]
    return int(re.search(rf"{name}:\s*(\d+)", Path("/proc", process, file).read_text())[1])


def beside_redis(bench, stack, size):
    programs = valkey_programs()
    with on_core(SERVER_CORE):
        cluster = stack.enter_context(LocalCluster(bench.options.dynakvd, 1, has_redis=True))
        ours, redis = cluster.nodes[0].redis_port, start_redis(stack, cluster.directory)
    stack.enter_context(on_core(CLIENT_CORE))

    def compare(label, side_at, **details):
        bench.compare(f"collections: {label}", side_at(ours), {"Redis": side_at(redis)}, **details)

    def written(port, command):
        before, count = process_figure(port, "io", "wchar"), 5000
        valkey_benchmark(programs, port, words_of(RATES[command]), size, count, "-c", "32")
        return (process_figure(port, "io", "wchar") - before) / count

    for port in ours, redis:
        for kind in FILLINGS:
            fill(port, kind, size)
    compare(MEMORY, lambda port: lambda: process_figure(port, "status", "VmRSS") * 1024 / size / len(FILLINGS),
            unit=SIZE)
    for label, command in RATES.items():
        compare(label, lambda port, text=command: timed_redis(programs, port, words_of(text), size,
                                                              bench.options.seconds))
    for label, command in WRITTEN.items():
        compare(label, lambda port, name=command: lambda: written(port, name), unit=SIZE)


def queue_with_backlog(bench, nodes, size):
    """30 clients at all nodes push a job, and pop one."""
    def load_on(key):
        runs = [timed_redis(valkey_programs(), node.redis_port, words_of(f"RPUSH {key} VALUE ; LPOP {key}"), 1,
                            4 * bench.options.seconds, connections=30 // nodes) for node in cluster.nodes]
        return lambda: sum(pool.map(lambda run: run(), runs))

    with LocalCluster(bench.options.dynakvd, nodes, has_redis=True) as cluster, ThreadPoolExecutor(nodes) as pool:
        fill(cluster.nodes[0].redis_port, "list", size)
        bench.compare(f"collections: {QUEUES[nodes]}", load_on("list"), {"an empty one": load_on("empty")})


def measure(bench, _):
    size = bench.scaled(1_000_000)
    if any(bench.wants(f"collections: {label}") for label in (*RATES, *WRITTEN, MEMORY)):
        with contextlib.ExitStack() as stack:
            beside_redis(bench, stack, size)
    for nodes, label in QUEUES.items():
        if bench.wants(f"collections: {label}"):
            queue_with_backlog(bench, nodes, size)
