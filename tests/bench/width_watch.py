# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows `watch: ...` of width.py: the events that watchers of a prefix get on three nodes, beside etcd."""

from functools import partial

from peer_servers import build_with_etcd, output_of, start_etcd
from real_nodes import LocalCluster

# For each row: the writers, the watchers, and the size of a value.
ROWS = {"1 watcher, 1 writer": (1, 1, 100),
        "1 watcher, 32 writers": (32, 1, 100),
        "30 watchers, 32 writers": (32, 30, 100),
        "300 watchers, 32 writers": (32, 300, 100),
        "30 watchers, values of 10 kB": (32, 30, 10_000)}


def measure(bench, stack):
    if not any(bench.wants(f"watch: {label}") for label in ROWS):
        return
    program = build_with_etcd("watchers")
    cluster = stack.enter_context(LocalCluster(bench.options.dynakvd, 3))
    leader = start_etcd(stack, cluster.directory)

    def rate(store, urls, sizes):
        numbers = [max(bench.options.seconds, 1), *sizes]
        return float(output_of(program, store, *map(str, numbers), *(url.removeprefix("http://") for url in urls)))

    for label, sizes in ROWS.items():
        bench.compare(f"watch: {label}", partial(rate, "dynakv", [node.url for node in cluster.nodes], sizes),
                      {"etcd": lambda sizes=sizes: rate("etcd", [leader()], sizes)})
