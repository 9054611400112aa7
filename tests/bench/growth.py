#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures how the processor time of a PUT grows, summed over all nodes.

It varies one thing at a time. The others stay at values of 100 bytes, 32 connections, 10,000 keys and one node.
Needs Linux, wrk, 3 GiB of memory and 20 GiB of disk.
"""

import argparse
import resource
import signal
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from partitions import VALUE, result_of, wrk
from real_nodes import LocalCluster

SECONDS = 4


def cost_us(cluster, value_bytes=100, connections=32, keys=10000):
    """Writes random keys through the first node. The first run warms it up."""
    for seconds in 1, SECONDS:
        before = sum(node.cpu_seconds() for node in cluster.nodes)
        rate = result_of(wrk(cluster.nodes[0], connections, "", "random-put", str(keys), str(value_bytes),
                             seconds=seconds))[0]
    return (sum(node.cpu_seconds() for node in cluster.nodes) - before) / (rate * SECONDS) * 1e6


def load(cluster, first, end):
    line = '{"op":"put","key":"key-%012d","value":"' + VALUE + '"}\n'
    for begin in range(first, end, 10000):
        cluster.nodes[0].ask("POST", "/v1/batch?timeout=60000", "".join(line % n for n in range(begin, begin + 10000)))
    if cluster.nodes[0].json("/v1/stats")["keys"] != end:
        raise RuntimeError("keys are missing")


def by_value(program):
    for size in 100, 1000, 10000, 100000, 2**20 - 2:  # The quotes of a JSON string count too.
        with LocalCluster(program, 1) as cluster:
            yield size, cost_us(cluster, value_bytes=size, keys=min(10000, 10**9 // size))


def by_connections(program):
    with LocalCluster(program, 1) as cluster:
        for count in 1, 10, 100, 1000:
            yield count, cost_us(cluster, connections=count)


def by_keys(program):
    with LocalCluster(program, 1) as cluster:
        for first, count in (0, 10**4), (10**4, 10**5), (10**5, 10**6), (10**6, 10**7):
            load(cluster, first, count)
            yield count, cost_us(cluster, keys=count)


def by_nodes(program):
    with LocalCluster(program, 3) as cluster:
        for count in 3, 6, 12, 30:
            while len(cluster.nodes) < count:
                cluster.add()
            cluster.settle()
            yield count, cost_us(cluster)


def short(number):
    return next((f"{number / unit:.0f}{name}" for unit, name in [(1e6, "M"), (1e3, "k")] if number >= unit), number)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynakvd", type=Path)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
    for title, measure in {"bytes of a value": by_value, "connections": by_connections, "keys": by_keys,
                           "nodes": by_nodes}.items():
        points = list(measure(options.dynakvd.resolve()))
        print(f"{title}:", ", ".join(f"{short(x)}: {us:.0f} us" for x, us in points), flush=True)


if __name__ == "__main__":
    main()
