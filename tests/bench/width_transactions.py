# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows `transactions: ...` of width.py: puts of several keys on three nodes, beside those of etcd at its leader."""

import os
from functools import partial
from pathlib import Path

from peer_servers import HOST, output_of, start_etcd
from real_nodes import LocalCluster

# For each row: the interface, the clients, the keys of one transaction, and the keys that they are chosen from.
ROWS = {"2 keys of 100,000, 64 clients, REST": ("rest", 64, 2, 100_000),
        "2 keys of 100,000, 64 clients, MSET": ("redis", 64, 2, 100_000),
        "10 keys of 100,000, 64 clients, MSET": ("redis", 64, 10, 100_000),
        "100 keys of 100,000, 4 clients, REST": ("rest", 4, 100, 100_000),
        "2 keys of 100,000, one client, REST": ("rest", 1, 2, 100_000),
        "the same 2 keys, 32 clients, REST": ("rest", 32, 2, 2)}
LEAST_SHARE = 0.5  # A client with less of the mean has starved.


def measure(bench, stack):
    if not any(bench.wants(f"transactions: {label}") for label in ROWS):
        return
    cluster = stack.enter_context(LocalCluster(bench.options.dynakvd, 3, has_redis=True))
    leader, program = start_etcd(stack, cluster.directory), cluster.directory / "transactions"
    output_of("go", "build", "-o", program, Path(__file__).with_name("transactions") / "transactions.go",
              env={**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode"})

    def rate(kind, *sizes):
        addresses = ([leader()] if kind == "etcd" else
                     [f"{HOST}:{node.redis_port if kind == 'redis' else node.port}" for node in cluster.nodes])
        numbers = [max(bench.options.seconds, 2), *sizes]
        figure, share = map(float, output_of(program, kind, *map(str, numbers), *addresses).split())
        if share < LEAST_SHARE and kind != "etcd":
            raise RuntimeError(f"a client got only {share:.2f} of the mean")
        return figure

    if bench.options.scale == 1:
        rate("rest", 64, 2, 100_000)  # A node claims each of its slots once.
    for label, (kind, *sizes) in ROWS.items():
        bench.compare(f"transactions: {label}", partial(rate, kind, *sizes), {"etcd": partial(rate, "etcd", *sizes)},
                      group=label)
