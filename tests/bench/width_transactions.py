# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows `transactions: ...` of width.py: clusters beside three members of etcd, and one node beside Redis.

One program sends the load to all of them. A row fails if a request fails, or if a client of DynaKV starves.
"""

import contextlib
import json
import shlex
import sys
from typing import NamedTuple

import width_redis
from peer_servers import CLIENT_CORE, HOST, SERVER_CORE, build_with_etcd, on_core, output_of, start_etcd, start_redis
from real_nodes import ROOT, LocalCluster
from width_results import TIME

PROGRAM = ROOT / "build/bench/transactions"
LEAST_SHARE = 0.5  # A client with less of the mean has starved.
# In a word, # is a random number. All orders share the counter, and each customer has a key for the last order.
ORDER = ["EVAL", "local id = redis.call('INCR', KEYS[1]) redis.call('HSET', 'order:' .. id, 'items', ARGV[1]) "
                 "redis.call('SET', KEYS[2], id) return id", "2", "orders", "last-order:#", "VALUE"]
# etcd cannot compute a key, so it puts a random one.
ORDER_KEYS = ["orders", "order:#", "last-order:#"]
HOT_KEYS = [f"hot:{number}" for number in range(8)]


class Row(NamedTuple):
    label: str
    command: list
    etcd_keys: list = ()  # The keys that etcd puts in one transaction.
    clients: int = 64
    nodes_with_clients: int | None = None  # None means all.
    range: int = 100_000
    pipeline: int = 1
    probe: str = ""  # A read whose time is compared with that of the command. Each node gets one client for it.

    @property
    def name(self):
        return f"transactions: {self.label}"


def mset(label, keys, **details):
    return Row(label, ["MSET", *(word for key in keys for word in (key, "VALUE"))], keys, **details)


def one_node_rows():
    """Takes rows of width_redis.py, whose load generator does not show whether a client starves."""
    known = {row.label: row for row in width_redis.string_rows(width_redis.KEYS, width_redis.COUNTERS)}
    rows = [known[label] for label in ("MSET of 20 keys", "SET, pipelines of 16", "INCR, pipelines of 16")]
    return [*(Row(f"one node, {row.label}", row.command.split(), clients=row.connections, range=row.range,
                  pipeline=row.pipeline) for row in rows),
            Row("one node, the order script", ORDER, clients=rows[0].connections)]


ROWS_BY_NODES = {
    3: [mset("three nodes, 2 random keys", ["key:#"] * 2),
        mset("three nodes, 10 random keys", [f"key{index}:#" for index in range(10)]),
        mset("three nodes, the same 2 keys", HOT_KEYS[:2]),
        mset("three nodes, the same 2 keys, all clients at one node", HOT_KEYS[:2], nodes_with_clients=1),
        Row("three nodes, the order script", ORDER, ORDER_KEYS),
        mset("three nodes, one client, 2 random keys", ["key:#"] * 2, clients=1)],
    5: [Row("five nodes, the order script", ORDER, ORDER_KEYS),
        mset("five nodes, MGET of 8 keys that MSET changes", HOT_KEYS, probe=" ".join(["MGET", *HOT_KEYS]))],
    1: one_node_rows(),
}
WARM_UP = mset("warm-up", ["key:#"] * 2)  # A node claims each of its slots once.


def seconds_of(options):
    return max(options.seconds, 2 * min(options.scale, 1))


def command_line(seconds, row, protocol, addresses, words):
    return list(map(str, [PROGRAM, "-seconds", seconds, "-clients", row.clients, "-range", row.range,
                          "-pipeline", row.pipeline, *(["-probe", row.probe] if row.probe else []),
                          protocol, ",".join(addresses), *words]))


def command_line_for(cluster, seconds, row):
    addresses = [f"{HOST}:{node.redis_port}" for node in cluster.nodes[:row.nodes_with_clients]]
    return command_line(seconds, row, "redis", addresses, row.command)


def compare(bench, row, cluster, peers):
    """`peers` has a function for each peer, which takes the row and returns the rate."""
    command, last = command_line_for(cluster, seconds_of(bench.options), row), {}
    if bench.options.alone:
        print("nodes:", *(node.process.pid for node in cluster.nodes), "load:", shlex.join(command), file=sys.stderr)

    def ours(part, figure):
        last.update(json.loads(output_of(*command)))
        if bench.options.alone:
            print(last, file=sys.stderr)
        if (share := min(each["least_share"] for each in last.values())) < LEAST_SHARE:
            raise RuntimeError(f"a client got only {share:.2f} of the mean")
        return last[part][figure]

    if row.probe:
        bench.compare(row.name, lambda: ours("probe", "median_ms"),
                      {row.command[0]: lambda: last["load"]["median_ms"]}, TIME)
    else:
        bench.compare(row.name, lambda: ours("load", "rate"),
                      {peer: lambda rate=rate: rate(row) for peer, rate in peers.items()})


def start_peers(options, stack, cluster):
    def rate(*details):
        return json.loads(output_of(*command_line(seconds_of(options), *details)))["load"]["rate"]

    if cluster.size == 1:
        address = f"{HOST}:{start_redis(stack, cluster.directory)}"
        return {"Redis": lambda row: rate(row, "redis", [address], row.command)}
    leader = start_etcd(stack, cluster.directory)
    return {"etcd": lambda row: rate(row, "etcd", [leader().removeprefix("http://")], row.etcd_keys)}


def measure_cluster(bench, size, rows):
    """One node has a core for itself, and the load another. Several nodes share the machine with the load."""
    with contextlib.ExitStack() as stack:
        with on_core(SERVER_CORE) if size == 1 else contextlib.nullcontext():
            cluster = stack.enter_context(LocalCluster(bench.options.dynakvd, size, has_redis=True))
            peers = {} if bench.options.alone else start_peers(bench.options, stack, cluster)
        if size == 1:
            stack.enter_context(on_core(CLIENT_CORE))
        if bench.options.scale == 1:
            output_of(*command_line_for(cluster, 2, WARM_UP))
        for row in rows:
            compare(bench, row, cluster, peers)


def measure(bench, _):
    wanted = {size: [row for row in rows if bench.wants(row.name)] for size, rows in ROWS_BY_NODES.items()}
    if any(wanted.values()):
        build_with_etcd(PROGRAM.name)
    for size, rows in wanted.items():
        if rows:
            measure_cluster(bench, size, rows)
