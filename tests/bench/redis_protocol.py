#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the Redis protocol of DynaKV with redis-server and `appendfsync always`, with 32 connections.

get, set     one node, 100,000 random keys with values of 100 bytes. All keys exist
incr         one node, one key
get16, set16, incr16
             the same with pipelines of 16
hgetall, hset
             one node, 10,000 random hashes with ten fields of 20 bytes
hget1000, hset1000
             one node, one field in 100 random hashes with 1,000 such fields
replicated   SET on three nodes, against a Redis with two replicas and `WAIT 1` after each write
updates      INCR of 100,000 random keys against SET of DynaKV itself. Three nodes, and 64 connections to the first

On one node, the server has one core and redis-benchmark has another. redis-benchmark cannot send two different
commands, so `replicated` uses a loop in this program for both sides, and all processes share the machine. Each
connection has one write in flight. Redis gets SET and WAIT in one packet, so WAIT costs no extra round trip. The
connections go to the master of Redis, and to all three nodes of DynaKV.

Needs Linux, two cores, redis-server and redis-tools. The disk is that of TMPDIR.
"""

import argparse
import contextlib
import csv
import functools
import random
import select
import signal
import statistics
import subprocess
import sys
import time
from pathlib import Path

from counters import CLIENT_CORE, SERVER_CORE, on_core, start, take_port
from partitions import VALUE, Cluster, spread, wait_until

sys.path.append(str(Path(__file__).resolve().parents[1] / "redis"))
from resp import Connection, ask, encode

HOST = "127.0.0.1"
CONNECTIONS = 32
KEYS = 100000
GET, SET, INCR = ["GET", "key:__rand_int__"], ["SET", "key:__rand_int__", VALUE], ["INCR", "counter"]
FIELD_VALUE = "v" * 20
SMALL_HASH, LARGE_HASH = "small:__rand_int__", "large:__rand_int__"
# The number of keys, and the number of fields in each.
HASHES = {SMALL_HASH: (10000, 10), LARGE_HASH: (100, 1000)}
NEW_FIELD_VALUE = "v" * 8 + "__rand_int__"  # redis-benchmark puts 12 digits there, so nearly each HSET is a change.
# The command, the length of a pipeline, and the goal.
ONE_NODE = {"get": (GET, 1, 1.0), "set": (SET, 1, 0.7), "incr": (INCR, 1, 0.7),
            "get16": (GET, 16, 0.6), "set16": (SET, 16, 0.4), "incr16": (INCR, 16, 0.5),
            "hgetall": (["HGETALL", SMALL_HASH], 1, 0.8),
            "hset": (["HSET", SMALL_HASH, "field5", NEW_FIELD_VALUE], 1, 0.5),
            "hget1000": (["HGET", LARGE_HASH, "field500"], 1, "none"),
            "hset1000": (["HSET", LARGE_HASH, "field500", NEW_FIELD_VALUE], 1, "none")}
REPLICATED_GOAL = 0.7
UPDATES_GOAL = 0.7


class RedisCluster(Cluster):
    """Gives each node its own port for the Redis protocol."""

    def __init__(self, program, size):
        super().__init__(program, size)
        self.ports = []

    def add(self):
        self.ports.append(take_port())
        self.options = ["--redis-port", str(self.ports[-1])]
        super().add()


def start_redis(stack, parent, *options):
    port = take_port()
    directory = parent / f"redis{port}"
    directory.mkdir()
    start(stack, "redis-server", "--bind", HOST, "--port", str(port), "--dir", directory, "--save", "",
          "--appendonly", "yes", "--appendfsync", "always", "--repl-diskless-sync-delay", "0", *options)
    wait_until(lambda: ask(HOST, port, "PING"), "Redis answers")
    return port


def load_keys(port):
    with contextlib.closing(Connection(HOST, port)) as connection:
        for first in range(0, KEYS, 1000):
            replies = connection.pipeline([["SET", f"key:{n:012}", VALUE] for n in range(first, first + 1000)])
            if set(replies) != {("+", b"OK")}:
                raise RuntimeError(f"cannot load the keys: {set(replies)}")


def load_hashes(port):
    with contextlib.closing(Connection(HOST, port)) as connection:
        for pattern, (keys, fields) in HASHES.items():
            entries = [word for n in range(fields) for word in (f"field{n}", FIELD_VALUE)]
            for first in range(0, keys, 100):
                replies = connection.pipeline([["HSET", pattern.replace("__rand_int__", f"{n:012}"), *entries]
                                               for n in range(first, first + 100)])
                if set(replies) != {(":", fields)}:
                    raise RuntimeError(f"cannot load the hashes: {set(replies)}")


def benchmark(port, command, pipeline, requests, connections=CONNECTIONS):
    """Returns the requests per second and their p99 in ms. redis-benchmark fails if a reply is an error."""
    keys = HASHES[command[1]][0] if command[1] in HASHES else KEYS
    run = subprocess.run(["redis-benchmark", "-h", HOST, "-p", str(port), "-c", str(connections), "-r", str(keys),
                          "-n", str(requests), "-P", str(pipeline), "--csv", *command], capture_output=True, text=True)
    if run.returncode:
        raise RuntimeError(run.stderr)
    result = next(csv.DictReader(run.stdout.splitlines()))
    return float(result["rps"]), float(result["p99_latency_ms"])


def write_loop(ports, suffix, replies, requests):
    """Sends SET and `suffix`, and expects one of `replies`. Returns the writes per second and their p99 in ms."""
    template = encode(["SET", "key:" + "#" * 12, VALUE]).replace(b"#" * 12, b"%012d") + suffix
    with contextlib.ExitStack() as stack:
        poll, sockets, sent, received, times = stack.enter_context(select.epoll()), {}, {}, {}, []

        def send(number):
            sent[number], received[number] = time.monotonic(), b""
            sockets[number].sendall(template % random.randrange(KEYS))

        for index in range(CONNECTIONS):
            socket = stack.enter_context(contextlib.closing(Connection(HOST, ports[index % len(ports)]))).socket
            socket.settimeout(None)  # A timeout costs an extra system call.
            sockets[socket.fileno()] = socket
            poll.register(socket, select.EPOLLIN)
        begin = time.monotonic()
        for number in sockets:
            send(number)
        while len(times) < requests:
            for number, _ in poll.poll():
                part = sockets[number].recv(1000)
                received[number] += part
                if received[number] in replies:
                    times.append(time.monotonic() - sent[number])
                    send(number)
                elif not part or not any(reply.startswith(received[number]) for reply in replies):
                    raise RuntimeError(f"a write failed: {received[number]}")
        return len(times) / (time.monotonic() - begin), statistics.quantiles(times, n=100)[-1] * 1000


def compare(name, goal, options, *sides):
    """A side takes a number of requests. Two runs warm it up, and find the number that fills the time."""
    counts = [2000] * len(sides)
    for seconds in options.seconds / 4, options.seconds:
        counts = [max(int(side(count)[0] * seconds), 2000) for side, count in zip(sides, counts)]
    pairs = [[side(count) for side, count in zip(sides, counts)] for _ in range(options.pairs)]
    ours, theirs = ([statistics.median(numbers) for numbers in zip(*runs)] for runs in zip(*pairs))
    print(f"| {name} | {goal} | {spread([a[0] / b[0] for a, b in pairs])} | {ours[0]:,.0f} | {theirs[0]:,.0f} "
          f"| {ours[1]:.2f} | {theirs[1]:.2f} |", flush=True)


def one_node(rows, options):
    with contextlib.ExitStack() as stack:
        with on_core(SERVER_CORE):
            cluster = stack.enter_context(RedisCluster(options.dynakvd.resolve(), 1))
            ports = [cluster.ports[0], start_redis(stack, cluster.directory)]
        with on_core(CLIENT_CORE):
            for port in ports:
                load_keys(port)
                load_hashes(port)
            for name in rows:
                command, pipeline, goal = ONE_NODE[name]
                compare(name, goal, options, *(functools.partial(benchmark, port, command, pipeline) for port in ports))


def replicated(options):
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(RedisCluster(options.dynakvd.resolve(), 3))
        master = start_redis(stack, cluster.directory)
        for _ in range(2):
            start_redis(stack, cluster.directory, "--replicaof", HOST, str(master))
        wait_until(lambda: ask(HOST, master, "SET", "ready", 1)
                   and ask(HOST, master, "INFO", "replication").count(b"state=online") == 2, "Redis has two replicas")
        compare("replicated", REPLICATED_GOAL, options,
                functools.partial(write_loop, cluster.ports, b"", [b"+OK\r\n"]),
                functools.partial(write_loop, [master], encode(["WAIT", 1, 0]), [b"+OK\r\n:1\r\n", b"+OK\r\n:2\r\n"]))


def updates(options):
    with RedisCluster(options.dynakvd.resolve(), 3) as cluster:
        compare("updates, against SET", UPDATES_GOAL, options,
                *(functools.partial(benchmark, cluster.ports[0], command, 1, connections=64)
                  for command in (["INCR", "counter:__rand_int__"], SET)))


def main():
    rows = [*ONE_NODE, "replicated", "updates"]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=Path)
    parser.add_argument("--rows", nargs="+", choices=rows, default=rows, metavar="ROW", help="only these rows")
    parser.add_argument("--pairs", type=int, default=7, help="number of interleaved pairs of runs (7)")
    parser.add_argument("--seconds", type=float, default=2, help="approximate duration of one run (2)")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    print("| what | goal | ratio (spread) | DynaKV per second | Redis per second | DynaKV p99 ms | Redis p99 ms |")
    print("|---" * 7 + "|", flush=True)
    if single := [name for name in options.rows if name in ONE_NODE]:
        one_node(single, options)
    if "replicated" in options.rows:
        replicated(options)
    if "updates" in options.rows:
        updates(options)


if __name__ == "__main__":
    main()
