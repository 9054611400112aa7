# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows `channels: ...` of width.py: messages that one publisher delivers on three nodes, beside one Redis."""

from functools import partial
from pathlib import Path

from peer_servers import HOST, output_of, start_redis
from real_nodes import LocalCluster

# For each row: the subscribers, the size of a pipeline, and that of a message.
ROWS = {"100 subscribers": (100, 1, 100),
        "100 subscribers, pipelines of 100": (100, 100, 100),
        "100 subscribers, messages of 10 kB": (100, 1, 10_000),
        "1 subscriber": (1, 1, 100),
        "1 subscriber, pipelines of 100": (1, 100, 100)}


def measure(bench, stack):
    if not any(bench.wants(f"channels: {label}") for label in ROWS):
        return
    cluster = stack.enter_context(LocalCluster(bench.options.dynakvd, 3, has_redis=True))
    redis, program = start_redis(stack, cluster.directory), cluster.directory / "fanout"
    output_of("go", "build", "-o", program, "./fanout", cwd=Path(__file__).with_name("loops"))

    def rate(ports, sizes):
        numbers = [max(bench.options.seconds, 1), *sizes]
        return float(output_of(program, *map(str, numbers), *(f"{HOST}:{port}" for port in ports)))

    for label, sizes in ROWS.items():
        bench.compare(f"channels: {label}", partial(rate, [node.redis_port for node in cluster.nodes], sizes),
                      {"Redis": partial(rate, [redis], sizes)})
